"""Operators that a test starts itself."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager

from dra_cluster.operators import RunningOperator

ALL_ROLES = "all-roles"
"""An account with the rights of every role, which the fixture `replicas` makes."""


def hurried(module: str, **seconds: float) -> tuple[str, ...]:
    """The operator's command with shorter periods, which no setting has, in a module of `dra_operator.watch`."""
    code = f"""
from dra_operator.__main__ import main
from dra_operator.watch import {module}
vars({module}).update({seconds})
raise SystemExit(main())
"""
    return sys.executable, "-c", code


@contextmanager
def started(*operators: RunningOperator) -> Iterator[None]:
    """Runs the processes as long as the block, and adds their logs and stacks to its failure."""
    try:
        for one in operators:
            one.start()
        yield
    except BaseException as error:
        for one in operators:
            error.add_note(f"log of {one.name}:\n{one.log_tail()}{one.stacks()}")
        raise
    finally:
        for one in operators:
            one.kill()

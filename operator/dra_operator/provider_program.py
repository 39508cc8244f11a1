"""A program of one's own that runs a provider behind the launcher."""

import re
from collections.abc import Sequence

from dra_operator.__main__ import main
from dra_operator.providers import MachineProvider
from dra_operator.providers.instances import CLUSTER_API, KWOK

__all__ = ["run_provider"]

NAME = re.compile(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?")


def run_provider(provider: MachineProvider, arguments: Sequence[str] | None = None) -> int:
    """Run as `dra-operator` does, with the provider in the place of its roles, and return the exit code.

    `arguments` are its flags, by default those of the process. Raises `ValueError` for a name that cannot be used.
    """
    name = getattr(provider, "name", "")
    if not NAME.fullmatch(name) or name in {KWOK, CLUSTER_API}:
        expected = f"up to 63 lower-case letters, digits and dashes, other than {KWOK} and {CLUSTER_API}"
        raise ValueError(f"{type(provider).__name__}.name is {name!r}: expected {expected}")
    return main(arguments, provider=provider)

"""Counts the bytecode instructions that Python executes inside chosen functions.

Unlike calls, instructions also show a loop that calls nothing. What a built-in such as `sorted` does counts as one.
"""

import sys
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import wraps
from pathlib import Path
from types import CodeType
from unittest.mock import patch

TOOL = 4
"""A number that debuggers, coverage and profilers leave free."""


@contextmanager
def counting(*places: tuple[object, str]) -> Iterator[Counter[str]]:
    """Count inside these functions, each given by owner and name. The counts, by function, are there afterwards."""
    monitoring, event = sys.monitoring, sys.monitoring.events.INSTRUCTION
    # By identity, since the hash of a code object is worked out anew each time.
    counts: dict[int, int] = {}
    codes: list[CodeType] = []

    def count(code: CodeType, _offset: int) -> None:
        try:
            counts[id(code)] += 1
        except KeyError:
            counts[id(code)] = 1
            codes.append(code)

    def counted(function: Callable[..., object]) -> Callable[..., object]:
        @wraps(function)
        def call(*arguments: object, **named: object) -> object:
            # Switching the event itself would make Python instrument all code again.
            before = monitoring.register_callback(TOOL, event, count)
            try:
                return function(*arguments, **named)
            finally:
                monitoring.register_callback(TOOL, event, before)

        return call

    found = Counter[str]()
    with ExitStack() as stack:
        monitoring.use_tool_id(TOOL, __name__)
        stack.callback(monitoring.free_tool_id, TOOL)
        for owner, name in places:
            stack.enter_context(patch.object(owner, name, counted(getattr(owner, name))))
        monitoring.set_events(TOOL, event)
        stack.callback(monitoring.set_events, TOOL, 0)
        yield found
    for code in codes:
        if code.co_filename != __file__:
            # A generator expression or a lambda belongs to the function around it.
            found[f"{Path(code.co_filename).name}: {code.co_qualname.partition('.<locals>')[0]}"] += counts[id(code)]

"""Writes down each function of the product that is entered, and each way that a branch is taken."""

import os
import sys
from types import CodeType

PRODUCT = ("scheduling", "binder", "operator")


def name_of(file: str, code: CodeType, offset: int, way: str) -> str:
    return f"{file} {code.co_qualname.replace(' ', '_')} {code.co_firstlineno} {offset} {way}"


def start(root: str, log: str) -> None:
    """Records from now on, also in forks of this process. Each place costs one call."""
    monitoring = sys.monitoring
    tool, events = monitoring.COVERAGE_ID, monitoring.events
    # Python reads the .pth files of an environment twice.
    if monitoring.get_tool(tool):
        return
    folders = tuple(f"{root}/{folder}/" for folder in PRODUCT)
    flags = os.O_WRONLY | os.O_APPEND | os.O_CREAT

    # Opened each time, since a forked copy of the operator closes what it inherits.
    def append(line, open_=os.open, write=os.write, close=os.close):
        descriptor = open_(log, flags, 0o644)
        write(descriptor, line.encode())
        close(descriptor)

    def recorder(way: str):
        # Bound here, since a module's names are gone while the interpreter ends.
        def record(code, offset, _target=None, name=name_of, disable=monitoring.DISABLE):
            if code.co_filename.startswith(folders):
                file = code.co_filename[len(root) + 1 :]
                append(f"{name(file, code, 0 if way == 'enter' else offset, way)}\n")
            return disable

        return record

    monitoring.use_tool_id(tool, "dra_coverage")
    for event, way in ((events.PY_START, "enter"), (events.BRANCH_LEFT, "left"), (events.BRANCH_RIGHT, "right")):
        monitoring.register_callback(tool, event, recorder(way))
    monitoring.set_events(tool, events.PY_START | events.BRANCH_LEFT | events.BRANCH_RIGHT)

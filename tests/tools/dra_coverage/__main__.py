"""Runs a command, such as `make test-all FULL=1`, and prints which part of the product it has covered."""

import argparse
import subprocess
import sys
import sysconfig
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from types import CodeType

from dra_coverage import recording

ROOT = Path(__file__).parents[3]


def places(root: Path) -> Iterator[tuple[str, int]]:
    """Yield the name and the line of each function of the product, and of both ways of each branch."""
    for folder in recording.PRODUCT:
        for path in sorted((root / folder).rglob("*.py")):
            yield from _places(path.relative_to(root).as_posix(), compile(path.read_bytes(), path, "exec"))


def _places(file: str, code: CodeType) -> Iterator[tuple[str, int]]:
    if code.co_name == "__annotate__":
        return
    yield recording.name_of(file, code, 0, "enter"), code.co_firstlineno
    lines = [line for line, *_ in code.co_positions()]
    for offset, _, _ in code.co_branches():
        for way in ("left", "right"):
            yield recording.name_of(file, code, offset, way), lines[offset // 2] or code.co_firstlineno
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            yield from _places(file, inner)


def record(command: Sequence[str], log: Path) -> int:
    """Run the command with every Python of this environment recording, whatever variables a test gives it."""
    hook = Path(sysconfig.get_path("purelib"), "dra_coverage.pth")
    log.unlink(missing_ok=True)
    hook.write_text(f"import runpy; runpy.run_path({recording.__file__!r})['start']({str(ROOT)!r}, {str(log)!r})\n")
    try:
        return subprocess.run(command, check=False).returncode
    finally:
        hook.unlink()


def report(root: Path, log: Path) -> None:
    """Print the part of each package that is covered, and write what is not beside the log."""
    with log.open() as lines:
        taken = {line.rstrip() for line in lines}
    known = dict(places(root))
    missed = {name: line for name, line in known.items() if name not in taken}
    log.with_suffix(".missed").write_text("".join(f"{name} line {line}\n" for name, line in missed.items()))
    total, left = (Counter(one for name in names for one in (name.split("/")[1], "all")) for names in (known, missed))
    for package in sorted(total, key=total.get):
        print(f"{package:16} {1 - left[package] / total[package]:8.2%} of {total[package]:6,}")
    print(f"not covered: {log.with_suffix('.missed')}")


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m dra_coverage", description=__doc__)
    parser.add_argument("command", nargs=argparse.REMAINDER, help="by default: make test-all FULL=1")
    command = parser.parse_args().command or ["make", "test-all", "FULL=1"]
    if sys.prefix == sys.base_prefix:
        parser.error("this needs a virtual environment: make coverage")
    log = ROOT / "build/coverage.log"
    log.parent.mkdir(exist_ok=True)
    status = record(command, log)
    report(ROOT, log)
    return status


if __name__ == "__main__":
    sys.exit(main())

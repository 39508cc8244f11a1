"""Runs Kubernetes' own integration tests against the operator: ``python -m dra_upstream [all | quick | TEST...]``.

Exit status 0 if all passed, 1 if not, 2 if they could not be run.
"""

import argparse
import shutil
import sys
import tempfile
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from itertools import groupby
from pathlib import Path

from dra_controlplane.errors import ControlPlaneError
from dra_upstream.build import build_tests
from dra_upstream.running import run_tests
from dra_upstream.selection import PASSED, read_selection


def main() -> int:
    """Runs the tests and prints their results; the exit status."""
    parser = argparse.ArgumentParser(prog="python -m dra_upstream", description=__doc__.partition("\n")[0])
    parser.add_argument(
        "tests", nargs="*", default=["all"], help="all (default), quick, or names as go test prints them"
    )
    parser.add_argument("--jobs", type=int, default=2, help="how many tests run at the same time (default 2)")
    options = parser.parse_args()
    selection = read_selection()
    lists = {"all": selection.all, "quick": selection.quick}
    names = [name for given in options.tests for name in lists.get(given, [given])]
    skipped = [name for name in selection.excluded if name not in names]
    try:
        return _run(build_tests(_say), names, skipped, options.jobs)
    except ControlPlaneError as error:
        _say(str(error))
        return 2
    except KeyboardInterrupt:
        _say("interrupted")
        return 130


def _run(program: Path, names: Sequence[str], skipped: Sequence[str], jobs: int) -> int:
    logs = Path(tempfile.mkdtemp(prefix="dra-upstream-"))
    _say(f"logs are in {logs}, and are kept if a test fails")
    results = _run_groups(program, skipped, names, logs, jobs)
    if failed := _failed(results):
        _say(f"{len(failed)} of {len(results)} did not pass; their logs are in {logs}")
        return 1
    shutil.rmtree(logs)
    _say(f"all {len(results)} passed")
    return 0


def _run_groups(program: Path, skipped: Sequence[str], names: Sequence[str], logs: Path, jobs: int) -> dict[str, str]:
    """Runs each top-level test in a process of its own, so that a panic ends no other."""
    groups = {top: list(group) for top, group in groupby(sorted(names), key=lambda name: name.partition("/")[0])}

    def run(top: str) -> dict[str, str]:
        results = run_tests(program, groups[top], skipped, logs / top)
        failures = [f"\n  {results[name]} {name}" for name in _failed(results)]
        _say(f"{top}: {len(results) - len(failures)} of {len(results)} passed{''.join(failures)}")
        return results

    with ThreadPoolExecutor(jobs) as pool:
        return {name: word for results in pool.map(run, groups) for name, word in results.items()}


def _failed(results: dict[str, str]) -> list[str]:
    return [name for name, word in results.items() if word != PASSED]


def _say(line: str) -> None:
    print(f"upstream tests: {line}", flush=True)


if __name__ == "__main__":
    sys.exit(main())

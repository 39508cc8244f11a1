"""Runs the long suites that have no result for the present files, and prints a table of all.

Exit status 0 if every chosen suite has passed on these files, and 1 if one has failed or was not run.
"""

import argparse
import fcntl
from collections.abc import Sequence
from pathlib import Path

from dra_verify.processes import Supervisor
from dra_verify.results import read_result, tree_of
from dra_verify.run import run_suite, say
from dra_verify.suites import Suite
from dra_verify.table import table


def main(words: Sequence[str], suites: Sequence[Suite], root: Path) -> int:
    """The exit status. Results and logs are in build/verify below `root`."""
    names = [suite.name for suite in suites]
    parser = argparse.ArgumentParser(prog="python -m dra_verify", description=__doc__)
    parser.add_argument("--only", default="", help=f"some of {', '.join(names)}, with commas or spaces")
    parser.add_argument("--again", action="store_true", help="also run those that have a result")
    parser.add_argument("--table", action="store_true", help="run nothing")
    options = parser.parse_args(words)
    asked = options.only.replace(",", " ").split() or names
    meant = {word: [name for name in names if word in {name, name.partition("-")[0]}] for word in asked}
    if unknown := [word for word, some in meant.items() if not some]:
        parser.error(f"there is no suite {', '.join(unknown)}, only {', '.join(names)}")
    chosen = [name for some in meant.values() for name in some]

    folder, signals = root / "build/verify", []
    if not options.table:
        signals = _run([suite for suite in suites if suite.name in chosen], root, folder, again=options.again)
    tree, results = tree_of(root), {name: read_result(folder, name) for name in names}
    print(table(results, chosen, tree))
    if signals:
        return 128 + signals[0]
    wanted = (results[name] for name in chosen)
    return int(not all(one and one.outcome == "passed" and one.tree.content == tree.content for one in wanted))


def _run(suites: Sequence[Suite], root: Path, folder: Path, *, again: bool) -> list[int]:
    """The signals that have cut the run short."""
    folder.mkdir(parents=True, exist_ok=True)
    with (folder / ".lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise SystemExit("verify: another run is under way in this checkout") from None
        supervisor = Supervisor()
        for suite in suites:
            if not supervisor.signals:
                run_suite(suite, root, folder, supervisor, again=again)
    say(f"results and logs are in {folder.relative_to(root)}\n")
    return supervisor.signals

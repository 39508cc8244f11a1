"""Plays random histories: ``python -m dra_histories --histories 1000``, or one with its story: ``--seed 7``.

Exit status 0 if all invariants hold, 1 if not.
"""

import argparse
import subprocess
import sys
import tempfile
from pathlib import Path

from dra_checkout.other_commits import environment, unpacked
from dra_histories.campaign import run
from dra_histories.failures import judged, shrunk, story
from dra_histories.mixed_plans import plan_of


def replay(seed: int) -> int:
    plan = plan_of(seed)
    found = judged(plan)[1]
    print(story(shrunk(plan, found[0].invariant), found[0].invariant) if found else "all invariants hold")
    return int(bool(found))


def against(commit: str, words: list[str]) -> int:
    """Run this tree's histories and checker on the scheduler of another commit."""
    with tempfile.TemporaryDirectory() as name:
        unpacked(commit, Path(name))
        variables = environment(Path(name), Path(__file__).parents[1])
        command = [sys.executable, "-m", "dra_histories", *words, "--against", ""]
        return subprocess.run(command, env=variables, cwd=name, check=False).returncode


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m dra_histories", description=__doc__.partition("\n")[0])
    parser.add_argument("--histories", type=int, default=1000, help="how many (default 1000)")
    parser.add_argument("--first", type=int, default=0, help="the first seed (default 0)")
    parser.add_argument("--seed", type=int, help="play only this one, shrink it if it fails, and print it")
    parser.add_argument("--workers", type=int, help="how many processes (default: one a core)")
    parser.add_argument("--against", metavar="COMMIT", help="play the scheduler of this commit")
    options = parser.parse_args(words)
    if options.against:
        return against(options.against, words)
    if options.seed is not None:
        return replay(options.seed)
    return run(range(options.first, options.first + options.histories), options.workers)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

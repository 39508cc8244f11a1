"""Runs the whole operator under random faults, seed after seed, until Ctrl-C, SIGTERM or a limit.

Exit status 0 if all invariants held, 1 if not. With --find-planted, 0 if every planted fault was found.
"""

import argparse
import os
import re
import sys
from math import inf

from dra_soak.campaign import Campaign, Limits, find_planted, tell
from dra_soak.planted import PLANTED


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m dra_soak", description=__doc__.partition("\n")[0])
    add = parser.add_argument
    add("--first", type=_at_least(int, 0), default=0, help="the first seed (default 0)")
    add("--seeds", type=_at_least(int, 1), default=inf, help="stop after so many seeds")
    add("--minutes", type=_at_least(float, 0), default=inf, help="stop after so many minutes")
    add("--hours", type=_at_least(float, 0), default=inf, help="stop after so many simulated hours")
    add("--workers", type=_at_least(int, 1), default=os.cpu_count(), help="how many processes (default: one a core)")
    add("--seed", type=_at_least(int, 0), help="play only this one, and print its story")
    add("--trace", metavar="REGEX", help="with --seed: also print the stored changes and log lines of what matches")
    add("--plant", choices=PLANTED, help="plant this fault in the operator")
    add("--find-planted", action="store_true", help="plant each fault in turn, and report how soon it is found")
    options = parser.parse_args(words)
    if options.trace is not None and options.seed is None:
        parser.error("--trace needs --seed")
    try:
        re.compile(options.trace or "")
    except re.error as error:
        parser.error(f"--trace is no regular expression: {error}")
    if options.seed is not None:
        return tell(options.seed, options.plant, options.trace)
    limits = Limits(options.first, options.seeds, options.minutes, options.hours)
    if options.find_planted:
        return find_planted([options.plant] if options.plant else [*PLANTED], limits, options.workers)
    return Campaign(limits, options.workers, options.plant).run()


def _at_least(kind: type, least: int):
    def number(text: str):
        if not kind(text) >= least:
            raise argparse.ArgumentTypeError(f"{text} is below {least}")
        return kind(text)

    return number


if __name__ == "__main__":
    if os.environ.get("PYTHONHASHSEED") != "0":
        # The order of a set of strings differs from process to process otherwise, and a seed would not replay.
        os.execve(sys.executable, sys.orig_argv, os.environ | {"PYTHONHASHSEED": "0"})  # noqa: S606  this very program
    sys.exit(main(sys.argv[1:]))

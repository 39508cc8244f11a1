"""Judges random worlds: ``python -m dra_guarantee --worlds 5000``, or one with its story: ``--seed 7``.

Exit status 0 if the promise holds, 1 if not.
"""

import argparse
import sys
from pathlib import Path

from dra_guarantee.as_file import write_world
from dra_guarantee.campaign import run
from dra_guarantee.judge import judge
from dra_guarantee.sizes import SIZES, smallest
from dra_histories.failures import CRASH, story


def tell(size: str, seed: int, path: Path | None) -> int:
    plan = SIZES[size].world_of(seed)
    found = judge(plan)[1]
    print(f"world {seed}: {', '.join(SIZES[size].kinds_of(seed))}")
    if not found:
        print("the promise holds")
        return 0
    kind = found[0].invariant
    plan = smallest(plan, kind)
    print(story(plan, kind, judge))
    if path and kind != CRASH:
        print(write_world(plan, next(one for one in judge(plan)[1] if one.invariant == kind), path))
    return 1


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m dra_guarantee", description=__doc__.partition("\n")[0])
    parser.add_argument("--size", choices=SIZES, default="small", help="4 to 12 GPUs (default), or 12 to 60 nodes")
    parser.add_argument("--worlds", type=int, help="how many (default 5000 small ones, or 1000 of real size)")
    parser.add_argument("--first", type=int, default=0, help="the first seed (default 0)")
    parser.add_argument("--seed", type=int, nargs="+", help="play only these, and shrink and print those that fail")
    parser.add_argument("--yaml", type=Path, metavar="FILE", help="with a seed, write the world for dra simulate")
    parser.add_argument("--workers", type=int, help="how many processes (default: one a core)")
    options = parser.parse_args(words)
    if options.seed:
        return max(tell(options.size, one, options.yaml) for one in options.seed)
    worlds = options.worlds or SIZES[options.size].worlds
    return run(range(options.first, options.first + worlds), options.workers, options.size)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

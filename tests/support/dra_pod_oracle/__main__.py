"""Puts random worlds to kube-scheduler's plugins and to our rules: ``python -m dra_pod_oracle --worlds 10000``.

Exit status 0 if every difference is a listed decision, 1 if not, 2 if the comparison could not be made.
"""

import argparse
import sys
import time
from collections import Counter
from collections.abc import Iterable
from pathlib import Path

import msgspec

from dra_oracle.build import OracleError
from dra_pod_oracle.comparison import compare
from dra_pod_oracle.kube_scheduler import KubeScheduler
from dra_pod_oracle.random_worlds import random_world
from dra_pod_oracle.smaller_worlds import smallest_with
from dra_pod_oracle.world import PodWorld

PROGRESS_WORLDS = 1_000
SAME, UNEXPLAINED = "the same filters, scores and node", "unexplained"


def main() -> int:
    """Compares worlds, prints what came out; the exit status."""
    parser = argparse.ArgumentParser(prog="python -m dra_pod_oracle", description=__doc__.partition("\n")[0])
    parser.add_argument("--worlds", type=int, default=10_000, help="how many worlds (default 10000)")
    parser.add_argument("--seed", type=int, default=0, help="seed of the first world; the others count on (default 0)")
    parser.add_argument("--world", type=Path, help="compare the world of this JSON file instead")
    options = parser.parse_args()
    try:
        with KubeScheduler() as kube:
            if options.world is not None:
                return _run(
                    kube, [(str(options.world), msgspec.json.decode(options.world.read_bytes(), type=PodWorld))]
                )
            print(f"{options.worlds} worlds from seed {options.seed} on, beside kube-scheduler's plugins")
            seeds = range(options.seed, options.seed + options.worlds)
            return _run(kube, ((f"seed {seed}", random_world(seed)) for seed in seeds))
    except OracleError as error:
        print(f"oracle: {error}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        print("oracle: interrupted", file=sys.stderr)
        return 130


def _run(kube: KubeScheduler, worlds: Iterable[tuple[str, PodWorld]]) -> int:
    counts = Counter({SAME: 0, UNEXPLAINED: 0})
    shown: set[str] = set()
    started = time.monotonic()
    for done, (name, world) in enumerate(worlds, start=1):
        for outcome in compare(kube, world):
            counts[UNEXPLAINED if outcome.differences else " and ".join(outcome.decisions) or SAME] += 1
            if outcome.differences and (subject := outcome.differences[0].subject) not in shown:
                shown.add(subject)
                _show(kube, name, smallest_with(kube, world, subject))
        if done % PROGRESS_WORLDS == 0:
            print(f"  {done} worlds, {counts[UNEXPLAINED]} pods unexplained", flush=True)
    print(f"\n{counts.total()} pods in {time.monotonic() - started:.0f} s")
    for what, count in counts.most_common():
        print(f"{count:>8}  {what}")
    return int(counts[UNEXPLAINED] > 0)


def _show(kube: KubeScheduler, name: str, world: PodWorld) -> None:
    print(f"\n{name}, shrunk: {msgspec.json.encode(world).decode()}")
    for number, outcome in enumerate(compare(kube, world)):
        for difference in outcome.differences:
            print(f"  cycle {number}, {difference.subject}: {difference.detail}", flush=True)


if __name__ == "__main__":
    sys.exit(main())

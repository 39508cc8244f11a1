"""Judges many worlds on all cores, and sums up the findings."""

import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context

from dra_guarantee.judge import FINDINGS, OWED, judge
from dra_guarantee.worlds import kinds_of, world_of
from dra_histories.checker import events as ev
from dra_histories.failures import CRASH

MOST_TOLD, MOST_SEEDS, PROGRESS_EVERY = 5, 40, 1000
Summary = tuple[list[ev.Violation], Counter]


def summary(seed: int) -> Summary:
    began, counts = time.process_time(), Counter()
    history, found = judge(world_of(seed), counts)
    counts["evictions"] = sum(isinstance(one, ev.Evicted) for _, one in history)
    counts["CPU-seconds"] = time.process_time() - began
    return found, counts


def _summaries(seeds: range, workers: int | None) -> Iterator[Summary]:
    if workers == 1:
        yield from map(summary, seeds)
        return
    with ProcessPoolExecutor(workers, get_context("spawn")) as pool:
        yield from pool.map(summary, seeds, chunksize=20)


def run(seeds: range, workers: int | None) -> int:
    failed: dict[str, list[int]] = {name: [] for name in (*FINDINGS, CRASH)}
    totals = Counter({OWED: 0})
    for seed, (found, counts) in zip(seeds, _summaries(seeds, workers), strict=True):
        totals.update(counts)
        for one in found:
            failed[one.invariant].append(seed)
            if len(failed[one.invariant]) <= MOST_TOLD:
                kinds = ", ".join(kinds_of(seed))
                print(f"seed {seed}: {one.invariant}: {one.text.splitlines()[-1]} ({kinds})", flush=True)
        if (following := seed + 1) % PROGRESS_EVERY == 0 and following in seeds:
            print(f"still to play: FIRST={following} WORLDS={seeds.stop - following}", flush=True)
    for name, some in failed.items():
        print(f"{len(some):6} {name:9} {FINDINGS.get(name, 'nothing raises an exception')}")
        if some:
            print(" " * 16, "seeds", *some[:MOST_SEEDS], *["..."] * (len(some) > MOST_SEEDS))
    bad = {seed for some in failed.values() for seed in some}
    if bad:
        common = Counter(kind for seed in bad for kind in kinds_of(seed)).most_common(MOST_TOLD)
        print("most often in these worlds:", ", ".join(f"{kind} ({count})" for kind, count in common))
    print(f"{len(bad)} of {len(seeds)} worlds fail;", ", ".join(f"{n:.0f} {name}" for name, n in totals.items()))
    return int(bool(bad))

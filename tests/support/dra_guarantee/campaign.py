"""Judges many worlds on all cores, and sums up the findings."""

import time
from collections import Counter
from collections.abc import Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from math import ceil, inf
from multiprocessing import get_context
from statistics import median

from dra_guarantee.judge import FINDINGS, OWED, judge
from dra_guarantee.sizes import SIZES
from dra_histories.checker import events as ev
from dra_histories.checker.promise.wrongful import Loss
from dra_histories.failures import CRASH

MOST_TOLD, MOST_SEEDS, PROGRESS_EVERY = 5, 40, 1000
Summary = tuple[list[ev.Violation], Counter, list[Loss]]


def ratios(losses: Sequence[Loss]) -> tuple[float, float, float]:
    """Return how many times the least work the reclaims have lost: the median, the 95th percentile, and in sum."""
    each = sorted(one.ours / one.least if one.least else inf for one in losses)
    in_sum = sum(one.ours for one in losses) / (sum(one.least for one in losses) or 1)
    return median(each), each[ceil(0.95 * len(each)) - 1], in_sum


def summary(size: str, seed: int) -> Summary:
    began, counts, losses = time.process_time(), Counter(), []
    history, found = judge(SIZES[size].world_of(seed), counts, losses)
    counts["evictions"] = sum(isinstance(one, ev.Evicted) for _, one in history)
    counts["CPU-seconds"] = time.process_time() - began
    return found, counts, losses


def summaries(seeds: range, workers: int | None, size: str) -> Iterator[Summary]:
    if workers == 1:
        yield from map(partial(summary, size), seeds)
        return
    with ProcessPoolExecutor(workers, get_context("spawn")) as pool:
        yield from pool.map(partial(summary, size), seeds, chunksize=20)


def run(seeds: range, workers: int | None, size: str = "small") -> int:
    kinds_of = SIZES[size].kinds_of
    failed: dict[str, list[int]] = {name: [] for name in (*FINDINGS, CRASH)}
    totals, losses = Counter({OWED: 0}), []
    for seed, (found, counts, its) in zip(seeds, summaries(seeds, workers, size), strict=True):
        totals.update(counts)
        losses += its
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
    if losses:
        figures = "{:.2f} in the median, {:.2f} at the 95th percentile, {:.2f} in sum".format(*ratios(losses))
        print(f"lost work of {len(losses)} reclaims, by the least that would have done: {figures}")
    print(f"{len(bad)} of {len(seeds)} worlds fail;", ", ".join(f"{n:.0f} {name}" for name, n in totals.items()))
    return int(bool(bad))

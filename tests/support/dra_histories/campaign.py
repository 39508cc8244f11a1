"""Plays many histories on all cores, and sums up what they break."""

import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context

from dra_histories.autoscaler import FIRST_AUTOSCALED
from dra_histories.checker import events as ev
from dra_histories.checker.invariants import INVARIANTS
from dra_histories.checker.waits import account
from dra_histories.chores.week_plans import FIRST_WEEK
from dra_histories.day_two_plans import FIRST_DAY_TWO
from dra_histories.failed_starts import FIRST_UNLUCKY
from dra_histories.failures import CRASH, judged
from dra_histories.foreign_plans import FIRST_FOREIGN
from dra_histories.guest_plans import FIRST_GUESTS
from dra_histories.idle_plans import FIRST_IDLE
from dra_histories.mixed_plans import FIRST_AGED, FIRST_MIXED, plan_of
from dra_histories.model_plans import FIRST_MODELS
from dra_histories.node_fault_plans import FIRST_NODE_FAULTS
from dra_histories.partner_plans import FIRST_PARTNERS
from dra_histories.put_off_plans import FIRST_PUT_OFF
from dra_histories.rival_plans import FIRST_SHARED
from dra_histories.service_plans import FIRST_PLATFORMS, FIRST_SERVICES
from dra_histories.slow_plans import FIRST_SLOW
from dra_histories.two_way_plans import FIRST_TWO_WAYS

PROGRESS_EVERY = 500
OTHER_SORTS = {
    0: FIRST_AGED,
    1: FIRST_MODELS,
    2: FIRST_SLOW,
    3: FIRST_GUESTS,
    4: FIRST_UNLUCKY,
    5: FIRST_SHARED,
    6: FIRST_AUTOSCALED,
    7: FIRST_FOREIGN,
}


def summary(seed: int) -> tuple[list[ev.Violation], Counter, Counter]:
    began, waited = time.process_time(), Counter()
    history, found = judged(plan_of(seed), waited)
    counts = Counter(one.reason for _, one in history if isinstance(one, ev.Evicted))
    counts["hours"] = history[-1][0] / 3600 if history else 0
    counts["CPU-seconds"] = time.process_time() - began
    return found, counts, waited


def with_mixed(seeds: range) -> Iterator[int]:
    """Yield the seeds, for four plain ones one mixed, put off, with services and of day two, for eight the others."""
    for seed in seeds:
        yield seed
        if seed < FIRST_MIXED and seed % 4 == 1:
            yield from (FIRST_MIXED + seed // 4, FIRST_PUT_OFF + seed // 4)
        if seed < FIRST_MIXED and seed % 4 == 2:
            yield FIRST_SERVICES + seed // 4
        if seed < FIRST_MIXED and seed % 4 == 3:
            yield FIRST_DAY_TWO + seed // 4
        if seed < FIRST_MIXED and seed % 8 == 0:
            yield from (FIRST_PLATFORMS + seed // 8, FIRST_WEEK + seed // 8)
        if seed < FIRST_MIXED and seed % 8 == 5:
            yield FIRST_NODE_FAULTS + seed // 8
        if seed < FIRST_MIXED and seed % 8 == 6:
            yield FIRST_TWO_WAYS + seed // 8
        if seed < FIRST_MIXED and seed % 8 == 4:
            yield from (FIRST_IDLE + seed // 8, FIRST_PARTNERS + seed // 8)
        if seed < FIRST_MIXED:
            yield OTHER_SORTS[seed % 8] + seed // 8


def run(asked: range, workers: int | None) -> int:
    seeds = list(with_mixed(asked))
    failed: dict[str, list[int]] = {name: [] for name in (*INVARIANTS, CRASH)}
    totals, all_waited = Counter(), Counter()
    with ProcessPoolExecutor(workers, get_context("spawn")) as pool:
        for seed, (found, counts, waited) in zip(seeds, pool.map(summary, seeds, chunksize=10), strict=True):
            totals.update(counts)
            all_waited.update(waited)
            for one in found:
                failed[one.invariant].append(seed)
                if len(failed[one.invariant]) <= 10:
                    print(f"seed {seed}: {one.invariant}: {one.text.splitlines()[-1]}", flush=True)
            if (following := seed + 1) % PROGRESS_EVERY == 0 and following in asked:
                print(f"still to play: FIRST={following} HISTORIES={asked.stop - following}", flush=True)
    for name, some in failed.items():
        print(f"{len(some):6} {name:8} {INVARIANTS.get(name, 'nothing raises an exception')}")
    print(account(all_waited))
    bad = {seed for some in failed.values() for seed in some}
    print(f"{len(bad)} of {len(seeds)} histories fail;", ", ".join(f"{n:.0f} {k}" for k, n in sorted(totals.items())))
    return int(bool(bad))

"""Plays many seeds in several processes, and reports on them."""

import gc
import json
import multiprocessing
import re
import signal
import time
import traceback
from collections import Counter, deque
from collections.abc import Iterator
from contextlib import closing, nullcontext
from functools import cache
from itertools import count, takewhile
from math import inf
from typing import NamedTuple

from dra_histories.checker import events as ev
from dra_histories.checker.waits import account
from dra_soak.checker.soak_checker import INVARIANTS
from dra_soak.plans import soak_plan
from dra_soak.planted import PLANTED
from dra_soak.play import Outcome, play, story

PROGRESS_SECONDS = 10.0
STORY_LINES, MOST_STORIES = 25, 5
HUNG_CPU_SECONDS = 90
MOST_SEEDS_FOR_A_PLANT = 500


class Limits(NamedTuple):
    first: int = 0
    seeds: float = inf
    minutes: float = inf
    hours: float = inf


def play_seed(seed: int, plant: str | None = None, on_change=None) -> Outcome:
    began = time.process_time()
    try:
        with PLANTED[plant].patched() if plant else nullcontext():
            outcome = play(soak_plan(seed), on_change)
    except Exception, _HungError:  # noqa: BLE001  one seed is not to end a long run
        outcome = Outcome(
            seed, ev.Violation("crash", 0, traceback.format_exc(limit=-6).strip()), Counter(), 0, 0, [], [], Counter()
        )
    outcome.counts["CPU seconds"] = time.process_time() - began
    return outcome


def tell(seed: int, plant: str | None, trace: str | None) -> int:
    """Print the whole story of one seed."""
    changes = []

    def on_change(now: float, change) -> None:
        title = f"{change.kind.kind} {change.object['metadata']['name']}"
        if re.search(trace, title):
            what = json.dumps(_difference(change.before, change.after)) if change.after else "is removed"
            changes.append(f"{now:9.3f}s     {title} {what}")

    outcome, plan = play_seed(seed, plant, on_change if trace else None), soak_plan(seed)
    changes += (f"{float(line[:12]):9.3f}s    {line[12:]}" for line in outcome.log if trace and re.search(trace, line))
    print(*(f"{name}={value}" for name, value in plan.settings), f"machines={plan.machines} sharing={plan.sharing}")
    print(f"storage={plan.storage} sources={ {one.name: one.source for one in plan.wishes if one.source} }")
    print(*sorted(changes + story(outcome.history), key=lambda line: float(line.partition("s")[0])), sep="\n")
    print(_counted(outcome.counts), account(outcome.waited), f"digest {outcome.digest:08x}", sep="\n")
    print(_verdict(outcome) if outcome.violation else "all invariants hold")
    return int(bool(outcome.violation))


class Campaign:
    def __init__(self, limits: Limits, workers: int, plant: str | None) -> None:
        self._limits, self._workers, self._plant = limits, workers, plant
        self._counts, self._failed = Counter(), {name: [] for name in INVARIANTS}
        self._waited = Counter()
        self._seeds, self._longest_to_rest = 0, 0.0

    def run(self) -> int:
        """Play until a limit or a signal, and print a summary."""
        began = shown = time.monotonic()
        _note_signals()
        print(f"playing seeds from {self._limits.first} in {self._workers} processes; Ctrl-C ends", flush=True)
        for outcome in _outcomes(self._limits, self._workers, self._plant):
            if outcome:
                self._add(outcome)
            if time.monotonic() >= shown + PROGRESS_SECONDS:
                shown = time.monotonic()
                print(f"{(shown - began) / 60:6.1f} min: {self._progress()}", flush=True)
        print(f"\n{_counted(self._counts)}\n\n{account(self._waited)}\n")
        for name, seeds in self._failed.items():
            listed = f": seeds {' '.join(map(str, seeds[:20]))}{' ...' * bool(seeds[20:])}" if seeds else ""
            print(f"{len(seeds):6} {name:8} {INVARIANTS[name]}{listed}")
        print(f"\n{self._progress()}, in {(time.monotonic() - began) / 60:.1f} minutes")
        print(f"at rest at most {self._longest_to_rest:.0f} s after the last fault", end="; ")
        print(f"FIRST={self._limits.first + self._seeds} goes on from here")
        return int(any(self._failed.values()))

    def _add(self, outcome: Outcome) -> None:
        self._seeds += 1
        self._counts.update(outcome.counts)
        self._waited.update(outcome.waited)
        if outcome.violation is None:
            self._longest_to_rest = max(self._longest_to_rest, outcome.seconds_to_rest)
            return
        self._failed[outcome.violation.invariant].append(outcome.seed)
        if sum(map(len, self._failed.values())) <= MOST_STORIES:
            print(f"\nthe end of the story of seed {outcome.seed}:", *story(outcome.history)[-STORY_LINES:], sep="\n")
        plant = f" PLANT={self._plant}" if self._plant else ""
        print(f"{_verdict(outcome)}\n    replay: make soak SEED={outcome.seed}{plant}", flush=True)

    def _progress(self) -> str:
        counts, failed = self._counts, sum(map(len, self._failed.values()))
        faults = sum(number for name, number in counts.items() if name.startswith("fault: "))
        done = ", ".join(f"{counts[name]:,} {name}" for name in ("binds", "evictions", "machines"))
        return f"{failed} of {self._seeds:,} seeds fail; {counts['hours']:,.1f} hours, {done}, {faults:,} faults"


def find_planted(names: list[str], limits: Limits, workers: int) -> int:
    """Print a table of how soon each planted fault is found. A seed counts only if it passes without the fault."""
    limits = limits._replace(seeds=MOST_SEEDS_FOR_A_PLANT) if limits.seeds == inf else limits
    print("| fault | what is planted | breaks | in seed | simulated hours | CPU seconds |\n|---|---|---|---|---|---|")
    missed = 0
    _note_signals()
    for name in names:
        counts, found = Counter(), "not found | -"
        first = max(limits.first, PLANTED[name].first_seed)
        with closing(_outcomes(limits._replace(first=first), workers, name)) as outcomes:
            for outcome in filter(None, outcomes):
                counts.update(outcome.counts)
                if outcome.violation and _passes(outcome.seed):
                    found = f"`{outcome.violation.invariant}` | {outcome.seed}"
                    break
            else:
                missed += 1
        figures = f"{counts['hours']:.2f} | {counts['CPU seconds']:.1f}"
        if _signals:
            return 1
        print(f"| `{name}` | {PLANTED[name].text} | {found} | {figures} |", flush=True)
    return int(bool(missed))


@cache
def _passes(seed: int) -> bool:
    return play_seed(seed).violation is None


_signals: list[int] = []


def _note_signals() -> None:
    for one in (signal.SIGINT, signal.SIGTERM):
        signal.signal(one, lambda number, _: _signals.append(number))


def _outcomes(limits: Limits, workers: int, plant: str | None) -> Iterator[Outcome | None]:
    """Yield the outcomes in the order of the seeds, and None for each second without one."""
    seeds = takewhile(lambda seed: seed < limits.first + limits.seeds, count(limits.first))
    end, hours, waiting = time.monotonic() + 60 * limits.minutes, 0.0, deque()
    # Workers are replaced now and then, so that caches of the product cannot add up over hours.
    with multiprocessing.get_context("spawn").Pool(workers, _prepare_worker, maxtasksperchild=500) as pool:
        while not _signals and time.monotonic() < end and hours < limits.hours:
            while len(waiting) < 4 * workers and (seed := next(seeds, None)) is not None:
                waiting.append(pool.apply_async(_work, (seed, plant)))
            if not waiting:
                return
            waiting[0].wait(1)
            outcome = waiting.popleft().get() if waiting[0].ready() else None
            hours += outcome.counts["hours"] if outcome else 0
            yield outcome


class _HungError(BaseException):
    """No `except Exception` of the product catches it."""


def _prepare_worker() -> None:
    def give_up(*_) -> None:
        raise _HungError(f"the seed has taken {HUNG_CPU_SECONDS} CPU seconds")

    signal.signal(signal.SIGINT, signal.SIG_IGN)
    signal.signal(signal.SIGVTALRM, give_up)
    # The modules are most of what a collection would look at.
    gc.freeze()
    gc.set_threshold(50_000)


def _work(seed: int, plant: str | None) -> Outcome:
    signal.setitimer(signal.ITIMER_VIRTUAL, HUNG_CPU_SECONDS, 1)
    outcome = play_seed(seed, plant)
    signal.setitimer(signal.ITIMER_VIRTUAL, 0)
    return outcome._replace(history=outcome.history if outcome.violation else [], log=[])


def _verdict(outcome: Outcome) -> str:
    invariant, when, text = outcome.violation
    return f"seed {outcome.seed} breaks '{invariant}' at {when:.1f}s: {text}"


def _counted(counts: Counter) -> str:
    """Return a line for each group of counts."""
    groups: dict[str, list[str]] = {}
    for name, number in sorted(counts.items()):
        group, _, what = name.rpartition(": ")
        amount = f"{number:,.1f}" if isinstance(number, float) else f"{number:,}"
        groups.setdefault(group or "in all", []).append(f"{amount} {what}")
    return "\n".join(f"{group:8} {', '.join(parts)}" for group, parts in groups.items())


def _difference(old, new):
    """Return what is new or changed, with null for what is gone."""
    if not isinstance(old, dict) or not isinstance(new, dict):
        return new
    return {key: _difference(old.get(key), new.get(key)) for key in old | new if old.get(key) != new.get(key)}

"""`make bench ONLY=quality`: packing, waits, evictions, expected starts and the cost of failures."""

import os
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor, as_completed
from functools import partial
from multiprocessing import get_context
from pathlib import Path
from typing import NamedTuple

import msgspec

from dra_bench import (
    failure_costs,
    generated_traces,
    idle_weeks,
    node_faults,
    packing,
    packing_policies,
    reclaim_weeks,
    start_estimates,
    weeks,
)
from dra_bench.failure_costs import Outages
from dra_bench.idle_weeks import IdleFigures
from dra_bench.node_faults import NodeOutages
from dra_bench.packing import Packed
from dra_bench.packing_trace import VARIANTS, arrivals_of
from dra_bench.reclaim_weeks import Reclaims
from dra_bench.reference_policies import POLICIES
from dra_bench.report import Say, Table
from dra_bench.start_estimates import Estimates
from dra_bench.weeks import TRACE, Figures, Week, rows_of, week_of
from dra_reports.text.problems import UnusableInputError
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings

TRICKLE = "trickle"
WEEKS = (2201, 9401, 3898)
"""The first rows of a hard, a middling and a mild week."""
NO_EVICTION, EQUAL_QUOTAS = "eviction off", "equal quotas"
WITHOUT_EVICTION = msgspec.structs.replace(DEFAULT_SETTINGS, eviction=EvictionSettings(mode=EvictionMode.OFF))
FILES = ("alibaba-nodes.csv", *(f"alibaba-pods-{variant}.csv" for variant in VARIANTS), TRACE, node_faults.TRACE)
SOURCES = (
    "The project does not contain the public traces. Put them into a folder, and name it by TRACES=folder:",
    "  Alibaba 2023 (Weng et al., USENIX ATC 2023; Apache-2.0): data/csv of",
    "  https://github.com/hkust-adsl/kubernetes-scheduler-simulator",
    "    openb_node_list_gpu_node.csv as alibaba-nodes.csv",
    f"    openb_pod_list_NAME.csv as alibaba-pods-NAME.csv, for {', '.join(VARIANTS)}",
    "  Microsoft ITP 2021 (ElasticFlow, ASPLOS 2023; MIT): data/raw-traces.tar.gz of",
    "  https://github.com/microsoft/elasticflow-traces",
    f"    clusters 01, 02, 03 and 06 as one file {TRACE}, with a column `team` that names the cluster",
    "  StepFun 2024 (InfiniteHBD, SIGCOMM 2025; Apache-2.0): fault_trace.json of",
    "  https://github.com/stepfun-ai/InfiniteHBD-Trace",
    f"    as {node_faults.TRACE}, with the columns day, node (n000 to n399) and event (start or end)",
)


class Played(msgspec.Struct, frozen=True):
    """What each policy made of one week."""

    week: str
    has_queues: bool
    figures: tuple[Figures, ...]


Result = Packed | Played | Estimates | Outages | Reclaims | NodeOutages | IdleFigures


class Experiment(NamedTuple):
    """A piece of work for one process, and the table that its results go into."""

    table: str
    name: str
    run: Callable[[], Sequence[Result]]


def measure(say: Say, traces: Path | None = None, size: int = 0, prefix: str = "") -> list[Result]:
    """Measure on the public traces in a folder, or else on generated ones, on all cores. Raises `RuntimeError`.

    With a `size`, packing has only so many nodes, a week four jobs for each of them, and the replay of
    node faults so many days. Only the tables whose names
    begin with the `prefix` are measured.
    """
    if traces:
        check_traces(say, traces)
    else:
        say("\n".join((*SOURCES, "measuring on generated traces")))
    try:
        experiments = list(_public(traces, size) if traces else generated_experiments(size))
    except UnusableInputError as error:
        raise RuntimeError(str(error)) from error
    with ProcessPoolExecutor(os.cpu_count(), get_context("spawn")) as pool:
        running = {pool.submit(one.run): one.name for one in experiments if one.table.startswith(prefix)}
        try:
            for done, future in enumerate(as_completed(running), start=1):
                future.result()
                say(f"{done} of {len(running)}: {running[future]}")
        finally:
            pool.shutdown(cancel_futures=True)
    return [result for future in running for result in future.result()]


def check_traces(say: Say, traces: Path | None) -> None:
    """Raise `RuntimeError` unless the folder has all public traces, after saying where to get them."""
    if missing := [name for name in FILES if not (traces and (traces / name).is_file())]:
        say("\n".join(SOURCES))
        raise RuntimeError(f"{traces} has no {', '.join(missing)}" if traces else "the page needs TRACES=folder")


def tables(results: Sequence[Result]) -> dict[str, Table]:
    """Return the tables by their names."""
    trickle = [one for one in results if isinstance(one, Played) and one.week.startswith(TRICKLE)]
    played = [one for one in results if isinstance(one, Played) and one not in trickle]
    return {
        "quality-packing": packing.table([one for one in results if isinstance(one, Packed)]),
        "quality-waits": _weeks([one for one in played if not one.has_queues]),
        "quality-trickle": _weeks(trickle),
        "quality-queues": _weeks([one for one in played if one.has_queues]),
        "quality-reclaim": reclaim_weeks.table([one for one in results if isinstance(one, Reclaims)]),
        "quality-starts": start_estimates.table([one for one in results if isinstance(one, Estimates)]),
        "quality-failures": failure_costs.table([one for one in results if isinstance(one, Outages)]),
        "quality-node-faults": node_faults.table([one for one in results if isinstance(one, NodeOutages)]),
        "quality-idle": idle_weeks.table([one for one in results if isinstance(one, IdleFigures)]),
    }


def _public(folder: Path, size: int) -> Iterator[Experiment]:
    trace = rows_of(folder / TRACE)
    if len(trace) < (needed := max(reclaim_weeks.WEEKS) + weeks.JOBS):
        raise RuntimeError(f"expected {needed:,} jobs or more in {TRACE}, got {len(trace):,}")
    for row in WEEKS:
        make = partial(week_of, trace, row, 4 * size or weeks.JOBS)
        yield from _of_week(f"row {row}", make, has_starts=row in {WEEKS[0], WEEKS[-1]})
    for row in reclaim_weeks.WEEKS:
        yield _reclaims(str(row), week_of(trace, row, 4 * size or weeks.JOBS, queues=True))
    yield _trickle()
    yield from _with_failures("trainings", failure_costs.trainings(size))
    yield from _with_node_faults(folder / node_faults.TRACE, size or node_faults.DAYS)
    for row in WEEKS:
        yield from _with_idleness(f"row {row}", idle_weeks.thinned(trace, row, 4 * size or weeks.JOBS))
    for variant in VARIANTS:
        for seed in packing.SEEDS:
            draw = partial(arrivals_of, folder, variant, seed, size)
            yield Experiment(
                "quality-packing", f"packing of {variant}, seed {seed}", partial(_packed, draw, variant, seed)
            )


def generated_experiments(size: int) -> Iterator[Experiment]:
    """Yield what is measured without the public traces."""
    make = partial(week_of, rows_of(generated_traces.EXAMPLE), 0, 4 * size or weeks.JOBS)
    yield from _of_week("generated", make)
    yield _reclaims("generated", make(queues=True))
    yield from _with_idleness("generated", make())
    yield _trickle()
    yield from _with_failures("trainings", failure_costs.trainings(size))
    for seed in packing.SEEDS:
        draw = partial(generated_traces.mixed_pods, seed, size or generated_traces.NODES)
        yield Experiment("quality-packing", f"packing, seed {seed}", partial(_packed, draw, "generated", seed))


def _of_week(name: str, make: Callable[..., Week], *, has_starts: bool = True) -> Iterator[Experiment]:
    plain = make()
    yield Experiment("quality-queues", f"{name}, with queues", partial(_played, name, make(queues=True), ()))
    yield Experiment("quality-waits", f"{name}, without queues", partial(_played, name, plain, tuple(POLICIES)))
    for is_exact in (True, False) if has_starts else ():
        yield Experiment(
            "quality-starts", f"{name}, expected starts", partial(_estimated, name, plain, is_exact=is_exact)
        )


def _reclaims(name: str, week: Week) -> Experiment:
    return Experiment("quality-reclaim", f"reclaim, week {name}", partial(reclaim_weeks.measured, name, week))


def _trickle() -> Experiment:
    week = week_of(generated_traces.trickle(), 0, nodes=4)
    return Experiment("quality-trickle", TRICKLE, partial(_played, TRICKLE, week, tuple(POLICIES)))


def _with_failures(name: str, week: Week) -> Iterator[Experiment]:
    for settings in failure_costs.SETTINGS:
        yield Experiment(
            "quality-failures", f"{name}, failures, {settings}", partial(failure_costs.outages, name, week, settings)
        )


def _with_node_faults(trace: Path, days: int) -> Iterator[Experiment]:
    for seed in node_faults.SEEDS:
        week, events = node_faults.trainings(seed, days), node_faults.events_of(trace, seed)
        for settings in failure_costs.SETTINGS:
            run = partial(node_faults.outages, week, events, settings)
            yield Experiment("quality-node-faults", f"node faults, seed {seed}, {settings}", run)


def _with_idleness(name: str, week: Week) -> Iterator[Experiment]:
    for percent in idle_weeks.PERCENTS:
        for rule in idle_weeks.RULES:
            run = partial(idle_weeks.measured, week, percent, rule)
            yield Experiment("quality-idle", f"{name}, {percent} % idle, {rule}", run)


def _packed(draw: Callable[[], packing.Arrivals], variant: str, seed: int) -> list[Packed]:
    return list(packing.experiment(draw(), variant, seed, (DEFAULT_SETTINGS.profile, *packing_policies.POLICIES)))


def _played(name: str, week: Week, policies: Sequence[str]) -> list[Played]:
    figures = (*(weeks.reference(week, policy) for policy in policies), weeks.played(week))
    if has_queues := any(row.queue for row in week.rows):
        figures += (weeks.played(week, WITHOUT_EVICTION, NO_EVICTION),)
        equal = msgspec.structs.replace(week, has_equal_quotas=True)
        figures += (weeks.played(equal, policy=EQUAL_QUOTAS),)
    return [Played(f"{name}, {week.nodes} nodes", has_queues, figures)]


def _estimated(name: str, week: Week, *, is_exact: bool) -> list[Estimates]:
    return [start_estimates.estimates(week, name.removeprefix("row "), is_exact=is_exact)]


def _weeks(played: Sequence[Played]) -> Table:
    rows = [
        ("" if number else one.week, *weeks.cells(figures))
        for one in played
        for number, figures in enumerate(one.figures)
    ]
    columns = [one for one in zip(("week", *weeks.COLUMNS), *rows, strict=True) if any(one[1:])]
    header, *filled = zip(*columns, strict=True) if rows else [()]
    return Table(header, tuple(filled))

"""`dra idle`: joins the running pods of a cluster or of a dump with Prometheus' history, and changes nothing."""

import argparse
import asyncio
import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

from dra_access.gpu_use.held_gpus import gpu_holders
from dra_access.gpu_use.idle_spells import GpuActivity, PodGpuUse, read_use
from dra_access.gpu_use.prometheus import PrometheusError
from dra_cli.commands.command import DONE
from dra_cli.commands.idle.flags import COLUMNS
from dra_cli.sources.idle_runs import BATCH_JOB, LONGEST_GAP, NO_DATA_ADVICE, IdleRun, idle_runs
from dra_cli.sources.prometheus_flags import prometheus_of
from dra_cli.sources.snapshots import ReadScope, snapshots, time_now
from dra_cli.terminal.output import chosen_format, emit, write_csv
from dra_reports.text.blocks import Block, Table, counted, some_of, span_text
from dra_reports.text.control_characters import escaped
from dra_reports.text.problems import InputProblem, UnusableInputError, raise_if_any
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import ResourceSlice

Row = dict[str, Any]
JOB_COLUMNS = ("namespace", "kind", "name", "queue", "gpus", "idleSince", "idleSeconds", "idleGpuHours")
JOB_COLUMNS_OF_CSV = (*JOB_COLUMNS, "mayBeLonger", "service", "gapSeconds")
SUM_COLUMNS = ("jobs", "gpus", "idleGpuHours")
SHOWN_WITHOUT_DATA = 10


def run_idle(arguments: argparse.Namespace) -> int:
    """Print the idle jobs, their sums and the GPUs without data. Raises `UnusableInputError`."""
    if (server := prometheus_of(arguments)) is None:
        raise UnusableInputError(InputProblem("--prometheus", "", "", "expected a URL, here or in DRA_PROMETHEUS_URL"))
    snapshot = next(snapshots(arguments, (Pod,), scope=ReadScope.PERMITTED))
    raise_if_any(snapshot.problems)
    if snapshot.is_time_assumed:
        # Prometheus knows what the pods have done since their creation.
        snapshot.now = time_now()
    claims, slices = snapshot.by_key(ResourceClaim), snapshot.of(ResourceSlice)
    holders = gpu_holders(snapshot.of(Pod), claims.get, slices, snapshot.settings.gpu)
    now, step = seconds_of(snapshot.now), int(arguments.step)
    try:
        reading = asyncio.run(
            read_use(
                server.series,
                holders,
                now,
                look_back=arguments.look_back,
                step=step,
                longest_gap=LONGEST_GAP,
                lacks_series=server.lacks_series,
            )
        )
    except PrometheusError as error:
        raise UnusableInputError(InputProblem("--prometheus", "", "", str(error))) from None
    runs = [
        one
        for one in idle_runs(snapshot, reading.pods)
        if arguments.namespace in {None, one.name.namespace} and one.seconds >= arguments.min_idle
    ]
    runs.sort(key=lambda one: (-one.gpu_hours, one.pods[0].key))
    uses = [one for one in reading.pods.values() if arguments.namespace in {None, one.holder.pod.metadata.namespace}]
    _print(arguments, snapshot.now, [_job_row(one) for one in runs], uses)
    if reading.problem:
        message = f"older history is missing, so jobs and hours may be too: {reading.problem}"
        raise UnusableInputError(InputProblem("--prometheus", "", "", message))
    return DONE


def _job_row(run: IdleRun) -> Row:
    names = (run.name.namespace, run.name.kind, run.name.name, run.queue or None)
    amounts = (run.gpus, time_of(run.since), int(run.seconds), run.gpu_hours)
    marks = (run.may_be_longer, run.is_service, int(run.gap_seconds))
    row = dict(zip(JOB_COLUMNS_OF_CSV, (*names, *amounts, *marks), strict=True))
    return row | {"pods": [one.metadata.name for one in run.pods]}


def _rounded(row: Row) -> Row:
    return row | {name: round(row[name], 3) for name in SUM_COLUMNS[1:]}


def _sums(jobs: Sequence[Row], by: Sequence[str]) -> list[Row]:
    sums: list[Row] = []
    for names, some in grouped_by(jobs, lambda one: tuple(one[name] for name in by)).items():
        amounts = {name: sum(one[name] for one in some) for name in SUM_COLUMNS[1:]}
        sums.append(_rounded({**dict(zip(by, names, strict=True)), "jobs": len(some), **amounts}))
    return sorted(sums, key=lambda one: -one["idleGpuHours"])


def _print(arguments: argparse.Namespace, now: str, jobs: Sequence[Row], uses: Sequence[PodGpuUse]) -> None:
    by, form = arguments.by or COLUMNS, chosen_format(arguments.output, sys.stdout)
    sums, unseen = _sums(jobs, by), [_unseen_row(one) for one in uses if one.missing]
    notes = list(_notes(jobs, uses, arguments.min_idle, now))
    jobs = [_rounded(one) for one in jobs]
    if form == "csv":
        columns, rows = ((*by, *SUM_COLUMNS), sums) if arguments.by else (JOB_COLUMNS_OF_CSV, jobs)
        write_csv(columns, ([_csv_cell(row[name]) for name in columns] for row in rows), sys.stdout)
        sys.stderr.writelines(f"{escaped(one)}\n" for one in notes)
        return
    shown = unseen if form == "wide" else unseen[:SHOWN_WITHOUT_DATA]
    more = [f"`-o wide` lists all {len(unseen)} pods without data."] if len(shown) < len(unseen) else []
    blocks: list[Block] = [] if arguments.by else [_job_table(jobs)]
    blocks += [_sum_table(sums, by), _unseen_table(shown), *notes, *more]
    plain = {"time": now, **({} if arguments.by else {"jobs": jobs}), "sums": sums, "withoutData": unseen}
    emit(plain, blocks, form, sys.stdout)


def _csv_cell(value: str | float | bool | None) -> str | float:  # noqa: FBT001  a cell, not a switch
    if value is None:
        return ""
    return str(value).lower() if value is True or value is False else value


def _unseen_row(use: PodGpuUse) -> Row:
    pod = use.holder.pod
    return {"namespace": pod.key.namespace, "pod": pod.key.name, "node": pod.spec.node_name, "gpus": list(use.missing)}


def _job_cell(job: Row) -> str:
    # Each pod of a plain Job has its own row.
    pod = f" ({job['pods'][0]})" if job["kind"] == BATCH_JOB and len(job["pods"]) == 1 else ""
    return f"{job['kind'].lower()}/{job['name']}{pod}{' (service)' * job['service']}"


def _job_table(jobs: Sequence[Row]) -> Table:
    rows = tuple(
        (
            *(one["namespace"], _job_cell(one)),
            *(one["queue"] or "-", f"{one['gpus']:g}", ">" * one["mayBeLonger"] + span_text(one["idleSeconds"])),
            *(f"{one['idleGpuHours']:,.1f}", one["idleSince"], some_of(one["pods"])),
        )
        for one in jobs
    )
    return Table(headers=("NAMESPACE", "JOB", "QUEUE", "GPUS", "IDLE", "GPU HOURS", "SINCE", "PODS"), rows=rows, wide=2)


def _sum_table(sums: Sequence[Row], by: Sequence[str]) -> Table:
    rows = tuple(
        (*(one[name] or "-" for name in by), str(one["jobs"]), f"{one['gpus']:g}", f"{one['idleGpuHours']:,.1f}")
        for one in sums
    )
    return Table(headers=(*map(str.upper, by), "JOBS", "GPUS", "GPU HOURS"), rows=rows)


def _unseen_table(unseen: Sequence[Row]) -> Table:
    rows = tuple((one["namespace"], one["pod"], one["node"], some_of(one["gpus"])) for one in unseen)
    return Table(headers=("NAMESPACE", "POD", "NODE", "GPUS WITHOUT DATA"), rows=rows)


def _notes(jobs: Sequence[Row], uses: Sequence[PodGpuUse], least: float, now: str) -> Iterator[str]:
    hours, states = sum(one["idleGpuHours"] for one in jobs), Counter(one.activity for one in uses)
    pods = ", ".join(f"{states[one]} {one}" for one in GpuActivity if states[one]) or "none"
    cut = [_job_cell(one) for one in jobs if one["mayBeLonger"]]
    found = f"{counted(len(jobs), 'job')} idle for {span_text(least)} or longer"
    found += f", with {'at least ' * bool(cut)}{hours:,.1f} GPU hours"
    yield f"As of {now}: {found}. Running pods with GPUs: {pods}."
    if cut:
        yield f"The samples or --look-back end before the idleness begins: {some_of(cut)}."
    if gaps := [f"{_job_cell(one)} {span_text(one['gapSeconds'])}" for one in jobs if one["gapSeconds"]]:
        yield f"Gaps in the samples are not counted ({some_of(gaps)}). For maxIdleTime, each starts the time anew."
    if unseen := [str(one.holder.pod.key) for one in uses if one.missing]:
        yield f"GPUs without data never count as idle ({some_of(unseen)}): {NO_DATA_ADVICE}."

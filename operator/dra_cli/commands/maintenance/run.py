"""`dra maintenance`: shows the windows of a cluster or of files, and changes nothing."""

import argparse
from collections.abc import Iterator, Sequence

import msgspec

from dra_cli.commands.listings import Listing, run_listing
from dra_cli.sources.snapshots import CommandSnapshot
from dra_reports.listings.maintenance_windows import RemainingJob, WindowReport, window_reports
from dra_reports.text.blocks import Block, Table
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.state.maintenance_window import MAINTENANCE_AT

WINDOW_HEADERS = ("AT", "UNTIL", "STATE", "CLOSING FROM", "NODES", "JOBS LEFT")
JOB_HEADERS = ("AT", "STILL RUNNING", "QUEUE", "PODS", "NODES", "EXPECTED END")
MOST_NODES = 3


def run_maintenance(arguments: argparse.Namespace) -> int:
    """List the windows. Raises `UnusableInputError`."""
    return run_listing(arguments, _listing)


def _listing(snapshot: CommandSnapshot) -> Listing:
    cluster, arguments = snapshot.cluster, snapshot.arguments
    nodes = [one.node for one in cluster.nodes.values() if arguments.selector.matches(one.node.metadata.labels)]
    found = window_reports(cluster, nodes, arguments.namespace)
    return Listing(
        msgspec.to_builtins(found),
        lambda names: list(_blocks([found[name] for name in names])),
        nothing=(f"no maintenance is planned; the Node annotation {MAINTENANCE_AT} announces one",),
    )


def _blocks(found: Sequence[WindowReport]) -> Iterator[Block]:
    if windows := tuple(_window_row(one) for one in found if not one.problem):
        yield Table(headers=WINDOW_HEADERS, rows=windows, style="cyan")
    if jobs := tuple((one.at, *_job_row(job)) for one in found for job in one.jobs):
        yield Table(headers=JOB_HEADERS, rows=jobs, style="yellow")
    yield from (f"warning: node {in_short(one.nodes, MOST_NODES)}: {one.problem}" for one in found if one.problem)


def _window_row(one: WindowReport) -> tuple[str, ...]:
    return one.at, one.until or "-", one.state, one.closes_at, in_short(one.nodes, MOST_NODES), str(len(one.jobs))


def _job_row(one: RemainingJob) -> tuple[str, ...]:
    return one.job, one.queue or "-", str(len(one.pods)), in_short(one.nodes, MOST_NODES), one.expected_end or "unknown"

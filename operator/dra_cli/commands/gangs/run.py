"""`dra gangs`: lists the groups and the other waiting jobs of a cluster or of files, and changes nothing."""

import argparse
import sys
from collections.abc import Container, Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from dra_cli.commands.listings import Listing, run_listing
from dra_cli.emulation.ignored_input import other_schedulers
from dra_cli.sources.job_selection import job_selection
from dra_cli.sources.snapshots import CommandSnapshot, ReadScope
from dra_cli.terminal.output import chosen_format
from dra_reports.listings.fault_rows import faults_table, faulty_node_blocks
from dra_reports.listings.gang_states import SHOWN, GangState, as_seen, gang_states, state_of_pods
from dra_reports.listings.gang_tables import HEADERS, GangRecord, gang_record, gang_tables, subgroup_table
from dra_reports.listings.job_summaries import job_summaries
from dra_reports.listings.nodeclaim_progress import age_text
from dra_reports.listings.queue_positions import (
    SHOWN_PER_QUEUE,
    not_shown,
    position_columns,
    position_fields,
    positions_of,
)
from dra_reports.listings.queue_tables import first_of
from dra_reports.snapshots.written_state import has_queues
from dra_reports.status.fault_messages import NOT_HEALTHY, TAINTED
from dra_reports.status.group_status import PENDING
from dra_reports.status.queue_positions import QueuePositions
from dra_reports.text.blocks import Block, Table
from dra_reports.text.kind_words import Named
from dra_reports.text.near_names import unknown_name
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.podgroups import PodGroup, QueuePosition
from dra_scheduling.model.pods import Pod

ONLY_WIDE = frozenset({"PRIORITY", "TOPOLOGY", "RESERVED", "OWNER", "NODES"})
UNDECIDED = f"{PENDING}: the scheduler has not decided yet. dra simulate shows whether the gang fits."


class _Listed(NamedTuple):
    """A job with its position in the queue. Only one without a PodGroup is known by its `first_pod`."""

    state: GangState
    place: QueuePosition | None
    first_pod: str = ""


def run_gangs(arguments: argparse.Namespace) -> int:
    """List all groups, or those of one name or owner with their subgroups. Raises `UnusableInputError`."""
    return run_listing(arguments, _listing, (Pod, PodGroup), scope=ReadScope.PERMITTED)


def _listing(snapshot: CommandSnapshot) -> Listing:
    arguments, cluster = snapshot.arguments, snapshot.cluster
    line, named = positions_of(snapshot), Named(arguments.name)
    groups = {one.key: _Listed(as_seen(snapshot, one), line.places.get(one.key)) for one in gang_states(cluster, {})}
    # Programs take each record of the list for a group.
    is_for_program = chosen_format(arguments.output, sys.stdout) in {"json", "yaml"} and not arguments.name
    others = {} if is_for_program else dict(_other_jobs(snapshot, line, groups))
    known, found, is_selected = [], dict[str, _Listed](), job_selection(snapshot)
    for key, one in (groups | others).items():
        if arguments.namespace in {None, key.namespace} and is_selected(key):
            known.append(key.name)
            kind, _, owner = one.state.owner.partition("/")
            if named.fits(key.kind, key.namespace, key.name) or named.fits(kind, key.namespace, owner):
                found[str(key)] = one
    if arguments.name and not found:
        raise unknown_name("group or owner", arguments.name, known)

    def blocks_of(names: Sequence[str]) -> list[Block]:
        gangs = [found[name] for name in names if not found[name].first_pod]
        waiting = [found[name] for name in names if found[name].first_pod]
        subgroups = (subgroup_table(one.state) for one in gangs if arguments.name)
        unnamed = (one.state for one in gangs if arguments.name or one.state.status not in {TAINTED, NOT_HEALTHY})
        faults = faults_table([each for one in unnamed for each in one.faults or ()])
        is_waiting = bool(waiting) or any(one.state.pending for one in gangs)
        nodes = faulty_node_blocks(cluster, cluster.faults.nodes if is_waiting else ())
        return [*_gang_tables(gangs, snapshot), faults, *subgroups, *_other_blocks(waiting, snapshot), *nodes]

    items = {name: _item(cluster, one) for name, one in found.items()}
    hints = [UNDECIDED] if any(one.state.status == PENDING and not one.first_pod for one in found.values()) else []
    nothing = "none" if cluster.jobs.groups or others else "No PodGroups: every pod is scheduled alone."
    return Listing(items, blocks_of, [*hints, *other_schedulers(cluster, arguments.namespace)], [nothing])


def _other_jobs(
    snapshot: CommandSnapshot, line: QueuePositions, groups: Container[JobKey]
) -> Iterator[tuple[JobKey, _Listed]]:
    """Yield the waiting jobs that have no PodGroup."""
    for key, one in line.jobs.items():
        member = snapshot.cluster.jobs.membership(one.pods[0])
        if member is None or member.job not in groups:
            state = as_seen(snapshot, state_of_pods(snapshot.cluster, one.job, one.pods))
            yield key, _Listed(state, line.places.get(key), first_of(one.pods))


def _item(cluster: Cluster, one: _Listed) -> GangRecord:
    record, created = gang_record(one.state), {"created": one.state.created}
    record = record | created if one.state.key in cluster.jobs.groups else created | record
    return record | ({"firstPod": one.first_pod} if one.first_pod else {}) | position_fields(one.place)


def _gang_tables(gangs: Sequence[_Listed], snapshot: CommandSnapshot) -> tuple[Table, Table]:
    """Return the groups and their reasons. Without `-o wide` they fit a terminal: fewer columns, and short texts."""
    now, is_wide = snapshot.now, snapshot.arguments.output == "wide"
    causes = {} if is_wide else job_summaries(snapshot).waiting
    brief = (causes.get(one.state.key) if one.state.status not in {TAINTED, NOT_HEALTHY} else None for one in gangs)
    states = [
        replace(one.state, message=why.message) if why else one.state for one, why in zip(gangs, brief, strict=True)
    ]
    groups, reasons = gang_tables(states)
    headers, places = position_columns([position_fields(one.place) for one in gangs], now, is_brief=not is_wide)
    headers = (*HEADERS, *headers, "AGE", "OWNER", "NODES")
    rows = ((*row, *at, *_more_cells(one, now)) for row, at, one in zip(groups.rows, places, states, strict=True))
    shown = [number for number, header in enumerate(headers) if is_wide or header not in ONLY_WIDE]
    narrowed = tuple(tuple(row[number] for number in shown) for row in rows)
    return Table(headers=tuple(headers[number] for number in shown), rows=narrowed), reasons


def _other_blocks(waiting: Sequence[_Listed], snapshot: CommandSnapshot) -> list[Block]:
    """Return the table of waiting jobs without a PodGroup: the front of each queue, or with `-o wide` all."""
    most, now = None if snapshot.arguments.output == "wide" else SHOWN_PER_QUEUE, snapshot.now
    by_queue = grouped_by(waiting, lambda one: one.state.queue if has_queues(snapshot) else "")
    shown = [one for queue in sorted(by_queue) for one in by_queue[queue][:most]]
    headers, places = position_columns([position_fields(one.place) for one in shown], now, is_brief=most is not None)
    rows = (
        (
            pod,
            state.queue,
            "-" if snapshot.is_partial else str(state.priority),
            state.shown_status,
            *place,
            *_more_cells(state, now)[:2],
        )
        for place, (state, _, pod) in zip(places, shown, strict=True)
    )
    columns = ("WAITING POD", "QUEUE", "PRIORITY", "STATUS", *headers, "AGE", "OWNER")
    return [Table(headers=columns, rows=tuple(rows), wide=1), *not_shown(len(waiting) - len(shown))]


def _more_cells(state: GangState, now: str) -> tuple[str, ...]:
    nodes = in_short(state.tree.nodes, SHOWN) if state.tree else ""
    return tuple(cell or "-" for cell in (age_text(state.created, now), state.owner, nodes))

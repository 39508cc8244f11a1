"""`dra gangs`: lists the groups of a cluster or of files with what each waits for, and changes nothing."""

import argparse
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from dra_scheduling.basics.reasons import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import PodCondition
from dra_scheduling.cycle.group_reports import BEING_BOUND, NO_PODS, PENDING, SCHEDULED, group_report
from dra_scheduling.jobs.job import Job, JobKey, MemberGroup
from dra_scheduling.jobs.stand_in_pods import is_stand_in
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.podgroups import PodGroup, PriorityClass
from dra_scheduling.model.pods import Pod
from dra_simulator.complete import ManifestSubject
from dra_simulator.explain.workload_pods import WorkloadIndex
from dra_simulator.ignored_input import other_schedulers
from dra_simulator.kind_words import Named
from dra_simulator.launch.nodeclaim_progress import age_text
from dra_simulator.listings import Listing, run_listing
from dra_simulator.output import Block, Table
from dra_simulator.problems import InputProblem, UnusableInputError
from dra_simulator.snapshots import ReadScope, Snapshot
from dra_simulator.waiting_line import waiting_line
from dra_simulator.written_state import written_state

DONE = 0
SHOWN = 5
UNDECIDED = f"{PENDING}: the scheduler has not decided yet. dra simulate shows whether the gang fits."
GangRecord = dict[str, Any]
HEADERS = ("GANG", "QUEUE", "PRIORITY", "MINIMUM", "PLACED", "PENDING", "TOPOLOGY", "STATUS")


def run_gangs(arguments: argparse.Namespace) -> int:
    """List all groups, or those of one name or owner with their subgroups. Raises `UnusableInputError`."""
    return run_listing(arguments, _listing, (Pod, PodGroup), scope=ReadScope.PERMITTED)


def _listing(snapshot: Snapshot) -> Listing:
    arguments, cluster = snapshot.arguments, snapshot.cluster
    line, named = {} if snapshot.is_partial else waiting_line(cluster), Named(arguments.name)
    known, items, jobs = [], {}, {job.key: job for job in cluster.jobs}
    is_selected = _selection(snapshot)
    for one in gang_records(cluster, {}):
        key = JobKey(one["namespace"], one["name"], one["kind"])
        metadata = cluster.jobs.groups[key].metadata if key in cluster.jobs.groups else ObjectMeta()
        if arguments.namespace in {None, key.namespace} and is_selected(key):
            known.append(key.name)
            kind, _, owner = one["owner"].partition("/")
            if named.fits(key.kind, key.namespace, key.name) or named.fits(kind, key.namespace, owner):
                position = line[key].position if key in line else None
                items[str(key)] = one | {"created": metadata.creation_timestamp, "position": position}
                if snapshot.is_partial and key in cluster.jobs.groups:
                    items[str(key)] |= _as_written(snapshot, jobs[key], one["status"])
    if arguments.name and not items:
        message = f"expected a group or its owner: {in_short(known, SHOWN) or 'there is none'}"
        raise UnusableInputError(InputProblem("gangs", f"PodGroup {arguments.name}", "-", message))

    def blocks_of(names: Sequence[str]) -> list[Block]:
        records = [items[name] for name in names]
        groups, reasons = _tables(records)
        rows = tuple((*row, *_more_cells(one, snapshot.now)) for row, one in zip(groups.rows, records, strict=True))
        groups = Table(headers=(*HEADERS, "POSITION", "AGE", "OWNER", "NODES"), rows=rows, wide=2)
        return [groups, reasons, *map(_subgroup_table, records if arguments.name else ())]

    hints = [UNDECIDED] if any(one["status"] == PENDING for one in items.values()) else []
    nothing = "none" if cluster.jobs.groups else "No PodGroups: every pod is scheduled alone."
    return Listing(items, blocks_of, [*hints, *other_schedulers(cluster)], [nothing])


def _selection(snapshot: Snapshot) -> Callable[[JobKey], bool]:
    """Return whether `-l` selects a group. People label their Jobs and pods, and seldom see the PodGroup."""
    selector = snapshot.arguments.selector
    if not selector.terms:
        return lambda _: True
    index = WorkloadIndex(snapshot, snapshot.cluster)
    return lambda key: selector.matches_together(
        index.labels_around(ManifestSubject(key.kind, ObjectKey(key.namespace, key.name)))
    )


def _as_written(snapshot: Snapshot, job: Job, status: str) -> GangRecord:
    """Return what replaces the parts of a record that follow from objects which the user may not read."""
    is_known = not job.priority_class or PriorityClass not in snapshot.unseen
    record: GangRecord = {} if is_known else {"priority": None}
    if status in {SCHEDULED, BEING_BOUND, NO_PODS}:
        return record
    state = written_state(snapshot.cluster, job)
    return record | {"status": state.reason, "message": state.message}


def _more_cells(record: GangRecord, now: str) -> Iterator[str]:
    nodes = in_short(record["tree"]["nodes"], SHOWN) if record["tree"] else ""
    cells = str(record["position"] or ""), age_text(record["created"], now), record["owner"], nodes
    return (cell or "-" for cell in cells)


def gang_records(cluster: Cluster, waiting: Mapping[ObjectKey, PodCondition]) -> list[GangRecord]:
    """Return a record of each PodGroup, and of each that pods wait for; `waiting` are decisions about pending pods."""
    jobs = cluster.jobs
    records = {job.key: _of_group(cluster, job, waiting) for job in jobs if job.key in jobs.groups}
    for pod in cluster.pending():
        membership = jobs.membership(pod)
        if membership is not None and membership.job not in jobs.groups and (job := jobs.job_of(pod)).fault is not None:
            state = Condition(SCHEDULED, "False", job.fault.reason, job.fault.message)
            records.setdefault(membership.job, _record(membership.job, job, state))["pending"] += 1
    return [records[key] for key in sorted(records)]


def gang_blocks(records: Sequence[GangRecord]) -> list[Block]:
    """Return the table of groups, and that of the reasons for which they wait."""
    return [*_tables(records)]


def _tables(records: Sequence[GangRecord]) -> tuple[Table, Table]:
    rows, reasons = [], []
    for one in records:
        name, root = f"{one['namespace']}/{one['name']}", one["tree"]
        minimum, topology = (_minimum(root), _topology(root)) if root else ("", "")
        counts = str(one["placed"]), str(one["pending"])
        priority = "-" if one["priority"] is None else str(one["priority"])
        rows.append((name, one["queue"], priority, minimum, *counts, topology, one["status"]))
        if one["status"] not in {SCHEDULED, PENDING}:
            reasons.append((name, one["message"]))
    return Table(headers=HEADERS, rows=tuple(rows)), Table(headers=("GANG", "REASON"), rows=tuple(reasons))


def _record(key: JobKey, job: Job, state: Condition) -> GangRecord:
    return {
        **key._asdict(),
        "owner": "",
        "queue": job.queue,
        "priority": job.priority,
        "placed": 0,
        "pending": 0,
        "status": state.reason,
        "message": state.message,
        "tree": None,
    }


def _of_group(cluster: Cluster, job: Job, waiting: Mapping[ObjectKey, PodCondition]) -> GangRecord:
    jobs = cluster.jobs
    report, group = group_report(cluster, job, waiting), jobs.groups[job.key]
    state = report.stale or report.scheduled
    if state.reason == PENDING:
        written = (one for one in group.status.conditions if one.type.endswith(SCHEDULED) and not one.is_true)
        state = next(written, state)
    nodes: dict[str, list[str]] = {}
    for pod in jobs.placed(job):
        nodes.setdefault(jobs.leaf_of(job, pod), []).append(cluster.placements.node_of(pod.key))
    pods = Counter(jobs.leaf_of(job, pod) for pod in filter(_is_active, jobs.members(job)))
    return _record(job.key, job, state) | {
        "owner": next((f"{one.kind}/{one.name}" for one in group.metadata.owner_references), ""),
        "placed": report.placed,
        "pending": report.pending,
        "tree": None if job.fault else _tree(job.root, pods, nodes),
    }


def _is_active(pod: Pod) -> bool:
    return not (pod.is_finished or pod.metadata.is_deleting or is_stand_in(pod))


def _tree(group: MemberGroup, pods: Counter[str], nodes: Mapping[str, list[str]]) -> GangRecord:
    used = [node for leaf in group.leaves() for node in nodes.get(leaf.name, ())]
    return {
        "name": group.name,
        "minimum": group.minimum,
        "pods": sum(pods[leaf.name] for leaf in group.leaves()),
        "placed": len(used),
        "nodes": sorted(set(used)),
        "required": group.constraint.required_topology_level,
        "preferred": group.constraint.preferred_topology_level,
        "subGroups": [_tree(child, pods, nodes) for child in group.children],
    }


def _minimum(group: GangRecord) -> str:
    return f"{group['minimum']} of {len(group['subGroups'])} subgroups" if group["subGroups"] else str(group["minimum"])


def _topology(group: GangRecord) -> str:
    return ", ".join(f"{group[how]} {how}" for how in ("required", "preferred") if group[how])


def _subgroup_table(record: GangRecord) -> Table:
    rows = _subgroup_rows(record["tree"], record["name"], "") if record["tree"] else ()
    return Table(headers=("GROUP", "MINIMUM", "PODS", "PLACED", "TOPOLOGY", "NODES"), rows=tuple(rows))


def _subgroup_rows(group: GangRecord, label: str, indent: str) -> Iterator[tuple[str, ...]]:
    counts = str(group["pods"]), str(group["placed"])
    yield (label, _minimum(group), *counts, _topology(group), in_short(group["nodes"], SHOWN))
    for child in group["subGroups"]:
        branch, below = ("└─ ", "   ") if child is group["subGroups"][-1] else ("├─ ", "│  ")
        yield from _subgroup_rows(child, indent + branch + child["name"], indent + below)

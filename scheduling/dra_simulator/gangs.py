"""`dra gangs`: lists the groups of a cluster or of files with what each waits for, and changes nothing."""

import argparse
import sys
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from dra_scheduling.basics.reasons import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import PodCondition
from dra_scheduling.cycle.group_reports import PENDING, SCHEDULED, group_report
from dra_scheduling.jobs.job import Job, JobKey, MemberGroup
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_simulator.ignored_input import other_schedulers
from dra_simulator.live import objects_of
from dra_simulator.output import Block, Table, emit
from dra_simulator.problems import InputProblem, UnusableInputError

DONE = 0
SHOWN = 5
UNDECIDED = f"{PENDING}: the scheduler has not decided yet. dra simulate shows whether the gang fits."
GangRecord = dict[str, Any]
HEADERS = ("GANG", "QUEUE", "PRIORITY", "MINIMUM", "PLACED", "PENDING", "TOPOLOGY", "STATUS")


def run_gangs(arguments: argparse.Namespace) -> int:
    """List all groups, or those of one name or owner with their subgroups. Raises `UnusableInputError`."""
    objects, _, problems = objects_of(arguments)
    cluster = Cluster(arguments.scheduler_names, arguments.features)
    for value in objects:
        cluster.apply(value)
    known = [one for one in gang_records(cluster, {}) if arguments.namespace in {None, one["namespace"]}]
    records = [one for one in known if arguments.name in {None, one["name"], one["owner"].partition("/")[2]}]
    if arguments.name and not records:
        message = f"expected a group or its owner: {in_short([one['name'] for one in known], SHOWN) or 'there is none'}"
        raise UnusableInputError(*problems, InputProblem("gangs", f"PodGroup {arguments.name}", "-", message))
    hints = [UNDECIDED] if any(one["status"] == PENDING for one in records) else []
    blocks = [
        *gang_blocks(records),
        *hints,
        *map(_subgroup_table, records if arguments.name else ()),
        *other_schedulers(cluster),
    ]
    emit(records, blocks if records else ["No PodGroups: every pod is scheduled alone."], arguments.output, sys.stdout)
    if problems:
        raise UnusableInputError(*problems)
    return DONE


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
    rows, reasons = [], []
    for one in records:
        name, root = f"{one['namespace']}/{one['name']}", one["tree"]
        minimum, topology = (_minimum(root), _topology(root)) if root else ("", "")
        counts = str(one["placed"]), str(one["pending"])
        rows.append((name, one["queue"], str(one["priority"]), minimum, *counts, topology, one["status"]))
        if one["status"] not in {SCHEDULED, PENDING}:
            reasons.append((name, one["message"]))
    return [Table(headers=HEADERS, rows=tuple(rows)), Table(headers=("GANG", "REASON"), rows=tuple(reasons))]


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
    return not pod.is_finished and not pod.metadata.is_deleting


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

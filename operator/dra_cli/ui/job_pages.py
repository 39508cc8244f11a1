"""The pages of a job and of a pod."""

from collections import Counter
from collections.abc import Sequence
from operator import itemgetter
from typing import NamedTuple

from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.page_contract import PageError, PageRequest, Rendering, SortKeys
from dra_reports.explain.held_devices import HeldDevice, held_by
from dra_reports.explain.hold_rows import HoldRow
from dra_reports.explain.job_reports import JobReport, MemberState, job_report, member_state, pod_report
from dra_reports.explain.job_rows import replica_safety
from dra_reports.explain.recorded_evictions import eviction_text, history_around, recorded_evictions
from dra_reports.explain.request_counts import count_cells, wording_below
from dra_reports.listings.device_report import device_report
from dra_reports.listings.eviction_history import Eviction, EvictionHistory, recent_evictions
from dra_reports.listings.instance_type_tables import SERVES, price_text, reasons_text
from dra_reports.listings.job_list.eviction_risks import eviction_risk
from dra_reports.listings.job_list.workload_rows import queue_test
from dra_reports.listings.job_summaries import FAULTY_DEVICE, job_summaries
from dra_reports.listings.volume_claims import volume_rows
from dra_reports.snapshots.written_state import has_queues
from dra_reports.waits.causes import reason_title
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.charges.protection import class_protects
from dra_scheduling.jobs.job import LONE_POD, Job, JobKey
from dra_scheduling.jobs.priority_classes import DEFAULT_CLASSES
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.podgroups import PriorityClass
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

MEMBERS, GROUPS, NAMES, OTHER_ROWS = 50, 10, 200, 20
"""Rows on a page."""
FAULT_COLUMNS = ("pod", "node", "device", "cause")
GONE = "Finished jobs are deleted after a while, and the API server keeps the Events of evictions for about an hour."
HIDDEN = " It may also be in a namespace that you may not read."
EVICTION_KEYS: SortKeys[Eviction] = {
    "when": lambda one: seconds_of(one.time) or None,
    "pod": lambda one: str(one.pod),
    "node": lambda one: one.node,
    "why": lambda one: one.reason,
    "for": lambda one: str(one.preemptor or ""),
}


class MemberRow(NamedTuple):
    """A pod in the table of members."""

    pod: Pod
    state: MemberState
    subgroup: str
    node: str
    devices: tuple[HeldDevice, ...]
    safety: str


def job_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return the page of a group or a lone pod."""
    key = JobKey(request.path["namespace"], request.path["name"], request.path["kind"])
    return _page(snapshot, request, job_report(snapshot, key), str(key))


def pod_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return the page of a pod, also of one that was evicted and is gone."""
    key = ObjectKey(request.path["namespace"], request.path["name"])
    return _page(snapshot, request, pod_report(snapshot, key), f"Pod {key}")


def evictions_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return the list of all known evictions."""
    evictions = request.paged(filtered_evictions(snapshot, request), keys=EVICTION_KEYS)
    return Rendering("evictions_page.html", {"evictions": evictions, "models": device_report(snapshot).model_names})


def filtered_evictions(snapshot: CommandSnapshot, request: PageRequest) -> list[Eviction]:
    """Return the evictions that pass the filters, the last one first. That by model goes by their nodes."""
    is_in_queue, nodes = queue_test(snapshot, request.queue), device_report(snapshot).nodes if request.model else {}
    return [
        one
        for one in recent_evictions(snapshot)
        if request.namespace in {"", one.pod.namespace}
        and (not request.queue or is_in_queue(one.queue))
        and (not request.model or (one.node in nodes and nodes[one.node].has_model(request.model)))
        and request.finds(victim_text(one), one.node, one.reason, str(one.preemptor or ""))
    ]


def victim_text(eviction: Eviction) -> str:
    """Return the names of an evicted pod and its job, to search in."""
    return f"{eviction.pod} {eviction.owner} {eviction.group} {eviction.workload}".casefold()


def _page(snapshot: CommandSnapshot, request: PageRequest, report: JobReport | None, name: str) -> Rendering:
    if report is None:
        raise PageError(f"{name} does not exist", GONE + (HIDDEN if snapshot.is_partial else ""))
    cluster, job = snapshot.cluster, report.job
    pod = report.pods[0] if report.key.kind == LONE_POD and report.pods else None
    members = request.paged(sorted(report.pods, key=_by_name), MEMBERS, "members", _member_keys(snapshot, report))
    states = Counter(member_state(cluster, one) for one in report.pods)
    last = report.evicted[0] if report.evicted and not report.pods else None
    earlier = history_around(snapshot, pod) if pod and not report.evicted else ()
    summaries = job_summaries(snapshot).by_key
    summary, whole = summaries.get(report.key), summaries.get(job.key if job else report.key)
    values = {
        "name": summary.name if summary else report.key.name,
        "kind": summary.kind if summary else report.key.kind.partition(".")[0],
        "cause": whole.cause if whole else None,
        "reason_title": reason_title,
        "troubles": _troubles(snapshot, report),
        "report": report,
        "pod": pod,
        "is_pod": report.key.kind == LONE_POD,
        "membership": pod and cluster.jobs.membership(pod),
        "has_queues": has_queues(snapshot),
        "risk": eviction_risk(snapshot, report.pods),
        "preemptibility": _preemptibility(snapshot, job, report.pods) if job else "",
        "is_priority_known": PriorityClass not in snapshot.unseen,
        "priority_class": _priority_class(snapshot, job) if job else "",
        "states": {state.value: states[state] for state in MemberState if states[state]},
        "members": members,
        "rows": [_member(snapshot, report, one) for one in members.rows],
        "claims": snapshot.by_key(ResourceClaim),
        "volumes": list(volume_rows(cluster.volumes, pod)) if pod and not snapshot.is_partial else [],
        "successors": snapshot.kept(EvictionHistory).pods_of(last.pod.namespace, last.owner) if last else [],
        "faults": request.paged(report.faults, OTHER_ROWS, "faults", {one: itemgetter(one) for one in FAULT_COLUMNS}),
        "held": request.paged(_by_cause(report.held), OTHER_ROWS, "held"),
        "evicted": request.paged(report.evicted, OTHER_ROWS, "evicted", EVICTION_KEYS),
        "evicted_for": request.paged(report.evicted_for, OTHER_ROWS, "victims", EVICTION_KEYS),
        "earlier": [eviction_text(one, snapshot.now) for one in earlier],
        "recorded": [] if report.evicted or earlier else recorded_evictions(snapshot, report.record),
    }
    return Rendering("job.html", values | _verdicts(snapshot, request, report))


def _verdicts(snapshot: CommandSnapshot, request: PageRequest, report: JobReport) -> dict[str, object]:
    """Return a page of the groups of nodes, or with `node` in the query that node's group and all its names."""
    if (found := report.explanation) is None:
        return {}
    node = request.query.get("node", "").strip()
    nearest = found.nearest_miss.node if found.nearest_miss else ""
    groups = [one for one in found.nodes if not node or node in one.names]
    groups.sort(key=lambda one: not one.fits and nearest not in one.names)
    types = [one for one in found.supply.groups if not one.view.is_foreign] if found.supply else []
    requests = next((one.view.requests for one in found.nodes if one.view.requests), ())
    return {
        "requests": requests,
        "briefly": lambda reasons: snapshot.cluster.jobs.named(reasons_text(reasons, wording_below(requests))),
        "named": snapshot.cluster.jobs.named,
        "asked": node,
        "groups": request.paged(groups, GROUPS, "groups"),
        "names": request.paged(groups[0].names, NAMES, "names") if node and groups else None,
        "fitting": sum(len(one.names) for one in found.nodes if one.fits),
        "node_count": sum(len(one.names) for one in found.nodes),
        "others_holds": request.paged(
            _by_cause([one for one in found.holds if not one.is_for_this_pod]), OTHER_ROWS, "holds"
        ),
        "types": request.paged(types, OTHER_ROWS, "types"),
        "count_cells": count_cells,
        "price_text": price_text,
        "serves": SERVES,
    }


def _by_cause(holds: Sequence[HoldRow]) -> list[list[HoldRow]]:
    """Return the holds that differ only in their nodes together."""
    return list(grouped_by(holds, lambda one: (one.what, one.reason, one.until)).values())


def _preemptibility(snapshot: CommandSnapshot, job: Job, pods: Sequence[Pod]) -> str:
    cluster = snapshot.cluster
    if pods and (cluster.queues or not snapshot.is_partial):
        found = {bool(cluster.charges.why_protected(one)) for one in pods}
    else:
        # A partial view may lack the Queues.
        found = {not cluster.charges.is_preemptible(one) for one in pods} or {not job.may_borrow_whole}
        found = found if class_protects(job, has_queues=has_queues(snapshot)) else {False}
    return "partly preemptible" if len(found) > 1 else "not preemptible" if True in found else "preemptible"


def _priority_class(snapshot: CommandSnapshot, job: Job) -> str:
    """Return the job's class. A group is given the default class of its kind whether or not that exists."""
    name = job.priority_class or ""
    if not name or name in snapshot.cluster.jobs.priority_classes:
        return name
    if name in DEFAULT_CLASSES:
        return ""
    return name if PriorityClass in snapshot.unseen else f"{name} (not found)"


def _troubles(snapshot: CommandSnapshot, report: JobReport) -> list[str]:
    """Return the badges of a degraded job. A pod has only its own fault, and not those of its job."""
    titles = [one.title for one in job_summaries(snapshot).troubles.get(report.key, ())]
    return titles or ([FAULTY_DEVICE] if report.faults else [])


def _member_keys(snapshot: CommandSnapshot, report: JobReport) -> SortKeys[Pod]:
    return {
        "pod": lambda one: one.metadata.name,
        "state": lambda one: member_state(snapshot.cluster, one).value,
        "subgroup": lambda one: _member(snapshot, report, one).subgroup,
        "node": lambda one: _member(snapshot, report, one).node,
        "age": lambda one: -seconds_of(one.metadata.creation_timestamp) or None,
    }


def _member(snapshot: CommandSnapshot, report: JobReport, pod: Pod) -> MemberRow:
    cluster = snapshot.cluster
    is_placed = cluster.placements.is_committed(pod.key)
    return MemberRow(
        pod,
        member_state(cluster, pod),
        cluster.jobs.leaf_of(report.job, pod) if report.job else "",
        pod.spec.node_name or (cluster.placements.node_of(pod.key) if is_placed else ""),
        held_by(cluster, pod),
        "" if snapshot.is_partial else replica_safety(cluster, pod),
    )


def _by_name(pod: Pod) -> tuple[str, int, str]:
    """Order worker-2 before worker-10."""
    name = pod.metadata.name
    return name.rstrip("0123456789"), len(name), name

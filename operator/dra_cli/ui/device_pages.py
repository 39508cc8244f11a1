"""The pages of a node, a pool, a device and a claim."""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.device_map import faults_note, maintenance_of, map_values, node_notes
from dra_cli.ui.map_cells import cell_grid, shown_state
from dra_cli.ui.page_contract import PageError, PageRequest, Rendering, SortKeys
from dra_reports.explain.hold_rows import what_is_held, why_it_is_held
from dra_reports.listings.claim_report import claim_report
from dra_reports.listings.device_census import DeviceEntry, DeviceHolder, claim_queue
from dra_reports.listings.device_racks import NodeRack, node_racks
from dra_reports.listings.device_report import claims_in, device_report, entries_in, is_reserved_by, node_devices
from dra_reports.listings.nodeclaim_progress import age_text
from dra_scheduling.basics.resources import CPU
from dra_scheduling.basics.times import time_of
from dra_scheduling.devices.ledger import held_by
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.holds import CONTROLLER, Hold
from dra_scheduling.model.ids import DeviceID, ObjectKey, PoolKey
from dra_scheduling.model.pods import Node
from dra_scheduling.queues.amounts import MEMORY

CELLS, COLUMNS = 256, 12
MOST_PODS = 8
"""Of one claim."""


class HoldLine(NamedTuple):
    """Why something is kept from other pods. It is for a `job`, a `pod`, or for neither."""

    id: str
    what: str
    why: str
    until: str = ""
    job: tuple[str, str, str] | None = None
    pod: ObjectKey | None = None
    job_name: str = ""


class PodLine(NamedTuple):
    """A pod; `job` is None if it is gone or hidden."""

    key: ObjectKey
    job: Job | None
    state: str
    job_name: str = ""


POD_KEYS: SortKeys[PodLine] = {
    "pod": lambda one: str(one.key),
    "state": lambda one: one.state,
    "job": lambda one: one.job_name,
    "queue": lambda one: one.job.queue if one.job else None,
}
HOLDER_KEYS: SortKeys[DeviceHolder] = {
    "pod": lambda one: f"{one.namespace}/{one.pods[0]}" if one.pods else None,
    "queue": lambda one: one.queue,
    "claim": lambda one: one.claim,
    "share": lambda one: one.amount,
}
DEVICE_KEYS: SortKeys[tuple[DeviceEntry, str]] = {
    "device": lambda one: one[0].device or one[0].driver,
    "node": lambda one: one[0].node,
    "model": lambda one: one[0].model or one[0].driver,
    "state": lambda one: one[1],
    "used-by": lambda one: next(iter(one[0].pods or one[0].claims), None),
}


def node_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return a node with its devices, holds and pods. Raises `PageError`."""
    name, cluster = request.path["name"], snapshot.cluster
    state, devices = cluster.nodes.get(name), device_report(snapshot).nodes.get(name) if name else None
    if state is None and devices is None:
        raise PageError(f"No node {name}", "It may have been removed, or you may not list nodes.")
    pods = [_pod_line(snapshot, key) for key in sorted(pod.key for pod in cluster.placements.pods_on(name))]
    room = [(one, state.allocatable.get(one, 0), state.free.get(one, 0)) for one in (CPU, MEMORY)] if state else []
    values = {
        "name": name,
        # As it is stored: scheduling sees a faulty condition as a taint.
        "node": snapshot.by_key(Node).get(ObjectKey("", name)),
        "rack": node_racks(snapshot).get(name, NodeRack()),
        "maintenance": str(maintenance_of(snapshot, name) or ""),
        "notes": list(node_notes(snapshot, name)),
        "faults": faults_note(snapshot, [name]),
        "room": [one for one in room if one[1]],
        "holds": list(_hold_lines(snapshot, cluster.holds.on(name))),
        "pods": request.paged(pods, parameter="pods", keys=POD_KEYS),
    }
    return Rendering("node.html", values | _devices(snapshot, request, devices.entries if devices else ()))


def pool_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return a pool with its devices. Raises `PageError`."""
    key = PoolKey(request.path["driver"], request.path["pool"])
    if snapshot.cluster.pools.find(key) is None:
        raise PageError(f"No pool {key}", "No ResourceSlice publishes it, or you may not list ResourceSlices.")
    values = {"pool": key, "problem": snapshot.cluster.pools.problem(key)}
    return Rendering("pool.html", values | _devices(snapshot, request, entries_in(snapshot, key)))


def device_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return a device with its holders, holds, faults and attributes. Raises `PageError`."""
    id_, cluster = DeviceID(request.path["driver"], request.path["pool"], request.path["name"]), snapshot.cluster
    pool = entries_in(snapshot, id_.pool_key)
    entry = next((one for one in pool if one.device == id_.device), None)
    if entry is None:
        claims = [str(one.key) for one in claims_in(snapshot, id_.pool_key) if id_ in claim_report(one).devices]
        kept = f" It is allocated to the claim {', '.join(claims)}." if claims else ""
        raise PageError(f"No device {id_}", f"No ResourceSlice that you may list publishes it.{kept}")
    holders = request.paged(entry.holders, parameter="holders", keys=HOLDER_KEYS)
    pods = {ObjectKey(one.namespace, pod) for one in holders.rows for pod in one.pods[:MOST_PODS]}
    holds = cluster.holds.on(entry.node) if entry.node else cluster.holds
    own = [one for one in holds if _names(one, id_) or (one.node == entry.node and is_reserved_by(one, entry))]
    values = {
        "entry": entry,
        "state": shown_state(entry, is_partial=snapshot.is_partial),
        "holders": holders,
        "most_pods": MOST_PODS,
        "pod_lines": {key: _pod_line(snapshot, key) for key in pods},
        "holds": [*_hold_lines(snapshot, own), *_binds(snapshot, entry)],
        "problem": cluster.pools.problem(id_.pool_key),
        "placement": cluster.pools.placement(id_),
        "rack": node_racks(snapshot).get(entry.node, NodeRack()),
    }
    card = [one for one in pool if one.card == entry.card] if entry.card else [entry]
    return Rendering("device.html", values | _devices(snapshot, request, card))


def claim_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return a claim with its requests, devices and consumers. Raises `PageError`."""
    key, cluster = ObjectKey(request.path["namespace"], request.path["name"]), snapshot.cluster
    claim = cluster.claims.get(key)
    if claim is None:
        raise PageError(f"No claim {key}", "It may have been deleted, or you may not list claims in its namespace.")
    report, owner = claim_report(claim), claim.metadata.controller
    pods = [name for resource, name in report.consumers if resource == "pods"]
    pods += [owner.name] if owner and owner.kind == "Pod" and owner.name not in pods else []
    lines = [_pod_line(snapshot, ObjectKey(key.namespace, name)) for name in pods]
    pools = sorted({one.pool_key for one in report.devices})
    entries = [one for pool in pools for one in entries_in(snapshot, pool) if one[:3] in report.devices]
    values = {
        "claim": report,
        "age": age_text(report.created, snapshot.now),
        "queue": claim_queue(claim.key, cluster.charges.book()),
        "pods": request.paged(lines, parameter="pods", keys=POD_KEYS),
        "unpublished": sorted({one for one in report.devices if cluster.pools.device(one) is None}),
    }
    return Rendering("claim.html", values | _devices(snapshot, request, entries))


def _devices(snapshot: CommandSnapshot, request: PageRequest, entries: Sequence[DeviceEntry]) -> dict[str, object]:
    """Return the values for a grid and a table of devices."""
    is_partial, summed, needs = snapshot.is_partial, node_devices("", entries), device_report(snapshot).needs
    return map_values(snapshot, [summed], lambda _: True) | {
        "devices": request.paged([(one, shown_state(one, is_partial=is_partial)) for one in entries], keys=DEVICE_KEYS),
        "counts": summed.counts,
        "grid": cell_grid(entries, CELLS, is_partial=is_partial, columns=COLUMNS),
        "needs": [needs[driver] for driver in sorted({one.driver for one in entries if one.stranded})],
    }


def _pod_line(snapshot: CommandSnapshot, key: ObjectKey) -> PodLine:
    if (pod := snapshot.cluster.pod(key)) is None:
        return PodLine(key, None, "gone")
    phase = "Starting" if pod.spec.node_name and pod.status.phase == "Pending" else pod.status.phase
    job, state = snapshot.cluster.jobs.job_of(pod), "Terminating" if pod.metadata.is_deleting else phase
    return PodLine(key, job, state, snapshot.cluster.jobs.name_of(job.key).name)


def _names(hold: Hold, device: DeviceID) -> bool:
    return any(device in held_by("", one).everything for one in hold.allocations.values())


def _hold_lines(snapshot: CommandSnapshot, holds: Iterable[Hold]) -> Iterator[HoldLine]:
    jobs = snapshot.cluster.jobs
    for hold in holds:
        if what := what_is_held(hold):
            who = hold.beneficiary
            is_job = who.kind != CONTROLLER and bool(who.name) and not snapshot.is_partial
            until = "" if hold.until is None else time_of(hold.until)
            why, name = jobs.named(why_it_is_held(hold)), jobs.name_of(JobKey(*who)).name
            yield HoldLine(hold.key.name, what, why, until, who if is_job else None, job_name=name)


def _binds(snapshot: CommandSnapshot, entry: DeviceEntry) -> Iterator[HoldLine]:
    """Yield the pods that are being bound with the device, or to which it is promised."""
    placements = snapshot.cluster.placements
    requests = snapshot.by_key(BindRequest).values()
    for key in sorted({one.pod_key for one in requests if not entry.node or one.spec.selected_node == entry.node}):
        commitment = placements.commitment_of(key)
        if commitment is None or placements.pods[key].spec.node_name:
            continue
        if any(entry[:3] in held_by("", one.allocation).everything for one in commitment.intents):
            why = "kept for a pod that waits for its victims" if commitment.is_nominated else "for a pod being bound"
            yield HoldLine(str(key), entry.device, why, pod=key)

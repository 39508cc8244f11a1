"""What NodeClaims are, and what each of them waits for."""

from collections.abc import Iterator
from datetime import datetime
from itertools import takewhile
from typing import NamedTuple

import msgspec

from dra_reports.listings.instance_type_tables import types_of
from dra_reports.listings.job_list.stalled_pods import outage_text
from dra_reports.snapshots.snapshot import Snapshot
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL, NODE_POOL_LABEL, ZONE_LABEL, Expanded
from dra_scheduling.inventory import nominees_of
from dra_scheduling.inventory.replacements import CLOSED, is_to_go
from dra_scheduling.model.crds.instancetypes import Failure, InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.nodeclaims import NodeSlices, gate_reason
from dra_scheduling.nodeclaims import conditions as life_cycle
from dra_scheduling.nodeclaims.conditions import INITIALIZED, LAUNCHED, REGISTERED
from dra_scheduling.nodeclaims.decision_annotations import record_of
from dra_scheduling.nodeclaims.initialization import first_unmet, gate_drivers
from dra_scheduling.nodeclaims.launch_failures import has_failed as failed_at
from dra_scheduling.nodeclaims.launch_failures import in_offerings
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import has_failed
from dra_scheduling.provisioning.instance_catalogue import Catalogue

PHASES = (LAUNCHED, REGISTERED, INITIALIZED)
PLANNED, FAILED, DELETING = "Planned", "Failed", "Deleting"
AWAITED = {LAUNCHED: "a provider to launch it", REGISTERED: "its node to join", INITIALIZED: "its node to be set up"}
FAILURES = {LAUNCHED: "The launch failed", REGISTERED: "Its node did not join", INITIALIZED: "Its node was not set up"}
UNITS = ((86_400, "d"), (3_600, "h"), (60, "m"))
NOTHING_MISSING = "nothing is missing, but its controller has not updated the status yet"
ENOUGH = 2
"""A unit is used from so many of it on: 100 minutes are 100m, 130 are 2h."""


class NodeClaimProgress(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A NodeClaim and where it stands; `waits_for` is empty once it is done. `age` is empty where nobody knows.

    `disruption` is what it says of its going: why it goes, how it differs from its pool, if it may be consolidated.
    """

    node_claim: str
    node_pool: str
    instance_type: str
    instance_types: int
    zone: str
    node: str
    age: str
    phase: str
    waits_for: tuple[str, ...]
    missing_drivers: tuple[str, ...]
    disruption: tuple[str, ...]
    pods: tuple[str, ...]


class NodeClaimWait(NamedTuple):
    """What a NodeClaim lacks: the type and reason of a condition, if one is concerned, and its message."""

    step: str
    reason: str
    message: str

    def __str__(self) -> str:
        return ": ".join(filter(None, self))


class NodeClaimSurroundings(msgspec.Struct, frozen=True):
    """What a NodeClaim is held against: the cluster, local slices, and the time (RFC 3339, or empty)."""

    cluster: Cluster
    slices: NodeSlices
    now: str


def nodeclaim_progress(claim: NodeClaim, expanded: Expanded | None, around: NodeClaimSurroundings) -> NodeClaimProgress:
    """Return where the NodeClaim stands; `expanded` is of the type that was launched, None where it is not known."""
    labels = claim.metadata.labels
    state = around.cluster.node_of(claim)
    node = None if state is None else state.node
    is_gated = not (claim.metadata.is_deleting or claim.holds(INITIALIZED))
    drivers = gate_drivers(claim, expanded) if is_gated else ()
    missing = (one for one in drivers if node is None or gate_reason((one,), node.name, around.slices) is not None)
    return NodeClaimProgress(
        node_claim=claim.name,
        node_pool=labels.get(NODE_POOL_LABEL, ""),
        instance_type=labels.get(INSTANCE_TYPE_LABEL, ""),
        instance_types=len(types_of(claim)),
        zone=labels.get(ZONE_LABEL, ""),
        node=claim.status.node_name or (node.name if node is not None else ""),
        age=age_text(claim.metadata.creation_timestamp, around.now),
        phase=phase_of(claim),
        waits_for=(*map(str, _waits(claim, node, expanded, around.slices)), *_backoffs(claim, around)),
        missing_drivers=tuple(missing),
        disruption=tuple(_disruption(claim)),
        pods=tuple(str(nominee.key) for nominee in nominees_of(claim)),
    )


def age_text(since: str, now: str, *, is_rounded: bool = False) -> str:
    """Return how long ago that was; empty where either time is not known. kubectl cuts off what is not rounded."""
    try:
        seconds = int((datetime.fromisoformat(now) - datetime.fromisoformat(since)).total_seconds())
    except TypeError, ValueError:
        return ""
    unit = next(((size, name) for size, name in UNITS if seconds >= ENOUGH * size), (1, "s"))
    return f"{(max(seconds, 0) + is_rounded * unit[0] // 2) // unit[0]}{unit[1]}"


def setup_remark(claim: NodeClaim, now: str) -> str:
    """Return a clause on what the NodeClaim's registered node lacks, and since when; nothing if it does not say."""
    said = claim.condition(INITIALIZED)
    if said is None or said.is_true or not said.message or not claim.holds(REGISTERED):
        return ""
    age = age_text(claim.since(REGISTERED), now)
    return f", whose node joined{f' {age} ago' if age else ''} and is not set up: {said.message}"


def phase_of(claim: NodeClaim) -> str:
    """Return the last step that the NodeClaim has reached, or that it has failed or is being deleted."""
    if claim.metadata.is_deleting:
        return DELETING
    if has_failed(claim):
        return FAILED
    return [PLANNED, *takewhile(claim.holds, PHASES)][-1]


def _waits(
    claim: NodeClaim, node: Node | None, expanded: Expanded | None, slices: NodeSlices
) -> Iterator[NodeClaimWait]:
    if claim.metadata.is_deleting:
        drained = claim.holds(life_cycle.DRAINED) or node is None
        awaited = "its machine to be terminated" if drained else f"pods to leave node {claim.status.node_name}"
        yield NodeClaimWait("", "", awaited)
        return
    phase = next((kind for kind in PHASES if not claim.holds(kind)), None)
    promised = claim.condition(life_cycle.DEVICES_AS_PROMISED)
    if phase is None:
        if outage := outage_text(node):
            yield NodeClaimWait("", "", f"its node to be ready again: {outage}")
        if promised is not None and promised.status == "False":
            yield NodeClaimWait(promised.type, promised.reason, promised.message)
        return
    said = claim.condition(phase)
    if phase == INITIALIZED and node is not None and not (said is not None and said.status == "False"):
        unmet = first_unmet(claim, node, gate_drivers(claim, expanded), slices)
        yield NodeClaimWait(phase, *(("", NOTHING_MISSING) if unmet is None else (unmet.reason, unmet.message)))
    elif said is not None and said.message:
        yield NodeClaimWait(phase, said.reason, said.message)
    else:
        yield NodeClaimWait(phase, "", _usual(phase, claim))


def _backoffs(claim: NodeClaim, around: NodeClaimSurroundings) -> Iterator[str]:
    """Yield until when no machine like one that has failed is made."""
    kind, node_class = claim.metadata.labels.get(INSTANCE_TYPE_LABEL, ""), claim.spec.node_class_ref.name
    for failure in (one for one in Failure if failed_at(claim, one)):
        for value in around.cluster.inventory.instance_types.values():
            until = value.status.row(failure)[1]
            is_own = value.instance_type == kind and value.belongs_to(node_class)
            if is_own and seconds_of(until) > seconds_of(around.now):
                whom = " for pods with devices" if failure is Failure.DEVICES else ""
                where = in_offerings(value.status.failed_offerings(failure))
                yield f"InstanceType {value.name} is in back-off{where} until {until}{whom}"


def _disruption(claim: NodeClaim) -> Iterator[str]:
    if not is_to_go(claim) and (closed := record_of(claim, CLOSED)) is not None:
        yield f"Closed: {closed.reason}: {closed.message}"
    for kind in (life_cycle.DISRUPTION_REASON, life_cycle.DRIFTED, life_cycle.CONSOLIDATABLE):
        said = claim.condition(kind)
        if said is not None and said.is_true:
            yield ": ".join(dict.fromkeys(part for part in (kind, said.reason, said.message) if part))


def _usual(phase: str, claim: NodeClaim) -> str:
    if phase == LAUNCHED:
        return f"no provider of {claim.spec.node_class_ref.group} has launched it"
    return f"no node with its provider id is there{' any more' if phase == INITIALIZED else ''}"


def concerns(claim: NodeClaim, namespace: str | None) -> bool:
    """Whether the NodeClaim was made for a pod of the namespace; None stands for all."""
    return namespace is None or any(nominee.key.namespace == namespace for nominee in nominees_of(claim))


def progress_of(snapshot: Snapshot, claim: NodeClaim) -> NodeClaimProgress:
    """Return where a NodeClaim stands."""
    around = NodeClaimSurroundings(snapshot.cluster, snapshot.kept(_local_slices), snapshot.now)
    return nodeclaim_progress(claim, _launched_type(snapshot, claim), around)


def plain_waits(snapshot: Snapshot, claim: NodeClaim) -> Iterator[tuple[str, str]]:
    """Yield what `waits_for` has as pairs of a few plain words and their details, without the codes of conditions."""
    around = NodeClaimSurroundings(snapshot.cluster, snapshot.kept(_local_slices), snapshot.now)
    state = snapshot.cluster.node_of(claim)
    for one in _waits(claim, state.node if state else None, _launched_type(snapshot, claim), around.slices):
        if not one.step:
            yield f"Waits for {one.message}", ""
        elif has_failed(claim) or one.step not in AWAITED:
            yield FAILURES.get(one.step, "Its devices are not as promised"), one.message
        else:
            yield f"Waits for {AWAITED[one.step]}", one.message if one.reason or one.step == INITIALIZED else ""
    yield from (("", text) for text in _backoffs(claim, around))


def gate_of(snapshot: Snapshot, claim: NodeClaim) -> dict[str, str]:
    """Return the drivers that the initialization gate asks for, each with what it lacks, if anything."""
    state, slices = snapshot.cluster.node_of(claim), snapshot.kept(_local_slices)
    drivers = gate_drivers(claim, _launched_type(snapshot, claim))
    if state is None:
        return dict.fromkeys(drivers, "the node is not registered")
    return {one: reason.message if (reason := gate_reason((one,), state.node.name, slices)) else "" for one in drivers}


def _launched_type(snapshot: Snapshot, claim: NodeClaim) -> Expanded | None:
    named, catalogue = claim.metadata.labels.get(INSTANCE_TYPE_LABEL), snapshot.kept(_catalogue, InstanceType)
    return None if named is None else catalogue.called(named, claim.spec.node_class_ref.name)


def _catalogue(snapshot: Snapshot) -> Catalogue:
    return Catalogue(snapshot.cluster)


def _local_slices(snapshot: Snapshot) -> NodeSlices:
    """Return the slices by node, which follow the snapshot from now on."""
    slices = NodeSlices(snapshot.settings.features)

    def follow(kind: type, key: ObjectKey, _before: object, now: object) -> None:
        if isinstance(now, ResourceSlice):
            slices.apply(now)
        elif kind is ResourceSlice:
            slices.remove(key.name)

    for value in snapshot.by_key(ResourceSlice).values():
        slices.apply(value)
    snapshot.watchers.append(follow)
    return slices

"""Nodes that Karpenter planned, that were set up, and that have a fault which keeps a pod from getting another node.

Karpenter sees that a node is dead or tainted, or that a device plugin offers too little, and launches another. That
fails only at the NodePool's limit, where the faulty node may stay for ever: one that is not ready uses up the budget
for its own removal, and `consolidateAfter: Never` keeps any other. Of such nodes only so many go that sound ones in
their place would take the waiting pods.

It does not see the taints of DRA devices, nor how many devices serve an extended resource. There it counts on the
faulty node, whatever the limit.

A taint has no age, so the time counts from when this process saw a pod blocked. A new one only begins it again.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import NamedTuple

from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.requirements import HOSTNAME_LABEL, matches
from dra_scheduling.basics.resources import in_base_units
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster.karpenter_initialization import awaited_resources
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.fit.plugins.taint_toleration import is_tolerated
from dra_scheduling.inventory import requested_drivers
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.node_selectors import REFUSING_EFFECTS, Taint
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.nodeclaims.conditions import GIVEN_UP
from dra_scheduling.nodeclaims.initialization import Unmet, not_ready
from dra_scheduling.nodeclaims.karpenter_nodeclaims import (
    REBOOTING,
    given_up_step,
    karpenter_unmet,
    restored_step,
)
from dra_scheduling.nodeclaims.kept_nodes import is_kept
from dra_scheduling.nodeclaims.lifecycle import NodeClaimSituation, SetupDeadline
from dra_scheduling.nodeclaims.served_resources import untainted_devices, usable_slices
from dra_scheduling.nodeclaims.steps import HandOver, Step, Wait
from dra_scheduling.provisioning.nodepool_limits import NODES
from dra_scheduling.provisioning.who_provisions import machine_room
from dra_scheduling.waits import WaitKind


class _Fault(NamedTuple):
    text: str
    keeps_off: Callable[[Pod], bool]
    only_at_limit_of: NodePool | None = None


class _Served(NamedTuple):
    """The UIDs of the pods that a node makes way for, and until when they count on it if nothing more is heard."""

    pods: set[str]
    until: float


class FaultyNodes:
    """The NodeClaims whose node has such a fault, and since when each blocks a pod."""

    def __init__(self) -> None:
        self.names: set[str] = set()
        """Their next step depends on whether pods are on their node."""
        self._blocking_since: dict[str, float] = {}
        self._served: dict[str, _Served] = {}

    def step(self, at: NodeClaimSituation, pool: NodePool | None, waiting: Callable[[], Iterable[Pod]]) -> Step | None:
        """Return what a fault of the node means, None if nothing. `waiting` returns the pods that it would take."""
        claim, node = at.claim, at.nodes[0]
        since = self._blocking_since.get(claim.name, seconds_of(at.now))
        self.forget(claim)
        if claim.holds(REBOOTING) or karpenter_unmet(at, node) is not None:
            return None
        faults = list(_uncounted_devices(at) if node.is_being_set_up else _of_initialized(at, pool))
        if not faults:
            return None
        self.names.add(claim.name)
        if not node.is_being_set_up and not at.is_empty:
            return None
        cause = None if is_kept(claim, node) else self._cause(at, faults, waiting)
        if cause is None:
            return at.next_review.then(restored_step(node))
        self._blocking_since[claim.name] = since
        deadline = SetupDeadline(since + at.deadlines.setup, at.deadlines.setup)
        if not (GIVEN_UP in node.metadata.annotations or at.is_over(deadline.time)):
            return at.next_review.then(Wait(until=time_of(deadline.time)))
        unmet = Unmet(reason="", message=cause.text, awaited=WaitKind.KARPENTERS_FAULTY_NODE)
        when_empty = HandOver(since=at.now, notices=(deadline.notice(unmet.awaited, unmet.message),))
        return when_empty if at.is_empty else given_up_step(at, unmet, deadline, cordons=True)

    def forget(self, claim: NodeClaim) -> None:
        """Forget a NodeClaim."""
        self.names.discard(claim.name)
        self._blocking_since.pop(claim.name, None)
        self._served.pop(claim.name, None)

    def _cause(
        self, at: NodeClaimSituation, faults: Iterable[_Fault], waiting: Callable[[], Iterable[Pod]]
    ) -> _Fault | None:
        """Return the first fault that blocks a pod, and note for which pods the node makes way."""
        for fault in faults:
            pool = fault.only_at_limit_of
            if pool is not None and not _is_at_limit(pool, at.claim):
                continue
            pods = [pod for pod in waiting() if _selects_its_like(pod, at.nodes[0])]
            # Where Karpenter counts on faulty nodes, it launches none before the last of them is gone.
            if pool is not None:
                served = {uid for uids, until in self._served.values() if not at.is_over(until) for uid in uids}
                pods = [pod for pod in pods if pod.metadata.uid not in served]
            if blocked := list(filter(fault.keeps_off, pods)):
                # A node that is handed over is not asked again, and its removal may hang.
                until = seconds_of(at.now) + WaitKind.REMOVAL.seconds
                self._served[at.claim.name] = _Served(_taken_by_sound(at.claim, (*blocked, *pods)), until)
                return fault
        return None


def _taken_by_sound(claim: NodeClaim, pods: Iterable[Pod]) -> set[str]:
    """Return the UIDs of the pods that a sound machine would take together, if they come in this order."""
    room, taken = Counter(machine_room(claim)), set[str]()
    for pod in pods:
        if pod.metadata.uid not in taken and pod_requests(pod).has_room_in(room):
            taken.add(pod.metadata.uid)
            room.subtract(pod_requests(pod).amounts)
            # Nothing here says how many devices its claims leave.
            if pod.spec.resource_claims:
                break
    return taken


def _selects_its_like(pod: Pod, node: Node) -> bool:
    """Whether the pod's selector and affinity admit another node with the labels of this one, which has all by now."""
    labels = {key: value for key, value in node.metadata.labels.items() if key != HOSTNAME_LABEL}
    affinity = pod.spec.affinity.node_affinity.required_during_scheduling_ignored_during_execution
    return pod.spec.node_selector.items() <= labels.items() and (affinity is None or matches(affinity, "", labels))


def _is_at_limit(pool: NodePool, claim: NodeClaim) -> bool:
    """Whether, by Karpenter's own count, the limits leave no room for another such machine."""
    used = in_base_units(pool.status.resources.items())
    machine = in_base_units(claim.status.capacity.items()) | {NODES: 1}
    limits = in_base_units(pool.spec.limits.items())
    return any(used.get(name, 0) + amount > limits[name] for name, amount in machine.items() if name in limits)


def _uncounted_devices(at: NodeClaimSituation) -> Iterator[_Fault]:
    """Yield what DRA lacks of a resource for which Karpenter still waits, and so goes by the type of the machine."""
    for resource in awaited_resources(at.claim, at.nodes[0]):
        if lack := _lack(at, resource, untainted_devices(resource, at.nodes[0].name, at.slices)):
            yield lack


def _of_initialized(at: NodeClaimSituation, pool: NodePool | None) -> Iterator[_Fault]:
    for driver in requested_drivers(at.claim):
        if any(indexed.taints for indexed in usable_slices(driver, at.nodes[0].name, at.slices)):
            text = f'node {at.nodes[0].name} has tainted devices of "{driver}"'
            yield _Fault(text, lambda pod: bool(pod.spec.resource_claims))
    if pool is not None and pool.spec.limits:
        for fault in _seen_by_karpenter(at):
            yield _Fault(f"{fault.text}, and NodePool {pool.name} is at its limit", fault.keeps_off, pool)


def _seen_by_karpenter(at: NodeClaimSituation) -> Iterator[_Fault]:
    claim, node = at.claim, at.nodes[0]
    if unmet := not_ready(node):
        yield _Fault(unmet.message, lambda _: True)
    for taint in node.spec.taints:
        if taint.effect in REFUSING_EFFECTS and taint not in claim.spec.taints:
            yield _Fault(f"node {node.name} has taint {taint.text}", partial(_is_repelled_by, taint))
    offered = in_base_units(node.status.allocatable.items())
    for resource in filter(is_extended_name, sorted(claim.spec.resources.requests)):
        if lack := _lack(at, resource, offered.get(resource) or untainted_devices(resource, node.name, at.slices)):
            yield lack


def _is_repelled_by(taint: Taint, pod: Pod) -> bool:
    return not is_tolerated(taint, pod.spec.tolerations)


def _lack(at: NodeClaimSituation, resource: str, usable: int) -> _Fault | None:
    """Return the fault of having so few of a resource, for pods that would fit beside those on a sound machine."""
    room = Counter(machine_room(at.claim))
    counted = room[resource]
    if usable >= counted:
        return None
    for running in at.pods():
        room.subtract({} if running.is_finished else pod_requests(running).amounts)
    free = max(room[resource] - (counted - usable), 0)
    return _Fault(
        f'node {at.nodes[0].name} has {usable} of {counted} "{resource}" that can be used',
        lambda pod: pod_requests(pod).get(resource) > free and pod_requests(pod).has_room_in(room),
    )

"""Finds bound pods, ours and another scheduler's, that have one device or together more of an amount than there is.

Only the API counts: no plan, hold or BindRequest, no pod that terminates, and no claim that is not reserved for its
pod. An amount was raced for only if it suffices without the latest pods of either scheduler.

Admin access does not count. Amounts count only if both pods were bound within ten minutes. A node is not judged for a
minute after it has shrunk, or after a pod on it was resized.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from enum import StrEnum
from typing import NamedTuple

from dra_scheduling.basics.resources import in_base_units
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.devices.accounts import Accounts
from dra_scheduling.devices.ledger import Holder, held_by, special_holder
from dra_scheduling.jobs.members.tenures import started_at
from dra_scheduling.model.base import Value
from dra_scheduling.model.claims import AllocationResult, ResourceClaim
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.model.pods import Pod, claim_keys

RACE_SECONDS = 600.0
"""Pods that were bound further apart did not race for an amount. A throttled scheduler writes minutes late."""
RESIZING = frozenset({"PodResizePending", "PodResizeInProgress"})


class Contested(StrEnum):
    """What was given twice. The values are those of the metric's label."""

    DEVICE = "device"
    CAPACITY = "capacity"
    COUNTER = "counter"
    NODE = "node"


class Collision(Value, frozen=True):
    """A pod of ours that is one too many, and the other scheduler's pods that it met, the latest first."""

    ours: Pod
    theirs: tuple[Pod, ...]
    kind: Contested
    name: str
    is_claim_shared: bool = False
    """Whether the claim of ours would keep what is contested without the pod."""

    def text_for(self, pod: Pod) -> str:
        """Return what one of the pods does, as in "collides with pod a/b ..."."""
        other = self.theirs[0] if pod.key == self.ours.key else self.ours
        what = f"both have device {self.name}" if self.kind is Contested.DEVICE else f"{self.name} is overbooked"
        return f"collides with pod {other.key} of {other.spec.scheduler_name}: {what}"


class _Use(NamedTuple):
    """What a pod takes. Uses of the same part count once."""

    pod: Pod
    part: str
    amount: int
    is_shared: bool = False


class _Supply(NamedTuple):
    kind: Contested
    name: str
    limit: int
    uses: Sequence[_Use]

    def taken_without(self, pods: Iterable[Pod]) -> int:
        gone = {pod.key for pod in pods}
        return sum({one.part: one.amount for one in self.uses if one.pod.key not in gone}.values())

    def surplus(self, candidates: Sequence[Pod], gone: Sequence[Pod] = ()) -> Sequence[Pod]:
        """Return the first candidates without which it suffices."""
        counts = (n for n in range(len(candidates)) if self.taken_without((*gone, *candidates[:n])) <= self.limit)
        return candidates[: next(counts, None)]


class Collisions:
    """The search for collisions. Where only some of our pods are too many, they are the first by `reluctance`."""

    def __init__(self, cluster: Cluster, reluctance: Callable[[Pod], tuple[bool, ...]] = lambda _: ()) -> None:
        self._cluster, self._accounts, self._reluctance = cluster, Accounts(cluster.pools), reluctance

    def on_devices_of(self, pod: Pod) -> list[Collision]:
        """Return the collisions over the pod's devices, their capacities and their counters."""
        allocations = filter(None, (one.status.allocation for one in self._cluster.claims.of_pod(pod)))
        return self._over(supply for one in allocations for supply in self._supplies(one))

    def on_node(self, name: str, *, may_have_shrunk: bool = False) -> list[Collision]:
        """Return the collisions over a node's own resources. If it `may_have_shrunk`, its capacity is the limit."""
        state = self._cluster.nodes.get(name)
        if state is None or min(state.free.values(), default=0) >= 0:
            return []
        pods = list(filter(is_staying, self._cluster.placements.pods_on(name)))
        # kubelet admits only what fits.
        if all(pod.is_admitted for pod in pods):
            return []
        is_resizing = any(one.type in RESIZING for pod in pods for one in pod.status.conditions)
        capacity = in_base_units(state.node.status.capacity.items()) if may_have_shrunk else {}
        charges = [(pod, state.charges[pod.metadata.uid]) for pod in pods]
        return self._over(
            _Supply(
                Contested.NODE,
                f"{resource} of node {name}",
                max(state.allocatable[resource], capacity.get(resource, 0)),
                [
                    _Use(pod, pod.metadata.uid, charge.amounts[resource])
                    for pod, charge in charges
                    if charge.amounts.get(resource) and resource not in charge.from_dra
                ],
            )
            # Devices first: a pod that gives one up also frees CPU and memory.
            for resource in sorted(state.free, key=lambda one: ("/" not in one, one))
            if state.free[resource] < 0 and not (is_resizing and resource in {"cpu", "memory"})
        )

    def of(self, pod: Pod) -> Collision | None:
        """Return a collision that the pod is part of, by the present state alone."""
        found = (*self.on_devices_of(pod), *self.on_node(pod.spec.node_name, may_have_shrunk=True))
        return next((one for one in found if pod.key in {each.key for each in (one.ours, *one.theirs)}), None)

    def users_of(self, claim: ResourceClaim) -> Iterator[Pod]:
        """Yield the bound pods that have the claim's devices, and do not terminate."""
        cluster = self._cluster
        for user in claim.status.reserved_for:
            if user.is_group:
                members = cluster.jobs.kubernetes.members_of(ObjectKey(claim.metadata.namespace, user.name))
                pods = filter(None, map(cluster.pod, sorted(members)))
                yield from (pod for pod in pods if claim.key in claim_keys(pod).values() and self._has(pod, claim))
            elif (pod := cluster.placements.pod_with(user.uid)) is not None and self._has(pod, claim):
                yield pod

    def _has(self, pod: Pod, claim: ResourceClaim) -> bool:
        """Whether the allocation is the pod's. A watch that lags may show that of a bind which was undone."""
        commitment, state = self._cluster.placements.commitment_of(pod.key), self._cluster.nodes.get(pod.spec.node_name)
        if commitment is None or not is_staying(pod) or (allocation := claim.status.allocation) is None:
            return False
        if state and (where := allocation.node_selector) and not any(map(state.meets, where.node_selector_terms)):
            return False
        key = claim.key if claim.key in claim_keys(pod).values() else None
        decided = (held_by("", one.allocation).everything for one in commitment.intents if one.claim == key)
        return all(one == held_by("", allocation).everything for one in decided)

    def _supplies(self, allocation: AllocationResult) -> Iterator[_Supply]:
        ledger, accounts = self._cluster.ledger, self._accounts
        for device in dict.fromkeys(held_by("", allocation).everything):
            if len(ledger.holders(device)) + bool(ledger.sharers(device)) > 1:
                uses = [
                    _Use(pod, str(claim.key) if device in held.devices else "shares", 1, claim.is_shared)
                    for pod, claim, its in self._users_of_devices((device,))
                    if device in (held := held_by("", its)).everything
                ]
                yield _Supply(Contested.DEVICE, str(device), 1, uses)
        for account in sorted({one.account for one in accounts.draws(allocation)}):
            if (limit := accounts.limit(account)) is not None:
                uses = [
                    _Use(pod, f"{claim.key if account.device else ''} {draw.part}", draw.amount, claim.is_shared)
                    for pod, claim, its in self._users_of_devices(accounts.drawers(account))
                    for draw in accounts.draws(its)
                    if draw.account == account
                ]
                yield _Supply(Contested.CAPACITY if account.device else Contested.COUNTER, str(account), limit, uses)

    def _users_of_devices(self, devices: Iterable[DeviceID]) -> list[tuple[Pod, ResourceClaim, AllocationResult]]:
        """Return the pods that have these devices; none unless one of them is another scheduler's."""
        ledger = self._cluster.ledger
        found = [
            (pod, claim, claim.status.allocation)
            for holder in sorted({holder for one in devices for holder in ledger.holders(one) | ledger.sharers(one)})
            for claim in self._claims_of(holder)
            if claim.status.allocation is not None
            for pod in self.users_of(claim)
        ]
        return found if any(self._cluster.is_bound_by_others(one[0]) for one in found) else []

    def _claims_of(self, holder: Holder) -> Iterable[ResourceClaim]:
        if pod := self._cluster.placements.pod_with(holder.removeprefix(special_holder(""))):
            return self._cluster.claims.special_claims_of(pod)
        namespace, _, name = holder.rpartition("/")
        return filter(None, (self._cluster.claims.get(ObjectKey(namespace, name)),))

    def _over(self, supplies: Iterable[_Supply]) -> list[Collision]:
        found: list[Collision] = []
        for supply in (one for one in supplies if one.taken_without(()) > one.limit):
            ours, theirs = self._racers(supply)
            if ours and theirs:
                gone, rivals = [one.ours for one in found], tuple(supply.surplus(theirs))
                candidates = sorted((pod for pod in ours if pod not in gone), key=self._reluctance)
                shared = {one.pod.key for one in supply.uses if one.is_shared}
                surplus = supply.surplus(candidates, gone)
                found += (Collision(pod, rivals, supply.kind, supply.name, pod.key in shared) for pod in surplus)
        return found

    def _racers(self, supply: _Supply) -> tuple[list[Pod], list[Pod]]:
        """Return our pods and the others' that may have been placed without regard to each other, the latest first."""
        pods = sorted({one.pod.key: one.pod for one in supply.uses}.values(), key=lambda pod: (-_since(pod), pod.key))
        is_amount = supply.kind is not Contested.DEVICE
        late = [pod for pod in pods if not is_amount or _since(pod) >= _since(pods[0]) - RACE_SECONDS]
        theirs = list(filter(self._cluster.is_bound_by_others, late))
        ours = [pod for pod in late if not self._cluster.is_bound_by_others(pod)]
        if is_amount and max(supply.taken_without(ours), supply.taken_without(theirs)) > supply.limit:
            return [], []
        return ours, theirs


def is_staying(pod: Pod) -> bool:
    """Whether the pod is bound, and neither finished nor terminating."""
    return bool(pod.spec.node_name) and not pod.is_finished and not pod.metadata.is_deleting


def _since(pod: Pod) -> float:
    return seconds_of(started_at(pod))

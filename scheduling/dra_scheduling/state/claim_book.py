"""All ResourceClaims, and what each has: its allocation, written or only decided, and its devices in the ledger.

The ledger follows the API: a device is taken while any claim, unfinished BindRequest or plan names it, whether it is
published or not.
"""

from collections.abc import Callable, Collection, Iterable
from typing import NamedTuple

from dra_scheduling.basics.mappings import move_member, remove_member
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.devices import PoolIndex
from dra_scheduling.devices.indexed_slice import NO_NODE
from dra_scheduling.devices.ledger import Held, Ledger, Source, held_by, holder_of, special_holder, special_owner
from dra_scheduling.model.claims import MAX_CONSUMERS_PER_CLAIM, AllocationResult, ResourceClaim
from dra_scheduling.model.crds.bindrequests import ExtendedResourceClaimAllocation
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.model.node_selectors import NodeSelector
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.state.change_log import ChangeLog

NOTHING_HELD = Held("")
NO_POD = ""
"""Stands for the pod, and its entry, of an allocation that a claim is given before it has a consumer."""


class Intent(NamedTuple):
    """An allocation that a BindRequest or plan of one pod gives to a claim; without a key it is the special claim.

    Without a `claim_uid` any claim of that name is meant. A promised allocation holds its devices but is not the
    claim's yet: victims may still have them, so no other consumer may be bound with it.
    """

    entry: str
    claim: ObjectKey | None
    allocation: AllocationResult
    claim_uid: str = ""
    is_promised: bool = False
    special: ExtendedResourceClaimAllocation | None = None


class _ClaimState(NamedTuple):
    """What decisions read of a claim: a change of anything else helps no pod.

    The claim controller may take a finished consumer out and put it back hundreds of times a second while another one
    still runs, so of the consumers only their being too many is in it.
    """

    uid: str
    controller: str
    special_owner: str
    held: Held | None
    selector: NodeSelector | None
    is_deleting: bool
    is_full: bool


class ClaimBook:
    """Claims by name, the special claims by pod, and allocations that the API server does not show yet."""

    def __init__(self, ledger: Ledger, pools: PoolIndex, changes: ChangeLog) -> None:
        self._claims: dict[ObjectKey, ResourceClaim] = {}
        self._special: dict[str, set[ObjectKey]] = {}
        self._intents: dict[ObjectKey, dict[tuple[str, str], Intent]] = {}
        self._assumed: dict[ObjectKey, AllocationResult] = {}
        self.of_groups: dict[ObjectKey, ResourceClaim] = {}
        """The claims that are reserved for a PodGroup."""
        self.of_several: dict[ObjectKey, ResourceClaim] = {}
        """The claims that are reserved for more than one consumer."""
        self._ledger = ledger
        self._pools = pools
        self._changes = changes
        self.on_change: Callable[[ObjectKey], None] | None = None
        """Is called with every claim that changes, or whose intents do."""
        self.watchers: list[Callable[[ObjectKey], object]] = []
        """Each is called with a claim whose object has come, changed or gone, except by trial."""
        self.allocation_watchers: list[Callable[[ResourceClaim], object]] = []
        """Each is called with a claim when the API server first shows its allocation."""
        self.special_watchers: list[Callable[[ResourceClaim], object]] = []
        """Each is called with a special claim that has come or changed."""

    def get(self, key: ObjectKey) -> ResourceClaim | None:
        """Return the claim as the API server has it."""
        return self._claims.get(key)

    def held_allocation(self, key: ObjectKey) -> AllocationResult | None:
        """Return the allocation that the ledger holds for the claim: written, intended or promised."""
        claim, intents = self._claims.get(key), self._intents.get(key)
        if claim is not None and claim.status.allocation is not None:
            return claim.status.allocation
        return self.intended_allocation(key) or intents[min(intents)].allocation if intents else None

    def values(self) -> Iterable[ResourceClaim]:
        """Return all claims."""
        return self._claims.values()

    def intended_allocation(self, key: ObjectKey) -> AllocationResult | None:
        """Return the allocation that is on its way to this claim, with its node selector, if there is one."""
        intents = self._intents.get(key)
        if intents is None:
            return None
        claim = self._claims.get(key)
        # Should they disagree, the order of arrival must not decide: a rollback changes it.
        for user in sorted(intents):
            if _is_coming(intents[user], claim):
                return intents[user].allocation
        return None

    def intended_consumers(self, key: ObjectKey) -> frozenset[str]:
        """Return the uids of the pods that are about to become consumers of the claim."""
        if key not in self._intents:
            return frozenset()
        claim, intents = self._claims.get(key), self._intents[key].items()
        return frozenset([uid for (uid, _), intent in intents if uid != NO_POD and _is_coming(intent, claim)])

    def special_claims_of(self, pod: Pod) -> tuple[ResourceClaim, ...]:
        """Return the special claims that exist for exactly this pod, by name."""
        keys = self._special.get(pod.metadata.uid) if self._special else None
        return tuple(self._claims[key] for key in sorted(keys)) if keys else ()

    def of_pod(self, pod: Pod) -> tuple[ResourceClaim, ...]:
        """Return the pod's claims that exist, the special ones last."""
        return (*filter(None, map(self._claims.get, claim_keys(pod).values())), *self.special_claims_of(pod))

    def apply(self, claim: ResourceClaim) -> ClusterEvent:
        """Take over a claim's state; return what pods it could help."""
        key = claim.key
        # Nobody is woken by a trial.
        state = None if self._changes.journal.is_open else self._state_of(key)
        before = self._claims.get(key)
        freed: list[DeviceID] = []
        if before is not None:
            self._disown(before)
            if before.metadata.uid != claim.metadata.uid:
                freed += self.hold(claim_source(before), NOTHING_HELD)
        self._claims[key] = claim
        self._notify(key)
        if claim.reserving_group:
            self.of_groups[key] = claim
        if claim.status.reserved_for[1:]:
            self.of_several[key] = claim
        self._touch(key)
        if owner := special_owner(claim):
            self._special.setdefault(owner, set()).add(key)
            for watcher in self.special_watchers:
                watcher(claim)
        freed += self.hold(claim_source(claim), held_by(holder_of(claim), claim.status.allocation))
        change = ClusterEvent.NOTHING if state and self._state_of(key) == state else ClusterEvent.CLAIMS
        is_replaced = before is not None and before.metadata.uid != claim.metadata.uid
        # A status that a statement tries out does not come from the API server.
        if (is_replaced or claim.status.allocation is not None) and not self._changes.journal.is_open:
            change |= self.forget(key)
            if before is None or is_replaced or before.status.allocation is None:
                for watcher in self.allocation_watchers:
                    watcher(claim)
        return change | (ClusterEvent.DEVICES if freed else ClusterEvent.NOTHING)

    def remove(self, key: ObjectKey) -> ClusterEvent:
        """Forget a claim; its devices are free unless something else names them."""
        claim = self._claims.pop(key, None)
        if claim is None:
            return ClusterEvent.NOTHING
        self._disown(claim)
        self._notify(key)
        freed = self.hold(claim_source(claim), NOTHING_HELD)
        return ClusterEvent.CLAIMS | self.forget(key) | (ClusterEvent.DEVICES if freed else ClusterEvent.NOTHING)

    def assume(self, key: ObjectKey, allocation: AllocationResult) -> None:
        """Count an allocation of a claim without consumers until the API server shows one, or until `forget`."""
        self._note_assumed(key)
        self._assumed[key] = allocation
        self.intend(NO_POD, [Intent(NO_POD, key, allocation)])

    def assumed(self) -> tuple[tuple[ObjectKey, AllocationResult], ...]:
        """Return the allocations that `assume` counts, by claim."""
        return tuple(self._assumed.items())

    def forget(self, key: ObjectKey) -> ClusterEvent:
        """Take back what `assume` counted; return what pods that could help."""
        if key not in self._assumed:
            return ClusterEvent.NOTHING
        self._note_assumed(key)
        return self.withdraw(NO_POD, [Intent(NO_POD, key, self._assumed.pop(key))])

    def intend(self, pod_uid: str, intents: Collection[Intent]) -> ClusterEvent:
        """Hold what a BindRequest or plan of the pod gives away, until `withdraw`; return what pods that could help."""
        freed: list[DeviceID] = []
        # Mostly a claim gets its first allocation, which is news without any comparison.
        before = None if any(map(self._is_first, intents)) else self._prospects(intents)
        for intent in intents:
            holder = special_holder(pod_uid) if intent.claim is None else str(intent.claim)
            freed += self.hold(_intent_source(pod_uid, intent), held_by(holder, intent.allocation))
            if intent.claim is not None:
                self._intents.setdefault(intent.claim, {})[pod_uid, intent.entry] = intent
                self._touch(intent.claim)
        return self._help_since(before, intents, freed)

    def withdraw(self, pod_uid: str, intents: Collection[Intent]) -> ClusterEvent:
        """Take back what `intend` noted; return what pods that could help."""
        freed: list[DeviceID] = []
        before = self._prospects(intents)
        for intent in intents:
            freed += self.hold(_intent_source(pod_uid, intent), NOTHING_HELD)
            key = intent.claim
            if key is not None and key in self._intents:
                remove_member(self._intents, key, (pod_uid, intent.entry))
                self._touch(key)
        return self._help_since(before, intents, freed)

    def hold(self, source: Source, now: Held) -> list[DeviceID]:
        """Let the source hold this instead of what it held; return the devices of which more is free now."""
        ledger = self._ledger
        before = ledger.said_by(source) or NOTHING_HELD
        if before == now:
            return []
        taken = [device for device in now.devices if not ledger.is_taken(device)]
        if now.shares:
            taken += [share.device for share in now.shares if not ledger.has_share(now.holder, share)]
        if devices := now.everything:
            ledger.put(source, now)
            for key in {device.pool_key for device in devices}:
                self._pools.teach(key, ledger)
        else:
            ledger.release(source)
        freed = [] if before is NOTHING_HELD else self._freed_of(before)
        self._note(freed, taken)
        return freed

    def _freed_of(self, before: Held) -> list[DeviceID]:
        ledger = self._ledger
        # A device that is promised stays taken, but the pod that it is promised to has to hear of this.
        freed = [device for device in before.devices if before.holder not in ledger.holders(device)]
        return freed + [share.device for share in before.shares if not ledger.has_share(before.holder, share)]

    def _notify(self, key: ObjectKey) -> None:
        if self.watchers and not self._changes.journal.is_open:
            for watcher in self.watchers:
                watcher(key)

    def _touch(self, key: ObjectKey) -> None:
        if self.on_change is not None:
            self.on_change(key)

    def _note_assumed(self, key: ObjectKey) -> None:
        before = self._assumed.get(key)
        self._changes.journal.note(lambda: self.forget(key) if before is None else self.assume(key, before))

    def _is_first(self, intent: Intent) -> bool:
        claim = None if intent.claim is None or intent.claim in self._intents else self._claims.get(intent.claim)
        return claim is not None and claim.status.allocation is None and _is_coming(intent, claim)

    def _prospects(self, intents: Iterable[Intent]) -> list[object]:
        return [self._prospect(intent.claim) for intent in intents if intent.claim is not None]

    def _help_since(
        self, before: list[object] | None, intents: Iterable[Intent], freed: list[DeviceID]
    ) -> ClusterEvent:
        is_news = before is None or (before and self._prospects(intents) != before)
        change = ClusterEvent.CLAIMS if is_news else ClusterEvent.NOTHING
        return change | ClusterEvent.DEVICES if freed else change

    def _prospect(self, key: ObjectKey) -> tuple[AllocationResult | None, bool]:
        """Return what another pod with this claim sees: the allocation, written or not, and whether it is full."""
        claim = self._claims.get(key)
        written = claim.status.allocation if claim is not None else None
        return written or self.intended_allocation(key), self._is_full(key)

    def _state_of(self, key: ObjectKey) -> _ClaimState | None:
        claim = self._claims.get(key)
        if claim is None:
            return None
        allocation, controller = claim.status.allocation, claim.metadata.controller
        return _ClaimState(
            uid=claim.metadata.uid,
            controller=controller.uid if controller is not None else "",
            special_owner=special_owner(claim),
            held=held_by("", allocation) if allocation is not None else None,
            selector=allocation.node_selector if allocation is not None else None,
            is_deleting=claim.metadata.is_deleting,
            is_full=self._is_full(key),
        )

    def _is_full(self, key: ObjectKey) -> bool:
        claim = self._claims.get(key)
        if claim is None or len(claim.status.reserved_for) + len(self._intents.get(key, ())) < MAX_CONSUMERS_PER_CLAIM:
            return False
        consumers = {consumer.uid for consumer in claim.status.reserved_for}
        return len(consumers | self.intended_consumers(key)) >= MAX_CONSUMERS_PER_CLAIM

    def _disown(self, claim: ResourceClaim) -> None:
        key = claim.key
        self.of_groups.pop(key, None)
        self.of_several.pop(key, None)
        self._touch(key)
        if owner := special_owner(claim):
            move_member(self._special, key, owner, None)

    def _note(self, freed: list[DeviceID], taken: list[DeviceID]) -> None:
        nodes = NO_NODE.nodes
        if freed:
            reaches = list(map(self._pools.reach_of_device, freed))
            nodes = nodes.union(*(reach.nodes for reach in reaches))
            if any(reach.is_everywhere for reach in reaches):
                self._changes.everything_changed()
        for device in taken:
            reach = self._pools.reach_of_device(device)
            nodes = nodes | reach.nodes if nodes else reach.nodes
            if reach.is_everywhere:
                self._changes.shared_takes += 1
        for node in sorted(nodes) if len(nodes) > 1 else nodes:
            self._changes.changed(node)


def claim_source(claim: ResourceClaim) -> Source:
    """Return under which name the ledger keeps what the claim's status says."""
    return Source("claim", claim.metadata.uid)


def _is_coming(intent: Intent, claim: ResourceClaim | None) -> bool:
    """Whether the allocation is on its way to the claim. An earlier claim of this name gets nothing more."""
    return not intent.is_promised and (claim is None or not intent.claim_uid or intent.claim_uid == claim.metadata.uid)


def _intent_source(pod_uid: str, intent: Intent) -> Source:
    return Source("intent", f"{pod_uid}/{intent.entry}/{intent.claim or ''}")

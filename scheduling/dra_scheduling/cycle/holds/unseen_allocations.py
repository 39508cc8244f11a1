"""Keeps the devices of a decision taken when its pod or BindRequest goes before its claims are seen allocated.

The binder's write may be under way, or the watch of claims behind. Nothing says that no write is to come, so the
devices get a cool-down. It ends early when the claim takes them over or is removed.

After a longer lag, the binder's checks refuse the next pod, which is decided again. They are also the only guard for a
shared claim that was allocated and undone again while the watch was behind. A job that fits once these holds end evicts
nobody and gets no new node.
"""

from collections.abc import Container, Mapping

from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.events import BindRequestWrite, Event, LeadershipChanged, WriteResult
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.cycle.scheduler_state import SchedulerState
from dra_scheduling.devices.ledger import held_by, holder_of, special_holder
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.model.claims import AllocationResult, ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.holds import COOLDOWN, Hold, bind_hold_id, hold_key
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.claim_book import Intent


class UnseenAllocations(LoopPart):
    """The cool-downs of decisions whose claims were not seen allocated. `CooldownHolds` saves them with its own."""

    def __init__(self, cluster: Cluster, seconds: float, in_flight: Container[str], state: SchedulerState) -> None:
        """`in_flight` is a live view of the UIDs of the pods whose decisions are being written."""
        self._cluster, self._book, self._seconds = cluster, cluster.holds, seconds
        self._in_flight = in_flight
        self._released = dict(state.released_claims)
        """By the UID of a pod that takes room, its claims that were allocated and no longer list it as a consumer."""
        self._dropped = set(state.dropped_decisions)
        """The UIDs of the pods whose last decision was dropped. The watch may yet show its BindRequest."""
        self._unanswered = dict(state.unanswered_holds)
        """By pod UID, the ids of the holds of a decision that is still being written."""

    def saved(self) -> Mapping[str, object]:
        """Return what is known of the allocations that are not to come."""
        return {
            "released_claims": dict(self._released),
            "dropped_decisions": tuple(sorted(self._dropped)),
            "unanswered_holds": dict(self._unanswered),
        }

    @hears(Pod, BindRequest, foreign=False)
    def before_change(self, change: ObservedChange) -> None:
        """Hold the devices before the decision gives them up."""
        value, before = change.value, change.before
        if type(before) is Pod and type(value) is Pod:
            if change.is_removed or value.is_finished or value.metadata.uid != before.metadata.uid:
                self._hold(before, change.now)
                self._released.pop(before.metadata.uid, None)
                self._dropped.discard(before.metadata.uid)
        elif change.is_removed and isinstance(value, BindRequest):
            pod = self._cluster.pod(value.pod_key)
            # A pod that has a plan was decided again after this request. Its new devices stay its own, and need no
            # cool-down.
            if pod and pod.metadata.uid == value.pod_uid and not self._cluster.placements.plan_of(value.pod_uid):
                self._hold(pod, change.now)

    @hears(ResourceClaim, BindRequest)
    def after_change(self, change: ObservedChange, wake: object) -> None:  # noqa: ARG002  part of the protocol
        """End the holds that a claim has made needless."""
        value = change.value
        if isinstance(value, ResourceClaim):
            self._claim_changed(change.before, value, is_removed=change.is_removed)
        elif (
            self._released and isinstance(value, BindRequest) and not self._cluster.placements.takes_room(value.pod_uid)
        ):
            self._released.pop(value.pod_uid, None)

    def observe_event(self, event: Event, now: float) -> None:  # noqa: ARG002  part of the protocol
        """Hold nothing for a decision that was not written, or was deleted before the binder could begin."""
        if isinstance(event, LeadershipChanged):
            # Another leader's decisions get no answer here.
            self._dropped.clear()
        elif isinstance(event, BindRequestWrite):
            ids = self._unanswered.pop(event.uid, ())
            self._dropped.discard(event.uid)
            if event.result is WriteResult.DROPPED:
                self._book.end(*filter(None, (self._book.get(hold_key(COOLDOWN, hold_id)) for hold_id in ids)))
                if (pod := self._cluster.pod(event.pod)) and pod.metadata.uid == event.uid:
                    self._dropped.add(event.uid)

    def _hold(self, pod: Pod, now: float) -> None:
        uid = pod.metadata.uid
        is_unanswered = uid in self._in_flight
        # Nothing is written for a stand-in or a dropped decision. A cool-down would only keep the real member, or the
        # next pod, from free devices.
        if is_stand_in(pod) or (uid in self._dropped and not is_unanswered):
            return
        for intent in self._intents_of(pod):
            holder = special_holder(uid) if intent.claim is None else str(intent.claim)
            if holder in self._released.get(uid, ()) or not self._is_unseen(pod, intent):
                continue
            if devices := held_by(holder, intent.allocation).everything:
                hold = Hold(
                    kind=COOLDOWN,
                    id=bind_hold_id(uid, holder, devices[0]),
                    node=self._cluster.placements.node_of(pod.key),
                    until=now + self._seconds,
                    allocations={holder: intent.allocation},
                    former_pod=pod.key,
                )
                # Only new holds are noted, since these end if the write is dropped. The hold of an earlier decision
                # must stay, because its claim may yet be allocated.
                if is_unanswered and self._book.get(hold.key) is None:
                    self._unanswered[uid] = (*self._unanswered.get(uid, ()), hold.id)
                self._book.put(hold)

    def _intents_of(self, pod: Pod) -> tuple[Intent, ...]:
        commitment = self._cluster.placements.commitment_of(pod.key)
        return () if commitment is None or commitment.is_nominated else commitment.intents

    def _is_unseen(self, pod: Pod, intent: Intent) -> bool:
        book = self._cluster.claims
        claims = book.special_claims_of(pod) if intent.claim is None else (book.get(intent.claim),)
        # A claim that the pod names was there when it was decided, so one that is missing has been removed.
        return not any(claim is None or _shows(claim, intent.allocation, pod.metadata.uid) for claim in claims)

    def _claim_changed(self, before: object, claim: ResourceClaim, *, is_removed: bool) -> None:
        if isinstance(before, ResourceClaim) and before.status.reserved_for:
            staying = () if is_removed else {user.uid for user in claim.status.reserved_for}
            for uid in (user.uid for user in before.status.reserved_for if user.uid not in staying):
                pod = self._cluster.placements.pod_with(uid)
                if pod is not None and any(_shows(before, intent.allocation, uid) for intent in self._intents_of(pod)):
                    self._released[uid] = tuple(dict.fromkeys((*self._released.get(uid, ()), holder_of(before))))
        if not self._book.count_of(COOLDOWN):
            return
        holder = holder_of(claim)
        for hold in self._book.of_holder(COOLDOWN, holder):
            if (user := hold.abandoned_bind) and (is_removed or _shows(claim, hold.allocations[holder], user)):
                self._book.end(hold)


def _shows(claim: ResourceClaim, allocation: AllocationResult, pod_uid: str) -> bool:
    """Whether the claim has these devices, for the pod or for a group."""
    is_user = any(user.uid == pod_uid or user.is_group for user in claim.status.reserved_for)
    return is_user and held_by("", claim.status.allocation).everything == held_by("", allocation).everything

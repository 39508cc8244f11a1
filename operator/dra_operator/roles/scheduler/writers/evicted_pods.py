"""Notices that a pod was evicted, by any role or by anybody else, and finds the cause.

The pod's condition `DisruptionTarget` shows that it happened. A promise or a decision of the loop says why, also an
earlier leader's; without either, its node and the condition do. A pod that is evicted and gone while no replica runs is
missed.
"""

from collections.abc import Iterable
from typing import NamedTuple

from msgspec.structs import replace

from dra_operator.host import wall_time
from dra_operator.watch.cache import Cache
from dra_operator.watch.identities import identity_in, without_foreign_names
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cycle.decisions import EvictionRequest
from dra_scheduling.cycle.evictions.past_evictions import LONGEST_MESSAGE, PodEvicted, workload_of
from dra_scheduling.jobs.job_names import Pseudonym
from dra_scheduling.jobs.members.tenures import started_at
from dra_scheduling.model import eviction_events as events
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.conditions import condition_of
from dra_scheduling.model.crds.bindrequests import FAILED, BindRequest
from dra_scheduling.model.crds.eviction_records import EvictedPod, PastEviction
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.eviction_causes import BY_EVICTION_API, DELETED, REMOVALS, EvictionCause
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.kept_queue import kept_queue
from dra_scheduling.model.pods import DISRUPTION_TARGET, EVICTION_DECIDED, Node, Pod, PodCondition
from dra_scheduling.nodeclaims.conditions import DISRUPTED_TAINT, DISRUPTION_REASON, has_taint, is_own
from dra_scheduling.nodeclaims.decision_annotations import record_of
from dra_scheduling.nodeclaims.termination import is_forced_off

LATE_SECONDS = 10.0
"""The watch of pods may show an eviction so long after its promise has ended."""
DECIDED_SECONDS = 120.0
"""The loop repeats a decision that it still wants, but a large gang takes a while."""
SKEW_SECONDS = 2.0
"""Times are stored in whole seconds, and by the clock of the API server."""
REMOVAL_TAINTS = frozenset({DISRUPTED_TAINT.key, "ToBeDeletedByClusterAutoscaler"})
UNEXPLAINED = "The Eviction API was called, and the cause is unknown. A descheduler is one possibility."
"""A promise or a cordon may have come and gone unseen, so this rules out neither."""


class _Intent(NamedTuple):
    """Why the scheduler wants a pod gone, and until when that explains an eviction."""

    reason: str
    message: str
    preemptor: ObjectKey | None
    until: float
    may_delete: bool = False
    queue: str = ""
    """That of the preemptor."""


class EvictedPods:
    """The scheduler's intents by the UIDs of their victims, and the evictions that have been noticed."""

    def __init__(self, cache: Cache) -> None:
        self._cache = cache
        self._intents: dict[str, _Intent] = {}
        self._promised: dict[ObjectKey, tuple[str, ...]] = {}
        self._ending: set[str] = set()
        """The pods that have been judged. One that has ended by itself is not evicted by a later drain."""

    def decided(self, gangs: Iterable[EvictionRequest]) -> None:
        """Take note of the evictions that the scheduler carries out itself."""
        for gang in gangs:
            intent = _Intent(str(gang.cause), gang.message, None, wall_time() + DECIDED_SECONDS)
            self._intents |= {pod.metadata.uid: intent for pod in gang.pods}

    def promised(self, request: BindRequest, *, is_gone: bool = False) -> None:
        """Take note of the victims that the binder is to evict, or is to evict no longer."""
        preemptor = request.pod_key
        for uid in self._promised.pop(request.key, ()):
            if (known := self._intents.get(uid)) is not None and known.until == float("inf"):
                is_passed_on = known.preemptor != preemptor and any(uid in one for one in self._promised.values())
                self._intents[uid] = known if is_passed_on else known._replace(until=wall_time() + LATE_SECONDS)
        if (promise := request.spec.promise) is None or is_gone or request.phase == FAILED:
            return
        self._promised[request.key] = tuple(one.uid for one in promise.victims)
        for one in promise.victims:
            reason, message = promise.cause_of(one), promise.meaning_of(one)
            self._intents[one.uid] = _Intent(
                reason, message, preemptor, float("inf"), one.may_be_deleted, kept_queue(request)
            )

    def removed(self, pod: Pod) -> None:
        """Forget a pod."""
        self._ending.discard(pod.metadata.uid)
        self._intents.pop(pod.metadata.uid, None)

    def forget_lapsed(self) -> None:
        """Forget the intents that came to nothing."""
        now = wall_time()
        self._intents = {uid: one for uid, one in self._intents.items() if now <= one.until}

    def eviction_of(self, pod: Pod, *, is_fresh: bool) -> PodEvicted | None:
        """Return the eviction of a pod that ends, only once. Unless that `is_fresh`, it began a while ago."""
        uid, now = pod.metadata.uid, wall_time()
        if uid in self._ending:
            return None
        self._ending.add(uid)
        said, intent = _true_condition(pod, DISRUPTION_TARGET), self._intents.get(uid)
        intent = intent if intent is not None and now <= intent.until else _noted_intent(pod, said)
        if not is_fresh and (not pod.metadata.is_deleting or pod.status.phase == "Succeeded"):
            return None
        # Binders of 0.31.0 delete without a condition.
        is_deleted = said is None or said.reason == events.AGAINST_BUDGET.reason
        is_by_api = said is not None and said.reason == BY_EVICTION_API
        if intent is not None and (is_by_api or (is_deleted and intent.may_delete)):
            reason, message = intent.reason, intent.message
        elif said is not None:
            (reason, message), intent = self._outside_cause(pod, said), None
        elif why := self._past_grace_period(pod):
            reason, message, intent = EvictionCause.NODE_DRAINED.value, why, None
        else:
            return None
        began = now if is_fresh else min(_began(pod, said), now)
        time, places = time_of(began // 1), events.victim_annotations(pod)
        owner, group = (places.get(name, "")[:LONGEST_MESSAGE] for name in (events.VICTIM_OWNER, events.VICTIM_GROUP))
        workload, preemptor = self._made_room_for(intent, pod.key.namespace)
        eviction = PastEviction(
            time=time,
            until=time,
            reason=reason[:LONGEST_MESSAGE],
            message=without_foreign_names(self._cache, pod.key.namespace, message)[:LONGEST_MESSAGE],
            made_room_for=workload[:LONGEST_MESSAGE],
            preemptor=preemptor,
            pods=(EvictedPod(name=pod.key.name, uid=uid, node=pod.spec.node_name, owner=owner, group=group),),
        )
        return PodEvicted(eviction, min(started_at(pod), time), is_guessed=intent is None)

    def explained_by(self, evicted: PodEvicted, node: Node | None) -> PodEvicted:
        """Return an eviction that `may_be_drain`, with what a newer state of its node says about it."""
        reason, message = self._cause_on(node)
        return evicted._replace(eviction=replace(evicted.eviction, reason=reason, message=message))

    def _outside_cause(self, pod: Pod, said: PodCondition) -> tuple[str, str]:
        if said.reason != BY_EVICTION_API:
            return said.reason, said.message
        return self._cause_on(self._cache.get(Node, ObjectKey("", pod.spec.node_name)))

    def _cause_on(self, node: Node | None) -> tuple[str, str]:
        drained = EvictionCause.NODE_DRAINED.value
        if node and (why := self._why_removed(node)):
            return drained, f"Node {node.name} was drained, {why}."
        if node and node.spec.unschedulable:
            return drained, f"Node {node.name} was cordoned and drained."
        return BY_EVICTION_API, UNEXPLAINED

    def _why_removed(self, node: Node) -> str:
        """Return why the node is on its way out; empty if it is not, or only takes no new pods."""
        claim = self._claim_of(node)
        if claim and (why := _disruption_of(claim)):
            return why
        if node.metadata.is_deleting or (claim and claim.metadata.is_deleting):
            return DELETED
        is_tainted = any(one.key in REMOVAL_TAINTS for one in node.spec.taints)
        return "in order to remove it" if is_tainted and not claim else ""

    def _past_grace_period(self, pod: Pod) -> str:
        """Return why the pod was deleted, if its node could not wait for an eviction. That leaves no condition."""
        node = self._cache.get(Node, ObjectKey("", pod.spec.node_name)) if pod.metadata.is_deleting else None
        claim = node and self._claim_of(node)
        if not (node and claim and is_forced_off(claim, pod, _began(pod, None) + SKEW_SECONDS)):
            return ""
        return f"Node {node.name} was drained, {self._why_removed(node)}. Its terminationGracePeriod ended."

    def _claim_of(self, node: Node) -> NodeClaim | None:
        """Return the NodeClaim of a node that may be drained. The taint spares most pods this search."""
        claims = self._cache.of_kind(NodeClaim) if has_taint(node, DISRUPTED_TAINT) else ()
        return next((one for one in claims if one.status.node_name == node.name), None)

    def _made_room_for(self, intent: _Intent | None, namespace: str) -> tuple[str, str]:
        """Return the workload and the pod that an eviction is for, as a record of that namespace may have them."""
        if intent is None or (preemptor := intent.preemptor) is None:
            return "", ""
        pod = self._cache.get(Pod, preemptor)
        workload = workload_of(pod, self._cache.get) if pod else OwnerReference(kind="Pod", name=preemptor.name)
        key = ObjectKey(preemptor.namespace, workload.name)
        if preemptor.namespace == namespace:
            return f"{workload.kind} {key}", str(preemptor)
        uid = workload.uid or (identity_in(self._cache, workload.kind, key) or Pseudonym()).uid
        return Pseudonym(uid, intent.queue).as_a(workload.kind), pod.metadata.uid if pod else ""


def may_be_drain(evicted: PodEvicted) -> bool:
    """Whether the eviction has no cause yet, and is so recent that its node's present state could give one."""
    return evicted.eviction.reason == BY_EVICTION_API and wall_time() < seconds_of(evicted.time) + DECIDED_SECONDS


def _true_condition(pod: Pod, kind: str) -> PodCondition | None:
    return next((one for one in pod.status.conditions if one.type == kind and one.status == "True"), None)


def _noted_intent(pod: Pod, said: PodCondition | None) -> _Intent | None:
    """Return what a leader has written on the pod, unless that came to nothing long before this eviction."""
    if said is None or (noted := _true_condition(pod, EVICTION_DECIDED)) is None:
        return None
    until = seconds_of(noted.last_transition_time) + DECIDED_SECONDS
    return _Intent(noted.reason, noted.message, None, until) if _began(pod, said) <= until else None


def _disruption_of(claim: NodeClaim) -> str:
    """Return why the scheduler has decided to remove the NodeClaim, or else why Karpenter has."""
    if record := record_of(claim):
        return REMOVALS.get(record.reason, "")
    said = condition_of(claim.status.conditions, DISRUPTION_REASON)
    is_of_karpenter = claim.metadata.is_deleting and not is_own(claim)
    return REMOVALS.get(said.reason, "") if said and is_of_karpenter else ""


def _began(pod: Pod, said: PodCondition | None) -> float:
    # The time of deletion is the end of the grace period, until kubelet has stopped the pod and moves it forward.
    dated = seconds_of(said.last_transition_time) if said else 0.0
    return dated or seconds_of(pod.metadata.deletion_timestamp) - pod.grace_seconds

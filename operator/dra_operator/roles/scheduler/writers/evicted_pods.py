"""Notices that a pod was evicted, by any role or by anybody else, and finds the cause.

The pod's condition `DisruptionTarget` shows that it happened. A promise or a decision of the loop says why; without
either, its node and the condition do. A pod that is evicted and gone while no replica runs is missed.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from dra_operator.host import wall_time
from dra_operator.watch.cache import Cache
from dra_operator.watch.identities import identity_in, without_foreign_names
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import Decisions, EvictionRequest
from dra_scheduling.cycle.evictions.past_evictions import LONGEST_MESSAGE, PodEvicted, workload_of
from dra_scheduling.jobs.job_names import Pseudonym
from dra_scheduling.jobs.members.tenures import started_at
from dra_scheduling.model import eviction_events as events
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.crds.bindrequests import FAILED, PREEMPT, BindRequest
from dra_scheduling.model.crds.eviction_records import EvictedPod, PastEviction
from dra_scheduling.model.eviction_causes import BY_EVICTION_API, MEANINGS, EvictionCause
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.kept_queue import kept_queue
from dra_scheduling.model.pods import DISRUPTION_TARGET, Node, Pod, PodCondition
from dra_scheduling.nodeclaims.conditions import DISRUPTED_TAINT

LATE_SECONDS = 10.0
"""The watch of pods may show an eviction so long after its promise has ended."""
DECIDED_SECONDS = 120.0
"""The loop repeats a decision that it still wants, but a large gang takes a while."""
REMOVAL_TAINTS = frozenset({DISRUPTED_TAINT.key, "ToBeDeletedByClusterAutoscaler"})


class _Intent(NamedTuple):
    """Why the scheduler wants a pod gone, and until when that explains an eviction."""

    reason: str
    message: str
    preemptor: ObjectKey | None
    until: float
    may_delete: bool = False
    queue: str = ""
    """That of the preemptor."""


def preemption_messages(cluster: Cluster, decisions: Decisions) -> Iterator[tuple[str, str]]:
    """Yield the UID of each preempted pod, and what outranks it. Call it on the scheduling thread."""
    for member in (one for group in decisions.promises for one in group.members):
        promise = member.promise
        for victim in promise.victims if promise else ():
            if promise and promise.reason_for(victim) == PREEMPT and (pod := cluster.pod(victim.key)):
                is_lower = cluster.jobs.job_of(pod).priority < cluster.jobs.job_of(member.pod).priority
                yield victim.uid, events.BY_PRIORITY if is_lower else events.BY_SERVICE


class EvictedPods:
    """The scheduler's intents by the UIDs of their victims, and the evictions that have been noticed."""

    def __init__(self, cache: Cache) -> None:
        self._cache = cache
        self._intents: dict[str, _Intent] = {}
        self._promised: dict[ObjectKey, tuple[str, ...]] = {}
        self._preemptions: dict[str, str] = {}
        self._ending: set[str] = set()
        """The pods that have been judged. One that has ended by itself is not evicted by a later drain."""

    def decided(self, gangs: Iterable[EvictionRequest]) -> None:
        """Take note of the evictions that the scheduler carries out itself."""
        for gang in gangs:
            intent = _Intent(str(gang.cause), gang.message, gang.preemptor, wall_time() + DECIDED_SECONDS)
            self._intents |= {pod.metadata.uid: intent for pod in gang.pods}

    def preempted(self, messages: Mapping[str, str]) -> None:
        """Take note of some `preemption_messages`."""
        self._preemptions |= messages

    def promised(self, request: BindRequest, *, is_gone: bool = False) -> None:
        """Take note of the victims that the binder is to evict, or is to evict no longer."""
        preemptor = request.spare_for or request.pod_key
        for uid in self._promised.pop(request.key, ()):
            if (known := self._intents.get(uid)) is not None and known.until == float("inf"):
                is_passed_on = known.preemptor != preemptor and any(uid in one for one in self._promised.values())
                self._intents[uid] = known if is_passed_on else known._replace(until=wall_time() + LATE_SECONDS)
        if (promise := request.spec.promise) is None or is_gone or request.phase == FAILED:
            return
        self._promised[request.key] = tuple(one.uid for one in promise.victims)
        for one in promise.victims:
            reason = promise.reason_for(one)
            message = (reason == PREEMPT and self._preemptions.get(one.uid)) or MEANINGS.get(reason, "")
            self._intents[one.uid] = _Intent(
                reason, message, preemptor, float("inf"), one.may_be_deleted, kept_queue(request)
            )

    def removed(self, pod: Pod) -> None:
        """Forget a pod."""
        self._ending.discard(pod.metadata.uid)
        self._intents.pop(pod.metadata.uid, None)
        self._preemptions.pop(pod.metadata.uid, None)

    def forget_lapsed(self) -> None:
        """Forget the intents that came to nothing."""
        now = wall_time()
        self._intents = {uid: one for uid, one in self._intents.items() if now <= one.until}
        self._preemptions = {uid: one for uid, one in self._preemptions.items() if uid in self._intents}

    def eviction_of(self, pod: Pod, *, is_fresh: bool) -> PodEvicted | None:
        """Return the eviction of a pod that ends, only once. Unless that `is_fresh`, it began a while ago."""
        uid, now = pod.metadata.uid, wall_time()
        if uid in self._ending:
            return None
        self._ending.add(uid)
        intent = self._intents.get(uid)
        intent = intent if intent is not None and now <= intent.until else None
        said = next((one for one in pod.status.conditions if one.type == DISRUPTION_TARGET), None)
        said = said if said is not None and said.status == "True" else None
        if not is_fresh and (not pod.metadata.is_deleting or pod.status.phase == "Succeeded"):
            return None
        # Binders of 0.31.0 delete without a condition.
        is_deleted = said is None or said.reason == events.AGAINST_BUDGET.reason
        is_by_api = said is not None and said.reason == BY_EVICTION_API
        if intent is not None and (is_by_api or (is_deleted and intent.may_delete)):
            reason, message = intent.reason, intent.message
        elif said is not None:
            (reason, message), intent = self._outside_cause(pod, said, is_fresh=is_fresh), None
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

    def _outside_cause(self, pod: Pod, said: PodCondition, *, is_fresh: bool) -> tuple[str, str]:
        if said.reason != BY_EVICTION_API:
            return said.reason, said.message
        name, drained = pod.spec.node_name, EvictionCause.NODE_DRAINED.value
        node = self._cache.get(Node, ObjectKey("", name))
        if node and (node.metadata.is_deleting or any(one.key in REMOVAL_TAINTS for one in node.spec.taints)):
            return drained, f"Node {name} was drained, in order to remove it."
        if node and node.spec.unschedulable:
            return drained, f"Node {name} was cordoned and drained."
        if not is_fresh:
            # Its promise may be gone, so an earlier scheduler's own eviction looks like anybody else's.
            return said.reason, "The Eviction API was called before this scheduler started. The cause is unknown."
        return said.reason, "The Eviction API was called, as by a descheduler. The node was not cordoned."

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


def _began(pod: Pod, said: PodCondition | None) -> float:
    # The time of deletion is the end of the grace period, until kubelet has stopped the pod and moves it forward.
    dated = seconds_of(said.last_transition_time) if said else 0.0
    return dated or seconds_of(pod.metadata.deletion_timestamp) - pod.grace_seconds

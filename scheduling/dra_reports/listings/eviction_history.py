"""Which pods were evicted, why and for whom: from EvictionRecords, Events, promises and terminating pods.

A record names only some pods of a large job. The API server drops an Event after an hour, and the others go with their
pods, so what has been seen is remembered.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

import msgspec
from msgspec.structs import replace

from dra_reports.snapshots.known_uids import stored_pod, with_known_names
from dra_reports.snapshots.snapshot import Snapshot
from dra_scheduling.basics.mappings import move_member
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.jobs.job import KUBERNETES_GROUP, LONE_POD, POD_GROUP, Job, JobKey
from dra_scheduling.model import eviction_events as events
from dra_scheduling.model.crds.bindrequests import FAILED, PENDING, BindRequest
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.events import KubernetesEvent
from dra_scheduling.model.eviction_causes import MEANINGS, EvictionCause
from dra_scheduling.model.eviction_events import victim_annotations
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import DISRUPTION_TARGET, Pod
from dra_scheduling.wire import KubernetesObject

MOST_KEPT = 5_000
REASONS: dict[str, str] = {
    events.PREEMPTED: events.PREEMPTED,
    events.STALE_EVICTED: EvictionCause.STALE,
    events.UNREADY_EVICTED: EvictionCause.NEVER_READY,
    events.FAULTY_EVICTED: EvictionCause.DEVICE_FAULT,
    events.COLLIDING_EVICTED: EvictionCause.COLLISION,
    **{one.value: one for one in (EvictionCause.GANG_MOVED, EvictionCause.QUEUE_DRAINED, EvictionCause.NEVER_STARTED)},
}
"""By the reason of an Event, that of the eviction unless an annotation names another."""
BY_CONDITION, BY_PROMISE, BY_EVENT, BY_RECORD = range(4)
"""The sources, of which a later one knows more."""


class Eviction(msgspec.Struct, frozen=True, kw_only=True):
    """One evicted pod. `owner` is `Kind/name` of its controller; `group` is the PodGroup that it named.

    `job` and `queue` are empty if nothing is left of the job. While it `is_under_way`, the pod still exists.
    Only a record names the pod's `workload` (`Kind/name`), and the one that it `made_room_for`. A preemptor of another
    namespace is `stored_as` its UID, and known only to those who may read it.
    """

    pod: ObjectKey
    uid: str
    time: str
    reason: str
    message: str
    preemptor: ObjectKey | None = None
    node: str = ""
    owner: str = ""
    group: str = ""
    job: JobKey | None = None
    queue: str = ""
    is_under_way: bool = False
    source: int = BY_EVENT
    workload: str = ""
    made_room_for: str = ""
    is_preemptor_gone: bool = False
    stored_as: str = ""


class EvictionHistory:
    """The known evictions, which follow a snapshot: `snapshot.kept(EvictionHistory)`."""

    is_history = True

    def __init__(self, snapshot: Snapshot) -> None:
        self._snapshot = snapshot
        self._seen: dict[tuple[ObjectKey, str], Eviction] = {}
        self.by_source: dict[tuple[ObjectKey, str], dict[int, Eviction]] = {}
        """What each source has said, since a user may be allowed to read only some."""
        self._by_owner: dict[tuple[str, str], set[ObjectKey]] = {}
        for kind in (Pod, BindRequest, KubernetesEvent, EvictionRecord):
            for key, value in snapshot.by_key(kind).items():
                self._changed(kind, key, None, value)
        snapshot.watchers.append(self._changed)

    def learn(self, other: EvictionHistory, allows: Callable[[type[KubernetesObject], str], bool]) -> None:
        """Take in what another history has from objects whose kind and namespace a user may list."""
        for one in (each for sources in other.by_source.values() for each in sources.values()):
            namespace = one.pod.namespace
            if one.source == BY_PROMISE:
                is_allowed = one.preemptor is not None and allows(BindRequest, one.preemptor.namespace)
            else:
                kind = EvictionRecord if one.source == BY_RECORD else KubernetesEvent
                is_allowed = one.source == BY_CONDITION or allows(kind, namespace)
            if is_allowed and allows(Pod, namespace):
                self._note(one)

    def newest_first(self) -> list[Eviction]:
        """Return all that are known, each with its job as that is now."""
        jobs: dict[object, Job | None] = {}
        pods, found = self._snapshot.by_key(Pod), []
        for seen in sorted(self._seen.values(), key=lambda one: (one.time, one.pod, one.uid), reverse=True):
            one = self._with_names(seen)
            pod = pods.get(one.pod)
            whose = one.pod if pod else (one.pod.namespace, one.group, one.owner)
            if whose not in jobs:
                jobs[whose] = self._job_of(one)
            job, is_there = jobs[whose], pod is not None and pod.metadata.uid == one.uid and not pod.is_finished
            # Another pod of the same controller is in the same queue, but a job of its own.
            key = job.key if job and (pod or job.key.kind != LONE_POD) else None
            queue, is_gone = job.charged_queue if job else "", one.preemptor is not None and one.preemptor not in pods
            found.append(replace(one, job=key, queue=queue, is_under_way=is_there, is_preemptor_gone=is_gone))
        return found

    def pods_of(self, namespace: str, owner: str) -> list[ObjectKey]:
        """Return the pods that a controller (`Kind/name`) has now."""
        return sorted(self._by_owner.get((namespace, owner), ()))

    def _with_names(self, one: Eviction) -> Eviction:
        preemptor = one.preemptor or stored_pod(self._snapshot, one.stored_as)
        # An Event names only the pod, and no workload.
        whom = "" if preemptor and one.source == BY_EVENT else one.made_room_for
        whom, message = (with_known_names(self._snapshot, text) for text in (whom, one.message))
        return replace(one, preemptor=preemptor, made_room_for=whom, message=message)

    def _job_of(self, one: Eviction) -> Job | None:
        cluster, namespace = self._snapshot.cluster, one.pod.namespace
        named = (cluster.jobs.get(JobKey(namespace, one.group, kind)) for kind in (POD_GROUP, KUBERNETES_GROUP))
        if (job := next(filter(None, named), None)) is not None:
            return job
        pod = cluster.pod(one.pod) or cluster.pod(min(self._by_owner.get((namespace, one.owner), [one.pod])))
        return None if pod is None else cluster.jobs.job_of(pod)

    def _changed(
        self, kind: type, key: ObjectKey, before: KubernetesObject | None, now: KubernetesObject | None
    ) -> None:
        if kind is Pod:
            move_member(self._by_owner, key, _owner_of(before), _owner_of(now))
        found: Iterable[Eviction] = ()
        if isinstance(now, Pod) and now.spec.scheduler_name in self._snapshot.scheduler_names:
            found = _of_conditions(now, self._snapshot.now)
        elif isinstance(now, KubernetesEvent):
            found = _of_event(now)
        elif isinstance(now, BindRequest):
            found = self._of_promise(now)
        elif isinstance(now, EvictionRecord):
            found = _of_record(now)
        for one in found:
            self._note(one)

    def _of_promise(self, request: BindRequest) -> Iterator[Eviction]:
        """Yield the victims that the binder has evicted. Until it says so, it may still give up."""
        promise = request.spec.promise
        for victim in promise.victims if promise and request.phase != FAILED else ():
            pod = self._snapshot.by_key(Pod).get(victim.key)
            pod = pod if pod and pod.metadata.uid == victim.uid else None
            if promise and (request.phase == PENDING or (pod and pod.metadata.is_deleting)):
                yield Eviction(
                    pod=victim.key,
                    uid=victim.uid,
                    time=request.status.last_attempt_time or self._snapshot.now,
                    reason=promise.cause_of(victim),
                    message=promise.meaning_of(victim),
                    preemptor=request.pod_key,
                    source=BY_PROMISE,
                    **_places(victim_annotations(pod) if pod else {}),
                )

    def _note(self, one: Eviction) -> None:
        known = self._seen.get((one.pod, one.uid), one)
        best, other = (one, known) if one.source > known.source else (known, one)
        places = {name: getattr(best, name) or getattr(other, name) for name in ("node", "owner", "group")}
        self._seen[one.pod, one.uid] = replace(best, preemptor=best.preemptor or other.preemptor, **places)
        self.by_source.setdefault((one.pod, one.uid), {}).setdefault(one.source, one)
        if len(self._seen) > MOST_KEPT + MOST_KEPT // 10:
            self._seen = dict(sorted(self._seen.items(), key=lambda item: item[1].time)[-MOST_KEPT:])
            self.by_source = {key: self.by_source[key] for key in self._seen}


def recent_evictions(snapshot: Snapshot) -> list[Eviction]:
    """Return the evicted pods, the last one first."""
    return snapshot.kept(EvictionHistory).newest_first()


def evictions_of(every: Sequence[Eviction], job: JobKey, pods: Sequence[Pod], workload: str = "") -> list[Eviction]:
    """Return those of a job with these pods. A lone pod also stands for the earlier pods of its controller.

    A group stands for the pods of its `workload` that lead to no job any more.
    """
    names = {pod.key for pod in pods}
    if job.kind != LONE_POD:
        named = (job.namespace, job.name)
        return [
            one
            for one in every
            if one.job == job
            or one.pod in names
            or (one.pod.namespace, one.group) == named
            or (workload and one.job is None and (one.pod.namespace, one.workload) == (job.namespace, workload))
        ]
    owners, key = set(map(_owner_of, pods)), ObjectKey(job.namespace, job.name)
    return [one for one in every if one.pod == key or (one.job is None and (one.pod.namespace, one.owner) in owners)]


def _owner_of(pod: KubernetesObject | None) -> tuple[str, str] | None:
    owner = None if pod is None else pod.metadata.controller
    return None if pod is None or owner is None else (pod.metadata.namespace, f"{owner.kind}/{owner.name}")


def _places(annotations: dict[str, str]) -> dict[str, Any]:
    names = {"node": events.VICTIM_NODE, "owner": events.VICTIM_OWNER, "group": events.VICTIM_GROUP}
    return {field: annotations.get(name, "") for field, name in names.items()}


def _of_record(record: EvictionRecord) -> Iterator[Eviction]:
    for entry in record.status.history:
        for pod in entry.pods:
            yield Eviction(
                pod=ObjectKey(record.key.namespace, pod.name),
                uid=pod.uid,
                time=entry.time,
                reason=entry.reason,
                message=entry.message,
                stored_as=entry.preemptor,
                node=pod.node,
                owner=pod.owner,
                group=pod.group,
                source=BY_RECORD,
                workload=f"{record.spec.job.kind}/{record.spec.job.name}",
                made_room_for=entry.made_room_for,
            )


def _of_event(event: KubernetesEvent) -> Iterator[Eviction]:
    about = event.involved_object
    if about.kind != LONE_POD or event.reason not in REASONS:
        return
    notes = event.metadata.annotations
    cause = notes.get(events.CAUSE, "")
    yield Eviction(
        pod=ObjectKey(about.namespace or event.metadata.namespace, about.name),
        uid=about.uid,
        time=event.last_timestamp or event.metadata.creation_timestamp,
        reason=cause or str(REASONS[event.reason]),
        message=MEANINGS.get(cause, event.message),
        stored_as=notes.get(events.PREEMPTOR, ""),
        made_room_for=notes.get(events.MADE_ROOM_FOR, ""),
        **_places(notes),
    )


def _of_conditions(pod: Pod, now: str) -> Iterator[Eviction]:
    for one in pod.status.conditions:
        if one.type == DISRUPTION_TARGET and one.status == "True" and (pod.metadata.is_deleting or pod.is_finished):
            # The time of deletion is the end of the grace period.
            end = seconds_of(pod.metadata.deletion_timestamp)
            yield Eviction(
                pod=pod.key,
                uid=pod.metadata.uid,
                time=time_of(min(end - pod.grace_seconds, seconds_of(now))) if end else "",
                reason=one.reason,
                message=MEANINGS.get(one.reason, one.message),
                source=BY_CONDITION,
                **_places(victim_annotations(pod)),
            )

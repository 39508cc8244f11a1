"""EvictionRecord (dra-scheduler.dev/v1alpha1): what the scheduler remembers of a job's evictions beyond its pods."""

from msgspec.structs import replace

from dra_scheduling.model.base import NamespacedObject, OwnerReference, Value

SPEC_OF_ANNOTATION = "dra-scheduler.dev/spec-of"
"""On a workload's record whose spec is that of a job that it owns: the name of the job's record, and its API version,
kind, name and UID, with spaces between. It is no field, since an older CRD would drop that and keep the spec."""


class DecidedEviction(Value, frozen=True, kw_only=True):
    """An eviction that is not complete. Each of `units` has the UIDs of pods that go together.

    If it `counts`, it makes room for nobody, and the eviction back-off counts it once a pod has gone.
    """

    time: str = ""
    units: tuple[tuple[str, ...], ...] = ()
    counts: bool = False


class EvictedFor(Value, frozen=True, kw_only=True):
    """A job that this one was evicted for, by `NAMESPACE/NAME` of its `record`, or in another namespace by an alias.

    It `is_in_turn` if it had been evicted for this one before.
    """

    record: str = ""
    time: str = ""
    is_in_turn: bool = False


class AwaitedStart(Value, frozen=True, kw_only=True):
    """An eviction that counts once it `has_begun`, unless one of the `pods` starts.

    Each is `NAMESPACE/NAME`, or in another namespace a UID.
    """

    beneficiary: EvictedFor = EvictedFor()
    pods: tuple[str, ...] = ()
    has_begun: bool = False


class GangReadiness(Value, frozen=True, kw_only=True):
    """Whether the gang with this `kind`, `name` and `uid` has been ready, or else how often it was freed.

    Times are RFC 3339. `retry_at`, and `nodes` with `avoided_until`, are emptied when their time has come.
    """

    kind: str = ""
    name: str = ""
    uid: str = ""
    was_ready: bool = False
    failures: int = 0
    freed_at: str = ""
    message: str = ""
    retry_at: str = ""
    nodes: tuple[str, ...] = ()
    avoided_until: str = ""


class LoneStart(Value, frozen=True, kw_only=True):
    """How often in a row a gang's leader has waited alone in vain, and when it may start alone again (RFC 3339)."""

    failures: int = 0
    retry_at: str = ""
    leaders: tuple[str, ...] = ()
    """The UIDs of pods that started ahead of the rest of their own subgroup, until that has started too."""


class Overrun(Value, frozen=True, kw_only=True):
    """When the job with this `uid` was last reported for outrunning a `maxRunTime`, and whether that has evicted it."""

    uid: str = ""
    time: str = ""
    has_yielded: bool = False
    """Whether the job has timed out. The stored key has an older word for that."""


class IdleOverrun(Overrun, frozen=True, kw_only=True):
    """The same for a `maxIdleTime`. If it was evicted, `since` is when it was first chosen as a victim."""

    since: str = ""


class Setback(Value, frozen=True, kw_only=True):
    """A move has cost the job much work. For its pods that were created `since`, waiting justifies no move `until`."""

    since: str = ""
    until: str = ""


class EvictionRecordSpec(Value, frozen=True, kw_only=True):
    """Times are RFC 3339. Pods that have started since `spared_since` are not evicted before `spared_until`.

    `pauses` says how often that was so in a row. `revision` grows with each change. If none of the `evictions`
    was in vain, the pause `is_limited`: other jobs may evict this one, unless they are in turn in `evicted_for`.
    """

    job: OwnerReference = OwnerReference()
    evictions: tuple[str, ...] = ()
    pauses: int = 0
    spared_since: str = ""
    spared_until: str = ""
    under_way: DecidedEviction | None = None
    revision: int = 0
    readiness: GangReadiness | None = None
    evicted_for: tuple[EvictedFor, ...] = ()
    awaited_start: AwaitedStart | None = None
    is_limited: bool = False
    lone_start: LoneStart = LoneStart()
    overrun: Overrun | None = None
    setback: Setback | None = None
    idle: IdleOverrun | None = None


class EvictedPod(Value, frozen=True, kw_only=True):
    """A pod that was evicted. `owner` is `Kind/name` of its controller; `group` is the PodGroup that it named."""

    name: str = ""
    uid: str = ""
    node: str = ""
    owner: str = ""
    group: str = ""


class PastEviction(Value, frozen=True, kw_only=True):
    """Pods that went for one cause, from `time` to `until`. The next pod of the workload got a node at `resumed_at`.

    They `made_room_for` a workload such as `Job team-b/train`, whose pod is the `preemptor` (`NAMESPACE/NAME`).
    In another namespace, these are `Job UID of queue research` and the pod's UID.
    """

    time: str = ""
    until: str = ""
    reason: str = ""
    message: str = ""
    made_room_for: str = ""
    preemptor: str = ""
    pods: tuple[EvictedPod, ...] = ()
    has_more_pods: bool = False
    resumed_at: str = ""


class EvictionRecordStatus(Value, frozen=True):
    """What people want to know later, the last eviction first. No decision depends on it."""

    history: tuple[PastEviction, ...] = ()


class EvictionRecord(NamespacedObject, frozen=True):
    """The record of one group, one controller of lone pods, or one pod without a controller.

    The history is in the record of the workload, which for a plain Job or a bare pod is the same one. The record of a
    group or ReplicaSet is stored in its workload's too if the spec there is free, so that people see one row.
    """

    spec: EvictionRecordSpec = EvictionRecordSpec()
    status: EvictionRecordStatus = EvictionRecordStatus()

    @property
    def affects_decisions(self) -> bool:
        """Whether its spec does more than name the job."""
        return self.spec != EvictionRecordSpec(job=self.spec.job)

    @property
    def of_job(self) -> EvictionRecord:
        """The record as decisions know it: if the spec is another job's, under the name of that one's record."""
        match self.metadata.annotations.get(SPEC_OF_ANNOTATION, "").split(" "):
            case name, api_version, kind, job, uid:
                own = self.with_spec(replace(self.spec, job=OwnerReference(api_version, kind, job, uid)))
                return replace(own, metadata=replace(own.metadata, name=name))
            case _:
                return self

    def with_spec(self, spec: EvictionRecordSpec) -> EvictionRecord:
        """Return the record with a spec of its own."""
        others = {name: text for name, text in self.metadata.annotations.items() if name != SPEC_OF_ANNOTATION}
        return replace(self, metadata=replace(self.metadata, annotations=others), spec=spec)

    def with_spec_of(self, other: EvictionRecord) -> EvictionRecord:
        """Return the record of a workload with the spec of a job that it owns."""
        job = other.spec.job
        named = {SPEC_OF_ANNOTATION: f"{other.key.name} {job.api_version} {job.kind} {job.name} {job.uid}"}
        metadata = replace(self.metadata, annotations={**self.metadata.annotations, **named})
        return replace(self, metadata=metadata, spec=replace(other.spec, job=self.spec.job))

    @property
    def is_empty(self) -> bool:
        """Whether nobody needs it any more."""
        return not (self.status.history or self.affects_decisions)

"""Says which PodGroups should exist, given pods, their owners and custom workloads in any order."""

import json
from collections.abc import Collection, Iterable, Iterator, Mapping
from functools import reduce
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.mappings import exchange, move_member
from dra_scheduling.basics.times import duration_of
from dra_scheduling.grouping.first_gangs import FirstGangs
from dra_scheduling.grouping.hashed_groups import HashedGroups
from dra_scheduling.jobs.families import family
from dra_scheduling.jobs.families.disaggregated_set import DISAGGREGATED_SET
from dra_scheduling.jobs.families.family import GangShape, GroupedBy, OwnerKind, UngroupableError
from dra_scheduling.jobs.families.kserve import MODEL_WORKER
from dra_scheduling.jobs.families.leader_worker_set import LEADER_WORKER_SET, LWS_GROUP
from dra_scheduling.jobs.families.serving import MAIN_REVISION_ANNOTATION, main_revision
from dra_scheduling.jobs.ignored_topology import ignored_levels, required_levels
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.members.leftover_names import LeftoverNames
from dra_scheduling.jobs.members.membership import (
    Grouping,
    GroupSource,
    Membership,
    gang_by_owners,
    group_key,
    is_relay,
    membership_of,
    relay_key,
)
from dra_scheduling.jobs.owners.job_labels import NO_TERMS, OwnerTerms
from dra_scheduling.jobs.owners.owner_index import LONGEST_LINEAGE, Lineage, OwnerIndex
from dra_scheduling.jobs.owners.owner_kinds import (
    WATCHED_OWNERS,
    default_class,
    family_of,
    group_and_kind,
    is_never_stale,
    owner_kind,
    role_place,
)
from dra_scheduling.jobs.owners.unnamed_queues import holds_group, unnamed_queue
from dra_scheduling.jobs.priority_classes import DEFAULT_CLASSES, NAMED_CLASS_ANNOTATION, class_name
from dra_scheduling.jobs.run_time_annotations import NO_TIMES, RELAYED_TIMES, TimeTerms, deadline_terms, time_terms
from dra_scheduling.jobs.sources.kai_podgroups import SEGMENTS_ANNOTATION, job_of_group, spec_of
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.crds.podgroups import MANAGED_BY, PodGroup
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.format_versions import versioned
from dra_scheduling.model.metadata.guest_pods import is_unqueued_guest
from dra_scheduling.model.metadata.workload_descriptions import (
    DESCRIPTION_ANNOTATION,
    NO_DESCRIPTION,
    SURGE_ANNOTATION,
    Description,
)
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.shards import SHARD_LABEL
from dra_scheduling.model.workload_specs import CustomWorkload
from dra_scheduling.model.workloads import Deployment, OwnerObject
from dra_scheduling.wire import InvalidObjectError, KubernetesObject, key_of, read_as, write_value

NEVER_STALE = "-1s"
DERIVED_ANNOTATIONS = (
    SEGMENTS_ANNOTATION,
    DESCRIPTION_ANNOTATION,
    NAMED_CLASS_ANNOTATION,
    MAIN_REVISION_ANNOTATION,
    *RELAYED_TIMES,
)
_EDITED = 2
LONGEST_DESCRIPTION = 200_000
"""The annotations of an object may have 256 KiB together."""


class WorkloadKey(NamedTuple):
    """Identifies a custom workload."""

    kind: OwnerKind
    key: ObjectKey


class Ungroupable(NamedTuple):
    """Why an owner gets no PodGroup."""

    owner: OwnerReference
    problem: str


class _Wanted(NamedTuple):
    owner: OwnerReference
    top: OwnerReference | None
    """Where the chain of custom workloads starts."""
    pods: dict[ObjectKey, Pod]


class PodGrouper:
    """The PodGroups that workloads call for. The methods that take in a change return those that it may concern."""

    def __init__(
        self,
        scheduler_names: frozenset[str],
        kinds: Iterable[OwnerKind] = WATCHED_OWNERS,
        shard_label: str = SHARD_LABEL,
    ) -> None:
        self._shard_label = shard_label
        self._kinds = {(one.group, one.kind): one for one in kinds}
        self._scheduler_names = scheduler_names
        self._pods: dict[ObjectKey, Pod] = {}
        self._owners = OwnerIndex(pods=self._pods)
        self._groups_of: dict[ObjectKey, list[JobKey]] = {}
        """A further replica of a DisaggregatedSet also calls for the gang of the first ones, which it may join."""
        self._wanted: dict[JobKey, _Wanted] = {}
        self._relayed: dict[JobKey, OwnerReference] = {}
        self._workloads: dict[WorkloadKey, CustomWorkload] = {}
        self._dependents: dict[WorkloadKey, set[JobKey]] = {}
        """The groups that were derived from each workload, or found it missing."""
        self._sources: dict[JobKey, list[WorkloadKey]] = {}
        self._unreadable: dict[WorkloadKey, str] = {}
        self._generations: dict[WorkloadKey, int] = {}
        self._stored: dict[JobKey, OwnerReference] = {}
        """The groups of custom workloads that exist, with or without pods."""
        self._managed: set[JobKey] = set()
        self._workers: dict[JobKey, int] = {}
        """The minimum of the subgroup of workers, in the groups that exist and have one."""
        self._leftovers = LeftoverNames(self._managed, self._owners)
        self._first_gangs, self._hashed = FirstGangs(), HashedGroups()

    @property
    def groups(self) -> list[JobKey]:
        """All groups that are wanted."""
        return sorted({*self._wanted, *self._relayed})

    def apply(self, value: KubernetesObject) -> set[JobKey]:
        """Take in an object; all but pods, their owners and namespaces are ignored."""
        if isinstance(value, Pod):
            if LWS_GROUP in value.metadata.labels:
                self._hashed.set_pod(value.key, value)
            if value.spec.scheduler_name in self._scheduler_names:
                self._pods[value.key] = value
                return self._regroup([value.key])
        elif isinstance(value, OwnerObject):
            replicas = value.spec.replicas if isinstance(value, Deployment) else None
            return self._regroup(self._owners.set_owner(type(value), key_of(value), value.metadata, replicas))
        elif isinstance(value, Namespace):
            return self._set_namespace(value.name, value.queue)
        return set()

    def remove(self, value: KubernetesObject) -> set[JobKey]:
        """Forget an object."""
        if isinstance(value, OwnerObject):
            return self._regroup(self._owners.set_owner(type(value), key_of(value), None))
        if isinstance(value, Namespace):
            return self._set_namespace(value.name, "")
        if isinstance(value, Pod):
            self._pods.pop(value.key, None)
            self._owners.remove_pod(value.key)
            self._leftovers.remove_pod(value.key)
            left = self._leave(value.key)
            return left | self._hashed.set_pod(value.key, None) if self._hashed.gang_of else left
        return set()

    def set_workload(self, name: WorkloadKey, raw: Mapping[str, object] | None) -> set[JobKey]:
        """Take in a custom workload as JSON, or with None forget it. Raises `InvalidObjectError` for bad metadata."""
        before, problem = self._workloads.pop(name, None), self._unreadable.pop(name, None)
        self._generations.pop(name, None)
        after = None if raw is None else self._read(name, raw)
        if before == after and problem == self._unreadable.get(name):
            return set()
        namespace = name.key.namespace
        touched = set(self._dependents.get(name, ()))
        if name.kind is LEADER_WORKER_SET:
            touched |= self._first_gangs.set_workload(name.key, after)
        if name.kind.is_relayed:
            if before is not None:
                self._relayed.pop(relay_key(namespace, before.reference), None)
            if after is not None and not after.metadata.is_deleting:
                self._relayed[relay_key(namespace, after.reference)] = after.reference
            touched |= {relay_key(namespace, one.reference) for one in (before, after) if one is not None}
        for key in touched:
            self._link(key)
        return touched

    def set_stored(self, key: JobKey, group: PodGroup | None) -> None:
        """Note that a PodGroup exists, or with None that it is gone."""
        owners = group.metadata.owner_references[:1] if group and group.is_managed else ()
        owner = next((one for one in owners if owner_kind(one).grouped_by is GroupedBy.SPEC), None)
        parts = group.spec.sub_groups if group and not owner else ()
        exchange(self._workers, key, next((one.min_member or 0 for one in parts if one.name == MODEL_WORKER), None))
        if exchange(self._stored, key, owner) != owner:
            self._hashed.set_stored(key, exists=owner is not None)
            self._link(key)
        if bool(group and group.is_managed) != (key in self._managed):
            self._managed ^= {key}
            self._regroup(sorted(self._leftovers.pods_of(key)))

    @property
    def stored_groups(self) -> list[JobKey]:
        """The groups of custom workloads that exist."""
        return sorted(self._stored)

    def is_spent(self, key: JobKey) -> bool:
        """Whether a stored group will get no pods again, provided that all LeaderWorkerSets are known."""
        if key in self._wanted or key not in self._stored:
            return False
        is_first = owner_kind(self._stored[key]) is DISAGGREGATED_SET
        return not self._first_gangs.roles(key) if is_first else self._hashed.is_spent(key)

    def members(self, key: JobKey) -> Collection[Pod]:
        """Return the pods of a group that are neither finished nor terminating."""
        return self._wanted[key].pods.values() if key in self._wanted else ()

    def source(self, key: JobKey) -> tuple[WorkloadKey, int] | None:
        """Return the workload whose spec describes a group, with the generation that is known of it."""
        name = next(self._lineage(key), None)
        # The spec of a DisaggregatedSet does not describe its earlier revisions.
        is_by_spec = name is not None and name.kind.grouped_by is GroupedBy.SPEC and name.kind is not DISAGGREGATED_SET
        is_described = is_by_spec and name in self._generations
        return (name, self._generations[name]) if name is not None and is_described else None

    def description_without_pods(self, key: JobKey) -> str | None:
        """Return the annotation for a stored group whose pods are gone; None if there is nothing to say."""
        owner, chain = self._stored.get(key), self._chain(key)
        if owner is None or not chain or owner.uid not in {"", chain[0].metadata.uid} or self._first_gangs.roles(key):
            return None
        try:
            description = self._shape(key, owner, chain, _terms_of(chain)).description
            return _text_of(replace(description, is_stopped=True) if chain[0].metadata.is_deleting else description)
        except UngroupableError:
            return None

    def in_shard(self, group: PodGroup) -> PodGroup:
        """Return the group with the shard label of its custom workloads, which the scheduler does not watch."""
        labels = {name: value for name, value in group.metadata.labels.items() if name != self._shard_label}
        return replace(group, metadata=replace(group.metadata, labels=labels | self._shard_labels(JobKey(*group.key))))

    def ignored_topology(self, group: PodGroup) -> list[str]:
        """Return the annotations of its pods that require a level which the group does not have, with their values."""
        asking: dict[object, tuple[Membership, Pod]] = {}
        for pod in self.members(JobKey(*group.key)):
            if (levels := required_levels(pod)) and (member := gang_by_owners(pod, self._owners.lineage(pod))):
                asking.setdefault((member.place.part, levels), (member, pod))
        if not asking:
            return []
        job = job_of_group(group)
        found = (ignored_levels(job, job.leaf_at(one.subgroup, one.replica, ""), pod) for one, pod in asking.values())
        return sorted({f"{key}: {level[:100]}" for some in found for key, level in some})

    def kind_of(self, owner: OwnerReference) -> OwnerKind | None:
        """Return the kind of an owner if it is a watched one."""
        return self._kinds.get(group_and_kind(owner))

    def workloads(self, kind: OwnerKind) -> list[WorkloadKey]:
        """Return the known workloads of a kind."""
        return [name for name in self._workloads if name.kind is kind]

    def unseen(self, key: JobKey) -> WorkloadKey | None:
        """Return a workload that the group depends on and that is not known."""
        return next((name for name in self._lineage(key) if name not in self._workloads), None)

    def group(self, key: JobKey) -> PodGroup | Ungroupable | None:
        """Return the PodGroup as it should be; None if it is not wanted, or its workload is not known."""
        if key in self._relayed:
            labels = MANAGED_BY | _terms_of(self._chain(key)).relayed_labels | self._shard_labels(key)
            meta = ObjectMeta(name=key.name, namespace=key.namespace, owner_references=(self._relayed[key],))
            return PodGroup(
                replace(meta, labels=labels, annotations=_times_of(self._chain(key)).relayed | self._route(key))
            )
        try:
            return self._of_pods(key, self._wanted[key]) if key in self._wanted else None
        except UngroupableError as error:
            return Ungroupable(self._wanted[key].owner, str(error))

    def _route(self, key: JobKey) -> dict[str, str]:
        """Return the relay's annotation for the main revision. A service without our pods needs no relay for it."""
        chain = self._chain(key) if self._owners.has_pods_below(key.namespace, self._relayed[key]) else ()
        return {MAIN_REVISION_ANNOTATION: main} if chain and (main := main_revision(chain[0])) else {}

    def _set_namespace(self, name: str, queue: str) -> set[JobKey]:
        pods = self._owners.pods_in(name) if self._owners.set_namespace_queue(name, queue) else ()
        return {group for pod in pods for group in self._groups_of.get(pod, ())}

    def _read(self, name: WorkloadKey, raw: Mapping[str, object]) -> CustomWorkload:
        bare = {**raw, "spec": {}, "status": {}}
        spec, status = (
            _fields(raw.get("spec"), name.kind.spec_fields),
            _fields(raw.get("status"), name.kind.status_fields),
        )
        partial = {**raw, "spec": spec, "status": status}
        try:
            value = read_as(CustomWorkload, raw if name.kind.grouped_by is GroupedBy.SPEC else partial)
        except InvalidObjectError as error:
            value = read_as(CustomWorkload, bare)
            self._unreadable[name] = f"{error.path}: {error.problem}"
        generation = self._generations[name] = value.metadata.generation
        # So a change of what is not read is no change. Families ask only whether there was an edit.
        metadata = replace(value.metadata, resource_version="", generation=min(generation, _EDITED))
        self._workloads[name] = replace(value, metadata=metadata)
        return self._workloads[name]

    def _regroup(self, pods: list[ObjectKey]) -> set[JobKey]:
        touched: set[JobKey] = set()
        for key in pods:
            pod = self._pods[key]
            lineage = self._owners.apply_pod(pod)
            named = membership_of(pod, lineage, Grouping.SNAPSHOT)
            self._leftovers.set_pod(pod, lineage, named)
            membership = self._leftovers.resolved(pod, lineage, named, Grouping.SNAPSHOT)
            touched |= self._leave(key) | self._routing(key.namespace, lineage.top)
            is_alive = not pod.is_finished and not pod.metadata.is_deleting
            is_guest = is_unqueued_guest(pod, lineage.terms.queue)
            if is_alive and not is_guest and membership is not None and membership.source is GroupSource.OWNER:
                owner = membership.owner
                top = owner if owner_kind(owner).grouped_by is GroupedBy.SPEC else lineage.top
                touched.add(self._join(pod, membership.job, owner, top))
                if lineage.kind is LEADER_WORKER_SET and (role := role_place(pod.metadata)) and not role.is_first:
                    first = group_key(key.namespace, role.owner, role.place.gang)
                    touched.add(self._join(pod, first, role.owner, role.owner))
        return touched

    def _join(self, pod: Pod, group: JobKey, owner: OwnerReference, top: OwnerReference | None) -> JobKey:
        self._groups_of.setdefault(key := pod.key, []).append(group)
        known = self._wanted.get(group)
        self._wanted[group] = _Wanted(owner, top, known.pods if known else {})
        self._wanted[group].pods[key] = pod
        self._link(group)
        return group

    def _routing(self, namespace: str, top: OwnerReference | None) -> set[JobKey]:
        """Return the relay that names the main revision for the pods of this owner, if it has one."""
        if top is None or not (kind := owner_kind(top)).routes_traffic:
            return set()
        known = self._workloads.get(WorkloadKey(kind, ObjectKey(namespace, top.name)))
        return {relay_key(namespace, known.reference)} if known else set()

    def _leave(self, pod: ObjectKey) -> set[JobKey]:
        keys = self._groups_of.pop(pod, ())
        for key in keys:
            del self._wanted[key].pods[pod]
            if not self._wanted[key].pods:
                del self._wanted[key]
                self._link(key)
        return set(keys)

    def _link(self, key: JobKey) -> None:
        for name in self._sources.pop(key, ()):
            move_member(self._dependents, key, name, None)
        for name in dict.fromkeys(self._lineage(key)):
            self._sources.setdefault(key, []).append(name)
            self._dependents.setdefault(name, set()).add(key)

    def _lineage(self, key: JobKey) -> Iterator[WorkloadKey]:
        """Yield the group's custom workload and those above it; the last one may not be known."""
        owner = self._wanted[key].top if key in self._wanted else self._relayed.get(key) or self._stored.get(key)
        for _ in range(LONGEST_LINEAGE):
            if owner is None or (kind := self.kind_of(owner)) is None:
                return
            name = WorkloadKey(kind, ObjectKey(key.namespace, owner.name))
            yield name
            owner = self._workloads[name].metadata.controller if name in self._workloads else None

    def _chain(self, key: JobKey) -> list[CustomWorkload]:
        return [self._workloads[name] for name in self._lineage(key) if name in self._workloads]

    def _shape(self, key: JobKey, owner: OwnerReference, chain: list[CustomWorkload], terms: OwnerTerms) -> GangShape:
        if problem := self._unreadable.get(next(self._lineage(key))):
            raise UngroupableError(problem)
        gang = key.name.removeprefix(group_key(key.namespace, owner).name).removeprefix("-")
        pods, parts = list(self.members(key)), self._first_gangs.revisions(key)
        shape = family_of(owner).describe(family.ShapeInput(chain[0], terms, pods, gang, chain[1:], parts))
        if terms.serves:
            return replace(shape, description=replace(shape.description, ends=terms.serves == "false"))
        return shape

    def _of_pods(self, key: JobKey, wanted: _Wanted) -> PodGroup | None:
        first = min(wanted.pods.values(), key=lambda pod: pod.rank)
        lineage, owner = self._owners.lineage(first), wanted.owner
        of_pod, default = lineage.terms.over(OwnerTerms.of(first.metadata)), lineage.default_class
        chain = self._chain(key)
        terms = _terms_of(chain)
        is_model = lineage.model is not None and owner == lineage.top
        if owner_kind(owner).grouped_by is not GroupedBy.SPEC:
            terms = lineage.terms.below(_inherited(terms)).over(of_pod)
            if (shape := self._of_model(key, first, lineage) if is_model else family.annotated_shape(terms)) is None:
                return None
        elif owner_kind(owner) is DISAGGREGATED_SET:
            if (found := self._of_first_replicas(key, owner, of_pod)) is None:
                return None
            owner, shape, terms = found
        elif not chain or owner.uid not in {"", chain[0].metadata.uid} or chain[0].metadata.is_deleting:
            return None
        else:
            terms = OwnerTerms(priority_class=chain[0].spec.priority_class_name).over(terms).over(_inherited(of_pod))
            shape = self._shape(key, owner, chain, terms)
            owner, default = chain[0].reference, default_class(chain[-1].metadata.owner_references)
        if not (terms.staleness_grace or is_model) and is_never_stale(wanted.top or owner, terms.serves):
            terms = replace(terms, staleness_grace=NEVER_STALE)
        if not (queue := terms.queue_name(reads_project=lineage.reads_project)):
            bound = (pod for pod in wanted.pods.values() if holds_group(pod, self._owners.reads_project))
            queue = unnamed_queue(min(bound, key=lambda pod: pod.rank, default=first), lineage)
        terms = replace(terms, queue=queue)
        named = class_name(first, terms, default) or first.spec.priority_class_name
        return self.in_shard(_pod_group(key, owner, shape, terms, _times_of(chain), named))

    def _of_first_replicas(
        self, key: JobKey, named: OwnerReference, of_pod: OwnerTerms
    ) -> tuple[OwnerReference, GangShape, OwnerTerms] | None:
        """Return the gang's owner, shape and terms. Its LeaderWorkerSets are enough, since they may be orphans."""
        roles = self._first_gangs.roles(key)
        chain = self._chain(key) or [CustomWorkload(named.api_version, named.kind, ObjectMeta(name=named.name))]
        if not roles or chain[0].metadata.is_deleting:
            return None
        for role in roles:
            if problem := self._unreadable.get(
                WorkloadKey(LEADER_WORKER_SET, ObjectKey(key.namespace, role.metadata.name))
            ):
                raise UngroupableError(f"{role.kind} {role.metadata.name}: {problem}")
        of_roles = reduce(OwnerTerms.over, (OwnerTerms.of(one.metadata) for one in roles))
        terms = _inherited(of_roles).below(_terms_of(chain)).over(_inherited(of_pod))
        shape = self._shape(key, named, chain, terms)
        return (roles[0].metadata.controller or roles[0].reference, shape, terms) if shape.subgroups else None

    def _of_model(self, key: JobKey, first: Pod, lineage: Lineage) -> GangShape | None:
        parts = (self._owners.lineage(pod).model for pod in self.members(key))
        had = self._workers.get(key) or sum(one is not None and one.part == MODEL_WORKER for one in parts)
        return lineage.model.shape(first.metadata, had) if lineage.model else None

    def _shard_labels(self, key: JobKey) -> dict[str, str]:
        """Return the shard label of the topmost custom workload that has one."""
        labels = (
            label for one in (*self._first_gangs.roles(key), *self._chain(key)) for label in one.metadata.labels.items()
        )
        return {name: value for name, value in labels if name == self._shard_label}


def is_empty_relay(group: PodGroup) -> bool:
    """Whether the group is the relay of an owner without terms. It is not created, but one that exists is emptied."""
    return is_relay(group.metadata) and group.metadata.labels == MANAGED_BY and not group.metadata.annotations


def updated(stored: PodGroup, wanted: PodGroup) -> PodGroup:
    """Return a stored group as the role leaves it. As in KAI, its queue and what only users set stay."""
    own = stored.spec
    spec = replace(
        wanted.spec,
        queue=own.queue,
        mark_unschedulable=own.mark_unschedulable,
        scheduling_backoff=own.scheduling_backoff,
    )
    kept = {name: text for name, text in stored.metadata.annotations.items() if name not in DERIVED_ANNOTATIONS}
    return replace(stored, metadata=replace(stored.metadata, annotations=kept | wanted.metadata.annotations), spec=spec)


def _fields(content: object, names: Iterable[str]) -> dict[str, object]:
    return {name: content[name] for name in names if content.get(name)} if isinstance(content, Mapping) else {}


def _terms_of(chain: Iterable[CustomWorkload]) -> OwnerTerms:
    return reduce(OwnerTerms.below, (OwnerTerms.of(one.metadata) for one in chain), NO_TERMS)


def _times_of(chain: Iterable[CustomWorkload]) -> TimeTerms:
    found = NO_TIMES
    for one in chain:
        policy = one.spec.run_policy
        deadline = deadline_terms(policy.active_deadline_seconds, one.status.start_time, is_suspended=policy.suspend)
        found = found.over(time_terms(one.metadata.annotations)).over(deadline)
    return found


def _inherited(terms: OwnerTerms) -> OwnerTerms:
    """Return the terms that hold for a whole workload even if only a part has them: all but those of its shape."""
    return OwnerTerms(
        queue=terms.queue,
        project=terms.project,
        priority_class=terms.priority_class,
        preemptibility=terms.preemptibility,
        preemption_delay=terms.preemption_delay,
        staleness_grace=terms.staleness_grace,
        serves=terms.serves,
    )


def _text_of(description: Description) -> str | None:
    """Return the annotation, without templates if it would be too long with them. Raises `UngroupableError`."""
    if description is NO_DESCRIPTION:
        return None
    bare = replace(description, parts=tuple(replace(one, template=None) for one in description.parts))
    for one in (description, bare):
        text = versioned(json.dumps(write_value(one), separators=(",", ":"), sort_keys=True))
        if len(text) <= LONGEST_DESCRIPTION:
            return text
    raise UngroupableError(f"the description of its {len(bare.parts)} parts does not fit into an annotation")


def _pod_group(
    key: JobKey, owner: OwnerReference, shape: GangShape, terms: OwnerTerms, times: TimeTerms, priority_class: str
) -> PodGroup:
    for text in (terms.preemption_delay, terms.staleness_grace):
        if text and duration_of(text) is None:
            raise UngroupableError(f'an annotation has "{text[:40]}" in place of a duration such as 90s')
    annotations = times.relayed | ({SEGMENTS_ANNOTATION: ",".join(map(str, shape.segments))} if shape.segments else {})
    if (description := _text_of(shape.description)) is not None:
        annotations[DESCRIPTION_ANNOTATION] = description
    if shape.description.is_spare:
        annotations[SURGE_ANNOTATION] = "true"
    if terms.priority_class in DEFAULT_CLASSES:
        annotations[NAMED_CLASS_ANNOTATION] = terms.priority_class
    metadata = ObjectMeta(
        name=key.name,
        namespace=key.namespace,
        labels=MANAGED_BY,
        annotations=annotations,
        owner_references=(OwnerReference(owner.api_version, owner.kind, owner.name, owner.uid),),
    )
    spec = replace(
        spec_of(shape, terms.constraint),
        queue=terms.queue,
        priority_class_name=priority_class,
        preemptibility=terms.preemptibility,
        preemption_delay=terms.preemption_delay,
        staleness_grace_period=terms.staleness_grace,
    )
    return PodGroup(metadata, spec)

"""Follows controller references through Kubernetes' own workload kinds, of which metadata and replicas are read.

The scheduler watches no custom kind. What it knows of such an owner comes from a relay: a PodGroup without members, on
which the role `podgroups` repeats the owner's labels.
"""

from collections.abc import Callable, Collection, Iterable
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from dra_scheduling.basics.mappings import discard_member, exchange, move_member, remove_member
from dra_scheduling.jobs.families.built_in import DEPLOYMENT
from dra_scheduling.jobs.families.family import TRAIN, GroupedBy, OwnerKind
from dra_scheduling.jobs.families.kserve import (
    MODEL_GENERATION,
    MODEL_HEAD,
    MODEL_WORKER,
    MultiNodeModel,
    worker_deployment,
)
from dra_scheduling.jobs.families.leader_worker_set import LWS_NAME
from dra_scheduling.jobs.families.serving import MAIN_REVISION_ANNOTATION
from dra_scheduling.jobs.owners.job_labels import NO_TERMS, OwnerTerms
from dra_scheduling.jobs.owners.owner_kinds import (
    FAMILIES,
    UNKNOWN_OWNER,
    default_class,
    group_and_kind,
    owner_kind,
    parent_of,
)
from dra_scheduling.jobs.run_time_annotations import NO_TIMES, TimeTerms, time_terms
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import OwnerObject

LONGEST_LINEAGE = 8
"""Owner references can form a cycle."""
AWAITED = frozenset({("batch", "Job"), ("apps", "StatefulSet"), ("apps", "ReplicaSet")})
"""The kinds that create pods, and whose metadata can make a gang of them."""
_ABOVE_AWAITED = frozenset({("apps", "Deployment"), ("batch", "CronJob")})


class OwnerKey(NamedTuple):
    """Identifies an owner."""

    group: str
    kind: str
    namespace: str
    name: str


class Lineage(msgspec.Struct, frozen=True, kw_only=True):
    """What the owners of a pod, and its namespace, say about it.

    `subject` is the owner that decides about the group, and `kind` its entry. `unseen` is an owner that could make the
    pod part of a gang and that is not known. `top` is the last owner that the references lead to. `created` is
    the creation time of the topmost owner whose metadata is known.
    """

    subject: OwnerReference | None = None
    kind: OwnerKind = UNKNOWN_OWNER
    terms: OwnerTerms = NO_TERMS
    default_class: str = TRAIN
    unseen: OwnerReference | None = None
    top: OwnerReference | None = None
    created: str = ""
    is_top_unseen: bool = False
    """Whether `top` is a Deployment or CronJob that is not known, and might name a queue."""
    namespace_queue: str = ""
    reads_project: bool = True
    """Whether the label `project` names a queue. It is too common to overrule that of a namespace."""
    model: MultiNodeModel | None = None
    main_revision: str = ""
    """Of a `top` that `routes_traffic`."""
    helper_of: str = ""
    """The name of a `top` that `serves_running_job`."""

    def queue_named(self, pod: ObjectMeta) -> str:
        """Return the queue that a pod or its owners name, empty if none does."""
        return self.terms.over(OwnerTerms.of(pod)).queue_name(reads_project=self.reads_project)


NO_LINEAGE = Lineage()


class _Owner(NamedTuple):
    uid: str
    parent: OwnerReference | None
    terms: OwnerTerms
    times: TimeTerms
    replicas: int | None = None
    created: str = ""
    generation: str = ""
    """Of the InferenceService that a Deployment was last updated for."""
    main_revision: str = ""
    is_of_gang: bool = False
    """Whether its labels show that a workload with gangs is above it."""


class _Family(msgspec.Struct):
    """The pods of one controller, their lineage, and the owners that it was read from."""

    namespace: str
    controller: OwnerReference
    pods: dict[ObjectKey, None] = {}
    """A set of a few would take twice the memory."""
    lineage: Lineage = NO_LINEAGE
    read: tuple[OwnerKey, ...] = ()
    times: TimeTerms = NO_TIMES


class OwnerIndex:
    """Owners, and the pods below each. Objects may arrive in any order."""

    def __init__(
        self,
        on_edit: Callable[[Iterable[ObjectKey], Lineage], object] = lambda _pods, _before: None,
        on_times: Callable[[Iterable[ObjectKey]], object] = lambda _pods: None,
        pods: Collection[ObjectKey] = (),
    ) -> None:
        """`on_edit` gets the pods whose lineage an edit or a deletion has changed, and the lineage before.

        `on_times` gets the pods whose `times` have changed. `pods` is a live view of those that have been applied.
        """
        self._on_edit, self._on_times, self._pods = on_edit, on_times, pods
        self._owners: dict[OwnerKey, _Owner] = {}
        self.scalings = 0
        """How often the replicas of an owner have changed."""
        self.revision = 0
        """While this stays the same, so does the lineage of every pod."""
        self._relays: dict[OwnerKey, dict[str, _Owner]] = {}
        """By UID, since the relay of a deleted owner may outlive the arrival of its namesake's."""
        self._relayed: dict[ObjectKey, tuple[OwnerKey, str]] = {}
        self._families: dict[tuple[str, OwnerReference], _Family] = {}
        self._family_of: dict[ObjectKey, _Family] = {}
        self._readers: dict[OwnerKey, set[OwnerReference]] = {}
        self._of_namespaces: dict[str, Lineage] = {}
        """For each namespace that has a queue, the lineage of its pods without an owner."""
        self.project_wins = False
        """Whether `project` overrules the queue of a namespace, as in old recordings. Set it before any of these."""
        self._by_namespace: dict[str, set[ObjectKey]] | None = None
        """The pods. It is built when first asked for, so only where a namespace has a queue."""

    def lineage(self, pod: Pod) -> Lineage:
        """Return the lineage of a pod, which need not have been applied."""
        controller = pod.metadata.controller
        if controller is None:
            return self._of_namespaces.get(pod.metadata.namespace, NO_LINEAGE)
        family = self._families.get((pod.metadata.namespace, controller))
        return self._walk(pod.metadata.namespace, controller)[0] if family is None else family.lineage

    def times(self, pod: Pod) -> TimeTerms:
        """Return what the owners of a pod say about its run. The lowest owner's estimate wins."""
        if (family := self._family_of.get(pod.key)) is not None:
            return family.times
        controller = pod.metadata.controller
        return NO_TIMES if controller is None else self._walk(pod.metadata.namespace, controller)[2]

    def former_lineage(self, pod: Pod) -> Lineage:
        """Return the lineage of a pod whose controller may have been deleted."""
        lineage = self.lineage(pod)
        above = filter(None, (family.above_controller(pod.metadata) for family in FAMILIES))
        owner = None if lineage.unseen is None else next(above, None)
        return lineage if owner is None else self._walk(pod.metadata.namespace, owner)[0]

    def apply_pod(self, pod: Pod) -> Lineage:
        """Note the pod's controller, and return its lineage."""
        key, controller = pod.key, pod.metadata.controller
        family = self._family_of.get(key)
        if family is not None:
            if family.controller == controller:
                return family.lineage
            self.remove_pod(key)
        if self._by_namespace is not None:
            self._by_namespace.setdefault(key.namespace, set()).add(key)
        if controller is None:
            return self._of_namespaces.get(key.namespace, NO_LINEAGE)
        family = self._families.get((key.namespace, controller))
        if family is None:
            family = self._families[key.namespace, controller] = _Family(key.namespace, controller)
            self._trace(family)
        family.pods[key] = None
        self._family_of[key] = family
        return family.lineage

    def remove_pod(self, key: ObjectKey) -> None:
        """Forget a pod."""
        if self._by_namespace and key.namespace in self._by_namespace:
            discard_member(self._by_namespace, key.namespace, key)
        family = self._family_of.pop(key, None)
        if family is not None:
            del family.pods[key]
            if not family.pods:
                self._unlink(family)
                del self._families[key.namespace, family.controller]

    def pods_below(self, kind: type[OwnerObject], key: ObjectKey) -> list[ObjectKey]:
        """Return the pods whose lineage depends on this owner."""
        controllers = self._readers.get(OwnerKey(KIND_OF[kind].group, KIND_OF[kind].name, *key), ())
        return [pod for one in controllers for pod in self._families[key.namespace, one].pods]

    def same_controller(self, pod: ObjectKey) -> Collection[ObjectKey]:
        """Return the pods of the pod's controller, itself included; none if it has no controller."""
        return family.pods.keys() if (family := self._family_of.get(pod)) else ()

    def has_more_pods_than(self, kind: type[OwnerObject], key: ObjectKey, most: int) -> bool:
        """Whether the owner has more `pods_below` it. They are not read."""
        controllers = self._readers.get(OwnerKey(KIND_OF[kind].group, KIND_OF[kind].name, *key), ())
        return sum(len(self._families[key.namespace, one].pods) for one in controllers) > most

    def has_pods_below(self, namespace: str, owner: OwnerReference) -> bool:
        """Whether any pod's lineage depends on the owner."""
        return OwnerKey(*group_and_kind(owner), namespace, owner.name) in self._readers

    def pods_in(self, namespace: str) -> Collection[ObjectKey]:
        """Return the pods of a namespace, in no order."""
        if self._by_namespace is None:
            self._by_namespace = {}
            for key in (*self._pods, *self._family_of):
                self._by_namespace.setdefault(key.namespace, set()).add(key)
        return self._by_namespace.get(namespace, ())

    def wanted_pods(self, pod: Pod) -> tuple[OwnerKey, int] | None:
        """Return the pod's topmost owner and its replicas, if it has any. A lower one shrinks in a rolling update."""
        top = self.lineage(pod).top
        if top is None:
            return None
        key = OwnerKey(*group_and_kind(top), pod.metadata.namespace, top.name)
        owner = self._owners.get(key)
        return None if owner is None or owner.replicas is None else (key, owner.replicas)

    def set_owner(
        self,
        kind: type[OwnerObject],
        key: ObjectKey,
        meta: ObjectMeta | None,
        replicas: int | None = None,
        deadline: TimeTerms = NO_TIMES,
    ) -> list[ObjectKey]:
        """Take over an owner's metadata, or with None forget it; return the pods whose lineage has changed."""
        name = OwnerKey(KIND_OF[kind].group, KIND_OF[kind].name, *key)
        was_known = name in self._owners
        self.scalings += replicas != (self._owners[name].replicas if was_known else None)
        if meta is None:
            self._owners.pop(name, None)
        else:
            times = time_terms(meta.annotations).over(deadline)
            terms, created = OwnerTerms.of(meta), meta.creation_timestamp
            generation = meta.labels.get(MODEL_GENERATION, "")
            self._owners[name] = _Owner(
                meta.uid,
                parent_of(meta),
                terms,
                times,
                replicas,
                created,
                generation,
                is_of_gang=LWS_NAME in meta.labels,
            )
        return self._retrace(name, was_known=was_known)

    def namespace_queue(self, namespace: str) -> str:
        """Return the queue of a namespace, empty if it has none."""
        return self._of_namespaces.get(namespace, NO_LINEAGE).namespace_queue

    def reads_project(self, namespace: str) -> bool:
        """Whether the label `project` names a queue in this namespace."""
        return self.project_wins or namespace not in self._of_namespaces

    def set_namespace_queue(self, namespace: str, queue: str) -> bool:
        """Take over the queue of a namespace; return whether that changes the lineage of its pods."""
        if queue == self.namespace_queue(namespace):
            return False
        reads = self.project_wins or not queue
        exchange(self._of_namespaces, namespace, Lineage(namespace_queue=queue, reads_project=reads) if queue else None)
        for family in filter(None, map(self._family_of.get, self.pods_in(namespace))):
            if family.lineage.namespace_queue != queue:
                family.lineage = replace(family.lineage, namespace_queue=queue, reads_project=reads)
        self.revision += 1
        return True

    def set_relay(self, key: ObjectKey, meta: ObjectMeta | None) -> list[ObjectKey]:
        """Take over the metadata of a relay, or with None forget it; return the pods whose lineage has changed."""
        names, was_known = set(), key in self._relayed
        if was_known:
            name, uid = self._relayed.pop(key)
            names.add(name)
            remove_member(self._relays, name, uid)
        if meta is not None:
            owner = meta.owner_references[0]
            name = OwnerKey(*group_and_kind(owner), key.namespace, owner.name)
            names.add(name)
            self._relayed[key] = name, owner.uid
            main = meta.annotations.get(MAIN_REVISION_ANNOTATION, "")
            relay = _Owner(owner.uid, None, OwnerTerms.of(meta), time_terms(meta.annotations), main_revision=main)
            self._relays.setdefault(name, {})[owner.uid] = relay
        return [pod for one in sorted(names) for pod in self._retrace(one, was_known=was_known)]

    def _retrace(self, name: OwnerKey, *, was_known: bool) -> list[ObjectKey]:
        changed: list[ObjectKey] = []
        self.revision += 1
        for controller in tuple(self._readers.get(name, ())):
            family = self._families[name.namespace, controller]
            before, times = family.lineage, family.times
            self._trace(family)
            # The watchers may have asked for its lineage when an earlier family changed.
            self.revision += 1
            if family.times != times:
                self._on_times(family.pods)
            if family.lineage != before:
                changed += family.pods
                # An owner that is seen late only completes the picture.
                if was_known:
                    self._on_edit(family.pods, before)
        return sorted(changed)

    def _trace(self, family: _Family) -> None:
        self._unlink(family)
        family.lineage, family.read, family.times = self._walk(family.namespace, family.controller)
        for key in family.read:
            self._readers.setdefault(key, set()).add(family.controller)

    def _unlink(self, family: _Family) -> None:
        for key in family.read:
            move_member(self._readers, family.controller, key, None)

    def _walk(self, namespace: str, controller: OwnerReference) -> tuple[Lineage, tuple[OwnerKey, ...], TimeTerms]:
        chain: dict[OwnerKey, OwnerReference] = {}
        terms, times, unseen, reference, created = NO_TERMS, NO_TIMES, None, controller, ""
        is_top_unseen, main, is_of_gang = False, "", False
        for _ in range(LONGEST_LINEAGE):
            key = OwnerKey(*group_and_kind(reference), namespace, reference.name)
            chain[key] = reference
            relays = self._relays.get(key, {})
            owner = self._owners.get(key) or relays.get(reference.uid or min(relays, default=""))
            if owner is None or (reference.uid and owner.uid and reference.uid != owner.uid):
                is_top_unseen = key[:2] in _ABOVE_AWAITED
                unseen = reference if key[:2] in AWAITED or (is_top_unseen and is_of_gang) else None
                break
            terms, times = terms.below(owner.terms), times.over(owner.times)
            created, main, is_of_gang = owner.created or created, owner.main_revision, owner.is_of_gang
            if owner.parent is None:
                break
            reference = owner.parent
        owners = tuple(chain.values())
        subject = _subject(owners)
        kind, model = owner_kind(subject), None
        if workers := worker_deployment(subject, owners[-1]):
            chain[key := OwnerKey(DEPLOYMENT.group, DEPLOYMENT.kind, namespace, workers)] = subject
            model = _model(MODEL_WORKER if subject.name == workers else MODEL_HEAD, self._owners.get(key))
        of_namespace = self._of_namespaces.get(namespace, NO_LINEAGE)
        lineage = Lineage(
            subject=subject,
            kind=kind,
            terms=terms,
            default_class=default_class((subject,) if kind.grouped_by is GroupedBy.SPEC else owners),
            unseen=unseen,
            top=owners[-1],
            created=created,
            is_top_unseen=is_top_unseen,
            namespace_queue=of_namespace.namespace_queue,
            reads_project=of_namespace.reads_project,
            model=model,
            main_revision=main,
            helper_of=reference.name if owner_kind(reference).serves_running_job else "",
        )
        return lineage, tuple(chain), times


def _model(part: str, workers: _Owner | None) -> MultiNodeModel:
    if workers is None:
        return MultiNodeModel(part)
    return MultiNodeModel(part, 1 if workers.replicas is None else workers.replicas, workers.generation)


def _subject(owners: tuple[OwnerReference, ...]) -> OwnerReference:
    if not owners[1:] or owner_kind(owners[-1]).grouped_by is GroupedBy.SPEC:
        return owners[-1]
    return next((one for one in owners if owner_kind(one) is DEPLOYMENT), owners[0])

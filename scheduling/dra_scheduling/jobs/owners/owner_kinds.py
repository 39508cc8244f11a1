"""The table of owner kinds, and the family that knows each."""

from collections.abc import Iterable, Mapping
from functools import lru_cache

from dra_scheduling.jobs.families.argo import Argo
from dra_scheduling.jobs.families.built_in import BuiltIn
from dra_scheduling.jobs.families.disaggregated_set import DisaggregatedSets
from dra_scheduling.jobs.families.family import TRAIN, Lifetime, OwnerKind, RolePlace, WorkloadFamily
from dra_scheduling.jobs.families.grove import Grove
from dra_scheduling.jobs.families.jobset import JobSets
from dra_scheduling.jobs.families.kubeflow import NOTEBOOK, NOTEBOOK_LABEL, Kubeflow
from dra_scheduling.jobs.families.leader_worker_set import LeaderWorkerSets
from dra_scheduling.jobs.families.ray import Ray
from dra_scheduling.jobs.families.serving import JUPYTER_MARKS, Serving
from dra_scheduling.jobs.families.spark import Spark
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.expiry import expiring
from dra_scheduling.model.pods import Pod

FAMILIES = (
    BuiltIn(),
    JobSets(),
    LeaderWorkerSets(),
    Ray(),
    Kubeflow(),
    Spark(),
    Argo(),
    Serving(),
    Grove(),
    DisaggregatedSets(),
)
OWNER_KINDS = tuple(kind for family in FAMILIES for kind in family.kinds)
UNKNOWN_OWNER = OwnerKind("", "", has_relatives=True)
WATCHED_OWNERS = tuple(one for one in OWNER_KINDS if one.plural)
FURTHER_KIND = r"^[A-Za-z0-9]+=[a-z0-9-]+(\.[a-z0-9-]+)+/[a-z0-9]+/[a-z0-9-]+$"
"""Kind=group/version/plural, of a custom kind."""
_BY_NAME: Mapping[tuple[str, str], OwnerKind] = {(one.group, one.kind): one for one in OWNER_KINDS}
_FAMILY_OF: Mapping[tuple[str, str], WorkloadFamily] = {
    (one.group, one.kind): all_ for all_ in FAMILIES for one in all_.kinds
}
_UNKNOWN_FAMILY = WorkloadFamily()
_LABELLED = tuple((one.label, one) for one in FAMILIES if one.label)
_VITAL = tuple(entry for one in FAMILIES for entry in one.vital.items())
_VITAL_LABELS = frozenset(label for label, _ in _VITAL)
_APPLICATION_LABELS = tuple(one.application_label for one in FAMILIES if one.application_label)
_LIFETIMES = dict.fromkeys(_BY_NAME, Lifetime.JOB) | dict(entry for one in FAMILIES for entry in one.lifetimes.items())
_SERVICE_MARKS = tuple(entry for one in FAMILIES for entry in one.service_marks.items())
_REPLICA_LABELS = tuple(one.replica_labels for one in FAMILIES if all(one.replica_labels))
_CLEANUP_MARKS = tuple(entry for one in FAMILIES for entry in one.cleanup_marks.items())
Application = tuple[str, str, str]
"""A namespace, a family's `application_label`, and its value."""


def group_and_kind(owner: OwnerReference) -> tuple[str, str]:
    """Return what identifies the kind of an owner in all of its versions."""
    return _group_of(owner.api_version), owner.kind


@expiring
@lru_cache(256)
def _group_of(api_version: str) -> str:
    return api_version.rpartition("/")[0]


def owner_kind(owner: OwnerReference) -> OwnerKind:
    """Return the entry for an owner, `UNKNOWN_OWNER` if there is none."""
    return _kind_named(owner.api_version, owner.kind)


@expiring
@lru_cache(256)
def _kind_named(api_version: str, kind: str) -> OwnerKind:
    return _BY_NAME.get((_group_of(api_version), kind), UNKNOWN_OWNER)


def family_of(owner: OwnerReference) -> WorkloadFamily:
    """Return the family of an owner; for an unknown kind, one that knows nothing."""
    return _FAMILY_OF.get(group_and_kind(owner), _UNKNOWN_FAMILY)


def labelled_family(meta: ObjectMeta) -> WorkloadFamily | None:
    """Return the family that a pod belongs to by a label, whoever owns it."""
    for label, family in _LABELLED:
        if label in meta.labels:
            return family
    return None


def role_place(meta: ObjectMeta) -> RolePlace | None:
    """Return what a pod has to do with the first replicas of a service of several roles; None for most pods."""
    return family.role_place(meta) if (family := labelled_family(meta)) else None


def rollout_kind(meta: ObjectMeta, kind: OwnerKind) -> OwnerKind:
    """Return the kind whose rules the rollout of a pod follows, given the kind that groups it."""
    family = labelled_family(meta) or _FAMILY_OF.get((kind.group, kind.kind), _UNKNOWN_FAMILY)
    return family.rolled_out_as(meta) or kind


def is_vital(pod: Pod) -> bool:
    """Whether the pod's workload cannot lose it: a driver, a head or a launcher."""
    labels = pod.metadata.labels
    return not _VITAL_LABELS.isdisjoint(labels) and any(labels.get(label) in values for label, values in _VITAL)


def is_cleanup(meta: ObjectMeta) -> bool:
    """Whether the pod cleans up after a workload that has ended."""
    return any(meta.labels.get(label) == value for label, value in _CLEANUP_MARKS)


def application_of(meta: ObjectMeta) -> Application | None:
    """Return what a driver or head has in common with the pods that it asks for; None for any other pod."""
    for label in _APPLICATION_LABELS:
        if label in meta.labels:
            return meta.namespace, label, meta.labels[label]
    return None


def replica_labels(meta: ObjectMeta) -> tuple[str, str] | None:
    """Return the keys of the labels that name the pod's service and its replica of several pods, if it has such."""
    return next((keys for keys in _REPLICA_LABELS if all(key in meta.labels for key in keys)), None)


def lifetime_by_kind(meta: ObjectMeta, top: OwnerReference | None) -> Lifetime | None:
    """Return the lifetime of a pod by its topmost owner, else by its controller, else by its labels."""
    for owner in filter(None, (top, meta.controller)):
        if found := _LIFETIMES.get(group_and_kind(owner)):
            return found
    if not meta.labels:
        return None
    if not meta.labels.items().isdisjoint(_SERVICE_MARKS):
        return Lifetime.SERVICE
    return Lifetime.JOB if application_of(meta) else None


def is_notebook(meta: ObjectMeta, top: OwnerReference | None) -> bool:
    """Whether a pod is a notebook of Kubeflow or a server of JupyterHub."""
    is_kubeflows = NOTEBOOK_LABEL in meta.labels or (top is not None and top.kind == NOTEBOOK)
    return is_kubeflows or any(meta.labels.get(label) == value for label, value in JUPYTER_MARKS.items())


def is_never_stale(owner: OwnerReference, serves: str) -> bool:
    """Whether an owner's gang may stay below its minimum by default. `serves` is the value of that label."""
    is_service = serves == "true" if serves else _LIFETIMES.get(group_and_kind(owner)) is Lifetime.SERVICE
    return owner_kind(owner).ends_broken_gangs or (is_service and family_of(owner).works_below_minimum)


def parent_of(meta: ObjectMeta) -> OwnerReference | None:
    """Return the owner that is next in the lineage of an object."""
    owner = meta.controller
    if owner is None:
        return None
    return next(filter(None, (family.parent(meta) for family in FAMILIES)), owner)


def watched_owners(further: Iterable[str]) -> tuple[OwnerKind, ...]:
    """Return the kinds that the role `podgroups` watches; each of the `further` ones matches `FURTHER_KIND`."""
    found = {(one.group, one.kind): one for one in WATCHED_OWNERS}
    for text in sorted(further):
        kind, group, version, plural = text.replace("=", "/").split("/")
        found.setdefault((group, kind), OwnerKind(group, kind, plural=plural, versions=(version,), is_relayed=True))
    return tuple(found.values())


def default_class(owners: tuple[OwnerReference, ...]) -> str:
    """Return the PriorityClass of pods with these owners, for the case that they name none and it exists."""
    for one in owners:
        if (name := owner_kind(one).priority_class) != TRAIN:
            return name
    return TRAIN

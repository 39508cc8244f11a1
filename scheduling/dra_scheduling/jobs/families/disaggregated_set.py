"""DisaggregatedSet. It has a LeaderWorkerSet for each role, such as prefill and decode, in each slice and revision.

Nothing serves until each role has a replica, so the first replicas of a slice and revision are one gang. Each further
replica is the gang that any LeaderWorkerSet makes, and starts after them.
"""

from collections.abc import Iterator

from msgspec.structs import replace

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.jobs.families import family
from dra_scheduling.jobs.families.family import GangShape, GroupedBy, MemberPlace, OwnerKind, RolePlace, subgroup_name
from dra_scheduling.jobs.families.leader_worker_set import (
    LWS_GROUP,
    LWS_NAME,
    LWS_WORKER,
    WORKERS,
    LeaderWorkerSets,
    hashed_gang,
)
from dra_scheduling.jobs.owners.job_labels import NO_TERMS, OwnerTerms
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION, SubGroup, TopologyConstraint
from dra_scheduling.model.metadata.workload_descriptions import DescribedPart, DescribedRole, Description
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workload_specs import CustomWorkload, LeaderWorkerTemplate, MemberTemplate

DISAGGREGATED_SET = OwnerKind(
    "disaggregatedset.x-k8s.io", "DisaggregatedSet", GroupedBy.SPEC, "disaggregatedsets", ends_broken_gangs=True
)
SET_LABELS = SET_NAME, SET_SLICE, SET_REVISION, SET_ROLE = tuple(
    f"{DISAGGREGATED_SET.group}/{name}" for name in ("name", "slice", "revision", "role")
)
INITIAL_REPLICAS = "disaggregatedset.x-k8s.io/initial-replicas"
_IN_ROLE = "--"
"""Stands between a role and its own subgroups. No `subgroup_name` has it."""
_SETS = LeaderWorkerSets()


class DisaggregatedSets(family.WorkloadFamily):
    """DisaggregatedSets, by the rules of LeaderWorkerSet 1.0 and 1.1.

    The gang is never stale. Its controller recreates a broken replica, and the other roles may serve meanwhile.
    """

    kinds: family.Kinds = (DISAGGREGATED_SET,)
    label = SET_NAME
    lifetimes = family.services(DISAGGREGATED_SET.group, DISAGGREGATED_SET.kind)

    def describe(self, given: family.ShapeInput) -> GangShape:
        """Return a subgroup for each role that has replicas, or is about to."""
        groups, parts, roles = list[SubGroup](), list[DescribedPart](), list[DescribedRole]()
        pods, limits_restarts = grouped_by(given.pods, lambda pod: _role(pod.metadata)), False
        for name, workload in sorted(_roles(given).items()):
            if workload is None:
                groups.append(SubGroup(name, "", 1))
                continue
            # The levels that the DisaggregatedSet names hold for all roles together.
            terms = OwnerTerms.of(workload.metadata).over(replace(given.terms, required_level="", preferred_level=""))
            shape = _SETS.describe(family.ShapeInput(workload, terms, pods.get(name, ())))
            groups += _subgroups(name, shape)
            parts += _parts(name, shape)
            roles.append(DescribedRole(name, shape.description.exclusive_level, shape.description.layout))
            limits_restarts |= shape.description.limits_restarts
        description = Description(tuple(parts), may_grow=True, roles=tuple(roles), limits_restarts=limits_restarts)
        return GangShape(subgroups=tuple(groups), description=description)

    def role_place(self, meta: ObjectMeta) -> RolePlace | None:
        """Return the place below the pod's role. Kueue admits each replica by itself, so there is none under Kueue."""
        labels, gang = meta.labels, first_gang(meta)
        if gang is None or LWS_NAME not in labels or LWS_WORKER not in labels or family.is_for_kueue(meta):
            return None
        role, own = subgroup_name(labels[SET_ROLE]), _SETS.place(meta, NO_TERMS) or MemberPlace()
        part = f"{role}{_IN_ROLE}{own.part}"
        is_first = None if hashed_gang(meta) else labels.get(LWS_GROUP, "0") == "0"
        return RolePlace(gang[0], MemberPlace(part, part, own.ordinal, gang=gang[1]), role, is_first)

    def gang_owner(self, meta: ObjectMeta) -> OwnerReference | None:
        """Return the DisaggregatedSet for a pod of a role's group 0."""
        return found.owner if (found := self.role_place(meta)) and found.is_first else None

    def place(self, meta: ObjectMeta, terms: OwnerTerms) -> MemberPlace | None:
        """Return the place of a pod that has a `gang_owner`."""
        return found.place if (found := self.role_place(meta)) else super().place(meta, terms)

    def replica(self, given: family.ReplicaInput) -> tuple[family.Replica, int]:
        """Return a replica of the pod's slice. The first ones count as one, which all others need."""
        labels = given.meta.labels
        own, needed = _SETS.replica(given) if LWS_WORKER in labels else super().replica(given)
        if self.role_place(given.meta) is None:
            return own, needed
        slice_name = f"{labels[SET_NAME]}-{labels.get(SET_SLICE, 0)}"
        service = family.ServiceKey(given.meta.namespace, DISAGGREGATED_SET.kind, slice_name)
        replica = family.Replica(service, f"{labels[SET_ROLE]} {own.name}", labels[SET_REVISION], whole_serves=True)
        return (replica._replace(name=family.WHOLE), given.minimum) if given.description.roles else (replica, needed)

    def rolled_out_as(self, meta: ObjectMeta) -> OwnerKind | None:
        """Return that a new revision has LeaderWorkerSets of its own."""
        return DISAGGREGATED_SET if self.role_place(meta) else _SETS.rolled_out_as(meta)

    def later_pod(self, template: MemberTemplate, leader: Pod, leaf: str, description: Description) -> MemberTemplate:
        """Return a worker as its role's LeaderWorkerSet makes it."""
        name, _, own = leaf.partition(_IN_ROLE)
        role = next((one for one in description.roles if one.name == name), DescribedRole(name))
        described = Description(exclusive_level=role.exclusive_level, layout=role.layout)
        return _SETS.later_pod(template, leader, own, described)

    def later_controller(self, leader: Pod, leaf: str, description: Description) -> str:
        """Return that of a worker in its role's LeaderWorkerSet."""
        return _SETS.later_controller(leader, leaf, description)


def first_gang(meta: ObjectMeta) -> tuple[OwnerReference, str] | None:
    """Return the DisaggregatedSet of a pod or LeaderWorkerSet, and the name of the gang for its slice and revision."""
    labels, kind = meta.labels, DISAGGREGATED_SET
    if not (labels.get(SET_NAME) and labels.get(SET_ROLE) and SET_REVISION in labels):
        return None
    gang = subgroup_name(f"slice-{labels.get(SET_SLICE, 0)}-{labels[SET_REVISION]}")
    return OwnerReference(f"{kind.group}/{kind.versions[0]}", kind.kind, labels[SET_NAME]), gang


def _roles(given: family.ShapeInput) -> dict[str, CustomWorkload | None]:
    """Return the roles of the gang, each with its LeaderWorkerSet, or with None if that is still to come.

    A new slice gets its sets one after the other, and each starts empty. In a rollout the controller may hold a role
    back until another is ready, so there only the replicas count that it has asked for.
    """
    sets = {
        _role(one.metadata): one for one in given.parts if (gang := first_gang(one.metadata)) and gang[1] == given.gang
    }
    is_new = len(sets) == len(given.parts) and not any(pod.spec.node_name for pod in given.pods)
    wanted = {
        name: _placed_by(one.metadata, one.spec.leader_worker_template)
        for name, one in sets.items()
        if one.spec.replicas != 0 or (is_new and _is_unscaled(one))
    }
    for role in given.workload.spec.roles if is_new else ():
        if subgroup_name(role.name) not in sets and role.spec.replicas != 0:
            wanted[subgroup_name(role.name)] = _placed_by(role.metadata, role.spec.leader_worker_template)
    # The pods of a role that goes to another scheduler, or into another group, would be awaited for ever.
    ours = {wanted.get(_role(pod.metadata)) for pod in given.pods}
    return {name: sets.get(name) for name, placed_by in wanted.items() if placed_by in ours}


def _role(meta: ObjectMeta) -> str:
    return subgroup_name(meta.labels.get(SET_ROLE, ""))


def _is_unscaled(workload: CustomWorkload) -> bool:
    """Whether a LeaderWorkerSet is as it was created, and meant to get replicas."""
    initial = family.whole_number(workload.metadata.annotations.get(INITIAL_REPLICAS, ""))
    return initial > 0 and not family.may_have_grown(workload, is_elastic=False)


def _placed_by(meta: ObjectMeta, group: LeaderWorkerTemplate) -> tuple[object, ...]:
    """Return what decides whether the pods of a role become members."""
    pod = group.leader_template or group.worker_template
    skip = OwnerTerms.of(meta).over(OwnerTerms.of(pod.metadata)).skip
    is_for_kueue = family.is_for_kueue(meta) or family.is_for_kueue(pod.metadata)
    return pod.spec.scheduler_name, skip, is_for_kueue, POD_GROUP_ANNOTATION in pod.metadata.annotations


def _subgroups(role: str, shape: GangShape) -> Iterator[SubGroup]:
    """Yield the role's subgroup, and below it those of one of its replicas."""
    parent = role
    if level := shape.description.exclusive_level:
        yield SubGroup(role, topology_constraint=TopologyConstraint("", level))
        parent = f"{role}{_IN_ROLE}group" if shape.constraint.is_set else role
    if not level or parent != role:
        yield SubGroup(parent, role if level else "", topology_constraint=shape.constraint)
    for one in shape.subgroups:
        above = f"{role}{_IN_ROLE}{one.parent}" if one.parent else parent
        yield replace(one, name=f"{role}{_IN_ROLE}{one.name}", parent=above)


def _parts(role: str, shape: GangShape) -> Iterator[DescribedPart]:
    """Yield the role's workers, if they come later or have segments."""
    workers = next(iter(shape.description.parts), DescribedPart(WORKERS))
    if workers.is_later or shape.segments:
        yield replace(
            workers,
            name=f"{role}{_IN_ROLE}{WORKERS}",
            after_ready=tuple(f"{role}{_IN_ROLE}{name}" for name in workers.after_ready),
            segments=(shape.segments.size, shape.segments.first) if shape.segments else None,
        )

"""LeaderWorkerSet. Each replica is a gang of a leader and its workers.

A StatefulSet creates the leaders and numbers their groups. With `groupIdentity: Hash` a Deployment does, and each
group has a random key that no later one gets. Either is named after the set.
"""

import re
from collections.abc import Iterator, Mapping

from msgspec.structs import replace

from dra_scheduling.jobs.families import family
from dra_scheduling.jobs.families.family import GangShape, GroupedBy, MemberPlace, OwnerKind, Replacement
from dra_scheduling.jobs.job import Segments
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.crds.podgroups import NO_CONSTRAINT, SubGroup, TopologyConstraint
from dra_scheduling.model.metadata.workload_descriptions import DescribedPart, Description, LeaderLayout
from dra_scheduling.model.node_selectors import LabelSelector
from dra_scheduling.model.node_selectors import NodeSelectorRequirement as Requirement
from dra_scheduling.model.pod_topology import PodAffinity, PodAffinityTerm
from dra_scheduling.model.pods import Affinity, Pod
from dra_scheduling.model.workload_specs import MOST_REPLICAS, CustomWorkloadSpec, MemberTemplate, PlacementPolicy

_PREFIX = "leaderworkerset.sigs.k8s.io/"
LWS_NAME, LWS_GROUP, LWS_WORKER = f"{_PREFIX}name", f"{_PREFIX}group-index", f"{_PREFIX}worker-index"
LWS_SIZE, REVISION = f"{_PREFIX}size", f"{_PREFIX}template-revision-hash"
GROUP_KEY, SEGMENT_KEY = f"{_PREFIX}group-key", f"{_PREFIX}subgroup-key"
EXCLUSIVE_TOPOLOGY, EXCLUSIVE_SEGMENTS = f"{_PREFIX}exclusive-topology", f"{_PREFIX}subgroup-exclusive-topology"
LEADER, WORKERS = "leader", "workers"
_TOGETHER, _GANG = "replica", "group-"
_KEY_LENGTH = 40
_HASHED_GANG = re.compile(f"{_GANG}[0-9a-f]{{{_KEY_LENGTH}}}$")
LEADER_WORKER_SET = OwnerKind(
    "leaderworkerset.x-k8s.io",
    "LeaderWorkerSet",
    GroupedBy.SPEC,
    "leaderworkersets",
    replacement=Replacement.FREE,
    rolling_update="spec.rolloutStrategy.rollingUpdateConfiguration",
    updates_in_place=True,
)
HASHED_SET = replace(LEADER_WORKER_SET, updates_in_place=False)


class LeaderWorkerSets(family.WorkloadFamily):
    """LeaderWorkerSets, by the rules of LeaderWorkerSet 0.10 to 1.1."""

    kinds: family.Kinds = (LEADER_WORKER_SET,)
    lifetimes = family.services("leaderworkerset.x-k8s.io", "LeaderWorkerSet")
    replica_labels = LWS_NAME, LWS_GROUP

    def describe(self, given: family.ShapeInput) -> GangShape:
        """Return the gang of a replica that is created now, with the placement of its leader if it has one."""
        spec, notes = given.workload.spec, given.workload.metadata.annotations
        group, workers = spec.leader_worker_template, spec.leader_worker_template.worker_template
        annotated, segment = family.segmentation(workers.metadata, given.terms)
        # The controller asks the leader, which in a rolling update may be created from an earlier revision.
        leaders = (pod.metadata.annotations for pod in given.pods if pod.metadata.labels.get(LWS_WORKER) == "0")
        of_group, of_segments = exclusive_levels(spec.placement_policy, notes, next(leaders, {}))
        together, of_leader, of_workers = _constraints(spec, given.terms)
        layout = LeaderLayout(
            size=group.size,
            segment_size=group.sub_group_policy.sub_group_size or min(annotated, MOST_REPLICAS),
            is_leader_apart=group.sub_group_policy.sub_group_policy_type == "LeaderExcluded",
            leader=of_leader,
            workers=of_workers,
            segment=segment,
            exclusive_segment_level=of_segments if group.sub_group_policy.sub_group_size else "",
        )
        is_later = spec.startup_policy == "LeaderReady" or of_group or EXCLUSIVE_TOPOLOGY in notes
        parts = (DescribedPart(WORKERS, after_ready=(LEADER,), template=family.carried(workers)),) if is_later else ()
        description = Description(
            parts,
            is_spare=spec.replicas is not None and family.whole_number(given.gang.removeprefix(_GANG)) >= spec.replicas,
            exclusive_level=of_group,
            layout=layout,
            limits_restarts=group.max_group_restarts is not None,
        )
        return replace(_shape(description, layout), constraint=together)

    def resized(self, description: Description, size: int) -> GangShape | None:
        """Return the gang of a replica of another size. In a rolling update, the spec has that of the new ones."""
        layout = description.layout
        if layout is None or size == layout.size:
            return None
        return _shape(description, replace(layout, size=size))

    def place(self, meta: ObjectMeta, terms: OwnerTerms) -> MemberPlace | None:  # noqa: ARG002 - the labels say all
        """Return the place of a leader or a worker."""
        labels = meta.labels
        index = labels.get(LWS_WORKER, "")
        part = LEADER if index == "0" else WORKERS
        size = family.whole_number(meta.annotations.get(LWS_SIZE, ""))
        run = family.Run(is_leader=part == LEADER, revision=labels.get(REVISION, ""), size=size)
        return MemberPlace(part, part, family.whole_number(index), run=run, gang=f"{_GANG}{labels.get(LWS_GROUP, 0)}")

    def replica(self, given: family.ReplicaInput) -> tuple[family.Replica, int]:
        """Return the pod's group, also if it names another PodGroup."""
        place = self.place(given.meta, OwnerTerms()) or given.place
        return family.Replica(given.owner, place.gang, place.run.revision), place.run.size or given.minimum

    def rolled_out_as(self, meta: ObjectMeta) -> OwnerKind | None:
        """Return that groups without numbers are replaced by ones of other names."""
        return HASHED_SET if hashed_gang(meta) else None

    def parent(self, meta: ObjectMeta) -> OwnerReference | None:
        """Return the owner of the leaders, for the StatefulSet of a leader pod's workers."""
        is_of_workers = LWS_NAME in meta.labels and meta.controller is not None and meta.controller.kind == "Pod"
        return self.above_controller(meta) if is_of_workers else None

    def above_controller(self, meta: ObjectMeta) -> OwnerReference | None:
        """Return the StatefulSet or Deployment of the leaders."""
        if LWS_NAME not in meta.labels:
            return None
        return OwnerReference("apps/v1", "Deployment" if hashed_gang(meta) else "StatefulSet", meta.labels[LWS_NAME])

    def later_pod(self, template: MemberTemplate, leader: Pod, leaf: str, description: Description) -> MemberTemplate:
        """Return a worker with its leader's group labels, and with the terms that keep exclusive groups apart."""
        known, layout = leader.metadata.labels, description.layout or LeaderLayout()
        labels = {**template.metadata.labels, LWS_WORKER: "1"}
        labels |= {key: known[key] for key in (LWS_NAME, LWS_GROUP, GROUP_KEY, REVISION) if key in known}
        if layout.exclusive_segment_level:
            is_with_leader = leaf == f"{WORKERS}-0" and SEGMENT_KEY in known
            labels[SEGMENT_KEY] = known[SEGMENT_KEY] if is_with_leader else f"{leader.metadata.uid}-{leaf}"
        affinity = template.spec.affinity
        for key, level in ((GROUP_KEY, description.exclusive_level), (SEGMENT_KEY, layout.exclusive_segment_level)):
            if level and key in labels:
                affinity = exclusively(affinity, key, labels[key], level)
        return MemberTemplate(replace(template.metadata, labels=labels), replace(template.spec, affinity=affinity))

    def later_controller(self, leader: Pod, leaf: str, description: Description) -> str:  # noqa: ARG002 - one for all workers
        """Return the StatefulSet of the workers, which has its leader's name."""
        return f"StatefulSet/{leader.metadata.name}"


def hashed_gang(meta: ObjectMeta) -> str:
    """Return the gang of a pod, or of its StatefulSet, if the group has a random key; else an empty string."""
    key = meta.labels.get(LWS_GROUP, "")
    return f"{_GANG}{key}" if len(key) == _KEY_LENGTH else ""


def hashed_gang_in(group: str) -> str:
    """Return the `hashed_gang` that the name of a PodGroup ends with, empty if there is none."""
    return found[0] if (found := _HASHED_GANG.search(group)) else ""


def exclusive_levels(
    policy: PlacementPolicy, of_set: Mapping[str, str], of_leader: Mapping[str, str]
) -> tuple[str, str]:
    """Return the node labels of which a group, and each subgroup, has a domain to itself; empty for none.

    `of_set` and `of_leader` are annotations.
    """
    return (
        of_leader.get(EXCLUSIVE_TOPOLOGY) or policy.level or of_set.get(EXCLUSIVE_TOPOLOGY, ""),
        of_leader.get(EXCLUSIVE_SEGMENTS) or policy.sub_group.level or of_set.get(EXCLUSIVE_SEGMENTS, ""),
    )


def exclusively(affinity: Affinity, key: str, value: str, level: str) -> Affinity:
    """Return the affinity that gives the pods with this label a domain of their own, as the webhooks do."""
    others = Requirement(key, "Exists"), Requirement(key, "NotIn", (value,))
    return replace(
        affinity,
        pod_affinity=_with_term(affinity.pod_affinity, level, Requirement(key, "In", (value,))),
        pod_anti_affinity=_with_term(affinity.pod_anti_affinity, level, *others),
    )


def _with_term(terms: PodAffinity, level: str, *requirements: Requirement) -> PodAffinity:
    term = PodAffinityTerm(level, LabelSelector(match_expressions=requirements))
    known = terms.required_during_scheduling_ignored_during_execution
    return (
        terms if term in known else replace(terms, required_during_scheduling_ignored_during_execution=(*known, term))
    )


def _constraints(spec: CustomWorkloadSpec, terms: OwnerTerms) -> tuple[TopologyConstraint, ...]:
    """Return the constraints of a group, of its leader and of its workers. Raises `UngroupableError`."""
    if spec.scheduling.level:
        raise family.UngroupableError(
            "each replica is a gang of its own, so spec.scheduling cannot keep all in one domain; "
            "set the constraint in spec.scheduling.replica, or use podAffinity"
        )
    asked, group = spec.scheduling.replica, spec.leader_worker_template
    leader = family.constraint_of(terms, (group.leader_template or group.worker_template).metadata)
    workers = family.requiring(family.constraint_of(terms, group.worker_template.metadata), asked.worker.level)
    # One pod is always in one domain. With the workers' constraint, the leader would have to be in theirs.
    leader = leader if asked.leader.level == asked.worker.level else family.requiring(leader, asked.leader.level)
    return family.requiring(terms.constraint, asked.level), leader, workers


def _shape(description: Description, layout: LeaderLayout) -> GangShape:
    """Raises `UngroupableError`."""
    if layout.size <= 1:
        return GangShape(subgroups=(SubGroup(LEADER, "", 1, None, layout.leader),), description=description)
    size = layout.segment_size
    # The same constraint in both templates is meant for all pods together. So is one around the leader's segment.
    is_shared = layout.workers == layout.leader or (size > 0 and not layout.is_leader_apart)
    parent = _TOGETHER if layout.workers.is_set and (is_shared or size) else ""
    groups = [SubGroup(parent, topology_constraint=layout.workers)] if parent else []
    own = NO_CONSTRAINT if layout.workers == layout.leader else layout.leader
    leader = SubGroup(LEADER, parent if is_shared else "", 1, topology_constraint=own)
    if not size:
        workers = SubGroup(WORKERS, parent, layout.size - 1, None, NO_CONSTRAINT if parent else layout.workers)
        return GangShape(subgroups=(*groups, leader, workers), description=description)
    # Where the workers divide evenly and the whole group does not, the leader is an extra member of the first segment.
    first = int(layout.is_leader_apart or layout.size % size == 1)
    groups.append(leader if layout.is_leader_apart else replace(leader, parent="segment-0"))
    groups += _segments(layout, first, parent)
    return GangShape(subgroups=tuple(groups), segments=Segments(WORKERS, size, first), description=description)


def _segments(layout: LeaderLayout, first: int, parent: str) -> Iterator[SubGroup]:
    starts = range(first, layout.size, layout.segment_size)
    family.limited(2 * len(starts))
    for index, start in enumerate(starts):
        workers = min(start + layout.segment_size, layout.size) - max(start, 1)
        yield SubGroup(f"segment-{index}", parent, topology_constraint=layout.segment)
        if workers:
            yield SubGroup(f"{WORKERS}-{index}", f"segment-{index}", workers)

"""Reads KAI's PodGroups into jobs. The checks are those of KAI's admission webhook."""

import json
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from functools import lru_cache

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.times import duration_of
from dra_scheduling.jobs.families.family import GangShape
from dra_scheduling.jobs.families.kserve import INFERENCE_SERVICE
from dra_scheduling.jobs.job import ONE_POD, Job, JobKey, MemberGroup, Segments
from dra_scheduling.jobs.members.membership import GROUP_PREFIX
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.jobs.owners.owner_kinds import family_of, is_never_stale
from dra_scheduling.jobs.priority_classes import DEFAULT_CLASSES, NAMED_CLASS_ANNOTATION
from dra_scheduling.model.crds import podgroups
from dra_scheduling.model.crds.podgroups import PodGroup, PodGroupSpec, SubGroup, TopologyConstraint
from dra_scheduling.model.metadata.format_versions import format_problems, json_problem
from dra_scheduling.model.metadata.workload_descriptions import DESCRIPTION_ANNOTATION, Description
from dra_scheduling.wire import InvalidObjectError, read_as

DEEPEST_TREE = 16
INVALID_GROUP = "PodGroupInvalid"
SEGMENTS_ANNOTATION = "dra-scheduler.dev/segments"
"""The fields of `Segments`, with commas. KAI writes the segment on each pod instead."""
_SEGMENTS = re.compile(r"([^,]+),([1-9][0-9]{0,8}),([01])")


def job_of_group(group: PodGroup) -> Job:
    """Return the job that a PodGroup describes; that of an invalid one has a `fault`."""
    meta, spec = group.metadata, group.spec
    key = JobKey(meta.namespace, meta.name)
    problem = next(group_problems(spec), None)
    if group.is_managed and isinstance(unread := _description(meta.annotations.get(DESCRIPTION_ANNOTATION)), str):
        problem = f"the annotation {DESCRIPTION_ANNOTATION} cannot be read: {unread}"
    problem = next((f"{path}: {why}" for path, why in format_problems(meta.annotations)), problem)
    grace = duration_of(spec.staleness_grace_period)
    # The owner or KAI may have written the group, and older CRDs have no field for the period.
    terms = OwnerTerms.of(meta)
    # Of an InferenceService we group only a model on several nodes, which does not work below its minimum.
    owners = (one for one in meta.owner_references if not (group.is_managed and one.kind == INFERENCE_SERVICE))
    is_left_to_owner = grace is None and any(is_never_stale(one, terms.serves) for one in owners)
    return Job(
        key=key,
        uid=meta.uid,
        created=meta.creation_timestamp,
        queue=spec.queue or podgroups.DEFAULT_QUEUE,
        priority_class=spec.priority_class_name,
        names_priority=_names_class(group),
        preemptibility=spec.preemptibility,
        root=tree_of(spec) if problem is None else ONE_POD,
        segments=_segments(group),
        last_start=meta.annotations.get(podgroups.LAST_START_ANNOTATION, ""),
        preemption_delay=duration_of(spec.preemption_delay) or 0.0,
        staleness_grace=-1.0 if is_left_to_owner else grace,
        is_safe_to_disrupt=spec.safe_to_disrupt is not False and terms.safe_to_disrupt != "false",
        may_grow=meta.generation > 1,
        marks_unschedulable=spec.mark_unschedulable is not False,
        fault=None if problem is None else invalid_group(key, problem),
    )


def description_of(group: PodGroup) -> Description | None:
    """Return what the group says of its workload's life; None if it says nothing that can be read."""
    found = _description(group.metadata.annotations.get(DESCRIPTION_ANNOTATION))
    return found if isinstance(found, Description) else None


def tree_of(spec: PodGroupSpec) -> MemberGroup:
    """Return the tree of a valid spec."""
    return _tree("", spec, _children(spec))


def spec_of(shape: GangShape, constraint: TopologyConstraint) -> PodGroupSpec:
    """Return the spec that has a shape; the constraint applies unless the shape has its own."""
    direct = sum(not one.parent for one in shape.subgroups)
    return PodGroupSpec(
        min_member=None if direct else shape.minimum,
        min_sub_group=(shape.minimum or direct) if direct else None,
        sub_groups=shape.subgroups,
        topology_constraint=shape.constraint if shape.constraint.is_set else constraint,
    )


def _names_class(group: PodGroup) -> bool:
    """Whether a user has chosen the group's class. Our grouper and KAI's fill in a default."""
    meta, name = group.metadata, group.spec.priority_class_name
    is_derived = group.is_managed or (meta.owner_references and meta.name.startswith(GROUP_PREFIX))
    named = meta.annotations.get(NAMED_CLASS_ANNOTATION), OwnerTerms.of(meta).priority_class
    return not is_derived or name not in DEFAULT_CLASSES or name in named


def _segments(group: PodGroup) -> Segments | None:
    if written := _SEGMENTS.fullmatch(group.metadata.annotations.get(SEGMENTS_ANNOTATION, "")):
        return Segments(written[1], int(written[2]), int(written[3]))
    owners = () if group.is_managed else group.metadata.owner_references[:1]
    return next((family_of(one).segments_of_kai(group.spec) for one in owners), None)


@lru_cache(maxsize=256)
def _description(text: str | None) -> Description | str | None:
    """Return the description in an annotation, or what is wrong with it."""
    try:
        return None if text is None else json_problem(text) or read_as(Description, json.loads(text))
    except InvalidObjectError as error:
        return f"{error.path}: {error.problem}"
    except ValueError, RecursionError:
        return "expected JSON"


def invalid_group(key: JobKey, problem: str) -> Refusal:
    """Return the refusal for the members of a group that cannot be used."""
    return Refusal(reason=INVALID_GROUP, message=key.sentence(f"is invalid: {problem}"), wake=ClusterEvent.POD)


def group_problems(spec: PodGroupSpec) -> Iterator[str]:
    """Yield what makes a PodGroup unusable."""
    names, children = Counter(one.name for one in spec.sub_groups), _children(spec)
    parents = {one.name: one.parent for one in spec.sub_groups}
    yield from _minimum_problems(spec, len(children.get("", ())))
    for one in spec.sub_groups:
        if not one.name or names[one.name] > 1:
            yield f'the subgroup name "{one.name}" is empty or used twice'
        elif one.parent and one.parent not in names:
            yield f"subgroup {one.name}: its parent {one.parent} does not exist"
        elif not _reaches_root(one.name, parents):
            yield f"subgroup {one.name}: its parents form a cycle or more than {DEEPEST_TREE} levels"
        for problem in _minimum_problems(one, len(children.get(one.name, ()))):
            yield f"subgroup {one.name}: {problem}"


def _minimum_problems(group: PodGroupSpec | SubGroup, children: int) -> Iterator[str]:
    if group.min_member is not None and group.min_sub_group is not None:
        yield "minMember and minSubGroup exclude each other"
    if min(group.min_member or 0, group.min_sub_group or 0) < 0:
        yield "the minimum is negative"
    if (group.min_sub_group or 0) > children:
        yield f"minSubGroup is {group.min_sub_group}, but the number of subgroups is {children}"


def _reaches_root(name: str, parents: Mapping[str, str]) -> bool:
    for _ in range(DEEPEST_TREE):
        name = parents.get(name, "")
    return not name


def _children(spec: PodGroupSpec) -> dict[str, list[SubGroup]]:
    return grouped_by(spec.sub_groups, lambda one: one.parent)


def _tree(name: str, group: PodGroupSpec | SubGroup, children: Mapping[str, Sequence[SubGroup]]) -> MemberGroup:
    below = tuple(_tree(one.name, one, children) for one in children.get(name, ()))
    # KAI's grouper writes minMember beside subgroups; its scheduler ignores it there.
    written = group.min_sub_group if below else group.min_member
    minimum = max(len(below), 1) if written is None else written
    return MemberGroup(name=name, minimum=minimum, children=below, constraint=group.topology_constraint)

"""What a gang's description names that does not exist, and the parts of it that lack pods."""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.blocked.reasons import GANG_INCOMPLETE, SUBGROUP_UNKNOWN, TOPOLOGY_UNKNOWN
from dra_scheduling.jobs.job import Job, MemberGroup
from dra_scheduling.model.crds.podgroups import Topology, TopologyConstraint


class Levels(NamedTuple):
    """The node labels of a topology, the widest first. `required` and `preferred` are depths, 0 for none."""

    labels: tuple[str, ...]
    required: int
    preferred: int


class ShapeNeeds(NamedTuple):
    """The names of a gang's leaves, and its distinct constraints that need a Topology."""

    leaves: frozenset[str]
    constraints: tuple[TopologyConstraint, ...]

    @classmethod
    def of(cls, root: MemberGroup) -> ShapeNeeds:
        """Return the shape of a tree of subgroups."""
        named = (one.constraint for one in root.walk() if one.constraint.topology and one.constraint.is_set)
        return cls(frozenset(one.name for one in root.leaves()), tuple(dict.fromkeys(named)))


def required_by_leaf(root: MemberGroup) -> dict[str, list[TopologyConstraint]]:
    """Return the constraints with a required level that apply to the pods of each leaf."""
    found: dict[str, list[TopologyConstraint]] = {one.name: [] for one in root.leaves()}
    for group in root.walk():
        for leaf in group.leaves() if group.constraint.required_topology_level else ():
            found[leaf.name].append(group.constraint)
    return found


def levels_in(topologies: Mapping[str, Topology], constraint: TopologyConstraint) -> Levels | str:
    """Return the levels that a constraint names, or in words what does not exist."""
    names = constraint.required_topology_level, constraint.preferred_topology_level
    if not constraint.topology:
        labels = aliases = tuple(dict.fromkeys(filter(None, names)))
    elif topology := topologies.get(constraint.topology):
        labels = tuple(level.node_label for level in topology.spec.levels)
        aliases = tuple(level.alias for level in topology.spec.levels)
    else:
        return f"Topology {constraint.topology} does not exist"
    depths = {name: depth for known in (aliases, labels) for depth, name in enumerate(known, start=1)} | {"": 0}
    for name in names:
        if name not in depths:
            return f"Topology {constraint.topology} has no level {name}, only {', '.join(labels)}"
    required, preferred = depths[names[0]], depths[names[1]]
    return Levels(labels, required, preferred if preferred > required else 0)


def unknown_topology(job: Job, problem: str) -> Refusal:
    """Return the refusal for what `levels_in` has not found."""
    return Refusal(reason=TOPOLOGY_UNKNOWN, message=f"{job.key}: {problem}", wake=ClusterEvent.POD)


def unknown_subgroup(job: Job, leaf: str) -> Refusal:
    """Return the refusal of a pod that names no leaf of its job."""
    message = job.key.sentence(f'has no subgroup "{leaf}" that pods can join')
    return Refusal(reason=SUBGROUP_UNKNOWN, message=message, wake=ClusterEvent.POD)


def too_few_pods(job: Job, group: MemberGroup, counts: Mapping[str, int], remark: str = "") -> Refusal:
    """Return the refusal of the members of a group whose minimum so many pods in each leaf do not meet."""
    while child := next((one for one in group.children if not one.is_satisfied(counts)), None):
        group = child
    # Without the present number: each new pod would rewrite the condition of all others.
    which = f"subgroup {group.name}" if group.name else "it"
    message = job.key.sentence(
        f"waits for pods: {which} needs {group.total or group.minimum}, and fewer are ready to be scheduled"
    )
    return Refusal(reason=GANG_INCOMPLETE, message=message + remark, wake=ClusterEvent.POD | ClusterEvent.MEMBERS)


def short_leaves(job: Job, counts: Mapping[str, int]) -> dict[str, Refusal]:
    """Return the leaves whose pods cannot start while there are only so many in each."""
    found: dict[str, Refusal] = {}
    for group in _topmost_short(job.root, counts):
        found |= dict.fromkeys((one.name for one in group.leaves()), too_few_pods(job, group, counts))
    return found


def _topmost_short(group: MemberGroup, counts: Mapping[str, int]) -> Iterator[MemberGroup]:
    if not group.is_satisfied(counts):
        yield group
        return
    for child in group.children:
        yield from _topmost_short(child, counts)

"""The domains of a Topology. A domain is a path of label values, so equally named racks of two blocks are two racks.

If the nodes of all running members lose a required label, as when NVIDIA's driver restarts, further members wait until
it is back.
"""

from collections.abc import Iterable

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.blocked.gang_shapes import Levels, levels_in, unknown_topology
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.crds.podgroups import TopologyConstraint
from dra_scheduling.topology.node_sets import NodeMask, Partition

DomainPath = tuple[str, ...]


def levels_of(cluster: Cluster, job: Job, constraint: TopologyConstraint) -> Levels | Refusal:
    """Return the levels that a constraint of the job names, or the refusal of its members."""
    found = named_levels(cluster, constraint)
    return found if isinstance(found, Levels) else unknown_topology(job, found)


def named_levels(cluster: Cluster, constraint: TopologyConstraint) -> Levels | str:
    """Return the levels that a constraint names, or in words what does not exist."""
    return levels_in(cluster.jobs.topologies, constraint)


def path_of(cluster: Cluster, labels: tuple[str, ...], node: str) -> DomainPath:
    """Return the narrowest domain of a node; empty if the node is gone or lacks one of the labels."""
    state = cluster.nodes.get(node)
    own = {} if state is None else state.node.metadata.labels
    return tuple(own[label] for label in labels) if all(label in own for label in labels) else ()


def paths_of(cluster: Cluster, labels: tuple[str, ...], nodes: Iterable[str]) -> list[DomainPath]:
    """Return the narrowest domains of the nodes, sorted and each once."""
    return sorted({path_of(cluster, labels, node) for node in nodes} - {()})


def pinned_domains(cluster: Cluster, levels: Levels, nodes: Iterable[str]) -> set[DomainPath] | None:
    """Return the required domains to which members on these nodes confine their group; None if it is free to choose.

    The set is empty if all those nodes lack a label. NVIDIA's driver removes that of the clique while it restarts, and
    any choice then could split the group.
    """
    present = [node for node in nodes if node in cluster.nodes] if levels.required else []
    return {path[: levels.required] for path in paths_of(cluster, levels.labels, present)} if present else None


def nodes_in(cluster: Cluster, labels: tuple[str, ...], path: DomainPath, among: NodeMask) -> NodeMask:
    """Return those of the nodes that are in the domain; the empty path has all."""
    for label, value in zip(labels, path, strict=False):
        among &= cluster.topology.nodes.table(Partition(label, labels)).members.get(value, 0)
    return among


def enclosing(cluster: Cluster, labels: tuple[str, ...], nodes: NodeMask) -> DomainPath:
    """Return the narrowest domain that has all of the nodes."""
    path = path_of(cluster, labels, next(cluster.topology.nodes.names_in(nodes), ""))
    while path and nodes_in(cluster, labels, path, nodes) != nodes:
        path = path[:-1]
    return path


def required_domains(cluster: Cluster, job: Job) -> dict[str, list[str]] | None:
    """Return the nodes of each domain that the whole job may be in, by name; None if it requires none.

    Full domains are included, so that victims can be looked for in them. This reads every node.
    """
    levels = levels_of(cluster, job, job.root.constraint) if job.root.constraint.is_set else None
    if not isinstance(levels, Levels) or not levels.required:
        return None
    pinned = pinned_domains(cluster, levels, (node for _, node in cluster.jobs.places(job)))
    found: dict[str, list[str]] = {}
    for node in sorted(cluster.nodes):
        path = path_of(cluster, levels.labels, node)[: levels.required]
        if path and (pinned is None or path in pinned):
            found.setdefault("/".join(path), []).append(node)
    return found

"""Nodes that this scheduler and another one both fill: neither sees the other's decisions in time."""

from collections.abc import Collection, Iterable

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.installation import Installation
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.terminal.output import counted, some_of
from dra_operator.settings import Role
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.fit.plugins.taint_toleration import untolerated
from dra_scheduling.jobs.system_pods import SYSTEM_NAMESPACE, SYSTEM_PRIORITY
from dra_scheduling.model.metadata.own_label import PART_OF, PROJECT
from dra_scheduling.model.pods import Node, Pod

NODE_OWNERS = frozenset({"DaemonSet", "Node"})
"""Their pods come once with a node. A Node owns the mirror of a static pod."""
PLATFORM_NAMESPACES = ("openshift-", "gke-managed-", "gmp-system")
REMEDY = "taint the nodes that are meant for this scheduler, and let only its pods tolerate that (the manual: Install)"


async def check_races(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return the nodes on which workloads of another scheduler run beside ours; nothing before installing."""
    if not installation.is_expected:
        return []
    settings = [one.settings for one in installation.of_role(Role.SCHEDULER)] or [installation.local]
    return races_in(cluster.objects(Node, Pod), {name for one in settings for name in one.scheduler_name})


def races_in(objects: Iterable[object], names: Collection[str]) -> list[Diagnosis]:
    """Return a finding for each scheduler that competes with the one of these names."""
    nodes: dict[str, Node] = {}
    pods: list[Pod] = []
    for one in objects:
        if isinstance(one, Node):
            nodes[one.metadata.name] = one
        elif isinstance(one, Pod) and _competes(one):
            pods.append(one)
    ours = {one.spec.node_name for one in pods if one.spec.scheduler_name in names} & nodes.keys()
    beside = (one for one in pods if one.spec.scheduler_name not in names and one.spec.node_name in ours)
    # A pod from before the node's taint has no successor there.
    rivals = (one for one in beside if not any(untolerated(nodes[one.spec.node_name].spec.taints, one)))
    found = [_race(*entry) for entry in sorted(grouped_by(rivals, lambda one: one.spec.scheduler_name).items())]
    return found or [Diagnosis(Health.OK, "no workload of another scheduler competes for a node with ours")]


def _competes(pod: Pod) -> bool:
    """Whether the pod is a workload that takes room on its node. The binder protects what it takes by claims."""
    meta, spec = pod.metadata, pod.spec
    is_system = (
        spec.priority >= SYSTEM_PRIORITY
        or meta.namespace == SYSTEM_NAMESPACE
        or meta.namespace.startswith(PLATFORM_NAMESPACES)
        or meta.labels.get(PART_OF) == PROJECT
        or any(one.kind in NODE_OWNERS for one in meta.owner_references)
    )
    takes_room = any(one.resources.requests for one in (*spec.containers, *spec.init_containers))
    takes_room = takes_room or bool(spec.resources.requests)
    return bool(spec.node_name) and not pod.is_finished and takes_room and not is_system


def _race(scheduler: str, pods: Collection[Pod]) -> Diagnosis:
    nodes = sorted({one.spec.node_name for one in pods})
    where = tuple(sorted(f"{one.key} on {one.spec.node_name}" for one in pods))
    message = (
        f"{scheduler} also places workloads on {counted(len(nodes), 'node')} of ours ({some_of(where)}): "
        "it ignores reservations and gangs, and if both take the same room, kubelet fails a pod"
    )
    return Diagnosis(Health.WARNING, message, REMEDY, where)

"""Finds workloads that could not be placed even if they had the cluster to themselves.

The scheduler and the planner decide, with all rules, inside a statement that is rolled back. Only required pod affinity
is left out, since it needs the other pods. All findings are warnings: an input may have just a part of the nodes.
"""

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from dra_cli.commands.check.findings import Remark, Remarks, warning
from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_scheduling.basics.features import Features
from dra_scheduling.basics.refusals import Refusal, in_short
from dra_scheduling.basics.requirements import ZONE_LABEL
from dra_scheduling.charges.queue_limits import OVER_LIMIT, OVER_QUOTA
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.plugin_results import plugin_refusals
from dra_scheduling.cluster.pod_prechecks import present_class
from dra_scheduling.cycle.allocate import allocate_job, by_steps, other_members
from dra_scheduling.cycle.nodes.nomination_messages import combine
from dra_scheduling.cycle.pending.job_order import in_job_order
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimStatus
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pod_topology import PodAffinity
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.storage import VolumeAttachment
from dra_scheduling.provisioning.planner import Planner, PlanOptions
from dra_scheduling.state.assignments import Outcome, Unschedulable
from dra_scheduling.topology.pod_terms import terms_of

MOST_REPLICAS = 1_000
SHOWN_PLACES = 4
VOLUMES = "$.spec.volumes"
VOLUME_PLUGINS = frozenset({"VolumeBinding", "VolumeZone"})
DEVICE_PLUGINS = frozenset({"DynamicResources", "NodeResourcesFit"})
"""NodeResourcesFit counts the devices of device plugins."""
BETWEEN_REPLICAS = {
    "TopologySpreadSkew": "$.spec.topologySpreadConstraints",
    "PodAntiAffinityMismatch": "$.spec.affinity.podAntiAffinity",
    "VolumeClaimInUse": VOLUMES,
    "VolumeBindConflict": VOLUMES,
    "DiskConflict": VOLUMES,
}
"""The reasons for which replicas exclude each other however large the nodes are, with the field that causes them."""


class EmptyCluster:
    """The nodes, NodePools, devices and storage of an input, with no pod placed and no device allocated."""

    def __init__(self, manifests: LoadedManifests, features: Features) -> None:
        self.cluster = Cluster(manifests.settings.scheduler_names, features=features, gpu=manifests.settings.gpu)
        self._options = PlanOptions(now=manifests.now)
        self._fitting: set[PodClass] = set()
        for value in manifests.objects:
            if isinstance(value, ResourceClaim):
                self.cluster.apply(replace(value, status=ResourceClaimStatus()))
            elif not isinstance(value, Pod | BindRequest | NodeClaim | VolumeAttachment):
                self.cluster.apply(value)

    def class_of(self, pod: Pod) -> PodClass | None:
        """Return what the pod requires of nodes; None if it is refused whatever the node, which other checks report."""
        found = self._class_or_refusal(pod)
        return None if isinstance(found, Refusal) else found

    def _class_or_refusal(self, pod: Pod) -> PodClass | Refusal:
        # The pod's queue may be that of its group, which only a pod of the cluster has.
        self.cluster.apply(alone := _without_affinity(pod))
        return present_class(self.cluster, alone)

    def limit_remarks(self, pod: Pod) -> Remarks:
        """Yield a warning if the pod alone is more than its queue may hold."""
        found = self._class_or_refusal(pod)
        if isinstance(found, Refusal) and found.reason in {OVER_LIMIT, OVER_QUOTA}:
            yield warning("$.spec", f"{pod.metadata.name} cannot start, even with no other pods: {found.message}")

    def gang_remarks(self, members: Sequence[Pod]) -> Remarks:
        """Yield a warning if the minimum of a gang, all of whose members are pending, cannot be placed."""
        if (self.cluster.nodes or self.cluster.inventory.pools) and len(members) <= MOST_REPLICAS:
            left = self._unplaced([_without_affinity(pod) for pod in members])
            if len(left) == len(members):
                why = self.cluster.jobs.named(left[0].message)
                yield warning("$.spec", f"its gang cannot start, even with no other pods: {why}")

    def remarks(self, pod_class: PodClass, replicas: Sequence[Pod]) -> Remarks:
        """Yield why the pending pods of one template, the first of which has this class, cannot all be placed."""
        terms = terms_of(replicas[0])
        may_interfere = terms.anti_affinity or terms.hard_spread or replicas[0].has_storage
        pods = [_without_affinity(pod) for pod in replicas[: MOST_REPLICAS if may_interfere else 1]]
        if not (self.cluster.nodes or self.cluster.inventory.pools) or (len(pods) == 1 and pod_class in self._fitting):
            return
        left = self._unplaced(pods)
        if not left:
            self._fitting.add(pod_class)
        elif alone := left if len(pods) == 1 else self._unplaced([left[0].pod]):
            yield self._fits_nowhere(alone[0])
        else:
            reasons = {one.reason for one in left[0].reasons}
            placed = f"only {len(pods) - len(left)} of {len(replicas)} replicas can be placed"
            for path in {path for reason, path in BETWEEN_REPLICAS.items() if reason in reasons}:
                yield warning(path, f"{placed}, even with no other pods: {left[0].message}")

    def _unplaced(self, pods: Sequence[Pod]) -> list[Unschedulable]:
        """Return the pods that neither an existing nor a new node takes."""
        for pod in pods:
            self.cluster.apply(pod)
        with self.cluster.statement():
            left = [one for one in self._attempts(pods) if isinstance(one, Unschedulable)]
            if left and self.cluster.inventory.pools:
                on_nodes = {one.pod.key: one for one in left}
                refused = Planner(self.cluster, self._options).run([one.pod for one in left]).refused
                left = [combine(on_nodes[one.pod.key], one) for one in refused if isinstance(one, Unschedulable)]
        return left

    def _attempts(self, pods: Sequence[Pod]) -> Iterable[Outcome]:
        """Return the outcomes on existing nodes. Not by the loop, whose state a statement cannot roll back."""
        outcomes: dict[ObjectKey, Outcome] = {}
        for pod in in_job_order(self.cluster, pods):
            # A member that the minimum does without is tried again as surplus.
            while pod.key not in outcomes:
                found, _ = allocate_job(self.cluster, (pod, *other_members(self.cluster, pod)), by_steps())
                outcomes |= {one.pod.key: one for one in found}
        return outcomes.values()

    def _fits_nowhere(self, refused: Unschedulable) -> Remark:
        pod, pod_class = refused.pod, self.class_of(refused.pod)
        if pod_class is not None and pod_class.has_devices and pod.has_storage:
            plugins = {node: plugin_refusals(self.cluster, pod_class, node) for node in self.cluster.nodes}
            volumes, devices = (
                {node for node, refusing in plugins.items() if group.isdisjoint(refusing)}
                for group in (VOLUME_PLUGINS, DEVICE_PLUGINS)
            )
            if volumes and devices and volumes.isdisjoint(devices):
                where = f"its volumes are in {self._places(volumes)}, "
                where += f"the devices that it needs in {self._places(devices)}"
                return warning(VOLUMES, f"no node has all that {pod.metadata.name} needs: {where}")
        message = f"{pod.metadata.name} fits no node of the input, even with no other pods: {refused.message}"
        return warning("$.spec", message)

    def _places(self, nodes: Iterable[str]) -> str:
        """Return the zones of the nodes, each with a node as an example."""
        zones: dict[str, str] = {}
        for node in sorted(nodes):
            zones.setdefault(self.cluster.nodes[node].node.metadata.labels.get(ZONE_LABEL, "no zone"), node)
        return in_short([f"{zone} (node {node})" for zone, node in sorted(zones.items())], SHOWN_PLACES)


def _without_affinity(pod: Pod) -> Pod:
    if not terms_of(pod).affinity:
        return pod
    return replace(pod, spec=replace(pod.spec, affinity=replace(pod.spec.affinity, pod_affinity=PodAffinity())))

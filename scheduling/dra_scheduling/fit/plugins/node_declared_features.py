"""Features that a pod needs kubelet to have, which nodes list in `status.declaredFeatures` (KEP-5328)."""

from collections.abc import Iterator, Sequence

from dra_scheduling.basics.features import OPTIONAL_NODE_OPERATIONS
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.fit.host import ResourceHost
from dra_scheduling.fit.rule import ResourceRule, RuleView, Wanted
from dra_scheduling.model.pods import Container, Pod, SecurityContext


class NodeDeclaredFeatures(ResourceRule[frozenset[str]]):
    """Keeps pods off hosts whose kubelet would reject them. For a future node, its InstanceType lists the features."""

    name = "NodeDeclaredFeatures"
    signs_only_spec = True
    needs_prerequisites = False

    def signature(self, pod: Pod, _view: RuleView) -> object:
        """Return the features that the pod needs."""
        return list(needed_features(pod))

    def prepare(self, wanted: Wanted, _: RuleView) -> frozenset[str] | None:
        """Return the features that the pods and their allocated devices need, None if there are none."""
        needed = set(needed_features(wanted.pod))
        allocations = (item.allocation for item in wanted.resolved.claims if item.allocation is not None)
        if any(result.skip_node_operations for one in allocations for result in one.devices.results):
            needed.add(OPTIONAL_NODE_OPERATIONS)
        return frozenset(needed) or None

    def fit(self, prepared: frozenset[str], host: ResourceHost) -> Sequence[Refusal]:
        """Keep the machines that declare all features; name the missing ones if there are no such machines."""
        missing = host.require_features(prepared)
        if not missing:
            return ()
        message = f"node(s) didn't match Pod's required features: {', '.join(sorted(missing))} not in declaredFeatures"
        return (Refusal(reason="FeatureNotDeclared", message=message, wake=ClusterEvent.NODE | ClusterEvent.SUPPLY),)


def needed_features(pod: Pod) -> Iterator[str]:
    """Yield the features that the spec needs, possibly repeated. Source: component-helpers/nodedeclaredfeatures."""
    spec = pod.spec
    if spec.host_network and not spec.host_users:
        yield "UserNamespacesHostNetworkSupport"
    if spec.pod_network == "Isolated":
        yield "NetworkIsolatedPods"
    if "pids" in spec.resources.limits:
        yield "PerPodPIDLimit"
    if spec.has_ml_dsa_certificate:
        yield "PodCertificateMLDSA"
    yield from _of_security(spec.security_context)
    for container in spec.containers + spec.init_containers + spec.ephemeral_containers:
        yield from _of_container(container)


def _of_container(container: Container) -> Iterator[str]:
    if container.host_cgroup_namespace is not None:
        yield "CgroupNamespacesSupport"
    for rule in container.restart_policy_rules:
        if rule.action == "RestartAllContainers":
            yield "RestartAllContainersOnContainerExits"
    for mount in container.volume_mounts:
        if mount.bind_mount_options:
            yield "VolumeBindMountOptions"
    yield from _of_security(container.security_context)


def _of_security(context: SecurityContext) -> Iterator[str]:
    if context.cgroup_options.mount_mode:
        yield "CgroupOptions"
    if context.seccomp_profile.type == "OCI":
        yield "SecurityProfileOCI"

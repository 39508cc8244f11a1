"""What is stranded: pods while no scheduler runs, claims without pods, and what waits too long for another party."""

import time
from collections.abc import Iterable, Iterator, Sequence

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.leader_checks import leading_shards
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_cli.sources.leases import has_scheduler
from dra_operator.settings import Role, Settings
from dra_reports.listings.job_list.stalled_pods import outage_text
from dra_reports.text.blocks import counted, some_of
from dra_scheduling.basics.mappings import grouped
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.instancetypes import INSTANCE_TYPE_LABEL, Failure, InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.metadata.wait_reason import stored_reason
from dra_scheduling.model.pods import KUBE_SCHEDULER_NAME, Node, Pod
from dra_scheduling.model.shards import DEFAULT_SHARD
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.nodeclaims import NodeClaimSituation, NodeSlices
from dra_scheduling.nodeclaims.current_wait import overdue_wait
from dra_scheduling.nodeclaims.launch_failures import in_offerings
from dra_scheduling.provisioning.instance_catalogue import Catalogue
from dra_scheduling.provisioning.offering_backoff import DEEDS
from dra_scheduling.state.unstarted_pods import start_deadline
from dra_scheduling.waits import OVERDUE_SECONDS, WaitKind
from dra_scheduling.wire import KubernetesObject

REMEDY = (
    "start the scheduler. Or uninstall it and recreate these pods, since a pod's scheduler cannot be changed: "
    "docs/start/trial.md#6-go-back"
)
RELEASE_SECONDS = 60.0
"""Kubernetes deallocates a deleted claim as soon as its last pod is gone. This allows for a backlog."""


async def check_stranded(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return the pods that nobody will schedule. They have no Event or condition that would say so."""
    if not installation.is_expected:
        return []
    settings = installation.settings_of(Role.SCHEDULER)
    waiting = [
        "{namespace}/{name}".format_map(pod["metadata"])
        for name in settings.scheduler_name - {KUBE_SCHEDULER_NAME}
        for pod in await cluster.items(
            "/api/v1/pods", fields=f"spec.schedulerName={name},spec.nodeName=,status.phase=Pending"
        )
    ]
    if not waiting or await leading_shards(cluster, settings.namespace):
        return []
    if await has_scheduler(cluster.live, DEFAULT_SHARD):
        return []
    pods = tuple(sorted(waiting))
    message = f"no scheduler is running for {counted(len(pods), 'pending pod')}: {some_of(pods)}"
    return [Diagnosis(Health.ERROR, message, REMEDY, pods)]


async def check_waits(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return the waits for other parties that should have ended, and the types whose nodes were given up."""
    now, settings = time.time(), installation.settings_of(Role.NODECLAIMS)
    has_machines = bool(cluster.objects(NodeClaim, InstanceType))
    objects = cluster.objects(NodeClaim, InstanceType, Node, ResourceSlice, DeviceClass) if has_machines else []
    return [
        *overdue_nodeclaims(objects, settings, now),
        *failing_types(objects, now),
        *overdue_binds(cluster.objects(BindRequest), installation.settings_of(Role.BINDER), now),
        *overdue_starts(cluster.objects(Pod), installation.settings_of(Role.SCHEDULER), now),
        *failing_binds(cluster.objects(Pod)),
        *pods_on_dead_nodes(cluster.objects(Node, Pod), installation.settings_of(Role.SCHEDULER)),
        *unreleased_claims(cluster.objects(ResourceClaim, Pod), now),
    ]


def overdue_nodeclaims(objects: Iterable[KubernetesObject], settings: Settings, now: float) -> Iterator[Diagnosis]:
    """Yield the NodeClaims that wait beyond their deadline, by what they wait for."""
    state, slices = Cluster(features=settings.feature_gates), NodeSlices(settings.feature_gates)
    slices.classes = state.classes
    for value in objects:
        if isinstance(value, ResourceSlice):
            slices.apply(value)
        else:
            state.apply(value)
    catalogue, overdue = Catalogue(state), list[tuple[WaitKind, str]]()
    for name, claim in sorted(state.inventory.claims.items()):
        node = state.node_of(claim)
        expanded = catalogue.called(claim.metadata.labels.get(INSTANCE_TYPE_LABEL, ""), claim.spec.node_class_ref.name)
        at = NodeClaimSituation(
            claim=claim,
            nodes=() if node is None else (node.node,),
            slices=slices,
            now=time_of(now),
            instance_type=None if expanded is None else state.inventory.instance_types.get(expanded.name),
            expanded=expanded,
            deadlines=settings.deadlines,
        )
        if found := overdue_wait(at):
            overdue.append((found.awaited, f"{name} ({found.cause})" if found.cause else name))
    for awaited, names in grouped(overdue).items():
        yield _overdue(awaited, tuple(names))


def failing_types(objects: Iterable[KubernetesObject], now: float) -> Iterator[Diagnosis]:
    """Yield the types that are avoided because their machines did not come up. That one is sold out is no fault."""
    for value in sorted((one for one in objects if isinstance(one, InstanceType)), key=lambda one: one.name):
        for failure in (Failure.REGISTRATION, Failure.DEVICES):
            until, where = value.status.row(failure)[1], in_offerings(value.status.failed_offerings(failure))
            if seconds_of(until) > now:
                why = f"its machines failed to {DEEDS[failure]}"
                message = f"InstanceType {value.name} is avoided{where} until {until}: {why}"
                remedy = "read the causes: `kubectl get events -A --field-selector involvedObject.kind=NodeClaim`"
                yield Diagnosis(Health.WARNING, message, remedy)


def overdue_binds(objects: Iterable[KubernetesObject], settings: Settings, now: float) -> Iterator[Diagnosis]:
    """Yield the BindRequests that a running binder would have ended long ago. A promise has a deadline of its own."""
    requests = (one for one in objects if isinstance(one, BindRequest) and not (one.has_ended or one.spec.promise))
    oldest = now - settings.binding_timeout_seconds - OVERDUE_SECONDS
    late = (one for one in requests if seconds_of(one.metadata.creation_timestamp) < oldest)
    if names := tuple(sorted(str(one.key) for one in late)):
        yield _overdue(WaitKind.BINDER, names)


def overdue_starts(objects: Iterable[KubernetesObject], settings: Settings, now: float) -> Iterator[Diagnosis]:
    """Yield our bound pods that kubelet has not set up in time."""
    ours = (pod for pod in objects if isinstance(pod, Pod) and pod.spec.scheduler_name in settings.scheduler_name)
    if names := tuple(sorted(f"{pod.key} on {pod.spec.node_name}" for pod in ours if start_deadline(pod) <= now)):
        yield _overdue(WaitKind.KUBELET, names)


def failing_binds(objects: Iterable[KubernetesObject]) -> Iterator[Diagnosis]:
    """Yield the pods that wait because their binds have failed again and again on the nodes that fit them."""
    waiting = (pod for pod in objects if isinstance(pod, Pod) and not (pod.spec.node_name or pod.is_finished))
    failing = (pod for pod in waiting if (stored := stored_reason(pod)) and stored.has_failing_binds)
    if names := tuple(sorted(str(pod.key) for pod in failing)):
        remedy = "read the causes: `kubectl get events -A --field-selector reason=BindFailed`"
        yield Diagnosis(Health.WARNING, f"the binds of pod {some_of(names)} keep failing", remedy, names)


def pods_on_dead_nodes(objects: Sequence[KubernetesObject], settings: Settings) -> Iterator[Diagnosis]:
    """Yield our pods on nodes that are down. They keep their devices and their quota until they are deleted."""
    down = {one.name for one in objects if isinstance(one, Node) and outage_text(one)}
    there = (pod for pod in objects if isinstance(pod, Pod) and pod.spec.node_name in down and not pod.is_finished)
    ours = (pod for pod in there if pod.spec.scheduler_name in settings.scheduler_name)
    if names := tuple(sorted(f"{pod.key} on {pod.spec.node_name}" for pod in ours)):
        remedy = "repair the node, or delete it if its machine is gone"
        yield Diagnosis(Health.WARNING, f"the node of pod {some_of(names)} is not ready", remedy, names)


def unreleased_claims(objects: Sequence[KubernetesObject], now: float) -> Iterator[Diagnosis]:
    """Yield the deleted claims that keep their devices without a pod.

    Kubernetes 1.34 leaves the claim of an extended resource so if it is deleted before its pod. A claim that is not
    deleted may belong to a pod that is newer than the list of pods.
    """
    pods = {one.metadata.uid for one in objects if isinstance(one, Pod)}
    deleted = (one for one in objects if isinstance(one, ResourceClaim) and one.metadata.is_deleting)
    late = (one for one in deleted if seconds_of(one.metadata.deletion_timestamp) < now - RELEASE_SECONDS)
    allocated = (one for one in late if one.status.allocation is not None)
    users = ((one.key, one.status.reserved_for) for one in allocated)
    unused = (key for key, some in users if all(one.resource == "pods" and one.uid not in pods for one in some))
    if keys := sorted(unused):
        names = tuple(map(str, keys))
        message = f"deleted ResourceClaim {some_of(names)} has no pod, but keeps its devices, which count in GPU hours"
        touch = f"kubectl annotate resourceclaim -n {keys[0].namespace} {keys[0].name} --overwrite retry={int(now)}"
        remedy = f"have kube-controller-manager look at each again, as with `{touch}`; if it stays, read that log"
        yield Diagnosis(Health.WARNING, message, remedy, names)


def _overdue(awaited: WaitKind, names: tuple[str, ...]) -> Diagnosis:
    rule = awaited.rule
    return Diagnosis(
        Health.WARNING, f"{rule.who} {some_of(names)} has waited too long for {rule.what}", rule.remedy, names
    )

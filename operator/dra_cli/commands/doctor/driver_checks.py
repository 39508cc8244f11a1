"""Whether device drivers, and what has to run before them, start on a new node that has the startup taint."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from http import HTTPStatus

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_kube.api import Json
from dra_kube.errors import ApiError
from dra_reports.text.blocks import some_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.inventory.daemonset_overhead import DaemonSetOverhead
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.node_selectors import Taint, Toleration
from dra_scheduling.wire import read_as

DISCOVERED = ("feature.node.kubernetes.io/", "nvidia.com/gpu.present", "nvidia.com/gpu.deploy.")
"""The labels that Node Feature Discovery sets, and those that NVIDIA's GPU Operator derives from them."""
INSTALLERS = frozenset(f"nvidia.com/gpu.deploy.{one}" for one in ("driver", "container-toolkit"))
"""The labels by which the GPU Operator's DaemonSets for the kernel driver and the toolkit select their nodes."""


async def gpu_operator_policies(cluster: ExaminedCluster) -> list[Json]:
    """Return the ClusterPolicies of NVIDIA's GPU Operator, which creates no DaemonSets before the first GPU node."""
    try:
        return await cluster.items("/apis/nvidia.com/v1/clusterpolicies")
    except ApiError as error:
        # A user without the right is refused also where the kind does not exist. The DaemonSets are still checked.
        if error.code not in {HTTPStatus.NOT_FOUND, HTTPStatus.FORBIDDEN}:
            raise
        return []


def of_drivers(
    state: Cluster, pools: Sequence[str], gate: Taint, daemons: Sequence[Json], policies: Sequence[Json]
) -> Iterator[Diagnosis]:
    """Yield what would not start on a new node of these NodePools, so that its devices are never published."""

    def those(is_meant: Callable[[Json], bool]) -> list[DaemonSetOverhead]:
        meant = (one["metadata"] for one in daemons if is_meant(one["spec"]["template"]["spec"]))
        keys = sorted(ObjectKey(one["namespace"], one["name"]) for one in meant)
        return [state.inventory.overhead(key) for key in keys if key in state.inventory.daemon_sets]

    drivers, installers, workers = those(_is_driver), those(_is_installer), those(_is_discovery)
    installing = [one for one in policies if _installs(one)]
    tolerate, stopped = f"tolerate {gate.key}:{gate.effect}", "and does not start under the startup taint"
    if names := _kept_off(drivers, gate):
        message = f"DaemonSet {some_of(names)} looks like a device driver, {stopped}"
        yield Diagnosis(Health.WARNING, message, f"let it {tolerate}", names)
    if names := tuple(one["metadata"]["name"] for one in installing if not _policy_tolerates(one, gate)):
        message = f"ClusterPolicy {some_of(names)} installs NVIDIA's kernel driver or toolkit, {stopped}"
        yield Diagnosis(Health.WARNING, message, f"let the GPU Operator's daemonsets.tolerations {tolerate}", names)
    elif names := _kept_off(installers, gate):
        message = f"DaemonSet {some_of(names)} installs NVIDIA's kernel driver or toolkit, {stopped}"
        yield Diagnosis(Health.WARNING, message, f"let it {tolerate}, in the object that owns it", names)
    waiting = [f"DaemonSet {one.key}" for one in (*drivers, *installers) if _awaits_discovery(state, pools, one)]
    waiting += [f"ClusterPolicy {one['metadata']['name']}" for one in installing]
    if waiting and not any(one.tolerates((gate,)) for one in workers):
        names = _kept_off(workers, gate)
        why = f"its DaemonSet {some_of(names)} does not start under the startup taint" if names else "it is not found"
        message = f"{some_of(waiting)} needs a node label of Node Feature Discovery, and {why}"
        remedy = f"run its worker and let it {tolerate}, or put the label into the NodePool's template"
        yield Diagnosis(Health.WARNING, message, remedy, tuple(waiting))


def _kept_off(daemons: Iterable[DaemonSetOverhead], gate: Taint) -> tuple[str, ...]:
    return tuple(str(one.key) for one in daemons if not one.tolerates((gate,)))


def _awaits_discovery(state: Cluster, pools: Sequence[str], daemon: DaemonSetOverhead) -> bool:
    """Whether each way to meet its node affinity takes a discovered label that none of the NodePools sets."""
    templates = [one for one in map(state.inventory.template, pools) if one is not None]
    terms = [[one for one in term if one.key.startswith(DISCOVERED) and not one.may_be_absent] for term in daemon.terms]
    # Not `may_run`: a label that only an InstanceType promises is not on the node.
    is_met = (not term or any(one.requirements.is_within(term) for one in templates) for term in terms)
    return bool(terms) and not any(is_met)


def _is_driver(pod: Json) -> bool:
    """Whether it registers with kubelet as a DRA driver or device plugin does. CSI drivers register the same way."""
    paths = [one["hostPath"]["path"] for one in pod.get("volumes", ()) if "hostPath" in one]
    is_csi = any(word in one.get("image", "") for one in pod["containers"] for word in ("csi", "registrar"))
    return not is_csi and any("plugins_registry" in one or "device-plugins" in one for one in paths)


def _is_installer(pod: Json) -> bool:
    return not INSTALLERS.isdisjoint(pod.get("nodeSelector") or ())


def _is_discovery(pod: Json) -> bool:
    """Whether it is the worker of Node Feature Discovery. Its image also runs other programs."""
    return any(word.endswith("nfd-worker") for one in pod["containers"] for word in one.get("command") or ())


def _installs(policy: Json) -> bool:
    """Whether the GPU Operator brings the kernel driver or the toolkit, as it does by default."""
    spec = policy.get("spec") or {}
    return any((spec.get(part) or {}).get("enabled", True) for part in ("driver", "toolkit"))


def _policy_tolerates(policy: Json, gate: Taint) -> bool:
    written = ((policy.get("spec") or {}).get("daemonsets") or {}).get("tolerations") or ()
    return any(read_as(Toleration, one).tolerates(gate) for one in written)

"""DeviceTaintRules that taint no device, and running pods whose devices are tainted, unhealthy or gone."""

from collections.abc import Iterable, Iterator

from dra_cli.commands.check.findings import Remark, Remarks, warning
from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_reports.status.fault_messages import faults_text
from dra_reports.text.subjects import ManifestSubject, subject_of
from dra_scheduling.basics.features import Features
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice


def rule_remarks(rule: DeviceTaintRule, published: frozenset[DeviceID]) -> Remarks:
    """Yield what is suspicious in a rule, held against the devices of the input."""
    selector = rule.spec.device_selector
    if selector is None:
        yield warning("$.spec.deviceSelector", "taints no device: without a selector a rule selects none")
    elif published and not any(map(selector.selects, published)):
        yield warning("$.spec.deviceSelector", f"selects none of the {len(published)} devices of the input")


def devices_of(slices: Iterable[ResourceSlice]) -> frozenset[DeviceID]:
    """Return every device that a slice of any generation publishes."""
    return frozenset(
        DeviceID(value.spec.driver, value.spec.pool.name, device.name)
        for value in slices
        for device in value.spec.devices
    )


def fault_remarks(manifests: LoadedManifests, features: Features) -> Iterator[tuple[ManifestSubject, Remark]]:
    """Yield a warning for each such pod of the files."""
    running = [pod for pod in manifests.of(Pod) if pod.spec.node_name and subject_of(pod) in manifests.files]
    if not running:
        return
    cluster = Cluster(manifests.settings.scheduler_names, features, gpu=manifests.settings.gpu)
    for value in manifests.objects:
        if isinstance(value, DeviceClass | ResourceSlice | DeviceTaintRule | ResourceClaim):
            cluster.apply(value)
    for pod in running:
        cluster.apply(pod)
    for pod in filter(cluster.faults.of, running):
        yield subject_of(pod), warning("$.status", faults_text(cluster, pod))

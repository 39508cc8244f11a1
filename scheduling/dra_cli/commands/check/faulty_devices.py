"""Running pods whose devices are tainted or unhealthy."""

from collections.abc import Iterator

from dra_cli.commands.check.findings import Remark, warning
from dra_cli.emulation.loaded_manifests import ManifestSubject, World, subject_of
from dra_scheduling.basics.features import Features
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.status.fault_messages import faults_text
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import ResourceSlice


def fault_remarks(world: World, features: Features) -> Iterator[tuple[ManifestSubject, Remark]]:
    """Yield a warning for each such pod of the files."""
    running = [pod for pod in world.of(Pod) if pod.spec.node_name and subject_of(pod) in world.files]
    if not running:
        return
    cluster = Cluster(world.settings.scheduler_names, features)
    for value in world.objects:
        if isinstance(value, ResourceSlice | DeviceTaintRule | ResourceClaim):
            cluster.apply(value)
    for pod in running:
        cluster.apply(pod)
    for pod in filter(cluster.faults.of, running):
        yield subject_of(pod), warning("$.status", faults_text(cluster, pod))

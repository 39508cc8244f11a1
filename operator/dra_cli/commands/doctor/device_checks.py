"""What DRA drivers publish, whether pods can ask for it, and which pods run on faulty devices."""

from collections.abc import Iterable, Iterator, Sequence

from dra_cli.commands.check.device_classes import uncounted_gpu_drivers
from dra_cli.commands.check.offered_devices import OfferedDevices, selected
from dra_cli.commands.check.resource_slices import sharing_traps
from dra_cli.commands.check.two_ways import ONE_WAY, announcers
from dra_cli.commands.check.uncounted_resources import uncounted_text
from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_cli.sources.scheduler_flags import written_gpu
from dra_operator.settings import Role
from dra_reports.listings.fault_rows import fault_records
from dra_reports.text.blocks import counted, some_of
from dra_scheduling.basics.features import Features
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.charges.gpu_setting import gpu_named
from dra_scheduling.charges.unlisted_classes import unlisted_classes
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.nodes.launchable_room import LaunchableRoom
from dra_scheduling.devices import INCOMPLETE, PoolIndex
from dra_scheduling.fit.two_ways import REMEDY
from dra_scheduling.jobs.shard_scope import ShardScope
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.device_faults import unhealthy_resources
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.shards import Shard
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.queues.amounts import GPU, DeviceResource
from dra_scheduling.queues.queue_spec import terms_of
from dra_scheduling.queues.queue_warnings import listing_advice, model_warnings, unlisted_warnings
from dra_scheduling.wire import KubernetesObject

KINDS: tuple[type, ...] = (DeviceClass, ResourceSlice, Node, Queue)


async def check_devices(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return the drivers, the pools that hand out nothing, and the classes and drivers that do not meet."""
    objects = cluster.objects(ResourceSlice, DeviceClass)
    unread = [
        Diagnosis(Health.WARNING, f"cannot be read: {problem}", "correct the object, or upgrade dra-scheduler")
        for problem in cluster.live.skipped
    ]
    found = [*unread, *diagnoses_of(objects, installation.settings_of(Role.SCHEDULER).feature_gates)]
    queues = [one for one in cluster.objects(Queue) if isinstance(one, Queue)]
    defined = {resource.name for one in queues for resource in terms_of(one).defined}
    state = cluster.derived(state_of, (installation, None, tuple(filter(cluster.objects, KINDS))))
    found += (*two_way_findings(state), *uncounted_gpu_findings(state), *faulty_pod_findings(cluster, installation))
    if defined:
        if gaps := state.charges.model_gaps():
            kinds = tuple(filter(cluster.objects, (*KINDS, NodePool, InstanceType)))
            gaps = LaunchableRoom(cluster.derived(state_of, (installation, None, kinds))).model_gaps()
        unlisted = unlisted_classes(
            (one for one in state.charges.device_views() if one[0].name in defined), state.classes
        )
        for name in sorted(state.queues.objects):
            problems = (
                *model_warnings(state.queues, name, gaps),
                *unlisted_warnings(state.queues.terms(name), unlisted),
            )
            found += (
                Diagnosis(Health.WARNING, f"Queue {name}: {one}", f"kubectl edit queue {name}") for one in problems
            )
    return found


def state_of(cluster: ExaminedCluster, key: tuple[Installation, Shard | None, tuple[type, ...]]) -> Cluster:
    """Return what a shard, or None for all, sees of some kinds. Checks share it if they name only kinds that occur."""
    installation, shard, kinds = key
    settings = installation.settings_of(Role.SCHEDULER)
    scope = ShardScope(shard, settings.scheduler_name) if shard else None
    seen = [one for one in cluster.objects(*kinds) if scope is None or scope.seen(one) is not None]
    state = Cluster(features=settings.feature_gates, gpu=counted_gpu(seen, installation))
    for value in seen:
        state.apply(value)
    return state


def counted_gpu(objects: Iterable[object], installation: Installation) -> DeviceResource:
    """Return the `DRA_GPU` that is published or the Queues state; else that of the Deployment, or the shell."""
    queues = [one for one in objects if isinstance(one, Queue)]
    written = [one.status.gpus.setting for one in queues if one.status.gpus]
    # An empty text stands for the default, but an older release, which `--pre` may meet, writes no other.
    if installation.published is None and (any(written) or (written and not installation.of_role(Role.SCHEDULER))):
        return written_gpu(queues)
    return gpu_named(installation.settings_of(Role.SCHEDULER).gpu)


def two_way_findings(state: Cluster) -> Iterator[Diagnosis]:
    """Yield the nodes whose device plugin and DRA driver announce the same devices."""
    twice = (one for _, one in sorted(state.nodes.items()) if one.twice)
    for who, nodes in grouped_by(twice, announcers).items():
        names = tuple(one.node.name for one in nodes)
        message = f"on node {some_of(names)}, {who} announce the same devices, {ONE_WAY}"
        yield Diagnosis(Health.WARNING, message, REMEDY, names)


def faulty_pod_findings(cluster: ExaminedCluster, installation: Installation) -> Iterator[Diagnosis]:
    """Yield the running pods whose device is tainted, unhealthy or published no more. Nodes are checked elsewhere."""
    bound = (pod for pod in cluster.objects(Pod) if isinstance(pod, Pod) and pod.spec.node_name)
    if not (pods := [pod for pod in bound if pod.has_claims or any(unhealthy_resources(pod))]):
        return
    # The state that the other checks share has no pods and claims, since they ask what an empty cluster offers.
    features = installation.settings_of(Role.SCHEDULER).feature_gates
    state = Cluster(features=features, gpu=counted_gpu(cluster.objects(Queue), installation))
    for value in (*cluster.objects(DeviceClass, ResourceSlice, DeviceTaintRule, ResourceClaim), *pods):
        state.apply(value)
    if records := fault_records(state):
        names = tuple(dict.fromkeys(one["pod"] for one in records))
        lines = tuple("pod {pod} on {node}: {device}: {cause}".format_map(one) for one in records)
        remedy = "repair the device, or delete the pod so that it starts on another; `dra devices` lists the causes"
        yield Diagnosis(Health.WARNING, f"pod {some_of(names)} runs on a faulty device", remedy, lines)


def uncounted_gpu_findings(state: Cluster) -> Iterator[Diagnosis]:
    """Yield the extended resources and the classes of GPUs that no queue counts."""
    if text := uncounted_text(state, state.offers):
        yield Diagnosis(Health.WARNING, *text)
    for name, one in sorted(state.classes.classes.items()):
        if drivers := uncounted_gpu_drivers(one, state):
            message = f"no queue counts the GPUs of driver {some_of(drivers)} that claims get by DeviceClass {name}"
            yield Diagnosis(Health.WARNING, message, listing_advice(GPU))


def diagnoses_of(objects: Sequence[KubernetesObject], features: Features) -> list[Diagnosis]:
    """Return what there is to say about the slices and classes among the objects."""
    classes = [one for one in objects if isinstance(one, DeviceClass)]
    by_driver = grouped_by((one for one in objects if isinstance(one, ResourceSlice)), lambda one: one.spec.driver)
    if not by_driver:
        remedy = "install a DRA driver, or read its log; the GPUs of device plugins are scheduled without one"
        return [Diagnosis(Health.WARNING, "no DRA driver publishes a ResourceSlice", remedy)]
    found: list[Diagnosis] = []
    unused = {one.metadata.name for one in classes}
    for driver, slices in sorted(by_driver.items()):
        offer = OfferedDevices(slices, features)
        selecting = sorted(one.metadata.name for one in classes if _selects(one, offer))
        unused -= set(selecting)
        found += [_of_driver(driver, slices, offer.everything.count, selecting), *_of_pools(driver, slices, features)]
        traps = sorted({trap for one in slices for trap, _ in sharing_traps(one)})
        found += (Diagnosis(Health.WARNING, f"with driver {driver}, {one.problem}", one.remedy) for one in traps)
    if names := tuple(sorted(unused)):
        remedy = "if such devices should exist, install their driver; `dra dump | dra check -` examines the selectors"
        found.append(Diagnosis(Health.NOTE, f"no device is selected by DeviceClass {some_of(names)}", remedy, names))
    return found


def _selects(device_class: DeviceClass, offer: OfferedDevices) -> bool:
    found = selected(device_class.spec.selectors, offer, offer.everything)
    return found is not None and found.count > 0


def _of_driver(driver: str, slices: Sequence[ResourceSlice], devices: int, classes: Sequence[str]) -> Diagnosis:
    pools = len({one.spec.pool.name for one in slices})
    message = f"driver {driver} publishes {counted(devices, 'device')} in {counted(pools, 'pool')}"
    if not devices:
        return Diagnosis(Health.WARNING, message, "read the driver's log on a node that has such devices")
    if not classes:
        remedy = f'create a DeviceClass with the selector device.driver == "{driver}"'
        return Diagnosis(Health.WARNING, f"{message}, but no DeviceClass selects any", remedy)
    return Diagnosis(Health.OK, f"{message}, for DeviceClass {some_of(classes)}")


def _of_pools(driver: str, slices: Sequence[ResourceSlice], features: Features) -> Iterator[Diagnosis]:
    index = PoolIndex(features)
    for one in slices:
        index.apply(one)
    for reason, problems in grouped_by(index.problems(), lambda one: one[1].reason).items():
        lines = [f"pool {key} has no usable devices: {problem.text}" for key, problem in problems]
        message = lines[0] + (f" (and {counted(len(lines) - 1, 'more pool')})" if lines[1:] else "")
        if reason == INCOMPLETE:
            remedy = f"if this lasts, restart the driver {driver} on that node"
            yield Diagnosis(Health.WARNING, message, remedy, tuple(lines))
        else:
            remedy = f"correct or upgrade the driver {driver}; `dra dump | dra check -` names the fields"
            yield Diagnosis(Health.ERROR, message, remedy, tuple(lines))

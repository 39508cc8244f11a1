"""Bad machines behind NodeClaims that Karpenter planned. The test plays Karpenter; `tests/machines` runs it."""

import datetime as dt
from collections.abc import Iterator

import pytest

from dra_builders import manifests
from dra_builders.karpenter import CLASS, STUCK
from dra_cluster.faults import Hold, Match
from dra_cluster.machines import NODE_CLAIMS, POOLS, Machines
from dra_cluster.mirror import PODS
from dra_cluster.operators import Operators, RunningOperator
from dra_cluster.proxy import Proxy
from dra_cluster.world import NODES, World
from dra_controlplane.client import path_of
from dra_controlplane.waiting import clock
from dra_kube.api import Json
from dra_scheduling.nodeclaims.conditions import UNFIT_TAINT
from dra_scheduling.nodeclaims.lifecycle import REVIEW_SECONDS
from dra_scheduling.waits import WaitKind

PHASE_SECONDS = 40
DEADLINE_SECONDS = 3 * PHASE_SECONDS
LATEST_SECONDS = DEADLINE_SECONDS + 2 * REVIEW_SECONDS
FOREIGN = {"key": "example.com/broken", "effect": "NoSchedule"}
ELSEWHERE = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "example.com/elsewhere", "operator": "Exists"}]}]}
INITIALIZED = {"type": "Initialized", "status": "True", "reason": "Initialized"}


class Theirs:
    """A NodePool of Karpenter with one machine of two GPUs, which DRA serves as an extended resource."""

    def __init__(self, machines: Machines) -> None:
        self.machines, self.world, self.api = machines, machines.world, machines.api
        self.gpu, self.name = self.world.resource, ""
        self.gpu_class = self.world.gpu_class(extended=self.gpu)
        spec = {"template": {"spec": {"nodeClassRef": CLASS, "requirements": []}}}
        pool = {"apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": machines.pool}, "spec": spec}
        machines.create(POOLS, pool)

    def launch(self, *drivers: str, is_initialized: bool = False, plugin: str = "") -> None:
        """Registers the machine. Without a device plugin, Karpenter waits for its GPUs unless they are claimed."""
        room = {"cpu": "8", "memory": "64Gi", "pods": "110"} | ({} if drivers else {self.gpu: "2"})
        requests = {"cpu": "1", "pods": "1"} | ({} if drivers else {self.gpu: "1"})
        self.name = self.machines.claim("n", *drivers, group=CLASS["group"], resources={"requests": requests})
        self.machines.launch(self.name)
        labels = {"karpenter.sh/initialized": "true"} if is_initialized else {}
        self.machines.node(self.name, labels=labels, **({self.gpu: plugin} if plugin else {}))
        self.edit_node({"spec": {"taints": None}})
        now = dt.datetime.fromtimestamp(clock().time_of_day(), dt.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        said = [{"type": kind, "status": "True", "reason": kind} for kind in ("Launched", "Registered")]
        said.append(INITIALIZED if is_initialized else STUCK)
        conditions = [{**condition, "message": "", "lastTransitionTime": now} for condition in said]
        status = {"nodeName": self.name, "capacity": room, "allocatable": room, "conditions": conditions}
        self.api.patch(path_of(NODE_CLAIMS, self.name, subresource="status"), {"status": status})

    def limit(self, **limits: str) -> None:
        self.api.patch(path_of(POOLS, self.machines.pool), {"spec": {"limits": limits}})
        status = {"resources": {"cpu": "8", "nodes": "1"}}
        self.api.patch(path_of(POOLS, self.machines.pool, subresource="status"), {"status": status})

    def edit_node(self, patch: Json) -> None:
        self.api.patch(path_of(NODES, self.name), patch)

    def publish(self, *, tainted: int = 0, count: int = 2) -> None:
        gpus = manifests.numbered(count)
        devices = [gpu | {"taints": [FOREIGN]} for gpu in gpus[:tainted]] + gpus[tainted:]
        self.world.publish(self.name, devices)

    def publish_network(self) -> None:
        pool, devices = manifests.pool(self.name), [manifests.device("nic")]
        driver = f"nic-{self.world.id}.example.com"
        self.world.create(
            manifests.resource_slice(self.name, driver=driver, pool=pool, devices=devices, nodeName=self.name)
        )

    def run_other(self, *, is_job: bool, cpu: str = "1") -> None:
        """Another scheduler's pod, which does not wait for the initialization."""
        pod = manifests.pod("other", limits={"cpu": cpu}, nodeName=self.name, schedulerName="default-scheduler")
        self.world.create(pod)
        # A pod that has not started loses no work.
        if is_job:
            self.world.patch_status(PODS, "other", {"phase": "Running"})

    def ask(self, gpus: int = 2, **spec: object) -> None:
        self.world.pod("train", limits={"cpu": "1", self.gpu: gpus}, **spec)
        self.world.pending("train")

    @property
    def is_cordoned(self) -> bool:
        return bool(self.api.get(NODES, self.name)["spec"].get("unschedulable"))

    def stays(self, seconds: float = 2 * LATEST_SECONDS) -> None:
        clock().sleep(seconds)
        assert self.machines.get(self.name)
        assert not self.world.events(self.name, "FaultyNodeTimeout")

    def goes(self, reason: str, cause: str) -> None:
        self.world.mirror.until(lambda: not self.machines.get(self.name), "the end", seconds=LATEST_SECONDS)
        self.world.told(self.name, reason, cause)


@pytest.fixture
def theirs(world: World, operators: Operators, machines: Machines, nodeclaims: RunningOperator) -> Iterator[Theirs]:
    nodeclaims.kill()
    times = {f"{phase}_timeout_seconds": str(PHASE_SECONDS) for phase in ("gate", "registration", "binding")}
    operator = operators.add("impatient", roles="nodeclaims", account="dra-nodeclaims", **times)
    operator.run()
    yield Theirs(machines)
    operator.kill()


@pytest.mark.parametrize("is_empty", [True, False])
def test_the_devices_of_a_network_driver_do_not_stand_for_the_gpus(theirs: Theirs, *, is_empty: bool) -> None:
    theirs.launch()
    theirs.publish_network()
    if not is_empty:
        theirs.run_other(is_job=False)
    theirs.ask()

    theirs.goes("ResourceTimeout", f'offers no "{theirs.gpu}"')
    assert not theirs.world.events(theirs.name, "ServedByDRA")


def test_an_empty_node_whose_gpus_are_tainted_is_called_initialized_so_that_karpenter_sees_none(theirs: Theirs) -> None:
    theirs.launch()
    theirs.publish(tainted=1)
    theirs.ask()

    theirs.machines.until(theirs.name, "Initialized", "True", "ServedByDRA")
    theirs.stays()
    theirs.limit(cpu="8")
    theirs.goes("FaultyNodeTimeout", f'has 1 of 2 "{theirs.gpu}"')


@pytest.mark.parametrize("fault", [{"tainted": 1}, {"count": 1}], ids=str)
def test_under_a_job_a_node_with_fewer_gpus_than_karpenter_thinks_is_cordoned_while_it_blocks_a_pod(
    theirs: Theirs, fault: dict[str, int]
) -> None:
    theirs.launch()
    theirs.run_other(is_job=True)
    theirs.publish(**fault)
    theirs.stays()
    theirs.ask()
    theirs.stays(DEADLINE_SECONDS - 5)

    theirs.world.mirror.until(lambda: theirs.is_cordoned, "the cordon", seconds=LATEST_SECONDS)
    theirs.world.told(theirs.name, "FaultyNodeTimeout", "has 1 of 2", "stays while jobs run")
    theirs.world.remove(PODS, "train")
    theirs.world.mirror.until(lambda: not theirs.is_cordoned, "the end of the cordon", seconds=2 * REVIEW_SECONDS)


def test_a_rule_taints_gpus_as_their_driver_does(theirs: Theirs) -> None:
    theirs.launch()
    theirs.run_other(is_job=False)
    theirs.publish()
    theirs.stays()
    spec = {"deviceSelector": {"driver": theirs.world.driver, "device": "gpu-0"}, "taint": FOREIGN}
    theirs.world.create(
        {"apiVersion": "resource.k8s.io/v1", "kind": "DeviceTaintRule", "metadata": {"name": theirs.name}, "spec": spec}
    )
    theirs.ask()

    theirs.goes("FaultyNodeTimeout", "has 1 of 2")


def test_karpenter_does_not_count_on_a_node_that_is_full_anyway(theirs: Theirs) -> None:
    theirs.launch()
    theirs.run_other(is_job=True, cpu="8")
    theirs.publish(tainted=1)
    theirs.ask()

    theirs.stays()


def test_karpenter_counts_on_tainted_gpus_for_a_claim_whatever_the_limit(theirs: Theirs) -> None:
    world = theirs.world
    theirs.launch(world.driver, is_initialized=True)
    theirs.publish(tainted=2)
    world.pod("train", manifests.from_template("gpu", world.gpu_template(theirs.gpu_class)))

    theirs.goes("FaultyNodeTimeout", "has tainted devices")


FAULTS = {
    "has taint example.com/broken": lambda theirs: theirs.edit_node({"spec": {"taints": [FOREIGN]}}),
    "Ready=Unknown": lambda theirs: (
        theirs.world.patch_status(NODES, theirs.name, {"conditions": [{"type": "Ready", "status": "Unknown"}]}),
        theirs.edit_node({"spec": {"taints": [{"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}]}}),
    ),
    "has 1 of 2": lambda theirs: theirs.world.patch_status(NODES, theirs.name, {"allocatable": {theirs.gpu: "1"}}),
}


@pytest.mark.parametrize("limit", [{"cpu": "15"}, {"nodes": "1"}], ids=str)
@pytest.mark.parametrize("fault", FAULTS)
def test_an_empty_node_with_a_fault_that_karpenter_sees_blocks_a_pod_only_at_the_limit(
    theirs: Theirs, fault: str, limit: dict[str, str]
) -> None:
    theirs.launch(is_initialized=True, plugin="2")
    FAULTS[fault](theirs)
    theirs.limit(cpu="16", nodes="2")
    theirs.ask()
    theirs.stays()
    theirs.limit(**limit)

    theirs.stays(DEADLINE_SECONDS - 5)
    theirs.goes("FaultyNodeTimeout", fault)


def tainted_at_the_limit(theirs: Theirs) -> None:
    theirs.launch(is_initialized=True, plugin="2")
    theirs.edit_node({"spec": {"taints": [FOREIGN]}})
    theirs.limit(cpu="8")


def test_it_stays_for_a_pod_that_is_bound_while_it_is_given_up(theirs: Theirs, proxy: Proxy) -> None:
    tainted_at_the_limit(theirs)
    hold = Hold()
    proxy.disturb(Match(path=f"/nodeclaims/{theirs.name}", body='preconditions|/disruption"'), hold.before())
    theirs.ask()
    hold.reached(LATEST_SECONDS)
    theirs.run_other(is_job=True)

    hold.release()
    clock().sleep(30)

    assert theirs.machines.get(theirs.name)
    theirs.world.told(theirs.name, "DisruptionGivenUp", "there are pods on it again")


@pytest.mark.parametrize("is_bound", [False, True])
def test_without_a_scheduler_it_is_closed_and_goes_unless_a_bind_was_on_its_way(
    theirs: Theirs, scheduler: RunningOperator, *, is_bound: bool
) -> None:
    tainted_at_the_limit(theirs)
    theirs.ask()
    scheduler.kill()
    clock().sleep(DEADLINE_SECONDS + WaitKind.REMOVAL.seconds + 5)
    theirs.world.told(theirs.name, "RemovalTimeout", "no scheduler has removed")
    assert UNFIT_TAINT.key in theirs.machines.taints(theirs.name)

    if is_bound:
        theirs.run_other(is_job=False)
    clock().sleep(3 * PHASE_SECONDS)

    if is_bound:
        assert theirs.machines.get(theirs.name)
        assert UNFIT_TAINT.key not in theirs.machines.taints(theirs.name)
        theirs.world.told(theirs.name, "DisruptionGivenUp", "there are pods on it again")
    else:
        theirs.goes("Disrupted", "is at its limit")


def test_its_time_begins_when_it_is_empty(theirs: Theirs) -> None:
    tainted_at_the_limit(theirs)
    theirs.run_other(is_job=False)
    theirs.ask()
    theirs.stays()
    theirs.world.remove(PODS, "other")

    theirs.stays(DEADLINE_SECONDS - 5)
    theirs.goes("FaultyNodeTimeout", "is at its limit")


@pytest.mark.parametrize(
    "wish",
    [
        {"spec": {"unschedulable": True}},
        {"metadata": {"annotations": {"karpenter.sh/do-not-repair": "true"}}},
        {"metadata": {"annotations": {"karpenter.sh/do-not-disrupt": "true"}}},
    ],
    ids=str,
)
def test_it_stays_if_somebody_wants_it(theirs: Theirs, wish: Json) -> None:
    tainted_at_the_limit(theirs)
    theirs.edit_node(wish)
    theirs.ask()

    theirs.stays()


@pytest.mark.parametrize(
    "pod",
    [
        {"gpus": 3},
        {"nodeSelector": {"topology.kubernetes.io/zone": "b"}},
        {"nodeSelector": {"example.com/elsewhere": "true"}},
        {"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": ELSEWHERE}}},
    ],
    ids=str,
)
def test_it_stays_for_a_pod_that_waits_for_another_reason(theirs: Theirs, pod: Json) -> None:
    tainted_at_the_limit(theirs)
    theirs.ask(**pod)

    theirs.stays()


def test_it_stays_for_a_pod_that_wants_this_very_node(theirs: Theirs) -> None:
    tainted_at_the_limit(theirs)
    theirs.ask(on=theirs.name)

    theirs.stays()

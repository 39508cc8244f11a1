"""Fixtures of the tests in which scheduler and binder share a cluster with the tests before and after."""

import uuid
from collections.abc import Generator, Iterator

import pytest

from dra_cluster.cluster import Cluster, real_cluster
from dra_cluster.kwok import Kwok
from dra_cluster.machines import Machines
from dra_cluster.mirror import Mirror
from dra_cluster.operators import Operators, RunningOperator, run_all
from dra_cluster.planning import Planning
from dra_cluster.proxy import Proxy
from dra_cluster.witness import Witness, devices_taken, leftovers
from dra_cluster.world import World
from dra_controlplane.client import ApiClient
from dra_controlplane.installation import BASE, KWOK, apply_rights, install
from dra_controlplane.server import ControlPlane


@pytest.fixture(scope="session")
def installed(api: ApiClient) -> None:
    install(api, BASE)


@pytest.fixture(scope="session")
def strangers(api: ApiClient) -> None:
    """What others may write where the tests read.

    This Event is the one of kube-apiserver when its default ServiceCIDR could not be created at once.
    """
    about_nothing = {"kind": "ServiceCIDR", "apiVersion": "networking.k8s.io/v1"}
    api.create(
        {
            "apiVersion": "v1",
            "kind": "Event",
            "metadata": {"name": f"nobody.{uuid.uuid4().hex[:16]}", "namespace": "default"},
            "involvedObject": about_nothing,
            "type": "Warning",
            "reason": "KubernetesDefaultServiceCIDRError",
            "message": "The default ServiceCIDR can not be created",
        }
    )


@pytest.fixture(scope="session")
def shared_cluster(control_plane: ControlPlane, api: ApiClient, installed: None, strangers: None) -> Iterator[Cluster]:
    apply_rights(api, KWOK)
    with real_cluster(control_plane, {}) as cluster:
        yield cluster


@pytest.fixture
def cluster(shared_cluster: Cluster) -> Cluster:
    """What the fixtures below are made of. The conftest.py of tests/cluster puts it on the virtual clock."""
    return shared_cluster


@pytest.fixture
def mirror(cluster: Cluster) -> Mirror:
    return cluster.mirror


@pytest.fixture
def witness(cluster: Cluster) -> Witness:
    return cluster.witness


@pytest.fixture
def proxy(cluster: Cluster) -> Proxy:
    return cluster.proxy


@pytest.fixture
def operators(cluster: Cluster) -> Operators:
    return cluster.operators


@pytest.fixture
def scheduler(operators: Operators) -> RunningOperator:
    """The role `scheduler` in a process of its own; started again for the next test if a test ends it."""
    return operators.of_role("scheduler")


@pytest.fixture
def binder(operators: Operators) -> RunningOperator:
    """The role `binder`, likewise."""
    return operators.of_role("binder")


@pytest.fixture
def nodeclaims(operators: Operators) -> RunningOperator:
    """The role `nodeclaims`, likewise."""
    return operators.of_role("nodeclaims")


@pytest.fixture
def podgroups(operators: Operators) -> RunningOperator:
    """The role `podgroups` in a process of its own, which a test has to start."""
    return operators.of_role("podgroups")


@pytest.fixture
def machines(ground: World, nodeclaims: RunningOperator) -> Iterator[Machines]:
    """An instance type, and NodeClaims that the role `nodeclaims` looks after; the test is their provider."""
    run_all(nodeclaims)
    machines = Machines(ground)
    yield machines
    machines.leave()


@pytest.fixture
def provider(operators: Operators) -> RunningOperator:
    """The role `kwok` in a process of its own. It would make up machines for any test, so it is not to outlive one."""
    return operators.of_role("kwok")


@pytest.fixture
def kwok(machines: Machines, proxy: Proxy, provider: RunningOperator) -> Iterator[Kwok]:
    """An instance type, and NodeClaims whose machines the role `kwok` makes up."""
    provider.run()
    kwok = Kwok(machines)
    yield kwok
    proxy.calm()
    provider.run()
    kwok.leave()
    provider.kill()


@pytest.fixture
def ground(cluster: Cluster, mirror: Mirror, witness: Witness, namespace: str, proxy: Proxy) -> Iterator[World]:
    """A part of the cluster, with nobody at work yet; no device may be in two claims there."""
    world = World(cluster.api, mirror, namespace)
    yield world
    try:
        shared = witness.shared_now if world.is_contested else witness.violations
        assert shared(world.driver) == []
    finally:
        proxy.calm()
        world.leave()
        mirror.forget(namespace)


@pytest.fixture
def world(ground: World, proxy: Proxy, scheduler: RunningOperator, binder: RunningOperator) -> Iterator[World]:
    """A part of the cluster with both roles at work. In the end nothing may be left over in it."""
    run_all(scheduler, binder)
    yield ground
    proxy.calm()
    run_all(scheduler, binder)
    wait_for_rest(ground, scheduler, binder)


@pytest.fixture
def planning(world: World) -> Iterator[Planning]:
    """A NodePool for which NodeClaims are planned; the test is their provider."""
    planning = Planning(world)
    planning.node_pool()
    yield planning
    planning.leave()


@pytest.fixture
def contest(world: World, control_plane: ControlPlane) -> Iterator[World]:
    """The stock kube-scheduler is at work on the same devices: one may be given out twice, but never for good."""
    world.is_contested = True
    control_plane.start_scheduler(is_stock=True)
    yield world
    # Whoever kills it in the middle of something leaves a claim behind that nobody looks after.
    world.mirror.until(lambda: not leftovers(world.mirror, world.namespace), "the schedulers to be at rest")
    control_plane.end("kube-scheduler")


def wait_until_free(world: World, scheduler: RunningOperator) -> None:
    """Waits until no device is taken, and the scheduler knows it."""
    world.mirror.until(
        lambda: devices_taken(world.mirror) == 0 and scheduler.metric('dra_scheduler_devices{state="reserved"}') == 0,
        "free devices",
    )


def wait_for_rest(world: World, scheduler: RunningOperator, binder: RunningOperator) -> None:
    """Waits until nothing is under way or left over, and both count exactly the devices that the API says are taken."""

    def unrest() -> str:
        counts = {
            "API": devices_taken(world.mirror),
            "ledger": scheduler.metric('dra_scheduler_devices{state="reserved"}'),
            "binder": binder.metric('dra_scheduler_devices{state="allocated"}'),
        }
        differences = [] if len(set(counts.values())) == 1 else [f"devices taken: {counts}"]
        return "\n".join(leftovers(world.mirror, world.namespace) + differences)

    try:
        world.mirror.until(lambda: not unrest(), "rest")
    except TimeoutError:
        pytest.fail(f"not at rest: {unrest()}")


@pytest.fixture(scope="module", autouse=True)
def end_of_file() -> Iterator[None]:
    yield
    for operators in Operators.OPEN:
        operators.end_file()


def pytest_runtest_setup() -> None:
    for operators in Operators.OPEN:
        operators.begin_logs()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Shows what the operators said during a test that failed, and where their threads are."""
    report = yield
    if report.failed:
        report.sections.extend(section for operators in Operators.OPEN for section in operators.logs())
    return report

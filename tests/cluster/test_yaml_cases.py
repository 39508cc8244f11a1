"""The cases of the library with the whole operator: decided as they say, and carried out to the letter."""

from collections.abc import Iterator

import pytest

from dra_cases import Case, cases
from dra_cluster.cluster import Cluster
from dra_cluster.fixtures import wait_until_free
from dra_cluster.operators import RunningOperator
from dra_cluster.play import Play
from dra_cluster.witness import leftovers
from dra_cluster.world import World

pytestmark = pytest.mark.slow

CASES = [case for case in cases() if not case.expectation.offline]
SWITCHED = [case for case in CASES if case.expectation.feature_gates]
ONCE = [case for case in CASES if case not in SWITCHED and not case.expectation.again]
TWICE = [case for case in CASES if case not in SWITCHED and case.expectation.again]
STORAGE = {"PersistentVolume", "PersistentVolumeClaim", "StorageClass"}
CHANGING_ALLOCATIONS = {"DRADeviceCompatibilityGroups", "DRAOptionalNodeOperations"}
LATER_FIELDS = {
    "allowMultipleAllocations": "DRAConsumableCapacity",
    "distinctAttribute": "DRAConsumableCapacity",
    "sharedCounters": "DRAPartitionableDevices",
    "perDeviceNodeSelection": "DRAPartitionableDevices",
    "bindingConditions": "DRADeviceBindingConditions",
    "bindsToNode": "DRADeviceBindingConditions",
    "declaredFeatures": "NodeDeclaredFeatures",
}


def where_they_run(chosen: list[Case]) -> list:
    """Only the real server has a controller for volumes, gives a pod its overhead, and validates an allocation."""

    def needs_server(body) -> bool:
        return body["kind"] in STORAGE or (body["kind"] == "Pod" and "overhead" in body["spec"])

    def is_real(case: Case) -> bool:
        return any(map(needs_server, case.objects)) or not CHANGING_ALLOCATIONS.isdisjoint(
            case.expectation.feature_gates
        )

    def marks(case: Case) -> list:
        text = str(case.objects)
        gates = [gate for field, gate in LATER_FIELDS.items() if field in text]
        of_devices = str([one for one in case.objects if one["kind"].startswith("Resource")])
        gates += ["DRADeviceTaints"] * ("'taints'" in of_devices or "'tolerations'" in of_devices)
        return [pytest.mark.controlplane] * is_real(case) + [pytest.mark.since("1.36", gate) for gate in gates]

    return [pytest.param(one, id=one.name, marks=marks(one)) for one in chosen]


@pytest.fixture
def empty(world: World, scheduler: RunningOperator) -> Iterator[World]:
    """A cluster in which nothing is taken: cases use the same names, of devices too, as others before them."""
    wait_until_free(world, scheduler)
    yield world
    # A bind that is under way may hold its devices once more after its pod has gone.
    world.mirror.until(lambda: not leftovers(world.mirror, world.namespace), "every bind to end")
    world.leave()


@pytest.mark.some_on_server(every=25)
@pytest.mark.parametrize("case", where_they_run(ONCE))
def test_a_case_comes_true(empty: World, scheduler: RunningOperator, binder: RunningOperator, case: Case) -> None:
    play = Play(empty, case)
    play.set_up(scheduler, binder)

    assert play.pods_come() == []


@pytest.mark.some_on_server(every=10)
@pytest.mark.parametrize("case", where_they_run(TWICE))
def test_a_case_comes_true_once_more_when_its_pods_have_ended(
    empty: World, scheduler: RunningOperator, binder: RunningOperator, case: Case
) -> None:
    comes_true_twice(empty, case, scheduler, binder)


@pytest.mark.parametrize("case", where_they_run(SWITCHED))
def test_a_case_with_gates_of_its_own_comes_true_where_they_are_on(apart: Cluster, site: World, case: Case) -> None:
    if not case.expectation.feature_gates.keys() <= apart.gates.keys():
        pytest.skip("this Kubernetes does not know the gate")
    operator = apart.operator("switched", feature_gates=case.switches)
    try:
        wait_until_free(site, operator)
        comes_true_twice(site, case, operator)
    finally:
        operator.kill()


def comes_true_twice(world: World, case: Case, scheduler: RunningOperator, *others: RunningOperator) -> None:
    """Plays a case, lets its pods end, and plays it again."""
    play = Play(world, case)
    play.set_up(scheduler, *others)
    assert play.pods_come() == []
    before = play.allocations()

    play.pods_end()
    wait_until_free(world, scheduler)

    assert play.pods_come() == []
    # Named claims outlive their pods; what is written into them depends on nothing but the claim, share ids included.
    assert before.items() >= {uid: one for uid, one in play.allocations().items() if uid in before}.items()

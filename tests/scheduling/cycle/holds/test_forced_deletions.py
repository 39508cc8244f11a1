"""The device of a pod that vanished while it was running is not given out before the cool-down ends."""

import pytest
from msgspec.structs import replace

from dra_builders.values import (
    GPU_DRIVER,
    allocated,
    claim,
    devices,
    driver_class,
    node,
    pod,
    request,
    reserved_for,
    resource_slice,
)
from dra_cases import fleet
from dra_operating.planning import World, names, said
from dra_operating.supply import instance_type, node_pool
from dra_scheduling.cycle.events import Event, ObjectChanged, ObjectRemoved
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimConsumerReference, ResourceClaimStatus
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.pods import Pod, PodSchedulingGroup, PodStatus
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import read, read_as

SECONDS = 45.0
RUNS = [{"state": {"running": {"startedAt": "2026-01-01T00:00:00Z"}}}]


def old(**status: object) -> Pod:
    return replace(pod("old", claims={"gpu": "held"}, node_name="n1"), status=read_as(PodStatus, status))


def marked(one: Pod) -> Pod:
    return replace(one, metadata=replace(one.metadata, deletion_timestamp="2026-01-01T00:00:00Z"))


RUNNING = old(phase="Running", containerStatuses=RUNS)
INITIALIZING = old(initContainerStatuses=RUNS)
STOPPED = old(phase="Running", containerStatuses=[{"state": {"terminated": {"exitCode": 0}}}])
FREE = claim("held", request())
HELD = allocated(FREE, DeviceID(GPU_DRIVER, "n1", "gpu-0"), consumers=[RUNNING])
OTHERS = (
    driver_class(),
    node("n1"),
    resource_slice("gpus", devices(1), node="n1"),
    claim("wanted", request()),
    pod("new", claims={"gpu": "wanted"}),
)
FORCED: dict[str, tuple[Event, ...]] = {
    "pod first": (ObjectRemoved(RUNNING), ObjectChanged(FREE)),
    "claim first": (ObjectChanged(FREE), ObjectRemoved(RUNNING)),
    "claim deleted": (ObjectRemoved(HELD), ObjectRemoved(RUNNING)),
    "claim replaced": (ObjectRemoved(RUNNING), ObjectChanged(replace(FREE, metadata=replace(FREE.metadata, uid="2")))),
    "pod replaced": (ObjectChanged(replace(old(), metadata=replace(RUNNING.metadata, uid="2"))), ObjectChanged(FREE)),
    "start seen late": (
        *(ObjectChanged(one) for one in (old(), FREE, INITIALIZING, old(), RUNNING)),
        ObjectRemoved(RUNNING),
    ),
    "start and deletion missed": (ObjectChanged(old()), ObjectChanged(FREE), ObjectRemoved(old())),
    "restart and deletion missed": (ObjectChanged(STOPPED), ObjectChanged(FREE), ObjectRemoved(STOPPED)),
    "init container": (ObjectChanged(INITIALIZING), ObjectRemoved(INITIALIZING), ObjectChanged(FREE)),
}
ORDINARY: dict[str, tuple[Event, ...]] = {
    "pod first": (ObjectChanged(STOPPED), ObjectRemoved(STOPPED), ObjectChanged(FREE)),
    "claim first": (ObjectChanged(FREE), ObjectChanged(STOPPED), ObjectRemoved(marked(STOPPED))),
    "never started": (ObjectChanged(old()), ObjectChanged(FREE), ObjectRemoved(marked(old()))),
    "finished": (ObjectChanged(FREE), ObjectChanged(old(phase="Failed", containerStatuses=RUNS))),
    "no kubelet": (ObjectChanged(old(phase="Running")), ObjectRemoved(old(phase="Running")), ObjectChanged(FREE)),
}


def after(events: tuple[Event, ...], seconds: float = SECONDS) -> World:
    """A world in which the new pod did not get the only device before the last of the events."""
    world = World(cooldown_seconds=seconds)
    world.put(RUNNING, HELD, *OTHERS)
    for event in events:
        assert not world.decide().assignments
        (world.remove if isinstance(event, ObjectRemoved) else world.put)(event.value)
    return world


@pytest.mark.parametrize("case", FORCED)
def test_after_a_forced_deletion_the_next_pod_waits_and_is_told_why(case: str) -> None:
    world = after(FORCED[case])

    assert "are blocked until 2026-01-01T00:00:45Z: pod default/old was deleted while" in said(world.decide())
    assert world.pause() == SECONDS
    world.now += SECONDS
    assert names(world.decide(), Assignment) == ["new"]


@pytest.mark.parametrize("case", ORDINARY)
def test_the_device_of_a_pod_that_has_stopped_is_free_at_once(case: str) -> None:
    assert names(after(ORDINARY[case]).decide(), Assignment) == ["new"]


@pytest.mark.parametrize("is_claim_first", [True, False])
def test_the_device_of_a_groups_claim_waits_for_the_cooldown_of_a_member(*, is_claim_first: bool) -> None:
    member = replace(RUNNING, spec=replace(RUNNING.spec, scheduling_group=PodSchedulingGroup("group")))
    group = ResourceClaimConsumerReference("scheduling.k8s.io", "podgroups", "group", "its-uid")
    events = (ObjectChanged(FREE), ObjectRemoved(member))
    of_group = replace(HELD, status=replace(HELD.status, reserved_for=(group,)))
    world = World(cooldown_seconds=SECONDS)
    world.put(member, of_group, *OTHERS)

    for event in events if is_claim_first else events[::-1]:
        (world.remove if isinstance(event, ObjectRemoved) else world.put)(event.value)
        assert not world.decide().assignments
    world.now += SECONDS
    assert names(world.decide(), Assignment) == ["new"]


def test_a_cooldown_of_zero_holds_nothing() -> None:
    assert names(after(FORCED["pod first"], seconds=0).decide(), Assignment) == ["new"]


def test_a_node_is_planned_only_for_pods_beyond_the_devices_in_cooldown() -> None:
    world = after(FORCED["pod first"])
    world.put(node_pool(), instance_type(gpus=1))
    assert "no new node: node n1 will fit once the devices of force-deleted pods are released" in said(world.rest())

    world.put(claim("more", request()), pod("second", claims={"gpu": "more"}))
    decisions = world.rest()

    assert (len(decisions.node_claims), decisions.assignments) == (1, ())


def with_grace(events, seconds):
    def changed(one):
        is_pod = isinstance(one, Pod)
        return replace(one, spec=replace(one.spec, termination_grace_period_seconds=seconds)) if is_pod else one

    return (ObjectChanged(changed(RUNNING)), *(replace(event, value=changed(event.value)) for event in events))


@pytest.mark.parametrize("case", FORCED)
@pytest.mark.parametrize(("grace", "held"), [(0, SECONDS), (45, 50), (240, 245), (2**62, 86_400)])
def test_the_device_is_held_for_a_grace_period_that_is_longer_than_the_cooldown(case, grace, held):
    world = after(with_grace(FORCED[case], grace))

    assert "are blocked" in said(world.decide())
    world.now += held - 1
    assert not world.decide().assignments
    world.now += 1
    assert names(world.decide(), Assignment) == ["new"]


@pytest.mark.parametrize("case", ORDINARY)
def test_a_long_grace_period_holds_nothing_after_an_ordinary_end(case):
    assert names(after(with_grace(ORDINARY[case], 240)).decide(), Assignment) == ["new"]


@pytest.mark.parametrize(("grace", "launched"), [(1_200, 0), (7_200, 1)])
def test_a_new_node_is_launched_rather_than_wait_for_hours(grace, launched):
    world = after(with_grace(FORCED["pod first"], grace))
    world.put(node_pool(), instance_type(gpus=1))

    assert len(world.rest().node_claims) == launched


def test_a_snapshot_keeps_the_cooldown() -> None:
    world = after(FORCED["pod first"])

    world.resume()

    assert "are blocked" in said(world.decide())
    assert world.pause() == SECONDS


def test_the_simulator_ends_terminating_pods_in_the_ordinary_way() -> None:
    terminating = replace(RUNNING, metadata=replace(RUNNING.metadata, deletion_timestamp="2026-01-01T00:00:30Z"))
    world = after((ObjectChanged(terminating),))

    world.api.delete(terminating)

    assert names(world.decide(), Assignment) == ["new"]


def share(name: str) -> ResourceClaim:
    return replace(read_as(ResourceClaim, fleet.share_of(name, ["1"], users=[])), status=ResourceClaimStatus())


def run_and_force(world: World, *called: str) -> None:
    """Let pods run with the claim `held` and vanish one by one; the claim still names the last one."""
    world.put(*(pod(name, claims={"nic": "held"}) for name in called))
    placed = world.rest().assignments
    running = [replace(one.pod, spec=replace(one.pod.spec, node_name="n1"), status=RUNNING.status) for one in placed]
    world.put(*running)
    for number, one in enumerate(running):
        users = tuple(map(reserved_for, running[number:]))
        status = ResourceClaimStatus(allocation=placed[0].claims[0].allocation, reserved_for=users)
        world.put(replace(share("held"), status=status))
        world.remove(one)


@pytest.mark.parametrize("rounds", [["a"], ["ab"], ["a", "b"], ["ab", "cd"]], ids=" then ".join)
def test_each_allocation_of_a_claim_keeps_one_share_of_its_own_in_cooldown(rounds: list[str]) -> None:
    world = World(cooldown_seconds=SECONDS)
    world.put(node("n1"), driver_class(fleet.NIC), read(fleet.shared_device("4")), share("held"))
    for called in rounds:
        run_and_force(world, *called)
        world.put(share("held"))

    for name in ("held", "x", "y", "z"):
        world.put(share(name), pod(name, claims={"nic": name}))

    assert len(world.rest().assignments) == 4 - len(rounds)
    world.now += SECONDS
    assert len(world.rest().assignments) == len(rounds)


def test_the_share_of_a_claim_that_stays_allocated_counts_once() -> None:
    world = World(cooldown_seconds=SECONDS)
    world.put(node("n1"), driver_class(fleet.NIC), read(fleet.shared_device("2")), share("held"))
    run_and_force(world, "a", "b")

    world.put(share("x"), pod("x", claims={"nic": "x"}))

    assert names(world.rest(), Assignment) == ["x"]

"""What a statement holds for pods that have no place yet: promises, nominations to nodes, and claims of groups."""

import pytest
from msgspec.structs import replace

from dra_builders.values import (
    GPU_DRIVER,
    allocated,
    claim,
    container,
    device,
    driver_class,
    node,
    pod,
    pool,
    request,
    resource_slice,
)
from dra_builders.zone_terms import APP, JOINS, KEEPS_OUT, ZONE, labelled
from dra_cases.trials import answers_of, nodes_for, state_of
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.statement import EvictedAs
from dra_scheduling.cycle.events import LeadershipChanged, ObjectChanged, ObjectRemoved
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, Promise
from dra_scheduling.wire import KubernetesObject


def bound(one: Pod) -> Pod:
    return replace(one, spec=replace(one.spec, node_name="n1"))


GPU = DeviceID(GPU_DRIVER, "n1", "gpu-0")
CLAIMS = {name: claim(name, request()) for name in ("victim", "preemptor", "other")}
VICTIM = bound(pod("victim", claims={"gpu": "victim"}))
HELD = allocated(CLAIMS["victim"], GPU, consumers=(VICTIM,))
PREEMPTOR = pod("preemptor", claims={"gpu": "preemptor"})
OTHER = pod("other", claims={"gpu": "other"})
ONE_GPU: tuple[KubernetesObject, ...] = (
    node("n1"),
    driver_class(GPU_DRIVER),
    resource_slice("gpus", (device("gpu-0"),), node="n1", pool=pool("n1")),
    *CLAIMS.values(),
    PREEMPTOR,
)


def scheduler_of(*objects: KubernetesObject) -> Scheduler:
    scheduler = Scheduler()
    scheduler.observe(LeadershipChanged(is_leading=True), 0)
    for value in objects:
        scheduler.observe(ObjectChanged(value), 0)
    return scheduler


def assignment_in(cluster: Cluster) -> Assignment:
    (found,) = answers_of(cluster)
    assert isinstance(found, Assignment)
    return found


def preempting() -> Scheduler:
    """Return a scheduler that has promised the victim's GPU, which another pod wants that is ahead in the queue."""
    scheduler = scheduler_of(*ONE_GPU, VICTIM, HELD)
    with scheduler.cluster.statement() as trial:
        trial.evict(VICTIM, EvictedAs.GONE)
        trial.promise(assignment_in(scheduler.cluster), [VICTIM])
        (promise,) = scheduler.cluster.placements.promised()
    scheduler.cluster.placements.promise(promise)
    scheduler.observe(ObjectChanged(OTHER), 0)
    return scheduler


def placed(scheduler: Scheduler, now: float) -> list[Pod]:
    return [one.pod for one in scheduler.decide(now).assignments]


def test_a_promised_device_goes_from_the_victim_to_the_preemptor_and_is_never_free() -> None:
    scheduler = preempting()
    assert scheduler.decide(0).conditions[-1].reasons[0].reason == "WaitingForVictims"
    scheduler.observe(ObjectRemoved(VICTIM), 5)
    assert placed(scheduler, 10) == []
    scheduler.observe(ObjectRemoved(HELD), 15)
    assert scheduler.cluster.ledger.is_taken(GPU)
    assert placed(scheduler, 20) == [PREEMPTOR]
    assert scheduler.cluster.placements.promised() == ()


def test_a_pod_that_shares_the_claim_is_not_bound_with_a_device_that_the_victim_still_has() -> None:
    scheduler = preempting()
    scheduler.observe(ObjectChanged(pod("sibling", claims={"gpu": "preemptor"})), 0)
    assert placed(scheduler, 0) == []


@pytest.mark.parametrize(
    "changed",
    [
        replace(PREEMPTOR, spec=replace(PREEMPTOR.spec, node_selector={"no": "node"})),
        replace(PREEMPTOR, spec=replace(PREEMPTOR.spec, node_name="elsewhere")),
        replace(PREEMPTOR, metadata=replace(PREEMPTOR.metadata, deletion_timestamp="2030-01-01T00:00:00Z")),
    ],
    ids=["fits no longer", "bound by somebody else", "deleted"],
)
def test_a_promise_that_is_of_no_use_ends_and_others_are_woken(changed: Pod) -> None:
    scheduler = preempting()
    for event in (ObjectRemoved(VICTIM), ObjectRemoved(HELD), ObjectChanged(changed)):
        scheduler.observe(event, 0)
    assert placed(scheduler, 0) + placed(scheduler, 10) == [OTHER]
    assert scheduler.cluster.placements.promised() == ()


def test_a_promise_is_part_of_a_snapshot() -> None:
    scheduler = preempting()
    again = Scheduler(objects=(*ONE_GPU, VICTIM, HELD, OTHER), state=scheduler.state)
    assert state_of(again.cluster) == state_of(scheduler.cluster)


def test_a_pod_that_stays_is_no_victim() -> None:
    cluster = scheduler_of(*ONE_GPU, VICTIM).cluster
    with cluster.statement() as trial, pytest.raises(ValueError, match="neither evicted"):
        trial.promise(Assignment(pod=PREEMPTOR, node="n1"), [VICTIM])


@pytest.mark.parametrize(("nominated", "left"), [("n1", "n2"), ("n2", "n1")])
@pytest.mark.parametrize("name", ["a", "b"])
def test_a_nominated_pod_gets_its_node_whoever_comes_first(name: str, nominated: str, left: str) -> None:
    whole = container(requests={"cpu": str(node("n1").status.allocatable["cpu"])})
    cluster = scheduler_of(node("n1"), node("n2"), pod("a", whole), pod("b", whole)).cluster
    cluster.placements.promise(Promise(assignment=Assignment(pod=pod(name, whole), node=nominated)))
    nodes = {one.pod.metadata.name: one.node for one in answers_of(cluster) if isinstance(one, Assignment)}
    assert nodes == {"a": left, "b": left, name: nominated}


@pytest.mark.parametrize(
    ("first", "second", "if_nominated", "if_assumed"),
    [
        pytest.param({APP: "db"}, {JOINS: "db"}, [], ["n2"], id="affinity to it is not enough"),
        pytest.param({KEEPS_OUT: "db"}, {APP: "db"}, ["n1"], ["n1"], id="its anti-affinity counts"),
        pytest.param({APP: "db"}, {APP: "db"}, ["n1"], ["n1"], id="it adds to the skew"),
        pytest.param({APP: "web"}, {APP: "web"}, ["n2"], ["n1", "n2"], id="it does not lessen the skew"),
    ],
)
def test_a_node_must_pass_with_and_without_a_nominated_pod(
    first: dict[str, str], second: dict[str, str], if_nominated: list[str], if_assumed: list[str]
) -> None:
    nodes = [node(name, labels={ZONE: name}) for name in ("n1", "n2")]
    nominee, asking = labelled("first", first), labelled("second", second)
    cluster = scheduler_of(*nodes, bound(labelled("running", {APP: "web"})), nominee, asking).cluster
    with cluster.statement() as trial:
        trial.promise(Assignment(pod=nominee, node="n2"), ())
        point = trial.checkpoint()
        assert nodes_for(cluster, trial, asking) == if_nominated
        trial.assume(Assignment(pod=nominee, node="n2"))
        assert nodes_for(cluster, trial, asking) == if_assumed
        trial.rollback(point)
        assert nodes_for(cluster, trial, asking) == if_nominated


def with_allocated_claim() -> Cluster:
    cluster = scheduler_of(*ONE_GPU).cluster
    cluster.claims.assume(CLAIMS["preemptor"].key, assignment_in(cluster).claims[0].allocation)
    return cluster


def test_an_assumed_allocation_is_kept_for_the_pods_of_its_claim() -> None:
    cluster = with_allocated_claim()
    cluster.apply(OTHER)
    cluster.apply(CLAIMS["preemptor"])
    assert [one.pod for one in answers_of(cluster) if isinstance(one, Assignment)] == [PREEMPTOR]


def test_an_assumed_allocation_follows_the_api_server_once_that_shows_one() -> None:
    cluster = with_allocated_claim()
    cluster.apply(allocated(CLAIMS["preemptor"], GPU))
    cluster.apply(CLAIMS["preemptor"])
    assert not cluster.ledger.is_taken(GPU)


def test_an_assumed_allocation_ends_with_its_claim() -> None:
    cluster = with_allocated_claim()
    assert cluster.remove(ResourceClaim, CLAIMS["preemptor"].key) & ClusterEvent.DEVICES
    assert not cluster.ledger.is_taken(GPU)


def test_a_trial_does_not_change_which_of_two_intended_allocations_counts() -> None:
    cluster, key = scheduler_of(*ONE_GPU).cluster, CLAIMS["preemptor"].key
    found = assignment_in(cluster)
    cluster.assume(found)
    cluster.claims.assume(key, replace(found.claims[0].allocation, node_selector=None))
    before = cluster.claims.intended_allocation(key)
    with cluster.statement() as trial:
        trial.evict(PREEMPTOR, EvictedAs.GONE)
    assert cluster.claims.intended_allocation(key) == before

"""A statement changes the cluster by trial: all is undone, at the cost of what was done."""

from collections.abc import Callable

import pytest

from dra_cases.fleet import DRIVER, NIC, Fleet, claim, device_class, network_devices
from dra_cases.gpu_clusters import cluster_of, objects
from dra_cases.trials import allocate_each
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.statement import EvictedAs, Statement
from dra_scheduling.disruption import DisruptionView
from dra_scheduling.disruption.simulate_scheduling import simulation
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.change_log import Everything
from dra_scheduling.victims.occupants import Occupants


def full(nodes: int = 1) -> Cluster:
    """Return nodes on each of which a running pod has the only GPU, and a pod that waits for one."""
    fleet = Fleet()
    for number in range(nodes):
        fleet.node(f"n{number}", "gpu-1")
        fleet.pod(f"runs-{number}", f"n{number}", gpus=1)
    fleet.pod("waits", gpus=1)
    return fleet.cluster


def named(cluster: Cluster, name: str) -> Pod:
    found = cluster.pod(ObjectKey("default", name))
    assert found is not None
    return found


def placed(cluster: Cluster) -> list[Assignment]:
    outcomes = allocate_each(cluster, cluster.pending())
    found = [one for one in outcomes if isinstance(one, Assignment)]
    for one in found:
        cluster.forget(one.pod.metadata.uid)
    return found


def test_a_pod_fits_once_its_victim_is_gone_and_not_while_it_is_terminating() -> None:
    cluster = full()
    with cluster.statement() as trial:
        trial.evict(named(cluster, "runs-0"), EvictedAs.TERMINATING)
        assert placed(cluster) == []
        trial.evict(named(cluster, "runs-0"), EvictedAs.GONE)
        assert [one.node for one in placed(cluster)] == ["n0"]
    assert placed(cluster) == []


def test_a_claim_of_two_pods_keeps_its_devices_until_both_are_gone() -> None:
    fleet = Fleet()
    fleet.node("n0", "gpu-1")
    fleet.show(claim("shared", [DeviceID(DRIVER, "n0", "gpu-0")], users=["a", "b"]))
    fleet.pod("a", "n0", claims={"gpus": "shared"})
    fleet.pod("b", "n0", claims={"gpus": "shared"})
    cluster = fleet.cluster
    with cluster.statement() as trial:
        trial.evict(named(cluster, "a"), EvictedAs.GONE)
        assert cluster.ledger.taken_count == 1
        trial.evict(named(cluster, "b"), EvictedAs.GONE)
        assert cluster.ledger.taken_count == 0
        trial.restore(trial.evicted[0])
        assert cluster.ledger.taken_count == 1


@pytest.mark.parametrize("nodes", [1, 40])
def test_a_rollback_costs_what_was_done_however_large_the_cluster_is(nodes: int) -> None:
    cluster = full(nodes)
    end = cluster.changes.end
    with cluster.statement() as trial:
        trial.evict(named(cluster, "runs-0"), EvictedAs.GONE)
        (found,) = placed(cluster)
        trial.assume(found)
    assert cluster.journal.undone == 14
    assert cluster.changes.end == end


def test_an_inner_statement_undoes_only_its_own_steps() -> None:
    cluster = full(2)
    with cluster.statement() as outer:
        outer.evict(named(cluster, "runs-1"), EvictedAs.GONE)
        with cluster.statement() as inner:
            inner.evict(named(cluster, "runs-0"), EvictedAs.GONE)
        assert [one.node for one in placed(cluster)] == ["n1"]
    assert placed(cluster) == []


@pytest.mark.parametrize("was_read", [True, False])
def test_the_possible_victims_follow_a_trial_and_its_rollback(*, was_read: bool) -> None:
    cluster = full(4)
    occupants = Occupants(cluster)

    def leaving() -> dict[str, bool]:
        occupants.refresh()
        return {one.node: one.is_leaving for one in occupants.by_uid.values()}

    if was_read:
        leaving()
    with cluster.statement() as outer:
        outer.assume_victim(named(cluster, "runs-0"))
        with cluster.statement() as inner:
            inner.evict(named(cluster, "runs-1"), EvictedAs.TERMINATING)
            inner.evict(named(cluster, "runs-2"), EvictedAs.GONE)
            assert leaving() == {"n0": True, "n1": True, "n3": False}
        assert leaving() == {"n0": True, "n1": False, "n2": False, "n3": False}
    cluster.remove(Pod, ObjectKey("default", "runs-3"))
    assert leaving() == {"n0": False, "n1": False, "n2": False}


def test_a_checkpoint_of_undone_history_is_refused() -> None:
    cluster = full()
    with cluster.statement() as trial:
        outer = trial.checkpoint()
        trial.evict(named(cluster, "runs-0"), EvictedAs.TERMINATING)
        inner = trial.checkpoint()
        trial.rollback(outer)
        with pytest.raises(ValueError, match="is undone"):
            trial.rollback(inner)


def test_a_trial_that_fails_is_undone_too() -> None:
    cluster = full()
    with pytest.raises(ValueError, match="there is no Node n1"):
        promise_in_vain(cluster)
    assert cluster.pod(ObjectKey("default", "runs-0")) is not None
    assert placed(cluster) == []


def promise_in_vain(cluster: Cluster) -> None:
    with cluster.statement() as trial:
        trial.evict(named(cluster, "runs-0"), EvictedAs.GONE)
        trial.promise(Assignment(pod=named(cluster, "waits"), node="n1"), ())


def test_only_what_a_statement_evicted_can_be_restored() -> None:
    cluster = full()
    with cluster.statement() as trial, pytest.raises(ValueError, match="was not evicted"):
        trial.restore(named(cluster, "runs-0"))


def test_a_closed_node_takes_no_pod_and_comes_back() -> None:
    fleet = Fleet()
    fleet.node("n0", "gpu-1")
    fleet.node("n1", "gpu-2")
    fleet.pod("waits", gpus=1)
    cluster = fleet.cluster
    with cluster.statement() as trial:
        trial.close("n0")
        assert [one.node for one in placed(cluster)] == ["n1"]
        with pytest.raises(ValueError, match="is closed already"):
            trial.close("n0")
    assert [one.node for one in placed(cluster)] == ["n0"]


def test_the_offers_follow_nodes_that_come_change_close_and_go() -> None:
    plugin = {"has": {"a.com/gpu": 1}}
    cluster = cluster_of({"nodes": {"a": plugin, "b": plugin, "c": {}}})

    def offers() -> dict[bool, int]:
        return {"a.com/gpu" in names: nodes for names, nodes in cluster.offers.items()}

    assert offers() == {True: 2, False: 1}
    for value in objects({"nodes": {"a": plugin, "b": {}}}):
        cluster.apply(value)
    with cluster.statement() as trial:
        trial.close("a")
        assert offers() == {False: 2}
    assert offers() == {True: 1, False: 2}
    cluster.remove(Node, ObjectKey("", "a"))
    assert offers() == {False: 2}


def test_a_network_device_that_was_free_by_trial_leaves_no_node_to_look_at_again() -> None:
    fleet = Fleet()
    for number in range(3):
        fleet.node(f"n{number}", "gpu-1")
    fleet.show(device_class(NIC), *network_devices(1))
    fleet.show(claim("taken", [DeviceID(NIC, "network", "net-0")], users=["user"]))
    fleet.pod("user", "n0", claims={"net": "taken"})
    cluster = fleet.cluster
    before = cluster.changes.mark()
    with cluster.statement() as trial:
        trial.evict(named(cluster, "user"), EvictedAs.GONE)
        assert cluster.changes.since(before.end) is Everything.EVERYTHING
    assert cluster.changes.mark() == before


def test_a_pod_that_was_about_to_use_a_claim_leaves_it_when_it_is_evicted_last() -> None:
    fleet = Fleet()
    fleet.node("n0", "gpu-1")
    fleet.show(claim("shared", [DeviceID(DRIVER, "n0", "gpu-0")], users=["a"]))
    fleet.pod("a", "n0", claims={"gpus": "shared"})
    fleet.pod("b", claims={"gpus": "shared"})
    cluster = fleet.cluster
    outcomes = allocate_each(cluster, cluster.pending())
    assert [one.node for one in outcomes if isinstance(one, Assignment)] == ["n0"]
    with cluster.statement() as trial:
        trial.evict(named(cluster, "a"), EvictedAs.GONE)
        assert cluster.ledger.taken_count == 1
        trial.evict(named(cluster, "b"), EvictedAs.GONE)
        assert cluster.ledger.taken_count == 0
    assert cluster.ledger.taken_count == 1


def network(nodes: int) -> Cluster:
    """Return nodes, of which the first has a pod with a device of the network, and a pod that waits for another."""
    fleet = Fleet()
    for number in range(nodes):
        fleet.node(f"n{number}", "gpu-1")
    fleet.show(device_class(NIC), *network_devices(2))
    fleet.show(claim("taken", [DeviceID(NIC, "network", "net-0")], users=["user"]))
    fleet.show(claim("wanted", [], driver=NIC))
    fleet.pod("user", "n0", claims={"net": "taken"})
    fleet.pod("waits", claims={"net": "wanted"})
    return fleet.cluster


def test_an_assignment_with_a_network_device_leaves_nothing_to_look_at_again() -> None:
    cluster = network(3)
    (found,) = placed(cluster)
    before = cluster.changes.mark()
    with cluster.statement() as trial:
        trial.assume(found)
        assert cluster.ledger.taken_count == 2
    assert cluster.ledger.taken_count == 1
    assert cluster.changes.mark() == before
    assert cluster.changes.since(before.end) == frozenset()


def decide_and_assume(cluster: Cluster, trial: Statement) -> None:
    for one in placed(cluster):
        trial.assume(one)


COSTS: dict[str, tuple[int, Callable[[Cluster, Statement], object]]] = {
    "terminating": (2, lambda cluster, trial: trial.evict(named(cluster, "user"), EvictedAs.TERMINATING)),
    "gone": (5, lambda cluster, trial: trial.evict(named(cluster, "user"), EvictedAs.GONE)),
    "decide and assume": (8, decide_and_assume),
    "close": (2, lambda _, trial: trial.close("n0")),
}


@pytest.mark.parametrize("nodes", [2, 40])
@pytest.mark.parametrize("word", COSTS)
def test_each_step_costs_the_same_to_undo_in_any_cluster(word: str, nodes: int) -> None:
    cluster = network(nodes)
    placed(cluster)
    cost, step = COSTS[word]
    with cluster.statement() as trial:
        step(cluster, trial)
    assert cluster.journal.undone == cost


def test_what_if_evicts_and_closes_in_the_cluster_itself() -> None:
    cluster = full(2)
    with simulation(DisruptionView(cluster), ["n0"]):
        assert (set(cluster.nodes), cluster.ledger.taken_count) == ({"n1"}, 1)
    assert (set(cluster.nodes), cluster.ledger.taken_count) == ({"n0", "n1"}, 2)


def test_what_if_frees_a_network_device_whose_other_consumer_is_terminating() -> None:
    fleet = Fleet()
    fleet.node("n0", "gpu-1")
    fleet.node("n1", "gpu-1")
    fleet.show(device_class(NIC), *network_devices(1))
    fleet.show(claim("shared", [DeviceID(NIC, "network", "net-0")], users=["moves", "ends"], driver=NIC))
    fleet.pod("moves", "n0", claims={"net": "shared"})
    fleet.pod("ends", "n0", claims={"net": "shared"}, is_deleting=True)
    with simulation(DisruptionView(fleet.cluster), ["n0"]) as scenario:
        assert [move.node for move in scenario.moves] == ["n1"]

"""The proofs that spare a search for victims and moves together its trials."""

import pytest

from dra_builders.gpu_worlds import NOW
from dra_cases.call_counts import calls_to
from dra_cases.gpu_clusters import cluster_of, objects
from dra_scheduling.cycle.background.searches import TooLongError
from dra_scheduling.model.pods import Node
from dra_scheduling.victims.actions import find_victims
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import waiting_preemptor
from dra_scheduling.victims.reclaim import Reclaim
from dra_scheduling.victims.reclaim_and_move import ReclaimAndMove
from dra_scheduling.victims.search.trials import Trials
from dra_scheduling.victims.settings import DEFAULT_EVICTION

ZONE = "topology.kubernetes.io/zone"
MOVABLE = {"gpus": 1, "queue": "q", "moves": True, "started": 60}


def job_in(world):
    cluster = cluster_of(world)
    occupants = Occupants(cluster)
    occupants.refresh(NOW)
    pods = [pod for pod in cluster.placements.pods.values() if pod.metadata.name.startswith("w")]
    return occupants, waiting_preemptor(cluster, pods)


def searched(world, counted=Trials.place):
    """Return the victims of the job w, and how often the search has called a function."""
    job, results = job_in(world), []
    (calls,) = calls_to(lambda: results.append(find_victims(*job, DEFAULT_EVICTION, NOW).victims), counted)
    return results[0] and sorted(victim.pod.metadata.name for victim in results[0].pods), calls


def with_borrowers(zones, tie, lent=1):
    """The job needs all of node a, so k has to move. On each other node, a borrower has so many GPUs."""
    nodes = {"a": {"gpus": 4, "labels": {"zone": "z1"}}}
    pods = {"k": MOVABLE | {"runs": "a"}, "x": {"runs": "a", "gpus": 3, "queue": "r"}, "w": {"gpus": 4, "queue": "p"}}
    for number, zone in enumerate(zones):
        nodes[node := f"n{number}"] = {"gpus": 4, "labels": {"zone": zone}}
        pods[f"fixed{number}"] = {"runs": node, "gpus": 4 - lent, "queue": "q"}
        pods[f"y{number}"] = {"runs": node, "gpus": lent, "queue": "r", "started": 600 * (number + 1)}
    world = {"nodes": nodes, "pods": pods, "quotas": {"p": 4, "q": 1 + (4 - lent) * len(zones), "r": 0}}
    if tie == "selector":
        pods["k"]["selector"] = {ZONE: "z1"}
    elif tie:
        name = "k-tmp" if tie == "ephemeral" else "data"
        pods["k"]["volumes"] = [{"scratch": "tmp"} if tie == "ephemeral" else name]
        volume = {"claim": name, "at": {"zone": "z1"}, "spec": {"claimRef": {"uid": f"uid-{name}"}}}
        claim = {"pv": "v"} | ({"of": "k"} if tie == "ephemeral" else {})
        world |= {"storageClasses": {"std": {}}, "pvcs": {name: claim}, "pvs": {"v": volume}}
    return world


@pytest.mark.parametrize("tie", ["selector", "volume"])
def test_no_move_is_tried_for_a_pod_that_is_tied_to_nodes_without_room(tie):
    assert searched(with_borrowers(["z2", "z2"], tie)) == (None, 0)


@pytest.mark.parametrize("tie", ["", "ephemeral"])
def test_a_pod_that_nothing_ties_moves_to_another_zone(tie):
    assert searched(with_borrowers(["z2", "z2"], tie))[0] == ["k", "x", "y0"]


@pytest.mark.parametrize("tie", ["selector", "volume"])
def test_no_borrower_is_evicted_by_trial_where_the_moved_pod_cannot_go(tie):
    victims, trials = searched(with_borrowers(["z2"] * 4 + ["z1"], tie), Trials.places_of)

    assert victims == ["k", "x", "y4"]
    assert trials == searched(with_borrowers(["z1"], tie), Trials.places_of)[1]


def test_no_move_is_tried_for_a_pod_that_is_larger_than_what_any_node_lends():
    world = with_borrowers(["z1"] * 3, "")
    world["pods"]["k"]["gpus"] = world["pods"]["x"]["gpus"] = 2
    world["quotas"]["q"] += 1

    assert searched(world) == (None, 0)


def test_a_node_that_is_relabelled_into_the_zone_of_a_volume_is_a_place_for_the_next_search():
    occupants, job = job_in(with_borrowers(["z2"], "volume"))
    assert find_victims(occupants, job, DEFAULT_EVICTION, NOW).victims is None

    for node in objects(with_borrowers(["z1"], "volume")):
        if isinstance(node, Node) and node.metadata.name == "n0":
            occupants.cluster.apply(node)

    assert find_victims(occupants, job, DEFAULT_EVICTION, NOW).victims


def test_the_count_of_places_ends_with_the_time_limit_and_is_paid_in_steps():
    def stop():
        raise TooLongError

    occupants, job = job_in(with_borrowers(["z2", "z1"], "selector"))
    pods = [pod for pod in occupants.on["a"] if pod.pod.metadata.name == "k"]
    rights = ReclaimAndMove(occupants, job, Reclaim(occupants, job))

    assert rights.targets.any_has_place(pods)
    assert rights.steps > 0
    with pytest.raises(TooLongError):
        ReclaimAndMove(occupants, job, Reclaim(occupants, job), stop).targets.any_has_place(pods)

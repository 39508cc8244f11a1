"""The last check refuses what a faulty search might propose. The proposals are right ones, tampered with."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.replays import team
from dra_cases.victim_worlds import VictimWorld
from dra_loop.decide_pods import decide_pods
from dra_scheduling.model.crds.bindrequests import CONSOLIDATE, PREEMPT, RECLAIM
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.victims.actions import find_victims
from dra_scheduling.victims.eviction_units import FREE, Unit
from dra_scheduling.victims.final_check import ForJob, Stranded, eviction_refusal
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import preemptor_of
from dra_scheduling.victims.settings import DEFAULT_EVICTION, BudgetPolicy
from dra_scheduling.wire import read

OWN = {"runs": "a", "gpus": 1, "queue": "q", "moves": True}
WORLD = {
    "nodes": {"a": {"gpus": 15, "cpu": 99}},
    "quotas": {"q": 14, "p": 1},
    "budgets": {"b": 1},
    "groups": {
        "gang": {"min": 2, "queue": "q"},
        "short": {"min": 3, "queue": "q"},
        "tree": {"queue": "q", "minGroups": 1, "subgroups": {"x": {"min": 1}, "y": {"min": 2}}},
    },
    "pods": {
        "low": {**OWN, "started": 1},
        "equal": {**OWN, "priority": 9},
        "other": {**OWN, "queue": "p"},
        "foreign": {**OWN, "scheduler": "default-scheduler"},
        "fixed": {**OWN, "is": "non-preemptible"},
        **{name: {**OWN, "budget": "b"} for name in ("b1", "b2")},
        **{name: {**OWN, "group": "gang"} for name in ("g1", "g2", "g3")},
        **{name: {**OWN, "group": "short", "budget": "b"} for name in ("s1", "s2")},
        **{name: {**OWN, "group": f"tree/{name[0]}"} for name in ("x1", "y1", "y2")},
        "h": {"gpus": 1, "queue": "q", "priority": 9},
    },
}


@pytest.fixture
def cluster():
    return VictimWorld(objects_of(WORLD)).scheduler.cluster


def pods_named(cluster, names):
    return [cluster.pod(ObjectKey("default", name)) for name in names.split()]


@pytest.mark.parametrize(
    ("names", "reason", "refusal"),
    [
        ("low", PREEMPT, ""),
        ("equal", PREEMPT, "default/equal: of equal or higher priority"),
        ("low other", PREEMPT, "default/other: of other queues"),
        ("other", RECLAIM, "default/other: queue "),
        ("foreign", PREEMPT, "default/foreign: held by pods of other schedulers"),
        ("fixed", PREEMPT, "default/fixed: not preemptible"),
        ("low", CONSOLIDATE, "default/low: "),
        ("b1", PREEMPT, ""),
        ("b1 b2", PREEMPT, "default/b2: protected by PodDisruptionBudget"),
        ("g1", PREEMPT, ""),
        ("g1 g2", PREEMPT, "default/g3 would be left behind"),
        ("g1 g2 g3", PREEMPT, ""),
        ("y1", PREEMPT, "default/y2 would be left behind"),
        ("y1 y2", PREEMPT, ""),
    ],
)
def test_victims_pass_only_with_a_right_as_whole_units_and_within_budgets(cluster, names, reason, refusal):
    occupants = Occupants(cluster)
    preemptor = preemptor_of(cluster, decide_pods(cluster, pods_named(cluster, "h")).outcomes)
    found = find_victims(occupants, preemptor, DEFAULT_EVICTION, NOW).victims
    victims = occupants.of(pods_named(cluster, names))
    # As if they were leaving anyway, which is how inherited victims once got through.
    proposal = replace(found, reason=reason, pods=victims, units=[Unit((one,), FREE) for one in victims])

    said = eviction_refusal(cluster, ForJob(occupants, preemptor, proposal), DEFAULT_EVICTION, NOW)

    assert said.startswith(refusal), said
    assert bool(said) == bool(refusal), said


@pytest.mark.parametrize(
    ("marked", "change", "policy", "refusal"),
    [
        ("x y", {}, BudgetPolicy.WITHIN_QUOTA, ""),
        ("x y", {}, BudgetPolicy.RESPECT, "protected by PodDisruptionBudget"),
        ("x", {}, BudgetPolicy.WITHIN_QUOTA, "default/y: protected by PodDisruptionBudget"),
        ("x y", {"quotas": {"p": 1}}, BudgetPolicy.WITHIN_QUOTA, "protected by PodDisruptionBudget"),
        ("x y", {"quotas": {"p": 1}, "budgets": {"b": 2}}, BudgetPolicy.WITHIN_QUOTA, "may not be deleted"),
    ],
    ids=["as found", "respected", "not all marked", "the quota is lowered", "the budget allows it only for now"],
)
def test_a_last_resort_passes_only_for_marked_borrowers_of_a_job_within_quota(marked, change, policy, refusal):
    lent = {**OWN, "budget": "b"}
    pods = {"x": lent, "y": lent, "h": {"gpus": 2, "queue": "p"}}
    quotas = {"p": 2, "q": {"quota": 0, "weight": 0}}
    world = VictimWorld(objects_of({"nodes": {"a": {"gpus": 2}}, "quotas": quotas, "budgets": {"b": 0}, "pods": pods}))
    occupants = Occupants(cluster := world.scheduler.cluster)
    preemptor = preemptor_of(cluster, decide_pods(cluster, pods_named(cluster, "h")).outcomes)
    found = find_victims(occupants, preemptor, DEFAULT_EVICTION, NOW).victims
    proposal = replace(found, violating=frozenset(occupants.of(pods_named(cluster, marked))))
    world.put(*objects(change))

    settings = replace(DEFAULT_EVICTION, budgets=policy)
    said = eviction_refusal(cluster, ForJob(occupants, preemptor, proposal), settings, NOW)

    assert (refusal in said, bool(said)) == (True, bool(refusal)), said


@pytest.mark.parametrize(
    ("more", "has_place", "refusal"),
    [("", False, ""), ("young", False, "without another place"), ("old", True, "with more work to lose")],
)
def test_a_reclaim_with_moves_takes_a_pod_within_its_quota_only_by_a_cheap_move(more, has_place, refusal):
    pods = {
        "small": {**OWN, "started": 1},
        "young": {**OWN, "runs": "b", "started": 1},
        "old": {**OWN, "runs": "b", "started": 90_000},
        "borrower": {**OWN, "gpus": 3, "queue": "r"},
        "h": {"gpus": 4, "queue": "p"},
    }
    world = {"nodes": {"a": {"gpus": 4}, "b": {"gpus": 3}}, "quotas": {"p": 4, "q": 3, "r": 0}, "pods": pods}
    occupants = Occupants(cluster := VictimWorld(objects_of(world)).scheduler.cluster)
    preemptor = preemptor_of(cluster, decide_pods(cluster, pods_named(cluster, "h")).outcomes)
    found = find_victims(occupants, preemptor, DEFAULT_EVICTION, NOW).victims
    added, (place,) = occupants.of(pods_named(cluster, more)), found.moves.values()
    moves = found.moves | {one.uid: place for one in added if has_place}
    proposal = replace(found, pods=[*found.pods, *added], moves=moves)

    said = eviction_refusal(cluster, ForJob(occupants, preemptor, proposal), DEFAULT_EVICTION, NOW)

    assert refusal in said
    assert bool(said) == bool(refusal), said


@pytest.mark.parametrize(
    ("names", "refusal"),
    [
        ("g1 g2 g3", "default/g1 belongs to a part that has its minimum"),
        ("s1", "default/s2 would be left behind by PodGroup default/short"),
        ("s1 s2", "default/s2: protected by PodDisruptionBudget default/b"),
        ("s1 low", "default/low is no member of PodGroup default/short"),
    ],
)
def test_a_stale_gang_passes_only_below_its_minimum_as_a_whole_and_within_budgets(cluster, names, refusal):
    pods = pods_named(cluster, names)

    assert eviction_refusal(cluster, Stranded(cluster.jobs.job_of(pods[0]), pods), DEFAULT_EVICTION, NOW) == refusal


@pytest.mark.parametrize(("limit", "refusal"), [(2, ""), (1, "would not be admitted by its queue again")])
def test_no_pod_is_moved_whose_queue_has_lost_the_room_for_it_since_the_search(limit, refusal):
    pods = {"left": {**OWN, "started": 1}, "right": {**OWN, "runs": "b", "started": 1}, "h": {"gpus": 2, "queue": "p"}}
    world = {"nodes": {"a": {"gpus": 2}, "b": {"gpus": 2}}, "quotas": {"p": 2, "q": 2}, "pods": pods}
    occupants = Occupants(cluster := VictimWorld(objects_of(world)).scheduler.cluster)
    preemptor = preemptor_of(cluster, decide_pods(cluster, pods_named(cluster, "h")).outcomes)
    found = find_victims(occupants, preemptor, DEFAULT_EVICTION, NOW).victims
    cluster.apply(read(team("q", limit, limit)))

    said = eviction_refusal(cluster, ForJob(occupants, preemptor, found), DEFAULT_EVICTION, NOW)

    assert (len(found.moves), refusal in said, bool(said)) == (1, True, bool(refusal))

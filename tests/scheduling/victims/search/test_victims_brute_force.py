"""The search against all sets of victims in random worlds. `make brute-force` is the long run."""

import os
from collections import Counter
from random import Random

import pytest

from dra_cases.gpu_clusters import gpus, objects_of
from dra_cases.invariants import shuffled
from dra_cases.victim_oracle import OWN, Pods, RandomCluster, VictimOracle
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.victims.settings import EvictionSettings

pytestmark = pytest.mark.slow

WORLDS = int(os.environ.get("DRA_VICTIM_WORLDS", "150"))
SETTINGS = SchedulerSettings(eviction=EvictionSettings(consolidation=False))


def is_cheaper(cluster: RandomCluster, other: Pods, victims: Pods) -> bool:
    """Reclaim comes before preemption. Which queue pays is a matter of fairness, so no further queue may."""

    def cost(pods: Pods) -> tuple[int, ...]:
        priority, harm = cluster.rank(pods)
        return priority, len(cluster.outages(pods)), harm, cluster.lost_work(pods)

    theirs, ours = cluster.queues_of(other), cluster.queues_of(victims)
    if theirs <= ours and spares_gang(cluster, victims, other):
        return False
    return OWN in ours - theirs or (theirs <= ours and cost(other) < cost(victims))


def spares_gang(cluster: RandomCluster, pods: Pods, others: Pods) -> bool:
    """Whether one pod of the gang's queue and rank goes in place of others that include the gang."""
    if len(pods) > 1 or not cluster.stops_gang(others) or cluster.rank(pods) > cluster.rank(cluster.gang):
        return False
    return cluster.queues_of(pods) == {cluster.gang_queue} and not any(cluster.pods[one]["priority"] for one in pods)


def spares_services(cluster: RandomCluster, pods: Pods, others: Pods) -> bool:
    """Whether the others cause an outage, and these none, by the same kind of rights and with no higher priority."""
    if cluster.outages(pods) or not (stopped := cluster.outages(others)):
        return False
    priority = max(pod["priority"] for pod in cluster.pods.values() if pod.get("replicaOf") in stopped)
    ours, theirs = ({queue == OWN for queue in cluster.queues_of(one)} for one in (pods, others))
    return ours == theirs and cluster.rank(pods)[0] <= priority


def takes_place_back(cluster: RandomCluster, oracle: VictimOracle, pods: Pods, others: Pods) -> bool:
    """Whether the replacement of one of the pods would reclaim from a service that the others stop."""
    serving = {pod["queue"] for pod in cluster.pods.values() if pod.get("replicaOf") in cluster.outages(others)}
    back = {name: pod["queue"] for name in pods if (pod := cluster.pods[name]).get("moves") or "replicaOf" in pod}
    return any(
        oracle.would_reclaim(pods, name, queue, one) for name, queue in back.items() for one in serving - {queue}
    )


def features_of(cluster: RandomCluster, oracle: VictimOracle, victims: Pods) -> dict[str, object]:
    """Return what had a part in the answer, as opposed to being somewhere in the world."""
    freed = [claim for claim in cluster.claims.values() if victims.issuperset(claim["users"])]
    others = cluster.queues_of(victims) - {OWN}
    return {
        "claim freed": freed,
        "shared claim freed": any(claim["users"][1:] for claim in freed),
        "partitions freed for a card": freed and cluster.size == 2,
        "victims for a gang": victims and cluster.members > 1,
        "gang evicted": cluster.stops_gang(victims),
        "surplus evicted": cluster.gang & victims and cluster.gang - victims,
        "service stopped": cluster.outages(victims),
        "service spared": victims and not cluster.outages(victims) and any(map(cluster.outages, oracle.irreducible)),
        "reclaimed": others,
        "reclaimed with preemption": others and OWN in cluster.queues_of(victims),
        "reclaimed from another department": any(cluster.path(one)[:-1] != cluster.path(OWN)[:-1] for one in others),
        "a set ruled out by the budget": not all(map(oracle.keeps_budget, oracle.irreducible)),
        "borrowers taken against the budget": not oracle.keeps_budget(victims),
        "a set ruled out by shares": not all(map(oracle.keeps_rights, oracle.irreducible)),
    }


def verdict_on(seed: int, features: Counter[str]) -> str:
    cluster = RandomCluster(dice := Random(seed))
    if seed % 2:
        cluster.add_owners(dice)
    world = VictimWorld(shuffled(objects_of(cluster.world())), SETTINGS)
    table = world.scheduler.cluster.shares.current()
    oracle = VictimOracle(cluster, {queue: gpus(table.fair_share(queue)) for queue in cluster.quotas})
    rightful = list(filter(oracle.keeps_rights, oracle.irreducible))
    is_permitted = oracle.keeps_budget if any(map(oracle.keeps_budget, rightful)) else oracle.may_pass_budget
    allowed = list(filter(is_permitted, rightful))
    world.run()
    world.assert_consistent()
    victims = Pods(world.victims)
    features.update({name: int(bool(found)) for name, found in features_of(cluster, oracle, victims).items()})
    assert bool(world.placed) == (allowed == [Pods()]), seed
    if world.placed:
        return "fits"
    if not victims:
        assert not allowed or "no victims found" in world.says["h-00"], (seed, allowed, world.says["h-00"])
        return "missed" if allowed else "impossible"
    assert is_permitted(victims), seed
    is_permitted = oracle.keeps_budget if oracle.keeps_budget(victims) else is_permitted
    assert oracle.solutions_within(victims, is_permitted) == [victims], seed
    # Fewer pods against the budget come before all that follows.
    allowed = [one for one in allowed if oracle.beyond_budget(one) <= oracle.beyond_budget(victims)]
    assert not any(spares_gang(cluster, one, victims) for one in allowed), seed
    sparing = (one for one in allowed if spares_services(cluster, one, victims))
    assert all(takes_place_back(cluster, oracle, one, victims) for one in sparing), seed
    world.finish_evictions()
    world.run()
    assert (len(world.placed), sorted(world.victims)) == (cluster.members, sorted(victims)), (seed, world.says)
    return "irreducible" if any(is_cheaper(cluster, one, victims) for one in allowed) else "minimal"


def test_victims_are_always_allowed_and_irreducible_and_nearly_always_minimal() -> None:
    features = Counter[str]()
    found = Counter(verdict_on(seed, features) for seed in range(WORLDS))

    print(dict(found), dict(features))  # noqa: T201 - the figures of the long run
    assert min(features.values()) >= WORLDS // 75
    assert found["minimal"] > WORLDS // 3
    assert found["minimal"] >= 0.95 * (found["minimal"] + found["irreducible"] + found["missed"])


def test_a_gang_stays_if_one_of_its_older_members_makes_room_beside_other_victims() -> None:
    assert verdict_on(684, Counter()) == "minimal"


def test_a_service_stays_if_all_users_of_another_claim_may_go_together() -> None:
    assert verdict_on(319, Counter()) == "minimal"


def test_a_service_stays_if_pods_of_its_priority_make_room_in_another_queue() -> None:
    assert verdict_on(1209, Counter()) == "minimal"


def test_a_gang_may_go_although_it_would_take_too_much_with_the_other_user_of_its_claim() -> None:
    assert verdict_on(805, Counter()) in {"minimal", "irreducible"}


def test_a_bare_pod_does_not_weigh_as_the_larger_job_that_a_replacement_would_preempt() -> None:
    assert verdict_on(874, Counter()) == "minimal"

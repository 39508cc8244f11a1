"""Reserved room is lent to a pod only if the reserving job can certainly evict it. The final check has to agree."""

from math import inf
from random import Random

import pytest

from dra_builders.gpu_worlds import NOW
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.model.crds.bindrequests import PREEMPT, RECLAIM
from dra_scheduling.model.crds.holds import ReservationTerms
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.eviction_units import Cost
from dra_scheduling.victims.final_check import ForJob, eviction_refusal
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import waiting_preemptor
from dra_scheduling.victims.search.victim_search import Victims
from dra_scheduling.victims.settings import DEFAULT_EVICTION

SEMI = "semi-preemptible"
KINDS = [
    {},
    {"priority": 100},
    {"priority": 100, "is": "preemptible"},
    {"is": "non-preemptible"},
    {"is": SEMI},
    {"replicaOf": "web"},
    {"replicaOf": "chat", "is": SEMI},
    {"replicaOf": "cache", "gpus": 0},
    {"replicaOf": "spot", "is": "preemptible"},
    {"daemon": "agent", "gpus": 0},
    {"budget": "b"},
    {"scheduler": "default-scheduler"},
    {"group": "semi"},
]


def random_world(dice):
    def pod():
        return {"runs": "n", "gpus": dice.randint(1, 3), "queue": dice.choice("ab"), **dice.choice(KINDS)}

    return {
        "nodes": {"n": {"gpus": 32, "cpu": 99}},
        "quotas": dice.choice([{}, *({"a": dice.randint(0, 16), "b": dice.randint(0, 2)} for _ in range(3))]),
        "budgets": {"b": 0},
        "groups": {"semi": {"min": 1, "queue": "b", "spec": {"preemptibility": SEMI}}},
        "pods": {f"p{number}": pod() for number in range(8)}
        | {"job": {"gpus": 1, "queue": "a", "priority": dice.choice([9, 200]), "is": "preemptible"}},
    }


@pytest.mark.parametrize("seed", range(4))
def test_each_certain_victim_passes_the_final_check(seed):
    dice, seen = Random(seed), set()
    for _ in range(15):
        cluster = VictimWorld(objects_of(random_world(dice))).scheduler.cluster
        pod, occupants, reserved = cluster.pod(ObjectKey("default", "job")), Occupants(cluster), cluster.reservations
        preemptor, demand = waiting_preemptor(cluster, [pod]), cluster.charges.demand([pod])
        job, reserved.now = preemptor.job, NOW
        rights = {"takes_back": True, "may_reclaim": reserved.fits_quota(job.queue, demand, ())}
        terms = ReservationTerms(queue=job.queue, priority=job.priority, demand=dict(demand), **rights)
        occupants.refresh(NOW)
        for one in [one for one in occupants.on["n"] if reserved.evictable_from(one.pod, terms) == -inf]:
            seen.add(reason := RECLAIM if cluster.queues and one.job.queue != job.queue else PREEMPT)
            place = (Assignment(pod=pod, node="n"),)
            found = Victims(
                reason=reason, pods=[one], units=(), assignments=place, cost=Cost(), violating=frozenset(), moves={}
            )
            assert eviction_refusal(cluster, ForJob(occupants, preemptor, found), DEFAULT_EVICTION, NOW) == ""
    assert seen == {PREEMPT, RECLAIM}

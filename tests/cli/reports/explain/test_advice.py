"""A job starts as a whole once any one of its remedies is followed."""

import json
from collections import Counter
from copy import deepcopy

from dra_cases.command import as_list, dra
from dra_cases.stuck_jobs import NOW, follow, stuck_jobs
from dra_reports.explain.own_changes import RemedyKind

SEED, ROUNDS = 37, 3
FLAGS = ("-o", "json", "--eviction", "off", "--now", NOW)


def started(world):
    """The number of the Job's pods that the simulator places without evicting anybody."""
    result = json.loads(dra("simulate", "-", *FLAGS, text=as_list(world.objects)).out)
    return sum(one["metadata"]["name"].startswith("job-") for one in result["bindRequests"])


def test_the_whole_job_starts_with_each_remedy():
    seen = Counter()
    for flaws, world in stuck_jobs(SEED, ROUNDS):
        ended = dra("explain", "job", "job", "-f", "-", *FLAGS, text=as_list(world.objects))
        wait = json.loads(ended.out)["wait"]
        for remedy in wait["remedies"]:
            changed = deepcopy(world)
            follow(changed, remedy, wait["note"])

            wanted = 1 if wait["isForNextPod"] else changed.job["spec"]["parallelism"]
            assert started(changed) >= wanted, (flaws, wait["cause"], remedy)
            seen[remedy["kind"]] += not wait["isForNextPod"]

    # A Job is no service. `test_rollouts.py` and `test_explain_services.py` follow those remedies.
    # Nor has it a namespace's queue, which `test_explain_queues.py` corrects.
    # These worlds have no budgets. `test_quota_waits.py` has that remedy.
    # Nor do their nodes report faults, as those of `test_faulty_nodes.py` do.
    assert set(+seen) == set(RemedyKind) - {
        RemedyKind.ALLOW_DISRUPTION,
        RemedyKind.ALLOW_UNAVAILABLE,
        RemedyKind.BORROW,
        RemedyKind.CORRECT_NAMESPACE,
        RemedyKind.REPAIR_NODE,
    }

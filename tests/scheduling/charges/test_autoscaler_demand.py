"""Which refused pods ask other autoscalers for a node, in a cluster whose only node has no GPUs."""

import pytest

from dra_cases.call_counts import calls_to
from dra_cases.case_files import load_yaml
from dra_cases.gpu_clusters import cluster_of
from dra_cases.written_pods import with_wait
from dra_loop.decide_pods import decide_pods
from dra_scheduling.charges.queue_sums import QueueSums
from dra_scheduling.cycle.nodes.autoscaler_demand import COUNTED_SECONDS, AutoscalerDemand, queue_reason
from dra_scheduling.model.crds.holds import GANG_NODE, Beneficiary, Hold
from dra_scheduling.model.metadata.guest_pods import GUEST_ANNOTATION
from dra_scheduling.model.metadata.wait_reason import WaitReason
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Refused

CASES = load_yaml("""
no limit: {pods: {p: {count: 3, queue: free}}, asking: 3}
too large: {pods: {p: {gpus: 3}}, asking: 0}
no such queue: {pods: {p: {queue: missing}}, asking: 0}
a backlog: {pods: {p: {count: 5}}, asking: 2}
the limit of the parent: {pods: {p: {count: 2}, r: {count: 2, queue: other}}, asking: 3}
not preemptible: {pods: {p: {count: 2, priority: 100}}, asking: 1}
a gang over the limit: {groups: {g: {min: 3, queue: q}}, pods: {p: {count: 3, group: g}}, asking: 0}
a gang within the limit: {groups: {g: {min: 2, queue: q}}, pods: {p: {count: 2, group: g}}, asking: 2}
an incomplete gang: {groups: {g: {min: 2, queue: q}}, pods: {p: {group: g}}, asking: 0}
""")
QUOTAS = {
    "top": {"quota": 3, "limit": 3},
    "q": {"quota": 1, "limit": 2, "parent": "top"},
    "other": {"quota": 1, "parent": "top"},
    "free": 0,
    "ample": {"quota": 0, "limit": 100},
}


def full_cluster(case):
    pods = {name: {"queue": "q", "gpus": 1, "by": "name", **pod} for name, pod in case["pods"].items()}
    return cluster_of({"nodes": {"n": {}}, "quotas": QUOTAS, "groups": case.get("groups", {}), "pods": pods})


def asking(cluster, demand, now=0.0):
    refused = [one for one in decide_pods(cluster).outcomes if isinstance(one, Refused)]
    beyond = demand.beyond_limits(refused, now)
    return [one.pod for one in refused if not queue_reason(one) and one.pod.metadata.uid not in beyond]


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_only_pods_that_could_use_a_node_ask_for_one(case):
    cluster = full_cluster(case)
    demand = AutoscalerDemand(cluster)

    first = asking(cluster, demand)

    assert len(first) == case["asking"]
    assert asking(cluster, demand) == first


def test_the_next_pod_asks_once_an_earlier_one_is_gone_or_has_asked_in_vain():
    cluster = full_cluster({"pods": {"p": {"count": 7}}})
    demand = AutoscalerDemand(cluster)
    gone, stays = asking(cluster, demand)

    cluster.remove(Pod, gone.key)

    assert [stays, cluster.pending()[1]] == asking(cluster, demand, 1.0)
    assert asking(cluster, demand, 1.0 + COUNTED_SECONDS) == list(cluster.pending()[2:4])


def test_a_new_leader_takes_the_turns_from_pod_scheduled_and_not_from_the_stored_cause():
    cluster = full_cluster({"pods": {"p": {"count": 3}}})
    shown = ("NotScheduled", "Unschedulable", "Unschedulable")
    for pod, reason in zip(list(cluster.pending()), shown, strict=True):
        cluster.apply(with_wait(pod, WaitReason(cause="Unschedulable"), "waits", reason))
    demand = AutoscalerDemand(cluster)

    demand.take_over(0.0)

    assert [one.key for one in asking(cluster, demand)] == [one.key for one in cluster.pending()[1:]]


def test_a_review_changes_no_sums_of_queues_with_ample_room():
    cluster = full_cluster({"pods": {"p": {"count": 3, "queue": "ample"}, "z": {"gpus": 2, "queue": "ample"}}})
    demand = AutoscalerDemand(cluster)
    asking(cluster, demand)

    assert calls_to(lambda: demand.review(1.0), QueueSums.replace) == [0]


def test_a_large_pod_gets_a_turn_between_small_ones_whose_turns_never_end_together():
    cluster = full_cluster({"pods": {"p": {"count": 7}, "z": {"gpus": 2}}})
    demand = AutoscalerDemand(cluster)
    cluster.remove(Pod, asking(cluster, demand)[0].key)

    turns = [[pod.key.name[0] for pod in asking(cluster, demand, half * COUNTED_SECONDS / 2)] for half in range(1, 6)]

    assert turns == [["p", "p"], ["p"], ["z"], ["z"], ["p", "p"]]


def test_a_gang_takes_its_turn_as_a_whole_and_its_surplus_never_alone():
    pods = {"a": {"count": 3, "group": "g"}, "z": {"count": 2}}
    cluster = full_cluster({"groups": {"g": {"min": 2, "queue": "q"}}, "pods": pods})
    demand = AutoscalerDemand(cluster)

    turns = ["".join(pod.key.name[0] for pod in asking(cluster, demand, turn * COUNTED_SECONDS)) for turn in range(4)]

    assert sorted(turns) == ["aa", "aa", "zz", "zz"]


def test_a_gang_keeps_its_turn_while_its_first_node_is_held():
    groups = {name: {"min": 2, "queue": "q"} for name in "gh"}
    cluster = full_cluster({"groups": groups, "pods": {name: {"count": 2, "group": name} for name in groups}})
    demand, refused = AutoscalerDemand(cluster), decide_pods(cluster).outcomes
    waiting = demand.beyond_limits(refused, 0.0)
    gang = Beneficiary(*cluster.jobs.job_of(refused[0].pod).key)
    cluster.holds.put(hold := Hold(kind=GANG_NODE, id="n", node="n", beneficiary=gang, is_whole_node=True))

    assert demand.beyond_limits(refused, COUNTED_SECONDS) == waiting
    cluster.holds.end(hold)
    assert demand.beyond_limits(refused, COUNTED_SECONDS + 60) == {one.pod.metadata.uid for one in refused[:2]}


def test_the_missing_member_of_a_running_gang_does_not_wait_for_a_turn():
    pods = {"a": {"count": 2}, "runs": {"group": "g", "gpus": 0, "runs": "n"}, "z": {"group": "g"}}
    cluster = full_cluster({"groups": {"g": {"min": 2, "queue": "q"}}, "pods": pods})
    demand = AutoscalerDemand(cluster)
    assert not demand.beyond_limits([one for one in decide_pods(cluster).outcomes if one.pod.key.name != "z"], 0.0)

    assert sorted(pod.key.name[0] for pod in asking(cluster, demand, 1.0)) == ["a", "z"]


GUEST = {"metadata": {"annotations": {GUEST_ANNOTATION: "true"}}}
OF_MODEL = {"quota": 4, "spec": {"deviceResources": [{"name": "m", "nodeSelector": {"model": "m"}, "quota": 4}]}}
ON_MODEL = {"queue": "b", "spec": {"nodeSelector": {"model": "m"}}}


@pytest.mark.parametrize(
    ("quotas", "said", "expected"),
    [
        ({}, {}, 3),
        ({}, GUEST, 3),
        ({}, {"group": "g"}, 3),
        ({"default-queue": {"quota": -1, "limit": 2}}, {}, 2),
        ({"default-queue": {"quota": -1, "parent": "a"}, "b": {"quota": 4, "parent": "a"}}, {}, 0),
        ({"a": OF_MODEL, "b": 2}, ON_MODEL, 2),
        ({"a": OF_MODEL, "b": 0}, ON_MODEL, 0),
    ],
    ids=["default", "guest", "gang", "limit", "below a parent", "model", "model without gpu quota"],
)
def test_pods_beyond_the_remainder_ask_if_a_node_would_enlarge_it(quotas, said, expected):
    pods = {
        "own": {"queue": "a", "gpus": 4, "runs": "n"},
        "p": {"count": 3, "gpus": 1, "by": "name", "is": "non-preemptible", **said},
    }
    groups = {"g": {"min": 3, "queue": "default-queue", "spec": {"preemptibility": "non-preemptible"}}}
    nodes = {"n": {"gpus": 4, "labels": {"model": "m"}}}
    cluster = cluster_of({"nodes": nodes, "quotas": {"a": 4, **quotas}, "groups": groups, "pods": pods})

    assert len(asking(cluster, AutoscalerDemand(cluster))) == expected

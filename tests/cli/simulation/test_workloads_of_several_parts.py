"""What `dra simulate` and the grouper make of newer LeaderWorkerSets, of DisaggregatedSets and of RayJobs."""

import json

import pytest

from dra_builders.staged_workloads import leader_worker_set
from dra_cases.command import as_list, dra
from dra_cases.played_services import GPU, SAFE, ServiceWorld, cluster, manifest, objects_of, pod, template
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.families.leader_worker_set import LWS_GROUP, LWS_NAME, LWS_SIZE, LWS_WORKER, REVISION
from dra_scheduling.jobs.members.membership import Grouping, GroupSource
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read

LWS = "leaderworkerset.x-k8s.io/v1 LeaderWorkerSet"
IN_RACK = {"schedulingConstraints": {"topology": [{"key": "rack"}]}}
EXCLUSIVE = {"type": "ExclusiveTopology", "topology": "rack"}


def new(kind, spec, **metadata):
    version, kind = kind.split()
    return {"apiVersion": version, "kind": kind, "metadata": {"name": "w", **metadata}, "spec": spec}


def racks(**gpus):
    room = {name: {"allocatable": {"cpu": 9, "pods": 99, GPU: count}} for name, count in gpus.items()}
    nodes = [manifest("v1 Node", name, None, {"labels": {"rack": name[0]}}, status=room[name]) for name in room]
    return [*nodes, *cluster(quota=99)[1:]]


def group(size=2):
    return {"leaderWorkerTemplate": {"size": size, "workerTemplate": template()}}


def disaggregated(**fields):
    roles = [{"name": name, "spec": group() | {"replicas": 2}} for name in ("decode", "prefill")]
    return new("disaggregatedset.x-k8s.io/v1 DisaggregatedSet", {"roles": roles, **fields})


def ray_job():
    workers = {"groupName": "gpu", "replicas": 2, "minReplicas": 1, "template": template()}
    ray = {"headGroupSpec": {"template": template()}, "workerGroupSpecs": [workers]}
    return new("ray.io/v1 RayJob", {"rayClusterSpec": ray, "submitterPodTemplate": template()})


def placed(*manifests, flags=()):
    ended = dra("simulate", "-", "-o", "json", *flags, text=as_list(manifests))
    return {one["spec"]["podName"]: one["spec"]["selectedNode"] for one in json.loads(ended.out)["bindRequests"]}


def test_each_group_of_a_placement_policy_has_a_rack_to_itself():
    found = placed(*racks(a=4, b=4), new(LWS, group() | {"replicas": 3, "placementPolicy": EXCLUSIVE}))

    assert sorted(found.values()) == ["a", "a", "b", "b"]


@pytest.mark.parametrize(("gpus", "decode", "prefill"), [(3, 0, 0), (4, 2, 2), (8, 4, 4)])
def test_a_disaggregated_set_starts_both_roles_or_none(gpus, decode, prefill):
    found = placed(*racks(a=gpus), disaggregated())

    assert [sum(role in name for name in found) for role in ("decode", "prefill")] == [decode, prefill]


def test_each_slice_starts_in_a_rack_that_has_room_for_both_roles():
    found = placed(*racks(a=3, b=4, c1=2, c2=2), disaggregated(slices=2, placementPolicy=EXCLUSIVE))

    by_slice = [{node[0] for name, node in found.items() if name.startswith(f"w-{index}-")} for index in "01"]
    assert (len(found), sorted(map(sorted, by_slice))) == (8, [["b"], ["c"]])


@pytest.mark.parametrize("flags", [(), ("--for", "1m")])
@pytest.mark.parametrize(("gpus", "pods"), [(2, 0), (3, 2), (4, 4)])
def test_a_submitter_is_created_once_all_of_its_cluster_runs(gpus, pods, flags):
    found = placed(*racks(a=gpus), ray_job(), flags=flags)

    assert (len(found), "w-1" in found) == (pods, pods == 4)


def test_explain_counts_the_submitter_of_a_file_as_not_created_yet():
    ended = dra("explain", "pod", "w-gpu-0", "-f", "-", text=as_list([*racks(a=2), ray_job()]))

    assert "does not fit with the pod that is not created yet" in ended.out


def test_a_further_replica_names_the_slice_that_it_waits_for():
    ended = dra("simulate", "-", "-o", "table", text=as_list([*racks(a=3), disaggregated()]))

    assert "waiting until DisaggregatedSet w (slice-0-" in ended.out


@pytest.mark.parametrize(
    ("scheduling", "level", "why"),
    [
        (IN_RACK, "", "cannot keep all in one domain"),
        ({"replica": IN_RACK}, "zone", '"rack", and an annotation "zone"'),
    ],
)
def test_a_rack_that_cannot_be_applied_is_refused(scheduling, level, why):
    notes = {"kai.scheduler/topology-required-placement": level}
    workload = new(LWS, group() | {"scheduling": scheduling}, annotations=notes)

    assert why in dra("simulate", "-", text=as_list([*racks(a=8), workload])).err


def test_a_leader_without_a_number_waits_until_its_deployment_is_seen():
    _, deployment, replica_set, leader, *_ = leader_worker_set("llm", {"hashed": True})
    watched, leader = Cluster(grouping=Grouping.WATCHED), read(leader)
    for one in (read(replica_set), leader):
        watched.apply(one)
    assert watched.jobs.membership(leader).source is GroupSource.UNSEEN_OWNER

    watched.apply(read(deployment))
    assert watched.jobs.membership(leader).owner.kind == "LeaderWorkerSet"


def test_the_subgroups_of_a_placement_policy_are_exclusive_like_those_of_the_annotation():
    def descriptions(notes, **fields):
        spec = group(4) | fields
        spec["leaderWorkerTemplate"]["subGroupPolicy"] = {"subGroupSize": 2}
        found = objects_of([new(LWS, spec, annotations=notes)])
        return [one.metadata.annotations for one in found if type(one).__name__ == "PodGroup"]

    by_field = descriptions({}, placementPolicy={"type": "None", "subGroup": EXCLUSIVE})

    assert (
        descriptions({})
        != by_field
        == descriptions({"leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology": "rack"})
    )


@pytest.mark.parametrize(("budget", "returning"), [({}, {"0", "1"}), ({"maxGroupRestarts": 0}, {"0"})])
@pytest.mark.parametrize("is_role", [False, True])
def test_a_worker_whose_eviction_spends_a_restart_is_not_known_to_come_back(is_role, budget, returning):
    spec = {"leaderWorkerTemplate": group()["leaderWorkerTemplate"] | budget}
    roles = [{"name": "decode", "spec": spec}, {"name": "prefill", "spec": spec}]
    found, known = objects_of([disaggregated(roles=roles) if is_role else new(LWS, spec)]), Cluster()
    for one in found:
        known.apply(one)

    pods = [one for one in found if isinstance(one, Pod)]
    assert {one.metadata.labels[LWS_WORKER] for one in pods if known.jobs.comes_back(one)} == returning


def hashed(*groups):
    """Each group of two pods has a state and a revision."""
    top = manifest(LWS, "llm", spec={"replicas": 1, "leaderWorkerTemplate": {"size": 2}})
    found = [top, deployment := manifest("apps/v1 Deployment", "llm", top, spec={"replicas": 1})]
    found.append(owner := manifest("apps/v1 ReplicaSet", "llm", deployment))
    for index, (state, revision) in enumerate(groups):
        for worker in "01":
            labels = {LWS_NAME: "llm", LWS_GROUP: str(index) * 40, LWS_WORKER: worker, REVISION: revision}
            pattern = template(labels=SAFE | labels)
            pattern["metadata"]["annotations"] = {LWS_SIZE: "2"}
            found.append(pod(f"llm-{index}-{worker}", state, pattern, owner, index + 1))
    return found


@pytest.mark.parametrize(("gpus", "running"), [(2, 2), (4, 4)])
def test_the_surge_of_groups_without_numbers_borrows_or_says_what_to_set(gpus, running):
    world = ServiceWorld([*cluster(gpus), *hashed(("R", "old"), ("P", "new"))], restarts=False, rolls=False)

    assert (len(world.running), world.most_protected, world.evicted) == (running, 2, [])
    assert running == 4 or "set maxUnavailable: 1" in world.message("llm-1-0")
    assert not any(map(world.played.cluster.jobs.comes_back, world.played.api.of(Pod)))

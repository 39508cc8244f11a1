"""Rollouts of non-preemptible services at their quota, each with and without restarts of the scheduler."""

import json

import pytest

from dra_cases.command import as_list, dra
from dra_cases.played_services import (
    NOW,
    SAFE,
    ServiceWorld,
    cluster,
    deployment,
    leader_worker_set,
    manifest,
    objects_of,
    pod,
    template,
    training,
)
from dra_scheduling.charges.replicas.rollout_quota import RolloutQuota
from dra_scheduling.cycle.attempts.job_attempts import JobAttempts
from dra_scheduling.gangs.lost_places import standing_in
from dra_scheduling.grouping.pod_grouper import updated
from dra_scheduling.jobs.owners.job_labels import MIN_MEMBER_ANNOTATION
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION, QUEUE_LABEL, PodGroup
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

pytestmark = pytest.mark.slow


@pytest.fixture(params=[False, True], ids=["steady", "restarts"])
def play(request):
    return lambda *manifests, rolls=False: ServiceWorld(manifests, request.param, rolls)


@pytest.mark.parametrize("steps", [{}, {"maxSurge": "900%", "maxUnavailable": 0}])
def test_two_rollouts_at_their_quota_end_on_one_idle_gpu(play, steps):
    both = *deployment("RR", "P", steps=steps), *deployment("RR", "P", name="rank", steps=steps)
    world = play(*cluster(5, quota=4), *both, rolls=True)

    assert world.running == ["chat-v2-0", "chat-v2-1", "rank-v2-0", "rank-v2-1"]
    assert (world.evicted, world.most_protected) == ([], 4)


def left_by_kai(manifests, preemptibility="non-preemptible"):
    """KAI 0.18 has put the Deployment's running pods into one PodGroup. Later pods do not name it."""
    name, spec = "pg-chat-Deployment-chat", {"minMember": 1, "queue": "web", "preemptibility": preemptibility}
    manifests[0]["metadata"]["labels"] = dict.fromkeys(SAFE, preemptibility)
    for one in manifests:
        if "status" in one:
            one["metadata"]["annotations"] = {POD_GROUP_ANNOTATION: name}
    return [*manifests, manifest("scheduling.run.ai/v2alpha2 PodGroup", name, manifests[0], spec=spec)]


@pytest.mark.parametrize("preemptibility", ["non-preemptible", "semi-preemptible"])
def test_a_deployment_rolls_out_of_kais_podgroup(play, preemptibility):
    world = play(*cluster(3), *left_by_kai(deployment("RR", "P"), preemptibility), rolls=True)

    assert (world.running, world.evicted, world.most_protected) == (["chat-v2-0", "chat-v2-1"], [], 2)


@pytest.mark.parametrize(
    ("revisions", "preemptibility"),
    [
        (["RRR"], "semi-preemptible"),
        (["RRP"], "semi-preemptible"),
        (["RR", "P"], "non-preemptible"),
        (["RR", "U"], "non-preemptible"),
    ],
)
def test_replicas_in_kais_podgroup_are_safe_up_to_the_quota(play, revisions, preemptibility):
    world = play(*cluster(3, other=2), *left_by_kai(deployment(*revisions), preemptibility))
    world.put(training("first", "P"), training("second", "P"))

    assert (len(world.evicted), world.most_protected) == (1, 2)
    assert sorted(world.running) == ["chat-v1-0", "chat-v1-1", "first"]


def test_no_place_is_held_for_kais_podgroup_against_the_replacement_of_its_last_pod(play):
    world = play(*cluster(1), *left_by_kai(deployment("RP")))
    world.played.api.delete(next(one for one in world.played.api.of(Pod) if one.spec.node_name))
    world.run(1)

    assert world.running == ["chat-v1-1"]


def test_a_rollout_that_is_undone_ends(play):
    manifests = deployment("RP", "R")
    manifests[1]["metadata"]["annotations"]["deployment.kubernetes.io/revision"] = "3"

    assert play(*cluster(), *manifests, rolls=True).running == ["chat-v1-0", "chat-v1-1"]


@pytest.mark.parametrize("of", ["web", "lab"])
@pytest.mark.parametrize(("quota", "evicted"), [(2, []), (3, ["fit"])])
def test_a_surge_evicts_only_within_the_quota(play, of, quota, evicted):
    assert play(*cluster(3, quota), *deployment("RR", "P"), training("fit", "R", of=of)).evicted == evicted


@pytest.mark.parametrize(
    ("revisions", "replicas", "evicted"),
    [
        (("RR", "UR"), 2, "chat-v2-0"),
        (("RR", "RU"), 2, "chat-v2-1"),
        (("RR", "UR"), 4, "chat-v2-0"),
        (("RR", "U", "R"), 2, "chat-v2-0"),
    ],
)
def test_a_stuck_rollout_is_reclaimed_from_its_unready_pod_on(play, revisions, replicas, evicted):
    world = play(*cluster(4, other=2), *deployment(*revisions, replicas=replicas), training("fit", "P"))

    assert (world.evicted, world.most_protected) == ([evicted], 2)


@pytest.mark.parametrize(
    ("change", "running"),
    [
        ({"gpus": 2}, ["chat-v1-1", "chat-v2-0"]),
        ({"gpus": 3}, ["chat-v1-0", "chat-v1-1"]),
        ({"to": "lab"}, ["chat-v1-0", "chat-v1-1"]),
        ({"replicas": 4, "steps": {"maxUnavailable": 2}}, ["chat-v2-0", "chat-v2-1"]),
    ],
)
def test_the_new_revision_must_fit_the_quota_by_itself(play, change, running):
    world = play(*cluster(), *deployment("RR", "P", **change), rolls=True)

    assert world.running == running
    assert world.most_protected <= 2


def test_the_quota_that_a_larger_replica_will_need_is_kept_for_it(play):
    world = play(*cluster(), *deployment("R", "U", gpus=2, replicas=1), pod("late", "P", template(labels=SAFE)))

    assert "quota for non-preemptible pods: 3 > 2" in world.message("late")


def test_a_new_replica_inherits_the_quota_before_a_service_that_borrows(play):
    borrower = pod("demo", "R", template(labels={"dra-scheduler.dev/serves": "true"}), hour=1)

    assert play(*cluster(3, other=1), *deployment("R", "U"), borrower, training("fit", "P")).evicted == ["demo"]


def test_a_rollout_that_names_no_priority_ends_and_leaves_another_service_its_only_replica(play):
    demo = pod("demo", "R", template(labels={"dra-scheduler.dev/serves": "true"}), hour=1)
    others = demo, manifest("scheduling.k8s.io/v1 PriorityClass", "inference", value=125)
    rolled = play(*cluster(), *others, *deployment("RR", "P", is_named=False), rolls=True)
    halfway = play(*cluster(3, other=1), *others, *deployment("R", "U", is_named=False), training("fit", "P"))

    assert (rolled.running, rolled.most_protected) == (["chat-v2-0", "chat-v2-1", "demo"], 2)
    assert halfway.evicted == ["chat-v2-0"]


def test_a_waiting_pod_starts_once_it_is_part_of_a_rollout(play):
    top, old_set, *rest = deployment("RR", "P")
    world = play(*cluster(), top, *rest, *deployment("PP", name="api"))
    assert world.running == ["chat-v1-0", "chat-v1-1"]

    world.put(old_set)
    assert world.running == ["chat-v1-0", "chat-v1-1", "chat-v2-0"]


@pytest.mark.parametrize("bound", ["limit", "gpus"])
@pytest.mark.parametrize(("old", "replicas", "gpus", "helps"), [("RR", 2, 1, 1), ("RRR", 3, 2, 2), ("RRR", 4, 1, 2)])
def test_the_message_names_the_least_max_unavailable_that_helps(play, bound, old, replicas, gpus, helps):
    def allowing(count):
        rollout = deployment(old, "P", replicas=replicas, gpus=gpus, steps={"maxUnavailable": count})
        return play(*cluster(quota=len(old), **{bound: len(old)}), *rollout, rolls=True)

    said = allowing(helps - 1).message("chat-v2-0")

    assert f"the rollout of Deployment chat waits for it: set maxUnavailable: {helps}" in said
    assert "chat-v2-0" in allowing(helps).running


def explained(*manifests):
    return json.loads(dra("explain", "pod/chat-v2-0", "-f", "-", "--now", NOW, text=as_list(manifests)).out)["wait"]


@pytest.mark.parametrize("room", [cluster(limit=2), cluster(2), cluster(2)[:1]], ids=["limit", "full", "no queues"])
def test_nobody_counts_on_the_end_of_an_old_pod(play, room):
    rollout = deployment("RR", "P")
    rollout[0]["metadata"]["annotations"] = {"dra-scheduler.dev/expected-run-time": "1h"}
    found, world = explained(*room, *rollout), play(*room, *rollout)
    world.played.run_for(1800)

    assert found["cause"].endswith("the rollout of Deployment chat waits for it")
    assert found["remedies"][0]["text"].startswith("set maxUnavailable: 1 in spec.strategy.rollingUpdate")
    assert "chat-v1" not in json.dumps(found)
    assert "2026" not in found["start"]
    assert not world.played.cluster.holds


def test_the_advice_names_a_pause_and_an_outage():
    assert explained(*cluster(1), *deployment("R", "P", replicas=1, paused=True))["remedies"][0]["text"] == (
        "resume it and set maxUnavailable: 1 in spec.strategy.rollingUpdate, "
        "which stops the service until a new replica is ready"
    )


@pytest.mark.parametrize("groups", ["Ra1 Ra1 Pb2", "Ra1 Pb3 Rb2", "Pb4 Rb3 Rb2"])
def test_each_step_of_a_leader_worker_set_borrows_or_says_what_helps(play, groups):
    manifests = leader_worker_set(*groups.split())
    world, limited = play(*cluster(quota=4), *manifests), play(*cluster(quota=4, limit=4), *manifests)

    assert (len(world.running), world.most_protected) == (6, 4)
    said = limited.message(f"llm-{groups.index('P') // 4}-0")
    assert "the rollout of LeaderWorkerSet llm waits for it: set maxUnavailable: 1 and maxSurge: 0" in said


def test_a_scale_up_that_keeps_the_surge_group_protects_no_more_than_the_quota(play):
    groups = "Ub4", "Rb3", "Rb2"
    world = play(*cluster(6, quota=4, other=2), *leader_worker_set(*groups))
    for one in objects_of(leader_worker_set(*groups, replicas=3)):
        if isinstance(one, PodGroup):
            world.played.api.put(updated(world.played.api.get(PodGroup, one.key), one))
    world.put(training("fit", "P"))

    assert (sorted(world.evicted), world.most_protected) == (["llm-0-0", "llm-0-1"], 4)


def test_a_second_revision_of_knative_borrows(play):
    manifests = []
    for name, revisions in (("one", ("RR",)), ("two", ("", "PPP"))):
        _, *rest = deployment(*revisions, name=name)
        manifests += [manifest("apps/v1 Deployment", name, manifest("serving.knative.dev/v1 Revision", name)), *rest]
    for one in manifests:
        one["metadata"].setdefault("labels", {})["serving.knative.dev/service"] = "chat"
    world = play(*cluster(), *manifests)

    assert (len(world.running), world.most_protected) == (4, 2)


def ray_service(states):
    manifests = [top := manifest("ray.io/v1 RayService", "chat", metadata={"labels": SAFE})]
    workers = {"groupName": "gpu", "replicas": 1, "minReplicas": 1, "template": template()}
    for hour, state in enumerate(states):
        spec = {"headGroupSpec": {"template": template()}, "workerGroupSpecs": [workers]}
        manifests.append(owner := manifest("ray.io/v1 RayCluster", f"c{hour}", top, spec=spec))
        for kind, group in (("head", "headgroup"), ("worker", "gpu")):
            labels = {"ray.io/cluster": f"c{hour}", "ray.io/node-type": kind, "ray.io/group": group}
            manifests.append(pod(f"c{hour}-{kind}", state, template(labels=labels), owner, hour))
    return manifests


@pytest.mark.parametrize(("states", "idle"), [("RU", "c1-worker"), ("RR", "c0-worker")])
def test_a_reclaim_takes_the_ray_cluster_that_gets_no_requests(play, states, idle):
    assert play(*cluster(4, other=1), *ray_service(states), training("fit", "P")).evicted == [idle]


def test_the_second_cluster_of_a_ray_service_borrows(play):
    world = play(*cluster(), *ray_service("RP"))

    assert (len(world.running), world.most_protected) == (4, 2)


def test_a_deployment_that_is_a_gang_rolls_out(play):
    manifests = deployment("RR", "P")
    manifests[0]["metadata"]["annotations"] = {MIN_MEMBER_ANNOTATION: "2"}
    world = play(*cluster(), *manifests, rolls=True)

    assert (world.running, world.most_protected) == (["chat-v2-0", "chat-v2-1"], 2)


@pytest.mark.parametrize(("spec", "placed"), [({}, 3), ({"paused": True}, 1)])
def test_dra_simulate_gives_each_new_pod_a_claim_of_its_own(spec, placed):
    rollout, api = deployment("RRR", "P", replicas=3, **spec), "resource.k8s.io/v1"
    rollout[-1]["spec"]["resourceClaims"] = [{"name": "nic", "resourceClaimTemplateName": "nic"}]
    claim = {"devices": {"requests": [{"name": "nic", "exactly": {"deviceClassName": "nic"}}]}}
    pool = {"name": "n", "generation": 1, "resourceSliceCount": 1}
    devices = {"driver": "example.com", "nodeName": "n", "pool": pool, "devices": [{"name": f"nic-{n}"} for n in "abc"]}
    specs = {"DeviceClass": {}, "ResourceClaimTemplate": {"spec": claim}, "ResourceSlice": devices}
    given = [*cluster(quota=3), *rollout, *(manifest(f"{api} {kind}", "nic", spec=one) for kind, one in specs.items())]

    out = dra("simulate", "-", "--for", "5m", text=as_list(given)).out

    assert not json.loads(out)["pending"]
    assert sum(f"nic-{n}" in out for n in "abc") == placed


def counted(monkeypatch, kind, name):
    calls, method = [], getattr(kind, name)
    monkeypatch.setattr(kind, name, lambda *given: (calls.append(given), method(*given))[1])
    return calls


def test_a_replica_that_gets_ready_costs_one_attempt_for_all_that_wait(monkeypatch):
    world = ServiceWorld(
        [*cluster(gpus=9, quota=8), *deployment("R" * 8, "U" + "P" * 7, replicas=8)], restarts=False, rolls=False
    )
    attempts = counted(monkeypatch, JobAttempts, "_begin")
    world.put(*deployment("", "R", replicas=8))
    assert len(attempts) == 1


def test_a_pod_of_another_queue_adds_up_no_rollout(monkeypatch):
    world = ServiceWorld([*cluster(other=2), *deployment("RR", "U")], restarts=False, rolls=False)
    first, second = (pod(name, "P", template(labels=SAFE | {QUEUE_LABEL: "lab"})) for name in "ab")
    world.put(first)
    sums = counted(monkeypatch, RolloutQuota, "_summed")
    world.put(second)
    assert ("b" in world.running, sums) == (True, [])


def test_a_trial_with_stand_ins_wakes_nobody(monkeypatch):
    groups = leader_worker_set(("R", "v1", 1), ("R", "v1", 1), ("P", "v2", 2))
    world = ServiceWorld([*cluster(gpus=4, quota=4, other=1), *groups, training("t", "P")], restarts=False, rolls=False)
    attempts, state = counted(monkeypatch, JobAttempts, "_begin"), world.played.cluster
    with standing_in(state, [state.pod(ObjectKey("default", "llm-0-1"))]):
        pass
    world.put(manifest("v1 Namespace", "other"))
    assert not attempts

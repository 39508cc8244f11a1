"""Services as KServe, Knative and the StatefulSet controller run them, each with and without restarts."""

import pytest

from dra_cases.command import as_list, dra
from dra_cases.played_services import (
    GPU,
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
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.pods import Pod

pytestmark = pytest.mark.slow

PREEMPTIBILITY = "kai.scheduler/preemptibility"
SEMI, PREEMPTIBLE = {PREEMPTIBILITY: "semi-preemptible"}, {PREEMPTIBILITY: "preemptible"}


@pytest.fixture(params=[False, True], ids=["steady", "restarts"])
def play(request):
    return lambda *manifests: ServiceWorld(manifests, request.param, rolls=False)


def model(*generations, name="llm", workers=2, heads=1, terms=SAFE):
    """Each generation has the states of its heads and of its workers. With `workers` None they have no Deployment."""
    top, found = manifest("serving.kserve.io/v1beta1 InferenceService", name), []
    for side, (suffix, replicas) in enumerate((("predictor", heads), ("predictor-worker", workers))):
        if replicas is None:
            continue
        meta = {"labels": {"isvc.generation": str(len(generations))}}
        found.append(part := manifest("apps/v1 Deployment", f"{name}-{suffix}", top, meta, spec={"replicas": replicas}))
        for number, states in enumerate(generations, 1):
            labels = terms | {"isvc.generation": str(number), "pod-template-hash": f"{suffix}-{number}"}
            found.append(owner := manifest("apps/v1 ReplicaSet", f"{name}-{suffix}-{number}", part))
            for index, state in enumerate(states.split("/")[side]):
                found.append(pod(f"{name}{number}-{'hw'[side]}{index}", state, template(1, labels), owner, number))
    return found


def test_of_two_models_with_room_for_one_a_whole_one_starts(play):
    world = play(*cluster(4, quota=6), *model("P/PP", name="a"), *model("P/PP", name="b"))

    assert world.running == ["a1-h0", "a1-w0", "a1-w1"]


@pytest.mark.parametrize(("states", "workers"), [("P/", None), ("P/", 2), ("P/P", 2), ("/PP", 2)])
def test_a_model_waits_for_the_pods_of_its_other_deployment(play, states, workers):
    world = play(*cluster(quota=3), *model(states, workers=workers))
    assert not world.running

    world.put(*model("P/PP"))
    assert len(world.running) == 3


def test_a_model_that_needs_no_workers_is_no_gang(play):
    world = play(*cluster(1), *model("PP/", workers=0, heads=2))

    assert (world.running, list(world.played.api.of(PodGroup))) == (["llm1-h0"], [])


def test_further_heads_are_not_waited_for(play):
    assert play(*cluster(3, quota=4), *model("PP/PP", heads=2)).running == ["llm1-h0", "llm1-w0", "llm1-w1"]


def test_a_model_that_borrows_is_reclaimed_whole(play):
    world = play(*cluster(3, other=1), *model("R/RR", terms=SEMI), training("fit", "P"))

    assert (sorted(world.evicted), world.running) == (["llm1-h0", "llm1-w0", "llm1-w1"], ["fit"])


@pytest.mark.parametrize(("gpus", "running"), [(5, 3), (6, 6)])
def test_the_next_generation_of_a_model_borrows_as_a_gang_of_its_own(play, gpus, running):
    world = play(*cluster(gpus, quota=3), *model("R/RR", "P/PP"))

    assert (len(world.running), world.evicted, world.most_protected) == (running, [], 3)


@pytest.mark.parametrize(("new", "evicted"), [("U/RU", "llm2"), ("R/RR", "llm1")])
def test_the_generation_that_serves_has_the_quota(play, new, evicted):
    world = play(*cluster(6, quota=3, other=1), *model("R/RR", new), training("fit", "P"))

    assert sorted(world.evicted) == [f"{evicted}-{one}" for one in ("h0", "w0", "w1")]


def test_an_old_generation_keeps_its_size_when_the_new_one_has_more_workers(play):
    world = play(*cluster(4, quota=4), *model("R/R", "P/PPP", workers=3))
    world.played.run_for(600)

    minimums = [[one.min_member for one in group.spec.sub_groups] for group in world.played.api.of(PodGroup)]
    assert (world.running, minimums) == (["llm1-h0", "llm1-w0"], [[1, 1], [1, 3]])


def knative(old, new, percent=None, terms=SAFE):
    """The states of two revisions' pods, and the part of the requests that the route gives the new one."""
    found = []
    for number, states in enumerate((old, new), 1):
        labels = {"serving.knative.dev/service": "chat", "serving.knative.dev/revision": (name := f"rev{number}")}
        revision = manifest("serving.knative.dev/v1 Revision", name)
        found.append(top := manifest("apps/v1 Deployment", name, revision, {"labels": labels}, spec={"replicas": 1}))
        found.append(owner := manifest("apps/v1 ReplicaSet", name, top))
        pattern = template(1, terms | labels | {"pod-template-hash": name})
        found += (pod(f"{name}-{at}", one, pattern, owner, number + 2 * at) for at, one in enumerate(states))
    for one in found:
        one.get("status", {})["startTime"] = one["metadata"]["creationTimestamp"]
    if percent is not None:
        traffic = [{"revisionName": "rev1", "percent": 100 - percent}, {"revisionName": "rev2", "percent": percent}]
        spec = {"template": template()}
        found.append(manifest("serving.knative.dev/v1 Service", "chat", spec=spec, status={"traffic": traffic}))
    return found


@pytest.mark.parametrize("terms", [SAFE, SEMI, PREEMPTIBLE], ids=["safe", "semi", "preemptible"])
@pytest.mark.parametrize(("percent", "evicted"), [(None, 2), (0, 2), (10, 2), (50, 2), (90, 1), (100, 1)])
def test_the_revision_with_the_most_requests_stays(play, terms, percent, evicted):
    world = play(*cluster(2, quota=1, other=1), *knative("R", "R", percent, terms), training("fit", "P"))

    assert (world.evicted, world.most_protected) == ([f"rev{evicted}-0"], int(terms != PREEMPTIBLE))


@pytest.mark.parametrize("is_dumped", [False, True])
@pytest.mark.parametrize(("percent", "evicted"), [(10, "rev2-0"), (90, "rev1-0")])
def test_the_command_follows_the_route_of_pods_without_a_hash(percent, evicted, is_dumped):
    objects = [*cluster(2, quota=1, other=1), *knative("R", "R", percent, SEMI), training("fit", "P")]
    for one in objects:
        one["metadata"].get("labels", {}).pop("pod-template-hash", None)
    text = dra("dump", "-f", "-", text=as_list(objects)).out if is_dumped else as_list(objects)

    ended = dra("simulate", "-", "--evict", "-o", "table", text=text)

    assert [line.split()[0] for line in ended.out.splitlines() if " Reclaim " in line] == [f"default/{evicted}"]
    assert "ignored" not in ended.err


@pytest.mark.parametrize("kind", ["service", "ksvc"])
def test_a_knative_service_is_explained_by_its_name(kind):
    ended = dra("explain", kind, "chat", "-f", "-", "-o", "table", text=as_list([*cluster(), *knative("R", "P")]))

    assert "Service default/chat: 1 of 2 pods pending" in ended.out


def test_the_quota_follows_the_route(play):
    world = play(*cluster(2, quota=1, other=1), *knative("R", "R", 10))
    for one in objects_of(knative("R", "R", 100)):
        if isinstance(one, PodGroup):
            world.played.api.put(one)
    world.put(training("fit", "P"))

    assert (world.evicted, world.most_protected) == (["rev1-0"], 1)


@pytest.mark.parametrize("terms", [SAFE, SEMI], ids=["safe", "semi"])
def test_a_canary_gives_idle_quota_back_when_the_main_revision_grows(play, terms):
    world = play(*cluster(3, other=1), *knative("RP", "R", terms=terms))
    world.put(training("fit", "P"))

    assert (world.evicted, world.most_protected) == (["rev2-0"], 2)


def test_a_new_revision_has_the_quota_once_the_old_one_is_scaled_to_zero(play):
    world = play(*cluster(2, quota=1, other=2), *knative("R", "R"))
    world.played.api.delete(next(iter(world.played.api.of(Pod))))
    world.put(training("a", "P"), training("b", "P"))

    assert (world.running, world.most_protected) == (["a", "rev2-0"], 1)


def test_a_knative_service_without_our_pods_gets_no_relay():
    assert not [one for one in objects_of(knative("", "", 10)) if isinstance(one, PodGroup)]


def stateful_set(states, hours, terms=SEMI, policy="OrderedReady", **meta):
    spec = {"replicas": len(states), "podManagementPolicy": policy, "template": template()}
    found = [top := manifest("apps/v1 StatefulSet", "db", None, meta, spec=spec)]
    for at, (state, hour) in enumerate(zip(states, hours, strict=True)):
        found.append(one := pod(f"db-{at}", state, template(1, terms), top, hour))
        one.get("status", {})["startTime"] = one["metadata"]["creationTimestamp"]
    return found


@pytest.mark.parametrize("of", ["lab", "web"], ids=["reclaim", "preemption"])
@pytest.mark.parametrize("terms", [SEMI, PREEMPTIBLE], ids=["semi", "preemptible"])
@pytest.mark.parametrize("hours", ["987654321111", "1" * 12], ids=["updated", "started together"])
def test_a_stateful_set_loses_its_highest_ordinals(play, of, terms, hours):
    urgent = pod("fit", "P", template(3, {"kai.scheduler/queue": of}, priority=50))
    world = play(*cluster(12, quota=9, other=3), *stateful_set("R" * 12, hours, terms), urgent)

    assert sorted(world.evicted) == ["db-10", "db-11", "db-9"]


@pytest.mark.parametrize("terms", [SEMI, PREEMPTIBLE], ids=["semi", "preemptible"])
def test_a_stateful_set_that_is_a_gang_loses_its_highest_ordinal(play, terms):
    gang = stateful_set("RRRR", "4321", terms, "Parallel", annotations={"kai.scheduler/batch-min-member": "2"})

    assert play(*cluster(4, quota=3, other=1), *gang, training("fit", "P")).evicted == ["db-3"]


@pytest.mark.parametrize(
    ("states", "policy", "evicted"),
    [("URR", "OrderedReady", "db-2"), ("URR", "Parallel", "db-0"), ("UR", "OrderedReady", "db-0")],
)
def test_an_unready_pod_stays_if_its_controller_waits_for_it_and_another_serves(play, states, policy, evicted):
    pods = stateful_set(states, "321"[: len(states)], policy=policy)
    world = play(*cluster(len(states), quota=len(states) - 1, other=1), *pods, training("fit", "P"))

    assert world.evicted == [evicted]


@pytest.mark.parametrize(("hours", "evicted"), [("71", "db-1"), ("17", "db-1"), ("21", "chat-v4-1")])
def test_ordinals_neither_gain_nor_cost_a_stateful_set_protection(play, hours, evicted):
    chat = deployment("", "", "", "RR", is_named=False)
    chat[0]["metadata"]["labels"] = SEMI
    world = play(*cluster(4, quota=3, other=1), *stateful_set("RR", hours), *chat, training("fit", "P"))

    assert (world.evicted, world.most_protected) == ([evicted], 3)


@pytest.mark.parametrize("terms", [SEMI, PREEMPTIBLE], ids=["semi", "preemptible"])
def test_a_leader_worker_set_loses_its_highest_group(play, terms):
    groups = leader_worker_set("Ra3", "Ra2", "Ra1", replicas=3)
    groups[0]["metadata"]["labels"] = terms
    for one in groups[2:]:
        one["status"]["startTime"] = one["metadata"]["creationTimestamp"]

    assert sorted(play(*cluster(6, quota=4, other=1), *groups, training("fit", "P")).evicted) == ["llm-2-0", "llm-2-1"]


@pytest.mark.parametrize(("used", "nodes"), [("abc", "aabbcc"), ("ab", "aabbaa"), ("", "aaaaaa")])
def test_replicas_of_several_pods_spread_over_used_nodes_and_stay_together(play, used, nodes):
    manifests = [*cluster(quota=6)[1:], *leader_worker_set(*["Pa1"] * 3, replicas=3)]
    for name in "abc":
        status = {"allocatable": {"cpu": 9, "pods": 99, GPU: 8}}
        manifests.append(manifest("v1 Node", name, None, {"labels": {"kubernetes.io/hostname": name}}, status=status))
    for name in used:
        manifests.append(one := training(name, "R"))
        one["spec"]["nodeName"] = name

    placed = (one.spec.node_name for one in play(*manifests).played.api.of(Pod) if one.key.name.startswith("llm"))
    assert "".join(placed) == nodes


def test_the_cost_of_spreading_a_replica_does_not_grow_with_the_service():
    def touched(replicas):
        status = {"allocatable": {"cpu": 9, "pods": 99, GPU: 99}}
        node = manifest("v1 Node", "n", None, {"labels": {"kubernetes.io/hostname": "n"}}, status=status)
        groups = leader_worker_set(*["Pa1"] * replicas, replicas=replicas)
        world = ServiceWorld([node, *cluster(quota=99)[1:], *groups], restarts=False, rolls=False)
        assert len(world.running) == 2 * replicas
        return world.played.cluster.topology.touched

    assert 0 < touched(40) <= 5 * touched(10)

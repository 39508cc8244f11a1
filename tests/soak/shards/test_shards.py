"""Shards on the virtual clock: the operator's own runtime for each, one binder, and the API server in memory."""

from asyncio import sleep

import pytest

from dra_cluster.job_sets import JOB_SET_API, definition
from dra_histories.checker.events import QueueSet
from dra_histories.manifests import DRIVER, NAMESPACE, RESOURCES, claim_spec, manifest, queue_object
from dra_kube.api import MERGE_PATCH
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION, QUEUE_LABEL
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.shards import NO_LEADER, WRITER_LABEL
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.settings.published import PUBLISHED_SETTINGS, published_variables
from dra_soak.cluster_objects import instance_type, node_pool
from dra_soak.network import FaultRates
from dra_soak.replica import Replica
from dra_soak.sharded_site import SHARDS, ShardedSite, shard_labels

pytestmark = pytest.mark.long

NODE_A = "/api/v1/nodes/a"
PODS = f"/api/v1/namespaces/{NAMESPACE}/pods"
GROUPS = f"/apis/scheduling.run.ai/v2alpha2/namespaces/{NAMESPACE}/podgroups"
DEPLOYMENT = f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments/serve"
LOW = {"priorityClassName": "low"}


def site_of(seed=0, gpus=2, **environment):
    site = ShardedSite(seed, gpus, **environment)
    for name, value in (("low", 10), ("high", 90)):
        site.server.put(manifest("scheduling.k8s.io/v1", "PriorityClass", name, value=value))
    return site


def add_group(site, name, shard, members, **spec):
    metadata = {"namespace": NAMESPACE, "labels": shard_labels(shard)}
    site.server.put(
        manifest("scheduling.run.ai/v2alpha2", "PodGroup", name, metadata, spec={"minMember": members, **spec})
    )


def member(group):
    return {"annotations": {POD_GROUP_ANNOTATION: group}}


def add_queue(site, name, shard, quota, limit=float("inf")):
    queue = queue_object(QueueSet(name=name, parent="", quota=quota, limit=limit, weight=1))
    queue["metadata"]["labels"] = shard_labels(shard)
    site.server.put(queue)


def add_owner(site, kind, name, shard, parent=None, **rest):
    """Create a workload, and return the metadata of what it controls."""
    version, _, kind = kind.rpartition("/")
    metadata = {"namespace": NAMESPACE, "uid": name, "labels": shard_labels(shard), **(parent or {})}
    site.server.put(manifest(version, kind, name, metadata, **rest))
    return owned_by(version, kind, name)


def owned_by(version, kind, name):
    return {"ownerReferences": [{"apiVersion": version, "kind": kind, "name": name, "uid": name, "controller": True}]}


def condition_of(site, name):
    conditions = site.server.find("pods", name, NAMESPACE)["status"].get("conditions", ())
    return next((one for one in conditions if one["type"] == "PodScheduled"), {"reason": ""})


def writes_of(site):
    """Return a list that is filled with the writer and the path of each later write, except those of Leases."""
    found = []
    for name, one in site.replicas.items():
        one.before_write = lambda _, path, name=name: "/leases" in path or found.append((name, path))
    return found


def test_each_shard_places_its_pods_on_its_nodes_and_keeps_nothing_of_the_others() -> None:
    async def story(site):
        for shard in SHARDS:
            for number in range(3):
                site.add_pod(f"{shard}-{number}", shard)
        site.add_pod("nobodys", "c")
        await sleep(5)
        placed = {f"{shard}-{number}": shard if number < 2 else "" for shard in SHARDS for number in range(3)}
        assert site.places() == {**placed, "nobodys": ""}
        for restart in (False, True):
            if restart:
                site.replicas["a"].kill()
                site.replicas["a"].start()
                await sleep(3)
            assert site.kept("a", Node) == site.kept("a", ResourceSlice) == {"a"}
            assert site.kept("a", Pod) == {"a-0", "a-1", "a-2"}
            assert len(site.kept("a", ResourceClaim)) == 2
        await sleep(130)
        # The audit of quiet watches misses nothing.
        assert not [line for one in site.replicas.values() for line in one.log if "missed" in line]
        assert {name for _, name in site.server.objects("deviceusages")} == {"default", "shard-a", "shard-b"}
        notes = (one["metadata"]["annotations"] for one in site.server.objects("deviceusages").values())
        assert {published_variables(one[PUBLISHED_SETTINGS])["DRA_SHARD"] for one in notes} == {"default", "a", "b"}

    site_of().run(story)


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("supply", ["devices", "counters"])
def test_devices_that_all_shards_reach_are_given_once_and_all_of_them(supply, seed) -> None:
    site = site_of(seed, gpus=0)
    pool = {"name": "fabric", "generation": 1, "resourceSliceCount": 1 + (supply == "counters")}
    spec = {"driver": DRIVER, "allNodes": True, "pool": pool}
    devices = [{"name": f"gpu-{number}"} for number in range(4)]
    if supply == "counters":
        drawn = {"consumesCounters": [{"counterSet": "card", "counters": {"memory": {"value": "1"}}}]}
        devices = [{"name": f"part-{number}", **drawn} for number in range(9)]
        counters = [{"name": "card", "counters": {"memory": {"value": "4"}}}]
        site.server.put(manifest(RESOURCES, "ResourceSlice", "counters", spec={**spec, "sharedCounters": counters}))
    site.server.put(manifest(RESOURCES, "ResourceSlice", "fabric", spec={**spec, "devices": devices}))
    most = []
    site.server.store.listeners.append(lambda _: most.append(sum(map(bool, site.places().values()))))

    async def story(site):
        for one in site.replicas.values():
            one.rates = FaultRates(lagging_watch=0.3, longest_delay=2)
        for number in range(9):
            site.add_pod(f"p{number}", SHARDS[number % 3])
        await sleep(60)
        assert max(most) == most[-1] == len(set(site.devices())) == len(site.devices()) == 4

    site.run(story)


def test_a_claim_that_pods_of_two_shards_share_is_allocated_once_and_no_victim_frees_it() -> None:
    site = site_of(gpus=0)
    pool = {"name": "fabric", "generation": 1, "resourceSliceCount": 1}
    spec = {"driver": DRIVER, "allNodes": True, "pool": pool, "devices": [{"name": "gpu-0"}]}
    site.server.put(manifest(RESOURCES, "ResourceSlice", "fabric", spec=spec))
    site.server.put(manifest(RESOURCES, "ResourceClaim", "shared", {"namespace": NAMESPACE}, spec=claim_spec(1)))

    async def story(site):
        for shard in "ab":
            site.add_pod(shard, shard, gpus=0, resourceClaims=[{"name": "gpu", "resourceClaimName": "shared"}], **LOW)
        await sleep(20)
        site.add_pod("urgent", "a", priorityClassName="high")
        await sleep(20)
        assert (site.places(), site.devices()) == ({"a": "a", "b": "b", "urgent": ""}, ["fabric/gpu-0"])

    site.run(story)


@pytest.mark.parametrize("restart", [False, True])
def test_a_node_that_changes_its_shard_keeps_its_gang_with_room_and_devices(restart) -> None:
    async def story(site):
        site.add_node("a2", "a", gpus=1)
        add_group(site, "gang", "default", 3)
        for number in range(3):
            site.add_pod(f"g{number}", "a", cpu=20, meta=member("gang"), **LOW)
        site.add_pod("daemon", "default", gpus=0, cpu=20, nodeName="a", schedulerName="default-scheduler")
        site.add_pod("full", "b", gpus=2, cpu=64, priorityClassName="high")
        await sleep(5)
        before = site.places()
        assert all(before.values())
        site.add_pod("gpu", "b", priorityClassName="high")
        site.add_pod("large", "b", gpus=0, cpu=5, priorityClassName="high")
        site.add_pod("small", "b", gpus=0, cpu=4)
        await sleep(2)
        written = writes_of(site)
        site.move(NODE_A, "b")
        await sleep(5)
        for one in site.replicas.values() if restart else ():
            one.kill()
            one.start()
        await sleep(200)
        assert site.places() == {**before, "gpu": "", "large": "", "small": "a"}
        assert not [one for one in written if f"/{NAMESPACE}/bindrequests" in one[1]]
        for name in before.keys() - {"full"}:
            site.remove_pod(name)
        await sleep(5)
        assert site.places() == {"full": "b", "gpu": "a", "large": "a", "small": "a"}

    site_of().run(story)


@pytest.mark.parametrize("is_down", [False, True], ids=["watching", "at a takeover"])
@pytest.mark.parametrize("is_deleted", [False, True], ids=["moved", "deleted"])
def test_nobody_is_evicted_when_the_node_of_a_member_leaves(is_deleted, is_down) -> None:
    async def story(site):
        site.add_node("a2", "a", gpus=2)
        add_group(site, "gang", "a", 2, priorityClassName="high")
        owner = add_owner(site, "apps/v1/StatefulSet", "set", "a", spec={"replicas": 2})
        for name in ("g0", "g1"):
            site.add_pod(name, "a", cpu=40, meta=member("gang") | owner, priorityClassName="high")
        await sleep(3)
        site.add_node("a3", "a", gpus=1)
        site.add_pod("batch", "a", cpu=40, **LOW)
        await sleep(3)
        assert site.places() == {"g0": "a", "g1": "a2", "batch": "a3"}
        if is_down:
            site.replicas["a"].kill()
        if is_deleted:
            site.server.call("DELETE", NODE_A, {})
        else:
            site.move(NODE_A, "b")
        if is_down:
            site.replicas["a"].start()
        await sleep(30)
        assert site.places() == {"g0": "a", "g1": "a2", "batch": "a3"}

    site_of().run(story)


def test_a_node_is_not_used_before_what_runs_on_it_is_known() -> None:
    async def story(site):
        site.add_pod("runs", "a", gpus=0, cpu=64)
        site.add_pod("full", "b", gpus=0, cpu=64)
        site.add_pod("waits", "b", gpus=0, cpu=1)
        await sleep(3)
        handle = site.server.handle
        site.server.handle = lambda *asked: (500, {}) if asked[:2] == ("GET", f"{PODS}/runs") else handle(*asked)
        site.move(NODE_A, "b")
        await sleep(20)
        assert site.kept("b", Node) == {"b"}
        site.server.handle = handle
        await sleep(60)
        assert (site.kept("b", Node), site.places()["waits"]) == ({"a", "b"}, "")

    site_of().run(story)


def test_a_bind_that_is_under_way_when_its_node_moves_keeps_its_place() -> None:
    async def story(site):
        site.add_pod("full", "b", gpus=2, cpu=64)
        await sleep(2)
        site.replicas["binder"].pause(8)
        site.add_pod("first", "a", cpu=60)
        await sleep(1)
        site.move(NODE_A, "b")
        site.add_pod("second", "b", gpus=0, cpu=60)
        await sleep(30)
        assert site.places() == {"full": "b", "first": "a", "second": ""}

    site_of().run(story)


def test_the_cool_down_of_a_device_moves_with_its_node() -> None:
    async def story(site):
        site.add_pod("full", "b", gpus=2)
        site.add_pod("forced", "a", gpus=2)
        await sleep(3)
        site.start_pod("forced")
        await sleep(1)
        site.remove_pod("forced")
        await sleep(2)
        assert site.server.find("holdsets", "a")["metadata"]["labels"] == {WRITER_LABEL: "a"}
        site.move(NODE_A, "b")
        site.add_pod("next", "b")
        await sleep(20)
        assert site.places()["next"] == ""
        await sleep(15)
        assert (site.places()["next"], site.server.objects("holdsets")) == ("a", {})

    site_of().run(story)


@pytest.mark.parametrize("group_first", [False, True])
def test_pods_follow_the_label_of_the_group_that_they_name_and_one_shard_writes_about_them(group_first) -> None:
    async def story(site):
        if group_first:
            add_group(site, "gang", "b", 2)
            await sleep(1)
        for name in ("g0", "g1"):
            site.add_pod(name, "default", meta=member("gang"))
        await sleep(2)
        written = writes_of(site)
        if not group_first:
            add_group(site, "gang", "b", 2)
        add_group(site, "unlabelled", "default", 2)
        site.add_pod("lonely", "a", meta=member("unlabelled"))
        await sleep(30)
        assert site.places() == {"g0": "b", "g1": "b", "lonely": ""}
        assert {name for name, path in written if path.startswith(f"{GROUPS}/gang/")} <= {"b"}
        assert {name for name, path in written if path.startswith(f"{GROUPS}/unlabelled/")} == {"a"}

    site_of().run(story)


@pytest.mark.parametrize("owners_are_late", [False, True])
def test_the_label_of_the_topmost_owner_wins_also_if_the_pod_is_seen_first(owners_are_late) -> None:
    async def story(site):
        site.server.collects_at_once = False
        if not owners_are_late:
            add_owner(site, "batch/v1/Job", "train", "a")
        top = add_owner(site, "apps/v1/Deployment", "serve", "b")
        await sleep(1)
        site.add_pod("of-set", "a", meta=add_owner(site, "apps/v1/ReplicaSet", "serve-1", "a", top))
        site.add_pod("own-label", "b", meta=add_owner(site, "batch/v1/Job", "plain", "default"))
        site.add_pod("of-job", "default", meta=owned_by("batch/v1", "Job", "train"))
        if owners_are_late:
            await sleep(1)
            add_owner(site, "batch/v1/Job", "train", "a")
        written = writes_of(site)
        await sleep(10)
        assert site.places() == {"of-job": "a", "of-set": "b", "own-label": "b"}
        assert not [path for name, path in written if name == "default" and "/pods/" in path]
        site.replicas["a"].kill()
        site.replicas["a"].start()
        await sleep(3)
        assert site.kept("a", Pod) == {"of-job"}

    site_of().run(story)


def test_waiting_pods_follow_a_new_label_of_their_owner_but_not_its_deletion() -> None:
    async def story(site):
        top = add_owner(site, "apps/v1/Deployment", "serve", "a")
        await sleep(1)
        owned = add_owner(site, "apps/v1/ReplicaSet", "serve-1", "default", top)
        for name in ("p0", "p1"):
            site.add_pod(name, "default", gpus=2, meta=owned)
            await sleep(1)
        site.move(DEPLOYMENT, "b")
        await sleep(5)
        # Pods that move together reach the new shard in any order.
        site.add_pod("p2", "default", gpus=2, meta=owned)
        await sleep(5)
        assert site.places() == {"p0": "a", "p1": "b", "p2": ""}
        # The garbage collector has yet to come to the ReplicaSet.
        site.server.collects_at_once = False
        site.server.call("DELETE", DEPLOYMENT)
        await sleep(5)
        site.server.call("PATCH", f"{PODS}/p2", {"metadata": {"labels": {"touched": "yes"}}}, MERGE_PATCH)
        await sleep(5)
        assert site.places() == {"p0": "a", "p1": "b", "p2": ""}

    site_of().run(story)


def test_the_label_of_a_custom_workload_reaches_the_shards_by_its_podgroup() -> None:
    site = site_of()
    site.replicas["binder"].environment["DRA_ROLES"] = "binder,podgroups"
    site.server.put(definition(JOB_SET_API, "JobSet"))
    part = {"name": "w", "replicas": 1, "template": {"spec": {"parallelism": 2}}}
    labels = {"jobset.sigs.k8s.io/replicatedjob-name": "w", "jobset.sigs.k8s.io/job-index": "0"}

    async def story(site):
        top = add_owner(site, "jobset.x-k8s.io/v1alpha2/JobSet", "train", "typo", spec={"replicatedJobs": [part]})
        job = add_owner(site, "batch/v1/Job", "train-w-0", "default", top, spec={"parallelism": 2})
        for name in ("g0", "g1"):
            site.add_pod(name, "default", meta={**job, "labels": labels})
        await sleep(70)
        assert [condition_of(site, name)["reason"] for name in ("g0", "g1")] == [NO_LEADER] * 2
        site.move(f"/apis/jobset.x-k8s.io/v1alpha2/namespaces/{NAMESPACE}/jobsets/train", "b")
        await sleep(5)
        assert site.places() == {"g0": "b", "g1": "b"}

    site.run(story)


def test_the_pods_of_a_shard_without_a_leader_say_so_until_it_has_one() -> None:
    async def story(site):
        site.add_pod("typo", "c")
        site.add_pod("large", "a", gpus=3)
        site.add_pod("gated", "c", schedulingGates=[{"name": "example.com/gate"}])
        await sleep(70)
        reasons = {name: condition_of(site, name)["reason"] for name in ("typo", "large", "gated")}
        assert (reasons["typo"], reasons["large"]) == (NO_LEADER, "Unschedulable")
        assert reasons["gated"] != NO_LEADER
        (event,) = (one for one in site.server.objects("events").values() if "shard c" in str(one))
        assert "typo" in event["metadata"]["name"]
        assert "large" not in site.kept("default", Pod)

        site.replicas["a"].kill()
        await sleep(100)
        assert "no scheduler leads the shard a," in condition_of(site, "large")["message"]
        site.replicas["a"].start()
        site.move(f"{PODS}/typo", "b")
        await sleep(25)
        written = writes_of(site)
        await sleep(70)
        assert (condition_of(site, "large")["reason"], site.places()["typo"]) == ("Unschedulable", "b")
        assert not [path for _, path in written if "/pods/" in path]

    site_of().run(story)


def test_a_shard_takes_back_a_late_word_that_it_has_no_leader() -> None:
    async def story(site):
        site.add_pod("large", "a", gpus=3)
        await sleep(5)
        late = {**condition_of(site, "large"), "reason": NO_LEADER}
        site.server.call("PATCH", f"{PODS}/large/status", {"status": {"conditions": [late]}}, MERGE_PATCH)
        await sleep(5)
        assert condition_of(site, "large")["reason"] == "Unschedulable"

    site_of().run(story)


def test_the_pods_of_a_queue_that_changes_its_shard_are_not_reclaimed() -> None:
    async def story(site):
        add_queue(site, "moves", "a", 2)
        add_queue(site, "stays", "a", 2)
        await sleep(1)
        site.add_pod("runs", "a", gpus=2, meta={"labels": {QUEUE_LABEL: "moves"}}, **LOW)
        await sleep(3)
        site.move("/apis/scheduling.run.ai/v2/queues/moves", "b")
        site.add_pod("wants", "a", meta={"labels": {QUEUE_LABEL: "stays"}})
        await sleep(60)
        assert site.places() == {"runs": "a", "wants": ""}
        site.server.call("DELETE", "/apis/scheduling.run.ai/v2/queues/moves")
        await sleep(60)
        assert site.places()["runs"] == "evicted"

    site_of().run(story)


@pytest.mark.parametrize("restart", [False, True])
@pytest.mark.parametrize("moved", ["pod", "queue"])
def test_a_running_pod_is_charged_to_its_queue_in_whichever_shard_that_is(moved, restart) -> None:
    shard, in_queue = "b" if moved == "queue" else "a", {"labels": {QUEUE_LABEL: "team"}}
    paths = {"pod": f"/api/v1/namespaces/{NAMESPACE}/pods/runs", "queue": "/apis/scheduling.run.ai/v2/queues/team"}

    async def story(site):
        add_queue(site, "team", "a", 1, limit=1)
        add_queue(site, "other", "b", 1)
        await sleep(1)
        site.add_pod("runs", "a", meta=in_queue, **LOW)
        await sleep(3)
        # It would start at the first moment at which the shard has the queue, but not its pod.
        site.add_pod("waits", shard, meta=in_queue, **LOW)
        await sleep(3)
        site.move(paths[moved], "b")
        await sleep(10)
        if restart:
            site.replicas[shard].kill()
            site.replicas[shard].start()
        await sleep(60)
        assert site.places() == {"runs": "a", "waits": ""}
        assert "queue team would exceed its gpu limit" in condition_of(site, "waits")["message"]
        site.remove_pod("runs")
        await sleep(30)
        assert site.places() == {"waits": shard}

    site_of().run(story)


@pytest.mark.parametrize("moved", ["group", "queue"])
def test_a_gang_whose_replacement_runs_in_another_shard_than_its_queue_is_not_evicted(moved) -> None:
    paths = {"group": f"{GROUPS}/gang", "queue": "/apis/scheduling.run.ai/v2/queues/team"}

    async def story(site):
        add_queue(site, "team", "a", 2)
        add_group(site, "gang", "a", 2, queue="team")
        await sleep(1)
        for name in ("stays", "lost"):
            site.add_pod(name, "a", meta=member("gang"), **LOW)
        await sleep(10)
        site.move(paths[moved], "b")
        await sleep(10)
        site.remove_pod("lost")
        # Its shard has no Queue, so it starts and keeps none.
        site.add_pod("new", "a", meta=member("gang"), **LOW)
        await sleep(20)
        expected = {"stays": "a", "new": "b" if moved == "group" else "a"}
        assert site.places() == expected
        writes = writes_of(site)
        await sleep(300)
        assert site.places() == expected
        assert len([path for _, path in writes if path.startswith(GROUPS)]) < 3

    site_of().run(story)


@pytest.mark.parametrize("restart", [False, True])
@pytest.mark.parametrize("label", ["a", "b", "nobody"])
def test_pods_without_a_queue_stay_in_their_shard_whatever_their_label_says_later(label, restart) -> None:
    async def story(site):
        add_queue(site, "default-queue", "default", 0)
        add_queue(site, "team", "a", 2)
        await sleep(1)
        site.add_pod("borrows", "a", gpus=2, **LOW)
        await sleep(3)
        site.move(f"{PODS}/borrows", label)
        await sleep(3)
        if restart:
            site.replicas["a"].kill()
            site.replicas["a"].start()
            await sleep(60)
        site.add_pod("owner", "a", gpus=2, meta={"labels": {QUEUE_LABEL: "team"}})
        await sleep(60)
        assert site.places().get("borrows", "evicted") == "evicted"

    site_of().run(story)


def test_a_pod_without_a_queue_can_be_reclaimed_in_the_shard_that_its_node_moves_to() -> None:
    async def story(site):
        add_queue(site, "first", "a", 0)
        add_queue(site, "team", "b", 4)
        await sleep(1)
        site.add_pod("borrows", "a", gpus=2, **LOW)
        await sleep(3)
        site.move(NODE_A, "b")
        await sleep(10)
        for name in ("one", "two"):
            site.add_pod(name, "b", gpus=2, meta={"labels": {QUEUE_LABEL: "team"}})
        await sleep(60)
        assert site.places().get("borrows", "evicted") == "evicted"

    site_of().run(story)


def test_shards_wait_while_a_scheduler_of_the_whole_cluster_leads() -> None:
    async def story(site):
        whole = Replica(site.network, "whole", site.dice, {"DRA_ROLES": "scheduler"})
        whole.start()
        await sleep(6)
        assert (whole.leads, [site.replicas[name].leads for name in SHARDS]) == ({"scheduler"}, [set()] * 3)
        whole.kill()
        await sleep(10)
        assert not site.replicas["a"].leads
        site.add_pod("p", "a")
        await sleep(15)
        assert site.places() == {"p": "a"}

    site_of().run(story)


def test_only_the_default_shard_writes_the_default_queue_and_templates_of_fractions() -> None:
    site = site_of(DRA_DEFAULT_QUEUE='{"gpu": {"quota": -1, "limit": -1}}')
    shareable = {"name": "gpu-0", "allowMultipleAllocations": True, "capacity": {"memory": {"value": "80Gi"}}}
    pool = {"name": "shared", "generation": 1, "resourceSliceCount": 1}
    spec = {"driver": DRIVER, "nodeName": "b", "pool": pool, "devices": [shareable]}
    site.server.put(manifest(RESOURCES, "ResourceSlice", "shared", spec=spec))
    written = writes_of(site)

    async def story(site):
        site.add_pod(
            "half", "b", gpus=0, resourceClaims=[{"name": "gpu", "resourceClaimTemplateName": "gpu-fraction-0.5"}]
        )
        await sleep(30)
        assert [name for _, name in site.server.objects("resourceclaimtemplates")] == ["gpu-fraction-0.5"]
        assert {name for name, path in written if "/queues/" in path or "templates" in path} == {"default"}

    site.run(story)


@pytest.mark.parametrize("moved", ["node", "pool"])
def test_a_shard_launches_in_its_own_pool_and_keeps_a_machine_that_leaves_its_view(moved) -> None:
    site = site_of(gpus=0, DRA_LEASE_SECONDS="60")
    site.replicas["binder"].environment["DRA_ROLES"] = "binder,nodeclaims,kwok"
    pool = node_pool(3)
    pool["spec"]["template"].setdefault("metadata", {}).setdefault("labels", {}).update(shard_labels("a"))
    for one in (instance_type(), pool):
        site.server.put(one)

    async def story(site):
        for shard in "ab":
            site.add_pod(shard, shard)
        await sleep(30)
        ((_, machine),) = site.server.objects("nodeclaims")
        assert site.places() == {"a": machine, "b": ""}
        site.remove_pod("b")
        if moved == "node":
            site.move(f"/api/v1/nodes/{machine}", "b")
        else:
            patch = {"spec": {"template": {"metadata": {"labels": shard_labels("b")}}}}
            site.server.call("PATCH", site.server.path_of(pool), patch, MERGE_PATCH)
        await sleep(200)
        assert site.places() == {"a": machine}
        assert [one["metadata"].get("deletionTimestamp") for one in site.server.objects("nodeclaims").values()] == [
            None
        ]

    site.run(story)


def test_each_shard_records_past_usage_in_its_own_object() -> None:
    site = site_of(DRA_LEASE_SECONDS="60")
    for shard, record in (("a", "shard-a"), ("default", "default")):
        add_queue(site, f"of-{shard}", shard, 2)
        site.server.put(manifest("dra-scheduler.dev/v1alpha1", "QueueUsage", record, spec={"interval": "10s"}))

    async def story(site):
        for shard in ("a", "default"):
            site.add_pod(shard, shard, meta={"labels": {QUEUE_LABEL: f"of-{shard}"}})
        await sleep(40)
        records = {name: [*one["status"]["queues"]] for (_, name), one in site.server.objects("queueusages").items()}
        assert records == {"shard-a": ["of-a"], "default": ["of-default"]}

    site.run(story)


def test_pod_and_group_both_name_the_shard_of_their_queue() -> None:
    async def story(site):
        for shard in "ab":
            add_queue(site, f"of-{shard}", shard, 1)
        add_group(site, "g", "a", 1)
        site.server.call("PATCH", f"{GROUPS}/g", {"spec": {"queue": "of-b"}}, MERGE_PATCH)
        await sleep(1)
        site.put_pod("p", 1, 0, member("g"), {})
        await sleep(15)
        conditions = site.server.call("GET", f"{GROUPS}/g")["status"]["conditions"]
        (said,) = (one["message"] for one in conditions if one["type"] == "Scheduled")
        assert "queue of-b is in the shard b" in said
        assert said == condition_of(site, "p")["message"]

    site_of().run(story)


def test_each_shard_counts_its_own_gpu_hours_through_a_crash_at_midnight() -> None:
    async def story(site):
        for one in site.replicas.values():
            one.kill()
        await sleep(86_400 - 60)
        for _, name in list(site.server.objects("dailyusages")):
            site.server.call("DELETE", f"/apis/dra-scheduler.dev/v1alpha1/dailyusages/{name}")
        await site.start()
        site.add_pod("one", "a")
        site.add_pod("two", "b", 2)
        await sleep(40)
        site.replicas["a"].kill()
        await sleep(30)
        site.replicas["a"].start()
        await sleep(30)
        for record, gpus in (("shard-a", 1), ("shard-b", 2)):
            days = [site.server.objects("dailyusages")["", f"{record}.2026-01-0{day}"]["status"] for day in (1, 2)]
            total = site.server.objects("deviceusages")["", record]["status"]
            (before,), (after,), (whole,) = ([row["deviceSeconds"] for row in one["entries"]] for one in (*days, total))
            midnight = seconds_of("2026-01-02T00:00:00Z")
            assert after == gpus * (seconds_of(days[1]["until"]) - midnight) > 0
            assert before == whole - gpus * (seconds_of(total["until"]) - midnight) > 0

    site_of(DRA_USAGE_DAYS="400").run(story)

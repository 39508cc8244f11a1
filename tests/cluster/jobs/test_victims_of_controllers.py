"""Gangs and victims whose pods the real ReplicaSet, StatefulSet and Job controllers replace."""

import json
from collections.abc import Iterator

import pytest

from dra_builders import gpu_worlds, manifests
from dra_builders.shorthand import merged
from dra_cases.command import dra
from dra_cluster.cluster import Cluster
from dra_cluster.faults import Hold, Match, passing
from dra_cluster.mirror import PODS
from dra_cluster.operators import RunningOperator
from dra_cluster.witness import Witness, leftovers
from dra_cluster.world import REMOVED_FIRST, World
from dra_controlplane.client import path_of
from dra_controlplane.waiting import wait_until
from dra_scheduling.model.crds.queues import DEVICE_QUOTAS_ANNOTATION

pytestmark = pytest.mark.controlplane

EVICTION = Match(method="POST", path="/eviction$")
KINDS = ("ReplicaSet", "StatefulSet")


@pytest.fixture
def operator(apart: Cluster) -> RunningOperator:
    running = apart.operators.of_file("controllers", roles="scheduler,binder,podgroups", account="dra-scheduler")
    running.run()
    return running


@pytest.fixture
def world(apart: Cluster, site: World, operator: RunningOperator) -> Iterator[World]:
    """One node with three devices, and the PriorityClass `high`."""
    witness = Witness(apart.mirror)
    site.gpu_node("n1", 3)
    site.gpu_template(site.gpu_class(extended=site.resource))
    high = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "high"}, "value": 50}
    operator.wait_seen(site.create(high))
    yield site
    apart.proxy.calm()
    site.mirror.until(lambda: not leftovers(site.mirror, site.namespace), "nothing to be left over")
    assert witness.violations(site.driver) == []


def add_workload(world: World, kind: str, name: str, pods: int, minimum: int, queue: str = "", **spec: object) -> None:
    body = manifests.workload(kind, name, pods, resourceClaims=[manifests.from_template("gpu", "gpus")], **spec)
    body["metadata"]["annotations"] = {"kai.scheduler/batch-min-member": str(minimum)}
    body["metadata"]["labels"] = {"kai.scheduler/queue": queue} if queue else {}
    if kind == "StatefulSet":
        body["spec"]["podManagementPolicy"] = "Parallel"
    world.create(body)


def wait_bound(world: World, initials: str) -> None:
    world.mirror.until(lambda: "".join(name[0] for name in world.bound_pods()) == initials, f"the pods {initials}")


def wait_pending(world: World, pods: int, text: str) -> None:
    def found() -> int:
        return sum(text in world.message(pod["metadata"]["name"]) for pod in world.mirror.items(PODS, world.namespace))

    world.mirror.until(lambda: found() == pods, f"{pods} pods to say: {text}")


@pytest.mark.parametrize(("victim", "preemptor"), [KINDS, KINDS[::-1]])
def test_victims_of_a_gang_are_evicted_once_and_come_back(
    apart: Cluster, world: World, victim: str, preemptor: str
) -> None:
    evictions = apart.proxy.disturb(EVICTION, passing(), times=0)
    add_workload(world, victim, "v", 3, 1)
    wait_bound(world, "vvv")

    add_workload(world, preemptor, "p", 2, 2, priorityClassName="high")
    wait_bound(world, "ppv")
    wait_pending(world, 2, "nodes fit")

    world.api.patch(path_of(REMOVED_FIRST[preemptor], "p", namespace=world.namespace), {"spec": {"replicas": 0}})
    wait_bound(world, "vvv")
    assert evictions.hits == 2


@pytest.mark.parametrize("kind", KINDS)
def test_an_evicted_gang_comes_back_only_as_a_whole(apart: Cluster, world: World, kind: str) -> None:
    add_workload(world, kind, "v", 3, 3)
    wait_bound(world, "vvv")
    world.gpu_node("spare", 1)
    second = Hold()
    apart.proxy.disturb(EVICTION, second.before(), skip=1)

    world.pod("p", limits={world.resource: 3}, priorityClassName="high")
    second.reached()
    wait_pending(world, 1, "is being evicted")
    second.release()
    wait_bound(world, "p")
    wait_pending(world, 3, "does not fit")

    world.remove(PODS, "p")
    wait_bound(world, "vvv")


def test_reserved_room_is_lent_to_a_job_and_taken_back(apart, world, operator):
    operator.kill()
    reserving = apart.operators.add("lends", roles="scheduler,binder", account="dra-scheduler", reservation_seconds="0")
    evictions = apart.proxy.disturb(EVICTION, passing(), times=0)
    reserving.run()
    try:
        world.pod("awaited", limits={world.resource: 1}, priorityClassName="high")
        wait_bound(world, "a")
        world.pod("large", limits={world.resource: 3}, priorityClassName="high")
        world.pending("large", "is reserved for it")
        claims = [manifests.from_template("gpu", "gpus")]
        template = manifests.workload("ReplicaSet", "filler", 2, resourceClaims=claims)["spec"]["template"]
        spec = {"parallelism": 2, "template": merged(template, {"spec": {"restartPolicy": "Never"}})}
        world.create({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "filler"}, "spec": spec})
        wait_bound(world, "aff")
        assert evictions.hits == 0

        world.remove(PODS, "awaited")
        world.bound("large")
        assert evictions.hits == 2

        world.remove(PODS, "large")
        wait_bound(world, "ff")
        assert evictions.hits == 2
        world.mirror.until(lambda: not leftovers(world.mirror, world.namespace), "the binds to end")
    finally:
        reserving.kill()


@pytest.mark.smoke
def test_a_recorded_reclaim_by_a_gang_replays(apart, world, operator, tmp_path):
    operator.kill()
    recorded = apart.operators.add(
        "recorded", roles="scheduler,binder,podgroups", account="dra-scheduler", record=str(tmp_path)
    )
    recorded.run()
    try:
        for name, quota in (("v", 0), ("p", 3)):
            quotas = json.dumps(
                [{"name": "card", "deviceClasses": [f"{world.named('gpu')}.example.com"], "quota": quota}]
            )
            metadata = {"name": name, "annotations": {DEVICE_QUOTAS_ANNOTATION: quotas}}
            recorded.wait_seen(world.create(gpu_worlds.queue(name, {}) | {"metadata": metadata}))
        add_workload(world, "StatefulSet", "v", 3, 3, queue="v")
        wait_bound(world, "vvv")
        add_workload(world, "ReplicaSet", "p", 2, 2, queue="p")
        wait_bound(world, "pp")
        wait_pending(world, 3, "does not fit")
    finally:
        recorded.kill()
        operator.run()

    (recording,) = tmp_path.iterdir()
    # The kill may have cut the last line, which the command expects.
    assert [one["same"] for one in json.loads(dra("replay", str(recording), "-o", "json").out)] == [True]
    assert b'"reason":"Reclaim"' in recording.read_bytes()


def test_pods_keep_the_former_queue_of_their_owner_across_a_restart(world: World, operator: RunningOperator) -> None:
    spec = {"resources": {"gpu": {"quota": 0, "limit": -1}, "cpu": {"quota": 0, "limit": 200}}}
    queue = {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": "kept"}, "spec": spec}
    operator.wait_seen(world.create(queue))
    labelled = {"metadata": {"labels": {"kai.scheduler/queue": "kept"}}}
    containers = [manifests.container("main", limits={"cpu": "100m"})]
    for name, claims in (("device", [manifests.from_template("gpu", "gpus")]), ("plain", [])):
        workload = manifests.workload("ReplicaSet", name, 1, containers=containers, resourceClaims=claims)
        world.create(merged(workload, labelled))
    wait_bound(world, "dp")

    owner = path_of(REMOVED_FIRST["ReplicaSet"], "device", namespace=world.namespace)
    world.api.patch(owner, {"metadata": {"labels": {"kai.scheduler/queue": None}}})
    operator.kill()
    operator.run()
    world.create(merged(manifests.pod("next", containers=containers), labelled))

    wait_pending(world, 1, "queue kept would exceed its cpu limit")
    pods = [one for one in world.mirror.items(PODS, world.namespace) if one["spec"].get("nodeName")]
    assert [one["metadata"]["annotations"]["dra-scheduler.dev/queue"] for one in pods] == ["kept", "kept"]
    assert all("dra-scheduler.dev/granted" in one["metadata"]["annotations"] for one in pods)


def test_a_gang_passes_by_its_labels_and_its_victim_is_told_when_its_pods_return(world, operator):
    def told(*words):
        return dra(*words, "-n", world.namespace, "--kubeconfig", str(operator.kubeconfig), "-o", "wide").out

    operator.wait_seen(world.create(gpu_worlds.queue("vision", {}) | {"spec": {}}))
    claims = [manifests.from_template("gpu", "gpus")]
    template = manifests.workload("ReplicaSet", "j", 3, resourceClaims=claims, restartPolicy="Never")["spec"][
        "template"
    ]
    for name, queue in (("v", "vision"), ("p", "vison")):
        metadata = {
            "name": name,
            "labels": {"kai.scheduler/queue": queue},
            "annotations": {"kai.scheduler/batch-min-member": "3"},
        }
        world.create(
            {
                "apiVersion": "batch/v1",
                "kind": "Job",
                "metadata": metadata,
                "spec": {"parallelism": 3, "template": template},
            }
        )
    wait_bound(world, "vvv")
    wait_pending(world, 3, "queue vison does not exist")
    path = f"/apis/batch/v1/namespaces/{world.namespace}/jobs/p"

    world.api.patch(path, {"metadata": {"labels": {"kai.scheduler/queue": "vision"}}})
    wait_pending(world, 3, "does not fit")
    world.api.patch(path, {"metadata": {"labels": {"priorityClassName": "high"}}})
    wait_bound(world, "ppp")

    text = f"evicted for Job {world.namespace}/p; its pods return"
    wait_until(lambda: text in told("jobs", "--state", "waiting"), "the eviction to be recorded")


def test_pods_are_bound_with_their_maximum_run_time_and_yield_after_it(world: World, operator: RunningOperator) -> None:
    spec = {"resources": {"gpu": {"quota": 3, "limit": -1}, "cpu": {"quota": 200, "limit": 200}}, "maxRunTime": "1h"}
    queue = {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": "brief"}, "spec": spec}
    operator.wait_seen(world.create(queue))

    def create(name: str, cpu: str, *claims: dict) -> None:
        pod = manifests.pod(name, *claims, limits={"cpu": cpu}, terminationGracePeriodSeconds=0)
        world.create(merged(pod, {"metadata": {"labels": {"kai.scheduler/queue": "brief"}}}))

    create("device", "100m", manifests.from_template("gpu", "gpus"))
    create("plain", "100m")
    wait_bound(world, "dp")
    for name in ("device", "plain"):
        path = f"/api/v1/namespaces/{world.namespace}/pods/{name}/status"
        world.api.patch(path, {"status": {"startTime": "2020-01-01T00:00:00Z"}})
        world.told(name, "MaxRunTimeExceeded", "(1h)")

    create("next", "200m")

    wait_bound(world, "n")
    world.told("plain", "Preempted", "Overrun")

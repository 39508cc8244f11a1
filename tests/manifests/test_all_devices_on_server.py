"""The recommended installation beside the real kube-scheduler, on a server that limits system classes as GKE does."""

import json
from dataclasses import replace

import pytest

from dra_builders import gpu_worlds, manifests
from dra_builders.manifests import from_template
from dra_builders.shorthand import merged
from dra_cases.command import dra
from dra_cluster.mirror import Mirror
from dra_cluster.world import OF_CLUSTER, PODS, World, devices
from dra_controlplane.client import ApiError
from dra_controlplane.commands import CONTROLLERS, WITHOUT_KUBELETS
from dra_controlplane.installation import OPERATOR_NAMESPACE, apply_crds, trial_pod
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_manifests.administrator import Administrator
from dra_scheduling.model.crds.device_usage import REMAINDER_SINCE
from dra_scheduling.model.metadata.guest_pods import GUEST_ANNOTATION
from dra_scheduling.model.namespaces import OPT_IN_LABEL

pytestmark = [
    pytest.mark.long,
    pytest.mark.controlplane,
    pytest.mark.slow,
    pytest.mark.since("1.36", "MutatingAdmissionPolicy"),
]

LIMITED = """
apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins:
  - name: ResourceQuota
    configuration:
      apiVersion: apiserver.config.k8s.io/v1
      kind: ResourceQuotaConfiguration
      limitedResources:
        - {resource: pods, matchScopes: [{scopeName: PriorityClass, operator: In, values: [system-cluster-critical]}]}
"""
KUBE, WAITING, FREED = "default-scheduler", 16, 8


def scheduler_of_a_gpu_pod(admin):
    containers = [{"name": "main", "image": "x", "resources": {"limits": {"nvidia.com/gpu": 1}}}]
    return trial_pod(admin.api, "default", {"spec": {"containers": containers}})["spec"]["schedulerName"]


def install(admin, flag):
    admin.run(f"dra install --no-crds {flag} | kubectl apply -f -")
    wait_until(lambda: (scheduler_of_a_gpu_pod(admin) == KUBE) == bool(flag), "the policy to apply")


def doctor(admin):
    found = json.loads(dra("doctor", f"--kubeconfig={admin.plane.kubeconfig}", "-o", "json").out)
    return "\n".join("{check} {status}: {message} => {remedy}".format_map(one) for one in found)


@pytest.fixture(scope="module")
def admin(tmp_path_factory):
    (config := tmp_path_factory.mktemp("admission") / "config.yaml").write_text(LIMITED)
    profile = replace(WITHOUT_KUBELETS, controllers=f"{CONTROLLERS},resourcequota-controller")
    with ControlPlane(apiserver_flags=[f"--admission-control-config-file={config}"], profile=profile) as plane:
        administrator = Administrator(plane)
        apply_crds(administrator.api)
        administrator.run("dra install --no-crds | kubectl apply -f -")
        administrator.serve_guests()
        wait_until(lambda: scheduler_of_a_gpu_pod(administrator) != KUBE, "the policy to apply")
        yield administrator


@pytest.fixture(scope="module")
def seen(admin):
    admin.plane.start_scheduler()
    with Mirror(admin.api) as mirror, admin.replicas("scheduler", "binder"):
        yield mirror


def world_in(admin, seen, name, labels):
    admin.api.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}})
    return World(admin.api, seen, name)


def two_nodes(way, team, other):
    """Create the nodes, and return how a pod asks for one of their GPUs."""
    for name in ("a", "b"):
        if way == "plugin":
            team.node(name, resources={team.resource: str(FREED // 2)})
        else:
            team.gpu_node(name, FREED // 2)
    gpu = team.gpu_class(extended=team.resource if way == "name" else "")
    for world in (team, other):
        world.gpu_template(gpu)
    return ([from_template("gpu", "gpus")], {}) if way == "template" else ([], {"limits": {team.resource: 1}})


@pytest.mark.parametrize("way", ["template", "name", "plugin"])
@pytest.mark.parametrize("queue", ["", "team"], ids=["without queues", "with a queue"])
def test_both_namespaces_get_freed_gpus_in_turn(admin, seen, way, queue, request):
    team = world_in(admin, seen, f"in-{way}{queue}", {OPT_IN_LABEL: "true"})
    other = world_in(admin, seen, f"out-{way}{queue}", {})
    request.addfinalizer(team.leave)
    request.addfinalizer(other.leave)
    if queue:
        team.create({"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": queue}, "spec": {}})
    claims, asks = two_nodes(way, team, other)
    pods = [((team, other)[number % 2], f"p{number:02}") for number in range(FREED + 2 * WAITING)]
    for number, (world, name) in enumerate(pods):
        body = manifests.pod(name, *claims, schedulerName=KUBE, **asks)
        world.create(merged(body, {"metadata": {"labels": {"kai.scheduler/queue": "team"} if world is team else {}}}))
        if number < FREED:
            world.bound(name)
        else:
            # Creation times have whole seconds, so pods that the scheduler sees together would be of one age.
            world.pending(name, "0/2 nodes")
    other.pod("web", schedulerName=KUBE)
    other.bound("web")

    for (owner, old), (world, name) in zip(pods[:FREED], pods[FREED:], strict=False):
        owner.patch_status(PODS, old, {"phase": "Succeeded"})
        assert world.bound(name) == owner.node_of(old)

    assert [name for world, name in pods[2 * FREED :] if world.node_of(name)] == []
    assert other.find_pod("web")["spec"]["schedulerName"] == KUBE
    if way != "plugin":
        claim_of = World.claim_of if way == "template" else World.special_claim
        held = {(world.node_of(name), *devices(claim_of(world, name))) for world, name in pods[FREED : 2 * FREED]}
        assert len(held) == FREED


@pytest.mark.parametrize("holder", ["borrower", "guests", "default-queue", "missing-default-queue"])
def test_a_team_gets_its_quota_back(admin, seen, holder, request):
    def create(world, name, queue="", scheduler=KUBE):
        body = manifests.pod(
            name, schedulerName=scheduler, limits={"nvidia.com/gpu": 1}, terminationGracePeriodSeconds=30
        )
        world.create(merged(body, {"metadata": {"labels": {"kai.scheduler/queue": queue} if queue else {}}}))

    def leaving():
        return [
            one for one in admin.api.items(PODS, namespace=other.namespace) if "deletionTimestamp" in one["metadata"]
        ]

    # No namespace has opted in: the pods of the team come for their devices, and name only their queue.
    team, other = (world_in(admin, seen, f"{side}-{holder}", {}) for side in ("team", "other"))
    request.addfinalizer(team.leave)
    request.addfinalizer(other.leave)
    quotas = {"team": 2, "borrower": 0} | ({holder: -1} if holder == "default-queue" else {})
    for name, quota in quotas.items():
        team.create(gpu_worlds.queue(name, {"quota": quota}))
        wait_until(lambda name=name: admin.api.get(OF_CLUSTER["Queue"], name).get("status"), "the Queue's status")
    node = team.node("a", resources={"nvidia.com/gpu": "3"})
    for name in ("old-0", "old-1", "old-2"):
        create(other, name, holder if holder == "borrower" else "", "dra-scheduler" if "default" in holder else KUBE)
        other.bound(name)
        assert (GUEST_ANNOTATION in other.find_pod(name)["metadata"].get("annotations", {})) == (holder == "guests")

    for name in ("new-0", "new-1"):
        create(team, name, "team")
    wait_until(lambda: len(leaving()) == 2, "two evictions")
    for victim in leaving():
        other.told(victim["metadata"]["name"], "Preempted", "reason: Reclaim")
        other.purge(PODS, victim["metadata"]["name"])

    assert [team.bound(name) for name in ("new-0", "new-1")] == [node, node]
    create(
        other, "replacement", holder if holder == "borrower" else "", "dra-scheduler" if "default" in holder else KUBE
    )
    other.pending("replacement", "0/1 nodes")
    assert (len(other.bound_pods()), leaving()) == (1, [])
    assert admin.api.get(OF_CLUSTER["DeviceUsage"], "default")["metadata"]["annotations"][REMAINDER_SINCE]


def test_the_operator_gets_its_pods_by_the_quota_and_the_doctor_misses_that(admin):
    wait_until(lambda: len(admin.api.items(PODS, namespace=OPERATOR_NAMESPACE)) == 8, "the operator's pods")

    admin.api.delete("v1/resourcequotas", "dra-scheduler-critical-pods", namespace=OPERATOR_NAMESPACE)
    wait_until(lambda: not admits_critical_pods(admin), "admission to miss the quota")
    admin.run(f"kubectl -n {OPERATOR_NAMESPACE} scale deployment dra-podgroups --replicas=3")

    wait_until(lambda: "as on GKE" in doctor(admin), "the doctor to name the quota")


def admits_critical_pods(admin):
    try:
        return bool(
            trial_pod(admin.api, OPERATOR_NAMESPACE, {"spec": {"priorityClassName": "system-cluster-critical"}})
        )
    except ApiError:
        return False


def test_the_doctor_knows_the_set_up_and_the_way_back_is_one_step(admin):
    before = doctor(admin)
    admin.run(f"kubectl -n {OPERATOR_NAMESPACE} set env deployment/dra-scheduler DRA_OPT_IN={{}}")
    edited = doctor(admin)

    install(admin, "--no-all-devices")

    assert "races ok: one scheduler for the devices" in before
    assert "opt-in warning" not in before
    assert 'set DRA_OPT_IN={"allDevices":true}' in edited
    assert "DRA_OPT_IN" not in str(admin.api.get("apps/v1/deployments", "dra-scheduler", namespace=OPERATOR_NAMESPACE))
    install(admin, "")

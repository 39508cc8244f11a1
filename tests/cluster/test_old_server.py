"""The oldest Kubernetes, as released and with its default gates. The full run adds a server that emulates 1.35."""

import json
import re

import pytest
import yaml

from dra_builders.manifests import from_template
from dra_cases.command import dra
from dra_cluster.mirror import Mirror
from dra_cluster.world import World, devices
from dra_controlplane.build import DEFAULT_VERSION, RELEASED, build_programs
from dra_controlplane.conda import NotInstalledError
from dra_controlplane.installation import CRDS, DEFINITIONS, OPERATOR_NAMESPACE, ROOT, await_crds
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_manifests.administrator import Administrator, documented

pytestmark = [pytest.mark.controlplane, pytest.mark.sampled(every=2)]

HELM = f"helm upgrade -i dra manifests/chart -n {OPERATOR_NAMESPACE} --dry-run=server --take-ownership"
GENERATED = {"controller-gen.kubebuilder.io/version": "v0.20.0"}
QUEUES, POOLS = "queues.scheduling.run.ai", "nodepools.karpenter.sh"


def of_another(file: str) -> dict:
    """A CRD as its own project ships it, known by its description."""
    definition = yaml.load((CRDS / file).read_text(), yaml.CSafeLoader)
    definition["metadata"] = {"name": definition["metadata"]["name"], "annotations": GENERATED}
    definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["description"] = "theirs"
    return definition


def whose(admin: Administrator, name: str) -> str:
    schema = admin.api.get(DEFINITIONS, name)["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    return "theirs" if schema.get("description") == "theirs" else "ours"


@pytest.fixture(scope="module", params=["1.34", "1.35"])
def admin(request):
    """Somebody who has installed the operator by the README's line, in a cluster with Karpenter's NodePool."""
    version = request.param
    try:
        programs = build_programs(version if version in RELEASED else DEFAULT_VERSION)
    except NotInstalledError as error:
        pytest.skip(str(error))
    with ControlPlane(programs=programs, apiserver_flags=[f"--emulated-version={version}"]) as plane:
        administrator = Administrator(plane)
        administrator.api.create(of_another("karpenter.sh_nodepools.yaml"))
        administrator.run(documented("dra install --image"))
        await_crds(administrator.api)
        yield administrator


@pytest.fixture(scope="module")
def world(admin):
    with Mirror(admin.api) as mirror, admin.replicas("scheduler", "binder"):
        yield World(admin.api, mirror, "default")


def doctor(kubeconfig, *words) -> list[str]:
    found = json.loads(dra("doctor", f"--kubeconfig={kubeconfig}", "-o", "json", *words).out)
    return [f"{one['check']} {one['status']}: {one['message']} => {one['remedy']}" for one in found]


def test_a_claim_is_served_and_no_pod_is_bound_or_evicts_for_a_device_that_it_would_not_get(world) -> None:
    node, gpu = world.gpu_node("n", 2), world.gpu_class()
    world.gpu_template(gpu)

    world.pod("implicit", limits={f"deviceclass.resource.kubernetes.io/{gpu}": 1})
    world.pod("claiming", from_template("gpu", "gpus"), limits={"cpu": 1})

    world.pending("implicit", "dropped status.extendedResourceClaimStatus", "feature gate DRAExtendedResource")
    assert world.bound("claiming") == node
    assert len(devices(world.claim_of("claiming"))) == 1
    wait_until(lambda: not world.special_claims(), "the claim of the pod to be given back")
    assert world.bound_pods() == ["claiming"]

    world.create(
        {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "high"}, "value": 9}
    )
    world.pod("urgent", limits={f"deviceclass.resource.kubernetes.io/{gpu}": 2}, priorityClassName="high")

    world.told("urgent", "BindFailed", "nobody is evicted", "feature gate DRAExtendedResource")
    assert world.bound_pods() == ["claiming"]


@pytest.mark.usefixtures("world")
def test_the_doctor_names_what_is_off(admin) -> None:
    lines, of_visitor = doctor(admin.plane.kubeconfig), doctor(admin.plane.kubeconfig_for_user("visitor"), "--pre")

    def off(found, words):
        return {line.split()[2] for line in found if words in line and "upgrade to Kubernetes 1.3" in line}

    later = {"DRAExtendedResource", "DRAConsumableCapacity", "DRAPartitionableDevices", "DRADeviceBindingConditions"}
    later |= {"DRADeviceTaints", "DRADeviceTaintRules", "ResourceHealthStatus"}
    assert off(lines, "is off in the API server") == off(of_visitor, "is off by default") == later
    assert any(line.startswith("fractions warning: the server does not serve Mutating") for line in lines)
    # Only the roles that this test does not start are missed.
    assert [line for line in lines if " error: " in line and not line.startswith("leaders")] == []


def test_options_that_need_the_policy_are_refused_and_tainted_nodes_are_the_safe_way(admin, world, request) -> None:
    flagged = dra("install", "--all-devices", f"--kubeconfig={admin.plane.kubeconfig}")
    charted = admin.attempt(f"{HELM} --set crds.karpenter=false,optIn.allDevices=true")
    assert (flagged.code, flagged.out, charted.returncode) == (2, "", 1)
    assert all("other-schedulers.md#on-kubernetes-134-and-135" in one for one in (flagged.err, charted.stderr))

    world.leave()
    request.addfinalizer(world.leave)
    page, gpu = (ROOT / "docs/operate/other-schedulers.md").read_text(), {"nvidia.com/gpu": "1"}
    own, shared = (
        world.node("own", labels={"example.com/pool": "dra"}, resources=gpu),
        world.node("shared", resources=gpu),
    )
    admin.run(re.search(r"kubectl taint .*", page)[0])
    admin.plane.start_scheduler()
    request.addfinalizer(lambda: admin.plane.end("kube-scheduler"))
    world.pod("first", limits=gpu, schedulerName="default-scheduler")
    assert world.bound("first") == shared
    world.pod("second", limits=gpu, schedulerName="default-scheduler")
    world.pending("second", "untolerated taint")
    world.pod("ours", limits=gpu, **yaml.safe_load(re.search(r"```yaml\n(schedulerName:.*?)```", page, re.DOTALL)[1]))

    assert world.bound("ours") == own
    assert any(line.startswith("races ok: own nodes") for line in doctor(admin.plane.kubeconfig))


def test_the_crds_of_another_program_are_replaced_only_on_request(admin) -> None:
    # KAI comes later, and applies its CRD over ours, which keeps our label.
    admin.api.apply(of_another("scheduling.run.ai_queues.yaml"))
    assert "labels" in admin.api.get(DEFINITIONS, QUEUES)["metadata"]

    def printed(*words):
        ended = dra("install", "--crds", f"--kubeconfig={admin.plane.kubeconfig}", *words)
        return {one["metadata"]["name"] for one in yaml.load_all(ended.out, yaml.CSafeLoader) if one}, ended.err

    names, notes = printed()
    assert printed("--replace=kai", "--replace=karpenter")[0] - names == {QUEUES, POOLS}
    assert f"CRD {QUEUES}: left out, since it is KAI's" in notes
    assert whose(admin, POOLS) == "theirs"
    removed = dra("uninstall", f"--kubeconfig={admin.plane.kubeconfig}").out
    assert (QUEUES in removed, "podgroups.scheduling.run.ai" in removed) == (False, True)
    assert f"the CRD {POOLS} is Karpenter's" in admin.attempt(HELM).stderr
    assert f"the CRD {QUEUES} is KAI's" in admin.attempt(f"{HELM} --set crds.karpenter=false").stderr

    admin.run("dra install --crds --replace kai | kubectl apply -f -")

    assert (whose(admin, QUEUES), whose(admin, POOLS)) == ("ours", "theirs")
    assert QUEUES in printed()[0]
    chart = admin.run(f"{HELM} --set crds.karpenter=false")
    assert "kind: MutatingAdmissionPolicy" not in chart
    assert "Before Kubernetes 1.36, kube-scheduler keeps the GPU pods of namespaces without a queue" in chart

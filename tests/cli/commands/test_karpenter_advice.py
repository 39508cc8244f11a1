"""What `dra doctor` and `dra explain` say beside Karpenter."""

import json
import re
from pathlib import Path

import pytest
import yaml

from dra_builders.karpenter import CLASS, GPU, STUCK, their_claim, their_pool
from dra_builders.worlds import daemon_set, manifests
from dra_cases.command import dra
from dra_cli.commands.doctor.karpenter_checks import GATE, RunningKarpenter, of_gate, of_nodes, of_pools, of_program
from dra_operator.settings import Settings
from dra_scheduling.cluster import Cluster
from dra_scheduling.wire import read

SERVING = {"a": {"extendedResourceName": GPU, "selectors": [{"cel": {"expression": "device.driver == 'a'"}}]}}
SOUND = {"classes": SERVING, "pools": {"theirs": their_pool()}, "types": {"gpus": {"devices": {"a": 2}}}}
NODE = {"labels": {"karpenter.sh/nodepool": "theirs", "node.kubernetes.io/instance-type": "gpus"}, "machine": "m"}
WAITING = {
    "nodes": {"n": NODE},
    "nodeclaims": {"k": their_claim({GPU: "1"}, node="n", machine="m", status={"conditions": [STUCK]})},
}
PUBLISHED = {"slices": [{"node": "n", "devices": ["a-0"]}]}
TAINTED = {"pools": {"theirs": their_pool(startup=[f"{GATE.key}:NoSchedule"])}}
DEFAULTS = RunningKarpenter.of("here", {}, ())


def driver(name, image="example.com/dra-driver", **said):
    daemon = daemon_set(name, said)
    pod = daemon["spec"]["template"]["spec"]
    pod["volumes"] = [{"name": "registry", "hostPath": {"path": "/var/lib/kubelet/plugins_registry"}}]
    pod["containers"][0]["image"] = image
    return daemon


def findings(mode, world, karpenter=DEFAULTS, daemons=(), policies=()):
    settings, state = Settings.from_environment({"DRA_NODECLAIMS": mode, "DRA_ROLES": "scheduler"}), Cluster()
    for one in (*manifests(SOUND | world), *daemons):
        state.apply(read(one))
    gates = mode not in {"plan", "off"}
    found = (
        *of_program(state, karpenter, settings.nodeclaims),
        *of_pools(state, settings.nodeclaims),
        *of_gate(state, settings.nodeclaims, daemons, gates=gates, policies=policies),
        *of_nodes(state, gates=gates),
    )
    return [f"{one.status}: {one.message}" for one in found if one.status != "ok"]


SKIPS = "warning: pods with claims get no node"
FULL = their_pool(
    limits={"cpu": 8}, status={"conditions": their_pool()["status"]["conditions"], "resources": {"cpu": "8"}}
)


@pytest.mark.parametrize(
    ("mode", "world", "said"),
    [
        ("karpenter", {}, []),
        ("own", {}, [SKIPS]),
        ("gate", TAINTED, [SKIPS]),
        ("off", TAINTED, [SKIPS, "error: nobody removes the startup taint"]),
        ("karpenter", {"pools": {"theirs": their_pool(replicas=1)}}, ["warning: Karpenter has no NodePool"]),
        ("karpenter", {"pools": {"theirs": their_pool(ready=False)}}, ["warning: .* not Ready.*NodeClassNotReady"]),
        ("karpenter", {"pools": {"theirs": FULL}}, ["warning: .* reached its limit of cpu"]),
        ("karpenter", {"pools": {"theirs": their_pool(limits={"cpu": 0})}}, ["warning: .* limit of 0 for cpu"]),
        ("karpenter", {"types": {}}, ["error: NodePool theirs allows no offering"]),
        ("karpenter", {"pools": {"theirs": their_pool(needs={"zone": ["far"]})}}, ["error: .* allows no offering"]),
        ("karpenter", {"types": {"plain": {}}}, ["warning: no InstanceType .* has DRA devices"]),
        (
            "karpenter",
            {"types": {"other": {"devices": {"a": 1}}}, "nodes": {"n": NODE}, **PUBLISHED},
            ["warning: nodes of type gpus have DRA devices, but no InstanceType"],
        ),
        ("gate", WAITING | PUBLISHED, [SKIPS, "note: Karpenter waits for a resource that DRA serves.* k;"]),
        ("plan", WAITING | PUBLISHED, [SKIPS, "warning: Karpenter waits .* nor remove it"]),
        ("gate", WAITING, [SKIPS]),
    ],
)
def test_doctor_names_what_leaves_pods_without_nodes(mode, world, said):
    found = findings(mode, world)

    assert len(found) == len(said), found
    assert all(map(re.match, said, found, strict=False)), found


@pytest.mark.parametrize(
    ("variables", "words", "said"),
    [
        ({}, (), "IGNORE_DRA_REQUESTS is true by default"),
        ({"IGNORE_DRA_REQUESTS": "no"}, (), "get no node from Karpenter: it has IGNORE_DRA_REQUESTS=no"),
        ({"IGNORE_DRA_REQUESTS": "False"}, (), "only with the devices that its cloud provider declares"),
        ({"IGNORE_DRA_REQUESTS": "false"}, ("-ignore-dra-requests",), "get no node from Karpenter: it has the flag"),
        ({}, ("--ignore-dra-requests", "--ignore-dra-requests=false"), "=false, so Karpenter plans for claims"),
    ],
)
def test_doctor_reads_the_setting_as_karpenter_does(variables, words, said):
    (found,) = findings("gate", {}, RunningKarpenter.of("here", variables, words))

    assert said in found


def test_doctor_misses_karpenter_where_it_has_pools():
    assert findings("karpenter", {}, None) == [
        "warning: no running Karpenter is found to launch the nodes of NodePool theirs"
    ]


def test_doctor_names_the_drivers_that_the_startup_taint_keeps_off():
    daemons = [
        driver("gpu"),
        driver("nic", tolerates=[f"{GATE.key}:"]),
        driver("disk", "csi-node"),
        daemon_set("logs", {}),
    ]

    (found,) = findings("karpenter", {}, daemons=daemons)

    assert found.startswith("warning: DaemonSet kube-system/gpu looks like")
    assert len(findings("own", {}, daemons=daemons)) == 1


def discovery(command="nfd-worker", **said):
    return daemon_set("nfd", {"container": {"command": [command]}, **said})


def policy(*keys, **spec):
    tolerations = [{"key": key, "operator": "Exists"} for key in (GPU, *keys)]
    return {"metadata": {"name": "cluster-policy"}, "spec": {"daemonsets": {"tolerations": tolerations}, **spec}}


OPEN = {"tolerates": [f"{GATE.key}:"]}
PRESENT = "nvidia.com/gpu.present"
NVIDIA = driver("gpu", needs=[{"feature.node.kubernetes.io/pci-10de.present": ["true"]}, {PRESENT: ["true"]}], **OPEN)
KERNEL = daemon_set("kernel", {"selector": {"nvidia.com/gpu.deploy.driver": "true"}})
NO_LABEL = "DaemonSet kube-system/gpu needs a node label of Node Feature Discovery, and "
IN_IMAGE = {"driver": {"enabled": False}, "toolkit": {"enabled": False}}


@pytest.mark.parametrize(
    ("world", "daemons", "policies", "said"),
    [
        ({}, [NVIDIA, discovery(**OPEN)], [policy(GATE.key)], []),
        ({}, [NVIDIA, discovery()], [], [f"{NO_LABEL}its DaemonSet kube-system/nfd does not start"]),
        ({}, [NVIDIA, discovery("nfd-topology-updater", **OPEN)], [], [f"{NO_LABEL}it is not found"]),
        ({"types": {"gpus": {"devices": {"a": 2}, "needs": {PRESENT: "true"}}}}, [NVIDIA], [], [NO_LABEL]),
        ({"pools": {"theirs": their_pool(labels={PRESENT: "true"})}}, [NVIDIA, discovery()], [policy(**IN_IMAGE)], []),
        ({}, [driver("nic", **OPEN), discovery()], [], []),
        (
            {},
            [discovery()],
            [policy()],
            ["ClusterPolicy cluster-policy installs", "ClusterPolicy .* needs a node label"],
        ),
        ({}, [KERNEL, discovery(**OPEN)], [policy(GATE.key)], ["DaemonSet kube-system/kernel installs"]),
    ],
)
def test_doctor_names_what_a_driver_waits_for_under_the_startup_taint(world, daemons, policies, said):
    found = findings("karpenter", world, daemons=daemons, policies=policies)

    assert len(found) == len(said), found
    assert all(re.match(f"warning: {one}", line) for one, line in zip(said, found, strict=True)), found


def showing(reason, **said):
    return {"status": {"conditions": [{"type": "PodScheduled", "status": "False", "reason": reason}]}, **said}


PLANNED = {"nodeclaims": {"k": {"pool": "theirs", "pods": ["p"], "spec": {"nodeClassRef": CLASS}}}}


@pytest.mark.parametrize(
    ("pod", "world", "said"),
    [
        ({}, {}, "Karpenter: no NodePool of dra-scheduler"),
        ({}, {"pools": {"theirs": their_pool(), "ours": {}}}, "dra-scheduler: NodePool ours"),
        ({"wants": ["gpu"]}, {}, "dra-scheduler: with DRA_NODECLAIMS=karpenter .* IGNORE_DRA_REQUESTS"),
        ({"wants": ["gpu"]}, PLANNED, "dra-scheduler: .* NodeClaim k, which Karpenter launches"),
        (showing("Unschedulable", wants=["gpu"]), {}, "Karpenter: .* skips pods with claims"),
        (showing("Unschedulable"), {"nodeclaims": {"k": their_claim({})}}, "Karpenter: .* NodeClaim k may be for it"),
        (showing("Unschedulable"), {"pools": {"theirs": their_pool(taints=["t:NoSchedule"])}}, "nobody: .* taints"),
        (showing("NoNewNode", wants=["gpu"], cpu=99), {}, "dra-scheduler: it has no plan"),
        (showing("OverLimit"), {}, "nobody: the pod shows OverLimit"),
    ],
)
def test_explain_says_who_brings_the_node(pod, world, said):
    text = yaml.safe_dump_all(manifests(SOUND | world | {"pods": {"p": pod}}))

    source = json.loads(dra("explain", "pod", "p", "-f", "-", "-o", "json", text=text).out)["newNode"]

    assert re.match(said, f"{source['who']}: {source['why']}")
    assert f"expected from {source['who']}: " in dra("explain", "pod", "p", "-f", "-", "-o", "table", text=text).out


def objects_of(guide):
    page = (Path(__file__).parents[3] / f"docs/nodes/{guide}.md").read_text()
    return re.findall(r"```yaml\n(apiVersion.*?)```", page, re.DOTALL)


def test_the_objects_of_the_setup_page_give_the_sample_pod_a_node():
    sample = Path(__file__).parents[3] / "manifests/samples/new-node.yaml"

    ended = dra("simulate", str(sample), "-", "--launch", "-o", "table", text="---\n".join(objects_of("setup")))

    assert re.search(r"default/needs-a-node +accelerated-\w+ +pair=gpu.nvidia.com/", ended.out)


@pytest.mark.parametrize("guide", ["karpenter", "cluster-api"])
def test_the_objects_of_the_guide_give_its_pod_a_node(guide):
    # Both guides start the pod of the one about Karpenter.
    blocks = dict.fromkeys([*objects_of(guide), objects_of("karpenter")[-1]])
    selector = "device.driver == 'gpu.nvidia.com' && device.attributes['gpu.nvidia.com'].type == 'gpu'"
    classes = manifests(
        {"pools": {}, "classes": {"gpu.nvidia.com": {"selectors": [{"cel": {"expression": selector}}]}}}
    )

    ended = dra("simulate", "-", "--launch", "-o", "table", text="---\n".join([*blocks, yaml.safe_dump_all(classes)]))

    assert ended.code == 0
    assert re.search(r"default/first +gpu-\w+ +gpu=gpu.nvidia.com/", ended.out)

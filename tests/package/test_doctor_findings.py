"""What `dra doctor` makes of pods of other schedulers, and of kinds in versions of the future."""

import json
import re
import time
from dataclasses import replace
from types import SimpleNamespace

import pytest

from dra_apiserver.client import MemoryApi
from dra_apiserver.served_kinds import custom_kind
from dra_builders import manifests
from dra_cli.commands.doctor.crd_checks import check_crds
from dra_cli.commands.doctor.driver_checks import gpu_operator_policies
from dra_cli.commands.doctor.operator_checks import check_operator
from dra_cli.commands.doctor.race_checks import check_races, races_in
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_kube.errors import ApiError
from dra_operator.api_resources import WATCHED
from dra_operator.settings import Settings
from dra_scheduling.basics.times import time_of
from dra_scheduling.jobs.opt_in_terms import opt_in_terms_of
from dra_scheduling.wire import read

TAINT = {"key": "example.com/dra-scheduler", "effect": "NoSchedule"}


def pod(name, scheduler="default-scheduler", *, meta=None, phase="Running", **spec):
    containers = [{"name": "main", "resources": {"requests": {"cpu": "1"}}}]
    body = manifests.pod(name, **{"schedulerName": scheduler, "nodeName": "gpus", "containers": containers, **spec})
    return body | {"metadata": {"name": name, "namespace": "team", **(meta or {})}, "status": {"phase": phase}}


def owned_by(kind):
    return {"ownerReferences": [{"apiVersion": "v1", "kind": kind, "name": "owner", "uid": "1", "controller": True}]}


def races(*pods, taints=()):
    nodes = [manifests.node("gpus") | {"spec": {"taints": list(taints)}}, manifests.node("other")]
    return races_in(map(read, [*nodes, pod("train", "dra-scheduler"), *pods]), {"dra-scheduler", "kai-scheduler"})


def test_each_scheduler_with_workloads_on_our_nodes_is_named() -> None:
    found = races(pod("web"), pod("mpi", "volcano"), pod("far", nodeName="other"))

    assert [(one.status, one.message.split()[0], one.details) for one in found] == [
        ("warning", "default-scheduler", ("team/web on gpus",)),
        ("warning", "volcano", ("team/mpi on gpus",)),
    ]


@pytest.mark.parametrize(
    "harmless",
    [
        pod("daemon", meta=owned_by("DaemonSet")),
        pod("static", meta=owned_by("Node")),
        pod("metrics", meta={"namespace": "kube-system"}),
        pod("router", meta={"namespace": "openshift-ingress"}),
        pod("critical", priority=2_000_000_000),
        pod("binder", meta={"labels": {"app.kubernetes.io/part-of": "dra-scheduler"}}),
        pod("ended", phase="Succeeded"),
        pod("validator", containers=[{"name": "main"}]),
        pod("renamed", "kai-scheduler"),
    ],
    ids=lambda one: one["metadata"]["name"],
)
def test_the_usual_neighbours_are_no_rivals(harmless) -> None:
    assert [one.status for one in races(harmless)] == ["ok"]


def test_a_taint_ends_the_race_unless_the_rival_tolerates_it() -> None:
    (found,) = races(pod("web"), pod("bold", tolerations=[{"operator": "Exists"}]), taints=[TAINT])

    assert found.details == ("team/bold on gpus",)


CLAIMING = {"containers": [{"name": "main"}], "resourceClaims": [{"name": "gpu", "resourceClaimName": "c"}]}
FPGA = {"containers": [{"name": "main", "resources": {"requests": {"example.com/fpga": "1"}}}]}
ALL_DEVICES = {"allDevices": True}
OWN = {"nodeSelector": {"pool": "gpus"}, "tolerations": [TAINT]}
WAITS = pod("train", "dra-scheduler", nodeName="", **CLAIMING)
RUNS, RIVAL = pod("train", "dra-scheduler", **CLAIMING), pod("rival", **CLAIMING)


@pytest.mark.parametrize(
    ("pods", "options", "taints", "expected"),
    [
        ([RUNS, RIVAL], {}, [], "warning .* for devices .*allDevices.*--own-nodes.*"),
        ([WAITS, RIVAL], {}, [], "warning .* for devices .*allDevices.*--own-nodes.*"),
        ([RUNS, pod("rival", nodeName="", **CLAIMING)], {}, [], "warning .*team/rival .pending.*"),
        ([RUNS, pod("far", nodeName="", nodeSelector={"pool": "other"})], {}, [], "ok no workload.*"),
        ([RIVAL], {}, [], "note .*allDevices.*--own-nodes.*"),
        ([WAITS, RIVAL], ALL_DEVICES, [], "ok one scheduler for the devices.*"),
        ([RUNS, pod("web")], ALL_DEVICES, [], "ok one scheduler.*\nnote .*CPU and memory.*"),
        ([RUNS, pod("old", nodeName="", **CLAIMING)], ALL_DEVICES, [], "warning .*recreate.*"),
        ([RUNS, pod("mpi", "volcano", **CLAIMING)], ALL_DEVICES, [], "warning volcano .*"),
        ([pod("a", "dra-scheduler", **FPGA), pod("b", **FPGA)], ALL_DEVICES, [], "warning .*optIn.resources.*"),
        ([RIVAL], OWN, [TAINT], "ok own nodes.*"),
        ([RUNS, RIVAL], {}, [TAINT], "ok own nodes.*"),
        ([RIVAL], OWN, [], "warning .* for devices .*kubectl taint.*\nwarning .*no taint.*"),
        ([], OWN, [], "warning .*sent to gpus.*taint nodes -l pool=gpus example.com/dra-scheduler=:NoSchedule`"),
        ([], OWN | ALL_DEVICES, [TAINT | {"effect": "PreferNoSchedule"}], "warning .*no taint.*"),
        ([], {"nodeSelector": {"pool": "gpus"}}, [], "warning .*no taint.*--own-taint.*"),
        ([], OWN | {"nodeSelector": {"pool": "none"}}, [TAINT], "warning no node has the labels.*"),
        ([], OWN, [TAINT | {"key": "misspelt"}], "warning no node has the labels.*"),
    ],
)
def test_a_race_has_two_remedies_and_either_is_recognised(pods, options, taints, expected) -> None:
    node = manifests.node("gpus", labels={"pool": "gpus"}) | {"spec": {"taints": taints}}

    found = races_in(map(read, [node, *pods]), {"dra-scheduler"}, opt_in_terms_of(json.dumps(options)))

    assert re.fullmatch(expected, "\n".join(f"{one.status} {one.message} {one.remedy}" for one in found))


BOLD = pod("bold", tolerations=[{"operator": "Exists"}])


@pytest.mark.parametrize(
    ("pods", "key", "expected"),
    [
        ([BOLD], TAINT["key"], "take its toleration from team/bold; or"),
        (
            [pod("stray", "dra-scheduler", nodeName="other"), pod("web", nodeName="other")],
            TAINT["key"],
            "this scheduler, give team/stray their selector and toleration",
        ),
        ([BOLD], "nvidia.com/gpu", "taint some nodes"),
    ],
)
def test_with_tainted_nodes_the_remedy_names_the_pod_that_crosses_over(pods, key, expected) -> None:
    (found,) = races(*pods, taints=[TAINT | {"key": key}])

    assert expected in found.remedy
    assert ("taint some nodes" in found.remedy) == (key != TAINT["key"])


@pytest.mark.parametrize("pods", [[RUNS, RIVAL], [RIVAL]])
async def test_without_admission_policies_the_remedy_starts_with_the_templates(pods) -> None:
    objects = [read(one) for one in (manifests.node("gpus"), *pods)]
    live = SimpleNamespace(request=lambda *_: (404, {}), objects=lambda kind: [x for x in objects if type(x) is kind])

    (found,) = await check_races(
        ExaminedCluster(live), Installation(deployments=(), local=Settings(), is_expected=True)
    )

    assert re.match(r"taint some nodes[^-]*templates\); or, from Kubernetes 1.36 on, .*allDevices", found.remedy)


class WithoutDefinitions(MemoryApi):
    async def find(self, _):
        return None


@pytest.mark.parametrize("group", ["scheduling.k8s.io", "scheduling.volcano.sh"])
@pytest.mark.parametrize(("versions", "count"), [(["v1"], 1), (["v1", "v1beta1"], 0), ([], 0)])
async def test_pod_groups_that_are_served_only_in_an_unknown_version_are_named(group, versions, count) -> None:
    api = WithoutDefinitions()
    api.serve_only(*WATCHED)
    for version in versions:
        api.server.serve(replace(custom_kind(f"{group}/{version}", "PodGroup"), schema=None))

    found = await check_crds(api, Installation(deployments=(), local=Settings(), is_expected=False))

    said = f"PodGroup of {group} is served only in v1, which this release does not read: pods that name one wait"
    assert [one.message for one in found if one.status == "warning"] == [said] * count


async def test_the_check_of_karpenter_needs_no_right_to_the_policies_of_nvidia() -> None:
    def answering(status):
        return ExaminedCluster(SimpleNamespace(request=lambda *_, **__: (status, {})))

    assert await gpu_operator_policies(answering(403)) == []
    with pytest.raises(ApiError):
        await gpu_operator_policies(answering(500))


@pytest.mark.parametrize("holder", ["laptop", ""])
async def test_nobody_is_told_to_start_an_operator_that_leads_without_a_deployment(holder) -> None:
    lease = {"spec": {"holderIdentity": holder, "leaseDurationSeconds": 600, "renewTime": time_of(time.time())}}

    def request(_method, path, *_, **__):
        return 200, {"items": [], "metadata": {}} if path.partition("?")[0].endswith("leases") else lease

    cluster = ExaminedCluster(SimpleNamespace(request=request))
    (found,) = await check_operator(cluster, Installation(deployments=(), local=Settings(), is_expected=True))

    assert ("dra-operator" in found.remedy) == (not holder)

"""What `devices`, `claims`, `gangs`, `queues` and `explain` show of a small cluster, once and as it changes."""

import io
import json
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from dra_cases.command import as_list, dra
from dra_cli.arguments import parser
from dra_cli.commands.claims.run import claim_listing
from dra_cli.commands.devices.run import device_listing
from dra_cli.commands.listings import Listing, follow
from dra_cli.sources.snapshots import CommandSnapshot, snapshots
from dra_controlplane.client import ApiClient
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimStatus
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

CLUSTER = str(Path(__file__).parents[1] / "small_cluster.yaml")
TEMPLATE = {"spec": {"schedulerName": "dra-scheduler", "containers": [{"name": "main", "image": "i"}]}}


def table(line: str, form: str = "table") -> list[str]:
    return [" ".join(row.split()) for row in dra(*line.split(), "-f", CLUSTER, "-o", form).out.splitlines()]


def records(line: str) -> Any:
    return json.loads(dra(*line.split(), "-f", CLUSTER).out)


def test_devices_are_summed_by_model_with_the_gpus_of_device_plugins() -> None:
    assert table("devices --by model") == [
        "MODEL DRIVER TOTAL USED FREE TAINTED OVERLAPPED",
        "H100 3g gpu.example.com 2 1 1 0 0",
        "H100 gpu.example.com 4 1 1 1 1",
        "T4 nvidia.com/gpu 4 3 1 0 0",
    ]
    assert table("devices")[-4:] == table("devices --by model")
    assert "node-7 H100 gpu.example.com 3 1 1 1 0" in table("devices")


def test_each_device_has_a_state() -> None:
    assert {one["device"] or one["driver"]: one["state"] for one in records("devices")} == {
        "gpu-0": "used",
        "gpu-1": "free",
        "gpu-2": "tainted",
        "half-0": "used",
        "half-1": "free",
        "whole": "overlapped",
        "nvidia.com/gpu": "partly used",
    }


def test_a_namespace_has_the_gpus_of_its_running_pods() -> None:
    assert [one["pods"] for one in records("devices old -n default")] == [["default/running"]]
    assert records("devices old -n other") == []
    assert [one["total"] for one in records("devices old --gpu example.com/dongle")] == [9]


def test_a_simulation_counts_the_gpus_of_device_plugins() -> None:
    result = records("simulate")

    assert (result["devices"]["total"], result["devicePluginGPUs"]) == (6, {"total": 4, "allocated": 3})
    assert " of 10 devices allocated" in dra("simulate", CLUSTER, "-o", "table").out


def test_a_named_claim_shows_its_requests() -> None:
    assert table("claims held", "wide") == [
        "CLAIM STATE DEVICES CONSUMERS AGE CLASSES NODE",
        "default/held allocated gpu.example.com/node-7/gpu-0 3h gpu node-7",
        "",
        "CLAIM REQUEST CLASS COUNT SELECTORS DEVICES",
        "default/held gpu gpu 1 - gpu.example.com/node-7/gpu-0",
    ]


def test_jobs_wait_by_priority_and_then_by_age() -> None:
    rows = table("queues default-queue")

    assert rows[rows.index("QUEUE POSITION WAITING PRIORITY AGE") :] == [
        "QUEUE POSITION WAITING PRIORITY AGE",
        "default-queue 1 other/urgent 50 5m",
        "default-queue 2 other/oldest 0 5h",
        "default-queue 3 default/new-job-0 (+1) 0 60m",
    ]
    assert " 12d " in rows[1]


def test_a_position_counts_the_jobs_of_other_namespaces() -> None:
    assert [one["position"] for one in records("queues -n default")[0]["line"]] == [3]
    assert table("gangs -n default")[1].endswith("Pending 3 60m")


def test_a_workload_is_explained_by_the_pod_that_no_node_takes() -> None:
    told = records("explain job new-job")

    assert (told["workload"], told["pod"]) == ("Job default/new-job", "default/new-job-1")
    assert table("explain podgroup pg-new-job")[0] == "PodGroup default/pg-new-job: 2 of 2 pods pending"
    assert records("explain pods -l job-name")["pods"] == told["pods"]


@pytest.mark.parametrize(
    ("words", "api", "spec", "summary"),
    [
        (
            "deploy/w",
            "apps/v1 Deployment",
            {"replicas": 3, "selector": {"matchLabels": {"a": "b"}}},
            "3 of 3 pods pending",
        ),
        ("job/w", "batch/v1 Job", {"suspend": True}, "no pods, because it is suspended"),
        (
            "jobset/w",
            "jobset.x-k8s.io/v1alpha2 JobSet",
            {"replicatedJobs": [{"name": "r", "replicas": 2, "template": {"spec": {"template": TEMPLATE}}}]},
            "2 of 2 pods pending",
        ),
    ],
)
def test_pods_are_found_through_their_owners(words: str, api: str, spec: dict[str, object], summary: str) -> None:
    version, kind = api.split()
    template = {} if kind == "JobSet" else {"template": {**TEMPLATE, "metadata": {"labels": {"a": "b"}}}}
    text = as_list([{"apiVersion": version, "kind": kind, "metadata": {"name": "w"}, "spec": spec | template}])

    assert json.loads(dra("explain", words, "-f", "-", text=text).out)["summary"] == summary


def changing(*words: str) -> Iterator[CommandSnapshot]:
    """Yield the cluster; then after time has passed, after a claim is deallocated, and after it and a pod are gone."""
    snapshot = next(snapshots(parser("dra").parse_args([*words, "-f", CLUSTER])))
    yield snapshot
    snapshot.now = "2030-01-01T13:00:00Z"
    yield snapshot
    held = snapshot.of(ResourceClaim)[0]
    snapshot.change(ResourceClaim, held.key, replace(held, status=ResourceClaimStatus()))
    yield snapshot
    snapshot.change(ResourceClaim, held.key, None)
    snapshot.change(Pod, ObjectKey("default", "running"), None)
    yield snapshot


def test_a_watch_continues_the_table_with_what_has_changed() -> None:
    follow(changing("claims", "-n", "default"), claim_listing, "table", out := io.StringIO())

    assert out.getvalue().splitlines() == [
        "CLAIM          STATE       DEVICES                        CONSUMERS",
        "default/held   allocated   gpu.example.com/node-7/gpu-0",
        "default/held   pending",
        "default/held is gone",
    ]


def test_a_watch_of_one_name_outlives_its_object() -> None:
    follow(changing("claims", "held"), claim_listing, "json", out := io.StringIO())

    printed = json.loads("[" + out.getvalue().replace("}\n{", "},{") + "]")
    assert [(one["state"], "gone" in one) for one in printed] == [
        ("allocated", False),
        ("pending", False),
        ("pending", True),
    ]


def test_a_watched_description_repeats_its_title_and_what_is_new() -> None:
    states = iter([["T", "a", "b"], ["T", "a", "c"], ["T", "a", "c"], ["T", "a"], ["U", "a"]])

    def lister(_: CommandSnapshot) -> Listing:
        blocks = next(states)
        return Listing({"pod": {"version": object()}}, lambda _: blocks, is_single=True)

    follow(iter([None] * 5), lister, "table", out := io.StringIO())

    assert out.getvalue().split() == [*"Tab", *"Tc", *"Ta", "U"]


def test_watched_sums_follow_claims_and_pods() -> None:
    follow(changing("devices", "--by", "model"), device_listing, "table", out := io.StringIO())

    assert [" ".join(row.split()) for row in out.getvalue().splitlines()[4:]] == [
        "H100 gpu.example.com 4 0 2 1 1",
        "T4 nvidia.com/gpu 4 0 4 0 0",
    ]


def test_the_real_server_is_watched(control_plane: ControlPlane, api: ApiClient, namespace: str) -> None:
    def create(name: str, team: str) -> None:
        spec = {"devices": {"requests": [{"name": "gpu", "exactly": {"deviceClassName": "gpu"}}]}}
        metadata = {"name": name, "namespace": namespace, "labels": {"team": team}}
        api.create({"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim", "metadata": metadata, "spec": spec})

    create("first", "a")
    words = ["--kubeconfig", str(control_plane.kubeconfig), "-n", namespace, "claims", "-wl", "team=a", "-o", "table"]
    command = [sys.executable, "-m", "dra_cli", *words]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as watch:
        try:
            assert watch.stdout.readline().startswith("CLAIM")
            assert watch.stdout.readline().split() == [f"{namespace}/first", "pending"]
            create("unselected", "b")
            create("second", "a")
            assert watch.stdout.readline().split() == [f"{namespace}/second", "pending"]
            api.delete("resource.k8s.io/v1/resourceclaims", "first", namespace=namespace)
            assert watch.stdout.readline() == f"{namespace}/first is gone\n"
        finally:
            watch.terminate()


def test_a_job_of_the_real_server_is_explained(control_plane: ControlPlane, api: ApiClient, namespace: str) -> None:
    template = {"spec": {**TEMPLATE["spec"], "restartPolicy": "Never", "nodeSelector": {"is": "nowhere"}}}
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "j"}, "spec": {"template": template}}
    api.create(job, namespace=namespace)

    def summary() -> str:
        ended = dra("--kubeconfig", str(control_plane.kubeconfig), "-n", namespace, "explain", "job/j")
        return json.loads(ended.out)["summary"]

    wait_until(lambda: summary() == "1 of 1 pod pending", "the Job's pod")

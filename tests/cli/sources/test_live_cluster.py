"""The commands that look at a live cluster."""

import json
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import parse_qs, urlsplit

import pytest

from dra_apiserver.http_front import HttpFront
from dra_builders.worlds import manifests, standard_classes
from dra_cases import Case, cases
from dra_cases.command import dra
from dra_cases.waiting_pods import waiting_pod
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import Manifest, RawManifests
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.live_cluster import LiveCluster
from dra_cli.sources.reconnecting_cluster import ReconnectingCluster
from dra_controlplane.client import ApiClient
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_kube.errors import ApiError
from dra_operator.api_resources import BY_PATH
from dra_scheduling.model.base import LAST_APPLIED_ANNOTATION
from dra_scheduling.model.kinds import REGISTRY
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import write

NAMES = ("shared-claim-takes-its-device-once", "pod-follows-its-allocated-claim", "every-node-says-why-not")


def case(name: str) -> Case:
    return next(case for case in cases() if case.name == name)


def objects(name: str) -> list[dict[str, object]]:
    """Return the objects of a case as a cluster would hold them."""
    found = case(name)
    world = complete(RawManifests(manifests=tuple(Manifest(file=found.name, raw=raw) for raw in found.objects)))
    return [write(value) for value in world.objects]


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[HttpFront]:
    """A server with everything of the cases, each in a namespace of its own."""
    with HttpFront(objects("pod-follows-its-allocated-claim")) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        yield server


@pytest.mark.parametrize("name", NAMES)
@pytest.mark.parametrize("form", ["yaml", "json"])
def test_a_dump_simulates_like_the_cluster_it_is_of(
    name: str, form: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with HttpFront(objects(name)) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        dumped = dra("dump", "-o", form)
    assert dumped.code == 0
    assert dra("simulate", "-", text=dumped.out).out == dra("simulate", str(case(name).path)).out


def test_a_named_kubeconfig_comes_before_a_service_account(
    server: HttpFront, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "token").write_text("of-the-pod")
    monkeypatch.setattr("dra_access.kubeconfig.ACCOUNT", tmp_path)

    assert dra("dump").code == 0
    assert server.asked


def test_what_a_cycle_sees_is_what_is_read() -> None:
    assert {kind.plural for kind in REGISTRY} >= {resource.plural for resource in BY_PATH.values()}


def test_taint_rules_are_read_where_there_are_some(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with HttpFront([], refusals={"devicetaintrules": 404}) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        assert dra("dump").code == 0
    asked = [path.partition("?")[0] for _, path in server.asked if "devicetaintrules" in path]
    assert asked == [f"/apis/resource.k8s.io/{version}/devicetaintrules" for version in ("v1", "v1beta2")]


def test_kinds_that_not_everybody_may_list_are_passed_over(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with HttpFront([], refusals={"instancetypes": 403}) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        ended = dra("dump")
    assert ended.code == 0
    assert ended.problems == [
        "passed over: cluster: instancetypes: -: expected a list: instancetypes is forbidden",
    ]


def test_everything_is_read_page_by_page_and_nothing_is_written(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with HttpFront(objects("every-node-says-why-not"), page=2) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        assert dra("dump").code == 0
    assert {method for method, _ in server.asked} == {"GET"}
    assert sum("/api/v1/nodes" in path for _, path in server.asked) == 3


async def test_the_doctor_asks_for_each_page_with_its_selectors_and_names_a_refused_path(tmp_path: Path) -> None:
    fields, labels = "metadata.name!=a,metadata.name!=b", "example.com/a!=b,!c"
    with HttpFront(objects("every-node-says-why-not"), {"pods": 403}, page=2) as server:
        cluster = ExaminedCluster(LiveCluster(None, str(server.kubeconfig(tmp_path))))
        await cluster.items("/api/v1/nodes", fields=fields, labels=labels)
        queries = [parse_qs(urlsplit(path).query) for _, path in server.asked]
        with pytest.raises(ApiError, match=r"could not get /api/v1/pods \(403"):
            await cluster.items("/api/v1/pods", labels=labels)
    assert [(query["fieldSelector"], query["labelSelector"]) for query in queries] == [([fields], [labels])] * 3


def test_a_dump_holds_no_environment(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    container = {"name": "main", "image": "i", "env": [{"name": "PASSWORD", "value": "hunter2"}]}
    metadata = {"name": "p", "annotations": {LAST_APPLIED_ANNOTATION: json.dumps(container)}}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {"containers": [container]}}
    with HttpFront([pod]) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        dumped = dra("dump")
    assert "name: p" in dumped.out
    assert "hunter2" not in dumped.out


def test_devices_are_listed_with_the_claims_that_have_them(server: HttpFront) -> None:
    listed = json.loads(dra("devices").out)
    assert [(item["device"], item["claims"]) for item in listed if item["node"] == "n2"] == [
        ("gpu-0", ["default/held"])
    ]
    assert len(listed) == 5


def test_listing_devices_needs_no_right_to_other_kinds(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    others = {kind.plural: 403 for kind in REGISTRY if kind.plural not in {"resourceclaims", "resourceslices"}}
    with HttpFront(objects("pod-follows-its-allocated-claim"), others) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        ended = dra("devices")

    assert (ended.code, len(json.loads(ended.out))) == (0, 5)
    assert any(one.startswith("passed over: nodes, ") and "holdsets" in one for one in ended.problems)


def test_a_namespace_has_the_devices_of_its_claims(server: HttpFront) -> None:
    assert [item["claims"] for item in json.loads(dra("devices", "-n", "default").out)] == [["default/held"]]
    assert json.loads(dra("devices", "-n", "elsewhere").out) == []


def test_a_dump_holds_what_nodes_to_come_are_planned_from(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    world = {
        "pools": {"default": {"needs": {"arch": ["amd64"]}}},
        "types": {"gpu": {"devices": {"a": 2}}},
        "daemons": {"agent": {}},
        "nodeclaims": {"c": {"types": ["gpu"], "pods": ["p"], "drivers": ["a"]}},
        "pods": {"p": {"wants": ["r"]}, "q": {"cpu": 7}},
    }
    with HttpFront() as server:
        items = [server.put(one) for one in (*standard_classes(), *manifests(world))]
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        dumped = dra("dump")
    whole = json.dumps({"apiVersion": "v1", "kind": "List", "items": items})
    words = ("simulate", "-", "--launch", "--now", "2031-01-01T00:00:00Z")
    assert dra(*words, text=dumped.out).out == dra(*words, text=whole).out


def test_node_claims_are_listed_and_pods_told_of_nodes_to_be(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    world = {
        "pools": {"default": {}},
        "types": {"gpu": {"devices": {"a": 1}}},
        "nodeclaims": {"c": {"types": ["gpu"], "pods": ["p"], "drivers": ["a"]}},
        "pods": {"p": {"wants": ["r"]}},
    }
    with HttpFront([*standard_classes(), *manifests(world)]) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        (listed,) = json.loads(dra("nodeclaims").out)
        (fate,) = json.loads(dra("nodeclaims", "c").out)["fits"]
        story = json.loads(dra("explain", "pod", "p").out)
    assert (listed["nodeClaim"], listed["phase"], listed["pods"]) == ("c", "Planned", ["default/p"])
    assert [group["fits"] for group in fate["instanceTypes"]] == [True]
    assert story["outcome"] == "waits for NodeClaim c"
    assert [group["names"] for group in story["supply"]["instanceTypes"]] == [["gpu"]]


def test_a_pod_is_told_what_the_provider_says(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    claims = {"c": {"types": ["plain"], "pods": ["p"]}}
    items = list(manifests({"pools": {"default": {}}, "types": {"plain": {}}, "nodeclaims": claims, "pods": {"p": {}}}))
    said = {"type": "Launched", "status": "Unknown", "reason": "Building", "message": "no image"}
    next(one for one in items if one["kind"] == "NodeClaim")["status"] = {"conditions": [said]}
    with HttpFront(items) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        story = json.loads(dra("explain", "pod", "p").out)
    assert story["outcome"] == "waits for NodeClaim c, which is not launched yet: Building: no image"


def test_claims_are_listed_with_what_they_have(server: HttpFront) -> None:
    held = {
        "claim": "default/held",
        "state": "allocated",
        "devices": ["gpu.example.com/n2/gpu-0"],
        "consumers": [],
    }
    assert json.loads(dra("claims").out) == [held]
    assert json.loads(dra("claims", "-n", "elsewhere").out) == []
    assert dra("claims", "-n", "elsewhere", "-o", "table").out == "none\n"


def test_lists_are_tables_for_people(server: HttpFront) -> None:
    assert dra("claims", "-o", "table").out == (
        "CLAIM          STATE       DEVICES                    CONSUMERS\n"
        "default/held   allocated   gpu.example.com/n2/gpu-0\n"
    )


def test_a_pod_of_the_cluster_is_explained(server: HttpFront) -> None:
    told = json.loads(dra("explain", "pod", "elsewhere").out)
    assert (told["outcome"], [node["fits"] for node in told["nodes"]]) == ("pending", [False, False])
    assert dra("explain", "pod", "default/second", "-o", "table").out.startswith("Pod default/second: pending")


@pytest.mark.parametrize(
    ("words", "problem"),
    [
        (["explain", "pod", "nobody"], 'pod "nobody" not found in namespace default'),
        (["explain", "job", "nobody"], 'job "nobody" not found in namespace default'),
        (["explain", "jobset", "x"], 'no pods of jobset "x" in namespace default: it does not exist, is suspended'),
        (
            ["claims", "--context", "absent"],
            "cluster: kubeconfig: -: expected access to a cluster: there is no entry 'absent'",
        ),
        (["claims", "--context", "nowhere"], "cluster: no answer from {nowhere}: Connection refused"),
    ],
)
def test_what_cannot_be_had_is_one_line_and_ends_with_2(server: HttpFront, words: list[str], problem: str) -> None:
    ended = dra(*words)
    assert (ended.code, ended.out) == (2, "")
    assert len(ended.problems) == 1
    assert ended.problems[0].startswith(problem.format(nowhere=server.nowhere))


def test_without_any_configuration_there_is_one_line(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "absent"))
    ended = dra("devices")
    assert (ended.code, len(ended.problems)) == (2, 1)
    assert ended.err.startswith("cluster: kubeconfig: -: expected access to a cluster: ")


@pytest.mark.parametrize("text", ["", "clusters: [", "[1, 2]", "clusters: 1"])
def test_a_file_that_is_no_kubeconfig_is_one_line(text: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "broken"
    path.write_text(text)
    monkeypatch.setenv("KUBECONFIG", str(path))
    ended = dra("devices")
    assert (ended.code, len(ended.problems)) == (2, 1)
    assert ended.err.startswith("cluster: kubeconfig: -: expected ")


def test_a_refusal_of_the_server_is_shown(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with HttpFront([], {"resourceslices": 403}) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        ended = dra("devices")
    assert ended.problems == ["cluster: resourceslices: -: expected a list: resourceslices is forbidden"]


def test_a_cluster_without_our_crd_can_be_looked_at(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with HttpFront([], {"bindrequests": 404}) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        assert dra("devices").code == 0


def test_an_object_that_cannot_be_read_is_passed_over(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    odd = {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceClaim",
        "metadata": {"name": "odd"},
        "spec": {"devices": {"requests": 7}},
    }
    with HttpFront([odd]) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        ended = dra("claims")
    assert ended.code == 0
    assert ended.problems == [
        "passed over: cluster: ResourceClaim default/odd: $.spec.devices.requests: expected a list, got a whole number"
    ]


def test_the_real_server_is_dumped_for_the_simulator(
    control_plane: ControlPlane, api: ApiClient, namespace: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    spec = {"schedulerName": "dra-scheduler", "containers": [{"name": "main", "image": "i"}]}
    api.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p", "namespace": namespace}, "spec": spec})
    monkeypatch.setenv("KUBECONFIG", str(control_plane.kubeconfig))
    dumped = dra("dump")
    pending = json.loads(dra("simulate", "-", text=dumped.out).out)["pending"]
    assert f"{namespace}/p" in {entry["pod"] for entry in pending}
    assert json.loads(dra("explain", "pod", "p", "-n", namespace).out)["outcome"] == "pending"


@pytest.fixture
def pauses(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """The seconds that the client would have slept between its tries."""
    slept: list[float] = []
    monkeypatch.setattr("urllib3.util.retry.time", SimpleNamespace(sleep=slept.append))
    return slept


@pytest.mark.parametrize("command", ["jobs", "doctor"])
def test_a_busy_server_is_asked_again_when_it_says(server: HttpFront, pauses: list[float], command: str) -> None:
    usual = dra(command)
    requests = len(server.asked)
    server.asked.clear()
    server.throttling, server.retry_after = 1, "7"

    ended = dra(command)

    assert (ended.code, ended.err) == (usual.code, usual.err)
    assert pauses == [7] * requests


@pytest.mark.parametrize("method", ["GET", "POST"])
@pytest.mark.parametrize(("refusals", "is_served"), [(10, True), (11, False)])
@pytest.mark.parametrize("retry_after", ["1", ""])
def test_a_request_is_repeated_ten_times(server, pauses, method, refusals, is_served, retry_after):
    server.throttling, server.retry_after = refusals, retry_after

    status, answer = LiveCluster(None).request(method, "/api/v1/pods", {"kind": "Pod"}, dryRun="All")

    assert (status, answer) == ((201, {"kind": "Pod"}) if is_served else (429, {"message": "Too many requests"}))
    assert len(server.asked) == 11
    assert 10 <= sum(pauses) <= 20


@pytest.mark.usefixtures("pauses")
def test_a_watch_that_stays_throttled_is_a_trouble_until_it_is_served(server: HttpFront) -> None:
    live = ReconnectingCluster(None)
    next(batches := live.follow(Pod))
    server.throttling = 1000
    with ThreadPoolExecutor(1) as thread, closing(live):
        batch = thread.submit(next, batches)
        try:
            wait_until(lambda: "Too many requests" in str([*live.troubles.values()]), "the trouble")
        finally:
            server.throttling = 0
            server.put(waiting_pod("later"))

        assert [key.name for _, key, _ in batch.result()] == ["later"]
        assert not live.troubles
    batches.close()

"""Features switched by the names of Kubernetes' gates, in every command that decides."""

import asyncio
import json
from pathlib import Path

import pytest

from dra_apiserver.http_front import HttpFront
from dra_apiserver.server import VERSION
from dra_builders.gpu_worlds import gpu_manifests
from dra_cases import cases
from dra_cases.command import dra
from dra_cli.commands.doctor.diagnoses import Health
from dra_cli.commands.doctor.server_checks import check_gates
from dra_cli.emulation.complete import complete
from dra_cli.emulation.simulated_settings import simulated_settings
from dra_cli.manifests.load import SERVER_VERSION, Manifest, RawManifests, load_text
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import installation_in
from dra_cli.sources.live_cluster import LiveCluster
from dra_scheduling.basics.features import ON_BY_DEFAULT, features_named
from dra_scheduling.cycle.recording.file_format import header_line, read_header
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import write

WORLD = str(Path(__file__).parents[2] / "cases" / "node-of-the-preferred-alternative-wins.yaml")
OFF = "--feature-gates=DRAPrioritizedList=false"
REASON = "needs feature DRAPrioritizedList, which is off"


def test_a_feature_that_is_off_is_refused_by_name() -> None:
    usual, without = (json.loads(dra("simulate", WORLD, *words).out) for words in ((), (OFF,)))

    assert REASON not in str(usual)
    assert [REASON in entry["message"] for entry in without["pending"]] == [True] * len(usual["bindRequests"])


def test_the_story_is_of_the_same_features() -> None:
    pod = json.loads(dra("simulate", WORLD).out)["bindRequests"][0]["spec"]["podName"]

    assert REASON in str(json.loads(dra("simulate", WORLD, OFF, "--explain", pod).out)["explanation"])


def test_claims_are_checked_with_the_same_features() -> None:
    assert REASON not in dra("check", WORLD).out
    assert REASON in dra("check", WORLD, OFF).out


@pytest.mark.parametrize("words", [("simulate", WORLD), ("check", WORLD), ("explain", "pod", "p")], ids=lambda w: w[0])
@pytest.mark.parametrize(
    ("gates", "problem"),
    [
        ("DRAMagic=true", "unknown feature gate DRAMagic"),
        ("DRAFractionalCapacityRange=false", "feature gate DRAFractionalCapacityRange is always on"),
        ("DRAAdminAccess", "expected a comma list of GATE=true"),
    ],
)
def test_a_gate_that_cannot_be_switched_is_bad_input(words: tuple[str, ...], gates: str, problem: str) -> None:
    ended = dra(*words, "--feature-gates", gates)

    assert (ended.code, ended.out) == (2, "")
    assert f"argument --feature-gates: {problem}" in ended.err


def test_a_live_cluster_is_explained_with_the_same_features(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    found = next(case for case in cases() if str(case.path) == WORLD)
    manifests = tuple(Manifest(file=found.name, raw=raw) for raw in found.objects)
    world = complete(RawManifests(manifests=manifests))
    with HttpFront([write(value) for value in world.objects]) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        told = [dra("explain", "pod", world.of(Pod)[0].metadata.name, *words).out for words in ((), (OFF,))]

    assert [REASON in text for text in told] == [False, True]


@pytest.mark.parametrize(
    ("minor", "switch", "is_on"), [("37", "", False), ("38", "", True), ("38", "false", False), ("37", "true", True)]
)
def test_defaults_follow_the_version_into_dumps_and_recordings(tmp_path, monkeypatch, minor, switch, is_on) -> None:
    found = next(case for case in cases() if case.name.startswith("skipped-node-operations"))
    world = complete(RawManifests(manifests=tuple(Manifest(file=found.name, raw=raw) for raw in found.objects)))
    flags = [f"--feature-gates=DRAOptionalNodeOperations={switch}"] * bool(switch)
    monkeypatch.setitem(VERSION, "minor", minor)
    with HttpFront([write(value) for value in world.objects]) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        live, dump = dra("explain", "pod", "a", *flags), dra("dump").out

    for told in (live, dra("explain", "pod", "a", "-f", "-", *flags, text=dump), dra("check", "-", *flags, text=dump)):
        assert ("Operations is off" not in told.out, told.err) == (is_on, "")
    assert len(json.loads(dra("simulate", "-", *flags, text=dump).out)["bindRequests"]) == is_on
    settings = simulated_settings(feature_gates=features_named("".join(flags).partition("=")[2]))
    settings = complete(load_text("dump", dump), settings=settings).settings
    recorded = read_header(header_line(settings, Scheduler(settings).state)).settings
    assert recorded.features.has("DRAOptionalNodeOperations") == is_on


@pytest.mark.parametrize("is_soft", [False, True])
@pytest.mark.parametrize(("version", "nodes"), [("v1.37", "aaaa"), ("v1.38", "aabb")])
def test_a_spread_with_the_empty_selector_follows_the_version(version: str, nodes: str, *, is_soft: bool) -> None:
    pods = {"web": {"count": 4, "spread": [{"by": "zone", "of": {}, "soft": is_soft}]}}
    world = {"nodes": {name: {"labels": {"zone": name}, "cpu": 64} for name in "ab"}, "pods": pods, "pools": {}}
    dump = {"apiVersion": "v1", "kind": "List", "metadata": {"annotations": {SERVER_VERSION: version}}}

    found = json.loads(dra("simulate", "-", text=json.dumps(dump | {"items": list(gpu_manifests(world))})).out)

    assert "".join(sorted(one["spec"]["selectedNode"] for one in found["bindRequests"])) == nodes


@pytest.mark.parametrize("version", ["newest", "1.40", "null"])
def test_a_dump_with_an_unreadable_version_is_bad_input(version: str) -> None:
    text = f"{{apiVersion: v1, kind: List, items: [], metadata: {{annotations: {{{SERVER_VERSION}: {version}}}}}}}"

    ended = dra("simulate", "-", text=text)

    assert (ended.code, "expected a version such as v1.38" in ended.err) == (2, True)


def test_the_doctor_expects_the_defaults_of_the_version(tmp_path, monkeypatch) -> None:
    gates = {*ON_BY_DEFAULT, "DRAListTypeAttributes", "InPlacePodVerticalScalingSchedulerPreemption"}

    async def metrics(*_) -> str:
        return "\n".join(f'kubernetes_feature_enabled{{name="{gate}"}} 1' for gate in gates)

    async def examine():
        cluster = ExaminedCluster(LiveCluster(None, str(server.kubeconfig(tmp_path))))
        return await check_gates(cluster, await installation_in(cluster, None, is_expected=False))

    monkeypatch.setitem(VERSION, "minor", "38")
    monkeypatch.setattr(ExaminedCluster, "text", metrics)
    with HttpFront() as server:
        found = asyncio.run(examine())

    assert [(one.status, one.message.split()[0]) for one in found] == [
        (Health.NOTE, "DRAOptionalNodeOperations"),
        (Health.NOTE, "InPlacePodVerticalScalingSchedulerPreemption"),
    ]

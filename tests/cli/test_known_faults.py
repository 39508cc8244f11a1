"""A collection of inputs that were once answered wrongly, where it is at hand."""

import io
import json
import re
from contextlib import redirect_stdout
from fnmatch import fnmatchcase
from pathlib import Path

import pytest

from dra_cases.case_files import load_yaml
from dra_cases.restarted_simulations import restart, restart_at
from dra_cli.__main__ import main
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import load_text
from dra_cli.simulation.cluster import SimulatedCluster
from dra_cli.simulation.provider import Provider
from dra_outlets.inputs import FAULTS
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.provisioning.instance_catalogue import Catalogue
from dra_scheduling.victims.settings import EvictionSettings

CASES = load_yaml(Path(__file__).with_name("known_faults.yaml").read_text())
SETTINGS = SchedulerSettings(eviction=EvictionSettings(brake=False))
PAUSES = (1, 10, 25, 80, 80, 80, 400)
COMBINED = load_yaml(Path(__file__).with_name("combined_faults.yaml").read_text(encoding="utf-8"))
NEEDLESS_HARM = load_yaml(Path(__file__).with_name("harm_faults.yaml").read_text(encoding="utf-8"))
COMBINED |= {f"../{name}": case for name, case in NEEDLESS_HARM.items()}
RESTARTS = {
    "steady": (),
    "early": (0, 2, 10, 35, 115, 195, 275, 1_000, 3_600),
    "every 20 minutes": range(600, 50_000, 1_200),
}

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not FAULTS.is_dir(), reason="no collection of faults (DRA_FAULTS)")]


def matches(names, patterns):
    patterns = patterns.split()
    return len(names) == len(patterns) and all(map(fnmatchcase, sorted(names), patterns, strict=False))


@pytest.mark.parametrize("restarts", [False, True], ids=["steady", "restarts"])
@pytest.mark.parametrize("name", CASES)
def test_a_known_fault_gets_the_right_answer(name, restarts):
    # PyYAML wrote some of the files, and puts no quotes around a name that is a boolean to kubectl.
    text = re.sub(r"name: y\b", "name: 'y'", (FAULTS / f"{name}.yaml").read_text(encoding="utf-8"))
    case, world = CASES[name], complete(load_text(name, text))
    running = {pod.metadata.uid for pod in world.of(Pod) if pod.spec.node_name}
    played = SimulatedCluster(world.objects, SETTINGS, (), world.now)

    for seconds in PAUSES:
        played.run_for(seconds)
        if restarts:
            restart(played)
        if played.api.of(NodeClaim):
            played.launch(Provider(played.cluster, Catalogue(played.cluster), world.of(ResourceSlice), world.now))

    evicted = [one.pod.key.name for one in played.evictions.done]
    bound = [pod for pod in played.api.of(Pod) if pod.spec.node_name and pod.metadata.uid not in running]
    assert matches(evicted, case.get("evicted", "")), evicted
    assert matches([pod.key.name for pod in bound], case.get("bound", "")), [pod.key.name for pod in bound]
    assert matches([key.name for key in played.cluster.faults.pods], case.get("faulty", ""))
    labels = {node.name: node.metadata.labels for node in played.api.of(Node)}
    if "racks" in case:
        assert len({labels[pod.spec.node_name]["rack"] for pod in bound}) == case["racks"]
    if "devices" in case:
        results = [one.status.allocation.devices.results for one in played.api.of(ResourceClaim)]
        assert sorted(" ".join(one.device for one in each) for each in results) == case["devices"]
    if "types" in case:
        assert [one["node.kubernetes.io/instance-type"] for one in labels.values()] == case["types"].split()


def command_of(name):
    """Return the encoding of the output and the arguments, as the head of the file has them."""
    head = r"^# Run: (?:PYTHONIOENCODING=(\w+) )?dra (.*) -o \w+$"
    encoding, words = re.search(head, Path(name).read_text(encoding="utf-8"), re.MULTILINE).groups()
    return encoding or "utf-8", words.replace("FILE", name).split()


def test_every_input_of_features_in_combination_has_an_answer():
    folder = FAULTS / "combined"
    inputs = {one.name for one in folder.iterdir() if "# Run:" in one.read_text(encoding="utf-8")}
    assert inputs <= COMBINED.keys()


@pytest.mark.parametrize("restarts", RESTARTS)
@pytest.mark.parametrize("name", COMBINED)
def test_features_in_combination_get_the_right_answer(name, restarts, monkeypatch, capsys, tmp_path):
    monkeypatch.chdir((FAULTS / "combined" / name).parent)
    case, (encoding, words) = COMBINED[name], command_of(Path(name).name)
    if "adds" in case:
        (added := tmp_path / "added.yaml").write_text("\n---\n".join(map(json.dumps, case["adds"])))
        words.insert(1, str(added))
    # `explain` is always a new scheduler. Only a simulation in time binds pods, and so leaves something to a successor.
    is_simulation = words[0] == "simulate"
    if is_simulation and RESTARTS[restarts] and {"--jobs", "--for"}.isdisjoint(words):
        words += ["--for", "30m"]
    restarted = restart_at(monkeypatch, RESTARTS[restarts])

    with redirect_stdout(io.TextIOWrapper(io.BytesIO(), encoding)) as out:
        main([*words, "-o", "json"])
        out.flush()

    text = out.buffer.getvalue().decode(encoding)
    assert restarted or restarts != "early" or not is_simulation
    assert case.get("says", "") in text + capsys.readouterr().err
    if "--jobs" in words:
        assert_replay(case, *json.loads(text)["runs"])
    elif is_simulation:
        assert_placements(case, json.loads(text))


def assert_replay(case, run):
    assert not run["unfinished"]
    assert {one["reason"] for one in run["evictions"]} <= set(case.get("evicted", "").split())
    for pattern, hours in case.get("starts", {}).items():
        waits = [one["start"] - one["submit"] for one in run["jobs"] if fnmatchcase(one["name"], pattern)]
        assert max(waits) <= hours * 3_600, pattern


def assert_placements(case, result):
    bound = [one["spec"] for one in result["bindRequests"]]
    assert matches([one["podName"] for one in bound], case.get("bound", "")), bound
    assert matches([one["pod"].partition("/")[2] for one in result["evictions"]], case.get("evicted", ""))
    if "nodes" in case:
        assert matches([one["selectedNode"] for one in bound], case["nodes"])
    if "devices" in case:
        allocations = [one["resourceClaimAllocations"][0]["allocation"] for one in bound]
        assert matches([each["device"] for one in allocations for each in one["devices"]["results"]], case["devices"])

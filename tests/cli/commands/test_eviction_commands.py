"""`dra simulate` and `dra explain` with victims. Which victims are chosen is the matter of `tests/scenarios`."""

import json
from pathlib import Path

import pytest

from dra_apiserver.http_front import HttpFront
from dra_builders.gpu_worlds import NOW, gpu_classes, gpu_manifests
from dra_builders.shorthand import Json, merged
from dra_cases.command import as_list, dra
from dra_scheduling.basics.times import time_of

ROOT = Path(__file__).parents[3]
RUNS = {"runs": "n1", "gpus": 1}
WORLD: Json = {
    "nodes": {"n1": {"gpus": 5}},
    "budgets": {"b": 0},
    "pods": {
        "victim": {**RUNS, "started": 100, "moves": True, "grace": 86_000},
        "older": {**RUNS, "moves": True, "grace": 86_000},
        "guarded": {**RUNS, "started": 50, "budget": "b"},
        "middle": {**RUNS, "priority": 5},
        "equal": {**RUNS, "priority": 9},
        "high": {"gpus": 1, "priority": 9},
    },
}


def simulated(*words: str, world: Json = WORLD) -> Json:
    ended = dra("simulate", "-", "--now", time_of(NOW), *words, text=as_list([*gpu_classes(), *gpu_manifests(world)]))
    assert (ended.code, ended.err) == (0, "")
    return dict(json.loads(ended.out))


def names(result: Json, key: str) -> str:
    return " ".join(one["pod"].removeprefix("default/") for one in result[key])


@pytest.mark.parametrize(
    ("flags", "expected"),
    [
        ("", ["victim", "high", ""]),
        ("--for 1m", ["victim", "high", ""]),
        ("--evict", ["victim", "", "victim"]),
        ("--launch", ["victim", "", "victim"]),
        ("--launch --evict", ["victim", "", "victim"]),
        ("--no-evict", ["", "", "high"]),
    ],
)
def test_flags_say_how_far_evictions_go(flags: str, expected: list[str]) -> None:
    result = simulated(*flags.split())

    assert [names(result, key) for key in ("evictions", "nominations", "pending")] == expected


@pytest.mark.parametrize("words", ["simulate -", "explain pod/h -f -"])
def test_a_job_is_told_why_replicas_are_not_moved(words: str) -> None:
    pods = {"web": {"runs": {"a": 1}, "gpus": 1, "queue": "q", "replicaOf": "web", "is": "preemptible"}}
    pods |= {"fixed": {"runs": "b", "gpus": 1, "queue": "q"}, "h": {"gpus": 4, "queue": "p"}}
    world = {"nodes": {"a": {"gpus": 4}, "b": {"gpus": 4}}, "quotas": {"p": 4, "q": 4}, "pods": pods}
    text = as_list([*gpu_classes(), *gpu_manifests(world)])

    ended = dra(*words.split(), "--now", time_of(NOW), "-o", "table", text=text)

    assert "a pod in its way is needed to keep ReplicationController default/web up" in ended.out


def test_every_other_pod_has_a_reason_to_stay() -> None:
    (search,) = simulated()["victimSearches"]

    assert search["spared"] == {
        "not needed: no victims were found that lose less work": 1,
        "of equal or higher priority": 1,
        "protected by PodDisruptionBudget default/b": 1,
        "ranked above the victims by priority": 1,
    }


def test_members_that_could_go_singly_are_not_needed_although_their_whole_job_is_protected() -> None:
    pods = {f"low-{number}": RUNS | {"group": "low", "queue": "q"} for number in range(4)}
    world = {"nodes": {"n1": {"gpus": 4}}, "quotas": {"p": 2, "q": 2}, "groups": {"low": {"min": 1, "queue": "q"}}}

    (search,) = simulated(world=world | {"pods": pods | {"high": {"gpus": 1, "queue": "p"}}})["victimSearches"]

    assert search["spared"] == {"not needed: no victims were found that lose less work": 3}


@pytest.mark.parametrize(
    ("patch", "flag", "victims"),
    [
        ({"pods": {"high": {"gpus": 4}}}, "--budgets=best-effort", "guarded middle older victim"),
        ({"pools": {"default": {}}, "types": {"one": {"devices": {"a": 1}}}}, "--prefer=evict", "victim"),
    ],
)
def test_a_setting_allows_more_evictions(patch: Json, flag: str, victims: str) -> None:
    world = merged(WORLD, patch)

    assert [names(simulated("--for=5s", *more, world=world), "evictions") for more in ([], [flag])] == ["", victims]


def test_victims_are_listed_when_no_new_node_would_do() -> None:
    world = merged(WORLD, {"pools": {"default": {}}, "types": {"plain": {}}})

    assert names(simulated(world=world), "evictions") == "victim"


def test_a_victim_is_explained_with_its_replacement() -> None:
    outcome = simulated("--evict", "--explain", "victim")["explanation"]["outcome"]

    assert outcome == "is evicted from node n1 (Preempt for default/high); its replacement: pending"


@pytest.mark.parametrize(("gpus", "text"), [(1, "fits on n1 without default/victim"), (4, "PodDisruptionBudget")])
def test_a_live_pod_says_who_has_to_go(gpus: int, text: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    world = merged(WORLD, {"pods": {"high": {"gpus": gpus}}})
    with HttpFront([*gpu_classes(), *gpu_manifests(world)]) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        ended = dra("explain", "pod", "high")

    assert text in json.loads(ended.out)["job"]["preemption"]


@pytest.mark.parametrize("duration", ["10 minutes", "-1s", "25h"])
def test_a_bad_duration_is_refused(duration: str) -> None:
    ended = dra("simulate", "-", f"--for={duration}")

    assert (ended.code, "expected a duration" in ended.err) == (2, True)

"""The guides on running jobs: their sentences about the examples hold. test_examples.py runs their commands."""

import json
import re
import signal
import sys
from types import SimpleNamespace

import pytest
import yaml

from dra_builders.shorthand import Json, merged
from dra_cases.command import dra, findings
from dra_cases.played_services import cluster as full_cluster
from dra_cases.played_services import deployment
from dra_docs import blocks, saved_files, text_of
from dra_scheduling.model.eviction_causes import MEANINGS, WITHIN_QUOTA

NAMES = ("first-job", "devices", "fractions", "workloads", "gangs", "serving", "waiting", "preemption")
FIRST_JOB, DEVICES, _, WORKLOADS, GANGS, SERVING, WAITING, EVICTION = (f"docs/use/{one}.md" for one in NAMES)
NOON = ("--now", "2026-05-04T12:00:00Z")


def example(name: str) -> list[Json]:
    return list(yaml.safe_load_all(text_of(f"docs/examples/{name}.yaml")))


def saved(page: str, name: str) -> list[Json]:
    return list(yaml.safe_load_all(saved_files(page)[name]))


def snippet(page: str, word: str) -> Json:
    """The page's only part of a manifest that has this word."""
    (found,) = (block for block in blocks(page, "yaml") if word in block and "apiVersion" not in block)
    return yaml.safe_load(found)


def run(objects: list[Json], *words: str) -> Json:
    ended = dra(*words, "-f", "-", text=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    assert ended.code == 0, ended.err
    return json.loads(ended.out)


def nodes(objects: list[Json], *flags: str) -> dict[str, str]:
    requests = run(objects, "simulate", *flags)["bindRequests"]
    return {one["spec"]["podName"]: one["spec"]["selectedNode"] for one in requests}


def evicted(objects: list[Json]) -> list[tuple[str, str]]:
    found = run(objects, "simulate", "--evict", *NOON)["evictions"]
    return [(one["pod"].removeprefix("default/"), one["reason"]) for one in found]


def changed(objects: list[Json], **patches: Json) -> list[Json]:
    return [merged(one, patches.get(one["metadata"]["name"].replace("-", "_"), {})) for one in objects]


def test_the_first_job_and_the_sweep_pass_the_check() -> None:
    (sweep,) = (block for block in blocks(WORKLOADS, "yaml") if "Indexed" in block)

    assert (findings(saved_files(FIRST_JOB)["job.yaml"]), findings(sweep)) == ([], [])


@pytest.mark.parametrize(("seconds", "started"), [(230, []), (250, ["demo"])])
def test_a_victim_gets_the_time_that_it_asks_for(seconds: int, started: list[str]) -> None:
    grace = snippet(FIRST_JOB, "terminationGracePeriodSeconds")["spec"]["template"]
    cluster = changed(example("first-job-cluster"), pretrain=grace)

    assert list(nodes([*cluster, *saved(EVICTION, "urgent.yaml")], "--for", f"{seconds}s")) == started


def test_the_training_loop_saves_the_step_in_which_the_signal_comes_and_does_not_complete() -> None:
    (loop,) = blocks(FIRST_JOB, "python")
    steps: list[int] = []
    names = {"STEPS": 9, "load_checkpoint": lambda: 3, "save_checkpoint": steps.append}
    names["train_one_step"] = lambda: signal.raise_signal(signal.SIGTERM)
    before = signal.getsignal(signal.SIGTERM)

    try:
        with pytest.raises(SystemExit, match="1"):
            exec(loop, names)  # noqa: S102 - the manual's own example
    finally:
        signal.signal(signal.SIGTERM, before)

    assert steps == [4]


@pytest.mark.parametrize(
    ("pods", "variable", "value"),
    [(4, "GPU_PORTION", "0.25"), (10, "GPU_PORTION", "0.1"), (2, "GPU_MEMORY", "71885"), (4, "GPU_MEMORY", "35942")],
)
def test_programs_that_keep_to_their_fractions_fit_into_a_full_card(pods, variable, value, monkeypatch) -> None:
    # In MiB, as published for an H200, whose slice says 143,771.
    offered, context, limits = 143_165, 612, []
    card = SimpleNamespace(total_memory=offered * 2**20)
    cuda = SimpleNamespace(get_device_properties=lambda _: card, set_per_process_memory_fraction=limits.append)
    monkeypatch.setitem(sys.modules, "torch", SimpleNamespace(cuda=cuda))
    monkeypatch.setenv(variable, value)

    exec(*blocks("docs/use/fractions.md", "python"), {})  # noqa: S102 - the manual's own example

    assert 0.95 * offered < pods * (limits[0] * offered + context) <= offered


@pytest.mark.parametrize("word", ["activeDeadlineSeconds", "expected-run-time"])
def test_either_way_to_declare_a_run_time_gives_the_next_job_its_start(word: str) -> None:
    node, queue, _ = example("first-job-cluster")
    (job,) = saved(FIRST_JOB, "job.yaml")
    del job["metadata"]["annotations"]
    job["spec"]["template"]["spec"]["containers"][0]["resources"]["limits"]["nvidia.com/gpu"] = 4
    first = merged(merged(job, snippet(WAITING, word)), {"metadata": {"name": "first"}})

    line = run([node, queue, first, job], "explain", "job", "train", *NOON)["line"]

    assert line["expectedStart"] == "2026-05-04T13:30:00Z"


def test_the_selector_for_memory_takes_only_the_large_gpu() -> None:
    template, pod = saved(DEVICES, "h100.yaml")
    template["spec"]["spec"]["devices"]["requests"][0]["exactly"] |= snippet(DEVICES, "compareTo")

    assert nodes([*example("nvidia-cluster"), template, pod, merged(pod, {"metadata": {"name": "next"}})]) == {
        "h100": "n2"
    }


def test_the_shell_takes_the_model_that_the_node_selector_names() -> None:
    nodes_only = [one for one in example("models/cluster") if one["kind"] == "Node"]
    (shell,) = saved(FIRST_JOB, "shell.yaml")
    choosy = [merged(shell, {"spec": snippet(DEVICES, "nodeSelector")})]

    assert [nodes([*nodes_only, *choosy]), nodes([nodes_only[1], *choosy])] == [{"shell": "big"}, {}]


@pytest.mark.parametrize(("count", "used"), [(3, 0), (5, 4)])
def test_the_pytorch_job_gets_four_nodes_or_none(count: int, used: int) -> None:
    node = example("reclaim-cluster")[0]
    cluster = [merged(node, {"metadata": {"name": f"n{one}"}}) for one in range(count)]

    assert len(set(nodes([*cluster, *saved(GANGS, "pytorch.yaml")]).values())) == used


def test_a_protected_job_is_not_preempted() -> None:
    cluster = changed(example("first-job-cluster"), pretrain={"metadata": snippet(EVICTION, "non-preemptible")})

    assert evicted([*cluster, *saved(EVICTION, "urgent.yaml")]) == []


def test_a_priority_label_on_a_workload_lets_it_preempt() -> None:
    (command,) = blocks(WORKLOADS, "sh")
    labels = {"kai.scheduler/queue": "speech"} | dict([command.split()[-1].split("=")])
    urgent, _ = saved(EVICTION, "urgent.yaml")
    llm = changed(saved(WORKLOADS, "llm.yaml"), llm={"metadata": {"labels": labels}})

    assert evicted([*example("first-job-cluster"), urgent, *llm]) == [("pretrain", "Preempt")]


def test_a_recent_checkpoint_makes_the_oldest_pod_the_victim() -> None:
    (command,) = blocks(EVICTION, "sh")
    checkpoint = {"metadata": {"annotations": dict([command.split()[-1].split("=")])}}
    node, _, *pods = example("reclaim-cluster")
    lone = [merged(one, {"metadata": {"ownerReferences": None}}) for one in pods[:2]]
    running = [merged(node, {"status": {"allocatable": {"nvidia.com/gpu": "4"}}}), *lone]
    urgent = saved(EVICTION, "urgent.yaml")

    victims = [evicted([*one, *urgent])[0][0] for one in (running, changed(running, detect_0=checkpoint))]

    assert victims == ["detect-1", "detect-0"]


def test_the_annotation_keeps_a_pod_from_being_moved() -> None:
    cluster = [one for one in example("evictions-cluster") if one["metadata"]["name"] != "sweep-1"]
    cluster = changed(cluster, research={"spec": {"resources": {"gpu": {"quota": 2}}}})
    cluster = changed(cluster, sweep_0={"metadata": {"labels": {"dra-scheduler.dev/serves": "false"}}})
    kept = changed(cluster, sweep_0=snippet(EVICTION, "do-not-disrupt"))

    assert (evicted(cluster), evicted(kept)) == ([("sweep-0", "Consolidate")], [])


def test_an_elastic_gang_uses_all_free_gpus() -> None:
    elastic = {"metadata": {"annotations": {"kai.scheduler/batch-min-member": "4"}}}

    assert len(nodes([*example("racks-cluster"), *changed(saved(GANGS, "gang.yaml"), train=elastic)])) == 7


def test_a_gang_that_only_prefers_a_rack_starts_in_two() -> None:
    larger = saved_files(GANGS)["rack.yaml"].replace(": 4", ": 5")
    texts = (larger, larger.replace("required", "preferred"))

    assert [len(nodes([*example("racks-cluster"), *yaml.safe_load_all(one)])) for one in texts] == [0, 5]


@pytest.mark.parametrize(
    ("label", "has_class", "replicas", "is_safe"),
    [
        ("semi-preemptible", True, 4, True),
        ("non-preemptible", False, 2, True),
        ("preemptible", False, 4, False),
        (None, False, 4, True),
        (None, True, 2, True),
    ],
)
def test_a_service_is_protected_and_borrows_as_the_table_says(
    label: str | None, replicas: int, *, has_class: bool, is_safe: bool
) -> None:
    cluster = [one for one in example("serving/cluster") if has_class or one["kind"] != "PriorityClass"]
    chat, *running = example("serving/chat")
    chat["metadata"]["labels"] = {"kai.scheduler/queue": "apps"} | (
        {"kai.scheduler/preemptibility": label} if label else {}
    )
    urgent = changed(saved(EVICTION, "urgent.yaml"), demo={"metadata": {"labels": {"kai.scheduler/queue": "apps"}}})
    small = changed(cluster, n1={"status": {"allocatable": {"nvidia.com/gpu": "2"}}})

    assert len(nodes([*cluster, chat])) == replicas
    assert (evicted([*small, chat, *running[:3], *urgent]) == []) == is_safe


def test_replicas_share_a_node_of_an_empty_cluster_unless_their_spread_is_required() -> None:
    chat = merged(example("serving/chat")[0], {"spec": {"replicas": 2}})
    spread = merged(chat, {"spec": {"template": {"spec": snippet(SERVING, "topologySpreadConstraints")}}})
    racks = example("racks-cluster")
    hosts = [
        merged(one, {"metadata": {"labels": {"kubernetes.io/hostname": one["metadata"]["name"]}}}) for one in racks
    ]

    assert [len(set(nodes([*hosts, one]).values())) for one in (chat, spread)] == [1, 2]


def test_the_strategy_of_the_page_lets_a_rollout_go_on_in_a_full_cluster() -> None:
    steps = snippet(SERVING, "maxUnavailable")["spec"]["strategy"]["rollingUpdate"]
    stuck, mended = ([*full_cluster(2), *deployment("RR", "P", steps=one)] for one in ({"maxUnavailable": 0}, steps))
    (message,) = blocks(SERVING, "text")

    assert message.strip() in run(stuck, "simulate", "--evict")["pending"][0]["message"]
    assert "chat-v2-0" in nodes(mended, "--evict")


def test_a_claim_that_requires_one_pcie_root_waits_for_devices_that_name_it() -> None:
    template, pod = saved(DEVICES, "h100.yaml")
    close = merged(template, {"spec": {"spec": {"devices": snippet(DEVICES, "matchAttribute")}}})
    plain = text_of("docs/examples/nvidia-cluster.yaml")
    rooted = plain.replace("attributes: {", "attributes: {resource.kubernetes.io/pcieRoot: {string: pci0}, ")

    assert [len(nodes([*yaml.safe_load_all(one), close, pod])) for one in (plain, rooted)] == [0, 1]


def test_the_page_on_eviction_lists_the_causes_within_quota_as_the_code_does() -> None:
    section = text_of(EVICTION).partition("## Know what can evict a job within its quota")[2].partition("\n## ")[0]

    assert re.findall(r"^\| `(\w+)` \| (.+?) \|", section, re.MULTILINE) == [
        (one, MEANINGS[one]) for one in WITHIN_QUOTA
    ]

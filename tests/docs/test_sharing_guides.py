"""The guides on sharing a cluster: their sentences about the examples hold. test_examples.py runs their commands."""

import json
import re
from collections import Counter

import pytest
import yaml

from dra_cases.command import dra, findings
from dra_docs import blocks, saved_files, text_of

QUEUES, RECIPES = "docs/use/queues.md", "docs/operate/recipes.md"
MODELS, IDLE, FAILURES = (f"docs/use/{name}.md" for name in ("models", "idle-gpus", "failures"))
GUIDES = (QUEUES, RECIPES, MODELS, IDLE, FAILURES, "docs/reference/queue-rules.md")
BORROWED, HUNGRY, FLOODED = (text_of(f"docs/examples/{name}-cluster.yaml") for name in ("reclaim", "queues", "flood"))
TEAMS, JOB, WEIGHTS = (saved_files(QUEUES)[name] for name in ("queues.yaml", "job.yaml", "weights.yaml"))


def simulate(*texts: str) -> dict:
    ended = dra("simulate", "-", "--evict", text="---\n".join(texts))
    assert ended.code == 0, ended.err
    return json.loads(ended.out)


def started(*texts: str) -> Counter:
    """How many pods of each workload start."""
    return Counter(one["spec"]["podName"].split("-")[0] for one in simulate(*texts)["bindRequests"])


def merged(old, patch):
    if not (isinstance(old, dict) and isinstance(patch, dict)):
        return patch
    return {key: value for key in old | patch if (value := merged(old.get(key), (old | patch)[key])) is not None}


def patched(text: str, commands: str) -> str:
    """The Queues after each `kubectl patch` of these commands."""
    queues = {one["metadata"]["name"]: one for one in yaml.safe_load_all(text)}
    for name, patch in re.findall(r"^kubectl patch queues\S+ (\S+) --type merge -p '(.*)'$", commands, re.MULTILINE):
        queues[name] = merged(queues[name], json.loads(patch))
    return yaml.safe_dump_all(queues.values())


def shell_blocks(page: str, word: str) -> list[str]:
    return [block for block in blocks(page, "sh") if word in block]


@pytest.mark.parametrize("page", GUIDES)
def test_every_file_that_a_page_has_saved_is_used_by_a_command(page: str) -> None:
    assert saved_files(page).keys() <= set("".join(blocks(page, "console")).split())


@pytest.mark.parametrize("name", ["queues.yaml", "weights.yaml", "department.yaml"])
def test_the_queues_of_the_guide_get_no_warning(name: str) -> None:
    assert [one for one in findings(HUNGRY, saved_files(QUEUES)[name]) if " Queue" in one] == []


def test_a_queue_without_a_weight_is_warned_about_and_gets_only_its_quota() -> None:
    without = WEIGHTS.replace(", overQuotaWeight: 1", "")

    assert started(HUNGRY, without) == {"speech": 2, "vision": 6}
    assert [one for one in findings(HUNGRY, without) if "warning Queue speech" in one]


@pytest.mark.parametrize(
    ("gpu", "pods"), [("{quota: 2, limit: 3}", 3), ("{quota: 0, limit: -1}", 8), ("{quota: 0}", 0)]
)
def test_a_lone_team_borrows_up_to_its_limit(gpu: str, pods: int) -> None:
    speech = TEAMS.partition("---")[0].replace("{quota: 4}", gpu)

    assert started(HUNGRY, speech)["speech"] == pods


@pytest.mark.parametrize(
    ("requests", "pods"), [("cpu: 64, memory: 512G", 1), ("cpu: 65", 0), ("memory: 513G", 0)], ids=str
)
def test_the_limits_of_cpus_and_memory_are_those_that_the_guide_says(requests: str, pods: int) -> None:
    (limits,) = (yaml.safe_load(one) for one in blocks(QUEUES, "yaml") if "cpu:" in one)
    queue = merged(next(yaml.safe_load_all(TEAMS)), {"spec": limits})
    node = merged(next(yaml.safe_load_all(BORROWED)), {"status": {"allocatable": {"cpu": "99", "memory": "1T"}}})
    job = JOB.replace("{limits:", f"{{requests: {{{requests}}}, limits:")

    assert started(yaml.safe_dump_all([node, queue]), job)["asr"] == pods


@pytest.mark.parametrize(("spec", "pods"), [("{}", 8), ("{resources: {cpu: {quota: 8000}}}", 0)])
def test_a_queue_that_leaves_out_gpus_borrows_only_if_it_lists_no_resources(spec: str, pods: int) -> None:
    speech = f"{TEAMS.partition('spec:')[0]}spec: {spec}\n"

    assert started(HUNGRY, speech)["speech"] == pods


def test_a_protected_job_does_not_borrow() -> None:
    labels = blocks(QUEUES, "yaml")[-1]
    idle, large = BORROWED.partition("---")[0], JOB.replace("gpu: 2", "gpu: 6")
    protected = large.replace("labels: {kai.scheduler/queue: speech}\n", labels)

    assert [started(idle, TEAMS, job)["asr"] for job in (large, protected)] == [1, 0]


def test_a_changed_quota_evicts_only_for_a_job_that_needs_it() -> None:
    changed = patched(TEAMS, shell_blocks(RECIPES, '"quota"')[0])
    large = JOB.replace("gpu: 2", "gpu: 6")

    evicted = [len(simulate(BORROWED, *texts).get("evictions", ())) for texts in ([changed], [changed, large])]

    assert evicted == [0, 3]


@pytest.mark.parametrize("word", ['"quota"', "fairSharing", "stopPolicy", "maxRunTime"])
def test_a_recipe_makes_valid_queues_and_is_undone(word: str) -> None:
    do, undo = shell_blocks(RECIPES, word)

    assert dra("check", "-", "--validate", "strict", text=patched(TEAMS, do)).code == 0
    assert started(HUNGRY, patched(TEAMS, do + undo)) == {"speech": 4, "vision": 4}


def test_a_paused_team_waits_with_the_message_of_the_recipe() -> None:
    result = simulate(HUNGRY, patched(TEAMS, shell_blocks(RECIPES, "stopPolicy")[0]))

    (message,) = re.findall(r"Waiting jobs say `(.*?)`", text_of(RECIPES))
    assert [message in one["message"] for one in result["pending"]] == [True] * 8


def test_users_who_take_turns_get_equal_parts() -> None:
    vision, _, _, *namespaces = saved_files(RECIPES)["users.yaml"].split("---\n")
    in_vision = [re.sub(r"queue: [\w-]+", "queue: vision", one) for one in namespaces]
    fair = patched(vision, shell_blocks(RECIPES, "fairSharing")[0])

    assert started(FLOODED, vision, *in_vision)["tune"] < 4
    assert started(FLOODED, fair, *in_vision) == {"sweep": 4, "tune": 4}


def test_a_second_pod_of_the_interns_waits_beside_a_free_h100() -> None:
    queue, pod = saved_files(MODELS)["interns.yaml"].split("---\n")

    result = simulate(text_of("docs/examples/nvidia-cluster.yaml"), queue, pod, pod.replace("experiment", "second"))

    assert ["any-h100 limit" in one["message"] for one in result["pending"]] == [True]


def test_an_idle_notebook_is_evicted_only_with_the_limit_and_for_a_waiting_job() -> None:
    cluster, queue = text_of("docs/examples/idle-cluster.yaml"), saved_files(IDLE)["research.yaml"]
    unlimited = queue.replace("  maxIdleTime: 2h\n", "")
    limited = patched(unlimited, shell_blocks(IDLE, "maxIdleTime")[0])

    def evicted(*texts: str) -> int:
        ended = dra("simulate", "-", "--evict", "--now", "2026-05-04T12:00:00Z", text="---\n".join(texts))
        return len(json.loads(ended.out).get("evictions", ()))

    nobody_waits = cluster.rpartition("---\n")[0]
    assert [evicted(cluster, limited), evicted(cluster, unlimited), evicted(nobody_waits, limited)] == [1, 0, 0]


def test_a_gang_with_the_grace_period_of_the_page_is_never_evicted_as_stale() -> None:
    *_, spec = blocks(FAILURES, "yaml")
    documents = text_of("docs/examples/failures-cluster.yaml").split("---\n")
    lone = "---\n".join(one for one in documents if "train-1" not in one or one.startswith("#"))

    def evicted(text: str) -> int:
        return len(json.loads(dra("simulate", "-", "--evict", "--for", "10m", text=text).out).get("evictions", ()))

    assert [evicted(lone), evicted(lone.replace("spec: {minMember: 2}\n", spec.replace("8", "2")))] == [1, 0]

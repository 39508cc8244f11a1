"""The commands and manifests in the pages work. Examples that state an outcome have tests beside their feature."""

import json
import re
import shlex
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from dra_cases.command import dra
from dra_cli.arguments import parser
from dra_docs import MANUAL, PAGES, ROOT, blocks, saved_files, text_of

pytestmark = pytest.mark.slow


def commands(page: str) -> Iterator[list[str]]:
    """The arguments of each call of `dra` in the page's shell blocks, also within a pipeline."""
    for block in blocks(page, "sh"):
        for line in block.replace("\\\n", " ").splitlines():
            for call in re.findall(r"(?:^|\| )dra ([^|>#]*)", line):
                yield shlex.split(call.replace("$REGISTRY", "registry.example.com"))


def needs_only_the_checkout(words: list[str]) -> bool:
    paths = [word for word in words[1:] if word == "-" or "/" in word or word.endswith((".yaml", ".json", ".jsonl"))]
    has_files = bool(paths) and all((ROOT / path).exists() for path in paths)
    # `dra ui` does not end; tests/cli/ui starts it.
    return words[0] != "ui" and (has_files or "--example" in words or words[0] == "install")


COMMANDS = sorted({tuple(words) for page in PAGES for words in commands(page)})
SESSIONS = [
    (page, shlex.split(command), shown)
    for page in PAGES
    for block in blocks(page, "console")
    for command, shown in re.findall(r"^\$ dra (.*)\n((?:(?!\$ ).*\n)*)", block, re.MULTILINE)
]


@pytest.fixture(autouse=True)
def _in_the_checkout(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(ROOT)


def test_every_command_has_valid_arguments() -> None:
    parse = parser("dra").parse_known_args

    assert [words for words in COMMANDS if parse(words)[1]] == []


@pytest.mark.parametrize("words", [one for one in COMMANDS if needs_only_the_checkout(list(one))], ids=" ".join)
def test_a_command_that_needs_no_cluster_succeeds(words: tuple[str, ...]) -> None:
    offline = ["--offline", *(f"--replace={one}" for one in ("kai", "karpenter") if one not in words)]
    ended = dra(*words, *offline * (words[0] == "install" and "--offline" not in words))

    assert ended.code == 0, ended.err
    assert ended.out


@pytest.mark.parametrize(("page", "words", "shown"), SESSIONS, ids=[" ".join(words) for _, words, _ in SESSIONS])
def test_a_command_prints_the_lines_that_its_page_shows(
    page: str, words: list[str], shown: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name, text in saved_files(page).items():
        (tmp_path / name).write_text(text)
    for name in ("docs", "manifests"):
        (tmp_path / name).symlink_to(ROOT / name)
    monkeypatch.chdir(tmp_path)

    ended = dra(*words, *(() if "-o" in words or words[0] == "import" else ("-o", "table")))

    assert ended.code == 0, ended.err
    assert [line for line in shown.splitlines() if line not in (*ended.out.splitlines(), "", "...", "…")] == []
    assert not (ended.err and saved_files(page).keys() & set(words))


@pytest.mark.parametrize("page", [page for page in MANUAL if blocks(page, "yaml")])
def test_the_manifests_of_a_page_are_read_without_an_error(page: str) -> None:
    for block in blocks(page, "yaml"):
        if all("apiVersion" in document for document in yaml.safe_load_all(block)):
            ended = dra("simulate", "-", text=block)
            assert ended.code == 0, ended.err


def excerpt(value, sample):
    """The keys and first items of the value that the sample has."""
    if isinstance(sample, dict):
        return {key: excerpt(value[key], one) for key, one in sample.items()}
    return list(map(excerpt, value, sample, strict=False)) if sample and isinstance(sample, list) else value


@pytest.mark.parametrize("name", ["simulate", "explain"])
def test_a_sample_of_json_is_a_part_of_what_its_command_prints(name: str) -> None:
    ((command, shown),) = re.findall(rf"dra ({name} .*)\n```\n\n```json\n([^`]*)", text_of("docs/reference/cli.md"))
    sample = json.loads(shown)

    assert excerpt(json.loads(dra(*shlex.split(command)).out), sample) == sample


def test_the_manifests_of_the_pages_about_devices_are_those_that_their_commands_run() -> None:
    first_day = [one for one in blocks("docs/use/devices.md", "yaml") if "apiVersion" in one][:3]

    assert text_of("docs/examples/nvidia-pods.yaml") == "---\n".join(first_day)


def test_the_walk_with_two_models_shows_its_queues_and_the_wait_of_its_last_pod() -> None:
    page = "docs/use/models.md"
    (waiting,) = json.loads(dra("simulate", "docs/examples/models", "--evict").out)["pending"]

    assert blocks(page, "yaml")[0] == text_of("docs/examples/models/queues.yaml")
    assert re.findall(r"waits with\n`(.*)`", text_of(page))[0] in waiting["message"]


@pytest.mark.parametrize("words", [("check", "-"), ("queues", "-f", "-")], ids=["check", "queues"])
def test_a_typo_in_a_model_of_that_walk_is_pointed_out(words: tuple[str, ...]) -> None:
    cluster, queues = (text_of(f"docs/examples/models/{name}.yaml") for name in ("cluster", "queues"))
    right, wrong = (dra(*words, text=f"{cluster}---\n{queues.replace('-L4', name)}").out for name in ("-L4", "-l4"))

    assert ["no ready node has a device of l4" in one for one in (right, wrong)] == [False, True]


def test_the_walk_with_a_service_depends_on_the_label_that_it_shows() -> None:
    labels, *_ = blocks("docs/use/serving.md", "yaml")
    text = "---\n".join(text_of(f"docs/examples/serving/{name}.yaml") for name in ("cluster", "chat", "job"))
    without = text.replace(labels, "labels: {kai.scheduler/queue: apps}\n")

    results = [json.loads(dra("simulate", "-", "--evict", text=one).out) for one in (text, without)]

    assert [len(one["bindRequests"]) for one in results] == [2, 0]


def test_the_patch_of_the_page_about_devices_ends_the_wait_that_it_names() -> None:
    page = "docs/use/devices.md"
    pod, *_ = blocks(page, "yaml")
    (command,) = blocks(page, "sh")
    gpus, *others = yaml.safe_load_all(text_of("docs/examples/nvidia-cluster.yaml"))

    def pending() -> list[str]:
        text = yaml.safe_dump_all([gpus, *others, yaml.safe_load(pod)])
        return [one["message"] for one in json.loads(dra("simulate", "-", text=text).out)["pending"]]

    del gpus["spec"]["extendedResourceName"]
    (message,) = pending()
    gpus["spec"] |= json.loads(shlex.split(command)[-1])["spec"]

    assert f"`{message.rpartition(': ')[2]}`" in text_of(page)
    assert pending() == []


def test_the_gang_of_the_page_about_nvlink_is_never_spread_over_two_cliques() -> None:
    *_, example = blocks("docs/use/devices.md", "yaml")
    assert example == (ROOT / "docs/examples/nvlink-job.yaml").read_text()
    # Three nodes are empty, but no clique has more than two.
    larger = re.sub(r"(minMember|parallelism): 2", r"\1: 3", example)

    result = json.loads(dra("simulate", "docs/examples/nvlink-cluster.yaml", "-", text=larger).out)

    assert [one["spec"]["podName"] for one in result["bindRequests"]] == ["notebook"]
    assert "nvidia.com/gpu.clique" in result["pending"][0]["message"]


def test_the_pod_of_the_tutorial_waits_with_the_message_on_the_page() -> None:
    samples = (f"manifests/samples/{name}" for name in ("simulation", "device-class.yaml", "never-fits.yaml"))

    (pending,) = json.loads(dra("simulate", *samples).out)["pending"]

    assert f"```text\n{pending['message']}\n```" in text_of("docs/start/tutorial.md")


@pytest.mark.parametrize(("limit", "bound"), [(2, 0), (3, 3)])
def test_the_gang_of_the_tutorial_starts_whole_within_its_limit(limit: int, bound: int) -> None:
    (example,) = blocks("docs/start/tutorial.md", "yaml")
    samples = ("manifests/samples/simulation", "manifests/samples/device-class.yaml")

    ended = dra("simulate", *samples, "-", text=example.replace("limit: 2", f"limit: {limit}"))

    assert len(json.loads(ended.out)["bindRequests"]) == bound

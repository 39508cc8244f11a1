"""Past a limit the input is refused, with little memory, and the manual states each limit."""

import gzip
import json
import re
import resource
import subprocess
import sys
from pathlib import Path

import pytest

from dra_cases.command import as_list, dra
from dra_cli.emulation import manifest_reader
from dra_cli.manifests import input_limits
from dra_cli.manifests.documents import BrokenTextError, documents
from dra_cli.manifests.input_limits import MOST_BYTES, MOST_DEPTH, MOST_PODS, MOST_UNPACKED_BYTES

PAGE = Path(__file__).parents[3] / "docs" / "reference" / "input-files.md"
MEMORY = 400 * 2**20
TEMPLATE = {"spec": {"schedulerName": "dra-scheduler", "containers": [{"name": "c"}]}}


@pytest.mark.parametrize("command", ["simulate", "check"])
def test_an_unreadable_file_is_refused_before_the_scheduler_is_imported(command: str) -> None:
    words = [sys.executable, "-X", "importtime", "-m", "dra_cli", command, "-"]
    ended = subprocess.run(words, input="[" * 2 * MOST_DEPTH, capture_output=True, text=True, check=False)

    assert ended.returncode == 2
    assert "dra_cli.manifests.load" in ended.stderr
    assert "dra_scheduling.cluster" not in ended.stderr


def workload(api: str, name: str, **spec: object) -> dict[str, object]:
    version, kind = api.split()
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}


def job(name: str, pods: int) -> dict[str, object]:
    return workload("batch/v1 Job", name, parallelism=pods, template=TEMPLATE)


def spark(name: str, executors: int) -> dict[str, object]:
    return workload("sparkoperator.k8s.io/v1beta2 SparkApplication", name, executor={"instances": executors})


def test_the_manual_has_one_row_for_each_limit() -> None:
    rows = re.findall(r"^\| .* \| ([\d,]+)( MiB)? \| `(MOST_\w+)` \|$", PAGE.read_text(), re.MULTILINE)
    stated = {name: int(number.replace(",", "")) * (2**20 if unit else 1) for number, unit, name in rows}
    assert stated == {name: value for name, value in vars(input_limits).items() if name.isupper()}


@pytest.mark.parametrize("start", ["", "---\n"], ids=["JSON", "YAML"])
def test_nesting_ends_at_the_same_level_in_both_languages(start: str) -> None:
    deepest = "[" * MOST_DEPTH + "]" * MOST_DEPTH
    assert list(documents(start + deepest)) == [json.loads(deepest)]
    with pytest.raises(BrokenTextError, match=f"at most {MOST_DEPTH} levels"):
        list(documents(f"{start}[{deepest}]"))


def test_aliases_count_towards_nesting_and_across_documents() -> None:
    chain = "a0: &a0 []\n" + "".join(f"a{level + 1}: &a{level + 1} [*a{level}]\n" for level in range(MOST_DEPTH))
    with pytest.raises(BrokenTextError, match="levels"):
        list(documents(chain))
    large = f"---\na: &a [{'x, ' * 1000}]\nb: [{'*a, ' * 600}]\n"
    assert len(list(documents(large))) == 1
    with pytest.raises(BrokenTextError, match="aliases are expanded"):
        list(documents(large * 2))


@pytest.mark.parametrize(("pods", "code"), [(3, 0), (4, 2)])
def test_the_pods_of_all_kinds_of_workloads_count_together(monkeypatch, pods: int, code: int) -> None:
    monkeypatch.setattr(manifest_reader, "MOST_PODS", 7)
    nodes = [workload("v1 Node", name) for name in "ab"]
    objects = [*nodes, workload("apps/v1 DaemonSet", "d", template=TEMPLATE), spark("s", 2), job("j", pods)]
    ended = dra("simulate", "-", text=as_list(objects))
    assert ended.code == code
    assert ("Job default/j: $.spec: expected at most 7 pods of all workloads, got 8, 4 of them" in ended.err) == bool(
        code
    )


def test_huge_inputs_are_refused_under_a_memory_cap(tmp_path: Path) -> None:
    replicated = [{"name": "w", "replicas": MOST_PODS, "template": job("j", MOST_PODS)}]
    step = {"template": "pod", "withSequence": {"count": "5000000"}}
    templates = [{"name": "all", "steps": [[step]]}, {"name": "pod", "container": {"image": "i"}}]
    objects = [
        *(one(f"w{number}", MOST_PODS) for number in range(50) for one in (job, spark)),
        workload("jobset.x-k8s.io/v1alpha2 JobSet", "set", replicatedJobs=replicated),
        workload("argoproj.io/v1alpha1 Workflow", "flow", entrypoint="all", templates=templates),
    ]
    (tmp_path / "pods.json").write_text(as_list(objects))
    (tmp_path / "packed.gz").write_bytes(gzip.compress(b" " * 2**20) * (4 * MOST_UNPACKED_BYTES // 2**20))
    with (tmp_path / "sparse.yaml").open("wb") as stream:
        stream.truncate(MOST_BYTES + 1)
    ended = subprocess.run(
        [sys.executable, "-m", "dra_cli", "simulate", "packed.gz", "pods.json", "sparse.yaml"],
        cwd=tmp_path,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (MEMORY, MEMORY)),
        capture_output=True,
        text=True,
        check=False,
    )
    assert ended.stderr.splitlines() == [
        "packed.gz: expected at most 128 MiB once unpacked",
        (
            "pods.json: JobSet default/set: $.spec: expected at most 100000 pods of all workloads, "
            "got 10015000000, 10000000000 of them here"
        ),
        "sparse.yaml: expected at most 1024 MiB",
    ]
    assert ended.returncode == 2

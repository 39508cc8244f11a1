"""The pages under docs/operate quote real messages, and their examples for shards do what they say."""

import json
import re

import yaml

from dra_cases.command import as_list, dra
from dra_checkout import project_files
from dra_docs import ROOT, blocks, text_of
from dra_operator.settings import Settings

SCALING = "docs/operate/scaling.md"


def test_every_message_in_the_tables_of_troubleshooting_is_in_the_code() -> None:
    folders = ("scheduling/dra_scheduling", "scheduling/dra_reports", "binder", "operator")
    code = "".join(path.read_text() for folder in folders for path in project_files(ROOT / folder, "*.py"))
    cells = re.findall(r"^\| (`[^|]*)\|", text_of("docs/operate/troubleshooting.md"), re.MULTILINE)
    parts = {part.strip() for span in re.findall(r"`([^`]+)`", "".join(cells)) for part in span.split("…")}
    unescaped = code.replace("\\'", "'")

    assert len(parts) > 5
    assert {part for part in parts if part not in unescaped} == set()


def test_the_shards_by_hand_have_every_role_and_a_port_each() -> None:
    (block,) = (one for one in blocks(SCALING, "sh") if "dra-operator" in one)

    found = [Settings.from_environment(dict(re.findall(r"(\w+)=(\S+)", line))) for line in block.splitlines()]

    assert [one.shard for one in found if "scheduler" in one.roles] == ["default", "east"]
    assert {role for one in found for role in one.roles} == Settings.from_environment({}).roles
    assert len({one.http_address for one in found}) == len(found)


def test_the_job_of_the_page_about_scaling_runs_in_its_shard() -> None:
    (job,) = (one for one in blocks(SCALING, "yaml") if "kind: Job" in one)
    nodes = as_list(
        {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": {"name": name, "labels": labels},
            "status": {"allocatable": {"cpu": "4", "memory": "8Gi", "pods": "10"}},
        }
        for name, labels in (("a-plain", {}), ("gpu-1", {"kai.scheduler/node-pool": "east"}))
    )

    def placed(shard: str) -> list[str]:
        dump = dra("dump", "--shard", shard, "-f", "-", text=f"{nodes}\n---\n{job}").out
        return [one["spec"]["selectedNode"] for one in json.loads(dra("simulate", "-", text=dump).out)["bindRequests"]]

    assert (placed("east"), placed("default")) == (["gpu-1"], [])


def test_the_job_of_the_page_about_kueue_is_the_one_that_its_example_has_admitted() -> None:
    shown = yaml.safe_load(blocks("docs/use/kueue.md", "yaml")[0])
    (job,) = (one for one in yaml.safe_load_all(text_of("docs/examples/kueue-cluster.yaml")) if one["kind"] == "Job")

    del job["metadata"]["uid"], job["spec"]["template"]["metadata"]

    assert shown == job


def test_the_job_of_the_page_about_migrating_starts_whole_in_its_imported_queue() -> None:
    (job,) = (one for one in blocks("docs/use/migrating.md", "yaml") if "kind: Job" in one)
    node, *_ = text_of("docs/examples/other-schedulers.yaml").split("---\n")
    queues = dra("import", "queues", "-f", str(ROOT / "docs/examples/kueue-queues.yaml")).out

    def bound(gpus: int) -> int:
        text = f"{node}{queues}---\n{job.replace('gpu: 2', f'gpu: {gpus}')}"
        return len(json.loads(dra("simulate", "-", text=text).out)["bindRequests"])

    assert (bound(2), bound(3)) == (3, 0)


def test_the_parts_of_node_pools_that_the_pages_show_are_valid() -> None:
    def part(page: str, key: str) -> dict:
        return next(yaml.safe_load(one) for one in blocks(f"docs/nodes/{page}.md", "yaml") if one.startswith(key))

    pool, instance_type = map(yaml.safe_load, blocks("docs/nodes/setup.md", "yaml"))
    pool["spec"] |= part("planning", "disruption:")
    pool["spec"]["template"]["spec"] |= part("karpenter", "startupTaints:")

    ended = dra("check", "-", "--validate", "strict", "-o", "table", text=yaml.safe_dump_all([pool, instance_type]))

    assert "0 errors, 0 warnings" in ended.out

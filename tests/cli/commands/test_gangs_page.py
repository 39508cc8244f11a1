"""The examples of `docs/use/gangs.md` do what the page says."""

import json
import re
from pathlib import Path

import yaml

from dra_builders.gpu_worlds import GPU_NAME, members
from dra_builders.shorthand import Json
from dra_builders.worlds import manifests
from dra_cases.command import dra

PAGE = (Path(__file__).parents[3] / "docs/use/gangs.md").read_text()
_, _, TRAINING, SERVING, OF_KUBERNETES = re.findall(r"```yaml\n(.*?)```", PAGE, re.DOTALL)
MESSAGE, _ = re.findall(r"```text\n(.*?)```", PAGE, re.DOTALL)


def cluster(gpus: list[int], *objects: Json) -> str:
    nodes = {
        f"r{number}": {
            "has": {GPU_NAME: count},
            "labels": {"example.com/block": "b1", "example.com/rack": f"r{number}"},
        }
        for number, count in enumerate(gpus, start=1)
    }
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": [*manifests({"nodes": nodes}), *objects]})


def simulate(gpus: list[int], *objects: Json) -> tuple[list[str], set[str]]:
    result = json.loads(dra("simulate", "-", text=cluster(gpus, *objects)).out)
    return [one["spec"]["selectedNode"] for one in result["bindRequests"]], {
        one["message"] for one in result["pending"]
    }


def test_the_job_goes_to_one_rack() -> None:
    assert simulate([3, 4], *yaml.safe_load_all(TRAINING)) == (["r2"] * 4, set())


def test_the_job_waits_with_the_message_on_the_page() -> None:
    busy = manifests({"pods": {"busy": {"asks": {GPU_NAME: 1}, "runs": {"r1": 2, "r2": 1}}}})

    table = dra("simulate", "-", "-o", "table", text=cluster([4, 4], *busy, *yaml.safe_load_all(TRAINING))).out

    assert f"default/training-0 (+3)   {' '.join(MESSAGE.split())}; " in table
    assert "0 of 4 pods placed" in table


def test_the_second_replica_does_not_start_in_part() -> None:
    sizes = {"router": "1x0", "replica-0": "2x1", "replica-1": "2x1"}
    pods = manifests(
        {"pods": {leaf: members({"are": size, "group": f"serving/{leaf}"}) for leaf, size in sizes.items()}}
    )

    nodes, (message,) = simulate([3, 1], next(yaml.safe_load_all(TRAINING)), yaml.safe_load(SERVING), *pods)

    assert len(nodes) == 3
    assert "for subgroup replica-1" in message


def test_the_group_of_kubernetes_starts_whole_or_not_at_all() -> None:
    placed = [len(simulate([gpus], *yaml.safe_load_all(OF_KUBERNETES))[0]) for gpus in (3, 4)]

    assert placed == [0, 4]

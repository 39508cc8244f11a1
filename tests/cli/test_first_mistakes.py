"""What `dra` answers to the mistakes in someone's first queues and gangs."""

import re
from pathlib import Path

import pytest

from dra_builders.gpu_worlds import gpu_classes, gpu_manifests
from dra_builders.shorthand import Json, merged
from dra_cases.case_files import load_yaml
from dra_cases.command import as_list, dra

FILE = Path(__file__).with_name("first_mistakes.yaml")
CASES: Json = load_yaml(FILE.read_text())
SOUND: Json = load_yaml("""
run: check
nodes: {a: {gpus: 2, labels: {rack: r1}}, b: {gpus: 2, labels: {rack: r2}}}
quotas: {team: {quota: 2}}
job:
  apiVersion: batch/v1
  kind: Job
  metadata: {name: j, labels: {kai.scheduler/queue: team}}
  spec:
    parallelism: 6
    template:
      spec:
        schedulerName: dra-scheduler
        containers: [{name: main, image: x, resources: {limits: {nvidia.com/gpu: 1}}}]
""")


def is_spare_class(manifest: Json) -> bool:
    return manifest["kind"] == "DeviceClass" and manifest["metadata"]["name"] in {"a", "b", "any"}


@pytest.mark.parametrize("name", CASES)
def test_the_answer_names_the_mistake(name: str) -> None:
    world = merged(SOUND, CASES[name])
    command, job, expected = world.pop("run"), world.pop("job"), world.pop("says")
    objects = [one for one in (*gpu_classes(), *gpu_manifests(world), job) if not is_spare_class(one)]

    ended = dra(*command.split(), "-", "-o", "table", text=as_list(objects))

    assert ended.code == 0, ended
    assert re.search(expected, ended.out + ended.err), ended.out


def test_a_file_in_place_of_a_name_is_answered_with_the_flag() -> None:
    assert dra("queues", str(FILE)).err.endswith(f"-f {FILE}\n")

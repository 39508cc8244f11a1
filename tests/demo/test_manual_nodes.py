"""The examples of the manual find their devices on the nodes of a kept demo."""

import json

import pytest
import yaml

from dra_cases.command import dra
from dra_demo import manual_nodes
from dra_docs import blocks, saved_files, text_of


def nodes_by_pod(*texts: str) -> dict[str, str]:
    text = "\n---\n".join((yaml.safe_dump_all(manual_nodes.cluster()), *texts))
    ended = dra("simulate", "-", text=text)
    assert ended.code == 0, ended.err
    return {one["spec"]["podName"]: one["spec"]["selectedNode"] for one in json.loads(ended.out)["bindRequests"]}


def test_the_pods_of_the_page_about_devices_get_their_models() -> None:
    found = nodes_by_pod(text_of("docs/examples/nvidia-pods.yaml"))

    assert found.keys() == {"any-gpu", "h100", "mig"}
    assert found["h100"] == found["mig"] == "h100-1"


@pytest.mark.parametrize(("example", "pods"), [(0, 6), (1, 4)], ids=["Job", "JobSet"])
def test_a_gang_of_the_page_about_workloads_starts_in_the_queues_of_the_two_teams(example: int, pods: int) -> None:
    queues, workload = blocks("docs/use/queues.md", "yaml")[0], blocks("docs/use/workloads.md", "yaml")[example]

    assert len(nodes_by_pod(queues, workload)) == pods


def test_the_two_teams_have_the_shares_of_the_page_about_queues_beside_idle_partitions() -> None:
    queues = saved_files("docs/use/queues.md")["weights.yaml"]
    jobs = (one for one in yaml.safe_load_all(text_of("docs/examples/queues-cluster.yaml")) if one["kind"] == "Job")

    ended = dra("queues", "-f", "-", text=f"{queues}---\n{yaml.safe_dump_all([*manual_nodes.cluster(), *jobs])}")

    shares = {one["name"]: one["fairShare"]["gpu"] for one in json.loads(ended.out)}
    assert (shares["speech"], shares["vision"]) == ("3", "5")


def test_the_sample_that_the_demo_suggests_leaves_its_classes_as_they_are() -> None:
    def specs(objects):
        return {one["metadata"]["name"]: one["spec"] for one in objects if one["kind"] == "DeviceClass"}

    before = specs(manual_nodes.cluster())
    applied = specs(yaml.safe_load_all(text_of("manifests/samples/new-node.yaml")))

    assert {name: applied[name] for name in applied if name in before} == {"gpu.nvidia.com": before["gpu.nvidia.com"]}

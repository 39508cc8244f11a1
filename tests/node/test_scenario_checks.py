"""The checks of real-node scenarios can fail, and the format is documented."""

import re
from dataclasses import replace

import msgspec
import pytest

from dra_builders import manifests, nvidia
from dra_controlplane.installation import ROOT
from dra_node.containers import Allocations, ContainerReport
from dra_node.scenario import SCENARIOS, Scenario, Steps, contains, read_scenarios

PAGE = (ROOT / "tests/e2e/README.md").read_text()
UUID = {"uuid": {"string": "GPU-a"}}
SLICE = {"spec": {"driver": nvidia.DRIVER, "pool": {"name": "n"}, "devices": [{"name": "gpu-0", "attributes": UUID}]}}


def allocations(driver: str = "gpu.example.com", **claims: str) -> Allocations:
    """Pods with the claim that each uses, all of which have gpu-0, and a pod of the device plugin."""
    pods = [manifests.pod(name, manifests.from_claim("gpu", claim)) for name, claim in claims.items()]
    pods.append(manifests.pod("plugin", limits={"example.com/gpu": 1}))
    for pod in pods:
        pod["metadata"]["uid"], pod["status"] = pod["metadata"]["name"], {}
        pod["spec"]["nodeName"] = "n"
    gpu = manifests.allocation("n", manifests.result("r", driver=driver, pool_name="n", device_name="gpu-0"))
    allocated = (
        {"metadata": {"name": claim, "uid": claim}, "status": {"allocation": gpu, "reservedFor": [{"uid": name}]}}
        for name, claim in claims.items()
    )
    return Allocations(pods, allocated, [SLICE])


def report(pod: str, *beside: str, **variables: str) -> ContainerReport:
    environment = {"POD_NAME": pod, "POD_UID": pod, "CONTAINER": "main", **variables}
    return ContainerReport(id=pod, environment=environment, beside=beside)


FIRST = report("a", GPU_DEVICE_GPU_0_RESOURCE_CLAIM="x")


def test_another_device_than_the_allocated_one_is_found() -> None:
    found = allocations(a="x").violations([report("a", GPU_DEVICE_GPU_1_RESOURCE_CLAIM="x")])

    assert found == ["a/main sees [('x', 'gpu-1')], but was given [('x', 'gpu-0')]"]


@pytest.mark.parametrize(
    "second", [report("b", "a", GPU_DEVICE_GPU_0_RESOURCE_CLAIM="y"), report("plugin", "a", DEVICE_PLUGIN_GPUS="gpu-0")]
)
def test_one_device_in_two_living_containers_is_found(second: ContainerReport) -> None:
    found = allocations(a="x", b="y").violations([FIRST, second])

    assert found == [f"{second.title} started while a/main still had gpu.example.com/gpu-0"]


def test_a_device_may_be_reused_later_and_shared_through_one_claim() -> None:
    later, sharing = (
        report("b", GPU_DEVICE_GPU_0_RESOURCE_CLAIM="y"),
        report("c", "a", GPU_DEVICE_GPU_0_RESOURCE_CLAIM="x"),
    )

    assert allocations(a="x", b="y", c="x").violations([FIRST, later, sharing]) == []


def with_card(pod: str, *beside: str) -> ContainerReport:
    files = ["/dev/nvidia0", "/dev/nvidiactl", "/usr/bin/nvidia-smi"]
    return replace(report(pod, *beside), files=files, cuda=["GPU-a 900 MiB"])


@pytest.mark.parametrize(
    ("change", "line"),
    [
        ({"files": ["/dev/nvidia1", *with_card("a").files]}, "sees [('', 'gpu-1'), ('x', 'gpu-0')], but was given"),
        ({"files": ["/dev/nvidia0", "/dev/nvidiactl"]}, "has the files"),
        ({"cuda": ["GPU-b 900 MiB"]}, "was given ['GPU-a'], but its CUDA program said ['GPU-b 900 MiB']"),
        ({"cuda": ["use-gpu: cuMemAlloc_v2: CUDA_ERROR_OUT_OF_MEMORY (2)"]}, "CUDA_ERROR_OUT_OF_MEMORY"),
        ({"cuda": []}, "its CUDA program said []"),
    ],
)
def test_a_card_of_nvidia_that_is_wrong_or_unusable_is_found(change: dict[str, list[str]], line: str) -> None:
    (found,) = allocations(nvidia.DRIVER, a="x").violations([replace(with_card("a"), **change)])

    assert line in found


def test_files_of_nvidia_in_a_container_without_a_card_are_found() -> None:
    found = allocations(a="x").violations([replace(FIRST, files=["/dev/nvidiactl"])])

    assert found == ["a/main has the files ['/dev/nvidiactl'] for 0 of NVIDIA's cards"]


def test_one_card_of_nvidia_in_two_living_containers_is_found() -> None:
    found = allocations(nvidia.DRIVER, a="x", b="y").violations([with_card("a"), with_card("b", "a")])

    assert found == ["b/main started while a/main still had gpu.nvidia.com/gpu-0"]


@pytest.mark.parametrize("wanted", [None, {"a": None}, {"a": []}, {"a": [{"b": 2}]}, {"c": {}}])
def test_an_expectation_that_does_not_hold_is_not_met(wanted: object) -> None:
    assert not contains({"a": [{"b": 1}]}, wanted)


def test_a_misspelt_step_is_refused() -> None:
    with pytest.raises(msgspec.ValidationError, match="typo: step 1 is none of the known steps: seen"):
        msgspec.convert({"name": "typo", "steps": [{"seen": {}}]}, Scenario)


def test_every_scenario_can_be_read_and_has_its_own_name() -> None:
    names = [scenario.name for scenario in (*read_scenarios(), *read_scenarios(SCENARIOS / "nvidia"))]

    assert len(set(names)) == len(names) > 30


def test_the_page_names_every_step_and_field() -> None:
    steps = {name.removeprefix("step_") for name in vars(Steps) if name.startswith("step_")}

    assert {*steps, *Scenario.__struct_fields__} - set(re.findall(r"`(\w+)`", PAGE)) == set()

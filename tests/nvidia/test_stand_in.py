"""The stand-in for NVML refuses what a card would."""

import ctypes

import pytest

from dra_nvidia.build import compile_nvml
from dra_nvidia.hardware import PROFILE_IDS, Card, Hardware

SUCCESS, INVALID_ARGUMENT, INSUFFICIENT_RESOURCES = 0, 2, 23


@pytest.fixture(scope="module")
def nvml(tmp_path_factory):
    return compile_nvml(tmp_path_factory.mktemp("nvml"))


@pytest.mark.parametrize(
    ("profile", "placement", "answer"),
    [
        ("1g.10gb", (1, 1), SUCCESS),
        ("1g.10gb", (2, 1), INSUFFICIENT_RESOURCES),
        ("1g.10gb", (3, 1), INSUFFICIENT_RESOURCES),
        ("4g.40gb", (0, 4), INSUFFICIENT_RESOURCES),
        ("7g.80gb", (0, 8), INSUFFICIENT_RESOURCES),
        ("3g.40gb", (4, 4), SUCCESS),
        ("4g.40gb", (4, 4), INVALID_ARGUMENT),
        ("2g.20gb", (5, 2), INVALID_ARGUMENT),
    ],
)
def test_a_partition_needs_free_slices_at_a_place_of_its_profile(create, profile, placement, answer):
    there = {2: "2g.20gb"}
    added = {placement[0]: profile} if answer == SUCCESS else {}

    assert create(Card(partitions=there), profile, placement) == (answer, there | added)


@pytest.fixture
def create(nvml, tmp_path, monkeypatch):
    def create(card, profile, placement):
        hardware, library, device = Hardware(tmp_path, nvml, [card]), ctypes.CDLL(str(nvml)), ctypes.c_void_p()
        monkeypatch.setenv("CARDS", str(tmp_path / "cards"))
        library.nvmlDeviceGetHandleByIndex_v2(0, ctypes.byref(device))
        arguments = PROFILE_IDS[profile], (ctypes.c_uint * 2)(*placement), ctypes.byref(ctypes.c_void_p())
        return library.nvmlDeviceCreateGpuInstanceWithPlacement(device, *arguments), hardware.partitions(0)

    return create

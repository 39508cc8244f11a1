"""Which card `make e2e GPU=1` takes, and what it says where there is none. Scripts play the machine's programs."""

from pathlib import Path

import pytest

from dra_node.programs import UnsupportedMachineError
from dra_nvidia.own_card import NEEDS, own_card

IDLE = "GPU-idle, 143771, 1, Default, Disabled"
BUSY = "GPU-busy, 143771, 612, Default, Disabled"


@pytest.fixture
def tools(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The only folder on PATH."""
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("GPU", "1")
    return tmp_path


def install(tools: Path, nvidia_smi: str, cuda_program: str = "") -> None:
    compiler = f'while [ "$1" != -o ]; do shift; done; /bin/cp "{tools}/program" "$2"'
    for name, text in {"nvidia-smi": nvidia_smi, "program": cuda_program, "gcc": compiler}.items():
        (tools / name).write_text(f"#!/bin/sh\n{text}\n")
        (tools / name).chmod(0o755)


def refusal() -> str:
    with pytest.raises(UnsupportedMachineError) as caught:
        own_card()
    return str(caught.value)


@pytest.mark.parametrize("value", ["", "0"])
def test_no_card_is_taken_unasked(tools: Path, monkeypatch: pytest.MonkeyPatch, value: str) -> None:
    install(tools, f"echo '{IDLE}'")
    monkeypatch.setenv("GPU", value)

    assert own_card() is None


@pytest.mark.parametrize("line", [IDLE, "GPU-idle, 15360, 0, Default, [N/A]"], ids=["with MIG", "without"])
def test_the_first_unused_card_is_taken_and_no_other_is_tried(tools: Path, line: str) -> None:
    install(tools, f"echo '{BUSY}'; echo '{line}'", f'echo "$CUDA_VISIBLE_DEVICES" >>"{tools}/tried"')

    assert (own_card(), (tools / "tried").read_text()) == ("GPU-idle", "GPU-idle\n")


@pytest.mark.parametrize(
    ("nvidia_smi", "reason"),
    [
        ("", "nvidia-smi lists none"),
        ("echo No devices; echo were found; exit 6", "No devices were found"),
        (f"echo '{BUSY}'; echo '{BUSY}'", "card 0 has 612 MiB in use; card 1 has 612 MiB in use"),
        ("echo 'GPU-a, 81559, 0, Default, Enabled'", "card 0 is in MIG mode"),
        ("echo 'GPU-a, 81559, 0, Exclusive_Process, Disabled'", "card 0 has the compute mode Exclusive_Process"),
        ("echo 'GPU-a, 8192, 0, Default, [N/A]'", "card 0 has only 8192 of 15000 MiB"),
        ("echo 'GPU-a, [N/A], [N/A], Default, [N/A]'", "card 0 does not tell its memory"),
    ],
)
def test_without_a_usable_card_one_line_says_why(tools: Path, nvidia_smi: str, reason: str) -> None:
    install(tools, nvidia_smi)

    assert refusal() == f"{NEEDS}: {reason}"


def test_a_card_on_which_cuda_fails_is_refused(tools: Path) -> None:
    install(tools, f"echo '{IDLE}'", "echo 'use-gpu: cuInit: CUDA_ERROR_UNKNOWN (999)' >&2; exit 1")

    assert refusal() == f"{NEEDS}: use-gpu: cuInit: CUDA_ERROR_UNKNOWN (999)"


def test_a_machine_without_the_driver_is_refused(tools: Path) -> None:
    assert refusal() == "GPU=1 needs nvidia-smi: not found on PATH"

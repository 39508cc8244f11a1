"""Finds a card of this machine for `make e2e GPU=1`. It only asks `nvidia-smi`, and runs the CUDA program once."""

import os
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path

from dra_node.programs import UnsupportedMachineError, require_tools
from dra_nvidia.build import compile_cuda_program

QUERY = ("--query-gpu=uuid,memory.total,memory.used,compute_mode,mig.mode.current", "--format=csv,noheader,nounits")
SMALLEST_MIB = 15_000
"""The contexts of four processes must fit into the tenth that they leave free."""
IDLE_MIB = 64
"""The driver itself uses a few MiB, and any CUDA context more than this."""
NEEDS = "GPU=1 needs a usable, unused NVIDIA card"


def own_card() -> str | None:
    """The UUID of the card to use with `GPU=1`, and otherwise None. Raises `UnsupportedMachineError`."""
    if os.environ.get("GPU") != "1":
        return None
    require_tools("GPU=1", "nvidia-smi")
    uuid = _first_usable(_output(["nvidia-smi", *QUERY]).splitlines())
    # The first CUDA program after a boot also makes the driver create /dev/nvidia-uvm, which containers need.
    with tempfile.TemporaryDirectory() as folder:
        _output([compile_cuda_program(Path(folder))], CUDA_VISIBLE_DEVICES=uuid, GPU_PORTION="0.01")
    return uuid


def _first_usable(lines: Sequence[str]) -> str:
    reasons = []
    for number, line in enumerate(lines):
        if not (reason := _unusable(line.split(", "))):
            return line.partition(",")[0]
        reasons.append(f"card {number} {reason}")
    raise UnsupportedMachineError(f"{NEEDS}: {'; '.join(reasons) or 'nvidia-smi lists none'}")


def _unusable(fields: Sequence[str]) -> str:
    match fields:
        case [_, _, _, _, "Enabled"]:
            return "is in MIG mode"
        case [_, _, _, mode, _] if mode != "Default":
            return f"has the compute mode {mode}"
        case [_, total, used, _, _] if total.isdigit() and used.isdigit():
            if int(total) < SMALLEST_MIB:
                return f"has only {total} of {SMALLEST_MIB} MiB"
            return f"has {used} MiB in use" if int(used) > IDLE_MIB else ""
        case _:
            return "does not tell its memory"


def _output(command: Sequence[str | Path], **variables: str) -> str:
    ended = subprocess.run(command, env=os.environ | variables, input="", capture_output=True, text=True, check=False)
    if ended.returncode != 0:
        said = " ".join((ended.stdout + ended.stderr).split())
        raise UnsupportedMachineError(f"{NEEDS}: {said or f'{Path(command[0]).name} ended with {ended.returncode}'}")
    return ended.stdout

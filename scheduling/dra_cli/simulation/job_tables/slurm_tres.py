"""Slurm's lists of trackable resources: `billing=8,cpu=8,gres/gpu:a100=2,gres/gpu=2,mem=62.50G,node=1`."""

import re
from typing import NamedTuple

from dra_cli.simulation.job_tables.number_cells import expected

_AMOUNT = re.compile(r"([0-9]{1,15}(?:\.[0-9]+)?)([kmgtp]?)")
_GPU = "gres/gpu"


class TresAmounts(NamedTuple):
    """What a whole job has; memory is in bytes."""

    gpus: int
    cpu: float
    memory: int
    nodes: int


def tres_amounts(text: str) -> TresAmounts:
    """Return the amounts of a list. Raises `CellError`."""
    amounts: dict[str, float] = {}
    for entry in text.lower().split(","):
        name, equals, value = entry.strip().partition("=")
        if equals and name not in {"cpu", "mem", "node"} and name.partition(":")[0] != _GPU:
            continue
        if (found := _AMOUNT.fullmatch(value)) is None:
            raise expected("a resource such as gres/gpu=2 or mem=64G", entry)
        # Slurm counts memory in MiB, and its prefixes are powers of 1024.
        amounts[name] = float(found[1]) * 1024 ** " kmgtp".index(found[2] or ("m" if name == "mem" else " "))
    # GPUs that are tracked by type appear twice.
    gpus = amounts.get(_GPU, sum(count for name, count in amounts.items() if name.startswith(f"{_GPU}:")))
    return TresAmounts(int(gpus), amounts.get("cpu", 0.0), round(amounts.get("mem", 0)), int(amounts.get("node", 0)))

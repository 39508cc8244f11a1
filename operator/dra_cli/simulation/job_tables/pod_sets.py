"""The cell that lists a job's kinds of pods: `pods=1 cpu=2 + pods=4 gpus=8 cpu=90 memory=1Ti`."""

from collections.abc import Iterable

from dra_cli.simulation.job_tables.columns import CPU_UNITS, MEMORY_UNITS
from dra_cli.simulation.job_tables.number_cells import NumberReader, expected
from dra_cli.simulation.job_tables.rows import JobPodSet, gpu_amount

_UNITS: dict[str, dict[str, float]] = {"pods": {}, "gpus": {}, "cpu": CPU_UNITS, "memory": MEMORY_UNITS}
_A_SET = "pod sets such as pods=1 cpu=2 + pods=4 gpus=8 memory=64Gi"
_NUMBERS = NumberReader((), ".")


def pod_sets_in(text: str) -> tuple[JobPodSet, ...]:
    """Return the sets of a cell. Amounts are those of one pod. Raises `CellError`."""
    return tuple(map(_pod_set, text.split("+")))


def _pod_set(text: str) -> JobPodSet:
    amounts: dict[str, float] = {}
    for word in text.split():
        name, _, value = word.lower().partition("=")
        if name not in _UNITS or name in amounts or not value[:1].isdigit():
            raise expected(_A_SET, word)
        amounts[name] = _NUMBERS.amount(value, _UNITS[name], 1, _A_SET)
    pods = amounts.get("pods", 0)
    if pods < 1 or pods % 1:
        raise expected("pods= and a whole number from 1 on in each pod set", text.strip())
    return JobPodSet(
        int(pods), gpu_amount(amounts.get("gpus", 0)), amounts.get("cpu", 0.0), round(amounts.get("memory", 0))
    )


def pod_sets_text(sets: Iterable[JobPodSet]) -> str:
    """Return the cell for these sets. A plus after a space could begin a spreadsheet's formula, so there is none."""
    return "+".join(
        f"pods={one.pods} gpus={one.gpus:g} cpu={round(one.cpu * 1_000)}m memory={one.memory}" for one in sets
    )

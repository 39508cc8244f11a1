"""The GPUs that one pod held without a break, and the cell that lists them: `pod=a-0 from=2026-03-01T08:00:00Z gpus=8`.

A row of a job has one start and one size, which is what a replay needs. A bill adds up these instead.
"""

from collections.abc import Iterable
from enum import StrEnum
from math import inf
from typing import NamedTuple
from urllib.parse import quote, unquote

from dra_cli.simulation.job_tables.number_cells import expected
from dra_scheduling.basics.times import seconds_of, time_of

_A_HOLDING = "entries such as pod=a-0 from=2026-03-01T08:00:00Z gpus=8"


class HoldingDoubt(StrEnum):
    """Why a holding may be wrong."""

    NONE = ""
    SIZE = "size"
    """Its devices were not published, and may have been parts."""
    ASKED = "asked"
    """Its allocation was gone, so it has what its claim asked for."""
    END = "end"
    GAP = "gap"
    """Not of a pod: nothing was recorded in this time."""


class GpuHolding(NamedTuple):
    """GPUs of one model. `until` is infinite while the pod has them. Without a `queue`, that of its job counts."""

    pod: str
    since: float
    gpus: float
    until: float = inf
    model: str = ""
    claim: str = ""
    queue: str = ""
    doubt: HoldingDoubt = HoldingDoubt.NONE

    @property
    def identity(self) -> tuple[str, str, str, float]:
        """What the entries for its beginning and for its end share."""
        return self.pod, self.claim, self.model, self.since


def holdings_text(holdings: Iterable[GpuHolding]) -> str:
    """Return the cell. No sign in it could begin a spreadsheet's formula."""
    return "+".join(map(_text, holdings))


def _text(one: GpuHolding) -> str:
    names = {"pod": one.pod, "claim": one.claim, "queue": one.queue, "model": one.model, "doubt": one.doubt.value}
    words = [f"{key}={quote(name, safe='/', errors='replace')}" for key, name in names.items() if name]
    words += (f"{key}={time_of(time)}" for key, time in (("from", one.since), ("until", one.until)) if time < inf)
    text = " ".join([*words, f"gpus={one.gpus:.9f}".rstrip("0").rstrip(".")])
    return text.replace("=-", "=%2D").replace("/-", "/%2D").replace("~", "%7E")


def holdings_in(text: str) -> tuple[GpuHolding, ...]:
    """Return the holdings of a cell. Words of later releases are passed over. Raises `CellError`."""
    return tuple(map(_holding, text.split("+"))) if text.strip() else ()


def _holding(text: str) -> GpuHolding:
    words = {key: unquote(value) for key, _, value in (word.partition("=") for word in text.split())}
    since, until = seconds_of(words.get("from", "")), seconds_of(words["until"]) if "until" in words else inf
    try:
        gpus, doubt = float(words.get("gpus", "")), HoldingDoubt(words.get("doubt", ""))
    except ValueError as error:
        raise expected(_A_HOLDING, text.strip()) from error
    if not (0 < since <= until and 0 <= gpus < inf):
        raise expected(_A_HOLDING, text.strip())
    pod, model, claim, queue = (words.get(key, "") for key in ("pod", "model", "claim", "queue"))
    return GpuHolding(pod, since, gpus, until, model, claim, queue, doubt)

"""What the GPUs truly do, and a Prometheus on the virtual clock that has sampled it. Times are the world's."""

import asyncio
from collections import Counter
from dataclasses import dataclass, field
from math import ceil, inf
from typing import NamedTuple

from dra_access.gpu_use.prometheus import GpuSeries, PrometheusError
from dra_soak.virtual_loop import EPOCH, VirtualLoop

SCRAPE_SECONDS = 30
REPLY_SECONDS = 0.2
DOWN = "down"
OUTAGES = (DOWN, "unreachable", "slow", "huge", "partial", "failed")
"""Only while it is down does Prometheus miss samples."""
Spans = list[tuple[float, float]]


class Outage(NamedTuple):
    kind: str
    begin: float
    end: float


@dataclass
class GpuTrack:
    """A GPU for as long as one pod has it. While it is `blind`, the exporter leaves it out."""

    labels: dict[str, str]
    begin: float
    end: float = inf
    busy: Spans = field(default_factory=list)
    blind: Spans = field(default_factory=list)


def meets(spans: Spans, begin: float, end: float) -> bool:
    return any(first <= end and begin < last for first, last in spans)


class VirtualPrometheus:
    def __init__(self, loop: VirtualLoop) -> None:
        self._loop = loop
        self.tracks: list[GpuTrack] = []
        self.outages: list[Outage] = []
        self.requests = Counter[str]()

    @property
    def down(self) -> Spans:
        return [(one.begin, one.end) for one in self.outages if one.kind == DOWN]

    async def series(self, first: int, last: int, step: int) -> list[GpuSeries]:
        """Answer as the default query would."""
        now = self._loop.now
        kind = next((one.kind for one in self.outages if one.begin <= now < one.end), "ok")
        self.requests[kind] += 1
        await asyncio.sleep(3600 if kind == "slow" else REPLY_SECONDS)
        if kind != "ok":
            raise PrometheusError("unreachable" if kind == DOWN else kind, f"Prometheus is {kind}")
        found = (GpuSeries(one.labels, self._values(one, range(first, last + 1, step), now)) for one in self.tracks)
        return [one for one in found if one.values]

    def shows_use(self, track: GpuTrack, begin: float, end: float) -> bool:
        """Whether a sample of this time has the GPU in use."""
        lost, first = [*track.blind, *self.down], ceil(max(begin, track.begin) / SCRAPE_SECONDS) * SCRAPE_SECONDS
        return any(
            meets(track.busy, at, at) and not meets(lost, at, at) for at in range(first, int(end), SCRAPE_SECONDS)
        )

    def _values(self, track: GpuTrack, times: range, now: float) -> list[tuple[float, str]]:
        window, lost, peaks = 2 * times.step, [*track.blind, *self.down], {}
        begin, end = max(track.begin, times[0] - EPOCH - window), min(track.end, now, times[-1] - EPOCH)
        for at in range(ceil(begin / SCRAPE_SECONDS) * SCRAPE_SECONDS, int(end) + 1, SCRAPE_SECONDS):
            if not meets(lost, at, at):
                index = ceil((at + EPOCH - times[0]) / times.step)
                for time in times[max(index, 0) : index + 2]:
                    peaks[time] = peaks.get(time) or meets(track.busy, at, at)
        return [(time, "80" if is_busy else "0") for time, is_busy in peaks.items()]

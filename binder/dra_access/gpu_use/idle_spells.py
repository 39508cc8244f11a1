"""Since when each pod's GPUs have been idle.

The newest steps say which cards a pod has: those that carry its name, or the UUID or name of a device of its claims.
From there the reading goes back, step by step, while every one of them has a value and is idle. A card's value is the
highest of all its series, whichever pod they name, so a share is idle only if its card is. A MIG instance is a card of
its own. Steps whose window begins before the pod's start, or the end of its init containers, are not read.
"""

from collections import defaultdict
from collections.abc import Awaitable, Callable, Collection, Iterable, Iterator, Mapping, Sequence
from enum import StrEnum
from math import ceil, inf
from types import MappingProxyType
from typing import NamedTuple

from dra_access.gpu_use.held_gpus import GpuHolder
from dra_access.gpu_use.prometheus import GpuSeries, PrometheusError
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.devices.pool_shares import MIG_SLICES, ONE, part_of_resource
from dra_scheduling.model.pods import Pod

BUSY_PERCENT = 0.1
"""From here on a card is in use. The graphics engine of an unused one shows a few millionths."""
STEP_SECONDS = 60
NEWEST_STEPS = 15
_POINTS_A_REPLY, _MOST_STEPS = 300_000, 1_440

SeriesSource = Callable[[int, int, int], Awaitable[Sequence[GpuSeries]]]
"""`PrometheusServer.series`, or a fake of it."""
_Card = tuple[str, str]
_Steps = Mapping[_Card, Mapping[float, bool]]
"""For each card and each time at which it has a value, whether it was busy."""


class GpuActivity(StrEnum):
    """What is known of a pod's GPUs now."""

    IDLE = "idle"
    BUSY = "busy"
    NO_DATA = "no data"
    STARTING = "starting"
    """The pod is too young for a whole window of samples."""


class PodGpuUse(NamedTuple):
    """One pod's reading. If it is idle, that is proven from `since` through `until`."""

    holder: GpuHolder
    activity: GpuActivity
    since: float = 0
    until: float = 0
    missing: tuple[str, ...] = ()
    """Its GPUs without data, in words. A busy pod can have some too."""
    may_be_longer: bool = False
    """Whether the reading ended before it found the beginning."""
    cards: Mapping[_Card, float] = MappingProxyType({})
    """The UUID and MIG instance of each of its cards, and which part of a GPU that is."""


class GpuUseReading(NamedTuple):
    """The readings by pod UID. With a `problem`, older history could not be read, so spells may be too short."""

    pods: dict[str, PodGpuUse]
    problem: PrometheusError | None = None


async def read_use(
    source: SeriesSource,
    holders: Iterable[GpuHolder],
    now: float,
    *,
    look_back: float,
    known: Mapping[str, tuple[float, float]] = MappingProxyType({}),
    step: int = STEP_SECONDS,
) -> GpuUseReading:
    """Return each holder's reading. Raises `PrometheusError` if the newest steps cannot be read.

    `known` has `since` and `until` of earlier readings by pod UID. A spell that reaches back to one continues it, so
    a caller that passes them makes one request. Others are followed back for at most `look_back` seconds.
    """
    last = int(now // step) * step
    first = last - NEWEST_STEPS * step
    # The step that is not over yet proves no idleness, but shows a pod that has just woken.
    series = await source(first, ceil(now / step) * step, step)
    names, steps = _CardNames(series), _steps_of(series)
    pods, followed = {}, {}
    for holder in holders:
        uid = holder.pod.metadata.uid
        use, cards = _newest(holder, names, steps, last, step)
        pods[uid] = use._replace(cards={one: names.sizes.get(one, 1) for one in cards})
        if pods[uid].activity is GpuActivity.IDLE:
            followed[uid] = cards
    size = max(NEWEST_STEPS, min(_POINTS_A_REPLY // (len(series) + 1), _MOST_STEPS)) * step
    oldest = last - int(look_back // step) * step
    while True:
        for uid, cards in followed.items():
            pods[uid] = _followed_back(pods[uid], [steps.get(one, {}) for one in cards], first, step, known.get(uid))
        followed = {uid: cards for uid, cards in followed.items() if pods[uid].may_be_longer}
        if not followed or first <= oldest:
            return GpuUseReading(pods)
        first, last = max(first - size, oldest), first - step
        try:
            steps = _steps_of(await source(first, last, step), set().union(*followed.values()))
        except PrometheusError as error:
            return GpuUseReading(pods, error)


def _card_of(labels: Mapping[str, str]) -> _Card:
    return labels.get("UUID", ""), labels.get("GPU_I_ID", "")


def _steps_of(series: Iterable[GpuSeries], wanted: Collection[_Card] | None = None) -> _Steps:
    steps = defaultdict[_Card, dict[float, bool]](dict)
    for one in series:
        card = _card_of(one.metric)
        if card[0] and (wanted is None or card in wanted):
            is_busy = steps[card]
            for time, text in one.values:
                if (percent := _percent(text)) >= 0:
                    is_busy[time] = percent >= BUSY_PERCENT or is_busy.get(time, False)
    return steps


def _percent(text: str) -> float:
    try:
        return float(text)
    except ValueError:
        return -1


class _CardNames:
    """The cards that carry the name of each pod and of each DRA device, and until when."""

    def __init__(self, series: Iterable[GpuSeries]) -> None:
        self._of_pod = defaultdict[tuple[str, str], list[GpuSeries]](list)
        self._of_device = defaultdict[tuple[str, str], list[GpuSeries]](list)
        self.sizes: dict[_Card, float] = {}
        for one in series:
            if one.values and (label := one.metric.get)("UUID"):
                if profile := label("GPU_I_PROFILE"):
                    # Charges are cut to thousandths, which do not add up to a card.
                    slices = round(part_of_resource(f"nvidia.com/mig-{profile}") * MIG_SLICES / ONE)
                    self.sizes[_card_of(one.metric)] = slices / MIG_SLICES
                # Without honorLabels, `pod` and `namespace` are the exporter's own.
                namespace = label("exported_namespace") or label("pod_namespace") or label("namespace", "")
                self._of_pod[namespace, label("exported_pod") or label("pod_name") or label("pod", "")].append(one)
                self._of_device[label("dra_pool_name", ""), label("dra_device_name", "")].append(one)

    def of_pod(self, pod: Pod, since: float) -> set[_Card]:
        named = self._of_pod.get((pod.metadata.namespace, pod.metadata.name), ())
        own = (one for one in named if one.metric.get("pod_uid", "") in {"", pod.metadata.uid})
        return {_card_of(one.metric) for one in own if one.values[-1][0] >= since}

    def of_device(self, pool: str, name: str, since: float) -> set[_Card]:
        return {_card_of(one.metric) for one in self._of_device.get((pool, name), ()) if one.values[-1][0] >= since}


def _first_step(pod: Pod, step: int) -> float:
    """Return the time from which a window holds only samples of this pod, and none of its init containers."""
    states = (one.state.terminated for one in pod.status.init_container_statuses)
    ends = (seconds_of(one.finished_at or "") for one in states if one)
    return max((seconds_of(pod.status.start_time) or inf, *ends)) + 2 * step


def _newest(holder: GpuHolder, names: _CardNames, steps: _Steps, last: int, step: int) -> tuple[PodGpuUse, set[_Card]]:
    """Return the reading of the last step alone, and the pod's cards."""
    # The exporter may go on naming a predecessor's cards for one more scrape.
    begin = _first_step(holder.pod, step) + step
    if last < begin < inf:
        return PodGpuUse(holder, GpuActivity.STARTING), set()
    devices = {
        f"{one.pool}/{one.device}": {(uuid, "")} if uuid else names.of_device(one.pool, one.device, begin)
        for one, uuid in holder.devices.items()
    }
    cards = names.of_pod(holder.pod, begin).union(*devices.values())
    if holder.has_only_partitions:
        cards = {one for one in cards if one[1]}
    reporting = {one for one in cards if last in steps.get(one, ())}
    missing = tuple(_missing(holder, devices, cards, reporting))
    if any(steps.get(one, {}).get(time) for one in cards for time in (last, last + step)):
        return PodGpuUse(holder, GpuActivity.BUSY, missing=missing), cards
    if missing or begin == inf:
        return PodGpuUse(holder, GpuActivity.NO_DATA, missing=missing or ("the pod has no start time",)), cards
    return PodGpuUse(holder, GpuActivity.IDLE, last, last), cards


def _missing(
    holder: GpuHolder, devices: Mapping[str, set[_Card]], cards: set[_Card], reporting: set[_Card]
) -> Iterator[str]:
    yield from (f"those of claim {one}, which is not known" for one in holder.unknown_claims)
    names = {card: name for name, some in devices.items() for card in some}
    yield from sorted(names.get(one) or "/".join(filter(None, one)) for one in cards - reporting)
    if (unnamed := holder.total - len(cards)) > 0:
        unseen = [name for name, some in devices.items() if not some]
        yield from unseen if len(unseen) == unnamed else [f"{unnamed} of {holder.total} on {holder.pod.spec.node_name}"]


def _followed_back(
    use: PodGpuUse, cards: Sequence[Mapping[float, bool]], first: int, step: int, known: tuple[float, float] | None
) -> PodGpuUse:
    """Return the reading with its spell extended over the steps down to `first`."""
    since, begin = use.since, _first_step(use.holder.pod, step)
    while since - step >= max(first, begin) and all(one.get(since - step) is False for one in cards):
        since -= step
    is_open = since == first and since - step >= begin
    if is_open and known and begin <= known[0] <= since <= known[1]:
        since, is_open = known[0], False
    return use._replace(since=since, may_be_longer=is_open)

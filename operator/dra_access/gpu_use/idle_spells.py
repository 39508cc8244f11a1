"""Since when each pod's GPUs have been idle.

The newest steps say which cards a pod has: those that carry its name, or the UUID or name of a device of its claims.
From there the reading goes back, step by step, while every one of them has a value and is idle. A card's value is the
highest of all its series, whichever pod they name, so a share is idle only if its card is. A MIG instance is a card of
its own. Steps whose window begins before the pod's start, or the end of its init containers, are not read.

Some services promise no case in their replies, so labels are compared without it.
"""

from collections import defaultdict
from collections.abc import Awaitable, Callable, Collection, Iterable, Iterator, Mapping
from enum import StrEnum
from math import ceil, inf
from types import MappingProxyType
from typing import NamedTuple

from dra_access.gpu_use.held_gpus import GpuHolder
from dra_access.gpu_use.prometheus import GpuSeries, PrometheusError
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.devices.mig_profiles import CARD_PARTS, parts_named
from dra_scheduling.model.pods import Pod

BUSY_PERCENT = 0.1
"""From here on a card is in use. The graphics engine of an unused one shows a few millionths."""
STEP_SECONDS = 60
NEWEST_STEPS = 15
NO_SERIES = "empty"
"""The `reason` of the error if no GPU reports."""
_POINTS_A_REPLY, _MOST_STEPS = 300_000, 1_440

SeriesSource = Callable[[int, int, int], Awaitable[Iterable[GpuSeries]]]
"""`PrometheusServer.series`, or a fake of it."""
_Card = tuple[str, str]


class GpuActivity(StrEnum):
    """What is known of a pod's GPUs now."""

    IDLE = "idle"
    BUSY = "busy"
    NO_DATA = "no data"
    STARTING = "starting"
    """The pod is too young for a whole window of samples."""


class PodGpuUse(NamedTuple):
    """One pod's reading. If it is idle, that is proven from `since` through `until`, but for the `gaps`."""

    holder: GpuHolder
    activity: GpuActivity
    since: float = 0
    until: float = 0
    missing: tuple[str, ...] = ()
    """Its GPUs without data, in words. A busy pod can have some too."""
    may_be_longer: bool = False
    """Whether the reading or the samples ended before it found the beginning."""
    cards: Mapping[_Card, float] = MappingProxyType({})
    """The UUID and MIG instance of each of its cards, and which part of a GPU that is."""
    gaps: tuple[tuple[float, float], ...] = ()
    """From when to when a card had no samples."""


class GpuUseReading(NamedTuple):
    """The readings by pod UID. With a `problem`, older history could not be read, so spells may be too short."""

    pods: dict[str, PodGpuUse]
    problem: PrometheusError | None = None


async def read_use(  # noqa: PLR0913  all but three have names
    source: SeriesSource,
    holders: Iterable[GpuHolder],
    now: float,
    *,
    look_back: float,
    known: Mapping[str, tuple[float, float]] = MappingProxyType({}),
    step: int = STEP_SECONDS,
    longest_gap: float = 0,
    lacks_series: str = "Prometheus has no recent series of any GPU",
) -> GpuUseReading:
    """Return each holder's reading. Raises `PrometheusError` if the newest steps cannot be read.

    `known` has `since` and `until` of earlier readings by pod UID. A spell that reaches back to one continues it, so
    a caller that passes them makes one request. Others are followed back for at most `look_back` seconds, and across
    gaps of up to `longest_gap`. If GPUs should report and none does, that is an error with the message `lacks_series`.
    """
    last = int(now // step) * step
    first = last - NEWEST_STEPS * step
    # The step that is not over yet proves no idleness, but shows a pod that has just woken.
    names, steps = _CardNames(), _Steps(first, ceil(now / step) * step, step)
    count = await steps.read(source, names=names)
    pods, followed = dict[str, PodGpuUse](), dict[str, set[_Card]]()
    for holder in holders:
        uid = holder.pod.metadata.uid
        use, cards = _newest(holder, names, steps, last, step)
        if not count and holder.total and use.activity is GpuActivity.NO_DATA:
            raise PrometheusError(NO_SERIES, lacks_series)
        pods[uid] = use._replace(cards={one: names.sizes.get(one, 1) for one in cards})
        if pods[uid].activity is GpuActivity.IDLE:
            followed[uid] = cards
    size = max(NEWEST_STEPS, min(_POINTS_A_REPLY // (count + 1), _MOST_STEPS)) * step
    oldest = last - int(look_back // step) * step
    while True:
        for uid in list(followed):
            pods[uid], is_open = _followed_back(pods[uid], steps, known.get(uid), longest_gap)
            if not is_open:
                del followed[uid]
        if not followed or steps.first <= oldest:
            return GpuUseReading(pods)
        steps = _Steps(max(steps.first - size, oldest), steps.first - step, step)
        try:
            await steps.read(source, wanted=set().union(*followed.values()))
        except PrometheusError as error:
            return GpuUseReading(pods, error)


async def reporting_cards(source: SeriesSource, now: float, step: int) -> set[_Card]:
    """Return the cards that have a value at the last step. Raises `PrometheusError`."""
    last = int(now // step) * step
    await (steps := _Steps(last, last, step)).read(source)
    return set(steps.of_card)


def _card(uuid: str, instance: str = "") -> _Card:
    """Return the key of a card, with its UUID as NVIDIA spells it."""
    prefix, dash, rest = uuid.partition("-")
    return f"{prefix.upper()}{dash}{rest.lower()}", instance


class _Steps:
    """At which steps from `first` through `last` each card has a value, and at which it is busy: a bit for each."""

    def __init__(self, first: int, last: int, step: int) -> None:
        self.first, self.last, self.step = first, last, step
        self._bits: dict[float, int] = {time: 1 << at for at, time in enumerate(range(first, last + 1, step))}
        self.of_card: dict[_Card, tuple[int, int]] = {}

    async def read(
        self, source: SeriesSource, *, names: _CardNames | None = None, wanted: Collection[_Card] | None = None
    ) -> int:
        """Take in the series of the `wanted` cards, and keep none of them; return how many there are."""
        count = 0
        for one in await source(self.first, self.last, self.step):
            labels = {name.lower(): text.lower() for name, text in one.metric.items()}
            card = _card(labels.get("uuid", ""), labels.get("gpu_i_id", ""))
            if card[0] and one.values and (wanted is None or card in wanted):
                count += 1
                self._add(card, one.values)
                if names is not None:
                    names.add(card, labels, one.values[-1][0])
        return count

    def _add(self, card: _Card, values: Iterable[tuple[float, str]]) -> None:
        seen, busy = self.of_card.get(card, (0, 0))
        for time, text in values:
            if (percent := _percent(text)) >= 0:
                seen |= (bit := self._bits.get(time, 0))
                busy |= bit if percent >= BUSY_PERCENT else 0
        self.of_card[card] = seen, busy

    def activity(self, cards: Iterable[_Card]) -> Callable[[float], GpuActivity]:
        """Return a function that says what these cards together do at a step."""
        all_seen, any_busy = -1, 0
        for seen, busy in (self.of_card.get(one, (0, 0)) for one in cards):
            all_seen, any_busy = all_seen & seen, any_busy | busy

        def at(time: float) -> GpuActivity:
            if any_busy & (bit := self._bits.get(time, 0)):
                return GpuActivity.BUSY
            return GpuActivity.IDLE if all_seen & bit else GpuActivity.NO_DATA

        return at


def _percent(text: str) -> float:
    try:
        return float(text)
    except ValueError:
        return -1


class _CardNames:
    """The cards that carry the name of each pod and of each DRA device, and until when."""

    def __init__(self) -> None:
        self._of_pod = defaultdict[tuple[str, str], list[tuple[_Card, float, str]]](list)
        self._of_device = defaultdict[tuple[str, str], list[tuple[_Card, float]]](list)
        self.sizes: dict[_Card, float] = {}

    def add(self, card: _Card, labels: Mapping[str, str], until: float) -> None:
        label = labels.get
        if profile := label("gpu_i_profile"):
            self.sizes[card] = parts_named(profile) / CARD_PARTS
        # Without honorLabels, `pod` and `namespace` are the exporter's own.
        namespace = label("exported_namespace") or label("pod_namespace") or label("namespace", "")
        name = label("exported_pod") or label("pod_name") or label("pod", "")
        self._of_pod[namespace, name].append((card, until, label("pod_uid", "")))
        if device := label("dra_device_name"):
            self._of_device[label("dra_pool_name", ""), device].append((card, until))

    def of_pod(self, pod: Pod, since: float) -> set[_Card]:
        named = self._of_pod.get((pod.metadata.namespace, pod.metadata.name), ())
        return {card for card, until, uid in named if until >= since and uid in {"", pod.metadata.uid.lower()}}

    def of_device(self, pool: str, name: str, since: float) -> set[_Card]:
        return {card for card, until in self._of_device.get((pool, name), ()) if until >= since}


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
        f"{one.pool}/{one.device}": {_card(uuid)} if uuid else names.of_device(one.pool, one.device, begin)
        for one, uuid in holder.devices.items()
    }
    cards = names.of_pod(holder.pod, begin).union(*devices.values())
    if holder.has_only_partitions:
        cards = {one for one in cards if one[1]}
    reporting = {one for one in cards if steps.activity((one,))(last) is not GpuActivity.NO_DATA}
    missing = tuple(_missing(holder, devices, cards, reporting))
    if GpuActivity.BUSY in map(steps.activity(cards), (last, last + step)):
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
    use: PodGpuUse, steps: _Steps, known: tuple[float, float] | None, longest_gap: float
) -> tuple[PodGpuUse, bool]:
    """Return the reading with its spell extended over the steps, and whether earlier ones may extend it further."""
    step, at, gaps = steps.step, steps.activity(use.cards), list(use.gaps)
    since, begin = use.since, _first_step(use.holder.pod, step)
    time, is_lost = min(since - step, steps.last), False
    while time >= max(steps.first, begin) and (activity := at(time)) is not GpuActivity.BUSY:
        if activity is GpuActivity.IDLE:
            gaps += [(time, since - step)] if time < since - step else ()
            since = time
        elif is_lost := since - time > longest_gap:
            break
        time -= step
    is_open = begin <= time < steps.first
    if is_open and known and begin <= known[0] <= since <= known[1]:
        since, is_open = known[0], False
    return use._replace(since=since, may_be_longer=is_open or is_lost, gaps=tuple(gaps)), is_open

"""Judges the condition GPUIdle, and each eviction for idleness, by what the GPUs have truly done.

The history gets the stored conditions, by which the histories' rules judge the rest.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from datetime import datetime
from math import inf

from dra_histories.checker import events as ev
from dra_soak.checker.trouble import Trouble
from dra_soak.idleness.prometheus import SCRAPE_SECONDS, GpuTrack, VirtualPrometheus, meets
from dra_soak.virtual_loop import EPOCH

CONDITION = "dra-scheduler.dev/GPUIdle"
NOTICE_SECONDS = 130
"""Within so long the operator knows of a wake or an outage: a scrape, a minute, and a reading that times out."""
MARK_SECONDS = 500.0
"""Within so long it marks an idle pod."""
LONGEST_GAP = 180.0
PROOF_SECONDS = 900.0


class IdleJudge:
    def __init__(
        self,
        world,
        tracks: Mapping[str, list[GpuTrack]],
        prometheus: VirtualPrometheus,
        *,
        trouble: Trouble,
        broken: Callable[[str, str], None],
        counts: Counter,
    ) -> None:
        self._world, self._tracks, self._prometheus = world, tracks, prometheus
        self._trouble, self._broken, self._counts = trouble, broken, counts
        self._outages = [(one.begin, one.end) for one in prometheus.outages]
        world.readers.append(self._see)
        world.stored.listen("Pod", self._pod_changed)

    def _pod_changed(self, old: dict | None, new: dict | None) -> None:
        if not (old and new) or (said := _condition(new)) == _condition(old):
            return
        name, spell, before = new["metadata"]["name"], _spell(new), _spell(old)
        self._counts[f"idle: {'renewed' if spell and before else said.get('status', 'ended')}"] += 1
        if name not in self._tracks:
            return
        if spell and (why := self._against(name, *spell)):
            self._broken("idle", f"{name} is marked idle from {spell[0]:.0f}s to {spell[1]:.0f}s, though {why}")
        if spell[:1] != before[:1]:
            self._world.note(ev.Idles(name, spell[0] if spell else inf, inf))

    def _against(self, name: str, since: float, proved: float) -> str:
        tracks = self._tracks[name]
        if since < tracks[0].begin:
            return "it had not started"
        for one in self._on_cards_of(tracks):
            if meets(_busy(one), since, proved - SCRAPE_SECONDS - 5):
                return "a GPU was in use"
        gaps = (*self._prometheus.down, *(span for one in tracks for span in one.blind))
        return "samples are missing" * any(min(end, proved) - max(begin, since) > LONGEST_GAP for begin, end in gaps)

    def _on_cards_of(self, tracks: list[GpuTrack]) -> list[GpuTrack]:
        cards = {_card(one) for one in tracks}
        return [one for one in self._prometheus.tracks if _card(one) in cards]

    def _see(self, event: ev.Event) -> None:
        if not (isinstance(event, ev.Evicted) and event.reason == ev.IDLE and event.pod in self._tracks):
            return
        world, tracks = self._world, self._tracks[event.pod]
        limit = world.books.max_idle_time(world.books.pods[event.pod].gang.workload) - SCRAPE_SECONDS
        moments = range(int(self._trouble.oldest_view(world.now)) - NOTICE_SECONDS, int(world.now) + 1)
        idle = [at for at in moments if not any(meets(one.busy, at - limit, at) for one in tracks)]
        # The operator asks once more before it evicts, so here it gets no time to notice.
        answers = [at for at in moments[NOTICE_SECONDS:] if not meets(self._outages, at, at)]
        if not idle:
            self._broken("idle", f"{event.pod} is evicted as idle, though it has used a GPU")
        elif not answers or all(meets(self._outages, at, at) for at in idle):
            self._broken("idle", f"{event.pod} is evicted as idle, though Prometheus could not be read")
        elif all(any(self._prometheus.shows_use(one, at - limit, at) for one in tracks) for at in answers):
            self._broken("idle", f"{event.pod} is evicted as idle, though Prometheus showed its use")

    def faults(self) -> Iterator[tuple[str, str]]:
        """Yield the conditions that are missing or outdated, outside faults."""
        world, now = self._world, self._world.now
        for name, tracks in self._tracks.items() if now > self._trouble.ends_at else ():
            pod = world.pods[name]
            raw = world.stored.get("Pod", *pod.key)
            if not pod.is_active or raw["status"].get("phase") != "Running":
                continue
            if spell := _spell(raw):
                is_away = any(begin <= now - NOTICE_SECONDS and now < end for begin, end in self._outages)
                if is_away or now > spell[1] + PROOF_SECONDS or self._against(name, spell[0], now - NOTICE_SECONDS):
                    yield "idle", f"{name} is still marked idle, without a proof"
            elif raw["spec"]["schedulerName"] == "dra-scheduler" and self._is_plainly_idle(raw, tracks):
                yield "idle", f"{name} is idle, and not marked"

    def _is_plainly_idle(self, raw: dict, tracks: list[GpuTrack]) -> bool:
        since, now = self._world.now - MARK_SECONDS, self._world.now
        unclear = [span for one in self._on_cards_of(tracks) for span in (*_busy(one), *one.blind)]
        return _time(raw["status"]["startTime"]) < since and not meets([*unclear, *self._outages], since, now)


def _card(track: GpuTrack) -> tuple[str, str]:
    return track.labels["UUID"], track.labels.get("GPU_I_ID", "")


def _busy(track: GpuTrack) -> list[tuple[float, float]]:
    """Return the spans of use, but for those that the start or end of the pod has cut too short for a sample."""
    spans = ((max(begin, track.begin), min(end, track.end)) for begin, end in track.busy)
    return [(begin, end) for begin, end in spans if end - begin >= SCRAPE_SECONDS - 0.001]


def _condition(pod: dict) -> dict:
    return next((one for one in pod["status"].get("conditions", ()) if one["type"] == CONDITION), {})


def _spell(pod: dict) -> tuple[float, ...]:
    said = _condition(pod)
    return (_time(said["lastTransitionTime"]), _time(said["lastProbeTime"])) if said.get("status") == "True" else ()


def _time(text: str) -> float:
    return datetime.fromisoformat(text).timestamp() - EPOCH

"""Judges binds against the pods that vanished while their containers ran."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass

from dra_histories.checker import events as ev
from dra_histories.checker.books import Member, card, hold_seconds, loads
from dra_soak.checker.trouble import Trouble
from dra_soak.plans import LONGEST_SKEW
from dra_soak.stored import is_binding


@dataclass
class Vanished:
    pod: Member
    started_at: float
    gone_at: float
    until: float
    is_stored: bool = False
    """Whether a HoldSet has had its cool-down."""


class CooldownJudge:
    def __init__(self, world, trouble: Trouble, seconds: float, counts: Counter) -> None:
        self._world, self._trouble, self._seconds, self._counts = world, trouble, seconds, counts
        self._started_at: dict[str, float] = {}
        self._vanished: dict[str, Vanished] = {}
        """Both are by the pod's UID."""
        self.by_kind = {"Pod": self._pod, "HoldSet": self._holds, "Node": self._node}

    def _pod(self, old: dict | None, new: dict | None) -> Iterator[tuple[str, str]]:
        meta, now = (new or old)["metadata"], self._world.now
        pod = self._world.books.known.get(meta["name"])
        if _runs(new):
            self._started_at.setdefault(meta["uid"], now)
        elif new is None and _runs(old) and pod.devices:
            self._counts["cool-downs"] += 1
            seconds = self._seconds and hold_seconds(old["spec"]["terminationGracePeriodSeconds"], self._seconds)
            self._vanished[meta["uid"]] = Vanished(pod, self._started_at[meta["uid"]], now, now + seconds)
        if is_binding(old, new) and not pod.gang.workload.is_rivals:
            yield from self._bound(pod)

    def _holds(self, _: dict | None, new: dict | None) -> None:
        for hold in (new or {}).get("spec", {}).get("holds", ()):
            if hold["kind"] == "cooldown" and hold["id"] in self._vanished and hold.get("allocations"):
                self._vanished[hold["id"]].is_stored = True

    def _node(self, old: dict | None, new: dict | None) -> None:
        if new is None:
            self._vanished = {
                uid: one for uid, one in self._vanished.items() if one.pod.node != old["metadata"]["name"]
            }

    def _bound(self, pod: Member) -> Iterator[tuple[str, str]]:
        cooling = [one for one in self._vanished.values() if one.pod.node == pod.node and self._is_owed(one)]
        load = loads([*self._world.books.peers(pod), *(one.pod for one in cooling)], pod.node)
        is_share = pod.made.gpus < 1 and not pod.gang.workload.needs_mig
        for one in cooling:
            is_same = not is_share and {*pod.devices} & {*one.pod.devices}
            if is_same or any(load[name] > 1 for name in {*map(card, pod.devices)} & {*map(card, one.pod.devices)}):
                when = f"{self._world.now - one.gone_at:.0f}s after that was deleted by force"
                yield "cooldown", f"{pod.made.pod} gets a GPU of {one.pod.made.pod}, {when}"

    def _is_owed(self, one: Vanished) -> bool:
        """Whether the cool-down lasts, and the operator could know of it."""
        if self._world.now >= one.until:
            return False
        blows = [(time, each.verb) for time, each in self._world.history if isinstance(each, ev.Acted)]
        is_skewed = any(verb == "skew" for _, verb in blows)
        if is_skewed and self._world.now >= one.until - 2 * LONGEST_SKEW:
            return False
        has_restarted = any(
            verb in {"kill", "stop"} and self._trouble.end_of(time) > one.gone_at for time, verb in blows
        )
        is_disturbed = self._trouble.end_of(self._world.now) > one.gone_at
        is_in_gap = is_disturbed and one.started_at >= self._trouble.oldest_view(one.gone_at)
        return one.is_stored or not (has_restarted or is_in_gap)


def _runs(pod: dict | None) -> bool:
    return bool(pod) and any("running" in one["state"] for one in pod["status"].get("containerStatuses", ()))

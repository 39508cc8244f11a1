"""Judges how the NodePool's nodes go: for a saving, for drift or for their age, and within a budget's schedule."""

from collections.abc import Iterator
from math import inf

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Member
from dra_histories.checker.replacements import may_be_refused, refusal
from dra_histories.checker.services import is_up

Faults = Iterator[tuple[str, str]]
HOUR = 3600.0
DAY = 24 * HOUR
SEARCH_SECONDS = 120.0
"""So often the played scheduler looks for nodes to take away. At the default, that would be most of the cost."""
NOTICE_SECONDS = SEARCH_SECONDS + 2
"""Within so long a running scheduler has seen that a node has expired or drifted."""
GOING_SECONDS = 900.0
"""Within so long a node goes that nothing keeps: for some searches, a drain and the end of its pods."""
START_SECONDS = 1800.0
"""So long the manual gives a replica to start."""
ROUNDING = 1.0


class Removals:
    """Is shown each event before the books are."""

    def __init__(self, books: Books) -> None:
        self._books = books
        self._edited_at: dict[ev.Template, float] = {}
        """When each former template of the NodePool was replaced."""
        self._removes: dict[str, ev.Removes] = {}
        self._kept_at: dict[str, float] = {}
        """When something last kept each node from going."""
        self._open_at: dict[str, float] = {}
        """When each last had a right to new pods."""

    def see(self, event: ev.Event) -> Faults:
        books = self._books
        match event:
            case ev.Upkeep(template) if template != books.upkeep.template:
                self._edited_at[books.upkeep.template] = books.now
            case ev.Marked(node, reason) if reason != ev.EXPIRED and self._is_frozen(books.now):
                yield "freeze", f"{node} is to go ({reason}), though `{books.upkeep.freeze.schedule}` forbids that"
            case ev.Removes(node, reason) if node in books.bought:
                yield from ((name, f"{node} is removed ({reason}), though {why}") for name, why in self._of(event))
                self._removes[node] = event
            case ev.Bound(pod, node) if node in books.bought:
                yield from self._bound(books.pods[pod], node)
            case ev.Evicted(pod, ev.NODE_DRAINED):
                found = self._drained(books.pods[pod])
                yield from ((name, f"{pod} is evicted ({event.reason}), though {why}") for name, why in found)

    def overdue(self) -> Faults:
        """Yield the nodes that should have gone by now. The books have been as they are since the last call."""
        books = self._books
        for node in (name for name, one in books.nodes.items() if one.gpus and name in books.bought):
            self._open_at[node] = max(self._open_at.get(node, 0), books.down_until, self._open_until(node))
            since = self._kept_at[node] = max(self._kept_at.get(node, 0), books.down_until, self._kept_until(node))
            if books.now > since + GOING_SECONDS:
                yield "retire", f"{node} is still there, though nothing has kept it since {since:.0f}s"

    def _bound(self, pod: Member, node: str) -> Faults:
        """A gang that runs may get a lost member back, since all of it would stop otherwise.

        A pod that was promised the node in time is no new one: its victims would have gone in vain.
        """
        books, gang, since = self._books, pod.gang, self._open_at.get(node, inf)
        is_repair = sum(gang.floor.values()) > 1 and any(one.bound_at < books.now for one in gang.members)
        promised_at, promised = pod.nomination
        chosen_at = promised_at if pod.is_nominated and promised == node else books.now
        if books.nodes[node].is_closed or (chosen_at > since + NOTICE_SECONDS and not is_repair):
            yield "retire", f"{pod.made.pod} is bound to {node}, which is closed or should be"

    def _open_until(self, node: str) -> float:
        """Return until when, up to now, it might take new pods. Drifted nodes with jobs close in turns."""
        if any(one.node == node and one.queue for one in self._books.held.places):
            # It opens for the place of a lost member, and a taint cannot tell that pod from others.
            return self._books.now
        promises = (one.nomination for one in self._books.promised)
        if any(where == node and time <= self._open_at.get(node, inf) + NOTICE_SECONDS for time, where in promises):
            # The taint would keep that pod out, too.
            return self._books.now
        is_next = any(map(_has_work, self._pods_on(node))) and not self._others_go(node)
        if_drifted = max(self._drifted_at(node), self._last_frozen()) if is_next else inf
        return min(self._expires_at(node), if_drifted, self._books.now)

    def _kept_until(self, node: str) -> float:
        """Return until when, up to now, the node had a right to stay."""
        books, pods = self._books, self._pods_on(node)
        expiry, grace = self._expires_at(node), books.upkeep.template.grace
        is_kept = any(_has_work(one) or one.gang.workload.budget or may_be_refused(books, one) for one in pods)
        is_kept |= any(one.node == node for one in books.held.places)
        if_expired = expiry + (inf if grace is None else grace) if is_kept else expiry
        # Drift waits for other places for the pods, and for a budget that other nodes may have used up.
        is_next = not (pods or books.held != ev.Held() or self._others_go(node))
        if_drifted = max(self._drifted_at(node), self._last_frozen()) if is_next else inf
        return min(if_expired, if_drifted, books.now)

    def _others_go(self, node: str) -> bool:
        return any(one.is_closed and one.gpus for name, one in self._books.nodes.items() if name != node)

    def _pods_on(self, node: str) -> list[Member]:
        return [one for one in self._books.pods.values() if one.node == node and one.runs]

    def _expires_at(self, node: str) -> float:
        bought = self._books.bought[node]
        return bought.since + bought.template.expire_after

    def _drifted_at(self, node: str) -> float:
        template = self._books.bought[node].template
        return inf if template == self._books.upkeep.template else self._edited_at[template]

    def _retired_at(self, node: str) -> float:
        return min(self._expires_at(node), self._drifted_at(node))

    def _is_frozen(self, time: float) -> bool:
        freeze = self._books.upkeep.freeze
        return any(hour * HOUR <= time < hour * HOUR + freeze.seconds for hour in freeze.hours)

    def _last_frozen(self) -> float:
        freeze, now = self._books.upkeep.freeze, self._books.now
        return max((hour * HOUR + freeze.seconds for hour in freeze.hours if hour * HOUR <= now), default=-inf)

    def _of(self, removal: ev.Removes) -> Faults:
        books, node, pods = self._books, removal.node, self._pods_on(removal.node)
        if removal.reason == ev.EXPIRED and books.now + ROUNDING < self._expires_at(node):
            yield "cause", "it has not expired"
        elif removal.reason == ev.DRIFTED and self._drifted_at(node) == inf:
            yield "cause", "it has not drifted"
        elif removal.reason == ev.UNDERUTILIZED:
            yield from self._consolidated(removal)
        elif removal.reason not in {ev.EXPIRED, ev.DRIFTED} and pods:
            yield "cause", f"{pods[0].made.pod} runs on it"
        for pod in pods if removal.reason == ev.UNDERUTILIZED or not self._is_over(node) else ():
            if why := refusal(books, pod, pods):
                yield "refused", f"{pod.made.pod} would not come back: {why}"

    def _consolidated(self, removal: ev.Removes) -> Faults:
        books, pods = self._books, self._pods_on(removal.node)
        for pod in pods:
            job = pod.gang.workload
            own = [one for one in books.pods.values() if one.gang.workload is job]
            if job.is_bare or sum(pod.gang.floor.values()) > 1 + job.serves * len(own):
                yield "saving", f"{pod.made.pod} would not come back, or stop its gang"
            elif job.serves and is_up(books, own) and not is_up(books, self._left_by_drain(pod, own)):
                yield "outage", f"{job.workload} has no ready replica elsewhere"
        staying = [one for one in removal.together if one not in self._removes]
        new = [one for one in books.bought.values() if removal.node in one.replaces and books.nodes[one.node].gpus]
        # Once a part of a merge is gone, its replacement is needed in any case.
        price = sum(one.price for one in new) if len(staying) == len(removal.together) else 0
        saved, lost = self._balance(staying, price)
        if lost > max(saved, 0):
            yield "saving", f"that is known to save {saved:.1f} at most, and loses work for {lost:.1f}"

    def _left_by_drain(self, pod: Member, own: list[Member]) -> list[Member]:
        """Return the pods of its service that stay while the pod is replaced.

        A budget over replicas of one pod keeps one of them, unless the node's grace period soon overrides it.
        """
        grace = self._books.bought[pod.node].template.grace
        has_time = grace is None or grace - pod.gang.workload.grace >= START_SECONDS
        is_paced = pod.gang.workload.budget and has_time and all(len(one.gang.running) <= 1 for one in own)
        return [one for one in own if one is not pod and (is_paced or one.node != pod.node)]

    def _balance(self, nodes: list[str], new_price: float) -> tuple[float, float]:
        """Return what the removal of these nodes saves at most, and the least that their pods' work has cost."""
        books, saved, lost = self._books, 0.0, 0.0
        hours = {node: self._known_seconds(self._pods_on(node)) / HOUR for node in nodes}
        for node in nodes:
            price = books.bought[node].price
            saved += price * hours[node]
            lost += price * max((one.worked(books.now) for one in self._pods_on(node)), default=0) / HOUR
        return saved - new_price * max(hours.values()), lost

    def _known_seconds(self, pods: list[Member]) -> float:
        """Return for how long the pods count as needing their node: up to a day, an hour if a job's end is unknown."""
        jobs = [one for one in pods if _has_work(one)]
        left = [one.bound_at + one.gang.workload.declared - self._books.now for one in jobs]
        if any(one < -ROUNDING or not pod.gang.workload.declared for pod, one in zip(jobs, left, strict=True)):
            return HOUR
        return DAY if len(jobs) < len(pods) else min(max([*left, 0]) + ROUNDING, DAY)

    def _drained(self, pod: Member) -> Faults:
        if (removal := self._removes.get(pod.node)) is None:
            yield "cause", f"{pod.node} is not being removed"
        elif removal.reason != ev.UNDERUTILIZED and _has_work(pod) and not self._is_over(pod.node):
            yield "retire", f"the grace period of {pod.node} is not over"

    def _is_over(self, node: str) -> bool:
        """Whether an expired or drifted node has waited for as long as it has to."""
        grace = self._books.upkeep.template.grace
        return grace is not None and self._books.now + ROUNDING >= self._retired_at(node) + grace


def _has_work(pod: Member) -> bool:
    job = pod.gang.workload
    return job.is_notebook or not job.is_service

"""Finds the right for an eviction. The rules are those of `dra_histories`; it is enough that they held in a view."""

from collections.abc import Iterator
from itertools import pairwise
from math import inf
from typing import NamedTuple

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Member, has
from dra_histories.checker.rights import Evictions, InWay, never_in_way
from dra_soak.checker.trouble import Trouble, moments
from dra_soak.plans import LONGEST_SKEW

DRAINED, NEVER_STARTED = "Drained", "NeverStarted"
SETUP_SECONDS = 1_200.0
"""So long a sound node may take to start a pod."""
CAUSES = {ev.MISSING_NODES: ev.MISSING_NODES} | dict.fromkeys((ev.PRIORITY, ev.SERVICE, ev.CRITICAL_POD), ev.PREEMPT)
"""By a victim's detail, the cause that goes before the reason of its promise."""


class Promise(NamedTuple):
    """What a BindRequest says of its victims. The promises of a gang have one `decision`."""

    time: float
    decision: str
    preemptor: str
    victims: dict[str, ev.Evicted]
    """By UID."""
    deletable: frozenset[str]
    """The UIDs of those that may go against a budget."""


class EvictionRights:
    def __init__(self, history: ev.History, books: Books, trouble: Trouble, is_in_way: InWay = never_in_way) -> None:
        self._history, self._books, self._trouble, self._is_in_way = history, books, trouble, is_in_way
        self._promises: dict[tuple[str, int], Promise] = {}
        self._ended: dict[tuple[str, int], float] = {}

    def see(self, now: float, old: dict | None, new: dict | None) -> None:
        """Take note of a change of a BindRequest."""
        if old and (key := _version(old)) in self._promises and (not new or _version(new) != key or has_ended(new)):
            self._ended.setdefault(key, now)
        if new and (promise := new["spec"].get("promise")) and (key := _version(new)) not in self._promises:
            decision = new["spec"].get("gang", {}).get("id") or str(key)
            preemptor = new["spec"]["podName"]
            victims = {one["uid"]: _eviction(one, promise, preemptor) for one in promise.get("victims", ())}
            marked = (one for one in promise.get("victims", ()) if one.get("borrowed") or one.get("violatesBudget"))
            deletable = frozenset(one["uid"] for one in marked)
            self._promises[key] = Promise(now, decision, preemptor, victims, deletable)

    def judge(self, pod: Member, uid: str, cause: str = "") -> tuple[ev.Evicted, str]:
        """Return the eviction with the reason that justifies it, this `cause` or any; else also what is wrong."""
        oldest, why = self._trouble.oldest_view(self._books.now), ""
        for key, promise in reversed(self._promises.items()):
            promised = promise.victims.get(uid)
            if promised and cause in {"", promised.reason} and self._ended.get(key, inf) >= oldest:
                if not (fault := self._fault_of(pod, promise)):
                    return promised, ""
                why = why or fault
        for books in moments(self._history, self._books, oldest):
            for eviction in _unpromised(pod.made) if _runs(books, pod.made) else ():
                if cause in {"", eviction.reason} and not _fault(books, [eviction], pod.made.pod):
                    return eviction, ""
        why = why or f"{pod.made.pod} is evicted, though no promise names it and neither its gang nor its GPUs failed"
        return ev.Evicted(pod.made.pod, "NoRight"), why

    def as_of(self, position: int) -> tuple[EvictionRights, Books]:
        """Return the rights and the books as they were just before this event of the history."""
        history, books = self._history[:position], Books()
        for time, event in history:
            books.now = time
            books.add(event)
        books.now = self._history[position][0]
        past = EvictionRights(history, books, self._trouble, self._is_in_way)
        past._promises, past._ended = self._promises, self._ended
        return past, books

    def ever_promised(self, uid: str) -> list[ev.Evicted]:
        """Return the pod's eviction as each promise has had it."""
        return [one.victims[uid] for one in self._promises.values() if uid in one.victims]

    def deletion_fault(self, pod: Member, uid: str) -> str:
        """Return why the pod may not be deleted, which passes any budget; empty if a promise rightly allows it."""
        name, oldest, why = pod.made.pod, self._trouble.oldest_view(self._books.now), "no promise allows that"
        for key, promise in self._promises.items():
            if uid in promise.deletable and self._ended.get(key, inf) >= oldest:
                eviction = promise.victims[uid]
                for books in moments(self._history, self._books, self._trouble.oldest_view(promise.time)):
                    if _runs(books, pod.made) and not (
                        why := Evictions(books, [eviction], books.now).why_budget_holds(books.pods[name])
                    ):
                        return ""
        return f"{name} is deleted against its budget, though {why}"

    def promised(self, pod: Member, time: float) -> ev.Evicted | None:
        """Return the pod's eviction, if a promise that is open at this time names it and no earlier pod of its name."""
        for key, promise in reversed(self._promises.items()):
            found = next((one for one in promise.victims.values() if one.pod == pod.made.pod), None)
            if found and pod.created_at <= promise.time <= time <= self._ended.get(key, inf):
                return found
        return None

    def _fault_of(self, pod: Member, promise: Promise) -> str:
        parts = [one for one in self._promises.values() if one.decision == promise.decision]
        victims = {each.pod: each for one in (*parts, promise) for each in one.victims.values()}
        first, since = "", self._trouble.oldest_view(promise.time)
        earlier = self._earlier_needs(pod.gang.name, since, promise.time)
        for books in moments(self._history, self._books, since):
            if _runs(books, pod.made):
                evicted = [
                    one
                    for name, one in victims.items()
                    if name in books.pods and books.pods[name].runs and one.preemptor in books.known
                ]
                if any(one.pod == pod.made.pod for one in evicted):
                    fault = _fault(books, evicted, pod.made.pod, self._is_in_way)
                    if not fault or any(
                        _had_right(books, evicted, pod.made.pod, one, self._is_in_way) for one in earlier
                    ):
                        return ""
                    first = first or fault
        return first or f"{pod.made.pod} is evicted for {promise.preemptor}, though it never ran beside that pod"

    def _earlier_needs(self, gang: str, since: float, decided_at: float) -> list[ev.Needs]:
        """Return the minimums that held between these times and were replaced. A PodGroup may lag behind pods."""
        edits = [(time, one) for time, one in self._history if isinstance(one, ev.Needs) and one.gang == gang]
        return [needs for (begin, needs), (until, _) in pairwise(edits) if begin <= decided_at and until >= since]


def announces_terms(value: dict) -> bool:
    """Whether it is the BindRequest for no pod that a scheduler keeps beside its Lease."""
    meta = value["metadata"]
    return "dra-scheduler.dev/terms" in meta.get("annotations", ()) and not meta.get("ownerReferences")


def has_ended(request: dict) -> bool:
    status = request.get("status", {})
    is_current = status.get("observedGeneration", 0) in {0, request["metadata"]["generation"]}
    return is_current and status.get("phase") in {"Succeeded", "Failed"}


def _eviction(victim: dict, promise: dict, preemptor: str) -> ev.Evicted:
    detail = victim.get("detail", "")
    cause = CAUSES.get(detail) or victim.get("reason", promise["reason"])
    nodes = tuple(promise.get("missingNodes", ())) if cause == ev.MISSING_NODES else None
    return ev.Evicted(victim["name"], cause, preemptor, nodes, detail)


def _version(request: dict) -> tuple[str, int]:
    return request["metadata"]["uid"], request["metadata"]["generation"]


def _runs(books: Books, made: ev.Created) -> bool:
    return made.pod in books.pods and books.pods[made.pod].made is made and books.pods[made.pod].runs


def _unpromised(made: ev.Created) -> Iterator[ev.Evicted]:
    """Yield the evictions that need no BindRequest: of a drain or a broken gang, and from a faulty or taken GPU."""
    yield from (ev.Evicted(made.pod, reason) for reason in (ev.DRAINED, ev.STALE, ev.FAULTY, ev.COLLISION))


def _fault(books: Books, evicted: list[ev.Evicted], name: str, is_in_way: InWay = never_in_way) -> str:
    """Return why this one of the victims may not be evicted. The API server keeps the budgets for an eviction."""
    now = books.now
    books.now += 2 * LONGEST_SKEW
    try:
        return next(
            (
                text
                for _, text in Evictions(books, evicted, now, is_in_way).faults()
                if text.startswith((f"{name} is", f"{name} gives"))
            ),
            "",
        )
    finally:
        books.now = now


def _had_right(books: Books, evicted: list[ev.Evicted], name: str, needs: ev.Needs, is_in_way: InWay) -> bool:
    """Whether this one of the victims may be evicted as the surplus of this minimum."""
    gang, victims = books.pods[name].gang, {one.pod for one in evicted}
    if not has([one for one in gang.running if one.made.pod not in victims], needs.minimum):
        return False
    actual, gang.needs = gang.needs, gang.needs._replace(minimum=needs.minimum)
    try:
        return not _fault(books, evicted, name, is_in_way)
    finally:
        gang.needs = actual

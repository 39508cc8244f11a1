"""Follows whole workloads within their quota that were moved, or of which a pod failed: they must run again."""

from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Gang, Member, gpus

POD_FAILURES = frozenset({"crash", "delete", "force"})
HARMLESS = frozenset({"submit", "restart", "finish", "cancel", "uncordon", "repair"})
"""What comes from outside, and takes nobody's place away."""


class Debt(NamedTuple):
    """So many pods with so many GPUs are to run again."""

    is_moved: bool
    pods: int
    gpus: int
    is_unseen: bool
    """Whether it arose while no scheduler was running, or as one stopped before it held a place."""
    since: float
    nodes: set[str]
    """Those on which it ran, and those on which places have been held since."""


class Places:
    """Is shown each event before the books are."""

    def __init__(self, books: Books) -> None:
        self._books = books
        self._debts: dict[tuple[str, str], Debt] = {}
        self._moved: set[str] = set()
        """The workloads that were moved, and that nothing else has harmed since."""
        self._placed: set[Member] = set()
        """The pods that the latest decision has bound, and that had no place before it."""

    def evicting(self, evicted: list[ev.Evicted]) -> Iterator[tuple[str, str]]:
        books = self._books
        for one in evicted:
            gang = books.pods[one.pod].gang
            name = gang.workload.workload
            if one.reason == ev.MOVED:
                self._moved.add(name)
                if not self._has_arrived(gang, evicted):
                    self._owe(gang, is_moved=True)
            elif one.reason == ev.STALE and (debt := self._debts.pop(self._key(gang), None)):
                yield _lost(self._key(gang), debt)
            else:
                self._forgive(name)

    def see(self, event: ev.Event) -> Iterator[tuple[str, str]]:
        self._follow_decision(event)
        self._follow_places(event)
        match event:
            case ev.Acted(verb, pod) if verb in POD_FAILURES:
                gang = self._books.pods[pod].gang
                self._forgive(gang.workload.workload)
                is_open = not any(self._books.nodes[one.node].is_cordoned for one in gang.running)
                has_place = is_open and not self._books.is_faulty(self._books.pods[pod])
                if has_place and gang.is_whole and len(gang.running) == sum(gang.needs.minimum.values()) > 1:
                    self._owe(gang, is_moved=False)
            case ev.Acted(verb, target) if verb not in HARMLESS:
                self._disturb(target)
            case ev.Assumed(_, node):
                self._disturb(node)
            case ev.Ended(workload, has_failed):
                if has_failed and workload in self._moved:
                    yield "moved", f"{workload} does not survive its move"
                self._forgive(workload)
            case ev.Needs(gang):
                # A workload that starts over from its first stage has other pods.
                self._debts = {key: one for key, one in self._debts.items() if key[1] != gang}
            case ev.Gone(pod) if self._is_down:
                self._forget_unseen(self._key(self._books.pods[pod].gang))
            case ev.Stopped(is_at_rest=True):
                yield from (_lost(key, debt) for key, debt in self._debts.items())

    def bound(self, gangs: list[Gang]) -> None:
        """Settle the debts that these binds have paid, or have a right to leave unpaid."""
        books = self._books
        for key, debt in list(self._debts.items()):
            workload = books.workloads[key[0]]
            pods = self._running(key)
            if len(pods) >= debt.pods:
                del self._debts[key]
                self._moved.discard(key[0])
            elif not books.is_within_quota(workload, debt.gpus - gpus(pods)) or any(
                books.outranks(one.workload, workload) for one in gangs
            ):
                del self._debts[key]

    @property
    def _is_down(self) -> bool:
        return self._books.now <= self._books.down_until

    def _follow_decision(self, event: ev.Event) -> None:
        if not isinstance(event, ev.Bound | ev.Nominated):
            self._placed.clear()
        elif isinstance(event, ev.Bound) and not (pod := self._books.pods[event.pod]).is_nominated:
            self._placed.add(pod)

    def _follow_places(self, event: ev.Event) -> None:
        if isinstance(event, ev.Held):
            for debt in self._debts.values():
                debt.nodes.update(one.node for one in event.places)
        elif isinstance(event, ev.Bound) and self._books.pods[event.pod].gang.workload.is_rivals:
            self._disturb(event.node)
        elif isinstance(event, ev.Down):
            self._note_unseen()

    def _disturb(self, target: str) -> None:
        """Forgive the debts that concern this workload, pod, node or queue."""
        node = pod.node if (pod := self._books.known.get(target)) else target
        on_node = {key[0] for key, one in self._debts.items() if node in one.nodes}
        for workload in self._books.workloads_at(target) | on_node:
            self._forgive(workload)

    def _has_arrived(self, gang: Gang, evicted: list[ev.Evicted]) -> bool:
        """Whether the same decision has bound an equal, waiting member for each victim. Binds are told first."""
        victims = {pod for one in evicted if (pod := self._books.pods[one.pod]).gang is gang}
        arrived = {one for one in self._placed if one.gang is gang and one.bound_at == self._books.now}
        return arrived.isdisjoint(victims) and _shapes(arrived) >= _shapes(victims)

    def _note_unseen(self) -> None:
        """Mark the failures of the instant in which the scheduler stops, unless it has held a place for them."""
        books = self._books
        held = {one.node for one in books.held.places if books.held_since[one] == books.now}
        for key, debt in self._debts.items():
            if debt.since == books.now and not debt.is_moved and debt.nodes.isdisjoint(held):
                self._debts[key] = debt._replace(is_unseen=True)

    def _forget_unseen(self, key: tuple[str, str]) -> None:
        """Forgive the place of a gang that ends as a whole between two schedulers: no object shows where it was."""
        if key in self._debts and self._debts[key].is_unseen and not self._running(key):
            del self._debts[key]

    def _key(self, gang: Gang) -> tuple[str, str]:
        """Return workload and gang. The pods of a Deployment come back under new names, so they count together."""
        return gang.workload.workload, "" if gang.name in self._books.pods else gang.name

    def _running(self, key: tuple[str, str]) -> list:
        return [one for one in self._books.pods.values() if one.runs and self._key(one.gang) == key]

    def _owe(self, gang: Gang, *, is_moved: bool) -> None:
        if gang.is_whole and self._books.is_within_quota(gang.workload):
            pods = self._running(self._key(gang))
            debt = Debt(is_moved, len(pods), gpus(pods), self._is_down, self._books.now, {one.node for one in pods})
            self._debts.setdefault(self._key(gang), debt)

    def _forgive(self, workload: str) -> None:
        self._moved.discard(workload)
        self._debts = {key: one for key, one in self._debts.items() if key[0] != workload}


def _shapes(pods: set[Member]) -> Counter[tuple[str, float]]:
    return Counter((one.made.part, one.made.gpus) for one in pods)


def _lost(key: tuple[str, str], debt: Debt) -> tuple[str, str]:
    if debt.is_moved:
        return "moved", f"{key[1] or key[0]} was moved within its quota, and does not get its {debt.pods} pods back"
    return "place", f"{key[1]} was whole and within its quota when a pod failed, and has lost its place"

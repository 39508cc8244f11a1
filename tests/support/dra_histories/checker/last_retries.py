"""Blames the scheduler for a workload that fails of a move or a repair that it could have been spared."""

from collections.abc import Iterator
from math import inf

from dra_histories.checker import events as ev
from dra_histories.checker.asks import Ask, can_start, victims_of
from dra_histories.checker.books import Books, Gang, has
from dra_histories.checker.exemptions import exemptions
from dra_histories.checker.places import HARMLESS, POD_FAILURES

OPTIONAL = frozenset({ev.MOVED, ev.MISSING_NODES, ev.FAULTY, ev.COLLISION})
"""The evictions to which there is always another way: to leave the pod alone."""
FOR_OTHERS = frozenset({"Preempt", "Reclaim", ev.OVERRUN, ev.IDLE})
"""The evictions that may use up a last retry. The invariant `right` judges them."""
COUNTED_SECONDS = 100.0
"""Within so long a pod has terminated, and its Job has counted it."""
LAG_SECONDS = 1.0
"""So long a controller may take to notice that a pod is gone."""


class LastRetries:
    """Is shown each event before the books are."""

    def __init__(self, books: Books) -> None:
        self._books = books
        self._needless: dict[str, tuple[float, ev.Evicted]] = {}
        """By workload, its last eviction, if there was another way and nothing else has harmed it since."""
        self._struck: set[str] = set()
        self._lost_at: dict[str, float] = {}
        """By workload, when the last pod ended that was struck from outside. A Job may count it only then."""
        self._judged: tuple[float, Gang | None] = (-inf, None)

    def see(self, event: ev.Event) -> Iterator[tuple[str, str]]:
        books = self._books
        match event:
            case ev.Evicted(pod, reason) if reason in FOR_OTHERS:
                # It counts even if the gang has just lost a pod for another reason.
                self._judged = books.now, books.pods[pod].gang
                self._needless.pop(books.pods[pod].made.workload, None)
            case ev.Evicted(pod, reason) if self._judged != (books.now, gang := books.pods[pod].gang):
                self._judged = books.now, gang
                self._needless.pop(gang.workload.workload, None)
                if reason in OPTIONAL or (reason == ev.STALE and self._could_be_repaired(gang)):
                    self._needless[gang.workload.workload] = books.now, event
            case ev.Acted(verb, target) if verb not in HARMLESS:
                for workload in books.workloads_at(target):
                    self._needless.pop(workload, None)
                self._struck |= {target} if verb in {*POD_FAILURES, ev.REJECT} else set()
            case ev.Gone(pod) if pod in self._struck:
                self._struck.remove(pod)
                self._lost_at[books.pods[pod].made.workload] = books.now
            case ev.Ended(workload, has_failed=True) if workload in self._needless:
                time, eviction = self._needless.pop(workload)
                is_of_other = (
                    books.now <= self._lost_at.get(workload, -inf) + LAG_SECONDS and eviction.pod in books.pods
                )
                if books.now <= time + COUNTED_SECONDS and not is_of_other:
                    yield "failure", f"{workload} fails of the eviction of {eviction.pod} ({eviction.reason})"

    def _could_be_repaired(self, gang: Gang) -> bool:
        """Whether its replacements exist, and have room or victims that nobody else is promised."""
        books = self._books
        pending = [one for one in gang.members if not one.node]
        ask, running = Ask(gang, [one.made.gpus for one in pending]), [one for one in books.pods.values() if one.runs]
        if not pending or ask.is_fraction or not has([*gang.running, *pending], gang.needs.minimum):
            return False
        victims = [one for one in victims_of(books, ask, running) if not books.is_spared(one.made.workload)]
        exempt = list(exemptions(books, ask, {}))
        staying = [*(one for one in running if one not in victims), *(pod for one in exempt for pod in one.pods)]
        return can_start(books, ask, staying, {node: inf for one in exempt for node in one.nodes})

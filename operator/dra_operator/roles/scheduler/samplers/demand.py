"""Passes on whose turn it is to ask autoscalers for nodes. Turns also change while nothing is decided."""

from collections.abc import Callable, Container, Iterator, Mapping
from contextlib import contextmanager
from math import inf

from dra_operator.host import monotonic
from dra_operator.logs import log
from dra_operator.roles.scheduler.leadership.term import Term
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.nodes.autoscaler_demand import AutoscalerDemand


class DemandSampler:
    """The sampler of the demand, on the scheduling thread. In each term it begins with the first decisions."""

    def __init__(
        self, cluster: Cluster, term: Term, deliver: Callable[[Mapping[str, bool]], None], turn_seconds: float
    ) -> None:
        self._demand, self._term, self._deliver = AutoscalerDemand(cluster, turn_seconds), term, deliver
        self._is_in_term: Callable[[], bool] = lambda: False

    def beyond_limits(self, decisions: Decisions, ignored: Container[str]) -> frozenset[str]:
        """Return the UIDs of the refused pods that have to wait for their turn."""
        with self._delivering():
            if not self._is_in_term():
                self._is_in_term = self._term.of_decisions()
                self._demand.take_over(monotonic())
            return self._demand.beyond_limits(decisions.conditions, monotonic(), ignored)
        return frozenset()

    def run(self, now: float) -> float:
        """Review the turns, and return when to do so again."""
        pause = inf
        if self._is_in_term():
            with self._delivering():
                pause = self._demand.review(monotonic()) - monotonic()
        return now + max(pause, 0.001)

    @contextmanager
    def _delivering(self) -> Iterator[None]:
        try:
            yield
        except Exception:  # noqa: BLE001  scheduling goes on, and the next decisions start over from the conditions
            self._is_in_term = lambda: False
            log("scheduler").exception("could not limit what pods ask of autoscalers")
        if changes := self._demand.take_changes():
            self._deliver(changes)

"""Metrics and log lines about the scheduling loop's work."""

from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from functools import cache
from typing import get_args

from dra_operator import metrics
from dra_operator.host import monotonic
from dra_operator.logs import log
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cycle.background.searches import TooLongError
from dra_scheduling.cycle.decisions import BindGroup
from dra_scheduling.cycle.events import Event
from dra_scheduling.cycle.reporter import CycleReporter, Phase
from dra_scheduling.cycle.scheduler import Backlog
from dra_scheduling.disruption.methods import DRIFTED, EMPTY, UNDERUTILIZED, Decision
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Nominated, Outcome

SECONDS = {
    Phase.ALLOCATE: metrics.CYCLE_SECONDS,
    Phase.PLAN: metrics.PLAN_SECONDS,
    Phase.DISRUPT: metrics.DISRUPTION_SECONDS,
}
SHOWN = 20
LONGEST_EVENT = 1_000

_log = log("cycle")
_step_seconds = cache(metrics.STEP_SECONDS.labels)
metrics.start_at_zero(metrics.OUTCOMES, (one.__name__.lower() for one in get_args(Outcome | Nominated)))
metrics.start_at_zero(metrics.DISRUPTIONS, (EMPTY, DRIFTED, UNDERUTILIZED))


class MetricsReporter(CycleReporter):
    """Counts and measures what the loop does, and logs what goes wrong."""

    plan_began: float | None = None
    """When the plan began that is being made in the background. To be reset if that plan is dropped."""

    def timed(self, phase: Phase) -> AbstractContextManager[object]:
        """Return a context that measures its time."""
        return self._timed_plan() if phase is Phase.PLAN else SECONDS[phase].time()

    def timed_step(self, name: str) -> AbstractContextManager[object]:
        """Return a context that measures its time."""
        return _step_seconds(name).time()

    @contextmanager
    def _timed_plan(self) -> Iterator[None]:
        """Count a plan once, from its first try until it is taken over from the background."""
        began, self.plan_began = monotonic() if self.plan_began is None else self.plan_began, None
        try:
            yield
        except TooLongError:
            self.plan_began = began
            raise
        SECONDS[Phase.PLAN].observe(monotonic() - began)

    def decided(self, outcome: Outcome | Nominated) -> None:
        """Count a decision about a pod."""
        metrics.OUTCOMES.labels(type(outcome).__name__.lower()).inc()

    def evicted_in_vain(self, pods: int) -> None:
        """Count victims whose place was not used."""
        metrics.VICTIMS_IN_VAIN.inc(pods)

    def nominated(self, pods: int) -> None:
        """Count pods that have a NodeClaim now."""
        metrics.NOMINATED_PODS.inc(pods)

    def disrupting(self, decision: Decision) -> None:
        """Count and log the nodes that were chosen to be removed."""
        metrics.DISRUPTIONS.labels(decision.reason).inc(len(decision.claims))
        names = [claim.name for claim in decision.claims]
        _log.info("disrupting nodes", reason=decision.reason, nodeclaims=names[:SHOWN], why=decision.message)

    def failed(self, phase: Phase, error: Exception, pods: Sequence[Pod]) -> None:
        """Log a defect with its traceback."""
        names = [str(pod.key) for pod in pods][:SHOWN]
        _log.error("a part of the cycle failed", phase=phase.value, pods=names, exc_info=error)

    def not_observed(self, event: Event, error: Exception) -> None:
        """Log a defect with its traceback, and the event."""
        _log.error("an event could not be taken in", scheduling_event=repr(event)[:LONGEST_EVENT], exc_info=error)


def measure(backlog: Backlog) -> None:
    """Set the figures of /metrics to what is true now."""
    metrics.DEVICES.labels("reserved").set(backlog.devices)
    metrics.QUEUE.labels("ready").set(backlog.ready)
    metrics.QUEUE.labels("waiting").set(backlog.waiting)
    metrics.QUEUE.labels("held").set(backlog.held)
    metrics.QUEUE.labels("planned").set(backlog.planned)
    metrics.IN_FLIGHT.set(backlog.in_flight)
    metrics.RESERVING_JOBS.set(backlog.reserving_jobs)
    metrics.RESERVED_NODES.set(backlog.reserved_nodes)
    metrics.COLLIDING_PODS.set(backlog.colliding)


def measure_waits(placed: Sequence[BindGroup], now: float) -> None:
    """Observe how long the jobs have waited that get their places now; a gang's surplus is no job of its own."""
    for group in placed:
        first = group.members[0]
        created = min(seconds_of(member.pod.metadata.creation_timestamp) for member in group.members)
        if created and not first.follows:
            # The API server's clock may be ahead of ours.
            metrics.JOB_WAIT_SECONDS.labels(first.queue).observe(max(now - created, 0.0))

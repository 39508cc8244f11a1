from contextlib import suppress
from contextvars import copy_context

from dra_operator.host import HOST, OperatorHost
from dra_operator.metrics import REGISTRY
from dra_operator.roles.scheduler.cycle_reporter import MetricsReporter
from dra_scheduling.cycle.background.searches import TooLongError
from dra_scheduling.cycle.reporter import Phase


class SetClock(OperatorHost):
    now = 0.0

    def monotonic(self):
        return self.now


def observed(*tries):
    """How many plans these tries count as, and their seconds. A try has a start, an end and whether it is put off."""

    def read():
        return [REGISTRY.get_sample_value(f"dra_scheduler_plan_seconds_{part}") for part in ("count", "sum")]

    def run():
        HOST.set(clock := SetClock())
        reporter = MetricsReporter()
        for start, end, is_put_off in tries:
            clock.now = start
            with suppress(TooLongError), reporter.timed(Phase.PLAN):
                clock.now = end
                if is_put_off:
                    raise TooLongError

    before = read()
    copy_context().run(run)
    return [round(after - then, 6) for then, after in zip(before, read(), strict=True)]


def test_a_plan_in_the_background_counts_once_with_all_its_time() -> None:
    assert observed((10, 11, True), (15, 16, True), (19, 20, False)) == [1, 10]


def test_the_next_plan_has_a_start_of_its_own() -> None:
    assert observed((10, 11, True), (15, 16, False), (100, 102, False)) == [2, 8]

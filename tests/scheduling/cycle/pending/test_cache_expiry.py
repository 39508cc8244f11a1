"""The loop forgets the classes of pods that have stopped coming."""

import pytest

from dra_builders.values import container, pod
from dra_scheduling.allocation.claims.pod_claims import ResolvedClaims
from dra_scheduling.cycle.events import LeadershipChanged, ObjectChanged
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.fit.pod_class import KEPT_CLASSES


@pytest.mark.parametrize(
    ("seconds", "times", "waiting", "is_kept"),
    [(100, (199,), 0, True), (100, (100, 200), 0, False), (100, (100, 200), 3, True), (0, (100, 200), 0, True)],
)
def test_a_class_goes_after_a_whole_period_without_use(
    *, seconds: int, times: tuple[int, ...], waiting: int, is_kept: bool
) -> None:
    scheduler = Scheduler(SchedulerSettings(cache_seconds=seconds))
    cluster = scheduler.cluster

    def class_of(cpu: int) -> object:
        wanting = pod("p", container(requests={"cpu": f"{cpu}m"}))
        return cluster.pod_classes.class_of(wanting, ResolvedClaims(), cluster.classes)

    scheduler.observe(LeadershipChanged(is_leading=True), 0)
    scheduler.decide(0)
    made = {cpu: class_of(cpu) for cpu in range(1, KEPT_CLASSES + 2)}
    for number in range(waiting):
        scheduler.observe(ObjectChanged(pod(f"waits-{number}")), 0)
    for now in times:
        scheduler.decide(now)

    assert class_of(KEPT_CLASSES) is made[KEPT_CLASSES]
    assert (class_of(1) is made[1]) == is_kept

"""Causes are looked for rarely, for one job of a queue, and in a large cluster in the background."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_cases.gpu_clusters import cluster_of, objects
from dra_operator.metrics import QUEUE_WAITING_WITHIN_QUOTA
from dra_operator.roles.scheduler.samplers.queue_positions import FEW_PODS
from dra_operator.roles.scheduler.samplers.quota_waits import RENEW_SECONDS, SCAN_SECONDS, QuotaWaitSampler
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.quota_waits import PATIENCE_SECONDS, QuotaWait, QuotaWaitCause, with_wait
from dra_scheduling.victims.settings import BudgetPolicy, EvictionSettings

RESPECTING = EvictionSettings(budgets=BudgetPolicy.RESPECT)
WORLD = {
    "nodes": {"n": {"gpus": 8}},
    "quotas": {"a": 4, "b": 4},
    "budgets": {"all": 0},
    "pods": {"x": {"gpus": 8, "queue": "a", "runs": "n", "budget": "all"}, "first": {"gpus": 4, "queue": "b"}},
}


@pytest.fixture(autouse=True)
def without_leftover_metric():
    """The registry is the process's, and later tests read it."""
    yield
    QUEUE_WAITING_WITHIN_QUOTA.clear()


class Copies:
    """Keeps the work that it is given, until the test lets it end."""

    def __init__(self) -> None:
        self.running = []

    @property
    def is_idle(self) -> bool:
        return not self.running

    def run(self, work, done) -> bool:
        self.running.append((work, done))
        return True


class Rig:
    def __init__(self, *more, background=None) -> None:
        self.cluster, self.now, self.is_leading, self.marks = cluster_of(WORLD, *more), NOW, True, []
        self.sampler = QuotaWaitSampler(
            self.cluster, RESPECTING, lambda: self.is_leading, self.marks.append, background, lambda: 0.0
        )
        self.after(0)

    def after(self, seconds: float):
        self.now += seconds
        waits = self.sampler.run(self.now)
        return waits and {name: (one.job, one.cause) for name, one in waits.items()}

    def add(self, **world) -> None:
        for one in objects(world):
            self.cluster.apply(one)


FIRST = {"b": ("Pod default/first", QuotaWaitCause.DISRUPTION_BUDGET)}


@pytest.mark.parametrize(("job", "found"), [("Pod default/first", FIRST), ("", FIRST), ("Pod default/gone", {})])
def test_a_new_leader_goes_on_at_once_unless_the_stored_wait_is_of_another_job(job, found):
    rig = Rig()
    rig.is_leading = False
    rig.after(1)
    queue, wait = rig.cluster.queues.objects["b"], QuotaWait(job=job, cause=QuotaWaitCause.HELD_ROOM, detail="held")
    rig.cluster.apply(replace(queue, status=with_wait(queue.status, wait, "")))

    rig.is_leading = True

    assert rig.after(1) == found


def test_a_cause_is_renewed_only_now_and_then():
    rig = Rig()
    assert rig.after(PATIENCE_SECONDS) == FIRST

    rig.add(quotas={"a": 8})

    assert rig.after(RENEW_SECONDS - SCAN_SECONDS) == FIRST
    assert rig.after(SCAN_SECONDS)["b"][1] is QuotaWaitCause.QUOTAS_EXCEED_CLUSTER
    assert [list(one) for one in rig.marks] == [[], ["first"], ["first"]]


def test_the_job_that_has_been_within_quota_longest_is_named_and_the_next_follows_without_a_gap():
    rig = Rig()
    rig.add(pods={"urgent": {"gpus": 4, "queue": "b", "priority": 9}})
    rig.after(SCAN_SECONDS)
    assert rig.after(PATIENCE_SECONDS) == FIRST

    rig.cluster.remove(Pod, rig.cluster.named("first").key)

    assert rig.after(1) == {"b": ("Pod default/urgent", QuotaWaitCause.DISRUPTION_BUDGET)}


def test_a_job_that_no_node_suits_does_not_hide_the_cause_of_a_later_one():
    rig = Rig({"pods": {"typo": {"gpus": 1, "queue": "b", "priority": 9, "spec": {"nodeSelector": {"no": "such"}}}}})
    typo = {"b": ("Pod default/typo", QuotaWaitCause.NO_SUITABLE_NODE)}
    assert rig.after(PATIENCE_SECONDS) == typo
    assert rig.after(SCAN_SECONDS) == FIRST
    assert rig.after(RENEW_SECONDS) == FIRST

    rig.cluster.remove(Pod, rig.cluster.named("first").key)

    assert rig.after(1) == typo


def test_a_replica_that_does_not_lead_leaves_the_queues_as_they_are():
    rig = Rig()
    rig.after(PATIENCE_SECONDS)
    rig.is_leading = False

    assert rig.after(1) is None


def test_a_large_cluster_is_searched_in_the_background_and_again_if_that_was_stopped():
    copies = Copies()
    rig = Rig({"pods": {"many": {"queue": "a", "count": FEW_PODS}}}, background=copies)
    assert rig.after(PATIENCE_SECONDS) == {}
    copies.running.pop()[1](None)
    assert rig.after(SCAN_SECONDS) == {}

    work, done = copies.running.pop()
    done(work())

    assert (rig.after(1), copies.running) == (FIRST, [])

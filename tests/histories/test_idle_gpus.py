"""Idle jobs give way in the histories, and the judges notice a scheduler that gets this wrong."""

import pytest

from dra_guarantee.judge import findings
from dra_histories.checker import events as ev
from dra_histories.checker.invariants import violations
from dra_histories.failures import judged
from dra_histories.idle_plans import BLIND, FIRST_IDLE, IDLE, IDLE_IN_PART, WAKE
from dra_histories.mixed_plans import plan_of
from dra_histories.plans import Plan, Step, Wish
from dra_scheduling.cluster.idle_jobs import IdleJobs
from dra_scheduling.model.metadata import gpu_idle
from dra_scheduling.victims import eviction_backoff, rights

WISHES = (
    Wish("old", "Gang", "a", size=2, has_pod_group=True, ignores_disruptions=True),
    Wish("other", "Pod", "a", gpus=2),
    Wish("new", "Pod", "b", gpus=2),
)
QUEUES = ev.QueueSet("a", 4, max_idle_time=100), ev.QueueSet("b", 0)
STORIES = {
    "idle": [Step(10, IDLE, "old")],
    "idle in part": [Step(10, IDLE_IN_PART, "old")],
    "woken": [Step(10, IDLE, "old"), Step(500, WAKE, "old")],
    "lapsed": [Step(10, IDLE, "old"), Step(20, BLIND, "old")],
    "idle too briefly": [Step(950, IDLE, "old"), Step(1020, WAKE, "old")],
    "both in turn": [Step(10, IDLE, "old"), Step(1100, IDLE, "other")],
}


def played(story, queues=QUEUES, wishes=WISHES):
    steps = [Step(0, "submit", "old"), Step(1, "submit", "other"), Step(1000, "submit", "new"), *STORIES[story]]
    return judged(Plan((ev.NodeSet("n0", 4),), queues, wishes, tuple(sorted(steps))))


def reasons(history):
    return [one.reason for _, one in history if isinstance(one, ev.Evicted)]


@pytest.mark.parametrize("story", STORIES)
def test_only_a_gang_that_is_known_to_be_idle_goes(story):
    history, found = played(story)
    assert (reasons(history), found) == ([ev.IDLE] * 2 * (story in {"idle", "both in turn"}), [])


@pytest.mark.parametrize(
    ("story", "fault", "said"),
    [
        ("lapsed", (gpu_idle, "PROOF_SECONDS", 9000), "known to be idle"),
        ("idle in part", (IdleJobs, "_holds_devices", lambda self, pod: pod.key in self.pods), "known to be idle"),
        ("both in turn", (eviction_backoff, "was_idle", lambda *_: False), "itself evicted for its idleness"),
    ],
)
def test_the_checker_notices_a_planted_fault(monkeypatch, story, fault, said):
    monkeypatch.setattr(*fault)
    assert any(said in one.text for one in played(story)[1])


def test_the_checker_notices_an_eviction_for_nobody():
    history = [
        (time, one._replace(preemptor="") if isinstance(one, ev.Evicted) else one) for time, one in played("idle")[0]
    ]
    assert any("for nobody" in one.text for one in violations(history))


def test_the_quota_judge_notices_an_idle_job_that_stays_in_the_way(monkeypatch):
    monkeypatch.setattr(rights.EvictOverruns, "may_apply", staticmethod(lambda _: False))
    queues = ev.QueueSet("a", 2, max_idle_time=100), ev.QueueSet("b", 2), ev.QueueSet("c", 0, reclaim_after=90_000)
    history, _ = played("idle", queues, (WISHES[0], WISHES[1]._replace(queue="c"), WISHES[2]))
    assert [one.invariant for one in findings(history)] == ["late"]


def test_the_invariants_hold_in_a_sample():
    judgements = [judged(plan_of(seed)) for seed in range(FIRST_IDLE, FIRST_IDLE + 36, 6)]
    assert [found for _, found in judgements if found] == []
    assert any(ev.IDLE in reasons(history) for history, _ in judgements)


def test_a_job_evicts_nobody_although_a_relabelled_namespace_gives_its_new_pods_another_group():
    history, found = judged(plan_of(FIRST_IDLE + 85))
    assert (ev.IDLE in reasons(history), found) == (True, [])

"""The first of the random histories; `make histories` plays more."""

from collections import Counter

import pytest

from dra_cases.call_counts import calls_to
from dra_cases.sampling import sample_size
from dra_histories.checker import events as ev
from dra_histories.checker.waits import account, judged_part
from dra_histories.day_two_plans import FIRST_DAY_TWO
from dra_histories.failed_starts import FIRST_UNLUCKY
from dra_histories.failures import judged
from dra_histories.foreign_plans import FIRST_FOREIGN
from dra_histories.guest_plans import FIRST_GUESTS
from dra_histories.mixed_plans import FIRST_AGED, FIRST_MIXED, mixed_plan, plan_of
from dra_histories.model_plans import FIRST_MODELS
from dra_histories.node_fault_plans import FIRST_NODE_FAULTS
from dra_histories.partner_plans import FIRST_PARTNERS
from dra_histories.plans import COSCHEDULING, KINDS, KUEUE, VERBS, VOLCANO, Plan, Step, Wish, random_plan
from dra_histories.rival_plans import FIRST_SHARED
from dra_histories.service_plans import FIRST_PLATFORMS, FIRST_SERVICES
from dra_histories.slow_plans import FIRST_SLOW
from dra_histories.two_way_plans import FIRST_TWO_WAYS
from dra_scheduling.cycle.background.early_checks import EarlyChecks
from dra_soak.planted import PLANTED

SEEDS = range(sample_size(120))


def test_the_invariants_hold_in_histories_of_every_kind_of_workload_step_and_eviction():
    failures, seen, waited = [], Counter(), Counter()
    for seed in SEEDS:
        plan = random_plan(seed)
        history, found = judged(plan, waited)
        failures += (f"make histories SEED={seed}: {one.invariant}: {one.text}" for one in found)
        seen.update(one.kind for one in plan.wishes)
        seen.update(one.verb for _, one in history if isinstance(one, ev.Acted))
        seen.update(one.reason for _, one in history if isinstance(one, ev.Evicted))

    assert failures == []
    assert judged_part(waited) >= 0.9, account(waited)
    assert seen.keys() >= {*KINDS, *VERBS, "Preempt", "Reclaim", ev.MOVED, ev.STALE, ev.FAULTY}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(FIRST_MIXED, FIRST_MIXED + 12))
def test_they_hold_where_all_features_meet(seed):
    assert judged(mixed_plan(seed))[1] == [], f"make histories SEED={seed}"


def test_they_hold_beside_a_scheduler_that_writes_late():
    played = {seed: judged(plan_of(seed)) for seed in range(FIRST_SHARED, FIRST_SHARED + sample_size(18))}

    assert {seed: found for seed, (_, found) in played.items() if found} == {}
    assert any(isinstance(one, ev.Assumed) for history, _ in played.values() for _, one in history)


@pytest.mark.long
def test_they_hold_with_several_models_and_queues_without_gpus():
    plans = {seed: plan_of(seed) for seed in range(FIRST_MODELS + 17, FIRST_MODELS + 17 + sample_size(45))}
    entries = [one for plan in plans.values() for queue in plan.queues for one in queue.models]

    assert {seed: found for seed, plan in plans.items() if (found := judged(plan)[1])} == {}
    assert {one.defined_by for one in entries} == {"", ev.BY_LABEL, ev.BY_SELECTOR}
    assert any(one.quota for one in entries)
    assert any(one.is_split for plan in plans.values() for one in plan.nodes)
    assert {one.name for plan in plans.values() for one in plan.wishes} >= {"stuck", "prep"}
    assert {one.verb for plan in plans.values() for one in plan.steps} >= {"mistype", "branch"}


@pytest.mark.long
def test_they_hold_with_the_reclaim_delay():
    plans = {seed: plan_of(seed) for seed in range(FIRST_AGED, FIRST_AGED + sample_size(18))}

    assert {seed: found for seed, plan in plans.items() if (found := judged(plan)[1])} == {}
    assert all(plan.reclaim_delay for plan in plans.values())


@pytest.mark.long
def test_they_hold_while_services_roll_out_and_are_drained():
    plans = {seed: plan_of(seed) for seed in range(FIRST_SERVICES, FIRST_SERVICES + sample_size(45))}
    played = {seed: judged(plan) for seed, plan in plans.items()}
    wishes = [one for plan in plans.values() for one in plan.wishes]

    assert {seed: found for seed, (_, found) in played.items() if found} == {}
    assert any(isinstance(one, ev.Rolled) for history, _ in played.values() for _, one in history)
    assert {one.verb for plan in plans.values() for one in plan.steps} >= {"misroll", "drain"}
    assert {one.kind for one in wishes if not one.priority} >= {"Deployment", "LWS", "RayService"}
    assert any(one.is_semi for one in wishes)
    assert any(one.further_completions for one in wishes)


@pytest.mark.long
def test_they_hold_as_platforms_run_services():
    plans = {seed: plan_of(seed) for seed in range(FIRST_PLATFORMS, FIRST_PLATFORMS + sample_size(24))}

    assert {seed: found for seed, plan in plans.items() if (found := judged(plan)[1])} == {}
    assert {one.kind for plan in plans.values() for one in plan.wishes} >= {"KServe", "Knative", "StatefulSet"}


@pytest.mark.long
def test_they_hold_on_nodes_that_announce_their_gpus_twice():
    seeds = range(FIRST_TWO_WAYS, FIRST_TWO_WAYS + sample_size(24))

    assert {seed: found for seed in seeds if (found := judged(plan_of(seed))[1])} == {}


def test_a_scheduler_that_uses_both_ways_of_a_node_is_found_to_give_a_card_twice():
    with PLANTED["both-ways"].patched():
        found = [one for seed in range(3) for one in judged(plan_of(FIRST_TWO_WAYS + seed))[1]]

    assert any(one.invariant == "device" and "the other way" in one.text for one in found)


@pytest.mark.long
def test_they_hold_while_nodes_report_faults():
    seeds = range(FIRST_NODE_FAULTS, FIRST_NODE_FAULTS + sample_size(28))

    assert {seed: found for seed in seeds if (found := judged(plan_of(seed))[1])} == {}


@pytest.mark.parametrize(
    ("name", "value", "text"),
    [
        ("cluster.node_gpus.NodeGpus.are_all_of", lambda *_: True, "its GPUs have none"),
        ("cycle.evictions.faulty_devices.NODE_SETTLE_SECONDS", 3, "has not lasted"),
        ("model.node_faults.FaultMarks.seen", lambda _, node: node, "which reports a fault"),
    ],
)
def test_a_scheduler_that_misreads_the_fault_of_a_node_is_found(monkeypatch, name, value, text):
    monkeypatch.setattr(f"dra_scheduling.{name}", value)
    plain = (seed for seed in range(FIRST_NODE_FAULTS, FIRST_NODE_FAULTS + 200) if seed % 7 in {0, 4})

    assert any(text in one.text for seed in plain for one in judged(plan_of(seed))[1])


@pytest.mark.long
def test_they_hold_for_disaggregated_sets_and_ray_jobs():
    played = {seed: judged(plan_of(seed)) for seed in range(FIRST_PARTNERS, FIRST_PARTNERS + sample_size(18))}
    started = " ".join(
        event.pod for history, _ in played.values() for _, event in history if isinstance(event, ev.Bound)
    )

    assert {seed: found for seed, (_, found) in played.items() if found} == {}
    assert all(part in started for part in ("prefill", "decode", ev.SUBMITTER))


@pytest.mark.parametrize(
    ("name", "invariant"), [("ray._submitter", "submit"), ("disaggregated_set.DisaggregatedSets.role_place", "roles")]
)
def test_a_scheduler_that_starts_one_partner_without_the_other_is_found(monkeypatch, name, invariant):
    wishes = {
        "submit": (Wish("pair", "RayJob", head_gpus=1, size=2, warm_up=100), Wish("other", "Deployment", size=2)),
        "roles": (Wish("other", "Deployment", size=2), Wish("pair", "Disaggregated", size=2)),
    }[invariant]
    steps = tuple(Step(10 * index, "submit", wish.name) for index, wish in enumerate(wishes))
    plan = Plan((ev.NodeSet("n0", 4),), (), wishes, steps)
    assert judged(plan)[1] == []

    monkeypatch.setattr(f"dra_scheduling.jobs.families.{name}", lambda *_: None)

    assert invariant in {found.invariant for found in judged(plan)[1]}


@pytest.mark.long
def test_they_hold_on_day_two():
    played = {seed: judged(plan_of(seed)) for seed in range(FIRST_DAY_TWO, FIRST_DAY_TWO + sample_size(45))}

    assert {seed: found for seed, (_, found) in played.items() if found} == {}


def test_a_staged_job_that_has_yielded_evicts_nobody_through_its_stand_ins():
    staged = Wish("staged", "JobSet", "a", size=2, is_staged=True, restarts=3)
    wishes, steps = (staged, Wish("next", "Pod", "b")), (Step(0, "submit", "staged"), Step(400, "submit", "next"))
    queues = ev.QueueSet("a", 2, max_run_time=300), ev.QueueSet("b", 0)

    history, found = judged(Plan((ev.NodeSet("n0", 2),), queues, wishes, steps))

    assert ({one.reason for _, one in history if isinstance(one, ev.Evicted)}, found) == ({ev.OVERRUN}, [])


def test_they_hold_beside_guests():
    played = {seed: judged(plan_of(seed)) for seed in range(FIRST_GUESTS, FIRST_GUESTS + 6)}

    assert {seed: found for seed, (_, found) in played.items() if found} == {}
    assert any(isinstance(one, ev.Submitted) and one.is_guest for history, _ in played.values() for _, one in history)


def test_they_hold_beside_the_jobs_of_kueue_volcano_and_coscheduling():
    plans = {seed: plan_of(seed) for seed in range(FIRST_FOREIGN + 11, FIRST_FOREIGN + 16)}

    assert {seed: found for seed, plan in plans.items() if (found := judged(plan)[1])} == {}
    assert {one.source for plan in plans.values() for one in plan.wishes} >= {KUEUE, VOLCANO, COSCHEDULING}


@pytest.mark.long
def test_they_hold_where_pods_collide_and_are_rejected():
    played = {seed: judged(plan_of(seed)) for seed in range(FIRST_UNLUCKY + 1, FIRST_UNLUCKY + 12)}
    events = [one for history, _ in played.values() for _, one in history]

    assert {seed: found for seed, (_, found) in played.items() if found} == {}
    assert ev.COLLISION in {one.reason for one in events if isinstance(one, ev.Evicted)}
    assert ev.REJECT in {one.verb for one in events if isinstance(one, ev.Acted)}


def test_they_hold_while_victims_are_checked_in_portions():
    plans, found = [plan_of(FIRST_SLOW + one) for one in (1, 19, 27, 31)], []

    calls = calls_to(lambda: found.extend(judged(one)[1] for one in plans), EarlyChecks.check, EarlyChecks.still_true)

    assert found == [[]] * len(plans)
    assert all(calls)


ONCE_FAILED = {
    "a reservation stays on its nodes when a member fits on several": 1115,
    "a waiting member takes the place of one that is moved": 10671,
    "it does not take and give up nodes in turn beside borrowers": 4143,
    "it keeps its nodes while borrowers fill its limit": 1004268,
    "a new driver comes while workers of a later job are on reserved nodes": 1003961,
    "a gang keeps its quota in order to reclaim beside a new node": 1000809,
    "a job that a kept quota holds back reserves no nodes": 1001264,
    "a gang awaits small jobs beside a service that it may reclaim": 1002014,
    "it leaves the launch of its new node to others": 1001611,
    "a borrower does not wait behind an equal pod that a budget protects": 1002517,
    "a driver counts the room of a service that it may preempt": 1002742,
    "a quota is given up when the node of its victim dies": 1003813,
    "a kept quota does not come and go beside a tainted GPU": 3720,
    "reserved nodes do not come and go at the limits of two models": 10000154,
    "nor beside borrowers that the job lacks the quota to reclaim": 10000836,
    "a replica within quota spares a borrowing one of its own service": 13001260,
    "no new replica gets the quota of a place that is lent to its worker": 12175580,
    "a share is rounded without the tainted GPU that a pod is leaving": 702360,
    "a Ray head gets its workers in a paused queue": 13175603,
    "a job evicts no more once the other scheduler has taken its place": 6087804,
    "a job that passes its queue's reservation takes that one above the quota": 12500091,
    "a queue gets no partitions while another waits for the whole GPUs that it holds": 11000200,
    "a service of higher priority moves one replica of another, and preempts the other": 40000729,
    "a blocked pod sets no timer for a move": 5500092,
}


@pytest.mark.parametrize("seed", ONCE_FAILED.values(), ids=list(ONCE_FAILED))
def test_they_hold_in_seeds_that_once_failed(seed):
    assert judged(plan_of(seed))[1] == [], f"make histories SEED={seed}"

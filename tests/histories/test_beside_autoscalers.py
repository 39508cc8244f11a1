"""Small plans beside an autoscaler, with the played controllers of real workloads."""

import pytest

from dra_histories.autoscaler import FIRST_AUTOSCALED, RACK
from dra_histories.checker import events as ev
from dra_histories.failures import judged
from dra_histories.mixed_plans import plan_of
from dra_histories.plans import Cloud, Plan, Step, Wish

either = pytest.mark.parametrize("is_karpenter", [False, True], ids=["cluster-autoscaler", "karpenter"])
GANG, LWS = Wish("g", "Gang", gpus=4, size=2), Wish("g", "LWS", gpus=4, size=3, is_staged=True)
LEADERS = {
    "LeaderReady": (LWS, 3),
    "a slow leader": (LWS._replace(warm_up=900), 3),
    "exclusive-topology": (LWS._replace(is_staged=False, in_one_rack=True), 3),
    "two replicas": (LWS._replace(copies=2), 6),
    "JobSet": (Wish("g", "JobSet", gpus=4, size=2, head_gpus=1, is_staged=True), 3),
}


def plan(cloud, *wishes, nodes=0, steps=(), queues=()):
    submits = (Step(index, "submit", one.name) for index, one in enumerate(wishes))
    return Plan(tuple(ev.NodeSet(f"n{i}", 4) for i in range(nodes)), queues, wishes, (*submits, *steps), cloud=cloud)


def bound(played):
    """Return when each pod was bound, in a history without faults and evictions."""
    history, found = judged(played)
    assert found + [one for _, one in history if isinstance(one, ev.Evicted)] == []
    return {one.pod: time for time, one in history if isinstance(one, ev.Bound)}


@either
def test_a_gang_survives_the_boot_of_its_replacement_node(is_karpenter):
    steps = (Step(100, "lose", "n1"), Step(400, "restart", number=15))
    lost = plan(Cloud((900,), is_karpenter), GANG, nodes=2, steps=steps)

    assert len(bound(lost)) == 3
    assert [one.invariant for one in judged(lost._replace(autoscaler="ignore"))[1]] == ["launch"]


@either
def test_it_waits_twenty_minutes_beyond_its_grace_period_at_most(is_karpenter):
    steps = (Step(100, "lose", "n1"), Step(1000, "restart"))
    history, _ = judged(plan(Cloud((9000,), is_karpenter), GANG, nodes=2, steps=steps))

    assert [1300 < time < 1400 for time, one in history if isinstance(one, ev.Evicted)] == [True]


@either
@pytest.mark.parametrize(("wish", "pods"), LEADERS.values(), ids=LEADERS)
def test_a_gang_with_a_leader_gets_all_its_nodes(is_karpenter, wish, pods):
    from_zero = plan(Cloud((100,) * pods, is_karpenter), wish)

    assert len(bound(from_zero)) == pods
    assert not bound(from_zero._replace(autoscaler="ignore"))


@either
def test_leaders_do_not_fill_the_last_nodes(is_karpenter):
    scarce = plan(Cloud((100, 200, 300), is_karpenter), LWS._replace(copies=3))

    assert bound(scarce).keys() == {"g-0", "g-0-1", "g-0-2"}


@either
def test_a_leader_does_not_start_if_its_queue_has_no_room_for_the_rest(is_karpenter):
    queues = (ev.QueueSet("a", 8, limit=8),)

    assert not bound(plan(Cloud((100,) * 3, is_karpenter), LWS._replace(queue="a"), queues=queues))


@pytest.mark.parametrize(("mode", "pods"), [("auto", 0), ("assume", 3)])
def test_without_an_event_a_leader_on_a_node_without_a_provider_needs_the_setting(mode, pods):
    assert len(bound(plan(Cloud((100, 100)), LWS, nodes=1)._replace(autoscaler=mode))) == pods


@pytest.mark.parametrize(("mode", "is_alone"), [("auto", False), ("assume", True)])
def test_a_leader_idles_no_gpus_of_fixed_nodes_that_will_hold_its_gang(mode, is_alone):
    steps = (Step(0, "submit", "busy"), Step(2000, "submit", "g"), Step(2500, "finish", "busy"))
    fixed = plan(Cloud((), is_karpenter=True), LWS, Wish("busy", "Pod", gpus=4), nodes=3)

    assert (bound(fixed._replace(steps=steps, autoscaler=mode))["g-0"] < 2500) == is_alone


def on_old_machines(cloud, *wishes, nodes=1, steps=()):
    """Return a plan whose nodes have a `providerID`, and are not fresh when the last wish comes, after 2000 seconds."""
    machines = tuple(ev.NodeSet(f"n{i}", 4, rack=RACK, has_provider=True) for i in range(nodes))
    submits = (Step(2000 * (one is wishes[-1]), "submit", one.name) for one in wishes)
    return Plan(machines, (), wishes, (*submits, *steps), cloud=cloud)


def starts_and_evictions(played):
    """Return their minutes since the last wish came."""
    history, found = judged(played)
    assert found == []
    return [[(time - 2000) // 60 for time, one in history if isinstance(one, kind)] for kind in (ev.Bound, ev.Evicted)]


@pytest.mark.parametrize(("wish", "pods"), LEADERS.values(), ids=LEADERS)
def test_a_leader_that_fits_an_old_machine_starts_without_any_event(wish, pods):
    assert len(bound(on_old_machines(Cloud((100,) * pods), wish, nodes=2))) == pods


def test_it_does_so_if_services_have_the_other_machines():
    assert len(bound(on_old_machines(Cloud((100, 100)), LWS._replace(name="serving"), LWS, nodes=4))) == 6


@pytest.mark.parametrize("wish", [LWS, LWS._replace(in_one_rack=True), LEADERS["JobSet"][0]._replace(gpus=2)])
def test_a_gang_starts_whole_on_fixed_machines_that_jobs_will_leave(wish):
    busy = GANG._replace(name="busy", size=8)
    fixed = on_old_machines(Cloud(()), busy, wish, nodes=9, steps=(Step(4000, "finish", "busy"),))

    assert [time >= 4000 for pod, time in bound(fixed).items() if pod.startswith("g")] == [True] * 3


@either
@pytest.mark.parametrize("wish", [LWS, LWS._replace(copies=2), LEADERS["exclusive-topology"][0]])
def test_at_the_limit_a_leader_frees_its_gpus_for_a_doubling_time_across_restarts(is_karpenter, wish):
    restarts = tuple(Step(time, "restart") for time in (2600, 4000, 9000, 12000))
    starts, evictions = starts_and_evictions(on_old_machines(Cloud((), is_karpenter), wish, steps=restarts))

    assert (starts, evictions) == (pytest.approx([0, 82], abs=1), pytest.approx([21, 103], abs=1))


def test_during_that_pause_the_gang_starts_as_soon_as_all_of_it_has_room():
    serving, ends = LWS._replace(name="serving"), (Step(4400, "delete", "serving"),)
    starts, evictions = starts_and_evictions(on_old_machines(Cloud(()), serving, LWS, nodes=4, steps=ends))

    assert (starts[3:], evictions) == ([0, 40, 40, 40], [21])


@pytest.mark.parametrize(("gpus", "retries", "evictions"), [(4, 2, [21]), (4, 1, []), (4, 0, []), (0, 2, [])])
def test_a_leader_stays_if_it_has_no_devices_or_no_retry_to_spare(gpus, retries, evictions):
    wish = Wish("g", "JobSet", gpus=gpus, head_gpus=8, is_staged=True, retries=retries)

    assert starts_and_evictions(on_old_machines(Cloud(()), wish)) == [[0], evictions]


def test_a_leader_does_not_tie_its_gang_to_a_rack_of_fixed_nodes():
    fixed = plan(Cloud((100,) * 3, is_karpenter=True), LWS._replace(in_one_rack=True), nodes=1)

    assert not bound(fixed._replace(steps=(Step(2000, "submit", "g"),)))


@pytest.mark.parametrize("cloud", [Cloud((100, 300, 500), *kind) for kind in ((), (True,), (False, True))])
def test_fresh_nodes_go_to_the_gang_and_the_small_pod_gets_the_next(cloud):
    busy = plan(cloud, GANG._replace(has_claims=cloud.has_dra), Wish("small", "Pod"), steps=(Step(200, "restart"),))

    assert [*bound(busy).values()] == [310, 310, 510]
    assert [*bound(busy._replace(autoscaler="ignore")).values()] == [110, 510, 510]


@either
def test_two_gangs_do_not_share_the_nodes_that_would_start_one(is_karpenter):
    two = plan(Cloud((100, 200, 300, 400), is_karpenter), GANG, GANG._replace(name="h"))

    assert [(pod[0], time) for pod, time in bound(two).items()] == [("g", 210)] * 2 + [("h", 410)] * 2


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(FIRST_AUTOSCALED, FIRST_AUTOSCALED + 8))
def test_the_invariants_hold_in_random_histories(seed):
    assert judged(plan_of(seed))[1] == [], f"make histories SEED={seed}"

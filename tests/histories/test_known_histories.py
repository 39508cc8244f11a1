"""Small plans in which the random histories have found faults, with the pods that are rightly evicted."""

import pytest

from dra_histories.checker import events as ev
from dra_histories.checker.cards import DRA, PLUGIN, WAYS, in_way
from dra_histories.failures import judged
from dra_histories.mixed_plans import plan_of
from dra_histories.node_fault_plans import REPORT
from dra_histories.plans import Plan, Step, Wish
from dra_histories.two_way_plans import SWITCH


def plan(gpus, wishes, *steps, queues=()):
    """Nodes with so many GPUs; a workload that no step submits is there from the start."""
    nodes = tuple(ev.NodeSet(f"n{index}", count, rack=index // 2) for index, count in enumerate(gpus))
    later = {one.target for one in steps if one.verb == "submit"}
    first = (Step(index, "submit", one.name) for index, one in enumerate(wishes) if one.name not in later)
    return Plan(nodes, tuple(queues), tuple(wishes), (*first, *steps))


CASES = {
    "a Job keeps the place of its failed pod for its last retry": (
        plan(
            [4, 4],
            [Wish("gang", "Gang", gpus=4, size=2, retries=1), Wish("rival", "Pod")],
            Step(100, "crash", "gang"),
        ),
        [],
    ),
    "a Job that awaits the end of a pod on a dead node is not backing off": (
        plan([4, 4], [Wish("gang", "Gang", gpus=4, size=2, ignores_disruptions=True)], Step(100, "die", "n0")),
        ["gang-1-1"],
    ),
    "nobody is preempted for a replacement that awaits the end of a pod on a dead node": (
        plan(
            [4, 4, 4],
            [Wish("gang", "Gang", gpus=4, size=2, ignores_disruptions=True), Wish("low", "Pod", priority="low")],
            Step(100, "die", "n0"),
        ),
        ["gang-1-1"],
    ),
    "the Job of a launcher does not excuse a worker on a dead node": (
        plan([4, 4], [Wish("mpi", "MPI", gpus=4, size=2)], Step(100, "die", "n1")),
        ["mpi-launcher-0-0", "mpi-worker-0"],
    ),
    "a Job that replaces terminating pods has its back-off beside one on a dead node": (
        plan(
            [4, 4, 4],
            [Wish("gang", "Gang", gpus=4, size=2, retries=20)],
            *(Step(200 * number, "crash", "gang") for number in range(1, 5)),
            Step(1000, "die", "n0"),
        ),
        [],
    ),
    "the pod of a scale-up makes no other worker a surplus": (
        plan(
            [4, 4],
            [
                Wish("filler", "Deployment", "b", gpus=3, size=2),
                Wish("w", "MPI", "b", size=2),
                Wish("other", "MPI", "a", size=2),
                Wish("large", "Pod", "a", gpus=4),
            ],
            Step(46, "cancel", "filler"),
            Step(146, "submit", "large"),
            Step(546, "scale", "w", 3),
            queues=[ev.QueueSet("a", 3), ev.QueueSet("b", 0)],
        ),
        # With its third GPU, queue b is above its fair share.
        ["filler-0", "w-launcher-0-0", "w-worker-0", "w-worker-1", "w-worker-2"],
    ),
    "the places of a deleted gang do not take its queue over the quota": (
        plan(
            [2, 4, 4],
            [
                Wish("lws", "LWS", "a", size=3, linger=1),
                Wish("gang", "Gang", "c", size=2, retries=0, linger=1),
                Wish("web", "Deployment", "a", size=2),
                Wish("set", "JobSet", "c", size=2),
                Wish("large", "Gang", "b", size=4),
            ],
            Step(140, "submit", "large"),
            Step(940, "cancel", "lws"),
            Step(941, "delete", "gang", 3),
            queues=[
                ev.QueueSet("ab", 6),
                ev.QueueSet("a", 3, parent="ab"),
                ev.QueueSet("b", 3, parent="ab"),
                ev.QueueSet("c", 3),
            ],
        ),
        [],
    ),
    "a queue within its quota does not pay for a sibling whose jobs are too young": (
        plan(
            [4, 4, 2],
            [
                Wish("pod", "Pod", "c", gpus=2),
                Wish("modest", "LWS", "a", size=3),
                Wish("greedy", "LWS", "b", gpus=2, size=2),
                Wish("late", "JobSet", "c", size=3),
            ],
            Step(400, "submit", "greedy"),
            Step(440, "submit", "late"),
            queues=[
                ev.QueueSet("ab", 5, reclaim_after=120),
                ev.QueueSet("a", 3, parent="ab"),
                ev.QueueSet("b", 2, parent="ab"),
                ev.QueueSet("c", 3, weight=9),
            ],
        ),
        ["greedy-0", "greedy-0-1"],
    ),
    "a running Job becomes a gang that has no room": (
        plan([4], [Wish("w", "Gang", gpus=4)], Step(400, "scale", "w", 3)),
        [],
    ),
    "a gang shrinks to one pod and grows without room": (
        plan([4], [Wish("w", "Gang", gpus=2, size=2)], Step(100, "scale", "w", 1), Step(400, "scale", "w", 3)),
        [],
    ),
    "a gang that never had room shrinks to one pod, which runs, and grows again": (
        plan(
            [2],
            [Wish("web", "Deployment"), Wish("w", "Gang", size=2)],
            Step(100, "scale", "w", 1),
            Step(400, "scale", "w", 3),
        ),
        [],
    ),
    "workers grow beyond the cluster before their launcher is created": (
        plan([4], [Wish("w", "MPI", gpus=3, is_staged=True, warm_up=100)], Step(50, "scale", "w", 2)),
        ["w-worker-0"],
    ),
    "workers grow beyond the cluster after their launcher has started": (
        plan([4], [Wish("w", "MPI", gpus=3, is_staged=True, warm_up=100)], Step(150, "scale", "w", 2)),
        [],
    ),
    "workers grow within the cluster before their launcher is created": (
        plan([4], [Wish("w", "MPI", gpus=2, is_staged=True, warm_up=100)], Step(50, "scale", "w", 2)),
        [],
    ),
    **{
        f"workers grow on {gpus} GPUs while their driver awaits a scheduler that is down": (
            plan(
                [gpus],
                [Wish("w", "JobSet", size=2, head_gpus=1, is_staged=True, warm_up=100)],
                Step(90, "restart", "", 70),
                Step(105, "scale", "w", 3),
            ),
            evicted,
        )
        for gpus, evicted in ((3, ["w-work-0-0-0", "w-work-0-1-1"]), (4, []))
    },
    "one of two Jobs of a JobSet has room to grow before the driver is created": (
        plan(
            [4, 2],
            [Wish("web", "Deployment"), Wish("w", "JobSet", size=2, copies=2, is_staged=True, warm_up=100)],
            Step(50, "scale", "w", 3),
        ),
        ["w-work-0-0-0", "w-work-0-1-1", "w-work-1-0-2", "w-work-1-1-3"],
    ),
    "there is room for only some of the lost members": (
        plan([2, 4], [Wish("w", "Ray", size=2, surplus=1, copies=2, lag=1)], Step(100, "lose", "n0")),
        [],
    ),
    "a queue is above its quota by the workers that its leader waits for": (
        plan(
            [4, 4, 4],
            [
                Wish("web", "Deployment", "b", size=2),
                Wish("lws", "LWS", "c", size=3),
                Wish("staged", "LWS", "b", "high", size=4, is_staged=True),
            ],
            Step(45, "submit", "lws"),
            Step(145, "submit", "staged"),
            Step(715, "lose", "n1"),
            queues=[ev.QueueSet("b", 4), ev.QueueSet("c", 3)],
        ),
        ["web-0"],
    ),
    "it is so while that leader still waits for its victim": (
        plan(
            [4, 2],
            [
                Wish("slow", "Pod", "c", gpus=4, linger=90),
                Wish("short", "Pod", "a", gpus=2),
                Wish("staged", "LWS", "b", gpus=2, size=2, is_staged=True),
                Wish("lent", "Pod", "b", gpus=2),
                Wish("new", "Pod", "a", gpus=2),
            ],
            Step(20, "submit", "staged"),
            Step(30, "cancel", "short"),
            Step(40, "submit", "lent"),
            Step(50, "submit", "new"),
            queues=[ev.QueueSet("a", 2), ev.QueueSet("b", 4), ev.QueueSet("c", 0)],
        ),
        ["lent", "slow"],
    ),
    "a gang is above its quota by the places that its lost members get in the moment of the reclaim": (
        plan(
            [4, 2],
            [Wish("gang", "Gang", "b", gpus=2, size=3), Wish("new", "Pod", "a", gpus=2)],
            Step(0, "collide", "gang", 2),
            Step(1, "submit", "gang"),
            Step(3, "submit", "new"),
            queues=[ev.QueueSet("a", 2), ev.QueueSet("b", 4)],
        ),
        ["gang-0-0", "gang-1-1", "gang-2-2"],
    ),
}


@pytest.mark.parametrize(("played", "evicted"), CASES.values(), ids=list(CASES))
def test_all_invariants_hold_and_only_these_pods_are_evicted(played, evicted):
    history, found = judged(played)

    assert found == []
    assert sorted(one.pod for _, one in history if isinstance(one, ev.Evicted)) == evicted


def test_two_gangs_whose_room_only_counting_takes_for_free_let_the_scheduler_sleep(monkeypatch):
    monkeypatch.setattr("dra_histories.play.MOST_IDLE_TURNS", 100)
    wishes = (
        Wish("lws", "LWS", "b", gpus=2, size=4),
        Wish("set", "JobSet", "b", gpus=2, size=2),
        Wish("mpi", "MPI", "c", gpus=2, size=3),
    )
    steps = (
        *(Step(100 * number, "submit", one.name) for number, one in enumerate(wishes, start=1)),
        Step(331, "lose", "n1"),
        Step(1231, "scale", "mpi", 2),
        Step(1251, "taint", "set"),
    )
    # Counting knows nothing of tainted devices, nor of the shareable ones in rack 1.
    nodes = tuple(ev.NodeSet(f"n{index}", 4, has_dra=index > 1, rack=index // 3) for index in range(4))
    queues = (ev.QueueSet("ab", 13), ev.QueueSet("b", 5, parent="ab"), ev.QueueSet("c", 8))

    assert judged(Plan(nodes, queues, wishes, steps, reservation_seconds=30))[1] == []


@pytest.mark.parametrize("drained", [True, False])
def test_a_surge_replica_stays_one_although_the_old_replica_was_created_anew_after_it(drained):
    def stop(time, policy):
        return Step(time, "edit", "a", fields=(("stop_policy", policy),))

    service = Wish("serve", "LWS", "a", priority="build", size=2, is_staged=True, surge=2)
    loss = stop(200, "HoldAndDrain") if drained else Step(200, "crash", "serve")
    steps = stop(100, "Hold"), Step(150, "roll", "serve"), loss, stop(300, "None")

    assert judged(plan([4], [service], *steps, queues=[ev.QueueSet("a", 2)]))[1] == []


def test_a_leader_gets_its_workers_although_a_rollout_has_begun_while_it_started():
    service = Wish("serve", "LWS", "a", priority="build", size=2, is_staged=True, warm_up=100, surge=1)
    history, found = judged(plan([4], [service], Step(5, "roll", "serve"), queues=[ev.QueueSet("a", 2)]))

    assert found == []
    assert min(time for time, one in history if isinstance(one, ev.Bound) and one.pod == "serve-0-1") == 100


def test_a_leader_starts_anew_when_its_only_node_has_changed_to_dra():
    service = Wish("serve", "LWS", size=2, is_staged=True, warm_up=100)
    known = plan([4], [service], Step(1, SWITCH, "n0", WAYS.index(DRA)))
    history, found = judged(known._replace(nodes=(in_way(known.nodes[0], PLUGIN),)))

    assert found == []
    assert [one.pod for _, one in history if isinstance(one, ev.Bound)] == ["serve-0", "serve-0", "serve-0-1"]


def test_the_gpus_that_another_scheduler_has_won_are_no_room_that_would_spare_a_victim():
    assert judged(plan_of(13_001_263))[1] == []


def test_no_place_is_owed_that_was_lost_in_the_instant_in_which_the_scheduler_stopped():
    assert judged(plan_of(12_000_817))[1] == []


def test_a_service_stays_up_if_a_later_pod_displaces_a_gang_and_leaves_room():
    assert judged(plan_of(20_000_223))[1] == []


def test_two_queues_halve_the_partitions_beside_limits_of_models():
    assert judged(plan_of(10_007_030))[1] == []


def test_the_gpus_that_another_scheduler_has_won_are_not_shared_out_while_nodes_are_missing():
    assert judged(plan_of(42_000_026))[1] == []


def test_a_leader_still_borrows_the_room_for_its_workers_after_that_has_moved():
    wishes = [Wish("serve", "LWS", "b", gpus=2, size=4, is_staged=True, warm_up=100), Wish("pod", "Pod", "a")]
    steps = Step(70, REPORT, "n1"), Step(90, "submit", "pod")
    history, found = judged(plan([4, 4, 4], wishes, *steps, queues=[ev.QueueSet("a", 6), ev.QueueSet("b", 6)]))

    assert found == []
    assert [(one.pod, one.reason) for _, one in history if isinstance(one, ev.Evicted)] == [("serve-0", ev.RECLAIM)]


@pytest.mark.parametrize(("gpus", "evicted"), [(3, []), (4, ["serve-0"])])
def test_a_pod_of_a_stopped_plugin_leaves_a_faulty_node_only_if_it_has_all_gpus(gpus, evicted):
    steps = Step(1, SWITCH, "n0", WAYS.index(DRA)), Step(20, REPORT, "n0")
    known = plan([4], [Wish("serve", "Deployment", gpus=gpus, size=1)], *steps)
    history, found = judged(known._replace(nodes=(in_way(known.nodes[0], PLUGIN),)))

    assert found == []
    assert [one.pod for _, one in history if isinstance(one, ev.Evicted)] == evicted


def test_no_borrower_is_moved_in_vain_because_a_full_node_announces_its_gpus_twice():
    assert judged(plan_of(47_000_190))[1] == []

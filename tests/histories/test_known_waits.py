"""Small plans in which a job once waited without a good reason, each with and without a restart."""

import pytest

from dra_histories.checker import events as ev
from dra_histories.failures import judged
from dra_histories.plans import GUEST, KUEUE, Plan, Step, Wish

NODES = (ev.NodeSet("n0", 4), ev.NodeSet("n1", 4, has_dra=True))
LARGE = Wish("large", "Gang", gpus=4, size=2, run_time=300)
SMALL = Wish("small", "Stream", size=10, every=400, run_time=600)
WITH_MIG = (ev.NodeSet("n0", 4, has_dra=True), ev.NodeSet("n1", 4, has_dra=True, has_mig=True))
LIMITED = (ev.QueueSet("a", 4, 4),)


def plan(*wishes, steps=(), **terms):
    """The workloads come ten seconds apart."""
    submits = (Step(10 * index, "submit", one.name) for index, one in enumerate(wishes))
    return Plan(NODES, (), wishes, (*submits, *steps), reservation_seconds=30)._replace(**terms)


def replaced_head(*steps):
    """A Ray cluster loses its head after a job has begun to wait behind it. Then a Spark driver comes."""
    return plan(
        Wish("ray", "Ray", "a", size=2, copies=2, head_gpus=1, linger=1),
        Wish("mig", "Stream", "a", has_claims=True, is_mig=True, run_time=300, every=200),
        Wish("spark", "Spark", "a", size=2),
        nodes=(ev.NodeSet("n0", 4, has_dra=True, has_mig=True), ev.NodeSet("n1", 4, has_dra=True)),
        queues=(ev.QueueSet("a", 0),),
    )._replace(
        steps=(
            Step(0, "submit", "ray"),
            Step(20, "submit", "mig"),
            Step(40, "taint", "ray", 5),
            *steps,
            Step(500, "submit", "spark"),
        )
    )


CASES = {
    "a guest lends its reserved room to a guest that it may preempt": plan(
        Wish("long", "Pod", "a", gpus=2, run_time=900),
        Wish("large", "Pod", "a", "high", gpus=4, source=GUEST),
        Wish("small", "Pod", "a", source=GUEST),
        nodes=NODES[:1],
        queues=LIMITED,
        reservation_seconds=0,
    ),
    "a reservation lets the executors of a driver pass": plan(
        Wish("spark", "Spark", head_gpus=1, warm_up=100, run_time=300), LARGE
    ),
    "a new driver does not wait for the workers of a head that was replaced": replaced_head(),
    "even if all of them were replaced, too": replaced_head(Step(200, "crash", "ray"), Step(300, "crash", "ray")),
    "a reservation that counts on evicting a service does not come and go": plan(
        Wish("set", "JobSet", "a", size=3, linger=1),
        Wish("web", "Deployment", "a", priority="low", size=2, linger=1),
        Wish("job", "Job", "a", gpus=4, linger=1),
        steps=[Step(200, "lose", "n0")],
        nodes=(ev.NodeSet("n0", 4), ev.NodeSet("n1", 4), ev.NodeSet("n2", 4)),
        queues=(ev.QueueSet("a", 5, 6),),
    ),
    "it does not await a notebook": plan(Wish("notebook", "Notebook"), LARGE, SMALL._replace(size=3)),
    "its room is lent to a lower priority": plan(
        Wish("long", "Pod", run_time=900), LARGE, SMALL._replace(size=3, priority="low")
    ),
    "and still is after another queue has passed at the moment when the rest was free": plan(
        Wish("small", "Stream", "a", size=8, every=200, run_time=300, declared=300),
        Wish("ray", "Ray", "b", "high", gpus=4, size=2),
        Wish("early", "Pod", "b", "low"),
        Wish("late", "Stream", "b", "low", gpus=2, size=2, every=670, run_time=100),
        queues=(ev.QueueSet("a", 0, reclaim_after=600), ev.QueueSet("b", 4, weight=2)),
    ),
    "a launcher's place does not move to and fro beside victims on another node": plan(
        Wish("filler", "Deployment", "b", gpus=3, size=2),
        Wish("gang", "Gang", "b", size=2),
        Wish("low", "Job", "a", "low", size=2),
        Wish("jobset", "JobSet", "a", "build", gpus=4, is_staged=True, in_one_rack=True),
        steps=[Step(25, "cancel", "filler"), Step(26, "taint", "gang", 4), Step(28, "scale", "gang", 4)],
        nodes=(ev.NodeSet("n0", 4, has_dra=True), ev.NodeSet("n1", 4, has_dra=True)),
        queues=(ev.QueueSet("a", 4, 4), ev.QueueSet("b", 4, weight=2)),
    ),
    "a gang preempts the owner of an exclusive rack, on a node that is of no use to it": plan(
        Wish("owner", "LWS", size=2, is_staged=True, in_one_rack=True),
        Wish("high", "LWS", priority="high", gpus=4, size=3),
        nodes=(ev.NodeSet("n0", 2), ev.NodeSet("n1", 4), ev.NodeSet("n2", 8, rack=1)),
    ),
    "an exclusive group is not moved to a free GPU in each of two racks": plan(
        Wish("group", "LWS", "b", size=2, is_staged=True, in_one_rack=True),
        Wish("ray", "Ray", "a", gpus=3, size=3, head_gpus=1),
        nodes=(ev.NodeSet("n0", 4), ev.NodeSet("n1", 4), ev.NodeSet("n2", 4, rack=1)),
        queues=(ev.QueueSet("a", 5), ev.QueueSet("b", 5, 5)),
    ),
    "a gang that had grown for a second is not repaired by its earlier minimum": plan(
        Wish("ray", "Ray", copies=2, head_gpus=1, linger=90),
        steps=[Step(100, "scale", "ray", 2), Step(101, "lose", "n0")],
        nodes=(ev.NodeSet("n0", 2), ev.NodeSet("n1", 3)),
    ),
    "overlapping partitions do not keep a card from a job that awaits an older pod": plan(
        Wish("old", "Pod"),
        Wish("halves", "Stream", gpus=0.5, size=17, has_claims=True, is_mig=True, run_time=300, every=200),
        LARGE._replace(gpus=3, size=1),
        nodes=WITH_MIG[1:],
    ),
    **{
        f"nor do overlapping pods keep whole GPUs {kind}": plan(
            Wish("old", "Pod", gpus=2),
            SMALL._replace(size=17, run_time=300, every=200),
            LARGE._replace(gpus=2, size=1),
            nodes=(node,),
        )
        for kind, node in {"of a plugin": NODES[0], "of a driver": NODES[1], "with MIG": WITH_MIG[1]}.items()
    },
    "a job does not starve at its limit": plan(
        SMALL._replace(queue="a"), LARGE._replace(queue="a", size=1), queues=LIMITED
    ),
    "nor if it needs a new node as well": plan(SMALL, LARGE._replace(size=3), machines=1),
    "and the other nodes have shares and partitions": plan(SMALL, LARGE._replace(size=3), machines=1, nodes=WITH_MIG),
    "nor behind jobs of its queue that ask in another way and fit the quota": plan(
        SMALL._replace(queue="a", has_claims=True),
        LARGE._replace(queue="a", size=1),
        nodes=WITH_MIG,
        queues=(ev.QueueSet("a", 2, 4), ev.QueueSet("b", 4)),
    ),
    "nor because those to whom it has lent take it over its quota": plan(
        SMALL._replace(queue="b", declared=600),
        SMALL._replace(name="low", queue="a", priority="low"),
        LARGE._replace(queue="a"),
        queues=(ev.QueueSet("a", 8), ev.QueueSet("b", 2)),
    ),
    "a job evicts for its limit, although it might get partitions and be charged less": plan(
        Wish("low", "Deployment", "a", "low", size=2),
        Wish("other", "Notebook", "b", gpus=2),
        Wish("lower", "Pod", "a", "low"),
        LARGE._replace(queue="a", size=1),
        nodes=WITH_MIG,
        queues=(*LIMITED, ev.QueueSet("b", 4)),
    ),
    "nor behind a higher priority of a queue without quota": plan(
        SMALL._replace(queue="b", priority="high"),
        LARGE._replace(queue="a"),
        queues=(ev.QueueSet("a", 8), ev.QueueSet("b", 0, reclaim_after=600)),
    ),
    "nor while its own queue fills its quota and another one passes it": plan(
        SMALL._replace(queue="a", declared=600),
        SMALL._replace(name="other", queue="b", declared=600),
        Wish("notebook", "Notebook", "b", gpus=3),
        LARGE._replace(queue="a", size=1),
        nodes=(NODES[0], ev.NodeSet("n1", 4)),
        queues=(ev.QueueSet("a", 4), ev.QueueSet("b", 5)),
    ),
    "a reservation in a queue does not send its job back and forth between nodes": plan(
        Wish("filler", "Deployment", "a", gpus=3),
        Wish("job", "Job", "a", size=2),
        Wish("ray", "Ray", "a", gpus=4),
        Wish("set", "JobSet", "a", size=2),
        steps=[Step(35, "cancel", "filler")],
        nodes=(NODES[0], ev.NodeSet("n1", 4)),
        queues=(ev.QueueSet("a", 1, 5),),
    ),
    "drivers do not fill the GPU limit of their queue": plan(
        *(Wish(name, "Spark", "a", head_gpus=2, warm_up=100, run_time=300) for name in ("first", "second")),
        queues=LIMITED,
    ),
    **{
        f"nor the GPUs of the cluster, from queues a and {queue}, with a warm-up of {seconds}": plan(
            Wish("first", "Spark", "a", head_gpus=1, warm_up=seconds, run_time=300),
            Wish("second", "Spark", queue, head_gpus=1, warm_up=seconds, run_time=300),
            nodes=(ev.NodeSet("n0", 2, has_dra=True),),
            queues=(ev.QueueSet("a", 1), ev.QueueSet("b", 2)),
        )
        for queue, seconds in (("a", 100), ("b", 100), ("b", 1))
    },
    "nor the limit of a NodePool": plan(
        *(Wish(f"app{n}", "Spark", head_gpus=2, warm_up=100, run_time=300) for n in range(4)),
        nodes=(ev.NodeSet("n0", 2),),
        machines=1,
    ),
    "the back-off does not count evictions that were of use": plan(
        Wish("low", "Deployment", priority="low", gpus=4, size=2),
        SMALL._replace(size=9, run_time=100),
        has_brake=True,
    ),
    "a pod on a dead node does not cost its Job the last retry": plan(
        Wish("gang", "Gang", "a", gpus=4, size=2, retries=1),
        steps=[Step(100, "die", "n0")],
        nodes=(NODES[0], *(ev.NodeSet(name, 4) for name in ("n1", "n2"))),
        queues=(ev.QueueSet("a", 8, 8),),
    ),
}


@pytest.mark.parametrize("restarts", [(), (Step(450, "restart"),)], ids=["one leader", "restart"])
@pytest.mark.parametrize("case", CASES.values(), ids=list(CASES))
def test_no_job_waits_without_a_good_reason(case, restarts):
    assert judged(case._replace(steps=case.steps + restarts))[1] == []


@pytest.mark.parametrize("seconds", [30, 340])
def test_a_gang_gets_its_new_node_as_soon_as_the_present_ones_are_free(seconds):
    history, faults = judged(
        plan(Wish("first", "Pod", run_time=seconds), LARGE._replace(size=3), machines=1, reservation_seconds=900)
    )
    started = min(time for time, one in history if isinstance(one, ev.Bound) and one.pod.startswith("large"))
    assert (faults, started < seconds + 90) == ([], True)


def test_later_members_get_their_held_dra_devices_at_once():
    staged = Wish("set", "JobSet", size=3, head_gpus=1, is_staged=True)
    history, faults = judged(plan(staged, nodes=(ev.NodeSet("n0", 4, has_dra=True),)))
    bound = [time for time, one in history if isinstance(one, ev.Bound)]
    assert (faults, len(bound), max(bound) < 10) == ([], 4, True)


def test_a_staged_jobset_keeps_the_place_of_the_driver_whose_failure_restarts_it():
    staged = Wish("set", "JobSet", size=3, head_gpus=1, is_staged=True, retries=0, restarts=3, lag=1, linger=90)
    case = plan(staged, Wish("rival", "Pod"), steps=[Step(200, "crash", "set", 3)], nodes=NODES[:1])
    history, faults = judged(case)
    bound = [one.pod for _, one in history if isinstance(one, ev.Bound)]
    assert (faults, len(bound), "rival" in bound) == ([], 8, False)


def test_a_waiting_surplus_pod_does_not_make_a_gang_stale_while_its_job_backs_off():
    gang = Wish("gang", "Gang", size=6, surplus=4)
    steps = [Step(100, "lose", "n1"), Step(200, "repair", "n1")]
    history, faults = judged(plan(gang, steps=steps, nodes=(ev.NodeSet("n0", 1), ev.NodeSet("n1", 4))))
    assert (faults, [one for _, one in history if isinstance(one, ev.Evicted)]) == ([], [])


def starts_of(wishes, steps=(), **terms):
    """Submit each workload at its time to nodes of 4 and 2 GPUs; return when the pods start, if no rule is broken."""
    case = plan(*wishes.values(), nodes=(NODES[0], ev.NodeSet("n1", 2)), **terms)
    submits = (Step(time, "submit", one.name) for time, one in wishes.items())
    history, faults = judged(case._replace(steps=(*submits, *steps)))
    assert faults == []
    return {one.pod: time for time, one in history if isinstance(one, ev.Bound)}


@pytest.mark.parametrize("restarts", [(), (Step(450, "restart"),)], ids=["one leader", "restart"])
@pytest.mark.parametrize("executors", [1, 3])
def test_a_new_application_runs_on_an_idle_node_and_does_not_delay_a_reserving_job(executors, restarts):
    wishes = {
        0: Wish("filler", "Pod", gpus=2, run_time=400),
        10: Wish("first", "Pod", run_time=850),
        20: Wish("big", "Pod", gpus=4, run_time=100),
        25: Wish("early", "Spark", size=executors, run_time=850),
        500: Wish("late", "Spark", run_time=300),
    }
    starts = starts_of(wishes, restarts)
    assert (starts["late-exec-0"] < 510, starts["big"] < 880) == (True, True)


def test_a_job_above_its_quota_keeps_none_from_a_later_one_within_it():
    wishes = {
        0: Wish("filler", "Pod", "c", gpus=2, run_time=200),
        10: Wish("first", "Pod", "a", "high", run_time=850),
        30: Wish("big", "Pod", "a", "high", gpus=4, run_time=100),
        80: Wish("web", "Deployment", "a", "low"),
        100: Wish("passer", "Pod", "b", run_time=850),
        300: Wish("late", "Pod", "a", "high"),
    }
    queues = (ev.QueueSet("a", 4), ev.QueueSet("b", 1), ev.QueueSet("c", 0, reclaim_after=600))
    starts = starts_of(wishes, queues=queues)
    assert starts["late"] < 310


@pytest.mark.parametrize("restarts", [(), (Step(450, "restart"),)], ids=["one leader", "restart"])
def test_a_job_that_a_sibling_queue_keeps_passing_gives_up_its_room_in_their_parents_limit(restarts):
    wishes = {
        0: SMALL._replace(queue="b"),
        10: Wish("big", "Pod", "a", gpus=4, run_time=100),
        100: Wish("late", "Pod", "a", run_time=900),
    }
    queues = (ev.QueueSet("ab", 4, 4), ev.QueueSet("a", 0, parent="ab"), ev.QueueSet("b", 2, parent="ab"))
    assert 1200 <= starts_of(wishes, restarts, queues=queues)["late"] < 1300


@pytest.mark.parametrize("restarts", [(), (Step(150, "restart"),)], ids=["one leader", "restart"])
def test_a_new_replica_reclaims_as_soon_as_its_rollout_is_within_the_quota(restarts):
    wishes = (
        Wish("web", "Deployment", "a", "build", gpus=2, surge=1),
        Wish("own", "Pod", "a", "build", gpus=2, run_time=200),
        Wish("borrower", "Pod", "b", gpus=4),
        # Beside other waiting jobs, the end of a pod wakes the replica only if a precheck sees a chance for it.
        Wish("backlog", "Deployment", "b", gpus=4, size=3),
        Wish("brief", "Pod", "a", gpus=0, run_time=130),
    )
    steps = (Step(30, "cordon", "n0"), Step(40, "roll", "web"), *restarts)
    history, faults = judged(plan(*wishes, steps=steps, queues=(ev.QueueSet("a", 4), ev.QueueSet("b", 0))))

    assert faults == []
    assert [(one.pod, time // 10) for time, one in history if isinstance(one, ev.Evicted)] == [("borrower", 21)]


@pytest.mark.parametrize(("seconds", "start"), [(30, 10), (-1, 16)], ids=["reserves", "does not"])
def test_a_lower_priority_would_delay_a_new_replica_above_the_quota(seconds, start):
    wishes = (
        Wish("web", "Deployment", "a", "build", gpus=2, surge=1),
        Wish("old", "Pod", "a", run_time=1000),
        Wish("late", "Pod", "a", run_time=1500),
    )
    steps = (Step(0, "submit", "web"), Step(10, "submit", "old"), Step(20, "roll", "web"), Step(100, "submit", "late"))
    history, faults = judged(Plan(NODES, (ev.QueueSet("a", 2, 4),), wishes, steps, reservation_seconds=seconds))

    assert faults == []
    assert [time // 100 for time, one in history if isinstance(one, ev.Bound) and one.pod == "web-1"] == [start]


@pytest.mark.parametrize("restarts", [(), (Step(305, "restart"),)], ids=["one leader", "restart"])
@pytest.mark.parametrize("is_staged", [False, True])
@pytest.mark.parametrize("rival", [Wish("rival", "Pod", "a", "high", 4), Wish("rival", "LWS", "a", "", 2, size=2)])
def test_a_safe_replica_that_is_made_anew_keeps_its_places(rival, is_staged, restarts):
    safe = Wish("safe", "LWS", "a", "", 2, size=2, head_gpus=2, is_staged=is_staged, linger=20)
    steps = (Step(300, "delete", "safe"), *restarts)
    history, faults = judged(plan(safe, rival, steps=steps, nodes=NODES[:1], queues=(ev.QueueSet("a", 8),)))

    assert faults == []
    assert [one.pod[:4] for _, one in history if isinstance(one, ev.Bound)] == ["safe"] * 4


@pytest.mark.parametrize("restarts", [(), (Step(150, "restart"),)], ids=["one leader", "restart"])
@pytest.mark.parametrize("source", ["", KUEUE])
def test_reserved_room_is_lent_to_a_placeholder_of_another_queue(source, restarts):
    wishes = (
        Wish("old", "Pod", "a", "build", gpus=2, run_time=1000),
        Wish("large", "Pod", "a", gpus=4, source=source),
        Wish("spare", "Deployment", "b", "placeholder", gpus=2),
    )
    steps = (Step(0, "submit", "old"), Step(10, "submit", "large"), Step(100, "submit", "spare"), *restarts)
    queues, classes = (ev.QueueSet("a", 2), ev.QueueSet("b", 2)), ("train", "placeholder")
    history, faults = judged(Plan(NODES[:1], queues, wishes, steps, reservation_seconds=30, optional_classes=classes))

    assert faults == []
    bound = [(one.pod, time // 100) for time, one in history if isinstance(one, ev.Bound)]
    assert bound == [("old", 0), ("spare-0", 1), ("large", 10)]

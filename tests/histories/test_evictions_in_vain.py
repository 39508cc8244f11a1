"""A second job has a right to the place that the first could get by evicting."""

from dra_histories.checker import events as ev
from dra_histories.failures import judged
from dra_histories.plans import Plan, Step, Wish


def story(gpus, queues, *jobs):
    """Return the binds and evictions of jobs that arrive 100 seconds apart. All invariants must hold."""
    nodes = tuple(ev.NodeSet(f"n{index}", count) for index, count in enumerate(gpus))
    wishes = tuple(Wish(name, "Deployment", *rest) for name, *rest in jobs)
    steps = tuple(Step(100 * index, "submit", one.name) for index, one in enumerate(wishes))
    history, found = judged(Plan(nodes, tuple(queues), wishes, steps))
    assert found == []
    return [
        f"{one.pod} starts" if isinstance(one, ev.Bound) else f"{one.pod} is evicted for {one.preemptor}"
        for _, one in history
        if isinstance(one, ev.Bound | ev.Evicted)
    ]


def test_a_job_does_not_preempt_beyond_its_fair_share_for_a_place_that_a_waiting_queue_would_take():
    """Each queue's fair share is three GPUs, and only one node has so many."""
    queues = [ev.QueueSet("a", 3), ev.QueueSet("b", 3)]
    found = story([4, 2], queues, ("low", "a", "low", 3), ("other", "b", "low", 3), ("high", "a", "high", 4))

    assert found == ["low-0 starts"]


def test_a_higher_priority_takes_the_place_that_a_job_has_reclaimed_for_its_quota():
    """If the small job yielded, its queue would never get its quota."""
    queues = [ev.QueueSet("a", 2), ev.QueueSet("b", 0)]
    found = story([4], queues, ("guest", "b", "low", 3), ("large", "a", "high", 4), ("small", "a", "low", 2))

    assert found == ["guest-0 starts", "guest-0 is evicted for small-0", "large-0 starts"]

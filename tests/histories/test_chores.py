"""An administrator's week: the rules hold, and a scheduler that breaks any one of them is found."""

from dra_histories.checker import events as ev
from dra_histories.plans import Plan, Step, Wish
from dra_histories.play import play


def test_no_nodes_are_planned_again_and_again_for_a_pod_that_awaits_a_forced_deletion():
    steps = Step(0, "submit", "slow"), Step(100, "force", "slow")
    slow, worlds = Wish("slow", "Deployment", "a", gpus=4, linger=230), set()

    history = play(
        Plan((ev.NodeSet("n0", 4, has_dra=True),), (ev.QueueSet("a", 4),), (slow,), steps, machines=1), worlds.add
    )

    assert [(time, one.node) for time, one in history if isinstance(one, ev.Bound)] == [(0, "n0"), (340, "n0")]
    assert sum(what == "a plan of nodes" for _, what in worlds.pop().work) <= 5

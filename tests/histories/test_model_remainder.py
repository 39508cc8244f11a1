"""Services of queues that do not name a model, on what one team's quota leaves of it."""

from collections import Counter

import pytest

from dra_histories.checker import events as ev
from dra_histories.failures import judged
from dra_histories.plans import Plan, Step, Wish


@pytest.mark.parametrize("verb", ["roll", "misroll"])
@pytest.mark.parametrize("restart", [(), (Step(106, "restart"),)], ids=["running", "restarted"])
def test_a_rollout_gives_neither_its_part_away_nor_takes_the_quota(verb, restart):
    nodes = (ev.NodeSet("n", 8, model="h100"),)
    queues = ev.QueueSet("a", 4, models=(ev.ModelTerms("h100", 4),)), ev.QueueSet("b", 6), ev.QueueSet("c", 4)
    wishes = (
        Wish("web", "Deployment", "b", "build", gpus=1, size=4, surge=1, warm_up=4),
        Wish("later", "Deployment", "c", "build", gpus=1, size=2),
        Wish("team", "Gang", "a", gpus=1, size=4),
    )
    steps = Step(0, "submit", "web"), Step(50, "submit", "later"), Step(100, verb, "web"), *restart

    history, found = judged(Plan(nodes, queues, wishes, (*steps, Step(400, "submit", "team"))))

    workloads = {one.pod: one.workload for _, one in history if isinstance(one, ev.Created)}
    bound = Counter(workloads[one.pod] for _, one in history if isinstance(one, ev.Bound))
    assert not found
    assert bound == {"web": 8 if verb == "roll" else 5, "team": 4}

"""Adds to any plan: maximum idle times, notebooks, work that wants their GPUs, and outages of Prometheus."""

from random import Random
from typing import NamedTuple

from dra_histories.plans import Step, Wish, leaves_of
from dra_soak.idleness.prometheus import OUTAGES, Outage

MEASURED = "DRA_PROMETHEUS_URL", "http://prometheus.invalid"


class UsePlan(NamedTuple):
    """Pods change their ways `until` this time. `fixed` says when some workloads are busy; dice do so for the rest."""

    until: float
    outages: tuple[Outage, ...] = ()
    fixed: tuple[tuple[str, tuple[tuple[float, float], ...]], ...] = ()


def with_measured_use(plan, seed: int):
    dice, first = Random(f"use {seed}"), min(one.time for one in plan.steps)
    limit = dice.choice([60, 60, 300])
    queues = tuple(one._replace(max_idle_time=limit) if dice.random() < 0.85 else one for one in plan.queues)
    leaves = leaves_of(queues) or [""]
    idlers = [Wish(f"idler{i}", "Notebook", dice.choice(leaves), "high", gpus=dice.choice([1, 2])) for i in range(2)]
    size = max(sum(one.gpus for one in plan.nodes) // 2, 2)
    taker = Wish("taker", "Deployment", dice.choice(leaves), "high", gpus=2, size=size)
    comes = first + dice.choice([450, 500, 600])
    steps = [*(Step(first, "submit", one.name) for one in idlers), *plan.steps, Step(comes, "submit", taker.name)]
    steps.append(Step(comes + 400, "cancel", taker.name))
    begins = (comes + dice.randint(-300, 200) for _ in range(dice.choice([0, 1, 1, 2])))
    outages = tuple(Outage(dice.choice(OUTAGES), at, at + dice.choice([20, 100, 200])) for at in begins)
    wakes = comes + dice.randint(-200, 30)
    fixed = ((idlers[0].name, ()), (idlers[1].name, dice.choice([(), ((wakes, wakes + 40),)])))
    return plan._replace(
        queues=queues,
        wishes=(*plan.wishes, *idlers, taker),
        steps=tuple(sorted(steps, key=lambda one: one.time)),
        settings=(*plan.settings, MEASURED),
        use=UsePlan(max(one.time for one in steps), outages, fixed),
    )

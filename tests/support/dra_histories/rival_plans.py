"""Adds a second scheduler to a plan, with workloads that come just when ours want room or give it up."""

from random import Random

from dra_histories.checker.events import NodeSet
from dra_histories.plans import RIVAL, Plan, Rival, Step, Wish

FIRST_SHARED = 6_000_000
LAGS = ((0.03, 0.03, 1), (0.03, 3, 9, 19), (12, 19))


def crowded_plan(seed: int) -> Plan:
    """Return two minutes in which the GPUs of one or two nodes change hands every few seconds."""
    dice = Random(f"crowded {seed}")
    nodes = tuple(NodeSet(f"n{i}", dice.choice([2, 4]), dice.random() < 0.5) for i in range(dice.randint(1, 2)))
    wishes = tuple(Wish(f"serve{gpus}", "Deployment", gpus=gpus, size=dice.randint(1, 4)) for gpus in (1, 2))
    steps = [Step(0, "submit", one.name) for one in wishes]
    verbs = dice.choices(["delete", "scale", "restart"], [6, 4, 1], k=12)
    steps += (Step(dice.randint(1, 120), verb, dice.choice(wishes).name, dice.randint(1, 4)) for verb in verbs)
    return Plan(nodes, (), wishes, tuple(sorted(steps)))


def with_rival(plan, seed: int):
    """Return the plan of a history or a soak with that scheduler."""
    dice, wishes, steps = Random(f"rival {seed}"), [], []
    has_dra = any(one.has_dra for one in plan.nodes)
    times = [max(one.time - dice.choice([0, 0, 1, 8, 50]), 0) for one in dice.choices(plan.steps, k=dice.randint(3, 6))]
    for index, time in enumerate(times):
        name, kind = f"rival{index}", dice.choice(["Pod", "Deployment", "Deployment"])
        wish = Wish(name, kind, gpus=dice.choice([1, 1, 2]), size=dice.randint(1, 4), source=RIVAL)
        wishes.append(wish._replace(has_claims=has_dra and dice.random() < 0.5))
        seconds = dice.choice([5, 40, 100, 300])
        steps += [Step(time, "submit", name), Step(time + seconds, "cancel", name)]
        steps.append(
            Step(time + dice.randrange(1, seconds), dice.choice(["scale", "delete"]), name, dice.randint(1, 4))
        )
    deaths = ((dice.choice(times) + dice.choice([0, 5, 15]), dice.choice([10, 120])),) * (dice.random() < 0.4)
    return plan._replace(
        wishes=(*plan.wishes, *wishes),
        steps=tuple(sorted((*plan.steps, *steps), key=lambda one: one.time)),
        rival=Rival(dice.choice(LAGS), deaths, nominates=dice.random() < 0.6, seed=seed),
    )

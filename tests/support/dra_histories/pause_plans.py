"""Plans in which a queue is paused or drained for a while."""

from random import Random

from dra_histories.checker.events import DRAIN, HOLD
from dra_histories.plans import Plan, Step

COURSES = [(HOLD,), (HOLD,), (HOLD,), (DRAIN,), (HOLD, DRAIN), (DRAIN, HOLD)]


def with_pauses(plan: Plan, seed: int) -> Plan:
    dice = Random(f"pauses {seed}")
    if not plan.queues or dice.random() < 0.4:
        return plan
    wish = dice.choice(plan.wishes)
    own = next((one for one in plan.queues if one.name == wish.queue), plan.queues[0])
    queue = dice.choice([own.name, own.parent or own.name])
    time = dice.choice(plan.steps[:8]).time + dice.choice([0, 1, 10, 60])
    steps = [Step(time + dice.choice([1, 30]), dice.choice(["crash", "delete"]), wish.name, dice.randrange(6))]
    for policy in (*dice.choice(COURSES), "None"):
        steps.append(Step(time, "edit", queue, fields=(("stop_policy", policy),)))
        time += dice.choice([2, 200, 500, 900])
    return plan._replace(steps=(*plan.steps, *steps))

"""Plans in which users flood a queue that has fair sharing."""

from random import Random

from dra_histories.plans import TRAIN, Plan, Step, Wish


def with_users(plan: Plan, seed: int) -> Plan:
    """Add bursts of equal pods. By the label `app`, which is set at times instead, each workload is a user."""
    dice, queues = (
        Random(f"users {seed}"),
        sorted({one.queue for one in plan.wishes} & {one.name for one in plan.queues}),
    )
    if not queues or dice.random() < 0.5:
        return plan
    queue, time, wishes, steps = dice.choice(queues), dice.randrange(5, 200), [], []
    priority = TRAIN if TRAIN in plan.optional_classes else ""
    for user, most in (("ann", 10), ("bob", 5), ("eve", 3)):
        for index in range(dice.randint(most // 2, most)):
            wishes.append(Wish(f"{user}{index}", "Pod", queue, priority, run_time=dice.randrange(60, 500), user=user))
            steps.append(Step(time, "submit", wishes[-1].name))
        time += dice.choice((0, 0, 20, 100))
    by = {one.name: dice.choice(("", "Namespace", "app")) for one in plan.queues}
    if dice.random() < 0.3:
        steps.append(Step(time + 10, "edit", queue, fields=(("fair_by", "user"),)))
    else:
        by[queue] = "user"
    fair = tuple(one._replace(fair_by=by[one.name]) for one in plan.queues)
    return plan._replace(queues=fair, wishes=(*plan.wishes, *wishes), steps=(*plan.steps, *steps))

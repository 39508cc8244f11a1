"""Queues with a default and a maximum run time, from the start or set while jobs run."""

from random import Random

from dra_histories.plans import Plan, Step


def with_run_times(plan: Plan, seed: int) -> Plan:
    dice = Random(f"run times {seed}")
    if dice.random() < 0.4 or not plan.steps:
        return plan
    queues, steps, end = [], list(plan.steps), int(max(one.time for one in plan.steps))
    used = {one.queue for one in plan.wishes} - {one.parent for one in plan.queues}
    for queue in plan.queues:
        longest, terms = dice.choice([40, 120, 400, 1200]), {}
        if queue.name in used and dice.random() < 0.8:
            terms = {"max_run_time": dice.choice([None, longest, longest])}
            terms["default_run_time"] = dice.choice([None, None, 60, 900])
            if dice.random() < 0.6:
                fields = (("max_run_time", longest * dice.choice([1, 1, 12]) // 4),)
                steps.append(Step(dice.randint(1, end + 1), "edit", queue.name, fields=fields))
        queues.append(queue._replace(**terms))
    wishes = (one._replace(declared=2000) if not one.every and dice.random() < 0.15 else one for one in plan.wishes)
    return plan._replace(queues=tuple(queues), wishes=tuple(wishes), steps=tuple(steps))

"""Plans with KAI's terms for moves: a queue's minimum runtime, and workloads that are not safe to disrupt."""

from random import Random

from dra_histories.plans import Plan


def with_move_terms(plan: Plan, seed: int) -> Plan:
    dice = Random(f"move terms {seed}")
    if seed % 13 not in {1, 2, 3, 4}:
        return plan
    queues = tuple(one._replace(move_after=dice.choice([None, 0, 120, 900])) for one in plan.queues)
    wishes = tuple(one._replace(is_pinned=dice.random() < 0.3) for one in plan.wishes)
    return plan._replace(queues=queues, wishes=wishes)

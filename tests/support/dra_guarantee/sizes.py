"""The two sizes of worlds, and how a failing one of each is made smaller."""

from collections import Counter
from collections.abc import Callable, Collection
from typing import NamedTuple

from dra_guarantee import real_worlds, worlds
from dra_guarantee.judge import judge
from dra_histories.failures import shrunk
from dra_histories.plans import PLACEHOLDER, Plan


class Size(NamedTuple):
    world_of: Callable[[int], Plan]
    kinds_of: Callable[[int], list[str]]
    worlds: int
    """So many make a campaign."""


SIZES = {
    "small": Size(worlds.world_of, worlds.kinds_of, 5000),
    "real": Size(real_worlds.world_of, real_worlds.kinds_of, 1000),
}


def smallest(plan: Plan, finding: str) -> Plan:
    """Return a smaller world with the same finding. One of real size loses nodes, at first half of them at once."""
    if not plan.is_real_size:
        return shrunk(plan, finding, judge)

    def if_failing(smaller: Plan) -> Plan:
        return smaller if smaller.is_real_size and any(one.invariant == finding for one in judge(smaller)[1]) else plan

    for name in [one.name for one in plan.wishes if not one.places]:
        plan = if_failing(_with_wishes(plan, [one for one in plan.wishes if one.name != name]))
    count = len(plan.nodes)
    while count := count // 2:
        names = [one.name for one in plan.nodes]
        for first in range(0, len(names), count):
            plan = if_failing(without_nodes(plan, names[first : first + count]))
    return plan


def without_nodes(plan: Plan, names: Collection[str]) -> Plan:
    """Return the world without these nodes and their pods. Quotas shrink too, so that teams borrow what they did."""
    models = {one.name: one.model for one in plan.nodes}
    less, wishes = Counter(), []
    for wish in plan.wishes:
        places = tuple(one for one in wish.places if one[0] not in names)
        for node, _ in (one for one in wish.places if one not in places and wish.priority != PLACEHOLDER):
            less[wish.queue, models[node]] += wish.gpus
        if size := wish.size - len(wish.places) + len(places):
            terms = {"surplus": min(wish.surplus, size - 1), "budget": min(wish.budget, size)}
            wishes.append(wish._replace(places=places, size=size, **terms))
    nodes = tuple(one for one in plan.nodes if one.name not in names)
    teams = [one for one in plan.queues if all(other.parent != one.name for other in plan.queues)]
    quotas = Counter()
    for model in dict.fromkeys(models.values()):
        for team in teams:
            quotas[team.name, model] = max((team.terms(model) if model else team).quota - less[team.name, model], 0)
        capacity = sum(one.gpus for one in nodes if one.model == model)
        while sum(quotas[one.name, model] for one in teams) > capacity:
            quotas[max(((one.name, model) for one in teams), key=quotas.get)] -= 1
    queues = []
    for queue in plan.queues:
        own = {queue.name, *(one.name for one in teams if one.parent == queue.name)}
        terms = tuple(one._replace(quota=quotas[queue.name, one.name]) for one in queue.models)
        queues.append(queue._replace(quota=sum(n for (team, _), n in quotas.items() if team in own), models=terms))
    steps = tuple(one for one in plan.steps if one.target not in names)
    return _with_wishes(plan._replace(nodes=nodes, queues=tuple(queues), steps=steps), wishes)


def _with_wishes(plan: Plan, wishes: list) -> Plan:
    gone = {one.name for one in plan.wishes} - {one.name for one in wishes}
    return plan._replace(wishes=tuple(wishes), steps=tuple(one for one in plan.steps if one.target not in gone))

"""Plans with several GPU models, pods that can never start, a queue without GPUs, and edits of the tree."""

from math import inf
from random import Random

from dra_histories.checker.events import BY_LABEL, BY_SELECTOR, SMALL_SECONDS, ModelTerms, NodeSet, QueueSet
from dra_histories.manifests import BY_UNKNOWN_FIELD
from dra_histories.plans import VERBS, Plan, Step, Wish, leaves_of, random_steps, random_wish
from dra_soak.cluster_objects import MACHINE

FIRST_MODELS = 10_000_000
MODELS = MACHINE.model, "t4", "a100"
CPU_QUEUE = "etl"
OF_EQUAL_PODS = {"Pod", "Notebook", "Deployment", "Job", "Gang", "Stream"}


def contested_plan(seed: int) -> Plan:
    """Return teams with little quota, of which the first fills the cluster or a part of it. So shares decide."""
    dice = Random(f"contested {seed}")
    dra = dice.choice([0, 0.5, 1])
    nodes = [NodeSet(f"n{i}", 4, dice.random() < dra, rack=i // 2) for i in range(dice.choice([2, 3, 3]))]
    names = dice.choice(["ab", "ab", "abc"])
    queues = [QueueSet(one, dice.choice([0, 0, 0, 2]), weight=dice.choice([1, 1, 1, 2])) for one in names]
    each = dice.choice([1, 2, 2])
    wishes = [Wish("first", dice.choice(["Job", "Deployment"]), "a", gpus=each, size=dice.choice([4, 8, 8]) // each)]
    for name in names[1:]:
        kind = dice.choice(["Deployment", "Job", "Gang"])
        wishes.append(Wish(f"team{name}", kind, name, gpus=dice.choice([1, 2]), size=dice.choice([1, 2, 2, 3])))
    wishes = [one._replace(has_claims=dra == 1 and dice.random() < 0.5, retries=20) for one in wishes]
    if dra and dice.random() < 0.4:
        nodes.append(NodeSet("mig", 2, has_dra=True, rack=2, has_mig=True, is_split=True))
        halves = Wish("", "Deployment", gpus=0.5, has_claims=True, is_mig=True)
        users = dice.sample(names, dice.randrange(3))
        wishes += (halves._replace(name=f"halves{one}", queue=one, size=dice.choice([2, 4])) for one in users)
    wishes += (random_wish(dice, index, [*names], has_dra=dra == 1) for index in range(dice.randrange(2)))
    steps = [Step(index and dice.choice([5, 100, 700]), "submit", one.name) for index, one in enumerate(wishes)]
    for verb in dice.choices([*VERBS], [*VERBS.values()], k=dice.randrange(3)):
        steps += random_steps(dice, Step(dice.choice([6, 101, 400, 701, 1200]), verb), nodes, [*names], wishes)
    steps.sort(key=lambda one: one.time)
    return Plan(*map(tuple, (nodes, queues, wishes, steps)), reservation_seconds=dice.choice([30, 900]))


def with_models(plan: Plan, seed: int) -> Plan:
    """Return the plan on two or three models, with about half of its workloads tied to one."""
    dice = Random(f"models {seed}")
    models = [*MODELS[:2], *dice.choices(MODELS, [3, 1, 2], k=len(plan.nodes) - 2)]
    nodes = tuple(one._replace(model=model) for one, model in zip(plan.nodes, models, strict=True))
    tied = dice.choice([0.3, 0.6, 0.9])
    wishes = tuple(_tied(dice, one, nodes) if dice.random() < tied else one for one in plan.wishes)
    plan = plan._replace(nodes=nodes, wishes=wishes)
    for add, chance in ((_with_entries, 0.6), (_with_stuck_job, 0.35), (_with_cpu_queue, 0.35), (_with_edit, 0.25)):
        plan = add(dice, plan) if plan.queues and dice.random() < chance else plan
    return plan._replace(steps=tuple(sorted(plan.steps, key=lambda one: one.time)))


def _tied(dice: Random, wish: Wish, nodes: tuple[NodeSet, ...]) -> Wish:
    """Most want the same model. Fractions are tied by their kind already."""
    return wish if wish.gpus < 1 else wish._replace(model=dice.choice([nodes[0], dice.choice(nodes)]).model)


def _with_entries(dice: Random, plan: Plan) -> Plan:
    """Return the plan with limits of some models, and with quotas that are a part of each queue's GPUs."""
    queues, leaves = {one.name: one for one in plan.queues}, leaves_of(plan.queues)
    for model in [*dict.fromkeys(one.model for one in plan.nodes)][: dice.choice([1, 1, 3])]:
        nodes = [one for one in plan.nodes if one.model == model]
        way = dice.choice([BY_LABEL, BY_SELECTOR, BY_SELECTOR]) if all(one.has_dra for one in nodes) else BY_LABEL
        left, definer = sum(one.gpus for one in nodes) * (dice.random() < 0.6), dice.choice(leaves)
        for name, queue in queues.items():
            if name != definer and queue.weight == 1 and dice.random() < 0.2:
                continue
            unspent = queue.quota - sum(one.quota for one in queue.models)
            quota = min(dice.choice([1, 2, 2, 4]), left, unspent) * (name in leaves)
            limit = dice.choice([inf, inf, quota, quota + 2]) if name in leaves else dice.choice([inf, max(left, 4)])
            terms = ModelTerms(model, quota, limit, way if name == definer or dice.random() < 0.5 else "")
            queues[name], left = queue._replace(models=(*queue.models, terms)), left - quota
    return plan._replace(queues=tuple(queues.values()))


def _with_stuck_job(dice: Random, plan: Plan) -> Plan:
    """Return the plan with pods of an unknown model, too large for any node, or non-preemptible without quota."""
    wish = Wish("stuck", dice.choice(["Deployment", "Gang"]), "idle", gpus=2, size=2)
    model = BY_UNKNOWN_FIELD if len(plan.steps) % 2 else "mistyped"
    why = dice.choice([{"model": model}, {"gpus": 5}, {"priority": "build"}])
    return _with_team(dice, plan, wish._replace(**why))


def _with_cpu_queue(dice: Random, plan: Plan) -> Plan:
    """Return the plan with pods without GPUs, which take the CPUs that the others need."""
    wishes = (
        one._replace(cpus=int(10 * one.gpus)) if one.kind in OF_EQUAL_PODS and one.gpus >= 1 else one
        for one in plan.wishes
    )
    wish = Wish("prep", dice.choice(["Deployment", "Job", "Gang"]), CPU_QUEUE, gpus=0, cpus=dice.choice([30, 60]))
    wish = wish._replace(size=dice.randint(1, len(plan.nodes)) * 60 // wish.cpus, retries=20)
    if any(one.every for one in plan.wishes) and dice.random() < 0.5:
        wish = wish._replace(kind="Stream", size=18, every=250, run_time=SMALL_SECONDS, cpus=30)
    priority = dice.choice(["low", "train", "train", "high", "build"])
    return _with_team(dice, plan._replace(wishes=tuple(wishes)), wish._replace(priority=priority))


def _with_team(dice: Random, plan: Plan, wish: Wish) -> Plan:
    time = dice.choice([one for one in plan.steps if one.target != "old"][:3]).time
    steps = Step(time, "submit", wish.name), *plan.steps
    return plan._replace(queues=(*plan.queues, QueueSet(wish.queue, 0)), wishes=(*plan.wishes, wish), steps=steps)


def _with_edit(dice: Random, plan: Plan) -> Plan:
    """Return the plan with a queue in use that gets a child, or for a while a parent that does not exist."""
    wish = dice.choice([one for one in plan.wishes if one.queue] or [Wish("", "", plan.queues[-1].name)])
    step = Step(dice.choice(plan.steps).time + dice.choice([1, 50]), dice.choice(["mistype", "branch"]), wish.queue)
    steps = [step, Step(step.time + dice.choice([5, 100]), "delete", wish.name)]
    if step.verb == "mistype":
        steps.append(step._replace(time=step.time + dice.choice([30, 600]), verb="correct"))
    return plan._replace(steps=(*plan.steps, *steps))

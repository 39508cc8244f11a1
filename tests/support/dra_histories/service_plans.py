"""Plans with services that roll out, scale and are drained beside other work. Most name no priority."""

from math import inf
from random import Random

from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.plans import (
    INFERENCE,
    KUEUE,
    PLACEHOLDER,
    TRAIN,
    VERBS,
    Plan,
    Step,
    Wish,
    leaves_of,
    random_steps,
    random_wish,
)

FIRST_SERVICES, FIRST_PLATFORMS = 12_000_000, 12_500_000
ROLLING = {"Deployment", "LWS"}
SERVICE_VERBS = {"roll": 6, "misroll": 2, "scale": 3, "drain": 3, "delete": 1}
"""The pods of a `misroll` never get ready."""


def serving_plan(seed: int) -> Plan:
    """Return services whose queue has about the quota that they need, and work that wants their GPUs."""
    dice = Random(f"serving {seed}")
    dra = dice.choice([0, 0.5, 1])
    nodes = [NodeSet(f"n{i}", 4, dice.random() < dra, rack=i // 2) for i in range(dice.choice([2, 3, 4]))]
    names = dice.choice([[], ["a"], *[["a", "b"]] * 4])
    services = [_service(dice, index, names[:1], nodes) for index in range(dice.choice([1, 1, 2]))]
    quota = min(sum(one.gpus * one.size * one.copies for one in services), 4 * len(nodes))
    quota += dice.choice([-1, 0, 0, 0, 1])
    queues = [
        QueueSet("a", quota, dice.choice([inf, inf, inf, quota, quota + 2])),
        QueueSet("b", dice.choice([0, *[max(4 * len(nodes) - quota, 0)] * 2])),
    ][: len(names)]
    others = [random_wish(dice, index, names, has_dra=dra == 1) for index in range(dice.randint(1, 2))]
    kind, priority = dice.choice([("Notebook", "build"), ("Pod", "high"), ("Gang", TRAIN), ("Gang", TRAIN)])
    large = Wish("large", kind, dice.choice(names or [""]), priority, gpus=dice.choice([2, 4, 4]))
    others.append(large._replace(size=dice.randint(1, len(nodes))) if kind == "Gang" else large)
    steps = [Step(dice.choice([1, 1, 20]), "submit", one.name) for one in services]
    if services[0].kind in ROLLING and dice.random() < 0.5:
        # A rollout that needs more than a strict quota seldom comes by chance.
        services[0] = services[0]._replace(priority="build", surge=dice.choice([1, 1, 2]))
        steps.append(Step(dice.choice([25, 150]), dice.choice(["roll", "roll", "misroll"]), services[0].name))
    steps += (Step(dice.choice([0, 30, 200, 600, 900]), "submit", one.name) for one in others)
    for verb in ("restart", *dice.choices([*VERBS], [*VERBS.values()], k=dice.randrange(3))):
        step = Step(dice.choice([32, 160, 201, 410, 601, 1000]), verb)
        steps += random_steps(dice, step, nodes, names, [*services, *others])
    steps.sort(key=lambda one: one.time)
    parts = nodes, queues, (*services, *others), steps
    return Plan(*map(tuple, parts), reservation_seconds=dice.choice([30, 900]))


def with_services(plan: Plan, seed: int) -> Plan:
    """Return the plan with at least one service and things that happen to it, and with or without default classes."""
    dice = Random(f"services {seed}")
    classes = dice.choice([(TRAIN, INFERENCE), (TRAIN, INFERENCE), ()])
    wishes, steps = [*plan.wishes], [*plan.steps]
    if all(one.name != "serve0" for one in wishes):
        wishes.append(_service(dice, 0, leaves_of(plan.queues), plan.nodes))
        steps.append(Step(dice.choice([one for one in steps if one.target != "old"][:3]).time, "submit", "serve0"))
    wishes = [_with_terms(dice, one, classes) for one in wishes]
    submitted = {one.target: one.time for one in steps if one.verb == "submit"}
    for wish in (one for one in wishes if one.kind in {*ROLLING, "RayService"}):
        time = submitted[wish.name]
        count = dice.randint(1, 3) if wish.name.startswith("serve") else dice.randrange(2)
        for verb in dice.choices([*SERVICE_VERBS], [*SERVICE_VERBS.values()], k=count):
            time += dice.choice([10, 150, 150, 400])
            steps += _steps(dice, Step(time, verb, wish.name), wish, plan.nodes)
    steps.sort(key=lambda one: one.time)
    return plan._replace(wishes=tuple(wishes), steps=tuple(steps), optional_classes=classes)


def on_platforms(plan: Plan, seed: int) -> Plan:
    """Return the plan with its own Deployments and LeaderWorkerSets as KServe, Knative or a StatefulSet runs them."""
    dice = Random(f"platforms {seed}")

    def moved(wish: Wish) -> Wish:
        if not (wish.name.startswith("serve") and wish.kind in ROLLING) or wish.serves_label:
            return wish
        kind = dice.choice(["KServe", "Knative", "StatefulSet"])
        size = max(wish.size * wish.copies, 1 + (kind != "Knative"))
        return wish._replace(kind=kind, size=size, copies=1, budget=0, is_staged=dice.random() < 0.5)

    return plan._replace(wishes=tuple(map(moved, plan.wishes)))


def with_placeholders(plan: Plan, seed: int) -> Plan:
    """Return the plan with pods of negative priority, and a long sweep under Kueue."""
    dice = Random(f"placeholders {seed}")
    queue = dice.choice(leaves_of(plan.queues) or [""])
    spare = Wish("spare", "Deployment", queue, PLACEHOLDER, gpus=2, size=len(plan.nodes))
    sweep = Wish("sweep", "Job", queue, "low", gpus=dice.choice([1, 2]), size=3, source=KUEUE, further_completions=20)
    times = sorted(one.time for one in dice.choices(plan.steps, k=2))
    steps = *plan.steps, Step(times[0], "submit", spare.name), Step(times[1] + 5, "submit", sweep.name)
    plan = plan._replace(optional_classes=(*plan.optional_classes, PLACEHOLDER))
    return plan._replace(wishes=(*plan.wishes, spare, sweep), steps=tuple(sorted(steps, key=lambda one: one.time)))


def _service(dice: Random, index: int, queues: list[str], nodes) -> Wish:
    kind = dice.choice(["Deployment", "Deployment", "LWS", "LWS", "RayService"])
    size = 2 if kind == "LWS" else dice.randint(1, 3)
    return Wish(
        f"serve{index}",
        kind,
        dice.choice(queues or [""]),
        dice.choice(["", "", "", TRAIN, "high", "build"]),
        gpus=dice.choice([1, 1, 2]),
        size=size,
        surplus=dice.choice([0, 0, size - 1]) * (kind == "RayService"),
        copies=dice.choice([1, 2]) if kind == "LWS" else 1,
        is_staged=dice.random() < 0.3,
        has_claims=all(one.has_dra for one in nodes) and dice.random() < 0.5,
        budget=int(kind == "Deployment" and dice.random() < 0.1),
        lag=dice.choice([0, 0, 1]),
        warm_up=dice.choice([0, 5, 30, 100]),
        linger=dice.choice([1, 1, 20]),
    )


def _with_terms(dice: Random, wish: Wish, classes: tuple[str, ...]) -> Wish:
    if wish.surge:
        return wish
    if wish.priority == TRAIN and (TRAIN not in classes or dice.random() < 0.5):
        wish = wish._replace(priority="")
    if wish.kind == "Gang" and not (wish.queue or wish.priority):
        # By annotation it would have a default class only while it is scaled to a minimum above 1.
        wish = wish._replace(has_pod_group=True)
    if wish.kind in ROLLING:
        surge, unavailable = dice.choice([(1, 0), (1, 0), (1, 0), (2, 0), (1, 1), (0, 1)])
        wish = wish._replace(surge=surge, unavailable=unavailable)
    if wish.kind in {*ROLLING, "RayService", "Gang"} and dice.random() < 0.2:
        return wish._replace(is_semi=True)
    if wish.kind in {*ROLLING, "Pod"} and not wish.run_time and dice.random() < 0.1:
        return wish._replace(serves_label="true" if wish.kind == "Pod" else "false")
    return wish


def _steps(dice: Random, step: Step, wish: Wish, nodes) -> list[Step]:
    if step.verb in {"scale", "delete"}:
        return random_steps(dice, step, [], [], [wish])
    if step.verb != "drain" and wish.kind in ROLLING:
        return [step]
    cordon, *back = random_steps(dice, step._replace(verb="cordon"), nodes, [], [])
    return [cordon._replace(verb="drain"), *back]

"""Plans with an administrator's chores of a week, all in one working day, and with the default settings."""

from random import Random

from dra_histories.checker import events as ev
from dra_histories.chores import queue_edits as edits
from dra_histories.chores.fleet import EDIT_POOL
from dra_histories.plans import INFERENCE, TRAIN, Plan, Step, Wish, leaves_of
from dra_soak.cluster_objects import MACHINE, MACHINE_GPUS

FIRST_WEEK = 70_000_000
HOUR = 3600
SPAN = 6 * HOUR
TEAMS = "a", "b", "c"
"""The first mostly serves, the second runs gangs, and the third sweeps."""
FREEZES = (
    ev.Freeze("0 1-5/2 * * *", (1, 3, 5), HOUR),
    ev.Freeze("@daily", (0,), 3 * HOUR),
    # The first day is Thursday the 1st. With a step after the star, either the day or the weekday has to match.
    ev.Freeze("0 0 */2 * mon", (0,), 4 * HOUR),
    ev.Freeze("0 0 * * mon", (), 12 * HOUR),
)
"""All are over after the last chore, since each start and end moves reservations, and the cluster has to rest."""


def week_plan(seed: int) -> Plan:
    """Return three teams whose quotas add up to some nodes and a NodePool, and all chores beside their work.

    In odd seeds the cluster stays full, so that a drain leaves a service without room. In even ones work ends, and the
    last team to come is left on the NodePool's nodes, which are then worth consolidating.
    """
    dice, is_full = Random(f"week {seed}"), bool(seed % 2)
    models = dice.choice([[MACHINE.model], [MACHINE.model] * 2, [MACHINE.model] * 2, [MACHINE.model, "t4"]])
    nodes = tuple(ev.NodeSet(f"n{index}", 4, has_dra=True, model=one) for index, one in enumerate(models))
    machines = dice.choice([1, 1, 2] if is_full else [1, 2, 2])
    queues = _queues(dice, [*models, *[MACHINE.model] * machines], has_models=seed % 3 > 0)
    queues = tuple(one._replace(writes_quota=seed % 3 != 2) for one in queues)
    wishes = [wish for queue in queues for wish in _work(dice, queue, sorted({*models}), is_full=is_full)]
    first = dice.choice(TEAMS[:1] if is_full else TEAMS[1:])
    steps = [Step(60 * (one.queue != first), "submit", one.name) for one in wishes]
    steps[-1] = steps[-1]._replace(time=dice.choice([60, 60, HOUR, 3 * HOUR]))
    ending = dice.sample(wishes, 1) if is_full else [one for one in wishes if one.queue == first]
    steps += (Step(dice.randrange(HOUR, SPAN), "cancel", one.name) for one in ending)
    steps.append(Step(dice.randrange(HOUR, SPAN), "scale", wishes[0].name, dice.choice([2, 2, 3, 4])))
    lifetime, grace = dice.choice([2, 3, 720, 720]) * HOUR, dice.choice([None, None, 900, HOUR])
    upkeep = ev.Upkeep(ev.Template(0, lifetime, grace), dice.choice([*FREEZES, *[ev.Freeze()] * 3]))
    # The last edit ends the expiries, or the cluster would never come to rest.
    steps.append(Step(SPAN, EDIT_POOL, fields=(("expire_after", 720 * HOUR),)))
    steps += [Step(dice.randrange(600, SPAN), EDIT_POOL)] * (dice.random() < 0.5)
    plan = Plan(nodes, queues, tuple(wishes), tuple(steps), has_brake=True, machines=machines, upkeep=upkeep)
    return with_chores(plan._replace(optional_classes=dice.choice([(TRAIN, INFERENCE), (TRAIN,)])), seed, SPAN)


def with_chores(plan: Plan, seed: int, span: int) -> Plan:
    """Return the plan with drains, patches of its Queues, forced deletions and restarts within so many seconds."""
    dice, steps = Random(f"chores {seed}"), [*plan.steps]

    def soon(time: int) -> int:
        return time + dice.choice([1, 5, span // 100, span // 20, span // 6])

    def sometime() -> int:
        """Return any time, or as often one in the middle of what another step has begun."""
        return dice.choice([dice.randrange(span // 20, span), min(soon(dice.choice(steps).time), span)])

    for node in dice.sample(plan.nodes, min(len(plan.nodes), dice.choice([1, 1, 2]))):
        steps += (
            Step(time := sometime(), "drain", node.name),
            Step(soon(time) + dice.choice([0, span // 20]), "uncordon", node.name),
        )
    leaves = leaves_of(plan.queues)
    for verb in (edits.CUT, dice.choice([edits.CUT, edits.RAISE, edits.CAP])) if leaves else ():
        steps.append(
            Step(sometime(), verb, dice.choice([leaves[0], *leaves]), dice.randint(0, 3) + (verb != edits.CAP))
        )
    definers = [one.name for one in plan.queues if any(terms.defined_by for terms in one.models)]
    mistakes = [(dice.choice([edits.UNDEFINE, edits.UNDEFINE, edits.MISLABEL]), one) for one in definers]
    for verb, queue in [*mistakes, (edits.OMIT, dice.choice(leaves))] if leaves else ():
        time = sometime()
        steps += Step(time, verb, queue, dice.randrange(2)), Step(soon(time) + span // 20, edits.REDEFINE, queue)
        steps += [Step(soon(time), "restart")] * (dice.random() < 0.5)
    for wish in dice.choices(plan.wishes, k=2):
        # Users mostly force a pod that they have deleted, and that is slow to go.
        steps += [Step(time := sometime(), "delete", wish.name)][: dice.randrange(2)]
        steps.append(Step(time + 5, "force", wish.name, dice.randrange(6)))
    steps += [Step(sometime(), "restart", number=dice.choice([0, 15, 70])) for _ in range(dice.randint(1, 2))]
    return plan._replace(steps=tuple(sorted(steps, key=lambda one: one.time)))


def _queues(dice: Random, models: list[str], *, has_models: bool) -> tuple[ev.QueueSet, ...]:
    """Return queues that have all GPUs of nodes of these models between them, in pairs. One defines the models."""
    pairs = [model for model in models for _ in range(MACHINE_GPUS // 2)]
    owners = [*TEAMS, *dice.choices(TEAMS, k=len(pairs) - len(TEAMS))]
    dice.shuffle(owners)
    definer, way, queues = dice.choice(TEAMS), dice.choice([ev.BY_LABEL, ev.BY_LABEL, ev.BY_SELECTOR]), []
    for team in TEAMS:
        own = [model for model, owner in zip(pairs, owners, strict=True) if owner == team]
        entries = (
            ev.ModelTerms(one, 2 * own.count(one), defined_by=way * (team == definer)) for one in sorted({*pairs})
        )
        queues.append(ev.QueueSet(team, 2 * len(own), models=tuple(entries) * has_models))
    return tuple(queues)


def _work(dice: Random, queue: ev.QueueSet, models: list[str], *, is_full: bool) -> list[Wish]:
    """Return workloads that ask for about the team's quota."""
    kinds = {"a": ["Deployment"] * 4 + ["LWS", "Job"], "b": ["Gang", "Job", "Pod"], "c": ["Job", "Job", "Pod"]}
    found, left = [], queue.quota + dice.choice([0, 0, 0, 0, 2] if is_full else [-1, -1, 0, 0, 2])
    while left > 0 and len(found) < 3:
        kind = dice.choice([*kinds[queue.name], "Notebook"]) if found else kinds[queue.name][0]
        each = dice.choice([1, 1, 2]) if left > 3 else 1
        size = {"Pod": 1, "Notebook": 1, "LWS": 2}.get(kind) or max(min(dice.randint(1, 4), left // each), 1)
        wish = Wish(f"{kind.lower()}{queue.name}{len(found)}", kind, queue.name, gpus=each, size=size)
        wish = wish._replace(size=max(size, 2)) if kind in {"Gang", "Deployment"} and not found else wish
        found.append(_with_terms(dice, wish, models, dice.choice([0, 0, 0, 4] if is_full else [0, 0, 1, 2, 4])))
        left -= wish.gpus * wish.size
    return found


def _with_terms(dice: Random, wish: Wish, models: list[str], hours: int) -> Wish:
    wish = wish._replace(
        has_claims=dice.random() < 0.5,
        model=dice.choice(models) if dice.random() < 0.2 else "",
        linger=dice.choice([1, 20, 20, 230]),
    )
    if wish.kind in {"Deployment", "LWS"}:
        return wish._replace(priority=dice.choice(["", "", "build"]), warm_up=dice.choice([0, 30]))
    if wish.kind == "Notebook":
        return wish
    run_time = hours * HOUR
    declared = dice.choice([0, 0, run_time or 30 * HOUR])
    return wish._replace(run_time=run_time, declared=declared, ignores_disruptions=dice.random() < 0.8)

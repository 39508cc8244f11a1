"""An administrator's week in an hour: drains, patches of Queues, cuts, cheaper and ageing nodes, forced deletions.

The quotas of one model add up to the nodes and the NodePool's limit, and the teams use them. So a chore finds jobs
within their quota, and somebody who wants their GPUs.
"""

from collections.abc import Iterator
from random import Random

from dra_histories.checker.events import BY_LABEL, ModelTerms, NodeSet, QueueSet
from dra_histories.plans import INFERENCE, TRAIN, Plan, Step, Wish, random_wish
from dra_soak.cluster_objects import MACHINE, MACHINE_GPUS

FIRST_CHORES = 70_000_000
MODEL = MACHINE.model
SERVING, TRAINING, BORROWING = "a", "b", "c"
EMPTY_NODE, EDIT_POOL, CHEAPEN = "kubectl drain", "edit pool", "cheapen"
"""The first drains a node of the step's workload, and uncordons it after `number` seconds."""
PATCH, SHORT_PATCH, TYPO, OMIT = "patch", "patch without definition", "patch with typo", "patch without quota"
"""Merge patches of a Queue. The first two set its quota of the model to the step's `number`."""
PATCHES = PATCH, SHORT_PATCH, TYPO, OMIT
FIRST_CHORE = 150
"""Faults begin after it: a typo or an omitted quota is harmless only once a scheduler has seen it."""
MOMENTS = {
    EMPTY_NODE: ((0, "/eviction"), (58, "/eviction")),
    PATCH: ((0, "/eviction"),),
    SHORT_PATCH: ((0, "/holdsets"),),
    CHEAPEN: ((0, "/nodeclaims"),),
    "drift": ((0, "/nodeclaims"), (0, "/nodes/")),
    "scale": ((30, "/nodeclaims"),),
    "force": ((0, "/holdsets"),),
}
"""By verb, the writes that a crash should hit: so many seconds later, with this in their path."""


def chore_plan(seed: int) -> Plan:
    dice = Random(f"chores {seed}")
    dra, machines = dice.choice([0.5, 1, 1]), dice.choice([1, 2, 2, 3])
    nodes = [NodeSet(f"n{i}", 4, dice.random() < dra, rack=i // 2, model=MODEL) for i in range(dice.choice([2, 2, 3]))]
    total = 4 * len(nodes) + MACHINE_GPUS * machines
    serving = dice.choice([4, 6, total // 4 * 2])
    quotas, definer = {SERVING: serving, TRAINING: total - serving}, dice.choice([SERVING, TRAINING])
    queues = [
        QueueSet(name, quota, models=(ModelTerms(MODEL, quota, defined_by=BY_LABEL * (name == definer)),))
        for name, quota in quotas.items()
    ]
    wishes = [*_within_quota(dice, quotas, has_dra=dra == 1)]
    times = sorted(dice.choices(range(20, 60), k=len(wishes)))
    steps = [Step(time, "submit", one.name) for time, one in zip(times, dice.sample(wishes, len(wishes)), strict=True)]
    terms = ("expire_after", dice.choice([400, 700, 1000])), ("grace", dice.choice([0, 0, 200]))
    steps += Step(0, EDIT_POOL, fields=terms), *_chores(dice, quotas, definer, wishes)
    for index, step in enumerate([one for one in steps if one.verb in {SHORT_PATCH, TYPO, OMIT}]):
        wishes.append(Wish(f"hungry{index}", "Job", BORROWING, gpus=2, size=total // 4, ignores_disruptions=True))
        time = step.time + dice.choice([-5, 60, 150])
        steps += Step(time, "submit", wishes[-1].name), Step(time + 200, "cancel", wishes[-1].name)
    for index in range(dice.choice([1, 2])):
        wishes.append(random_wish(dice, index, [TRAINING, BORROWING], has_dra=dra == 1))
        time = dice.choice(steps).time + FIRST_CHORE
        steps += Step(time, "submit", wishes[-1].name), Step(time + dice.choice([200, 600]), "cancel", wishes[-1].name)
    # Or the cluster would come to no rest, and its Queues would not be as the checker knows them.
    end = max(one.time for one in steps) + 30
    steps.append(Step(end, EDIT_POOL, fields=(("expire_after", 0),)))
    steps += (Step(time, PATCH, queue, quota) for time in (0, end) for queue, quota in quotas.items())
    parts = nodes, (*queues, QueueSet(BORROWING, 0)), wishes, sorted(steps, key=lambda one: one.time)
    return Plan(*map(tuple, parts), machines=machines, optional_classes=(TRAIN, INFERENCE))


def _within_quota(dice: Random, quotas: dict[str, int], *, has_dra: bool) -> Iterator[Wish]:
    """Yield a service, a gang, a pod that nobody replaces and a sweep, which use the quotas up."""
    each, members = dice.choice([1, 2]), dice.choice([2, 2, 3]) if quotas[TRAINING] > 6 else 2
    web = Wish("web", "Deployment", SERVING, dice.choice(["", "", TRAIN]), gpus=each, size=quotas[SERVING] // each)
    gang = Wish("gang", "Gang", TRAINING, gpus=2, size=members, ignores_disruptions=True)
    sweep = Wish("sweep", "Job", TRAINING, size=quotas[TRAINING] - 2 * members - 1, retries=dice.choice([0, 20, 20]))
    sweep = sweep._replace(ignores_disruptions=dice.random() < 0.75, declared=dice.choice([0, 0, 20_000]))
    for wish in (web, gang, Wish("bare", "Pod", TRAINING), sweep):
        # A pod that lingers for so long has a grace period beyond the cool-down.
        yield wish._replace(linger=dice.choice([1, 20, 90]), has_claims=has_dra and dice.random() < 0.5)


def _chores(dice: Random, quotas: dict[str, int], definer: str, wishes: list[Wish]) -> Iterator[Step]:
    """Yield each chore at least once. Most begin before the last is undone."""
    time, (web, *jobs) = FIRST_CHORE, wishes
    yield dice.choice([Step(time, TYPO, definer), Step(time, OMIT, TRAINING)])
    verbs = [EMPTY_NODE, SHORT_PATCH, PATCH, "scale", "finish", CHEAPEN, "drift", "force", "force"]
    dice.shuffle(verbs)
    # Later on there is free room.
    verbs.insert(dice.choice([0, 0, 2]), EMPTY_NODE)
    for verb in verbs:
        time += dice.choice([15, 15, 40, 100, 250])
        later = time + dice.choice([100, 300, 600])
        if verb == EMPTY_NODE:
            yield Step(time, verb, dice.choice([web, web, *jobs]).name, later - time)
        elif verb == SHORT_PATCH:
            yield Step(time, verb, definer, quotas[definer] + 1)
        elif verb == PATCH:
            queue = dice.choice([SERVING, SERVING, TRAINING])
            yield from (Step(time, verb, queue, quotas[queue] // 2), Step(later, verb, queue, quotas[queue]))
        elif verb == "scale":
            yield Step(time, verb, web.name, max(web.size - dice.choice([1, 2]), 1))
        else:
            target = {"finish": dice.choice(jobs), "force": dice.choice(wishes)}.get(verb)
            yield Step(time, verb, target.name if target else "", dice.randrange(6))

"""A seed gives a world: which kinds it has, and a plan for the histories' harness with the default settings."""

from random import Random

from dra_guarantee.draft import CLAIM, EDIT, LAST, TEAM, Draft
from dra_guarantee.kinds import KINDS, Make, job
from dra_histories.blocked_plans import with_obstacle
from dra_histories.checker.events import DEFAULT_QUEUE, NodeSet, QueueSet
from dra_histories.plans import RIVAL, TRAIN, Plan, Wish

MOST_FILLERS = 5
ADDED_SHARE = 0.12


def kinds_of(seed: int) -> list[str]:
    dice = Random(f"kinds {seed}")
    drawn = dice.sample([name for name, one in KINDS.items() if not one.added], dice.randint(2, 4))
    return drawn + [name for name, one in KINDS.items() if one.added and dice.random() < ADDED_SHARE]


def world_of(seed: int) -> Plan:
    dice, kinds = Random(f"world {seed}"), [KINDS[one] for one in kinds_of(seed)]
    draft, makers = Draft(dice), [one.make for one in kinds if one.make]
    if is_fragmented := KINDS["scattered pods"] in kinds and Random(f"fragmented {seed}").random() < 0.7:
        kinds.remove(KINDS["scattered pods"])
        _widen(draft)
    for kind in kinds:
        kind.before(draft)
    for make in makers:
        draft.add(make(draft, draft.lender(), draft.free))
    idle = dice.choice([0, 0, 0, 1, 2])
    if is_fragmented:
        _fragment(draft)
    else:
        _fill(draft, makers, idle)
    for kind in kinds:
        kind.after(draft)
    for index in range(0 if is_fragmented else dice.choice([1, 1, 2, 3])):
        _claim(draft, dice.choice([job, *makers]), dice.choice(draft.teams) if index else TEAM)
    if all(one.has_dra for one in draft.nodes):
        ours = [one for one in draft.wishes if one.gpus and one.source != RIVAL]
        for wish in dice.sample(ours, len(ours) // 2):
            draft.change(wish, has_claims=True)
    _add_split_gpus(draft, Random(f"split {seed}"))
    plan = with_obstacle(draft.plan(), seed)
    for add in filter(None, (one.added for one in kinds)):
        plan = add(plan, seed)
    return plan


def _fill(draft: Draft, makers: list[Make], idle: int) -> None:
    for _ in range(MOST_FILLERS):
        if draft.free > idle:
            draft.add(draft.dice.choice([job, *makers])(draft, draft.lender(), draft.free - idle))


def _widen(draft: Draft) -> None:
    """Have three nodes, and quotas that leave little to borrow. Only a move can empty a node then."""
    draft.nodes, draft.free = [NodeSet(f"n{index}", 4) for index in range(3)], 1
    draft.queues, draft.teams = {TEAM: QueueSet(TEAM, 5), "b": QueueSet("b", 7)}, [TEAM, "b"]


def _fragment(draft: Draft) -> None:
    """Start small work on each node in turn, and let a team claim a whole node."""
    dice = draft.dice
    for _ in draft.nodes:
        kind, size = dice.choice([("Job", 1), ("Job", 1), ("Job", 1), ("Deployment", 2), ("StatefulSet", 2)])
        draft.add(
            Wish(
                "small", kind, "b", "low", size=size, may_evict=False, ignores_disruptions=True, warm_up=4 * (size > 1)
            ),
            EDIT,
        )
        for _ in range(4 - size):
            gap = draft.add(Wish("gap", "Pod", TEAM, "low", may_evict=False), EDIT)
            draft.act(LAST, "cancel", gap.name)
    with_head = Wish("newgroup", "Group", TEAM, gpus=4, size=2, head_gpus=1)
    draft.add(dice.choice([Wish("newjob", "Job", TEAM, gpus=4), with_head]), CLAIM)


def _add_split_gpus(draft: Draft, dice: Random) -> None:
    """Beside work without a quota, add GPUs that can be had only as partitions. No team asks for them."""
    unwritten = [one for one in draft.wishes if one.queue == DEFAULT_QUEUE and one.source != RIVAL]
    if not unwritten or dice.random() < 0.6:
        return
    draft.nodes.append(NodeSet("split", 2, has_dra=True, rack=2, has_mig=True, is_split=True))
    if size := dice.choice([0, 0, 2, 4]):
        halves = Wish("halves", "Job", DEFAULT_QUEUE, TRAIN, gpus=0.5, size=size, has_claims=True, is_mig=True)
        draft.add(halves._replace(source=dice.choice(unwritten).source, is_sweep=True))


def _claim(draft: Draft, make: Make, queue: str) -> None:
    """Add a job that mostly fits what its queue's quota has left, and is the larger of two."""
    most = draft.quota_left(queue) + (draft.dice.random() < 0.1)
    wish = max((make(draft, queue, most) for _ in range(2)), key=lambda one: one.gpus * one.size)
    has_cpus = wish.kind in {"Job", "Pod", "Gang"} and any(one.cpus for one in draft.wishes)
    draft.add(wish._replace(name=f"new{wish.name}", cpus=30 * has_cpus), CLAIM)

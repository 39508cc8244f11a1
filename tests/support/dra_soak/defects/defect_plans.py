"""Bad machines, nodes and drivers, and work that the sound ones could hold.

All GPU pods of a seed have one size and one priority. So room never lies in pieces, and nobody has to be evicted.
"""

from collections.abc import Iterator
from random import Random
from typing import NamedTuple

from dra_histories.checker.events import NodeSet
from dra_histories.plans import Plan, Step, Wish
from dra_soak.cluster_objects import MACHINE, MACHINE_GPUS

FIRST_DEFECTS = 80_000_000
FIRST_BAD_POOLS = 85_000_000
NEVER_JOINS, NO_GPUS, KEEPS_TAINT, DIES = "never joins", "offers no GPUs", "keeps its taint", "dies"
"""Of machines. One dies so many seconds after it has joined."""
FOREIGN_TAINT, FEW_GPUS = "has a foreign taint", "offers one GPU"
ODD_MODEL, TAINTED_GPUS, LOSES_POOL = "has another model", "gets a DeviceTaintRule", "loses its pool"
"""Of machines that are initialized all the same. The last three need DRA, and a pool is lost at that moment."""
DENIES, ERRS, REJECTS = "denies Bindings", "fails Bindings", "rejects pods"
"""Of nodes and machines. The first two are the answers 403 and 500."""
FAILS_DEVICES, SILENT = "fails binding conditions", "meets no binding conditions"
UNPREPARED = "prepares no claims"
"""Of nodes and machines, in seeds of their own."""
LATE, TWO_STEPS, REBOOTS = "publishes late", "publishes in two steps", "reboots"
"""Of sound machines, which take so many seconds longer. A reboot comes before the driver."""
SLOW = {LATE: (200, 600), TWO_STEPS: (30, 240), REBOOTS: (60, 300)}


class Defect(NamedTuple):
    """Without a `kind` nothing is wrong."""

    kind: str = ""
    seconds: int = 0

    @property
    def is_bad(self) -> bool:
        return self.kind not in {"", *SLOW}


class BadPool(NamedTuple):
    """A second NodePool, which weighs more, and all of whose machines have a defect. `machines` is its limit."""

    defect: Defect
    machines: int
    consolidate_after: str


class DefectPlan(NamedTuple):
    nodes: tuple[tuple[str, Defect], ...] = ()
    machines: tuple[Defect, ...] = ()
    """In the order in which they are bought."""
    later_machines: Defect = Defect()
    has_dra: bool = True
    """Or else machines have a device plugin."""
    boot_seconds: int = 30
    agent_seconds: int | None = None
    """With it, the NodePool has a startup taint, which an agent removes once, so long after the node has joined."""
    keeps_own_taints: bool = False
    """Nodes have the label `do-not-sync-taints`. Without it, the agent first waits for their registration."""
    with_conditions: tuple[str, ...] = ()
    """The nodes whose GPUs have binding conditions."""
    machines_have_conditions: bool = False
    bad_pool: BadPool | None = None


def defect_plan(seed: int) -> tuple[Plan, DefectPlan]:
    dice = Random(f"defects {seed}")
    if seed >= FIRST_BAD_POOLS:
        return _with_bad_pool(dice)
    if seed % 20 == 1:
        return _with_unprepared_node(dice)
    # Every third seed has its bad node among those that are there from the start.
    has_bad_node, dra = seed % 3 == 0, dice.choice([0, 0.5, 1, 1])
    count = dice.choice([1, 2, 3, 3] if has_bad_node else [0, 0, 1])
    nodes = [NodeSet(f"n{index}", MACHINE_GPUS, dice.random() < dra) for index in range(count)]
    machines = dice.choice([0, 0, 1] if count > 1 else [1, 2, 3])
    defects = DefectPlan(
        has_dra=dice.random() < dra,
        boot_seconds=dice.choice([5, 30, 200]),
        agent_seconds=dice.choice([None, 0, 6, 60]),
        keeps_own_taints=dice.random() < 0.6,
    )
    defects = _with_bad_node(dice, defects, nodes) if has_bad_node else defects
    bad = dice.choice([0, 0, 1] if has_bad_node else [0, 1, 1, 1, 2])
    defects = _with_machines(dice, defects, bad, machines) if machines else defects
    sound = MACHINE_GPUS * (count - has_bad_node + machines)
    wishes = [*_work(dice, sound, has_dra=dra == 1)]
    steps = sorted(_lives(dice, wishes), key=lambda one: one.time)
    defects = _with_unfit_machines(Random(f"unfit nodes {seed}"), defects)
    if Defect(ODD_MODEL) in defects.machines:
        nodes = [node._replace(model=MACHINE.model) for node in nodes]
        wishes = [wish._replace(model=MACHINE.model, has_claims=dra == 1) if wish.gpus else wish for wish in wishes]
    return Plan(tuple(nodes), (), tuple(wishes), tuple(steps), machines=machines), defects


def _with_bad_pool(dice: Random) -> tuple[Plan, DefectPlan]:
    """Return work for the sound NodePool. The bad one is mostly larger, so that its limit is no way out."""
    dra, machines = dice.choice([0, 1, 1]), dice.choice([1, 2, 3])
    nodes = [NodeSet("n0", MACHINE_GPUS, bool(dra))] * (dice.random() < 0.25)
    defect = Defect(dice.choice([DENIES, ERRS, REJECTS, REJECTS]))
    defects = DefectPlan(
        has_dra=bool(dra),
        boot_seconds=dice.choice([5, 30, 200]),
        # The longer one outlasts the pause between the tries of a pod.
        bad_pool=BadPool(defect, machines + dice.choice([0, 2, 2, 4]), dice.choice(["30s", "20m"])),
    )
    wishes = [*_work(dice, MACHINE_GPUS * (len(nodes) + machines), has_dra=bool(dra))]
    steps = sorted(_lives(dice, wishes), key=lambda one: one.time)
    return Plan(tuple(nodes), (), tuple(wishes), tuple(steps), machines=machines), defects


def _with_unprepared_node(dice: Random) -> tuple[Plan, DefectPlan]:
    """Return only work that comes back, and for which there is sound room. Any other would stay where it is."""
    count, machines = dice.choice([(2, 0), (3, 0), (1, 2), (0, 3), (0, 3)])
    nodes = [NodeSet(f"n{index}", MACHINE_GPUS, has_dra=True) for index in range(count)]
    each = dice.choice([1, 2, 4])
    room, wishes = MACHINE_GPUS * (count + machines - 1) // each, []
    while room and len(wishes) < dice.choice([1, 2, 3, 4]):
        kind = dice.choice(["Deployment", "Job"])
        size = dice.randint(1, min(room, 4)) if kind == "Deployment" else 1
        wish = Wish(f"{kind.lower()}{len(wishes)}", kind, gpus=each, size=size, ignores_disruptions=dice.random() < 0.3)
        wishes.append(wish._replace(has_claims=dice.random() < 0.5, linger=dice.choice([1, 20])))
        room -= size
    steps = sorted(_lives(dice, wishes), key=lambda step: step.time)
    defects = DefectPlan(nodes=(("n0", Defect(UNPREPARED)),)) if nodes else DefectPlan(machines=(Defect(UNPREPARED),))
    return Plan(tuple(nodes), (), tuple(wishes), tuple(steps), machines=machines), defects


def _of_nodes(*, has_dra: bool) -> list[str]:
    return [DENIES, ERRS, REJECTS, *(FAILS_DEVICES, SILENT) * has_dra]


def _with_bad_node(dice: Random, plan: DefectPlan, nodes: list[NodeSet]) -> DefectPlan:
    # Ties between nodes are broken by name, so the first is the one that hurts.
    node = dice.choice([nodes[0], *nodes])
    kind = dice.choice(_of_nodes(has_dra=node.has_dra))
    names = dice.choice([[node.name], [one.name for one in nodes]]) if kind in {FAILS_DEVICES, SILENT} else ()
    return plan._replace(nodes=((node.name, Defect(kind)),), with_conditions=tuple(names))


def _with_machines(dice: Random, plan: DefectPlan, bad: int, limit: int) -> DefectPlan:
    def slow() -> Defect:
        kind = dice.choice([*SLOW])
        return Defect(kind, dice.choice(SLOW[kind]))

    kinds = [*(NEVER_JOINS, NO_GPUS, KEEPS_TAINT, DIES) * 2, *_of_nodes(has_dra=plan.has_dra)]
    drawn = dice.choices(kinds, k=bad)
    machines = [Defect(kind, dice.choice([1, 8, 8, 200]) * (kind == DIES)) for kind in drawn]
    machines.insert(dice.choice([0, bad, bad]) if limit > 1 else bad, slow())
    return plan._replace(
        machines=tuple(machines),
        later_machines=dice.choice([Defect(), slow()]),
        agent_seconds=6 if KEEPS_TAINT in drawn and plan.agent_seconds is None else plan.agent_seconds,
        machines_have_conditions=not {FAILS_DEVICES, SILENT}.isdisjoint(drawn),
    )


def _with_unfit_machines(dice: Random, plan: DefectPlan) -> DefectPlan:
    """Return the plan in which some bad machines come up, and refuse their pods only then."""
    kinds = [FOREIGN_TAINT, FEW_GPUS, *(ODD_MODEL, TAINTED_GPUS, LOSES_POOL) * (2 * plan.has_dra)]
    drawn = (
        Defect(dice.choice(kinds)) if defect.is_bad and dice.random() < 0.35 else defect for defect in plan.machines
    )
    return plan._replace(machines=tuple(drawn))


def _work(dice: Random, gpus: int, *, has_dra: bool) -> Iterator[Wish]:
    """Yield workloads for up to so many GPUs, at times also one without any and a service beyond them."""
    each = dice.choice([1, 2, 4, 4] if gpus <= 2 * MACHINE_GPUS else [2, 4, 4])
    room, shapes = gpus // each, []
    while room and len(shapes) < dice.choice([1, 2, 3, 4]):
        kind = dice.choice(["Pod", "Pod", "Deployment", "Job", *["Gang"] * 4 * (room > 1)])
        size = 1 if kind == "Pod" else dice.randint(1 + (kind == "Gang"), min(room, 4))
        shapes.append((kind, each, size))
        room -= size
    if dice.random() < 0.25:
        shapes.insert(dice.randint(0, len(shapes)), (dice.choice(["Pod", "Deployment"]), 0, 1))
    if dice.random() < 0.25:
        shapes.append(("Deployment", each, min(room + 1, 4)))
    for index, (kind, amount, size) in enumerate(shapes):
        # With fewer retries, a Job could fail before any rule of the scheduler is tried.
        wish = Wish(f"{kind.lower()}{index}", kind, gpus=amount, size=size, retries=20, linger=dice.choice([1, 20]))
        yield wish._replace(has_claims=has_dra and dice.random() < 0.5, has_pod_group=dice.random() < 0.5)


def _lives(dice: Random, wishes: list[Wish]) -> Iterator[Step]:
    """Yield each submission. Some workloads are deleted, often while they still wait."""
    time = 20
    for wish in wishes:
        yield Step(time, "submit", wish.name)
        if dice.random() < 0.25:
            yield Step(time + dice.choice([15, 100, 700]), "cancel", wish.name)
        time += dice.choice([0, 3, 60, 400])

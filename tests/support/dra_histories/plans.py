"""What a history is played from: nodes, queues, and what comes from outside when. A seed gives a plan."""

from collections.abc import Sequence
from math import inf
from random import Random
from typing import NamedTuple

from dra_histories.checker.events import NodeSet, QueueSet, Upkeep

PRIORITIES = {"low": 10, "train": 50, "high": 75, "build": 100}
TRAIN, INFERENCE, PLACEHOLDER = "train", "inference", "placeholder"
SYSTEM_CLASS, SYSTEM_PRIORITY = "system-cluster-critical", 2_000_000_000
KINDS = {"Pod": 3, "System": 1, "Deployment": 3, "Job": 2, "Gang": 4, "Ray": 3, "MPI": 2, "JobSet": 4, "LWS": 3}
VERBS = {
    "scale": 6,
    "crash": 4,
    "delete": 2,
    "finish": 2,
    "cancel": 1,
    "quota": 2,
    "lose": 2,
    "cordon": 1,
    "restart": 4,
}
KUEUE, VOLCANO, COSCHEDULING, KUBERNETES = "Kueue", "Volcano", "coscheduling", "Kubernetes"
GUEST, RIVAL = "guest", "default-scheduler"
ANNOTATION, OWN_CLAIM = "annotation", "claim"
SCATTERED = 0.25
"""The share of plans that begin with a reason to move pods, which seldom comes by chance."""


class Wish(NamedTuple):
    """A workload. A kind reads the fields that mean something to it."""

    name: str
    kind: str
    queue: str = ""
    priority: str = TRAIN
    """Empty if it names none."""
    gpus: float = 1
    """Of each worker. Less than 1 is a share, or with `is_mig` a partition."""
    size: int = 1
    """Pods; for Ray, replicas."""
    surplus: int = 0
    """So many of them are above the minimum."""
    copies: int = 1
    """Replicas of an LWS or a replicated job, and the hosts of a Ray replica."""
    head_gpus: int = 0
    is_staged: bool = False
    """`LeaderReady`, `WaitForWorkersReady`, or a driver that depends on ready workers."""
    in_one_rack: bool = False
    """A required topology; for an LWS, exclusive placement."""
    has_initializer: bool = False
    has_pod_group: bool = False
    has_claims: bool = False
    retries: int = 6
    ignores_disruptions: bool = False
    restarts: int = 0
    budget: int = 0
    lag: int = 0
    """Seconds until its controller sees a change."""
    warm_up: int = 0
    linger: int = 1
    """Seconds that a pod takes to terminate."""
    is_mig: bool = False
    run_time: int = 0
    """Its work is done once its pods have been ready for so long; 0 for never."""
    declared: int = 0
    """The run time that its pods declare."""
    every: int = 0
    """Seconds between the `size` jobs of a stream."""
    source: str = ""
    """The other system that describes it. Kueue admits a gang without its surplus."""
    is_never_stale: bool = False
    """Its PodGroup of another system has no grace period, which is their default."""
    is_sweep: bool = False
    """A Job with `backoffLimitPerIndex`, in which a crash fails the index for good."""
    share_by: str = ""
    """In the soak, how its template asks for a share. Its Workload of Kueue then has that template."""
    model: str = ""
    """The only GPU model that it takes: by a selector of its claims if it has some, or else of its nodes."""
    cpus: int = 0
    surge: int = 0
    unavailable: int = 0
    """Without this or a `surge`, it is never rolled out."""
    is_semi: bool = False
    """It is labelled `semi-preemptible`."""
    serves_label: str = ""
    further_completions: int = 0
    """A Job has so many more than its parallelism."""
    user: str = ""
    may_evict: bool = True
    leaves_launcher: bool = False
    """The launcher of an MPIJob names no scheduler, so the second one places it."""
    is_queued_by_namespace: bool = False
    project: str = ""
    is_pinned: bool = False
    """Its pods are not safe to disrupt."""
    memory: int = 0
    """Of each pod, in GiB."""
    places: tuple[tuple[str, int], ...] = ()
    """Its first pods start here without the scheduler: each on a node, and from the GPU of this index on."""
    added_member: str = ""
    """Its PodGroup also counts on a pod without GPUs: this one of `ADDED_MEMBERS`."""


class Step(NamedTuple):
    """`number` is the new size or quota, which pod fails, or for how many seconds the scheduler is down."""

    time: int
    verb: str
    target: str = ""
    number: int = 0
    fields: tuple[tuple[str, object], ...] = ()
    """The new values that the verb `edit` gives a `QueueSet`, or that of a chore gives the NodePool."""


class Cloud(NamedTuple):
    """Karpenter or Cluster Autoscaler can buy one node for each of the `boots`, which takes so many seconds."""

    boots: tuple[int, ...]
    is_karpenter: bool = False
    has_dra: bool = False


class Rival(NamedTuple):
    """A second scheduler, which takes one of the `lags` from a decision to its last write.

    Each of its `deaths` has a time and a length. Since Kubernetes 1.35 it `nominates` a node before it writes claims.
    """

    lags: tuple[float, ...]
    deaths: tuple[tuple[int, int], ...] = ()
    nominates: bool = True
    seed: int = 0


class Plan(NamedTuple):
    nodes: tuple[NodeSet, ...]
    queues: tuple[QueueSet, ...]
    wishes: tuple[Wish, ...]
    steps: tuple[Step, ...]
    staleness_seconds: float = 60.0
    """The scheduler's setting. The checker expects the default, so another value plants a fault."""
    reservation_seconds: float = 900.0
    has_brake: bool = False
    machines: int = 0
    """The limit of the NodePool; without machines there is none."""
    slow_seed: int = 0
    """Unless it is 0, searches take long, by dice with this seed."""
    rival: Rival | None = None
    cloud: Cloud | None = None
    autoscaler: str = ""
    """The scheduler's setting, unless it is the default."""
    optional_classes: tuple[str, ...] = (TRAIN,)
    """Those that exist of the PriorityClasses for placeholders and for pods that name none."""
    rest_seconds: float = 0.0
    """Unless it is 0, the history ends after so long without an event."""
    reclaim_delay: float = 0.0
    further_sets: int = 0
    """The scheduler puts jobs off as if so many more sets of equal jobs waited."""
    upkeep: Upkeep | None = None
    """With it, the scheduler also takes the NodePool's nodes away."""

    @property
    def is_real_size(self) -> bool:
        return any(one.places for one in self.wishes)


def random_plan(seed: int) -> Plan:
    """Return a cluster of 4 to 16 GPUs, of which a few workloads want more, and about an hour of its life."""
    dice = Random(seed)
    dra = dice.choice([0, 0, 0.5, 1])
    nodes = [NodeSet(f"n{i}", dice.choice([2, 4, 4]), dice.random() < dra) for i in range(dice.choice([2, 2, 3, 3, 4]))]
    nodes = [one._replace(rack=index // 2) for index, one in enumerate(nodes)]
    capacity = sum(one.gpus for one in nodes)
    queues = random_queues(dice, capacity)
    leaves = leaves_of(queues)
    wishes: list[Wish] = []
    wanted = capacity * dice.uniform(1, 1.7)
    while len(wishes) < 2 or (len(wishes) < 7 and sum(one.gpus * one.size * one.copies for one in wishes) < wanted):
        wishes.append(random_wish(dice, len(wishes), leaves, has_dra=dra == 1))
    opening = [("submit", one.name) for one in wishes[:2]]
    if dice.random() < SCATTERED:
        nodes = [one._replace(gpus=4) for one in nodes]
        wishes, opening = _scattered(dice, wishes[:3], len(nodes), leaves)
    there = {name for _, name in opening}
    coming = [one.name for one in wishes if one.name not in there]
    verbs = ["submit"] * len(coming) + dice.choices([*VERBS], [*VERBS.values()], k=dice.randint(1, 5))
    # Most workloads are there before things happen to them.
    verbs.sort(key=lambda verb: dice.random() + 0.5 * (verb != "submit"))
    steps, time = [], 0
    for verb, name in [*opening, *((verb, "") for verb in verbs)]:
        # Short gaps put a step into the middle of what the one before has begun.
        time += dice.choice([0, 1, 5, 20, 45, 100, 100, 400, 400, 900])
        if name or verb == "submit":
            steps.append(Step(time, verb, name or coming.pop(0)))
        else:
            steps += random_steps(
                dice, Step(time, verb), nodes, leaves, [one for one in wishes if one.name not in coming]
            )
    steps += _taints(Random(f"taints {seed}"), steps) if dra else ()
    steps.sort(key=lambda one: one.time)
    # By default, most histories are over before a job has waited long enough.
    return Plan(tuple(nodes), tuple(queues), tuple(wishes), tuple(steps), reservation_seconds=dice.choice([30, 900]))


def _taints(dice: Random, steps: list[Step]) -> list[Step]:
    """Return up to two failures of devices under running pods. They have dice of their own, to keep the other steps."""
    submits = [one for one in steps if one.verb == "submit"]
    return [
        Step(
            dice.choice([one, steps[-1]]).time + dice.choice([1, 20, 200, 700]), "taint", one.target, dice.randrange(6)
        )
        for one in dice.choices(submits, k=dice.choice([0, 1, 1, 2]))
    ]


def _scattered(
    dice: Random, wishes: list[Wish], nodes: int, queues: list[str]
) -> tuple[list[Wish], list[tuple[str, str]]]:
    """Return workloads and first steps that leave small pods on all nodes, before one that needs a whole node."""
    filler = Wish("filler", "Deployment", wishes[0].queue or next(iter(queues), ""), gpus=3, size=nodes)
    small = [one._replace(gpus=1, size=min(one.size, nodes), surplus=0, budget=0) for one in wishes[:-1]]
    large = wishes[-1]._replace(gpus=dice.choice([3, 4, 4]), size=min(wishes[-1].size, nodes - 1), surplus=0, copies=1)
    steps = [("submit", one.name) for one in (filler, *small)]
    return [filler, *small, large], [*steps, ("cancel", filler.name), ("submit", large.name)]


def leaves_of(queues: Sequence[QueueSet]) -> list[str]:
    return [one.name for one in queues if all(other.parent != one.name for other in queues)]


def random_queues(dice: Random, capacity: int) -> list[QueueSet]:
    names = dice.choice(["", "a", "ab", "ab", "ab", "abc", "abc", "abc"])
    queues = []
    for name in names:
        quota = dice.choice([0, capacity // 4, capacity // len(names), capacity // len(names), capacity // 2])
        limit = dice.choice([inf, inf, inf, quota + dice.randint(0, 4)])
        after = [dice.choice([None, None, None, None, 120, 600]) for _ in range(2)]
        queues.append(QueueSet(name, quota, limit, "", dice.choice([1, 1, 2]), *after))
    if len(queues) == 3 and dice.random() < 0.5:
        quota = queues[0].quota + queues[1].quota
        parent = QueueSet("ab", quota, dice.choice([inf, inf, quota + 2]), reclaim_after=dice.choice([None, None, 120]))
        return [parent, *(one._replace(parent="ab") for one in queues[:2]), queues[2]]
    return queues


def random_wish(dice: Random, index: int, queues: list[str], *, has_dra: bool) -> Wish:
    (kind,) = dice.choices([*KINDS], [*KINDS.values()])
    is_lone = kind in {"Pod", "System"}
    size = 1 if is_lone else dice.choice([1, 2, 2, 3] if kind in {"Deployment", "Job", "Ray"} else [2, 2, 3, 4])
    return Wish(
        name=f"{kind.lower()}{index}",
        kind=kind,
        queue=dice.choice(queues) if queues and kind != "System" else "",
        priority=SYSTEM_CLASS if kind == "System" else dice.choices([*PRIORITIES], [2, 5, 2, 1])[0],
        gpus=dice.choice([1, 2, 2, 4] if size == 1 else [1, 1, 2]),
        size=size,
        surplus=dice.choice([0, dice.randrange(size + (kind == "Ray"))]) if kind in {"Gang", "Ray"} else 0,
        copies=dice.choice([1, 1, 2]) if kind in {"Ray", "JobSet", "LWS"} and size < 4 else 1,
        head_gpus=dice.choice([0, 0, 1]),
        is_staged=dice.random() < 0.5,
        in_one_rack=kind in {"Gang", "Ray", "MPI", "JobSet", "LWS"} and dice.random() < 0.2,
        has_initializer=dice.random() < 0.3,
        has_pod_group=dice.random() < 0.5,
        has_claims=has_dra and dice.random() < 0.5,
        retries=dice.choice([0, 3, 6, 20]),
        ignores_disruptions=dice.random() < 0.3,
        restarts=dice.choice([0, 3]),
        budget=dice.randint(1, size) if kind in {"Deployment", "Gang", "Ray"} and dice.random() < 0.15 else 0,
        lag=dice.choice([0, 0, 1]),
        warm_up=dice.choice([0, 0, 5, 100]),
        linger=dice.choice([1, 1, 20, 90]),
    )


def random_steps(dice: Random, step: Step, nodes: list[NodeSet], queues: list[str], wishes: list[Wish]) -> list[Step]:
    match step.verb:
        case "restart":
            return [step._replace(number=dice.choice([0, 0, 15, 70]))]
        case "quota":
            return [step._replace(target=dice.choice(queues), number=dice.randint(0, 6))] if queues else []
        case "lose" | "cordon":
            node = dice.choice(nodes).name
            back = Step(step.time + dice.choice([30, 200, 1000]), "repair" if step.verb == "lose" else "uncordon", node)
            return [step._replace(target=node), back][: dice.randint(1, 2)]
    wish = dice.choice([one for one in wishes if one.kind not in {"Pod", "System"}] or wishes)
    size = wish.copies if wish.kind == "LWS" else wish.size
    number = max(size + dice.choice([-1, 1, 1, 2]), 1) if step.verb == "scale" else dice.randrange(6)
    return [step._replace(target=wish.name, number=number)]

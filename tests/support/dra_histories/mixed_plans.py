"""Plans in which all features meet in one cluster, and jobs wait for long. Their seeds begin at `FIRST_MIXED`."""

from math import inf
from random import Random

from dra_histories.autoscaler import FIRST_AUTOSCALED, with_autoscaler
from dra_histories.blocked_plans import with_obstacle
from dra_histories.checker.events import SMALL_SECONDS, NodeSet, QueueSet
from dra_histories.checker.promise.late import HOLD_BACK_SECONDS
from dra_histories.chores.week_plans import FIRST_WEEK, week_plan
from dra_histories.day_two_plans import FIRST_DAY_TWO, with_day_two
from dra_histories.failed_starts import FIRST_UNLUCKY, with_failed_starts
from dra_histories.foreign_plans import FIRST_FOREIGN, with_foreign_jobs
from dra_histories.guest_plans import FIRST_GUESTS, with_guests
from dra_histories.idle_plans import FIRST_IDLE, with_idleness
from dra_histories.model_plans import FIRST_MODELS, contested_plan, with_models
from dra_histories.namespace_plans import with_namespace_queue
from dra_histories.node_fault_plans import FIRST_NODE_FAULTS, with_node_faults
from dra_histories.partner_plans import FIRST_PARTNERS, partner_plan
from dra_histories.plans import Plan, Step, Wish, leaves_of, random_plan, random_queues, random_steps, random_wish
from dra_histories.put_off_plans import FIRST_PUT_OFF, with_further_sets
from dra_histories.rival_plans import FIRST_SHARED, crowded_plan, with_rival
from dra_histories.service_plans import (
    FIRST_PLATFORMS,
    FIRST_SERVICES,
    on_platforms,
    serving_plan,
    with_placeholders,
    with_services,
)
from dra_histories.slow_plans import FIRST_SLOW, slow_plan
from dra_histories.two_way_plans import FIRST_TWO_WAYS, with_two_ways
from dra_soak.cluster_objects import MACHINE_GPUS

FIRST_MIXED = 1_000_000
FIRST_AGED = 11_000_000
MONTH = 30 * 86_400
STREAM_SECONDS = 4500
"""Longer than any job may starve."""
VERBS = {"crash": 2, "scale": 1, "quota": 1, "lose": 1, "cordon": 1, "die": 3, "taint": 3, "restart": 4}
MAY_BE_FRACTIONS = {"Pod", "Notebook", "Deployment", "Job", "Gang", "Stream"}


def plan_of(seed: int) -> Plan:  # noqa: PLR0911  one for each range
    if seed >= FIRST_PARTNERS:
        return partner_plan(seed)
    if seed >= FIRST_WEEK:
        return week_plan(seed)
    if seed >= FIRST_PUT_OFF:
        firsts = 0, FIRST_MIXED, FIRST_MODELS, FIRST_SERVICES, FIRST_SLOW, FIRST_AGED, FIRST_DAY_TWO
        return with_further_sets(plan_of(firsts[seed % 7] + seed - FIRST_PUT_OFF), seed)
    if seed >= FIRST_NODE_FAULTS:
        first = (0, FIRST_MIXED, FIRST_SERVICES, FIRST_IDLE, 0, FIRST_DAY_TWO, FIRST_TWO_WAYS)[seed % 7]
        return with_node_faults(plan_of(first + seed - FIRST_NODE_FAULTS), seed)
    if seed >= FIRST_TWO_WAYS:
        return with_two_ways(random_plan(seed), seed)
    if seed >= FIRST_IDLE:
        first = (0, FIRST_MIXED, FIRST_SERVICES, FIRST_DAY_TWO, FIRST_SLOW, FIRST_GUESTS)[seed % 6]
        return with_idleness(plan_of(first + (seed - FIRST_IDLE) // 6), seed)
    return with_obstacle(_of_range(seed), seed)


def _of_range(seed: int) -> Plan:  # noqa: PLR0911  one for each range
    if seed >= FIRST_SERVICES:
        plan = with_day_two(_beside_services(seed), seed)
        return with_namespace_queue(plan, seed) if seed >= FIRST_DAY_TWO else plan
    if seed >= FIRST_AGED:
        return aged_plan(seed)._replace(reclaim_delay=1800.0)
    if seed >= FIRST_MODELS:
        plan = with_models(
            (contested_plan, random_plan, contested_plan, _mixed_in_hours, random_plan)[seed % 5](seed), seed
        )
        return plan if seed % 7 else with_guests(with_foreign_jobs(plan, seed), seed)
    if seed >= FIRST_SLOW:
        return slow_plan(seed)
    if seed >= FIRST_UNLUCKY:
        return with_failed_starts(random_plan(seed) if seed % 4 else mixed_plan(seed), seed)
    if seed >= FIRST_AUTOSCALED:
        return with_autoscaler(random_plan(seed), seed)
    if seed >= FIRST_SHARED:
        first = (0, FIRST_MIXED, FIRST_GUESTS, FIRST_AUTOSCALED, FIRST_SLOW)[seed % 5]
        return with_rival(crowded_plan(seed) if seed % 2 else _of_range(first + (seed - FIRST_SHARED) // 2), seed)
    if seed >= FIRST_GUESTS:
        return with_guests(_of_range((0, FIRST_MIXED, FIRST_FOREIGN)[seed % 3] + seed - FIRST_GUESTS), seed)
    if seed >= FIRST_FOREIGN:
        return with_foreign_jobs(mixed_plan(seed) if seed % 3 else random_plan(seed), seed)
    return mixed_plan(seed) if seed >= FIRST_MIXED else random_plan(seed)


def _beside_services(seed: int) -> Plan:
    bases = serving_plan, random_plan, serving_plan, _mixed_in_hours, serving_plan, random_plan, aged_plan, slow_plan
    plan = bases[seed % 8](seed)
    plan = with_services(plan if seed % 5 else with_models(plan, seed), seed)
    plan = on_platforms(plan, seed) if FIRST_PLATFORMS <= seed < FIRST_DAY_TWO else plan
    if seed % 7 == 0:
        return with_placeholders(with_guests(with_foreign_jobs(plan, seed), seed), seed)
    return plan if seed % 11 else with_failed_starts(plan, seed)


def aged_plan(seed: int) -> Plan:
    """Return a plan whose first workload has run for hours when the others come, so that a reclaim is costly."""
    plan = (contested_plan, contested_plan, random_plan)[seed % 3](seed)
    gap = 3600 * Random(f"aged {seed}").choice([2, 5, 10])
    first, *later = plan.steps
    return plan._replace(steps=(first, *(one._replace(time=one.time + gap) for one in later)))


def mixed_plan(seed: int) -> Plan:
    """Return a few residents, a job that needs most of what is left, and small jobs that keep coming.

    Odd seeds have the eviction back-off.
    """
    dice = Random(f"mixed {seed}")
    nodes = _nodes(dice)
    capacity, machines = sum(one.gpus for one in nodes), dice.choice([0, 0, 0, 1])
    queues = _queues(dice, capacity + machines * MACHINE_GPUS)
    leaves = leaves_of(queues)
    home = leaves[0] if leaves else ""
    residents = [resident(dice, index, leaves) for index in range(dice.choice([0, 1, 1, 2, 3]))]
    large = _large(dice, nodes, machines, next((one for one in queues if one.name == home), None))
    streams = [_stream(dice, index, dice.choice([home, *leaves])) for index in range(dice.choice([1, 1, 2]))]
    if dice.random() < 0.15:
        # Each job of the stream has to preempt.
        residents = [*residents[:1], Wish("filler", "Deployment", home, "low", gpus=4, size=len(nodes) + machines)]
        streams[0] = streams[0]._replace(queue=home, priority="high", run_time=100, every=400, size=8)
    elif seed % 5 == 4 and len(leaves) > 1:
        # The large job has to reclaim, and its own queue's stream takes the quota for that.
        residents = [*residents[:1], Wish("borrower", "Deployment", leaves[1], "train", size=1 + seed % 3)]
        streams[0] = streams[0]._replace(queue=home)
    elif seed % 20 == 15 and leaves:
        # The large job needs all nodes, whatever its quota, and its own queue's stream outlasts the hold-back's delay.
        size = int(HOLD_BACK_SECONDS + STREAM_SECONDS) // streams[0].every
        streams[0] = streams[0]._replace(queue=home, priority="train", size=size)
        large = large._replace(priority="train", size=len(nodes), in_one_rack=False)
    late = [resident(dice, index, leaves) for index in range(5, 5 + dice.choice([0, 1, 2]))]
    residents, streams, late = ([_on(dice, one, nodes) for one in some] for some in (residents, streams, late))
    wishes, steps, start = [*residents, *streams, large, *late], [], 0
    if dice.random() < 0.25 and all(one.limit for one in queues):
        wishes.append(Wish("old", "Pod", home, dice.choice(["train", "high"])))
        steps, start = [Step(0, "submit", "old")], MONTH
    steps += (Step(start + dice.choice([0, 5, 20]), "submit", one.name) for one in (*residents, *streams))
    steps.append(Step(start + dice.choice([30, 250, 450]), "submit", large.name))
    if (end := streams[0].size * streams[0].every) > STREAM_SECONDS:
        # A history has to come to rest within hours of its last step.
        steps.append(Step(start + end, "cancel", streams[0].name))
    steps += (Step(start + dice.choice([500, 1500, 2500]), "submit", one.name) for one in late)
    for verb in dice.choices([*VERBS], [*VERBS.values()], k=dice.randint(0, 3)):
        step = Step(start + dice.choice([40, 100, 300, 700, 1400, 3000]), verb)
        steps += _steps(dice, step, nodes, leaves, [*residents, large])
    steps.sort(key=lambda one: one.time)
    parts = map(tuple, (nodes, queues, wishes, steps))
    return Plan(*parts, reservation_seconds=dice.choice([30, 30, 900]), has_brake=bool(seed % 2), machines=machines)


def _mixed_in_hours(seed: int) -> Plan:
    """Return the mixed plan with hours for its month, in which a pod that cannot start would be tried too often."""
    plan = mixed_plan(seed)
    steps = (one._replace(time=one.time % MONTH + one.time // MONTH * 4 * 3600) for one in plan.steps)
    return plan._replace(steps=tuple(steps))


def _nodes(dice: Random) -> list[NodeSet]:
    dra, racks = dice.choice([0, 0.7, 1, 1]), dice.choice([(0, 1, 1), (1, 1, 0), (1, 0, 0)])
    nodes = [NodeSet(f"n{i}", 4, dice.random() < dra, rack=racks[i]) for i in range(dice.choice([2, 2, 3]))]
    return [one._replace(has_mig=one.has_dra and not one.rack and dice.random() < 0.6) for one in nodes]


def _queues(dice: Random, capacity: int) -> list[QueueSet]:
    if dice.random() < 0.5:
        return random_queues(dice, capacity)
    quota = dice.choice([4, capacity - 4, capacity])
    return [QueueSet("a", quota, dice.choice([inf, quota])), QueueSet("b", dice.choice([0, capacity - quota]))]


def resident(dice: Random, index: int, queues: list[str]) -> Wish:
    """Return a workload of any kind, with a run time if it is of a kind that ends."""
    wish = random_wish(dice, index, queues, has_dra=False)
    kind = dice.choice(["", "", "", "Spark", "Spark", "Notebook", "Deployment"])
    if kind:
        wish = Wish(
            f"{kind.lower()}{index}", kind, wish.queue or next(iter(queues), ""), dice.choice(["train", "high"])
        )
    if kind == "Spark":
        # A driver that is slow to start asks for its executors when the room is reserved.
        wish = wish._replace(head_gpus=dice.choice([0, 1, 1]), size=dice.randint(1, 2), warm_up=dice.choice([5, 600]))
    if wish.kind in {"Deployment", "Notebook", "LWS", "Ray"}:
        return wish
    return _timed(dice, wish, dice.choice([300, 900, 3000]))


def _large(dice: Random, nodes: list[NodeSet], machines: int, queue: QueueSet | None) -> Wish:
    most = len(nodes) + machines
    if queue is not None and dice.random() < 0.7:
        most = max(min(most, queue.quota // 4 if queue.limit == inf else queue.limit // 4), 1)
    wish = Wish("large", "Gang", queue.name if queue else "", dice.choice(["train", "train", "train", "build"]))
    wish = wish._replace(gpus=dice.choice([3, 4, 4, 4]), size=dice.choice([most, most, max(most - 1, 1)]))
    wish = wish._replace(in_one_rack=wish.size < 3 and dice.random() < 0.2, retries=dice.choice([0, 1, 6]))
    return _timed(dice, wish, dice.choice([300, 900]))


def _stream(dice: Random, index: int, queue: str) -> Wish:
    seconds = dice.choice([SMALL_SECONDS // 2, SMALL_SECONDS])
    every = seconds * 2 // 3 if index else dice.choice([seconds * 2 // 3, 200])
    priority = dice.choice(["low", "train", "train", "train", "high"])
    wish = Wish(f"stream{index}", "Stream", queue, priority, size=STREAM_SECONDS // every, every=every)
    return _timed(dice, wish, seconds)


def _timed(dice: Random, wish: Wish, seconds: int) -> Wish:
    """Return the wish with a run time, which it declares rightly, wrongly or not at all."""
    return wish._replace(run_time=seconds, declared=int(seconds * dice.choice([0, 0, 1, 1, 0.3, 4])))


def _on(dice: Random, wish: Wish, nodes: list[NodeSet]) -> Wish:
    """Return the wish with a way to ask for GPUs that some node serves."""
    ways = [{}, {"has_claims": all(one.has_dra for one in nodes)}]
    if wish.kind in MAY_BE_FRACTIONS and wish.name != "filler":
        part = {"has_claims": True, "head_gpus": 0}
        ways += [part | {"gpus": dice.choice([0.25, 0.5])}] * any(one.has_shares for one in nodes)
        ways += [part | {"gpus": 0.5, "is_mig": True}] * any(one.has_mig for one in nodes)
    return wish._replace(**dice.choice(ways))


def _steps(dice: Random, step: Step, nodes: list[NodeSet], queues: list[str], wishes: list[Wish]) -> list[Step]:
    if step.verb != "die":
        return random_steps(dice, step, nodes, queues, wishes)
    node = dice.choice(nodes).name
    end = Step(step.time + dice.choice([200, 1000]), dice.choice(["uncordon", "lose"]), node)
    return [step._replace(target=node), end][: dice.randint(1, 2)]

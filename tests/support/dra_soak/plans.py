"""What a seed stands for: a cluster, waves of work, and the storms of faults that fall into them."""

from random import Random
from typing import NamedTuple

from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.day_two_plans import FIRST_DAY_TWO, with_day_two
from dra_histories.foreign_plans import with_foreign_jobs
from dra_histories.guest_plans import with_guests
from dra_histories.manifests import DRIVER, GPU, MIG
from dra_histories.mixed_plans import MONTH, mixed_plan, resident
from dra_histories.model_plans import FIRST_MODELS, contested_plan, with_models
from dra_histories.namespace_plans import with_namespace_queue
from dra_histories.node_fault_plans import FIRST_NODE_FAULTS, with_node_faults
from dra_histories.partner_plans import FIRST_PARTNERS, partner_plan
from dra_histories.plans import (
    ANNOTATION,
    COSCHEDULING,
    KUBERNETES,
    KUEUE,
    OWN_CLAIM,
    TRAIN,
    VOLCANO,
    Plan,
    Rival,
    Step,
    Wish,
    leaves_of,
    random_queues,
    random_steps,
    random_wish,
)
from dra_histories.put_off_plans import FIRST_PUT_OFF, with_further_sets
from dra_histories.rival_plans import FIRST_SHARED, with_rival
from dra_histories.service_plans import FIRST_SERVICES, serving_plan, with_placeholders, with_services
from dra_histories.two_way_plans import FIRST_TWO_WAYS, with_two_ways
from dra_soak.chores.chore_plans import FIRST_CHORE, FIRST_CHORES, MOMENTS, chore_plan
from dra_soak.defects.defect_plans import FIRST_DEFECTS, DefectPlan, defect_plan
from dra_soak.idleness.use_plans import UsePlan, with_measured_use
from dra_soak.network import WATCH_FAULTS, WRITE_FAULTS
from dra_soak.storage.storage_plans import StoragePlan, provisioner_faults, random_storage

USER_VERBS = {"scale": 4, "crash": 4, "delete": 3, "quota": 2, "lose": 2, "cordon": 1, "taint": 1, "driver": 2}
MACHINE_VERBS = {"terminate": 2, "drift": 1, "dud": 1}
"""A user deletes a NodeClaim or edits the NodePool, or for a while new machines never register."""
MAY_SHARE = {"Pod", "Deployment", "Job", "Gang"}
NETWORK_FAULTS = (*WRITE_FAULTS, *WATCH_FAULTS, "slow_thread")
BLOWS = {"kill": 4, "stop": 1, "pause": 4, "cut_off": 1, "hold_back": 2, "skew": 1, "expire": 2, "deny": 2}
REBOOT = "reboot"
"""A blow that kills all replicas, so that only what is stored is left."""
AIMS = ("", "", "", "/bindrequests", "/resourceclaims", "/binding", "/eviction", "/nodeclaims")
AIMS_AT_DEFECTS = ("", "/bindrequests", "/resourceclaims", "/nodeclaims", "/nodes/", "/instancetypes")
LONE_KINDS = {"Pod", "Deployment", "Job"}
AMBUSH_CHANCE, ECHO_CHANCE, ECHO_SECONDS = 0.6, 0.5, 120.0
FIRST_STEP = 20
"""By then the replicas lead."""
LATE_SECONDS = 700
LONGEST_SKEW = 4.0
"""Seconds by which a replica's clock is wrong, in either direction."""
FIRST_SHARDED = 1_000_000
"""From this seed on, the cluster has two shards."""
FIRST_MIXED = 2_000_000
"""From this one on it has one again, and the invariants about waiting. Two seeds in three play a mixed history."""
FIRST_FULL = 2_700_000
"""From this one on, most seeds also have volumes, forced deletions, and the groups of other systems."""
FIRST_AUTOSCALED = 4_000_000
"""From this one on, the seeds without a NodePool have Cluster Autoscaler."""
FIRST_WITH_GUESTS = 7_000_000
"""From this one on, there are guests and fractions under Kueue, one shard, and the second scheduler in even seeds."""
FIRST_MEASURED = 30_000_000
"""From this one on, the operator reads Prometheus. The rest is that of an earlier seed, of each sort in turn."""
SORTS = (0, FIRST_DAY_TWO, FIRST_FULL, FIRST_SHARDED, FIRST_AUTOSCALED, FIRST_WITH_GUESTS, FIRST_TWO_WAYS)
SORTS_PUT_OFF = (FIRST_MIXED, FIRST_FULL, FIRST_MODELS, FIRST_SERVICES, FIRST_DAY_TWO)
"""These have the invariants about waiting."""
WATCHED = 0.25
"""This share of the seeds stays at rest until the safety net has passed, which takes as long as all else."""
PLACING_FRACTIONS = "DRA_KUEUE_FRACTIONS", "warn"
GROUPS = {KUBERNETES, VOLCANO, COSCHEDULING}


class Blow(NamedTuple):
    """Something that happens to a process: from `time` on, to the replica that sends a certain write.

    That is the one of this number whose path has `aim` in it. `seconds` is how long the process is away, or by how much
    its clock is wrong.
    """

    time: float
    verb: str
    aim: str
    write: int
    seconds: float


class Ambush(NamedTuple):
    """From `time` on, the first replica that is about to create an object in this collection stands still.

    Meanwhile a rush of other work comes.
    """

    time: float
    collection: str
    seconds: float


class Storm(NamedTuple):
    """For a while, about this share of all requests and watch events meets one of the `faults`."""

    time: float
    seconds: float
    faults: tuple[str, ...]
    rate: float


class NodeGroup(NamedTuple):
    """Cluster Autoscaler has `most` nodes at a time. The second one of a scan takes half as long again to boot."""

    most: int
    boot_seconds: int
    unneeded_seconds: int
    sold_out_until: float = 0


class SoakPlan(NamedTuple):
    seed: int
    nodes: tuple[NodeSet, ...]
    queues: tuple[QueueSet, ...]
    wishes: tuple[Wish, ...]
    steps: tuple[Step, ...]
    storms: tuple[Storm, ...] = ()
    blows: tuple[Blow, ...] = ()
    sharing: tuple[str, ...] = ()
    """The workloads whose pods share a claim for a device that all nodes reach."""
    machines: int = 0
    """The limit of the NodePool; without machines there is none."""
    settings: tuple[tuple[str, str], ...] = ()
    ambushes: tuple[Ambush, ...] = ()
    rival: Rival | None = None
    storage: StoragePlan | None = None
    impatient: tuple[str, ...] = ()
    """The workloads whose terminating pods are deleted by force."""
    node_group: NodeGroup | None = None
    optional_classes: tuple[str, ...] = (TRAIN,)
    use: UsePlan | None = None
    like: int | None = None
    """The earlier seed to whose plan it adds."""
    further_sets: int = 0
    """The scheduler puts jobs off as if so many more sets of equal jobs waited."""
    is_watched_at_rest: bool = False
    defects: DefectPlan | None = None

    @property
    def is_sharded(self) -> bool:
        seed = self.seed if self.like is None else self.like
        return FIRST_SHARDED <= seed < FIRST_MIXED or (FIRST_SHARED <= seed < FIRST_WITH_GUESTS and seed % 6 == 3)

    @property
    def is_mixed(self) -> bool:
        return FIRST_MIXED <= (self.seed if self.like is None else self.like) < FIRST_TWO_WAYS and not self.is_sharded

    @property
    def refused(self) -> tuple[str, ...]:
        """The workloads that must never start."""
        uncounted = (one.name for one in self.wishes if (one.source, one.share_by) == (KUEUE, ANNOTATION))
        return () if PLACING_FRACTIONS in self.settings else tuple(uncounted)


def soak_plan(seed: int) -> SoakPlan:
    if seed >= FIRST_PARTNERS:
        return _history(seed, partner_plan(seed))
    if seed >= FIRST_DEFECTS:
        return _defects(seed)
    plan = _chores(seed) if seed >= FIRST_CHORES else _of_range(seed)
    return plan._replace(is_watched_at_rest=Random(f"rest {seed}").random() < WATCHED)


def _of_range(seed: int) -> SoakPlan:
    if seed >= FIRST_PUT_OFF:
        like = SORTS_PUT_OFF[seed % len(SORTS_PUT_OFF)] + (seed - FIRST_PUT_OFF) // len(SORTS_PUT_OFF) % 500_000
        return with_further_sets(soak_plan(like), seed)._replace(seed=seed, like=like)
    if seed >= FIRST_NODE_FAULTS:
        return with_node_faults(soak_plan(seed - FIRST_NODE_FAULTS + FIRST_MEASURED), seed)._replace(seed=seed)
    if seed >= FIRST_MEASURED:
        number, sort = divmod(seed - FIRST_MEASURED, len(SORTS))
        like = SORTS[sort] + number % 500_000
        return with_measured_use(soak_plan(like), seed)._replace(seed=seed, like=like)
    if seed >= FIRST_TWO_WAYS:
        return with_two_ways(_waves(seed), seed)
    if seed >= FIRST_MODELS:
        return _alone(seed)
    is_shared = seed >= FIRST_SHARED and (seed < FIRST_WITH_GUESTS or seed % 2 == 0)
    return with_rival(_alone(seed), seed) if is_shared else _alone(seed)


def _work(seed: int) -> SoakPlan:
    if seed >= FIRST_SERVICES:
        base = _waves(seed) if seed % 4 == 3 else (mixed_plan if seed % 4 == 1 else serving_plan)(seed)
        plan = with_services(base if seed % 5 else with_models(base, seed), seed)
        plan = plan if seed % 7 else with_placeholders(with_guests(plan, seed), seed)
        # Or an edit could fall into the middle of an idle month.
        steps = tuple(one._replace(time=one.time % MONTH) for one in plan.steps)
        plan = with_day_two(plan._replace(steps=steps), seed)
        return plan if seed % 4 == 3 else _history(seed, plan)._replace(optional_classes=plan.optional_classes)
    history = contested_plan if seed >= FIRST_MODELS and seed % 3 == 1 else mixed_plan
    plan = _history(seed, history(seed)) if seed >= FIRST_MIXED and seed % 3 else _waves(seed)
    return with_models(plan, seed) if seed >= FIRST_MODELS else plan


def _alone(seed: int) -> SoakPlan:
    plan = _work(seed)
    if seed >= FIRST_DAY_TWO:
        # A watch may lag, so a pod could start before an edited label is corrected.
        plan = with_namespace_queue(plan, seed, is_edited=False)
        plan = plan._replace(settings=(*plan.settings, ("DRA_USAGE_DAYS", "400")))
    if seed < FIRST_FULL or plan.is_sharded:
        return plan
    dice, known = Random(f"full {seed}"), plan.steps
    for add in (_with_other_groups, _with_volumes, _with_forced_deletions):
        plan = add(dice, plan) if dice.random() < (0.75 if seed < FIRST_MODELS else 0.25) else plan
    if FIRST_AUTOSCALED <= seed < FIRST_MODELS and not plan.machines:
        plan = _with_node_group(dice, plan)
    if FIRST_WITH_GUESTS <= seed < FIRST_MODELS:
        plan = _with_fractions(dice, with_guests(plan, seed))
    # Idle replicas cost time.
    steps = sorted((one for one in plan.steps if one.time < known[-1].time + 120), key=lambda one: one.time)
    lease = int(dict(plan.settings)["DRA_LEASE_SECONDS"])
    blows = [_blow(dice, one.time - 1, lease) for one in steps if one not in known and dice.random() < 0.25]
    return plan._replace(steps=tuple(steps), blows=tuple(sorted((*plan.blows, *blows))))


def _with_fractions(dice: Random, plan: SoakPlan) -> SoakPlan:
    """Return the plan with shares that Kueue does not count, and some that it or a queue does."""
    if not any(one.has_shares for one in plan.nodes):
        return plan
    ways = [(KUEUE, ANNOTATION), (KUEUE, OWN_CLAIM), ("", ANNOTATION)]
    wishes, steps, queue = [], [], max(one.queue for one in plan.wishes)
    for index, (source, way) in enumerate([ways[0], *dice.sample(ways, 2)]):
        name, kind, time = f"share{index}", dice.choice(["Pod", "Deployment", "Gang"]), dice.choice(plan.steps).time
        wish = Wish(name, kind, queue, gpus=dice.choice([0.25, 0.5]), size=dice.randint(2, 3), lag=dice.choice([0, 3]))
        wishes.append(wish._replace(has_claims=True, source=source, share_by=way))
        submit = Step(min(time, LATE_SECONDS), "submit", name)
        steps += [submit, Step(submit.time + dice.choice([5, 50]), "delete", name), *_ending(dice, submit)]
    settings = plan.settings + (PLACING_FRACTIONS,) * (dice.random() >= 0.4)
    return plan._replace(wishes=(*plan.wishes, *wishes), steps=(*plan.steps, *steps), settings=settings)


def _with_node_group(dice: Random, plan: SoakPlan) -> SoakPlan:
    """Return the plan with an autoscaler, and with no limit far above the size of the cluster."""
    sold_out = dice.choice([0, dice.choice(plan.steps).time])
    group = NodeGroup(dice.randint(1, 3), dice.choice([40, 100, 250]), dice.choice([20, 60]), sold_out)
    most = sum(one.gpus for one in plan.nodes) + dice.choice([0, 4])
    queues = tuple(one._replace(limit=min(one.limit, most)) for one in plan.queues)
    turn = "DRA_AUTOSCALER_TURN_SECONDS", dice.choice(["120", "900"])
    return plan._replace(node_group=group, queues=queues, settings=(*plan.settings, turn))


def _with_other_groups(dice: Random, plan: SoakPlan) -> SoakPlan:
    """Return the plan with jobs of Kueue and other PodGroups. Kueue may take a while to stop a job that it evicts."""
    gangs = {one.name for one in plan.wishes if one.kind == "Gang" and dice.random() < 0.4}
    own = tuple(one._replace(source=KUBERNETES) for one in plan.wishes if one.name in gangs)
    plan = with_foreign_jobs(
        plan._replace(wishes=tuple(one for one in plan.wishes if one.name not in gangs)), plan.seed
    )
    wishes = (one._replace(is_never_stale=one.source in GROUPS and dice.random() < 0.5) for one in (*plan.wishes, *own))
    steps = (one._replace(number=dice.choice([0, 0, 40])) if one.verb == "take back" else one for one in plan.steps)
    return plan._replace(wishes=tuple(wishes), steps=tuple(steps))


def _with_volumes(dice: Random, plan: SoakPlan) -> SoakPlan:
    storage = random_storage(dice, plan.nodes, plan.wishes)
    times = [one.time for one in plan.steps if one.verb == "submit" and one.target in storage.workloads]
    aimed = [time for time in times if dice.random() < 0.3]
    lease = int(dict(plan.settings)["DRA_LEASE_SECONDS"])
    blows = (_blow(dice, time, lease)._replace(aim="/persistentvolume", write=dice.randrange(4)) for time in aimed)
    return plan._replace(
        storage=storage,
        steps=(*plan.steps, *provisioner_faults(dice, times)),
        blows=(*plan.blows, *blows),
        settings=(*plan.settings, ("DRA_BINDING_TIMEOUT_SECONDS", dice.choice(["45", "600"]))),
    )


def _with_forced_deletions(dice: Random, plan: SoakPlan) -> SoakPlan:
    submits = dice.choices([one for one in plan.steps if one.verb == "submit"], k=dice.randint(2, 4))
    steps = (Step(one.time + dice.choice([1, 15, 40, 150]), "force", one.target, dice.randrange(6)) for one in submits)
    return plan._replace(
        steps=(*plan.steps, *steps),
        impatient=tuple(one.name for one in plan.wishes if dice.random() < 0.3),
        settings=(*plan.settings, ("DRA_COOLDOWN_SECONDS", dice.choice(["30", "30", "90"]))),
    )


def _history(seed: int, plan: Plan) -> SoakPlan:
    """Return the history with faults around a few of its steps, and calm times between them."""
    dice = Random(f"soak {seed}")
    # Blows take the place of restarts.
    steps = [one._replace(time=_sooner(one.time)) for one in plan.steps if one.verb != "restart"]
    times = sorted({one.time for one in steps})
    # The large job reserves between two steps.
    times += [one.time + plan.reservation_seconds for one in steps if one.target == "large"][:1]
    lease, storms, blows = dice.choice([60, 90]), [], []
    verbs = {"driver": USER_VERBS["driver"]} | (MACHINE_VERBS if plan.machines else {})
    for time in sorted({*dice.choices(times, k=3)}):
        if dice.random() < 0.3:
            (verb,) = dice.choices([*verbs], [*verbs.values()])
            steps += _steps(dice, Step(time + 5, verb), [*plan.nodes], [], [])
        # Two storms at once would end together.
        if dice.random() < 0.75 and all(one.time + one.seconds < time - 1 for one in storms):
            storms.append(_storm(dice, time - 1, dice.choice([30, 60, 200])))
        blows += (_blow(dice, time, lease) for _ in range(dice.choice([0, 1, 2])))
    settings = dict(_settings(dice, lease))
    settings["DRA_RESERVATION_SECONDS"] = str(plan.reservation_seconds)
    settings["DRA_EVICTION_BRAKE"] = str(plan.has_brake).lower()
    if seed % 2 and any(one.has_mig for one in plan.nodes):
        # It charges as the default does, but no pod's charge is known before its devices are.
        settings["DRA_GPU"] = f"{DRIVER},{MIG},{GPU},counter=memory"
    parts = plan.nodes, plan.queues, plan.wishes, sorted(steps, key=lambda one: one.time), storms, blows
    return _with_late_creations(dice, SoakPlan(seed, *map(tuple, parts), (), plan.machines), settings)


def _chores(seed: int) -> SoakPlan:
    """Return the chores with faults at the writes that they cause. The scheduler has its default settings."""
    dice, plan = Random(f"soak {seed}"), chore_plan(seed)
    lease, storms, blows = dice.choice([60, 90]), [], []
    chores = (one for one in plan.steps if one.time > FIRST_CHORE)
    moments = [(one.time + later, aim) for one in chores for later, aim in MOMENTS.get(one.verb, ())]
    for time, aim in sorted(dice.sample(moments, 5)):
        if dice.random() < 0.4 and all(one.time + one.seconds < time - 1 for one in storms):
            storms.append(_storm(dice, time - 1, dice.choice([30, 60, 200])))
        blow = _blow(dice, time - 0.1, lease)
        blow = blow if blow.verb == "deny" else blow._replace(aim=aim, write=dice.randrange(4))
        blows.append(blow._replace(verb=REBOOT, seconds=dice.choice([1, 8])) if dice.random() < 0.3 else blow)
    parts = plan.nodes, plan.queues, plan.wishes, plan.steps, storms, blows
    found = SoakPlan(seed, *map(tuple, parts), machines=plan.machines, optional_classes=plan.optional_classes)
    settings = (("DRA_LEASE_SECONDS", str(lease)),)
    found = _with_late_creations(dice, found, dict(settings))
    return found._replace(
        blows=tuple(one._replace(time=max(one.time, FIRST_CHORE + 10)) for one in found.blows),
        ambushes=tuple(one._replace(time=max(one.time, FIRST_CHORE + 10)) for one in found.ambushes),
        settings=settings,
    )


def _defects(seed: int) -> SoakPlan:
    """Return bad hardware, with faults while it is first met and when time may be up. The settings are the default."""
    dice, (plan, defects) = Random(f"soak {seed}"), defect_plan(seed)
    lease, storms, blows = dice.choice([60, 90]), [], []
    submits = [one.time for one in plan.steps if one.verb == "submit"]
    joined = defects.boot_seconds
    moments = {time + later for time in submits for later in (0, joined, joined + 15, 600, joined + 900)}
    for time in sorted(dice.sample(sorted(moments), dice.choice([0, 1, 2, 3]))):
        if dice.random() < 0.5 and all(one.time + one.seconds < time - 1 for one in storms):
            storms.append(_storm(dice, time - 1, dice.choice([30, 60, 200])))
        blow = _blow(dice, time - 0.1, lease)
        blow = blow if blow.verb == "deny" else blow._replace(aim=dice.choice(AIMS_AT_DEFECTS), write=dice.randrange(4))
        blows.append(blow._replace(verb=REBOOT, seconds=dice.choice([1, 8])) if dice.random() < 0.3 else blow)
    parts = plan.nodes, plan.queues, plan.wishes, plan.steps, storms, blows
    settings = (("DRA_LEASE_SECONDS", str(lease)),)
    return SoakPlan(seed, *map(tuple, parts), machines=plan.machines, settings=settings, defects=defects)


def _sooner(time: int) -> int:
    """Return when a step of a history comes. Idle replicas cost time, so late steps move up and no month passes."""
    time %= MONTH
    return FIRST_STEP + min(time, LATE_SECONDS + (time - LATE_SECONDS) // 4)


def _waves(seed: int) -> SoakPlan:
    """Return a cluster of 4 to 24 GPUs, and three to five waves of workloads that want more than that."""
    dice = Random(f"soak {seed}")
    dra = dice.choice([0.5, 1, 1])
    nodes = [
        NodeSet(f"n{i}", dice.choice([2, 4, 4]), dice.random() < dra, rack=i // 2) for i in range(dice.randint(2, 4))
    ]
    queues = random_queues(dice, sum(one.gpus for one in nodes))
    leaves = leaves_of(queues)
    machines = dice.choice([0, 0, 1, 2])
    # Renewals are most of what an idle replica does, so few seeds have the default.
    lease = dice.choice([15, 60, 60, 60, 90, 90])
    verbs = USER_VERBS | (MACHINE_VERBS if machines else {})
    wishes, steps, storms, blows, time = [], [], [], [], FIRST_STEP
    for _ in range(dice.randint(3, 5)):
        wave = []
        for _ in range(dice.randint(2, 4)):
            time += dice.choice([0, 0, 1, 3, 10, 30])
            wish = random_wish(dice, len(wishes), leaves, has_dra=dra == 1)
            wishes.append(resident(dice, len(wishes), leaves) if FIRST_MIXED <= seed < FIRST_TWO_WAYS else wish)
            wave.append(Step(time, "submit", wishes[-1].name))
            steps += _ending(dice, wave[-1])
        for verb in dice.choices([*verbs], [*verbs.values()], k=dice.randint(1, 4)):
            time += dice.choice([0, 1, 5, 20, 45])
            wave += _steps(dice, Step(time, verb), nodes, leaves, wishes[-5:])
        steps += wave
        if dice.random() < 0.75:
            storms.append(_storm(dice, wave[0].time - 1, time - wave[0].time + 30))
        blows += (_blow(dice, dice.choice(wave).time, lease) for _ in range(dice.choice([0, 1, 2, 3])))
        time += dice.choice([60, 200, 400, 700])
    sharing = tuple(one.name for one in wishes if one.kind in MAY_SHARE and dice.random() < 0.25)
    steps = sorted(
        (one for one in steps if one.time < time or one.verb not in {"finish", "cancel"}), key=lambda s: s[0]
    )
    parts = nodes, queues, wishes, steps, storms, blows, () if seed >= FIRST_MIXED else sharing
    return _with_late_creations(dice, SoakPlan(seed, *map(tuple, parts), machines), dict(_settings(dice, lease)))


def _with_late_creations(dice: Random, plan: SoakPlan, settings: dict[str, str]) -> SoakPlan:
    lease, blows = int(settings["DRA_LEASE_SECONDS"]), [*plan.blows]
    kinds = {one.name: one.kind for one in plan.wishes}
    submits = {one.target: one.time for one in plan.steps if one.verb == "submit"}
    # Of a gang only the first request would be late, and the binder waits for the others in vain.
    lone = [time for name, time in submits.items() if kinds[name] in LONE_KINDS]
    ambushes = _ambush(dice, "/bindrequests", lone, [lease + more for more in (5, 10, 20, 40)])
    if ambushes and not all(one.has_dra for one in plan.nodes):
        settings["DRA_BIND_REQUESTS"] = "all"
    ambushes += _ambush(
        dice, "/nodeclaims", [*submits.values()] if plan.machines else [], [lease + more for more in (15, 40, 100, 200)]
    )
    if dice.random() < ECHO_CHANCE:
        blows.append(Blow(dice.choice([*submits.values()]), "echo", "/bindrequests", 0, ECHO_SECONDS))
    return plan._replace(blows=tuple(sorted(blows)), settings=tuple(settings.items()), ambushes=ambushes)


def _storm(dice: Random, time: float, seconds: float) -> Storm:
    faults = tuple(dice.sample(NETWORK_FAULTS, dice.choice([1, 2, 3, len(NETWORK_FAULTS)])))
    return Storm(time, seconds, faults, dice.choice([0.05, 0.15, 0.3, 0.5]))


def _ambush(dice: Random, collection: str, times: list[int], seconds: list[int]) -> tuple[Ambush, ...]:
    """Blows seldom hit the moment before a creation, and the next leader needs time to give its room away."""
    if not times or dice.random() > AMBUSH_CHANCE:
        return ()
    return (Ambush(min(dice.choices(times, k=2)), collection, dice.choice(seconds)),)


def _ending(dice: Random, submit: Step) -> list[Step]:
    end = submit.time + dice.choice([2, 20, 40, 100, 100, 300, 600, 5000])
    return [Step(end, "finish", submit.target), Step(end + dice.choice([0, 10, 60]), "cancel", submit.target)]


def _steps(dice: Random, step: Step, nodes: list[NodeSet], queues: list[str], wishes: list[Wish]) -> list[Step]:
    if step.verb == "driver":
        return [step._replace(target=dice.choice(nodes).name, number=dice.choice([1, 30, 120]))]
    if step.verb in MACHINE_VERBS:
        return [step._replace(number=dice.randrange(20, 60))]
    return random_steps(dice, step, nodes, queues, wishes)


def _blow(dice: Random, time: float, lease: int) -> Blow:
    (verb,) = dice.choices([*BLOWS], [*BLOWS.values()])
    seconds = (
        dice.uniform(-LONGEST_SKEW, LONGEST_SKEW)
        if verb == "skew"
        else dice.choice([1, 8, 0.8 * lease, lease + 5, lease + 15, lease + 40])
    )
    aim = "/binding" if verb == "deny" else dice.choice(AIMS)
    return Blow(time, verb, aim, int(dice.expovariate(1 / 3 if aim else 1 / 16)), round(seconds, 1))


def _settings(dice: Random, lease: int) -> tuple[tuple[str, str], ...]:
    return (
        ("DRA_LEASE_SECONDS", str(lease)),
        ("DRA_RESERVATION_SECONDS", dice.choice(["30", "900"])),
        # The brake would hide loops of evictions.
        ("DRA_EVICTION_BRAKE", dice.choice(["false", "false", "true"])),
        ("DRA_PREFER", dice.choice(["provision", "provision", "evict"])),
        ("DRA_BIND_REQUESTS", dice.choice(["devices", "devices", "devices", "all"])),
        ("DRA_KWOK_LAUNCH_SECONDS", dice.choice(["0", "5", "30"])),
        ("DRA_KWOK_SLICE_SECONDS", dice.choice(["0", "10"])),
    )

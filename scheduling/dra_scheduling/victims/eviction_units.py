"""Units, the pods that are evicted together, and what a set of them costs."""

from collections import Counter
from collections.abc import Callable, Container, Hashable, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

import msgspec

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.jobs.job import COMPOSITE_GROUP, DisruptionMode, Job, JobKey, MemberGroup
from dra_scheduling.jobs.members.membership import LAST_TASK, task_order
from dra_scheduling.model.crds.holds import LEADER
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.harm import Harm
from dra_scheduling.victims.lost_work import loss_of, stop_loss
from dra_scheduling.victims.occupants import Occupant, Occupants, OccupantState, VictimAttributes


class Tier(NamedTuple):
    """The rank of a victim. Any number of a lower tier are preferred to one of a higher tier."""

    state: OccupantState
    queue_rank: int = 0
    priority: int = 0
    harm: Harm = Harm.RESTART


FREE = Tier(OccupantState.LEAVING)
OWN_WORK_RANK = 10**9
"""The `queue_rank` of its own queue for a job within quota. Such work also weighs so many times more than borrowed."""


class Cost(NamedTuple):
    """The cost of a set of victims: as kube-scheduler orders nodes, but lost work before the number of pods.

    `jobs` counts those that lose more than their surplus. `age` is that of the oldest pod.
    """

    violations: int = 0
    tier: Tier = FREE
    loss: int = 0
    pods: int = 0
    jobs: int = 0
    priorities: int = 0
    age: float = 0.0

    @property
    def major(self) -> tuple[int, Tier, int]:
        """The part for which other sets are worth trying. The rest breaks ties."""
        return self.violations, self.tier, self.loss


class Unit(msgspec.Struct, frozen=True, eq=False):
    """Pods of one job that go together. The unit of a whole gang includes the pods of its surplus units."""

    occupants: tuple[Occupant, ...]
    tier: Tier
    is_surplus: bool = False
    is_substitute: bool = False
    """Whether it is surplus only in place of younger members."""

    @property
    def job(self) -> Job:
        """The job of its pods."""
        return self.occupants[0].job

    @property
    def pods(self) -> list[Pod]:
        """Its pods."""
        return [one.pod for one in self.occupants]

    @property
    def is_gang(self) -> bool:
        """Whether it stops a job of several pods."""
        return len(self.occupants) > 1 and not self.is_surplus

    def order(self, now: float) -> tuple[Any, ...]:
        """Return a total order, the first victim first: by tier, loss, surplus, lone pods, the youngest, name."""
        first, pods = self.occupants[0], self.occupants
        return (
            self.tier,
            0 if self.tier == FREE else loss_of(pods, now) + (0 if self.is_surplus else stop_loss(pods, now)),
            not self.is_surplus,
            first.has_pod_group,
            first.job.key.kind == COMPOSITE_GROUP,
            max([one.age for one in pods]),
            first.size,
            first.pod.key,
        )


class AllowanceDraw(NamedTuple):
    """What a unit takes of one allowance. A set of victims may take as much as the highest `ceiling` among them."""

    unit: Unit
    key: Hashable
    amount: int
    ceiling: int


def occupants_of(units: Iterable[Unit]) -> list[Occupant]:
    """Return the pods of the units, each once."""
    return list({one: None for unit in units for one in unit.occupants})


def loss_by(units: Iterable[Unit], now: float) -> int:
    """Return what is lost by evicting the units; nothing for pods that leave anyway."""
    paid = [unit for unit in units if unit.tier != FREE]
    stops = [stop_loss(unit.occupants, now) for unit in paid if not unit.is_surplus]
    own = [unit for unit in paid if unit.tier.queue_rank == OWN_WORK_RANK]
    return (
        loss_of(occupants_of(paid), now) + sum(stops) + (OWN_WORK_RANK * loss_of(occupants_of(own), now) if own else 0)
    )


def key_of_tiers(tiers: Mapping[VictimAttributes, Tier], present: Iterable[VictimAttributes] = ()) -> Hashable:
    """Return what the bounds of nodes are kept by. Each promise adds leaving pods, so only refused ones are in it."""
    refused = frozenset(one for one in present if one.state is OccupantState.LEAVING and one not in tiers)
    return frozenset(one for one in tiers.items() if one[1] != FREE), refused


def cost_of(units: Iterable[Unit], now: float, violations: int = 0) -> Cost:
    """Return the cost of evicting the units; pods that leave anyway cost nothing."""
    paid = [unit for unit in units if unit.tier != FREE]
    pods = occupants_of(paid)
    if not pods:
        return Cost()
    return Cost(
        violations,
        max(unit.tier for unit in paid),
        loss_by(paid, now),
        len(pods),
        sum(not unit.is_surplus for unit in paid),
        sum(one.attributes.priority for one in pods),
        max(one.age for one in pods),
    )


def units_of(
    occupants: Occupants,
    candidates: Iterable[tuple[Occupant, Tier]],
    tiers: Mapping[VictimAttributes, Tier] | None = None,
) -> list[Unit]:
    """Return the units that the candidates belong to, the first victim first. Each has its members' worst harm."""
    units: list[Unit] = []
    groups: dict[tuple[JobKey, OccupantState, int, int], list[Occupant]] = {}
    for one, tier in candidates:
        if goes_alone(one, tier):
            units.append(Unit((one,), tier))
        else:
            groups.setdefault((one.job.key, *tier[:3]), []).append(one)
    for key, members in groups.items():
        for unit in _units_of_group(occupants, members, Tier(*key[1:])):
            harm = max([tiers.get(one.attributes, FREE).harm for one in unit.occupants]) if tiers else Harm.RESTART
            units.append(msgspec.structs.replace(unit, tier=Tier(*key[1:], harm)) if harm else unit)
    return sorted(units, key=lambda unit: unit.order(occupants.now))


def goes_alone(one: Occupant, tier: Tier) -> bool:
    """Whether the pod is a unit by itself, whichever other pods are candidates."""
    if not one.is_grouped or tier == FREE:
        return True
    if tier.state is OccupantState.RUNNING:
        return one.job.disruption is DisruptionMode.SINGLE and not one.leaf
    return not one.job.is_gang


def _units_of_group(occupants: Occupants, candidates: Sequence[Occupant], tier: Tier) -> Iterator[Unit]:
    """Yield the youngest candidates as surplus. For the others, yield substitutes and the whole job."""
    job = candidates[0].job
    if tier.state is OccupantState.NOMINATED:
        members = occupants.of(occupants.cluster.jobs.members(job))
        yield Unit(_in_order(one for one in members if one.attributes.state is OccupantState.NOMINATED), tier)
        return
    leaves = occupants.groups[job.key]
    if job.disruption is DisruptionMode.SINGLE and tier.state is OccupantState.RUNNING:
        yield from _units_of_tree(job.root, leaves, set(candidates), tier)
        return
    if not occupants.has_other_members(candidates[0]):
        yield Unit(tuple(candidates), tier)
        return
    youngest_first = _in_order(candidates)[::-1]
    surplus = dict.fromkeys(_surplus(occupants, youngest_first))
    asked = set(candidates)
    yield from (Unit(pods, tier, is_surplus=True) for pods in surplus)
    if surplus:
        others = _each_alone(occupants, [one for one in youngest_first if (one,) not in surplus])
        yield from (Unit(pods, tier, is_surplus=True, is_substitute=True) for pods in others if pods not in surplus)
    if asked.difference(*surplus):
        yield Unit(_in_order(_going((one for pods in leaves.values() for one in pods), asked)), tier)


def _going(members: Iterable[Occupant], candidates: Container[Occupant]) -> list[Occupant]:
    """Return the members that go with the candidates. For a system pod even a node's agent is a candidate."""
    return [one for one in members if not one.stays_behind or one in candidates]


def may_have_surplus(occupants: Occupants, member: Occupant) -> bool:
    """Whether the pod's job has other members, and may shrink to its minimum."""
    return member.job.disruption is DisruptionMode.MINIMUM and occupants.has_other_members(member)


def beyond_surplus(occupants: Occupants, units: Sequence[Unit]) -> Iterator[Unit]:
    """Yield the surplus units that their gang cannot spare together with the earlier ones."""
    by_job: dict[JobKey, list[Unit]] = {unit.job.key: [] for unit in units if unit.is_substitute}
    for unit in units:
        if unit.is_surplus and unit.job.key in by_job:
            by_job[unit.job.key].append(unit)
    for some in by_job.values():
        pods = occupants_of(some)
        spared = set[Occupant]().union(*filter(set(pods).issuperset, _surplus(occupants, pods)))
        yield from (unit for unit in some if not spared.issuperset(unit.occupants))


def counted_units(
    occupants: Occupants, units: Sequence[Unit], gap_gains: Callable[[Occupant], Hashable] = lambda _one: ()
) -> Iterator[Unit]:
    """Yield the units for an upper bound: of a flat gang's equal members on a node, no more than it can spare."""
    taken = Counter[object]()
    for unit in units:
        one, job = unit.occupants[0], unit.job
        if unit.is_surplus and not job.root.children:
            key = job.key, one.node, frozenset(one.gain.items()), gap_gains(one)
            taken[key] += 1
            if taken[key] > len(occupants.groups[job.key][one.leaf]) - job.root.minimum:
                continue
        yield unit


def _each_alone(occupants: Occupants, members: Sequence[Occupant]) -> list[tuple[Occupant, ...]]:
    """Return what goes with each member that could be its job's only loss. Equal members are judged once."""
    equal = grouped_by(members, lambda one: (one.leaf, task_order(one.pod)))
    found: list[tuple[Occupant, ...]] = []
    for some in equal.values():
        for pods in _surplus(occupants, some[:1]):
            found += [pods] if pods[1:] else [(one,) for one in some]
    return list(dict.fromkeys(found))


def _surplus(occupants: Occupants, members: Sequence[Occupant]) -> Iterator[tuple[Occupant, ...]]:
    """Yield members in turn for as long as their job's minimum is met, each with the subgroup that it would break."""
    job = members[0].job
    leaves = occupants.groups[job.key]
    counts, gone = {name: len(pods) for name, pods in leaves.items()}, set[Occupant]()
    unbound = Counter({name: count for name in leaves if (count := occupants.being_bound.get((job.key, name)))})
    has_holds = occupants.cluster.holds.has_for(job.key)
    held = {one for pods in leaves.values() for one in pods if one.hold} if has_holds else set()
    if not may_have_surplus(occupants, members[0]):
        return
    # A gang that awaits a replacement can spare what it will not need, even if no place is held for that member.
    is_short = not job.root.is_satisfied(counts)
    for one in members if not is_short or occupants.cluster.repairs.is_under_repair(job) else ():
        broken = _broken_by(job.root, counts, one.leaf)
        if one in gone or broken is job.root or (broken is None and _is_of_minimum(one, leaves[one.leaf], gone)):
            continue
        together = {one} if broken is None else {pod for leaf in broken.leaves() for pod in leaves.get(leaf.name, ())}
        if any(_is_indispensable(occupants, other) for other in together):
            continue
        if unbound and _relies_on_binds(job.root, Counter(counts), together - gone, unbound):
            continue
        if (held or is_short) and _relies_on_absent(job.root, Counter(counts), together - gone, held - gone):
            continue
        for other in together - gone:
            counts[other.leaf] -= 1
        gone |= together
        yield _in_order(_going(together, members) if broken else together)


def _units_of_tree(
    group: MemberGroup, leaves: Mapping[str, Iterable[Occupant]], candidates: set[Occupant], tier: Tier
) -> Iterator[Unit]:
    """Yield each candidate with all pods below its highest ancestor that goes as a whole, else alone."""
    if group.is_whole:
        pods = _going((one for leaf in group.leaves() for one in leaves.get(leaf.name, ())), candidates)
        if not candidates.isdisjoint(pods):
            yield Unit(_in_order(pods), tier)
        return
    yield from (Unit((one,), tier) for one in candidates.intersection(leaves.get(group.name, ())))
    for child in group.children:
        yield from _units_of_tree(child, leaves, candidates, tier)


def _in_order(pods: Iterable[Occupant]) -> tuple[Occupant, ...]:
    return tuple(sorted(pods, key=lambda x: (task_order(x.pod), x.seniority, x.pod.metadata.name)))


def _is_indispensable(occupants: Occupants, one: Occupant) -> bool:
    """Whether its gang needs it even outside the minimum, as it needs the place of a RayJob's submitter."""
    return occupants.cluster.jobs.is_vital(one.pod) or (one.hold is not None and one.hold.kind == LEADER)


def _is_of_minimum(one: Occupant, leaf: Iterable[Occupant], gone: set[Occupant]) -> bool:
    """Whether a member of a lower task priority would have to take the pod's place in the minimum of its leaf."""
    order = task_order(one.pod)
    if order == LAST_TASK:
        return False
    minimum = next((group.minimum for group in one.job.root.leaves() if group.name == one.leaf), 0)
    return sum(other not in gone and task_order(other.pod) <= order for other in leaf) <= minimum


def _relies_on_binds(root: MemberGroup, counts: Counter[str], pods: set[Occupant], unbound: Counter[str]) -> bool:
    """Whether a group that loses the pods keeps its minimum only by members whose binds may still fail."""
    lost = Counter(one.leaf for one in pods)
    return any(group.is_satisfied(counts - lost) for group in root.weakened(counts - unbound, lost))


def _relies_on_absent(root: MemberGroup, counts: Counter[str], pods: set[Occupant], held: set[Occupant]) -> bool:
    """Whether a gang that loses the pods keeps its minimum only by members that may never come, `held` or not."""
    return not root.can_spare(counts - Counter(one.leaf for one in held), Counter(one.leaf for one in pods - held))


def _broken_by(root: MemberGroup, counts: dict[str, int], leaf: str) -> MemberGroup | None:
    """Return the highest group that falls below its minimum if the leaf loses a pod."""
    fewer = {**counts, leaf: counts[leaf] - 1}
    return next((group for group in root.walk() if group.is_satisfied(counts) and not group.is_satisfied(fewer)), None)

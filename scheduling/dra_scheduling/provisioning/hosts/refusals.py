"""The refusals of hosts in a plan: their wording, and how those of several hosts are merged."""

from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.allocation.refusals import NO_MATCH
from dra_scheduling.basics.mappings import grouped
from dra_scheduling.basics.refusals import ClusterEvent, Refusal, framed, in_short, nearest_of, wake_of
from dra_scheduling.basics.requirements import Requirement
from dra_scheduling.fit.plugins.taint_toleration import AVOIDING_EFFECT, taint_text, untolerated
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.hosts.spec import HostSpec

ANY_CHANGE = ClusterEvent.NODE | ClusterEvent.SUPPLY
ANY_CHANGE_OR_ROOM = ANY_CHANGE | ClusterEvent.ROOM
AVOIDED = frozenset({AVOIDING_EFFECT})
NODE_POOL = "NodePool"
MOST_NAMED = 4
REQUIREMENTS_CONFLICT = "RequirementsConflict"
# What is not for the pod in the first place says least of what would have to change.
NOT_FOR_THE_POD = frozenset({REQUIREMENTS_CONFLICT, "NodeAffinityMismatch", "UntoleratedTaint"})


class RefusalSource(NamedTuple):
    """The source of a refusal: a kind of host, or a NodePool with its name."""

    kind: str
    name: str = ""


class TriedHosts:
    """What pods of one group found out about hosts, by variant: how many of the hosts in order refused them."""

    __slots__ = ("first_host", "next_host", "refusals")

    def __init__(self, first_host: int = 0) -> None:
        self.first_host = first_host
        self.next_host: dict[tuple[int, bool | None], int] = {}
        self.refusals: dict[tuple[int, RefusalSource], Refusal] = {}

    def setter(self) -> Callable[[], None]:
        """Return the function that restores its present state."""
        next_host, refusals = dict(self.next_host), dict(self.refusals)

        def put_back() -> None:
            self.next_host, self.refusals = next_host, refusals

        return put_back

    def merge(self) -> tuple[Refusal, ...]:
        """Return what is held against the last variant: one that was given up in the end is of no interest."""
        last = max((number for number, _ in self.refusals), default=0)
        return merge((who, refusal) for (number, who), refusal in self.refusals.items() if number == last)


def as_host_refusal(refusal: Refusal) -> Refusal:
    """Return a rule's refusal for a host of a plan, where a change of nodes or NodePools may help, too."""
    message = refusal.after_name or refusal.message
    return replace(refusal, message=message, after_name="", wake=refusal.wake | ANY_CHANGE)


def most_specific(refusals: Iterable[Refusal]) -> Refusal:
    """Return the refusal of the instance types that got furthest: a failed search rather than a lacking resource."""
    return max(refusals, key=lambda refusal: refusal.reason not in {"ResourceNotServed", "InsufficientResource"})


def avoided(spec: HostSpec, pod: Pod) -> Refusal | None:
    """Return the refusal for the first taint that the pod had better not tolerate."""
    taint = next(untolerated(spec.taints, pod, AVOIDED), None)
    return None if taint is None else host_refusal("UntoleratedTaint", taint_text(taint))


def conflict_refusal(wanted: Requirement, known: Requirement) -> Refusal:
    """Return the refusal where labels of the host cannot be what the pod requires."""
    refusal = host_refusal(REQUIREMENTS_CONFLICT, f"the pod requires {wanted.key} {values_text(wanted)}")
    return replace(refusal, details=(f"it has {had_text(known)}",))


def had_text(known: Requirement) -> str:
    """Return the values of a label in the words that follow "has"."""
    return values_text(known) if known.values or known.excludes else "none"


def values_text(requirement: Requirement) -> str:
    """Return the values of a label in words."""
    if requirement.above is not None or requirement.below is not None:
        # Whole numbers: `Gt 3` and `Gte 4` mean the same, and one wording is right for both.
        least = [f"at least {requirement.above + 1}"] if requirement.above is not None else []
        most = [f"at most {requirement.below - 1}"] if requirement.below is not None else []
        return " and ".join(least + most)
    listed = " or ".join(sorted(requirement.values))
    if requirement.excludes:
        return f"other than {listed}" if listed else "of any value"
    return listed or "absent"


def host_refusal(reason: str, message: str, more: ClusterEvent = ClusterEvent.NOTHING) -> Refusal:
    """Return a refusal that another node or another supply of them may lift."""
    return Refusal(reason=reason, message=message, wake=ANY_CHANGE | more)


FULL = host_refusal("InsufficientResource", "there is no room left", more=ClusterEvent.ROOM)
TAKEN = host_refusal(NO_MATCH, "the devices that are left do not suffice")
OUTSIDE_AFFINITY = host_refusal("NodeAffinityMismatch", "outside of the pod's node selector or affinity")
WANTS_NODE_NAME = host_refusal("NodeAffinityMismatch", "the pod wants a node by its name, which a new one cannot have")


def merge(said: Iterable[tuple[RefusalSource, Refusal]]) -> tuple[Refusal, ...]:
    """Return the refusals in order, each with all who say so and with the figures of the nearest of them.

    Hosts that are not for the pod come last, so that those that would be are not hidden behind them.
    """
    equivalent = grouped(((refusal.reason, refusal.message), (source, refusal)) for source, refusal in said)
    ordered = sorted(equivalent.items(), key=lambda one: one[0][0] in NOT_FOR_THE_POD)
    return tuple(_as_one([who for who, _ in same], [refusal for _, refusal in same]) for _, same in ordered)


def _as_one(who: Sequence[RefusalSource], refusals: Sequence[Refusal]) -> Refusal:
    nearest = nearest_of(refusals)
    if (facts := nearest.facts).cause:
        subject = f"{_called([who[refusals.index(nearest)]])}: {facts.subject}".removesuffix(": ")
        nearest = replace(nearest, facts=replace(facts, subject=subject))
    if nearest.reason == REQUIREMENTS_CONFLICT and len({one.details for one in refusals}) > 1:
        nearest = replace(nearest, details=())
    return framed(replace(nearest, wake=wake_of(refusals)), f"{_called(who)}: ")


def _called(who: Sequence[RefusalSource]) -> str:
    kinds = [source.kind for source in who if not source.name]
    pools = [source.name for source in who if source.name]
    if pools:
        kinds.append(f"{NODE_POOL}{'s' if len(pools) > 1 else ''} {in_short(pools, MOST_NAMED)}")
    return ", ".join(kinds)

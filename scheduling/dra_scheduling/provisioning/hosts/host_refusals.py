"""The refusals of hosts in a plan, and their wording."""

from collections.abc import Iterable

import msgspec

from dra_scheduling.allocation.allocation_refusals import NO_MATCH
from dra_scheduling.basics.reasons import ClusterEvent, Refusal
from dra_scheduling.basics.requirements import Requirement
from dra_scheduling.fit.plugins.taint_toleration import AVOIDING_EFFECT, taint_text, untolerated
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.hosts.host_spec import HostSpec
from dra_scheduling.provisioning.hosts.merge_refusals import REQUIREMENTS_CONFLICT

ANY_CHANGE = ClusterEvent.NODE | ClusterEvent.SUPPLY
ANY_CHANGE_OR_ROOM = ANY_CHANGE | ClusterEvent.ROOM
AVOIDED = frozenset({AVOIDING_EFFECT})


def as_host_refusal(refusal: Refusal) -> Refusal:
    """Return a rule's refusal for a host of a plan, where a change of nodes or NodePools may help, too."""
    message = refusal.after_name or refusal.message
    return msgspec.structs.replace(refusal, message=message, after_name="", wake=refusal.wake | ANY_CHANGE)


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
    has = values_text(known) if known.values or known.excludes else "none"
    return msgspec.structs.replace(refusal, details=(f"it has {has}",))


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

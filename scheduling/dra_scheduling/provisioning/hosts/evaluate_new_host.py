"""Whether a new NodeClaim takes a pod, if need be by keeping out of some zones or capacity types.

A provider may choose any offering that a NodeClaim allows, so a DaemonSet of one zone, or the back-off of one offering,
counts as long as the node can still be there. The pod need not wait for that: the NodeClaim can rule the place out.
"""

from collections.abc import Iterable, Iterator, Sequence

from dra_scheduling.basics.reasons import Refusal
from dra_scheduling.inventory.daemonset_overhead import Term
from dra_scheduling.inventory.machine import Machine
from dra_scheduling.provisioning.hosts.evaluate_host import evaluate_host, unsuited
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.provisioning.planned_node import HostPlacement, PlanContext, PlannedNode
from dra_scheduling.provisioning.pod_requirements import MAX_VARIANTS, Variant


def evaluate_new_host(
    host: PlannedNode, asked: PendingPod, variant: Variant, context: PlanContext
) -> HostPlacement | Refusal:
    """Return the cheapest placement, of equally cheap ones the least confined; else why the unconfined host refuses."""
    found = evaluate_host(host, asked, variant, context)
    table = host.spec.table
    backoffs = host.spec.backoffs.among(host.types, has_devices=asked.pod_class.has_devices)
    obstacles = [one.term for one in backoffs if one.term]
    if isinstance(found, Refusal):
        obstacles += (term for daemon in table.local_daemons for term in daemon.terms)
    if not obstacles or unsuited(host, asked, variant, context) is not None:
        return found
    terms = detours(table.members(host.types), obstacles)
    answers = (found, *(evaluate_host(host, asked, variant.within(term), context) for term in terms))
    placements = [one for one in answers if isinstance(one, HostPlacement)]
    return min(placements, key=lambda one: table.cheapest(one.types, one.requirements)) if placements else found


def detours(machines: Iterable[Machine], obstacles: Sequence[Term]) -> tuple[Term, ...]:
    """Return requirements that may keep a node of these machines from meeting the obstacles, the widest first."""
    return tuple(dict.fromkeys(_detours(machines, obstacles)))[:MAX_VARIANTS] if obstacles else ()


def _detours(machines: Iterable[Machine], obstacles: Iterable[Term]) -> Iterator[Term]:
    """Yield the opposite of each label, the opposite of all, each zone or capacity type, and each offering."""
    labels = dict.fromkeys(label for term in obstacles for label in term)
    opposites = tuple(other for label in labels if (other := label.complement()) is not None)
    yield from ((one,) for one in opposites)
    yield opposites
    offerings = dict.fromkeys(offering.requirements for machine in machines for offering in machine.offerings)
    yield from ((label,) for offering in offerings for label in offering)
    yield from offerings

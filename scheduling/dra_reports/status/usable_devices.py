"""The devices that a waiting job could use if no other pod had them, and how many of these each queue holds.

How many a pod needs on one node plays no part: devices that are only in the wrong places count as usable.
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import reduce
from operator import or_
from typing import NamedTuple

from dra_scheduling.basics.mappings import grouped
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.requirements import HOSTNAME_LABEL
from dra_scheduling.charges.card_index import CardIndex, Cards
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_prechecks import present_class
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.rules import refusals
from dra_scheduling.gangs.topology_domains import required_domains
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import INFINITE, NODE_RESOURCES
from dra_scheduling.state.node_state import NodeState
from dra_scheduling.victims.occupants import Occupant


class UsableDevices(NamedTuple):
    """The `amount` of a resource that suits a job, and what is `held` of it by queue."""

    amount: int
    held: dict[str, int]


def usable_devices(
    cluster: Cluster, pods: Sequence[Pod], resource: str, occupants: Iterable[Occupant]
) -> UsableDevices | None:
    """Return what any of a job's pending pods could use of a device resource; None if that cannot be counted."""
    if (index := cluster.charges.cards()) is None:
        return None
    usable = index.of(resource) & _union(_suiting(cluster, index, pods))
    if not 0 < (amount := index.amount(usable, resource)) < INFINITE:
        return None
    near = (one for one in occupants if one.hold is None and index.on(one.node) & usable)
    taken = ((one, usable & index.taken(one.node, one.devices, _asked_by(one.pod))) for one in near)
    held = {}
    for queue, some in grouped((one.job.queue, (one.pod, cards)) for one, cards in taken if cards).items():
        # A charge may be a part of a card, or include other cards.
        charged = cluster.charges.held_by(pod for pod, _ in some).get(resource, 0)
        held[queue] = min(charged, index.amount(_union(cards for _, cards in some), resource))
    return UsableDevices(amount, held)


def names_its_nodes(pod: Pod) -> bool:
    """Whether the pod confines itself to nodes that it lists by name."""
    required = pod.spec.affinity.node_affinity.required_during_scheduling_ignored_during_execution
    terms = required.node_selector_terms if required else ()
    by_name = (
        (*term.match_fields, *(one for one in term.match_expressions if one.key == HOSTNAME_LABEL)) for term in terms
    )
    is_listed = bool(terms) and all(any(one.operator == "In" for one in some) for some in by_name)
    return is_listed or HOSTNAME_LABEL in pod.spec.node_selector


def _suiting(cluster: Cluster, index: CardIndex, pods: Sequence[Pod]) -> Iterator[Cards]:
    domains = required_domains(cluster, cluster.jobs.job_of(pods[0]))
    names = cluster.nodes if domains is None else (name for some in domains.values() for name in some)
    states = [cluster.nodes[name] for name in names if index.on(name)]
    found = ((present_class(cluster, pod), pod) for pod in pods)
    for pod_class, pod in {one: pod for one, pod in found if isinstance(one, PodClass)}.items():
        asked = _asked_by(pod)
        for state in (one for one in states if _is_open(one, pod_class, pod)):
            if not isinstance(need := pod_class.needs.on(state.offered, cluster.classes), Refusal):
                requests = (one for claim in (need.query.claims if need.query else ()) for one in claim.requests)
                criteria = [way.criteria for one in requests for way in one.alternatives]
                yield index.suiting(state.node.name, criteria, asked)


def _is_open(state: NodeState, pod_class: PodClass, pod: Pod) -> bool:
    """Whether the node would take the pod if it were empty, devices aside."""
    asked = pod_requests(pod)
    if any(asked.get(name) > state.allocatable.get(name, 0) for name in NODE_RESOURCES):
        return False
    return not any(one.is_lasting for one in refusals((pod_class.local or pod_class).checks, state))


def _asked_by(pod: Pod) -> list[str]:
    return [name for name, amount in pod_requests(pod).items() if amount]


def _union(cards: Iterable[Cards]) -> Cards:
    return reduce(or_, cards, 0)

"""Makes a hold of a pod's place, and says which holds a pod may use."""

from collections.abc import Iterable

from msgspec.structs import replace

from dra_scheduling.charges.demand import sum_of
from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.fit.rules import static_refusal
from dra_scheduling.model.claims import AllocationResult, DeviceAllocationResult
from dra_scheduling.model.crds.holds import CONTROLLER, Beneficiary, Hold, HoldCharge, StoredAmounts
from dra_scheduling.model.crds.podgroups import PREEMPTIBLE
from dra_scheduling.model.pods import Pod, PodStatus
from dra_scheduling.state.assignments import Assignment

LONGEST_ANNOTATION = 256


def is_usable(cluster: Cluster, node: str, pod: Pod) -> bool:
    """Whether the node is there, is not cordoned, tainted or labeled against such a pod, and has not failed it."""
    state = cluster.nodes.get(node)
    # The pod of a hold is only an outline, whose job and run time may be unknown.
    if cluster.refuses_at(node, pod) and (cluster.is_closed(node) or cluster.pod(pod.key) is pod):
        return False
    return (
        state is not None and static_refusal(pod, state.node) is None and node not in cluster.failures.avoided_by(pod)
    )


def controller_of(pod: Pod) -> Beneficiary:
    """Return the next pod of this pod's controller."""
    owner = pod.metadata.controller
    return Beneficiary(pod.metadata.namespace, "" if owner is None else owner.uid, CONTROLLER)


def place_hold(  # noqa: PLR0913 - the fields of a hold
    kind: str,
    id_: str,
    place: Assignment,
    *,
    beneficiary: tuple[str, str, str],
    reason: str,
    until: float | None,
    subgroup: str = "",
    charge: HoldCharge | None = None,
) -> Hold:
    """Return the hold of a place's room and devices. `reason` is as in "for the replacement of pod a/b"."""
    return Hold(
        kind=kind,
        id=id_,
        node=place.node,
        reason=reason,
        beneficiary=Beneficiary(*beneficiary),
        subgroup=subgroup,
        until=until,
        pod=_outline(place.pod),
        of_node=place.of_node,
        allocations={f"the room held {reason}": only_devices(allocations_of(place))},
        charge=charge,
    )


def _outline(pod: Pod) -> Pod:
    """Return what a hold keeps of a pod: what it asks for, whose it is, and when it started."""
    meta = pod.metadata
    notes = {name: text for name, text in meta.annotations.items() if len(text) <= LONGEST_ANNOTATION}
    return Pod(
        replace(meta, annotations=notes, deletion_timestamp="", finalizers=()),
        replace(pod.spec, node_name="", volumes=()),
        PodStatus(start_time=pod.status.start_time),
    )


def allocations_of(place: Assignment) -> list[AllocationResult]:
    """Return the allocations of a place, that of the special claim included."""
    return [one.allocation for one in (*place.claims, place.extended) if one is not None]


def only_devices(allocations: Iterable[AllocationResult]) -> AllocationResult:
    """Return the devices of allocations as one, without their configuration, which may be large."""
    return AllocationResult(DeviceAllocationResult(tuple(each for one in allocations for each in one.devices.results)))


def charge_for(cluster: Cluster, pod: Pod) -> HoldCharge:
    """Return what the pod is charged, for a hold of its place; it must be placed, if only by trial.

    A claim that other pods use too stays charged through these.
    """
    job, book = cluster.jobs.job_of(pod), cluster.charges.book()
    entry = None if book is None else book.pods.get(pod.key)
    amounts: StoredAmounts = {}
    if book is not None and entry is not None:
        known = (key for key in entry.claims if key in book.claims)
        own = (book.claims[key].own for key in known if sum(book.users[key].values()) == 1)
        amounts = dict(sum_of(one.demand.expected for one in (entry.own, *own)))
    charges = cluster.charges
    borrows = not job.may_borrow_whole and (charges.is_preemptible(pod, job) or charges.protection.may_borrow(pod, job))
    preemptibility = PREEMPTIBLE if borrows else job.preemptibility
    return HoldCharge(queue=job.queue, amounts=amounts, priority=job.priority, preemptibility=preemptibility)

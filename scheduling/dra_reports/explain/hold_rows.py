"""The holds on the nodes that a pending pod could use."""

from collections.abc import Sequence

from dra_reports.text.blocks import Table
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import controller_of, is_usable
from dra_scheduling.devices.ledger import held_by
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.pods import Pod

MOST_SHOWN = 20


class HoldRow(Value, frozen=True, kw_only=True):
    """One hold. `until` is RFC 3339 text, None if only an event ends it."""

    node: str
    kind: str
    what: str
    reason: str
    until: str | None
    is_for_this_pod: bool


def hold_rows(cluster: Cluster, pod: Pod) -> tuple[HoldRow, ...]:
    """Return the holds by node; none unless the pod is pending."""
    if not cluster.holds or not cluster.is_pending(pod):
        return ()
    own = {cluster.jobs.job_of(pod).key, controller_of(pod)}
    return tuple(
        _row(cluster, hold, is_own=hold.beneficiary in own)
        for node in sorted(cluster.holds.nodes)
        if is_usable(cluster, node, pod)
        for hold in cluster.holds.on(node)
        if what_is_held(hold)
    )


def held_for(cluster: Cluster, job: JobKey, pods: Sequence[Pod], now: float) -> tuple[HoldRow, ...]:
    """Return what is kept for a job with these pods: holds, reservations and promised places, by node."""
    holds = (one for whom in {job, *map(controller_of, pods)} for one in cluster.holds.held_for(whom))
    rows = [
        _row(cluster, one, is_own=True) for one in holds if what_is_held(one) and (one.until is None or now < one.until)
    ]
    for found in filter(None, (cluster.placements.promise_of(pod.metadata.uid) for pod in pods)):
        place, terms = found.assignment, found.assignment.promise
        if terms is not None:
            reason = f"kept for pod {place.pod.key}, once its victims have terminated ({terms.cause})"
            rows.append(
                HoldRow(
                    node=place.node,
                    kind="promise",
                    what="room for a pod",
                    reason=reason,
                    until=terms.expires or None,
                    is_for_this_pod=True,
                )
            )
    return tuple(sorted(rows, key=lambda one: (one.node, one.kind, one.what, one.reason)))


def _row(cluster: Cluster, hold: Hold, *, is_own: bool) -> HoldRow:
    return HoldRow(
        node=hold.node,
        kind=hold.kind,
        what=what_is_held(hold),
        reason=cluster.jobs.named(why_it_is_held(hold)),
        until=None if hold.until is None else time_of(hold.until),
        is_for_this_pod=is_own,
    )


def holds_table(rows: Sequence[HoldRow]) -> Table:
    """Return one line a hold, up to a screenful."""
    shown = [
        (one.node, one.what, one.reason + (" (this pod may use it)" if one.is_for_this_pod else ""), one.until or "")
        for one in rows[:MOST_SHOWN]
    ]
    rest = [(f"{len(rows) - MOST_SHOWN} more", "", "", "")] if len(rows) > MOST_SHOWN else []
    return Table(headers=("NODE", "HELD", "WHY", "UNTIL"), rows=(*shown, *rest))


def why_it_is_held(hold: Hold) -> str:
    """Return what completes the sentence "held ..."."""
    return hold.reason or f"because pod {hold.former_pod} may still be running"


def what_is_held(hold: Hold) -> str:
    """Return what a hold keeps from other pods, empty if nothing."""
    if hold.is_whole_node:
        return "the whole node"
    if hold.quota:
        pools = [f"NodePool {one.name}" for one in hold.node_pools]
        queues = [f"queue {hold.quota.terms.queue}"] if hold.quota.ceilings or not pools else []
        return f"room in {', '.join(queues + pools)}"
    if hold.reservation:
        until = hold.reservation.terms.lent_until
        return "a reservation" + ("" if until is None else f", open to backfill until {time_of(until)}")
    devices = sorted({one.device for each in hold.allocations.values() for one in held_by("", each).everything})
    return ", ".join((*(("room for a pod",) if hold.pod else ()), *devices))

"""What became of the pods that a NodeClaim was made for, and which of its instance types serve them."""

from collections.abc import Iterator

import msgspec

from dra_reports.listings import instance_type_tables as tables
from dra_reports.listings.instance_type_views import Surveyor, TypeGroup, grouped
from dra_scheduling.basics.refusals import Refusal, fold
from dra_scheduling.cluster import Cluster
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL, NODE_POOL_LABEL
from dra_scheduling.inventory import Nominee
from dra_scheduling.jobs.members.stand_in_pods import STAND_IN
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.provisioning.pending_pod import ask


class Fate(msgspec.Struct, frozen=True, kw_only=True):
    """What the instance types of a NodePool say to a pod that one of its NodeClaims was made for."""

    pod: str
    message: str = ""
    groups: tuple[TypeGroup, ...] = ()


def fate_of(cluster: Cluster, claim: NodeClaim, nominee: Nominee, now: str) -> Fate:
    """Return what became of a pod that the NodeClaim was made for, or while it waits, which types serve it."""
    name = str(nominee.key)
    pod = cluster.pod(nominee.key)
    if nominee.uid.startswith(STAND_IN):
        return Fate(pod=name, message="its controller creates it after the leader of its group")
    if pod is None or pod.metadata.uid != nominee.uid:
        return Fate(pod=name, message="the pod is not there any more")
    if not cluster.is_pending(pod):
        return Fate(pod=name, message=f"is on node {pod.spec.node_name}" if pod.spec.node_name else "is not pending")
    asked = ask(cluster, pod)
    if isinstance(asked, Refusal):
        return Fate(pod=name, message=tables.reasons_text(fold([asked])))
    template = cluster.inventory.template(claim.metadata.labels.get(NODE_POOL_LABEL, ""))
    if template is None:
        return Fate(pod=name, message="the NodePool of the NodeClaim is not there any more")
    with cluster.statement():
        views = tuple(Surveyor(cluster, asked, now).types_of(template, is_counted=True))
    return Fate(pod=name, groups=grouped(view for view in views if not view.is_foreign))


def fate_rows(claim: NodeClaim, fate: Fate) -> Iterator[tuple[str, ...]]:
    """Yield the pod, the types, their price, how many of them are listed, and the reason, for each group of types."""
    for group in fate.groups:
        listed = _listed(claim, group)
        said = tables.reasons_text(group.reasons) or tables.SERVES
        shown = "all" if len(listed) == len(group.names) else str(len(listed)) if listed else "-"
        yield fate.pod, tables.called(group), tables.price_text(group.view.price), shown, said


def fate_in_plain_values(claim: NodeClaim, fate: Fate) -> dict[str, object]:
    """Return the same as JSON has it."""
    groups = [{**tables.group_in_plain_values(group), "listed": list(_listed(claim, group))} for group in fate.groups]
    return {"pod": fate.pod, "message": fate.message, "instanceTypes": groups}


def _listed(claim: NodeClaim, group: TypeGroup) -> tuple[str, ...]:
    """Return the types of the group that the NodeClaim may become; one that is launched is one."""
    launched = claim.metadata.labels.get(INSTANCE_TYPE_LABEL)
    allowed = tables.types_of(claim) if launched is None else (launched,)
    return tuple(name for name in group.names if name in allowed)

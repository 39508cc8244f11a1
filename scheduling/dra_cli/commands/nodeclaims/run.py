"""`dra nodeclaims`: shows the NodeClaims of a cluster or of files, and changes nothing."""

import argparse
from collections.abc import Iterator, Sequence

import msgspec

from dra_cli.commands.explain.json_output import group_in_plain_values
from dra_cli.commands.listings import Listing, run_listing
from dra_cli.reports.host_tables import SERVES, called, price_text, reasons_text, types_of
from dra_cli.reports.host_views import Surveyor, TypeGroup, grouped
from dra_cli.reports.nodeclaim_progress import NodeClaimProgress, NodeClaimSurroundings, nodeclaim_progress
from dra_cli.simulation.simulated_provider import Catalogue
from dra_cli.sources.snapshots import Snapshot
from dra_cli.terminal.kind_words import bare_name
from dra_cli.terminal.output import Block, Table, paragraph
from dra_cli.terminal.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.reasons import Refusal, fold, in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL, NODE_POOL_LABEL, Expanded
from dra_scheduling.inventory import Nominee, nominees_of
from dra_scheduling.jobs.members.stand_in_pods import STAND_IN
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.nodeclaims import NodeSlices, shut_by
from dra_scheduling.nodeclaims.conditions_and_steps import CONSOLIDATABLE, REGISTERED
from dra_scheduling.nodeclaims.initialization import gate_drivers
from dra_scheduling.provisioning.pending_pod import ask

DONE = 0
HEADERS = ("NODECLAIM", "POOL", "TYPE", "ZONE", "NODE", "AGE", "PHASE", "WAITS FOR", "PODS")
MOST_PODS = 3


class Fate(msgspec.Struct, frozen=True, kw_only=True):
    """What the instance types of a NodePool say to a pod that one of its NodeClaims was made for."""

    pod: str
    message: str = ""
    groups: tuple[TypeGroup, ...] = ()


def run_nodeclaims(arguments: argparse.Namespace) -> int:
    """List NodeClaims, or tell all about one. Raises `UnusableInputError`."""
    return run_listing(arguments, _listing)


def _listing(snapshot: Snapshot) -> Listing:
    arguments, cluster = snapshot.arguments, snapshot.cluster
    if arguments.name is None:
        found = {
            name: progress_of(snapshot, claim)
            for name, claim in sorted(cluster.inventory.claims.items())
            if concerns(claim, arguments.namespace) and arguments.selector.matches(claim.metadata.labels)
        }
        return Listing(msgspec.to_builtins(found), lambda names: [_table([found[name] for name in names])])
    claim = _called(bare_name(arguments.name, "NodeClaim"), cluster)
    one = progress_of(snapshot, claim)
    fates = tuple(fate_of(cluster, claim, nominee, snapshot.now) for nominee in nominees_of(claim))
    plain = {**msgspec.to_builtins(one), "fits": [_fate_in_plain_values(claim, fate) for fate in fates]}
    return Listing({one.node_claim: plain}, lambda _: _one_blocks(claim, one, fates), is_single=True)


def _called(name: str, cluster: Cluster) -> NodeClaim:
    claim = cluster.inventory.claims.get(name)
    if claim is None:
        names = ", ".join(sorted(cluster.inventory.claims)) or "there is none"
        problem = InputProblem("nodeclaims", f"NodeClaim {name}", "-", f"expected a NodeClaim that is there: {names}")
        raise UnusableInputError(problem)
    return claim


def concerns(claim: NodeClaim, namespace: str | None) -> bool:
    """Whether the NodeClaim was made for a pod of the namespace; None stands for all."""
    return namespace is None or any(nominee.key.namespace == namespace for nominee in nominees_of(claim))


def progress_of(snapshot: Snapshot, claim: NodeClaim) -> NodeClaimProgress:
    """Return where a NodeClaim stands."""
    around = NodeClaimSurroundings(snapshot.cluster, snapshot.kept(_local_slices), snapshot.now)
    return nodeclaim_progress(claim, _launched_type(snapshot, claim), around)


def gate_of(snapshot: Snapshot, claim: NodeClaim) -> dict[str, str]:
    """Return the drivers that the initialization gate asks for, each with what it lacks, if anything."""
    state, slices = snapshot.cluster.node_of(claim), snapshot.kept(_local_slices)
    drivers = gate_drivers(claim, _launched_type(snapshot, claim))
    if state is None:
        return dict.fromkeys(drivers, "the node is not registered")
    return {one: shut.message if (shut := shut_by((one,), state.node.name, slices)) else "" for one in drivers}


def _launched_type(snapshot: Snapshot, claim: NodeClaim) -> Expanded | None:
    named, catalogue = claim.metadata.labels.get(INSTANCE_TYPE_LABEL), snapshot.kept(_catalogue, InstanceType)
    return None if named is None else catalogue.called(named, claim.spec.node_class_ref.name)


def _catalogue(snapshot: Snapshot) -> Catalogue:
    return Catalogue(snapshot.cluster)


def _local_slices(snapshot: Snapshot) -> NodeSlices:
    """Return the slices by node, which follow the snapshot from now on."""
    slices = NodeSlices(snapshot.arguments.features)

    def follow(kind: type, key: ObjectKey, _before: object, now: object) -> None:
        if isinstance(now, ResourceSlice):
            slices.apply(now)
        elif kind is ResourceSlice:
            slices.remove(key.name)

    for value in snapshot.by_key(ResourceSlice).values():
        slices.apply(value)
    snapshot.watchers.append(follow)
    return slices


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
        return Fate(pod=name, message=reasons_text(fold([asked])))
    template = cluster.inventory.template(claim.metadata.labels.get(NODE_POOL_LABEL, ""))
    if template is None:
        return Fate(pod=name, message="the NodePool of the NodeClaim is not there any more")
    views = Surveyor(cluster, asked, now).types_of(template, is_counted=True)
    return Fate(pod=name, groups=grouped(view for view in views if not view.is_foreign))


def _table(found: Sequence[NodeClaimProgress]) -> Table:
    return Table(
        headers=(*HEADERS, "MISSING DRIVERS", "DISRUPTION"), rows=tuple(map(_row, found)), style="cyan", wide=2
    )


def _row(one: NodeClaimProgress) -> tuple[str, ...]:
    pods = in_short(one.pods, MOST_PODS)
    type_ = one.instance_type or (f"one of {one.instance_types}" if one.instance_types else "any")
    cells = (one.node_claim, one.node_pool, type_, one.zone, one.node, one.age, one.phase, _waits(one), pods)
    return tuple(cell or "-" for cell in (*cells, ", ".join(one.missing_drivers), "; ".join(one.disruption)))


def _waits(one: NodeClaimProgress) -> str:
    # Before the node is registered no driver can have published.
    is_told = one.phase == REGISTERED and len(one.missing_drivers) > 1
    missing = f" (missing drivers: {', '.join(one.missing_drivers)})" if is_told else ""
    # Most nodes may be consolidated most of the time.
    notable = [text for text in one.disruption if text != CONSOLIDATABLE][:1]
    return "; ".join(filter(None, ("; ".join(one.waits_for) + missing, *notable)))


def _one_blocks(claim: NodeClaim, one: NodeClaimProgress, fates: Sequence[Fate]) -> list[Block]:
    lines = [f"pod {fate.pod}: {fate.message}" for fate in fates if fate.message]
    headers = ("POD", "INSTANCE TYPES", "PRICE/H", "LISTED", "REASON")
    rows = tuple(row for fate in fates for row in fate_rows(claim, fate))
    blocks: list[Block] = [_table([one]), Table(headers=headers, rows=rows)]
    return [*blocks, paragraph(lines)] if lines else blocks


def fate_rows(claim: NodeClaim, fate: Fate) -> Iterator[tuple[str, ...]]:
    """Yield the pod, the types, their price, how many of them are listed, and the reason, for each group of types."""
    for group in fate.groups:
        listed = _listed(claim, group)
        said = reasons_text(group.reasons) or SERVES
        shown = "all" if len(listed) == len(group.names) else str(len(listed)) if listed else "-"
        yield fate.pod, called(group), price_text(group.view.price), shown, said


def _listed(claim: NodeClaim, group: TypeGroup) -> tuple[str, ...]:
    """Return the types of the group that the NodeClaim may become; one that is launched is one."""
    launched = claim.metadata.labels.get(INSTANCE_TYPE_LABEL)
    allowed = types_of(claim) if launched is None else (launched,)
    return tuple(name for name in group.names if name in allowed)


def _fate_in_plain_values(claim: NodeClaim, fate: Fate) -> dict[str, object]:
    groups = [{**group_in_plain_values(group), "listed": list(_listed(claim, group))} for group in fate.groups]
    return {"pod": fate.pod, "message": fate.message, "instanceTypes": groups}

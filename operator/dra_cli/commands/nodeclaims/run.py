"""`dra nodeclaims`: shows the NodeClaims of a cluster or of files, and changes nothing."""

import argparse
from collections.abc import Sequence

import msgspec

from dra_cli.commands.listings import Listing, run_listing
from dra_cli.sources.snapshots import CommandSnapshot
from dra_reports.listings.nodeclaim_progress import NodeClaimProgress, concerns, progress_of
from dra_reports.listings.nominated_pods import Fate, fate_in_plain_values, fate_of, fate_rows
from dra_reports.text.blocks import Block, Table, paragraph
from dra_reports.text.kind_words import bare_name
from dra_reports.text.near_names import unknown_name
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.inventory import nominees_of
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.nodeclaims.conditions import CONSOLIDATABLE, REGISTERED

HEADERS = ("NODECLAIM", "POOL", "TYPE", "ZONE", "NODE", "AGE", "PHASE", "WAITS FOR", "PODS")
MOST_PODS = 3


def run_nodeclaims(arguments: argparse.Namespace) -> int:
    """List NodeClaims, or describe one. Raises `UnusableInputError`."""
    return run_listing(arguments, _listing)


def _listing(snapshot: CommandSnapshot) -> Listing:
    arguments, cluster = snapshot.arguments, snapshot.cluster
    if arguments.name is None:
        found = {
            name: progress_of(snapshot, claim)
            for name, claim in sorted(cluster.inventory.claims.items())
            if concerns(claim, arguments.namespace) and arguments.selector.matches(claim.metadata.labels)
        }
        return Listing(msgspec.to_builtins(found), lambda names: [_table([found[name] for name in names])])
    name, claims = bare_name(arguments.name, "NodeClaim"), cluster.inventory.claims
    if (claim := claims.get(name)) is None:
        raise unknown_name("NodeClaim", name, claims)
    one = progress_of(snapshot, claim)
    fates = tuple(fate_of(cluster, claim, nominee, snapshot.now) for nominee in nominees_of(claim))
    plain = {**msgspec.to_builtins(one), "fits": [fate_in_plain_values(claim, fate) for fate in fates]}
    return Listing({one.node_claim: plain}, lambda _: _one_blocks(claim, one, fates), is_single=True)


def _table(found: Sequence[NodeClaimProgress]) -> Table:
    headers = (*HEADERS, "MISSING DRIVERS", "DISRUPTION")
    return Table(headers=headers, rows=tuple(map(_row, found)), style="cyan", wide=2)


def _row(one: NodeClaimProgress) -> tuple[str, ...]:
    pods = in_short(one.pods, MOST_PODS)
    type_ = one.instance_type or (f"one of {one.instance_types}" if one.instance_types else "any")
    cells = (one.node_claim, one.node_pool, type_, one.zone, one.node, one.age, one.phase, _waits(one), pods)
    return tuple(cell or "-" for cell in (*cells, ", ".join(one.missing_drivers), "; ".join(one.disruption)))


def _waits(one: NodeClaimProgress) -> str:
    # Before the node is registered no driver can have published.
    is_shown = one.phase == REGISTERED and len(one.missing_drivers) > 1
    missing = f" (missing drivers: {', '.join(one.missing_drivers)})" if is_shown else ""
    # Most nodes may be consolidated most of the time.
    notable = [text for text in one.disruption if text != CONSOLIDATABLE][:1]
    return "; ".join(filter(None, ("; ".join(one.waits_for) + missing, *notable)))


def _one_blocks(claim: NodeClaim, one: NodeClaimProgress, fates: Sequence[Fate]) -> list[Block]:
    lines = [f"pod {fate.pod}: {fate.message}" for fate in fates if fate.message]
    headers = ("POD", "INSTANCE TYPES", "PRICE/H", "LISTED", "REASON")
    rows = tuple(row for fate in fates for row in fate_rows(claim, fate))
    blocks: list[Block] = [_table([one]), Table(headers=headers, rows=rows)]
    return [*blocks, paragraph(lines)] if lines else blocks

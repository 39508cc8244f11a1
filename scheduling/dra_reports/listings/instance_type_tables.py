"""Tables of NodeClaims, and of the reasons why instance types do not fit a pod."""

from collections.abc import Iterator, Sequence

from dra_reports.explain.node_rows import group_title
from dra_reports.explain.request_counts import COUNT_HEADERS, count_cells, request_in_plain_values
from dra_reports.listings.instance_type_views import ProvisioningExplanation, TypeGroup
from dra_reports.text.blocks import Block, Table, paragraph
from dra_scheduling.basics.refusals import FoldedReason, Wording, fold, in_words
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.inventory import nominees_of, requested_drivers
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import NODE_POOL_LABEL
from dra_scheduling.nodeclaims.cheapest_offering import Instance, chosen
from dra_scheduling.provisioning.instance_catalogue import Catalogue
from kube_cel.quantity import NANO_PER_UNIT

MOST_SHOWN = 20
MOST_NAMED = 8
SERVES = "serves the pod"
HEADERS = ("NODECLAIM", "POOL", "CHEAPEST TYPE", "TYPES", "ZONE", "PRICE/H", "PODS", "DRIVERS")


def claims_table(claims: Sequence[NodeClaim], catalogue: Catalogue) -> Table:
    """Return one row a NodeClaim: the machine that it gets where the cheapest is taken, and for whom."""
    return Table(headers=HEADERS, rows=tuple(_claim_row(claim, catalogue) for claim in claims), style="cyan")


def cheapest(claim: NodeClaim, catalogue: Catalogue) -> Instance | None:
    """Return the cheapest machine that the NodeClaim can get, or could if it were made now."""
    return chosen(claim, catalogue.of_class(claim.spec.node_class_ref.name))


def types_of(claim: NodeClaim) -> tuple[str, ...]:
    """Return the instance types that the NodeClaim lists."""
    return next((one.values for one in claim.spec.requirements if one.key == INSTANCE_TYPE_LABEL), ())


def supply_blocks(explanation: ProvisioningExplanation, wording: Wording = Wording.WHOLE) -> list[Block]:
    """Return what NodeClaims on their way say, what every kind of instance type says, and which comes closest."""
    own = [group for group in explanation.groups if not group.view.is_foreign]
    shown = own[:MOST_SHOWN]
    hosts = tuple(
        (host.name, "takes the pod" if host.refusal is None else reasons_text(fold([host.refusal]), wording))
        for host in explanation.hosts
    )
    said = tuple(
        (one.view.node_pool, called(one), price_text(one.view.price), reasons_text(one.reasons, wording) or SERVES)
        for one in shown
    )
    counts = ((one.view.node_pool, called(one), *count_cells(count)) for one in shown for count in one.view.requests)
    blocks: list[Block] = [
        Table(headers=("NODECLAIM IN FLIGHT", "REASON"), rows=hosts[:MOST_SHOWN]),
        Table(headers=("POOL", "INSTANCE TYPES", "PRICE/H", "REASON"), rows=said),
        Table(headers=("POOL", "INSTANCE TYPES", *COUNT_HEADERS), rows=tuple(counts)),
    ]
    if hidden := own[MOST_SHOWN:]:
        types = sum(len(group.names) for group in hidden)
        blocks.append(f"{types} more instance types in {len(hidden)} groups not shown (use -o json)")
    lines = paragraph(_ending_lines(explanation, wording))
    return [*blocks, lines] if lines else blocks


def called(group: TypeGroup) -> str:
    """Return the cheapest type of the group, and how many are equivalent to it."""
    return group_title(group.view.name, len(group.names))


def price_text(price: float | None) -> str:
    """Return a price by the hour, `-` where there is none."""
    return "-" if price is None else f"{price:g}"


def _ending_lines(explanation: ProvisioningExplanation, wording: Wording) -> Iterator[str]:
    if explanation.refusals:
        yield f"No new node: {reasons_text(fold(explanation.refusals), wording)}"
    foreign = {(one.view.node_pool, name) for one in explanation.groups if one.view.is_foreign for name in one.names}
    for pool in sorted({pool for pool, _ in foreign}):
        names = sorted(name for other, name in foreign if other == pool)
        yield f"NodePool {pool} does not take {names_text(names)}"
    if (miss := explanation.nearest_miss) is not None:
        yield f"Nearest miss: instance type {miss.view.name} in NodePool {miss.view.node_pool}"


def names_text(names: Sequence[str]) -> str:
    """Return names in words, a few of them where there are many."""
    left = len(names) - MOST_NAMED
    return ", ".join(names[:MOST_NAMED]) + (f" and {left:,} others" if left > 0 else "")


def _claim_row(claim: NodeClaim, catalogue: Catalogue) -> tuple[str, ...]:
    instance = cheapest(claim, catalogue)
    listed = types_of(claim)
    return (
        claim.name,
        claim.metadata.labels.get(NODE_POOL_LABEL, "-"),
        "-" if instance is None else instance.expanded.name,
        str(len(listed)) if listed else "any",
        "-" if instance is None else instance.offering.zone,
        "-" if instance is None else price_text(instance.offering.price.nano / NANO_PER_UNIT),
        str(len(nominees_of(claim))),
        ", ".join(requested_drivers(claim)) or "-",
    )


def reasons_text(reasons: Sequence[FoldedReason], wording: Wording = Wording.WHOLE) -> str:
    """Return reasons in one line."""
    return "; ".join(in_words(reason, wording) for reason in reasons)


def supply_in_plain_values(explanation: ProvisioningExplanation) -> dict[str, object]:
    """Return the explanation as JSON has it."""
    miss = explanation.nearest_miss
    nearest = miss and {
        "nodePool": miss.view.node_pool,
        "instanceType": miss.view.name,
        "reasons": _reasons(miss.reasons),
    }
    return {
        "nodeClaims": [
            {"name": host.name, "fits": host.refusal is None, "reasons": _reasons(fold(filter(None, [host.refusal])))}
            for host in explanation.hosts
        ],
        "instanceTypes": [group_in_plain_values(group) for group in explanation.groups],
        "refusals": _reasons(fold(explanation.refusals)),
        "nearestMiss": nearest,
    }


def group_in_plain_values(group: TypeGroup) -> dict[str, object]:
    """Return types that look the same as JSON has them."""
    return {
        "nodePool": group.view.node_pool,
        "instanceType": group.view.name,
        "count": len(group.names),
        "names": list(group.names),
        "price": group.view.price,
        "fits": group.fits,
        "reasons": _reasons(group.reasons),
        "requests": [request_in_plain_values(each) for each in group.view.requests],
    }


def _reasons(folded: tuple[FoldedReason, ...]) -> list[dict[str, object]]:
    return [{"reason": item.reason, "message": item.message} for item in folded]

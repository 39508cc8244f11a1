"""`dra claims`: ResourceClaims with what they ask for, what they have and who uses them."""

import argparse
from collections.abc import Sequence
from typing import Any

from dra_cli.commands.listings import Item, Listing, run_listing
from dra_cli.sources.snapshots import CommandSnapshot, ReadScope
from dra_reports.listings.claim_report import ClaimReport, claim_report
from dra_reports.listings.nodeclaim_progress import age_text
from dra_reports.text.blocks import Block, Table
from dra_reports.text.kind_words import Named, means
from dra_reports.text.near_names import unknown_name
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod, claim_keys

SHOWN = 5
HEADERS = ("CLAIM", "STATE", "DEVICES", "CONSUMERS", "AGE", "CLASSES", "NODE")
REQUEST_HEADERS = ("CLAIM", "REQUEST", "CLASS", "COUNT", "SELECTORS", "DEVICES")


def run_claims(arguments: argparse.Namespace) -> int:
    """List claims with what they have and who uses them. Raises `UnusableInputError`."""
    is_of_pod = means((arguments.name or "").rpartition("/")[0], "Pod")
    kinds = (ResourceClaim, Pod) if is_of_pod else (ResourceClaim,)
    return run_listing(arguments, claim_listing, kinds, scope=ReadScope.NAMESPACE)


def claim_listing(snapshot: CommandSnapshot) -> Listing:
    """Return the claims that the arguments select; named ones with their requests. Raises `UnusableInputError`."""
    is_detailed = bool(snapshot.arguments.name)
    claims = {str(claim.key): claim_report(claim) for claim in _selected(snapshot)}
    items = {name: _item(claim, is_detailed=is_detailed) for name, claim in claims.items()}

    def blocks_of(names: Sequence[str]) -> list[Block]:
        rows = tuple(_row(claims[name], items[name], snapshot.now) for name in names)
        requests = tuple((name, *_request_row(one)) for name in names for one in items[name].get("requests", ()))
        return [Table(headers=HEADERS, rows=rows, wide=3), Table(headers=REQUEST_HEADERS, rows=requests)]

    return Listing(items, blocks_of)


def _selected(snapshot: CommandSnapshot) -> list[ResourceClaim]:
    arguments = snapshot.arguments
    claims = [
        claim
        for claim in snapshot.of(ResourceClaim)
        if arguments.namespace in {None, claim.key.namespace} and arguments.selector.matches(claim.metadata.labels)
    ]
    if not arguments.name:
        return claims
    named = Named(arguments.name)
    pods = [pod for pod in snapshot.of(Pod) if "/" in arguments.name and named.fits("Pod", "", pod.key.name)]
    pods = [pod for pod in pods if arguments.namespace in {None, pod.key.namespace}]
    of_pods = {key for pod in pods for key in claim_keys(pod).values()}
    for pod in pods:
        if (extended := pod.status.extended_resource_claim_status) is not None:
            of_pods.add(ObjectKey(pod.key.namespace, extended.resource_claim_name))
    found = [claim for claim in claims if claim.key in of_pods or named.fits("ResourceClaim", *claim.key)]
    if not (found or pods):
        known = [str(claim.key) for claim in claims]
        raise unknown_name("claim", arguments.name, known, SHOWN)
    return found


def _item(claim: ClaimReport, *, is_detailed: bool) -> Item:
    item: dict[str, Any] = {
        "claim": str(claim.key),
        "state": claim.state,
        "devices": list(map(str, claim.devices)),
        "consumers": list(map("/".join, claim.consumers)),
    }
    if is_detailed:
        item["requests"] = [
            {
                "request": one.name,
                "class": one.device_class,
                "count": one.wanted,
                "selectors": list(one.selectors),
                "devices": list(map(str, one.devices)),
            }
            for one in claim.requests
        ]
    return item


def _row(claim: ClaimReport, item: Item, now: str) -> tuple[str, ...]:
    classes = dict.fromkeys(one.device_class for one in claim.requests)
    more = age_text(claim.created, now), ", ".join(classes), ", ".join(claim.nodes)
    lists = ", ".join(item["devices"]), ", ".join(item["consumers"])
    return (item["claim"], item["state"], *lists, *(cell or "-" for cell in more))


def _request_row(request: Item) -> tuple[str, ...]:
    selectors = " && ".join(" ".join(one.split()) for one in request["selectors"])
    devices = ", ".join(request["devices"])
    return request["request"], request["class"], str(request["count"]), selectors or "-", devices or "-"

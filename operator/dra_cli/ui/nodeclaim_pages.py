"""The pages of the nodes to come: all NodeClaims, and one."""

from collections import Counter

from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.page_contract import PageError, PageRequest, Rendering, SortKeys
from dra_reports.listings.instance_type_tables import types_of
from dra_reports.listings.job_list.workload_rows import queue_test
from dra_reports.listings.nodeclaim_progress import (
    DELETING,
    FAILED,
    PLANNED,
    concerns,
    gate_of,
    phase_of,
    plain_waits,
    progress_of,
)
from dra_reports.listings.nominated_pods import fate_of, fate_rows
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.inventory import nominees_of
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.nodeclaims.conditions import INITIALIZED, LAUNCHED, REGISTERED

STEPS = (PLANNED, LAUNCHED, REGISTERED, INITIALIZED)
ROWS, POD_ROWS = 50, 10
"""Each waiting pod on the page of a NodeClaim is held against all instance types of the pool."""
UNSEEN = "You may not list NodeClaims."
NODECLAIM_KEYS: SortKeys[NodeClaim] = {
    "nodeclaim": lambda one: one.name,
    "phase": lambda one: (*STEPS, FAILED, DELETING).index(phase_of(one)),
    "instance-type": lambda one: one.metadata.labels.get(INSTANCE_TYPE_LABEL) or ", ".join(types_of(one)),
    "node": lambda one: one.status.node_name,
    "age": lambda one: -seconds_of(one.metadata.creation_timestamp) or None,
    "made-for": lambda one: next((str(each.key) for each in nominees_of(one)), None),
}


def nodeclaims_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return the NodeClaims that are on their way, those that have failed or are leaving, and the finished ones."""
    claims = _filtered(snapshot, request)
    phases = {claim.name: phase_of(claim) for claim in claims}
    parts = {"coming": STEPS[:-1], "leaving": (FAILED, DELETING), "ready": (INITIALIZED,)}
    pages = {
        name: request.paged([one for one in claims if phases[one.name] in some], ROWS, name, NODECLAIM_KEYS)
        for name, some in parts.items()
    }
    shown = [claim for paged in pages.values() for claim in paged.rows]
    values = {
        "progress": {claim.name: (progress_of(snapshot, claim), nominees_of(claim)) for claim in shown},
        "waits": {claim.name: list(plain_waits(snapshot, claim)) for claim in shown},
        "types_of": types_of,
        "counts": Counter(phases.values()),
        "steps": STEPS,
        "nodes": snapshot.cluster.nodes,
        "pods": snapshot.cluster.placements.pods,
        "has_pools": bool(snapshot.by_key(NodePool)),
        "hidden": UNSEEN if NodeClaim in snapshot.unseen else "",
    }
    return Rendering("nodeclaims.html", {**values, **pages})


def nodeclaim_page(snapshot: CommandSnapshot, request: PageRequest) -> Rendering:
    """Return one NodeClaim with its gate and its pods. Raises `PageError`."""
    cluster, name = snapshot.cluster, request.path["name"]
    claim = cluster.inventory.claims.get(name)
    if claim is None:
        raise PageError(f"No NodeClaim {name}", UNSEEN if NodeClaim in snapshot.unseen else "It may have been deleted.")
    paged = request.paged(nominees_of(claim), POD_ROWS)
    fates = [(one.key, fate_of(cluster, claim, one, snapshot.now)) for one in paged.rows]
    values = {
        "claim": claim,
        "one": progress_of(snapshot, claim),
        "waits": list(plain_waits(snapshot, claim)),
        "gate": gate_of(snapshot, claim),
        "types": types_of(claim),
        "steps": STEPS,
        "nodes": cluster.nodes,
        "paged": paged,
        "pods": [(key, cluster.pod(key), fate.message, list(fate_rows(claim, fate))) for key, fate in fates],
    }
    return Rendering("nodeclaim.html", values)


def _filtered(snapshot: CommandSnapshot, request: PageRequest) -> list[NodeClaim]:
    cluster, is_wanted = snapshot.cluster, queue_test(snapshot, request.queue)

    def has_queue(claim: NodeClaim) -> bool:
        pods = filter(None, (cluster.pod(one.key) for one in nominees_of(claim)))
        return any(is_wanted(cluster.jobs.job_of(pod).queue) for pod in pods)

    return [
        claim
        for name, claim in sorted(cluster.inventory.claims.items())
        if request.finds(name, claim.status.node_name, *claim.metadata.labels.values())
        and concerns(claim, request.namespace or None)
        and (not request.queue or has_queue(claim))
    ]

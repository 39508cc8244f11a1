"""Whether the pods of some nodes fit elsewhere without victims, as consolidation asks it, in tables and as JSON."""

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from dra_reports.listings.instance_type_tables import claims_table, price_text
from dra_reports.text.blocks import Block, Table
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.refusals import Refusal, one_line
from dra_scheduling.cluster import Cluster
from dra_scheduling.disruption import Move, WhatIf, WhatIfOptions, simulate_without
from dra_scheduling.disruption.simulate_scheduling import Stuck
from dra_scheduling.disruption.view import DisruptionView
from dra_scheduling.fit.evaluate import Evaluator
from dra_scheduling.fit.node_host import ClaimDevices
from dra_scheduling.provisioning.instance_catalogue import Catalogue
from dra_scheduling.provisioning.pending_pod import PendingPod, ask
from dra_scheduling.volumes.pod_volumes import with_claim_names
from dra_scheduling.wire import write

OPTION = "--without-node"


def what_if(cluster: Cluster, nodes: Sequence[str], now: str) -> WhatIf:
    """Return where the pods on these nodes would find room."""
    found = simulate_without(cluster, nodes, WhatIfOptions(now=now))
    return replace(found, stuck=_with_node_refusals(cluster, found)) if found.stuck else found


def refuse_unknown_nodes(names: Iterable[str], known: Iterable[str]) -> None:
    """Raise `UnusableInputError` for the names that are of no known node."""
    if unknown := sorted(set(names).difference(known)):
        message = "expected a node that is there"
        raise UnusableInputError(*(InputProblem(OPTION, f"Node {name}", "-", message) for name in unknown))


def _with_node_refusals(cluster: Cluster, found: WhatIf) -> tuple[Stuck, ...]:
    """Return the stuck pods with what the remaining nodes have against each. A plan only says why no node is made."""
    view = DisruptionView(cluster)
    moved = [pod for node in found.nodes for pod in view.moving_from(node)]
    with cluster.statement() as statement:
        replanning = view.take_away(statement, frozenset(found.nodes), moved).replanning
        return tuple(_explained(cluster, one, ask(cluster, one.pod, replanning)) for one in found.stuck)


def _explained(cluster: Cluster, stuck: Stuck, asked: PendingPod | Refusal) -> Stuck:
    if stuck.by_queue or isinstance(asked, Refusal) or not cluster.nodes:
        return stuck
    ranking = asked.pod_class.ranking
    devices = ClaimDevices(cluster.pools, cluster.ledger, cluster.classes)
    evaluate = Evaluator(asked.pod_class, cluster.nodes, devices, changes=cluster.changes).evaluate
    ranking.refresh(cluster.nodes, cluster.changes, evaluate)
    if (best := ranking.best(cluster.changes, evaluate)) is not None:
        on_nodes = f"node {best} would fit, but is needed by other pods or cannot be relied on"
    else:
        summary = ranking.summary()
        on_nodes = one_line(with_claim_names(cluster.volumes, stuck.pod, summary.folded), summary.nodes)
    return Stuck(stuck.pod, f"{on_nodes}; no new node: {stuck.message}")


def what_if_in_plain_values(found: WhatIf) -> dict[str, object]:
    """Return the answer as JSON has it."""
    stuck = sorted(found.stuck, key=lambda one: one.pod.key)
    return {
        "nodes": list(found.nodes),
        "possible": found.is_possible,
        "moves": [_move(one) for one in sorted(found.moves, key=lambda move: move.pod.key)],
        "stuck": [{"pod": str(one.pod.key), "message": one.message} for one in stuck],
        "nodeClaims": [write(claim) for claim in sorted(found.created, key=lambda claim: claim.name)],
        "price": found.price,
    }


def what_if_blocks(found: WhatIf, cluster: Cluster) -> list[Block]:
    """Return where the pods would go, what would have to be made, and which pods are stuck."""
    verdict = "every pod has a place" if found.is_possible else "not every pod has a place that it can rely on"
    cost = f", new nodes cost {price_text(found.price)} by the hour" if found.created else ""
    moves = tuple((str(one.pod.key), _place(one), ", ".join(map(str, one.devices)) or "-") for one in found.moves)
    stuck = tuple((str(one.pod.key), cluster.jobs.named(one.message)) for one in found.stuck)
    return [
        "If each pod were created again, and nobody made way for it:",
        f"Without {', '.join(found.nodes)}: {verdict}{cost}",
        Table(headers=("POD", "WOULD GO TO", "DEVICES"), rows=tuple(sorted(moves)), style="green"),
        claims_table(sorted(found.created, key=lambda claim: claim.name), Catalogue(cluster)),
        Table(headers=("STUCK POD", "WHY"), rows=tuple(sorted(stuck)), style="yellow"),
    ]


def _place(one: Move) -> str:
    return f"node {one.node}" if one.node else f"NodeClaim {one.node_claim}"


def _move(one: Move) -> dict[str, object]:
    return {
        "pod": str(one.pod.key),
        "node": one.node,
        "nodeClaim": one.node_claim,
        "devices": [str(device) for device in one.devices],
    }

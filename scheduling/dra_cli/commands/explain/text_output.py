"""An explanation as tables."""

from collections.abc import Iterator

from dra_cli.reports.explain.domain_rows import domains_table
from dra_cli.reports.explain.explain_pod import Explanation
from dra_cli.reports.explain.held_devices import held_table
from dra_cli.reports.explain.hold_rows import holds_table
from dra_cli.reports.explain.job_rows import job_blocks
from dra_cli.reports.explain.node_rows import NodeGroup, ResourceServer, group_title
from dra_cli.reports.explain.request_counts import COUNT_HEADERS, count_cells
from dra_cli.reports.explain.score_rows import score_blocks
from dra_cli.reports.instance_type_tables import reasons_text, supply_blocks
from dra_cli.reports.volume_claims import volumes_table
from dra_cli.terminal.output import Block, Table, paragraph
from dra_scheduling.basics.refusals import one_line
from dra_scheduling.basics.resources import amount_text

MOST_SHOWN = 20
"""So many kinds of nodes fit on a screen; the others are in the JSON."""
SERVERS = {
    ResourceServer.NODE: "the node's device plugin",
    ResourceServer.DRA: "DRA, class {}",
    ResourceServer.NOBODY: "nobody",
}


def explanation_blocks(explanation: Explanation) -> list[Block]:
    """Return the pod's own refusals, the verdicts of the nodes, and who brings a new one."""
    blocks = _verdicts(explanation)
    return blocks if explanation.source is None else [*blocks, str(explanation.source)]


def _verdicts(explanation: Explanation) -> list[Block]:
    title = f"Pod {explanation.pod.key}: {explanation.outcome}"
    job = [] if explanation.job is None else [*job_blocks(explanation.job), *explanation.queues.blocks]
    job = [*([str(explanation.line)] if explanation.line else []), *explanation.ignored, *job]
    if explanation.reasons:
        lines = [reason.message for reason in explanation.reasons]
        lines += [f"Nodes would be considered if {remedy}" for remedy in explanation.remedies]
        return [title, *job, holds_table(explanation.holds), volumes_table(explanation.volumes), paragraph(lines)]
    shown = explanation.nodes[:MOST_SHOWN]
    fits = "would take the pod without its gang" if explanation.job and explanation.job.gang else "takes the pod"
    verdicts = tuple((_called(group), reasons_text(group.reasons) or fits) for group in shown)
    served = tuple(row for group in shown for row in _served_rows(group))
    counts = tuple((_called(group), *count_cells(count)) for group in shown for count in group.view.requests)
    blocks: list[Block] = [
        title,
        *job,
        held_table(explanation.devices),
        volumes_table(explanation.volumes),
        Table(headers=("NODES", "REASON"), rows=verdicts),
        holds_table(explanation.holds),
        domains_table(explanation.domains),
        Table(headers=("NODES", "EXTENDED RESOURCE", "WANTED", "SERVED BY", "FREE"), rows=served),
        Table(headers=("NODES", *COUNT_HEADERS), rows=counts),
    ]
    if explanation.lacks_nodes and explanation.supply is None:
        blocks.append(one_line((), nodes=0))
    hidden = explanation.nodes[MOST_SHOWN:]
    if hidden:
        nodes = sum(len(group.names) for group in hidden)
        blocks.append(f"{nodes} more nodes in {len(hidden)} groups not shown (use -o json)")
    blocks += score_blocks(explanation.scores)
    if (miss := explanation.nearest_miss) is not None:
        changes = [f"It would take the pod if {change}" for change in miss.changes]
        changes = changes or ["No single change is known that would make it take the pod"]
        blocks.append(paragraph([f"Nearest miss: {miss.node}, {reasons_text(miss.reasons)}", *changes]))
    return blocks if explanation.supply is None else [*blocks, *supply_blocks(explanation.supply)]


def _called(group: NodeGroup) -> str:
    return group_title(group.view.node, len(group.names))


def _served_rows(group: NodeGroup) -> Iterator[tuple[str, ...]]:
    for each in group.view.served:
        free = amount_text(each.resource, each.free) if each.server is ResourceServer.NODE else ""
        server = SERVERS[each.server].format(each.device_class)
        yield _called(group), each.resource, amount_text(each.resource, each.wanted), server, free

"""An explanation for people: its summary in a few lines, and its tables."""

from collections.abc import Callable, Iterator

from msgspec.structs import replace

from dra_reports.explain.domain_rows import domains_table
from dra_reports.explain.explain_pod import Explanation
from dra_reports.explain.held_devices import held_table
from dra_reports.explain.hold_rows import holds_table
from dra_reports.explain.job_rows import job_blocks
from dra_reports.explain.node_rows import NodeGroup, ResourceServer, group_title
from dra_reports.explain.request_counts import COUNT_HEADERS, RequestCount, count_cells, wording_below
from dra_reports.explain.score_rows import score_blocks
from dra_reports.explain.summary.wait_summary import WaitSummary
from dra_reports.listings.instance_type_tables import reasons_text, supply_blocks
from dra_reports.listings.volume_claims import volumes_table
from dra_reports.text.blocks import Block, Paragraph, Table, paragraph
from dra_scheduling.basics.refusals import one_line
from dra_scheduling.basics.resources import amount_text

MOST_SHOWN = 20
"""So many kinds of nodes fit on a screen; the others are in the JSON."""
SERVERS = {
    ResourceServer.NODE: "the node's device plugin",
    ResourceServer.DRA: "DRA, class {}",
    ResourceServer.NOBODY: "nobody",
}


def summary_block(title: str, summary: WaitSummary) -> Paragraph:
    """Return the summary under a title, one line for each of its rows."""
    rows = list(summary.rows)
    width = max(len(label) for label, _ in rows) + 1
    return paragraph([title, *(f"{f'{label}:':{width}} {text}" for label, text in rows)])


def pod_title(explanation: Explanation, summary: WaitSummary | None = None) -> str:
    """Return the pod with its state, and the job that it is part of."""
    name = f"Pod {explanation.pod.key}"
    is_repeated = summary is not None and summary.cause == f"it {explanation.outcome}"
    outcome = explanation.brief_outcome if is_repeated and explanation.brief_outcome else explanation.outcome
    return f"{name}: {outcome}" + (f", in {summary.subject}" if summary and summary.subject != name else "")


def explanation_blocks(
    explanation: Explanation, summary: WaitSummary | None = None, named: Callable[[str], str] = str
) -> list[Block]:
    """Return the title, the summary if there is one, and all tables."""
    title, details = pod_title(explanation, summary), detail_blocks(explanation, named)
    if summary is None:
        return [title, *([str(explanation.line)] if explanation.line else []), *details]
    return [summary_block(title, summary), *details]


def detail_blocks(explanation: Explanation, named: Callable[[str], str] = str) -> list[Block]:
    """Return the job, the pod's own refusals, the verdicts of the nodes, and who brings a new one.

    `named` puts workloads in place of the PodGroups that were derived from them.
    """
    job, fits = explanation.job, any(group.fits for group in explanation.nodes)
    blocks: list[Block] = [
        *explanation.ignored,
        *([] if job is None else [*job_blocks(job, has_verdicts=fits), *explanation.queues.blocks]),
        *(_refusals(explanation) if explanation.reasons else _verdicts(explanation)),
        *([] if explanation.source is None else [str(explanation.source)]),
    ]
    return [_tidied(one, named) for one in blocks]


def _refusals(explanation: Explanation) -> list[Block]:
    reasons = paragraph(reason.message for reason in explanation.reasons)
    return [holds_table(explanation.holds), volumes_table(explanation.volumes), reasons]


def _verdicts(explanation: Explanation) -> list[Block]:
    requests = next((one.view.requests for one in explanation.nodes if one.view.requests), ())
    shown, wording = explanation.nodes[:MOST_SHOWN], wording_below(requests)
    fits = "would take the pod without its gang" if explanation.job and explanation.job.gang else "takes the pod"
    verdicts = tuple((_called(group), reasons_text(group.reasons, wording) or fits) for group in shown)
    served = tuple(row for group in shown for row in _served_rows(group))
    counts = tuple((_called(group), *count_cells(count)) for group in shown for count in group.view.requests)
    blocks: list[Block] = [
        held_table(explanation.devices),
        volumes_table(explanation.volumes),
        *([paragraph(map(_asked, requests))] if requests else []),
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
        blocks.append(f"Nearest miss: {miss.node}")
    return blocks if explanation.supply is None else [*blocks, *supply_blocks(explanation.supply, wording)]


def _asked(count: RequestCount) -> str:
    selectors = " and ".join(" ".join(one.expression.split()) for one in count.selectors)
    asked = f"The pod asks for {count.wanted or 'all'} of class {count.device_class} ({count.origin})"
    return f"{asked} with {selectors}" if selectors else asked


def _tidied(block: Block, short: Callable[[str], str]) -> Block:
    """Return the block with shorter names, and a table without the columns that are empty."""
    if isinstance(block, str):
        return paragraph(map(short, block.split("\n"))) if isinstance(block, Paragraph) else short(block)
    used = [number for number in range(len(block.headers)) if any(row[number] not in {"", "-"} for row in block.rows)]
    rows = tuple(tuple(short(row[number]) for number in used) for row in block.rows)
    return replace(block, headers=tuple(block.headers[number] for number in used), rows=rows)


def _called(group: NodeGroup) -> str:
    return group_title(group.view.node, len(group.names))


def _served_rows(group: NodeGroup) -> Iterator[tuple[str, ...]]:
    for each in group.view.served:
        free = amount_text(each.resource, each.free) if each.server is ResourceServer.NODE else ""
        server = SERVERS[each.server].format(each.device_class)
        yield _called(group), each.resource, amount_text(each.resource, each.wanted), server, free

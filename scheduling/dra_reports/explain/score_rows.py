"""Why one feasible node is preferred to another: the scores by plugin, with equal nodes in one row."""

from collections.abc import Mapping, Sequence

import msgspec

from dra_reports.explain.node_rows import group_title
from dra_reports.text.blocks import Block, Table
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.plugin_results import node_scores
from dra_scheduling.fit.pod_class import PodClass

MOST_SHOWN = 10


class ScoreGroup(msgspec.Struct, frozen=True, rename="camel"):
    """Nodes with the same scores. `total` is None for a profile of tiers."""

    names: tuple[str, ...]
    by_plugin: Mapping[str, int]
    total: int | None


def score_groups(cluster: Cluster, pod_class: PodClass) -> tuple[ScoreGroup, ...]:
    """Return the scores of all feasible nodes, the best first."""
    groups: dict[tuple[tuple[tuple[str, int], ...], int | None], list[str]] = {}
    for node, scores in node_scores(cluster, pod_class).items():
        groups.setdefault((tuple(scores.by_plugin.items()), scores.total), []).append(node)
    return tuple(ScoreGroup(tuple(names), dict(scores), total) for (scores, total), names in groups.items())


def score_blocks(groups: Sequence[ScoreGroup]) -> list[Block]:
    """Return the best groups with the scores in which they differ; nothing if there was no choice."""
    if len(groups) <= 1:
        tied = len(groups[0].names) if groups else 0
        return [f"All {tied:,} feasible nodes have the same scores; the first by name wins"] if tied > 1 else []
    shown = groups[:MOST_SHOWN]
    columns = {name: [one.by_plugin.get(name, 0) for one in shown] for name in shown[0].by_plugin}
    columns = {name: scores for name, scores in columns.items() if len(set(scores)) > 1}
    if shown[0].total is None:
        title = "Scores: the lowest wins, compared from left to right"
    else:
        title = "Scores: the highest weighted total wins"
        columns["TOTAL"] = [one.total or 0 for one in shown]
    titles = [group_title(one.names[0], len(one.names)) for one in shown]
    rows = tuple(tuple(map(str, row)) for row in zip(titles, *columns.values(), strict=True))
    if len(groups) > MOST_SHOWN:
        title += f" (the best {MOST_SHOWN} of {len(groups):,} groups; -o json has all)"
    return [title, Table(headers=("NODES", *columns), rows=rows)]

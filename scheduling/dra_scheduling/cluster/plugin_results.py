"""What each plugin says of each node for one pod: all refusals and all scores, computed anew for explanations."""

from collections import Counter
from collections.abc import Collection, Mapping

import msgspec

from dra_scheduling.basics.mappings import grouped
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.fit.evaluate import WHOLE_BUDGET, Evaluator
from dra_scheduling.fit.node_host import NodeHost
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.ranking.node_ranking import Fit
from dra_scheduling.fit.rules import first_refusal, resource_refusals
from dra_scheduling.fit.scoring.profiles import DomainPoints, Score, Tiers, Weights
from dra_scheduling.topology.domains import DomainScore


class NodeScores(msgspec.Struct, frozen=True):
    """The scores of one feasible node. A plugin that has no preference for the pod may be left out.

    With weights, `by_plugin` is normalized to 0 to 100 and `total` is the weighted sum, as in kube-scheduler's
    `RunScorePlugins`. With tiers, `by_plugin` has the tiers in order, the smallest is the best, and there is no total.
    """

    by_plugin: Mapping[str, int]
    total: int | None = None


def plugin_refusals(cluster: Cluster, pod_class: PodClass, node: str) -> dict[str, list[Refusal]]:
    """Return all refusals of one node by kube-scheduler's name of the plugin; nothing if the node is feasible."""
    state = cluster.nodes[node]
    host = NodeHost(pod_class, cluster.node_signatures.devices, WHOLE_BUDGET).visit(state)
    filters = ((check.rule, check.refusal(state)) for check in pod_class.checks)
    every = (*filters, *resource_refusals(pod_class.resource_checks, host))
    return grouped((rule.plugin, refusal) for rule, refusal in every if refusal is not None)


def node_scores(cluster: Cluster, pod_class: PodClass) -> dict[str, NodeScores]:
    """Return the scores of all feasible nodes by the cluster's profile, the best node first."""
    evaluate = Evaluator(pod_class, cluster.nodes, cluster.node_signatures.devices).evaluate
    passing = (node for node in sorted(cluster.nodes) if first_refusal(pod_class.checks, cluster.nodes[node]) is None)
    raw = {node: verdict.score for node in passing if isinstance(verdict := evaluate(node), Fit)}
    profile = pod_class.profile
    if isinstance(profile, Weights):
        return _weighted(profile, raw, pod_class.domain_scores)
    names = tuple(profile.terms) if isinstance(profile, Tiers) else ()
    if isinstance(profile, Tiers) and pod_class.domain_scores:
        names = profile.with_tiers(names, "AffinityAndSpread", "DefaultSpread")
        points = _points(raw, pod_class.domain_scores)
        raw = {node: profile.with_points(score, points[node]) for node, score in raw.items()}
    return {node: NodeScores(dict(zip(names, raw[node], strict=True))) for node in sorted(raw, key=raw.__getitem__)}


def _points(nodes: Collection[str], scores: Mapping[str, DomainScore]) -> dict[str, DomainPoints]:
    own, default = Counter[str](), Counter[str]()
    for score in scores.values():
        for node, value in score.of_nodes(nodes).items():
            (default if score.is_default else own)[node] += value * score.weight
    return {node: (own[node], default[node]) for node in nodes}


def _weighted(profile: Weights, raw: Mapping[str, Score], scores: Mapping[str, DomainScore]) -> dict[str, NodeScores]:
    highest = [max(column) for column in zip(*raw.values(), strict=True)]
    of_domains, points = {name: score.of_nodes(raw) for name, score in scores.items()}, _points(raw, scores)
    found = {}
    for node, score in raw.items():
        by_plugin = {
            term.plugin: count if term.normalization is None else term.normalization.of(count, most)
            for term, count, most in zip(profile.terms, score, highest, strict=True)
        }
        total = sum(by_plugin[term.plugin] * term.weight for term in profile.terms) + sum(points[node])
        found[node] = NodeScores(by_plugin | {name: values[node] for name, values in of_domains.items()}, total)
    return dict(sorted(found.items(), key=lambda item: -(item[1].total or 0)))

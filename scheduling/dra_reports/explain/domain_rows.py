"""The domains of each required term and hard spread constraint: how many pods count there, and which are open."""

from collections.abc import Iterable, Iterator

import msgspec

from dra_reports.text.blocks import Table
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.pod_class import PodClass

MOST_SHOWN = 3


class TermDomains(msgspec.Struct, frozen=True, rename="camel"):
    """One term. `open` and `closed` have the number of counted pods for each value that a node has of the key."""

    plugin: str
    topology_key: str
    open: dict[str, int]
    closed: dict[str, int]


def term_domains(cluster: Cluster, pod_class: PodClass) -> Iterator[TermDomains]:
    """Yield the terms that apply to the pod, those of other pods included, each once."""
    labels = [state.node.metadata.labels for state in cluster.nodes.values()]
    for check in pod_class.checks:
        seen = []
        for domains in check.domains:
            term = TermDomains(check.rule.plugin, domains.key, {}, {})
            for value in sorted({one[domains.key] for one in labels if domains.key in one}):
                (term.open if domains.allows(value) else term.closed)[value] = domains.count(value)
            # Replicas that avoid each other have the same term twice: their own, and that of the others.
            if term not in seen:
                seen.append(term)
                yield term


def domains_table(terms: Iterable[TermDomains]) -> Table:
    """Return one row for each term."""
    rows = ((one.plugin, one.topology_key, _cell(one.open), _cell(one.closed)) for one in terms)
    return Table(headers=("RULE", "TOPOLOGY KEY", "OPEN (PODS)", "CLOSED (PODS)"), rows=tuple(rows))


def _cell(counts: dict[str, int]) -> str:
    return in_short([f"{value} ({count})" for value, count in counts.items()], MOST_SHOWN) or "-"

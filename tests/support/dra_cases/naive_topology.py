"""Inter-pod affinity and topology spread by their definitions, on the YAML shorthand: no index, all pods each time."""

import math
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from dra_builders.shorthand import Json


class NaiveTopology(NamedTuple):
    """Nodes and namespaces by name, and the pods that run on these nodes. Pods tolerate nothing."""

    nodes: Mapping[str, Json]
    namespaces: Mapping[str, Json]
    pods: Sequence[Json]

    def admits(self, pod: Json, node: str) -> bool:
        """Whether the node passes both filters."""
        is_excluded = any(
            self._selects(term, owner, target) and self._is_near(term, node, other)
            for other in self.pods
            for owner, target in ((pod, other), (other, pod))
            for term in _required(owner, "anti")
        )
        return not is_excluded and self._has_peers(pod, node) and self._is_even(pod, node)

    def affinity_scores(self, pod: Json, feasible: Collection[str]) -> dict[str, int]:
        """Return InterPodAffinity's normalized scores."""
        sums = {
            node: sum(
                sign * term.get("weight", int(word == "affinity" and owner is other))
                for other in self.pods
                for owner, target in ((pod, other), (other, pod))
                for word, sign in (("affinity", 1), ("anti", -1))
                for term in owner[word]
                if self._selects(term, owner, target) and self._is_near(term, node, other)
            )
            for node in feasible
        }
        low, high = min(sums.values(), default=0), max(sums.values(), default=0)
        return {node: int(100 * ((sums[node] - low) / (high - low))) if high > low else 0 for node in feasible}

    def spread_scores(self, pod: Json, feasible: Collection[str]) -> dict[str, int]:
        """Return PodTopologySpread's normalized scores; no two nodes may share a hostname."""
        soft = [term for term in pod["spread"] if term["soft"]]
        sums = {node: 0.0 for node in feasible if soft and self._has_keys(soft, node)}
        for term in soft:
            counts, weight = self._counts(pod, term, soft), math.log(len({self._domain(term, one) for one in sums}) + 2)
            for node in sums:
                sums[node] += counts[self._domain(term, node)] * weight + (term["maxSkew"] - 1)
        raw = {node: round(total) for node, total in sums.items()}
        low, high = min(raw.values(), default=0), max(raw.values(), default=0)
        scores = {node: 100 * (high + low - raw[node]) // high if high else 100 for node in raw}
        return dict.fromkeys(feasible, 0) | scores

    def _has_peers(self, pod: Json, node: str) -> bool:
        terms = _required(pod, "affinity")
        peers = [other for other in self.pods if all(self._selects(term, pod, other) for term in terms)]
        if any(self._domain(term, other["runs"]) for term in terms for other in peers):
            return all(any(self._is_near(term, node, other) for other in peers) for term in terms)
        return self._has_keys(terms, node) and all(self._selects(term, pod, pod) for term in terms)

    def _is_even(self, pod: Json, node: str) -> bool:
        hard = [term for term in pod["spread"] if not term["soft"]]
        for term in hard:
            counts = self._counts(pod, term, hard)
            least = min(counts.values()) if len(counts) >= term["minDomains"] else 0
            if counts[self._domain(term, node)] + self._selects(term, pod, pod) - least > term["maxSkew"]:
                return False
        return self._has_keys(hard, node)

    def _counts(self, pod: Json, term: Json, terms: Sequence[Json]) -> Counter[str | None]:
        counts = Counter[str | None]()
        for name, node in self.nodes.items():
            if (
                self._has_keys(terms, name)
                and (term["nodeAffinityPolicy"] == "Ignore" or _matches(pod["selector"], node["labels"]))
                and (term["nodeTaintsPolicy"] == "Ignore" or "hard:NoSchedule" not in node["taints"])
            ):
                live = [other for other in self.pods if other["runs"] == name and not other.get("deleting")]
                counts[self._domain(term, name)] += sum(self._selects(term, pod, one) for one in live if term["of"])
        return counts

    def _selects(self, term: Json, owner: Json, pod: Json) -> bool:
        if "namespaceSelector" in term:
            labels = self.namespaces[pod["namespace"]]["labels"]
            is_covered = _matches(term["namespaceSelector"]["matchLabels"], labels)
        else:
            is_covered = pod["namespace"] in term.get("namespaces", [owner["namespace"]])
        return is_covered and _matches(term["of"], pod["labels"])

    def _domain(self, term: Json, node: str) -> str | None:
        labels: Mapping[str, str] = self.nodes[node]["labels"]
        return labels.get(term["by"])

    def _has_keys(self, terms: Sequence[Json], node: str) -> bool:
        return all(self._domain(term, node) for term in terms)

    def _is_near(self, term: Json, node: str, pod: Json) -> bool:
        return self._has_keys([term], node) and self._domain(term, node) == self._domain(term, pod["runs"])


def _required(pod: Json, word: str) -> list[Json]:
    return [term for term in pod[word] if "weight" not in term]


def _matches(selector: Json, labels: Mapping[str, str]) -> bool:
    return all(_has(wanted, labels.get(key)) for key, wanted in selector.items())


def _has(wanted: str | list[str] | Json, value: str | None) -> bool:
    if isinstance(wanted, dict):
        return bool(wanted["operator"] == ("DoesNotExist" if value is None else "Exists"))
    if isinstance(wanted, str):
        return value == wanted
    return f"!{value}" not in wanted if wanted[0].startswith("!") else value in wanted

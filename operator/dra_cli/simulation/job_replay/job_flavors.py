"""Which of Kueue's flavors a job may run in: those that it was admitted to, or else those that its selector allows."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from itertools import product
from typing import NamedTuple

from dra_cli.simulation.job_replay.kueue_terms import KueueTerms, kueue_terms_of
from dra_cli.simulation.job_tables.rows import JobRow
from dra_cli.terminal.label_selectors import parse_selector
from dra_reports.text.blocks import counted, some_of
from dra_reports.text.near_names import name_among
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.resources import CPU
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.node_selectors import NodeSelector, NodeSelectorRequirement, NodeSelectorTerm
from dra_scheduling.queues.amounts import GPU, MEMORY
from dra_scheduling.queues.queue_tree import QueueTree


class FlavorChoice(NamedTuple):
    """A flavor for each resource that has flavors, and the labels that they all ask of a node."""

    flavors: tuple[tuple[str, str], ...]
    labels: tuple[tuple[str, str], ...]


Choices = tuple[FlavorChoice, ...]
_NO_TERMS = KueueTerms()
_WITHOUT_VALUES = {"": "Exists", "!": "DoesNotExist"}
_OPERATORS = {"=": "In", "==": "In", "in": "In", "!=": "NotIn", "notin": "NotIn", ">": "Gt", "<": "Lt"}


class JobFlavors:
    """The flavors of the jobs in some Queues. Raises `UnusableInputError`."""

    def __init__(self, tree: QueueTree) -> None:
        found = {name: kueue_terms_of(queue) for name, queue in tree.objects.items()}
        self.terms: Mapping[str, KueueTerms] = {name: one for name, one in found.items() if one is not None}
        """Of the Queues that were imported from Kueue."""
        self._by_spelling: dict[str, KueueTerms] = {}
        self._choices: dict[tuple[object, ...], Choices] = {}

    def choices(self, row: JobRow) -> Choices:
        """Return the ways to run a job, in the order in which Kueue tries them."""
        asked = {name for name, amount in ((GPU, row.gpus), (CPU, row.cpu), (MEMORY, row.memory)) if amount}
        key = (row.queue, row.flavors, row.node_selector, frozenset(asked))
        if key not in self._choices:
            self._choices[key] = tuple(_choices(row, self._terms_for(row), asked))
        return self._choices[key]

    def notes(self, rows: Iterable[JobRow]) -> Iterator[str]:
        """Yield the flavors of the table that have no effect."""
        unknown: Counter[frozenset[str]] = Counter(
            frozenset(row.flavors).difference(one.flavor for one in self._terms_for(row).quotas) for row in rows
        )
        if names := sorted({name for some in unknown for name in some}):
            jobs = counted(sum(count for some, count in unknown.items() if some), "job")
            advice = "add the output of dra import queues to the files"
            yield f"the Queues lack the flavors of {jobs} ({some_of(names)}), so any node will do: {advice}"

    def _terms_for(self, row: JobRow) -> KueueTerms:
        if row.queue not in self._by_spelling:
            name = name_among(row.queue or DEFAULT_QUEUE, self.terms)
            self._by_spelling[row.queue] = self.terms.get(name or "", _NO_TERMS)
        return self._by_spelling[row.queue]


def nodes_of(choices: Choices, selector: str = "") -> NodeSelector | None:
    """Return the nodes of any of these choices that a job's own selector allows, None for all nodes."""
    own = tuple(
        NodeSelectorRequirement(key, _OPERATORS[sign], values)
        if sign in _OPERATORS
        else NodeSelectorRequirement(key, _WITHOUT_VALUES[sign], ())
        for key, sign, values in parse_selector(selector).terms
    )
    if not all(one.labels for one in choices):
        return NodeSelector((NodeSelectorTerm(own),)) if own else None
    terms = (
        NodeSelectorTerm((*(NodeSelectorRequirement(key, "In", (value,)) for key, value in labels), *own))
        for labels in dict.fromkeys(one.labels for one in choices)
    )
    # A term without requirements matches no node.
    return NodeSelector(tuple(terms) or (NodeSelectorTerm(),))


def _choices(row: JobRow, terms: KueueTerms, asked: set[str]) -> Iterator[FlavorChoice]:
    quotas = grouped_by((one for one in terms.quotas if one.resource in asked), lambda one: one.resource)
    # Resources with the same flavors are a resource group, and get the same one.
    groups = grouped_by(quotas, lambda resource: tuple(one.flavor for one in quotas[resource]))
    selector = parse_selector(row.node_selector)

    def is_allowed(flavor: str) -> bool:
        labels = terms.node_labels.get(flavor, {})
        return all(term.holds(labels) for term in selector.terms if term.key in labels)

    usable = ([one for one in names if one in row.flavors] or list(filter(is_allowed, names)) for names in groups)
    for chosen in product(*usable):
        flavors = tuple((name, one) for one, group in zip(chosen, groups.values(), strict=True) for name in group)
        labels = {pair for one in chosen for pair in terms.node_labels.get(one, {}).items()}
        yield FlavorChoice(flavors, tuple(sorted(labels)))

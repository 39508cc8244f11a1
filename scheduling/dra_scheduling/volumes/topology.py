"""Where storage is accessible. Node affinity, allowed topologies and capacity segments all become selector terms."""

from collections.abc import Iterable, Mapping

from dra_scheduling.basics import requirements
from dra_scheduling.basics.mappings import discard_member
from dra_scheduling.model.node_selectors import LabelSelector, NodeSelectorRequirement, NodeSelectorTerm
from dra_scheduling.model.persistent_volumes import PersistentVolume
from dra_scheduling.model.storage import StorageClass
from dra_scheduling.topology.term_faults import selector_faults

Labels = Mapping[str, str]
Access = tuple[NodeSelectorTerm, ...] | None
"""Terms on labels of which one must hold. None is accessible everywhere, no terms nowhere."""

ZONE_LABELS = (requirements.BETA_ZONE, requirements.BETA_REGION, requirements.ZONE_LABEL, requirements.REGION_LABEL)
ZONE_SEPARATOR = "__"
HOST, RACK, ZONE, REGION, MOST_NODES, ANYWHERE = range(6)
LEVELS = {
    "hostname": HOST,
    "node": HOST,
    "nodename": HOST,
    "zone": ZONE,
    "region": REGION,
    "os": MOST_NODES,
    "arch": MOST_NODES,
}
"""By the name after a label's prefix, since CSI drivers have their own. Any other label counts as a rack."""


def is_accessible(access: Access, labels: Labels) -> bool:
    """Return whether an object with these labels meets one of the terms."""
    return access is None or any(requirements.term_matches(term, "", labels) for term in access)


def access_text(access: Access) -> str:
    """Return the terms for a message."""
    return "any node" if access is None else requirements.terms_text(access)


def one_of(key: str, values: Iterable[str]) -> NodeSelectorRequirement:
    """Return the requirement that the label has one of the values."""
    return NodeSelectorRequirement(key, "In", tuple(values))


def volume_access(volume: PersistentVolume) -> Access:
    """Return the volume's node affinity. As in Kubernetes, `matchFields` hold for every node."""
    required = volume.spec.node_affinity.required
    if required is None:
        return None
    terms = required.node_selector_terms
    if any(term.match_fields and not term.match_expressions for term in terms):
        return None
    return tuple(NodeSelectorTerm(term.match_expressions) for term in terms)


def class_access(storage_class: StorageClass) -> Access:
    """Return where the class can provision volumes."""
    if not storage_class.can_provision:
        return ()
    terms = (
        NodeSelectorTerm(tuple(one_of(one.key, one.values) for one in term.match_label_expressions))
        for term in storage_class.allowed_topologies
    )
    return tuple(terms) or None


def selector_access(selector: LabelSelector) -> Access:
    """Return a label selector as terms; one that is not valid selects nothing."""
    if any(selector_faults("", selector)):
        return ()
    equal = (one_of(key, (value,)) for key, value in sorted(selector.match_labels.items()))
    others = (NodeSelectorRequirement(one.key, one.operator, one.values) for one in selector.match_expressions)
    required = (*equal, *others)
    return (NodeSelectorTerm(required),) if required else None


def zone_labels(volume: PersistentVolume) -> tuple[NodeSelectorRequirement, ...]:
    """Return the zone and region labels of a volume as requirements. A label with an empty part is ignored."""
    labels = volume.metadata.labels
    found = (one_of(key, map(str.strip, labels[key].split(ZONE_SEPARATOR))) for key in ZONE_LABELS if key in labels)
    return tuple(one for one in found if all(one.values))


def anchors(access: Access) -> frozenset[tuple[str, str]] | None:
    """Return labels of which every matching node has one, as keys for an inverted index; None if there are none."""
    if access is None:
        return None
    found: set[tuple[str, str]] = set()
    for term in access:
        listed = [one for one in term.match_expressions if one.operator == "In"]
        if not listed:
            return None
        narrowest = min(listed, key=lambda one: (one.key != requirements.HOSTNAME_LABEL, one.key in ZONE_LABELS))
        found.update((narrowest.key, value) for value in narrowest.values)
    return frozenset(found)


def breadth(access: Access) -> tuple[int, int]:
    """Return the widest level of topology that has access, and how many of its domains.

    Nodes are not counted: they may not exist yet, and a cached verdict must not change with other nodes.
    """
    terms = [(ANYWHERE, 1)] if access is None else [_term_breadth(term) for term in access]
    widest = max((level for level, _ in terms), default=HOST)
    return widest, sum(count for level, count in terms if level == widest)


def wide_labels(accesses: Iterable[Access]) -> set[str] | None:
    """Return the labels that these read; None if one is of less than a zone."""
    keys = {one.key for access in accesses for term in access or () for one in term.match_expressions}
    return keys if all(_level(key) >= ZONE for key in keys) else None


def _level(key: str) -> int:
    return LEVELS.get(key.rpartition("/")[2], RACK)


def _term_breadth(term: NodeSelectorTerm) -> tuple[int, int]:
    listed = (one for one in term.match_expressions if one.operator == "In")
    levels = ((_level(one.key), len(one.values)) for one in listed)
    return min(levels, default=(MOST_NODES, 0))


class AccessingNodes:
    """An index of the nodes that can access some storage. A label key is indexed on first use."""

    def __init__(self) -> None:
        self.labels: dict[str, Labels] = {}
        """By node name. Nodes that a statement has closed stay, since their volumes do."""
        self._by_key: dict[str, dict[str, set[str]]] = {}

    def set_node(self, name: str, labels: Labels | None) -> None:
        """Record the labels of a node, or with None its removal."""
        before = self.labels.pop(name, {})
        if labels is not None:
            self.labels[name] = labels
        for key, names in self._by_key.items():
            if key in before:
                discard_member(names, before[key], name)
            if labels is not None and key in labels:
                names.setdefault(labels[key], set()).add(name)

    def candidates(self, access: Access, most: int) -> tuple[str, ...] | None:
        """Return, sorted, nodes that include all with access; None if there may be more than `most`."""
        pairs = anchors(access)
        if pairs is None:
            return None
        groups = [self._by_value(key).get(value, ()) for key, value in pairs]
        return tuple(sorted(set[str]().union(*groups))) if sum(map(len, groups)) <= most else None

    def _by_value(self, key: str) -> dict[str, set[str]]:
        found = self._by_key.get(key)
        if found is None:
            found = self._by_key[key] = {}
            for name, labels in self.labels.items():
                if key in labels:
                    found.setdefault(labels[key], set()).add(name)
        return found

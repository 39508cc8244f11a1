"""The rack of each node: by the levels of a Topology, or else by labels that clouds and drivers usually set."""

import re
from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple

from dra_reports.snapshots.snapshot import Snapshot
from dra_scheduling.model.crds.podgroups import Topology
from dra_scheduling.model.pods import Node

HOST_NAME = "kubernetes.io/hostname"
RACK = re.compile(r"(^|[/.\-_])rack([-_]?(id|name))?$", re.IGNORECASE)
DIGITS = re.compile(r"\d+")
USUAL_LABELS = (
    "nvidia.com/gpu.clique",
    "cloud.google.com/gce-topology-subblock",
    "topology.k8s.aws/network-node-layer-3",
    "topology.kubernetes.io/zone",
)


class NodeRack(NamedTuple):
    """A rack: `name` has the values of all levels down to `label`. Both are empty for a node without any."""

    label: str = ""
    name: str = ""


def node_racks(snapshot: Snapshot) -> Mapping[str, NodeRack]:
    """Return the rack of each node, in the order of racks and names."""
    kept = snapshot.kept(_KeptRacks)
    if kept.racks is None:
        kept.racks = _node_racks(snapshot)
    return kept.racks


class _KeptRacks:
    """A cache of racks. Nodes change all the time, their labels hardly ever."""

    def __init__(self, snapshot: Snapshot) -> None:
        self.racks: dict[str, NodeRack] | None = None
        snapshot.watchers.append(self._note)

    def _note(self, kind: type, _key: object, before: object, now: object) -> None:
        is_same = isinstance(before, Node) and isinstance(now, Node) and before.metadata.labels == now.metadata.labels
        if kind in {Node, Topology} and not is_same:
            self.racks = None


@lru_cache(maxsize=65_536)
def natural_order(name: str) -> tuple[str, str]:
    """Return a key by which `node-2` comes before `node-10`."""
    return DIGITS.sub(lambda digits: digits[0].zfill(20), name), name


def _node_racks(snapshot: Snapshot) -> dict[str, NodeRack]:
    paths = tuple(filter(None, map(_levels, snapshot.of(Topology))))
    racks = {}
    for key, node in snapshot.by_key(Node).items():
        labels = node.metadata.labels
        path = _path(paths, tuple(labels))
        racks[key.name] = NodeRack(path[-1], "/".join([labels[one] for one in path])) if path else NodeRack()
    order = sorted(racks, key=lambda name: (not racks[name].name, natural_order(racks[name].name), natural_order(name)))
    return {name: racks[name] for name in order}


def _levels(topology: Topology) -> tuple[str, ...]:
    """Return the labels down to the level that is called a rack, or else to the last one above the node."""
    levels = [one for one in topology.spec.levels if one.node_label != HOST_NAME]
    racks = (number for number, one in enumerate(levels, 1) if RACK.search(one.alias) or RACK.search(one.node_label))
    return tuple(one.node_label for one in levels[: next(racks, None)])


@lru_cache(maxsize=1024)
def _path(paths: tuple[tuple[str, ...], ...], labels: tuple[str, ...]) -> Sequence[str]:
    usual = ((one,) for one in (*sorted(filter(RACK.search, labels)), *USUAL_LABELS))
    return next(([one for one in path if one in labels] for path in (*paths, *usual) if path[-1] in labels), ())

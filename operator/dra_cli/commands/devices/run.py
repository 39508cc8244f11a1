"""`dra devices`: used and free devices by model and by node, and each device with who has it."""

import argparse
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from dra_cli.commands.listings import Item, Listing, run_listing
from dra_cli.sources.snapshots import CommandSnapshot
from dra_reports.listings.device_census import DRA, DeviceCounts, DeviceEntry, counts_of, present_states
from dra_reports.listings.device_report import device_report
from dra_reports.listings.fault_rows import fault_records, faults_table, faulty_node_blocks, node_faults
from dra_reports.text.blocks import Block, Table
from dra_reports.text.kind_words import bare_name
from dra_reports.text.near_names import unknown_name
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.holds import HoldSet
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice

GROUPS = {"model": ("model", "driver"), "node": ("node", "model", "driver")}
COUNTS = ("total", "used", "free")
FIELDS = ("driver", "pool", "device", "node", "claims", "pods", "source", "model", "state", *COUNTS, "attributes")
HEADERS = ("DRIVER", "POOL", "DEVICE", "NODE", "CLAIMS", "STATE")
SHOWN = 5


class _Sums(NamedTuple):
    """Devices counted by some of their fields."""

    fields: Sequence[str]
    items: Mapping[str, Item]
    counts: Mapping[str, DeviceCounts]

    def table(self, names: Iterable[str]) -> Table:
        columns = (*self.fields, "total", *present_states(self.counts.values()), "source")
        items = ({**self.items[name], **self.counts[name].by_state} for name in names)
        rows = tuple(tuple(str(one[name]) or "-" for name in columns) for one in items)
        return Table(headers=tuple(map(str.upper, columns)), rows=rows, wide=1)

    def table_with(self, entries: Iterable[DeviceEntry]) -> Table:
        touched = {_group_of(one, self.fields) for one in entries}
        return self.table(name for name in self.items if name in touched)


def run_devices(arguments: argparse.Namespace) -> int:
    """List devices with who has them, and their sums by model and node. Raises `UnusableInputError`."""
    optional = (Node, Pod, DeviceTaintRule, DeviceClass, HoldSet, BindRequest, Queue)
    return run_listing(arguments, device_listing, (ResourceClaim, ResourceSlice), optional)


def device_listing(snapshot: CommandSnapshot) -> Listing:
    """Return the devices that the arguments select, or their sums. Raises `UnusableInputError`."""
    by, entries = snapshot.arguments.by, _selected(snapshot)
    if by in GROUPS:
        sums = _sums(entries, GROUPS[by])
        return Listing(sums.items, lambda names: [*_faults(snapshot, entries), sums.table(names)])
    named = {"/".join(filter(None, one[:3])): one for one in entries}
    summaries = [] if by else [_sums(entries, fields) for fields in GROUPS.values()]

    def blocks_of(names: Sequence[str]) -> list[Block]:
        some = [named[name] for name in names]
        rows = tuple(_row(one) for one in some if by or one.source == DRA)
        devices = Table(headers=(*HEADERS, "MODEL", "PODS", "ATTRIBUTES"), rows=rows, wide=3)
        faults = tuple((*one[:3], cause) for one in some if not one.used for cause in one.faults)
        idle = Table(headers=("DRIVER", "POOL", "IDLE DEVICE", "FAULT"), rows=faults, style="yellow")
        noted = tuple((*one[:3], note) for one in some for note in one.notes)
        notes = Table(headers=("DRIVER", "POOL", "DEVICE", "NOTE"), rows=noted)
        # The sums come last, where they stay on the screen.
        totals = (one.table_with(some) for one in reversed(summaries))
        return [devices, notes, idle, *_faults(snapshot, some), *totals]

    return Listing(
        {name: _item(one, node_faults(snapshot.cluster, one.node)) for name, one in named.items()}, blocks_of
    )


def _item(entry: DeviceEntry, of_node: list[str]) -> Item:
    # The faults of a device plugin's GPUs are listed with their pods.
    faults = list(entry.faults if entry.device else ())
    notes = {"notes": list(entry.notes)} if entry.notes else {}
    notes |= {"nodeFaults": of_node} if of_node else {}
    return {**{name: getattr(entry, name) for name in FIELDS}, "faults": faults, **notes}


def _faults(snapshot: CommandSnapshot, entries: Sequence[DeviceEntry]) -> list[Block]:
    """Return the faulty nodes of these devices, and the faulty pods there: a fault may name no published device."""
    pods, nodes = {pod for one in entries for pod in one.pods}, {one.node for one in entries}
    prefix = "" if snapshot.arguments.namespace is None else f"{snapshot.arguments.namespace}/"
    records = (one for one in fault_records(snapshot.cluster) if one["pod"].startswith(prefix))
    table = faults_table([one for one in records if one["pod"] in pods or one["node"] in nodes])
    return [table, *faulty_node_blocks(snapshot.cluster, nodes)]


def _selected(snapshot: CommandSnapshot) -> list[DeviceEntry]:
    arguments, cluster = snapshot.arguments, snapshot.cluster
    nodes = device_report(snapshot).nodes.values()
    entries = sorted((one for node in nodes for one in node.entries), key=lambda one: one[:4])
    if snapshot.shard is not None:
        entries = [one for one in entries if one.node not in snapshot.shard.nodes_elsewhere]
    if arguments.name:
        node, known = bare_name(arguments.name, "Node"), {*cluster.nodes, *(one.node for one in entries)} - {""}
        if node not in known:
            raise unknown_name("Node", node, known)
        entries = [one for one in entries if one.node == node]
    if arguments.selector.terms:
        names = {name for name, one in cluster.nodes.items() if arguments.selector.matches(one.node.metadata.labels)}
        entries = [one for one in entries if one.node in names]
    if arguments.namespace is None:
        return entries
    prefix = f"{arguments.namespace}/"
    return [one for one in entries if any(name.startswith(prefix) for name in (*one.claims, *one.pods))]


def _group_of(entry: DeviceEntry, fields: Sequence[str]) -> str:
    return " ".join(getattr(entry, name) or "-" for name in fields)


def _sums(entries: Iterable[DeviceEntry], fields: Sequence[str]) -> _Sums:
    groups = grouped_by(entries, lambda one: _group_of(one, fields))
    counts = {name: counts_of(members) for name, members in sorted(groups.items())}
    items = {
        name: {**{field: getattr(groups[name][0], field) for field in (*fields, "source")}, **sums._asdict()}
        for name, sums in counts.items()
    }
    return _Sums(fields, items, counts)


def _row(one: DeviceEntry) -> tuple[str, ...]:
    attributes = ",".join(f"{name}={value}" for name, value in one.attributes.items())
    device = one.device or f"({one.used} of {one.total} used)"
    claims, pods = ", ".join(one.claims), in_short(one.pods, SHOWN)
    state = f"{one.state}, faulty" if one.faulty else one.state
    return (one.driver, one.pool, device, one.node or "-", claims or "-", state, one.model, pods, attributes)

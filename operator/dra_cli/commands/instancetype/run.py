"""`dra instancetype from-node`: prints the InstanceType of nodes of a cluster or of files, and changes nothing."""

import argparse
import json
import sys
import textwrap
from collections.abc import Iterator, Sequence
from typing import Any

from dra_cli.commands.command import DONE
from dra_cli.commands.instancetype.derived_type import TypeOptions, derived_type
from dra_cli.manifests.crd_schema import refused_by_schema
from dra_cli.sources.snapshots import CommandSnapshot, snapshots
from dra_cli.terminal.kubectl_yaml import write_yaml
from dra_reports.listings.running_machines import MOST_NAMED, RunningMachine, type_differences
from dra_reports.text.control_characters import escaped
from dra_reports.text.kind_words import bare_name
from dra_reports.text.near_names import unknown_name
from dra_reports.text.problems import InputProblem, UnusableInputError, raise_if_any
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.instancetypes import Expanded, expand
from dra_scheduling.instancetypes.status import decimal_text
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.pods import Node
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.model.storage import CSINode
from dra_scheduling.nodeclaims.node_slices import NodeSlices
from dra_scheduling.wire import write

COMMENT_WIDTH = 118


def run_from_node(arguments: argparse.Namespace) -> int:
    """Print the InstanceType, or nothing if it could be wrong. Raises `UnusableInputError`."""
    snapshot = next(snapshots(arguments, (Node, ResourceSlice), (CSINode,)))
    # A slice that cannot be read may be one of theirs.
    raise_if_any(snapshot.problems)
    slices = NodeSlices(snapshot.arguments.features)
    for value in snapshot.of(ResourceSlice):
        slices.apply(value)
    machines = [RunningMachine(node, slices) for node in _meant(snapshot)]
    raise_if_any(tuple(_unsettled(machines, snapshot.source)) or tuple(_unequal(machines, snapshot.source)))
    names = [one.name for one in machines]
    csi_nodes = [one for one in snapshot.of(CSINode) if one.metadata.name in names]
    options = TypeOptions(arguments.type_name or "", arguments.price, arguments.labels)
    made, notes = derived_type(machines, csi_nodes, options)
    raise_if_any(tuple(_faults(made, snapshot)))
    notes = (f"From {'nodes' if names[1:] else 'node'} {in_short(names, MOST_NAMED)}.", *notes)
    if arguments.output == "json":
        sys.stderr.writelines(f"{note}\n" for note in notes)
        sys.stdout.write(f"{json.dumps(_manifest(made), indent=1)}\n")
    else:
        wrapper = textwrap.TextWrapper(COMMENT_WIDTH, subsequent_indent="  ", break_on_hyphens=False)
        sys.stdout.writelines(f"# {line}\n" for note in notes for line in wrapper.wrap(escaped(note)))
        write_yaml(_manifest(made), sys.stdout, is_compact=True)
    return DONE


def _manifest(made: InstanceType) -> dict[str, Any]:
    # Schemas know lists, not tuples.
    plain: dict[str, Any] = json.loads(json.dumps(write(made)))
    for written, offering in zip(plain["spec"]["offerings"], made.spec.offerings, strict=True):
        written["price"] = decimal_text(offering.price)
    return plain


def _meant(snapshot: CommandSnapshot) -> list[Node]:
    selector, nodes = snapshot.arguments.selector, {one.name: one for one in snapshot.of(Node)}
    names = dict.fromkeys(bare_name(word, "Node") for word in snapshot.arguments.nodes)
    raise_if_any([one for name in names if name not in nodes for one in unknown_name("Node", name, nodes).problems])
    found = [nodes[name] for name in names or nodes if selector.matches(nodes[name].metadata.labels)]
    if not found:
        raise UnusableInputError(InputProblem(snapshot.source, "", "", f"expected a node with {selector.text}"))
    return found


def _unsettled(machines: Sequence[RunningMachine], source: str) -> Iterator[InputProblem]:
    for one in machines:
        for driver, why in one.unsettled.items():
            yield InputProblem(source, f"Node {one.name}", "-", f"the devices of {driver} cannot be told: {why}")
        if not {"cpu", "memory"} <= one.capacity.keys():
            yield InputProblem(source, f"Node {one.name}", "$.status.capacity", "expected cpu and memory")


def _unequal(machines: Sequence[RunningMachine], source: str) -> Iterator[InputProblem]:
    for one in machines[1:]:
        if found := list(type_differences(machines[0], one)):
            message = f"expected a node of the same type as {machines[0].name}: it {in_short(found, MOST_NAMED, '; ')}"
            yield InputProblem(source, f"Node {one.name}", "-", message)


def _faults(made: InstanceType, snapshot: CommandSnapshot) -> Iterator[InputProblem]:
    expanded = expand(made, snapshot.arguments.features)
    found = [] if isinstance(expanded, Expanded) else [(f"$.{one.path}", one.message) for one in expanded]
    for path, message in found or refused_by_schema(_manifest(made)):
        yield InputProblem(snapshot.source, f"InstanceType {made.name}", path, f"would be invalid: {message}")

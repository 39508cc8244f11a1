"""Matches the GPU types of a table, such as `h100`, to the models that nodes and devices name."""

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import accumulate
from typing import NamedTuple

from dra_cli.emulation.admission import HOSTNAME
from dra_cli.simulation.job_replay.gpu_supply import GpuSupply
from dra_scheduling.basics.mappings import grouped, grouped_by
from dra_scheduling.charges.capacity import criteria_of, devices_for
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.consumable_capacity import full_name
from dra_scheduling.devices.product_names import device_model, model_attributes, model_label
from dra_scheduling.extended_resources.resource_names import is_explicit_name
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.model.metadata.fractions import WHOLE_GPU
from dra_scheduling.model.node_selectors import NodeSelector, NodeSelectorRequirement, NodeSelectorTerm
from dra_scheduling.model.slices import Device

_WORD = re.compile(r"[a-z0-9]+")
_MIG_SIZE = re.compile(r"\dg")


class ModelOnNode(NamedTuple):
    """The GPUs of one model on a node that exists or could be launched. `model` is empty if nothing names it."""

    model: str
    gpus: int
    labels: Mapping[str, str]
    key: str
    """The label that selects this node, and only nodes with the model."""
    expression: str = ""
    """CEL for its devices, if they name it."""
    is_mixed: bool = False
    """Whether the node has other models too."""


class TypedGpus(NamedTuple):
    """The GPUs of a job's type. The default is any GPU."""

    places: tuple[ModelOnNode, ...] = ()
    largest: int = 0
    nodes: tuple[NodeSelectorRequirement, ...] = ()
    """A node has to meet one of these."""
    expression: str = ""
    """CEL for the devices, where the node alone does not decide."""

    def among(self, selector: NodeSelector | None) -> NodeSelector | None:
        """Return those of the selected nodes that have such GPUs; None stands for all nodes."""
        if not self.nodes:
            return selector
        terms = [one.match_expressions for one in selector.node_selector_terms] if selector else [()]
        if selector and not any(terms):
            return selector
        return NodeSelector(tuple(NodeSelectorTerm((*term, own)) for term in terms for own in self.nodes))

    def allows(self, labels: Iterable[tuple[str, str]]) -> bool:
        """Whether a node with these labels may have such GPUs."""
        return not self.nodes or any(one.labels.items() >= set(labels) for one in self.places)


def is_model(gpu_type: str, model: str) -> bool:
    """Whether a type names the model by whole words: `a100_80gb` is `NVIDIA-A100-SXM4-80GB`, and `l4` is no `L40S`."""
    wanted, words = _WORD.findall(gpu_type.lower()), _WORD.findall(model.lower())
    if any(_MIG_SIZE.fullmatch(word) and word not in wanted for word in words):
        return False
    # Tables write rtx3090 for RTX 3090.
    joined = {run for start in range(len(words)) for run in accumulate(words[start:])}
    return bool(wanted) and joined.issuperset(wanted)


def models_of(cluster: Cluster, name: str) -> Iterator[ModelOnNode]:
    """Yield the GPUs of a DeviceClass or extended resource, by node and model."""
    supply = GpuSupply(cluster, [name])
    criteria = list(criteria_of(supply.measure.resources[0], cluster.classes))
    for state, pools, gpus in supply.hosts():
        labels = state.node.metadata.labels
        devices = ((view.key[0], one) for view in pools.on_node(state.place) for one in devices_for(criteria, view))
        by_model = grouped_by(devices, lambda one: device_model(one[1].attributes)[0])
        key, is_mixed = HOSTNAME if HOSTNAME in labels else INSTANCE_TYPE_LABEL, len(by_model) > 1
        label = model_label(labels, name if is_explicit_name(name) else WHOLE_GPU)
        if label and not any(by_model):
            yield ModelOnNode(labels[label], gpus, labels, label)
        elif not by_model:
            yield ModelOnNode("", gpus, labels, key)
        else:
            for model, some in by_model.items():
                count = min(len(some), gpus) if is_mixed else gpus
                yield ModelOnNode(model, count, labels, key, _expression(*some[0]), is_mixed)


def typed_gpus(types: Sequence[str], there: Sequence[ModelOnNode]) -> TypedGpus:
    """Return the GPUs of any of these types. They have no `places` if no model matches."""
    models = {model for model in {one.model for one in there} if any(is_model(one, model) for one in types)}
    places = tuple(one for one in there if one.model in models)
    if len(places) in {0, len(there)}:
        return TypedGpus(places)
    values = grouped(sorted({(one.key, one.labels.get(one.key, "")) for one in places}))
    expressions = {one.expression for one in places if one.expression} if any(one.is_mixed for one in places) else ()
    return TypedGpus(
        places,
        max(one.gpus for one in places),
        tuple(NodeSelectorRequirement(key, "In", tuple(some)) for key, some in values.items()),
        " || ".join(sorted(expressions)),
    )


def _expression(driver: str, device: Device) -> str:
    tests = []
    for name in filter(None, model_attributes(tuple(device.attributes))):
        if (text := device.attributes[name].string) is not None:
            domain, _, bare = full_name(name, driver).partition("/")
            of_domain = f'device.attributes["{domain}"]'
            tests.append(f'"{bare}" in {of_domain} && {of_domain}.{bare} == {json.dumps(text)}')
    return " && ".join(tests)

"""Which nodes and devices are of a model, and which models a pod's node selector and affinity leave open.

A planned node that may still become either of two models counts for both. A device whose ResourceSlice is missing keeps
its model. After a restart it counts for every model with `selectors` until the slice is back, and nothing is reclaimed
for that.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from dra_scheduling.basics.requirements import Requirement
from dra_scheduling.model.node_selectors import NodeSelectorRequirement, NodeSelectorTerm
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import DeviceSelector
from dra_scheduling.queues.amounts import DeviceResource
from kube_cel import CompileError, DeviceView, EvaluationError, compile_selector


class ModelScope(NamedTuple):
    """The models whose `nodeSelector` a pod's node meets for `certain`, and all of which that is `possible`."""

    certain: frozenset[str] = frozenset()
    possible: frozenset[str] = frozenset()


NO_MODELS = ModelScope()


def has_labels(model: DeviceResource, labels: Mapping[str, str]) -> bool:
    """Whether a node with these labels meets the model's `nodeSelector`."""
    return all(labels.get(key) == value for key, value in model.node_selector)


def term_for(model: DeviceResource) -> NodeSelectorTerm:
    """Return the model's `nodeSelector` as a term."""
    wanted = (NodeSelectorRequirement(key=key, operator="In", values=(value,)) for key, value in model.node_selector)
    return NodeSelectorTerm(match_expressions=tuple(wanted))


def expressions_of(selectors: Iterable[DeviceSelector]) -> tuple[str, ...]:
    """Return the selectors as text."""
    return tuple(one.cel.expression for one in selectors if one.cel)


def selects(expressions: Iterable[str], device: DeviceView) -> bool:
    """Whether all expressions hold for the device. One that fails, as on a missing attribute, does not."""
    try:
        return all(compile_selector(one).evaluate(device) for one in expressions)
    except CompileError, EvaluationError:
        return False


def scope_of(pod: Pod, models: Iterable[DeviceResource]) -> ModelScope:
    """Return the models of a pending pod. It holds for any node, also one that does not exist yet."""
    required = pod.spec.affinity.node_affinity.required_during_scheduling_ignored_during_execution
    selected = [Requirement(key=key, values=frozenset((value,))) for key, value in pod.spec.node_selector.items()]
    terms = (required.node_selector_terms if required else ()) or (NodeSelectorTerm(),)
    ways = [[*selected, *map(Requirement.of, term.match_expressions)] for term in terms]
    possible = [one for one in models if any(all(_allowed(one, way)) for way in ways)]
    certain = (one for one in possible if all(all(_demanded(one, way)) for way in ways))
    return ModelScope(frozenset(one.name for one in certain), frozenset(one.name for one in possible))


def _allowed(model: DeviceResource, way: list[Requirement]) -> Iterator[bool]:
    return (one.has(value) for key, value in model.node_selector for one in way if one.key == key)


def _demanded(model: DeviceResource, way: list[Requirement]) -> Iterator[bool]:
    return (Requirement(key=key, values=frozenset((value,))) in way for key, value in model.node_selector)

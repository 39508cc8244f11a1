"""Expressions over JSON objects, as admission policies have them. No type is known, and no cost is counted."""

from collections.abc import Callable, Iterable, Mapping

from kube_cel.codegen import Mode, assemble
from kube_cel.errors import CompileError
from kube_cel.parser import parse
from kube_cel.tree import SourceError
from kube_cel.typecheck import check
from kube_cel.types import ANY
from kube_cel.values import Value


def compile_over(expression: str, names: Iterable[str]) -> Callable[[Mapping[str, Value]], Value]:
    """Return a function of the variables with these names, which raises `EvaluationError`. Raises `CompileError`."""
    # Generated code takes one argument, so the variables are its fields.
    for name in names:
        expression = f"cel.bind({name}, device.{name}, {expression}\n)"
    try:
        root = parse(expression)
        return assemble(root, check(root, ANY), Mode.CAREFUL, _unchanged)
    except SourceError as problem:
        raise CompileError(problem.problem, expression, problem.position) from None


def _unchanged(value: Value) -> Value:
    return value


def value_of(json: object) -> Value:
    """Return decoded JSON as an expression takes it. A field that is null is left out, as the API server does."""
    if isinstance(json, dict):
        return {key: value_of(inner) for key, inner in json.items() if inner is not None}
    return tuple(map(value_of, json)) if isinstance(json, list | tuple) else json

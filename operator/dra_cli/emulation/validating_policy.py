"""Plays a ValidatingAdmissionPolicy for a new object, from the policy's own expressions."""

import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import cache

from dra_kube.api import Json
from dra_scheduling.model.node_selectors import LabelSelector
from dra_scheduling.topology.pod_selectors import holds, requirements_of
from dra_scheduling.wire import read_as
from kube_cel import CompileError, EvaluationError
from kube_cel.json_expressions import compile_over, value_of
from kube_cel.values import Value

_NAMES = ("object", "oldObject", "namespaceObject", "request", "variables")
_RIGHT = re.compile(r"authorizer\..*?\.allowed\(\)")


class ValidatingPolicy:
    """A policy without parameters, as it treats a user without special rights."""

    def __init__(self, policy: Json) -> None:
        self._spec = spec = policy["spec"]
        self._namespaces, self._objects = (
            requirements_of(read_as(LabelSelector, spec["matchConstraints"].get(key, {})))
            for key in ("namespaceSelector", "objectSelector")
        )

    def matches(self, group: str, plural: str, namespace: Json) -> bool:
        """Whether the policy sees new objects of this resource in this namespace."""
        wanted = {"apiGroups": group, "resources": plural, "operations": "CREATE"}
        return holds(self._namespaces, namespace["metadata"].get("labels", {})) and any(
            all({name, "*"}.intersection(rule[key]) for key, name in wanted.items())
            for rule in self._spec["matchConstraints"]["resourceRules"]
        )

    def refusals(self, group: str, plural: str, value: Json, namespace: Json) -> list[str]:
        """Return the messages of the validations that a new object fails. One that cannot be evaluated is left out."""
        if not (self.matches(group, plural, namespace) and holds(self._objects, value["metadata"].get("labels", {}))):
            return []
        request = {
            "operation": "CREATE",
            "resource": {"group": group, "resource": plural},
            "userInfo": {"username": ""},
        }
        variables: dict[str, Value] = {}
        given = value_of({"object": value, "namespaceObject": namespace, "request": request})
        given |= {"oldObject": None, "variables": variables}
        if not all(_value(one["expression"], given) is True for one in self._spec.get("matchConditions", ())):
            return []
        for variable in self._spec.get("variables", ()):
            # The server evaluates only those that are read, so one that fails does so just where it is used.
            if (found := _value(variable["expression"], given)) is not None:
                variables[variable["name"]] = found
        failed = (one for one in self._spec["validations"] if _value(one["expression"], given) is False)
        return [_value(one.get("messageExpression", "''"), given) or one.get("message", "") for one in failed]


def _value(expression: str, given: Mapping[str, Value]) -> Value:
    """Return None if it fails. An edited policy may also use functions that only the server has."""
    with suppress(CompileError, EvaluationError):
        return _compiled(expression)(given)
    return None


@cache
def _compiled(expression: str) -> Callable[[Mapping[str, Value]], Value]:
    return compile_over(_RIGHT.sub("false", expression), _NAMES)

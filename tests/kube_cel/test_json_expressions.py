"""Expressions over JSON objects."""

import pytest

from kube_cel import CompileError, EvaluationError
from kube_cel.json_expressions import compile_over, value_of

GIVEN = value_of({"object": {"spec": {"ports": [{"name": "web"}], "node": None}}}) | {"old": None}


@pytest.mark.parametrize(
    "expression",
    [
        "object.spec.ports.exists(port, port.name == 'web') && old == null",
        "object.spec.?node.orValue('none') == 'none'",
        "object.missing || true // a comment ends with its line",
    ],
)
def test_lists_absent_fields_and_errors_are_as_in_a_policy(expression):
    assert compile_over(expression, GIVEN)(GIVEN) is True


def test_a_missing_field_fails_when_it_is_read_and_an_unknown_variable_at_once():
    with pytest.raises(EvaluationError):
        compile_over("object.status", GIVEN)(GIVEN)
    with pytest.raises(CompileError):
        compile_over("params.limit", GIVEN)

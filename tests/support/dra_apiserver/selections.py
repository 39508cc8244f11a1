"""Which objects a list or a watch asks for: a namespace, a label selector and a field selector."""

import re
from collections.abc import Callable, Mapping
from typing import Any

from dra_apiserver.served_kinds import ServedKind
from dra_apiserver.statuses import bad_request
from dra_kube.api import Json

Test = Callable[[Json], bool]
_FIELDS = {
    "pods": {"spec.nodeName", "spec.schedulerName", "spec.restartPolicy", "status.phase", "status.nominatedNodeName"},
    "resourceslices": {"spec.nodeName", "spec.driver", "spec.pool.name"},
    "events": {"reason", "type", "source", "involvedObject.kind", "involvedObject.name", "involvedObject.uid"},
    "namespaces": {"status.phase"},
}
_COMMAS = re.compile(r",(?![^(]*\))")
_FIELD = re.compile(r"([\w.]+)(!=|==|=)(.*)")
_LABEL = re.compile(r"\s*(!?)\s*([\w./-]+)\s*(?:(!=|==|=)\s*([\w.-]*)|\s(in|notin)\s*\(([\w., -]*)\))?\s*")


def selection(kind: ServedKind, namespace: str, query: Mapping[str, str]) -> Test | None:
    """Return the test for what is asked for; None for everything. Raises a 400."""
    fields = [*query.get("fieldSelector", "").split(","), namespace and f"metadata.namespace={namespace}"]
    tests = [_field_test(kind, term) for term in fields if term]
    tests += [_label_test(term) for term in _COMMAS.split(query.get("labelSelector", "")) if term]
    return (lambda value: all(test(value) for test in tests)) if tests else None


def selects(selector: Json | None, value: Json) -> bool:
    """Whether a LabelSelector selects the object. None selects nothing, an empty one everything."""
    if selector is None:
        return False
    labels = value["metadata"].get("labels") or {}
    return all(labels.get(key) == wanted for key, wanted in (selector.get("matchLabels") or {}).items()) and all(
        (labels.get(one["key"]) in one["values"] if one.get("values") else one["key"] in labels)
        == (one["operator"] in {"In", "Exists"})
        for one in selector.get("matchExpressions") or ()
    )


def _field_test(kind: ServedKind, term: str) -> Test:
    found = _FIELD.fullmatch(term)
    if not found or found[1] not in {"metadata.name", "metadata.namespace", *_FIELDS.get(kind.name, ())}:
        raise bad_request(f"field label not supported: {term}")
    steps = ["source", "component"] if found[1] == "source" else found[1].split(".")
    is_equal, wanted = found[2] != "!=", found[3]

    def test(value: Any) -> bool:
        for step in steps:
            value = value and value.get(step)
        return ((value or "") == wanted) is is_equal

    return test


def _label_test(term: str) -> Test:
    found = _LABEL.fullmatch(term)
    if not found:
        raise bad_request(f"unable to parse requirement: {term}")
    negation, key, sign, value, word, values = found.groups()
    if sign or word:
        listed = [value] if sign else [one.strip() for one in values.split(",")]
        requirement = {"key": key, "operator": "NotIn" if sign == "!=" or word == "notin" else "In", "values": listed}
    else:
        requirement = {"key": key, "operator": "DoesNotExist" if negation else "Exists"}
    selector = {"matchExpressions": [requirement]}
    return lambda one: selects(selector, one)

"""The field reference has every CRD and field. tests/operator/test_pages.py checks that its pages are current."""

import pytest

from dra_operating.crd_pages import PAGES, definitions, rows


def test_every_crd_is_on_one_page() -> None:
    assert sorted(kind for _, kinds in PAGES.values() for kind in kinds) == sorted(definitions())


def test_fields_within_lists_and_maps_are_listed_once() -> None:
    mode = {"description": "<a> | b.", "type": "string", "enum": ["On", "Off"], "default": "On"}
    entry = {"type": "object", "required": ["mode"], "properties": {"mode": mode}}
    lists = {"description": "By key.", "additionalProperties": {"items": entry}}
    fields = {"kind": {"type": "string"}, "lists": lists, "last": {"description": "The last.", **entry}}

    assert list(rows({"properties": fields})) == [
        "| `lists` | map of list of object | By key. |",
        r"| `lists.*[].mode` | string, required | &lt;a> \| b. Values: `On`, `Off`. Default: `On`. |",
        "| `last` | object | The last. It has the fields of `lists`. |",
    ]


def test_a_field_without_a_description_is_refused() -> None:
    spec = {"description": "The spec.", "properties": {"size": {"type": "integer"}}}

    with pytest.raises(ValueError, match=r"spec\.size has no description"):
        list(rows({"properties": {"spec": spec}}))

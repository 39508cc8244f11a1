"""The cases of the catalogue: see README.md beside this file."""

import pytest

from dra_builders.shorthand import Json
from dra_cases.behaviours import ROOT, names_in
from dra_cases.catalogue import Entry, entries, entry_of, listed
from dra_cases.catalogue_runner import differences

pytestmark = pytest.mark.slow

LINES = 319
ONE_PORT_TAKEN = {"nodes": {"a": {}, "b": {}}, "pods": {"web": {"runs": "a", "ports": [80]}}, "pod": {"ports": [80]}}


@pytest.mark.parametrize("entry", [one for one in entries() if one.steps], ids=lambda one: one.title)
def test_a_plugin_answers_as_the_case_says(entry: Entry) -> None:
    found = list(differences(entry))

    assert not found, "\n".join(found)


def test_every_line_is_shown_decided_otherwise_or_not_offered() -> None:
    assert {line for entry in entries() for line in entry.lines} == set(range(1, LINES + 1))


@pytest.mark.parametrize("place", sorted({place for one in entries() for place in listed(one.shown_by)}))
def test_a_test_that_an_entry_names_exists(place: str) -> None:
    file, _, name = place.partition("::")

    assert name in names_in(f"../{file}") if name else (ROOT / file).is_file()


@pytest.mark.parametrize(
    "wrong",
    [
        {"fits": ["a", "b"]},
        {"refuses": "80"},
        {"refuses": {"a": "443"}},
        {"rejects": "80"},
        {"skips": True},
        {"scores": {"b": 1}},
        {"totals": {"b": 1}},
        {"chooses": "a"},
        {"then": [{"pods": {"web": None}, "wakes": False}]},
    ],
    ids=str,
)
def test_a_wrong_expectation_is_found(wrong: Json) -> None:
    assert list(differences(entry_of(wrong, "NodePorts", ONE_PORT_TAKEN)))

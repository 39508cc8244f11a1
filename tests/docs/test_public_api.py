"""The page of the public API lists exactly what the modules offer, and that leads to no type without a public name."""

import ast
import inspect
import re
import runpy
from collections import defaultdict
from enum import Enum
from importlib import import_module
from pathlib import Path
from typing import TypeAliasType, get_args, get_origin, get_type_hints

import pytest

import dra_scheduling
from dra_docs import blocks, prose
from dra_scheduling import Decisions, Event, Step

PAGE = "docs/reference/public-api.md"
MODULES = ("dra_scheduling", "dra_operator.providers", "dra_operator.provider_program", "kube_cel")
# Only the operator has searches in the background, and their results.
INTERNAL_FIELDS = {("SearchEnded", "finding")}


def listed(module):
    """The members of each name in the module's section. A row without a name goes on with the one above."""
    (section,) = re.findall(rf"^### `{module}`\n(.*?)^###? ", prose(PAGE), re.MULTILINE | re.DOTALL)
    members, names = defaultdict(list), []
    for first, second in re.findall(r"^\|([^|]*)\|([^|]*)\|", section, re.MULTILINE):
        names = re.findall(r"`(\w+)`", first) if first.strip() else names
        for name in names:
            members[name] += re.findall(r"`(\w+)`", second)
    return members


def public_values():
    return [
        (getattr(import_module(module), name), members)
        for module in MODULES
        for name, members in listed(module).items()
    ]


def classes_in(hint):
    """The product's own classes that a type is made of."""
    if isinstance(hint, TypeAliasType):
        return classes_in(hint.__value__)
    parts = hint if isinstance(hint, list) else get_origin(hint) and (get_origin(hint), *get_args(hint))
    if parts:
        return set().union(*map(classes_in, parts))
    return {hint} if isinstance(hint, type) and hint.__module__.startswith(("dra_", "kube_cel")) else set()


def hints_of(value, member):
    """The types of an argument, attribute or method. Raises an error if the value has no such member."""
    if inspect.isfunction(value):
        return [get_type_hints(value)[member], get_type_hints(value)["return"]]
    if member in (fields := get_type_hints(value)):
        return [fields[member]]
    if not hasattr(value, member):
        # An attribute that the constructor sets has the name of its argument.
        return [get_type_hints(value.__init__)[member]]
    found = getattr(value, member)
    found = found.fget if isinstance(found, property) else found
    return list(get_type_hints(found).values()) if inspect.isroutine(found) else []


@pytest.mark.parametrize("module", MODULES)
def test_the_page_lists_what_a_module_offers(module):
    assert sorted(listed(module)) == sorted(import_module(module).__all__)


def test_public_members_exist_and_have_public_types():
    values = public_values()
    named = classes_in([value for value, _ in values if isinstance(value, type)])
    used = {
        (f"{value.__name__}.{member}", kind)
        for value, members in values
        for member in members
        for kind in classes_in(hints_of(value, member))
    }
    unions = {(str(value), kind) for value, members in values if not members for kind in classes_in(value)}

    # Kubernetes objects and their parts are described by their manifests.
    unnamed = {(place, kind) for place, kind in used | unions if kind not in named}
    assert {(place, kind) for place, kind in unnamed if not kind.__module__.startswith("dra_scheduling.model")} == set()


def test_all_fields_of_events_decisions_and_steps_are_public():
    members = listed("dra_scheduling")
    kinds = (Decisions, *get_args(Event), *get_args(Step))
    fields = {(kind.__name__, field) for kind in kinds for field in kind.__struct_fields__}

    assert {(name, field) for name, field in fields if field not in members[name]} == INTERNAL_FIELDS


def test_an_enum_is_listed_with_all_its_values_or_none():
    enums = [(value, members) for value, members in public_values() if isinstance(value, type(Enum)) and members]

    assert [members for _, members in enums] == [list(value.__members__) for value, _ in enums]


def test_a_type_checker_sees_the_names_that_are_loaded_on_first_use():
    tree = ast.parse(Path(dra_scheduling.__file__).read_text())
    (block,) = (node for node in tree.body if isinstance(node, ast.If) and ast.unparse(node.test) == "TYPE_CHECKING")
    seen = {alias.name: getattr(import_module(line.module), alias.name) for line in block.body for alias in line.names}

    assert seen == {name: getattr(dra_scheduling, name) for name in dra_scheduling.__all__}
    assert not hasattr(dra_scheduling, "Cluster")


def test_the_example_prints_what_the_page_shows(tmp_path, capsys):
    (program,), (output,) = blocks(PAGE, "python"), blocks(PAGE, "text")
    (tmp_path / "example.py").write_text(program)

    runpy.run_path(str(tmp_path / "example.py"))

    assert capsys.readouterr().out == output

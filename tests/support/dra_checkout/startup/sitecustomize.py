"""Lets this tree's tools import the product of an earlier commit by today's names, by reading moved.txt backwards.

Python runs this file at its start, and so in child processes too, if `other_commits.environment` has put it on the
path. Only `from ... import ...` outside the product is translated.
"""

import builtins
import os
import sys
from collections.abc import Iterator
from functools import cache
from importlib import import_module
from pathlib import Path

HERE = Path(__file__).parents[4]
TREE = Path(os.environ.get("DRA_TREE", HERE))
CODE = ("scheduling", "binder", "operator")
USUAL_IMPORT = builtins.__import__
PACKAGES = {path.parent.name for root in (HERE, TREE) for top in CODE for path in root.glob(f"{top}/*/__init__.py")}

Place = tuple[str, str]
"""A module and a name in it. Without a name, the module itself."""


@cache
def earlier_places() -> dict[Place, list[Place]]:
    """Return for today's modules and names where they were."""
    table: dict[Place, list[Place]] = {}
    rows = (HERE / "scheduling/dra_deprecated/moved.txt").read_text().splitlines()
    for old, new, *names in (row.split() for row in rows if not row.startswith("#")):
        for name, _, today in (one.partition("=") for one in names or [""]):
            table.setdefault((new, today or name), []).append((old, name))
    return table


@cache
def is_in_tree(module: str) -> bool:
    paths = (TREE.joinpath(top, *module.split(".")) for top in CODE)
    return any(path.with_suffix(".py").is_file() or (path / "__init__.py").is_file() for path in paths)


def modules_for(module: str) -> list[str]:
    """Return the modules of the tree that today's module is, or is merged from."""
    return list(filter(is_in_tree, [module, *(old for old, _ in earlier_places().get((module, ""), ()))]))


def candidates(module: str, name: str) -> Iterator[Place]:
    for its_module, its_name in [(module, name), *earlier_places().get((module, name), ())]:
        yield from ((one, its_name) for one in modules_for(its_module))


@cache
def place_of(module: str, name: str) -> Place | None:
    """Return where the tree has it. Of a protocol and a class that have become one, that is the class."""
    found = (one for one in candidates(module, name) if one[1] in vars(import_module(one[0])))
    return min(found, key=lambda one: getattr(value_at(one), "_is_protocol", False) is True, default=None)


def value_at(place: Place) -> object:
    return vars(sys.modules[place[0]])[place[1]]


def is_module(module: str) -> bool:
    return bool(modules_for(module)) or any(new == module for new, _ in earlier_places())


class TodaysModule:
    """A module as it is today, whose names are read and set where the tree has them."""

    def __init__(self, name: str) -> None:
        vars(self)["__name__"] = name

    @property
    def __all__(self) -> list[str]:
        kept = (name for module in modules_for(self.__name__) for name in vars(import_module(module)))
        gained = (name for module, name in earlier_places() if module == self.__name__ and place_of(module, name))
        return [name for name in (*kept, *gained) if not name.startswith("_")]

    def __getattr__(self, name: str) -> object:
        place = place_of(self.__name__, name)
        value = place and value_at(place)
        if (place is None or isinstance(value, type(sys))) and is_module(below := f"{self.__name__}.{name}"):
            return TodaysModule(below)
        if place is not None:
            return value
        if is_in_tree(self.__name__):
            return getattr(import_module(self.__name__), name)
        raise AttributeError(f"{TREE} has nothing for {self.__name__}.{name}")

    def __setattr__(self, name: str, value: object) -> None:
        getattr(self, name)
        module, its_name = place_of(self.__name__, name)
        setattr(sys.modules[module], its_name, value)


def translating_import(name, globals=None, locals=None, fromlist=(), level=0):  # noqa: A002  callers use these keywords
    is_ours = fromlist and not level and name.partition(".")[0] in PACKAGES
    if is_ours and not (globals or {}).get("__file__", "").startswith(tuple(f"{TREE / top}{os.sep}" for top in CODE)):
        return TodaysModule(name)
    return USUAL_IMPORT(name, globals, locals, fromlist, level)


if TREE != HERE:
    # The environment has this tree installed, whose packages would stand in for those that the other one lacks.
    sys.path[:] = [one for one in sys.path if Path(one) not in {HERE / top for top in CODE}]
    builtins.__import__ = translating_import

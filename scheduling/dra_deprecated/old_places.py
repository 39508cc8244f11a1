"""Modules and names that have moved, served from two tables that are read when one is first missed."""

import os
import sys
import warnings
from ast import literal_eval
from functools import cache, partial
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder
from types import ModuleType


def _rows(file: str) -> list[str]:
    # Not pathlib, which the library does not load otherwise.
    with open(os.path.join(os.path.dirname(__file__), file), encoding="utf-8") as lines:  # noqa: PTH118, PTH120, PTH123
        return [line for line in lines if not line.startswith("#")]


@cache
def _moved_rows() -> list[list[str]]:
    return [row.split() for row in _rows("moved.txt")]


@cache
def moved() -> dict[str, dict[str, tuple[str, str]]]:
    """Return for each module the names that have left it, each with today's module and name."""
    table: dict[str, dict[str, tuple[str, str]]] = {}
    for old, new, *names in _moved_rows():
        for name, _, today in (name.partition("=") for name in names):
            table.setdefault(old, {})[name] = (new, today or name)
    return table


@cache
def aliases() -> dict[str, str]:
    """Return today's name of each module that has moved as a whole."""
    return {old: new for old, new, *names in _moved_rows() if not names}


@cache
def dropped() -> dict[str, dict[str, object]]:
    """Return for each old module the constants that have no successor, with their last values."""
    table: dict[str, dict[str, object]] = {}
    for module, name, text in (row.split(maxsplit=2) for row in _rows("dropped.txt")):
        value = literal_eval(text)
        table.setdefault(module, {})[name] = frozenset(value) if isinstance(value, set) else value
    return table


@cache
def _old_modules() -> dict[str, bool]:
    """Return the modules of both tables and the packages above them, each with whether it is such a package."""
    known = aliases().keys() | moved().keys() | dropped().keys()
    packages = {old.rsplit(".", up)[0] for old in known for up in range(1, old.count(".") + 1)}
    return {name: name in packages for name in known | packages}


def _is_submodule(module: str, name: str) -> bool:
    """Whether `from module import name` is about to load a file, for which Python first asks the package."""
    return PathFinder.find_spec(f"{module}.{name}", getattr(sys.modules.get(module), "__path__", ())) is not None


def _moved_value(module: str, exported: list[str] | None, name: str) -> object:
    if name == "__all__":
        today = exported or [one for one in vars(sys.modules[module]) if not one.startswith("_")]
        return sorted({*today, *moved().get(module, ()), *dropped().get(module, ())})
    place = None if name.startswith("_") or _is_submodule(module, name) else moved().get(module, {}).get(name)
    if place is None and name.isupper() and name in dropped().get(module, ()):
        warnings.warn(f"{module}.{name} is deprecated: nothing reads it", DeprecationWarning, stacklevel=2)
        return dropped()[module][name]
    if place is None:
        raise AttributeError(f"module {module!r} has no attribute {name!r}")
    warnings.warn(f"{module}.{name} is deprecated: use {'.'.join(place)}", DeprecationWarning, stacklevel=2)
    return getattr(import_module(place[0]), place[1])


def keep_old_names(module: str) -> None:
    """Let a module answer for the names that have left it. `import *` brings them too."""
    names = vars(sys.modules[module])
    if "__getattr__" not in names:
        names["__getattr__"] = partial(_moved_value, module, names.pop("__all__", None))


class _OldModules:
    """Finds and loads the modules that no file holds any more."""

    def __init__(self, package: str) -> None:
        self._prefix = f"{package}."

    def find_spec(self, name: str, *_: object) -> ModuleSpec | None:
        if not name.startswith(self._prefix) or name not in _old_modules():
            return None
        return ModuleSpec(name, self, is_package=_old_modules()[name])  # type: ignore[arg-type]

    def create_module(self, _: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        name = module.__name__
        if new := aliases().get(name):
            warnings.warn(f"{name} is deprecated: use {new}", DeprecationWarning, stacklevel=2)
            # The same object, so that a program which sets one of its constants still has an effect.
            sys.modules[name] = import_module(new)
        keep_old_names(new or name)


def keep_old_modules(package: str) -> None:
    """Let the former modules of a package be imported. Python asks this finder last, so only for what it missed."""
    sys.meta_path.append(_OldModules(package))

"""Finds the reasons and condition types that the product can write, by reading its source.

An argument counts with every name that it can stand for: a literal, a constant, a member or value of a table, either
side of a choice, or what the function has assigned to a variable. What is only passed on, such as `notice.reason`,
counts where it is made.
"""

import ast
import re
from collections.abc import Collection, Iterator, Mapping
from enum import Enum
from functools import cache
from importlib import import_module
from types import ModuleType

from dra_checkout import ROOT, project_files

PACKAGES = ("scheduling/dra_scheduling", "scheduling/dra_reports", "binder/dra_binder", "operator/dra_operator")
_NAME = re.compile(r"(dra-scheduler\.dev/)?[A-Z][A-Za-z]*[a-z][A-Za-z]*")


@cache
def modules() -> Mapping[str, ast.Module]:
    """Return the product's modules by their paths below the top folder, such as `dra_binder/plan.py`."""
    every = ((package, path) for package in PACKAGES for path in project_files(ROOT / package, "*.py"))
    # What only `dra` shows is written nowhere.
    paths = (
        one for one in every if {"explain", "listings", "snapshots", "text"}.isdisjoint(one[1].relative_to(ROOT).parts)
    )
    return {path.relative_to((ROOT / top).parent).as_posix(): ast.parse(path.read_text()) for top, path in paths}


@cache
def _nodes() -> list[tuple[str, ast.stmt, ast.AST]]:
    """Return every call, assignment and definition, with its module and the function or statement that it is in."""
    kinds = (ast.Call, ast.Assign, ast.Dict, ast.FunctionDef, ast.AsyncFunctionDef)
    scopes = ((path, one) for path, tree in modules().items() for top in tree.body for one in _members(top))
    return [(path, scope, one) for path, scope in scopes for one in ast.walk(scope) if isinstance(one, kinds)]


def _members(statement: ast.stmt) -> list[ast.stmt]:
    return statement.body if isinstance(statement, ast.ClassDef) else [statement]


def event_reasons() -> set[str]:
    """Return the reasons that are given where an Event is made."""
    return _passed("reason", {"normal", "warning", "evicted", "Notice", "EvictionNotice"})


def condition_types() -> set[str]:
    """Return the types that are given where a condition is made."""
    written = (
        name for path, scope, node in _nodes() if _is_condition(node) for name in _stored("type", path, scope, node)
    )
    return {*_passed("type", {"Condition"}), *written}


def all_reasons() -> set[str]:
    """Return whatever is passed, assigned or stored under the name `reason`, or listed in a table of reasons."""
    return {*_passed("reason"), *(name for one in _nodes() for name in _stored("reason", *one))}


@cache
def texts() -> tuple[str, ...]:
    """Return the product's string literals and the fixed parts of its f-strings, without docstrings."""
    nodes = [node for tree in modules().values() for node in ast.walk(tree)]
    said = {id(node.value) for node in nodes if isinstance(node, ast.Expr)}
    constants = (node for node in nodes if isinstance(node, ast.Constant) and id(node) not in said)
    return tuple(node.value for node in constants if isinstance(node.value, str))


def _is_condition(node: ast.AST) -> bool:
    return isinstance(node, ast.Dict) and {"type", "status", "reason"} <= {
        getattr(one, "value", 0) for one in node.keys
    }


def _stored(word: str, path: str, scope: ast.stmt, node: ast.AST) -> Iterator[str]:
    values: list[ast.expr] = []
    if isinstance(node, ast.Dict):
        values = [one for key, one in zip(node.keys, node.values, strict=True) if getattr(key, "value", "") == word]
    elif isinstance(node, ast.Assign):
        names = (one for target in node.targets for one in ast.walk(target) if isinstance(one, ast.Name))
        values = [one for one in names if re.fullmatch(rf"{word}|\w*{word.upper()}S?", one.id)]
    return (name for one in values for name in _resolved(one, path, scope))


def _passed(parameter: str, callees: Collection[str] = ()) -> set[str]:
    positions, found = _positions(parameter), set()
    for path, scope, call in _nodes():
        if not isinstance(call, ast.Call):
            continue
        called = getattr(call.func, "id", None) or getattr(call.func, "attr", "")
        if callees and called not in callees:
            continue
        known = positions.get(called, {})
        places = {known[path]} if path in known else set(known.values())
        given = [one.value for one in call.keywords if one.arg == parameter]
        given += (one for place, one in enumerate(call.args) if place in places)
        found.update(name for one in given for name in _resolved(one, path, scope))
    return found


def _positions(parameter: str) -> dict[str, dict[str, int]]:
    """Return the position of the parameter, by the name of the function or class, and by the module that defines it."""
    functions = ((path, one) for path, _, one in _nodes() if isinstance(one, ast.FunctionDef | ast.AsyncFunctionDef))
    classes = ((path, one) for path, tree in modules().items() for one in tree.body if isinstance(one, ast.ClassDef))
    lists = [(path, one.name, [arg.arg for arg in one.args.args if arg.arg != "self"]) for path, one in functions]
    lists += (
        (path, one.name, [x.target.id for x in one.body if isinstance(x, ast.AnnAssign)]) for path, one in classes
    )
    found: dict[str, dict[str, int]] = {}
    for path, name, parameters in lists:
        if parameter in parameters:
            found.setdefault(name, {})[path] = parameters.index(parameter)
    return found


def _resolved(node: ast.expr, path: str, scope: ast.stmt) -> Iterator[str]:
    module = import_module(path.removesuffix(".py").removesuffix("/__init__").replace("/", "."))
    return filter(_NAME.fullmatch, _names(node, scope, module))


def _names(node: ast.expr, scope: ast.stmt, module: ModuleType, seen: frozenset[str] = frozenset()) -> Iterator[str]:
    match node:
        case ast.Constant(value):
            yield from _texts(value)
        case ast.IfExp(_, one, other):
            yield from (name for each in (one, other) for name in _names(each, scope, module, seen))
        case ast.BoolOp(_, values) | ast.Tuple(values):
            yield from (name for each in values for name in _names(each, scope, module, seen))
        case ast.Subscript(table) | ast.Starred(table) | ast.Attribute(table, "value"):
            yield from _names(table, scope, module, seen)
        case ast.Attribute(ast.Name(owner), member):
            yield from _texts(getattr(getattr(module, owner, None), member, None))
        case ast.Name(name) if name not in seen:
            yield from _texts(getattr(module, name, None))
            yield from (each for one in _assigned(name, scope) for each in _names(one, scope, module, seen | {name}))


def _assigned(name: str, scope: ast.stmt) -> Iterator[ast.expr]:
    for node in ast.walk(scope):
        for target in node.targets if isinstance(node, ast.Assign) else ():
            is_paired = isinstance(target, ast.Tuple) and isinstance(node.value, ast.Tuple)
            pairs = zip(target.elts, node.value.elts, strict=False) if is_paired else [(target, node.value)]
            yield from (value for one, value in pairs if isinstance(one, ast.Name) and one.id == name)


def _texts(value: object) -> Iterator[str]:
    if isinstance(value, Enum):
        value = value.value
    if isinstance(value, str):
        yield value
    elif isinstance(value, Mapping):
        yield from (text for one in value.values() for text in _texts(one))

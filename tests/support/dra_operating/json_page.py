"""The page of JSON keys: those of the functions and types that `json_keys.yaml` names, with the meanings from there."""

import ast
import inspect
import textwrap
from collections.abc import Iterable, Iterator, Mapping
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Any

import msgspec
import yaml

from dra_operating.messages_page import code, table

INTRO = """\
    # JSON keys

    <!-- generated from the code and tests/support/dra_operating/json_keys.yaml: python -m dra_operating.pages -->

    This page lists the keys that `dra` prints with `-o json`, or into a pipe. [Command line](cli.md#json) has samples.
    A pod is named `NAMESPACE/NAME`. With `-w`, each entry is a document,
    and one that leaves the list is printed again with `gone: true`.
    """
Keys = dict[str, list[str]]
"""The keys of an object, each with those that are written out below it."""


@cache
def sections() -> dict[str, Any]:
    """Return the content of `json_keys.yaml`."""
    return yaml.safe_load(Path(__file__).with_name("json_keys.yaml").read_text())


def json_page() -> str:
    """Return the page. Raises `ValueError` if the code has a key without a meaning, or has lost one."""
    parts = [textwrap.dedent(INTRO)]
    for title, section in sections().items():
        parts += (f"## {title}\n", f"{section['intro']}\n", table(("key", "content"), _rows(title, section)))
    return "\n".join(parts)


def _rows(title: str, section: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    found = {key: below for source in section["from"] for key, below in keys_of(source).items()}
    described = {key for names in section["keys"] for key in names.split(", ")}
    if odd := described ^ {*found, *section.get("computed", ())} - set(section.get("nested", ())):
        raise ValueError(f"json_keys.yaml, {title}: only the code or only this file has {sorted(odd)}")
    for names, entry in section["keys"].items():
        text, *sources = [entry] if isinstance(entry, str) else entry
        levels = {"": [each for name in names.split(", ") for each in found.get(name, ())]}
        for level, _, source in (one.rpartition("=") for one in sources):
            for key, inner in keys_of(source).items():
                levels.setdefault(level, []).append(key)
                levels.setdefault(key, []).extend(inner)
        yield code(names.split(", ")), " ".join((text, *_lists(levels, text)))


def _lists(levels: Keys, text: str) -> Iterator[str]:
    """Yield a sentence for each level whose keys the text does not name already."""
    for level, keys in levels.items():
        if any(f"`{one}`" not in text for one in keys):
            yield f"{f'In `{level}`' if level else 'Keys'}: {code(dict.fromkeys(keys))}."


def keys_of(source: str) -> Keys:
    """Return the keys that `module:name` below `dra_cli` gives. It is a function, a type, or a collection of keys."""
    module, _, name = source.partition(":")
    value = getattr(import_module(module if module.startswith("dra_") else f"dra_cli.{module}"), name)
    if inspect.isfunction(value):
        return dict(_written(ast.parse(textwrap.dedent(inspect.getsource(value)))))
    if inspect.isclass(value) and issubclass(value, msgspec.Struct):
        return {one.encode_name: [] for one in msgspec.structs.fields(value)}
    names: Iterable[str] = getattr(value, "_fields", value)
    return {one: [] for one in names}


def _written(node: ast.AST) -> Iterator[tuple[str, list[str]]]:
    """Yield the literal keys of the outermost dictionaries, and those that are assigned by subscript."""
    pairs: Iterable[tuple[ast.AST | None, ast.AST]] = ((None, one) for one in ast.iter_child_nodes(node))
    if isinstance(node, ast.Dict):
        pairs = zip(node.keys, node.values, strict=True)
    elif isinstance(node, ast.Assign) and isinstance(node.targets[0], ast.Subscript):
        pairs = [(node.targets[0].slice, node.value)]
    for key, value in pairs:
        if isinstance(key, ast.Constant):
            yield key.value, [one for one, _ in _written(value)]
        else:
            yield from _written(value)

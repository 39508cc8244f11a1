"""Lark's tables for the grammar, shipped as a file, since computing them takes longer than most commands' own work.

`python -m dra_operating.pages` writes the file. With another grammar or another release of Lark it is passed over.
"""

import json
from hashlib import sha256
from pkgutil import get_data
from typing import Any

import lark
from lark.grammar import Rule
from lark.lexer import TerminalDef

FILE = "parser_tables.json"
OPTIONS = {"parser": "lalr", "start": "expr", "maybe_placeholders": False, "keep_all_tokens": True}


def lalr_parser(grammar: str, builder: lark.Transformer[Any, Any], tables: str) -> lark.Lark:
    """Return the parser of a grammar, which hands each rule to the builder. It takes the tables if they fit."""
    if not are_for(tables, grammar):
        return lark.Lark(grammar, transformer=builder, **OPTIONS)
    saved = json.loads(tables, object_hook=_with_number_keys)
    saved["data"]["options"]["transformer"] = builder
    return lark.Lark.load(saved)


def stored_tables() -> str:
    """Return the text of the file."""
    return (get_data("kube_cel", FILE) or b"").decode()


def are_for(tables: str, grammar: str) -> bool:
    """Whether the tables were computed from this grammar, with these options, by this release of Lark."""
    return tables.startswith(f'{{"inputs":"{_digest(grammar)}"')


def tables_of(grammar: str) -> str:
    """Return what `Lark.save` would pickle, as JSON. The states have other numbers in each run."""
    data, memo = lark.Lark(grammar, **OPTIONS).memo_serialize([TerminalDef, Rule])
    return json.dumps({"inputs": _digest(grammar), "data": data, "memo": memo}, separators=(",", ":")) + "\n"


def _digest(grammar: str) -> str:
    return sha256(f"{lark.__version__} {OPTIONS} {grammar}".encode()).hexdigest()


def _with_number_keys(mapping: dict[str, object]) -> dict[str | int, object]:
    return {int(key) if key.isdigit() else key: value for key, value in mapping.items()}

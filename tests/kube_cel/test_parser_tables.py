"""The shipped tables of the parser, and what makes them stale."""

import lark
import pytest

from kube_cel import parser_tables
from kube_cel.parser import grammar_text
from kube_cel.parser_tables import are_for, lalr_parser, stored_tables, tables_of

SMALL = 'expr: "a"'


def test_the_shipped_tables_fit_the_grammar() -> None:
    assert are_for(stored_tables(), grammar_text()), "run `make manifests`"


def test_tables_that_fit_spare_the_analysis(monkeypatch: pytest.MonkeyPatch) -> None:
    tables = tables_of(SMALL)
    monkeypatch.delattr("lark.parsers.lalr_parser.LALR_Analyzer")

    assert lalr_parser(SMALL, lark.Transformer(), tables).parse("a").children == ["a"]


def test_tables_of_another_grammar_are_passed_over() -> None:
    assert lalr_parser('expr: "b"', lark.Transformer(), tables_of(SMALL)).parse("b").children == ["b"]


@pytest.mark.parametrize(("owner", "name"), [(lark, "__version__"), (parser_tables, "OPTIONS")])
def test_another_release_or_option_outdates_the_tables(monkeypatch: pytest.MonkeyPatch, owner, name: str) -> None:
    tables = tables_of(SMALL)
    monkeypatch.setattr(owner, name, "another")

    assert not are_for(tables, SMALL)

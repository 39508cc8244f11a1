"""Text to documents."""

import pytest
import yaml

from dra_cli.manifests.documents import DUMPED_AT, BrokenTextError, documents
from dra_reports.text.problems import InputProblem, each_once

FLOOD = "a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n" + "".join(
    f"a{level}: &a{level} [{', '.join([f'*a{level - 1}'] * 10)}]\n" for level in range(1, 9)
)


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("2025-04-08T21:55:32Z", "2025-04-08T21:55:32Z"),
        ("2025-04-08", "2025-04-08"),
        ("0003:00:02.0", "0003:00:02.0"),
        ("12:30", "12:30"),
        ("=", "="),
        ("010", 8),
        ("1_000", 1000),
        ("-0x1F", -31),
        ("1.5", 1.5),
        ("1.5e3", 1500.0),
        ("yes", True),
        ("N", False),
        ("08", 8),
        ("0o10", 8),
        ("1e999", "1e999"),
        ("!!python/object:os.system x", "x"),
        ("16Gi", "16Gi"),
        ("~", None),
        ("!!timestamp 2025-04-08", "2025-04-08"),
        ("!!set {b, a}", {"b": None, "a": None}),
        ("!!omap [a: 1]", [{"a": 1}]),
        ("!!pairs [a: 1]", [{"a": 1}]),
    ],
)
def test_values_are_what_kubernetes_takes_them_for(text: str, value: object) -> None:
    assert list(documents(f"key: {text}")) == [{"key": value}]


def test_keys_are_text_whatever_they_look_like() -> None:
    assert list(documents("1: a\ntrue: b\n2025-01-01: c")) == [{"1": "a", "true": "b", "2025-01-01": "c"}]


def test_empty_documents_are_no_documents() -> None:
    assert list(documents("---\n# nothing\n---\na: 1\n---\n")) == [{"a": 1}]
    assert list(documents(" \n")) == []


def test_json_may_stand_one_document_behind_the_other() -> None:
    assert list(documents('{"a": 1}\n\n{"b": [2]} ')) == [{"a": 1}, {"b": [2]}]


def test_characters_may_be_escaped_as_pairs() -> None:
    assert list(documents('{"a": "\\ud83d\\ude00"}')) == [{"a": "\U0001f600"}]


def test_flow_style_yaml_is_not_taken_for_broken_json() -> None:
    assert list(documents("{a: 1, b: [x]}")) == [{"a": 1, "b": ["x"]}]


def test_aliases_and_merge_keys_work() -> None:
    found = list(documents("base: &base {a: 1, b: 2}\nown: {<<: *base, b: 3}"))
    assert found == [{"base": {"a": 1, "b": 2}, "own": {"a": 1, "b": 3}}]


@pytest.mark.parametrize(
    ("text", "place", "message"),
    [
        ("```yaml\na: 1\n```", "line 1, column 1", "expected valid YAML: while scanning for the next token, found"),
        ("a:\n\xa0\xa0b: 2", "line 2, column 1", "expected a plain space, got U+00A0"),
        ("a: .nan", "line 1, column 4", "finite"),
        ('{"a": NaN}', "text", "finite"),
        ("a: {<<: 1}", "line 1, column 5", "after `<<`"),
        ("a: 1\n\tb: 2", "line 2, column 1", "tab"),
        ("a: b: c", "line 1, column 5", "expected valid YAML: mapping values are not allowed"),
        ("a: *missing", "line 1, column 4", "expected the anchor"),
        ('{"a": 1,\n "b" 2}', "line 2, column 6", "expected valid JSON: Expecting ':' delimiter"),
        ("? [a]\n: b", "line 1, column 3", "expected a text as the key"),
        ("a: !!binary x", "line 1, column 4", "base64"),
        ("a: 1\n\x00", "line 2", "control characters"),
        ("[" * 50_000 + "]" * 50_000, "text", "less deep nesting"),
        ("- " * 50_000 + "x", "line 1", "nesting"),
        ('{"a": ' + "9" * 5_000 + "}", "text", "5000 digits"),
        ('a: "\\ud800"', "line 1, column 7", "invalid Unicode character escape code"),
        ("a: &a [*a]", "line 1", "holds itself"),
        (FLOOD, "line 6", "at most 1000000 values"),
    ],
    ids=lambda value: ascii(value[:30]),
)
def test_broken_text_is_refused_with_its_place(text: str, place: str, message: str) -> None:
    with pytest.raises(BrokenTextError) as caught:
        list(documents(text))
    assert caught.value.place.startswith(place)
    assert message in caught.value.message


def test_what_stands_before_the_broken_place_is_found() -> None:
    found = documents("a: 1\n---\nb: 2\n---\nc: [")
    assert [next(found), next(found)] == [{"a": 1}, {"b": 2}]
    with pytest.raises(BrokenTextError):
        next(found)


def test_texts_that_dumps_have_without_quotes_stay_texts() -> None:
    labels = {"a": "y", "b": "08", "c": "12e34", "n": "0o7"}
    dump = {
        "apiVersion": "v1",
        "kind": "List",
        "metadata": {"annotations": {DUMPED_AT: "then"}},
        "items": [labels, 1e22],
    }
    assert list(documents(yaml.safe_dump(dump, sort_keys=False))) == [dump]


def test_a_problem_that_two_readers_find_is_told_once() -> None:
    bare, hinted, other = (InputProblem("f", "Job j", "$.a", text) for text in ("no text", "no text: quote it", "long"))
    assert each_once([bare, hinted, other, bare._replace(path="$.b")]) == (other, hinted, bare._replace(path="$.b"))

"""Text to documents, with the meaning that kubectl gives them. An error names the line."""

import json
import re
from collections.abc import Iterator

from yaml.nodes import ScalarNode
from yaml.resolver import Resolver

from dra_cli.manifests.json_documents import json_documents
from dra_cli.manifests.syntax_errors import BrokenTextError, Warn
from dra_cli.manifests.yaml_documents import yaml_documents
from dra_cli.terminal.kubectl_yaml import TAG, Scalar, plain_value

__all__ = ["DUMPED_AT", "BrokenTextError", "documents"]

DUMPED_AT = "dra-scheduler.dev/dumped-at"
"""An annotation of lists of objects: when they were read from their cluster (RFC 3339)."""
_DUMP = re.compile(rf"apiVersion: v1\s+kind: List\s+metadata:\s+annotations:\s+(?:\S.*\n +){{0,20}}{DUMPED_AT}:")
_LIKE_JSON = re.compile(r"\s*[{\[]")


def documents(text: str, warn: Warn = lambda _place, _message: None) -> Iterator[object]:
    """Yield the documents of a YAML or JSON text, empty ones left out; `warn` gets what is suspicious in the next.

    Raises `BrokenTextError` at the first place that is neither; what stands before it has been yielded by then.
    """
    if not _LIKE_JSON.match(text):
        yield from yaml_documents(text, _value_in_dump if _DUMP.match(text) else plain_value, warn)
        return
    for value, warnings in _json_or_flow_style(text):
        for warning in warnings:
            warn(*warning)
        yield value


def _json_or_flow_style(text: str) -> list[tuple[object, list[tuple[str, str]]]]:
    """Return each document with its warnings, which wait until it is known what language the text is in."""
    warnings: list[tuple[str, str]] = []

    def warn(place: str, message: str) -> None:
        warnings.append((place, message))

    def all_of(values: Iterator[object]) -> list[tuple[object, list[tuple[str, str]]]]:
        found = []
        for value in values:
            found.append((value, warnings.copy()))
            warnings.clear()
        return found

    try:
        return all_of(json_documents(text, warn))
    except json.JSONDecodeError as error:
        try:
            return all_of(yaml_documents(text, plain_value, warn))
        except BrokenTextError:
            # What is neither is most likely meant as JSON.
            place = f"line {error.lineno}, column {error.colno}"
            raise BrokenTextError(place, f"expected valid JSON: {error.msg}") from error


def _value_in_dump(text: str) -> Scalar:
    """PyYAML has written the dumps of `dra dump`, and puts no quotes around texts such as `y`, `08` and `12e34`."""
    is_text = Resolver().resolve(ScalarNode, text, (True, False)) == f"{TAG}str"
    return text if is_text else plain_value(text)

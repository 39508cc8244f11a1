"""JSON on a standard output that is not UTF-8."""

import io
import json

import pytest

from dra_cli.terminal.output import emit


@pytest.mark.parametrize("encoding", ["ascii", "latin-1", "cp1252", "utf-8"])
def test_json_is_valid_in_any_encoding(encoding):
    value, written = ["caf\xe9 \u20ac \U0001f600 \x7f"], io.BytesIO()
    with io.TextIOWrapper(written, encoding, "backslashreplace", write_through=True) as stream:
        emit(value, (), "json", stream)
        assert json.loads(written.getvalue().decode()) == value

"""Plain values to YAML that kubectl reads with the same meaning."""

from typing import TextIO

import yaml

from dra_cli.terminal.yaml_scalars import TAG, plain_value

try:
    from yaml import CSafeDumper as FastestDumper
except ImportError:
    from yaml import SafeDumper as FastestDumper  # type: ignore[assignment]  # PyYAML built without libyaml


class _Dumper(FastestDumper):
    """Also puts quotes around the texts that only kubectl takes for something else, such as `y` and `12e34`."""


def _text(dumper: _Dumper, text: str) -> yaml.ScalarNode:
    try:
        is_plain = isinstance(plain_value(text), str)
    except ValueError:
        is_plain = False
    return dumper.represent_scalar(f"{TAG}str", text, style=None if is_plain else "'")


_Dumper.add_representer(str, _text)


def write_yaml(value: object, stream: TextIO, *, is_compact: bool = False) -> None:
    """Write one document, with keys in their order; where `is_compact`, the innermost collections in one line."""
    flow = None if is_compact else False
    yaml.dump(value, stream, _Dumper, default_flow_style=flow, sort_keys=False, allow_unicode=True, width=120)

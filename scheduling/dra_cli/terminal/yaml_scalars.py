"""What kubectl takes a YAML scalar for: go-yaml v2 resolves it, and it is sent as JSON.

That is neither YAML 1.1 nor 1.2: `y` and `off` are booleans, `010` and `0o10` are 8, `08` and `1e1` are numbers, and
dates and `0003:00:02.0` are text.
"""

import base64
import math
import re

Scalar = str | int | float | bool | None
TAG = "tag:yaml.org,2002:"

_WORDS: dict[str, Scalar] = {
    **dict.fromkeys(("y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"), True),
    **dict.fromkeys(("n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"), False),
    **dict.fromkeys(("", "~", "null", "Null", "NULL")),
}
_NOT_FINITE = re.compile(r"[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN)")
_INTEGER = re.compile(r"[-+]?(?:[1-9][0-9]{0,19}|0[bB][01]+|0[oO][0-7]+|0[xX][0-9a-fA-F]+)")
_OCTAL = re.compile(r"[-+]?0[0-7]*")
_FLOAT = re.compile(r"[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?")
_TYPES: dict[str, tuple[type, ...]] = {"bool": (bool,), "int": (int,), "float": (int, float), "null": (type(None),)}


def plain_value(text: str) -> Scalar:
    """Return the value of a scalar without quotes or tag. Raises `ValueError` for what JSON cannot hold."""
    if text in _WORDS:
        return _WORDS[text]
    if text[0] not in "+-.0123456789":
        return text
    if _NOT_FINITE.fullmatch(text):
        msg = f"expected a finite number, or quotes around {text}"
        raise ValueError(msg)
    digits = text.replace("_", "")
    if (whole := _integer(digits)) is not None and -(2**63) <= whole < 2**64:
        return whole
    if _FLOAT.fullmatch(digits) and math.isfinite(float(digits)):
        return number(digits)
    return text


def tagged_value(tag: str, text: str) -> Scalar:
    """Return the value of a scalar with a tag; an unknown tag leaves it text. Raises `ValueError`."""
    name = tag.removeprefix(TAG)
    if name == "binary":
        try:
            return base64.b64decode("".join(text.splitlines()), validate=True).decode(errors="replace")
        except ValueError as error:
            msg = "expected base64 after !!binary"
            raise ValueError(msg) from error
    if name not in _TYPES:
        return text
    if type(value := plain_value(text)) not in _TYPES[name]:
        msg = f"expected a value that is a !!{name}, got {text}"
        raise ValueError(msg)
    return value


def number(text: str) -> int | float:
    """Return a decimal number as it arrives at the server: `3.0` and `1e1` are whole."""
    value = float(text)
    return int(value) if value.is_integer() and abs(value) < 2**63 else value


def key_text(value: object) -> str:
    """Return the JSON key that a YAML key becomes. Raises `ValueError`."""
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, str | int | float):
        return str(value)
    msg = f"expected a text as the key, got {'nothing' if value is None else 'a list or a mapping'}"
    raise ValueError(msg)


def _integer(digits: str) -> int | None:
    if _OCTAL.fullmatch(digits):
        return int(digits, 8)
    return int(digits, 0) if _INTEGER.fullmatch(digits) else None

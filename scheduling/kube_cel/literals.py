"""Scalars as written in the source, turned into values.

Every function raises ValueError with the problem, in the words of the API server.
"""

import re
from math import isfinite

from kube_cel.values import MAX_INT, MAX_UINT, MIN_INT, UInt

_SIMPLE_ESCAPES = {
    "a": "\a", "b": "\b", "f": "\f", "n": "\n", "r": "\r", "t": "\t", "v": "\v",
    "\\": "\\", "'": "'", '"': '"', "`": "`", "?": "?",
}  # fmt: skip
_PIECE = re.compile(r"(?s)[^\\]|\\(?:[xX][0-9a-fA-F]{2}|[0-3][0-7]{2}|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8}|.?)")
"""A character, or an escape. Of a malformed escape only the mark after the backslash is taken."""
_QUOTES = ('"""', "'''", '"', "'")


def read_int(text: str) -> int:
    """Return the signed 64-bit integer written in decimal or as 0x..."""
    value = _read_whole(text)
    if not MIN_INT <= value <= MAX_INT:
        raise ValueError("invalid int literal")
    return value


def read_uint(text: str) -> UInt:
    """Return the unsigned 64-bit integer written with a trailing u."""
    value = _read_whole(text[:-1])
    if not 0 <= value <= MAX_UINT:
        raise ValueError("invalid uint literal")
    return UInt(value)


def read_double(text: str) -> float:
    """Return the finite double written in decimal."""
    value = float(text)
    if not isfinite(value):
        raise ValueError("invalid double literal")
    return value


def read_string(text: str) -> str:
    """Return the string inside its quotes, escapes resolved unless it is marked raw."""
    body, is_raw = _unquoted(text)
    if is_raw or "\\" not in body:
        return body
    return "".join(map(_character, _PIECE.findall(body)))


def read_bytes(text: str) -> bytes:
    """Return the bytes of a literal marked b: hexadecimal and octal escapes are bytes, other characters UTF-8."""
    body, is_raw = _unquoted(text[1:])
    if is_raw or "\\" not in body:
        return body.encode()
    pieces = [(piece, _character(piece)) for piece in _PIECE.findall(body)]
    if any(piece.startswith(("\\u", "\\U")) for piece, _ in pieces):
        raise ValueError("unable to unescape string")
    return b"".join(bytes([ord(meant)]) if piece.startswith("\\") else meant.encode() for piece, meant in pieces)


def _read_whole(text: str) -> int:
    return int(text, 16) if "x" in text else int(text)


def _unquoted(text: str) -> tuple[str, bool]:
    is_raw = text[0] in "rR"
    quoted = text[1:] if is_raw else text
    quote = next(mark for mark in _QUOTES if quoted.startswith(mark))
    body = quoted[len(quote) : -len(quote)]
    return body.replace("\r\n", "\n").replace("\r", "\n"), is_raw


def _character(piece: str) -> str:
    """Return the character that a `_PIECE` stands for."""
    if not piece.startswith("\\"):
        return piece
    mark, digits = piece[1:2], piece[2:]
    if mark in _SIMPLE_ESCAPES:
        return _SIMPLE_ESCAPES[mark]
    if not digits:
        raise ValueError("unable to unescape string")
    value = int(mark + digits, 8) if mark.isdigit() else int(digits, 16)
    if value > 0x10FFFF or 0xD800 <= value <= 0xDFFF:  # noqa: PLR2004  the range of Unicode scalars
        raise ValueError("invalid unicode code point")
    return chr(value)

"""Writes past the API server: what an old server let pass and today's would refuse, and more than it takes in time."""

import base64
import re
import urllib.request
from collections.abc import Container, Iterable, Mapping

import orjson

from dra_controlplane.client import Json
from dra_scheduling.basics.times import seconds_of

DIGITS = 4
PUTS = 128
"""The most that etcd takes in one transaction."""
UID = re.compile(rb"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")


def overwrite(etcd_url: str, path: str, before: str, after: str) -> None:
    """Changes a text inside a stored object, which must stay as long as it was; the server's watches tell of it.

    `path` is that of the object in the store, such as `deviceclasses/gpu.example.com`.

    Raises:
        LookupError: there is no such object, or the text is not in it.
    """
    key = f"/registry/{path}".encode()
    found = _ask(etcd_url, "range", {"key": _encoded(key)}).get("kvs") or []
    if len(before) != len(after) or len(found) != 1:
        raise LookupError(f"{path}: {len(found)} objects; {before!r} and {after!r} must be of equal length")
    value = base64.b64decode(found[0]["value"])
    if before.encode() not in value:
        raise LookupError(f"{before!r} is not in {path}")
    _ask(etcd_url, "put", {"key": _encoded(key), "value": _encoded(value.replace(before.encode(), after.encode()))})


def multiply(etcd_url: str, mark: str, numbers: Iterable[int], shared: Container[str] = ()) -> None:
    """Stores a copy for each number of every object but Events that has the mark in its namespace or name.

    The number replaces the last digits of the mark, and those of every UID that is not `shared`. No length changes, so
    this also works on objects that are stored as protocol buffers.
    """
    patterns = [
        (pieces(key, mark, shared), pieces(value, mark, shared))
        for key, value in _everything(etcd_url)
        if mark.encode() in key and not key.startswith(b"/registry/events/")
    ]
    for number in numbers:
        digits = b"%0*d" % (DIGITS, number)
        _put(etcd_url, ((digits.join(key), digits.join(value)) for key, value in patterns))


def backdate(etcd_url: str, times: Mapping[str, tuple[str, str]]) -> None:
    """Changes the creation of objects, by UID, from one time to another. Nobody else may write them meanwhile.

    An object's own UID and its creation come before all others in a protocol buffer, and in JSON without owners.

    Raises:
        LookupError: not all of them were found.
    """
    changed = []
    for key, value in _everything(etcd_url):
        if (uid := UID.search(value)) and (both := times.get(uid[0].decode())):
            before, after = map(str.encode if value.startswith(b"{") else _varint_of, both)
            changed += [(key, value.replace(before, after, 1))] if before in value else []
    if len(changed) != len(times):
        raise LookupError(f"found the creation of {len(changed)} objects, not of {len(times)}")
    _put(etcd_url, changed)


def pieces(text: bytes, mark: str, shared: Container[str]) -> list[bytes]:
    """The parts of a text between the digits that `multiply` replaces."""
    numbered = re.compile(re.escape(mark.encode()) + b"|" + UID.pattern)
    ends = [found.end() for found in numbered.finditer(text) if found[0].decode() not in shared]
    return [text[start : end - DIGITS] for start, end in zip([0, *ends], [*ends, len(text) + DIGITS], strict=True)]


def _varint_of(time: str) -> bytes:
    """The seconds of a time as a protocol buffer has them: five bytes, from 1979 on."""
    seconds = int(seconds_of(time))
    return bytes([*(seconds >> shift & 0x7F | 0x80 for shift in (0, 7, 14, 21)), seconds >> 28])


def _everything(etcd_url: str) -> list[tuple[bytes, bytes]]:
    found = _ask(etcd_url, "range", {"key": _encoded(b"/registry/"), "range_end": _encoded(b"/registry0")})
    return [(base64.b64decode(one["key"]), base64.b64decode(one["value"])) for one in found["kvs"]]


def _put(etcd_url: str, pairs: Iterable[tuple[bytes, bytes]]) -> None:
    puts = [{"key": _encoded(key), "value": _encoded(value)} for key, value in pairs]
    for start in range(0, len(puts), PUTS):
        _ask(etcd_url, "txn", {"success": [{"request_put": put} for put in puts[start : start + PUTS]]})


def _ask(etcd_url: str, method: str, body: Json) -> Json:
    request = urllib.request.Request(f"{etcd_url}/v3/kv/{method}", data=orjson.dumps(body), method="POST")  # noqa: S310
    with urllib.request.urlopen(request, timeout=60) as answer:  # noqa: S310
        decoded: Json = orjson.loads(answer.read())
        return decoded


def _encoded(value: bytes) -> str:
    return base64.b64encode(value).decode()

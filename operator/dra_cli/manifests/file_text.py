"""A file or standard input to text."""

import gzip
import io
import sys
import zlib
from pathlib import Path
from typing import IO

from dra_cli.manifests.input_limits import MOST_BYTES, MOST_UNPACKED_BYTES
from dra_cli.manifests.syntax_errors import BrokenTextError

STANDARD_INPUT = "-"
CHUNK = 2**16
GZIP = b"\x1f\x8b"


def text_of(file: str) -> str:
    """Return the UTF-8 text of a file, of one named `.gz`, or of standard input for `-`. Raises `BrokenTextError`."""
    try:
        return _content(file).decode("utf-8-sig")
    except BrokenTextError:
        raise
    except UnicodeDecodeError as error:
        if error.object.startswith(GZIP):
            raise BrokenTextError("-", "expected text, got gzip: unpack it, or name a file that ends in .gz") from error
        line = error.object.count(b"\n", 0, error.start) + 1
        message = f"expected text in UTF-8, got the byte {error.object[error.start]:#x}: save the file as UTF-8"
        raise BrokenTextError(f"line {line}", message) from error
    except (OSError, ValueError, EOFError, zlib.error) as error:
        reason = getattr(error, "strerror", None) or error
        raise BrokenTextError("-", f"expected a file that can be read: {reason}") from error


def _content(file: str) -> bytearray:
    if file == STANDARD_INPUT:
        return _at_most(sys.stdin.buffer, MOST_BYTES)
    if Path(file).stat().st_size > MOST_BYTES:
        raise _too_large(MOST_BYTES, "")
    if file.lower().endswith(".gz"):
        with gzip.open(file) as unpacked:
            return _at_most(unpacked, MOST_UNPACKED_BYTES, " once unpacked")
    with Path(file).open("rb") as stream:
        return _at_most(stream, MOST_BYTES)


def _at_most(stream: IO[bytes] | io.BufferedIOBase, most: int, when: str = "") -> bytearray:
    content = bytearray()
    while chunk := stream.read(CHUNK):
        if len(content) + len(chunk) > most:
            raise _too_large(most, when)
        content += chunk
    return content


def _too_large(most: int, when: str) -> BrokenTextError:
    return BrokenTextError("-", f"expected at most {most // 2**20} MiB{when}")

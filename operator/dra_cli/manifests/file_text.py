"""A file or standard input to text: unpacked, and in the encodings that kubectl reads."""

import codecs
import gzip
import io
import sys
import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import IO

from dra_cli.manifests.input_limits import MOST_BYTES, MOST_UNPACKED_BYTES
from dra_cli.manifests.syntax_errors import BrokenTextError, Warn

STANDARD_INPUT = "-"
CHUNK = 2**16
GZIP = b"\x1f\x8b"
PACKED = {b"PK\x03\x04": "zip", b"\x28\xb5\x2f\xfd": "zstd", b"\xfd7zXZ": "xz", b"BZh9": "bzip2"}
TAR, TAR_OFFSET = b"ustar", 257
ENCODINGS = "expected text in UTF-8, or in UTF-16 with a byte order mark"


def text_of(file: str, warn: Warn, otherwise: str = "") -> str:
    """Return the text of a file, or of standard input for `-`. Raises `BrokenTextError`.

    `otherwise` is the encoding of a file that is not in UTF-8 and has no byte order mark.
    """
    try:
        content = _content(file)
        if content.startswith(GZIP):
            # Measured first, so that nothing is kept of what is too large.
            for _ in _chunks(gzip.GzipFile(fileobj=io.BytesIO(content)), MOST_UNPACKED_BYTES, " once unpacked"):
                pass
            content = gzip.decompress(content)
    except BrokenTextError:
        raise
    except (gzip.BadGzipFile, EOFError, zlib.error) as error:
        raise BrokenTextError("-", f"expected a whole gzip file: {error}") from error
    except (OSError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) else str(error)
        raise BrokenTextError("-", f"expected a file that can be read: {reason}") from error
    return _decoded(content, warn, otherwise)


def _content(file: str) -> bytes:
    if file == STANDARD_INPUT:
        return b"".join(_chunks(sys.stdin.buffer, MOST_BYTES))
    if Path(file).stat().st_size > MOST_BYTES:
        raise _too_large(MOST_BYTES, "")
    with Path(file).open("rb") as stream:
        return b"".join(_chunks(stream, MOST_BYTES))


def _chunks(stream: IO[bytes] | gzip.GzipFile, most: int, when: str = "") -> Iterator[bytes]:
    size = 0
    while chunk := stream.read(CHUNK):
        if (size := size + len(chunk)) > most:
            raise _too_large(most, when)
        yield chunk


def _too_large(most: int, when: str) -> BrokenTextError:
    return BrokenTextError("-", f"expected at most {most // 2**20} MiB{when}")


def _decoded(content: bytes, warn: Warn, otherwise: str) -> str:
    for magic, name in PACKED.items():
        if content.startswith(magic):
            raise BrokenTextError("-", f"expected text or gzip, got a file that is compressed with {name}: unpack it")
    if content.startswith(TAR + b"\0", TAR_OFFSET) or content.startswith(TAR + b"  \0", TAR_OFFSET):
        raise BrokenTextError("-", "expected text, got a tar archive: unpack it, or render it with `helm template`")
    is_wide = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    if content.startswith(codecs.BOM_UTF32_LE) or (not is_wide and b"\0" in content[:2]):
        raise BrokenTextError("byte 0", ENCODINGS)
    encoding = "utf-16" if is_wide else "utf-8-sig"
    try:
        return content.decode(encoding)
    except UnicodeDecodeError as error:
        if otherwise and not is_wide and not content.startswith(codecs.BOM_UTF8):
            warn(f"byte {error.start}", f"the file is not in UTF-8, and is read as {otherwise}")
            return content.decode(otherwise, errors="replace")
        warn(f"byte {error.start}", f"{ENCODINGS}: other bytes are read as U+FFFD, as by kubectl")
        return content.decode(encoding, errors="replace")

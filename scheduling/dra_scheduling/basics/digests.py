"""Digests, by which values are compared across processes and recordings."""

from hashlib import blake2b

import msgspec

_encoder = msgspec.json.Encoder(enc_hook=str, order="deterministic")


def digest_of(value: object) -> str:
    """Return a short text that is equal for equal values."""
    return blake2b(_encoder.encode(value), digest_size=16).hexdigest()

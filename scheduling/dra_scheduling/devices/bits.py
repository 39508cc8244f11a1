"""Sets of small numbers as whole numbers: bit `i` stands for the number `i`."""

from collections.abc import Container, Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import compress


def smallest(mask: int, count: int) -> int:
    """Return the mask of the `count` smallest members, or the whole mask where it has no more."""
    kept = 0
    while mask and count:
        bit = mask & -mask
        kept |= bit
        mask ^= bit
        count -= 1
    return kept


def union(masks: Iterable[int]) -> int:
    """Return the numbers that are in any of the masks."""
    found = 0
    for mask in masks:
        found |= mask
    return found


def members(mask: int) -> Iterator[int]:
    """Yield the members from the smallest on."""
    while mask:
        bit = mask & -mask
        yield bit.bit_length() - 1
        mask ^= bit


def mask_of(truths: Iterable[bool]) -> int:
    """Return the places of the items that are true."""
    mask = 0
    for number, truth in enumerate(truths):
        if truth:
            mask |= 1 << number
    return mask


def mask_among(items: Sequence[str], wanted: Container[str]) -> int:
    """Return the places of the items that are wanted."""
    return sum(compress(_bits(len(items)), map(wanted.__contains__, items)))


@lru_cache(maxsize=256)
def _bits(count: int) -> tuple[int, ...]:
    return tuple([1 << number for number in range(count)])


def packed(mask: int, kept: int) -> int:
    """Return the members numbered anew by their places among the kept numbers; others are left out."""
    if mask & kept == kept:
        return (1 << kept.bit_count()) - 1
    if not kept & (kept + 1):
        return mask & kept
    found, place = 0, 1
    while kept:
        bit = kept & -kept
        if mask & bit:
            found |= place
        kept ^= bit
        place <<= 1
    return found


def unpacked(mask: int, kept: int) -> int:
    """Return the kept numbers at the places that the mask has: `packed` undone."""
    if not kept & (kept + 1):
        return mask
    found = 0
    while mask:
        bit = kept & -kept
        if mask & 1:
            found |= bit
        kept ^= bit
        mask >>= 1
    return found

"""Updates of dictionaries that leave no empty entries behind, so that an index is only as large as its content."""

from collections.abc import Callable, Hashable, Iterable, Mapping
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from _typeshed import SupportsItems


def grouped_by[Item, Key](items: Iterable[Item], key: Callable[[Item], Key]) -> dict[Key, list[Item]]:
    """Return the items by their keys, both in the order in which they come."""
    groups: dict[Key, list[Item]] = {}
    for item in items:
        groups.setdefault(key(item), []).append(item)
    return groups


def grouped[Key, Item](pairs: Iterable[tuple[Key, Item]]) -> dict[Key, list[Item]]:
    """Do `grouped_by` for items that come with their keys."""
    groups: dict[Key, list[Item]] = {}
    for key, item in pairs:
        groups.setdefault(key, []).append(item)
    return groups


def keep_bounded[Key, Item](cache: dict[Key, Item], key: Key, item: Item, most: int) -> Item:
    """Store the item and return it. A full cache is emptied first: keys from users have no bound of their own."""
    if len(cache) >= most:
        cache.clear()
    cache[key] = item
    return item


def exchange[Key, Item](items: dict[Key, Item], key: Key, item: Item | None) -> Item | None:
    """Store the item, or with None remove the key; return the previous item."""
    if item is None:
        return items.pop(key, None)
    before = items.get(key)
    items[key] = item
    return before


def add_count[Key](counts: dict[Key, int], key: Key, step: int) -> int:
    """Add to a count and return it; a count of zero is not stored."""
    count = counts[key] = counts.get(key, 0) + step
    if not count:
        del counts[key]
    return count


def count_member[Key, Member: Hashable](
    groups: dict[Key, dict[Member, int]], key: Key, member: Member, step: int
) -> bool:
    """Do `add_count` within a group; return whether the member has come or gone."""
    count = add_count(groups.setdefault(key, {}), member, step)
    if not groups[key]:
        del groups[key]
    return count == max(step, 0)


def move_member[Key, Member: Hashable](
    groups: dict[Key, set[Member]], member: Member, before: Key | None, now: Key | None
) -> None:
    """Move a member from one group to another. None and empty keys stand for no group."""
    if before == now:
        return
    if before:
        groups[before].remove(member)
        if not groups[before]:
            del groups[before]
    if now:
        groups.setdefault(now, set()).add(member)


def remove_member[Key, Member: Hashable, Item](groups: dict[Key, dict[Member, Item]], key: Key, member: Member) -> None:
    """Remove a member from its group, and the group with the last one."""
    if (group := groups.get(key)) is not None:
        group.pop(member, None)
        if not group:
            del groups[key]


def discard_member[Key, Member: Hashable](groups: dict[Key, set[Member]], key: Key, member: Member) -> None:
    """Do `remove_member` for groups that are sets."""
    groups[key].discard(member)
    if not groups[key]:
        del groups[key]


def plus[Key](left: Mapping[Key, int], right: SupportsItems[Key, int], times: int = 1) -> dict[Key, int]:
    """Return `left + times * right`; a sum of zero is not stored."""
    total = dict(left)
    for key, amount in right.items():
        # `add_count`, inlined: this runs for every resource, figure and queue that a pod is charged to.
        count = total[key] = total.get(key, 0) + times * amount
        if not count:
            del total[key]
    return total


def in_both[Key](left: Mapping[Key, int], right: Mapping[Key, int]) -> dict[Key, int]:
    """Return the smaller amount of each key that both have."""
    return {key: min(amount, right[key]) for key, amount in left.items() if key in right}


def summed[Key](parts: Iterable[Mapping[Key, int]]) -> dict[Key, int]:
    """Return the sum of each key's amounts."""
    total: dict[Key, int] = {}
    for part in parts:
        for key, amount in part.items():
            total[key] = total.get(key, 0) + amount
    return total


def add_amounts[Key](total: dict[Key, int], amounts: Iterable[tuple[Key, int]]) -> dict[Key, int]:
    """Add the amounts to the total, and return it."""
    for key, amount in amounts:
        total[key] = total.get(key, 0) + amount
    return total


def largest_of[Key](amounts: Iterable[tuple[Key, int]]) -> dict[Key, int]:
    """Return the largest of each key's amounts, and at least zero."""
    most: dict[Key, int] = {}
    for key, amount in amounts:
        most[key] = max(most.get(key, 0), amount)
    return most

"""A whole number for each of many slots, kept bit by bit, so that a question about all slots takes a few operations.

Sets of slots are masks: bit `i` stands for slot `i`. Plane `k` is the set of the slots whose number has bit `k`.

>>> planes = BitPlanes()
>>> for slot, number in enumerate((5, 12, 0, 7)):
...     planes.put(slot, number)
>>> bin(planes.at_least(6, among=0b1111)), planes.largest(among=0b1101), planes.total(among=0b0011)
('0b1010', 3, 17)
"""


class BitPlanes:
    """A table of numbers of 0 or more, by slot. A slot that was never put has 0."""

    __slots__ = ("_numbers", "_planes")

    def __init__(self) -> None:
        self._numbers: dict[int, int] = {}
        self._planes: list[int] = []

    def put(self, slot: int, number: int) -> None:
        """Let the slot have this number."""
        planes, bit = self._planes, 1 << slot
        flipped = self._numbers.get(slot, 0) ^ number
        self._numbers[slot] = number
        while flipped >> len(planes):
            planes.append(0)
        while flipped:
            place = flipped.bit_length() - 1
            planes[place] ^= bit
            flipped ^= 1 << place

    def at_least(self, least: int, among: int) -> int:
        """Return the slots of a set whose number is not below `least`."""
        if least <= 0:
            return among
        if least >> len(self._planes):
            return 0
        # From the lowest bit up, `found` are those whose bits so far make a number that is large enough.
        zeros = (least & -least).bit_length() - 1
        found, least = among, least >> zeros
        for plane in self._planes[zeros:]:
            found = found & plane if least & 1 else found | plane
            least >>= 1
        return found & among

    def largest(self, among: int) -> int:
        """Return a slot with the largest number of a set that is not empty."""
        for plane in reversed(self._planes):
            among = among & plane or among
        return among.bit_length() - 1

    def total(self, among: int) -> int:
        """Return the sum of the numbers of a set."""
        return sum([(among & plane).bit_count() << place for place, plane in enumerate(self._planes)])

"""A keyed heap behaves like a dictionary that is sorted at each look."""

from random import Random

import pytest

from dra_scheduling.basics.keyed_heap import KeyedHeap


@pytest.mark.parametrize("keys", [2, 40])
def test_it_agrees_with_a_sorted_dictionary(keys) -> None:
    random, heap, ranks = Random(keys), KeyedHeap(), {}
    for _ in range(5_000):
        key, rank, choice = random.randrange(keys), random.randrange(20), random.random()
        if choice < 0.5:
            heap.push(key, rank)
            ranks[key] = rank
        elif choice < 0.7:
            heap.push(key, rank, keep_lower=True)
            ranks[key] = min(rank, ranks.get(key, rank))
        elif choice < 0.9:
            heap.discard(key)
            ranks.pop(key, None)
        elif ranks:
            first = min((rank, key) for key, rank in ranks.items())
            assert (heap.peek(), heap.pop()) == (first, first[1])
            del ranks[first[1]]
        assert ({key: rank for rank, key in heap}, len(heap)) == (ranks, len(ranks))
        assert choice < 0.85 or list(heap.in_order()) == sorted(heap)


def test_outdated_items_do_not_pile_up_behind_one_that_stays() -> None:
    heap = KeyedHeap()
    heap.push("stays", 0)
    for number in range(1, 1_000):
        heap.push("moves", number)
        heap.push(str(number), number)
        heap.discard(str(number))

    assert len(heap._heap) < 30  # noqa: SLF001  what is measured is not visible outside

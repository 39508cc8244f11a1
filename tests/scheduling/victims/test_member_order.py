"""Whether a move is found for a gang does not depend on the order of its members."""

from itertools import permutations

import pytest

from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.model.crds.holds import MOVE

WORLDS = {
    "a head beside the worker": ({"a": "4m", "b": "4m"}, (1, 6), 1),
    "two small members": ({"a": "4m", "b": "4m"}, (1, 1, 6), 1),
    "the small member on the moved pod's new node": ({"a": "2m", "b": "5", "c": "4"}, (8, 3, 2), 1),
    "two moves": ({"a": "3m 2m", "b": "5", "c": "5"}, (7, 1, 1), 2),
    "two nodes to be emptied": ({"a": "3m", "b": "3m", "c": "2"}, (7, 7, 1), 2),
    "no arrangement": ({"a": "4m", "b": "3", "c": "7"}, (2, 8), 0),
}
"""The pods on nodes of 8 GPUs, `m` if they can move; the GPUs of the members; the moves that these need."""


@pytest.mark.parametrize("by", ["plugin", "template"])
@pytest.mark.parametrize("name", WORLDS)
def test_every_order_of_sizes_and_node_names_gives_as_many_moves(name: str, by: str) -> None:
    running, sizes, moves = WORLDS[name]
    node = {"gpus": 8} if by == "template" else {"has": {"nvidia.com/gpu": 8}}
    for order in set(permutations(sizes)):
        for names in (sorted(running), sorted(running, reverse=True)):
            pods = {
                f"{on}{number}": {"runs": on, "gpus": int(word[0]), "moves": "m" in word, "by": by, "started": 5}
                for on, words in zip(names, running.values(), strict=True)
                for number, word in enumerate(words.split())
            }
            pods |= {f"h{number}": {"gpus": size, "group": "g", "by": by} for number, size in enumerate(order)}
            said = {"nodes": dict.fromkeys(names, node), "groups": {"g": {"min": len(order)}}, "pods": pods}
            world = VictimWorld(objects_of(said | {"quotas": {"default-queue": 24}}))
            world.run()
            assert (len(world.victims), len(world.cluster.holds.of_kind(MOVE))) == (moves, moves), (order, names)

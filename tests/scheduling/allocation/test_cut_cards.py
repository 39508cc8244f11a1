"""Partitions go to the cards that are cut already, so that whole ones stay whole."""

import re

import pytest

from dra_builders import manifests, nvidia
from dra_cases.command import as_list, dra

SAME_CARD = [{"matchAttribute": f"{nvidia.DRIVER}/parentUUID"}]


def request(name, profile):
    return manifests.request(name, nvidia.MIG_CLASS, *nvidia.partition(profile)["where"])


def held(card, profile, start, node="n1"):
    device = nvidia.PROFILES[profile].device_name(card, start)
    result = manifests.result("r", driver=nvidia.DRIVER, pool_name=node, device_name=device)
    return manifests.claim(f"{node}-{device}", request("r", profile)) | {
        "status": {"allocation": manifests.allocation(node, result)}
    }


def cards_given(in_use, pods, *flags, constraints=()):
    """Return the card of each partition of the pods, which are lists of profiles."""
    objects = [
        manifests.node("n1"),
        *nvidia.device_classes(),
        *nvidia.partitioned("n1"),
        *(held(*one) for one in in_use),
    ]
    for number, profiles in enumerate(pods):
        requests = (request(f"r{place}", one) for place, one in enumerate(profiles))
        objects += (
            manifests.claim(f"c{number}", *requests, constraints=list(constraints)),
            manifests.pod(f"p{number}", manifests.from_claim("gpu", f"c{number}")),
        )
    ended = dra("simulate", "-", "-o", "table", *flags, text=as_list(objects))
    return sorted(int(card) for card in re.findall(r"gpu-(\d)-mig", ended.out))


@pytest.mark.parametrize("flags", [(), ("--close-attributes", "none")], ids=["by default", "without closeness"])
@pytest.mark.parametrize(
    ("in_use", "pods", "cards"),
    [
        pytest.param([(7, "1g.10gb", 0)], [["1g.10gb"]], [7], id="another place on the last card"),
        pytest.param([(5, "3g.40gb", 0)], [["3g.40gb"]], [5], id="the other half"),
        pytest.param([(7, "1g.10gb", 0)], [["1g.10gb"]] * 6, [7] * 6, id="equal pods in a row"),
        pytest.param(
            [(2, "4g.40gb", 0), (5, "4g.40gb", 0)], [["3g.40gb"] * 2], [2, 5], id="cut cards that are far apart"
        ),
        pytest.param([], [["1g.10gb", "4g.40gb"]], [0, 0], id="a small partition leaves the only place of a large one"),
    ],
)
def test_no_card_is_cut_while_the_cut_ones_have_room(in_use, pods, cards, flags):
    assert cards_given(in_use, pods, *flags) == cards


def test_one_card_is_cut_for_what_the_cut_ones_cannot_take():
    cards = cards_given([(7, "4g.40gb", 0)], [["3g.40gb"] * 3])

    assert (cards.count(7), len(set(cards))) == (1, 2)


def test_a_constraint_comes_before_the_cut_cards():
    first, second = cards_given([(7, "4g.40gb", 0)], [["3g.40gb"] * 2], constraints=SAME_CARD)

    assert first == second != 7


@pytest.mark.parametrize("other_nodes", [0, 70], ids=["two nodes", "many nodes and classes"])
def test_the_last_whole_card_is_not_cut_while_another_node_has_room_on_a_cut_one(other_nodes):
    objects = [*nvidia.device_classes(), *(manifests.node(f"cpu-{number}") for number in range(other_nodes))]
    for node, profile, cards in (("n1", "7g.80gb", 7), ("n2", "4g.40gb", 8)):
        objects += (manifests.node(node), *nvidia.partitioned(node))
        objects += (held(card, profile, 0, node) for card in range(cards))
    for number in range(6):
        part = manifests.pod(f"part-{number}", manifests.from_claim("gpu", f"c{number}"))
        part["spec"]["containers"][0]["resources"]["requests"] = {"cpu": f"{number + 1}m"}
        objects += (manifests.claim(f"c{number}", request("r", "1g.10gb")), part)
    objects.append(manifests.pod("whole", limits={"nvidia.com/gpu": 1}))

    ended = dra("simulate", "-", "-o", "table", text=as_list(objects))

    assert "7 of 7 pods placed" in ended.out

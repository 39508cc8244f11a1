"""Fair shares: known vectors, and random trees against a naive solver in rational numbers."""

import os
import random
from fractions import Fraction
from math import floor
from typing import NamedTuple

import pytest

from dra_cases.queue_tables import GivenCharges, queue, table_of, tree_of
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.queues import QueueResource, QueueResources, QueueUsage, QueueUsageSpec, QueueUsageStatus
from dra_scheduling.queues.fair_shares import FairShares
from kube_cel.quantity import NANO_PER_UNIT

TREES = int(os.environ.get("DRA_TREES", "300"))
ZERO = Fraction(0)
# total, k | queues as quota/weight/asked, with l limit, p priority, u past usage | shares
# KAI differs in the last four, and in "1 4 5": an exact tie, which its floats decide instead of the age.
VECTORS = """
8 0 | 2/1/8 2/3/8 | 3 5
11 0 | 2/1/10 2/4/10 | 3 8
12 0 | 2/1/6/l5 2/1/6 | 5 6
15 0 | 2/2/6 2/2/6 | 6 6
6 0 | 2/100/6/p1 2/1/6/p2 | 2 4
5 0 | 2/2/5/p2 2/2/5/p2 1/2/0/p1 | 3 2 0
7 1 | 1/1/2 1/1/7 1/1/7 | 2 3 2
16 1 | 0/1/16 0/1/16 0/1/16 | 6 5 5
10 1 | 0/3/10/l4 0/1/10 | 4 6
9 1 | 3/0/9 0/1/2 | 3 2
100 1 | 10/1/100 20/2/100 30/3/100 | 17 33 50
1 1 | 0/1/4 0/1/4 0/2/4 | 0 0 1
8 1 | 2/2/8 2/1/8 0/1/1 | 4 3 1
10 1 | 0/2/10 0/1/10 | 7 3
10 1 | 0/1/2/p200 0/1/10 0/1/10 | 2 4 4
10 1 | -1/1/6 4/1/10 | 6 4
6 1 | 4/1/8 4/1/8 | 4 4
2.5 1 | 0/1/10 0/1/10 | 1.5 1
10 0.5 | 0/1/10/u.5 0/1/10 | 4 6
10 1 | 0/1/10/u.5 0/1/10 | 3 7
10 5 | 0/1/10/u.9 0/1/10 | 0 10
10 5 | 0/1/10/u.9 0/1/3 | 7 3
10 1 | 4/1/10/u1 4/1/10 | 4 6
10 1 | 0/1/10/u.6 0/1/10/u.2 0/1/10 | 1 4 5
3 1 | 0/1/10/p200 0/1/10/p200 0/1/10 | 2 1 0
8 1 | 0/1/10/p200 0/1/10/p200 0/1/10/p200 0/1/10 | 3 3 2 0
5 1 | 0/1/10/p200 0/1/10/p200 0/1/10 | 3 2 0
1 1 | 0/1/.5 0/1/.5 0/1/.5 | .5 .5 0
"""


class Spec(NamedTuple):
    name: str
    quota: Fraction
    weight: Fraction
    request: Fraction
    limit: Fraction
    priority: int
    usage: Fraction
    parent: str = ""


def ours(total: Fraction, k: Fraction, specs: list[Spec]) -> dict[str, Fraction]:
    used = {"": Fraction(1)}
    for one in sorted(specs):
        used[one.name] = used[one.parent] * one.usage
    past = QueueUsageStatus("", {"gpu": 1.0}, {name: {"gpu": float(part)} for name, part in used.items()})
    queues = (
        queue(f"{one.parent}/{one.name}", float(one.quota), float(one.weight), float(one.limit), priority=one.priority)
        for one in specs
    )
    tree = tree_of(*queues, QueueUsage(ObjectMeta(name="default"), QueueUsageSpec(k_value=float(k)), past))
    table = table_of(tree, float(total), {}, {one.name: float(one.request) for one in specs})
    return {one.name: Fraction(table.fair_share(one.name)["gpu"], NANO_PER_UNIT) for one in specs}


def usable(one: Spec, specs: list[Spec]) -> Fraction:
    wanted = one.request + sum(usable(child, specs) for child in specs if child.parent == one.name)
    return wanted if one.limit < 0 else min(wanted, one.limit)


def poured(amount: Fraction, room: dict[str, Fraction], weights: dict[str, Fraction]) -> dict[str, Fraction]:
    """Pours by weight, round after round, whatever has spilled over; then rounds by largest remainder."""
    got = dict.fromkeys(weights, ZERO)
    while (spilled := amount - sum(got.values())) > 0 and (thirsty := [one for one in got if got[one] < room[one]]):
        for name in thirsty:
            got[name] = min(room[name], got[name] + spilled * weights[name] / sum(weights[one] for one in thirsty))
    whole = {name: part if part == room[name] else Fraction(floor(part)) for name, part in got.items()}
    for name in sorted(got, key=lambda name: (whole[name] - got[name], name)):
        whole[name] += min(Fraction(1), sum(got.values(), ZERO) - sum(whole.values()), room[name] - whole[name])
    return whole


def solved(total: Fraction, k: Fraction, specs: list[Spec], parent: str = "") -> dict[str, Fraction]:
    level = [one for one in specs if one.parent == parent]
    shares = {one.name: min(usable(one, specs), total if one.quota < 0 else one.quota) for one in level}
    room = {one.name: usable(one, specs) - shares[one.name] for one in level}
    for priority in sorted({one.priority for one in level}, reverse=True):
        band = [one for one in level if one.priority == priority and one.weight and room[one.name]]
        plain = {one.name: one.weight / sum(each.weight for each in band) for one in band}
        timed = {one.name: plain[one.name] + k * (plain[one.name] - one.usage) for one in band}
        first = {name: weight for name, weight in timed.items() if weight > 0}
        for weights in (first, {name: plain[name] for name in plain.keys() - first}):
            for name, part in poured(total - sum(shares.values()), room, weights).items():
                shares[name] += part
    for one in level:
        shares |= solved(shares[one.name], k, specs, one.name)
    return shares


def random_specs(dice: random.Random, parent: str = "") -> list[Spec]:
    specs = []
    for letter in "abcde"[: dice.randint(2, 5)]:
        below = random_specs(dice, parent + letter) if len(parent) < 2 and dice.random() < 0.3 else []
        quota, weight, limit = (
            Fraction(dice.choice(some.split())) for some in ("-1 0 0 0 0 0.7 1 2 9", "0 0.1 1 1 2 3", "-1 -1 -1 2.5 8")
        )
        request = ZERO if below else Fraction(dice.randrange(60), dice.choice((1, 1, 4, 10)))
        priority, usage = dice.choice((50, 100, 100, 100)), Fraction(dice.randint(1, 10), 10)
        specs += [Spec(parent + letter, quota, weight, request, limit, priority, usage, parent), *below]
    return specs


@pytest.mark.parametrize("line", VECTORS.strip().splitlines())
def test_siblings_get_the_known_shares(line: str) -> None:
    (total, k), queues, expected = (part.split() for part in line.split("|"))
    specs = []
    for name, text in zip("abcd", queues, strict=False):
        quota, weight, request = map(Fraction, text.split("/")[:3])
        rest = {"l": "-1", "p": "100", "u": "0"} | {word[0]: word[1:] for word in text.split("/")[3:]}
        specs.append(Spec(name, quota, weight, request, Fraction(rest["l"]), int(rest["p"]), Fraction(rest["u"])))

    assert list(ours(Fraction(total), Fraction(k), specs).values()) == list(map(Fraction, expected))


def test_random_trees_in_any_order_get_the_shares_of_the_rational_solver() -> None:
    for seed in range(TREES):
        dice = random.Random(seed)
        specs, total = random_specs(dice), Fraction(dice.randrange(200), 2)
        k = Fraction(dice.choice((0, 0, 1, 2, 9)), 2)
        dice.shuffle(specs)

        assert ours(total, k, specs) == solved(total, k, specs), seed


def test_cpu_is_in_millicores_and_memory_in_millions_of_bytes() -> None:
    terms = QueueResource(quota=1500, over_quota_weight=0)
    tree = tree_of(queue("a", resources=QueueResources(cpu=terms, memory=terms)))
    plenty = {"cpu": 9, "memory": 10**10, "gpu": 9}

    share = table_of(tree, plenty, {}, {"a": plenty}).fair_share("a")

    assert share == {"cpu": 1_500_000_000, "memory": 1_500_000_000 * NANO_PER_UNIT, "gpu": 0}


def test_shares_are_kept_until_an_input_changes() -> None:
    tree = tree_of(queue("a"), queue("b"))
    charges = GivenCharges(tree, 4, {}, {"a": 4, "b": 4})
    shares = FairShares(tree, charges)
    first = shares.current()

    charges.revision += 1
    tree.apply(queue("a", display_name="Team A"))
    assert shares.current() is first

    tree.apply(queue("a", weight=3))
    assert shares.current().fair_share("a")["gpu"] == 3 * NANO_PER_UNIT


def test_a_queue_is_above_a_share_only_in_what_it_asks_for() -> None:
    tree, one = tree_of(queue("a", quota=2)), NANO_PER_UNIT
    table = FairShares(tree, GivenCharges(tree, 8, {"a": 2}, {"a": 2})).current()
    quota, share = table.deserved("a"), table.fair_share("a")

    assert table.above_share("a", {"gpu": one}, quota) == "gpu"
    assert table.above_share("a", {"gpu": 2 * one}, share) == ""
    assert table.above_share("a", {"gpu": 3 * one}, share) == "gpu"
    assert table.above_share("a", {"gpu": 3 * one}, share, held={"gpu": one}) == ""
    assert table.above_share("a", {"gpu": 0}, quota, held={"gpu": 5 * one}) == ""

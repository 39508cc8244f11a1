"""The solver finds what trying every set of pods finds, where that is still possible."""

from collections import Counter
from itertools import combinations
from random import Random

import pytest

from dra_histories.checker import events as ev
from dra_histories.checker.asks import ask_of
from dra_histories.checker.books import Books
from dra_histories.checker.promise.borrowed import Borrowed, Terms, lost_work
from dra_histories.checker.promise.grants import Grants
from dra_histories.checker.promise.quotas import Quotas
from dra_histories.checker.promise.room import Room


def search_of(seed: int) -> tuple[Books, Grants, Borrowed]:
    """Return three nodes with up to nine pods of two teams, and a third team's gang."""
    dice, books, taken = Random(seed), Books(), Counter()
    for event in (
        *(ev.NodeSet(f"n{at}", 4, rack=at // 2) for at in range(3)),
        *(ev.QueueSet(name, dice.randint(0, 3)) for name in "bc"),
        ev.QueueSet("a", 6),
    ):
        books.add(event)
    for name in "vwxyz":
        size, gpus = dice.choice([1, 1, 2, 3]), dice.choice([1, 1, 2])
        terms = dice.choice([{}, {}, {"budget": 1}, {"serves": True}, {"is_semi": True}, {"priority": -1}])
        books.add(
            ev.Submitted(name, dice.choice("bc"), cpus=dice.choice([1, 20]), memory=dice.choice([1, 80]), **terms)
        )
        books.add(ev.Needs(name, {"": dice.randint(1, size)}))
        for at in range(min(size, 9 - len(books.pods))):
            if nodes := [one for one in books.nodes if taken[one] + gpus <= 4]:
                taken[node := dice.choice(nodes)] += gpus
                books.add(ev.Created(f"{name}{at}", name, name, gpus))
                books.add(ev.Bound(f"{name}{at}", node, is_ready=True))
        books.now += 60 * dice.randint(1, 300)
    size, gpus = dice.choice([(1, 4), (1, 3), (2, 2), (2, 3), (3, 2), (5, 1)])
    needs = {"cpus": dice.choice([1, 20]), "memory": dice.choice([1, 80]), "in_one_rack": dice.random() < 0.3}
    books.add(ev.Submitted("new", "a", **needs))
    books.add(ev.Needs("new", {"": size}))
    for at in range(size):
        books.add(ev.Created(f"new{at}", "new", "new", gpus))
    grants, room = Grants(books), Room(books, ask_of(books, books.gangs["new"]))
    terms = Terms(keep_quotas=dice.random() < 0.5, outages=dice.choice([0, 9]), keep_budgets=seed % 2 == 0)
    return books, grants, Borrowed(books, Quotas(books), grants, room, terms)


@pytest.mark.parametrize("first", [0, *(pytest.param(one, marks=pytest.mark.slow) for one in range(30, 300, 30))])
def test_the_least_lost_work_is_that_of_the_cheapest_set_that_may_leave_and_makes_room(first):
    for seed in range(first, first + 30):
        books, grants, search = search_of(seed)
        pods = [one for one in books.pods.values() if one.runs]
        sets = [one for size in range(len(pods) + 1) for one in combinations(pods, size)]
        sets.sort(key=lambda one, books=books: lost_work(books, one))
        choices = grants.generous(Quotas(books))
        cheapest = [next((one for one in sets if search.would_do(choice, one)), None) for choice in choices]

        found = search.victims(is_least=True)

        if None in cheapest:
            assert found is None, seed
        else:
            assert lost_work(books, found) == max(lost_work(books, one) for one in cheapest), seed

"""How long one division of GPUs, cpu and memory takes in a tree of queues with three levels."""

import random
from collections.abc import Sequence

import msgspec

from dra_bench.clock import middle, milliseconds, timed
from dra_bench.report import Say, Table
from dra_cases.queue_tables import GivenCharges, queue, tree_of
from dra_scheduling.model.crds.queues import Queue, QueueResource, QueueResources
from dra_scheduling.queues.fair_shares import FairShares

QUEUES = 1_000
RUNS = 5


class Division(msgspec.Struct, frozen=True):
    """CPU milliseconds of the first division, and the median of later ones."""

    queues: int
    first: float
    repeated: float


def measure(say: Say, size: int = QUEUES) -> list[Division]:
    """Measure with `size` queues, of which nine in ten are leaves. Together they ask for more than there is."""
    dice = random.Random(1)
    departments, teams = max(size // 100, 1), max(size * 9 // 100, 1)
    leaves = range(size - departments - teams)

    def made(path: str, scale: int) -> Queue:
        terms = (QueueResource(dice.randrange(4) * unit * scale, -1, dice.randint(1, 4)) for unit in (1000, 1000, 1))
        return queue(path, resources=QueueResources(*terms))

    tree = tree_of(
        *(made(f"d{number}", 90) for number in range(departments)),
        *(made(f"d{number % departments}/t{number}", 10) for number in range(teams)),
        *(made(f"t{number % teams}/l{number}", 1) for number in leaves),
    )
    asked = {
        f"l{number}": {"gpu": dice.randint(1, 20), "cpu": dice.randint(1, 200), "memory": dice.randint(1, 500) * 10**9}
        for number in leaves
    }
    charges = GivenCharges(tree, {"gpu": 4 * size, "cpu": 32 * size, "memory": 10**11 * size}, {}, asked)
    first, *later = (timed(FairShares(tree, charges).current) for _ in range(1 + RUNS))
    say(f"{size} queues: {first.cpu:.1f} ms")
    return [Division(size, first.cpu, middle(later).cpu)]


def table(results: Sequence[Division]) -> Table:
    """Return one row a tree."""
    return Table(("queues", "first, ms", "repeated, ms"), tuple(map(_row, results)))


def _row(one: Division) -> tuple[str, ...]:
    return (
        f"{one.queues:,}",
        milliseconds(one.first),
        milliseconds(one.repeated),
    )

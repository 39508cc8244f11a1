import random

import msgspec
import pytest

from dra_oracle.compare import Kind, compare
from dra_oracle.kubernetes import Kubernetes
from dra_oracle.ours import SUPPORTED, ours
from dra_oracle.parts import Part
from dra_oracle.worlds import random_world

WORLDS_A_TEST = 100

# The first one may have to build the Go program.
pytestmark = pytest.mark.timeout(900)


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("first", range(0, 400, WORLDS_A_TEST))
def test_kubernetes_answers_as_we_do_or_there_is_a_known_reason(kubernetes: Kubernetes, first: int) -> None:
    for seed in range(first, first + WORLDS_A_TEST):
        world = random_world(seed, SUPPORTED)
        outcome = compare(kubernetes, world)

        assert outcome.kind in {Kind.SAME, Kind.EXPLAINED, Kind.UNDECIDED}, (
            f"seed {seed}: {outcome.text}\n{msgspec.json.encode(world).decode()}"
        )


def test_about_half_of_the_worlds_can_be_served(kubernetes: Kubernetes) -> None:
    answers = [kubernetes.ask(random_world(seed, SUPPORTED)) for seed in range(300)]

    assert 0.35 < sum(answer.is_allocated for answer in answers) / len(answers) < 0.65


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("first", range(1_000, 1_200, WORLDS_A_TEST))
def test_our_answer_does_not_depend_on_the_order_in_which_objects_come(first: int) -> None:
    for seed in range(first, first + WORLDS_A_TEST):
        world = random_world(seed, SUPPORTED)
        shuffle = random.Random(seed).sample
        other = msgspec.structs.replace(
            world,
            slices=tuple(shuffle(world.slices, len(world.slices))),
            classes=tuple(shuffle(world.classes, len(world.classes))),
            held=tuple(shuffle(world.held, len(world.held))),
        )

        assert ours(other) == ours(world), f"seed {seed}"


def test_a_seed_makes_the_same_world_again() -> None:
    assert random_world(7, frozenset(Part)) == random_world(7, frozenset(Part))

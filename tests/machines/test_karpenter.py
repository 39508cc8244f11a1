"""Lives beside the real Karpenter, all on one control plane."""

import pytest

from dra_machines.cluster import Outcomes, play_round, running_plane
from dra_machines.karpenter import Karpenter
from dra_machines.life import parse_lives, read_lives

pytestmark = pytest.mark.programs("karpenter")

LIVES = read_lives("karpenter")
WRONG = parse_lives("""
lives:
  bound: {steps: [{pods: {a: {claim: 1}}, pending: [a], nodeclaims: 1, lasts: 60}]}
  two: {steps: [{pods: {a: {claim: 2}, b: {claim: 2}}, running: [a, b], nodeclaims: 1}]}
  left: {steps: [{pods: {a: {}}, running: [a], nodeclaims: 1}]}
  held: {steps: [{pods: {a: {claim: 1}}, publishes: 0, running: [a], nodeclaims: 1, patience: 5}]}
""")


@pytest.fixture(scope="module")
def logs(tmp_path_factory):
    return tmp_path_factory.mktemp("karpenter")


@pytest.fixture(scope="module")
def karpenter(logs):
    with running_plane(logs) as plane:
        yield Karpenter(plane)


@pytest.fixture(scope="module")
def outcomes(request, karpenter, logs):
    return Outcomes(request, karpenter, LIVES, logs)


@pytest.mark.parametrize("life", LIVES)
def test_life(outcomes, life):
    outcomes.check(life)


def test_a_life_fails_when_it_should(karpenter):
    failures = {}

    play_round(karpenter, WRONG, lambda name, failure, _: failures.update({name: failure}))

    assert failures["bound"] == "step 1: a was bound"
    assert failures["two"].endswith("is one too many")
    assert failures["left"].startswith("step 1: a was left to Karpenter")
    assert failures["held"].startswith("step 1: a is pending, not running")

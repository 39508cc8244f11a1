"""About a minute of the soak, by its command; `make soak` plays more."""

import os
import re
import signal
import subprocess
import sys

import pytest

from dra_histories.day_two_plans import FIRST_DAY_TWO
from dra_histories.model_plans import FIRST_MODELS
from dra_histories.node_fault_plans import FIRST_NODE_FAULTS
from dra_histories.partner_plans import FIRST_PARTNERS
from dra_histories.service_plans import FIRST_SERVICES
from dra_histories.two_way_plans import FIRST_TWO_WAYS
from dra_soak.__main__ import main
from dra_soak.chores.chore_plans import FIRST_CHORES
from dra_soak.plans import FIRST_MEASURED, FIRST_MIXED, FIRST_SHARDED, FIRST_WITH_GUESTS
from dra_soak.planted import PLANTED

COMMAND = [sys.executable, "-m", "dra_soak", "--workers", "1"]
# With another hash seed the command starts itself anew, which takes a second.
ENVIRONMENT = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path), "PYTHONHASHSEED": "0"}


def soak(*words: object, **variables: str) -> subprocess.CompletedProcess:
    command = [*COMMAND, *map(str, words)]
    return subprocess.run(command, env=ENVIRONMENT | variables, capture_output=True, text=True, check=False)


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("first", [0, 5])
def test_the_invariants_hold_in_seeds_in_which_things_happen(first: int) -> None:
    done = soak("--first", first, "--seeds", 5)

    assert done.returncode == 0, done.stdout + done.stderr
    assert "0 of 5 seeds fail" in done.stdout
    for name in ("binds", "evictions", "machines", "kill", "pause"):
        assert re.search(rf"\b[1-9][\d,]* {name}", done.stdout), name


@pytest.mark.long
@pytest.mark.parametrize(
    "seed",
    [
        FIRST_SHARDED,
        FIRST_MIXED,
        FIRST_MODELS,
        FIRST_SERVICES,
        FIRST_DAY_TWO,
        FIRST_DAY_TWO + 5,
        FIRST_TWO_WAYS + 1,
        FIRST_NODE_FAULTS,
        FIRST_MODELS + 54,
        FIRST_WITH_GUESTS + 50,
        FIRST_CHORES,
        FIRST_PARTNERS + 1,
    ],
    ids=[
        "shards",
        "mixed history",
        "models",
        "services",
        "day two",
        "a user without a queue",
        "two ways",
        "node faults",
        "volumes beside a node with MIG",
        "a drained leader's workers",
        "chores",
        "partners",
    ],
)
def test_the_invariants_hold_in_other_kinds_of_seeds(seed: int) -> None:
    done = soak("--first", seed, "--seeds", 1)

    assert done.returncode == 0, done.stdout + done.stderr
    assert "0 of 1 seeds fail" in done.stdout


@pytest.mark.long
def test_the_invariants_hold_in_a_seed_in_which_an_idle_pod_gives_way() -> None:
    done = soak("--first", FIRST_MEASURED + 7, "--seeds", 1)

    assert done.returncode == 0, done.stdout + done.stderr
    assert re.search(r"^evicted .*\d Idle", done.stdout, re.MULTILINE)


def test_a_failing_seed_prints_a_command_that_breaks_the_same_thing_at_the_same_moment() -> None:
    found = soak("--plant", "kept-hold", "--first", 0, "--seeds", 1)
    again = soak("--plant", "kept-hold", "--seed", 0, PYTHONHASHSEED="1")

    assert (found.returncode, again.returncode) == (1, 1)
    assert "replay: make soak SEED=0 PLANT=kept-hold" in found.stdout
    assert again.stdout.splitlines()[-1].startswith("seed 0 breaks 'leak'")
    assert again.stdout.splitlines()[-1] in found.stdout.splitlines()


def test_a_run_without_a_limit_ends_with_a_summary_at_sigterm() -> None:
    with subprocess.Popen(COMMAND, env=ENVIRONMENT, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout.readline().startswith("playing seeds from 0")
        process.send_signal(signal.SIGTERM)
        summary, _ = process.communicate()

    assert process.returncode == 0
    assert "goes on from here" in summary


@pytest.mark.parametrize("name", PLANTED)
def test_what_a_planted_fault_replaces_still_exists(name: str) -> None:
    with PLANTED[name].patched():
        pass


@pytest.mark.parametrize("words", [("--seed", 1, "--trace", "("), ("--seeds", 1, "--trace", "gang")])
def test_a_trace_that_cannot_work_is_refused(words: tuple[object, ...], capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit, match=r"^2$"):
        main(list(map(str, words)))

    assert "error: --trace" in capsys.readouterr().err

"""What `make fuzz` has found, with the right answers, and that its targets still run and can fail."""

import random

import pytest

from dra_fuzz import targets
from dra_fuzz.seeds import seeds
from dra_fuzz.typed_calls import Choices
from kube_cel import CompileError, compile_selector
from kube_cel.quantity import Quantity

LARGEST = "18446744073709551615"


@pytest.mark.parametrize(("text", "written"), [("10000e99", "10000e99"), ("-1000000000e96", "-1000000e99")])
def test_a_huge_quantity_is_written_so_that_it_can_be_read(text, written):
    assert str(Quantity.parse(text)) == written
    targets.quantity(text.encode())


def test_a_quantity_that_would_be_written_too_long_is_refused():
    with pytest.raises(ValueError, match="expected a number"):
        Quantity.parse("9" * 126 + ".5")


@pytest.mark.parametrize(
    "expression",
    [
        f"semver('{LARGEST}.0.0').major() == -1",
        "semver('0.9223372036854775808.0').minor() == -9223372036854775808",
        "semver('0.0.9223372036854775807').patch() == 9223372036854775807",
        f"'aa'.replace('a', 'b', semver('0.0.{LARGEST}').patch()) == 'bb'",
    ],
)
def test_the_parts_of_a_version_are_ints_of_64_bits(expression):
    assert compile_selector(expression).evaluate(targets.DEVICE)


@pytest.mark.parametrize("quote", ['"', "'", '"""', "'''", 'b"', "b'"])
def test_an_open_string_of_backslashes_is_refused_without_trying_each_way_to_read_it(quote):
    with pytest.raises(CompileError, match="Syntax error"):
        compile_selector(quote + "\\" * 2_000)


@pytest.mark.parametrize("name", targets.TARGETS)
def test_a_target_holds_for_its_seeds(name):
    assert seeds(name)
    for seed in seeds(name):
        targets.TARGETS[name](seed)


@pytest.mark.parametrize("seed", seeds("table"), ids=range(len(seeds("table"))))
def test_the_seeds_of_tables_are_understood(seed, tmp_path):
    (tmp_path / "jobs.csv").write_bytes(seed)
    assert targets.read_job_table(str(tmp_path / "jobs.csv")).rows


def test_most_calls_get_past_the_type_checker():
    dice, refused = random.Random(0), 0
    for _ in range(100):
        data = dice.randbytes(60)
        targets.calls(data)
        try:
            compile_selector(Choices(data).selector())
        except CompileError:
            refused += 1
    assert refused < 20


def test_a_wrong_amount_is_noticed(monkeypatch):
    monkeypatch.setitem(targets.FACTORS, "Ki", 1000)
    with pytest.raises(AssertionError, match="another amount"):
        targets.quantity(b"1Ki")

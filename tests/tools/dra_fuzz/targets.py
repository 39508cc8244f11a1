"""What must hold for any bytes that a parser is given. A target raises where it does not."""

import math
import re
import tempfile
from collections.abc import Callable
from fractions import Fraction
from functools import partial

from dra_cli.simulation.job_tables.read_table import read_job_table
from dra_fuzz.typed_calls import Choices
from dra_reports.text.problems import UnusableInputError
from kube_cel import (
    CelErrorKind,
    CompileError,
    DeviceView,
    EvaluationError,
    admission_problem,
    compile_derivation,
    compile_selector,
)
from kube_cel.codegen import Mode, assemble
from kube_cel.cost.estimate import COST_LIMIT
from kube_cel.evaluation import CostBudget, verdict
from kube_cel.parser import parse
from kube_cel.quantity import MAX_BINARY_NANO, Quantity
from kube_cel.semver import Version
from kube_cel.typecheck import check

DRIVER = "acc.example.org"
DEVICE = DeviceView.of(
    DRIVER,
    {"model": "X900-PRO", "node": 1, "ok": True, "fw": Version.parse("1.4.2"), "tags": ("a", "b"), "slots": (1, 2)},
    {"ram": Quantity.parse("96Gi")},
)
FACTORS = {
    **{suffix: Fraction(1000) ** (power - 3) for power, suffix in enumerate((*"num", "", *"kMGTPE"))},
    **{f"{letter}i": Fraction(1024) ** power for power, letter in enumerate("KMGTPE", 1)},
}


def cel(data: bytes) -> None:
    """An expression is refused or evaluated, never with an internal error, and alike by fast and counted code."""
    text = _text(data)
    admission_problem(text)
    for compiler in (compile_selector, compile_derivation):
        try:
            program = compiler(text)
        except CompileError as error:
            str(error)
            continue
        answer = _outcome(partial(program.evaluate, DEVICE))
        if compiler is compile_selector and answer is not CelErrorKind.COST:
            root = parse(text)
            counted = assemble(root, check(root), Mode.COUNTED, verdict)
            other = _outcome(partial(counted, DEVICE, CostBudget(COST_LIMIT)))
            assert other is answer or other is CelErrorKind.COST, f"{answer} if fast, {other} if counted"
            program.may_match(DRIVER)


def calls(data: bytes) -> None:
    """The same holds for any function on extreme arguments."""
    cel(Choices(data).selector().encode())


def quantity(data: bytes) -> None:
    """A quantity is refused, or is what fractions give, and is read back as it is written."""
    text = _text(data)
    try:
        found = Quantity.parse(text)
    except ValueError as error:
        assert "expected" in str(error), error  # noqa: PT017
        return
    number, suffix = re.fullmatch(r"([-+.0-9]+)(.*)", text).groups()
    exact = Fraction(number) * (FACTORS[suffix] if suffix in FACTORS else Fraction(10) ** int(suffix[1:])) * 10**9
    nano = min(math.ceil(abs(exact)), MAX_BINARY_NANO if suffix.endswith("i") else math.inf)
    assert found.nano == (-nano if exact < 0 else nano), "another amount"
    assert Quantity.parse(str(found)) == found, "not read back"


def version(data: bytes) -> None:
    """A version is refused, or is read back as it is written; normalising changes none that is strict."""
    text = _text(data)
    found = []
    for read in (Version.parse, Version.parse_normalized):
        try:
            found.append(read(text))
        except ValueError as error:
            assert "expected" in str(error), error  # noqa: PT017
            assert not found, "strict, but not normal"
    for one in found:
        assert str(one).isascii(), "not ASCII"
        assert str(one).startswith(f"{one.major}.{one.minor}.{one.patch}"), "other numbers"
        assert Version.parse(str(one)) == one == found[0], "not read back"
        assert one <= Version.parse(f"{one.major}.{one.minor}.{one.patch}"), "after its release"


def table(data: bytes) -> None:
    """A file is refused with a message, or gives jobs in order whose amounts are finite and not negative."""
    with tempfile.NamedTemporaryFile(suffix=".csv") as file:
        file.write(data)
        file.flush()
        try:
            rows = read_job_table(file.name).rows
        except UnusableInputError as error:
            assert all(map(str, error.problems)), "no message"  # noqa: PT017
            return
    assert [row.submit for row in rows] == sorted(row.submit for row in rows), "out of order"
    for row in rows:
        amounts = (row.duration, row.gpus, row.cpu, row.memory, row.nodes, row.time_limit or 0)
        assert math.isfinite(row.submit), "arrives at no time"
        assert all(0 <= amount < math.inf for amount in amounts), f"impossible amounts: {row}"


def _text(data: bytes) -> str:
    return data.decode(errors="ignore")


def _outcome(run: Callable[[], object]) -> object:
    try:
        return run()
    except EvaluationError as error:
        assert "internal error" not in error.message, error.message  # noqa: PT017
        return error.kind


TARGETS = {target.__name__: target for target in (cel, calls, quantity, version, table)}

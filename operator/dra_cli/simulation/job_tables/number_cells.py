"""Numbers as spreadsheets write them: with a decimal point or comma, and with marks between thousands."""

import re
from collections.abc import Iterable, Mapping

NUMBER = r"(?:[0-9](?:[0-9.,' \u2019]*[0-9])?|[.,][0-9]+)(?:e[+-]?[0-9]{1,3})?"
_WITH_UNIT = re.compile(rf"([+-]?{NUMBER}) ?([a-z]*)")
_IN_TEXT = re.compile(NUMBER)
_FORMS = {
    decimal: re.compile(
        rf"[+-]?(?:[0-9]*|[1-9][0-9]{{0,2}}(?:[{thousands}' \u2019][0-9]{{3}})+)(?:[{decimal}][0-9]+)?(?:e.*)?"
    )
    for decimal, thousands in (".,", ",.")
}
DECIMALS = {"point": ".", "comma": ","}
_QUOTED = 40
_MOST_DIGITS = 20


class CellError(ValueError):
    """A cell that is wrong or ambiguous. `flags` are those that would settle it, in words."""

    def __init__(self, problem: str, flags: str = "") -> None:
        super().__init__(f"{problem}: pass {flags}" if flags else problem)
        self.problem, self.flags = problem, flags


def expected(what: str, text: str) -> CellError:
    """Return the error for a cell that has something else."""
    got = f'"{text[:_QUOTED]}{"…" if len(text) > _QUOTED else ""}"' if text else "an empty cell"
    return CellError(f"expected {what}, got {got}")


class NumberReader:
    """Reads the numbers of one table. Where a number has two readings, the table's other numbers decide.

    `decimal` is the mark that the user has named, and `usual` the one to take if it occurs and nothing decides.
    """

    def __init__(self, cells: Iterable[str], decimal: str = "", usual: str = "") -> None:
        self._cells = cells
        self._given = decimal
        self._usual = usual
        self._shown: set[str] | None = None

    def number(self, text: str) -> float:
        """Return the value of a text that matches `NUMBER`, with or without a sign. Raises `CellError`."""
        readings = _readings(text)
        if self._given and self._given not in readings:
            raise expected(f'a number with "{self._given}" before its decimals', text)
        if not readings or max(map(abs, readings.values())) >= 10**_MOST_DIGITS:
            raise expected(f"a number of at most {_MOST_DIGITS} digits" if readings else "a number", text)
        if len(values := set(readings.values())) == 1:
            return values.pop()
        marks = {self._given} if self._given else self._marks() or {self._usual}.intersection(text)
        if len(marks) != 1:
            less, more = sorted(values, key=abs)
            raise CellError(f'"{text}" is {less:g} or {more:g}', "--decimal point or --decimal comma")
        return readings[next(iter(marks))]

    def amount(self, text: str, units: Mapping[str, float], unit: float, what: str) -> float:
        """Return a number times the unit behind it, else times `unit`. Raises `CellError`, also if that is 0."""
        if text.isascii() and text.isdigit() and unit and len(text) <= _MOST_DIGITS:
            return float(text) * unit
        found = _WITH_UNIT.fullmatch(text.lower())
        factor = 0 if found is None else units.get(found[2], 0) if found[2] else unit
        if found is None or not factor:
            raise expected(what, text)
        return self.number(found[1]) * factor

    def _marks(self) -> set[str]:
        if self._shown is None:
            texts = {text for cell in self._cells if ":" not in cell for text in _IN_TEXT.findall(cell.lower())}
            self._shown = {mark for found in map(_readings, texts) if len(found) == 1 for mark in found}
        return self._shown


def _readings(text: str) -> dict[str, float]:
    """Return the value for each decimal mark with which the text is a number."""
    return {
        decimal: float(re.sub(rf"[^0-9e+{decimal}-]", "", text).replace(",", "."))
        for decimal, form in _FORMS.items()
        if form.fullmatch(text)
    }

"""Integer programs, solved exactly by HiGHS."""

from collections.abc import Iterable, Mapping
from functools import lru_cache
from itertools import accumulate
from math import inf

Terms = Iterable[tuple[int, float]]
"""A sum of variables, each with its factor."""
Row = tuple[tuple[tuple[int, float], ...], float]
# These heuristics take longer to start than most of the programs take to solve.
OPTIONS = {
    "output_flag": False,
    "threads": 1,
    "mip_heuristic_run_feasibility_jump": False,
    "mip_heuristic_run_rins": False,
    "mip_heuristic_run_rens": False,
    "mip_heuristic_run_root_reduced_cost": False,
    "mip_allow_restart": False,
}


class Program:
    """Its variables are whole numbers from 0 up."""

    def __init__(self) -> None:
        self._most: list[int] = []
        self._rows: list[Row] = []

    def variable(self, most: int = 1) -> int:
        self._most.append(most)
        return len(self._most) - 1

    def at_most(self, terms: Terms, bound: float) -> None:
        summed: dict[int, float] = {}
        for variable, factor in terms:
            summed[variable] = summed.get(variable, 0) + factor
        if bound < inf:
            self._rows.append((tuple(one for one in summed.items() if one[1]), bound))

    def at_least(self, terms: Terms, bound: float) -> None:
        self.at_most(((variable, -factor) for variable, factor in terms), -bound)

    def solve(self, costs: Mapping[int, float], *, is_least: bool) -> tuple[int, ...] | None:
        """Return values that satisfy all rows, or None if there are none. Unless `is_least`, costs only guide."""
        return _solve(tuple(self._most), tuple(self._rows), tuple(costs.items()), is_least)


@lru_cache(maxsize=256)
def _solve(most: tuple[int, ...], rows: tuple[Row, ...], costs: tuple, is_least: bool) -> tuple[int, ...] | None:  # noqa: FBT001
    """A job that waits asks the same at each event, mostly."""
    import highspy  # noqa: PLC0415  it brings NumPy, and most histories never need it

    model, prices = highspy.HighsLp(), dict(costs)
    model.num_col_, model.num_row_ = len(most), len(rows)
    model.col_cost_ = [prices.get(one, 0) for one in range(len(most))]
    model.col_lower_, model.col_upper_ = [0] * len(most), most
    model.integrality_ = [highspy.HighsVarType.kInteger] * len(most)
    model.row_lower_, model.row_upper_ = [-inf] * len(rows), [bound for _, bound in rows]
    matrix = model.a_matrix_
    matrix.format_ = highspy.MatrixFormat.kRowwise
    matrix.start_ = [0, *accumulate(len(terms) for terms, _ in rows)]
    matrix.index_ = [variable for terms, _ in rows for variable, _ in terms]
    matrix.value_ = [factor for terms, _ in rows for _, factor in terms]
    solver = highspy.Highs()
    for name, value in (OPTIONS | {"mip_rel_gap": 0.0 if is_least else inf}).items():
        solver.setOptionValue(name, value)
    solver.passModel(model)
    solver.run()
    if (status := solver.getModelStatus()) == highspy.HighsModelStatus.kInfeasible:
        return None
    assert status == highspy.HighsModelStatus.kOptimal, status
    return tuple(round(one) for one in solver.getSolution().col_value)

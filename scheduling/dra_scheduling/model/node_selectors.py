"""Node selectors (core/v1), label selectors (meta/v1), and taints with tolerations."""

import re

from dra_scheduling.model.base import StrictValue

REFUSING_EFFECTS = frozenset({"NoSchedule", "NoExecute"})
OPERATORS = frozenset({"In", "NotIn", "Exists", "DoesNotExist", "Gt", "Lt"})
COMPARISONS = frozenset({"Gt", "Lt"})
DECIMAL = re.compile(r"0|-?[1-9][0-9]{0,18}")


class NodeSelectorRequirement(StrictValue, frozen=True):
    """One condition on a label (or, in `matchFields`, on `metadata.name`)."""

    key: str
    operator: str
    values: tuple[str, ...] = ()

    def __post_init__(self) -> None:
        if self.operator not in OPERATORS:
            raise ValueError(f"unknown operator {self.operator!r}, expected one of {', '.join(sorted(OPERATORS))}")


class LabelSelector(StrictValue, frozen=True):
    """A selector of objects by label; an empty one selects all."""

    match_labels: dict[str, str] = {}
    match_expressions: tuple[NodeSelectorRequirement, ...] = ()


class NodeSelectorTerm(StrictValue, frozen=True):
    """All requirements of a term must hold; a term without any matches no node."""

    match_expressions: tuple[NodeSelectorRequirement, ...] = ()
    match_fields: tuple[NodeSelectorRequirement, ...] = ()


class NodeSelector(StrictValue, frozen=True):
    """One of the terms must hold."""

    node_selector_terms: tuple[NodeSelectorTerm, ...] = ()


class PreferredSchedulingTerm(StrictValue, frozen=True):
    """A term that is worth `weight` (1 to 100) to the pod."""

    weight: int = 0
    preference: NodeSelectorTerm = NodeSelectorTerm()


class PromisedTaint(StrictValue, frozen=True):
    """A taint of what is not there yet."""

    key: str
    value: str = ""
    effect: str = ""


class Taint(PromisedTaint, frozen=True):
    """A taint of a node or a device."""

    time_added: str = ""

    @property
    def text(self) -> str:
        """The taint as kubectl writes it."""
        return f"{self.key}={self.value}:{self.effect}" if self.value else f"{self.key}:{self.effect}"


class Toleration(StrictValue, frozen=True):
    """A pod's or a device request's toleration; an empty operator means Equal, an empty effect means all."""

    key: str = ""
    operator: str = "Equal"
    value: str = ""
    effect: str = ""
    toleration_seconds: int | None = None

    def tolerates(self, taint: Taint) -> bool:
        """Whether this toleration covers the taint. `Gt` and `Lt`, which only pods have, are said of the taint."""
        if self.effect and self.effect != taint.effect:
            return False
        if self.key and self.key != taint.key:
            return False
        if self.operator == "Exists":
            return True
        if self.operator in COMPARISONS:
            level, bound = decimal_integer(taint.value), decimal_integer(self.value)
            if level is None or bound is None:
                return False
            return level > bound if self.operator == "Gt" else level < bound
        return bool(self.key) and self.operator in {"", "Equal"} and self.value == taint.value


def decimal_integer(text: str) -> int | None:
    """Return a 64-bit integer written without a plus sign or leading zeros; None for any other text."""
    return int(text) if DECIMAL.fullmatch(text) and -(2**63) <= int(text) < 2**63 else None

"""Names that match no object: the similar ones that may have been meant, and the error that lists the known ones."""

from collections.abc import Collection, Iterable
from difflib import get_close_matches

from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.refusals import did_you_mean, in_short
from dra_scheduling.model.ids import ObjectKey

MOST = 3
SIMILARITY = 0.7


def unknown_name(kind: str, name: str, known: Iterable[str], most: int = 10) -> UnusableInputError:
    """Return the error for a name that matches nothing, with the near ones of the `known` names, or else the first."""
    names = sorted(set(known))
    return missing(kind, ObjectKey("", name), in_short(_near_names(name.rpartition("/")[2], names) or names, most))


def missing(kind: str, wanted: ObjectKey, similar: str, asker: str = "") -> UnusableInputError:
    """Return the error for an object that is not there, as kubectl words it. `asker` is the flag that names it."""
    where, hint = _where(wanted), _hint(similar)
    if asker:
        # Among the problems of files, each line has the same four parts.
        return UnusableInputError(
            InputProblem(asker, f"{kind} {wanted}", "-", f"expected a {kind.lower()} that is there{hint}")
        )
    return UnusableInputError(InputProblem("", "", "", f'{kind.lower()} "{wanted.name}" not found{where}{hint}'))


def without_pods(kind: str, wanted: ObjectKey, similar: str) -> UnusableInputError:
    """Return the error for a workload of a kind that is known only from its pods, so that it may well exist."""
    why = "it does not exist, is suspended, or its controller has created none (kubectl describe)"
    message = f'no pods of {kind.lower()} "{wanted.name}"{_where(wanted)}: {why}{_hint(similar)}'
    return UnusableInputError(InputProblem("", "", "", message))


def _where(key: ObjectKey) -> str:
    return f" in namespace {key.namespace}" if key.namespace else ""


def _hint(similar: str) -> str:
    return f"; did you mean {similar}?" if similar else ""


def scheduler_hint(name: str, ours: Collection[str]) -> str:
    """Return "; did you mean ...?" for a misspelt schedulerName of ours, else nothing."""
    # Most schedulers have this ending, so only what precedes it tells a typo from another scheduler.
    stem = name.removesuffix("-scheduler")
    alike = (one for one in ours if stem == name or did_you_mean(stem, [one.removesuffix("-scheduler")], 0.65))
    return did_you_mean(name, alike, 0.85) or _hint(f"{name}-scheduler" if f"{name}-scheduler" in ours else "")


def near_keys(wanted: ObjectKey, keys: Collection[ObjectKey]) -> list[ObjectKey]:
    """Return the keys with that name; else the near ones of that namespace; else those of any."""
    if same := sorted(key for key in keys if key.name == wanted.name):
        return same
    for among in ([key for key in keys if key.namespace == wanted.namespace], keys):
        if names := _near_names(wanted.name, (key.name for key in among)):
            return sorted((key for key in among if key.name in names), key=lambda key: (names.index(key.name), key))
    return []


def name_among(name: str, names: Iterable[str]) -> str | None:
    """Return the object that somebody means: names of objects have no capitals, spaces or underscores."""
    known = set(names)
    plain = "-".join(name.casefold().replace("_", " ").split())
    return next((one for one in (name, plain) if one in known), None)


def _near_names(name: str, names: Iterable[str]) -> list[str]:
    """Return a few names that begin with this one, else the most similar ones."""
    known = set(names)
    # Controllers name pods after their workload.
    longer = sorted(one for one in known if one.startswith(name))
    return longer[:MOST] or get_close_matches(name, known, MOST, SIMILARITY)

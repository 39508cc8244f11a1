"""Counts what an operator holds, so that a leak shows as a name and a number."""

from collections import Counter, deque
from collections.abc import Container, Iterator
from functools import partial
from types import MethodType

from dra_operator.metrics import REGISTRY

PRODUCT = ("dra_operator.", "dra_scheduling.", "dra_binder.", "dra_kube.")
CONTAINERS = (dict, list, set, frozenset, tuple, deque)


def census(root: object, without: Container[str] = ()) -> Counter[str]:
    """Return the entries of all containers that can be reached, by `Class.attribute`, and each metric's series."""
    # Each series of a counter has a second sample, with the time of its creation.
    samples = ((one.name, sample.name) for one in REGISTRY.collect() for sample in one.samples)
    counts = Counter(f"metric {metric}" for metric, sample in samples if sample != f"{metric}_created")
    seen: dict[int, object] = {}
    waiting = deque([("", root)])
    while waiting:
        place, one = waiting.popleft()
        if place not in without and not isinstance(one, str | int | float) and id(one) not in seen:
            seen[id(one)] = one
            if isinstance(one, CONTAINERS):
                counts[place] += len(one)
            waiting.extend(_parts(place, one))
    return counts


def _parts(place: str, one: object) -> Iterator[tuple[str, object]]:
    if isinstance(one, CONTAINERS):
        yield from ((place, part) for part in (one.values() if isinstance(one, dict) else one))
    elif isinstance(one, MethodType):
        yield place, one.__self__
    elif isinstance(one, partial):
        yield from ((place, part) for part in (one.func, *one.args))
    kind = type(one)
    # Values are frozen, and count as one entry of whatever holds them.
    if kind.__module__.startswith(PRODUCT) and not kind.__module__.startswith("dra_scheduling.model."):
        slots = (name for base in kind.__mro__ for name in getattr(base, "__slots__", ()))
        for name in (*slots, *getattr(one, "__dict__", ())):
            yield f"{kind.__name__}.{name}", getattr(one, name, None)

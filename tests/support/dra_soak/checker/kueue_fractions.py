"""Judges the fractions of GPUs that Kueue does not count: they wait, unless a setting lets them start."""

from collections import Counter
from collections.abc import Iterator, Mapping

from dra_histories.manifests import FRACTION
from dra_soak.checker.admissions import WORKLOAD
from dra_soak.checker.autoscaling import asking_pods
from dra_soak.plans import PLACING_FRACTIONS
from dra_soak.stored import is_binding

Faults = Iterator[tuple[str, str]]


class FractionJudge:
    def __init__(self, world, settings: Mapping[str, str], counts: Counter) -> None:
        self._world, self._counts = world, counts
        self._refuses = PLACING_FRACTIONS not in settings.items()
        self._uncounted: set[str] = set()
        """Pods are known by their UIDs."""
        self.by_kind = {"Pod": self._pod}

    def refused_demand(self) -> Faults:
        for name, pod in (
            asking_pods(self._world.stored, self._world.books).items() if self._refuses and self._uncounted else ()
        ):
            if pod["metadata"]["uid"] in self._uncounted:
                yield "demand", f"{name} asks for a node, though its fraction is refused"

    def _pod(self, old: dict | None, new: dict | None) -> Faults:
        meta = (new or old)["metadata"]
        if not {FRACTION, WORKLOAD} <= meta.get("annotations", {}).keys():
            return
        self._counts["kueue: refused fractions"] += self._refuses and meta["uid"] not in self._uncounted
        self._uncounted.add(meta["uid"])
        if is_binding(old, new):
            self._counts["kueue: placed fractions"] += 1
            if self._refuses:
                yield "fraction", f"{meta['name']} is bound, though its fraction is refused"

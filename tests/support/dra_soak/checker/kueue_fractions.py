"""Judges the fractions of GPUs that Kueue does not count: they start with a warning, or a setting refuses them."""

from collections import Counter
from collections.abc import Iterator, Mapping

from dra_histories.checker.books import Member
from dra_histories.manifests import FRACTION
from dra_soak.checker.admissions import WORKLOAD
from dra_soak.checker.autoscaling import asking_pods
from dra_soak.checker.trouble import Trouble
from dra_soak.plans import REFUSING
from dra_soak.stored import is_binding

WARNING = "FractionOutsideQuota"
EVENT_SECONDS = 1.0

Faults = Iterator[tuple[str, str]]


class FractionJudge:
    def __init__(self, world, trouble: Trouble, settings: Mapping[str, str], counts: Counter) -> None:
        self._world, self._trouble, self._counts = world, trouble, counts
        self._refuses = REFUSING in settings.items()
        self._uncounted: set[str] = set()
        self._warned: set[str] = set()
        self._bound: dict[str, Member] = {}
        """Pods are known by their UIDs."""
        self.by_kind = {"Pod": self._pod, "Event": self._event}

    def unwarned(self) -> Faults:
        """Yield the pods that started without the warning. Events are best effort, so a fault may lose one."""
        for uid, pod in self._bound.items():
            due = pod.bound_at + EVENT_SECONDS
            if uid not in self._warned and due < self._world.now and self._trouble.end_of(due) < pod.bound_at:
                yield "fraction", f"{pod.made.pod} has started without the warning {WARNING}"

    def refused_demand(self) -> Faults:
        for name, pod in asking_pods(self._world.stored, self._world.books).items() if self._refuses else ():
            if pod["metadata"]["uid"] in self._uncounted:
                yield "demand", f"{name} asks for a node, though its fraction is refused"

    def _pod(self, old: dict | None, new: dict | None) -> Faults:
        meta = (new or old)["metadata"]
        if not {FRACTION, WORKLOAD} <= meta.get("annotations", {}).keys():
            return
        self._counts["kueue: refused fractions"] += self._refuses and meta["uid"] not in self._uncounted
        self._uncounted.add(meta["uid"])
        if is_binding(old, new):
            self._bound[meta["uid"]] = self._world.books.pods[meta["name"]]
            if self._refuses:
                yield "fraction", f"{meta['name']} is bound, though its fraction is refused"

    def _event(self, old: dict | None, new: dict | None) -> Faults:
        if old is None and new["reason"] == WARNING:
            pod = new["involvedObject"]
            self._counts["kueue: warned fractions"] += 1
            self._warned.add(pod["uid"])
            if pod["uid"] not in self._uncounted:
                yield "fraction", f"{pod['name']} gets the warning {WARNING}, though a quota counts it"

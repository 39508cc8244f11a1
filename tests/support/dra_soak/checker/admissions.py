"""Judges the binds of Kueue's pods by their Workloads."""

from collections import Counter
from collections.abc import Iterator
from math import inf

from dra_soak.checker.trouble import Trouble
from dra_soak.stored import is_binding

WORKLOAD = "kueue.x-k8s.io/workload"


class AdmissionJudge:
    """An admission counts if it held in a view of the decision: a bind that waits for volumes is not called off."""

    def __init__(self, world, trouble: Trouble, counts: Counter) -> None:
        self._world, self._trouble, self._counts = world, trouble, counts
        self._admitted_until: dict[str, float] = {}
        self._decided_at: dict[str, float] = {}
        """By a pod's UID, when its latest BindRequest was written."""
        self.by_kind = {"Workload": self._workload, "BindRequest": self._request, "Pod": self._pod}

    def _workload(self, old: dict | None, new: dict | None) -> None:
        name = (new or old)["metadata"]["name"]
        if _is_admitted(new):
            self._counts["kueue: re-admissions" if old else "kueue: admissions"] += not _is_admitted(old)
            self._admitted_until[name] = inf
        elif _is_admitted(old):
            self._admitted_until[name] = self._world.now

    def _request(self, old: dict | None, new: dict | None) -> None:
        if new and (not old or old["spec"] != new["spec"]):
            self._decided_at[new["spec"].get("podUID")] = self._world.now

    def _pod(self, old: dict | None, new: dict | None) -> Iterator[tuple[str, str]]:
        if is_binding(old, new) and (name := new["metadata"].get("annotations", {}).get(WORKLOAD)):
            self._counts["kueue: binds"] += 1
            decided_at = self._decided_at.get(new["metadata"]["uid"], self._world.now)
            if self._admitted_until.get(name, -inf) < self._trouble.oldest_view(decided_at):
                yield "admitted", f"{new['metadata']['name']} is bound, though {name} is not admitted"


def _is_admitted(workload: dict | None) -> bool:
    true = {one["type"] for one in workload["status"]["conditions"] if one["status"] == "True"} if workload else ()
    return "Admitted" in true and "Evicted" not in true

"""What Kueue 0.17 does to pods and their owners. The Workloads are those of the histories' `Admissions`."""

from collections.abc import Callable, Iterator

from dra_apiserver.object_store import with_metadata
from dra_histories.checker import events as ev
from dra_histories.controllers.kueue import PREFIX
from dra_histories.controllers.workload import Workload
from dra_soak.world import SoakWorld

GATED_OWNERS = {"ReplicaSet", "StatefulSet"}
"""They cannot be suspended. Their pods, and those without an owner, are gated and deleted by Kueue itself."""
TERMINATION_TARGET = {"type": "TerminationTarget", "status": "True", "reason": "WorkloadEvictedDueToPreempted"}


class KueueJobs:
    def __init__(self, world: SoakWorld) -> None:
        self._world, self._stored = world, world.stored
        self._marks: dict[str, dict] = {}
        """By pod, what it gets at its admission."""
        world.webhooks.append(self._gated)
        world.stored.listen("Pod", self._pod_changed)

    def evict(self, workload: Workload, seconds: float, delete_pods: Callable[[], None]) -> None:
        """Mark the Workloads as evicted, stop the job after so long, and then take its quota back."""
        self._world.note(ev.Acted("evict", workload.name))
        workload.kueue.set_taken_back(is_taken_back=True)
        self._world.after(seconds, self._stop, workload, delete_pods)

    def resume(self, workload: Workload) -> None:
        self._suspend(workload, is_suspended=False)

    def _stop(self, workload: Workload, delete_pods: Callable[[], None]) -> None:
        if workload.kueue.is_taken_back and not workload.has_ended:
            self._suspend(workload, is_suspended=True)
            for pod in filter(_is_gated_kind, self._of(workload, "Pod")):
                self._stored.report(pod, {"conditions": [TERMINATION_TARGET]})
            delete_pods()
            self._world.soon(self._requeue, workload)

    def _requeue(self, workload: Workload) -> None:
        for raw in self._of(workload, "Workload") if workload.kueue.is_taken_back else ():
            ended = [one | {"status": str(one["type"] == "Evicted")} for one in raw["status"]["conditions"]]
            self._stored.patch(raw, {"status": {"admission": None, "conditions": ended}})

    def _suspend(self, workload: Workload, *, is_suspended: bool) -> None:
        spec = {"suspend": is_suspended}
        for kind, patch in {"JobSet": spec, "MPIJob": {"runPolicy": spec}, "Job": spec}.items():
            for raw in self._of(workload, kind):
                self._stored.patch(raw, {"spec": patch})

    def _of(self, workload: Workload, kind: str) -> Iterator[dict]:
        return (one for key, one in list(self._stored.of(kind).items()) if key[1].partition("-")[0] == workload.name)

    def _gated(self, raw: dict) -> dict:
        meta = raw["metadata"]
        if raw["kind"] != "Pod" or f"{PREFIX}podset" not in meta["labels"] or not _is_gated_kind(raw):
            return raw
        self._marks[meta["name"]] = marked = {name: meta[name] for name in ("labels", "annotations")}
        plain = {name: {key: some[key] for key in some if PREFIX not in key} for name, some in marked.items()}
        gates = {"schedulingGates": [{"name": f"{PREFIX}admission"}]}
        return with_metadata(raw, **plain) | {"spec": raw["spec"] | gates}

    def _pod_changed(self, old: dict | None, new: dict | None) -> None:
        if old is None and (marks := self._marks.pop(new["metadata"]["name"], None)):
            self._world.soon(self._ungate, new, marks)

    def _ungate(self, pod: dict, marks: dict) -> None:
        if self._stored.current(pod):
            self._stored.patch(pod, {"metadata": marks, "spec": {"schedulingGates": None}})


def _is_gated_kind(pod: dict) -> bool:
    return all(one["kind"] in GATED_OWNERS for one in pod["metadata"].get("ownerReferences", ()))

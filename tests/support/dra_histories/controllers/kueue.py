"""Kueue 0.17 as its pods and Workloads show it. It admits at once, whatever room there is."""

from dra_histories.checker import events as ev
from dra_histories.manifests import NAMESPACE, RACK, VALUES, manifest
from dra_histories.world import START
from dra_scheduling.basics.times import time_of

PREFIX = "kueue.x-k8s.io/"


class Admissions:
    """A Workload for each gang of one workload. The scheduler sees a new one `lag` seconds after its pods."""

    def __init__(self, workload) -> None:
        self._workload, self._world = workload, workload.world
        self._counts: dict[str, dict[str, int]] = {}
        self._seen: set[str] = set()
        self._since = self._world.now
        self.is_taken_back = self._was_taken_back = False

    def admit(self, gang: str, counts) -> None:
        self._counts[gang], lag = dict(counts), self._workload.wish.lag
        if gang in self._seen or not lag:
            self._save(gang)
        else:
            self._world.after(lag, lambda: self._save(gang))

    def marked(self, made: ev.Created, meta: dict) -> dict:
        """Return a pod's metadata with what Kueue adds at the admission."""
        gang = made.workload if made.part == ev.SUBMITTER else made.gang
        if gang not in self._counts:
            self.admit(gang, {made.part: 1})
        labels = meta["labels"] | {f"{PREFIX}podset": made.part or "main"}
        return meta | {"labels": labels, "annotations": meta["annotations"] | {f"{PREFIX}workload": _name(gang)}}

    def set_taken_back(self, *, is_taken_back: bool) -> None:
        self.is_taken_back, self._since = is_taken_back, self._world.now
        self._was_taken_back |= is_taken_back
        for gang in self._counts:
            self._save(gang)

    def _save(self, gang: str) -> None:
        wish, counts = self._workload.wish, {part or "main": count for part, count in self._counts[gang].items()}
        sets = [{"name": name, "count": count} for name, count in counts.items()]
        if wish.share_by:
            sets[0]["template"] = self._workload.template(wish.gpus)
        if wish.kind == "Gang":
            sets[0] |= {"count": wish.size, "minCount": 1} if wish.surplus else {}
            sets[0] |= {"topologyRequest": {"required": RACK}} if wish.in_one_rack else {}
        holds = {"Admitted": True} | ({"Evicted": self.is_taken_back} if self._was_taken_back else {})
        since = time_of(START + self._since)
        status = {
            "admission": {"podSetAssignments": [{"name": name, "count": count} for name, count in counts.items()]},
            "conditions": [{"type": one, "status": str(holds[one]), "lastTransitionTime": since} for one in holds],
        }
        spec, meta = {"podSets": sets, "priority": VALUES[wish.priority]}, {"namespace": NAMESPACE}
        self._seen.add(gang)
        self._world.save(manifest(f"{PREFIX}v1beta2", "Workload", _name(gang), meta, spec=spec, status=status))


def _name(gang: str) -> str:
    return f"{gang.replace('/', '-')}-workload"

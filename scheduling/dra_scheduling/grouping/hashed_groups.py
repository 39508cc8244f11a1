"""The groups of LeaderWorkerSets with `groupIdentity: Hash`. No name comes again, so their PodGroups would pile up."""

from dra_scheduling.basics.mappings import exchange, move_member
from dra_scheduling.jobs.families.leader_worker_set import hashed_gang, hashed_gang_in
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod


class HashedGroups:
    """Counts pods by their labels alone, in any state and of any scheduler: a group that may be in use is not spent."""

    def __init__(self) -> None:
        self.gang_of: dict[ObjectKey, ObjectKey] = {}
        self._pods: dict[ObjectKey, set[ObjectKey]] = {}
        self._stored: dict[ObjectKey, JobKey] = {}

    def set_pod(self, key: ObjectKey, pod: Pod | None) -> set[JobKey]:
        """Take over a pod, or with None forget it; return the stored group that has lost its last pod, if any."""
        gang = ObjectKey(key.namespace, name) if pod and (name := hashed_gang(pod.metadata)) else None
        move_member(self._pods, key, before := exchange(self.gang_of, key, gang), gang)
        return {self._stored[before]} if before and before in self._stored and before not in self._pods else set()

    def set_stored(self, key: JobKey, *, exists: bool) -> None:
        """Note whether a group of a custom workload exists."""
        if name := hashed_gang_in(key.name):
            exchange(self._stored, ObjectKey(key.namespace, name), key if exists else None)

    def is_spent(self, key: JobKey) -> bool:
        """Whether this is such a group, stored, and without any pod."""
        gang = ObjectKey(key.namespace, hashed_gang_in(key.name))
        return self._stored.get(gang) == key and gang not in self._pods

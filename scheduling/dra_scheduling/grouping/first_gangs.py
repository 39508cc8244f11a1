"""The LeaderWorkerSets of DisaggregatedSets, by the gang of first replicas that each has a role in."""

from typing import NamedTuple

from dra_scheduling.basics.mappings import exchange, remove_member
from dra_scheduling.jobs.families.disaggregated_set import SET_NAME, SET_SLICE, first_gang
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.members.membership import group_key
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.workload_specs import CustomWorkload


class _Slice(NamedTuple):
    namespace: str
    name: str
    number: str


class FirstGangs:
    """An index of these LeaderWorkerSets."""

    def __init__(self) -> None:
        self._places: dict[ObjectKey, tuple[_Slice, JobKey]] = {}
        self._in_slice: dict[_Slice, dict[ObjectKey, CustomWorkload]] = {}
        self._in_gang: dict[JobKey, dict[ObjectKey, CustomWorkload]] = {}

    def set_workload(self, key: ObjectKey, workload: CustomWorkload | None) -> set[JobKey]:
        """Take over a LeaderWorkerSet, or with None forget it; return the gangs that this may concern."""
        now = None
        if workload is not None and (gang := first_gang(workload.metadata)):
            labels = workload.metadata.labels
            now = _Slice(key.namespace, labels[SET_NAME], labels.get(SET_SLICE, "")), group_key(key.namespace, *gang)
        if before := exchange(self._places, key, now):
            remove_member(self._in_slice, before[0], key)
            remove_member(self._in_gang, before[1], key)
        if now and workload is not None:
            self._in_slice.setdefault(now[0], {})[key] = self._in_gang.setdefault(now[1], {})[key] = workload
        places = [one for one in (before, now) if one]
        beside = (self._places[other] for one in places for other in self._in_slice.get(one[0], ()))
        return {gang_key for _, gang_key in (*places, *beside)}

    def roles(self, gang: JobKey) -> list[CustomWorkload]:
        """Return the sets of a gang, by name."""
        sets = self._in_gang.get(gang, {})
        return [sets[key] for key in sorted(sets)]

    def revisions(self, gang: JobKey) -> list[CustomWorkload]:
        """Return those, and the sets of the other revisions in their slice."""
        key = next(iter(self._in_gang.get(gang, ())), None)
        return [] if key is None else list(self._in_slice[self._places[key][0]].values())

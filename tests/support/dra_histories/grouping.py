"""The operator's role `podgroups` in simulated time: its API answers at once, and its work queue is a table."""

from contextlib import suppress
from inspect import signature
from types import SimpleNamespace

from msgspec.structs import replace

from dra_cli.manifests.names_and_uids import with_uid
from dra_cli.simulation.api_server import SimulatedApi
from dra_operator.roles.podgroups.role import PodGroupsRole
from dra_operator.settings import Settings
from dra_scheduling.basics.times import time_of
from dra_scheduling.grouping.pod_grouper import WorkloadKey
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.wire import read, write

SETTINGS = Settings()
REPORT_EVENT = "report_event" if "report_event" in signature(PodGroupsRole).parameters else "tell"
"""The keyword has another name before 0.7.0, which histories are played against, too."""


class SimulatedGrouping(PodGroupsRole):
    """Is its own API client and work queue. `due` says when each group is reconciled."""

    def __init__(self, store: SimulatedApi) -> None:
        leadership = SimpleNamespace(is_leading=True)
        super().__init__(SETTINGS, api=self, cache=store, leadership=leadership, **{REPORT_EVENT: _fail})
        self._queue, self._store = self, store
        self._workloads: dict[str, dict] = {}
        self.due: dict = {}

    def set_workload(self, raw: dict) -> None:
        self._workloads[raw["metadata"]["name"]] = raw
        self._tell(raw, raw)

    def drop_workload(self, raw: dict) -> None:
        self._tell(raw, None)

    def _tell(self, raw: dict, state: dict | None) -> None:
        meta = raw["metadata"]
        kind = self._grouper.kind_of(OwnerReference(raw["apiVersion"], raw["kind"]))
        key = WorkloadKey(kind, ObjectKey(meta["namespace"], meta["name"]))
        self._watches[kind]._touch(self._grouper.set_workload(key, state))  # noqa: SLF001  as its watch would

    def work(self) -> None:
        for key in sorted(key for key, when in self.due.items() if when <= self._store.time):
            del self.due[key]
            with suppress(StopIteration):
                self._reconcile(key).send(None)
                raise AssertionError("the role waits for something other than its API")

    def add_in(self, key, seconds: float) -> None:
        when = self._store.time + seconds
        self.due[key] = min(self.due.get(key, when), when)

    async def request(self, method: str, path: str, body=None, **headers) -> dict:
        *_, namespace, _, name = path.split("/")
        if method == "GET":
            return self._workloads[name]
        if method == "POST":
            group = with_uid(read(body))
            meta = replace(group.metadata, creation_timestamp=time_of(self._store.time), generation=1)
        else:
            stored = self._store.get(PodGroup, ObjectKey(namespace, name))
            group = read(_merged(write(stored), body))
            meta = replace(group.metadata, generation=stored.metadata.generation + (group.spec != stored.spec))
        self._store.put(group := replace(group, metadata=meta))
        return write(group)


def _merged(before, patch):
    if not isinstance(patch, dict):
        return patch
    before = before if isinstance(before, dict) else {}
    after = before | {name: _merged(before.get(name), value) for name, value in patch.items()}
    return {name: value for name, value in after.items() if value is not None}


def _fail(event) -> None:
    raise AssertionError(event.message)

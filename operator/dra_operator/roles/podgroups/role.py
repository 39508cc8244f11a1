"""Creates and updates the PodGroups of workloads. The garbage collector deletes them with their owners."""

from collections.abc import Callable, Coroutine, Iterable
from http import HTTPStatus

from dra_kube.api import MERGE_PATCH, Json
from dra_kube.errors import ApiError
from dra_operator.api.events import EventMessage, EventType, Regarding
from dra_operator.api.leases import Leadership
from dra_operator.api_resources import POD_GROUPS
from dra_operator.roles.podgroups.workload_watch import WatchingApi, WorkloadWatch
from dra_operator.settings import Settings
from dra_operator.watch.cache import Cache
from dra_operator.watch.workqueue import WorkQueue
from dra_scheduling.grouping.pod_grouper import PodGrouper, Ungroupable, is_empty_relay
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.kai_groups import SEGMENTS_ANNOTATION
from dra_scheduling.jobs.membership import is_relay
from dra_scheduling.jobs.owner_kinds import watched_owners
from dra_scheduling.jobs.owner_terms import OwnerTerms
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.podgroups import PodGroup
from dra_scheduling.wire import KubernetesObject, write, write_value

WORKERS = 8
UPDATE_SECONDS = 0.5
"""A group that exists is looked at this long after a change. That bounds the writes for an owner that flaps."""
WARNING = "PodGrouperWarning"
LEFT_TO_USERS = ("queue", "markUnschedulable", "schedulingBackoff")
"""As in KAI, these fields of an existing group are not overwritten."""


class PodGroupsRole:
    """Reconciles one group at a time, on the event loop."""

    def __init__(
        self,
        settings: Settings,
        *,
        api: WatchingApi,
        cache: Cache,
        tell: Callable[[EventMessage], None],
        leadership: Leadership,
    ) -> None:
        self._api, self._cache, self._tell, self._leadership = api, cache, tell, leadership
        kinds = watched_owners(settings.owner_kinds)
        self._grouper = PodGrouper(settings.scheduler_name, kinds)
        self._watches = {kind: WorkloadWatch(api, kind, self._grouper, self._touch) for kind in kinds}
        self._queue: WorkQueue[JobKey] = WorkQueue("podgroups")

    def changed(self, value: KubernetesObject) -> None:
        """Take note of an object."""
        self._touch([JobKey(*value.key)] if isinstance(value, PodGroup) else self._grouper.apply(value))
        if (owner := value.metadata.controller) and (kind := self._grouper.kind_of(owner)):
            self._watches[kind].expect()

    def removed(self, value: KubernetesObject) -> None:
        """Take note that an object is gone."""
        if isinstance(value, PodGroup):
            # Mostly its pods are being collected, too, and then it is not to be created again.
            self._queue.add_in(JobKey(*value.key), UPDATE_SECONDS)
        for key in self._grouper.remove(value):
            self._queue.add_in(key, UPDATE_SECONDS)

    def jobs(self) -> tuple[Coroutine[None, None, None], ...]:
        """Return the watches and the workers."""
        workers = (self._queue.work(self._reconcile) for _ in range(WORKERS))
        return (*(watch.run() for watch in self._watches.values()), *workers)

    def leadership_changed(self) -> None:
        """Begin or stop to write."""
        self._queue.clear()
        self._touch(self._grouper.groups)

    async def stop(self, seconds: float) -> None:
        """Finish the writes that are under way."""
        await self._queue.finish(seconds)

    def _stored(self, key: JobKey) -> PodGroup | None:
        return self._cache.get(PodGroup, ObjectKey(key.namespace, key.name))

    def _touch(self, keys: Iterable[JobKey]) -> None:
        for key in keys if self._leadership.is_leading else ():
            self._queue.add_in(key, 0.0 if self._stored(key) is None else UPDATE_SECONDS)

    async def _reconcile(self, key: JobKey) -> None:
        unseen = self._grouper.unseen(key)
        # The queue cannot be corrected later, so the group waits until the watches have shown all of its owners.
        if unseen is not None and await self._watches[unseen.kind].exists(unseen.key):
            self._queue.add_in(key, UPDATE_SECONDS)
            return
        wanted = self._grouper.group(key) if self._leadership.is_leading else None
        if isinstance(wanted, Ungroupable):
            self._warn(key, wanted)
        elif wanted is not None:
            try:
                answer = await self._write(wanted, self._stored(key))
            except ApiError as error:
                if error.code in {HTTPStatus.UNPROCESSABLE_ENTITY, HTTPStatus.FORBIDDEN}:
                    self._warn(key, Ungroupable(wanted.metadata.owner_references[0], str(error)))
                raise
            if answer and (lost := _managed(wanted)["spec"].keys() - answer.get("spec", {}).keys()):
                problem = f"the installed CRD drops {', '.join(sorted(lost))}; upgrade it, or apply the one in crds/"
                self._warn(key, Ungroupable(wanted.metadata.owner_references[0], problem))

    async def _write(self, wanted: PodGroup, stored: PodGroup | None) -> Json | None:
        """Return the group as the server has stored it, None if there was nothing to write."""
        if stored is None:
            path = POD_GROUPS.collection_path(wanted.key.namespace)
            return None if is_empty_relay(wanted) else await self._api.request("POST", path, write(wanted))
        patch = _merge_patch(_managed(stored), _managed(wanted))
        if patch and stored.is_managed:
            return await self._api.request("PATCH", POD_GROUPS.object_path(wanted.key), patch, content_type=MERGE_PATCH)
        return None

    def _warn(self, key: JobKey, why: Ungroupable) -> None:
        owner = why.owner
        regarding = Regarding(
            api_version=owner.api_version, kind=owner.kind, namespace=key.namespace, name=owner.name, uid=owner.uid
        )
        message = f"{key} cannot be written: {why.problem}"
        self._tell(EventMessage(regarding=regarding, severity=EventType.WARNING, reason=WARNING, message=message))


def _managed(group: PodGroup) -> Json:
    """Return the part of a group that this role keeps up to date."""
    spec = {name: value for name, value in write_value(group.spec).items() if name not in LEFT_TO_USERS}
    segments = {SEGMENTS_ANNOTATION: group.metadata.annotations.get(SEGMENTS_ANNOTATION)}
    labels = OwnerTerms.of(group.metadata).relayed_labels if is_relay(group.metadata) else {}
    return {"metadata": {"annotations": segments, "labels": labels}, "spec": spec}


def _merge_patch(before: Json, after: Json) -> Json:
    pairs = {name: (before.get(name), after.get(name)) for name in (*before, *after)}
    return {
        name: _merge_patch(old, new) if isinstance(old, dict) and isinstance(new, dict) else new
        for name, (old, new) in pairs.items()
        if old != new
    }

"""Applies the default Queue when a replica becomes leader. Helm cannot: it does not wait for the CRDs of templates."""

from collections.abc import Callable

from dra_kube.api import Api
from dra_kube.errors import ApiError, ConflictError
from dra_operator.api_resources import QUEUES
from dra_operator.logs import log
from dra_operator.settings import default_queue_of
from dra_operator.watch.workqueue import WorkQueue
from dra_operator.watch.writer import Writer
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.ids import ObjectKey

APPLY_PATCH = "application/apply-patch+yaml"

_log = log("queues")


class DefaultQueueWriter(Writer):
    """The writer of the default Queue, unless `resources` is empty. It applies without force, so edits stay."""

    def __init__(self, api: Api, resources: str, *, may_write: Callable[[], bool]) -> None:
        self._api, self._may_write = api, may_write
        self._queue = default_queue_of(resources) if resources else None
        self._failed = WorkQueue[str]("queues")

    async def take_over(self) -> None:
        """Try once, so that the first decision knows the limits. A failure holds up no decision: `run` repeats it."""
        try:
            await self._apply(DEFAULT_QUEUE)
        except ApiError as error:
            _log.warning("could not apply DRA_DEFAULT_QUEUE yet", error=str(error))
            self._failed.add(DEFAULT_QUEUE)

    async def run(self) -> None:
        """Repeat what has failed, until cancelled."""
        await self._failed.work(self._apply)

    async def _apply(self, name: str) -> None:
        if self._queue is None or not self._may_write():
            return
        path = f"{QUEUES.object_path(ObjectKey('', name))}?fieldManager=dra-default-queue"
        try:
            await self._api.request("PATCH", path, self._queue, content_type=APPLY_PATCH)
        except ConflictError as error:
            _log.warning("DRA_DEFAULT_QUEUE is not applied, since somebody has edited the Queue", error=str(error))

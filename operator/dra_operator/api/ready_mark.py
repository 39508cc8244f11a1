"""Writes the mark that a scheduler has been ready, which `allDevices` waits for."""

import asyncio
from collections.abc import Callable

from dra_kube.api import Api
from dra_kube.errors import ApiError
from dra_operator.api.object_requests import get_or_none
from dra_operator.logs import log
from dra_scheduling.model.metadata.ready_mark import BINDING, READY_ANNOTATION, is_marked

POLL_SECONDS = 0.5
RECHECK_SECONDS = 10.0

_log = log("opt-in")


async def keep_marked(api: Api, is_ready: Callable[[], bool]) -> None:
    """Mark the binding while this scheduler is ready, until cancelled: it may be installed later, or anew."""
    logged = ""
    while True:
        while not is_ready():  # noqa: ASYNC110  readiness has many sources, and no event
            await asyncio.sleep(POLL_SECONDS)
        try:
            if (binding := await get_or_none(api, BINDING)) is not None and not is_marked(binding):
                patch = {"metadata": {"annotations": {READY_ANNOTATION: "true"}}}
                await api.request("PATCH", BINDING, patch, content_type="application/merge-patch+json")
                _log.info("new pods that ask for devices come to this scheduler from now on")
        except ApiError as error:
            if str(error) != logged:
                _log.warning("could not mark the policy's binding, which allDevices waits for", error=str(error))
            logged = str(error)
        await asyncio.sleep(RECHECK_SECONDS)

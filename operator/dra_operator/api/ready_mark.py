"""The mark on the binding of the policy for opting in, without which `allDevices` takes no pod.

A pod's scheduler cannot be changed, so an installation that never starts must not be given other people's pods.
"""

import asyncio
from collections.abc import Callable

from dra_kube.api import Api, Json
from dra_kube.errors import ApiError
from dra_operator.api.object_requests import get_or_none
from dra_operator.logs import log

BINDING = "/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolicybindings/dra-scheduler-opt-in"
READY_ANNOTATION = "dra-scheduler.dev/scheduler-ready"
IS_MARKED = (
    f"params == null || params.metadata.generation > 1 || params.metadata.?annotations['{READY_ANNOTATION}'].hasValue()"
)
"""`is_marked` in CEL, as the chart has it."""
POLL_SECONDS = 0.5
RECHECK_SECONDS = 10.0

_log = log("opt-in")


def is_marked(binding: Json) -> bool:
    """Whether `allDevices` is in effect. A binding that a release before 0.20.0 has created needs no mark."""
    metadata = binding["metadata"]
    is_older = "paramRef" not in binding["spec"] or metadata.get("generation", 1) > 1
    return is_older or READY_ANNOTATION in (metadata.get("annotations") or {})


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

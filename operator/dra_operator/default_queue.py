"""The Queue that DRA_DEFAULT_QUEUE describes."""

from typing import Annotated, Literal

import msgspec

from dra_kube.api import Json
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE

_Terms = dict[Literal["quota", "limit", "overQuotaWeight"], Annotated[float, msgspec.Meta(ge=-1)]]
_Resources = dict[Literal["gpu", "cpu", "memory"], _Terms]


def default_queue_of(text: str) -> Json:
    """Return the Queue whose `spec.resources` is this JSON. Raises `ValueError`."""
    try:
        resources = msgspec.json.decode(text, type=_Resources)
    except msgspec.DecodeError as error:
        message = f"expected a Queue's spec.resources as JSON: {error}"
        raise ValueError(message) from None
    return {
        "apiVersion": "scheduling.run.ai/v2",
        "kind": "Queue",
        "metadata": {"name": DEFAULT_QUEUE, "labels": {"app.kubernetes.io/part-of": "dra-scheduler"}},
        "spec": {"resources": resources},
    }

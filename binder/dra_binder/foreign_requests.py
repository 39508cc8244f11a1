"""BindRequests for the pods of another scheduler, which KAI writes in the same kind.

Those that only KAI's binder can carry out are left as they are: it may be at work on them, and KAI takes a failure as
final. The others are carried out like ours.
"""

from contextlib import suppress

from dra_binder.outcomes import Gone
from dra_binder.ports import Ports
from dra_kube.errors import MissingError
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.metadata.fractions import FRACTION_TYPES, asks_for_fraction
from dra_scheduling.model.persistent_volumes import volume_claims
from dra_scheduling.model.pods import Pod


class Foreign(Gone, frozen=True):
    """The BindRequest is left to another binder: nothing is written, and nothing is undone."""


async def left_to_others(ports: Ports, request: BindRequest, pod: Pod, names: frozenset[str]) -> Foreign | None:
    """Return why the request is not for this binder, which serves the schedulers `names`. Raises `ApiError`."""
    scheduler = pod.spec.scheduler_name
    # Only our scheduler sets podUID.
    if scheduler in names or request.spec.pod_uid:
        return None
    if request.spec.received_resource_type in FRACTION_TYPES or asks_for_fraction(pod):
        return Foreign(f"scheduler {scheduler} has given the pod a part of a GPU")
    decided = {binding.claim_name for binding in request.spec.volume_bindings}
    for key in (one.key for one in volume_claims(pod) if one.key.name not in decided):
        with suppress(MissingError):
            if not (await ports.volumes.get_claim(key)).is_bound:
                return Foreign(f"scheduler {scheduler} leaves the volume of claim {key} to its own binder")
    return None

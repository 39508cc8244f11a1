"""The BindRequest of a pod that evicts a very large gang."""

from random import Random
from uuid import UUID

from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.bindrequests import PREEMPT, BindPromise, BindRequest, BindRequestSpec, Victim
from dra_scheduling.model.eviction_causes import EvictionDetail


def large_promise(victims: int, namespace: str = "default") -> BindRequest:
    """Return a promise whose victims have one claim each, and names of 63 characters with random suffixes."""
    random = Random(victims)

    def named(stem: str) -> str:
        return f"{stem:x<57.57}-{''.join(random.choices('bcdfghjklmnpqrstvwxz2456789', k=5))}"

    names = [named(f"training-workers-0-{number}") for number in range(victims)]
    uids = (str(UUID(int=random.getrandbits(128))) for _ in names)
    promise = BindPromise(
        reason=PREEMPT,
        victims=tuple(
            Victim(namespace, *one, detail=EvictionDetail.PRIORITY.value) for one in zip(names, uids, strict=True)
        ),
        victim_claims=tuple(f"{namespace}/{named(name)}" for name in names),
        expires="2030-01-01T00:00:00Z",
    )
    spec = BindRequestSpec(pod_name="urgent", selected_node="n1", promise=promise)
    return BindRequest(ObjectMeta(name="urgent", namespace=namespace), spec)

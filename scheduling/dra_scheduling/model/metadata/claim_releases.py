"""How the scheduler asks the binder to release the claims of PodGroups: by a condition of the pod that waits for it.

Only the binder may write claims, and a pod that fits nowhere has no BindRequest.

Before it binds more pods, the binder changes the claim's annotation `dra-scheduler.dev/last-decision`, so that a late
release fails.
"""

import re
from collections.abc import Iterable

from dra_scheduling.model.base import Value
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

RELEASE_REQUESTED = "dra-scheduler.dev/ClaimReleaseRequested"
_RELEASE = re.compile(r"ResourceClaim ([\w-]+)/(\w[\w.-]*) at version (\d+) from PodGroup ([\w-]+)")


class ClaimRelease(Value, frozen=True):
    """Take a PodGroup out of a claim's consumers, unless the claim has changed since this resourceVersion."""

    claim: ObjectKey
    version: str
    group_uid: str


def releases_text(releases: Iterable[ClaimRelease]) -> str:
    """Return the message of the condition."""
    return ", ".join(
        f"ResourceClaim {one.claim} at version {one.version} from PodGroup {one.group_uid}" for one in releases
    )


def releases_of(pod: Pod) -> list[ClaimRelease]:
    """Return what is requested for a pending pod. The status of a bound one is written by its kubelet, too."""
    if pod.spec.node_name:
        return []
    return [
        ClaimRelease(ObjectKey(namespace, name), version, uid)
        for one in pod.status.conditions
        if one.type == RELEASE_REQUESTED
        for namespace, name, version, uid in _RELEASE.findall(one.message)
    ]

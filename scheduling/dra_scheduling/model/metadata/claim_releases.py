"""How the scheduler asks the binder to release the claims of PodGroups: by a condition of the pod that waits for it.

Only the binder may write claims, and a pod that fits nowhere has no BindRequest.

Before it binds more pods, the binder changes the claim's annotation `dra-scheduler.dev/last-decision`, so that a late
release fails.

The claim of another namespace is not named. Of those that are reserved for the group, only one has that version.
"""

import re
from collections.abc import Callable, Iterable

from dra_scheduling.model.base import Value
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

RELEASE_REQUESTED = "dra-scheduler.dev/ClaimReleaseRequested"
_RELEASE = re.compile(r"ResourceClaim (?:([\w-]+)/(\w[\w.-]*) )?at version (\d+) from PodGroup ([\w-]+)")


class ClaimRelease(Value, frozen=True):
    """Take a PodGroup out of a claim's consumers, unless the claim has changed since this resourceVersion."""

    claim: ObjectKey
    version: str
    group_uid: str


def releases_text(releases: Iterable[ClaimRelease], namespace: str) -> str:
    """Return the message of the condition for a pod of that namespace."""
    named = ((f"{one.claim} " if one.claim.namespace == namespace else "", one) for one in releases)
    return ", ".join(f"ResourceClaim {key}at version {one.version} from PodGroup {one.group_uid}" for key, one in named)


def requested_releases(pod: Pod) -> str:
    """Return the message of a pending pod's condition. The status of a bound one is written by its kubelet, too."""
    if pod.spec.node_name:
        return ""
    return next((one.message for one in pod.status.conditions if one.type == RELEASE_REQUESTED), "")


def releases_of(pod: Pod, claims: Callable[[], Iterable[ResourceClaim]]) -> list[ClaimRelease]:
    """Return what is requested for a pod; for a claim without a name, the release of each of the group's `claims`."""
    found: list[ClaimRelease] = []
    for namespace, name, version, uid in _RELEASE.findall(requested_releases(pod)):
        if name:
            found.append(ClaimRelease(ObjectKey(namespace, name), version, uid))
        else:
            reserved = (one for one in claims() if any(user.uid == uid for user in one.status.reserved_for))
            found += (ClaimRelease(claim.key, version, uid) for claim in reserved)
    return found

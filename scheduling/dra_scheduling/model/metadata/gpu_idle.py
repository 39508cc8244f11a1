"""The pod condition which says that all GPUs of a pod are idle.

`lastTransitionTime` says since when, and `lastProbeTime` when that was last measured. Whoever writes it may have
stopped, so it is void without a recent proof.
"""

from datetime import UTC, datetime
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.model.metadata.timestamps import timestamp_of
from dra_scheduling.model.pods import GPU_IDLE, Pod, PodCondition

PROOF_SECONDS = 900.0
"""For so long a proof holds."""
SKEW_SECONDS = 5.0
"""A proof may be so far ahead of the reader's clock."""


class IdleSpell(NamedTuple):
    """From when GPUs have been idle, and when that was last `proved`, in seconds since 1970."""

    since: float
    proved: float

    @property
    def lapses_at(self) -> float:
        """When it is void without another proof."""
        return self.proved + PROOF_SECONDS

    def holds_at(self, now: float) -> bool:
        """Whether the proof is neither too old nor in the future."""
        return self.proved - SKEW_SECONDS <= now < self.lapses_at


def idle_condition(pod: Pod) -> PodCondition | None:
    """Return the pod's condition as it is written, void or not."""
    for one in pod.status.conditions:
        if one.type == GPU_IDLE:
            return one
    return None


def unmeasured_because(pod: Pod) -> str:
    """Return why it is no longer known whether a running pod is idle, if it was when that was last known."""
    said = idle_condition(pod)
    if said is None or said.status != "Unknown" or pod.is_finished or pod.metadata.is_deleting:
        return ""
    return said.message or "no reason is given"


def idle_spell(pod: Pod) -> IdleSpell | None:
    """Return what the condition of a running pod says; None if it is dated before the pod's start or its own proof."""
    said = idle_condition(pod)
    if said is None or said.status != "True" or not pod.spec.node_name or pod.is_finished:
        return None
    spell = IdleSpell(timestamp_of(said.last_transition_time), timestamp_of(said.last_probe_time or ""))
    return spell if 0 < timestamp_of(pod.status.start_time) <= spell.since <= spell.proved else None


def pod_idle_since(pod: Pod, now: float) -> float | None:
    """Return since when the pod's GPUs are idle; None if they are not, or its condition is void."""
    spell = idle_spell(pod)
    return spell.since if spell and spell.holds_at(now) else None


def with_idle_spell(pod: Pod, spell: IdleSpell | None) -> Pod:
    """Return the pod with this spell in whole seconds, or with None without the condition."""
    conditions = tuple(one for one in pod.status.conditions if one.type != GPU_IDLE)
    if spell is not None:
        since, proved = (f"{datetime.fromtimestamp(one // 1, UTC):%Y-%m-%dT%H:%M:%SZ}" for one in spell)
        conditions += (PodCondition(GPU_IDLE, "True", last_transition_time=since, last_probe_time=proved),)
    return replace(pod, status=replace(pod.status, conditions=conditions))


def differs_only_in_proof(before: Pod, pod: Pod) -> bool:
    """Whether both have the same spell, and are equal but for its last proof and the words of the condition."""
    old, new = idle_spell(before), idle_spell(pod)
    if old is None or new is None or old.since != new.since:
        return False
    before = replace(before, metadata=replace(before.metadata, resource_version=pod.metadata.resource_version))
    return with_idle_spell(before, None) == with_idle_spell(pod, None)

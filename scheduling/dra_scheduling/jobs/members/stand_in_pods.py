"""Recognizes stand-ins. A stand-in is a pending pod in memory, for a member that is not created yet."""

from dra_scheduling.model.pods import Pod

STAND_IN = "later-member "
"""How the UID of a stand-in begins. No real UID has a space."""


def is_stand_in(pod: Pod) -> bool:
    """Whether the pod exists only in the scheduler, so that nothing may be written about it."""
    return pod.metadata.uid.startswith(STAND_IN)


def uid_prefix_for(leader: Pod) -> str:
    """Return how the UIDs of the stand-ins for a leader's later members begin."""
    return f"{STAND_IN}{leader.metadata.uid} "

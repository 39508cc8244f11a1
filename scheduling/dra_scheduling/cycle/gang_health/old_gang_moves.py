"""The names with which gangs were moved. Only old programs come here, and the searches find no move."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from dra_deprecated.old_places import keep_old_names
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import RELEASED
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.holds import HoldCharge
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.search.victim_search import Victims

SHOWN_NODES = 3
JOB_TRACKING = "batch.kubernetes.io/job-tracking"
MAY_FIT = RELEASED | ClusterEvent.NODE | ClusterEvent.SLICES | ClusterEvent.CHARGES
VictimsFor = Callable[[Sequence[Pod], Sequence[Pod]], Victims | None]


class GangMoveState(Value, frozen=True):
    """By gang, when a move is sought next, and from when on a release brings that forward."""

    times: tuple[tuple[JobKey, float, float], ...] = ()


class NewPlace(NamedTuple):
    """The place for the next pod like `member`, which is running, pending or a stand-in."""

    member: Pod
    subgroup: str
    place: Assignment
    charge: HoldCharge


class Relocation(NamedTuple):
    """The running pods that have to go, and the places that make their parts whole."""

    pods: Sequence[Pod]
    places: Sequence[NewPlace]


class CombinedMove(Relocation):
    """A move with `victims`, which make room for the subgroups that stay."""

    victims: Victims


def may_move(cluster: Cluster, job: Job) -> bool:  # noqa: ARG001  as released
    """Return False: no gang moves."""
    return False


def find_move(*_: object, **__: object) -> None:
    """Return None: no gang moves."""


find_relocation = move_with_victims = move_request = repaired_member = find_move


def move_holds(*_: object, **__: object) -> list[object]:
    """Return nothing: no gang moves."""
    return []


lift_holds = new_places = hosts_left_behind = move_holds


def is_uncounted_loss(pod: Pod) -> bool:
    """Whether the pod is lost, and the status of its Job may not show that yet. The Job's finalizer goes after that."""
    if pod.is_finished:
        return pod.status.phase == "Failed" and JOB_TRACKING in pod.metadata.finalizers
    return pod.metadata.is_deleting


def member_name(pod: Pod) -> str:
    """Return the name of a pod, or of the lost member that it is `standing_in` for."""
    return pod.metadata.name.removeprefix("replacement of ")


keep_old_names(__name__)

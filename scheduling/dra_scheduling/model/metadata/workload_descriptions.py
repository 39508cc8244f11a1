"""The life of a workload, as far as a PodGroup's spec cannot say it. It travels in an annotation of the group."""

from typing import Annotated

from msgspec import Meta

from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.podgroups import NO_CONSTRAINT, TopologyConstraint
from dra_scheduling.model.workload_specs import MemberTemplate, Replicas

DESCRIPTION_ANNOTATION = "dra-scheduler.dev/workload"
SURGE_ANNOTATION = "dra-scheduler.dev/surge"
"""Marks a group that `is_spare` until it starts anew: it may run above the quota, which no scale-up must protect."""
CONFIRMED_ANNOTATION = "dra-scheduler.dev/confirmed-for"
"""The UID of a pod that existed when the group was last compared with its workload."""


class DescribedPart(Value, frozen=True):
    """A subgroup with a life of its own."""

    name: str
    after_ready: tuple[str, ...] = ()
    after_complete: tuple[str, ...] = ()
    """Its pods are created once the parts in `after_ready` run, and these have finished."""
    is_finished: bool = False
    running_minimum: Replicas | None = None
    """Lowers the minimum of the spec once the workload has started."""
    hosts: Annotated[int, Meta(ge=1)] = 1
    """Its pods form indivisible replicas of this size."""
    replicas: Annotated[int, Meta(ge=0, le=10_000)] = 0
    """How many of these are expected. They have their leaves in advance, so the tree stays while they arrive."""
    exclusive_level: str = ""
    """Each of its leaves has a domain of this node label, and gets its other pods once its first one has a node."""
    exclusive_size: Replicas = 0
    """The pods that such a domain must have room for, whatever the minimum."""
    survives_loss: bool = False
    """Whether the workload goes on, or starts again, if pods of this part are deleted."""
    template: MemberTemplate | None = None
    """Of the pods that are created later."""
    most_pods: Annotated[int, Meta(ge=0)] | None = None
    """How many pods its controller creates, if that is fewer than the replicas that are written, which Kueue counts."""
    segments: tuple[Annotated[int, Meta(ge=1)], int] | None = None
    """Their size and first index, in a gang of which several parts can have segments."""
    helper_of: str = ""
    """The workload that creates its one pod. That pod is no member: the gang only starts with room for it."""

    @property
    def is_later(self) -> bool:
        """Whether its pods are created after those of another part."""
        return bool(self.after_ready or self.after_complete)


class LeaderLayout(Value, frozen=True):
    """How a leader and its workers are divided, for any number of them. `size` counts the leader."""

    size: Replicas = 1
    segment_size: Replicas = 0
    is_leader_apart: bool = False
    leader: TopologyConstraint = NO_CONSTRAINT
    workers: TopologyConstraint = NO_CONSTRAINT
    segment: TopologyConstraint = NO_CONSTRAINT
    exclusive_segment_level: str = ""


class DescribedRole(Value, frozen=True):
    """A subgroup that is a leader with its workers, in a gang of several."""

    name: str
    exclusive_level: str = ""
    layout: LeaderLayout | None = None


class Description(Value, frozen=True):
    """What follows from a workload's spec and status. It has no state of pods, which it could outlive."""

    parts: tuple[DescribedPart, ...] = ()
    """Only those of which there is something to say, each after the parts that it waits for."""
    needs: Annotated[int, Meta(ge=1)] | None = None
    """How many of the subgroups that exist at a time are required; None for all."""
    started_by: str = ""
    """The part whose first pod shows that the workload has started. Without one, any bound pod does."""
    attempt: int = 0
    """The restart that `is_finished` and `survives_loss` were said of."""
    is_stopped: bool = False
    """Whether it is suspended, finished or being deleted, so that no pod is created any more."""
    is_spare: bool = False
    """Whether the gang is beyond the replicas of its workload: scaled away, or the surge of an update."""
    is_elastic: bool = False
    """Whether a single new pod is of use to it while it runs."""
    may_grow: bool = False
    exclusive_level: str = ""
    """The whole group has a domain of this node label."""
    layout: LeaderLayout | None = None
    ends: bool | None = None
    """Whether it is a job or a service, where its kind can be either or a label says so."""
    service: str = ""
    """The name of the service that the workload is one revision of."""
    roles: tuple[DescribedRole, ...] = ()
    bundles: tuple[str, ...] = ()
    """The subgroups that only keep several parts in one domain."""
    limits_restarts: bool = False
    """Whether the loss of a worker counts against a number of restarts, after which its replica stays down."""


NO_DESCRIPTION = Description()

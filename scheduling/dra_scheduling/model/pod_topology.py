"""Inter-pod affinity and topology spread constraints (core/v1), and kube-scheduler's arguments for them."""

from typing import Annotated

from msgspec import Meta

from dra_scheduling.model.base import StrictValue, Value
from dra_scheduling.model.node_selectors import LabelSelector

DO_NOT_SCHEDULE, SCHEDULE_ANYWAY = "DoNotSchedule", "ScheduleAnyway"
HONOR, IGNORE = "Honor", "Ignore"
Int32 = Annotated[int, Meta(ge=-(2**31), lt=2**31)]


class PodAffinityTerm(StrictValue, frozen=True):
    """A set of pods, and the node label that defines being near them. Without a label selector the set is empty."""

    topology_key: str = ""
    label_selector: LabelSelector | None = None
    namespaces: tuple[str, ...] = ()
    namespace_selector: LabelSelector | None = None
    match_label_keys: tuple[str, ...] = ()
    mismatch_label_keys: tuple[str, ...] = ()


class WeightedPodAffinityTerm(StrictValue, frozen=True):
    """A term that is worth `weight` (1 to 100) for each pod that matches it."""

    weight: Int32 = 0
    pod_affinity_term: PodAffinityTerm = PodAffinityTerm()


class PodAffinity(StrictValue, frozen=True):
    """The required and preferred terms of pod affinity or of pod anti-affinity."""

    required_during_scheduling_ignored_during_execution: tuple[PodAffinityTerm, ...] = ()
    preferred_during_scheduling_ignored_during_execution: tuple[WeightedPodAffinityTerm, ...] = ()


class TopologySpreadConstraint(StrictValue, frozen=True):
    """How evenly the selected pods are to be spread over the values of a node label."""

    topology_key: str = ""
    when_unsatisfiable: str = ""
    max_skew: Int32 = 0
    label_selector: LabelSelector | None = None
    min_domains: Int32 = 1
    node_affinity_policy: str = HONOR
    node_taints_policy: str = IGNORE
    match_label_keys: tuple[str, ...] = ()


class TopologyArgs(Value, frozen=True, kw_only=True):
    """kube-scheduler's InterPodAffinityArgs and PodTopologySpreadArgs.

    `default_constraints` is None for `defaultingType: System`. An empty list turns default spreading off.
    """

    hard_pod_affinity_weight: int = 1
    ignore_preferred_terms_of_existing_pods: bool = False
    default_constraints: tuple[TopologySpreadConstraint, ...] | None = None


NO_POD_AFFINITY = PodAffinity()
DEFAULT_TOPOLOGY_ARGS = TopologyArgs()

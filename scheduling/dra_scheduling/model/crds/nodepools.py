"""NodePools (karpenter.sh/v1): what nodes may be made, how many, and when they may be taken away again."""

from dra_scheduling.model.base import ClusterScopedObject, Value
from dra_scheduling.model.conditions import Condition, condition_of
from dra_scheduling.model.crds.nodeclaims import DEFAULT_EXPIRY, NodeClassRef, NodeRequirement
from dra_scheduling.model.node_selectors import Taint
from kube_cel.quantity import Quantity


class NodeTemplateMeta(Value, frozen=True):
    """Labels and annotations that every node of the pool gets."""

    labels: dict[str, str] = {}
    annotations: dict[str, str] = {}


class NodeTemplateSpec(Value, frozen=True):
    """The part of a NodeClaim's spec that the pool decides."""

    node_class_ref: NodeClassRef
    requirements: tuple[NodeRequirement, ...]
    taints: tuple[Taint, ...] = ()
    startup_taints: tuple[Taint, ...] = ()
    expire_after: str = DEFAULT_EXPIRY
    termination_grace_period: str = ""


class NodeTemplate(Value, frozen=True):
    """What the pool's NodeClaims start from."""

    spec: NodeTemplateSpec
    metadata: NodeTemplateMeta = NodeTemplateMeta()


class DisruptionBudget(Value, frozen=True):
    """How many nodes (a number, or `10%`) may be taken away at once, and when that holds."""

    nodes: str = "10%"
    reasons: tuple[str, ...] = ()
    schedule: str = ""
    duration: str = ""


class Disruption(Value, frozen=True):
    """When nodes may be taken away."""

    consolidate_after: str = "0s"
    consolidation_policy: str = "WhenEmptyOrUnderutilized"
    budgets: tuple[DisruptionBudget, ...] = (DisruptionBudget(),)


class NodePoolSpec(Value, frozen=True):
    """What the pool is for. Higher `weight` goes first; with `replicas` it is of fixed size."""

    template: NodeTemplate
    disruption: Disruption = Disruption()
    limits: dict[str, Quantity] = {}
    weight: int = 0
    replicas: int | None = None


class NodePoolStatus(Value, frozen=True):
    """What the pool has."""

    conditions: tuple[Condition, ...] = ()
    resources: dict[str, Quantity] = {}
    nodes: int = 0
    node_class_observed_generation: int = 0


class NodePool(ClusterScopedObject, frozen=True):
    """A pool of nodes that may be made."""

    spec: NodePoolSpec
    status: NodePoolStatus = NodePoolStatus()

    @property
    def is_ready(self) -> bool:
        """Whether its controller has found this generation of it, and its node class, fit to make nodes."""
        ready = self.condition("Ready")
        return ready is not None and ready.is_true and ready.observed_generation in {0, self.metadata.generation}

    def condition(self, kind: str) -> Condition | None:
        """Return the condition of that type."""
        return condition_of(self.status.conditions, kind)

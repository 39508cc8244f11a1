"""Whether and how pods are evicted for others."""

from enum import StrEnum

from dra_scheduling.model.base import Value

TAINT_KEY = r"^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$"
FAULT_CONDITION = f"^(?!Ready(=|$)|.*(?<!Not)Ready$){TAINT_KEY[1:-1]}(=True|=False)?$"
"""A type that ends in Ready is true on healthy nodes, so it has to name the status. Kubernetes looks after Ready."""


class EvictionMode(StrEnum):
    """Whether pods are evicted. With `REPORT`, a pod's condition only says who would have to go."""

    ON = "on"
    REPORT = "report"
    OFF = "off"


class Prefer(StrEnum):
    """What is tried first for a job that no node takes: a new node, or victims."""

    PROVISION = "provision"
    EVICT = "evict"


class BudgetPolicy(StrEnum):
    """Which victims go against a PodDisruptionBudget if there is no other way.

    With `WITHIN_QUOTA` those with borrowed GPUs, for a job within its quota. With `BEST_EFFORT` also those of any
    preemption or reclaim, as under kube-scheduler.
    """

    WITHIN_QUOTA = "within-quota"
    RESPECT = "respect"
    BEST_EFFORT = "best-effort"


class EvictionSettings(Value, frozen=True, kw_only=True):
    """The settings of preemption, reclaim and consolidation. `steps` is the budget of one search."""

    mode: EvictionMode = EvictionMode.ON
    prefer: Prefer = Prefer.PROVISION
    budgets: BudgetPolicy = BudgetPolicy.WITHIN_QUOTA
    consolidation: bool = True
    steps: int = 100_000
    brake: bool = True
    """Whether a job that is evicted again and again is spared for a while."""
    fault_taints: frozenset[str] = frozenset()
    """The keys of taints on devices or nodes for which a pod is evicted, so that its controller replaces it."""
    fault_conditions: frozenset[str] = frozenset()
    """The node conditions that count like such a taint: `Type` or `Type=True` while true, `Type=False` while false."""
    fault_limit_percent: float = 10.0
    """Nobody is evicted for taints that more than this share of a driver's devices got at about the same time."""
    reclaim_delay_seconds: float = 0.0
    """For so long after its creation, a job above its quota reclaims no costly victims."""


DEFAULT_EVICTION = EvictionSettings()

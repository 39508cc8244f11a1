"""Every setting that a scheduling decision depends on, declared once.

A row is a variable and a flag of `dra-operator`, a value of the chart, and a flag of `dra simulate`.
`cycle/scheduler_settings.py` turns the rows into the loop's settings. `--help` loads this module, so it imports little.
"""

from enum import StrEnum
from typing import Annotated

import msgspec
from msgspec import Meta

from dra_scheduling.basics.close_attributes import DEFAULT_CLOSE_TEXT, close_attributes_named
from dra_scheduling.basics.features import DEFAULT_FEATURES, Features
from dra_scheduling.basics.scoring import scoring_named
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU_TEXT, gpu_named
from dra_scheduling.jobs.opt_in_terms import opt_in_terms_of
from dra_scheduling.model.crds.podgroups import DEFAULT_STALENESS_SECONDS
from dra_scheduling.model.pods import DEFAULT_SCHEDULER_NAMES
from dra_scheduling.settings.setting import described, duration, settings_in, whole_number
from dra_scheduling.state.maintenance_window import DEFAULT_LEAD_SECONDS
from dra_scheduling.victims.settings import (
    DEFAULT_EVICTION,
    FAULT_CONDITION,
    TAINT_KEY,
    BudgetPolicy,
    EvictionMode,
    Prefer,
)
from dra_scheduling.waits import WaitKind

DEFAULT_RESERVATION_SECONDS = 900.0


class NodeClaimsMode(StrEnum):
    """Who makes nodes for pods that fit nowhere."""

    OWN = "own"
    KARPENTER = "karpenter"
    PLAN = "plan"
    GATE = "gate"
    OFF = "off"

    @property
    def creates(self) -> bool:
        """Whether NodeClaims are created, and those of our group managed."""
        return self in {NodeClaimsMode.OWN, NodeClaimsMode.KARPENTER}


class KueueFractions(StrEnum):
    """What becomes of a pod under Kueue that asks for a fraction of a GPU by an annotation."""

    WARN = "warn"
    REFUSE = "refuse"


class AutoscalerMode(StrEnum):
    """How gangs learn that another program launches nodes for them."""

    AUTO = "auto"
    ASSUME = "assume"
    IGNORE = "ignore"


def _check_spread(text: str) -> None:
    from dra_scheduling.topology.default_spread import default_constraints_of  # noqa: PLC0415  keeps --help fast

    default_constraints_of(text)


class SchedulingOptions(msgspec.Struct, frozen=True, kw_only=True):
    """The scheduling settings as a user writes them: name, type, bounds, default and help of each."""

    scheduler_name: Annotated[
        frozenset[str],
        described(
            "Schedule the pods whose spec.schedulerName is in this comma list.", "a comma list of names", min_length=1
        ),
    ] = DEFAULT_SCHEDULER_NAMES
    opt_in: Annotated[
        str,
        described(
            "What admission does to new pods, as JSON with the chart's values under optIn. It only serves to predict "
            "pods; the chart and dra install set it together with the policy.",
            check=opt_in_terms_of,
        ),
    ] = ""
    feature_gates: Annotated[
        Features,
        described("A comma list of GATE=true or GATE=false. The defaults follow the API server's version."),
    ] = DEFAULT_FEATURES
    gpu: Annotated[
        str,
        described(
            "What queues are charged as gpu. Shares count as fractions unless capacity=none, and partitions by their "
            "size unless partitions=whole.",
            "a comma list of DeviceClasses, extended resources, counter=NAME, capacity=NAME and partitions=whole",
            check=gpu_named,
        ),
    ] = DEFAULT_GPU_TEXT
    scoring: Annotated[
        str,
        described(
            "Choice between nodes. pack: keep large pieces free; kube: kube-scheduler's scores. "
            "Weights may follow: kube,NodeAffinity=5,ImageLocality=0.",
            "pack or kube, then a comma list of RULE=WEIGHT",
            check=scoring_named,
        ),
    ] = "pack"
    close_attributes: Annotated[
        str,
        described(
            "On a node, prefer devices that agree in these attributes, the nearest first. A=B: two names of one "
            "attribute. none: no preference.",
            "none, or a comma list of attributes such as resource.kubernetes.io/pcieRoot",
            check=close_attributes_named,
        ),
    ] = DEFAULT_CLOSE_TEXT
    default_spread: Annotated[
        str,
        described(
            "Spread of pods that have no constraints and belong to a Service or a controller: system (by host and "
            "zone, soft), none, or kube-scheduler's defaultConstraints as JSON.",
            check=_check_spread,
        ),
    ] = "system"
    hard_pod_affinity_weight: Annotated[
        int,
        whole_number("Weight with which a running pod's required affinity attracts the pods that it selects.", 0, 100),
    ] = 1
    ignore_preferred_terms_of_existing_pods: Annotated[
        bool, described("Score by inter-pod affinity only for pods that have preferred terms of their own.")
    ] = False
    cooldown_seconds: Annotated[
        float,
        duration(
            "Hold the devices of a force-deleted pod for this long, or for its grace period and five seconds if "
            "that is longer. After any release, prefer other equivalent devices for this long. off or 0: neither.",
            0,
            3_600,
            off=0,
        ),
    ] = 30.0
    eviction: Annotated[
        EvictionMode,
        described(
            "on: evict pods by preemption, reclaim and consolidation; report: only name the victims on the pod; "
            "off: look for no victims."
        ),
    ] = EvictionMode.ON
    prefer: Annotated[
        Prefer, described("What to try first for a job that fits nowhere. provision: a new node; evict: victims.")
    ] = Prefer.PROVISION
    budgets: Annotated[
        BudgetPolicy,
        described(
            "When a PodDisruptionBudget is violated, if there are no other victims. within-quota: to get borrowed GPUs "
            "for a job within its quota; respect: never; best-effort: also for any preemption or reclaim, as "
            "kube-scheduler."
        ),
    ] = BudgetPolicy.WITHIN_QUOTA
    pod_consolidation: Annotated[
        bool, described("In a cluster with Queues, move preemptible pods to other nodes to make room for a job.")
    ] = True
    eviction_brake: Annotated[
        bool, described("Eviction back-off: protect a job that is evicted repeatedly, for a growing time.")
    ] = True
    quota_remainder: Annotated[
        bool,
        described(
            "Guests, and default-queue while it is unlimited or missing, have what the written quotas leave, and "
            "borrow the rest. false: they are never reclaimed, and default-queue has to exist."
        ),
    ] = True
    shared_queues: Annotated[
        frozenset[Annotated[str, Meta(pattern=r"^(\*|[a-z0-9]([-a-z0-9.]*[a-z0-9])?)$")]],
        described(
            "Queues that take pods from every namespace, although the label dra-scheduler.dev/queue of some namespace "
            "names them. *: all. The chart sets it from tenants.sharedQueues.",
            "a comma list of Queues, or *",
        ),
    ] = frozenset()
    reclaim_delay_seconds: Annotated[
        float,
        duration(
            "Let a new job above its quota wait this long for free room, if a reclaim would lose far more work than "
            "the job gains. off or 0: reclaim at once.",
            0,
            86_400,
            off=0,
        ),
    ] = DEFAULT_EVICTION.reclaim_delay_seconds
    fault_taints: Annotated[
        frozenset[Annotated[str, Meta(pattern=TAINT_KEY)]],
        described(
            "Evict a pod whose device has a taint with one of these keys, so that its controller replaces it. "
            "On a Node, such a taint evicts a pod that has all its GPUs.",
            "a comma list of taint keys, such as gpu.nvidia.com/xid",
        ),
    ] = frozenset()
    fault_conditions: Annotated[
        frozenset[Annotated[str, Meta(pattern=FAULT_CONDITION)]],
        described(
            "While a Node has one of these conditions, place no pods there, and evict a pod that has all its GPUs. "
            "TYPE: while it is true; TYPE=False: while it is false.",
            "a comma list of condition types other than Ready, such as GpuMemWatch. One that ends in Ready needs the "
            "status that is the fault, as in AcceleratedHardwareReady=False",
        ),
    ] = frozenset()
    fault_limit_percent: Annotated[
        float,
        described(
            "Evict nobody for faults that more than this share of a driver's devices, or of the GPU nodes, got at "
            "once. 100: no limit.",
            "a number from 0 to 100",
            ge=0,
            le=100,
        ),
    ] = DEFAULT_EVICTION.fault_limit_percent
    grouping: Annotated[
        bool, described("Make gangs of the pods of JobSets and other owners. They wait for the role podgroups.")
    ] = True
    kueue_fractions: Annotated[
        KueueFractions,
        described("GPU fractions by annotation, which Kueue does not count. refuse: let it wait; warn: place the pod."),
    ] = KueueFractions.REFUSE
    staleness_seconds: Annotated[
        float, duration("Evict a gang that runs below its minimum for this long. off or -1: never.", -1, 86_400, off=-1)
    ] = DEFAULT_STALENESS_SECONDS
    ready_seconds: Annotated[
        float,
        duration("Evict a gang that is bound but not ready within this time. off, 0 or -1: never.", -1, 86_400, off=-1),
    ] = -1.0
    replacement_seconds: Annotated[
        float,
        duration(
            "Hold the places of a running gang for its replacements for this long beyond the "
            "back-off of its owner. off or 0: never, and a repair waits like new work.",
            0,
            3_600,
            off=0,
        ),
    ] = 60.0
    reservation_seconds: Annotated[
        float,
        duration(
            "Let a job that is first in its queue reserve room once it has waited this long. off or -1: never.",
            -1,
            604_800,
            off=-1,
        ),
    ] = DEFAULT_RESERVATION_SECONDS
    maintenance_lead_seconds: Annotated[
        float,
        duration(
            "From this long before its maintenance, a node also refuses pods whose run time is unknown.", 0, 7_776_000
        ),
    ] = DEFAULT_LEAD_SECONDS
    nodeclaims: Annotated[
        NodeClaimsMode,
        described(
            "NodeClaims. own: create and manage them; karpenter: also create them in Karpenter's NodePools, for pods "
            "with DRA devices and gangs; plan: only report which would be created; "
            "gate: only hold new nodes until their DRA drivers have published; off: ignore them."
        ),
    ] = NodeClaimsMode.OWN
    autoscaler: Annotated[
        AutoscalerMode,
        described(
            "Whether gangs count on another program's new nodes. auto: go by Karpenter's objects and Cluster "
            "Autoscaler's Events; assume: also without such a sign; ignore: never."
        ),
    ] = AutoscalerMode.AUTO
    batch_idle_seconds: Annotated[
        float, duration("Plan nodes when no unschedulable pod has joined the batch for this long.", 0, 60)
    ] = 1.0
    batch_max_seconds: Annotated[
        float, duration("Plan at the latest this long after the first pod joined the batch.", 0, 600)
    ] = 10.0
    republish_timeout_seconds: Annotated[
        float,
        duration("Plan no node in place of a Ready node that lost its ResourceSlices for this long.", 0, 3_600),
    ] = WaitKind.REPUBLISHED_SLICES.seconds
    gate_timeout_seconds: Annotated[
        float,
        duration(
            "Give a new node that is ready this long to lose its startup taints and to offer its devices. "
            "0: do not wait for DRA drivers, and use the default for the rest.",
            0,
            86_400,
        ),
    ] = WaitKind.DRA_DRIVER.seconds
    disruption: Annotated[
        bool,
        described("Remove nodes when empty, underutilized, drifted or expired, within disruption budgets."),
    ] = True
    disruption_interval_seconds: Annotated[
        float, duration("Look for nodes to disrupt at this interval.", 0.1, 3_600)
    ] = 10.0
    cycle_pods: Annotated[
        int,
        whole_number(
            "Observe watch events after this many pods, not counting repeated refusals.", 1, 10_000, is_advanced=True
        ),
    ] = 100


DEFAULT_SCHEDULING = SchedulingOptions()
SCHEDULING_SETTINGS = settings_in(SchedulingOptions)

"""The settings of a scheduling loop, and how they follow from the table in `settings/table.py`."""

from typing import Any

from dra_scheduling.basics.close_attributes import DEFAULT_CLOSE, CloseAttributes, close_attributes_named
from dra_scheduling.basics.features import DEFAULT_FEATURES, Features
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU, gpu_named
from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.nodes.launchable_room import LaunchableRoom
from dra_scheduling.devices.ledger import Cooldown
from dra_scheduling.fit.rule import Rule
from dra_scheduling.fit.rules import RULES
from dra_scheduling.fit.scoring.profiles import PACK, profile_named
from dra_scheduling.jobs.members.membership import Grouping
from dra_scheduling.jobs.opt_in_terms import DEFAULT_OPT_IN, OptInTerms, opt_in_terms_of
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.nodeclaims import OWN_GROUP
from dra_scheduling.model.node_faults import FaultMarks
from dra_scheduling.model.pod_topology import DEFAULT_TOPOLOGY_ARGS, TopologyArgs
from dra_scheduling.model.pods import DEFAULT_SCHEDULER_NAMES
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.settings.table import (
    DEFAULT_SCHEDULING,
    AutoscalerMode,
    KueueFractions,
    NodeClaimsMode,
    SchedulingOptions,
)
from dra_scheduling.topology.default_spread import default_constraints_of
from dra_scheduling.victims.settings import DEFAULT_EVICTION, EvictionMode, EvictionSettings


class SchedulerSettings(Value, frozen=True, kw_only=True):
    """What a scheduler is made with.

    A call decides `cycle_pods`, and some retries. `profile` is a score profile, as `scoring_named` reads it. Nodes
    are planned where there are settings in `plan`, and removed where there is an interval in `disruption_seconds`.
    Both wait `republish_seconds` for the slices that a Ready node has lost. A job reserves room once it has waited
    `reservation_seconds`; never if that is negative. A gang that is not ready within `ready_seconds` is freed, if
    that is positive. A search that takes more than `patience_seconds` goes on in the background; None for never.
    """

    scheduler_names: frozenset[str] = DEFAULT_SCHEDULER_NAMES
    opt_in: OptInTerms = DEFAULT_OPT_IN
    features: Features = DEFAULT_FEATURES
    node_class_groups: frozenset[str] | None = None
    delegates: bool = False
    cooldown_seconds: float = 0.0
    republish_seconds: float = 0.0
    cycle_pods: int = DEFAULT_SCHEDULING.cycle_pods
    profile: str = PACK.name
    topology_args: TopologyArgs = DEFAULT_TOPOLOGY_ARGS
    close_attributes: CloseAttributes = DEFAULT_CLOSE
    gpu: DeviceResource = DEFAULT_GPU
    grouping: Grouping = Grouping.SNAPSHOT
    kueue_fractions: KueueFractions = DEFAULT_SCHEDULING.kueue_fractions
    staleness_seconds: float = DEFAULT_SCHEDULING.staleness_seconds
    replacement_seconds: float = DEFAULT_SCHEDULING.replacement_seconds
    reservation_seconds: float = DEFAULT_SCHEDULING.reservation_seconds
    maintenance_lead_seconds: float = DEFAULT_SCHEDULING.maintenance_lead_seconds
    ready_seconds: float = DEFAULT_SCHEDULING.ready_seconds
    autoscaler: AutoscalerMode = DEFAULT_SCHEDULING.autoscaler
    plan: PlanSettings | None = None
    disruption_seconds: float | None = None
    removes_nodes: bool = True
    """Without it, the interval is only that of the search for new nodes that refuse their pods."""
    eviction: EvictionSettings = DEFAULT_EVICTION
    cache_seconds: float = 0.0
    """If positive, what nodes have said to pods is forgotten once no such pod has come for one or two such periods."""
    patience_seconds: float | None = None
    unread_kinds: frozenset[str] = frozenset()
    """The kinds of groups, as in a `JobKey`, of which the cluster may have objects that this scheduler is not shown."""
    yield_seconds: float = 0.0
    """How long a pod of another scheduler may be on its way without a sign of progress; 0 where none is at work."""
    quota_remainder: bool = DEFAULT_SCHEDULING.quota_remainder
    shared_queues: frozenset[str] = DEFAULT_SCHEDULING.shared_queues
    project_wins: bool = False
    """Whether the label `project` overrules the queue of a namespace. Only recordings of earlier releases have that."""

    def new_cluster(self, cooldown: Cooldown | None = None, rules: tuple[Rule[Any], ...] = RULES) -> Cluster:
        """Return an empty cluster with these settings."""
        cluster = Cluster(
            self.scheduler_names,
            self.features,
            self.node_class_groups,
            cooldown,
            rules=rules,
            profile=profile_named(self.profile),
            topology_args=self.topology_args,
            grouping=self.grouping,
            gpu=self.gpu,
            delegates=self.delegates,
            close_attributes=self.close_attributes,
            unread_kinds=self.unread_kinds,
            yield_seconds=self.yield_seconds,
            opt_in=self.opt_in,
        )
        self.configure(cluster)
        return cluster

    def configure(self, cluster: Cluster) -> None:
        """Set what the cluster's rules refuse and count on, such as new nodes, in the loop and in reports alike."""
        cluster.jobs.kueue.refuses_fractions = self.kueue_fractions is KueueFractions.REFUSE
        cluster.reservations.may_evict = self.eviction.mode is EvictionMode.ON
        cluster.maintenance.lead_seconds = self.maintenance_lead_seconds
        cluster.faults.marks = FaultMarks(self.eviction.fault_taints, self.eviction.fault_conditions)
        cluster.faults.limit_percent = self.eviction.fault_limit_percent
        launches = self.plan is not None and not self.plan.is_trial
        cluster.driver_admission.to_come = room = LaunchableRoom(cluster) if launches else None
        cluster.limits.can_be_launched = room.cover if room else None
        cluster.use_remainder(is_on=self.quota_remainder)
        cluster.queue_gate.share(self.shared_queues)
        if self.project_wins:
            cluster.jobs.let_project_win()


DEFAULT_SETTINGS = SchedulerSettings()


def scheduler_settings(
    options: SchedulingOptions, grouping: Grouping, *, owns_all_pools: bool = False
) -> SchedulerSettings:
    """Return the loop's settings for these options. `grouping` is how owners make gangs, unless that is switched off.

    With `owns_all_pools` nodes are also planned in the NodePools of Karpenter, as if it were not there.
    """
    mode = options.nodeclaims
    # To make nodes in the NodePools of others, beside them, would give every pod two.
    keeps_to_own_pools = mode.creates and not owns_all_pools
    plan = PlanSettings(
        idle_seconds=options.batch_idle_seconds,
        max_seconds=options.batch_max_seconds,
        is_trial=mode is NodeClaimsMode.PLAN,
        gate_seconds=options.gate_timeout_seconds,
        minds_karpenter=keeps_to_own_pools,
    )
    return SchedulerSettings(
        scheduler_names=options.scheduler_name,
        opt_in=opt_in_terms_of(options.opt_in),
        features=options.feature_gates,
        node_class_groups=frozenset({OWN_GROUP}) if keeps_to_own_pools else None,
        delegates=mode is NodeClaimsMode.KARPENTER,
        cooldown_seconds=options.cooldown_seconds,
        republish_seconds=options.republish_timeout_seconds,
        cycle_pods=options.cycle_pods,
        profile=options.scoring,
        close_attributes=close_attributes_named(options.close_attributes),
        grouping=grouping if options.grouping else Grouping.OFF,
        replacement_seconds=options.replacement_seconds,
        reservation_seconds=options.reservation_seconds,
        maintenance_lead_seconds=options.maintenance_lead_seconds,
        kueue_fractions=options.kueue_fractions,
        staleness_seconds=options.staleness_seconds,
        ready_seconds=options.ready_seconds,
        autoscaler=options.autoscaler,
        quota_remainder=options.quota_remainder,
        shared_queues=options.shared_queues,
        eviction=EvictionSettings(
            mode=options.eviction,
            prefer=options.prefer,
            budgets=options.budgets,
            consolidation=options.pod_consolidation,
            brake=options.eviction_brake,
            reclaim_delay_seconds=options.reclaim_delay_seconds,
            fault_taints=options.fault_taints,
            fault_conditions=options.fault_conditions,
            fault_limit_percent=options.fault_limit_percent,
        ),
        gpu=gpu_named(options.gpu),
        topology_args=TopologyArgs(
            hard_pod_affinity_weight=options.hard_pod_affinity_weight,
            ignore_preferred_terms_of_existing_pods=options.ignore_preferred_terms_of_existing_pods,
            default_constraints=default_constraints_of(options.default_spread),
        ),
        plan=plan if mode.creates or plan.is_trial else None,
        disruption_seconds=options.disruption_interval_seconds if mode.creates and options.disruption else None,
    )

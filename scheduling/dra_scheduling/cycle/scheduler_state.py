"""What a scheduling loop is made from: its settings, and what an earlier one remembered."""

from typing import Any

from msgspec import field

from dra_scheduling.basics.close_attributes import DEFAULT_CLOSE, CloseAttributes
from dra_scheduling.basics.features import DEFAULT_FEATURES, Features
from dra_scheduling.charges.entries import LastCharge
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU
from dra_scheduling.cluster.cluster import DEFAULT_SCHEDULER_NAMES, Cluster
from dra_scheduling.cycle.attempts.mix_learning import MixState
from dra_scheduling.cycle.background.searches import BackgroundState
from dra_scheduling.cycle.evictions.eviction_tracker import DecidedState
from dra_scheduling.cycle.evictions.faulty_devices import FaultState
from dra_scheduling.cycle.gang_health.held_replacements import DEFAULT_SECONDS, ReplacementsState
from dra_scheduling.cycle.gang_health.leader_admission import LeadersState
from dra_scheduling.cycle.gang_health.repair import GangMoveState, SpareState
from dra_scheduling.cycle.gang_health.stale_gangs import StaleState
from dra_scheduling.cycle.gang_health.unready_gangs import NO_TIMEOUT, UnreadyState
from dra_scheduling.cycle.holds.backfill_reservations import DEFAULT_WAIT, ReserveState
from dra_scheduling.cycle.holds.forced_deletions import PodCooldown
from dra_scheduling.cycle.holds.held_moves import HeldMove
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.nodes.disrupt import DisruptState
from dra_scheduling.cycle.nodes.provisioner import ProvisionState
from dra_scheduling.cycle.pending.pending_pods import PendingState
from dra_scheduling.cycle.pending.share_changes import Shares
from dra_scheduling.cycle.pending.victim_changes import VictimChangeState
from dra_scheduling.cycle.search_policy import PausedSearch
from dra_scheduling.devices.ledger import Charge, Cooldown, Holder
from dra_scheduling.fit.rule import Rule
from dra_scheduling.fit.rules import RULES
from dra_scheduling.fit.scoring.profiles import PACK, profile_named
from dra_scheduling.jobs.members.membership import Grouping
from dra_scheduling.jobs.staleness import DEFAULT_GRACE
from dra_scheduling.model.base import Value
from dra_scheduling.model.claims import AllocationResult
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.model.pod_topology import DEFAULT_TOPOLOGY_ARGS, TopologyArgs
from dra_scheduling.provisioning.expected_devices import VanishedPool
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.state.assignments import Assignment, Promise
from dra_scheduling.victims.settings import DEFAULT_EVICTION, EvictionSettings

CYCLE_PODS = 100


class SchedulerSettings(Value, frozen=True, kw_only=True):
    """What a scheduler is made with.

    At most `cycle_pods` are decided in one call. `profile` is a score profile, as `scoring_named` reads it. Nodes
    are planned where there are settings in `plan`, and removed where there is an interval in `disruption_seconds`.
    Both wait `republish_seconds` for the slices that a Ready node has lost. A job reserves room once it has waited
    `reservation_seconds`; never if that is negative. A gang that is not ready within `ready_seconds` is freed, if
    that is positive. A search that takes more than `patience_seconds` goes on in the background; None for never.
    """

    scheduler_names: frozenset[str] = DEFAULT_SCHEDULER_NAMES
    features: Features = DEFAULT_FEATURES
    node_class_groups: frozenset[str] | None = None
    delegates: bool = False
    cooldown_seconds: float = 0.0
    republish_seconds: float = 0.0
    cycle_pods: int = CYCLE_PODS
    profile: str = PACK.name
    topology_args: TopologyArgs = DEFAULT_TOPOLOGY_ARGS
    close_attributes: CloseAttributes = DEFAULT_CLOSE
    gpu: DeviceResource = DEFAULT_GPU
    grouping: Grouping = Grouping.SNAPSHOT
    staleness_seconds: float = DEFAULT_GRACE
    replacement_seconds: float = DEFAULT_SECONDS
    reservation_seconds: float = DEFAULT_WAIT
    ready_seconds: float = NO_TIMEOUT
    plan: PlanSettings | None = None
    disruption_seconds: float | None = None
    eviction: EvictionSettings = DEFAULT_EVICTION
    cache_seconds: float = 0.0
    """If positive, what nodes have said to pods is forgotten once no such pod has come for one or two such periods."""
    patience_seconds: float | None = None

    def new_cluster(self, cooldown: Cooldown | None = None, rules: tuple[Rule[Any], ...] = RULES) -> Cluster:
        """Return an empty cluster with these settings."""
        return Cluster(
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
        )


class SchedulerState(Value, frozen=True, kw_only=True):
    """Everything that a scheduler remembers besides the objects that it has observed."""

    is_leading: bool = False
    pending: PendingState = PendingState()
    provision: ProvisionState | None = None
    disrupt: DisruptState | None = None
    leaders: LeadersState = LeadersState()
    stale: StaleState = StaleState()
    gang_moves: GangMoveState = GangMoveState()
    unready: UnreadyState = UnreadyState()
    evictions: DecidedState = DecidedState()
    faults: FaultState = FaultState()
    cooldown: tuple[tuple[DeviceID, float], ...] = ()
    charges: tuple[tuple[DeviceID, Charge], ...] = ()
    kept_queues: dict[str, str] = field(default_factory=dict)
    last_charges: tuple[LastCharge, ...] = ()
    forced_deletions: tuple[PodCooldown, ...] = ()
    released_claims: dict[str, tuple[Holder, ...]] = field(default_factory=dict)
    dropped_decisions: tuple[str, ...] = ()
    unanswered_holds: dict[str, tuple[str, ...]] = field(default_factory=dict)
    vanished_pools: tuple[VanishedPool, ...] = ()
    assignments: tuple[Assignment, ...] = ()
    promises: tuple[Promise, ...] = ()
    heirs: tuple[str, ...] = ()
    holds: tuple[Hold, ...] = ()
    writes_holds: bool = False
    replacements: ReplacementsState = ReplacementsState()
    spares: SpareState = SpareState()
    reserve: ReserveState = ReserveState()
    moves: tuple[HeldMove, ...] = ()
    """The moves among `holds`, in short. They are restored only where `holds` lacks them, as in older recordings."""
    paused_searches: dict[str, PausedSearch] = field(default_factory=dict)
    allocations: tuple[tuple[ObjectKey, AllocationResult], ...] = ()
    shares: Shares = field(default_factory=dict)
    victim_changes: VictimChangeState = VictimChangeState()
    node_claims: tuple[NodeClaim, ...] = ()
    mix: MixState = MixState()
    background: BackgroundState = BackgroundState()


DEFAULT_SETTINGS = SchedulerSettings()

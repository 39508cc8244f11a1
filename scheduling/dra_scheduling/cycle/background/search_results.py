"""What a search in the background has found. Results are proposals, and name pods by UID."""

from typing import Literal

from msgspec import field

from dra_scheduling.basics.refusals import FOR_SHORT_TEXTS, ClusterEvent, FoldedReason
from dra_scheduling.model.base import Value
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.provisioning.result import ProvisioningResult
from dra_scheduling.state.assignments import PreemptionDelay, RemarkPart
from dra_scheduling.state.gang_refusals import GangRefusal
from dra_scheduling.victims.eviction_units import Tier


class FoundPlace(Value, frozen=True):
    """The node and the devices of one pod."""

    uid: str
    node: str
    devices: tuple[DeviceID, ...]


class FoundRefusal(Value, frozen=True):
    """The outcome of a pod that has no place. `kind` is the name of its type."""

    uid: str
    kind: Literal["Unschedulable", "Waiting", "OutOfBudget"]
    message: str
    reasons: tuple[FoldedReason, ...]
    wake: ClusterEvent
    gang: GangRefusal | None = None


class FoundUnit(Value, frozen=True):
    """Victims that go together, and the node of each."""

    uids: tuple[str, ...]
    tier: Tier
    is_surplus: bool
    nodes: tuple[str, ...]


class FoundVictims(Value, frozen=True, kw_only=True):
    """The result of a search for victims; without `places` there are none. `pods_on` digests the pods of each node."""

    places: tuple[FoundPlace, ...] = ()
    reason: str = ""
    units: tuple[FoundUnit, ...] = ()
    violating: tuple[str, ...] = ()
    is_last_resort: bool = False
    moved: tuple[str, ...] = ()
    """The victims of a reclaim that need another place. In a consolidation all do."""
    grounds: dict[str, str] | None = None
    """Why victims go that neither move nor go for the `reason`. Old recordings have the next two fields instead."""
    overruns: tuple[str, ...] = ()
    idle: tuple[str, ...] = ()
    later: tuple[str, ...] = ()
    """The replicas that move in their turn."""
    outages: int | None = None
    """How many services lose their last ready replica; None in old recordings."""
    damage: tuple[int, ...] = ()
    spared: dict[str, int] = field(default_factory=dict)
    pods_on: dict[str, str] = field(default_factory=dict)
    room: tuple[int, ...] = ()
    """For each demand of a gang, how many pods its domain takes at most once the victims are gone."""
    message: str = ""
    retry_at: float | None = None
    searched: dict[str, int] = field(default_factory=dict)
    steps: int = 0
    is_delayed: bool = False
    parts: tuple[RemarkPart, ...] = field(default=(), name=FOR_SHORT_TEXTS)
    delay: PreemptionDelay | None = None


class BackgroundResult(Value, frozen=True, kw_only=True):
    """The places of a job, its refusals and victims, or a plan. `basis` digests what no rule would check again."""

    basis: str
    places: tuple[FoundPlace, ...] = ()
    refusals: tuple[FoundRefusal, ...] = ()
    victims: FoundVictims | None = None
    plan: ProvisioningResult | None = None

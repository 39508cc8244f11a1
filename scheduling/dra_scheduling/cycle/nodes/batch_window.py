"""The batching window for provisioning: pods that arrive together are planned together, and so share nodes.

The window opens with its first pod, and grows by `idle_seconds` with each new one. It ends when none has joined for
that long, `max_seconds` after the first at the latest, or at once when it is full.
"""

import heapq
from collections.abc import Callable, Sequence

import msgspec

from dra_scheduling.charges.queue_limits import OVER_LIMIT, OVER_QUOTA
from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.fit.plugins.node_unschedulable import starts_with_node
from dra_scheduling.model.base import Value
from dra_scheduling.model.pods import Pod
from dra_scheduling.settings.table import DEFAULT_SCHEDULING
from dra_scheduling.state.assignments import Outcome, Refused
from dra_scheduling.victims.preemptor import refused_among

MOST_PODS = 2_000
"""So many pods go into one plan."""


class PlanSettings(Value, frozen=True, kw_only=True):
    """How nodes are planned. With `is_trial` pods' conditions name what would be made, and nothing is.

    A node made for a pod is waited for while it has a taint that nobody planned with, `gate_seconds` at most. With
    `minds_karpenter` no node is planned for a pod that Karpenter may be at work for.
    """

    idle_seconds: float = DEFAULT_SCHEDULING.batch_idle_seconds
    max_seconds: float = DEFAULT_SCHEDULING.batch_max_seconds
    most_pods: int = MOST_PODS
    is_trial: bool = False
    gate_seconds: float = DEFAULT_SCHEDULING.gate_timeout_seconds
    minds_karpenter: bool = False
    skips_unserved: bool = True
    """Whether a job that is proved to get no node is left out of plans. It is off only to replay earlier releases."""


class BatchState(Value, frozen=True, kw_only=True):
    """Everything that a batch remembers, for a snapshot."""

    gathered: dict[str, Refused] = msgspec.field(default_factory=dict)
    postponed: dict[str, Refused] = msgspec.field(default_factory=dict)
    timers: tuple[tuple[float, str], ...] = ()
    first: float = 0.0
    last: float = 0.0


class PlanBatch:
    """Pods that were gathered for the next plan, and pods that were postponed, by UID with what refused them."""

    __slots__ = ("_first", "_gathered", "_last", "_postponed", "_settings", "_timers")

    def __init__(self, settings: PlanSettings, state: BatchState = BatchState()) -> None:  # noqa: B008  it is frozen
        self._settings = settings
        self._gathered = dict(state.gathered)
        self._postponed = dict(state.postponed)
        self._timers = list(state.timers)
        self._first, self._last = state.first, state.last

    @property
    def state(self) -> BatchState:
        """The state from which another one can be made."""
        return BatchState(
            gathered=dict(self._gathered),
            postponed=dict(self._postponed),
            timers=tuple(self._timers),
            first=self._first,
            last=self._last,
        )

    def __len__(self) -> int:
        return len(self._gathered) + len(self._postponed)

    def gather(self, uid: str, refused: Refused, now: float) -> None:
        """Let the pod be part of the next plan."""
        if not self._gathered:
            self._first = now
        if uid not in self._gathered:
            self._last = now
        self._gathered[uid] = refused

    def postpone(self, uid: str, until: float, refused: Refused) -> None:
        """Let the pod be gathered at that time; a pod that is postponed already keeps its time."""
        if uid not in self._postponed:
            heapq.heappush(self._timers, (until, uid))
        self._postponed[uid] = refused

    def drop(self, uid: str) -> None:
        """Forget the pod."""
        self._gathered.pop(uid, None)
        self._postponed.pop(uid, None)

    def drop_postponed(self, uid: str) -> None:
        """Forget that the pod was postponed: it is being planned for."""
        self._postponed.pop(uid, None)

    def advance(self, now: float) -> tuple[str, ...]:
        """Gather the postponed pods whose time has come; return whose timers have ended."""
        ended = []
        while self._timers and self._timers[0][0] <= now:
            _, uid = heapq.heappop(self._timers)
            ended.append(uid)
            if uid in self._postponed:
                self.gather(uid, self._postponed.pop(uid), now)
        return tuple(ended)

    def next_time(self) -> float | None:
        """Return when the next plan is due or a postponed pod is gathered, None if never."""
        times = [until for until, _ in self._timers[:1]]
        if len(self._gathered) >= self._settings.most_pods:
            times.append(self._first)
        elif self._gathered:
            times.append(min(self._last + self._settings.idle_seconds, self._first + self._settings.max_seconds))
        return min(times, default=None)

    @property
    def is_empty(self) -> bool:
        """Whether no pod is gathered; some may be postponed."""
        return not self._gathered

    @property
    def refusals(self) -> dict[str, Refused]:
        """What refused each pod, gathered or postponed."""
        return {**self._postponed, **self._gathered}

    def take(self, now: float, in_turns: Callable[[Sequence[Pod]], Sequence[Pod]] = list) -> tuple[str, ...]:
        """Return the pods of the next plan, the most important first. What is left is due at once."""
        pods = in_turns(sorted((one.pod for one in self._gathered.values()), key=lambda pod: pod.rank))
        ordered = [pod.metadata.uid for pod in pods[: self._settings.most_pods]]
        for uid in ordered:
            del self._gathered[uid]
        self._first = now - self._settings.max_seconds
        return tuple(ordered)


def is_for_nodes(cluster: Cluster, outcome: Refused) -> bool:
    """Whether a plan could help: the nodes refuse the pod, and it is no daemon that only waits for its own node."""
    is_refused = bool(refused_among(cluster, (outcome,))) and all(reason.nodes for reason in outcome.reasons)
    return is_refused and not starts_with_node(outcome.pod)


def is_over_limit(outcome: Outcome) -> bool:
    """Whether a limit or quota of its queue refuses the pod, which victims could change."""
    return isinstance(outcome, Refused) and any(one.reason in {OVER_LIMIT, OVER_QUOTA} for one in outcome.reasons)

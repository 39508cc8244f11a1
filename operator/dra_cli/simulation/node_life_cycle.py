"""Nodes over simulated time: NodeClaims come up after a while, and disrupted ones are drained and removed."""

from collections.abc import Mapping, Sequence
from math import inf

from msgspec.structs import replace

from dra_cli.simulation.cluster import SimulatedCluster
from dra_cli.simulation.provider import Provider
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.events import DisruptionWrites
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.disruption import (
    AbandonDecision,
    Close,
    Create,
    MarkClosed,
    MarkNodeClaim,
    MarkUnfit,
    Remove,
    Reopen,
    Stay,
    Step,
    Uncordon,
)
from dra_scheduling.inventory.replacements import CLOSED, DISRUPTION, UNFIT
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.model.storage import CSINode
from dra_scheduling.nodeclaims import conditions as life_cycle
from dra_scheduling.nodeclaims.decision_annotations import RETRY_AFTER
from dra_scheduling.nodeclaims.steps import ChangeNode, ChangeStatus, Evict
from dra_scheduling.nodeclaims.termination import termination_step
from dra_scheduling.nodeclaims.unfit_mark import UnfitMark
from dra_scheduling.provisioning import is_in_flight
from dra_scheduling.provisioning.instance_catalogue import Catalogue
from dra_scheduling.wire import KubernetesObject

DRAIN = "NodeRemoval"
DRAIN_SECONDS = 30.0
"""A node whose pods do not go is looked at so often."""


class SimulatedNodes:
    """The simulated roles that write NodeClaims, and a cloud whose machines take `launch_seconds` to come up."""

    def __init__(self, played: SimulatedCluster, scheduler: Scheduler, launch_seconds: float) -> None:
        self._played, self._api, self._cluster, self._scheduler = played, played.api, played.cluster, scheduler
        self._launch_seconds = launch_seconds
        self._catalogue = Catalogue(played.cluster)
        self._due: dict[str, float] = {}
        """When each NodeClaim that is on its way, or on its way out, is looked at next."""
        self._retried: set[str] = set()
        """The UIDs of the pods whose unfit node was deleted."""
        for claim in self._api.of(NodeClaim):
            self._observe(claim, exists=True)
        self._api.watchers.append(self._observe)
        played.disrupt = self._write

    def next_time(self) -> float:
        """Return when there is something to do, infinity for never."""
        return min(self._due.values(), default=inf)

    def advance(self) -> None:
        """Do what is due."""
        for name in sorted(name for name, time in self._due.items() if time <= self._api.time):
            del self._due[name]
            if (claim := self._api.get(NodeClaim, ObjectKey("", name))) is not None:
                (self._drain if claim.metadata.is_deleting else self._launch)(claim)

    def _observe(self, value: KubernetesObject, *, exists: bool) -> None:
        if not isinstance(value, NodeClaim):
            return
        if not exists:
            self._due.pop(value.name, None)
        elif value.metadata.is_deleting:
            self._due[value.name] = self._api.time
        elif is_in_flight(self._cluster, value):
            self._due.setdefault(value.name, self._api.time + self._launch_seconds)

    def _launch(self, claim: NodeClaim) -> None:
        slices = self._api.of(ResourceSlice) if self._cluster.node_of(claim) else ()
        if arrivals := Provider(self._cluster, self._catalogue, slices, time_of(self._api.time)).arrivals(claim):
            self._played.bring_up(arrivals)
            self._due.pop(claim.name, None)
        else:
            self._api.remove(claim)

    def _drain(self, claim: NodeClaim) -> None:
        api, state = self._api, self._cluster.node_of(claim)
        if state is None or claim.holds(life_cycle.DRAINED):
            self._remove(claim, None if state is None else state.node)
            return
        pods = [pod for pod in self._cluster.placements.pods_on(state.node.name) if pod.spec.node_name]
        self._due[claim.name] = api.time
        match termination_step(claim, (state.node,), pods, time_of(api.time)):
            case ChangeNode():
                self._close(state.node.name, is_closed=True)
            case ChangeStatus(status=status):
                api.put(replace(claim, status=status))
            case step:
                for pod in (*step.pods, *step.forced) if isinstance(step, Evict) else ():
                    self._played.evictions.evict(pod, DRAIN, is_forced=isinstance(step, Evict) and pod in step.forced)
                self._due[claim.name] = api.time + DRAIN_SECONDS

    def _remove(self, claim: NodeClaim, node: Node | None) -> None:
        api = self._api
        if node is not None:
            for pod in self._cluster.placements.pods_on(node.name):
                if pod.spec.node_name and api.get(Pod, pod.key):
                    self._played.evictions.evict(pod, DRAIN, is_forced=True)
                    self._played.evictions.end(api.get(Pod, pod.key) or pod)
            api.remove(node)
            for published in api.of(ResourceSlice):
                if published.spec.node_name == node.name:
                    api.remove(published)
            if (drivers := api.get(CSINode, ObjectKey("", node.name))) is not None:
                api.remove(drivers)
        api.remove(claim)

    def _write(self, steps: Sequence[Step]) -> None:  # noqa: C901  one case for each step
        for step in steps:
            match step:
                case Create(claim=claim):
                    self._api.put(claim)
                case MarkNodeClaim(claim=claim, record=record):
                    self._annotate(claim, {DISRUPTION: record.text})
                case MarkClosed(claim=claim, record=closed):
                    self._annotate(claim, {CLOSED: closed.text if closed else ""})
                case MarkUnfit(claim=claim, mark=mark):
                    self._mark_unfit(claim, mark)
                case AbandonDecision(claim=claim, retry_after=until):
                    self._annotate(claim, {DISRUPTION: "", RETRY_AFTER: until})
                case Remove(claim=claim):
                    self._delete(claim)
                case Close(node=node) | Reopen(node=node):
                    self._close(node, is_closed=isinstance(step, Close))
                case Stay(claim=claim, notice=notice, is_merge_over_budget=True):
                    self._api.forbidden_merges.setdefault(claim.metadata.labels.get(NODE_POOL_LABEL, ""), notice)
                case Stay() | Uncordon():
                    pass
        created = frozenset(step.claim.name for step in steps if isinstance(step, Create))
        self._scheduler.observe(DisruptionWrites(created), self._api.time)

    def _mark_unfit(self, claim: NodeClaim, mark: UnfitMark | None) -> None:
        """No simulated node mends itself, so it goes at once. No type backs off, so each pod gets one more try."""
        if mark is None or mark.pod_uid in self._retried:
            self._annotate(claim, {UNFIT: mark.text if mark else ""})
        else:
            self._retried.add(mark.pod_uid)
            self._delete(claim)

    def _annotate(self, claim: NodeClaim, changes: Mapping[str, str]) -> None:
        if (stored := self._api.get(NodeClaim, ObjectKey("", claim.name))) is not None:
            notes = {key: text for key, text in {**stored.metadata.annotations, **changes}.items() if text}
            self._api.put(replace(stored, metadata=replace(stored.metadata, annotations=notes)))

    def _delete(self, claim: NodeClaim) -> None:
        if (stored := self._api.get(NodeClaim, ObjectKey("", claim.name))) is not None:
            meta = replace(
                stored.metadata, deletion_timestamp=time_of(self._api.time), finalizers=(life_cycle.TERMINATION,)
            )
            self._api.put(replace(stored, metadata=meta))

    def _close(self, name: str, *, is_closed: bool) -> None:
        if (node := self._api.get(Node, ObjectKey("", name))) is not None:
            others = tuple(one for one in node.spec.taints if one.key != life_cycle.DISRUPTED_TAINT.key)
            taints = (*others, life_cycle.DISRUPTED_TAINT) if is_closed else others
            self._api.put(replace(node, spec=replace(node.spec, taints=taints)))

"""Plays a drain, or files that replace objects, until nothing more follows from it."""

from collections.abc import Mapping, Sequence
from enum import StrEnum
from functools import partial
from math import inf

import msgspec
from msgspec.structs import replace

from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_cli.emulation.simulated_settings import LAUNCH_SECONDS
from dra_cli.emulation.storage.immediate_provisioner import with_immediate_volumes
from dra_cli.simulation.cluster import EVICTION_HORIZON_SECONDS, SimulatedCluster, Watcher
from dra_cli.simulation.node_life_cycle import DRAIN, SimulatedNodes
from dra_cli.simulation.preview.controllers import Controllers
from dra_cli.simulation.preview.drain import BlockedPod, Drain
from dra_cli.simulation.rolling_updates import rolling_updates
from dra_cli.simulation.simulate import Whose, begun, simulation_of
from dra_reports.listings.eviction_rows import PodEviction, charged_queue
from dra_reports.listings.simulation_result import Simulation
from dra_scheduling.cycle.warm_cluster import WarmCluster

QUIET_SECONDS = 3_600.0
"""It ends no sooner after the last eviction. That covers the fixed delays, as of a Job's back-off or a Queue's move."""
LONGEST_SECONDS = 7 * 86_400.0


class ReplacementFate(StrEnum):
    """What has become of an evicted pod's replacement in the end."""

    RUNS = "Runs"
    WAITS = "Waits"
    GONE = "Gone"


class ForeseenEviction(msgspec.Struct, frozen=True, kw_only=True):
    """An eviction, and the `fate` of the pod's replacement. `anyway` is the time of the eviction without the change."""

    eviction: PodEviction
    queue: str
    fate: ReplacementFate
    new_node: str = ""
    anyway: float | None = None


class Preview(msgspec.Struct, frozen=True, kw_only=True):
    """The cluster after so many `seconds`, with the evictions in the order of time."""

    simulation: Simulation
    seconds: float
    evictions: tuple[ForeseenEviction, ...]
    drained: tuple[str, ...] = ()
    blocked: tuple[BlockedPod, ...] = ()

    @property
    def times(self) -> dict[str, float]:
        """When each pod is evicted, by its UID."""
        return {one.eviction.pod.metadata.uid: one.eviction.time for one in self.evictions}

    @property
    def needs_comparison(self) -> bool:
        """Whether any of the evictions might happen without the change, too."""
        return not all(map(self._is_of_drain, self.evictions))

    def compared(self, unchanged: Mapping[str, float]) -> Preview:
        """Return the preview with the `times` of one without the change."""
        marked = (
            one if self._is_of_drain(one) else replace(one, anyway=unchanged.get(one.eviction.pod.metadata.uid))
            for one in self.evictions
        )
        return replace(self, evictions=tuple(marked))

    def _is_of_drain(self, one: ForeseenEviction) -> bool:
        return one.eviction.reason == DRAIN and one.eviction.pod.spec.node_name in self.drained


def preview(
    manifests: LoadedManifests,
    drained: Sequence[str] = (),
    whose: Whose = Whose.OURS,
    watchers: Sequence[Watcher] = (),
    *,
    seconds: float | None = None,
    warm: WarmCluster | None = None,
) -> Preview:
    """Return what follows from the manifests and a drain of these nodes: in so many `seconds`, or else in all."""
    manifests = with_immediate_volumes(manifests)
    played = begun(manifests, whose, watchers, warm=warm)
    played.updates = rolling_updates(played.api)
    nodes, controllers = SimulatedNodes(played, played.scheduler, LAUNCH_SECONDS), Controllers(played)
    drain, api, quiet = Drain(played, drained), played.api, _quiet_seconds(played)
    queues: list[str] = []
    played.evictions.watchers.append(lambda pod: queues.append(charged_queue(played.cluster, pod)))
    while True:
        following, grace_end = played.advance()
        has_acted = nodes.next_time() <= api.time
        nodes.advance()
        if any([has_acted, drain.advance(), controllers.advance()]):
            continue
        last = played.evictions.done[-1].time if played.evictions.done else played.start
        lasting = min(max(last, grace_end if grace_end < inf else 0.0) + quiet - played.start, LONGEST_SECONDS)
        lasting = lasting if seconds is None else seconds
        following = min(following, nodes.next_time(), controllers.next_time())
        if following > played.start + max(lasting, 1.0):
            break
        api.time = max(api.time, following)
    return Preview(
        simulation=simulation_of(played, manifests.objects),
        seconds=lasting,
        evictions=tuple(map(partial(_foreseen, controllers), played.evictions.done, queues, strict=True)),
        drained=tuple(drained),
        blocked=tuple(drain.blocked()),
    )


def _quiet_seconds(played: SimulatedCluster) -> float:
    """Return for how long an eviction can be put off by the settings and the Queues."""
    settings, tree = played.scheduler.settings, played.cluster.queues
    delays = [settings.eviction.reclaim_delay_seconds, settings.staleness_seconds, settings.reservation_seconds]
    for terms in map(tree.terms, tree.objects):
        minimums = terms.preempt_min_runtime, terms.reclaim_min_runtime, terms.consolidation_min_runtime
        delays += filter(None, minimums)
    return max(QUIET_SECONDS, max(delays) + EVICTION_HORIZON_SECONDS)


def _foreseen(controllers: Controllers, eviction: PodEviction, queue: str) -> ForeseenEviction:
    successor = controllers.successor_of(eviction.pod)
    node = "" if successor is None or successor.metadata.is_deleting else successor.spec.node_name
    fate = ReplacementFate.GONE if successor is None else ReplacementFate.RUNS if node else ReplacementFate.WAITS
    return ForeseenEviction(eviction=eviction, queue=queue, fate=fate, new_node=node)

"""Small plays of the backlog for the guard of work. Dice say what takes how long, so each run is the same."""

from collections.abc import Callable, Sequence
from unittest.mock import patch

from dra_bench.backlog import Backlog, BacklogPlay
from dra_bench.backlog_mixes import ALL_TRAITS
from dra_bench.backlog_traits.probes import Probes
from dra_bench.backlog_traits.trait import Trait
from dra_bench.world import node_name
from dra_operator.roles.scheduler.samplers import queue_positions
from dra_scheduling.basics.times import time_of
from dra_soak.idleness.prometheus import GpuTrack
from dra_soak.idleness.use_plans import MEASURED
from dra_soak.replica import Replica
from dra_soak.stored import devices_of

SMALL = Backlog(32, 40)
"""It has more sets of equal jobs than are asked after each change."""
SETTLE_SECONDS = 2_400.0
SMALL_MIX, MIX_SETTLE_SECONDS = Backlog(6, 6), 120.0
"""The traits add two nodes and four jobs."""
FORECAST_SECONDS = 900.0
"""The forecast has a row of its own. At its usual pace it would hide all other work."""


def at_rest(*settings: tuple[str, str]) -> BacklogPlay:
    """Return a play in which the first victims have left, and the safety net has passed."""
    return _settled(SMALL, SETTLE_SECONDS, settings)


def _settled(
    row: Backlog, seconds: float, settings: Sequence[tuple[str, str]] = (), traits: Sequence[type[Trait]] = ()
) -> BacklogPlay:
    play = BacklogPlay(row, 0, replica=Replica, traits=traits)
    play.scheduler.environment.update(settings)
    play.others.start()
    play.scheduler.start()
    play.site.loop.advance(seconds)
    return play


def after(change: Callable[[BacklogPlay], None], seconds: float) -> Callable[[], None]:
    """Return what plays a change of the cluster at rest, and so many seconds from then on."""
    return _going_on(at_rest(MEASURED) if change is idle_pods else at_rest(), change, seconds)


def with_everything(seconds: float) -> Callable[[], None]:
    """Return what plays so many seconds of arrivals and ends in the cluster with all traits."""
    with patch.object(queue_positions, "ROUND_SECONDS", FORECAST_SECONDS):
        play = _settled(SMALL_MIX, MIX_SETTLE_SECONDS, traits=(*ALL_TRAITS, Probes))
    return _going_on(play, arrivals, seconds)


def _going_on(play: BacklogPlay, change: Callable[[BacklogPlay], None], seconds: float) -> Callable[[], None]:
    def go_on() -> None:
        evictions = play.site.evictions
        change(play)
        with patch.object(queue_positions, "ROUND_SECONDS", FORECAST_SECONDS):
            play.site.loop.advance(seconds)
        if failures := play.scheduler.failures + play.others.failures:
            raise RuntimeError(failures[0])
        if change is idle_pods and play.site.evictions == evictions:
            raise RuntimeError("no idle pod was evicted")

    return go_on


def nothing(_: BacklogPlay) -> None:
    """Leave the cluster as it is."""


def arrivals(play: BacklogPlay) -> None:
    """Let jobs arrive and end."""
    play.site.begin()


def idle_pods(play: BacklogPlay) -> None:
    """Give the second team a `maxIdleTime`, and let Prometheus show the GPUs of every fourth pod as idle."""
    stored, now = play.site.stored, play.site.loop.now
    stored.patch(stored.get("Queue", "", play.site.workload.teams[1].name), {"spec": {"maxIdleTime": "60s"}})
    for pod in list(stored.running_pods())[::4]:
        names = {"exported_namespace": pod["metadata"]["namespace"], "exported_pod": pod["metadata"]["name"]}
        for _, pool, device in devices_of(*stored.claims_of(pod)):
            labels = {"UUID": f"GPU-{pool}-{device.removeprefix('gpu-')}"}
            play.scheduler.prometheus.tracks.append(GpuTrack(labels | names, now))


def maintenance(play: BacklogPlay) -> None:
    """Announce a maintenance of every fourth node in two hours, and let jobs arrive and end."""
    site = play.site
    at, until = (time_of(site.loop.wall_time() // 1 + hours * 3_600) for hours in (2, 3))
    window = {"dra-scheduler.dev/maintenance-at": at, "dra-scheduler.dev/maintenance-until": until}
    for number in range(0, site.workload.nodes, 4):
        site.stored.patch(site.stored.get("Node", "", node_name(number)), {"metadata": {"annotations": window}})
    site.begin()

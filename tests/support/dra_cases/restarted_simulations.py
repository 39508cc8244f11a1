"""Simulations whose scheduler is replaced by one that knows only the stored objects."""
# ruff: noqa: SLF001  the simulator has no restarts of its own

from collections.abc import Iterable

import pytest
from msgspec.structs import replace

from dra_cli.simulation.cluster import SimulatedCluster
from dra_scheduling.cycle.events import LeadershipChanged, ObjectChanged
from dra_scheduling.model.pods import Pod, PodCondition
from dra_scheduling.state.assignments import Unschedulable
from dra_scheduling.wire import KubernetesObject, read, write

REFUSED = (PodCondition(type="PodScheduled", status="False", reason="Unschedulable"),)


def restart(played: SimulatedCluster) -> None:
    """Start the scheduler anew. Controllers and kubelets keep their memory, and their references to it."""
    scheduler, api = played._scheduler, played.api
    type(scheduler).__init__(scheduler, scheduler.settings, reporter=played._reporter)
    played.cluster.__dict__ = vars(scheduler.cluster)
    for _, value in sorted(api.objects.items(), key=lambda item: (item[0][1], item[0][0].__name__)):
        scheduler.observe(ObjectChanged(read(write(_with_condition(played, value)))), api.time)
    scheduler.observe(LeadershipChanged(is_leading=True), api.time)


def _with_condition(played: SimulatedCluster, value: KubernetesObject) -> KubernetesObject:
    """Add what the operator writes, and the simulator does not."""
    if not isinstance(value, Pod) or value.spec.node_name:
        return value
    last = played.outcomes.get(value.key)
    is_refused = isinstance(last, Unschedulable) and last.pod.metadata.uid == value.metadata.uid
    return replace(value, status=replace(value.status, conditions=REFUSED)) if is_refused else value


def restart_at(monkeypatch: pytest.MonkeyPatch, moments: Iterable[float]) -> list[float]:
    """Have the next simulation restart before its first decision after each of so many seconds; list when it has."""
    left, done, advance = sorted(moments), [], SimulatedCluster.advance

    def restarting(played: SimulatedCluster) -> tuple[float, float]:
        seconds = played.api.time - played.start
        if left and left[0] <= seconds:
            left[:] = [one for one in left if one > seconds]
            done.append(seconds)
            restart(played)
        return advance(played)

    monkeypatch.setattr(SimulatedCluster, "advance", restarting)
    return done

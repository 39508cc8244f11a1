"""The backlog on a real server."""

import pytest

from dra_bench import backlog_real
from dra_bench.backlog_server import RealLoop
from dra_bench.backlog_workload import BacklogWorkload, shapes_of
from dra_cli.ui.routes import ROUTES, request_for
from dra_cluster.mirror import PODS
from dra_controlplane.installation import BASE, install
from dra_controlplane.server import ControlPlane

pytestmark = pytest.mark.long


def test_a_late_call_keeps_its_turn_and_the_time_at_which_it_was_due() -> None:
    loop, seen = RealLoop(), []
    for due in (-1.0, -3.0, -2.0):
        loop.call_at(due, lambda: seen.append(loop.now))
    loop.call_soon(loop.stop)

    loop.run()

    assert seen == [-3.0, -2.0, -1.0]


@pytest.mark.controlplane
def test_a_running_pod_is_stored_as_created_when_it_started() -> None:
    workload = BacklogWorkload(10, 0, shapes_of(None), seed=0)
    with ControlPlane(profile=backlog_real.PROFILE) as plane:
        install(plane.client(), BASE)
        backlog_real.RealSite(workload, plane)
        pods = plane.client().items(PODS)

    assert len(pods) == sum(one.pods for one in workload.running) > 0
    assert [one["metadata"]["creationTimestamp"] for one in pods] == [one["status"]["startTime"] for one in pods]


@pytest.mark.controlplane
def test_a_play_asks_for_every_page_that_the_workload_has(monkeypatch) -> None:
    monkeypatch.setattr(backlog_real, "SETTLE_SECONDS", 0.0)

    (found,) = backlog_real.measure(print, size=50, minutes=0.05)

    assert {request_for(path).route for path in found.pages if path[0] == "/"} == ROUTES.keys() - {"nodeclaim"}
    assert ("nodes / waiting jobs", "50 / 100") in backlog_real.table([found]).rows

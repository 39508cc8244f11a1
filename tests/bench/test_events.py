"""Each sort of event happens, and the jobs within quota that meet it are timed."""

from functools import partial

import pytest

from dra_bench import events
from dra_bench.backlog import Backlog, BacklogPlay
from dra_bench.backlog_workload import BacklogWorkload, shapes_of
from dra_bench.events import Event
from dra_soak.replica import Replica

pytestmark = pytest.mark.slow

TINY = Backlog(6, 8)


@pytest.mark.parametrize("happens", [None, partial(events.sweep, 12)], ids=["restart", "sweep"])
def test_a_play_lasts_until_each_new_pod_has_had_an_attempt(happens, monkeypatch):
    monkeypatch.setattr(events, "SETTLE_SECONDS", 1)
    monkeypatch.setattr(events, "LEAST_SECONDS", 15)

    timed = events.play(Event("an event", TINY, happens))

    assert timed.attempts >= (12 if happens else TINY.waiting)
    assert timed.quota_waits
    assert [len(row) for row in events.table([timed]).rows] == [len(events.COLUMNS)]


def test_the_pods_of_lost_nodes_are_replaced():
    site = BacklogPlay(TINY, 0, replica=Replica).site
    before = set(site.stored.of("Pod"))
    lost = {key for key, pod in site.stored.of("Pod").items() if pod["spec"].get("nodeName", "").endswith(("0", "3"))}

    site.loop.run(events.lose_nodes(2, site))

    assert len(site.stored.of("Node")) == len(site.stored.of("ResourceSlice")) == TINY.nodes - 2
    assert before - site.stored.of("Pod").keys() == lost != set()
    assert len(site.stored.of("Pod")) == len(before)


def test_each_of_many_teams_has_a_quota():
    cluster = events.ROWS["queues-500"].cluster
    teams = BacklogWorkload(cluster.nodes, 0, shapes_of(None), 0, cluster.teams).teams

    assert sum(team.quota > 0 for team in teams) == 500

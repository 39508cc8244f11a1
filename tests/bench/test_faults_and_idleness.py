"""The replays of node faults and of idle spells, on cases whose answers can be worked out."""

import pytest

from dra_bench import idle_weeks, node_faults
from dra_bench.idle_weeks import NO_RULE, OURS, REAPER, Spell
from dra_bench.node_faults import NodeEvent
from dra_bench.page_tables import for_page
from dra_bench.weeks import HOUR, Week
from dra_cli.simulation.job_tables.rows import JobRow


def job(submit, hours, gpus):
    return JobRow(name=f"at {submit}", submit=submit * HOUR, duration=hours * HOUR, gpus=gpus)


def test_a_trace_keeps_its_times_and_gets_other_nodes(tmp_path):
    path = tmp_path / node_faults.TRACE
    path.write_text("day,node,event\n0.5,n000,start\n1,n001,start\n2,n000,end\n")

    first, other, last = node_faults.events_of(path, 1)

    assert [(one.time / HOUR, one.step) for one in (first, other, last)] == [(12, 1), (24, 1), (48, -1)]
    assert first.node == last.node != other.node


@pytest.mark.parametrize(("settings", "seconds"), [("staleness alone", 600), ("repair", 600), ("repair, evict", 90)])
def test_a_member_hangs_for_ten_minutes_unless_it_is_evicted(settings, seconds):
    events = [NodeEvent(HOUR, 0, 1), NodeEvent(2 * HOUR, 0, -1)]

    (found,) = results = node_faults.outages(Week((job(0, 4, 16),), 3), events, settings, rack_nodes=3)

    assert (found.outages, found.costs.in_place) == ((seconds,), 1)
    assert for_page("quality-node-faults", node_faults.table(results)).rows[0][:2] == (settings, "1 (16)")


def test_a_gang_does_not_take_a_spare_in_another_rack():
    events = [NodeEvent(HOUR, 0, 1), NodeEvent(3 * HOUR, 0, -1)]

    (found,) = node_faults.outages(Week((job(0, 4, 16),), 3), events, "repair", rack_nodes=2)

    assert found.outages == (2 * HOUR,)


def test_spells_make_up_the_share_and_two_in_three_end_in_work():
    rows = [job(0, 10, 1)] * 2000

    spells = idle_weeks.spells_of(rows, 16).values()

    assert sum(one.end - one.start for one in spells) / (2000 * 10 * HOUR) == pytest.approx(0.16, abs=0.001)
    assert sum(one.end < 10 * HOUR for one in spells) / len(spells) == pytest.approx(134 / 200, abs=0.05)


@pytest.mark.parametrize(
    ("rule", "arrival", "end", "hours", "counts"),
    [
        (NO_RULE, 4, 6, 6, (0, 0, 0)),
        (REAPER, 4, 6, 1, (1, 1, 1)),
        (OURS, 4, 6, 1, (1, 1, 1)),
        (REAPER, 20, 6, 0, (1, 1, 0)),
        (OURS, 20, 6, 0, (0, 0, 0)),
        (OURS, 4, 10, 0, (1, 0, 0)),
    ],
)
def test_the_reaper_always_evicts_and_ours_only_for_a_job(monkeypatch, rule, arrival, end, hours, counts):
    monkeypatch.setattr(idle_weeks, "spells_of", lambda *_: {0: Spell(HOUR, end * HOUR)})

    (found,) = results = idle_weeks.measured(Week((job(0, 10, 8), job(arrival, 3, 8)), 1), 5, rule)

    assert 2 * found.mean_wait == pytest.approx(hours * HOUR, abs=120)
    assert (found.evictions, found.woken, found.delayed) == counts
    assert for_page("quality-idle", idle_weeks.table(results)).rows[0][1] == rule

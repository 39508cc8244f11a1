"""Which places reach the status of PodGroups, and how often."""

import math
from itertools import count

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_builders.timed_worlds import HOUR, timed
from dra_cases.gpu_clusters import cluster_of
from dra_operator.roles.scheduler.samplers import queue_positions
from dra_operator.roles.scheduler.samplers.podgroups import GroupSampler
from dra_operator.roles.scheduler.samplers.queue_positions import (
    FEW_PODS,
    FIRST_SECONDS,
    MOST_REPORTED,
    ROUND_SECONDS,
    QueuePositionSampler,
)
from dra_reports.status.group_status import kubernetes_conditions, pod_group_status
from dra_reports.status.position_format import position_condition
from dra_reports.status.queue_positions import stored_position
from dra_scheduling.basics.times import time_of
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.podgroups import PodGroup, PodGroupStatus, QueuePosition
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kubernetes_groups import KubernetesPodGroupStatus
from dra_scheduling.model.pods import Pod
from dra_scheduling.settings.table import DEFAULT_RESERVATION_SECONDS


class StoredLine:
    """Groups that wait for one busy GPU, whose reports are stored as the writer does."""

    def __init__(self, length: int, cpu_step: float = 0.0) -> None:
        self.names = [f"g{number:03}" for number in range(length)]
        pods = {name: {"gpus": 1, "group": name} for name in self.names}
        world = {"nodes": {"n": {"gpus": 1}}, "pods": {"run": {"gpus": 1, "runs": "n", "hours": 2}, **pods}}
        self.cluster = cluster_of(timed(world | {"groups": {name: {"min": 1} for name in self.names}}))
        self.written: list[str] = []
        self.restart(cpu_step)

    def restart(self, cpu_step: float = 0.0, background=None) -> None:
        line = QueuePositionSampler(
            self.cluster, DEFAULT_RESERVATION_SECONDS, count(0.0, cpu_step).__next__, background
        )
        self.sampler = GroupSampler(self.cluster, self._store, line)
        for name in self.names:
            self.cluster.jobs.group_watchers[-1](JobKey("default", name))

    def group(self, name: str) -> PodGroup:
        return self.cluster.jobs.groups[JobKey("default", name)]

    def run(self, seconds: float) -> list[str]:
        self.written = []
        self.next = self.sampler.run(NOW + seconds) - NOW
        return self.written

    def _store(self, reports) -> None:
        self.reports = dict(reports)
        for key, report in reports:
            group = self.group(key.name)
            if (status := pod_group_status(report, group.status, time_of(NOW))) != group.status:
                self.cluster.apply(replace(group, status=status))
                self.written.append(key.name)


def test_a_group_is_told_after_a_moment_and_no_more_once_it_has_started() -> None:
    line = StoredLine(1)
    line.run(0)
    assert (line.group("g000").status.line, line.next) == (None, FIRST_SECONDS)

    line.run(FIRST_SECONDS)
    place = QueuePosition(1, time_of(NOW + 2 * HOUR))
    assert line.group("g000").status.line == place
    (report,) = line.reports.values()
    assert kubernetes_conditions(report, KubernetesPodGroupStatus(), "v1beta1", "")[-1] == position_condition(place)

    pod = line.cluster.pod(ObjectKey("default", "g000"))
    line.cluster.apply(replace(pod, spec=replace(pod.spec, node_name="n")))
    line.run(10)
    status = line.group("g000").status
    assert (status.line, [one.type for one in status.conditions]) == (None, ["Scheduled"])
    # One more round takes it off its namespace's line.
    assert (line.run(line.next), line.sampler.line.lines, line.next) == ([], {}, math.inf)


def test_a_long_line_is_told_from_its_front_and_a_start_rewrites_few_places() -> None:
    line = StoredLine(MOST_REPORTED + 20)
    line.run(0)

    assert line.run(FIRST_SECONDS) == line.names[:MOST_REPORTED]
    assert line.run(line.next) == line.names[MOST_REPORTED:]
    assert line.run(line.next) == []

    line.cluster.remove(Pod, ObjectKey("default", "g000"))
    assert line.run(line.next) == line.names[:5]


def test_a_new_leader_writes_no_place_again_also_where_only_the_condition_is_stored() -> None:
    line = StoredLine(3)
    line.run(0)
    line.run(FIRST_SECONDS)
    told = [line.group(name).status.line for name in line.names]

    line.restart()

    assert line.run(100) + line.run(line.next) == []
    for place in (*told, QueuePosition(7, "", ("a", "b"))):
        line.cluster.apply(replace(line.group("g000"), status=PodGroupStatus((position_condition(place),))))
        assert stored_position(line.cluster, JobKey("default", "g000")) == place


def test_no_round_runs_until_something_changes(monkeypatch) -> None:
    line, rounds, find = StoredLine(3), [], queue_positions.find_positions
    monkeypatch.setattr(queue_positions, "find_positions", lambda *given: rounds.append(given) or find(*given))
    line.run(0)
    for _ in range(10):
        line.run(line.next)
    assert len(rounds) == 1

    line.cluster.remove(Pod, ObjectKey("default", "run"))
    line.run(line.next)

    assert len(rounds) == 2


@pytest.mark.parametrize(("took", "rest"), [(0.0, ROUND_SECONDS), (0.25, 50), (1.0, 90), (2.0, 100)])
def test_rounds_that_take_long_are_rare(took, rest) -> None:
    line = StoredLine(1, cpu_step=took)
    line.run(0)
    line.run(FIRST_SECONDS)

    assert line.next == FIRST_SECONDS + rest


class HeldBackground:
    """Runs the work at once, and ends when the test says so."""

    def __init__(self) -> None:
        self.is_idle = True

    def run(self, work, done) -> bool:
        self.is_idle, self.result, self.done = False, work(), done
        return True


def test_the_round_of_a_long_line_comes_from_the_background() -> None:
    line, background = StoredLine(FEW_PODS), HeldBackground()
    line.restart(background=background)
    line.run(0)

    assert line.run(FIRST_SECONDS) == line.run(FIRST_SECONDS + 2) == []
    background.done(background.result)

    assert len(line.run(FIRST_SECONDS + 4)) == FEW_PODS


def test_a_round_that_keeps_giving_way_to_searches_is_tried_ever_more_rarely() -> None:
    line, background, tries = StoredLine(FEW_PODS), HeldBackground(), []
    line.restart(background=background)
    background.run = lambda _work, done: tries.append(second) or done(None) or True

    for second in range(100):
        line.run(second)

    assert tries == [5, 9, 17, 33, 63, 93]

"""Who hears of a maintenance, and how often."""

from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_builders.timed_worlds import HOUR, maintenance, timed
from dra_cases.gpu_clusters import cluster_of
from dra_operator.roles.scheduler.samplers.maintenance import EVENTS_AT_ONCE, MaintenanceSampler
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.maintenance_window import MAINTENANCE_AT

PODS = {
    "short": {"runs": "n", "hours": 1},
    "long": {"runs": "n", "hours": 5},
    "elsewhere": {"runs": "m"},
    "theirs": {"runs": "n", "spec": {"schedulerName": "other"}},
    "agent": {"runs": "n", "daemon": "agent"},
    "done": {"runs": "n", "phase": "Succeeded"},
    "new": {},
}


class Samples:
    """The node n has a maintenance from the second hour to the third."""

    def __init__(self, pods=PODS, other=None):
        self.cluster = cluster_of(timed({"nodes": {"n": maintenance(2, 3), "m": other or {}}, "pods": pods}))
        self.cluster.set_time(NOW)
        self.events = []
        self.sampler = MaintenanceSampler(self.cluster, self.events.append)

    def told(self, seconds, *, is_leading=True):
        self.events.clear()
        self.sampler.run(NOW + seconds, is_leading=is_leading)
        return [one.regarding.name for one in self.events]

    def announce(self, **annotations):
        node = self.cluster.nodes["n"].node
        self.cluster.apply(replace(node, metadata=replace(node.metadata, annotations=annotations)))


def test_the_leader_tells_a_job_that_outlasts_the_window_once_and_the_view_keeps_it():
    samples = Samples()

    assert (samples.told(0, is_leading=False), samples.told(2)) == ([], ["long"])
    assert f"of n is planned from {time_of(NOW + 2 * HOUR)} until" in samples.events[0].message
    assert samples.told(600) == []
    (window,) = samples.sampler.by_namespace["default"]
    assert (window.until, window.nodes, [one.name for one in window.jobs]) == (
        time_of(NOW + 3 * HOUR),
        ("n",),
        ["long"],
    )


def test_a_job_is_told_once_it_is_overdue():
    samples = Samples()

    assert (samples.told(0), samples.told(1.5 * HOUR)) == (["long"], ["short"])


def test_a_changed_window_is_told_again_and_one_that_is_called_off_leaves_the_view():
    samples = Samples()
    samples.told(0)

    samples.announce(**{MAINTENANCE_AT: time_of(NOW + 4 * HOUR)})
    assert samples.told(2) == ["long"]
    samples.announce()
    assert (samples.told(4), samples.sampler.by_namespace) == ([], {})


def test_a_workload_has_one_event_for_all_its_pods_and_windows():
    samples = Samples({"a": {"runs": "n"}, "b": {"runs": "m"}}, maintenance(1, 2))
    owner = OwnerReference("batch/v1", "Job", "sweep", "uid-of-sweep", controller=True)
    pods = [samples.cluster.pod(ObjectKey("default", name)) for name in "ab"]
    for pod in pods:
        samples.cluster.apply(replace(pod, metadata=replace(pod.metadata, owner_references=(owner,))))

    assert samples.told(0) == ["sweep"]
    assert ("of m is planned" in (text := samples.events[0].message), "on its nodes: 1" in text) == (True, True)

    samples.cluster.remove(Pod, pods[0].key)
    samples.told(2)
    meta = replace(pods[0].metadata, name="next", uid="next", owner_references=(owner,))
    samples.cluster.apply(replace(pods[0], metadata=meta))
    assert samples.told(4) == []


def test_more_events_than_the_recorder_takes_at_once_follow_with_the_next_sample():
    samples = Samples({f"p{number}": {"runs": "n"} for number in range(EVENTS_AT_ONCE + 5)})

    assert [len(samples.told(seconds)) for seconds in (0, 2, 4)] == [EVENTS_AT_ONCE, 5, 0]

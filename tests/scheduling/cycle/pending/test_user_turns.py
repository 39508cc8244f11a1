"""Within a priority of a queue with `fairSharing`, the user who has and lately had least goes first."""

import pytest
from msgspec.structs import replace

from dra_cases.call_counts import calls_of
from dra_cases.gpu_clusters import cluster_of, objects, objects_of
from dra_loop.loop import Loop
from dra_reports.explain.position_rows import position_row
from dra_reports.status.queue_positions import find_positions
from dra_scheduling.basics.times import time_of
from dra_scheduling.charges.gpu_setting import gpu_named
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.cycle.search_policy import CROWD
from dra_scheduling.model.crds.queues import Queue, QueueStatus, UserUsage
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning import plan

BY_USER, BY_NAMESPACE = {"by": "Label", "label": "user"}, {"by": "Namespace"}
HOUR = {"annotations": {"dra-scheduler.dev/expected-run-time": "1h"}}


def team(sharing=BY_USER, **terms):
    return {"quotas": {"team": {"quota": 0, "spec": {"fairSharing": sharing} if sharing else {}, **terms}}}


def of(user, count=1, **more):
    return {"queue": "team", "gpus": 1, "cpu": 0, "labels": {"user": user} if user else {}, "count": count, **more}


class Team(Loop):
    def __init__(self, gpus, sharing=BY_USER):
        world = objects_of({"nodes": {"n": {"gpus": gpus}}}, team(sharing))
        super().__init__(world, SchedulerSettings(gpu=gpu_named("a"), cooldown_seconds=0))

    def submit(self, groups=None, **pods):
        for one in objects({"pods": pods, "groups": groups or {}}):
            self.put(replace(one, metadata=replace(one.metadata, creation_timestamp=time_of(self.now))))
        return self.run()

    def run(self, seconds=2):
        """Return the first letter of each pod that starts."""
        started = ""
        for decisions in self.due(seconds):
            assert not decisions.promises
            for one in decisions.assignments:
                self.bind(one)
                started += one.pod.metadata.name[0]
        return started

    def end(self, letter):
        running = (one for one in self.objects if isinstance(one, Pod) and one.spec.node_name)
        self.api.delete(next(one for one in running if one.metadata.name[0] == letter))
        return self.run()

    def remember(self, **gpus):
        past = UserUsage(time_of(self.now), {user: {"gpu": amount} for user, amount in gpus.items()})
        self.put(replace(self.find(Queue, "team"), status=QueueStatus(users=past)))


@pytest.mark.parametrize(("sharing", "order"), [(BY_USER, "abcaba"), (BY_NAMESPACE, "aaaaaa"), (None, "aaaaaa")])
def test_users_take_turns_in_a_burst(sharing, order):
    assert Team(6, sharing).submit(a=of("ann", 9), b=of("bob", 9), c=of("cy")) == order


@pytest.mark.parametrize("sharing", [BY_USER, BY_NAMESPACE])
def test_a_pod_without_the_label_counts_for_its_namespace(sharing):
    pods = {name: of("", 5, namespace=name, gpus=0, cpu=2) for name in "ab"}

    assert Team(1, sharing).submit(**pods)[:4] == "abab"


def test_priority_goes_before_usage():
    assert Team(4).submit(a=of("ann", 4), b=of("bob", 3, priority=60)) == "bbba"


def test_a_gang_counts_in_full_and_an_elastic_job_gets_its_users_turns():
    groups = {"a": {"min": 3, "queue": "team"}, "b": {"min": 1, "queue": "team"}}
    started = Team(6).submit(groups, a=of("ann", 3, group="a"), b=of("bob", 5, group="b"), c=of("ann", 5))

    assert sorted(started) == list("aaabbb")


@pytest.mark.parametrize("waited", [0, 890, 2_000], ids=["young", "almost overdue", "reserving"])
@pytest.mark.parametrize("then", [Team.run, Team.restart, Team.resume])
def test_freed_gpus_go_to_the_newcomer_until_both_have_as_many(waited, then):
    loop = Team(4)
    loop.submit(a=of("ann", 12))
    loop.run(waited)
    assert loop.submit(b=of("bob", 4)) + loop.run(20) == ""
    loop.put(*loop.hold_sets())
    then(loop)
    loop.run()

    assert [loop.end(letter) for letter in "aaab"] == list("bbab")


@pytest.mark.slow
def test_a_rate_limited_flood_hides_nobody():
    loop = Team(2)
    loop.submit(a=of("ann", 2))
    loop.submit(**{f"a{number}": of("ann", memory=f"{number + 1}Ki") for number in range(CROWD + 300)})
    loop.submit(b=of("bob"))

    assert loop.end("a") == "b"


def test_setting_the_field_reorders_the_pods_that_wait():
    loop = Team(2, None)
    loop.submit(a=of("ann", 6), b=of("bob", 2))
    loop.put(*objects(team()))
    assert loop.run() + loop.end("a") == "b"

    loop.put(*objects(team(None)))
    assert loop.run() + loop.end("b") == "a"


def test_past_usage_counts_after_a_restart():
    loop = Team(5)
    loop.remember(ann=2.5)
    loop.restart()

    assert loop.submit(a=of("ann", 5), b=of("bob", 5)) == "bbbab"


@pytest.mark.parametrize("then", [Team.run, Team.restart, Team.resume])
def test_a_large_job_keeps_the_room_that_it_gathers(then):
    loop = Team(3)
    loop.remember(bob=0.5)
    loop.submit(a=of("ann", 9))
    loop.submit(b=of("bob", gpus=3))
    loop.run(1_000)
    assert loop.end("a") == ""
    loop.put(*loop.hold_sets())
    loop.remember(bob=9.0)
    then(loop)

    assert [loop.run(), loop.end("a"), loop.end("a")] == ["", "", "b"]


def test_users_take_turns_at_preempting():
    loop = Team(2)
    loop.submit(low=of("cy", 2, priority=1))
    loop.put(*objects({"pods": {"a": of("ann", 4, priority=60), "b": of("bob", 4, priority=60)}}))
    list(loop.due(1))

    promised = [one for one in loop.cluster.pending() if loop.cluster.placements.promise_of(one.metadata.uid)]
    assert sorted(one.metadata.name[0] for one in promised) == ["a", "b"]


def test_users_take_turns_at_new_nodes():
    pods = {"a": of("ann", 4), "b": of("bob", 4)}
    cluster = cluster_of({"pools": {"default": {}}, "types": {"t": {"devices": {"a": 1}}}, "pods": pods}, team(limit=4))

    assert sorted(one.pod.metadata.name[0] for one in plan(cluster, cluster.pending()).nominations) == list("aabb")


@pytest.mark.parametrize("waited", [0, 1_000])
def test_positions_expected_starts_and_the_explanation_follow_the_turns(waited):
    loop = Team(2)
    loop.submit(a=of("ann", 5, metadata=HOUR))
    loop.run(waited)
    loop.submit(b=of("bob", 3, metadata=HOUR))
    found = find_positions(loop.cluster, loop.now, 900)
    starts = sorted((time, key.name[0]) for key, time in found.forecast.starts.items())

    assert "".join(key.name[0] for key in found.jobs) == "bbabaa"
    assert "".join(letter for _, letter in starts) == "ababab"
    assert str(position_row(loop.cluster, [*found.jobs.values()][2].pods[0], time_of(loop.now))).endswith(
        "users take turns, least usage first: ann has 2 gpu (recent average 0), bob has 0 gpu (recent average 0)"
    )


def test_a_placement_costs_the_same_among_many_users():
    def calls(users):
        loop = Team(1)
        return calls_of(lambda: loop.submit(**{f"p{one}": of(f"u{one}", gpus=0, cpu="1m") for one in range(users)}))

    assert calls(100) < 4.2 * calls(25)


def test_free_room_goes_to_the_user_in_turn_among_unlike_jobs_that_have_waited():
    world = Team(3)
    world.submit(a=of("ann", 3))
    world.submit(older=of("ann", cpu="1m"))
    world.submit(younger=of("bob", cpu="2m"))

    assert world.end("a") == "y"

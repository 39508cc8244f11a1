"""Workloads whose pods are partly ours, because their namespace opted in or out while they ran."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import racks
from dra_builders.shorthand import merged
from dra_builders.worlds import claim_template
from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import MEMBER, RESTARTS, RestartedWorld
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.opt_in import OPTED_IN_ANNOTATION
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.holds import REPLACEMENT
from dra_scheduling.model.kubernetes_groups import KubernetesPodGroup
from dra_scheduling.model.namespaces import OPT_IN_LABEL, Namespace
from dra_scheduling.wire import read

OPTED_IN = {"metadata": {"annotations": {OPTED_IN_ANNOTATION: "true"}}}
OURS = merged(MEMBER, OPTED_IN)
THEIRS = merged(MEMBER, {"spec": {"schedulerName": "default-scheduler"}})
TEMPLATE = merged(claim_template("t", [{"name": "r", "class": "a"}]), {"metadata": {"namespace": "default"}})
GANG = {"groups": {"g": {"min": 2}}}


class Labelled(RestartedWorld):
    def __init__(self, fleet, pods, restart="never", more=GANG):
        super().__init__({**racks(fleet), **more, "pods": pods}, DEFAULT_SETTINGS, restart)
        self.put(read(TEMPLATE))
        self.label("true")
        self.step(5)

    def label(self, value):
        self.put(Namespace(ObjectMeta(name="default", labels={OPT_IN_LABEL: value} if value else {})))

    def creates(self, **pods):
        self.put(*objects({"pods": pods}))

    @property
    def held(self):
        return [one.node for one in self.scheduler.cluster.holds.of_kind(REPLACEMENT)]


def running(first, second):
    return {"m0": first | {"runs": "n0"}, "m1": second | {"runs": "n1"}}


@pytest.mark.parametrize("restart", RESTARTS)
def test_our_replacement_completes_a_gang_that_kube_scheduler_has_started(restart):
    gang = Labelled("1:a 1:a", running(THEIRS, THEIRS), restart)
    gang.ends("m1")
    gang.creates(new1=OURS)
    assert (gang.step(300), gang.placed) == ([], {"new1": "n1"})


def test_our_members_say_whom_they_wait_for_and_start_when_the_others_are_bound():
    gang = Labelled("1:a 1:a", {"m0": THEIRS | {"gpus": 0}, "m1": OURS})
    assert not gang.placed
    assert "some are left to default-scheduler" in gang.says["m1"]
    first = gang.pod("m0")
    gang.put(replace(first, spec=replace(first.spec, node_name="n0")))
    gang.step(1)
    assert list(gang.placed) == ["m1"]


def test_our_member_is_no_victim_while_the_others_would_stay():
    gang = Labelled("1:a 1:a", running(THEIRS, OURS))
    gang.creates(rival={"gpus": 1, "priority": 90})
    assert (gang.step(30), gang.victims) == ([], [])
    assert "other schedulers" in gang.says["rival"]


@pytest.mark.parametrize("restart", RESTARTS)
def test_after_opting_out_nothing_is_held_or_evicted_for_a_replacement_that_is_not_ours(restart):
    gang = Labelled("1:a 1:a", running(OURS, OURS), restart)
    gang.label("")
    gang.ends("m1")
    assert (gang.step(1), gang.held) == ([], [])
    gang.creates(new1=THEIRS)
    assert gang.step(300) == []


def test_opting_out_ends_the_hold_for_a_replacement():
    gang = Labelled("1:a 1:a", running(OURS, OURS))
    gang.ends("m1")
    assert (gang.step(1), gang.held) == ([], ["n1"])
    gang.label("")
    assert (gang.step(1), gang.held) == ([], [])


def test_a_pod_whose_template_names_us_does_not_depend_on_the_label():
    gang = Labelled("1:a 1:a", running(MEMBER, MEMBER))
    gang.label("")
    gang.ends("m1")
    assert (gang.step(1), gang.held) == ([], ["n1"])


def test_a_kubernetes_podgroup_with_a_grace_period_goes_stale_since_kube_scheduler_refuses_a_mixed_one():
    ours, theirs = ({key: one[key] for key in one if key != "group"} | {"in": "g"} for one in (OURS, THEIRS))
    native = {"native": {"g": {"schedulingPolicy": {"gang": {"minCount": 2}}}}}
    gang = Labelled("1:a 1:a", running(ours, ours), more=native)
    group = gang.find(KubernetesPodGroup, "g")
    gang.put(
        replace(group, metadata=replace(group.metadata, annotations={"kai.scheduler/staleness-grace-period": "1m"}))
    )
    gang.label("")
    gang.ends("m1")
    gang.creates(new1=theirs)
    assert gang.step(300) == ["m0"]


@pytest.mark.parametrize(("label", "victims"), [("true", 1), ("", 0)])
def test_a_pod_is_moved_for_a_job_only_if_it_comes_back_to_us(label, victims):
    small = {"gpus": 1, "moves": True, "priority": 50, "started": 1, **OPTED_IN}
    world = Labelled("2:a 2:a", running(small, small), more={"quotas": {"default-queue": 4}})
    world.label(label)
    world.creates(large={"gpus": 2, "priority": 50})
    world.step(5)
    assert len(world.victims) == victims, world.says


def test_a_change_of_the_label_looks_at_no_job_of_another_namespace():
    class Watched(str):
        __slots__ = ()
        __hash__ = str.__hash__

        def __eq__(self, other):
            compared.append(other)
            return str.__eq__(self, other)

    compared, touched = [], []
    gang = Labelled("1:a 1:a", running(OURS, OURS))
    jobs, other = gang.scheduler.cluster.jobs, JobKey(Watched("other"), "g")
    jobs.set_job(other, Job(key=other))
    jobs.group_watchers.append(touched.append)
    compared.clear()
    gang.scheduler.cluster.apply(Namespace(ObjectMeta(name="default")))
    assert (compared, touched) == ([], [JobKey("default", "g")])

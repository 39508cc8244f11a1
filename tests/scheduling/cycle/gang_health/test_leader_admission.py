"""Leaders that are placed before the rest of their group exists. The cases are in `leaders.yaml`."""

from fnmatch import fnmatchcase
from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import GPU_NAME, NOW
from dra_builders.scale_ups import karpenter_claim
from dra_builders.shorthand import merged
from dra_builders.staged_workloads import KINDS, claim_template, claims_of
from dra_cases.case_files import load_yaml
from dra_cases.command import as_list, dra
from dra_cases.web_sites import site_of_objects
from dra_cli.commands.simulate.json_output import result_of
from dra_cli.emulation.gang_labels import add_workload, is_custom_workload
from dra_cli.simulation.cluster import SimulatedCluster
from dra_cli.simulation.provider import Provider
from dra_cli.simulation.simulate import simulation_of
from dra_reports.status.group_status import group_report, pod_group_status
from dra_scenarios.offline import _observed
from dra_scenarios.scenario import Scenario, Step, differences
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.allocate import bind_request
from dra_scheduling.cycle.events import BindRequestWrite, LeadershipChanged, ObjectChanged, WriteResult
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.gangs.stand_ins import stand_ins_of
from dra_scheduling.grouping.pod_grouper import PodGrouper
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.members.membership import is_relay
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.jobs.opt_in_terms import OptInTerms
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.eviction_records import EvictionRecord, LoneStart
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.namespaces import OPT_IN_LABEL, Namespace
from dra_scheduling.model.pods import ADMISSION_ERROR, OUT_OF, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.provisioning.instance_catalogue import Catalogue
from dra_scheduling.settings.table import AutoscalerMode
from dra_scheduling.state.node_failures import controller_name
from dra_scheduling.wire import read, write

pytestmark = pytest.mark.slow

CASES = load_yaml(Path(__file__).with_name("leaders.yaml").read_text())
PRIORITIES = {"priorities": {"usual": 50, "high": 75}}


class StagedStep(Step, frozen=True):
    """A step of a scenario in which controllers also create pods, with a patch if they are `admitted` otherwise."""

    creates: tuple[str, ...] = ()
    admitted: dict = {}  # noqa: RUF012  msgspec copies it
    opts_in: bool | None = None
    launches: bool = False
    held: dict[str, int] | None = None


class WatchedCluster(SimulatedCluster):
    """Fails if anything is to be written about a stand-in."""

    def _carry_out(self, decisions):
        promised = [one for group in decisions.promises for one in group.members]
        nominated = [one for order in decisions.node_claims for one in order.nominated]
        for one in (*decisions.outcomes, *decisions.withdrawn_promises, *promised, *nominated):
            assert not is_stand_in(one.pod), one
        for group in (*decisions.bind_groups, *decisions.promises):
            gangs = [bind_request(one).spec.gang for one in group.members]
            assert all(gang.size == len(group.members) for gang in gangs if gang), gangs
        return super()._carry_out(decisions)


class Run:
    """Plays the controllers as far as the steps say, and the role `podgroups`."""

    def __init__(self, case):
        world = Scenario(name="", world=merged(PRIORITIES, case["world"]), steps={}).manifests(NOW)
        templates = [claim_template(gpus) for gpus in case.get("templates", (1, 2))]
        self.settings = replace(DEFAULT_SETTINGS, opt_in=msgspec.convert(case.get("optIn", {}), OptInTerms))
        self.played = WatchedCluster(map(read, (*world, *templates)), self.settings, (), time_of(NOW))
        self.grouper = PodGrouper(DEFAULT_SETTINGS.scheduler_names)
        self.workloads, self.to_come = [], {}
        for name, said in case["workloads"].items():
            for one in KINDS[said["kind"]](name, said):
                if is_custom_workload(one):
                    add_workload(self.grouper, one)
                    self.workloads.append(one)
                elif one["kind"] == "Workload":
                    self.played.api.put(read(one))
                else:
                    self.to_come[one["metadata"]["uid"]] = one

    def restart(self):
        api = self.played.api
        for group in (one for one in api.of(PodGroup) if not is_relay(one.metadata)):
            report = group_report(api.cluster, api.cluster.jobs.get(JobKey(*group.key)), {})
            api.put(replace(group, status=pod_group_status(report, group.status, time_of(api.time))))
        self.played = WatchedCluster(api.objects.values(), self.settings, (), time_of(api.time))

    def change(self, step):
        api = self.played.api
        for pattern in step.removes:
            for (kind, key), value in list(api.objects.items()):
                if fnmatchcase(f"{kind.__name__}/{key.name}", pattern):
                    api.delete(value) if isinstance(value, Pod) else api.remove(value)
                    self.grouper.remove(value)
        if step.opts_in is not None:
            api.put(Namespace(ObjectMeta(name="default", labels={OPT_IN_LABEL: "true"} if step.opts_in else {})))
        for body in step.manifests(api.time):
            api.put(read(body))
        pods = [one for one in self.to_come.values() if one["kind"] == "Pod"]
        for pod in (one for name in step.creates for one in pods if fnmatchcase(one["metadata"]["name"], name)):
            self._create(merged(pod, step.admitted))
        for key in self.grouper.groups if step.creates else ():
            group = self.grouper.group(key)
            if group is not None and api.get(PodGroup, group.key) is None:
                api.put(group)

    def play(self, step):
        self.change(step)
        played = self.played
        played.evictions.done.clear()
        played.outcomes = {
            key: one
            for key, one in played.outcomes.items()
            if (pod := played.cluster.pod(key)) and not pod.spec.node_name
        }
        if step.launches:
            slices = played.api.of(ResourceSlice)
            played.launch(Provider(played.cluster, Catalogue(played.cluster), slices, time_of(played.api.time)))
        played.plan() if step.binder == "paused" else played.run_for(step.seconds)
        problems = list(differences(step, _observed(result_of(simulation_of(played)), step)))
        nodes = [one.node for one in played.cluster.holds if one.kind == "leader"]
        if step.held is not None and (held := {node: nodes.count(node) for node in nodes}) != step.held:
            problems.append(f"places are held on {held}, expected {step.held}")
        return problems

    def _create(self, body):
        for owner in body["metadata"]["ownerReferences"]:
            if owner["kind"] != "Pod" and owner["uid"] in self.to_come:
                self._create(self.to_come[owner["uid"]])
        for value in map(read, (*claims_of(body), body)):
            self.played.api.put(value)
            self.grouper.apply(value)


def steps_of(case):
    return {name: msgspec.convert(said, StagedStep) for name, said in case["steps"].items()}


@pytest.mark.parametrize("restarts", [False, True], ids=["steady", "restarts"])
@pytest.mark.parametrize("name", CASES)
def test_a_leader_starts_only_with_room_and_quota_for_its_group(name, restarts):
    run = Run(CASES[name])
    for title, step in steps_of(CASES[name]).items():
        if restarts:
            run.restart()
        assert run.play(step) == [], title


def started(objects):
    scheduler = Scheduler()
    for event in (*map(ObjectChanged, objects), LeadershipChanged(is_leading=True)):
        scheduler.observe(event, NOW)
    return scheduler


def waiting_leader():
    run = Run({"world": {"nodes": {"n1": {"gpus": 2}}}, "workloads": {"llm": {"kind": "lws", "by": "template"}}})
    run.change(StagedStep(creates=("llm-0",)))
    return run


def test_the_group_of_a_waiting_leader_says_what_it_lacks_and_counts_only_real_pods():
    run = waiting_leader()
    run.played.run_for(5)

    simulation = simulation_of(run.played)

    (gang,) = simulation.gangs
    assert (gang["status"], gang["pending"], simulation.pods) == ("GangDoesNotFit", 1, 1)
    assert "with the 2 pods that are not created yet" in gang["message"]


def test_explain_says_what_the_group_of_a_waiting_leader_lacks():
    run = waiting_leader()

    ended = dra(
        "explain", "pod", "llm-0", "-f", "-", "-o", "wide", text=as_list(map(write, run.played.api.objects.values()))
    )

    assert "0 placed and 1 pending: does not fit" in ended.out, ended
    assert "with the 2 pods that are not created yet" in ended.out


def test_the_page_of_a_waiting_leader_counts_later_members_and_leaves_none_behind():
    site = site_of_objects(waiting_leader().played.api.objects.values())

    page = site.get("/pods/default/llm-0")

    assert "with the 2 pods that are not created yet" in page.html
    assert [key.name for key in site.snapshot.cluster.placements.pods] == ["llm-0"]


def test_the_holds_end_when_the_leaders_bind_request_cannot_be_written():
    run = Run({"world": {"nodes": {"n1": {"gpus": 3}}}, "workloads": {"llm": {"kind": "lws"}}})
    run.change(StagedStep(creates=("llm-0",)))
    scheduler = started(run.played.api.objects.values())
    (leader,) = (one.pod for one in scheduler.decide(NOW).assignments)
    assert len(scheduler.cluster.holds) == 2

    scheduler.observe(BindRequestWrite(leader.key, leader.metadata.uid, WriteResult.REFUSED), NOW)

    assert (scheduler.decide(NOW).assignments, len(scheduler.cluster.holds)) == ((), 0)
    assert [one.pod for one in scheduler.decide(NOW + 2).assignments] == [leader]
    assert len(scheduler.cluster.holds) == 2


def test_a_scheduler_goes_on_from_a_snapshot_with_stand_ins():
    objects = list(waiting_leader().played.api.objects.values())
    first = started(objects)
    assert not first.decide(NOW).assignments
    assert first.backlog.waiting == 1
    second = Scheduler(objects=objects, state=first.state)

    for body in Step(adds={"nodes": {"n2": {"gpus": 1}}}).manifests(NOW):
        for scheduler in (first, second):
            scheduler.observe(ObjectChanged(read(body)), NOW + 5)
    decisions = second.decide(NOW + 5)

    assert [one.pod.metadata.name for one in decisions.assignments] == ["llm-0"]
    assert decisions == first.decide(NOW + 5)
    assert list(second.cluster.holds) == list(first.cluster.holds) != []


@pytest.mark.parametrize(
    ("workload", "first", "later"),
    [
        ({"kind": "lws"}, "w-0", "w-0-1"),
        ({"kind": "jobset", "jobs": {"a-b": {}, "c-d": {"after": "a-b"}}}, "w-a-b-*", "w-c-d-0-0"),
        ({"kind": "mpi"}, "w-worker-*", "w-launcher"),
        ({"kind": "rayjob"}, "w-*", "submitter-w"),
        ({"kind": "disaggregated", "policy": "LeaderReady", "roles": {"a": {}, "b": {}}}, "?-0", "b-0-1"),
    ],
    ids=lambda one: one["kind"] if isinstance(one, dict) else "",
)
def test_a_stand_in_shares_the_failures_of_the_controller_that_will_create_its_pod(workload, first, later):
    run = Run({"world": {}, "workloads": {"w": workload}})
    run.change(StagedStep(creates=(first,)))
    run.played.run_for(1)
    cluster = run.played.cluster
    pod = next(read(one) for one in run.to_come.values() if (one["kind"], one["metadata"]["name"]) == ("Pod", later))

    assert controller_name(pod) in {
        controller_name(one.pod) for job in cluster.jobs for one in stand_ins_of(cluster, job)
    }


def reject_on_n2(run, reason, owner):
    for number in range(3):
        pod = run.to_come["pod-llm-0-1"]
        meta = {"name": f"rejected-{number}", "uid": f"rejected-{number}", "namespace": "default"}
        meta |= {
            "creationTimestamp": time_of(NOW),
            "ownerReferences": pod["metadata"]["ownerReferences"] if owner else [],
        }
        rejected = merged(pod, {"spec": {"nodeName": "n2"}, "status": {"phase": "Failed", "reason": reason}})
        run.played.api.put(read(rejected | {"metadata": meta}))


def beside_n2():
    nodes = {"n1": {"gpus": 1, "labels": {"for": "leader"}}, "n2": {"gpus": 2}, "n3": {"gpus": 4}}
    llm = {"kind": "lws", "leader": {"spec": {"nodeSelector": {"for": "leader"}}}}
    run = Run({"world": {"nodes": nodes}, "workloads": {"llm": llm}})
    run.played.run_for(1)
    return run


@pytest.mark.parametrize(("owner", "node"), [(True, "n3"), (False, "n2")], ids=["earlier workers", "bare pods"])
def test_no_room_is_held_on_a_node_that_keeps_rejecting_such_workers(owner, node):
    run = beside_n2()
    reject_on_n2(run, f"{OUT_OF}example.com/other", owner)

    assert run.play(StagedStep(creates=("llm-0",), binds="llm-0@n1", held={node: 2})) == []


def test_held_room_moves_when_its_node_begins_to_reject_pods():
    run = beside_n2()
    assert run.play(StagedStep(creates=("llm-0",), binds="llm-0@n1", held={"n2": 2})) == []
    reject_on_n2(run, ADMISSION_ERROR, owner=False)

    assert run.play(StagedStep(held={"n3": 2})) == []


PLUGIN, DRIVER = {"has": {GPU_NAME: 3}}, {"gpus": 3}


class ChangingNode(Run):
    """LeaderWorkerSets on one node, which changes the way in which it gives out GPUs."""

    def __init__(self, node, mode=AutoscalerMode.IGNORE, **terms):
        super().__init__({"world": {"nodes": {"n1": node}}, "workloads": {"w": {"kind": "lws", **terms}}})
        self.settings = replace(self.settings, autoscaler=mode)
        self.restart()

    def evicted_after(self, seconds, node=None, **step):
        stamp = {"metadata": {"creationTimestamp": time_of(self.played.api.time)}}
        self.change(StagedStep(admitted=stamp, adds={} if node is None else {"nodes": {"n1": node}}, **step))
        self.played.run_for(seconds)
        return len(self.played.evictions.done)


@pytest.mark.parametrize("mode", AutoscalerMode)
@pytest.mark.parametrize(
    ("before", "after", "evicted"),
    [(PLUGIN, DRIVER, 1), (DRIVER, PLUGIN, 1), (PLUGIN, {}, 0)],
    ids=["to DRA", "to a plugin", "the plugin only stops"],
)
def test_a_leader_that_keeps_its_workers_from_the_devices_of_its_node_is_evicted(before, after, evicted, mode):
    run = ChangingNode(before, mode)

    assert run.evicted_after(20, creates=("w-0",)) == 0
    assert run.evicted_after(600, after) == 0
    assert run.evicted_after(50, creates=("w-0-*",)) == 0

    assert run.evicted_after(40) == evicted
    assert not any(one.spec.lone_start.retry_at for one in run.played.api.of(EvictionRecord))


def waiting_for_long(node):
    """Return a leader whose workers have waited for an hour, since the plugin of its node has lost their GPUs."""
    run = ChangingNode(node)
    run.evicted_after(20, creates=("w-0",))
    run.evicted_after(20, node | {"has": {GPU_NAME: 1}})
    assert run.evicted_after(3600, creates=("w-0-*",)) == 0
    return run


def test_no_leader_is_evicted_while_a_device_plugin_restarts_beside_a_driver():
    run = waiting_for_long(PLUGIN | DRIVER)

    for _ in range(3):
        assert run.evicted_after(170, DRIVER) == 0
        assert run.evicted_after(10, DRIVER | {"has": {GPU_NAME: 1}}) == 0

    assert run.evicted_after(250, DRIVER) == 1


def test_a_new_scheduler_gives_the_plugin_its_time_again():
    run = waiting_for_long(PLUGIN | DRIVER)
    run.evicted_after(170, DRIVER)
    run.restart()

    assert run.evicted_after(170) == 0
    assert run.evicted_after(120) == 1


def test_a_leader_stays_while_another_job_keeps_its_node_closed_too():
    run = ChangingNode({"has": {GPU_NAME: 4}})
    run.evicted_after(20, creates=("w-0",), pods={"stranger": {}})
    run.evicted_after(20, DRIVER)

    assert run.evicted_after(3600, creates=("w-0-*",)) == 0
    assert run.evicted_after(120, removes=("Pod/stranger*",)) == 1


def test_two_leaders_on_a_changing_node_do_not_wait_for_each_other():
    run = ChangingNode({"has": {GPU_NAME: 6}}, replicas=2)
    run.evicted_after(20, creates=("w-?",))
    run.evicted_after(20, {"gpus": 6})

    assert run.evicted_after(250, creates=("w-?-*",)) == 2


def test_a_leader_stays_whose_workers_could_not_use_its_node_anyway():
    run = ChangingNode(PLUGIN)
    run.evicted_after(20, creates=("w-0",))
    run.evicted_after(20, DRIVER | {"closed": True})

    assert run.evicted_after(3600, creates=("w-0-*",)) == 0


class OnMachine(Run):
    """One workload on a node with a `providerID`, so that its leader may start alone."""

    def __init__(self, gpus=1, **workload):
        nodes = {"n1": {"gpus": gpus, "spec": {"providerID": "cloud://n1"}}}
        super().__init__({"world": {"nodes": nodes}, "workloads": {"w": workload or {"kind": "lws"}}})

    def stamped(self, body):
        return merged(body, {"metadata": {"creationTimestamp": time_of(self.played.api.time)}})

    def running_after(self, minutes, *creates):
        asks = {"status": {"conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}]}}
        self.change(StagedStep(creates=creates, admitted=self.stamped(asks)))
        self.played.run_for(60 * minutes)
        return sum(bool(pod.spec.node_name) for pod in self.played.api.of(Pod))


def alone():
    run = OnMachine()
    assert run.running_after(1, "w-0") == 1
    return run


def test_the_clock_of_a_lone_leader_starts_when_the_last_of_its_pods_is_created():
    run = alone()

    assert [run.running_after(*step) for step in ((60,), (15, "w-0-1"), (20, "w-0-2"), (2,))] == [1, 1, 1, 0]


def test_a_leader_stays_while_its_later_pods_wait_for_an_unknown_field():
    run = alone()
    run.change(StagedStep(creates=("w-0-*",), admitted={"spec": {"affinity": {"future": 1}}}))

    assert run.running_after(25) == 1


def test_a_leader_stays_while_room_is_held_for_pods_that_are_slow_to_be_created():
    run = OnMachine(gpus=3)

    assert [run.running_after(60, name) for name in ("w-0", "w-0-1", "w-0-2")] == [1, 1, 3]


def test_a_working_gang_that_grows_beyond_its_room_is_no_lone_leader():
    exclusive = {"annotations": {"alpha.jobset.sigs.k8s.io/exclusive-topology": "kubernetes.io/hostname"}}
    run, grown = (OnMachine(3, kind="jobset", jobs={"head": exclusive, "rest": {"pods": pods}}) for pods in (2, 3))
    assert run.running_after(1, "w-*") == 3
    grown.running_after(0, "w-*")
    run.to_come = grown.to_come
    run.played.api.put(*grown.played.api.of(PodGroup))

    assert run.running_after(60, "w-rest-0-2") == 3


@pytest.mark.parametrize("minutes_alone", [1, 6])
def test_an_exclusive_job_that_has_worked_with_one_pod_keeps_it_when_it_grows(minutes_alone):
    exclusive = {"annotations": {"alpha.jobset.sigs.k8s.io/exclusive-topology": "kubernetes.io/hostname"}}
    run, grown = (OnMachine(kind="jobset", jobs={"all": {"pods": pods, **exclusive}}) for pods in (1, 2))
    assert run.running_after(minutes_alone, "w-*") == 1
    grown.running_after(0, "w-*")
    run.to_come = grown.to_come
    run.played.api.put(*grown.played.api.of(PodGroup))

    assert run.running_after(60, "w-all-0-1") == 1


def exclusive_pair(gpus):
    exclusive = {"annotations": {"alpha.jobset.sigs.k8s.io/exclusive-topology": "kubernetes.io/hostname"}}
    return OnMachine(gpus, kind="jobset", jobs={"all": {"pods": 2, **exclusive}})


@pytest.mark.parametrize("restarts", [False, True])
def test_the_lone_first_pod_of_an_exclusive_job_is_evicted_however_late_the_second_came(restarts):
    run = exclusive_pair(1)
    assert run.running_after(10, "w-all-0-0") == 1
    if restarts:
        run.restart()

    assert [run.running_after(15, "w-all-0-1"), run.running_after(10)] == [1, 0]


def test_a_first_pod_whose_start_is_not_stored_is_not_evicted_as_idle_but_is_reclaimed():
    run = exclusive_pair(1)
    assert run.running_after(10, "w-all-0-0") == 1
    run.played.api.remove(*run.played.api.of(EvictionRecord))
    run.restart()
    assert run.running_after(60, "w-all-0-1") == 1

    owner = {"quotas": {"default-queue": 0, "owner": 1}, "pods": {"claimant": {"gpus": 1, "queue": "owner"}}}
    for body in Scenario(name="", world=owner, steps={}).manifests(run.played.api.time):
        run.played.api.put(read(body))
    run.running_after(2)

    assert [pod.key.name for pod in run.played.api.of(Pod) if pod.spec.node_name] == ["claimant"]


def test_the_start_of_a_first_pod_is_forgotten_once_the_second_runs():
    run = exclusive_pair(2)
    run.running_after(1, "w-all-0-0")
    assert [len(one.spec.lone_start.leaders) for one in run.played.api.of(EvictionRecord)] == [1]

    assert run.running_after(25, "w-all-0-1") == 2
    assert not list(run.played.api.of(EvictionRecord))


def test_launches_give_a_lone_leader_twenty_more_minutes_at_most():
    run = alone()
    run.running_after(10, "w-0-*")
    for name in ("first", "second"):
        run.played.api.put(read(run.stamped(karpenter_claim(name, {GPU_NAME: 1}))))
        assert run.running_after(15) == 1

    assert run.running_after(2) == 0


def paused():
    run = alone()
    assert run.running_after(22, "w-0-*") == 0
    run.change(StagedStep(removes=("Pod/*",)))
    assert run.running_after(5, "w-0") == 0
    return run, *run.played.api.of(EvictionRecord)


def test_deleting_the_record_ends_the_pause_of_a_lone_leader():
    run, record = paused()
    run.played.api.remove(record)

    assert run.running_after(1) == 1


def test_the_pause_holds_although_an_older_crd_drops_it():
    run, record = paused()
    run.played.api.put(replace(record, spec=replace(record.spec, lone_start=LoneStart())))

    assert [run.running_after(50), run.running_after(6)] == [0, 1]

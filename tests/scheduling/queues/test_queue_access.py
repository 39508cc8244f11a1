"""A Queue that the label of some namespace names takes pods only from such namespaces."""

import json

import pytest
from msgspec.structs import replace

from dra_builders.foreign_jobs import COSCHEDULING_API, VOLCANO_API, in_group
from dra_builders.obstacles import assert_blocked
from dra_builders.shorthand import merged
from dra_cases.foreign_site import ForeignSite
from dra_cases.gpu_clusters import gpus
from dra_histories.checker.events import QueueSet
from dra_histories.manifests import DRIVER, GROUPS, manifest, queue_object
from dra_reports.status.queue_positions import find_positions
from dra_reports.status.queue_views import namespace_lines
from dra_scheduling.cycle.recording.file_format import header_line, read_header
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.jobs.opt_in_terms import OptInTerms
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.queue_access import restricted_queues
from dra_scheduling.wire import read, write

LABEL = KEPT = "dra-scheduler.dev/queue"
QUEUE, GROUP_API = "kai.scheduler/queue", "scheduling.run.ai/v2alpha2"
THEIRS, MEMBER = {"labels": {QUEUE: "theirs"}}, {"annotations": {"pod-group-name": "g"}}
GUEST = {"annotations": {"dra-scheduler.dev/guest": "true"}}
QUEUES = [QueueSet("theirs", 2), QueueSet("open", 2)]
REFUSAL = (
    "queue theirs belongs to other namespaces than default: name another one in the label kai.scheduler/queue, "
    "or have an administrator add it to tenants.sharedQueues"
)


def namespace(name, queue="", key=LABEL):
    return read(manifest("v1", "Namespace", name, {"labels": {key: queue} if queue else {}}))


class Site(ForeignSite):
    """The namespace `owner` has the queue `theirs`. Pods are in the namespace `default` unless they are `of_owner`."""

    def __init__(self, *sizes, is_owned=True, **options):
        super().__init__(*sizes, queues=QUEUES, **options)
        self.put(namespace("default"), namespace("owner", "theirs" * is_owned))

    def of_owner(self, name, count):
        self.pods(name, gpus=count)
        self.api.remove(pod := self.find(Pod, name))
        self.put(replace(pod, metadata=replace(pod.metadata, namespace="owner", uid=f"owners-{name}")))

    def patch(self, kind, name, **fields):
        self.put(read(merged(write(self.find(kind, name)), fields)))

    def figures(self):
        """Return the GPUs that `theirs` holds and requests."""
        assert_blocked(self.cluster)
        return gpus(self.cluster.charges.charged("theirs")), gpus(self.cluster.charges.requested("theirs"))


def of_owner_label(site):
    site.save(manifest("batch/v1", "Job", "j", THEIRS))
    return {"owner": "Job/j"}


def of_pod_group(site):
    site.save(manifest(GROUP_API, "PodGroup", "g", spec={"minMember": 1, "queue": "theirs"}))
    return {"metadata": MEMBER}


def of_volcano(site):
    site.save(manifest(VOLCANO_API, "PodGroup", "g", spec={"minMember": 1, "queue": "theirs"}))
    return {"metadata": in_group(VOLCANO_API, "g")}


def of_coscheduling(site, meta=THEIRS):
    site.save(manifest(COSCHEDULING_API, "PodGroup", "g", meta, spec={"minMember": 1}))
    return {"metadata": in_group(COSCHEDULING_API, "g")}


def of_kubernetes(site, meta=THEIRS):
    site.save(manifest(GROUPS, "PodGroup", "g", meta, spec={"schedulingPolicy": {"gang": {"minCount": 1}}}))
    return {"schedulingGroup": {"podGroupName": "g"}}


WAYS_IN = {
    "label": lambda _: {"metadata": THEIRS},
    "project": lambda _: {"metadata": {"labels": {"project": "theirs"}}},
    "service": lambda _: {"metadata": {"labels": {QUEUE: "theirs", "dra-scheduler.dev/serves": "true"}}},
    "guest": lambda _: {"metadata": THEIRS | GUEST},
    "owner": of_owner_label,
    "PodGroup": of_pod_group,
    "Volcano": of_volcano,
    "coscheduling": of_coscheduling,
    "Kubernetes": of_kubernetes,
}
each_way_in = pytest.mark.parametrize("way", WAYS_IN.values(), ids=WAYS_IN)


@each_way_in
def test_a_stranger_waits_evicts_nobody_and_starts_once_its_namespace_has_the_label(way):
    site = Site(2)
    site.of_owner("train", 2)
    site.run()

    site.pods("intruder", priority=90, **way(site))

    assert (site.run(3600).keys(), site.victims, site.figures()) == ({"train"}, set(), (2, 2))
    assert (site.reasons["intruder"], site.cluster.reservations.terms) == (REFUSAL, {})

    site.put(namespace("default", "theirs"))
    site.run(1)

    assert site.figures()[1] >= 1
    assert site.reasons["intruder"] != REFUSAL


@pytest.mark.parametrize("change", [namespace("owner"), namespace("default", "theirs")], ids=["freed", "joined"])
def test_a_label_wakes_the_pod(change):
    site = Site(1)
    site.pods("p", THEIRS)
    assert site.run(600) == {}

    site.put(change)

    assert site.run(1).keys() == {"p"}


def test_a_new_label_ends_the_demand_and_the_place_in_line_of_a_pod_that_waits():
    site = Site(0, is_owned=False)
    site.pods("early", THEIRS)
    site.run()
    assert site.figures() == (0, 1)

    site.put(namespace("owner", "theirs"))
    site.of_owner("train", 2)
    site.run()

    lines = namespace_lines(site.cluster, find_positions(site.cluster, site.now, 900))
    assert (site.reasons["early"], site.figures()) == (REFUSAL, (0, 2))
    assert {name: (one.jobs[0].position, one.lengths) for name, one in lines.items()} == {"owner": (1, {"theirs": 1})}


@each_way_in
@pytest.mark.parametrize("restarts", [False, True])
def test_a_pod_that_runs_there_already_stays(way, restarts):
    site = Site(2, is_owned=False, restarts=restarts)
    site.pods("early", gpus=2, **way(site))
    site.run()

    site.put(namespace("owner", "theirs"))
    site.patch(Pod, "early", metadata={"labels": {"any": "edit"}})
    site.pods("rival", {"labels": {QUEUE: "open"}})

    assert (site.run(3600).keys(), site.victims, site.figures()) == ({"early"}, set(), (2, 2))


def test_the_annotation_on_a_waiting_pod_chooses_nothing():
    site = Site(2)

    site.pods("plain", {"annotations": {KEPT: "theirs"}})
    site.pods("guest", merged(GUEST, {"annotations": {KEPT: "theirs"}}))

    assert (site.run().keys(), site.figures()) == ({"plain", "guest"}, (0, 0))


EDITS = {
    "label": THEIRS,
    "annotation": {"annotations": {KEPT: "theirs"}},
    "both": THEIRS | {"annotations": {KEPT: ""}},
    "project": {"labels": {"project": "theirs"}, "annotations": {KEPT: ""}},
    "group": MEMBER,
    "group alone": merged(MEMBER, {"annotations": {KEPT: ""}}),
}


@pytest.mark.parametrize("edit", EDITS.values(), ids=EDITS)
@pytest.mark.parametrize("start", [None, GUEST], ids=["plain", "guest"])
def test_no_edit_of_a_running_pod_is_a_way_in(start, edit):
    site = Site(1)
    of_pod_group(site)
    site.pods("p", start)
    site.run()

    for number in "12":
        site.patch(Pod, "p", metadata=merged(edit, {"labels": {"edit": number}}))

        assert (site.run().keys(), site.figures()) == ({"p"}, (0, 0))


@pytest.mark.parametrize("edit", EDITS.values(), ids=EDITS)
def test_nor_is_it_to_be_created_on_a_node(edit):
    site = Site(1)
    of_pod_group(site)
    site.pods("first", gpus=0)
    site.run()

    site.pods("p", edit, nodeName="n0")

    assert site.cluster.jobs.job_of(site.cluster.pod(site.find(Pod, "p").key)).queue == "default-queue"


@pytest.mark.parametrize("restarts", [False, True])
def test_nor_is_an_edit_of_a_running_group_until_its_namespace_may_use_the_queue(restarts):
    site = Site(1, restarts=restarts)
    site.save(manifest(GROUP_API, "PodGroup", "g", spec={"minMember": 1, "queue": "open"}))
    site.pods("p", MEMBER)
    site.run()

    site.patch(PodGroup, "g", spec={"queue": "theirs"})
    assert (site.run().keys(), site.figures()) == ({"p"}, (0, 0))

    site.put(namespace("default", "theirs"))
    assert site.figures() == (1, 1)


def test_nor_is_an_edit_of_the_owner_of_a_running_guest():
    site = Site(1)
    site.save(manifest("batch/v1", "Job", "j"))
    site.pods("p", GUEST, owner="Job/j")
    site.run()

    of_owner_label(site)

    assert site.figures() == (0, 0)


def test_a_claim_that_names_the_queue_is_charged_with_its_pod():
    site = Site(1, is_owned=False)
    request = {"name": "gpu", "exactly": {"deviceClassName": DRIVER, "allocationMode": "ExactCount", "count": 1}}
    site.save(manifest("resource.k8s.io/v1", "ResourceClaim", "c", THEIRS, spec={"devices": {"requests": [request]}}))
    site.pods("p", {"labels": {QUEUE: "open"}}, gpus=0, resourceClaims=[{"name": "c", "resourceClaimName": "c"}])
    assert (site.run(), site.figures()) == ({}, (0, 1))

    site.put(namespace("owner", "theirs"))

    assert (site.run(600).keys(), site.figures()) == ({"p"}, (0, 0))
    assert site.find(ResourceClaim, "c").status.allocation
    assert gpus(site.cluster.charges.charged("open")) == 1


def test_a_system_pod_stands_above_the_rule():
    site = Site(1)
    site.pods("dns", THEIRS, priority=2_000_000_000)
    site.api.remove(pod := site.find(Pod, "dns"))

    site.put(replace(pod, metadata=replace(pod.metadata, namespace="kube-system", uid="dns")))

    assert site.run().keys() == {"dns"}


def test_a_queue_that_is_moved_below_a_named_one_is_closed_too():
    site = Site(0)
    site.pods("p", {"labels": {QUEUE: "open"}})
    site.run()

    site.put(read(queue_object(QueueSet("open", 2, parent="theirs"))))
    site.run()

    assert (site.reasons["p"], site.figures()) == (REFUSAL.replace("theirs", "open"), (0, 0))


TREE = {"top": "", "child": "top", "grandchild": "child", "named": "top", "free": "", "default-queue": ""}
LABELS = [namespace("a", "top"), namespace("b", "named"), namespace("c", "named"), namespace("d", "default-queue")]
CLOSED = {"child": ["a"], "grandchild": ["a"], "named": ["b", "c"], "top": ["a"]}


@pytest.mark.parametrize(
    ("options", "closed"),
    [
        ({}, CLOSED),
        ({"shared": {"child"}}, {"named": ["b", "c"], "top": ["a"]}),
        ({"shared": {"top"}}, {"named": ["b", "c"]}),
        ({"shared": {"*"}}, {}),
        ({"tenant_label": "team"}, CLOSED | {"free": ["e"]}),
    ],
)
def test_the_nearest_queue_that_is_named_or_shared_decides(options, closed):
    queues = [read(queue_object(QueueSet(name, 1, parent=parent))) for name, parent in TREE.items()]

    assert restricted_queues([*LABELS, namespace("e", "free", "team")], queues, **options) == closed


@pytest.mark.parametrize(
    ("settings", "is_closed"),
    [
        (SchedulerSettings(), True),
        (SchedulerSettings(shared_queues=frozenset({"theirs"})), False),
        (SchedulerSettings(opt_in=OptInTerms(tenant_label="team")), False),
    ],
)
def test_the_settings_reach_the_cluster(settings, is_closed):
    cluster = settings.new_cluster()

    for one in (namespace("owner", "theirs"), namespace("default", "theirs", "team"), read(queue_object(QUEUES[0]))):
        cluster.apply(one)

    assert cluster.jobs.access.is_closed("theirs", "default") == is_closed


def test_a_recording_from_before_the_rules_is_replayed_without_them():
    site = Site(1)
    site.put(namespace("default", "open"))
    site.pods("p", {"labels": {"project": "theirs"}})
    header = json.loads(header_line(SchedulerSettings(), site.scheduler.state))
    assert read_header(json.dumps(header).encode()).settings == SchedulerSettings()
    del header["settings"]["sharedQueues"]

    cluster = read_header(json.dumps(header).encode()).settings.new_cluster()
    for one in site.objects:
        cluster.apply(one)

    (pod,) = cluster.pending()
    assert (cluster.jobs.job_of(pod).queue, cluster.blocked.reason(pod)) == ("theirs", None)


PROJECT = {"labels": {"project": "open"}}


def of_derived_gang(site):
    site.save(manifest("batch/v1", "Job", "j", PROJECT | {"annotations": {"kai.scheduler/batch-min-member": "2"}}))
    return {"owner": "Job/j"}


BY_PROJECT = {
    "pod": lambda _: {"metadata": PROJECT},
    "owner": lambda site: site.save(manifest("batch/v1", "Job", "j", PROJECT)) or {"owner": "Job/j"},
    "gang": of_derived_gang,
    "coscheduling": lambda site: of_coscheduling(site, PROJECT),
    "Kubernetes": lambda site: of_kubernetes(site, PROJECT),
}


@pytest.mark.parametrize("way", BY_PROJECT.values(), ids=BY_PROJECT)
@pytest.mark.parametrize("is_label_first", [False, True])
def test_in_a_namespace_with_a_queue_project_chooses_nothing(way, is_label_first):
    site = Site(2)
    site.put(namespace("default", "theirs" * is_label_first))
    site.pods("a b", **way(site))

    site.put(namespace("default", "theirs"))
    site.derive_groups()

    assert (site.run().keys(), site.figures()) == ({"a", "b"}, (2, 2))


@pytest.mark.parametrize("way", BY_PROJECT.values(), ids=BY_PROJECT)
@pytest.mark.parametrize("restarts", [False, True])
def test_pods_that_project_had_put_into_a_queue_stay_there(way, restarts):
    site = Site(2, restarts=restarts)
    site.pods("a b", **way(site))
    site.derive_groups()
    site.run()

    site.put(namespace("default", "theirs"))
    site.derive_groups()
    site.patch(Pod, "a", metadata={"labels": {"project": "theirs"}})
    site.of_owner("rival", 2)

    assert (site.run(600).keys(), site.victims) == ({"a", "b"}, set())
    assert gpus(site.cluster.charges.charged("open")) == 2


def test_project_does_not_move_a_running_pod_that_keeps_no_queue():
    site = Site(1)
    site.put(namespace("default", "theirs"))
    site.pods("p", gpus=0, nodeName="n0")

    site.patch(Pod, "p", metadata=PROJECT)

    assert site.cluster.jobs.job_of(site.find(Pod, "p")).queue == "default-queue"

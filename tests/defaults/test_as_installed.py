"""The installation without any option gives no GPU twice, charges the right team, and shows no team another's work.

The stories share one cluster, and a file is what one worker runs. So they are in one file.
"""

import json
import time
from contextlib import contextmanager

import pytest

from dra_builders import manifests
from dra_builders.foreign_jobs import admitted_as, kueue_workload
from dra_builders.shorthand import merged
from dra_cases.command import dra
from dra_cluster.machines import NODE_CLAIMS
from dra_cluster.mirror import CLAIMS, PODS
from dra_controlplane.build import is_at_least
from dra_controlplane.client import ApiError, path_of
from dra_controlplane.installation import OPERATOR_NAMESPACE
from dra_controlplane.waiting import wait_until
from dra_defaults.site import new_site
from dra_defaults.story import played_on
from dra_defaults.teams import why_waiting
from dra_defaults.workloads import GPU, GRACE_SECONDS, KUBE, OURS, QUEUE, annotated, deployment, job, labelled, pod

pytestmark = [pytest.mark.controlplane, pytest.mark.slow]

HAS_MUTATION = is_at_least("1.36")
with_mutation = pytest.mark.since("1.36", "MutatingAdmissionPolicy")
without_mutation = pytest.mark.skipif(HAS_MUTATION, reason="only for Kubernetes before 1.36")

JOBS, HOLD_SETS = "batch/v1/jobs", "dra-scheduler.dev/v1alpha1/holdsets"
NOT_THAT_QUEUE = "this namespace may not use that queue"
RACES, WIDEST_GAP_SECONDS = 40, 0.06
GPUS_FOR_AN_HOUR_A_SECOND = 3_600


@pytest.fixture(scope="module")
def site():
    with new_site() as site:
        site.install()
        with played_on(site) as story:
            story.await_defaults()
        yield site


@pytest.fixture
def story(site):
    with played_on(site) as story:
        yield story


def schedulers(pods):
    return {one["spec"]["schedulerName"] for one in pods}


def shareable_gpu(story):
    card = manifests.device("gpu-0", type="gpu")
    card |= {"allowMultipleAllocations": True, "capacity": {"memory": {"value": "80Gi"}}}
    story.driver_node("gpu.nvidia.com", GPU, [card])


# One scheduler for the devices


@with_mutation
def test_of_two_pods_that_race_for_a_plugins_last_gpu_one_gets_it(story):
    ours, theirs = story.stranger("ours"), story.stranger("theirs")
    for number, node in enumerate(story.nodes(RACES, {GPU: 1})):
        rivals = [(ours, pod("race", 1, on=node)), (theirs, pod("race", 1, on=node, schedulerName=KUBE))]
        (first, early), (second, late) = reversed(rivals) if number % 4 == 0 else rivals
        first.create(merged(early, {"metadata": {"name": node}}))
        # The gap is this story's input: kube-scheduler binds at once, and this scheduler a little later.
        time.sleep(WIDEST_GAP_SECONDS * number / RACES)
        second.create(merged(late, {"metadata": {"name": node}}))

    def decided():
        pods = [one for team in (ours, theirs) for one in team.pods("race")]
        bound, told = sum("nodeName" in one["spec"] for one in pods), len(list(filter(why_waiting, pods)))
        return pods if bound >= RACES and bound + told == 2 * RACES else None

    pods = story.site.mirror.until(decided, "a pod on each node, and a reason for each other pod")

    assert story.given_twice() == []
    assert schedulers(pods) == {OURS}


@with_mutation
def test_a_job_that_forgets_the_schedulers_name_stays_within_its_limit(story):
    vision, speech = story.team("vision", quota=2, limit=2), story.team("speech", quota=6)
    story.node(8)

    vision.create(labelled(job("sweep", 4, 2, schedulerName=KUBE), {QUEUE: vision.queue}))
    vision.until("sweep", running=1, waiting=3)
    speech.start(pod("notebook", 4))

    vision.await_charge(2)
    assert vision.lost() == []


@without_mutation
def test_on_an_old_server_the_pods_of_a_job_that_forgets_the_name_are_refused(story):
    vision = story.team("vision", quota=2, limit=2)
    story.node(8)

    vision.create(labelled(job("sweep", 4, 2, schedulerName=KUBE), {QUEUE: vision.queue}))

    assert "schedulerName" in vision.told("FailedCreate")
    assert vision.pods("sweep") == []


def test_only_on_an_old_server_the_installer_says_what_it_cannot_prevent(site):
    assert len([line for line in site.notes_of_install if "kube-scheduler" in line]) == (0 if HAS_MUTATION else 1)


@with_mutation
def test_an_urgent_stranger_only_borrows_what_the_quotas_cover(story):
    vision, speech, other = story.team("vision", quota=4), story.team("speech", quota=4), story.stranger()
    story.node(8)
    speech.start(labelled(pod("protected", 4), {"kai.scheduler/preemptibility": "non-preemptible"}))

    other.create(job("sweep", 2, 4, schedulerName=KUBE, priorityClassName="urgent"))
    other.until("sweep", running=1, waiting=1)
    vision.start(pod("notebook", 4))

    assert (vision.lost(), speech.lost(), other.lost()) == ([], [], ["sweep"])


@with_mutation
@pytest.mark.parametrize("asks", [{"gpu-fraction": "0.25"}, {"gpu-memory": "20480"}], ids=min)
def test_a_fraction_that_names_no_scheduler_gets_its_part_of_a_gpu(story, asks):
    vision, other = story.team("vision", quota=1), story.stranger()
    shareable_gpu(story)

    for team, labels in ((vision, {QUEUE: vision.queue}), (other, {})):
        (started,) = team.start(labelled(annotated(pod("notebook", schedulerName=KUBE), asks), labels))

        assert schedulers([started]) == {OURS}
        (claim,) = team.api.items(CLAIMS, namespace=team.namespace)
        (share,) = claim["status"]["allocation"]["devices"]["results"]
        assert share["consumedCapacity"] == {"memory": "20Gi"}
        assert claim["status"]["reservedFor"] == [manifests.consumer(started)]


@without_mutation
@pytest.mark.parametrize("asks", [{"gpu-fraction": "0.25"}, {"gpu-memory": "20480"}], ids=min)
def test_on_an_old_server_a_fraction_that_names_no_scheduler_is_refused(story, asks):
    for team in (story.team("vision", quota=1), story.stranger()):
        assert min(asks) in team.refusal(annotated(pod("notebook", schedulerName=KUBE), asks))


# A namespace with a queue is a tenant


def test_a_team_can_name_neither_anothers_queue_nor_the_default_one(story):
    vision, speech = story.team("vision", quota=4, limit=4), story.team("speech", quota=4)
    story.node(8)
    for team in (speech, vision):
        team.start(pod("train", 4))

    intruder = labelled(pod("intruder", 4, priorityClassName="urgent"), {QUEUE: speech.queue})

    assert NOT_THAT_QUEUE in vision.refusal(intruder)
    assert NOT_THAT_QUEUE in vision.refusal(labelled(job("beyond", 4, 2), {QUEUE: "default-queue"}))
    assert speech.lost() == []


def test_a_namespace_without_a_queue_cannot_spend_a_teams_quota(story):
    vision, speech, other = story.team("vision", quota=4, limit=4), story.team("speech", quota=4), story.stranger()
    story.node(8)
    for team in (speech, vision):
        team.start(pod("train", 4))

    other.create(labelled(pod("intruder", 4, priorityClassName="urgent"), {QUEUE: speech.queue}))

    other.await_reason("intruder", "belongs to other namespaces")
    assert (speech.lost(), vision.lost()) == ([], [])
    # Nor does it get GPUs that are free.
    story.node(4)
    other.start(pod("honest", 4))
    other.until("intruder", waiting=1)


def test_the_label_project_chooses_no_queue_and_gets_nothing_refused(story):
    vision, speech = story.team("vision", quota=4), story.team("speech", quota=4)
    story.node(8)

    vision.start(labelled(job("train", 1, 4), {"project": speech.queue}))
    web = vision.start(labelled(deployment("web", 1, schedulerName=KUBE), {"project": "website"}))

    vision.await_charge(4)
    speech.await_charge(0)
    assert schedulers(web) == {KUBE}


def test_a_budget_protects_only_what_is_within_the_quota(story):
    vision, speech = story.team("vision", quota=4), story.team("speech", quota=4)
    story.node(8)
    vision.start(job("train", 2, 4))
    vision.protect("train", 2)

    speech.start(pod("notebook", 4))
    assert vision.lost() == ["train"]

    vision.create(pod("hurried", 4, priorityClassName="urgent"))
    vision.await_reason("hurried", "pods that stay")
    assert vision.lost() == ["train"]

    vision.api.delete("policy/v1/poddisruptionbudgets", "train", namespace=vision.namespace)
    vision.until("hurried", running=1)


# An eviction does not fail a Job


@with_mutation
def test_a_gang_survives_a_reclaim_and_runs_again(story):
    vision, speech = story.team("vision", quota=4), story.team("speech", quota=4)
    story.node(8)
    vision.start(annotated(job("train", 8, 1), {"kai.scheduler/batch-min-member": "8"}))

    def status_at_rest():
        status = vision.api.get(JOBS, "train", namespace=vision.namespace)["status"]
        is_counted = not (status.get("ready") or status.get("terminating") or status.get("uncountedTerminatedPods"))
        return status if is_counted else None

    speech.start(pod("notebook", 1))
    story.site.mirror.until(
        lambda: not any("nodeName" in one["spec"] for one in vision.pods("train")), "the gang to end"
    )
    status = wait_until(status_at_rest, "the Job to count its evicted pods")
    assert (status.get("failed", 0), status.get("conditions", [])) == (0, [])

    speech.api.delete(PODS, "notebook", namespace=speech.namespace)
    # The Job's controller waits for minutes after eight pods have ended, but only in its memory.
    story.site.plane.restart_controller_manager()
    vision.until("train", running=8)


@with_mutation
def test_admission_leaves_alone_a_job_that_wants_no_retry_or_has_its_own_rules(story):
    vision = story.team("vision", quota=4)
    own = {"rules": [{"action": "FailJob", "onExitCodes": {"operator": "In", "values": [42]}}]}

    def policy_of(name, spec):
        return vision.create(merged(job(name, 0, 1), {"spec": spec}))["spec"].get("podFailurePolicy")

    assert policy_of("once", {"backoffLimit": 0}) is None
    assert policy_of("own", {"podFailurePolicy": own}) == own
    assert policy_of("web", {"template": {"spec": pod("web", schedulerName=KUBE)["spec"]}}) is None


def test_kubectl_warns_of_a_job_that_admission_cannot_protect(story):
    vision = story.team("vision", quota=4)
    restarting = merged(job("train", 8, 1), {"spec": {"template": {"spec": {"restartPolicy": "OnFailure"}}}})

    assert "podFailurePolicy" in vision.warnings(restarting)
    assert ("podFailurePolicy" in vision.warnings(job("train", 8, 1))) == (not HAS_MUTATION)


# Right charges


@pytest.mark.parametrize("resource", ["gpu.intel.com/xe", "example.com/gpu"], ids=["a plugin", "the README's driver"])
def test_a_limit_holds_for_other_vendors_gpus(story, resource):
    vision = story.team("vision", quota=2, limit=2)
    if resource == "example.com/gpu":
        story.driver_node("gpu.example.com", resource, manifests.numbered(4))
    else:
        story.node(4, resource)

    vision.create(job("train", 4, 1, resource=resource))

    vision.until("train", running=2, waiting=2)
    vision.await_charge(2)


def test_the_seven_slices_of_one_card_are_charged_as_one_gpu(story):
    vision = story.team("vision", quota=1, limit=1)
    story.node(7, "nvidia.com/mig-1g.10gb")

    vision.start(job("small", 7, 1, resource="nvidia.com/mig-1g.10gb"))

    vision.await_charge(1)


@with_mutation
def test_a_fraction_that_kueue_has_not_counted_waits_and_says_why(story):
    other = story.stranger()
    shareable_gpu(story)
    story.site.api.create(kueue_workload("admitted", {"main": 1}), namespace=other.namespace)
    marks = merged(admitted_as("admitted"), {"annotations": {"gpu-fraction": "0.99"}})

    other.create(merged(job("train", 1), {"spec": {"template": {"metadata": marks}}}))

    other.await_reason("train", "Kueue does not count")


# No leak, no loss


def test_in_a_reclaim_neither_team_can_read_the_others_names(story):
    vision, speech = story.team("vision", quota=4), story.team("speech", quota=4)
    story.node(8)
    borrowers = vision.start(job("vision-secret", 2, 4))

    def leaks():
        return (
            vision.kinds_that_show("speech-secret", speech.namespace),
            speech.kinds_that_show("vision-secret", vision.namespace),
        )

    for borrower in borrowers:
        path = path_of(PODS, borrower["metadata"]["name"], namespace=vision.namespace)
        with pytest.raises(ApiError, match="granted cannot be changed"):
            vision.api.patch(path, {"metadata": {"annotations": {"dra-scheduler.dev/granted": "non-preemptible"}}})

    story.site.kubelets.slow_namespaces = {vision.namespace}
    speech.create(job("speech-secret", 1, 4))
    speech.until("speech-secret", waiting=1)
    wait_until(lambda: {"events", "evictionrecords"} <= vision.kinds_that_show(speech.queue).keys(), "the reason")
    assert vision.lost() == ["vision-secret"]
    assert leaks() == ({}, {})

    story.site.kubelets.slow_namespaces = frozenset()
    speech.until("speech-secret", running=1)
    speech.told("Scheduled")
    assert leaks() == ({}, {})


def test_a_force_deleted_pods_gpu_is_held_for_its_grace_period(story):
    vision = story.team("vision", quota=1)
    story.driver_node("gpu.nvidia.com", GPU, [manifests.device("gpu-0", type="gpu")])
    vision.start(pod("first", 1))
    vision.create(pod("second", 1))
    deleted_at = time.time()

    vision.api.request("DELETE", path_of(PODS, "first", namespace=vision.namespace), {"gracePeriodSeconds": 0})

    vision.await_reason("second", "are blocked after a forced deletion")

    def stored_ends():
        holds = (hold for one in story.site.api.items(HOLD_SETS) for hold in one["spec"].get("holds", ()))
        return [hold["until"] for hold in holds if hold["kind"] == "cooldown"]

    assert min(wait_until(stored_ends, "the hold to be stored")) >= deleted_at + GRACE_SECONDS


def test_an_expired_node_takes_no_new_pod_and_goes_once_its_job_has_ended(story):
    vision, api = story.team("vision", quota=4), story.site.api
    node = story.node(4)
    vision.start(job("train", 1, 2))

    story.expire(node)

    wait_until(lambda: "karpenter.sh/disrupted" in str(api.get("v1/nodes", node)["spec"]), "the node to close")
    vision.create(pod("notebook", 1))
    vision.await_reason("notebook", "karpenter.sh/disrupted")
    assert vision.lost() == []
    assert "deletionTimestamp" not in api.get(NODE_CLAIMS, node)["metadata"]

    api.delete_each(JOBS, namespace=vision.namespace, options={"propagationPolicy": "Background"})

    def is_going():
        claim = api.find(NODE_CLAIMS, node)
        return not claim or "deletionTimestamp" in claim["metadata"]

    wait_until(is_going, "the node to go")


# An outage, and a reinstallation


def play_an_outage(story, tenant, outage):
    """Needs three free GPUs."""
    other = story.stranger()
    other.await_scheduler(OURS)
    with outage():
        other.await_scheduler(KUBE)
        tenant.create(pod("patient", 1, schedulerName=KUBE))

        assert schedulers(other.start(pod("meanwhile", 1, schedulerName=KUBE))) == {KUBE}
        (patient,) = tenant.pods("patient")
        assert (patient["spec"]["schedulerName"], patient["spec"].get("nodeName")) == (OURS, None)

    tenant.until("patient", running=1)
    other.await_scheduler(OURS)
    (guest,) = other.start(pod("afterwards", 1, schedulerName=KUBE))
    assert guest["metadata"]["annotations"]["dra-scheduler.dev/guest"] == "true"


@with_mutation
def test_in_an_outage_a_strangers_pod_starts_and_a_tenants_waits(story):
    story.node(4)

    play_an_outage(story, story.team("vision", quota=1), story.site.scheduler_down)


def test_a_reinstallation_keeps_the_gpu_hours_and_the_rules_for_an_outage(site, story):
    def hours():
        ended = dra("usage", "--since=2d", "--by=queue", "-o", "json", f"--kubeconfig={site.plane.kubeconfig}")
        assert ended.code == 0, ended.err
        return sum(row["gpuHours"] for row in json.loads(ended.out) if row["queue"] == vision.queue)

    @contextmanager
    def no_replica():
        scale = f"kubectl -n {OPERATOR_NAMESPACE} scale deployment dra-scheduler --replicas"
        site.admin.run(f"{scale}=0")
        site.await_rollout()
        try:
            yield
        finally:
            site.admin.run(f"{scale}=2")
            site.await_rollout()

    vision = story.team("vision", quota=GPUS_FOR_AN_HOUR_A_SECOND)
    story.node(GPUS_FOR_AN_HOUR_A_SECOND)
    vision.start(pod("train", GPUS_FOR_AN_HOUR_A_SECOND))
    wait_until(lambda: hours() > 1, "an hour to be recorded")
    vision.api.delete(PODS, "train", namespace=vision.namespace)
    before = hours()

    try:
        site.admin.run("dra uninstall | kubectl delete -f -")
        assert site.api.find("v1/namespaces", OPERATOR_NAMESPACE) is None
    finally:
        site.install()
    story.await_defaults()

    assert hours() >= before
    if HAS_MUTATION:
        play_an_outage(story, story.team("speech", quota=1), no_replica)

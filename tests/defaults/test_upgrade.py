"""Release 0.31.0 is upgraded while pods run, one of each kind whose meaning changes."""

import json
import os
import subprocess
import sys
from types import SimpleNamespace

import pytest

from dra_cases.command import dra
from dra_cluster.mirror import PODS
from dra_controlplane.build import is_at_least
from dra_controlplane.client import path_of
from dra_defaults.operator_pods import variables_for
from dra_defaults.site import IMAGE, new_site
from dra_defaults.story import played_on
from dra_defaults.workloads import KUBE, OURS, QUEUE, annotated, job, labelled, pod
from dra_releases.checkouts import tree_of

RELEASE = "4e3c2ad0"
OLD_IMAGE = f"{IMAGE}-{RELEASE}"
SLICE, INTEL = "nvidia.com/mig-1g.10gb", "gpu.intel.com/xe"

pytestmark = [pytest.mark.controlplane, pytest.mark.slow]


@pytest.fixture(scope="module")
def site():
    tree = tree_of(RELEASE)
    # Otherwise each role would compile it for itself.
    importing = [sys.executable, "-c", "import dra_operator.program"]
    with (
        subprocess.Popen(importing, env=os.environ | variables_for(tree)) as compiler,
        new_site({OLD_IMAGE: tree}) as site,
    ):
        assert compiler.wait() == 0
        site.install(OLD_IMAGE)
        yield site


@pytest.fixture(scope="module")
def upgraded(site):
    """The teams after the upgrade. Their pods were started under the old rules."""
    with played_on(site) as story:
        quotas = {"vision": 4, "speech": 4, "borrower": 2, "owner": 2, "patient": 2}
        teams = {name: story.team(name, quota=quota) for name, quota in quotas.items()}
        teams |= {"sliced": story.team("sliced", quota=4, limit=4), "intel": story.team("intel", quota=2, limit=2)}
        world = SimpleNamespace(**teams, other=story.stranger(), story=story, lent=story.node(4))
        world.borrower.start(job("budgeted", 2, 2))
        world.borrower.protect("budgeted", 2)
        world.patient.create(pod("waiting", 2, on=world.lent))
        world.patient.await_reason("waiting", "PodDisruptionBudget")
        story.nodes(1, {"nvidia.com/gpu": 10, SLICE: 7, INTEL: 5})
        start_under_the_old_rules(world)
        world.foretold = dra("doctor", "--pre", "-o", "json", f"--kubeconfig={site.plane.kubeconfig}").out

        site.install()
        story.await_defaults()
        # Only the new scheduler writes this.
        world.intel.await_charge(4)
        yield world


def start_under_the_old_rules(world):
    vision, speech, other = world.vision, world.speech, world.other
    vision.start(labelled(pod("foreign", 1), {QUEUE: speech.queue}))
    other.start(labelled(pod("foreign", 1), {QUEUE: speech.queue}))
    vision.start(labelled(job("project", 1, 1), {"project": speech.queue}))
    vision.start(labelled(pod("default", 1), {QUEUE: "default-queue"}))
    for team in (vision, other):
        (theirs,) = team.start(pod("theirs", 1, schedulerName=KUBE))
        assert theirs["spec"]["schedulerName"] == KUBE
    other.start(annotated(pod("fraction", schedulerName=KUBE), {"gpu-fraction": "0.5"}))
    world.sliced.start(job("slices", 4, 1, resource=SLICE))
    world.intel.start(job("beyond", 4, 1, resource=INTEL))
    for team, gpus in ((speech, 3), (world.sliced, 4), (world.intel, 0)):
        team.await_charge(gpus)


@pytest.fixture(autouse=True)
def nothing_is_evicted(upgraded):
    yield
    teams = (upgraded.vision, upgraded.speech, upgraded.other, upgraded.sliced, upgraded.intel)
    assert {team.namespace: lost for team in teams if (lost := team.lost())} == {}


def test_the_doctor_has_named_what_changes(upgraded):
    findings = [one for one in json.loads(upgraded.foretold) if one["check"] == "upgrade"]
    expected = {
        "may not use that queue": f"{upgraded.vision.namespace}/foreign",
        "closed": upgraded.speech.queue,
        "label project": f"{upgraded.vision.namespace}/project",
        "MIG": upgraded.sliced.queue,
        INTEL: upgraded.intel.queue,
        "PodDisruptionBudget": f"{upgraded.borrower.namespace}/budgeted",
    } | ({"guests": upgraded.other.namespace} if is_at_least("1.36") else {})

    for change, name in expected.items():
        assert name in str([one["details"] for one in findings if change in one["message"]]), change


def test_users_can_still_edit_the_pods_that_would_now_be_refused(site, upgraded):
    for team in (upgraded.vision, upgraded.other):
        for running in site.mirror.items(PODS, team.namespace):
            path = path_of(PODS, running["metadata"]["name"], namespace=team.namespace)
            team.api.patch(path, {"metadata": {"labels": {"seen": "true"}}})


def test_new_pods_stay_in_their_own_queue(upgraded):
    vision, speech, other = upgraded.vision, upgraded.speech, upgraded.other

    for queue in (speech.queue, "default-queue"):
        assert "may not use that queue" in vision.refusal(labelled(pod("new", 1), {QUEUE: queue}))
    other.create(labelled(pod("intruder", 1), {QUEUE: speech.queue}))
    other.await_reason("intruder", "belongs to other namespaces")
    (started,) = vision.start(labelled(job("new-project", 1, 1), {"project": speech.queue}))
    assert vision.queue in started["metadata"]["annotations"].values()


def test_a_tenants_new_gpu_pod_cannot_go_to_kube_scheduler(upgraded):
    unnamed = pod("unnamed", 1, schedulerName=KUBE)

    if is_at_least("1.36"):
        for team in (upgraded.vision, upgraded.other):
            assert team.start(unnamed)[0]["spec"]["schedulerName"] == OURS
    else:
        assert "schedulerName" in upgraded.vision.refusal(unnamed)


def test_new_pods_are_charged_by_the_new_rules(upgraded):
    upgraded.sliced.start(job("more-slices", 3, 1, resource=SLICE))
    upgraded.intel.create(pod("fifth", 1, resource=INTEL))

    upgraded.intel.await_reason("fifth", "limit")
    upgraded.sliced.await_charge(1)


def test_a_budget_yields_only_to_a_new_pod_within_its_quota(upgraded):
    upgraded.patient.await_reason("waiting", "submit the job again")
    assert upgraded.borrower.lost() == []

    upgraded.owner.start(pod("notebook", 2, on=upgraded.lent))

    assert upgraded.borrower.lost() == ["budgeted"]

"""The shipped policies for Jobs on a real server, which must agree with what `dra` makes of a file."""

import json

import pytest

from dra_builders import manifests
from dra_builders.shorthand import merged
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import Manifest, RawManifests
from dra_cluster.job_sets import definition
from dra_controlplane.build import is_at_least
from dra_controlplane.installation import await_crds
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_manifests.administrator import Administrator
from dra_scheduling.jobs.families.built_in import ignores_evictions
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.wire import read_as

pytestmark = pytest.mark.controlplane

ADDS_RULE = is_at_least("1.36")
TEAM = {
    "apiVersion": "v1",
    "kind": "Namespace",
    "metadata": {"name": "team", "labels": {"dra-scheduler.dev/queue": "q"}},
}
GPU = {"containers": [manifests.container("main", limits={"nvidia.com/gpu": 1})]}
KUBE = {"schedulerName": "default-scheduler"}
OWN_POLICY = {"rules": [{"action": "FailJob", "onExitCodes": {"operator": "In", "values": [42]}}]}


def job(pod=None, metadata=None, **spec):
    base = {"schedulerName": "dra-scheduler", "restartPolicy": "Never", "containers": [manifests.container("main")]}
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": "train", "namespace": "default", **(metadata or {})},
        "spec": {"template": {"spec": base | (pod or {})}, **spec},
    }


def owned_by(api_version, kind):
    return {"ownerReferences": [{"apiVersion": api_version, "kind": kind, "name": "o", "uid": "1", "controller": True}]}


@pytest.fixture(scope="module")
def admin():
    with ControlPlane() as plane:
        admin = Administrator(plane)
        admin.api.create(TEAM)
        admin.api.create(definition("jobset.x-k8s.io/v1alpha2", "JobSet"))
        admin.run("dra install --no-crds | kubectl apply -f -")
        await_crds(admin.api)
        wait_until(lambda: applied(admin, job(backoffLimit=0))[1], "the warning to apply")
        wait_until(lambda: ("podFailurePolicy" in applied(admin, job())[0]["spec"]) == ADDS_RULE, "the rule to apply")
        yield admin


def applied(admin, body):
    """The object as admission leaves it, and whether kubectl shows the warning."""
    ended = admin.attempt(f"kubectl apply --dry-run=server --validate=false -o json -f - <<'.'\n{json.dumps(body)}\n.")
    assert ended.returncode == 0, ended.stderr
    return json.loads(ended.stdout), "can end this Job for good" in ended.stderr


@pytest.mark.parametrize(
    ("body", "outcome"),
    [
        (job(), "added"),
        (job(completions=2, completionMode="Indexed", backoffLimitPerIndex=1), "added"),
        (job(metadata=owned_by("batch/v1", "CronJob")), "added"),
        (job(KUBE | GPU, {"namespace": "team"}), "added"),
        (job(backoffLimit=0), "warned"),
        (job(completions=2, completionMode="Indexed", backoffLimitPerIndex=0), "warned"),
        (job({"restartPolicy": "OnFailure"}), "warned"),
        (job(podFailurePolicy=OWN_POLICY), "left"),
        (job(metadata=owned_by("jobset.x-k8s.io/v1alpha2", "JobSet")), "left"),
        (job(KUBE, {"namespace": "team"}), "left"),
        (job({"schedulerName": "volcano"} | GPU), "left"),
    ],
)
def test_a_job_of_ours_gets_the_rule_or_a_warning(admin, body, outcome):
    stored, is_warned = applied(admin, body)
    files = RawManifests(manifests=tuple(Manifest(file="f", raw=one) for one in (TEAM, body)))
    (emulated,) = (one for one in complete(files).objects if isinstance(one, BatchJob))

    assert ignores_evictions(emulated) == (outcome == "added")
    assert ignores_evictions(read_as(BatchJob, stored)) == (outcome == "added" and ADDS_RULE)
    assert is_warned == (outcome == "warned" or (outcome == "added" and not ADDS_RULE))


@pytest.mark.since("1.36", "MutatingAdmissionPolicy")
def test_the_job_of_a_guest_gets_the_rule_unless_it_is_exempt(admin):
    exempt = {"spec": {"template": {"metadata": {"labels": {"dra-scheduler.dev/exempt": "true"}}}}}

    assert "podFailurePolicy" in applied(admin, job(KUBE | GPU))[0]["spec"]
    assert "podFailurePolicy" not in applied(admin, merged(job(KUBE | GPU), exempt))[0]["spec"]


@pytest.mark.parametrize(("pod", "is_warned"), [({}, not ADDS_RULE), ({"restartPolicy": "OnFailure"}, True)])
def test_a_cron_job_is_warned_of_if_its_jobs_will_get_no_rule(admin, pod, is_warned):
    spec = {"schedule": "@daily", "jobTemplate": {"spec": job(pod)["spec"]}}

    assert applied(admin, job() | {"kind": "CronJob", "spec": spec})[1] == is_warned


@pytest.mark.parametrize(
    ("workers", "more", "is_warned"),
    [
        (job(), {}, True),
        (job(), {"failurePolicy": {"maxRestarts": 3}}, False),
        (job(podFailurePolicy=OWN_POLICY), {}, False),
        (job(KUBE), {}, False),
    ],
)
def test_a_job_set_is_warned_of_unless_it_has_a_policy(admin, workers, more, is_warned):
    spec = {"replicatedJobs": [{"name": "workers", "template": {"spec": workers["spec"]}}], **more}

    assert (
        applied(admin, job() | {"apiVersion": "jobset.x-k8s.io/v1alpha2", "kind": "JobSet", "spec": spec})[1]
        == is_warned
    )

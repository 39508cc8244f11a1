"""What a release is made to do, so that it leaves each kind of stored data behind."""

from http import HTTPStatus
from pathlib import Path

import yaml

from dra_cluster.job_sets import JOB_SET_API, create_jobs, definition
from dra_controlplane.client import path_of
from dra_controlplane.installation import await_crds
from dra_controlplane.waiting import wait_until
from dra_releases.offers import metric_types
from dra_releases.release import PATIENCE

ROUTES = ("/healthz", "/readyz", "/metrics")
PODS = "v1/pods"
REQUESTS = "scheduling.run.ai/v1alpha2/bindrequests"
POD_GROUPS = "scheduling.run.ai/v2alpha2/podgroups"
NODE_CLAIMS = "karpenter.sh/v1/nodeclaims"
OWN = "dra-scheduler.dev/v1alpha1"


def documents(name):
    return list(yaml.safe_load_all(Path(__file__).with_name(name).read_text()))


def until(question, what):
    wait_until(question, what, seconds=PATIENCE)


def until_running(api, *names):
    def running():
        return {one["metadata"]["name"] for one in api.items(PODS) if one["status"]["phase"] == "Running"}

    until(lambda: running() >= set(names), f"{', '.join(names)} to run")


def until_gone(api, name):
    until(lambda: not api.find(PODS, name, namespace="default"), f"{name} to go")


def work_in_flight(release):
    """Leave three pods that wait for the binder, one for its NodeClaim, and one that has been told why it waits.

    Return the routes that answer, and the types of the metrics.
    """
    api, (first, second) = release.api, documents("work-in-flight.yaml")

    def requests():
        return sum(one["spec"]["podName"] != "running" for one in api.items(REQUESTS))

    with release.operator("scheduler", "binder", "nodeclaims", "kwok"):
        release.create(first)
        until_running(api, "running")
    with release.operator("scheduler", is_recorded=True) as get:
        # One by one, so that the last pods cannot take the room of the first.
        for count, one in zip((1, 3, 3, 3), second, strict=True):
            release.create([one])
            until(lambda count=count: requests() == count, "BindRequests")
        until(lambda: len(api.items(NODE_CLAIMS)) == 2, "a second NodeClaim")
        until(lambda: api.get(PODS, "never-fits", namespace="default")["status"].get("conditions"), "a refusal")
        return [route for route in ROUTES if get(route)[0] == HTTPStatus.OK], metric_types(get("/metrics")[1])


def evictions(release):
    """Leave a pod that is spared after three evictions, two holds, device hours, and a node that is being replaced."""
    api, (first, victim, urgent) = release.api, documents("evictions.yaml")
    lasting = {"DRA_COOLDOWN_SECONDS": "600", "DRA_REPLACEMENT_SECONDS": "600", "DRA_STALENESS_SECONDS": "600"}

    def held():
        return {hold["kind"] for one in api.items(f"{OWN}/holdsets") for hold in one["spec"]["holds"]}

    def counted():
        specs = (one["spec"] for one in api.items(f"{OWN}/evictionrecords"))
        return [len(one.get("evictions", ())) for one in specs if "underWay" not in one]

    def is_being_replaced():
        written = {name for one in api.items(NODE_CLAIMS) for name in one["metadata"]["annotations"]}
        return written >= {"dra-scheduler.dev/disruption", "dra-scheduler.dev/replaces"}

    def is_counted():
        entries = (entry for one in api.items(f"{OWN}/deviceusages") for entry in one["status"].get("entries", ()))
        return any(one.get("deviceSeconds") and one.get("devices") for one in entries)

    with release.operator("scheduler", "binder", "nodeclaims", is_recorded=True, **lasting):
        with release.operator("kwok"):
            release.create([*first, victim])
            until_running(api, "forced", "gang-0", "gang-1", "victim")
        for count in (1, 2, 3):
            # Without the provider the victim does not end, so the eviction is in vain.
            release.create([urgent])
            until(lambda: "deletionTimestamp" in api.get(PODS, "victim", namespace="default")["metadata"], "a victim")
            api.delete(PODS, "urgent", namespace="default")
            until(lambda count=count: counted() == [count], "the eviction to be counted")
            with release.operator("kwok"):
                until_gone(api, "urgent")
                until_gone(api, "victim")
                release.create([victim])
                until_running(api, "victim")
                until(lambda: all(one["status"]["phase"] == "Running" for one in api.items(PODS)), "all pods to run")
        # Without the provider no pod ends and no node comes, so what begins now stays under way.
        api.delete(PODS, "forced", namespace="default", options={"gracePeriodSeconds": 0})
        api.delete(PODS, "gang-0", namespace="default")
        until(lambda: held() == {"cooldown", "replacement"}, "both holds")
        until(lambda: len(api.items("resource.k8s.io/v1/resourceclaims")) == 3, "the claims of former pods to go")
        drift = {"spec": {"template": {"metadata": {"labels": {"edition": "second"}}}}}
        api.patch(path_of("karpenter.sh/v1/nodepools", "drifting"), drift)
        until(is_being_replaced, "a replacement of the drifted node")
        until(is_counted, "device hours")


def described_groups(release):
    """Return the PodGroup of a JobSet whose workers are created once its leader is ready."""
    api, limits = release.api, {"example.com/gpu": 1}
    containers = [{"name": "main", "image": "busybox", "resources": {"limits": limits}}]
    pod = {"schedulerName": "dra-scheduler", "restartPolicy": "Never", "containers": containers}
    leader = {"name": "leader", "replicas": 1, "template": {"spec": {"template": {"spec": pod}}}}
    workers = leader | {"name": "workers", "replicas": 2, "dependsOn": [{"name": "leader", "status": "Ready"}]}
    api.create(definition(JOB_SET_API, "JobSet"))
    await_crds(api)
    job_set = {"apiVersion": JOB_SET_API, "kind": "JobSet", "metadata": {"name": "staged"}}
    create_jobs(api, api.create(job_set | {"spec": {"replicatedJobs": [leader, workers]}}), "leader")
    with release.operator("podgroups"):
        until(lambda: api.items(POD_GROUPS), "a PodGroup")
    return [one for one in release.stored() if one["kind"] == "PodGroup"]

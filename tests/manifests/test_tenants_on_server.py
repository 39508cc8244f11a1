"""The chart's policy and roles for tenants, tried by a user who has the role `edit` in one namespace."""

import json
import re
from collections.abc import Iterator
from dataclasses import replace
from itertools import count

import pytest

from dra_builders import manifests
from dra_builders.foreign_jobs import VOLCANO_API, other_group
from dra_builders.shorthand import merged
from dra_cases.command import dra
from dra_cluster.apart import group_api
from dra_cluster.job_sets import definition
from dra_controlplane.build import is_at_least
from dra_controlplane.client import ApiClient, ApiError, Json, path_of
from dra_controlplane.commands import CONTROLLERS, WITHOUT_KUBELETS
from dra_controlplane.installation import ROOT, apply_crds, await_crds
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_manifests.administrator import OPERATOR_NAMESPACE, Administrator, documented
from dra_scheduling.model.crds.podgroups import MANAGED_BY
from dra_scheduling.settings.tenant_inputs import TENANT_INPUTS, Guard, TenantInput, Where, keys_with

pytestmark = [pytest.mark.controlplane, pytest.mark.slow]

QUEUE = "kai.scheduler/queue"
# No kubelet makes a pod ready here.
HELM = documented("--create-namespace").replace(" --wait", "").strip()
HELM += " --set queueReaders={tenants},defaultQueue.enabled=true,defaultQueue.resources.cpu.limit=0"
NAMES = (f"object-{number}" for number in count())
CONTAINERS = [manifests.container("main", limits={"cpu": "100m"})]
GANG = {"name": "workers", "schedulingPolicy": {"gang": {"minCount": 2}}}
OBJECTS: dict[str, Json] = {
    "Pod": manifests.pod(""),
    "ReplicaSet": manifests.workload("ReplicaSet", "app", 0),
    "ResourceClaim": manifests.claim("", manifests.request("gpu", "gpu.example.com")),
}
HAS_WORKLOADS = is_at_least("1.36")
if HAS_WORKLOADS:
    OBJECTS["Workload"] = {"apiVersion": group_api(), "kind": "Workload", "spec": {"podGroupTemplates": [GANG]}}


@pytest.fixture(scope="module")
def admin() -> Iterator[Administrator]:
    plane = ControlPlane(
        feature_gates={"GenericWorkload": True} if HAS_WORKLOADS else {},
        apiserver_flags=(f"--runtime-config={group_api()}=true",) if HAS_WORKLOADS else (),
        profile=replace(WITHOUT_KUBELETS, controllers=f"{CONTROLLERS},clusterrole-aggregation-controller"),
    )
    with plane:
        administrator = Administrator(plane)
        administrator.run(f"""
            {HELM} --set 'tenants.sharedQueues={{default-queue}}'
            kubectl label namespace default dra-scheduler.dev/queue=own
            kubectl create rolebinding tenant --clusterrole=edit --user=tenant
        """)
        await_crds(administrator.api)
        yield administrator


@pytest.fixture(scope="module")
def tenant(admin: Administrator) -> ApiClient:
    client = ApiClient.from_kubeconfig(admin.plane.kubeconfig_for_user("tenant", "tenants"))

    def is_in_force(kind: str) -> bool:
        is_refused = "may not use" in refusal(client, new(kind, {QUEUE: "other"}))
        return is_refused and not refusal(client, new(kind, {QUEUE: "own"}))

    # Policies, the namespace's label and the parts of the role `edit` each take effect in their own time.
    wait_until(lambda: all(map(is_in_force, OBJECTS)), "the policy and the rights to apply")
    return client


@pytest.fixture(scope="module")
def writer(tenant: ApiClient) -> ApiClient:
    """The tenant, once `edit` has the right to write PodGroups."""
    wait_until(lambda: not refusal(tenant, pod_group(queue="own")), "the rights to apply")
    return tenant


def new(kind: str, labels: Json) -> Json:
    return merged(OBJECTS[kind], {"metadata": {"name": next(NAMES), "labels": labels}})


def pod_group(metadata: Json | None = None, **spec: str) -> Json:
    kind = {"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup"}
    return kind | {"metadata": {"name": next(NAMES), **(metadata or {})}, "spec": spec}


def refusal(client: ApiClient, body: Json) -> str:
    try:
        client.apply(body)
    except ApiError as error:
        return str(error)
    return ""


@pytest.mark.parametrize("kind", OBJECTS)
def test_a_tenant_names_only_its_own_queue_and_cannot_change_it(tenant: ApiClient, kind: str) -> None:
    own = new(kind, {QUEUE: "own"})

    assert "may not use that queue (other); its own is own" in refusal(tenant, new(kind, {QUEUE: "other"}))
    assert not refusal(tenant, new(kind, {"project": "other"}))
    assert not refusal(tenant, own)
    assert not refusal(tenant, merged(own, {"metadata": {"labels": {"app": "web", "project": "website"}}}))
    for change in (
        {"labels": {QUEUE: "default-queue"}},
        {"labels": {"priorityClassName": "inference"}},
        {"annotations": {"dra-scheduler.dev/queue": "own"}},
        {"annotations": {"dra-scheduler.dev/max-run-time": "900h"}},
        {"annotations": {"dra-scheduler.dev/granted": "non-preemptible"}},
        {"labels": {"dra-scheduler.dev/serves": "true"}},
    ):
        assert "cannot be changed" in refusal(tenant, merged(own, {"metadata": change}))


def test_a_workload_may_be_relabelled_only_for_the_queue_of_its_namespace(
    admin: Administrator, tenant: ApiClient
) -> None:
    def label(queue: str | None) -> Json:
        return {"metadata": {"labels": {QUEUE: queue}}}

    admin.run("kubectl create ns late && kubectl create rolebinding e -n late --clusterrole=edit --user=tenant")

    def late(kind: str, queue: str) -> Json:
        return merged(new(kind, {QUEUE: queue}), {"metadata": {"namespace": "late"}})

    queues = ("closed", "closed", "default-queue")
    first, second, shared = (admin.api.create(late("ReplicaSet", queue)) for queue in queues)
    claim = admin.api.create(late("ResourceClaim", "closed"))
    admin.run("kubectl label ns late dra-scheduler.dev/queue=late")
    wait_until(lambda: "may not use" in refusal(tenant, late("ReplicaSet", "closed")), "the label to apply")

    assert "cannot be changed" in edit_refusal(tenant, first, label("default-queue"))
    assert "cannot be changed" in edit_refusal(tenant, shared, label("late"))
    assert "cannot be changed" in edit_refusal(tenant, claim, label("late"))
    assert not edit_refusal(tenant, first, label("late"))
    assert not edit_refusal(tenant, second, label(None))
    assert not edit_refusal(tenant, second, label("late"))


def test_a_tenant_cannot_leave_its_queue_as_a_guest(tenant: ApiClient) -> None:
    own = new("Pod", {QUEUE: "own"})
    guest = merged(own, {"metadata": {"annotations": {"dra-scheduler.dev/guest": "true"}}})

    assert "cannot be guests" in refusal(tenant, guest)
    assert not refusal(tenant, own)
    assert "cannot be guests" in refusal(tenant, guest)


CHECKS = {
    Guard.OWN: (True, True),
    Guard.ADMISSION: (True, True),
    Guard.QUEUE: (True, True),
    Guard.FIXED: (False, True),
    Guard.FIXED_ONCE_BOUND: (False, True),
    Guard.SCHEDULER: (False, False),
}
"""Whether a label or an annotation is refused on a new pod, and on one that runs."""
GPU = {"spec": {"containers": [manifests.container("main", limits={"nvidia.com/gpu": "1"})]}}
CLAIM = {"spec": {"resourceClaims": [{"name": "gpu", "resourceClaimName": "gpu"}]}}
DENIED = "'dra-scheduler-tenants'"


def keys_at(*places: Where) -> dict[str, TenantInput]:
    return {key: one for one in TENANT_INPUTS if one.place in places for key in one.keys.split()}


def edit_refusal(client: ApiClient, body: Json, patch: Json, below: str = "") -> str:
    """Return why a dry run of the patch is refused."""
    kind = f"{body['apiVersion']}/{body['kind'].lower()}s"
    path = path_of(kind, body["metadata"]["name"], namespace=body["metadata"].get("namespace")) + below
    try:
        client.patch(f"{path}?dryRun=All", patch)
    except ApiError as error:
        return str(error)
    return ""


def running(admin: Administrator, tenant: ApiClient, more: Json) -> Json:
    pod = tenant.create(merged(new("Pod", {}), more))
    binding = {"apiVersion": "v1", "kind": "Binding", "metadata": {"name": pod["metadata"]["name"]}}
    binding["metadata"]["annotations"] = {"dra-scheduler.dev/granted": "preemptible", "dra-scheduler.dev/queue": "own"}
    path = path_of("v1/pods", pod["metadata"]["name"], namespace="default")
    admin.api.request("POST", f"{path}/binding", binding | {"target": {"kind": "Node", "name": "absent"}})
    return pod


@pytest.fixture
def without_pods(admin: Administrator) -> Iterator[None]:
    """No kubelet ends the pods that a test has bound."""
    yield
    admin.api.request("DELETE", path_of("v1/pods", namespace="default") + "?gracePeriodSeconds=0")


@pytest.mark.usefixtures("without_pods")
def test_each_label_and_annotation_is_checked_as_the_table_says(admin: Administrator, tenant: ApiClient) -> None:
    pod, found, expected = running(admin, tenant, GPU), {}, {}
    for key, row in keys_at(Where.LABEL, Where.ANNOTATION).items():
        mark = {"metadata": {"labels" if row.place is Where.LABEL else "annotations": {key: "true"}}}
        refusals = refusal(tenant, merged(merged(new("Pod", {}), GPU), mark)), edit_refusal(tenant, pod, mark)
        found[key], expected[key] = tuple(DENIED in one for one in refusals), CHECKS[row.check]
        # Kubernetes keeps a mirror's mark to pods that are created on a node, and a fraction has to be a number.
        assert all(DENIED in one or not one for one in refusals) or re.search("mirror$|^gpu-", key), (key, refusals)

    assert found == expected
    for key in ("granted", "queue"):
        assert DENIED in edit_refusal(tenant, pod, {"metadata": {"annotations": {f"dra-scheduler.dev/{key}": None}}})
    own_queue = {"metadata": {"annotations": {"dra-scheduler.dev/queue": "default-queue"}}}
    assert "only the scheduler writes" in refusal(tenant, merged(new("Pod", {}), own_queue))
    assert not refusal(admin.api, merged(new("Pod", {}), own_queue))
    waiting = tenant.create(new("Pod", {}))
    assert not edit_refusal(tenant, waiting, {"metadata": {"labels": {"kueue.x-k8s.io/podset": "main"}}})


@pytest.mark.usefixtures("without_pods")
@pytest.mark.parametrize("kind", keys_at(Where.OWNER))
def test_each_owner_is_checked_as_the_table_says(admin: Administrator, tenant: ApiClient, kind: str) -> None:
    # The garbage collector leaves an owner of an unknown version alone.
    owner = {"apiVersion": "example.com/v1", "kind": kind, "name": "x", "uid": "x", "controller": True}
    owned, is_limited = {"metadata": {"ownerReferences": [owner]}}, keys_at(Where.OWNER)[kind].check is Guard.LIMITED

    assert ("cannot belong" in refusal(tenant, merged(merged(new("Pod", {}), GPU), owned))) == is_limited
    assert ("cannot belong" in edit_refusal(tenant, running(admin, tenant, GPU), owned)) == is_limited
    assert not refusal(tenant, merged(new("Pod", {}), owned))


def test_another_namespace_cannot_forge_a_running_pod(admin: Administrator) -> None:
    admin.run("kubectl create ns outside && kubectl create rolebinding e -n outside --clusterrole=edit --user=out")
    user = ApiClient.from_kubeconfig(admin.plane.kubeconfig_for_user("out"))

    def pod(more: Json) -> Json:
        return merged(merged(new("Pod", {}), {"metadata": {"namespace": "outside"}}), more)

    on_node = {"spec": {"nodeName": "absent"}}
    wait_until(lambda: not refusal(user, pod(GPU)), "the rights to apply")
    stored = user.create(pod(GPU))

    assert "cannot have a nodeName" in refusal(user, pod(merged(GPU, on_node)))
    assert not refusal(user, pod(on_node))
    assert not refusal(user, pod(merged(GPU, {"spec": {"nodeName": "absent", "schedulerName": "default-scheduler"}})))
    for key, value in (("queue", "own"), ("granted", "non-preemptible")):
        mark = {"metadata": {"annotations": {f"dra-scheduler.dev/{key}": value}}}
        assert "only the scheduler writes" in refusal(user, pod(merged(GPU, mark)))
        assert "only the scheduler writes" in edit_refusal(user, stored, mark)
        assert not edit_refusal(admin.api, stored, mark)
    admin.api.request("DELETE", path_of("v1/pods", namespace="outside") + "?gracePeriodSeconds=0")


POD_FIELDS = {"schedulerName": "volcano", "nodeName": "absent", "terminationGracePeriodSeconds": 3601}


@pytest.mark.usefixtures("without_pods")
@pytest.mark.parametrize("devices", [GPU, CLAIM], ids=["resource", "claim"])
@pytest.mark.parametrize("field", POD_FIELDS)
def test_a_pod_with_devices_cannot_have_the_fields_that_keep_them(tenant: ApiClient, field: str, devices: Json) -> None:
    change = {"spec": {field: POD_FIELDS[field]}}

    assert field in refusal(tenant, merged(merged(new("Pod", {}), devices), change))
    assert "422" in edit_refusal(tenant, tenant.create(merged(new("Pod", {}), devices)), change)
    assert not refusal(tenant, merged(new("Pod", {}), change))


@pytest.mark.usefixtures("without_pods")
def test_an_exempt_namespace_keeps_its_other_scheduler(admin: Administrator, tenant: ApiClient) -> None:
    def is_refused() -> bool:
        return bool(refusal(tenant, merged(merged(new("Pod", {}), GPU), {"spec": {"schedulerName": "volcano"}})))

    admin.run("kubectl label namespace default dra-scheduler.dev/exempt=true")
    wait_until(lambda: not is_refused(), "the label to count")
    admin.run("kubectl label namespace default dra-scheduler.dev/exempt-")
    wait_until(is_refused, "its removal to count")


@pytest.mark.usefixtures("without_pods")
@pytest.mark.parametrize("verb", ["delete", "evict"])
def test_a_tenant_cannot_give_its_pod_a_long_time_to_end(admin: Administrator, tenant: ApiClient, verb: str) -> None:
    def ends(client: ApiClient, seconds: int | None) -> bool:
        options = {"apiVersion": "v1", "kind": "DeleteOptions", "dryRun": ["All"], "gracePeriodSeconds": seconds}
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}, "deleteOptions": options}
        try:
            client.request(*("DELETE", path, options) if verb == "delete" else ("POST", f"{path}/eviction", eviction))
        except ApiError as error:
            if "at most 3600 seconds" not in str(error):
                raise
            return False
        return True

    name = running(admin, tenant, GPU)["metadata"]["name"]
    path = path_of("v1/pods", name, namespace="default")

    wait_until(lambda: not ends(tenant, 3601), "the policy to apply")
    assert [ends(tenant, None), ends(tenant, 0), ends(tenant, 3600), ends(admin.api, 3601)] == [True] * 4


def test_a_claim_cannot_change_its_queue_by_its_owners(tenant: ApiClient) -> None:
    owner = {"apiVersion": "example.com/v1", "kind": "Pod", "name": "x", "uid": "x", "controller": True}
    owned, freed = {"metadata": {"ownerReferences": [owner]}}, {"metadata": {"ownerReferences": None}}

    def claim(labels: Json, more: Json) -> Json:
        return tenant.create(merged(new("ResourceClaim", labels), more))

    assert "owners of a claim" in edit_refusal(tenant, claim({QUEUE: "default-queue"}, owned), freed)
    assert "owners of a claim" in edit_refusal(tenant, claim({QUEUE: "default-queue"}, {}), owned)
    assert not edit_refusal(tenant, claim({}, owned), freed)


@pytest.mark.parametrize("spec", [{}, {"devices": {}}, {"devices": {"requests": []}}])
def test_a_claim_must_request_a_device(admin: Administrator, tenant: ApiClient, spec: Json) -> None:
    emptied = {"spec": {"devices": {"requests": None}}}

    assert "must request a device" in refusal(tenant, new("ResourceClaim", {}) | {"spec": spec})
    assert "422" in edit_refusal(tenant, tenant.create(new("ResourceClaim", {})), emptied)
    assert not refusal(admin.api, new("ResourceClaim", {}) | {"spec": spec})


@pytest.mark.usefixtures("tenant")
def test_nor_may_the_controller_of_claims_make_an_empty_one_from_a_template(admin: Administrator) -> None:
    # The controllers of this control plane are administrators. Those of a real cluster each have an account.
    admin.run("kubectl create serviceaccount resource-claim-controller -n kube-system")
    controller = admin.plane.client_for_service_account("kube-system", "resource-claim-controller")

    assert "must request a device" in refusal(controller, new("ResourceClaim", {}) | {"spec": {}})
    assert not refusal(controller, new("ResourceClaim", {}))


NIC = [manifests.container("main", limits={"rdma/hca": "1"})]
UNCHECKED = {
    "Container.resources": {"containers": NIC, "schedulerName": "default-scheduler"},
    "Pod.spec.priorityClassName": {"priorityClassName": "system-cluster-critical"},
}


@pytest.mark.usefixtures("without_pods")
@pytest.mark.parametrize("field", UNCHECKED)
def test_a_field_that_the_policy_lets_pass_is_set_only_on_a_new_pod(tenant: ApiClient, field: str) -> None:
    change = {"spec": UNCHECKED[field]}

    assert not refusal(tenant, merged(new("Pod", {}), change))
    assert "422" in edit_refusal(tenant, tenant.create(new("Pod", {})), change)


def test_a_tenant_can_write_a_budget(tenant: ApiClient) -> None:
    budget = {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "budget"}}

    for most in (1, 0):
        assert not refusal(tenant, budget | {"spec": {"selector": {"matchLabels": {"a": "b"}}, "maxUnavailable": most}})


def test_all_fields_of_the_table_are_tried_here() -> None:
    others = {"DeleteOptions.gracePeriodSeconds", "Eviction.deleteOptions", "ResourceClaim.metadata.ownerReferences"}
    others |= {"PodDisruptionBudget.spec", "ResourceClaim.spec.devices.requests", *UNCHECKED}

    assert keys_at(Where.FIELD).keys() == {f"Pod.spec.{one}" for one in POD_FIELDS} | others


@pytest.mark.usefixtures("tenant")
@pytest.mark.parametrize(
    "what",
    [
        *("namespaces", "nodes", "pods --subresource=status", "pods --subresource=binding", "bindings"),
        *("resourceclaims --subresource=status", "podgroups.scheduling.run.ai --subresource=status"),
        *(
            "queues.scheduling.run.ai",
            "queueviews",
            "bindrequests",
            "holdsets",
            "evictionrecords",
            "deviceusages",
            "priorityclasses",
        ),
    ],
)
def test_the_role_edit_cannot_write_where_the_other_keys_are(admin: Administrator, what: str) -> None:
    asked = (f"kubectl auth can-i {verb} {what} --as=tenant -n default" for verb in ("create", "update", "patch"))

    assert [admin.attempt(one).stdout.split()[0] for one in asked] == ["no"] * 3


def test_the_policy_holds_for_pod_groups(writer: ApiClient) -> None:
    group = {"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", "metadata": {"name": "group"}}

    assert "(other); its own is own" in refusal(writer, group | {"spec": {"queue": "other"}})
    assert not refusal(writer, group | {"spec": {"queue": "own"}})
    assert "cannot be changed" in refusal(writer, group | {"spec": {"queue": "own", "preemptibility": "preemptible"}})


MARKS = {key: {"annotations": {key: ""}} for key in keys_with(Guard.GROUPER)} | {"managed-by": {"labels": MANAGED_BY}}


@pytest.mark.parametrize("mark", MARKS)
def test_only_the_role_marks_and_describes_a_group(admin: Administrator, writer: ApiClient, mark: str) -> None:
    role = ApiClient.from_kubeconfig(admin.plane.kubeconfig_for_service_account(OPERATOR_NAMESPACE, "dra-podgroups"))
    group = pod_group({"labels": dict.fromkeys(MANAGED_BY, "Helm")}, queue="own")
    noted = merged(group, {"metadata": MARKS[mark]})
    removal = {"metadata": {place: dict.fromkeys(keys) for place, keys in MARKS[mark].items()}}

    assert "only the role podgroups" in refusal(writer, noted)
    assert not refusal(writer, group)
    assert "only the role podgroups" in refusal(writer, noted)
    assert not refusal(role, noted)
    assert "only the role podgroups" in edit_refusal(
        writer, merged(noted, {"metadata": {"namespace": "default"}}), removal
    )
    assert not refusal(writer, merged(noted, {"metadata": {"labels": {"app": "web"}}}))


@pytest.mark.parametrize("where", ["job", "template", "nowhere"])
def test_the_minimum_of_a_semi_preemptible_job_can_only_fall(tenant: ApiClient, where: str) -> None:
    semi = {"metadata": {"labels": {"kai.scheduler/preemptibility": "semi-preemptible"}}}
    job = manifests.workload("Job", next(NAMES), 0, containers=CONTAINERS, restartPolicy="Never")
    job = merged(job, {"job": semi, "template": {"spec": {"template": semi}}, "nowhere": {}}[where])

    def edit(minimum: str) -> str:
        return refusal(tenant, merged(job, {"metadata": {"annotations": {"kai.scheduler/batch-min-member": minimum}}}))

    assert [edit("3"), edit("3"), edit("2")] == ["", "", ""]
    for raised in ("10", "+4"):
        assert "cannot be raised" in edit(raised) if where != "nowhere" else not edit(raised)


def test_a_tenant_cannot_raise_the_minimum_of_a_semi_preemptible_group(admin: Administrator, writer: ApiClient) -> None:
    role = ApiClient.from_kubeconfig(admin.plane.kubeconfig_for_service_account(OPERATOR_NAMESPACE, "dra-podgroups"))

    def group(name: str, **spec: object) -> Json:
        kind = {"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup"}
        return kind | {"metadata": {"name": name}, "spec": {"queue": "own", "preemptibility": name, **spec}}

    for minimum in (3, 3, 2):
        assert not refusal(writer, group("semi-preemptible", minMember=minimum))
    assert "cannot be raised" in refusal(writer, group("semi-preemptible", minMember=4))
    parts = [{"name": "workers", "minMember": 4}]
    assert "cannot be raised" in refusal(writer, group("semi-preemptible", minMember=2, subGroups=parts))
    assert not refusal(role, group("semi-preemptible", minMember=4))
    for minimum in (2, 4):
        assert not refusal(writer, group("preemptible", minMember=minimum))


@pytest.mark.usefixtures("tenant")
def test_only_a_group_of_volcano_may_have_the_queue_that_volcano_fills_in(admin: Administrator) -> None:
    await_crds(admin.api, [admin.api.apply(definition(VOLCANO_API, "PodGroup"))["metadata"]["name"]])

    assert not refusal(admin.api, other_group(VOLCANO_API, "filled-in", queue="default"))
    assert "may not use" in refusal(admin.api, other_group(VOLCANO_API, "chosen", queue="other"))
    assert "may not use" in refusal(admin.api, other_group("scheduling.run.ai/v2alpha2", "ours", queue="default"))


def test_an_administrator_lets_an_urgent_job_pass_and_its_group_follows(
    admin: Administrator, tenant: ApiClient, writer: ApiClient
) -> None:
    role = ApiClient.from_kubeconfig(admin.plane.kubeconfig_for_service_account(OPERATOR_NAMESPACE, "dra-podgroups"))
    job = manifests.workload("Job", "hot", 0, containers=CONTAINERS, restartPolicy="Never")
    group = {"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", "metadata": {"name": "hot"}}
    urgent = group | {"spec": {"queue": "own", "priorityClassName": "urgent", "preemptibility": "preemptible"}}
    recipes = re.findall(r"(?m)^kubectl label job hot .*", (ROOT / "docs/operate/recipes.md").read_text())
    assert not refusal(tenant, job)
    assert not refusal(role, group | {"spec": {"queue": "own"}})

    assert recipes
    for line in (one.replace("-n vision", "-n default") for one in recipes):
        assert "cannot be changed" in admin.attempt(f"{line} --as=tenant").stderr
        admin.run(line)

    assert "cannot be changed" in refusal(writer, urgent)
    assert not refusal(role, urgent)
    assert "cannot be changed" in refusal(role, merged(urgent, {"spec": {"queue": "default-queue"}}))


def test_the_doctor_advises_the_policy_and_dra_install_has_it() -> None:
    def advice() -> list[str]:
        found = json.loads(dra("doctor", f"--kubeconfig={plane.kubeconfig}", "-o", "json").out)
        return [f"{one['status']} {one['remedy']}" for one in found if one["check"] == "tenants"]

    def add_queue(name: str, **spec: str) -> None:
        api.create({"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": name}, "spec": spec})

    with ControlPlane() as plane:
        admin = Administrator(plane)
        api = admin.api
        apply_crds(api)
        add_queue("department")
        add_queue("own", parentQueue="department")
        assert advice() == []
        add_queue("other")
        assert "`dra install --no-operator | kubectl apply -f -`" in advice()[0]

        admin.run("""
            dra install --no-operator --set DRA_SCHEDULER_NAME=mine | kubectl apply -f -
            kubectl label namespace default dra-scheduler.dev/queue=own
        """)

        wait_until(lambda: "may not use" in refusal(api, new("Pod", {QUEUE: "other"})), "the policy to apply")
        assert not refusal(api, new("Pod", {QUEUE: "own"}))
        assert not refusal(api, merged(merged(new("Pod", {}), GPU), {"spec": {"schedulerName": "mine"}}))
        assert advice()[0].startswith("note label each team's namespace")
        admin.run("kubectl label namespace kube-public dra-scheduler.dev/queue=other")
        assert advice() == ["ok "]

        assert "dra-viewer" not in admin.attempt("dra doctor").stdout
        admin.run("dra uninstall | kubectl delete --wait=false -f -")
        assert "clusterrole.rbac.authorization.k8s.io/dra-" not in admin.run("kubectl get clusterroles -o name")


def test_a_tenant_reads_queues_and_writes_none(tenant: ApiClient) -> None:
    queue = {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": "mine"}, "spec": {}}

    tenant.items("scheduling.run.ai/v2/queues")
    assert "403" in refusal(tenant, queue)


def test_orphaning_running_pods_makes_no_room_in_the_queue(admin: Administrator, tenant: ApiClient) -> None:
    def submit(name: str) -> None:
        job = manifests.workload("Job", name, 1, containers=CONTAINERS, restartPolicy="Never")
        tenant.create(merged(job, {"metadata": {"labels": {QUEUE: "own"}}}))

    def told(name: str) -> str:
        pods = tenant.items("v1/pods", namespace="default", selectors={"labelSelector": f"app={name}"})
        return str([(pod["spec"].get("nodeName"), pod["status"].get("conditions")) for pod in pods])

    admin.api.request("DELETE", path_of("v1/pods", namespace="default"))
    admin.api.create(manifests.node("worker"))
    spec = {"resources": {"cpu": {"quota": 100, "limit": 100}, "memory": {"quota": -1, "limit": -1}}}
    admin.api.create({"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": "own"}, "spec": spec})
    with admin.replicas("scheduler"):
        submit("first")
        wait_until(lambda: "('worker'" in told("first"), "the first pod to be bound")

        (pod,) = tenant.items("v1/pods", namespace="default", selectors={"labelSelector": "app=first"})
        assert pod["metadata"]["annotations"]["dra-scheduler.dev/granted"] == "preemptible"

        tenant.delete("batch/v1/jobs", "first", namespace="default", options={"propagationPolicy": "Orphan"})
        wait_until(lambda: not tenant.find("batch/v1/jobs", "first", namespace="default"), "the pod to be orphaned")
        submit("second")

        wait_until(lambda: "queue own would exceed its cpu limit" in told("second"), "the second pod to be refused")


def test_a_waiting_gang_follows_the_label_of_its_namespace(admin: Administrator, tenant: ApiClient) -> None:
    def queues() -> list[str]:
        groups = admin.api.items("scheduling.run.ai/v2alpha2/podgroups", namespace="default")
        return [one["spec"]["queue"] for one in groups if one["metadata"]["name"].startswith("pg-unnamed-")]

    job = manifests.workload("Job", "unnamed", 2, containers=CONTAINERS, restartPolicy="Never")
    with admin.replicas("podgroups"):
        tenant.create(merged(job, {"metadata": {"annotations": {"kai.scheduler/batch-min-member": "2"}}}))
        wait_until(lambda: queues() == ["own"], "the PodGroup")

        for queue in ("moved", "own"):
            admin.run(f"kubectl label --overwrite namespace default dra-scheduler.dev/queue={queue}")

            wait_until(lambda queue=queue: queues() == [queue], "the PodGroup to follow")


def test_without_shared_queues_a_pod_needs_a_queue_of_its_own_or_of_its_namespace(
    admin: Administrator, tenant: ApiClient
) -> None:
    assert not refusal(tenant, new("Pod", {QUEUE: "default-queue"}))

    admin.run(HELM)

    wait_until(lambda: "may not use" in refusal(tenant, new("Pod", {QUEUE: "default-queue"})), "the stricter policy")
    assert not refusal(tenant, new("Pod", {QUEUE: "own"}))
    assert not refusal(tenant, new("Pod", {}))
    on_node = {"spec": {"nodeName": "worker"}}
    assert not refusal(tenant, merged(new("Pod", {}), on_node))
    assert not refusal(tenant, merged(new("Pod", {QUEUE: "own"}), on_node))

    admin.run("kubectl label --overwrite namespace default dra-scheduler.dev/queue=")

    wait_until(lambda: "need the label" in refusal(tenant, new("Pod", {})), "the empty label to count")
    assert not refusal(tenant, merged(new("Pod", {}), {"spec": {"schedulerName": "default-scheduler"}}))
    assert "(own); it has none of its own" in refusal(tenant, new("Pod", {QUEUE: "own"}))


def test_a_star_shares_every_queue(admin: Administrator, tenant: ApiClient) -> None:
    admin.run(f"{HELM} --set 'tenants.sharedQueues={{*}}'")

    wait_until(lambda: not refusal(tenant, new("Pod", {QUEUE: "any"})), "the wider policy")


def test_with_a_label_of_its_own_the_policy_checks_the_queue_of_the_namespace(
    admin: Administrator, tenant: ApiClient, writer: ApiClient
) -> None:
    def relabel(change: str) -> str:
        return admin.attempt(f"kubectl label --overwrite namespace default {change} --as=tenant").stderr

    admin.run(f"""
        kubectl label --overwrite namespace default team=own dra-scheduler.dev/queue=other
        kubectl create role labels --verb=get,patch --resource=namespaces
        kubectl create rolebinding labels --role=labels --user=tenant
        {HELM} --set tenants.namespaceLabel=team
    """)

    wait_until(lambda: "need the label" in refusal(tenant, new("Pod", {})), "the other label to count")
    assert "needs spec.queue" in refusal(writer, pod_group())
    assert not refusal(tenant, new("Pod", {QUEUE: "own"}))
    assert not refusal(writer, pod_group(queue="own"))

    # Pods that wait already would follow the label.
    wait_until(lambda: "may not use" in relabel("dra-scheduler.dev/queue=third --dry-run=server"), "the second policy")
    assert "(default-queue, by the label dra-scheduler.dev/queue); its own is own" in relabel(
        "dra-scheduler.dev/queue-"
    )
    assert not relabel("app=web")
    assert not relabel("dra-scheduler.dev/queue=own")
    wait_until(lambda: not refusal(tenant, new("Pod", {})), "the namespace's own queue to count")
    assert not refusal(writer, pod_group())

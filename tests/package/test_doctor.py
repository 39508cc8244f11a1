"""`dra doctor` on a real server: before installing, after it, and with one thing broken at a time."""

import json
import subprocess
from contextlib import contextmanager
from datetime import UTC, datetime

import pytest

from dra_builders import manifests
from dra_builders.karpenter import CLASS
from dra_cases.command import dra
from dra_controlplane.client import ApiError
from dra_controlplane.free_ports import free_port
from dra_controlplane.installation import DEFINITIONS, OPERATOR_NAMESPACE, await_crds
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_manifests.chart import WITHOUT_CRDS, render
from dra_tools.programs import program

pytestmark = [
    pytest.mark.controlplane,
    pytest.mark.slow,
    pytest.mark.since("1.36", "DRAListTypeAttributes, MutatingAdmissionPolicy"),
]

LEASES = "coordination.k8s.io/v1/leases"
DEPLOYMENTS = "apps/v1/deployments"
ROLES = ("scheduler", "binder", "nodeclaims", "podgroups")
GATE = "TaintTolerationComparisonOperators"


def doctor(kubeconfig, *words):
    """The exit code, and a line for each finding."""
    ended = dra("doctor", f"--kubeconfig={kubeconfig}", "-o", "json", *words)
    found = json.loads(ended.out)
    assert [one for one in found if (one["status"] == "ok") == bool(one["remedy"])] == []
    assert ended.code == any(one["status"] == "error" for one in found)
    return ended.code, [f"{one['check']} {one['status']}: {one['message']} => {one['remedy']}" for one in found]


def has(lines, start, *parts):
    return any(line.startswith(start) and all(part in line for part in parts) for line in lines)


def eventually(plane, start, *parts):
    """Discovery and RBAC follow a write with some delay."""
    try:
        wait_until(lambda: has(doctor(plane.kubeconfig)[1], start, *parts), start)
    except TimeoutError:
        pytest.fail("\n".join(doctor(plane.kubeconfig)[1]))


def lease(name, namespace=OPERATOR_NAMESPACE, *, is_live=True):
    renewed = datetime.now(UTC) if is_live else datetime(2020, 1, 1, tzinfo=UTC)
    spec = {"holderIdentity": "one", "leaseDurationSeconds": 3_600 if is_live else 1}
    spec["renewTime"] = f"{renewed:%Y-%m-%dT%H:%M:%S.%f}Z"
    metadata = {"name": name, "namespace": namespace}
    return {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata, "spec": spec}


def deployment(name, image, replicas=1):
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "main", "image": image}]}}
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": name, "namespace": "default"},
        "spec": spec,
    }


def gpus(name, driver, pool, count=1):
    spec = {"driver": driver, "nodeName": "n1", "devices": [{"name": "gpu-0"}]}
    spec["pool"] = {"name": pool, "generation": 1, "resourceSliceCount": count}
    return {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceSlice", "metadata": {"name": name}, "spec": spec}


def apply(plane, *words):
    flags = [f"--kubeconfig={plane.kubeconfig}", f"--cache-dir={plane.folder / 'kubectl'}"]
    command = [program("kubectl"), *flags, "apply", "-f", "-"]
    ended = subprocess.run(
        command, input=dra("install", flags[0], *words).out, capture_output=True, text=True, check=False
    )
    assert ended.returncode == 0, ended.stderr


@contextmanager
def existing(plane, *objects):
    api = plane.client()
    for one in objects:
        api.create(one)
    yield
    for one in objects:
        meta = one["metadata"]
        api.delete(f"{one['apiVersion']}/{one['kind'].lower()}s", meta["name"], namespace=meta.get("namespace"))


@contextmanager
def edited(plane, resource, name, edit, namespace=None):
    api = plane.client()
    before = api.get(resource, name, namespace=namespace)

    def put(body):
        del body["metadata"]["resourceVersion"]
        while True:
            # Controllers write the status meanwhile.
            now = api.get(resource, name, namespace=namespace)["metadata"]["resourceVersion"]
            try:
                return api.put({**body, "metadata": {**body["metadata"], "resourceVersion": now}})
            except ApiError as error:
                if error.code != 409:
                    raise

    after = json.loads(json.dumps(before))
    edit(after)
    put(after)
    try:
        yield
    finally:
        put(before)


@pytest.fixture(scope="module")
def before():
    """A server with an alpha gate on, and what the doctor says while nothing is installed."""
    with ControlPlane(feature_gates={GATE: True}) as plane:
        yield plane, doctor(plane.kubeconfig), doctor(plane.kubeconfig, "--pre")


@pytest.fixture(scope="module")
def plane(before):
    """The same server after one `kubectl apply`. It runs no pods, so the test holds the Leases."""
    plane = before[0]
    apply(plane)
    apply(plane, "--sample=device-class")
    for role in ROLES:
        plane.client().create(lease(f"dra-{role}"))
    await_crds(plane.client())
    wait_until(lambda: doctor(plane.kubeconfig)[0] == 0, "the rights to take effect")
    return plane


def test_before_installing_the_remedy_is_to_install(before) -> None:
    _, (code, lines), (code_of_pre, lines_of_pre) = before

    assert (code, code_of_pre) == (1, 0)
    assert has(lines, "crds error", "does not serve bindrequests", "`dra install --crds | kubectl apply -f -`")
    assert has(lines, "leaders error", "scheduler has no live leader", "dra-operator")
    assert has(lines_of_pre, "version ok")
    assert has(lines_of_pre, "gates warning", f"add {GATE}=true to DRA_FEATURE_GATES")
    assert has(lines_of_pre, "rights ok", "may install")
    assert has(lines_of_pre, "devices warning", "no DRA driver")


def test_an_installation_with_leaders_has_no_error(plane) -> None:
    charted = render(WITHOUT_CRDS | {"view": {"enabled": True, "url": "https://gpus.example.com"}})
    (view,) = (one.body for one in charted if (one.template, one.body["kind"]) == ("view", "Deployment"))
    with existing(plane, gpus("one", "gpu.example.com", "n1")), existing(plane, view):
        code, lines = doctor(plane.kubeconfig)
        table = dra("doctor", f"--kubeconfig={plane.kubeconfig}", "-o", "table").out

    assert code == 0, lines
    assert sum(line.startswith(("rights ok: service account", "leaders ok")) for line in lines) == 8
    assert has(lines, "devices ok", "gpu.example.com publishes 1 device in 1 pool, for DeviceClass gpu.example.com")
    assert has(lines, "operator warning", "dra-binder has 0 of 2 replicas ready")
    assert has(lines, "competitors ok")
    assert has(lines, "races ok")
    assert not has(lines, "", "dra-view")
    assert has(lines, "fractions ok", "get a claim")
    assert "remedy: " in table
    assert table.splitlines()[-1].startswith("0 errors, ")


def test_a_user_who_may_read_nothing_is_told_what_was_not_checked(plane) -> None:
    code, lines = doctor(plane.kubeconfig_for_user("visitor"), "--pre")

    assert code == 1
    assert has(lines, "rights error", "you cannot install", "create customresourcedefinitions")
    unknown = {line.split()[0] for line in lines if line.split()[1] == "unknown:"}
    assert unknown == {
        "gates",
        "crds",
        "operator",
        "devices",
        "fields",
        "maintenance",
        "node-faults",
        "admission",
        "webhooks",
        "competitors",
        "descheduler",
        "karpenter",
        "waits",
    }


def admission_policy(kind, **spec):
    common = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": "of-the-cloud"}}
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}
    actions = {"validationActions": ["Deny"]} if kind == "Validating" else {}
    return (
        common | {"kind": f"{kind}AdmissionPolicy", "spec": {"matchConstraints": {"resourceRules": [rule]}, **spec}},
        common | {"kind": f"{kind}AdmissionPolicyBinding", "spec": {"policyName": "of-the-cloud", **actions}},
    )


ONLY_DEFAULT = admission_policy(
    "Validating", validations=[{"expression": "object.spec.schedulerName == 'default-scheduler'", "message": "no way"}]
)
NO_POD = admission_policy("Validating", validations=[{"expression": "false", "message": "no way"}])
RENAME = "[JSONPatch{op: 'replace', path: '/spec/schedulerName', value: 'theirs'}]"
RENAMING = admission_policy(
    "Mutating", reinvocationPolicy="Never", mutations=[{"patchType": "JSONPatch", "jsonPatch": {"expression": RENAME}}]
)


@pytest.mark.parametrize(
    ("policy", "said"),
    [
        (ONLY_DEFAULT, ("admission error", "refuses a pod with schedulerName dra-scheduler", "no way")),
        (RENAMING, ("admission error", "in namespace default to theirs")),
        (NO_POD, ("admission unknown", "refused for any scheduler", "no way")),
    ],
    ids=["other schedulers", "renaming", "every pod"],
)
def test_admission_that_keeps_pods_from_the_scheduler_is_found_by_a_dry_run(plane, policy, said) -> None:
    api = plane.client()
    # Opting in must not make the pod for kube-scheduler one of ours.
    labels = {"dra-scheduler.dev/opt-in": "true", "pod-security.kubernetes.io/enforce": "restricted"}
    with edited(plane, "v1/namespaces", "default", lambda one: one["metadata"]["labels"].update(labels)):
        for one in policy:
            api.create(one)
        eventually(plane, *said)
        assert has(doctor(plane.kubeconfig, "--pre")[1], *said)
        for plural in ("policies", "policybindings"):
            prefix = policy[0]["kind"].lower().removesuffix("policy")
            api.delete(f"admissionregistration.k8s.io/v1/{prefix}{plural}", "of-the-cloud")
        eventually(plane, "admission ok")

    assert not api.items("v1/pods", namespace="default")


def test_a_right_that_a_role_lacks_is_named(plane) -> None:
    def forbid_binding(role):
        for rule in role["rules"]:
            rule["resources"] = [name.replace("pods/binding", "pods/log") for name in rule["resources"]]

    with edited(plane, "rbac.authorization.k8s.io/v1/clusterroles", "dra-binder", forbid_binding):
        eventually(plane, "rights error", "dra-binder cannot act as binder: no permission to create pods/binding")


NOT_OF_KAI = ("stopPolicy", "fairSharing", "defaultRunTime", "maxRunTime", "maxIdleTime", "deviceResources")


@pytest.mark.parametrize(
    ("is_ours", "said"),
    [
        (True, ("crds error", "older than this release, and lacks spec.deviceResources", "--crds | kubectl")),
        (False, ("crds warning", f"is KAI's, and lacks spec.{', spec.'.join(NOT_OF_KAI)}", "--without kai")),
    ],
    ids=["of an earlier release", "KAI's"],
)
def test_a_field_that_a_crd_drops_is_named(plane, is_ours, said) -> None:
    def prune(crd):
        fields = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]
        for name in ("deviceResources",) if is_ours else NOT_OF_KAI:
            del fields[name]
        if not is_ours:
            del crd["metadata"]["labels"]

    with edited(plane, DEFINITIONS, "queues.scheduling.run.ai", prune):
        assert has(doctor(plane.kubeconfig)[1], *said)


def test_the_settings_of_deployments_are_read_as_the_operator_reads_them(plane) -> None:
    def container(value):
        return value["spec"]["template"]["spec"]["containers"][0]

    def misspell(value):
        container(value)["envFrom"] = [{"configMapRef": {"name": "settings"}}]
        container(value)["args"] = ["--feature-gates", f"{GATE}=true"]

    def spoil(value):
        container(value)["env"].append({"name": "DRA_CYCLE_PODS", "value": "many"})

    metadata = {"name": "settings", "namespace": OPERATOR_NAMESPACE}
    with (
        existing(
            plane, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"DRA_EVICTIONS": "off"}}
        ),
        edited(plane, DEPLOYMENTS, "dra-scheduler", misspell, OPERATOR_NAMESPACE),
        edited(plane, DEPLOYMENTS, "dra-podgroups", spoil, OPERATOR_NAMESPACE),
    ):
        _, lines = doctor(plane.kubeconfig)

    assert has(lines, "operator warning", "dra-scheduler: DRA_EVICTIONS is no setting: did you mean DRA_EVICTION?")
    assert has(
        lines, "operator warning", f'DRA_FEATURE_GATES differs: "" in dra-binder, "{GATE}=true" in dra-scheduler'
    )
    assert has(lines, "operator error", "dra-podgroups cannot start: DRA_CYCLE_PODS=many")
    assert not has(lines, "gates warning")


def test_a_policy_for_fractions_that_is_missing_or_for_another_scheduler_is_named(before, plane) -> None:
    def rename(policy):
        policy["spec"]["matchConditions"][0]["expression"] = 'object.spec.schedulerName in ["other"]'

    policies = "admissionregistration.k8s.io/v1/mutatingadmissionpolicies"
    _, (_, bare), (_, pre) = before
    with edited(plane, policies, "dra-scheduler-fractions", rename):
        _, renamed = doctor(plane.kubeconfig)

    assert has(pre, "fractions ok")
    assert has(bare, "fractions warning", "MutatingAdmissionPolicy dra-scheduler-fractions is missing", "no claim")
    assert has(bare, "fractions warning", "ValidatingAdmissionPolicy dra-scheduler-fractions is missing", "--no-op")
    assert has(renamed, "fractions warning", "applies to pods of other, but the scheduler is dra-scheduler")


def test_a_namespace_that_has_opted_in_needs_the_policy_or_another_engine(plane) -> None:
    def label(value):
        return lambda namespace: namespace["metadata"]["labels"].update({"dra-scheduler.dev/opt-in": value})

    def rename(policy):
        policy["spec"]["variables"][0]["expression"] = '"other"'

    api, policies = plane.client(), "admissionregistration.k8s.io/v1/mutatingadmissionpolicies"
    policy = api.get(policies, "dra-scheduler-opt-in")
    pod = manifests.pod("p")
    pod["metadata"] |= {"namespace": "default", "annotations": {"dra-scheduler.dev/opted-in": "true"}}
    with edited(plane, "v1/namespaces", "default", label("true")):
        with edited(plane, "v1/namespaces", "kube-public", label("yes")):
            _, usual = doctor(plane.kubeconfig)
        with edited(plane, policies, "dra-scheduler-opt-in", rename):
            _, renamed = doctor(plane.kubeconfig)
        api.delete(policies, "dra-scheduler-opt-in")
        _, missing = doctor(plane.kubeconfig)
        with existing(plane, pod):
            _, by_engine = doctor(plane.kubeconfig)
        api.create(policy | {"metadata": {key: policy["metadata"][key] for key in ("name", "labels")}})

    assert has(usual, "opt-in ok", "namespace default")
    assert has(usual, "opt-in warning", "no effect on namespace kube-public", "the value true")
    assert has(renamed, "opt-in warning", "gives pods to other, but the scheduler is dra-scheduler")
    assert has(missing, "opt-in warning", "namespace default has the label", "dra-scheduler-opt-in is missing")
    assert has(missing, "opt-in warning", "apply `dra install` again, with the same flags")
    assert has(by_engine, "opt-in ok")


def test_a_lease_that_nobody_renews_is_no_leader(plane) -> None:
    def expire(value):
        value["spec"] = lease("", is_live=False)["spec"]

    with edited(plane, LEASES, "dra-binder", expire, OPERATOR_NAMESPACE):
        _, lines = doctor(plane.kubeconfig)

    assert has(lines, "leaders error", "binder has no live leader", "logs deployment/dra-binder")
    assert has(lines, "leaders ok", "scheduler is led by one")


def test_pools_that_hand_out_nothing_and_drivers_without_a_class_are_named(plane) -> None:
    twice = [gpus(name, "gpu.example.com", "twice", count=2) for name in "ab"]
    with existing(plane, *twice, gpus("c", "nic.example.com", "half", count=2)):
        _, lines = doctor(plane.kubeconfig)

    assert has(lines, "devices error", "pool gpu.example.com/twice has no usable devices")
    assert has(lines, "devices warning", "pool nic.example.com/half has no usable devices")
    assert has(lines, "devices warning", "no DeviceClass selects any", 'device.driver == "nic.example.com"')


def test_the_common_mistakes_are_read_from_the_server(plane) -> None:
    queue = {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": "team"}, "spec": {}}
    metadata = {"name": "big", "namespace": "default", "annotations": {"kai.scheduler/batch-min-member": "2"}}
    metadata["labels"] = {"kai.scheduler/queue": "typo"}
    template = {"spec": manifests.pod("", limits={"nvidia.com/gpu": 1}, restartPolicy="Never")["spec"]}
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata}
    api = plane.client()
    api.create(job | {"spec": {"parallelism": 2, "backoffLimit": 0, "template": template}})
    wait_until(lambda: len(api.items("v1/pods", namespace="default")) == 2, "the Job's pods")
    api.create(manifests.device_class("gpu.nvidia.com"))
    with existing(plane, queue):
        _, lines = doctor(plane.kubeconfig)
    api.delete("resource.k8s.io/v1/deviceclasses", "gpu.nvidia.com")
    api.delete("batch/v1/jobs", "big", namespace="default", options={"propagationPolicy": "Background"})

    assert has(
        lines, "resources warning", "2 pending pods", "extendedResourceName: nvidia.com/gpu on DeviceClass gpu.n"
    )
    assert has(lines, "queues warning", "queue typo", "2 pending pods")
    assert has(lines, "gangs warning", "Job default/big", "podFailurePolicy")


KAI_BINDER = "example.com/kai-scheduler/binder:v0.17.0"
RIVALS = {
    "KAI's binder": (deployment("binder", KAI_BINDER), ("competitors error", "KAI", "default/binder")),
    "KAI from a mirror": (deployment("kai-scheduler-default", "mirror/s"), ("competitors error", "KAI")),
    "KAI scaled to 0": (deployment("binder", KAI_BINDER, replicas=0), ("competitors ok",)),
    "Karpenter": (deployment("karpenter", "controller"), ("karpenter warning", "has no NodePool")),
    "Karpenter elsewhere": (lease("karpenter-leader-election", "default"), ("competitors warning", "copy of its CRDs")),
}


@pytest.mark.parametrize(("rival", "said"), RIVALS.values(), ids=RIVALS)
def test_a_competitor_is_found_while_it_runs(plane, rival, said) -> None:
    with existing(plane, rival):
        assert has(doctor(plane.kubeconfig, "--pre")[1], *said)


def test_what_karpenter_skips_is_read_from_its_deployment(plane) -> None:
    karpenter = deployment("karpenter", "controller")
    karpenter["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "IGNORE_DRA_REQUESTS", "value": "1"}]
    spec = {"template": {"spec": {"nodeClassRef": CLASS, "requirements": []}}}
    pool = {"apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": "theirs"}, "spec": spec}
    with existing(plane, karpenter, pool):
        _, lines = doctor(plane.kubeconfig, "--pre")

    assert has(lines, "karpenter warning", "get no node", "IGNORE_DRA_REQUESTS=1", "DRA_NODECLAIMS=karpenter")
    assert has(lines, "karpenter warning", "NodePool theirs is not Ready")


def test_a_cluster_that_does_not_answer_is_one_line_and_code_2(plane, tmp_path) -> None:
    away = tmp_path / "kubeconfig"
    away.write_text(plane.kubeconfig.read_text().replace(plane.url, f"https://127.0.0.1:{free_port()}"))

    ended = dra("doctor", f"--kubeconfig={away}")

    assert (ended.code, ended.out, len(ended.problems)) == (2, "", 1)

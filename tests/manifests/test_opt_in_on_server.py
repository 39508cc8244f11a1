"""The shipped policy for opting in on a real server, which must agree with the library's rule."""

import base64
import json
import ssl
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from dra_builders.shorthand import merged
from dra_controlplane.certificates import Authority
from dra_controlplane.client import ApiError, path_of
from dra_controlplane.installation import fraction_policies, opt_in_policy, trial_pod
from dra_controlplane.waiting import wait_until
from dra_manifests.chart import WITHOUT_CRDS, render
from dra_scheduling.jobs.opt_in import OPTED_IN_ANNOTATION, OptIn
from dra_scheduling.jobs.opt_in_terms import TENANT_LABEL, opt_in_terms_of
from dra_scheduling.model.metadata.guest_pods import GUEST_ANNOTATION, is_guest
from dra_scheduling.model.namespaces import EXEMPT_LABEL, OPT_IN_LABEL, Namespace
from dra_scheduling.model.pods import DEFAULT_SCHEDULER_NAMES, Pod
from dra_scheduling.wire import read_as

pytestmark = pytest.mark.since("1.36", "MutatingAdmissionPolicy")

ADMISSION = "admissionregistration.k8s.io/v1"
OWNER = {"apiVersion": "apps/v1", "name": "owner", "uid": "1"}
MIRROR = {"kubernetes.io/config.mirror": "x"}
EXEMPT = {"metadata": {"labels": {EXEMPT_LABEL: "true"}}}
OF_OPERATOR = {"metadata": {"labels": {"app.kubernetes.io/part-of": "dra-scheduler"}}}
TAKEN = (
    {"metadata": {"labels": {EXEMPT_LABEL: "false"}}},
    {},
    {"metadata": {"annotations": {"note": "stays"}}},
    {"spec": {"schedulerName": "default-scheduler"}},
    {"metadata": {"ownerReferences": [OWNER | {"kind": "ReplicaSet", "controller": True}]}},
    {"metadata": {"ownerReferences": [OWNER | {"kind": "DaemonSet"}]}},
)
LEFT = (
    {"spec": {"schedulerName": "volcano"}},
    {"spec": {"schedulerName": "dra-scheduler"}},
    {"spec": {"nodeName": "n"}},
    {"metadata": {"annotations": MIRROR}, "spec": {"nodeName": "n"}},
    {"metadata": {"ownerReferences": [OWNER | {"kind": "DaemonSet", "controller": True}]}},
    EXEMPT,
)


def label(api, namespace, value):
    return api.patch(path_of("v1/namespaces", namespace), {"metadata": {"labels": {OPT_IN_LABEL: value}}})


def test_server_and_library_agree(api, namespace):
    def is_taken(where, patch):
        given = merged({"metadata": {"namespace": where}}, patch)
        pod, got = read_as(Pod, merged({"metadata": {"name": "p"}}, given)), read_as(Pod, trial_pod(api, where, given))
        expected = rule.admitted(pod)
        assert got.spec.scheduler_name == expected.spec.scheduler_name, patch
        assert got.metadata.annotations == expected.metadata.annotations, patch
        return expected != pod

    # In this order, the server knows all labels once it knows the last.
    labelled = {name: read_as(Namespace, label(api, name, "true")) for name in ("kube-system", namespace)}
    rule = OptIn(labelled, DEFAULT_SCHEDULER_NAMES)
    try:
        with opt_in_policy(api, namespace):
            assert [patch for patch in (*TAKEN, *LEFT, OF_OPERATOR) if is_taken(namespace, patch)] == list(TAKEN)
            assert not is_taken("kube-system", {})
            assert not is_taken("default", {})
    finally:
        label(api, "kube-system", None)


def asking(name, amount="1", where="containers"):
    return {"spec": {where: [{"name": where.lower(), "image": "x", "resources": {"limits": {name: amount}}}]}}


GPU = asking("nvidia.com/gpu")
IMPLICIT = "deviceclass.resource.kubernetes.io/nic.example.com"
ONLY_A_LIMIT = {"limits": {IMPLICIT: "1"}, "requests": {IMPLICIT: "0"}}
TOLERATION = {"key": "example.com/pool", "value": "gpus", "effect": "NoSchedule"}
OWN_NODES = {
    "nodeSelector": {"example.com/pool": "gpus"},
    "tolerations": [TOLERATION, {"key": "b", "operator": "Exists"}],
}
WITH_DEVICES = (
    GPU,
    *map(asking, ("nvidia.com/mig-1g.5gb", "gpu.intel.com/i915", "example.com/gpu", "aws.amazon.com/neuroncore")),
    asking(IMPLICIT),
    {"spec": {"containers": [{"name": "main", "image": "x", "resources": ONLY_A_LIMIT}]}},
    asking("amd.com/gpu", where="initContainers"),
    {"spec": {"resourceClaims": [{"name": "nic", "resourceClaimTemplateName": "nic"}]}},
    merged(GPU, {"spec": {"nodeSelector": {"example.com/pool": "other"}, "tolerations": [TOLERATION]}}),
    merged(GPU, {"spec": {"nodeSelector": {"zone": "a"}, "tolerations": [{"operator": "Exists"}]}}),
    merged(GPU, OF_OPERATOR),
)
OTHERS = (
    {},
    OF_OPERATOR,
    merged(OF_OPERATOR, {"spec": {"schedulerName": "dra-scheduler"}}),
    *map(asking, ("cpu", "vpc.amazonaws.com/pod-eni", "amd-com/x")),
    asking("nvidia.com/gpu", "0"),
    {"metadata": {"labels": {"kai.scheduler/queue": "team"}}},
    merged(GPU, {"metadata": {"labels": {"kai.scheduler/queue": "team"}}}),
    *(merged(GPU, one) for one in (*LEFT, {"spec": {"priorityClassName": "system-node-critical"}})),
)


def policy_with(api, namespace, options):
    return opt_in_policy(api, namespace, [one.body for one in render(WITHOUT_CRDS | {"optIn": options})])


@pytest.mark.parametrize(
    ("options", "guests"),
    [
        ({"allDevices": True, **OWN_NODES}, WITH_DEVICES),
        ({"allDevices": True, "resources": ["amd.com/*"]}, WITH_DEVICES[5:9]),
        ({"allDevices": False, **OWN_NODES}, ()),
    ],
)
def test_they_agree_on_guests_and_own_nodes(api, namespace, options, guests):
    def outcome(pod):
        tolerations = [one for one in pod.spec.tolerations if not one.key.startswith("node.kubernetes.io/")]
        return pod.spec.scheduler_name, pod.metadata.annotations, pod.spec.node_selector, tolerations

    def admitted(where, patch):
        given = merged({"metadata": {"namespace": where, "name": "p"}}, patch)
        got = read_as(Pod, trial_pod(api, where, given))
        assert outcome(got) == outcome(rule.admitted(read_as(Pod, given))), (where, patch)
        return got

    tenant = f"t-{namespace}"[:63].rstrip("-")
    created = api.create(
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": tenant, "labels": {TENANT_LABEL: "q"}}}
    )
    known = {tenant: read_as(Namespace, created), namespace: read_as(Namespace, label(api, namespace, "true"))}
    rule = OptIn(known, DEFAULT_SCHEDULER_NAMES, opt_in_terms_of(json.dumps(options)))
    with policy_with(api, namespace, options):
        for where, expected in (("default", guests), (namespace, ()), (tenant, ()), ("kube-system", ())):
            assert tuple(one for one in (*WITH_DEVICES, *OTHERS) if is_guest(admitted(where, one))) == expected
        assert all(OPTED_IN_ANNOTATION in admitted(tenant, one).metadata.annotations for one in guests or (GPU,))
        assert admitted(namespace, {}).spec.node_selector == options.get("nodeSelector", {})
        assert admitted("default", GPU).spec.node_selector == {}


def test_an_exempt_namespace_keeps_its_pods_and_a_tenant_cannot_exempt_its_own(api, namespace):
    def schedulers(labels, patch):
        name = f"{len(labels)}-{namespace}"[:63].rstrip("-")
        created = api.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}})
        wait_until(lambda: api.find("v1/serviceaccounts", "default", namespace=name), "the account of trial pods")
        given = merged({"metadata": {"namespace": name, "name": "p"}, "spec": {"schedulerName": kube}}, patch)
        rule = OptIn({name: read_as(Namespace, created)}, DEFAULT_SCHEDULER_NAMES, opt_in_terms_of(json.dumps(options)))
        expected = rule.admitted(read_as(Pod, given)).spec.scheduler_name
        return {trial_pod(api, name, given)["spec"]["schedulerName"], expected}

    kube, options = "default-scheduler", {"allDevices": True}
    label(api, namespace, "true")
    with policy_with(api, namespace, options):
        assert schedulers({TENANT_LABEL: "q"}, merged(GPU, EXEMPT)) == {"dra-scheduler"}
        assert schedulers({EXEMPT_LABEL: "true", TENANT_LABEL: "q"}, GPU) == {kube}
        assert schedulers({EXEMPT_LABEL: "true", OPT_IN_LABEL: "true", "third": "label"}, GPU) == {kube}


def test_pods_that_only_hami_can_serve_keep_their_scheduler_unless_they_are_a_tenants(api, namespace):
    def schedulers(where, limits):
        container = {"name": "main", "image": "x", "resources": {"limits": {"nvidia.com/gpu": "1", **limits}}}
        spec = {"schedulerName": kube, "containers": [container]}
        given = {"metadata": {"namespace": where, "name": "p"}, "spec": spec}
        expected = rule.admitted(read_as(Pod, given)).spec.scheduler_name
        return {trial_pod(api, where, given)["spec"]["schedulerName"], expected}

    kube, options, tenant = "default-scheduler", {"allDevices": True}, f"h-{namespace}"[:63].rstrip("-")
    metadata = {"name": tenant, "labels": {TENANT_LABEL: "q"}}
    created = api.create({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
    wait_until(lambda: api.find("v1/serviceaccounts", "default", namespace=tenant), "the account of trial pods")
    known = {tenant: read_as(Namespace, created), namespace: read_as(Namespace, label(api, namespace, "true"))}
    rule = OptIn(known, DEFAULT_SCHEDULER_NAMES, opt_in_terms_of(json.dumps(options)))
    with policy_with(api, namespace, options):
        for name in ("nvidia.com/gpumem", "nvidia.com/gpumem-percentage", "nvidia.com/gpucores"):
            assert schedulers("default", {name: "50"}) == schedulers(namespace, {name: "50"}) == {kube}
            assert schedulers("default", {name: "0"}) == schedulers(tenant, {name: "50"}) == {"dra-scheduler"}


def test_beside_a_request_for_a_gpu_the_annotations_of_a_guest_ask_for_no_fraction(api, namespace):
    label(api, namespace, "true")
    with fraction_policies(api), policy_with(api, namespace, {}):
        for memory in ("16Gi", "2000"):
            given = merged(asking("amd.com/gpu"), {"metadata": {"annotations": {"gpu-memory": memory}}})
            pod = trial_pod(api, "default", given)
            assert GUEST_ANNOTATION in pod["metadata"]["annotations"]
            assert "resourceClaims" not in pod["spec"]
        assert "resourceClaims" in trial_pod(api, namespace, given)["spec"]


def test_with_all_devices_a_pod_with_a_fraction_and_a_queue_gets_its_claim(api, namespace):
    given = {"metadata": {"annotations": {"gpu-fraction": "0.25"}, "labels": {"kai.scheduler/queue": "q"}}}
    label(api, namespace, "true")
    with fraction_policies(api), policy_with(api, namespace, {"allDevices": True}):
        spec = trial_pod(api, "default", given)["spec"]

    assert (spec["schedulerName"], [one["name"] for one in spec["resourceClaims"]]) == (
        "dra-scheduler",
        ["gpu-fraction"],
    )


NIC = {"spec": {"resourceClaims": [{"name": "nic", "resourceClaimTemplateName": "nic"}]}}


@pytest.mark.parametrize("annotation", [{"gpu-fraction": "0.25"}, {"gpu-memory": "2000"}])
def test_a_pod_that_asks_for_a_fraction_gets_one_or_is_refused(api, namespace, annotation):
    def outcome(patch, where="default"):
        given = merged({"metadata": {"name": "p", "namespace": where, "annotations": annotation}}, patch)
        try:
            spec = trial_pod(api, where, given)["spec"]
        except ApiError as error:
            return "refused" if "would get no GPU" in str(error) else str(error)
        assert rule.admitted(read_as(Pod, given)).spec.scheduler_name in {spec["schedulerName"], ""}
        return spec["schedulerName"], "gpu-fraction" in [one["name"] for one in spec.get("resourceClaims", ())]

    label(api, namespace, "true")
    rule = OptIn({}, DEFAULT_SCHEDULER_NAMES)
    daemon = {"metadata": {"ownerReferences": [OWNER | {"kind": "DaemonSet", "controller": True}]}}
    guest = {"metadata": {"annotations": {GUEST_ANNOTATION: "true"}}}
    with fraction_policies(api), policy_with(api, namespace, {"allDevices": False}):
        for patch in ({}, NIC, asking("rdma/hca")):
            assert outcome(patch) == ("dra-scheduler", True), patch
        for patch in (daemon, guest, OF_OPERATOR, {"spec": {"nodeName": "n"}}, merged(daemon, NIC)):
            assert outcome(patch) == "refused", patch
        assert outcome({}, "kube-system") == "refused"
        assert outcome(EXEMPT) == ("default-scheduler", False)
        assert outcome({"spec": {"schedulerName": "kai-scheduler"}}) == ("kai-scheduler", False)


class Naming(BaseHTTPRequestHandler):
    """A webhook that gives each pod to us."""

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        patch = json.dumps([{"op": "add", "path": "/spec/schedulerName", "value": "dra-scheduler"}])
        answer = {"allowed": True, "patchType": "JSONPatch", "patch": base64.b64encode(patch.encode()).decode()}
        body = json.dumps(review | {"response": answer | {"uid": review["request"]["uid"]}}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@contextmanager
def naming_webhook(api, namespace, folder):
    authority, tls = Authority(folder), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*authority.server("webhook"))
    with HTTPServer(("127.0.0.1", 0), Naming) as server:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        bundle = base64.b64encode(authority.certificate.read_bytes()).decode()
        hook = {
            "name": "naming.example.com",
            "clientConfig": {"url": f"https://127.0.0.1:{server.server_port}", "caBundle": bundle},
            "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}],
            "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
            "admissionReviewVersions": ["v1"],
            "sideEffects": "None",
        }
        kind = {"apiVersion": ADMISSION, "kind": "MutatingWebhookConfiguration"}
        api.create({**kind, "metadata": {"name": namespace}, "webhooks": [hook]})
        try:
            wait_until(lambda: trial_pod(api, namespace)["spec"]["schedulerName"] == "dra-scheduler", "the webhook")
            yield
        finally:
            api.delete(f"{ADMISSION}/mutatingwebhookconfigurations", namespace)
            server.shutdown()


def test_a_pod_gets_its_fraction_even_if_it_gets_our_name_after_that_policy_has_run(api, namespace, tmp_path):
    """The order of policies cannot be chosen, but a webhook always runs after all of them."""
    fraction = {"metadata": {"annotations": {"gpu-fraction": "0.5"}}}
    with fraction_policies(api), naming_webhook(api, namespace, tmp_path):
        assert len(trial_pod(api, namespace, fraction)["spec"].get("resourceClaims", ())) == 1
        with pytest.raises(ApiError, match="would get no GPU"):
            trial_pod(api, "default", fraction)

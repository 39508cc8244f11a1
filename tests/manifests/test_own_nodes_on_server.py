"""What the commands say of a half-finished set-up, of which only the admission policy knows."""

import json

import pytest

from dra_builders import manifests
from dra_cases.command import dra
from dra_controlplane.installation import await_crds, trial_pod
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_manifests.administrator import Administrator
from dra_scheduling.model.namespaces import OPT_IN_LABEL

pytestmark = [pytest.mark.controlplane, pytest.mark.since("1.36", "MutatingAdmissionPolicy")]

OWN = "--own-nodes example.com/pool=dra --own-taint example.com/pool=dra:NoSchedule"
GPU, KUBE = {"nvidia.com/gpu": "1"}, "default-scheduler"


@pytest.fixture(scope="module")
def admin():
    with ControlPlane() as plane:
        admin = Administrator(plane)
        api = admin.api
        api.create(
            {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "in", "labels": {OPT_IN_LABEL: "true"}}}
        )
        admin.run(f"dra install --no-operator --all-devices {OWN} | kubectl apply -f -")
        await_crds(api)
        gpu = {"spec": {"containers": [manifests.container("main", limits=GPU)]}}
        wait_until(lambda: trial_pod(api, "default", gpu)["spec"]["schedulerName"] != KUBE, "the policy for guests")
        wait_until(lambda: "nodeSelector" in trial_pod(api, "in", {})["spec"], "the policy to apply")
        api.create(manifests.node("n", resources=GPU))
        for namespace, name, spec in (
            ("in", "opted", {}),
            ("in", "bound", {}),
            ("default", "guest", {"limits": GPU, "nodeSelector": {"example.com/pool": "dra"}}),
            ("default", "web", {}),
        ):
            api.create(
                manifests.pod(name, schedulerName=KUBE, **spec) | {"metadata": {"name": name, "namespace": namespace}}
            )
        api.create(
            {
                "apiVersion": "v1",
                "kind": "Binding",
                "metadata": {"name": "bound", "namespace": "in"},
                "target": {"name": "n"},
            }
        )
        yield admin


def run(admin, words):
    return dra(*words.split(), f"--kubeconfig={admin.plane.kubeconfig}")


@pytest.mark.parametrize(
    ("flags", "dropped"),
    [
        (f"--no-operator {OWN}", "--all-devices"),
        (f"--no-all-devices {OWN}", ""),
        ("", "--own-nodes, --own-taint"),
        (OWN, ""),
        ("--crds", ""),
    ],
)
def test_install_names_the_options_that_it_turns_off(admin, flags, dropped):
    ended = run(admin, f"install {flags}")

    assert (ended.code, ended.err.partition("turns off ")[2].partition(";")[0]) == (0, dropped)


def test_uninstall_names_the_pending_pods_that_admission_gave_to_us(admin):
    ended = run(admin, "uninstall")

    assert ended.code == 0
    assert "wait for ever: Pod default/guest, Pod in/opted. " in ended.err


def test_explain_advises_removing_only_a_selector_that_the_owner_wrote(admin):
    opted, guest = (
        " ".join(run(admin, f"explain pod {one} -o table").out.split()) for one in ("in/opted", "default/guest")
    )

    assert "label and taint nodes for this scheduler: admission keeps its pods to example.com/pool=dra" in opted
    assert "remove" not in opted
    assert "remove example.com/pool from its nodeSelector" in guest


def test_the_doctor_warns_of_a_webhook_that_chooses_a_scheduler(admin):
    def webhook(name, resource, operation="CREATE"):
        return {
            "name": name,
            "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": [operation], "resources": [resource]}],
            "objectSelector": {"matchLabels": {"no-object": "has-this"}},
            "clientConfig": {"service": {"namespace": "default", "name": "none"}},
            "admissionReviewVersions": ["v1"],
            "sideEffects": "None",
        }

    hooks = [webhook("vgpu.hami.io", "pods"), webhook("a.volcano.sh", "secrets"), webhook("a.istio.io", "pods")]
    kind = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "MutatingWebhookConfiguration"}
    admin.api.create(kind | {"metadata": {"name": "others"}, "webhooks": hooks})
    hooks = [webhook("mpod.kb.io", "pods"), webhook("mpod-update.koordinator.sh", "pods", "UPDATE")]
    admin.api.create(kind | {"metadata": {"name": "koordinator-mutating-webhook-configuration"}, "webhooks": hooks})

    found, other = (one for one in json.loads(run(admin, "doctor -o json").out) if one["check"] == "webhooks")

    assert (found["status"], found["message"].split()[0]) == ("warning", "HAMi")
    assert other["message"].startswith("Koordinator (webhook mpod.kb.io)")
    assert "dra-scheduler.dev/exempt=true" in found["remedy"]

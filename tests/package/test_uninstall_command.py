"""What `dra uninstall` leaves of the GPU hours, and whom it takes for Helm."""

import pytest
import yaml

from dra_apiserver.http_front import HttpFront
from dra_cases.command import dra
from dra_controlplane.installation import CRDS

ADMISSION, RBAC = "admissionregistration.k8s.io/v1", "rbac.authorization.k8s.io/v1"
OF_HOURS = {"dailyusages.dra-scheduler.dev", "deviceusages.dra-scheduler.dev"}
OF_HELM = {"meta.helm.sh/release-name": "dra-scheduler", "meta.helm.sh/release-namespace": "dra-scheduler-system"}
OWN_CRDS = [yaml.load(path.read_text(), yaml.CSafeLoader) for path in CRDS.glob("dra-scheduler.dev_*usages.yaml")]


def marked(value):
    return value | {"metadata": value["metadata"] | {"annotations": OF_HELM}}


def usage(kind, **entry):
    status = {"entries": [{"queue": "vision", "namespace": "detection", **entry}]}
    return {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": kind, "metadata": {"name": "default"}, "status": status}


@pytest.fixture
def uninstall(tmp_path):
    def run(*objects, refusals=None):
        with HttpFront((), refusals) as server:
            server.add_kind(ADMISSION, "ValidatingAdmissionPolicy", "validatingadmissionpolicies")
            server.add_kind(RBAC, "ClusterRole", "clusterroles")
            for one in objects:
                server.put(one)
            ended = dra("uninstall", f"--kubeconfig={server.kubeconfig(tmp_path)}")
        return {one["metadata"]["name"] for one in yaml.safe_load_all(ended.out)}, ended.err

    return run


@pytest.mark.parametrize(
    "record",
    [usage("DeviceUsage", deviceSeconds=5), usage("DailyUsage", deviceSeconds=7200), usage("DeviceUsage", devices=8)],
    ids=["a total", "only a day", "about to be counted"],
)
def test_both_crds_stay_once_anything_is_counted(uninstall, record):
    deleted, said = uninstall(*map(marked, OWN_CRDS), record)

    assert deleted == {"queueusages.dra-scheduler.dev"}
    assert set(said.partition("counts on. To remove them: kubectl delete crd ")[2].split()) == OF_HOURS


def test_records_without_hours_go_with_the_rest(uninstall):
    assert uninstall(*OWN_CRDS, usage("DeviceUsage")) == (OF_HOURS | {"queueusages.dra-scheduler.dev"}, "")


def test_crds_that_helm_would_not_adopt_are_kept_with_the_flag_that_it_needs(uninstall):
    assert "--take-ownership" in uninstall(*OWN_CRDS, usage("DeviceUsage", deviceSeconds=5))[1]


@pytest.mark.parametrize(
    ("version", "kind", "labels", "is_refused"),
    [
        (ADMISSION, "ValidatingAdmissionPolicy", {}, False),
        (RBAC, "ClusterRole", {"rbac.authorization.k8s.io/aggregate-to-view": "true"}, False),
        (RBAC, "ClusterRole", {}, True),
    ],
)
def test_what_only_awaits_helm_is_no_sign_of_a_release(uninstall, version, kind, labels, is_refused):
    metadata = {"name": "ours", "labels": {"app.kubernetes.io/part-of": "dra-scheduler", **labels}}

    deleted, said = uninstall(
        marked({"apiVersion": version, "kind": kind, "metadata": metadata}), refusals={"secrets": 403}
    )

    assert ("ours" not in deleted, "helm uninstall" in said) == (is_refused, is_refused)

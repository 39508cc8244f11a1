"""The manual's Helm command works on what `dra install` and `dra uninstall` have left, with real Helm and kubectl."""

import json
import shutil
from collections.abc import Iterator

import pytest

from dra_builders import manifests
from dra_controlplane.installation import DEFINITIONS, OPERATOR_NAMESPACE, await_crds
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_manifests.administrator import Administrator, documented
from dra_manifests.chart import CHART

pytestmark = [pytest.mark.long, pytest.mark.controlplane, pytest.mark.slow]

TRIAL = documented("dra install --no-operator", "README.md").splitlines()[0]
# Without kubelets no pod gets ready, so nothing waits for that.
BY_HELM = documented("--create-namespace").strip().replace(" --wait", "")
UPGRADE = documented("helm upgrade", "docs/operate/upgrading.md").strip().replace(" --wait", "")
BY_KUBECTL = documented("dra install --image").strip()
USAGES = "dra-scheduler.dev/v1alpha1/deviceusages"


@pytest.fixture
def admin() -> Iterator[Administrator]:
    with ControlPlane() as plane:
        yield Administrator(plane)


def policies(admin):
    kinds = [one for one in admin.run("kubectl api-resources -o name").split() if "admissionpolic" in one]
    found = json.loads(admin.run(f"kubectl get {','.join(kinds)} -o json"))["items"]
    return {(one["kind"], one["metadata"]["name"]): one["spec"] for one in found}


@pytest.mark.parametrize(
    "values", ["", "--set tenants.sharedQueues={spare},optIn.allDevices=false"], ids=["defaults", "other values"]
)
def test_the_chart_after_the_readmes_trial_leaves_what_it_leaves_on_an_empty_cluster(admin, values, tmp_path):
    assert "dra install --crds" not in admin.run("dra doctor --pre")
    admin.run(TRIAL)
    assert "--take-ownership" not in admin.run("dra doctor --pre")

    admin.run(f"{BY_HELM} {values}")

    adopted = policies(admin)
    newer = shutil.copytree(CHART, tmp_path / "chart")
    queues = newer / "files/crds/scheduling.run.ai_queues.yaml"
    queues.write_text(queues.read_text().replace("  displayName:", "  laterField:"))
    admin.run(UPGRADE.replace("manifests/chart", str(newer)))
    assert "laterField" in str(admin.api.get(DEFINITIONS, "queues.scheduling.run.ai")["spec"])
    admin.run(f"helm uninstall dra-scheduler -n {OPERATOR_NAMESPACE}")
    assert policies(admin) == {}
    admin.run(f"{BY_HELM} {values}")
    assert policies(admin) == adopted


def test_helm_still_refuses_to_replace_an_operator_that_kubectl_has_deployed(admin):
    admin.run(BY_KUBECTL)

    assert "invalid ownership metadata" in admin.attempt(BY_HELM).stderr


def test_crds_that_are_applied_over_a_release_of_another_name_stay_with_it(admin):
    helm = f"helm upgrade -i gpus {CHART} -n elsewhere --create-namespace"
    admin.run(helm)

    admin.run("dra install --crds | kubectl apply -f -")
    admin.run(helm)
    admin.run("helm uninstall gpus -n elsewhere\ndra install --crds | kubectl apply -f -")
    admin.run(helm)

    owners = {one["metadata"]["annotations"]["meta.helm.sh/release-name"] for one in admin.api.items(DEFINITIONS)}
    assert owners == {"gpus"}


@pytest.mark.parametrize("again", [BY_HELM, BY_KUBECTL], ids=["helm", "dra install"])
def test_the_gpu_hours_outlive_an_installation_and_the_next_one_counts_on(admin, again):
    api = admin.api
    admin.run(BY_KUBECTL)
    await_crds(api)
    entry = {"queue": "default-queue", "namespace": "default", "resource": "gpu", "deviceSeconds": 7200}
    status = {"since": "2026-01-01T00:00:00Z", "until": "2026-01-01T02:00:00Z", "entries": [entry]}
    usage = {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": "DeviceUsage", "metadata": {"name": "default"}}
    api.create(usage | {"status": status})

    ended = admin.attempt(documented("dra uninstall"))

    assert ended.returncode == 0, ended.stderr
    assert [one["spec"]["names"]["kind"] for one in api.items(DEFINITIONS)] == ["DailyUsage", "DeviceUsage"]
    assert [one["deviceHours"] for one in json.loads(admin.run("dra queues --usage"))] == [2]
    assert [one for one in json.loads(admin.run("dra doctor --pre")) if one["check"] == "upgrade"] == []

    admin.run(again)
    await_crds(api)
    api.create(manifests.node("n"))
    api.create(manifests.pod("train", limits={"nvidia.com/gpu": 1}, nodeName="n"))
    with admin.replicas("scheduler"):
        wait_until(lambda: api.get(USAGES, "default")["status"]["entries"][0].get("devices"), "a sample")
    counted = api.get(USAGES, "default")["status"]
    assert (counted["since"], counted["entries"][0]["deviceSeconds"] >= 7200) == (status["since"], True)

    admin.run(ended.stderr.partition("To remove them: ")[2].splitlines()[0])
    assert {"DailyUsage", "DeviceUsage"}.isdisjoint(one["spec"]["names"]["kind"] for one in api.items(DEFINITIONS))


def test_no_installer_opens_what_a_network_policy_of_the_administrator_closes(admin):
    def installers_with_ours():
        chart = "helm template dra manifests/chart -n home --dry-run=server --take-ownership"
        return ["kind: NetworkPolicy" in admin.run(command) for command in (chart, "dra install --no-crds -n home")]

    def add_policy(name, **labels):
        kind = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy"}
        spec = {"podSelector": {"matchLabels": labels}}
        admin.api.create(kind | {"metadata": {"name": name, "namespace": "home"}, "spec": spec})

    admin.run("kubectl create namespace home")
    add_policy("dra-scheduler-metrics")
    add_policy("of-another-program", app="web")
    assert installers_with_ours() == [True, True]

    add_policy("deny-all")
    assert installers_with_ours() == [False, False]

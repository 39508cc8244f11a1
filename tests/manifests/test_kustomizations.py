import subprocess
from collections.abc import Iterable
from pathlib import Path

import pytest
import yaml

from dra_checkout import ROOT, project_files
from dra_cli.manifests.shipped_files import INSTALLED
from dra_controlplane.client import Json
from dra_controlplane.installation import resources
from dra_manifests.rendered_files import OVERLAYS, overlay_objects
from dra_operator.settings import SETTINGS, Settings
from dra_scheduling import __version__
from dra_tools.programs import program

pytestmark = pytest.mark.tools

FOLDERS = sorted(path.parent for path in project_files(ROOT / "manifests", "kustomization.yaml"))
BASE = ROOT / "manifests/base"
DEVELOPMENT = ROOT / "manifests/overlays/development"
KWOK = ROOT / "manifests/overlays/kwok"
DEPLOYMENTS = [document for document in resources(KWOK) if document["kind"] == "Deployment"]
CLUSTER_SCOPED = {"Namespace", "ClusterRole", "ClusterRoleBinding", "PriorityClass", "Queue", "FlowSchema"}
CLUSTER_SCOPED |= {f"{verb}AdmissionPolicy{end}" for verb in ("Validating", "Mutating") for end in ("", "Binding")}


def kustomization(folder: Path) -> Json:
    content: Json = yaml.safe_load((folder / "kustomization.yaml").read_text())
    return content


def patches(folder: Path) -> list[Json]:
    texts = (
        entry.get("patch") or (folder / entry["path"]).read_text() for entry in kustomization(folder).get("patches", [])
    )
    return [patch for text in texts for patch in yaml.safe_load_all(text)]


def identity(document: Json) -> tuple[str, str, str, str]:
    metadata = document["metadata"]
    return document["apiVersion"], document["kind"], metadata.get("namespace", ""), metadata["name"]


def name_of(value: Path | Json) -> str:
    return str(value.relative_to(ROOT)) if isinstance(value, Path) else str(value["metadata"]["name"])


@pytest.mark.parametrize("folder", FOLDERS, ids=name_of)
def test_every_file_has_its_place(folder: Path) -> None:
    content = kustomization(folder)
    listed = {*content["resources"], *(entry["path"] for entry in content.get("patches", []) if "path" in entry)}

    files = {path.name for path in project_files(folder, "*.yaml") if path.parent == folder} - {"kustomization.yaml"}
    assert {name for name in listed if name.endswith(".yaml")} == files
    assert all((folder / name).exists() for name in listed)


@pytest.mark.parametrize("folder", FOLDERS, ids=name_of)
def test_a_patch_has_something_to_patch(folder: Path) -> None:
    there = {identity(document) for document in resources(folder)}

    assert {identity(patch) for patch in patches(folder)} <= there


@pytest.mark.parametrize("folder", FOLDERS, ids=name_of)
def test_an_object_is_there_once_and_in_one_namespace(folder: Path) -> None:
    documents = list(resources(folder))

    assert len({identity(document) for document in documents}) == len(documents)
    namespaces = {document["kind"]: document["metadata"].get("namespace") for document in documents}
    assert {kind for kind, namespace in namespaces.items() if namespace is None} <= CLUSTER_SCOPED
    assert {namespace for namespace in namespaces.values() if namespace} <= {"dra-scheduler-system", "kube-node-lease"}


@pytest.mark.parametrize("folder", FOLDERS, ids=name_of)
def test_dra_uninstall_finds_every_object(folder: Path) -> None:
    # A Queue goes with its CRD.
    found = {(version, kind) for version, kind, _ in INSTALLED} | {("scheduling.run.ai/v2", "Queue")}

    for one in resources(folder):
        assert (one["apiVersion"], one["kind"]) in found
        assert one["metadata"]["labels"]["app.kubernetes.io/part-of"] == "dra-scheduler"


@pytest.mark.parametrize("deployment", DEPLOYMENTS, ids=name_of)
def test_a_deployment_runs_as_an_account_that_is_there(deployment: Json) -> None:
    accounts = {document["metadata"]["name"] for document in resources(KWOK) if document["kind"] == "ServiceAccount"}

    assert deployment["spec"]["template"]["spec"]["serviceAccountName"] in accounts


@pytest.mark.parametrize("deployment", DEPLOYMENTS, ids=name_of)
def test_a_deployment_runs_the_version_of_this_tree(deployment: Json) -> None:

    (container,) = deployment["spec"]["template"]["spec"]["containers"]
    assert container["image"] == f"dra-scheduler:{__version__}"


@pytest.mark.parametrize("deployment", [*DEPLOYMENTS, patches(DEVELOPMENT)[0]], ids=name_of)
def test_a_deployment_sets_what_can_be_set(deployment: Json) -> None:
    (container,) = deployment["spec"]["template"]["spec"]["containers"]
    given = {entry["name"]: entry["value"] for entry in container["env"]}

    assert set(given) <= {setting.variable for setting in SETTINGS}
    assert Settings.from_environment(given).roles


@pytest.mark.parametrize("deployment", DEPLOYMENTS, ids=name_of)
def test_a_deployment_has_no_local_storage_that_would_stop_a_drain(deployment: Json) -> None:
    assert [
        volume for volume in deployment["spec"]["template"]["spec"].get("volumes", ()) if "emptyDir" in volume
    ] == []


def test_replicas_are_spread_revision_by_revision() -> None:
    specs = (deployment["spec"]["template"]["spec"] for deployment in DEPLOYMENTS)
    constraints = [one for spec in specs for one in spec.get("topologySpreadConstraints", ())]

    assert {tuple(one.get("matchLabelKeys", ())) for one in constraints} == {("pod-template-hash",)}


def test_each_role_has_one_deployment() -> None:
    roles = [
        entry["value"]
        for deployment in DEPLOYMENTS
        for entry in deployment["spec"]["template"]["spec"]["containers"][0]["env"]
        if entry["name"] == "DRA_ROLES"
    ]

    assert sorted(roles) == ["binder", "kwok", "nodeclaims", "podgroups", "scheduler"]


def built(folder: Path) -> dict[tuple[str, str, str, str], Json]:
    text = subprocess.run([program("kubectl"), "kustomize", folder], capture_output=True, text=True, check=True).stdout
    return comparable(yaml.load_all(text, yaml.CSafeLoader))


def comparable(documents: Iterable[Json]) -> dict[tuple[str, str, str, str], Json]:
    """Without the namespace and the Queue, which Helm leaves to user and operator, and with variables in one order."""
    found = {identity(one): one for one in documents if one["kind"] not in {"Namespace", "Queue"}}
    for one in found.values():
        if one["kind"] == "Deployment":
            one["spec"]["template"]["spec"]["containers"][0]["env"].sort(key=lambda entry: entry["name"])
    return found


@pytest.mark.parametrize("overlay", OVERLAYS)
def test_an_overlay_is_the_chart_with_its_values(overlay: str) -> None:
    folder = ROOT / "manifests/overlays" / overlay
    beside = {} if "../../base" in kustomization(folder)["resources"] else built(BASE)

    assert beside | built(folder) == comparable(one.body for one in overlay_objects(overlay))


def test_development_has_one_deployment() -> None:
    assert [name for _, kind, _, name in built(DEVELOPMENT) if kind == "Deployment"] == ["dra-scheduler"]


def test_the_bootstrap_replica_has_the_image_and_settings_of_the_other_schedulers() -> None:
    rendered = built(ROOT / "manifests/overlays/only-scheduler").values()
    pods = {name_of(one): one["spec"]["template"]["spec"] for one in rendered if one["kind"] == "Deployment"}
    (usual,), (bootstrap,) = (pods[name]["containers"] for name in ("dra-scheduler", "dra-scheduler-bootstrap"))

    assert bootstrap["image"] == usual["image"]
    assert [one["name"] for one in usual["env"] if one not in bootstrap["env"]] == ["DRA_HTTP_ADDRESS"]

"""What an administrator applies before the operator starts, exactly as it is shipped."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from http import HTTPStatus
from pathlib import Path

import yaml

from dra_controlplane.client import ApiClient, ApiError, Json
from dra_controlplane.waiting import wait_until

ROOT = Path(__file__).parents[3]
CRDS = ROOT / "crds"
BASE = ROOT / "manifests" / "base"
"""An account for each role."""
DEVELOPMENT = ROOT / "manifests" / "overlays" / "development"
"""Besides, the scheduler's account has the rights of all roles, for one process that plays them all."""
KWOK = ROOT / "manifests" / "overlays" / "kwok"
"""Besides the base, an account for the role that makes nodes up."""
SAMPLES = ROOT / "manifests" / "samples"
RIGHTS = frozenset({"Namespace", "ServiceAccount", "ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding"})
OPERATOR_NAMESPACE = "dra-scheduler-system"
SCHEDULER_ACCOUNT = "dra-scheduler"
KWOK_ACCOUNT = "dra-kwok"

DEFINITIONS = "apiextensions.k8s.io/v1/customresourcedefinitions"


def install(api: ApiClient, folder: Path) -> None:
    """Apply the CRDs, and what a kustomization says about accounts and their rights."""
    apply_crds(api)
    apply_rights(api, folder)


def apply_crds(api: ApiClient, files: Iterable[Path] | None = None) -> tuple[str, ...]:
    """Apply the CRDs in some files, by default ours, and return their names, once the server serves them."""
    definitions = [
        document for path in sorted(CRDS.glob("*.yaml") if files is None else files) for document in documents(path)
    ]
    names = tuple(api.apply(definition)["metadata"]["name"] for definition in definitions)
    await_crds(api, names)
    return names


def await_crds(api: ApiClient, names: Iterable[str] | None = None) -> None:
    """Return once the server serves these CRDs, by default all that it has."""
    for name in (one["metadata"]["name"] for one in api.items(DEFINITIONS)) if names is None else names:
        wait_until(partial(_is_served, api, name), f"the server to serve {name}")


def apply_rights(api: ApiClient, folder: Path) -> None:
    """Apply namespace, service accounts and RBAC of a kustomization."""
    for document in resources(folder):
        if document["kind"] in RIGHTS:
            api.apply(document)


def apply_admission(api: ApiClient) -> None:
    """Apply all admission policies of the default installation, and return once they are in force."""
    policies = [one for one in resources(BASE) if "AdmissionPolicy" in one["kind"]]
    for one in sorted(policies, key=lambda one: one["metadata"]["name"] == "dra-scheduler-fractions"):
        api.apply(one)
    await_fraction_policies(api)


def apply_fraction_policies(api: ApiClient) -> list[Json]:
    """Apply the shipped policies for fractions of GPUs, and return them once they are in force."""
    policies = [api.apply(one) for one in documents(BASE / "fractions.yaml")]
    await_fraction_policies(api)
    return policies


def await_fraction_policies(api: ApiClient) -> None:
    """Return once the policies for fractions of GPUs are in force."""
    wait_until(lambda: api.find("v1/serviceaccounts", "default", namespace="default"), "the account of trial pods")
    wait_until(lambda: _fraction_effects(api) == (True, True), "the policies for fractions to apply")


@contextmanager
def fraction_policies(api: ApiClient) -> Iterator[None]:
    """Have the shipped policies for fractions of GPUs in force, and afterwards not."""
    policies = apply_fraction_policies(api)
    try:
        yield
    finally:
        _delete_policies(api, policies)
        wait_until(lambda: _fraction_effects(api) == (False, False), "the policies for fractions to end")


@contextmanager
def opt_in_policy(api: ApiClient, namespace: str, objects: Iterable[Json] = ()) -> Iterator[None]:
    """Have the shipped policy for opting in, or that among `objects`, in force for a namespace that has the label."""

    def is_in_force() -> bool:
        return bool(trial_pod(api, namespace)["spec"]["schedulerName"] == "dra-scheduler")

    given = objects or documents(BASE / "opt-in.yaml")
    ours = (one for one in given if one["metadata"]["name"] in {"dra-scheduler-opt-in", "dra-scheduler-guests"})
    # Without its parameter, the policy for guests acts as if a scheduler were ready. The one that is tried comes last.
    parts = sorted((one for one in ours if "AdmissionPolicy" in one["kind"]), key=lambda one: one["metadata"]["name"])
    specs = ({key: value for key, value in one["spec"].items() if key != "paramRef"} for one in parts)
    policies = [api.apply(one | {"spec": spec}) for one, spec in zip(parts, specs, strict=True)]
    try:
        wait_until(is_in_force, "the opt-in to apply")
        yield
    finally:
        # A later test would take it for its own policy. Without its binding it would seem to end before it has.
        _delete_policies(api, (one for one in policies if not one["kind"].endswith("Binding")))
        wait_until(lambda: not is_in_force(), "the opt-in to end")
        _delete_policies(api, (one for one in policies if one["kind"].endswith("Binding")))


def trial_pod(api: ApiClient, namespace: str, given: Json | None = None) -> Json:
    """Return a pod with the given metadata and spec as admission leaves it. It is not stored."""
    metadata, spec = ((given or {}).get(part, {}) for part in ("metadata", "spec"))
    pod = {"metadata": {"name": "trial", **metadata}, "spec": {"containers": [{"name": "main", "image": "x"}], **spec}}
    return api.request("POST", f"/api/v1/namespaces/{namespace}/pods?dryRun=All", pod)


def _delete_policies(api: ApiClient, policies: Iterable[Json]) -> None:
    for one in policies:
        plural = f"{one['kind'].lower()}s".replace("policys", "policies")
        api.delete(f"{one['apiVersion']}/{plural}", one["metadata"]["name"])


def _fraction_effects(api: ApiClient) -> tuple[bool, bool]:
    """Whether a pod gets its claim, and whether a malformed one is refused."""

    def admitted(value: str) -> Json | None:
        given = {"metadata": {"annotations": {"gpu-fraction": value}}, "spec": {"schedulerName": "dra-scheduler"}}
        try:
            return trial_pod(api, "default", given)["spec"]
        except ApiError:
            return None

    return "resourceClaims" in (admitted("0.5") or {}), admitted("half") is None


def resources(folder: Path) -> Iterator[Json]:
    """Yield the objects that a kustomization lists, those of its bases first; patches are not applied."""
    for entry in yaml.safe_load((folder / "kustomization.yaml").read_text())["resources"]:
        path = folder / entry
        yield from resources(path) if path.is_dir() else documents(path)


def documents(path: Path) -> list[Json]:
    """The documents of a YAML file."""
    return [document for document in yaml.load_all(path.read_text(), yaml.CSafeLoader) if document]


def _is_served(api: ApiClient, name: str) -> bool:
    """Whether discovery lists the kind, which it does some time after the CRD is Established."""
    spec = api.get(DEFINITIONS, name)["spec"]
    paths = [f"/apis/{spec['group']}/{one['name']}" for one in spec["versions"] if one["served"]]
    try:
        listed = [api.request("GET", path)["resources"] for path in paths]
    except ApiError as error:
        if error.code == HTTPStatus.NOT_FOUND:
            return False
        raise
    return all(any(one["name"] == spec["names"]["plural"] for one in kinds) for kinds in listed)

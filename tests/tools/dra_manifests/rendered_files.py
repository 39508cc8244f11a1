"""The objects of the kustomizations and of `dra install`, rendered from the chart."""

from collections.abc import Iterable
from pathlib import Path

from dra_controlplane.client import Json
from dra_controlplane.installation import BASE
from dra_manifests.chart import MANIFESTS, WITHOUT_CRDS, Rendered, render

HEAD = "# Generated from manifests/chart by `python -m dra_manifests`.\n"
OPERATOR = MANIFESTS / "rendered/operator.yaml"
TENANTS = MANIFESTS / "rendered/tenants.yaml"
OVERLAYS: dict[str, Json] = {
    "all-devices": {"optIn": {"allDevices": True}},
    "kwok": {"roles": {"kwok": {"enabled": True}}},
    "only-scheduler": {"soleScheduler": {"enabled": True, "nodeName": "control-plane-1"}},
    "best-effort-budgets": {"settings": {"DRA_BUDGETS": "best-effort"}},
    "no-fractions": {"fractions": {"enabled": False}, "optIn": {"enabled": False}},
    "queues": {"priorityClasses": {"enabled": True}},
    "tenants": {"tenants": {"enabled": True}},
}
"""The values of each overlay. Its files hold the objects that they add; patches and Queues are not generated."""


def rendered_files() -> dict[Path, str]:
    """What each file should hold."""
    base = render(WITHOUT_CRDS)
    files: dict[Path, list[Rendered]] = {}
    for one in base:
        files.setdefault(BASE / _file_in_base(one), []).append(one)
    known = {identity(one.body) for one in base}
    for overlay, values in OVERLAYS.items():
        for one in render(WITHOUT_CRDS | values):
            if identity(one.body) not in known:
                files.setdefault(MANIFESTS / "overlays" / overlay / _file_in_overlay(one), []).append(one)
    namespace = (BASE / "access/namespace.yaml").read_text()
    return {
        **{path: _joined(one.text for one in objects) for path, objects in files.items()},
        OPERATOR: _joined([namespace, *(one.text for one in base)]),
        TENANTS: _joined(one.text for one in files[MANIFESTS / "overlays/tenants/tenants.yaml"]),
    }


def identity(document: Json) -> tuple[str, str, str]:
    """Kind, namespace and name."""
    return document["kind"], document["metadata"].get("namespace", ""), document["metadata"]["name"]


def _file_in_base(one: Rendered) -> str:
    role = one.body["metadata"]["name"].removeprefix("dra-")
    special = {"deployments": role, "access": f"access/{role}", "viewing": "access/viewing"}
    return f"{special.get(one.template, one.template)}.yaml"


def _file_in_overlay(one: Rendered) -> str:
    is_workload = one.template == "deployments"
    return f"{one.body['metadata']['name'].rpartition('-')[2] if is_workload else one.template}.yaml"


def _joined(texts: Iterable[str]) -> str:
    return HEAD + "---\n".join(texts)

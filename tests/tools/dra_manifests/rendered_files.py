"""The objects of the kustomizations and of `dra install`, rendered from the chart."""

from collections.abc import Iterable
from pathlib import Path

import yaml

from dra_controlplane.client import Json
from dra_controlplane.installation import BASE
from dra_manifests.chart import MANIFESTS, WITHOUT_CRDS, Rendered, render

HEAD = "# Generated from manifests/chart by `python -m dra_manifests`.\n"
OPERATOR = MANIFESTS / "rendered/operator.yaml"
OVERLAYS: dict[str, Json] = {
    "kwok": {"roles": {"kwok": {"enabled": True}}},
    "no-fractions": {},
    "no-guests": {"optIn": {"allDevices": False}},
    "only-scheduler": {"soleScheduler": {"enabled": True, "nodeName": "control-plane-1"}},
    "queues": {"priorityClasses": {"enabled": True}},
}
"""The values of each overlay. The objects that they add and the patches of policies are generated, the rest is not."""
OLD_SERVER = "--api-versions=v1/Pod"
"""With it, Helm knows of a cluster that does not serve MutatingAdmissionPolicy."""


def overlay_objects(overlay: str) -> list[Rendered]:
    """What the chart gives for an overlay."""
    return render(WITHOUT_CRDS | OVERLAYS[overlay], flags=[OLD_SERVER] if overlay == "no-fractions" else [])


def rendered_files() -> dict[Path, str]:
    """What each file should hold."""
    base = render(WITHOUT_CRDS)
    files: dict[Path, list[str]] = {}
    for one in base:
        files.setdefault(BASE / _file_in_base(one), []).append(one.text)
    known = {identity(one.body): one.body for one in base}
    for overlay in OVERLAYS:
        folder = MANIFESTS / "overlays" / overlay
        for one in overlay_objects(overlay):
            if (before := known.get(identity(one.body))) is None:
                files.setdefault(folder / _file_in_overlay(one), []).append(one.text)
            elif one.body != before and one.body["kind"].endswith("AdmissionPolicy"):
                files.setdefault(folder / "policies.yaml", []).append(_patch(before, one.body))
    namespace = (BASE / "access/namespace.yaml").read_text()
    return {
        **{path: _joined(texts) for path, texts in files.items()},
        OPERATOR: _joined([namespace, *(one.text for one in base)]),
    }


def _patch(before: Json, after: Json) -> str:
    """The lists that differ between two versions of a policy. kustomize replaces each as a whole."""
    spec = {key: value for key, value in after["spec"].items() if value != before["spec"][key]}
    patch = {**after, "metadata": {"name": after["metadata"]["name"]}, "spec": spec}
    return yaml.safe_dump(patch, sort_keys=False, width=120)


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

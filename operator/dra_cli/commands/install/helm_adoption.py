"""Marks the CRDs, policies and users' roles for Helm, so that the chart can follow a trial or an uninstallation."""

import json
from collections.abc import Iterable, Mapping

from dra_cli.sources.helm_releases import MANAGED_BY_HELM, HelmRelease, is_offered_to_helm
from dra_kube.api import Json

_LABELS = "\n  labels:\n"


def offered_objects(objects: Iterable[Json], release: HelmRelease | None) -> list[Json]:
    """Return the objects, of which this release may adopt the policies and the users' roles."""
    return [_marked(one, release) if release and is_offered_to_helm(one) else one for one in objects]


def offered_definition(text: str, release: HelmRelease | None) -> str:
    """Return the text of a shipped CRD, which this release may adopt. It has labels, and no annotations."""
    if release is None:
        return text
    # Not parsed and dumped, which would take a second and drop the comments.
    return text.replace(
        _LABELS, f"\n  annotations:\n{_lines(release.annotations)}  labels:\n{_lines(MANAGED_BY_HELM)}", 1
    )


def _marked(value: Json, release: HelmRelease) -> Json:
    metadata = value["metadata"]
    labels = {**metadata.get("labels", {}), **MANAGED_BY_HELM}
    annotations = {**metadata.get("annotations", {}), **release.annotations}
    return {**value, "metadata": {**metadata, "labels": labels, "annotations": annotations}}


def _lines(entries: Mapping[str, str]) -> str:
    return "".join(f"    {key}: {json.dumps(text)}\n" for key, text in entries.items())

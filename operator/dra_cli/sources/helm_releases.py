"""The marks by which Helm knows the objects of a release. It installs over an object only if that has them."""

from typing import NamedTuple

from dra_cli.manifests.shipped_files import DEFINITION, is_role_for_users
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_kube.api import Json
from dra_scheduling.model.metadata.own_label import PART_OF, PROJECT

MANAGED_BY_HELM = {"app.kubernetes.io/managed-by": "Helm"}
TAKE_OWNERSHIP = "add --take-ownership to Helm's command"
_DEPLOYMENTS, _DEFINITIONS = "/apis/apps/v1/deployments", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
_NAME, _NAMESPACE = "meta.helm.sh/release-name", "meta.helm.sh/release-namespace"
_KEPT = "helm.sh/resource-policy"
"""The chart gives its CRDs this annotation, and `dra install` does not."""


class HelmRelease(NamedTuple):
    """An installation of the chart."""

    name: str
    namespace: str

    @property
    def annotations(self) -> dict[str, str]:
        """What its objects have, beside the label `MANAGED_BY_HELM`."""
        return {_NAME: self.name, _NAMESPACE: self.namespace}


def release_of(value: Json) -> HelmRelease | None:
    """Return the release that has installed an object, or that may adopt it."""
    notes = value["metadata"].get("annotations") or {}
    return HelmRelease(notes[_NAME], notes.get(_NAMESPACE, "")) if notes.get(_NAME) else None


def is_offered_to_helm(value: Json) -> bool:
    """Whether `dra install` marks this object for Helm: all that a trial leaves, and nothing that runs.

    Helm still refuses to install over a deployed operator, since it would drop that one's settings.
    """
    return value["kind"] == DEFINITION or "AdmissionPolicy" in value["kind"] or is_role_for_users(value)


async def release_in(cluster: ExaminedCluster, namespace: str) -> HelmRelease | None:
    """Return the release that is installed or has left its CRDs, else the manual's in this namespace.

    None if the chart is applied without a release, as Argo CD does. Raises `ApiError`.
    """
    ours = f"{PART_OF}={PROJECT}"
    if release := next(filter(None, map(release_of, await cluster.items(_DEPLOYMENTS, labels=ours))), None):
        return release
    definitions = await cluster.items(_DEFINITIONS, labels=ours)
    if charted := [one for one in definitions if _KEPT in (one["metadata"].get("annotations") or {})]:
        return next(filter(None, map(release_of, charted)), None)
    return HelmRelease(PROJECT, namespace)

"""Where Cluster API keeps its objects, and the kinds of its providers that are cloned from templates."""

import re
from collections.abc import Iterable, Mapping

import msgspec

from dra_kube.api import Api
from dra_kube.errors import MissingError

CORE_GROUP = "cluster.x-k8s.io"
CORE_VERSION = f"{CORE_GROUP}/v1beta2"
CONTRACT_LABELS = (CORE_VERSION, f"{CORE_GROUP}/v1beta1")
"""The labels by which a provider's CRD names its versions for a contract, the preferred contract first."""
TEMPLATE = "Template"
_VERSION = re.compile(r"v(\d+)(?:(alpha|beta)(\d+))?")


class ClonedKind(msgspec.Struct, frozen=True, order=True):
    """A kind such as AWSMachine or KubeadmConfig, whose objects are made from those of the kind `…Template`."""

    kind: str
    group: str

    @classmethod
    def all_of(cls, texts: Iterable[str]) -> tuple[ClonedKind, ...]:
        """Return the kinds that are written as `Kind.group`, or as `Kind` for the usual group."""
        parts = (text.partition(".") for text in texts)
        return tuple(sorted({cls(kind, group or _usual_group(kind)) for kind, _, group in parts}))

    def __str__(self) -> str:
        return self.kind if self.group == _usual_group(self.kind) else f"{self.kind}.{self.group}"

    @property
    def plural(self) -> str:
        """The resource of the clones."""
        return f"{self.kind.lower()}s"

    @property
    def template_plural(self) -> str:
        """The resource of the templates."""
        return f"{self.kind.lower()}templates"

    @property
    def template_crd(self) -> str:
        """The name of the CRD of the templates."""
        return f"{self.template_plural}.{self.group}"

    @property
    def template_crd_path(self) -> str:
        """The path of that CRD."""
        return f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{self.template_crd}"

    def api_version(self, crd_labels: Mapping[str, str]) -> str:
        """Return group and version in which Cluster API reads the templates; empty if their CRD names none."""
        listed = next((crd_labels[label] for label in CONTRACT_LABELS if crd_labels.get(label)), "")
        return listed and f"{self.group}/{max(listed.split('_'), key=_maturity)}"


async def cloned_version(api: Api, kind: ClonedKind) -> str:
    """Return group and version in which the kind is cloned. Raises `ApiError`."""
    crd = await api.request("GET", kind.template_crd_path)
    if version := kind.api_version(crd["metadata"].get("labels") or {}):
        return version
    message = f"its CRD has no label {CONTRACT_LABELS[0]}"
    raise MissingError(f"find the version of {kind.template_crd}", 0, reason="NoContract", message=message)


def collection_in(namespace: str, plural: str, api_version: str = CORE_VERSION) -> str:
    """Return the path of a collection."""
    return f"/apis/{api_version}/namespaces/{namespace}/{plural}"


def _usual_group(kind: str) -> str:
    return f"{'bootstrap' if kind.endswith('Config') else 'infrastructure'}.{CORE_GROUP}"


def _maturity(version: str) -> tuple[int, int, int]:
    """Order versions as Kubernetes does: v1alpha1, v1beta1, v2beta1, v1."""
    if (found := _VERSION.fullmatch(version)) is None:
        return (-1, 0, 0)
    return (("alpha", "beta", None).index(found[2]), int(found[1]), int(found[3] or 0))

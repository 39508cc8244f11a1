"""What the server serves: Kubernetes' kinds that the operator meets, and the CRDs of this project."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

import yaml

from dra_kube.api import Json
from dra_scheduling.model.kinds import REGISTRY

CRDS = Path(__file__).parents[3] / "crds"
_WITH_STATUS = frozenset(
    "nodes namespaces pods resourceclaims persistentvolumes persistentvolumeclaims volumeattachments services "  # noqa: SIM905  shorter
    "replicationcontrollers replicasets statefulsets deployments daemonsets cronjobs jobs poddisruptionbudgets "
    "devicetaintrules resourcequotas customresourcedefinitions".split()
)
_WITH_GENERATION = frozenset(
    "pods deviceclasses resourceslices replicationcontrollers replicasets statefulsets deployments daemonsets "  # noqa: SIM905  shorter
    "cronjobs jobs poddisruptionbudgets devicetaintrules priorityclasses customresourcedefinitions".split()
)


@dataclass(frozen=True, eq=False, slots=True, kw_only=True)
class ServedKind:
    """A kind in the one version that is served."""

    group: str
    version: str
    plural: str
    kind: str
    is_namespaced: bool
    has_status: bool
    """Whether the status is a subresource."""
    has_generation: bool
    schema: Json | None = field(default=None, repr=False)
    """Only custom resources have one."""
    name: str = ""
    """What tests call it: the plural, with the group if that is taken."""

    @property
    def api_version(self) -> str:
        """Group and version as objects write it."""
        return f"{self.group}/{self.version}" if self.group else self.version

    def path(self, namespace: str = "", name: str = "") -> str:
        """Return the path of the collection or of an object."""
        root = f"/apis/{self.api_version}" if self.group else f"/api/{self.version}"
        return "/".join(filter(None, (root, namespace and f"namespaces/{namespace}", self.plural, name)))


def defined_by(crd: Mapping[str, Json]) -> ServedKind:
    """Return the kind of a CustomResourceDefinition, in its stored version."""
    spec = crd["spec"]
    version = next(one for one in spec["versions"] if one["storage"])
    return ServedKind(
        group=spec["group"],
        version=version["name"],
        plural=spec["names"]["plural"],
        kind=spec["names"]["kind"],
        is_namespaced=spec["scope"] == "Namespaced",
        has_status="status" in (version.get("subresources") or ()),
        has_generation=True,
        schema=version["schema"]["openAPIV3Schema"],
    )


def custom_kind(api_version: str, kind: str, plural: str = "", *, has_status: bool = False) -> ServedKind:
    """Return a namespaced custom resource that keeps all its fields."""
    group, _, version = api_version.rpartition("/")
    return ServedKind(
        group=group,
        version=version,
        plural=plural or f"{kind.lower()}s",
        kind=kind,
        is_namespaced=True,
        has_status=has_status,
        has_generation=True,
        schema={"type": "object", "x-kubernetes-preserve-unknown-fields": True},
    )


@cache
def usual_kinds() -> tuple[ServedKind, ...]:
    """Return the kinds of a cluster with this project's CRDs, and without alpha or beta APIs."""
    custom = [defined_by(yaml.load(file.read_bytes(), yaml.CSafeLoader)) for file in sorted(CRDS.glob("*.yaml"))]
    stable = [
        _built_in(one.group, one.plural, one.name, is_namespaced=one.is_namespaced)
        for one in REGISTRY
        if one.versions[0] == "v1" and all(one.group != other.group for other in custom)
    ]
    return (
        *stable,
        _built_in("", "resourcequotas", "ResourceQuota", is_namespaced=True),
        _built_in("coordination.k8s.io", "leases", "Lease", is_namespaced=True),
        _built_in("apiextensions.k8s.io", "customresourcedefinitions", "CustomResourceDefinition", is_namespaced=False),
        *custom,
        _built_in("events.k8s.io", "events", "Event", is_namespaced=True),
    )


def _built_in(group: str, plural: str, kind: str, *, is_namespaced: bool) -> ServedKind:
    return ServedKind(
        group=group,
        version="v1",
        plural=plural,
        kind=kind,
        is_namespaced=is_namespaced,
        has_status=plural in _WITH_STATUS,
        has_generation=plural in _WITH_GENERATION,
    )

"""The base of all API-shaped values, and object metadata."""

import msgspec

from dra_scheduling.model.ids import ObjectKey, shared_key

LAST_APPLIED_ANNOTATION = "kubectl.kubernetes.io/last-applied-configuration"
"""kubectl's copy of the whole manifest: large, never read here, and with the environment of containers in it."""
UNKNOWN_FIELDS = "unknownFields"
"""Where a spec lists the fields that were not understood. No API has it, but dumps and recordings do."""


class Value(msgspec.Struct, frozen=True, rename="camel", omit_defaults=True, gc=False):
    """A frozen value that reads and writes the camelCase JSON of the Kubernetes API; unknown fields are ignored.

    The values are trees, so the garbage collector need not look at them (`gc=False`).
    """


class StrictValue(Value, frozen=True):
    """A value that decides placement, so it declares every field of its API. `wire` notes any other in the spec."""


class OwnerReference(Value, frozen=True):
    """One entry of `metadata.ownerReferences`."""

    api_version: str = ""
    kind: str = ""
    name: str = ""
    uid: str = ""
    controller: bool = False
    block_owner_deletion: bool = False


class ObjectMeta(Value, frozen=True):
    """The metadata that decisions read. Times are RFC 3339 text as the server wrote it; empty means unset."""

    name: str = ""
    generate_name: str = ""
    namespace: str = ""
    uid: str = ""
    resource_version: str = ""
    generation: int = 0
    creation_timestamp: str = ""
    deletion_timestamp: str = ""
    labels: dict[str, str] = {}
    annotations: dict[str, str] = {}
    owner_references: tuple[OwnerReference, ...] = ()
    finalizers: tuple[str, ...] = ()

    @property
    def is_deleting(self) -> bool:
        """Whether the object waits for its finalizers."""
        return bool(self.deletion_timestamp)

    @property
    def controller(self) -> OwnerReference | None:
        """The owner that controls this object, if one is marked so."""
        for owner in self.owner_references:
            if owner.controller:
                return owner
        return None

    def is_controlled_by(self, uid: str) -> bool:
        """Whether the object with this UID is its controller."""
        return (owner := self.controller) is not None and owner.uid == uid


class NamespacedObject(Value, frozen=True):
    """An object of a kind that lives in namespaces."""

    metadata: ObjectMeta

    @property
    def key(self) -> ObjectKey:
        """Namespace and name."""
        return shared_key(self.metadata.namespace, self.metadata.name)


class ClusterScopedObject(Value, frozen=True):
    """An object of a kind without namespaces."""

    metadata: ObjectMeta

    @property
    def name(self) -> str:
        """The name, which is unique in the cluster."""
        return self.metadata.name

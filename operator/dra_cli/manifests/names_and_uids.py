"""Names, namespaces and uids that the API server would give, the same ones every time."""

import json
import uuid
from collections import Counter
from collections.abc import Iterable, Mapping

import msgspec

from dra_cli.manifests.load import Manifest
from dra_reports.text.kind_words import means
from dra_reports.text.near_names import missing, near_keys
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_NAMES, KIND_OF, REGISTRY
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import KubernetesObject

CLUSTER_SCOPED = frozenset(kind.name for kind in REGISTRY if not kind.is_namespaced)
NAME_SPACE = uuid.uuid5(uuid.NAMESPACE_DNS, "dra-scheduler.dev")
# Longer than the server's, which tries again where a name is taken: here, no name depends on the others.
SUFFIX_LENGTH = 10
SHOWN = 5


class Names:
    """The namer of one input: it gives manifests the name and namespace that they leave to the server."""

    def __init__(self, namespace: str) -> None:
        self._namespace = namespace
        self._generated: Counter[tuple[str, ...]] = Counter()

    def complete(self, manifest: Manifest) -> Manifest:
        """Return the manifest with a namespace (none for what lives outside of namespaces) and a name.

        What is too broken to be named comes back as it is, for the reader to refuse.
        """
        raw = manifest.raw
        kind, metadata = raw.get("kind"), raw.get("metadata")
        if not isinstance(kind, str) or not isinstance(metadata, Mapping):
            return manifest
        named = dict(metadata)
        if kind in CLUSTER_SCOPED:
            named.pop("namespace", None)
        elif not named.get("namespace"):
            named["namespace"] = self._namespace
        prefix = named.get("generateName")
        if not named.get("name") and isinstance(prefix, str) and prefix:
            # Named after its content, the object has the same name wherever in the input it stands.
            content = json.dumps(raw, sort_keys=True, default=str)
            named["name"] = prefix + self._suffix(kind, str(named.get("namespace")), prefix, content)
        return Manifest(file=manifest.file, raw={**raw, "metadata": named}, place=manifest.place)

    def _suffix(self, *of: str) -> str:
        self._generated[of] += 1
        return uid_of(*of, self._generated[of]).replace("-", "")[:SUFFIX_LENGTH]


def mapping_of(value: object) -> Mapping[str, object]:
    """Return a part of a manifest if it is a mapping, else an empty one."""
    return value if isinstance(value, Mapping) else {}


def metadata_of(raw: Mapping[str, object]) -> Mapping[str, object]:
    """Return the metadata of a manifest, empty if it has none that can be used."""
    return mapping_of(raw.get("metadata"))


def annotations_of(raw: object) -> Mapping[str, object]:
    """Return the annotations of a manifest or a template; none if it has another shape."""
    return mapping_of(metadata_of(mapping_of(raw)).get("annotations"))


def uid_of(*of: object) -> str:
    """Return the uid that stands for these words."""
    return str(uuid.uuid5(NAME_SPACE, "/".join(map(str, of))))


def with_uid[T: KubernetesObject](value: T) -> T:
    """Return the object with a uid: its own, or one made of kind, namespace and name."""
    metadata = value.metadata
    if metadata.uid:
        return value
    known: KubernetesObject = value
    uid = uid_of(KIND_NAMES[type(known)], metadata.namespace, metadata.name)
    return msgspec.structs.replace(value, metadata=msgspec.structs.replace(metadata, uid=uid))


def owned_by(owner: KubernetesObject) -> OwnerReference:
    """Return the owner reference of a claim that a controller creates for a pod or a group."""
    kind, meta = KIND_OF[type(owner)], owner.metadata
    return OwnerReference(
        kind.api_versions[0], kind.name, meta.name, meta.uid, controller=True, block_owner_deletion=True
    )


def pod_called(name: str, pods: Iterable[Pod], namespace: str, source: str) -> Pod:
    """Return what people call `NAME`, `pod/NAME` or `NAMESPACE/NAME`, in this namespace unless they say otherwise.

    Raises `UnusableInputError`, with the pods of that or a similar name. `source` is the flag that asks, if any.
    """
    own, _, bare = name.rpartition("/")
    key = ObjectKey(own or namespace, bare)
    found = {pod.key: pod for pod in pods}
    if key not in found and means(own, "Pod"):
        key = ObjectKey(namespace, bare)
    if key in found:
        return found[key]
    raise missing("Pod", key, in_short([str(one) for one in near_keys(key, found)], SHOWN), source)

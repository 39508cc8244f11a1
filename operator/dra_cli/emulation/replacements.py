"""Lets a later file replace an object of the same kind and name, as `kubectl apply` would.

The server knows which fields an earlier apply has set, and a dump does not. So a field that the file omits is reset,
except in the kinds whose fields the cluster itself fills in.
"""

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from msgspec.structs import replace

from dra_cli.emulation.loaded_manifests import ReplacedObject
from dra_cli.manifests.load import STORED_FILE, Manifest, RawManifests
from dra_cli.manifests.names_and_uids import Names, mapping_of, metadata_of
from dra_reports.text.problems import InputProblem
from dra_reports.text.subjects import ManifestSubject
from dra_scheduling import wire
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.wire import InvalidObjectError, KubernetesObject, UnknownKindError

Raw = Mapping[str, object]
Refusals = Callable[[Manifest], Sequence[InputProblem]]
_FILLED_IN = frozenset({"Node", "NodeClaim", "PersistentVolume", "PersistentVolumeClaim"})
_OF_SERVER = ("uid", "resourceVersion", "creationTimestamp", "deletionTimestamp")


class _Identity(NamedTuple):
    """Several groups have a Queue, or a PodGroup."""

    group: str
    subject: ManifestSubject


def with_replacements(
    loaded: RawManifests, namespace: str, refusals: Refusals, *, only_stored: bool = False
) -> tuple[RawManifests, list[ReplacedObject]]:
    """Return the input with each object as its last file leaves it, and what was replaced, in the order of the files.

    `refusals` says what a server has against a manifest: then the earlier object stays. Two definitions within one file
    are both kept, for the reader to refuse. With `only_stored` so are those of two files, unless the first has a UID.
    """
    if not loaded.manifests or not (loaded.stored or len({one.file for one in loaded.manifests}) > 1):
        return loaded, []
    names = Names(namespace)
    named = [names.complete(one) if metadata_of(one.raw).get("name") else one for one in loaded.manifests]
    applying = _Applying(loaded.stored, named, refusals, only_stored=only_stored)
    for manifest in named:
        applying.apply(manifest)
    gone = applying.replaced_stored
    found = replace(
        loaded,
        manifests=tuple(applying.manifests),
        stored=[one for one in loaded.stored if id(one) not in gone] if gone else loaded.stored,
        problems=(*loaded.problems, *applying.problems),
    )
    return found, applying.replacements


class _Applying:
    """The objects of an input while its manifests are applied one by one."""

    def __init__(
        self, stored: Sequence[KubernetesObject], coming: Sequence[Manifest], refusals: Refusals, *, only_stored: bool
    ) -> None:
        self._refusals, self._only_stored = refusals, only_stored
        names = {str(metadata_of(one.raw).get("name")) for one in coming}
        namesakes = ((one, wire.write(one)) for one in stored if one.metadata.name in names)
        self._stored = {_identity(raw): (one, Manifest(file=STORED_FILE, raw=raw)) for one, raw in namesakes}
        self._places: dict[_Identity, int] = {}
        self._written: dict[_Identity, Manifest] = {}
        self._ambiguous: set[_Identity] = set()
        self.manifests: list[Manifest] = []
        self.replaced_stored: set[int] = set()
        self.replacements: list[ReplacedObject] = []
        self.problems: list[InputProblem] = []

    def apply(self, manifest: Manifest) -> None:
        if (identity := _identity(manifest.raw)) is None:
            self.manifests.append(manifest)
            return
        last, place = self._written.get(identity), self._places.get(identity)
        stored, earlier = self._stored.get(identity, (None, None)) if place is None else (None, self.manifests[place])
        if last is not None and last.raw == manifest.raw:
            return
        self._written[identity] = manifest
        if earlier is None:
            self._put(identity, manifest)
        elif identity in self._ambiguous or (last and last.file == manifest.file) or self._is_kept(earlier):
            self._ambiguous.add(identity)
            self.manifests.append(manifest)
        elif problems := self._problems_of(manifest):
            self.problems += problems
        elif (raw := _applied(earlier.raw, manifest.raw)) is not earlier.raw:
            self._put(identity, replace(manifest, raw=raw))
            self.replaced_stored |= set() if stored is None else {id(stored)}
            self.replacements.append(
                ReplacedObject(
                    subject=identity.subject,
                    api_version=str(raw["apiVersion"]),
                    file=manifest.file,
                    earlier_file=earlier.file,
                    former_queue=stored if isinstance(stored, Queue) else _queue_of(earlier.raw),
                )
            )

    def _put(self, identity: _Identity, manifest: Manifest) -> None:
        place = self._places.setdefault(identity, len(self.manifests))
        self.manifests[place : place + 1] = [manifest]

    def _is_kept(self, earlier: Manifest) -> bool:
        return self._only_stored and not metadata_of(earlier.raw).get("uid")

    def _problems_of(self, manifest: Manifest) -> Sequence[InputProblem]:
        """Ask now, since with the earlier object's UID it will count as stored. A dump has all fields of a Queue."""
        metadata = metadata_of(manifest.raw)
        if manifest.raw["kind"] == "Queue":
            metadata = {key: value for key, value in metadata.items() if key != "uid"}
        return self._refusals(replace(manifest, raw={**manifest.raw, "metadata": metadata}))


def _identity(raw: Raw) -> _Identity | None:
    metadata, kind, version = metadata_of(raw), raw.get("kind"), raw.get("apiVersion")
    if not (isinstance(kind, str) and isinstance(version, str) and isinstance(name := metadata.get("name"), str)):
        return None
    key = ObjectKey(str(metadata.get("namespace", "")), name)
    return _Identity(version.rpartition("/")[0], ManifestSubject(kind, key)) if name else None


def _applied(earlier: Raw, later: Raw) -> Raw:
    """Return the object after the later manifest is applied: `earlier` itself, if that changes nothing."""
    old, new, kind = metadata_of(earlier), metadata_of(later), later["kind"]
    # A status is the cluster's. But it is how a file describes a machine, and a sketch its running pods.
    has_own_status = later.get("status") and (kind == "Node" or not old.get("uid"))
    status = later["status"] if has_own_status else earlier.get("status")
    if not old.get("uid"):
        found = {**later, "metadata": {key: old[key] for key in _OF_SERVER if key in old} | dict(new)}
    else:
        authored = {key: value for key, value in new.items() if key not in {*_OF_SERVER, "generation"}}
        # A Queue's labels and annotations are among its terms. On other kinds, controllers write there too.
        others = {key: value for key, value in old.items() if kind != "Queue" or key not in {"labels", "annotations"}}
        body = earlier if kind == "Pod" else _patched(earlier, later) if kind in _FILLED_IN else later
        found = {**body, "metadata": _patched(others, authored)}
    found = {key: value for key, value in found.items() if key != "status"} | ({"status": status} if status else {})
    if _is_same(earlier, found):
        return earlier
    generation = old.get("generation")
    # A budget's status is counted again for a newer generation.
    if kind == "PodDisruptionBudget" and isinstance(generation, int):
        return _patched(found, {"metadata": {"generation": generation + 1}})
    return found


def _patched(base: Raw, patch: Raw) -> Raw:
    """Return the result of a JSON merge patch (RFC 7386)."""
    found = dict(base)
    for key, value in patch.items():
        if value is None:
            found.pop(key, None)
        else:
            found[key] = _patched(mapping_of(base.get(key)), value) if isinstance(value, Mapping) else value
    return found


def _is_same(earlier: Raw, later: Raw) -> bool:
    """Whether two manifests are the same object. A dump leaves out defaults, and the templates of workloads."""
    if "template" not in mapping_of(later.get("spec")):
        with suppress(InvalidObjectError, UnknownKindError, RecursionError):
            return wire.write(wire.read(earlier)) == wire.write(wire.read(later))
    return earlier == later


def _queue_of(raw: Raw) -> Queue | None:
    with suppress(InvalidObjectError, UnknownKindError):
        if raw["kind"] == "Queue" and isinstance(value := wire.read(raw), Queue):
            return value
    return None

"""Reads a pasted manifest, and checks that it could be created beside the objects of a cluster."""

from collections.abc import Container, Iterator, Mapping, Sequence
from contextlib import suppress

from msgspec.structs import replace

from dra_cli.emulation.complete import complete
from dra_cli.emulation.loaded_manifests import strictly
from dra_cli.emulation.simulated_settings import simulated_settings
from dra_cli.manifests.load import Manifest, RawManifests, load_text
from dra_cli.manifests.names_and_uids import Names, metadata_of
from dra_cli.simulation.whatif.question_and_answer import PASTED, WhatIfQuestion
from dra_cli.sources.scheduler_flags import given_settings
from dra_reports.text.problems import InputProblem, UnusableInputError, raise_if_any
from dra_reports.text.subjects import CONTROLLERS, ManifestSubject, subject_of
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_NAMES, KIND_OF
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.wire import KubernetesObject, UnknownKindError, read

MOST_PASTED_PODS = 10_000
_NEVER_REPEATED = (Pod, PodGroup, ResourceClaim, Node, *CONTROLLERS)
"""These kinds need a new name. Of any other, such as a DeviceClass, a manifest may repeat what the cluster has."""


def pasted_objects(question: WhatIfQuestion) -> RawManifests:
    """Return the objects of the text. Raises `UnusableInputError` for mistakes that do not depend on the cluster."""
    text = question.text.encode(errors="replace").decode("utf-8-sig").replace("\r\n", "\n")
    loaded, settings = load_text(PASTED, text), simulated_settings(**given_settings(question.arguments))
    loaded = replace(loaded, manifests=tuple(map(_without_queue_uid, loaded.manifests)))
    alone = complete(loaded, question.namespace, settings=settings, most_pods=MOST_PASTED_PODS)
    # `kubectl apply` refuses unknown fields too. Required ones that scheduling does not read may be left out.
    raise_if_any(strictly(replace(alone, left_out=())).problems)
    if not loaded.manifests:
        raise UnusableInputError(InputProblem(PASTED, "input", "-", "expected at least one object, as YAML or JSON"))
    return loaded


def added_to_cluster(loaded: RawManifests, namespace: str, stored: Sequence[KubernetesObject]) -> RawManifests:
    """Return the `stored` objects together with the pasted ones. A pasted Queue replaces that of the same name.

    A mere copy of a stored object is dropped. Raises `UnusableInputError` if any other has a name or UID that is taken.
    """
    named = [manifest.raw for manifest in map(Names(namespace).complete, loaded.manifests)]
    cluster = _Existing(stored, {str(metadata_of(raw).get("name")) for raw in named})
    new, problems = [], list[InputProblem]()
    for manifest, raw in zip(loaded.manifests, named, strict=True):
        if isinstance(cluster.namesake(raw), Queue):
            new.append(manifest)
        elif not cluster.has_equal(raw):
            new.append(manifest)
            problems += cluster.clashes(raw)
    raise_if_any(problems)
    return replace(loaded, manifests=tuple(new), stored=stored)


def _without_queue_uid(manifest: Manifest) -> Manifest:
    """Drop the UID of a Queue that was copied from the cluster. With it, the user's edits would not be validated."""
    if manifest.raw.get("kind") != KIND_NAMES[Queue] or "uid" not in (metadata := metadata_of(manifest.raw)):
        return manifest
    return replace(manifest, raw={**manifest.raw, "metadata": {key: metadata[key] for key in metadata if key != "uid"}})


class _Existing:
    """The cluster's UIDs, and its objects that have one of the pasted `names`.

    Owners count too, since kinds that the scheduler does not read, such as JobSets, show only in owner references.
    """

    def __init__(self, stored: Sequence[KubernetesObject], names: Container[str]) -> None:
        self._objects = {subject_of(value): value for value in stored if value.metadata.name in names}
        self._uids = {value.metadata.uid for value in stored} - {""}
        self._owners = {
            ManifestSubject(owner.kind, ObjectKey(value.metadata.namespace, owner.name))
            for value in stored
            for owner in value.metadata.owner_references
            if owner.name in names
        }

    def namesake(self, raw: Mapping[str, object]) -> KubernetesObject | None:
        value = value_of(raw)
        return None if value is None else self._objects.get(subject_of(value))

    def has_equal(self, raw: Mapping[str, object]) -> bool:
        value = value_of(raw)
        stored = None if value is None or isinstance(value, _NEVER_REPEATED) else self._objects.get(subject_of(value))
        return (
            stored is not None
            and value is not None
            and _without_metadata_and_status(stored) == _without_metadata_and_status(value)
        )

    def clashes(self, raw: Mapping[str, object]) -> Iterator[InputProblem]:
        metadata, value = raw.get("metadata"), value_of(raw)
        if not isinstance(metadata, Mapping):
            return
        key = ObjectKey(str(metadata.get("namespace", "")), str(metadata.get("name", "")))
        subject = ManifestSubject(str(raw["kind"]), key) if value is None else subject_of(value)
        if value is None and subject in self._objects:
            version = KIND_OF[type(self._objects[subject])].api_versions[0]
            message = f"expected {version} like the cluster's {subject.kind} of this name, or a new name"
            yield InputProblem(PASTED, str(subject), "$.apiVersion", message)
        elif subject in self._objects or subject in self._owners:
            message = f"expected a new name: the cluster has a {subject.kind} of this name already"
            yield InputProblem(PASTED, str(subject), "$.metadata.name", message)
        elif str(metadata.get("uid")) in self._uids:
            message = "expected no UID of another object: remove uid and status from a copy"
            yield InputProblem(PASTED, str(subject), "$.metadata.uid", message)


def value_of(raw: Mapping[str, object]) -> KubernetesObject | None:
    """Return a valid manifest as an object, None if the scheduler does not read its kind."""
    with suppress(UnknownKindError):
        return read(raw)
    return None


def _without_metadata_and_status(value: KubernetesObject) -> list[object]:
    fields = (getattr(value, name) for name in value.__struct_fields__ if name != "status")
    return [field for field in fields if not isinstance(field, ObjectMeta)]

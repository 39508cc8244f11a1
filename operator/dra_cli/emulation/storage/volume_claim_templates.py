"""PersistentVolumeClaims from templates: those of generic ephemeral volumes, and those of a StatefulSet."""

from collections.abc import Iterator, Mapping

from msgspec.structs import replace

from dra_cli.manifests.api_validation.validators import at, required
from dra_cli.manifests.api_validation.volume_fields import VOLUME_CLAIM
from dra_cli.manifests.names_and_uids import owned_by
from dra_scheduling.model.base import ObjectMeta, Value
from dra_scheduling.model.persistent_volumes import PersistentVolumeClaim, PersistentVolumeClaimSpec, volume_claims
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.volume_sources import PersistentVolumeClaimVolumeSource, Volume
from dra_scheduling.wire import InvalidObjectError, read_as

_STATEFUL_SET_SPEC = at("volumeClaimTemplates.*", required("metadata", required("name")), VOLUME_CLAIM)


class VolumeClaimTemplate(Value, frozen=True):
    """The labels, annotations and spec of the claims to create."""

    metadata: ObjectMeta = ObjectMeta()
    spec: PersistentVolumeClaimSpec = PersistentVolumeClaimSpec()


VolumeTemplates = Mapping[str, VolumeClaimTemplate]
"""Templates by the name of the pod's volume."""


class _Ephemeral(Value, frozen=True):
    volume_claim_template: VolumeClaimTemplate | None = None


class _Volume(Value, frozen=True):
    name: str = ""
    ephemeral: _Ephemeral = _Ephemeral()


class _PodSpec(Value, frozen=True):
    volumes: tuple[_Volume, ...] = ()


class _StatefulSetSpec(Value, frozen=True):
    volume_claim_templates: tuple[VolumeClaimTemplate, ...] = ()


def ephemeral_templates(pod_spec: object, subject: str, path: str) -> VolumeTemplates:
    """Return the templates in a raw pod spec at `path`. Raises `InvalidObjectError` about `subject`."""
    volumes = _read(_PodSpec, pod_spec, subject, path).volumes
    return {one.name: template for one in volumes if (template := one.ephemeral.volume_claim_template)}


def stateful_templates(spec: object, subject: str) -> VolumeTemplates:
    """Return the `volumeClaimTemplates` in the raw spec of a workload. Raises `InvalidObjectError` about `subject`."""
    templates = _read(_StatefulSetSpec, spec, subject, "$.spec").volume_claim_templates
    for fault in _STATEFUL_SET_SPEC(spec, "$.spec"):
        raise InvalidObjectError(subject, *fault)
    return {one.metadata.name: one for one in templates}


def with_stateful_volumes(pod: Pod, templates: VolumeTemplates) -> Pod:
    """Return the pod with the claim `<template>-<pod>` for each template. It replaces a volume of the same name."""
    if not templates:
        return pod
    added = (
        Volume(name=name, persistent_volume_claim=PersistentVolumeClaimVolumeSource(f"{name}-{pod.metadata.name}"))
        for name in templates
    )
    kept = (volume for volume in pod.spec.volumes if volume.name not in templates)
    return replace(pod, spec=replace(pod.spec, volumes=(*added, *kept)))


def claims_for(pod: Pod, templates: VolumeTemplates) -> Iterator[PersistentVolumeClaim]:
    """Yield the claims that controllers create for a pod that has its uid; nothing for one that is ending."""
    if pod.is_finished or pod.metadata.is_deleting:
        return
    for use in volume_claims(pod):
        if template := templates.get(use.volume):
            metadata = ObjectMeta(
                name=use.key.name,
                namespace=use.key.namespace,
                creation_timestamp=pod.metadata.creation_timestamp,
                labels=template.metadata.labels,
                annotations=template.metadata.annotations,
                owner_references=(owned_by(pod),) if use.is_ephemeral else (),
            )
            yield PersistentVolumeClaim(metadata, template.spec)


def _read[T: Value](kind: type[T], raw: object, subject: str, path: str) -> T:
    try:
        return read_as(kind, raw)
    except InvalidObjectError as error:
        raise InvalidObjectError(subject, path + error.path.removeprefix("$"), error.problem) from error

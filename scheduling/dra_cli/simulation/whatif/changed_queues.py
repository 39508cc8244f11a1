"""The Queues that a manifest replaces, and what differs. As with `kubectl replace`, omitted fields are reset."""

from collections.abc import Iterable, Iterator, Sequence

import msgspec

from dra_cli.emulation.complete import in_order
from dra_cli.emulation.loaded_manifests import LoadedManifests, subject_of
from dra_cli.manifests.load import RawManifests
from dra_cli.simulation.whatif.pasted_manifest import value_of
from dra_cli.simulation.whatif.question_and_answer import PASTED, QueueChange
from dra_scheduling.model.crds.queues import DEVICE_QUOTAS_ANNOTATION, NO_LIMIT, DeviceQuota, Queue
from dra_scheduling.wire import KubernetesObject

NOT_SET = "not set"


def replaced_queues(loaded: RawManifests) -> tuple[Sequence[KubernetesObject], list[Queue]]:
    """Return the stored objects that stay, and the stored Queues whose names the manifests have."""
    names = {value.metadata.name for one in loaded.manifests if isinstance(value := value_of(one.raw), Queue)}
    replaced = [one for one in loaded.stored if isinstance(one, Queue) and one.metadata.name in names]
    gone = set(map(id, replaced))
    return [one for one in loaded.stored if id(one) not in gone], replaced


def with_former_queues(manifests: LoadedManifests, replaced: Iterable[Queue]) -> LoadedManifests:
    """Return the cluster as it is without the pasted Queues. No controller reads them, so none has to run again."""
    kept = (
        one for one in manifests.objects if not isinstance(one, Queue) or manifests.files[subject_of(one)] != PASTED
    )
    return msgspec.structs.replace(manifests, objects=in_order((*kept, *replaced)))


def queue_changes(replaced: Iterable[Queue], queues: Iterable[Queue]) -> Iterator[QueueChange]:
    """Yield the terms in which the `queues` differ from those that they have `replaced`."""
    by_name = {one.metadata.name: one for one in queues}
    for old in sorted(replaced, key=lambda one: one.metadata.name):
        before, after = _terms(old), _terms(by_name[old.metadata.name])
        for field in before | after:
            if (was := before.get(field, NOT_SET)) != (becomes := after.get(field, NOT_SET)):
                yield QueueChange(queue=old.metadata.name, field=field, before=was, after=becomes)


def _terms(queue: Queue) -> dict[str, str]:
    noted = queue.metadata.annotations.get(DEVICE_QUOTAS_ANNOTATION)
    return dict((*_fields("spec", queue.spec), *_fields(DEVICE_QUOTAS_ANNOTATION, noted)))


def _fields(path: str, value: object) -> Iterator[tuple[str, str]]:
    match value:
        case msgspec.Struct():
            for one in msgspec.structs.fields(value):
                yield from _fields(f"{path}.{one.encode_name}", getattr(value, one.name))
        case tuple() if value and isinstance(value[0], DeviceQuota):
            for entry in value:
                yield from _fields(f"{path}[{entry.name}]", entry)
        case tuple() if value:
            yield path, ", ".join(value)
        case float():
            yield path, "unlimited" if value == NO_LIMIT else f"{value:,.15g}"
        case int() | str() if value != "":
            yield path, str(value)
        case _:
            pass

"""The terms in which replaced Queues differ from what they were."""

from collections.abc import Iterator

import msgspec

from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_scheduling.model.crds.queues import (
    DEVICE_QUOTAS_ANNOTATION,
    NO_LIMIT,
    DeviceQuota,
    Queue,
    QueueResource,
    is_omitted,
)
from dra_scheduling.queues.queue_spec import limit_of

NOT_SET = "not set"


class QueueChange(msgspec.Struct, frozen=True, kw_only=True):
    """A field of a replaced Queue, with its value `before` and `after`."""

    queue: str
    field: str
    before: str
    after: str


def queue_changes(manifests: LoadedManifests) -> Iterator[QueueChange]:
    """Yield the changed terms, by the name of their queue."""
    for former, edited in sorted(manifests.queue_edits(), key=lambda edit: edit[0].name):
        before, after = _terms(former), _terms(edited)
        for field in before | after:
            if (was := before.get(field, NOT_SET)) != (becomes := after.get(field, NOT_SET)):
                yield QueueChange(queue=former.name, field=field, before=was, after=becomes)


def _terms(queue: Queue) -> dict[str, str]:
    noted = queue.metadata.annotations.get(DEVICE_QUOTAS_ANNOTATION)
    return dict((*_fields("spec", queue.spec), *_fields(DEVICE_QUOTAS_ANNOTATION, noted)))


def _fields(path: str, value: object) -> Iterator[tuple[str, str]]:
    if isinstance(value, QueueResource | DeviceQuota):
        value = msgspec.structs.replace(value, limit=limit_of(value))
    match value:
        case msgspec.Struct():
            for one in msgspec.structs.fields(value):
                yield from _fields(f"{path}.{one.encode_name}", getattr(value, one.name))
        case tuple() if value and isinstance(value[0], DeviceQuota):
            for entry in value:
                yield from _fields(f"{path}[{entry.name}]", entry)
        case tuple() if value:
            yield path, ", ".join(one if isinstance(one, str) else msgspec.json.encode(one).decode() for one in value)
        case dict() if value:
            yield path, ", ".join(f"{key}={text}" for key, text in sorted(value.items()))
        case float() if not is_omitted(value):
            yield path, "unlimited" if value == NO_LIMIT else f"{value:,.15g}"
        case int() | str() if value != "":
            yield path, str(value)
        case _:
            pass

"""The settings that a scheduler has published, as the defaults of a command's flags."""

import argparse
import sys
from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING

from dra_cli.sources.scheduler_flags import queues_in, stored_in, with_defaults, with_written_gpu
from dra_scheduling.model.crds.device_usage import RECORD_NAME, DeviceUsage
from dra_scheduling.model.crds.queue_views import QueueView
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.shards import SHARD_LABEL, Shard
from dra_scheduling.queues.queue_access import ALL_QUEUES
from dra_scheduling.settings.published import (
    PUBLISHED_SETTINGS,
    SHARD_LABEL_VARIABLE,
    SHARD_VARIABLE,
    published_variables,
)
from dra_scheduling.settings.table import SCHEDULING_SETTINGS

if TYPE_CHECKING:
    from dra_cli.manifests.load import RawManifests


def published_in(objects: Iterable[object]) -> dict[str, str]:
    """Return the published texts among the objects, by the name of their record."""
    records = (one.metadata for one in objects if isinstance(one, DeviceUsage))
    return {one.name: text for one in records if (text := one.annotations.get(PUBLISHED_SETTINGS))}


def published_in_views(objects: Iterable[object]) -> dict[str, str]:
    """Return the same from QueueViews, for a user who may not read the records."""
    return {one.metadata.name: text for one in objects if isinstance(one, QueueView) and (text := one.status.settings)}


def with_dumped_settings(arguments: argparse.Namespace, loaded: RawManifests) -> argparse.Namespace:
    """Return the arguments with the settings of the scheduler whose objects these files hold."""
    return with_published(arguments, published_in(stored_in(loaded, DeviceUsage)), queues_in(loaded))


def with_published(
    arguments: argparse.Namespace, texts: Mapping[str, str], objects: Iterable[object] = ()
) -> argparse.Namespace:
    """Return the arguments with the published value of each setting that no flag gives.

    Schedulers before 0.29 stated only `DRA_GPU`, on the Queues among `objects`. Warnings go to standard error, except
    those that the arguments have in `settings_warnings`.
    """
    shard, label = vars(arguments).get("shard"), vars(arguments).get("shard_label", SHARD_LABEL)
    name = Shard(shard).record_name if shard else min(texts, key=lambda one: (one != RECORD_NAME, one), default="")
    if name not in texts:
        queues = (one for one in objects if isinstance(one, Queue))
        own = (one for one in queues if not shard or Shard(shard, label).has(one.metadata.labels))
        return with_written_gpu(arguments, own)
    warnings: list[str] = []
    variables = _variables(name, texts[name], warnings)
    found = with_defaults(arguments, dict(_values(variables, warnings)))
    if label == SHARD_LABEL:
        found.shard_label = variables.get(SHARD_LABEL_VARIABLE, label)
    # Beside a scheduler of the whole cluster, the records of shards are left over.
    if not shard and variables.get(SHARD_VARIABLE):
        others = [_variables(other, text, warnings) for other, text in texts.items() if other != name]
        if differing := sorted(
            {key for one in others for key, _ in one.items() - variables.items()} - {SHARD_VARIABLE}
        ):
            advice = " Pass --shard NAME." if "shard" in arguments else ""
            used = f"so the settings of shard {variables[SHARD_VARIABLE]} are used"
            warnings.append(f"The shards differ in {', '.join(differing)}, {used}.{advice}")
    known = vars(arguments).get("settings_warnings", ())
    sys.stderr.writelines(f"warning: {one}\n" for one in warnings if one not in known)
    found.settings_warnings = tuple(warnings)
    return found


def _variables(name: str, text: str, warnings: list[str]) -> dict[str, str]:
    try:
        return published_variables(text)
    except ValueError as error:
        warnings.append(f"The annotation {PUBLISHED_SETTINGS} of DeviceUsage {name} is ignored: {error}.")
        return {}


def _values(variables: Mapping[str, str], warnings: list[str]) -> Iterator[tuple[str, object]]:
    """Yield the values that are not the operator's defaults, for a few of which a simulation has its own."""
    known = {one.variable: one for one in SCHEDULING_SETTINGS}
    # A scheduler that does not know the setting lets every namespace use every queue.
    for variable, text in ({"DRA_SHARED_QUEUES": ALL_QUEUES, **variables} if variables else {}).items():
        if variable in known and text != known[variable].default:
            try:
                yield known[variable].field, known[variable].parsed(text)
            except ValueError as error:
                warnings.append(f"The scheduler's {variable}={text} is ignored: {error}.")
    if unknown := sorted(variables.keys() - known.keys() - {SHARD_VARIABLE, SHARD_LABEL_VARIABLE}):
        warnings.append(f"This release of dra does not know the scheduler's {', '.join(unknown)}. Upgrade dra.")

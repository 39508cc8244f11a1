"""The text in which a scheduler publishes its settings: a JSON object of variables, as a user would set them."""

import json

import msgspec

from dra_scheduling.settings.table import SCHEDULING_SETTINGS, SchedulingOptions

PUBLISHED_SETTINGS = "dra-scheduler.dev/settings"
"""The annotation with that text, on the scheduler's DeviceUsage."""
SHARD_VARIABLE, SHARD_LABEL_VARIABLE = "DRA_SHARD", "DRA_SHARD_LABEL"


def published_text(options: SchedulingOptions, shard: str, shard_label: str) -> str:
    """Return the shard and all rows of the table. It includes the defaults, since a reader's release may have others.

    The operator's remaining settings stay out: they may hold secrets.
    """
    variables = {one.variable: one.text_in(options) for one in SCHEDULING_SETTINGS}
    return json.dumps(variables | {SHARD_VARIABLE: shard, SHARD_LABEL_VARIABLE: shard_label}, sort_keys=True)


def published_variables(text: str) -> dict[str, str]:
    """Return the variables of such a text. Raises `ValueError`."""
    try:
        return msgspec.json.decode(text, type=dict[str, str])
    except msgspec.DecodeError as error:
        raise ValueError("expected a JSON object of texts") from error

"""The text in which a scheduler publishes its settings: a JSON object of variables, as a user would set them."""

import json

import msgspec

from dra_scheduling.charges.gpu_setting import (
    AS_WHOLE,
    BY_SIZE,
    DEFAULT_GPU,
    FORMER_GPU_TEXT,
    gpu_named,
    with_partitions,
)
from dra_scheduling.settings.table import SCHEDULING_SETTINGS, SchedulingOptions
from dra_scheduling.victims.settings import BudgetPolicy

PUBLISHED_SETTINGS = "dra-scheduler.dev/settings"
"""The annotation with that text, on the scheduler's DeviceUsage."""
SHARD_VARIABLE, SHARD_LABEL_VARIABLE = "DRA_SHARD", "DRA_SHARD_LABEL"
GPU_VARIABLE = "DRA_GPU"
"""It always says how partitions count. A text without that is from a release in which each counted as 1."""
_BUDGETS_VARIABLE = "DRA_BUDGETS"


def published_text(options: SchedulingOptions, shard: str, shard_label: str) -> str:
    """Return the shard and all rows of the table. It includes the defaults, since a reader's release may have others.

    The operator's remaining settings stay out: they may hold secrets.
    """
    variables = {one.variable: one.text_in(options) for one in SCHEDULING_SETTINGS}
    variables[GPU_VARIABLE] = with_partitions(options.gpu, BY_SIZE)
    return json.dumps(variables | {SHARD_VARIABLE: shard, SHARD_LABEL_VARIABLE: shard_label}, sort_keys=True)


def published_variables(text: str) -> dict[str, str]:
    """Return the variables of such a text. Raises `ValueError`."""
    try:
        found = msgspec.json.decode(text, type=dict[str, str])
    except msgspec.DecodeError as error:
        raise ValueError("expected a JSON object of texts") from error
    return found | {GPU_VARIABLE: with_partitions(found[GPU_VARIABLE], AS_WHOLE)} if GPU_VARIABLE in found else found


def begins_last_resort(stored: str, own: str) -> bool:
    """Whether budgets yield to a job within its quota by the `own` text, and to nobody by the `stored` one.

    A release before 0.29 has stored none. It is taken to have had its default.
    """
    try:
        before = published_variables(stored)[_BUDGETS_VARIABLE] if stored else BudgetPolicy.RESPECT
        return (before, published_variables(own)[_BUDGETS_VARIABLE]) == (
            BudgetPolicy.RESPECT,
            BudgetPolicy.WITHIN_QUOTA,
        )
    except KeyError, ValueError:
        return False


def replaced_gpu(stored: str, own: str) -> str:
    """Return the `DRA_GPU` of the `stored` text if it counts otherwise than that of the `own`; else an empty one.

    A release before 0.29 has stored none. It is taken to have had the same setting.
    """
    try:
        now = published_variables(own)[GPU_VARIABLE]
        former = FORMER_GPU_TEXT if gpu_named(now) == DEFAULT_GPU else now.replace(BY_SIZE, AS_WHOLE)
        before = published_variables(stored)[GPU_VARIABLE] if stored else former
        return "" if gpu_named(before) == gpu_named(now) else before
    except KeyError, ValueError:
        return ""

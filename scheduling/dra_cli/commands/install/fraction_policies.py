"""The shipped admission policies for fractions of GPUs, and the scheduler names that they apply to."""

import json
from collections.abc import Iterable
from contextlib import suppress

import msgspec

from dra_kube.api import Json

POLICY_NAME = "dra-scheduler-fractions"
"""The name of both policies, and of their bindings."""
_NAME_IS_IN = "object.spec.schedulerName in "


def scheduler_names_of(policy: Json) -> frozenset[str] | None:
    """Return the schedulers whose pods a policy matches, None if its condition is not of the shipped form."""
    for condition in _name_conditions(policy):
        with suppress(msgspec.DecodeError):
            return msgspec.json.decode(condition["expression"].removeprefix(_NAME_IS_IN), type=frozenset[str])
    return None


def set_scheduler_names(policy: Json, names: Iterable[str]) -> None:
    """Make a policy match the pods of these schedulers. A binding stays as it is."""
    for condition in _name_conditions(policy):
        condition["expression"] = _NAME_IS_IN + json.dumps(sorted(names), separators=(",", ":"))


def _name_conditions(policy: Json) -> list[Json]:
    return [one for one in policy["spec"].get("matchConditions", ()) if one["expression"].startswith(_NAME_IS_IN)]

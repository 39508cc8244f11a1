"""Reads and writes the scheduler's names in the admission policies."""

import json
from collections.abc import Iterable
from contextlib import suppress

import msgspec

from dra_cli.sources.opt_in_policy import set_variables
from dra_kube.api import Json
from dra_scheduling.jobs.opt_in import opt_in_name

_NAME_IS_IN, _OR = "object.spec.schedulerName in ", " || "


def scheduler_names_of(policy: Json) -> frozenset[str] | None:
    """Return the schedulers whose pods a policy matches, None if its condition is not of the shipped form."""
    for condition in _name_conditions(policy):
        with suppress(msgspec.DecodeError):
            listed = condition["expression"].removeprefix(_NAME_IS_IN).partition(_OR)[0]
            return msgspec.json.decode(listed, type=frozenset[str])
    return None


def opt_in_name_of(policy: Json) -> str | None:
    """Return the scheduler that a policy gives pods to, None if its variable is not of the shipped form."""
    for variable in _name_variables(policy):
        with suppress(msgspec.DecodeError):
            return msgspec.json.decode(variable["expression"], type=str)
    return None


def set_scheduler_names(policy: Json, names: Iterable[str]) -> None:
    """Make a policy match the pods of these schedulers, or give pods to one of them. A binding stays as it is."""
    names = sorted(names)
    for condition in _name_conditions(policy):
        _, joint, rest = condition["expression"].partition(_OR)
        condition["expression"] = _NAME_IS_IN + json.dumps(names, separators=(",", ":")) + joint + rest
    for variable in _name_variables(policy):
        variable["expression"] = json.dumps(opt_in_name(names))
    set_variables(policy, {"names": names})


def _name_conditions(policy: Json) -> list[Json]:
    expressions = (*policy["spec"].get("matchConditions", ()), *policy["spec"].get("variables", ()))
    return [one for one in expressions if one["expression"].startswith(_NAME_IS_IN)]


def _name_variables(policy: Json) -> list[Json]:
    return [one for one in policy["spec"].get("variables", ()) if one["name"] == "scheduler"]

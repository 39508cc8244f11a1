"""Writes and reads the options of the admission policy for opting in. Each is a variable whose expression is JSON."""

import json
from http import HTTPStatus
from typing import TYPE_CHECKING

import msgspec

from dra_kube.api import Json
from dra_kube.errors import error_of
from dra_scheduling.jobs.opt_in_terms import OptInTerms, opt_in_terms_of

if TYPE_CHECKING:
    from dra_cli.sources.live_cluster import LiveCluster

POLICIES = "/apis/admissionregistration.k8s.io/v1"
OPT_IN_POLICY, GUESTS_POLICY = "dra-scheduler-opt-in", "dra-scheduler-guests"
DEFAULT_OPTIONS: Json = {one.encode_name: getattr(OptInTerms(), one.name) for one in msgspec.structs.fields(OptInTerms)}


def compact_json(value: object) -> str:
    """Return the value as Helm's `toJson` writes it."""
    return json.dumps(value, separators=(",", ":"), sort_keys=True)


def setting_for(terms: OptInTerms) -> str:
    """Return the value of DRA_OPT_IN, without the defaults."""
    options = msgspec.to_builtins(terms)
    return compact_json({name: value for name, value in options.items() if value != DEFAULT_OPTIONS[name]})


def set_variables(policy: Json, options: Json) -> None:
    """Give a policy those of the options that it has a variable for."""
    for variable in policy["spec"].get("variables", ()):
        if variable["name"] in options:
            variable["expression"] = compact_json(options[variable["name"]])


def terms_in_force(live: LiveCluster) -> OptInTerms | None:
    """Return the options of the policy; None if it is missing, unbound or of another form. Raises `ApiError`."""
    parts: list[Json] = []
    for plural in ("mutatingadmissionpolicies", "mutatingadmissionpolicybindings"):
        status, answer = live.request("GET", path := f"{POLICIES}/{plural}/{OPT_IN_POLICY}")
        if status == HTTPStatus.NOT_FOUND:
            return None
        if status != HTTPStatus.OK or not isinstance(answer, dict):
            raise error_of(f"get {path}", status, answer if isinstance(answer, dict) else {}, {})
        parts.append(answer)
    return terms_of(parts[0])


def terms_of(policy: Json) -> OptInTerms | None:
    """Return the options of a policy, None if they are not of the shipped form."""
    variables = (one for one in policy.get("spec", {}).get("variables", ()) if one["name"] in DEFAULT_OPTIONS)
    try:
        return opt_in_terms_of(json.dumps({one["name"]: json.loads(one["expression"]) for one in variables}))
    except ValueError:
        return None

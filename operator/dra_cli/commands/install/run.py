"""Prints the shipped manifests, with the image, namespace, settings and shards that the user has chosen."""

import argparse
import re
import sys
from collections.abc import Iterable, Mapping, Sequence
from copy import deepcopy
from pathlib import Path
from typing import Any

import yaml

from dra_cli.commands.install.admission import SCHEDULER, is_policy, with_admission
from dra_cli.commands.install.helm_adoption import offered_definition, offered_objects
from dra_cli.commands.install.scheduler_names import set_scheduler_names
from dra_cli.commands.install.target_cluster import COMPONENT, NETWORK_POLICY, examine_target, note, unasked_target
from dra_cli.manifests.shipped_files import OPERATOR, OWNER_NAMES, crd_files, is_role_for_users, owner_of, samples
from dra_cli.sources.opt_in_policy import set_variables
from dra_kube.api import Json
from dra_operator.api.permissions import needed
from dra_operator.api_resources import BY_KIND
from dra_operator.settings import DEFAULT_NAMESPACE, Settings, unknown_variables
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling import __version__
from dra_scheduling.model.shards import DEFAULT_SHARD
from dra_scheduling.settings.setting import SettingsError

OF_ONE_POD = frozenset(
    {"DRA_ROLES", "DRA_LEADER_ELECT", "DRA_HTTP_ADDRESS", "DRA_NAMESPACE", "DRA_IDENTITY", "DRA_KUBECONFIG"}
    | {"DRA_CONTEXT", "DRA_RECORD"}
)
"""Settings that the probes, rights and volumes of the Deployments depend on."""


class KubectlDumper(yaml.SafeDumper):
    """Also quotes the texts that only kubectl takes for a boolean or a number, such as `y` and `1e3`."""


KubectlDumper.add_implicit_resolver("tag:yaml.org,2002:float", re.compile(r"[yYnN]$|[-+.]?\d"), None)


def run_install(arguments: argparse.Namespace) -> int:
    """Print the manifests, without those that would harm the cluster or fail there. Raises `UnusableInputError`."""
    if arguments.samples:
        _print(path.read_text(encoding="utf-8") for name in arguments.samples for path in samples()[name])
        return 0
    without = frozenset(arguments.without)
    files = {} if arguments.no_crds else {_defined_in(path): path for path in crd_files(without)}
    objects: list[Json] = []
    if not arguments.crds:
        objects = operator_objects(arguments.image, arguments.namespace, dict(arguments.settings))
        objects = with_shards(objects, arguments.shards)
    guarded = [name for name in files if owner_of(name.partition(".")[2]) not in {"", *arguments.replace}]
    target = (
        unasked_target(guarded)
        if arguments.offline
        else examine_target(arguments.context, arguments.kubeconfig, guarded, arguments.namespace or DEFAULT_NAMESPACE)
    )
    if objects:
        objects = with_admission(objects, arguments, target)
    if objects and target.network_policy and not arguments.no_operator:
        note(f"NetworkPolicy {NETWORK_POLICY}", f"left out, since it would open what {target.network_policy} closes")
        objects = [value for value in objects if value["kind"] != "NetworkPolicy"]
    if arguments.no_operator:
        # With its label, the namespace of the Leases is found by `dra uninstall`.
        objects = [one for one in objects if one["kind"] == "Namespace" or is_policy(one) or is_role_for_users(one)]
    if target.warning:
        note("", target.warning)
    for name, owner in target.owners.items():
        note(f"CRD {name}", f"left out, since it is {OWNER_NAMES[owner]}'s; `--replace {owner}` would replace it")
    texts = [
        offered_definition(path.read_text(encoding="utf-8"), target.release)
        for name, path in files.items()
        if name not in target.owners
    ]
    if objects:
        texts.append(
            yaml.dump_all(offered_objects(objects, target.release), Dumper=KubectlDumper, sort_keys=False, width=120)
        )
    _print(texts)
    return 0


def _defined_in(path: Path) -> str:
    """Return the name of the CRD in a file, which is called GROUP_PLURAL."""
    group, _, plural = path.stem.partition("_")
    return f"{plural}.{group}"


def documents_of(path: Path) -> list[Json]:
    """Return the objects of a shipped file."""
    return [one for one in yaml.load_all(path.read_text(encoding="utf-8"), yaml.CSafeLoader) if one]


def operator_objects(image: str | None, namespace: str | None, settings: Mapping[str, str]) -> list[Json]:
    """Return what runs the operator. Raises `UnusableInputError` for a setting that cannot be used."""
    objects = documents_of(OPERATOR)
    if namespace not in {None, DEFAULT_NAMESPACE}:
        # The user's own namespace must not get our labels, nor be deleted with the installation.
        objects = [_moved(one, str(namespace)) for one in objects if one["kind"] != "Namespace"]
    for one in objects:
        for container in one["spec"]["template"]["spec"]["containers"] if one["kind"] == "Deployment" else ():
            container["image"] = _tagged(image) if image else container["image"]
            shipped = {entry["name"]: entry["value"] for entry in container["env"]}
            _refuse_unusable(shipped, settings)
            container["env"] = [{"name": name, "value": value} for name, value in {**shipped, **settings}.items()]
    chosen = Settings.from_environment(settings)
    for policy in filter(is_policy, objects):
        set_scheduler_names(policy, chosen.scheduler_name)
        set_variables(policy, {"sharedQueues": sorted(chosen.shared_queues)})
    return objects


def _moved(part: object, namespace: str) -> Any:  # noqa: ANN401  the same kind of JSON
    if isinstance(part, dict):
        return {key: _moved(inner, namespace) for key, inner in part.items()}
    if isinstance(part, list):
        return [_moved(inner, namespace) for inner in part]
    if isinstance(part, str) and part != DEFAULT_NAMESPACE:
        # As in the user name of a service account.
        return part.replace(f":{DEFAULT_NAMESPACE}:", f":{namespace}:")
    return namespace if part == DEFAULT_NAMESPACE else part


def _tagged(image: str) -> str:
    """Return the image with this version as its tag, unless it has a tag or a digest."""
    return image if ":" in image.rpartition("/")[2] else f"{image}:{__version__}"


def _refuse_unusable(shipped: Mapping[str, str], settings: Mapping[str, str]) -> None:
    problems = [*unknown_variables(settings)]
    problems += [f"{name} is set by the manifests: use the Helm chart" for name in sorted(OF_ONE_POD & settings.keys())]
    if "DRA_SHARD" in settings:
        raise UnusableInputError(InputProblem("--set", "setting", "-", "DRA_SHARD differs by Deployment: use --shard"))
    try:
        before, after = Settings.from_environment(shipped), Settings.from_environment({**shipped, **settings})
    except SettingsError as error:
        problems.append(str(error))
    else:
        further = set(needed(after, BY_KIND.values())) - set(needed(before, BY_KIND.values()))
        if further and not problems:
            problems.append(f"these settings need the right to {min(map(str, further))}: use the Helm chart")
    if problems:
        raise UnusableInputError(*(InputProblem("--set", "setting", "-", problem) for problem in problems))


def _print(texts: Iterable[str]) -> None:
    sys.stdout.write("".join(f"---\n{text.removeprefix('---').strip()}\n" for text in texts))


def with_shards(objects: Sequence[Json], names: Sequence[str]) -> list[Json]:
    """Return the objects with a scheduler for each of these shards. The one that is there gets the default shard."""
    found: list[Json] = []
    for one in objects:
        found.append(one)
        if not names or one["metadata"]["name"] != SCHEDULER:
            continue
        if one["kind"] == "Role":
            one["rules"][0]["verbs"].append("list")
            one["rules"][-1]["resourceNames"] += [f"{SCHEDULER}-{name}" for name in (DEFAULT_SHARD, *names)]
        elif one["kind"] in {"Deployment", "PodDisruptionBudget"}:
            found += [_of_shard(one, name) for name in names]
            _set_shard(one, DEFAULT_SHARD)
    return found


def _of_shard(original: Json, name: str) -> Json:
    value = deepcopy(original)
    value["metadata"]["name"] = f"{SCHEDULER}-{name}"
    _set_component(value, f"scheduler-{name}")
    _set_shard(value, name)
    return value


def _set_component(part: object, component: str) -> None:
    if isinstance(part, dict) and COMPONENT in part:
        part[COMPONENT] = component
    for inner in part.values() if isinstance(part, dict) else part if isinstance(part, list) else ():
        _set_component(inner, component)


def _set_shard(value: Json, name: str) -> None:
    if value["kind"] == "Deployment":
        value["spec"]["template"]["spec"]["containers"][0]["env"].append({"name": "DRA_SHARD", "value": name})

"""Prints what is installed in a cluster, for `kubectl delete`, unless that would wait forever or abandon machines."""

import argparse
import asyncio
import sys
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from http import HTTPStatus
from urllib.parse import quote

import yaml

from dra_cli.commands.install.run import KubectlDumper
from dra_cli.manifests.shipped_files import DEFINITION, INSTALLED, other_owner, owner_of
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.helm_releases import TAKE_OWNERSHIP, HelmRelease, is_offered_to_helm, release_of
from dra_cli.sources.installation import installation_in
from dra_cli.sources.live_cluster import LiveCluster
from dra_cli.sources.live_workloads import WORKLOAD_PATHS, PodSource, pod_sources
from dra_kube.api import Json
from dra_kube.errors import ApiError, MissingError
from dra_kube.retry import Backoff, RetryPolicy, retry
from dra_operator.api_resources import NODE_CLAIMS, NODE_POOLS, NODES
from dra_operator.settings import Role
from dra_reports.text.blocks import some_of
from dra_reports.text.problems import InputProblem, UnusableInputError, raise_if_any
from dra_scheduling.model.metadata.own_label import PART_OF, PROJECT
from dra_scheduling.model.pods import KUBE_SCHEDULER_NAME
from dra_scheduling.nodeclaims.conditions import OWN_GROUP
from dra_scheduling.nodeclaims.leftover_marks import unmarking_patch
from dra_scheduling.settings.setting import SettingsError

COLLECTED = frozenset({"foregroundDeletion", "orphan"})
"""The finalizers that the garbage collector removes."""
READS = RetryPolicy(attempts=20, backoff=Backoff(0.1, 1.0))
UNTIL_SERVED = RetryPolicy(attempts=20, backoff=READS.backoff, repeated=(*READS.repeated, MissingError))
MACHINES = (
    "these have or may launch machines. While the operator runs, end them with `kubectl delete nodepools,nodeclaims "
    "--all`, or keep the nodes (docs/operate/install.md)"
)
BESIDE_KARPENTER = (
    "these have or may launch machines. Keep Karpenter's with `dra uninstall --without karpenter`. Delete the rest "
    "while the operator runs, by name and not with --all, or keep the nodes (docs/operate/install.md)"
)
UNMARK = "Once the operator is gone, run `dra-operator --unmark-nodes`"
RECREATE = "Once the admission policy is gone, make them anew: docs/start/trial.md#6-go-back"
RENAME = "Remove their schedulerName, or their next pods will wait for ever"
HOURS = frozenset({"DeviceUsage", "DailyUsage"})
"""The kinds that hold the GPU hours. Their objects have neither a namespace nor an owner that they would go with."""
FINALIZERS = "deleting the CRDs would wait for these finalizers. Delete the objects while their controller runs"


def run_uninstall(arguments: argparse.Namespace) -> int:
    """Print the names of the objects; nothing is changed. Raises `UnusableInputError`, and then prints nothing."""
    cluster = ExaminedCluster(LiveCluster(arguments.context, arguments.kubeconfig))
    try:
        objects = asyncio.run(_removable(cluster, frozenset(arguments.without)))
    except ApiError as error:
        raise UnusableInputError(InputProblem("cluster", cluster.live.server, "-", str(error))) from error
    except SettingsError as error:
        raise UnusableInputError(InputProblem("environment", "setting", "-", str(error))) from error
    yaml.dump_all(map(_reference, objects), sys.stdout, Dumper=KubectlDumper, explicit_start=True)
    return 0


async def _removable(cluster: ExaminedCluster, without: frozenset[str]) -> list[Json]:
    installed = [
        {**one, "apiVersion": version, "kind": kind}
        for version, kind, plural in INSTALLED
        for one in await _items(cluster, _path(version, plural), labels=f"{PART_OF}={PROJECT}")
        if kind != DEFINITION or not (other_owner(one) or owner_of(one["spec"]["group"]) in without)
    ]
    contents = [value for one in installed if one["kind"] == DEFINITION for value in await _objects_of(cluster, one)]
    machines = [one for one in contents if one["kind"] in {"NodePool", "NodeClaim"}]
    advice = MACHINES
    if installed:
        # Under Karpenter's CRDs ours would stay, with nobody to end their machines.
        others = [*await _items(cluster, NODE_POOLS.path), *await _items(cluster, NODE_CLAIMS.path)]
        machines += filter(_is_own, others)
        advice = MACHINES if all(map(_is_own, others)) else BESIDE_KARPENTER
    problems = _problems(contents, set(map(_name, machines)), advice)
    raise_if_any((*problems, *await _helm_problems(cluster, installed)))
    await _warn_of_marks(cluster)
    installed = _without_hours(installed, contents)
    try:
        workloads = [
            one | {"kind": kind} for kind, path in WORKLOAD_PATHS.items() for one in await _items(cluster, path)
        ]
    except ApiError as error:
        _warn(f"could not check for pods that would wait for ever ({error}), so all PriorityClasses are kept")
        return [one for one in installed if one["kind"] != "PriorityClass"]
    own = set(map(_name, installed))
    sources = [one for one in pod_sources(workloads) if one.workload not in own]
    await _warn_of_workloads(cluster, sources)
    return list(_without_used_classes(installed, sources))


def _without_used_classes(installed: Iterable[Json], sources: Sequence[PodSource]) -> Iterator[Json]:
    """Leave out the PriorityClasses in use: the API server refuses a pod that names a missing one."""
    for value in installed:
        among = sources if value["kind"] == "PriorityClass" else ()
        if users := sorted({one.workload for one in among if one.priority_class == value["metadata"]["name"]}):
            _warn(f"{_name(value)} is kept for {some_of(users)}")
        else:
            yield value


async def _warn_of_workloads(cluster: ExaminedCluster, sources: Sequence[PodSource]) -> None:
    waiting = [one for one in sources if one.scheduler not in {"", KUBE_SCHEDULER_NAME}]
    if given := sorted({one.workload for one in waiting if one.is_by_admission}):
        _warn(f"pods that admission gave to this scheduler will wait for ever: {some_of(given)}. {RECREATE}")
    names = (await installation_in(cluster, None, is_expected=True)).settings_of(Role.SCHEDULER).scheduler_name
    if naming := sorted({one.workload for one in waiting if one.scheduler in names and not one.is_by_admission}):
        _warn(f"these workloads still name this scheduler. {RENAME}:")
        sys.stderr.writelines(f"  {one}\n" for one in naming)


def _without_hours(installed: list[Json], contents: Iterable[Json]) -> list[Json]:
    """Leave out the CRDs of the GPU hours once any are counted: a bill cannot be made again."""
    statuses = (one.get("status") or {} for one in contents if one["kind"] in HOURS)
    entries = (entry for one in statuses for entry in one.get("entries") or ())
    # An operator that still runs adds the time of the devices in use when it stops.
    if not any(one.get("deviceSeconds") or one.get("devices") for one in entries):
        return installed
    kept = [one for one in installed if one["kind"] == DEFINITION and one["spec"]["names"]["kind"] in HOURS]
    how = "" if all(map(release_of, kept)) else f" (for the chart, {TAKE_OWNERSHIP})"
    names = " ".join(one["metadata"]["name"] for one in kept)
    _warn(f"the GPU hours are kept, and a new installation counts on{how}. To remove them: kubectl delete crd {names}")
    return [one for one in installed if one not in kept]


def _warn(message: str) -> None:
    sys.stderr.write(f"warning: {message}\n")


async def _warn_of_marks(cluster: ExaminedCluster) -> None:
    try:
        marked = [one["metadata"]["name"] for one in await _items(cluster, NODES.path) if unmarking_patch(one)]
    except ApiError as error:
        _warn(f"could not check the nodes for the scheduler's marks ({error}). {UNMARK}")
        return
    if marked:
        _warn(f"the scheduler's marks keep autoscalers or pods away from {some_of(marked)}. {UNMARK}")


def _problems(contents: Iterable[Json], machines: set[str], advice: str) -> Iterator[InputProblem]:
    if machines:
        yield InputProblem("cluster", some_of(sorted(machines)), "-", advice)
    held = [
        f"{_name(one)} ({', '.join(sorted(finalizers))})"
        for one in contents
        if (finalizers := set(one["metadata"].get("finalizers") or ()) - COLLECTED) and _name(one) not in machines
    ]
    if held:
        yield InputProblem("cluster", some_of(held), "metadata.finalizers", FINALIZERS)


async def _helm_problems(cluster: ExaminedCluster, installed: Iterable[Json]) -> list[InputProblem]:
    """Return a problem for each release that Helm still has. What an uninstalled one has left is removed here."""
    releases: dict[HelmRelease, list[str]] = {}
    for one in installed:
        # Helm keeps the CRDs, and the marks that `dra install` sets are no sign of a release.
        if not is_offered_to_helm(one) and (marked := release_of(one)):
            releases.setdefault(marked, []).append(_name(one))
    problems = []
    for (release, namespace), names in releases.items():
        message = f"Helm has installed it: run `helm uninstall {release} -n {namespace}` first"
        try:
            if await _has_release(cluster, release, namespace):
                problems.append(InputProblem("cluster", names[0], "-", message))
        except ApiError as error:
            if error.code != HTTPStatus.FORBIDDEN:
                raise
            unsure = f"{message}. If Helm finds no such release, delete {some_of(names)} with kubectl"
            problems.append(InputProblem("cluster", names[0], "-", unsure))
    return problems


async def _has_release(cluster: ExaminedCluster, release: str, namespace: str) -> bool:
    """Whether Helm has a record of the release, which it keeps in Secrets or, by HELM_DRIVER, in ConfigMaps."""
    for plural in ("secrets", "configmaps"):
        path = f"/api/v1/namespaces/{quote(namespace, safe='')}/{plural}" if namespace else f"/api/v1/{plural}"
        if await _items(cluster, path, labels=f"owner=helm,name={release}"):
            return True
    return False


async def _objects_of(cluster: ExaminedCluster, definition: Json) -> list[Json]:
    spec = definition["spec"]
    version = next(one["name"] for one in spec["versions"] if one["storage"])
    path = _path(f"{spec['group']}/{version}", spec["names"]["plural"])
    # The server starts its cache of a kind at the first request, and refuses a selector until that is ready. A CRD that
    # is deleted before may wait for the next resync of the server's own finalizer, five minutes later.
    if "deletionTimestamp" not in definition["metadata"]:
        await _items(cluster, path, UNTIL_SERVED, fields="metadata.name=-")
    return await _items(cluster, path)


async def _items(cluster: ExaminedCluster, path: str, policy: RetryPolicy = READS, **selectors: str) -> list[Json]:
    try:
        return await retry(partial(cluster.items, path, **selectors), policy, asyncio.sleep)
    except MissingError:
        return []


def _path(version: str, plural: str) -> str:
    return f"/{'apis' if '/' in version else 'api'}/{version}/{plural}"


def _is_own(value: Json) -> bool:
    """Whether a NodePool or NodeClaim is the operator's and not Karpenter's."""
    spec = value["spec"]["template"]["spec"] if value["kind"] == "NodePool" else value["spec"]
    return bool(spec["nodeClassRef"]["group"] == OWN_GROUP)


def _name(value: Json) -> str:
    metadata = value["metadata"]
    return f"{value['kind']} {'/'.join(filter(None, (metadata.get('namespace'), metadata['name'])))}"


def _reference(value: Json) -> Json:
    metadata = {key: value["metadata"][key] for key in ("name", "namespace") if key in value["metadata"]}
    return {"apiVersion": value["apiVersion"], "kind": value["kind"], "metadata": metadata}

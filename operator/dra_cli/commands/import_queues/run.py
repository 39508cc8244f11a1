"""`dra import queues`: reads the queues of a cluster or of files, and prints them as ours."""

import argparse
import sys
from collections import Counter
from collections.abc import Iterator
from http import HTTPStatus

from dra_cli.commands.command import DONE
from dra_cli.commands.import_queues.drafts import ImportLosses, QueueDraft
from dra_cli.commands.import_queues.kueue_queues import KueueObject, kueue_drafts
from dra_cli.commands.import_queues.volcano_queues import VolcanoQueue, volcano_drafts
from dra_cli.manifests.load import Manifest, RawManifests, load
from dra_cli.manifests.names_and_uids import metadata_of
from dra_cli.sources.published_settings import with_dumped_settings
from dra_cli.sources.scheduler_flags import given_settings
from dra_cli.terminal.kubectl_yaml import write_yaml
from dra_reports.text.problems import InputProblem, UnusableInputError, raise_if_any
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU_TEXT, gpu_named
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, PREEMPTIBILITY_LABEL, PREEMPTIBLE
from dra_scheduling.model.crds.queues import DeviceQuota, Queue, QueueResource, is_omitted
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.queues.queue_spec import terms_of
from dra_scheduling.wire import InvalidObjectError, read_as, write, write_value

KUEUE, VOLCANO, OURS = "kueue.x-k8s.io", "scheduling.volcano.sh", "scheduling.run.ai"
RECORDS = "dra-scheduler.dev"
_PLURALS = {
    (KUEUE, "ClusterQueue"): "clusterqueues",
    (KUEUE, "Cohort"): "cohorts",
    (KUEUE, "LocalQueue"): "localqueues",
    (KUEUE, "ResourceFlavor"): "resourceflavors",
    (VOLCANO, "Queue"): "queues",
    (OURS, "Queue"): "queues",
    (RECORDS, "DeviceUsage"): "deviceusages",
}
_VERSIONS = {KUEUE: ("v1beta2", "v1beta1"), VOLCANO: ("v1beta1",), OURS: ("v2",), RECORDS: ("v1alpha1",)}


def run_import(arguments: argparse.Namespace) -> int:
    """Print the Queues, and their losses on standard error. Raises `UnusableInputError`."""
    loaded = load(arguments.paths) if arguments.paths else RawManifests(manifests=tuple(_of_cluster(arguments)))
    counted = given_settings(with_dumped_settings(argparse.Namespace(), loaded)).get("gpu", DEFAULT_GPU_TEXT)
    # The default stays, since Kueue may count by the extended resource of a class that DRA_GPU lists alone.
    given = given_settings(arguments).get("gpu", [DEFAULT_GPU_TEXT, counted])
    losses = ImportLosses(_gpu(given), gpu_named(counted))
    drafts, existing = _drafts(loaded, losses)
    source = ", ".join(arguments.paths) or "cluster"
    if not drafts:
        raise UnusableInputError(InputProblem(source, "", "", "expected ClusterQueues of Kueue or Queues of Volcano"))
    if twice := [name for name, count in Counter(one.name for one in drafts).items() if count > 1]:
        message = f"expected one queue {twice[0]}, but Kueue and Volcano both have it: import the files of one with -f"
        raise UnusableInputError(InputProblem(source, "", "", message))
    for one in (one for one in drafts if one.name in existing):
        advice = "applying this one replaces it; in a replay, pass this file to --compare"
        losses.add(one.subject, f"a Queue of that name exists: {advice}")
    if DEFAULT_QUEUE not in {*existing, *(one.name for one in drafts)}:
        drafts.append(QueueDraft(name=DEFAULT_QUEUE, subject=DEFAULT_QUEUE))
        losses.add("jobs without a queue", f"here they are in {DEFAULT_QUEUE}, which has no quota of GPUs and no limit")
    label = f"{PREEMPTIBILITY_LABEL}: {PREEMPTIBLE}"
    losses.add("jobs of priority 100 and above", f"here they cannot borrow unless they have the label {label}")
    queues = [one.queue() for one in drafts]
    faults = ((one, fault) for one, queue in zip(drafts, queues, strict=True) for fault in terms_of(queue).errors)
    raise_if_any([InputProblem(source, one.subject, "", f"as a Queue, {fault}") for one, fault in faults])
    for queue in queues:
        sys.stdout.write("---\n")
        write_yaml(_manifest(queue), sys.stdout, is_compact=True)
    sys.stderr.writelines(f"differs: {line}\n" for line in losses.lines())
    return DONE


def _gpu(given: str | list[str]) -> DeviceResource:
    """Return the resource that has the classes and names of each of these settings."""
    parts = map(gpu_named, given if isinstance(given, list) else [given])
    return gpu_named(",".join(name for one in parts for name in (*one.device_classes, *one.resource_names)))


def _drafts(loaded: RawManifests, losses: ImportLosses) -> tuple[list[QueueDraft], set[str]]:
    """Return the drafts, and the names of our Queues that are there already."""
    problems = list(loaded.problems)
    of_kueue: list[KueueObject] = []
    of_volcano: list[VolcanoQueue] = []
    existing: set[str] = set()
    for one in loaded.manifests:
        group = str(one.raw.get("apiVersion")).partition("/")[0]
        if (group, str(one.raw.get("kind"))) not in _PLURALS or group == RECORDS:
            continue
        try:
            if group == KUEUE:
                of_kueue.append(read_as(KueueObject, one.raw))
            elif group == VOLCANO:
                of_volcano.append(read_as(VolcanoQueue, one.raw))
            else:
                existing.add(read_as(Queue, one.raw).name)
        except InvalidObjectError as error:
            problems.append(InputProblem(one.file, error.subject, error.path, error.problem))
        if not metadata_of(one.raw).get("name"):
            problems.append(InputProblem(one.file, one.place, "$.metadata.name", "expected a name"))
    raise_if_any(problems)
    return [*kueue_drafts(of_kueue, losses), *volcano_drafts(of_volcano, losses)], existing


def _of_cluster(arguments: argparse.Namespace) -> Iterator[Manifest]:
    from dra_cli.sources.live_cluster import LiveCluster  # noqa: PLC0415  files need no HTTP client

    live = LiveCluster(arguments.context, arguments.kubeconfig)
    refused: list[InputProblem] = []
    for (group, kind), plural in _PLURALS.items():
        # Unlike a list, discovery tells a kind that is absent from one that is forbidden.
        apis = (f"{group}/{version}" for version in _VERSIONS[group])
        api = next((one for one in apis if live.request("GET", f"/apis/{one}")[0] != HTTPStatus.NOT_FOUND), "")
        status, answer = live.request("GET", f"/apis/{api}/{plural}") if api else (HTTPStatus.NOT_FOUND, None)
        if status == HTTPStatus.OK and isinstance(answer, dict):
            yield from (
                Manifest(file="cluster", raw={**one, "apiVersion": api, "kind": kind}) for one in answer["items"]
            )
        elif status != HTTPStatus.NOT_FOUND and group != RECORDS:
            why = answer.get("message") if isinstance(answer, dict) else f"HTTP {status}"
            refused.append(InputProblem("cluster", f"{plural}.{group}", "-", f"expected a list: {why}"))
    raise_if_any(refused)


def _manifest(queue: Queue) -> dict[str, object]:
    """Return the Queue with all three numbers of each resource, since KAI's scheduler reads an omitted one as 0."""
    resources = queue.spec.resources
    named = {"gpu": resources.gpu, "cpu": resources.cpu, "memory": resources.memory} if resources else {}
    spec = write_value(queue.spec) | {"resources": {name: _numbers(one) for name, one in named.items() if one}}
    if models := queue.spec.device_resources:
        spec["deviceResources"] = [{"name": one.name, **_definition(one), **_numbers(one)} for one in models]
    return write(queue) | {"spec": spec}


def _definition(entry: DeviceQuota) -> dict[str, object]:
    if entry.device_classes:
        return {"deviceClasses": list(entry.device_classes)}
    return {"nodeSelector": dict(entry.node_selector)}


def _numbers(terms: QueueResource | DeviceQuota) -> dict[str, float]:
    named = {"quota": terms.quota, "limit": terms.limit, "overQuotaWeight": terms.over_quota_weight}
    return {
        key: int(number) if number == int(number) else number for key, number in named.items() if not is_omitted(number)
    }

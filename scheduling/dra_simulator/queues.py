"""`dra queues`: shows the queues of a cluster or of files as a tree, and changes nothing."""

import argparse
import sys
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from dra_scheduling.basics.reasons import in_short
from dra_scheduling.charges.unlisted_classes import unlisted_classes
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import GPU, INFINITE, figure
from dra_scheduling.queues.queue_status import QueueFigures, figures_of, quantities
from dra_scheduling.queues.queue_tree import ROOT, QueueTree
from dra_scheduling.queues.resource_shares import past_usage
from dra_simulator.ignored_input import other_schedulers
from dra_simulator.live import objects_of
from dra_simulator.output import Block, Table, emit
from dra_simulator.problems import InputProblem, UnusableInputError
from kube_cel.quantity import NANO_PER_UNIT

DONE = 0
HEADERS = ("QUEUE", "RESOURCE", "QUOTA", "LIMIT", "WEIGHT", "FAIR SHARE", "CHARGED", "REQUESTED")
SHOWN_JOBS = 3
NO_QUEUES = "No Queues: pods are scheduled by priority and age."
Jobs = dict[JobKey, list[Pod]]


class QueueReport(NamedTuple):
    """Some queues as JSON has them, and as tables."""

    records: Sequence[dict[str, object]] = ()
    blocks: Sequence[Block] = ()


def run_queues(arguments: argparse.Namespace) -> int:
    """List all queues, or one with its descendants. Raises `UnusableInputError`."""
    objects, _, problems = objects_of(arguments)
    cluster = Cluster(arguments.scheduler_names, arguments.features, gpu=arguments.gpu)
    for value in objects:
        cluster.apply(value)
    report = queue_report(cluster, _labels(cluster, arguments.name, problems), arguments.namespace)
    emit(
        list(report.records),
        [*(report.blocks or [NO_QUEUES]), *other_schedulers(cluster)],
        arguments.output,
        sys.stdout,
    )
    if problems:
        raise UnusableInputError(*problems)
    return DONE


def queue_report(
    cluster: Cluster, labels: Mapping[str, str] | None = None, namespace: str | None = None
) -> QueueReport:
    """Return all queues, or those that `labels` has a title for, with the waiting jobs of one namespace or of all."""
    if not cluster.queues:
        return QueueReport()
    labels, waiting = labels or _labels(cluster, None, ()), _waiting(cluster, namespace)
    table = cluster.shares.current()
    unlisted = unlisted_classes(cluster.charges.device_views(), cluster.classes)
    shown = [figures_of(table, name, cluster.classes.classes, unlisted) for name in labels]
    records = [_record(cluster.queues, one, waiting.get(one.name, {})) for one in shown]
    return QueueReport(records, _blocks(cluster.queues, shown, labels, waiting))


def first_of(pods: Sequence[Pod]) -> str:
    """Return the name of the first pod, with the number of the others."""
    return f"{pods[0].key} (+{len(pods) - 1})" if len(pods) > 1 else str(pods[0].key)


def _waiting(cluster: Cluster, namespace: str | None) -> dict[str, Jobs]:
    """Return the pending pods by queue and job."""
    found: dict[str, Jobs] = {}
    for pod in cluster.pending():
        if namespace in {None, pod.metadata.namespace}:
            job = cluster.jobs.job_of(pod)
            found.setdefault(job.queue, {}).setdefault(job.key, []).append(pod)
    return found


def _labels(cluster: Cluster, top: str | None, problems: Sequence[InputProblem]) -> dict[str, str]:
    """Return the queues to show, in order, each with its line of the tree. Missing ones that pods name come last."""
    tree = cluster.queues
    pods = cluster.placements.pods.values() if tree else ()
    ours = (pod for pod in pods if pod.spec.scheduler_name in cluster.scheduler_names and not pod.is_finished)
    names = {*tree.objects, *(cluster.jobs.job_of(pod).queue for pod in ours)}
    if top is not None and top not in names:
        message = f"expected an existing Queue: {in_short(sorted(tree.objects), 10) or 'there is none'}"
        raise UnusableInputError(*problems, InputProblem("queues", f"Queue {top}", "-", message))
    tops = [top] if top is not None else [*sorted(tree.children(ROOT)), *sorted(names - tree.attached.keys())]
    return dict(line for name in tops for line in ((name, name), *_branches(tree, name, "")))


def _branches(tree: QueueTree, parent: str, indent: str) -> Iterator[tuple[str, str]]:
    children = sorted(name for name in tree.children(parent) if name in tree.attached)
    for name in children:
        branch, below = ("└─ ", "   ") if name == children[-1] else ("├─ ", "│  ")
        yield name, indent + branch + name
        yield from _branches(tree, name, indent + below)


def _problems(tree: QueueTree, one: QueueFigures) -> list[str]:
    return list(map(str, (*one.errors, *one.warnings))) if one.name in tree.objects else ["it does not exist"]


def _usage(tree: QueueTree, one: QueueFigures) -> dict[str, float]:
    if tree.usage is None:
        return {}
    return {name: past_usage(tree.usage, tree.terms(one.name), name) / NANO_PER_UNIT for name in one.allocated}


def _record(tree: QueueTree, one: QueueFigures, jobs: Jobs) -> dict[str, object]:
    amounts = {
        "deserved": one.deserved,
        "limit": one.limit,
        "fairShare": one.fair_share,
        "allocated": one.allocated,
        "allocatedNonPreemptible": one.non_preemptible,
        "requested": one.requested,
    }
    return {
        "name": one.name,
        "parent": tree.written_terms(one.name).parent,
        **{key: {name: str(value) for name, value in quantities(some).items()} for key, some in amounts.items()},
        "pastUsage": _usage(tree, one),
        "waiting": [{"job": str(key), "pods": len(pods)} for key, pods in jobs.items()],
        "problems": _problems(tree, one),
    }


def _blocks(
    tree: QueueTree, shown: Sequence[QueueFigures], labels: Mapping[str, str], waiting: Mapping[str, Jobs]
) -> list[Block]:
    headers = (*HEADERS, *(["PAST USAGE"] if tree.usage else []), "WAITING")
    rows = (row for one in shown for row in _rows(tree, one, labels[one.name], waiting.get(one.name, {})))
    problems = ((one.name, text) for one in shown for text in _problems(tree, one))
    return [Table(headers=headers, rows=tuple(rows)), Table(headers=("QUEUE", "PROBLEM"), rows=tuple(problems))]


def _rows(tree: QueueTree, one: QueueFigures, label: str, jobs: Jobs) -> Iterator[tuple[str, ...]]:
    """Yield a row for each resource that the queue uses, asks for or has a quota of."""
    # By its first pod: the name of a job's group ends in a UID.
    names = [first_of(pods) for pods in jobs.values()]
    waiting, usage = in_short(names, SHOWN_JOBS), _usage(tree, one)
    used = [
        name
        for name, quota in one.deserved.items()
        if one.requested[name] or one.allocated[name] or 0 < quota < INFINITE
    ]
    for name in used or [GPU]:
        weight = f"{tree.terms(one.name).allowance(name).weight / NANO_PER_UNIT:g}"
        bounds = (figure(name, amounts[name]) for amounts in (one.deserved, one.limit))
        terms = (*bounds, weight) if one.name in tree.attached else ("-", "-", "-")
        state = (figure(name, amounts[name]) for amounts in (one.fair_share, one.allocated, one.requested))
        yield (label, name, *terms, *state, *([f"{usage[name]:.0%}"] if usage else []), waiting)
        label, waiting = label.removesuffix(one.name).replace("├─", "│ ").replace("└─", "  "), ""

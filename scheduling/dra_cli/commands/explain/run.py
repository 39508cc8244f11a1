"""`dra explain`: explains a pod or a workload of a live cluster or of files, and changes nothing."""

import argparse
from collections.abc import Sequence

from msgspec.structs import replace

from dra_cli.commands.explain.json_output import explanation_as_json
from dra_cli.commands.explain.text_output import explanation_blocks
from dra_cli.commands.listings import Item, Listing, run_listing
from dra_cli.emulation.loaded_manifests import ManifestSubject, subject_of
from dra_cli.manifests.names_and_uids import pod_called
from dra_cli.reports.explain.explain_pod import Explanation, explain, explain_with_supply, most_telling, state_text
from dra_cli.reports.explain.position_rows import ignored_times, written_position_row
from dra_cli.reports.explain.shared_cache import explain_cache
from dra_cli.reports.explain.workload_pods import WorkloadIndex
from dra_cli.reports.queue_tables import first_of
from dra_cli.sources.shard_filter import SHOWN_SHARDS
from dra_cli.sources.snapshots import ReadScope, Snapshot
from dra_cli.sources.written_state import written_reason
from dra_cli.terminal.kind_words import means
from dra_cli.terminal.output import Block, Table, counted
from dra_cli.terminal.problems import InputProblem, UnusableInputError, raise_if_any
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.shard_scope import ShardScope
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.shards import DEFAULT_SHARD, NO_LEADER, Shard
from dra_scheduling.model.workloads import BatchJob

UNSEEN = "The verdict of each node needs the right to list nodes, devices and the pods of all namespaces."


def run_explain(arguments: argparse.Namespace) -> int:
    """Show the verdict of every node on a pod, without scheduling any other. Raises `UnusableInputError`."""
    # Where the user may not list the pods of all namespaces, this one is asked.
    arguments.namespace = arguments.name.rpartition("/")[0] or arguments.namespace
    return run_listing(arguments, _listing, (Pod,), scope=ReadScope.PERMITTED, finds_shard=True)


def _listing(snapshot: Snapshot) -> Listing:
    raise_if_any(snapshot.problems)
    arguments, cluster = snapshot.arguments, snapshot.cluster
    own, _, name = arguments.name.rpartition("/")
    namespace = own or (None if arguments.all_namespaces else arguments.namespace or snapshot.namespace)
    if not means(arguments.what, "Pod"):
        if not name:
            raise UnusableInputError(InputProblem("explain", arguments.what, "-", "expected a name, or pods -l"))
        subject, pods = WorkloadIndex(snapshot, cluster).named(arguments.what, name, namespace)
        pods = [pod for pod in pods if arguments.selector.matches(pod.metadata.labels)]
        return _of_pods(snapshot, cluster, str(subject), pods, _why_no_pods(snapshot, subject))
    pods = [pod for pod in snapshot.of(Pod) if arguments.selector.matches(pod.metadata.labels)]
    if not name:
        pods = [pod for pod in pods if namespace in {None, pod.key.namespace}]
        return _of_pods(snapshot, cluster, f"Selector {arguments.selector.text}", pods, "")
    homes = [pod.key.namespace for pod in pods if pod.key.name == name]
    pod = pod_called(name, pods, namespace or (homes[0] if len(homes) == 1 else snapshot.namespace), snapshot.source)
    return _single(f"Pod {pod.key}", *_explained(snapshot, cluster, pod))


def _of_pods(snapshot: Snapshot, cluster: Cluster, title: str, pods: Sequence[Pod], why_none: str) -> Listing:
    """Return the pods by state, and the explanation of the one that says most about why they wait."""
    states = {pod.key: "pending" if cluster.is_pending(pod) else state_text(cluster, pod) for pod in pods}
    by_state = grouped_by(pods, lambda pod: states[pod.key])
    pending = by_state.get("pending", [])
    summary = f"{len(pending)} of {counted(len(pods), 'pod')} pending" if pods else f"no pods{why_none}"
    item = {
        "workload": title,
        "summary": summary,
        "pods": [{"pod": str(key), "outcome": state} for key, state in states.items()],
    }
    rows = tuple((first_of(some), state) for state, some in by_state.items())
    blocks: list[Block] = [f"{title}: {summary}", Table(headers=("PODS", "STATE"), rows=rows)]
    if not pending:
        return _single(title, item, blocks)
    reported = (pod for pod in pending if written_reason([pod]))
    chosen = next(reported, pending[0]) if snapshot.is_partial else most_telling(explain_cache(snapshot), pending)
    explanation, more = _explained(snapshot, cluster, chosen)
    return _single(title, {**item, **explanation}, [*blocks, *more])


def _why_no_pods(snapshot: Snapshot, subject: ManifestSubject) -> str:
    if any(job.spec.suspend for job in snapshot.of(BatchJob) if subject_of(job) == subject):
        return ", because it is suspended"
    return ". Its status and events say why its controller creates none (kubectl describe)"


def _explained(snapshot: Snapshot, cluster: Cluster, pod: Pod) -> tuple[Item, list[Block]]:
    if snapshot.is_partial:
        return _as_written(snapshot, cluster, pod)
    if not snapshot.unchosen_shards:
        return _with_verdicts(snapshot, pod)
    label = snapshot.shard_label
    name = ShardScope(Shard(DEFAULT_SHARD, label), snapshot.scheduler_names, snapshot.objects).shard_of(pod)
    view = snapshot.of_shard(name)
    item, blocks = _with_verdicts(view, view.by_key(Pod)[pod.key])
    nodes = f"{len(view.by_key(Node))} of {counted(len(snapshot.by_key(Node)), 'node')}"
    note = f"Shard {name} has {nodes}, by the label {label}."
    if not view.by_key(Node):
        note += f" The nodes are in the shards {in_short(snapshot.unchosen_shards, SHOWN_SHARDS)}."
    if (written := written_reason([pod])) is not None and written.reason == NO_LEADER:
        note += f" {written.reason}: {written.message}."
    elif not pod.spec.node_name:
        note += " `dra doctor` says whether it has a scheduler."
    return {**item, "shard": name}, [*blocks, note]


def _with_verdicts(snapshot: Snapshot, pod: Pod) -> tuple[Item, list[Block]]:
    cluster = snapshot.cluster
    explanation = explain_with_supply(cluster, pod, snapshot.now, snapshot.settings.eviction, explain_cache(snapshot))
    explanation = replace(explanation, ignored=ignored_times(snapshot, cluster, pod, explanation.line))
    return explanation_as_json(explanation), explanation_blocks(explanation)


def _as_written(snapshot: Snapshot, cluster: Cluster, pod: Pod) -> tuple[Item, list[Block]]:
    """Return what the scheduler wrote on the pod, for a user who may not read what it decided from."""
    is_pending = cluster.is_pending(pod)
    found = Explanation(pod=pod) if is_pending else replace(explain(cluster, pod), volumes=())
    line = written_position_row(cluster, pod, snapshot.now) if is_pending else None
    found = replace(found, line=line, ignored=ignored_times(snapshot, cluster, pod))
    written = None if pod.spec.node_name else written_reason([pod])
    condition = None if written is None else {"reason": written.reason, "message": written.message}
    blocks = explanation_blocks(found)
    if written is not None:
        blocks.append(f"{written.reason}: {written.message}")
    if is_pending:
        origin = "This is the condition PodScheduled" if written else "The scheduler has not decided yet"
        blocks.append(f"{origin}. {UNSEEN}")
    return {**explanation_as_json(found), "partial": True, "condition": condition}, blocks


def _single(name: str, item: Item, blocks: Sequence[Block]) -> Listing:
    return Listing({name: item}, lambda _: blocks, is_single=True)

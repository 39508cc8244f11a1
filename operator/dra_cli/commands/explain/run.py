"""`dra explain`: explains a pod or a workload of a live cluster or of files, and changes nothing."""

import argparse
from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from dra_cli.commands.explain.json_output import explanation_as_json
from dra_cli.commands.explain.text_output import detail_blocks, explanation_blocks, pod_title, summary_block
from dra_cli.commands.listings import Item, Listing, run_listing
from dra_cli.commands.scheduler_absence import scheduler_absence
from dra_cli.manifests.names_and_uids import pod_called
from dra_cli.sources.shard_notes import SHOWN_SHARDS
from dra_cli.sources.snapshots import CommandSnapshot, ReadScope
from dra_reports.explain.explain_pod import Explanation, explain, explain_with_supply, most_telling, state_text
from dra_reports.explain.job_rows import replica_safety
from dra_reports.explain.position_rows import ignored_times, published_position_row
from dra_reports.explain.recorded_evictions import eviction_text, history_around, history_of
from dra_reports.explain.shared_cache import explain_cache
from dra_reports.explain.summary.job_warnings import warnings_about
from dra_reports.explain.summary.of_snapshot import summary_in
from dra_reports.explain.summary.wait_summary import without_scheduler
from dra_reports.explain.workload_pods import WorkloadIndex
from dra_reports.listings.gang_states import left_to_others
from dra_reports.listings.job_list.eviction_risks import eviction_risk
from dra_reports.listings.job_list.job_notes import job_warnings, unreadable_times
from dra_reports.listings.job_list.missing_pods import MissingPods, why_missing
from dra_reports.listings.job_list.returning_jobs import returning_jobs
from dra_reports.listings.job_list.stalled_pods import stall_text
from dra_reports.listings.queue_tables import first_of
from dra_reports.snapshots.written_state import reported_pod, written_reason
from dra_reports.text.blocks import Block, Table, counted, paragraph
from dra_reports.text.kind_words import means
from dra_reports.text.problems import InputProblem, UnusableInputError, raise_if_any
from dra_reports.text.subjects import ManifestSubject, subject_of
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.evictions.past_evictions import workload_of
from dra_scheduling.jobs.job_names import WorkloadName
from dra_scheduling.jobs.shard_scope import ShardScope
from dra_scheduling.model.crds.eviction_records import EvictionRecord, PastEviction
from dra_scheduling.model.events import KubernetesEvent
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.shards import DEFAULT_SHARD, NO_LEADER, Shard
from dra_scheduling.wire import write_value

UNSEEN = "The verdict of each node needs the right to list nodes, devices and the pods of all namespaces."
SHOWN_EVICTIONS = 3
OTHER_COMMANDS = {"Queue": "queues", "NodeClaim": "nodeclaims", "ResourceClaim": "claims"}


class _History(NamedTuple):
    """The evictions under the name of a workload of some `kind`. Those before it was `created` are a namesake's."""

    evictions: Sequence[PastEviction] = ()
    kind: str = ""
    created: str = ""

    def is_earlier(self, entry: PastEviction) -> bool:
        return entry.until < self.created

    def text(self, entry: PastEviction, now: str) -> str:
        if not self.is_earlier(entry):
            return eviction_text(entry, now)
        own = entry if entry.resumed_at < self.created else replace(entry, resumed_at="")
        return f"An earlier {self.kind} of the same name, since deleted: {eviction_text(own, now)}"


class _Workload(NamedTuple):
    """What was asked about, if that is more than one pod: its title, its pods by state, the pending ones, and all."""

    title: str
    table: Table
    pending: Sequence[Pod]
    pods: Sequence[Pod]


def run_explain(arguments: argparse.Namespace) -> int:
    """Show why a pod or a workload waits, without scheduling any other. Raises `UnusableInputError`."""
    # Where the user may not list the pods of all namespaces, this one is asked.
    arguments.namespace = arguments.name.rpartition("/")[0] or arguments.namespace
    return run_listing(arguments, _listing, (Pod,), (KubernetesEvent,), scope=ReadScope.PERMITTED, finds_shard=True)


def _listing(snapshot: CommandSnapshot) -> Listing:
    raise_if_any(snapshot.problems)
    arguments = snapshot.arguments
    own, _, name = arguments.name.rpartition("/")
    namespace = own or (None if arguments.all_namespaces else arguments.namespace or snapshot.namespace)
    try:
        return _with_history(snapshot, *_of_existing(snapshot, name, namespace))
    except UnusableInputError as error:
        # Programs tell by the exit status that it is gone.
        failure = error
        homes = {namespace} if namespace else {key.namespace for key in snapshot.by_key(EvictionRecord)}
        keys = (ObjectKey(one, name) for one in homes if name)
        found = {key: some for key in keys if (some := history_of(snapshot, partial(means, arguments.what), key))}
        if len(found) != 1 or _exists(snapshot, name, namespace):
            raise
    ((key, history),) = found.items()
    title = f"{arguments.what} {key}"
    gone = _single(title, {"workload": title, "summary": "gone", "pods": []}, [f"Nothing is left of {title}."])
    return _with_history(snapshot, gone, _History(history))._replace(failure=failure)


def _exists(snapshot: CommandSnapshot, name: str, namespace: str | None) -> bool:
    """Whether the name was refused for being in several namespaces, or for the selector."""
    subjects = (one for one in map(subject_of, snapshot.objects) if means(snapshot.arguments.what, one.kind))
    return any(one.key.name == name and namespace in {None, one.key.namespace} for one in subjects)


def _with_history(snapshot: CommandSnapshot, listing: Listing, past: _History) -> Listing:
    if not (history := past.evictions):
        return listing
    ((name, item),) = listing.items.items()
    shown = history if snapshot.arguments.output == "wide" else history[:SHOWN_EVICTIONS]
    lines = [past.text(one, snapshot.now) for one in shown]
    if rest := len(history) - len(shown):
        lines.append(f"{counted(rest, 'earlier eviction')} not shown (use -o wide).")
    records = [write_value(one) | ({"ofEarlierWorkload": True} if past.is_earlier(one) else {}) for one in history]
    return _single(name, {**item, "evictionHistory": records}, [*listing.blocks, *lines])


def _of_existing(snapshot: CommandSnapshot, name: str, namespace: str | None) -> tuple[Listing, _History]:
    """Return the present state of what was asked about, and its evictions. Raises `UnusableInputError`."""
    arguments, cluster = snapshot.arguments, snapshot.cluster
    if not means(arguments.what, "Pod"):
        if command := next((one for kind, one in OTHER_COMMANDS.items() if means(arguments.what, kind)), None):
            message = f"dra explain is for pods and workloads; see `{f'dra {command} {name}'.strip()}`"
            raise UnusableInputError(InputProblem("", "", "", message))
        if not name:
            raise UnusableInputError(InputProblem("explain", arguments.what, "-", "expected a name, or pods -l"))
        index = WorkloadIndex(snapshot, cluster)
        subject, pods = index.named(arguments.what, name, namespace)
        pods = [pod for pod in pods if arguments.selector.matches(pod.metadata.labels)]
        evictions = history_of(snapshot, partial(means, subject.kind), subject.key)
        history = _History(evictions, subject.kind, index.created(subject))
        if not evictions and pods and means(subject.kind, "PodGroup"):
            history = _history_around(snapshot, pods[0])
        back = returning_jobs(snapshot).get(subject.key) if subject.kind == "Job" else None
        if back and not arguments.selector.terms and all(pod.is_finished for pod in pods):
            return _of_pods(snapshot, cluster, str(subject), (), f", because it was {back.text}"), history
        if not arguments.selector.terms and (
            missing := why_missing(snapshot, WorkloadName(subject.kind, *subject.key), pods)
        ):
            return _of_missing(snapshot, subject, pods, missing), history
        return _of_pods(snapshot, cluster, str(subject), pods, _why_no_pods(snapshot, subject)), history
    pods = [pod for pod in snapshot.of(Pod) if arguments.selector.matches(pod.metadata.labels)]
    if not name:
        pods = [pod for pod in pods if namespace in {None, pod.key.namespace}]
        return _of_pods(snapshot, cluster, f"Selector {arguments.selector.text}", pods, ""), _History()
    homes = [pod.key.namespace for pod in pods if pod.key.name == name]
    pod = pod_called(name, pods, namespace or (homes[0] if len(homes) == 1 else snapshot.namespace), "")
    return _single(f"Pod {pod.key}", *_explained(snapshot, pod)), _history_around(snapshot, pod)


def _history_around(snapshot: CommandSnapshot, pod: Pod) -> _History:
    if not (evictions := history_around(snapshot, pod)):
        return _History()
    workload = workload_of(pod, lambda kind, key: snapshot.by_key(kind).get(key))
    subject = ManifestSubject(workload.kind, ObjectKey(pod.key.namespace, workload.name))
    return _History(evictions, workload.kind, WorkloadIndex(snapshot, snapshot.cluster).created(subject))


def _of_pods(snapshot: CommandSnapshot, cluster: Cluster, title: str, pods: Sequence[Pod], why_none: str) -> Listing:
    """Return the pods by state, and the explanation of the one that says most about why they wait."""
    states = {pod.key: "pending" if cluster.is_pending(pod) else state_text(cluster, pod) for pod in pods}
    # Pods of other namespaces may use the quota too.
    safety = {} if snapshot.is_partial else {pod.key: word for pod in pods if (word := replica_safety(cluster, pod))}
    by_state = grouped_by(pods, lambda pod: states[pod.key] + (f" ({safety[pod.key]})" if pod.key in safety else ""))
    pending = by_state.get("pending", [])
    summary = _pods_text(cluster, pods) if pods else f"no pods{why_none}"
    item = {
        "workload": title,
        "summary": summary,
        "pods": [
            {"pod": str(key), "outcome": state} | ({"replica": safety[key]} if key in safety else {})
            for key, state in states.items()
        ],
    }
    table = Table(headers=("PODS", "STATE"), rows=tuple((first_of(some), state) for state, some in by_state.items()))
    if not pending:
        keys, lines = _threats(snapshot, pods)
        if ignored := [one.message for one in unreadable_times(snapshot, pods)]:
            keys, lines = {**keys, "ignored": ignored}, [*lines, *ignored]
        waiting = (pod for pod in pods if not (pod.spec.node_name or pod.is_finished))
        if any(pod.spec.scheduler_name not in cluster.scheduler_names for pod in waiting):
            name = min(cluster.scheduler_names)
            lines.append(f"To schedule it here, set schedulerName: {name} in its pods, or let its namespace opt in.")
        return _single(title, {**item, **keys}, [f"{title}: {summary}", *lines, table])
    chosen = reported_pod(pending) if snapshot.is_partial else most_telling(explain_cache(snapshot), pending)
    explanation, blocks = _explained(snapshot, chosen, _Workload(f"{title}: {summary}", table, pending, pods))
    keys, lines = _risk(snapshot, pods)
    return _single(title, {**item, **explanation, **keys}, [*blocks, *lines])


def _of_missing(
    snapshot: CommandSnapshot, subject: ManifestSubject, pods: Sequence[Pod], missing: MissingPods
) -> Listing:
    """Return why a workload gets no pods, and those that it has left."""
    title = str(subject)
    left = _of_pods(snapshot, snapshot.cluster, title, pods, "")
    summary = f"{'no pod runs' if pods else 'no pods'}, because {missing.clause(subject.kind)}"
    why = {"reason": missing.cause.reason, "message": missing.message or None, "remedy": missing.remedy}
    said = [f"Kubernetes: {missing.message}"] if missing.message else []
    lines = paragraph([f"{title}: {summary}", *said, f"What to do: {missing.remedy}"])
    return _single(title, {**left.items[title], "summary": summary, "missingPods": why}, [lines, *left.blocks[1:]])


def _risk(snapshot: CommandSnapshot, pods: Sequence[Pod]) -> tuple[Item, list[str]]:
    if (risk := eviction_risk(snapshot, pods)) is None:
        return {}, []
    is_stalled = all(stall_text(snapshot.cluster, pod) for pod in pods if pod.spec.node_name and not pod.is_finished)
    return {"evictionRisk": write_value(risk)}, [risk.sentence("Is bound") if is_stalled else str(risk)]


def _threats(snapshot: CommandSnapshot, pods: Sequence[Pod]) -> tuple[Item, list[str]]:
    """Return what threatens the jobs of pods that do not wait, for JSON and as lines."""
    cluster, (keys, lines) = snapshot.cluster, _risk(snapshot, pods)
    of_jobs = {cluster.jobs.job_of(pod).key: pod for pod in pods}.values()
    texts = list(dict.fromkeys(text for pod in of_jobs for text in warnings_about(cluster, pod)))
    texts += (one.message for one in job_warnings(snapshot, pods))
    return {**keys, "warnings": texts} if texts else keys, [*lines, *(f"Warning: {text}" for text in texts)]


def _pods_text(cluster: Cluster, pods: Sequence[Pod]) -> str:
    """Return how many pods wait for any scheduler, as `dra gangs` counts them, and whose they are."""
    live = [pod for pod in pods if not pod.is_finished]
    unbound = (pod for pod in live if not (pod.spec.node_name or pod.metadata.is_deleting))
    pending = sum(not cluster.placements.is_committed(pod.key) for pod in unbound)
    clauses = (f"{pending} of {counted(len(pods), 'pod')} pending", left_to_others(cluster, live or pods))
    return "; ".join(filter(None, clauses))


def _why_no_pods(snapshot: CommandSnapshot, subject: ManifestSubject) -> str:
    if any(one.is_suspended and subject == (one.kind, one.key) for one in snapshot.workloads):
        return ", because it is suspended"
    return ". Its status and events say why its controller creates none (kubectl describe)"


def _explained(snapshot: CommandSnapshot, pod: Pod, workload: _Workload | None = None) -> tuple[Item, list[Block]]:
    if snapshot.is_partial:
        return _as_written(snapshot, pod, workload)
    if not snapshot.unchosen_shards:
        return _with_verdicts(snapshot, pod, workload)
    label = snapshot.shard_label
    name = ShardScope(Shard(DEFAULT_SHARD, label), snapshot.scheduler_names, snapshot.objects).owner_of(pod)
    view = snapshot.of_shard(name)
    item, blocks = _with_verdicts(view, view.by_key(Pod)[pod.key], workload)
    nodes = f"{len(view.by_key(Node))} of {counted(len(snapshot.by_key(Node)), 'node')}"
    note = f"Shard {name} has {nodes}, by the label {label}."
    if not view.by_key(Node):
        note += f" The nodes are in the shards {in_short(snapshot.unchosen_shards, SHOWN_SHARDS)}."
    if (written := written_reason([pod])) is not None and written.reason == NO_LEADER:
        note += f" {written.reason}: {written.message}."
    elif not pod.spec.node_name:
        note += " `dra doctor` says whether it has a scheduler."
    return {**item, "shard": name}, [*blocks, note]


def _with_verdicts(snapshot: CommandSnapshot, pod: Pod, workload: _Workload | None) -> tuple[Item, list[Block]]:
    cluster = snapshot.cluster
    found = explain_with_supply(cluster, pod, snapshot.now, snapshot.settings.eviction, explain_cache(snapshot))
    return _shown(snapshot, replace(found, ignored=ignored_times(snapshot, cluster, pod)), workload)


def _as_written(snapshot: CommandSnapshot, pod: Pod, workload: _Workload | None) -> tuple[Item, list[Block]]:
    """Return what the scheduler wrote on the pod, for a user who may not read what it decided from."""
    cluster = snapshot.cluster
    is_pending = cluster.is_pending(pod)
    found = Explanation(pod=pod) if is_pending else replace(explain(cluster, pod), volumes=(), job=None)
    line = published_position_row(snapshot, pod) if is_pending else None
    item, blocks = _shown(snapshot, replace(found, line=line, ignored=ignored_times(snapshot, cluster, pod)), workload)
    written = None if pod.spec.node_name else written_reason([pod])
    condition = None if written is None else {"reason": written.reason, "message": written.message}
    if is_pending and snapshot.arguments.output == "wide":
        blocks.append(UNSEEN)
    elif written is not None and not is_pending:
        blocks.append(written.message)
    return {**item, "partial": True, "condition": condition}, blocks


def _shown(snapshot: CommandSnapshot, found: Explanation, workload: _Workload | None) -> tuple[Item, list[Block]]:
    """Return the summary of a pending pod, with its tables only for `-o wide`; of any other pod the tables."""
    cluster = snapshot.cluster
    if not cluster.is_pending(found.pod):
        keys, lines = _threats(snapshot, (found.pod,))
        return {**explanation_as_json(found), **keys}, [*explanation_blocks(found, named=cluster.jobs.named), *lines]
    # A shard has its own copies of the pods, and not those of other shards.
    siblings = filter(None, (cluster.pod(one.key) for one in (workload.pending if workload else ())))
    summary = summary_in(snapshot, found, list(filter(cluster.is_pending, siblings)))
    notes = job_warnings(snapshot, workload.pods if workload else [found.pod])
    summary = replace(summary, warnings=(*summary.warnings, *(one.message for one in notes)))
    if absence := scheduler_absence(snapshot):
        summary = without_scheduler(summary, absence)
    blocks: list[Block] = [summary_block(workload.title if workload else pod_title(found, summary), summary)]
    if snapshot.arguments.output != "wide":
        blocks += [*found.ignored, *([] if found.source is None else [str(found.source)])]
    else:
        if workload is not None:
            blocks.extend((workload.table, pod_title(found)))
        blocks += detail_blocks(found, cluster.jobs.named)
    return explanation_as_json(found, summary), blocks


def _single(name: str, item: Item, blocks: Sequence[Block]) -> Listing:
    return Listing({name: item}, lambda _: blocks, is_single=True)

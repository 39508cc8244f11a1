"""Whether shards divide the cluster: nothing is in two of them, nothing in none, and no job is torn between them."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple, get_args

from dra_cli.commands.check.podgroups import cluster_with_jobs
from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.leader_checks import leading_shards
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_cli.sources.leases import live_holder
from dra_operator.api.lease_terms import lease_name
from dra_operator.settings import Role
from dra_reports.text.blocks import counted, some_of
from dra_scheduling.jobs.remedies import QueueInOtherShard
from dra_scheduling.jobs.shard_scope import ShardScope, SpeakingObject, group_of
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, JobObject
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.metadata.kept_queue import kept_queue
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.shards import DEFAULT_SHARD, Shard
from dra_scheduling.wire import KubernetesObject

KINDS: tuple[type[KubernetesObject], ...] = (
    Node,
    Pod,
    Namespace,
    Queue,
    NodeClaim,
    BindRequest,
    *get_args(SpeakingObject | JobObject),
)


class _Division(NamedTuple):
    """The objects of a cluster, and a scope of any shard with the label that divides them."""

    objects: Sequence[KubernetesObject]
    scope: ShardScope

    def of[K: KubernetesObject](self, kind: type[K]) -> list[K]:
        return [one for one in self.objects if isinstance(one, kind)]

    def shards(self, kind: type[Node | Queue | NodeClaim]) -> dict[str, str]:
        values: list[Node | Queue | NodeClaim] = [one for one in self.objects if isinstance(one, kind)]
        return {one.metadata.name: self.scope.shard.named_in(one.metadata.labels) for one in values}

    @property
    def pods(self) -> list[Pod]:
        return [one for one in self.of(Pod) if self.scope.schedules(one.spec.scheduler_name) and not one.is_finished]


async def check_shards(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return how the cluster is divided, and what is wrong with that; nothing without shards."""
    schedulers = installation.of_role(Role.SCHEDULER)
    settings = installation.settings_of(Role.SCHEDULER)
    if not (shards := await shards_of(cluster, installation)):
        return []
    whole = [str(one) for one in schedulers if not one.settings.shard and not one.refusal and one.wanted]
    if not whole and (holder := await live_holder(cluster, settings.namespace, lease_name(Role.SCHEDULER))):
        whole = [holder]
    objects = cluster.objects(*KINDS)
    groupers = {str(one): one.settings.shard_label for one in installation.of_role(Role.PODGROUPS) if not one.refusal}
    return [*shard_findings(shards, settings.scheduler_name, objects, whole), *grouper_findings(shards, groupers)]


async def shards_of(cluster: ExaminedCluster, installation: Installation) -> list[Shard]:
    """Return the shards that have a Deployment or a leader, by name."""
    deployed = {shard for one in installation.of_role(Role.SCHEDULER) if (shard := one.settings.own_shard)}
    settings = installation.settings_of(Role.SCHEDULER)
    undeployed = await leading_shards(cluster, settings.namespace) - {one.name for one in deployed}
    shards = deployed | {Shard(name, settings.shard_label) for name in undeployed}
    return sorted(shards, key=lambda one: (one.name, one.label))


def grouper_findings(shards: Iterable[Shard], labels: Mapping[str, str]) -> Iterator[Diagnosis]:
    """Yield the finding on Deployments of the role `podgroups` whose label, given by name, is that of no shard."""
    used = {one.label for one in shards}
    others = (name for name, label in labels.items() if label not in used)
    problem = "with the role podgroups and another shard label, so that the label of a JobSet or the like is ignored"
    return _finding(Health.WARNING, others, "Deployment", problem, "give it the DRA_SHARD_LABEL of the shards")


def shard_findings(
    shards: Iterable[Shard], scheduler_names: frozenset[str], objects: Sequence[KubernetesObject], whole: Sequence[str]
) -> list[Diagnosis]:
    """Return the findings on these shards. `whole` are the schedulers that have no shard."""
    ordered = sorted(shards, key=lambda one: (one.name, one.label))
    scopes = [ShardScope(one, scheduler_names, objects) for one in ordered]
    division = _Division(objects, scopes[0])
    found = [*_overlaps(ordered, whole), *_coverage(division, scopes)]
    if len({one.label for one in ordered}) == 1:
        found += [*_moved_nodes(division), *_torn_jobs(division), *_foreign_queues(division, scheduler_names)]
    sizes = (
        f"{one.name} ({counted(sum(one.has(node.metadata.labels) for node in division.of(Node)), 'node')})"
        for one in ordered
    )
    return [Diagnosis(Health.OK, f"shards by the label {ordered[0].label}: {', '.join(sizes)}"), *found]


def _finding(status: Health, names: Iterable[str], noun: str, problem: str, remedy: str) -> Iterator[Diagnosis]:
    if details := tuple(sorted(names)):
        yield Diagnosis(status, f"{counted(len(details), noun)} {problem}: {some_of(details)}", remedy, details)


def _overlaps(shards: Sequence[Shard], whole: Sequence[str]) -> Iterator[Diagnosis]:
    if whole:
        message = f"a scheduler without a shard overlaps all shards, which wait while it leads: {some_of(whole)}"
        yield Diagnosis(Health.WARNING, message, "finish the rollout, or give it DRA_SHARD=default")
    if len(labels := sorted({one.label for one in shards})) > 1:
        message = f"shards can overlap, since they divide the cluster by different labels: {some_of(labels)}"
        yield Diagnosis(Health.ERROR, message, "give all shards the same DRA_SHARD_LABEL")
    if not whole and not any(one.is_default for one in shards):
        message = "there is no default shard, so nobody writes the default Queue and the templates of fractions"
        yield Diagnosis(Health.WARNING, message, f"run a scheduler with DRA_SHARD={DEFAULT_SHARD}")


def _coverage(division: _Division, scopes: Sequence[ShardScope]) -> Iterator[Diagnosis]:
    first = division.scope
    pods = {
        f"{pod.key} ({first.shard_of(pod)})": sum(one.shard_of(pod) == one.shard.name for one in scopes)
        for pod in division.pods
        if not pod.spec.node_name
    }
    nodes = {
        f"{node.name} ({first.shard.named_in(node.metadata.labels)})": sum(
            one.shard.has(node.metadata.labels) for one in scopes
        )
        for node in division.of(Node)
    }
    add = "add the shard to the chart's value `shards`, or correct the label; the default shard is that without a label"
    for noun, counts, status in (("pending pod", pods, Health.ERROR), ("node", nodes, Health.WARNING)):
        yield from _finding(status, (name for name, count in counts.items() if not count), noun, "in no shard", add)
        twice = (name for name, count in counts.items() if count > 1)
        yield from _finding(Health.ERROR, twice, noun, "in several shards", "give all shards the same DRA_SHARD_LABEL")


def _moved_nodes(division: _Division) -> Iterator[Diagnosis]:
    nodes, shard_of = division.shards(Node), division.scope.owner_of
    binding = {one.pod_key: one.spec.selected_node for one in division.of(BindRequest) if not one.has_ended}
    strays = (
        f"{pod.key} of shard {shard_of(pod)} on {node} of shard {nodes[node]}"
        for pod in division.pods
        if (node := pod.spec.node_name or binding.get(pod.key, "")) in nodes and nodes[node] != shard_of(pod)
    )
    remedy = "nothing: they run on and their room is counted, but nobody evicts them for other jobs"
    yield from _finding(Health.WARNING, strays, "pod", "on a node that has changed its shard", remedy)
    claims = division.shards(NodeClaim)
    on_nodes = {one.name: one.status.node_name for one in division.of(NodeClaim)}
    parted = (name for name, shard in claims.items() if nodes.get(on_nodes[name], shard) != shard)
    remedy = "give node and NodeClaim the same label; until then the node is not consolidated or replaced"
    yield from _finding(Health.WARNING, parted, "NodeClaim", "with a node in another shard", remedy)


def _torn_jobs(division: _Division) -> Iterator[Diagnosis]:
    shards: dict[str, set[str]] = {}
    for pod in division.pods:
        owner = pod.metadata.controller
        name = group_of(pod).replace("//", "/") or (owner and f"{owner.kind} {pod.key.namespace}/{owner.name}")
        if name:
            shards.setdefault(name, set()).add(division.scope.shard_of(pod))
    torn = (f"{name} ({', '.join(sorted(some))})" for name, some in shards.items() if len(some) > 1)
    remedy = "give all its pods the same label: a gang does not cross shards"
    yield from _finding(Health.WARNING, torn, "job", "with pods in several shards", remedy)


def _foreign_queues(division: _Division, scheduler_names: frozenset[str]) -> Iterator[Diagnosis]:
    queues: Mapping[str, str] = division.shards(Queue)
    if not queues:
        return
    pods, with_queues = division.pods, set(queues.values())
    others = (one for one in division.objects if not isinstance(one, Pod))
    jobs = cluster_with_jobs((*others, *pods), scheduler_names, Queue).jobs
    strays: dict[tuple[str, str], list[Pod]] = {}
    for pod in pods:
        queue, shard = kept_queue(pod) or jobs.job_of(pod).queue, division.scope.shard_of(pod)
        # A shard needs no default queue.
        if queues.get(queue, shard) != shard and queue != DEFAULT_QUEUE:
            strays.setdefault((queue, shard), []).append(pod)
    for (queue, shard), some in sorted(strays.items()):
        first, *more = {jobs.labelled_for(pod) for pod in some}
        labelled = "each of their workloads" if more else first
        mistake = QueueInOtherShard(queue, queues[queue], shard, division.scope.shard.label, labelled)
        effect = "wait" if shard in with_queues else "run without limits"
        names = (f"{pod.key} of shard {shard} in {queue} of shard {mistake.shard}" for pod in some)
        remedy = f"{mistake.remedy}; until then new pods {effect}"
        yield from _finding(Health.WARNING, names, "pod", "in a Queue of another shard", remedy)
    parents = {one.name: one.spec.parent_queue for one in division.of(Queue)}
    orphans = (name for name, shard in queues.items() if queues.get(parents[name], shard) != shard)
    yield from _finding(Health.ERROR, orphans, "Queue", "with a parent in another shard", "give both the same label")

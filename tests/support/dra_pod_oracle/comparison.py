"""Plays a world on kube-scheduler's plugins and on our cluster, and lists where they differ."""

from collections.abc import Iterator

import msgspec

from dra_cases.catalogue_runner import kube_settings
from dra_loop.bare_loop import BareLoop
from dra_oracle.world import Json
from dra_pod_oracle.decisions import as_decided
from dra_pod_oracle.kube_scheduler import Evaluation, KubeScheduler, Question
from dra_pod_oracle.world import Objects, PodWorld, key_of
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.plugin_results import NodeScores, node_scores, plugin_refusals
from dra_scheduling.cluster.pod_prechecks import class_of, usable_claims
from dra_scheduling.cycle.allocate import allocate_job, by_steps
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import read


class Difference(msgspec.Struct, frozen=True):
    """`subject` is such as "NodePorts filter", and stays the same while a world shrinks."""

    subject: str
    detail: str


class CycleOutcome(msgspec.Struct, frozen=True, kw_only=True):
    """kube-scheduler's answer, the decisions that explain why ours is another, and the differences that remain.

    `invalid` is what an API server would object to in the objects of the cycle.
    """

    theirs: Evaluation
    decisions: tuple[str, ...]
    differences: tuple[Difference, ...]
    invalid: tuple[str, ...]


class OurAnswer(msgspec.Struct, frozen=True, kw_only=True):
    """Refusals by node and plugin, scores, and what the scheduler chose through its caches."""

    refusals: dict[str, dict[str, list[Refusal]]]
    scores: dict[str, NodeScores]
    assignment: Assignment | None


def compare(kube: KubeScheduler, world: PodWorld) -> Iterator[CycleOutcome]:
    """The outcome of each cycle. Our cluster lives through all of them; kube-scheduler sees each one anew."""
    loop = BareLoop((), kube_settings(world.settings, world.gates), 0, leads=False)
    objects: Objects = {}

    def apply(manifest: Json) -> None:
        objects[key_of(manifest)] = manifest
        loop.put(read(manifest))

    for cycle in world.cycles:
        stored = kube.store(world, (*cycle.applied, cycle.pod))
        pod = stored.objects[-1]
        for manifest in stored.objects:
            # The version tells that the object has passed an API server, which has merged its label keys.
            manifest["metadata"]["resourceVersion"] = "1"
            apply(manifest)
        for key in cycle.removed:
            if key in objects:
                loop.remove(read(objects.pop(key)))
        question = Question(world=world, objects=objects, pod=pod)
        ours, theirs = _ask(loop.cluster, pod), kube.evaluate(question)
        differences = tuple(_differences(ours, theirs))
        decisions: tuple[str, ...] = ()
        if differences:
            expected, decisions = as_decided(kube, question)
            differences = tuple(_differences(ours, expected))
        yield CycleOutcome(theirs=theirs, decisions=decisions, differences=differences, invalid=stored.invalid)
        if theirs.best_node is not None:
            apply({**pod, "spec": {**pod["spec"], "nodeName": theirs.best_node}})


def _ask(cluster: Cluster, manifest: Json) -> OurAnswer | Refusal:
    pod = read(manifest)
    assert isinstance(pod, Pod)
    claims = usable_claims(cluster, pod)
    pod_class = claims if isinstance(claims, Refusal) else class_of(cluster, pod, claims)
    if isinstance(pod_class, Refusal):
        return pod_class
    refusals = {node: plugin_refusals(cluster, pod_class, node) for node in cluster.nodes}
    scores = node_scores(cluster, pod_class)
    # One attempt, also for pods that the loop would not try, such as gated ones.
    (outcome,), _ = allocate_job(cluster, [pod], by_steps())
    cluster.forget(pod.metadata.uid)
    return OurAnswer(refusals=refusals, scores=scores, assignment=outcome if isinstance(outcome, Assignment) else None)


def _differences(ours: OurAnswer | Refusal, theirs: Evaluation) -> Iterator[Difference]:
    """Scores are compared only if the filters agree, because they are normalized over the feasible nodes."""
    if not isinstance(ours, Refusal):
        yield from tuple(_of_filters(ours, theirs)) or _of_scores(ours, theirs)
    elif theirs.refusals and not set.intersection(*(set(plugins) for plugins in theirs.refusals.values())):
        yield Difference(f"rejection {ours.reason}", f"no plugin refuses all nodes; we: {ours.message}")


def _of_filters(ours: OurAnswer, theirs: Evaluation) -> Iterator[Difference]:
    for node, expected in theirs.refusals.items():
        found = ours.refusals[node]
        # kube-scheduler reports a missing PersistentVolume twice, and we only by VolumeBinding.
        repeated = {"VolumeZone"} if expected.get("VolumeZone", "").endswith("not found") else set()
        for plugin in sorted(expected.keys() - found.keys() - repeated):
            yield Difference(f"{plugin} filter is laxer", f"kube-scheduler refuses {node}: {expected[plugin]}")
        for plugin in sorted(found.keys() - expected.keys()):
            yield Difference(f"{plugin} filter is stricter", f"we refuse {node}: {found[plugin][0].message}")


def _of_scores(ours: OurAnswer, theirs: Evaluation) -> Iterator[Difference]:
    if ours.scores.keys() != theirs.scores.keys():
        yield Difference("feasible nodes", f"{sorted(ours.scores)}, kube-scheduler {sorted(theirs.scores)}")
        return
    for node, expected in theirs.scores.items():
        found = ours.scores[node]
        for plugin in sorted(theirs.weights):
            score, wanted = found.by_plugin.get(plugin, 0), expected.get(plugin, 0) // theirs.weights[plugin]
            if score != wanted:
                yield Difference(f"{plugin} score", f"{score} for {node}, kube-scheduler {wanted}")
        if found.total != sum(expected.values()):
            yield Difference("total score", f"{found.total} for {node}, kube-scheduler {sum(expected.values())}")
    yield from _of_choice(ours.assignment, theirs)


def _of_choice(assignment: Assignment | None, theirs: Evaluation) -> Iterator[Difference]:
    node = None if assignment is None else assignment.node
    if node != theirs.best_node:
        yield Difference("chosen node", f"{node}, kube-scheduler {theirs.best_node}")
    elif assignment is not None:
        found = {binding.claim_name for binding in assignment.volumes if not binding.volume_name}
        expected = {provision.claim for provision in theirs.provisions.get(assignment.node, ())}
        if found != expected:
            yield Difference("provisioned claims", f"{sorted(found)}, kube-scheduler {sorted(expected)}")

"""Plays a case of the catalogue on a real `Scheduler`, and lists where it differs from what the case expects."""

from collections.abc import Iterator, Mapping

import msgspec

from dra_cases.catalogue import Entry, Step, Texts, listed
from dra_loop.bare_loop import BareLoop
from dra_loop.decide_pods import decide_pods
from dra_scheduling.basics.features import Features
from dra_scheduling.basics.refusals import Refusal, fold
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.plugin_results import node_scores, plugin_refusals
from dra_scheduling.cluster.pod_prechecks import class_of, usable_claims
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import KubernetesObject, key_of, read

Objects = list[KubernetesObject]


def settings_of(entry: Entry) -> SchedulerSettings:
    """Return the settings of a case."""
    return kube_settings(entry.settings, entry.features)


def kube_settings(fields: Mapping[str, object], gates: Mapping[str, bool]) -> SchedulerSettings:
    """Return settings from their fields in camelCase; the profile is `kube` unless they name another."""
    settings = msgspec.convert({"profile": "kube", **fields}, SchedulerSettings)
    return msgspec.structs.replace(settings, features=Features.of(gates))


def differences(entry: Entry) -> Iterator[str]:
    """Yield what is not as expected, in a cluster that lives through all steps and in a fresh one for each."""
    settings = settings_of(entry)
    lived = BareLoop((), settings, 0, leads=False)
    before: Objects = []
    for number, step in enumerate(entry.steps):
        objects = [read(raw) for raw in step.objects]
        pod = objects[-1]
        assert isinstance(pod, Pod)
        _change(lived, before, objects)
        fresh = BareLoop(reversed(objects), settings, 0, leads=False)
        for age, loop in (("lived-in", lived), ("fresh", fresh)):
            for text in _of_step(loop.cluster, pod, entry.plugin, step):
                yield f"step {number}, {age}: {text}"
        if step.wakes is not None:
            yield from _unequal(f"step {number}: wakes", _wakes(settings, before, objects), step.wakes)
        before = objects


def _change(loop: BareLoop, before: Objects, after: Objects) -> None:
    kept = {(type(value), key_of(value)) for value in after}
    for value in before:
        if (type(value), key_of(value)) not in kept:
            loop.remove(value)
    loop.put(*(value for value in after if value not in before))


def _wakes(settings: SchedulerSettings, before: Objects, after: Objects) -> bool | str:
    """Return whether the pod, refused in one world, is tried again when that turns into the other."""
    loop, uid = BareLoop((), settings, 0), after[-1].metadata.uid
    loop.put(*before)
    if not any(one.pod.metadata.uid == uid for one in loop.decide().conditions):
        return "the pod was not pending before this step"
    loop.decide()
    _change(loop, before, after)
    return any(one.pod.metadata.uid == uid for one in loop.decide().outcomes)


def _of_step(cluster: Cluster, pod: Pod, plugin: str, step: Step) -> Iterator[str]:
    claims = usable_claims(cluster, pod)
    pod_class = claims if isinstance(claims, Refusal) else class_of(cluster, pod, claims)
    if not isinstance(pod_class, Refusal):
        yield from _lacking("the rejection", [], step.rejects)
        yield from _of_filter(cluster, pod_class, plugin, step)
        yield from _of_score(cluster, pod, pod_class, plugin, step)
    elif step.rejects:
        yield from _lacking("the rejection", [pod_class], step.rejects)
    elif step != Step(world=step.world, wakes=step.wakes):
        yield f"rejected for all nodes: {pod_class.message}"


def _of_filter(cluster: Cluster, pod_class: PodClass, plugin: str, step: Step) -> Iterator[str]:
    refusals = {node: plugin_refusals(cluster, pod_class, node).get(plugin, []) for node in sorted(cluster.nodes)}
    passed = [node for node, found in refusals.items() if not found]
    if step.fits is not None:
        yield from _unequal("fits", passed, sorted(step.fits))
    others = (node for node in refusals if node not in (step.fits or ()))
    expected = step.refuses if isinstance(step.refuses, dict) else dict.fromkeys(others, step.refuses)
    for node, texts in expected.items():
        yield from _lacking(f"the refusal of {node}", refusals[node], texts)
    if step.skips is not None:
        asked = {rule.plugin for rule, _ in (*pod_class.checks, *pod_class.resource_checks)}
        yield from _unequal("skips", plugin not in asked, step.skips)


def _of_score(cluster: Cluster, pod: Pod, pod_class: PodClass, plugin: str, step: Step) -> Iterator[str]:
    scores = node_scores(cluster, pod_class)
    if step.scores is not None:
        yield from _unequal("scores", {node: one.by_plugin.get(plugin, 0) for node, one in scores.items()}, step.scores)
    if step.totals is not None:
        yield from _unequal("totals", {node: one.total for node, one in scores.items()}, step.totals)
    (outcome,) = decide_pods(cluster, [pod]).outcomes
    cluster.forget(pod.metadata.uid)
    if step.reasons is not None:
        reasons = () if isinstance(outcome, Assignment) else outcome.reasons
        yield from _unequal("reasons", {one.reason: one.nodes for one in reasons}, step.reasons)
    chosen = outcome.node if isinstance(outcome, Assignment) else None
    yield from _unequal("chooses", chosen, step.chooses or next(iter(scores), None))


def _lacking(subject: str, refusals: list[Refusal], texts: Texts) -> Iterator[str]:
    said = "; ".join(f"{one.reason}: {one.message}" for one in fold(refusals))
    return (f"{subject} lacks {text!r}: {said!r}" for text in listed(texts) if text not in said)


def _unequal(word: str, actual: object, expected: object) -> Iterator[str]:
    if actual != expected:
        yield f"{word} {actual}, expected {expected}"

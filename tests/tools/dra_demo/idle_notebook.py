"""Plays a notebook whose GPU is idle, and a job that gets it. Prometheus is real, and scrapes a stand-in for DCGM."""

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

from dra_builders.gpu_worlds import queue
from dra_builders.shorthand import merged
from dra_controlplane.client import ApiClient, Json, path_of
from dra_demo import kubelets, objects
from dra_demo.check import Finding
from dra_demo.play import show_when_true
from dra_demo.program import Operator
from dra_demo.show import Screen
from dra_demo.state import node_of
from dra_prometheus.exporter import Exporter, Gpu
from dra_prometheus.server import Prometheus, find_prometheus
from dra_scheduling.model.crds.podgroups import QUEUE_LABEL
from dra_scheduling.model.pods import GPU_IDLE

NODE, QUEUE, NOTEBOOK, JOB = "desk-1", "notebooks", "forgotten-notebook", "evaluate"
DESK = {"example.com/room": "desk"}
IDLE_TIME = "5s"


def start_prometheus(stack: ExitStack, folder: Path) -> dict[str, str]:
    """Return the operator's settings for a Prometheus that ends with the stack; none if it is not installed."""
    if find_prometheus() is None:
        return {}
    exporter = stack.enter_context(Exporter(Gpu("GPU-0", f"{objects.NAMESPACE}/{NOTEBOOK}", node=NODE)))
    prometheus = stack.enter_context(Prometheus(folder / "prometheus", exporter))
    return {"DRA_PROMETHEUS_URL": prometheus.url, "DRA_PROMETHEUS_STEP_SECONDS": "1"}


def run(api: ApiClient, operator: Operator, screen: Screen) -> bool:
    """Play the two scenes, and return whether the server confirms them. It is the kubelet of their pods."""

    def pod(name: str) -> Json:
        found = api.find("v1/pods", name, namespace=objects.NAMESPACE) or {"metadata": {}, "spec": {}, "status": {}}
        if node_of(found):
            kubelets.step(api, found)
        return found

    def is_marked() -> list[Finding]:
        notebook = pod(NOTEBOOK)
        said = [one["status"] for one in notebook["status"].get("conditions", ()) if one["type"] == GPU_IDLE]
        runs = said == ["True"] and "deletionTimestamp" not in notebook["metadata"]
        return [_finding(f"{NOTEBOOK} has the condition {GPU_IDLE}, and runs on while nobody waits", is_true=runs)]

    def gives_way() -> list[Finding]:
        events = api.items("v1/events", namespace=objects.NAMESPACE)
        said = [one.get("message", "") for one in events if one["involvedObject"].get("name") == NOTEBOOK]
        is_evicted = not node_of(pod(NOTEBOOK)) and any("(reason: Idle)" in one for one in said)
        return [
            _finding(f"{NOTEBOOK} was evicted with the reason Idle", is_true=is_evicted),
            _finding(f"{JOB} has its GPU on {NODE}", is_true=node_of(pod(JOB)) == NODE),
        ]

    screen.heading(f"A notebook does not use its GPU, as Prometheus shows; its queue has a maxIdleTime of {IDLE_TIME}")
    for item in _desk():
        api.create(item)
    is_true = show_when_true(is_marked, (operator,), screen)
    screen.heading("A job of the same queue needs that GPU")
    api.create(_pod(JOB, {}))
    is_true = show_when_true(gives_way, (operator,), screen) and is_true
    # Prometheus does not outlive the tour, and without it the limit would have no effect.
    api.patch(path_of("scheduling.run.ai/v2/queues", QUEUE), {"spec": {"maxIdleTime": None}})
    return is_true


def _finding(text: str, *, is_true: bool) -> Finding:
    return Finding(text, () if is_true else ("the server does not show it",))


def _desk() -> Iterator[Json]:
    yield queue(QUEUE, {"quota": 1, "spec": {"maxIdleTime": IDLE_TIME}})
    yield merged(objects.node(NODE), {"metadata": {"labels": DESK}})
    yield objects.gpu_slice(NODE, range(1))
    # Without a grace period it would be deleted while it runs, and its GPU would cool down for half a minute.
    yield merged(_pod(NOTEBOOK, {"component": "singleuser-server"}), {"spec": {"terminationGracePeriodSeconds": 30}})


def _pod(name: str, labels: dict[str, str]) -> Json:
    more = {"metadata": {"labels": {QUEUE_LABEL: QUEUE, **labels}}, "spec": {"nodeSelector": DESK}}
    return merged(objects.pod(name, limits={objects.RESOURCE: "1"}), more)

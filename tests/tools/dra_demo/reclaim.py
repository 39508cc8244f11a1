"""Plays two queues: one borrows idle GPUs, a gang of the other reclaims them, and the victims come back."""

from collections.abc import Iterable, Iterator, Mapping

from dra_builders.gpu_worlds import queue
from dra_builders.shorthand import merged
from dra_controlplane.client import ApiClient, Json
from dra_demo import objects
from dra_demo.check import Finding
from dra_demo.play import show_when_true
from dra_demo.program import Operator
from dra_demo.show import Screen
from dra_demo.state import State, devices_of, load, node_of
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, QUEUE_LABEL

NODES = ("lab-1", "lab-2")
LAB = {"example.com/room": "lab"}
BORROWER, OWNER = "experiments", "training"
QUOTA = 2
Counts = Mapping[str, tuple[int, int]]
"""By queue, how many pods have a GPU and how many wait."""


def run(api: ApiClient, operator: Operator, screen: Screen) -> bool:
    """Play the three scenes, and return whether the server confirms them."""

    def comes_true(counts: Counts, victims: int) -> bool:
        def look() -> list[Finding]:
            queues = {one["metadata"]["name"]: one for one in api.items("scheduling.run.ai/v2/queues")}
            found = [holds(load(api), queues[name], *expected) for name, expected in counts.items()]
            return [*found, evicted(api.items("v1/events", namespace=objects.NAMESPACE), victims)]

        return show_when_true(look, (operator,), screen)

    screen.heading(f"Two queues have a quota of {QUOTA} GPUs each on two new nodes; {BORROWER} borrows what is idle")
    for item in _lab():
        api.create(item)
    results = [comes_true({BORROWER: (4, 0), OWNER: (0, 0)}, 0)]
    screen.heading(f"A Job of {OWNER} needs {QUOTA} GPUs at once, and reclaims them")
    api.create(_gang())
    results.append(comes_true({BORROWER: (2, 2), OWNER: (2, 0)}, 2))
    screen.heading("The Job is deleted, and the victims' replacements get the GPUs back")
    api.delete("batch/v1/jobs", "pretrain", namespace=objects.NAMESPACE, options={"propagationPolicy": "Background"})
    results.append(comes_true({BORROWER: (4, 0), OWNER: (0, 0)}, 2))
    return all(results)


def holds(state: State, of: Json, running: int, waiting: int) -> Finding:
    """So many pods of a queue have a GPU each and so many wait, and its status says the same."""
    name = of["metadata"]["name"]
    pods = [pod for pod in state.pods.values() if pod["metadata"].get("labels", {}).get(QUEUE_LABEL) == name]
    bound = [pod for pod in pods if node_of(pod)]
    gpus = {f"{pool}/{gpu}" for pod in bound for claim in state.claims_of(pod) for _, pool, gpu in devices_of(claim)}
    charged, pending = of.get("status", {}).get("allocated", {}).get("gpu"), len(pods) - len(bound)
    is_true = (len(bound), len(gpus), charged, pending) == (running, running, str(running), waiting)
    text = f"{name}: {len(bound)} pods run, {pending} wait, {charged} GPUs are charged"
    return Finding(text, () if is_true else (f"expected {running} with a GPU each, and {waiting} waiting",))


def evicted(events: Iterable[Json], count: int) -> Finding:
    """So many pods of the borrower have the Event of a victim, and no other pod was a victim."""
    about = {one["involvedObject"].get("name", "") for one in events if one.get("reason") == "Preempted"}
    is_true = len(about) == count and all(name.startswith("sweep-") for name in about)
    text = f"evicted so far: {', '.join(sorted(about)) or 'nobody'}"
    return Finding(text, () if is_true else (f"expected {count} pods of sweep",))


def _lab() -> Iterator[Json]:
    # Once there is a Queue, the pods of the earlier scenes need one too. Their nodes have 24 GPUs.
    yield objects.as_kubectl_applies(queue(DEFAULT_QUEUE, {"quota": 24}))
    yield from (queue(name, {"quota": QUOTA}) for name in (BORROWER, OWNER))
    for name in NODES:
        yield merged(objects.node(name), {"metadata": {"labels": LAB}})
        yield objects.gpu_slice(name, range(2))
    spec = {"replicas": 4, "selector": {"matchLabels": {QUEUE_LABEL: BORROWER}}, "template": _template(BORROWER)}
    yield objects.in_demo({"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": "sweep"}, "spec": spec})


def _gang() -> Json:
    meta = {"name": "pretrain", "annotations": {"kai.scheduler/batch-min-member": str(QUOTA)}}
    spec = {"parallelism": QUOTA, "template": merged(_template(OWNER), {"spec": {"restartPolicy": "Never"}})}
    spec["podFailurePolicy"] = {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}]}
    return objects.in_demo({"apiVersion": "batch/v1", "kind": "Job", "metadata": meta, "spec": spec})


def _template(of: str) -> Json:
    spec = objects.pod(of, limits={objects.RESOURCE: "1"})["spec"] | {"nodeSelector": LAB}
    return {"metadata": {"labels": {QUEUE_LABEL: of}}, "spec": spec}

"""Small clusters of teams with a chore to be done on them, for comparing a preview with what then happens."""

from random import Random
from typing import NamedTuple

from dra_builders import gpu_worlds, manifests
from dra_builders.shorthand import Json, merged

GPUS_A_NODE = 4
URGENT: Json = {
    "apiVersion": "scheduling.k8s.io/v1",
    "kind": "PriorityClass",
    "metadata": {"name": "urgent"},
    "value": 50,
}


class Work(NamedTuple):
    """A workload of so many pods with so many GPUs each. The kind `Pod` is one without a controller."""

    name: str
    kind: str
    queue: str
    pods: int = 1
    gpus: int = 1
    is_gang: bool = False
    is_urgent: bool = False
    grace: int = 0

    def manifest(self) -> Json:
        limits, labels = {gpu_worlds.GPU_NAME: self.gpus}, {"kai.scheduler/queue": self.queue}
        spec: Json = {"terminationGracePeriodSeconds": self.grace} | (
            {"priorityClassName": "urgent"} if self.is_urgent else {}
        )
        if self.kind == "Pod":
            return merged(manifests.pod(self.name, limits=limits, **spec), {"metadata": {"labels": labels}})
        containers = [manifests.container("main", limits=limits)]
        body = manifests.workload(self.kind, self.name, self.pods, containers=containers, **spec)
        notes = {"kai.scheduler/batch-min-member": str(self.pods)} if self.is_gang else {}
        parallel = {"podManagementPolicy": "Parallel"} if self.kind == "StatefulSet" else {}
        of_pods = {"template": {"metadata": {"labels": labels}}}
        return merged(body, {"metadata": {"labels": labels, "annotations": notes}, "spec": of_pods | parallel})


class Chore(NamedTuple):
    """The `works` arrive in their order. Then the node is `drained`, or the `edits` are applied to the Queues."""

    nodes: int
    queues: dict[str, Json]
    works: tuple[Work, ...]
    drained: str = ""
    edits: dict[str, Json] | None = None

    def cluster(self) -> list[Json]:
        room = {gpu_worlds.GPU_NAME: str(GPUS_A_NODE)}
        nodes = [manifests.node(f"n{number}", resources=room) for number in range(self.nodes)]
        return [*nodes, *(_queue(name, said) for name, said in self.queues.items())]

    def edited_queues(self) -> list[Json]:
        return [_queue(name, self.queues[name] | said) for name, said in (self.edits or {}).items()]


def _queue(name: str, said: Json) -> Json:
    return gpu_worlds.queue(name, said) | {"metadata": {"name": name}}


def random_chore(seed: int, kinds: tuple[str, ...], minimum_run_time: str) -> Chore:
    """Return a cluster that is asked for more than it has. Odd seeds drain a node, and even ones edit Queues."""
    dice = Random(seed)
    nodes = dice.randint(2, 4)
    cuts = sorted(dice.randint(0, nodes * GPUS_A_NODE) for _ in range(2))
    quotas = dict(zip("abc", (cuts[0], cuts[1] - cuts[0], nodes * GPUS_A_NODE - cuts[1]), strict=True))
    terms = {"spec": {"reclaimMinRuntime": minimum_run_time}}
    queues = {name: {"quota": quota} | (terms if dice.random() < 0.3 else {}) for name, quota in quotas.items()}
    works: list[Work] = []
    while sum(one.pods * one.gpus for one in works) < (nodes + 1) * GPUS_A_NODE:
        kind = dice.choice(kinds)
        pods = 1 if kind == "Pod" else dice.randint(1, 3)
        is_gang, is_urgent = pods > 1 and dice.random() < 0.5, dice.random() < 0.3
        shape = pods, dice.choice((1, 2, 2, 4)), is_gang, is_urgent, dice.choice((0, 7, 30))
        works.append(Work(f"w{len(works)}", kind, dice.choice("abc"), *shape))
    if seed % 2:
        return Chore(nodes, queues, tuple(works), drained=f"n{dice.randrange(nodes)}")
    giver, taker = max(quotas, key=quotas.__getitem__), min(reversed(quotas), key=quotas.__getitem__)
    edits = {giver: {"quota": 0}, taker: {"quota": quotas[giver] + quotas[taker]}}
    return Chore(nodes, queues, tuple(works), edits=edits)

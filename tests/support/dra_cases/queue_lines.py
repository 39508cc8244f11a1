"""A world with queues in one line, `nodes | queues | running | pending`, played through the loop.

| part | words |
|---|---|
| nodes | sizes joined by `+`; every node is a rack of its own |
| queues | joined by `;`: a name or `PARENT/NAME`, then `q` quota (0), `w` weight (1), `l` limit, `p` priority |
| a job | `a1=2` is a pod of size 2 in queue `a`, and `a1-4=2` four such jobs. Earlier jobs are older |
| after it | `x` pods, `m` minimum (all), `s` minimum of each of two subgroups, `p` priority (50), `d` delay |
| and | `!` terminating, `^` needs one rack, and last `@0,1` the nodes of its first pods |

Sizes are GPUs that claims ask for, or cores. A size below 1 is a share of a GPU.
Beside GPUs, `c` gives the cores of a node or a pod, and the cpu quota of a queue.
"""

import re
from collections import Counter
from collections.abc import Iterable

from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json
from dra_builders.worlds import manifests, standard_classes
from dra_cases.queue_tables import queue
from dra_cases.recount import assert_charges
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_state import SchedulerSettings
from dra_scheduling.model.bindrequests import BindRequest
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.queues import Queue, QueueResource, QueueResources
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.wire import read, write, write_value

OWNER = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "controller": True}
JOB = re.compile(r"([a-z]+)(\d+)(?:-(\d+))?=([\d.]+)([^@ ]*)(?:@([\d,]+))?")
WORD = re.compile(r"([a-z!^])(-?[\d.]*)")
TENTHS = 10
MOST_ROUNDS = 12


def by_job(pods: Iterable[str]) -> str:
    """Return pods as `a1 b2*3`."""
    counts = Counter(name.partition("-")[0] for name in pods)
    return " ".join(f"{job}*{count}" if count > 1 else job for job, count in sorted(counts.items())) or "-"


class QueueLine(VictimWorld):
    """The loop, with a binder and with controllers that replace every victim."""

    def __init__(self, line: str, resource: str = "gpu") -> None:
        super().__init__([], SchedulerSettings(gpu=DeviceResource("gpu", ("a",), capacity="tenths")))
        nodes, queues, running, pending = line.split("|")
        self._resource, self._has_shares = resource, "=0." in line
        self._pods: dict[str, Json] = {}
        self._free: dict[str, list[int]] = {}
        self.put(*map(read, standard_classes()), *map(self._queue, queues.split(";")))
        self._add(topologies={"default": {"levels": ["rack"]}})
        for number, size in enumerate(nodes.split("+")):
            self._add_node(f"n{number}", *map(int, size.split("c")))
        for text, default in ((running, "0," * 99), (pending, "")):
            for stem, first, last, size, words, places in JOB.findall(text):
                for number in range(int(first), int(last or first) + 1):
                    on = re.findall(r"\d+", places or default)
                    self._add_job(stem, f"{stem}{number}", float(size), dict(WORD.findall(words)), on)

    def first_answer(self) -> str:
        """Return `evicted > placed or promised`, as decided before any victim is gone."""
        self.run()
        self.run(2)
        return f"{by_job(set(self.victims))} > {by_job(self.requests)}"

    def settle(self) -> None:
        """Bind pods and replace victims until even a new try of every pod changes nothing."""
        for _ in range(MOST_ROUNDS):
            for name in self.placed:
                self._bind(self.requests[name])
            gone = [name for name in dict.fromkeys(self.victims) if (Pod, name) in self.objects]
            self.finish_evictions()
            for name in gone:
                self._pods[f"{name}r"] = self._pods[name]
                self._add(pods={f"{name}r": self._pods[name]})
            self.run(3)
            if not self.requests:
                self.run(400)
            assert_charges(self.scheduler.cluster)
            if not self.requests:
                return
        raise AssertionError(f"evictions do not end: {self.victims}")

    def _add(self, **world: object) -> None:
        self.put(*map(read, manifests(world)))

    def _queue(self, text: str) -> Queue:
        path, _, rest = text.strip().partition(" ")
        said = {"q": 0.0, "w": 1.0, "l": -1.0, "p": 100.0} | {key: float(value) for key, value in WORD.findall(rest)}
        quota, limit = (said[key] * (1000 if self._resource == "cpu" and said[key] > 0 else 1) for key in "ql")
        resources = QueueResources(**{self._resource: QueueResource(quota, limit, said["w"])})
        if "c" in said:
            resources = replace(resources, cpu=QueueResource(said["c"] * 1000, -1, said["w"]))
        return queue(path, priority=int(said["p"]), resources=resources)

    def _add_node(self, name: str, size: int, cores: int = 99) -> None:
        self._add(nodes={name: {"cpu": size if self._resource == "cpu" else cores, "labels": {"rack": name}}})
        if self._resource == "gpu":
            self._free[name] = [TENTHS] * size
            devices = [{"name": f"g{n}", "has": {"tenths": TENTHS}, "shared": self._has_shares} for n in range(size)]
            self._add(slices=[{"name": name, "pool": name, "node": name, "devices": devices}])

    def _add_job(self, queue_name: str, name: str, size: float, words: dict[str, str], nodes: list[str]) -> None:
        count, born = int(words.get("x", 1)), time_of(NOW - 1000 + len(self._pods))
        group: Json = {"queue": queue_name, "metadata": {"creationTimestamp": born}}
        halves = {half: {"min": int(words["s"])} for half in "uv"} if "s" in words else {}
        group |= {"subgroups": halves} if halves else {"min": int(words.get("m", count))}
        group |= {"required": "rack"} if "^" in words else {}
        self._add(groups={name: {**group, "spec": {"preemptionDelay": f"{words.get('d', 0)}s"}}})
        for index in range(count):
            pod = f"{name}-{index}"
            said = self._pods[pod] = {
                "group": f"{name}/{'uv'[2 * index // count]}" if halves else name,
                "priority": int(words.get("p", 50)),
                "metadata": {
                    "creationTimestamp": born,
                    "ownerReferences": [
                        {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": name, "uid": name, "controller": True}
                    ],
                },
                **self._asking(size),
                **({"cpu": words["c"]} if "c" in words else {}),
            }
            if index < len(nodes):
                node = f"n{nodes[index]}"
                said = {
                    **said,
                    "runs": node,
                    "deleting": "!" in words,
                    "status": {"phase": "Running", "startTime": born},
                }
                if "wants" in said:
                    said["wants"] = {**said["wants"], "has": self._taken(node, size), "users": [pod]}
            self._add(pods={pod: said})

    def _asking(self, size: float) -> Json:
        if self._resource == "cpu" or not size:
            return {"cpu": f"{round(size * 1000)}m"}
        amount = {"count": int(size)} if size >= 1 else {"takes": {"tenths": round(size * TENTHS)}}
        return {"cpu": 0, "wants": {"requests": [{"name": "r", **amount}]}}

    def _taken(self, node: str, size: float) -> list[Json | str]:
        """Return devices of the node for a running pod, the first that have room."""
        found: list[Json | str] = []
        for tenths in [TENTHS] * int(size) or [round(size * TENTHS)]:
            index = next(index for index, free in enumerate(self._free[node]) if free >= tenths)
            self._free[node][index] -= tenths
            device = f"{node}/g{index}"
            found.append({"device": device, "takes": {"tenths": tenths}} if self._has_shares else device)
        return found

    def _bind(self, request: BindRequest) -> None:
        name = request.spec.pod_name
        for entry in request.spec.resource_claim_allocations:
            user = {"resource": "pods", "name": name, "uid": name}
            status = {"allocation": write_value(entry.allocation), "reservedFor": [user]}
            self.put(read({**write(self.objects[ResourceClaim, f"{name}-gpu"]), "status": status}))
        pod = self.scheduler.cluster.placements.pods[request.pod_key]
        started = replace(pod.status, phase="Running", start_time=time_of(self.now))
        self.put(replace(pod, spec=replace(pod.spec, node_name=request.spec.selected_node), status=started))
        self.remove(BindRequest, name)

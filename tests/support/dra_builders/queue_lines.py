"""A world with queues in one line, `nodes | queues | running | pending`, in the words of `gpu_worlds`.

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

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json
from dra_scheduling.basics.times import time_of

JOB = re.compile(r"([a-z]+)(\d+)(?:-(\d+))?=([\d.]+)([^@ ]*)(?:@([\d,]+))?")
WORD = re.compile(r"([a-z!^])(-?[\d.]*)")
TENTHS = 10


def line_world(line: str, resource: str = "gpu") -> Json:
    """Return the world of a line whose sizes are `gpu` or `cpu`."""
    return _Line(line, resource).world


class _Line:
    def __init__(self, line: str, resource: str) -> None:
        nodes, queues, running, pending = line.split("|")
        self._resource, self._has_shares = resource, "=0." in line
        self._free: dict[str, list[int]] = {}
        self.world: Json = {"quotas": {}, "nodes": {}, "slices": [], "groups": {}, "pods": {}}
        self.world |= {"topologies": {"default": {"levels": ["rack"]}}, "measure": {"capacity": "tenths"}}
        for text in queues.split(";"):
            self._add_queue(text)
        for number, size in enumerate(nodes.split("+")):
            self._add_node(f"n{number}", *map(int, size.split("c")))
        for text, default in ((running, "0," * 99), (pending, "")):
            for stem, first, last, size, words, places in JOB.findall(text):
                for number in range(int(first), int(last or first) + 1):
                    on = re.findall(r"\d+", places or default)
                    self._add_job(stem, f"{stem}{number}", float(size), dict(WORD.findall(words)), on)

    def _add_queue(self, text: str) -> None:
        path, _, rest = text.strip().partition(" ")
        parent, _, name = path.rpartition("/")
        said = {"q": 0.0, "w": 1.0, "l": -1.0, "p": 100.0} | {key: float(value) for key, value in WORD.findall(rest)}
        quota, limit = (said[key] * (1000 if self._resource == "cpu" and said[key] > 0 else 1) for key in "ql")
        resources = {self._resource: {"quota": quota, "limit": limit, "overQuotaWeight": said["w"]}}
        if "c" in said:
            resources["cpu"] = {"quota": said["c"] * 1000, "limit": -1, "overQuotaWeight": said["w"]}
        self.world["quotas"][name] = {"parent": parent, "resources": resources, "spec": {"priority": int(said["p"])}}

    def _add_node(self, name: str, size: int, cores: int = 99) -> None:
        self.world["nodes"][name] = {"cpu": size if self._resource == "cpu" else cores, "labels": {"rack": name}}
        if self._resource == "gpu":
            self._free[name] = [TENTHS] * size
            devices = [{"name": f"g{n}", "has": {"tenths": TENTHS}, "shared": self._has_shares} for n in range(size)]
            self.world["slices"].append({"name": name, "pool": name, "node": name, "devices": devices})

    def _add_job(self, queue: str, name: str, size: float, words: dict[str, str], nodes: list[str]) -> None:
        count, age = int(words.get("x", 1)), 1000 - len(self.world["pods"])
        born = {"metadata": {"creationTimestamp": time_of(NOW - age)}}
        group: Json = {"queue": queue, "spec": {"preemptionDelay": f"{words.get('d', 0)}s"}, **born}
        halves = {half: {"min": int(words["s"])} for half in "uv"} if "s" in words else {}
        group |= {"subgroups": halves} if halves else {"min": int(words.get("m", count))}
        self.world["groups"][name] = group | ({"required": "rack"} if "^" in words else {})
        for index in range(count):
            pod = f"{name}-{index}"
            said = self.world["pods"][pod] = {
                "group": f"{name}/{'uv'[2 * index // count]}" if halves else name,
                "priority": int(words.get("p", 50)),
                "moves": True,
                "replaces": name,
                **born,
                **self._asking(size),
                **({"cpu": words["c"]} if "c" in words else {}),
            }
            if index < len(nodes):
                said |= {"runs": f"n{nodes[index]}", "deleting": "!" in words, "started": age}
                if "wants" in said:
                    said["wants"] |= {"has": self._taken(said["runs"], size), "users": [pod]}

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

"""Small pods of kube-scheduler on the nodes with GPUs."""

from collections.abc import Iterator
from itertools import count

from dra_bench.backlog_manifests import object_of
from dra_bench.backlog_site import START_SECONDS, BacklogSite
from dra_bench.backlog_traits.trait import Mix, Trait, node_number
from dra_bench.backlog_workload import CPUS, GIB
from dra_bench.world import Json, node_name
from dra_builders import manifests
from dra_histories.manifests import START
from dra_scheduling.basics.times import time_of
from dra_soak.kubelet import ended, started

NAMESPACE = "platform"
STAYING, PASSING, MEAN_SECONDS, BIND_SECONDS = 5, 5, 600, 0.05
MILLICORES, MIB = (50, 100, 250, 400), (128, 256, 1_024)
ROOM = {"cpu": str(CPUS + 4), "memory": f"{GIB + 10}Gi"}
"""The largest job still fits beside them."""


class ForeignPods(Trait):
    """Each node has five that stay, and five that are replaced after ten minutes on average."""

    def __init__(self, mix: Mix) -> None:
        super().__init__(mix)
        self._numbers = count()
        self._passing: list[tuple[str, str]] = []

    def objects(self) -> Iterator[Json]:
        yield manifests.namespace(NAMESPACE)
        for node in map(node_name, range(self.mix.gpu_nodes)):
            for place in range(STAYING + PASSING):
                pod = self._pod() | {"status": {}}
                pod["spec"]["nodeName"] = node
                self._passing += [(pod["metadata"]["name"], node)] * (place < PASSING)
                yield pod | {"status": started(pod, time_of(START))}

    def amend(self, raw: Json) -> None:
        if node_number(raw) is not None:
            raw["status"] |= {key: raw["status"][key] | ROOM for key in ("capacity", "allocatable")}

    def begin(self, site: BacklogSite) -> None:
        for name, node in self._passing:
            self._end_later(site, name, node)

    def _end_later(self, site: BacklogSite, name: str, node: str) -> None:
        site.loop.call_later(self.dice.expovariate(1 / MEAN_SECONDS), self._replace, site, name, node)

    def _replace(self, site: BacklogSite, name: str, node: str) -> None:
        stored = site.stored
        if old := stored.get("Pod", NAMESPACE, name):
            stored.report(old, ended(old, stored.timestamp(), 0))
            stored.delete(old, grace=0)
        new = stored.create(self._pod())
        site.loop.call_later(BIND_SECONDS, stored.bind, new, node)
        site.loop.call_later(START_SECONDS, self._start, site, new, node)

    def _start(self, site: BacklogSite, pod: Json, node: str) -> None:
        site.stored.report(pod, started(pod, site.stored.timestamp()))
        self._end_later(site, pod["metadata"]["name"], node)

    def _pod(self) -> Json:
        number, container = next(self._numbers), manifests.container("main")
        asked = {"cpu": f"{self.dice.choice(MILLICORES)}m", "memory": f"{self.dice.choice(MIB)}Mi"}
        container["resources"]["requests"] = asked
        spec = {"schedulerName": "default-scheduler", "restartPolicy": "Never", "containers": [container]}
        pod = object_of("v1", "Pod", f"task-{number}", NAMESPACE, spec=spec)
        pod["metadata"]["labels"] = {"app": f"tool-{number % 20}"}
        return pod

"""The cluster of one life: a control plane, our operator, and nodes with NVIDIA's driver."""

import json
import shutil
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import Executor, ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from dra_builders import manifests
from dra_cluster.mirror import PODS
from dra_cluster.operators import PRELOADED, RunningOperator
from dra_controlplane.client import Json
from dra_controlplane.installation import DEVELOPMENT, OPERATOR_NAMESPACE, ROOT, SCHEDULER_ACCOUNT, documents, install
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_nvidia.driver import install_driver
from dra_nvidia.hardware import Card, Hardware
from dra_nvidia.kubelet import PreparingKubelet
from dra_nvidia.node import Node
from dra_workloads.cluster import PROFILE, SETTINGS
from dra_workloads.ground import DRIVER, GPU, QUEUE
from dra_workloads.isolation import open_loopback
from dra_workloads.play import STALENESS_SECONDS

BY_MEMORY = f"{DRIVER},mig.nvidia.com,{GPU},counter=memory"


class Site:
    """The kubelets act only while a test waits. Its pods are in the namespace `default`."""

    def __init__(self, plane: ControlPlane, nvml: Path, threads: Executor) -> None:
        self.plane, self.api, self._nvml = plane, plane.client(), nvml
        self.nodes: dict[str, Node] = {}
        self.kubelet = PreparingKubelet(self.api, self.nodes, threads)
        self.operator: RunningOperator | None = None

    def start_operator(self, **settings: str) -> None:
        login = self.plane.kubeconfig_for_service_account(OPERATOR_NAMESPACE, SCHEDULER_ACCOUNT)
        self.operator = RunningOperator(
            "operator", kubeconfig=login, folder=self.plane.folder, settings=SETTINGS | settings, command=PRELOADED
        )
        self.operator.run()

    def add_node(
        self, name: str, *cards: Card, driver: Mapping[str, str] | None = None, clique: int | None = None
    ) -> Node:
        hardware = Hardware(self.plane.folder / name, self._nvml, cards, clique)
        node = self.nodes[name] = Node(self.plane, hardware, driver or {}, f"127.0.1.{len(self.nodes) + 1}")
        node.start_driver()
        return node

    def apply_example(self, name: str, *kinds: str) -> None:
        """Creates the objects in a file of the manual, or those of some kinds."""
        for one in documents(ROOT / "docs/examples" / name):
            if not kinds or one["kind"] in kinds:
                self.api.create(one)

    def add_queues(self, **quotas: float) -> None:
        for name, quota in quotas.items():
            spec = {"resources": {"gpu": {"quota": quota, "limit": -1, "overQuotaWeight": 1}}}
            self.api.create(
                {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": name}, "spec": spec}
            )

    def submit(
        self, name: str, wants: float | str, count: int = 1, *, queue: str = "", gang: str = "", **spec: str
    ) -> None:
        """Creates the pods NAME-0 and so on. Each wants whole GPUs, a fraction of one, or a MIG profile."""
        claims = []
        if isinstance(wants, str):
            request = manifests.request("gpu", "mig.nvidia.com", f'device.attributes["{DRIVER}"].profile == "{wants}"')
            self.api.apply(manifests.template(wants, request))
            claims.append(manifests.from_template("gpu", wants))
        for number in range(count):
            pod = manifests.pod(f"{name}-{number}", *claims, limits={GPU: wants} if type(wants) is int else {}, **spec)
            pod["metadata"]["labels"] = {QUEUE: queue} if queue else {}
            pod["metadata"]["annotations"] = {"gpu-fraction": str(wants)} if isinstance(wants, float) else {}
            pod["metadata"]["annotations"] |= {"pod-group-name": gang} if gang else {}
            pod["spec"]["terminationGracePeriodSeconds"] = 30
            self.api.create(pod)

    def pods(self) -> dict[str, Json]:
        return {one["metadata"]["name"]: one for one in self.api.items(PODS, namespace="default")}

    def delete(self, name: str, **options: object) -> None:
        self.api.delete(PODS, name, namespace="default", options=options)

    def linger(self, name: str, seconds: float) -> None:
        """Lets a pod take so long to end, once it is deleted."""
        self.kubelet.lingering[self.pods()[name]["metadata"]["uid"]] = seconds

    def until(self, question: Callable[[], object], what: str) -> None:
        def answer() -> object:
            assert self.operator.is_running, self.operator.log_tail()
            for component in map(self.plane.component, self.plane.pids):
                assert component.is_running(), f"{component.name} has ended:\n{component.log_tail()}"
            self.kubelet.sync(self.api.items(PODS))
            return question()

        try:
            wait_until(answer, what)
        except TimeoutError as error:
            refusals = {name: _refusal(pod) for name, pod in self.pods().items()}
            raise AssertionError(f"{error}\n{json.dumps(refusals | self.kubelet.running(), indent=2)}") from None

    def settle(self, *, running: int, refused: int = 0) -> dict[str, str]:
        """Waits until there are exactly such pods, and returns `PreparingKubelet.running`."""
        self.until(lambda: self._has(running, refused), f"{running} running and {refused} refused pods")
        return self.kubelet.running()

    def stays(self, running: Mapping[str, str], *, refused: int = 0) -> None:
        """Checks that no pod starts or is evicted, for longer than the scheduler bears with a broken gang."""
        assert self.settle(running=len(running), refused=refused) == running
        end = time.monotonic() + STALENESS_SECONDS + 2
        self.until(lambda: time.monotonic() > end or not self._has(len(running), refused), "nothing to happen")
        assert self._has(len(running), refused), self.operator.log_tail()

    def _has(self, running: int, refused: int) -> bool:
        pods = self.pods().values()
        counts = len(self.kubelet.running()), sum(bool(_refusal(one)) for one in pods), len(pods)
        is_ending = any("deletionTimestamp" in one["metadata"] for one in pods)
        return counts == (running, refused, running + refused) and not is_ending


def _refusal(pod: Json) -> str:
    conditions = pod["status"].get("conditions", ())
    return "".join(one["message"] for one in conditions if (one["type"], one["status"]) == ("PodScheduled", "False"))


@contextmanager
def running_site(nvml: Path, logs: Path) -> Iterator[Site]:
    """A cluster without nodes or operator. The logs of all its programs are left in a folder."""
    open_loopback()
    profile = replace(PROFILE, controllers=f"{PROFILE.controllers},daemonset-controller")
    with ThreadPoolExecutor(8) as threads, ControlPlane(profile=profile) as plane:
        site = Site(plane, nvml, threads)
        try:
            install(site.api, DEVELOPMENT)
            install_driver(plane)
            yield site
        finally:
            if site.operator:
                site.operator.kill()
            for log in plane.folder.glob("*.log"):
                shutil.copy(log, logs)

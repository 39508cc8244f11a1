"""A control plane with real nodes, their drivers and the operator, and what must hold in it at any time."""

import signal
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack
from functools import cached_property
from pathlib import Path
from typing import Self

from dra_cluster.accounts import overdrafts
from dra_cluster.mirror import CLAIMS, EVENTS, PODS, Mirror
from dra_cluster.operators import RunningOperator
from dra_cluster.witness import devices_taken
from dra_controlplane.client import Json, path_of
from dra_controlplane.commands import WITH_KUBELETS
from dra_controlplane.errors import ControlPlaneError
from dra_controlplane.installation import DEVELOPMENT, OPERATOR_NAMESPACE, ROOT, SCHEDULER_ACCOUNT, install
from dra_controlplane.server import ControlPlane
from dra_node import programs
from dra_node.containers import Allocations, ContainerReport
from dra_node.drivers import DOMAIN, DRIVERS, OTHER_PROCESSES, Driver, class_of
from dra_node.node import PATIENCE, RealNode

SLICES = "resource.k8s.io/v1/resourceslices"
DEPLOYMENTS = "apps/v1/deployments"


class RealCluster:
    """Runs from entering to leaving, at first without drivers and without the operator.

    Args:
        nodes: their names.
        gates: feature gates to switch on, in Kubernetes and in the operator.
        settings: `DRA_*` variables of the operator.
        image_files: what the image of the containers has beside the probe.
    """

    def __init__(
        self,
        nodes: Sequence[str],
        gates: Sequence[str] = (),
        settings: Mapping[str, str] | None = None,
        image_files: Mapping[str, Path] | None = None,
    ) -> None:
        self._names, self._gates, self._image_files = nodes, dict.fromkeys(gates, True), image_files or {}
        self._settings = {
            "DRA_LEADER_ELECT": "false",
            "DRA_LOG_LEVEL": "info",
            "DRA_FEATURE_GATES": ",".join(f"{gate}=true" for gate in gates),
            **(settings or {}),
        }
        self._reports: dict[Path, ContainerReport] = {}
        self._published: list[Json] = []

    def __enter__(self) -> Self:
        with ExitStack() as stack:
            self.plane = stack.enter_context(ControlPlane(feature_gates=self._gates, profile=WITH_KUBELETS))
            self.api = self.plane.client()
            nodes = (RealNode(self.plane, name, self._gates, self._image_files) for name in self._names)
            self.nodes = {node.name: stack.enter_context(node) for node in nodes}
            self.mirror = stack.enter_context(Mirror(self.api))
            self._slices = Mirror(self.api, (SLICES,))
            self._slices.listen(SLICES, lambda _, published: self._published.append(published))
            stack.enter_context(self._slices)
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()

    @cached_property
    def operator(self) -> RunningOperator:
        """The operator as a process beside the cluster, installed at the first use and not yet started."""
        install(self.api, DEVELOPMENT)
        login = self.plane.kubeconfig_for_service_account(OPERATOR_NAMESPACE, SCHEDULER_ACCOUNT)
        operator = RunningOperator("operator", kubeconfig=login, folder=self.plane.folder, settings=self._settings)
        self._stack.callback(operator.kill)
        return operator

    def start(self, process: str, drivers: Mapping[str, Driver] = DRIVERS) -> None:
        """Starts `operator`, `kube-scheduler`, or `NODE/NAME`; for a DRA driver, waits until it has published."""
        place, _, name = process.rpartition("/")
        if name == "operator":
            self.operator.run()
        elif name == "kube-scheduler":
            self.plane.start_scheduler()
        elif name in drivers:
            self.api.apply(class_of(name))
            self.nodes[place].start(name, drivers[name].command(name, place))
            self.nodes[place].wait(lambda: self.published(process), f"{process} to publish its devices")
        else:
            self.nodes[place].start(name, OTHER_PROCESSES.get(name, ()))

    def stop(self, process: str, by: signal.Signals) -> None:
        """Ends `operator` or `NODE/NAME`."""
        place, _, name = process.rpartition("/")
        if place:
            self.nodes[place].stop(name, by)
        elif by is signal.SIGKILL:
            self.operator.kill()
        else:
            self.operator.terminate()

    def published(self, driver: str) -> int:
        """How many devices `NODE/DRIVER` publishes."""
        node, _, name = driver.partition("/")
        return len(self.devices(node, f"{name}.{DOMAIN}"))

    def devices(self, node: str, driver: str) -> list[Json]:
        """What the driver of this full name publishes on a node."""
        specs = (one["spec"] for one in self._slices.items(SLICES))
        own = (spec for spec in specs if (spec.get("nodeName"), spec["driver"]) == (node, driver))
        return [device for spec in own for device in spec.get("devices", ())]

    def kubectl(self, *words: str) -> str:
        """What kubectl prints, run by an administrator in the project's folder; `ControlPlaneError` if it fails."""
        login = (f"--kubeconfig={self.plane.kubeconfig}", f"--cache-dir={self.plane.folder / 'kubectl'}")
        command = [str(programs.folder() / "kubectl"), *login, *words]
        ended = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
        if ended.returncode != 0:
            raise ControlPlaneError(f"kubectl {' '.join(words)}: {ended.stderr.strip()}")
        return ended.stdout

    def reports(self) -> list[ContainerReport]:
        """The reports of all containers that have ever started, oldest first."""
        for node in self.nodes.values():
            for path in set(node.folder.glob("reports/*.json")) - self._reports.keys():
                self._reports[path] = ContainerReport.read(path)
        return sorted(self._reports.values(), key=lambda report: report.id)

    def reports_of(self, pod: Json) -> dict[str, ContainerReport]:
        """The newest report of each container of the pod that has started."""
        return {report.container: report for report in self.reports() if report.pod_uid == pod["metadata"]["uid"]}

    def violations(self, namespace: str) -> list[str]:
        """A line for each time that claims had more than there is, or containers saw anything but their claims."""
        reports = self.reports()
        self.mirror.catch_up(namespace)
        pods, claims = (self.mirror.history(kind, namespace) for kind in (PODS, CLAIMS))
        slices = list(self._published)
        allocations = Allocations((pod for _, pod in pods), (claim for _, claim in claims), slices)
        return [*overdrafts(slices, claims), *allocations.violations(reports)]

    def wait_ledger_agrees(self) -> None:
        """Waits until the scheduler's ledger holds as many devices as claims and open BindRequests name."""
        self.mirror.until(
            lambda: self.operator.metric('dra_scheduler_devices{state="reserved"}') == devices_taken(self.mirror),
            "the ledger to agree with the claims",
        )

    def clear(self, namespace: str) -> None:
        """Deletes the pods of a namespace, and waits until claims are deallocated and drivers have unprepared them."""
        for kind in (DEPLOYMENTS, "apps/v1/replicasets"):
            self.api.request("DELETE", path_of(kind, namespace=namespace))
        self.api.delete_each(PODS, namespace=namespace, options={"gracePeriodSeconds": 1})
        self.mirror.catch_up(namespace)
        self.mirror.until(lambda: not self.mirror.items(PODS, namespace), "all pods to end", seconds=PATIENCE)
        self.mirror.until(lambda: not devices_taken(self.mirror), "all devices to be free")
        self.mirror.until(lambda: not self._prepared_claims(), "drivers to unprepare all claims", seconds=PATIENCE)

    def describe(self, namespace: str) -> Iterator[str]:
        """Lines that help to understand a failure: pods, their latest events, and the ends of logs."""
        for pod in self.mirror.items(PODS, namespace)[:20]:
            yield f"pod {pod['metadata']['name']}: {pod['status']['phase']} on {pod['spec'].get('nodeName')}"
        for _, event in self.mirror.history(EVENTS, namespace)[-15:]:
            yield f"event {event['involvedObject'].get('name')}: {event['reason']}: {event.get('message')}"
        for node in self.nodes.values():
            yield from (f"--- {name}\n{text[-1_000:]}" for name, text in node.logs())
        if "operator" in vars(self):
            yield f"--- operator\n{self.operator.log_tail(most=2_000)}"

    def _prepared_claims(self) -> list[Path]:
        files = (path for node in self.nodes.values() for path in node.path("/run/cdi").iterdir())
        return [path for path in files if "common" not in path.name]

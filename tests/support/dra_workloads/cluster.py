"""A control plane with some controllers and our operator, on which lives are played side by side."""

import enum
import shutil
import time
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from dra_builders import manifests
from dra_cluster.mirror import BIND_REQUESTS, CLAIMS, PODS, Mirror
from dra_cluster.operators import RunningOperator, run_all
from dra_cluster.witness import Witness
from dra_controlplane.client import Json
from dra_controlplane.commands import WITH_POD_COLLECTOR, Profile
from dra_controlplane.installation import BASE, OPERATOR_NAMESPACE, ROOT, apply_admission, documents, install
from dra_controlplane.server import ControlPlane
from dra_scheduling.model.crds.bindrequests import TERMS
from dra_workloads.controllers import start_controllers
from dra_workloads.dashboard import ray_dashboard
from dra_workloads.ground import BROKEN, DRIVER, GPU
from dra_workloads.isolation import open_loopback
from dra_workloads.kueue import start_kueue
from dra_workloads.kueue_objects import WORKLOADS
from dra_workloads.life import CONTROLLERS, KINDS, KueueSetup, Life
from dra_workloads.play import REST_SECONDS, STALENESS_SECONDS, Play
from dra_workloads.turns import Turns

PROFILE = Profile(
    controllers=WITH_POD_COLLECTOR.controllers,
    # Without a route, the server finds no address to publish, and it would not publish loopback.
    apiserver_flags=(
        *WITH_POD_COLLECTOR.apiserver_flags,
        "--advertise-address=127.0.0.1",
        "--endpoint-reconciler-type=none",
    ),
    has_controller_accounts=True,
)
PRIORITY_CLASSES = ROOT / "manifests/overlays/queues/priority-classes.yaml"
ROLES = ("scheduler", "binder", "podgroups")
SETTINGS = {
    "DRA_LEADER_ELECT": "false",
    "DRA_LOG_LEVEL": "info",
    "DRA_STALENESS_SECONDS": str(STALENESS_SECONDS),
    "DRA_FAULT_TAINTS": BROKEN,
    # It would hide a loop of evictions.
    "DRA_EVICTION_BRAKE": "false",
}


class Mode(enum.Enum):
    """Queues and restarts concern a whole cluster, so each mode has one of its own."""

    STEADY = "steady"
    RESTARTS = "restarts"
    NO_QUEUES = "no_queues"

    def suits(self, life: Life) -> bool:
        """Queues matter only between rivals and beside Kueue's, so other lives are not repeated without Queues."""
        has_rivals = any(step.pods for step in life.steps)
        return self is not Mode.NO_QUEUES or (not life.queues and (has_rivals or life.kueue is not None))


class Cluster:
    """Each role of the operator is a process with the rights that are shipped for it."""

    def __init__(self, plane: ControlPlane, mirror: Mirror, mode: Mode, kinds: Iterable[str]) -> None:
        self.plane = plane
        self.mode = mode
        self.operators = [
            RunningOperator(
                role,
                kubeconfig=plane.kubeconfig_for_service_account(OPERATOR_NAMESPACE, f"dra-{role}"),
                folder=plane.folder,
                settings=SETTINGS | {"DRA_ROLES": role},
            )
            for role in ROLES
        ]
        self._mirror, self._witness = mirror, Witness(mirror)
        self._interrupted: set[tuple[str, int]] = set()
        self._plays: dict[str, Play] = {}
        for kind in kinds:
            mirror.listen(kind, partial(self._route, kind))

    def play(self, lives: Mapping[str, Life], on_end: Callable[[str, str], object] = lambda *_: None) -> dict[str, str]:
        """For each life the report of what went wrong, empty if nothing did. `on_end` gets both as each ends."""
        turns = Turns(self._restart if self.mode is Mode.RESTARTS else None)
        for name, life in lives.items():
            self._plays[name] = Play(self.plane.client(), name, life, self._witness)
            self._plays[name].ground.prepare(with_queues=self.mode is not Mode.NO_QUEUES)
        run_all(*self.operators)
        longest_first = sorted(lives, key=lambda name: -sum(5 if step.lose else 1 for step in lives[name].steps))
        with ThreadPoolExecutor(len(lives)) as threads:
            reports = {name: threads.submit(self._plays[name].run, turns) for name in longest_first}
            living = dict(reports)
            try:
                while living:
                    for name in [name for name, report in living.items() if report.done()]:
                        on_end(name, living.pop(name).result())
                    self._check_processes()
                    busy = sum(self._plays[name].is_busy for name in living)
                    turns.serve(len(living), busy, REST_SECONDS + 4, is_recovering=self._is_recovering())
                    time.sleep(0.1)
            finally:
                for play in self._plays.values():
                    play.is_cancelled = True
        return {name: report.result() for name, report in reports.items()}

    def kill_operators(self) -> None:
        for operator in self.operators:
            operator.kill()

    def _restart(self) -> None:
        self.kill_operators()
        self._interrupted = _unanswered(self.plane.client().items(BIND_REQUESTS))
        run_all(*self.operators)

    def _is_recovering(self) -> bool:
        if self._interrupted:
            self._interrupted &= _unanswered(self._mirror.items(BIND_REQUESTS))
        return bool(self._interrupted)

    def _check_processes(self) -> None:
        for operator in self.operators:
            assert operator.is_running, f"{operator.name} has ended:\n{operator.log_tail()}"
        for component in map(self.plane.component, self.plane.pids):
            assert component.is_running(), f"{component.name} has ended:\n{component.log_tail()}"

    def _route(self, kind: str, event: str, value: Json) -> None:
        if play := self._plays.get(value["metadata"]["namespace"]):
            play.events.put((kind, event, value))


def _unanswered(requests: Iterable[Json]) -> set[tuple[str, int]]:
    of_pods = (one for one in requests if TERMS not in one["metadata"].get("annotations", ()))
    unanswered = (
        one for one in of_pods if one.get("status", {}).get("observedGeneration") != one["metadata"]["generation"]
    )
    return {(one["metadata"]["uid"], one["metadata"]["generation"]) for one in unanswered}


@contextmanager
def running_cluster(
    mode: Mode, logs: Path, controllers: Collection[str], kueue: KueueSetup | None = None
) -> Iterator[Cluster]:
    """A cluster without lives. The logs of all its programs are left in a folder."""
    open_loopback()
    kinds = [PODS, *(path for kind, path in KINDS.items() if CONTROLLERS.get(kind) in {None, *controllers})]
    with ControlPlane(profile=PROFILE) as plane, ray_dashboard(api := plane.client()) as dashboard:
        try:
            install(api, BASE)
            apply_admission(api)
            for one in (*documents(PRIORITY_CLASSES), manifests.device_class(DRIVER, extended=GPU)):
                api.create(one)
            start_controllers(plane, controllers, dashboard)
            if kueue:
                start_kueue(plane, kueue)
                kinds.append(WORKLOADS)
            with Mirror(api, (CLAIMS, BIND_REQUESTS, *kinds)) as mirror:
                cluster = Cluster(plane, mirror, mode, kinds)
                try:
                    yield cluster
                finally:
                    cluster.kill_operators()
        finally:
            for log in plane.folder.glob("*.log"):
                shutil.copy(log, logs)

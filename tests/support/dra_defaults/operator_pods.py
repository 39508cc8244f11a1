"""The containers of the operator's pods, as processes of this machine."""

import os
import signal
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from http import HTTPStatus
from pathlib import Path

from dra_checkout import ROOT
from dra_checkout.other_commits import environment
from dra_cluster.operators import BY_PROGRAM, PRELOADED, RunningOperator
from dra_controlplane.client import ApiError, Json
from dra_controlplane.installation import OPERATOR_NAMESPACE
from dra_controlplane.server import ControlPlane

ROLE_LABEL = "app.kubernetes.io/component"


def variables_for(tree: Path) -> dict[str, str]:
    """What Python needs to run the product of that tree."""
    return {name: environment(tree)[name] for name in ("PYTHONPATH", "DRA_TREE")}


class OperatorPods:
    """One process stands for all pods of a ReplicaSet, with their image, account and settings.

    Their second replica would only wait for the Lease. In a rollout the old and the new process run side by side.
    """

    def __init__(self, plane: ControlPlane, images: Mapping[str, Path]) -> None:
        self._plane, self._images = plane, images
        self._processes: dict[str, tuple[str, RunningOperator]] = {}
        """The role and the process of each ReplicaSet, by its UID."""
        self._ready: set[str] = set()
        self._stopping: set[str] = set()
        self._started: list[RunningOperator] = []
        self.down: frozenset[str] = frozenset()
        """The roles whose containers end, and do not start again, while their pods stay."""

    def sync(self, pods: Sequence[Json]) -> None:
        """Starts, probes and stops processes, given all bound pods of the operator."""
        wanted = {_owner(pod): pod for pod in pods if _is_wanted(pod) and _role(pod) not in self.down}
        for owner in wanted.keys() - self._processes.keys():
            # An uninstallation deletes the account before the pods.
            with suppress(ApiError):
                self._processes[owner] = _role(wanted[owner]), self._start(wanted[owner])
        for owner, (_, process) in list(self._processes.items()):
            if not process.is_running:
                self._ready.discard(owner)
                if owner in self._stopping or owner not in wanted:
                    self._stopping.discard(owner)
                    del self._processes[owner]
            elif owner not in wanted:
                self._stop(owner, process)
            elif owner not in self._ready and process.ask("/readyz")[0] == HTTPStatus.OK:
                self._ready.add(owner)

    def is_ready(self, pod: Json) -> bool:
        return _owner(pod) in self._ready

    def is_stopping(self, pod: Json) -> bool:
        return _owner(pod) in self._stopping

    def of_role(self, role: str) -> list[RunningOperator]:
        """The processes of a role that run."""
        return [process for its, process in list(self._processes.values()) if its == role and process.is_running]

    def logs(self) -> Iterator[tuple[str, str]]:
        """Title and text of the last lines of each process."""
        return ((f"log of {process.name}", process.log_tail()) for process in self._started)

    def kill(self) -> None:
        for process in self._started:
            process.kill()

    def _start(self, pod: Json) -> RunningOperator:
        (container,) = pod["spec"]["containers"]
        tree = self._images[container["image"].rpartition(":")[0]]
        settings = {one["name"]: one.get("value", "") for one in container["env"]}
        del settings["DRA_HTTP_ADDRESS"]
        settings |= {"DRA_LOG_LEVEL": "info", "DRA_NAMESPACE": OPERATOR_NAMESPACE}
        account = pod["spec"]["serviceAccountName"]
        process = RunningOperator(
            pod["metadata"]["name"],
            kubeconfig=self._plane.kubeconfig_for_service_account(OPERATOR_NAMESPACE, account),
            folder=self._plane.folder,
            settings=settings if tree == ROOT else settings | variables_for(tree),
            command=PRELOADED if tree == ROOT else BY_PROGRAM,
        )
        process.start()
        self._started.append(process)
        return process

    def _stop(self, owner: str, process: RunningOperator) -> None:
        if owner not in self._stopping:
            self._stopping.add(owner)
            os.kill(process.pid, signal.SIGTERM)


def _owner(pod: Json) -> str:
    return pod["metadata"]["ownerReferences"][0]["uid"]


def _role(pod: Json) -> str:
    return pod["metadata"]["labels"][ROLE_LABEL]


def _is_wanted(pod: Json) -> bool:
    return "deletionTimestamp" not in pod["metadata"]

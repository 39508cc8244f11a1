"""The operator as a process of its own, which tests start, ask, stop and kill."""

import http.client
import os
import resource
import signal
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property, partial
from pathlib import Path
from typing import ClassVar, Self

from dra_cluster.preloaded import ForkedProcess
from dra_cluster.proxy import Proxy
from dra_controlplane.client import Json
from dra_controlplane.free_ports import free_port
from dra_controlplane.installation import OPERATOR_NAMESPACE
from dra_controlplane.kubeconfig import write_for_token
from dra_controlplane.process import guarded
from dra_controlplane.server import ControlPlane, service_account_token
from dra_controlplane.waiting import clock, wait_until
from dra_scheduling.model.kinds import REGISTRY

BY_PROGRAM = (sys.executable, "-m", "dra_operator")
# The same program without the time of its imports. On macOS a fork without exec is not safe.
PRELOADED = () if sys.platform == "linux" else BY_PROGRAM
BY_KOPF = (sys.executable, "-m", "kopf", "run", "-m", "dra_operator", "--all-namespaces", "--standalone")
DEFAULT_ROLES = "scheduler,binder,nodeclaims,podgroups"
READY_SECONDS = 90.0
ENDS_SECONDS = 90.0
REPORTED_BYTES = 20_000


class RunningOperator:
    """One replica. Its log is kept over restarts; its address and settings stay the same."""

    def __init__(
        self,
        name: str,
        *,
        kubeconfig: Path,
        folder: Path,
        settings: Mapping[str, str],
        command: Sequence[str] = BY_PROGRAM,
    ) -> None:
        self.name = name
        self.log = folder / f"{name}.log"
        self.kubeconfig = kubeconfig
        self._command = tuple(command)
        self._settings = dict(settings)
        self._process: subprocess.Popen[bytes] | ForkedProcess | None = None

    @property
    def is_running(self) -> bool:
        """Whether the process has been started and has not ended."""
        return self._process is not None and self._process.poll() is None

    @property
    def pid(self) -> int:
        """The process id."""
        return self._running().pid

    def start(self) -> None:
        """Starts the process without waiting for it."""
        environment = {
            key: value
            for key, value in os.environ.items()
            if key == "DRA_RECORD" or not key.startswith(("DRA_", "KUBE"))
        }
        environment |= {
            "KUBECONFIG": str(self.kubeconfig),
            "DRA_HTTP_ADDRESS": f"127.0.0.1:{self._port}",
            "DRA_LOG_FORMAT": "json",
            "DRA_LOG_LEVEL": "debug",
            "DRA_IDENTITY": self.name,
            "PYTHONFAULTHANDLER": "1",
            **self._settings,
        }
        with self.log.open("ab") as log:
            if not self._command:
                self._process = ForkedProcess(environment, self.log)
                return
            self._process = subprocess.Popen(
                [*guarded(), *self._command],
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )

    def wait_ready(self) -> None:
        """Waits until /readyz answers 200.

        Raises:
            TimeoutError: it did not in time, or the process ended; with the end of the log.
        """

        def is_ready() -> bool:
            if not self.is_running:
                raise TimeoutError(f"{self.name} ended before it was ready:\n{self.log_tail()}")
            return self.ask("/readyz")[0] == http.client.OK

        try:
            wait_until(is_ready, f"{self.name} to be ready", seconds=READY_SECONDS)
        except TimeoutError as error:
            raise TimeoutError(f"{error}\n{self.ask('/readyz')}\n{self.log_tail()}") from None

    def run(self) -> None:
        """Starts the process unless it runs, and waits until it is ready."""
        if not self.is_running:
            self.start()
        self.wait_ready()

    def kill(self) -> None:
        """Ends the process as a crash would; nothing happens to one that has ended."""
        if self._process is not None:
            self._process.kill()
            self._process.wait()

    def terminate(self) -> tuple[int, float]:
        """Asks the process to end; its exit code and how many seconds it took."""
        process = self._running()
        started = clock().monotonic()
        process.send_signal(signal.SIGTERM)
        return process.wait(timeout=60), clock().monotonic() - started

    def wait_end(self) -> int:
        """Waits until the process ends by itself; its exit code."""
        return self._running().wait(timeout=ENDS_SECONDS)

    def pause(self) -> None:
        """Freezes the process."""
        self._running().send_signal(signal.SIGSTOP)

    def resume(self) -> None:
        """Lets a frozen process go on."""
        self._running().send_signal(signal.SIGCONT)

    def ask(self, path: str) -> tuple[int, str]:
        """Status and text of one of the three paths; 0 where nobody answers."""
        connection = http.client.HTTPConnection("127.0.0.1", self._port, timeout=5)
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            return 0, str(error)
        finally:
            connection.close()

    def metric(self, name: str) -> float:
        """The value of a metric, its labels in braces as /metrics writes them; 0 where there is none."""
        for line in self.ask("/metrics")[1].splitlines():
            if line.startswith(f"{name} "):
                return float(line.rsplit(" ", 1)[1])
        return 0.0

    def wait_seen(self, *objects: Json) -> None:
        """Waits until the process knows these objects as they are here, and whatever happened to their kinds before.

        It never hears of kinds that its roles do not watch. Kinds are watched apart: it may hear of a pod first, and of
        the node that was there before it later.
        """
        for one in objects:
            wait_until(partial(self._has_seen, one), f"{self.name} to see {one['kind']} {one['metadata']['name']}")

    def log_size(self) -> int:
        """How many bytes the log has by now."""
        return self.log.stat().st_size if self.log.exists() else 0

    def log_tail(self, since: int = 0, most: int = 6_000) -> str:
        """The end of the log, as far as it was written after a size given."""
        if not self.log.exists():
            return ""
        with self.log.open("rb") as log:
            log.seek(max(since, self.log_size() - most))
            return log.read().decode(errors="replace")

    def stacks(self) -> str:
        """The stacks of all threads; empty if the process does not run. Asking ends it, so it is started again."""
        if not self.is_running:
            return ""
        if sys.platform == "linux":
            resource.prlimit(self.pid, resource.RLIMIT_CORE, (0, 0))
        before = self.log_size()
        self._running().send_signal(signal.SIGABRT)
        self.resume()
        self.wait_end()
        stacks = self.log_tail(since=before, most=REPORTED_BYTES)
        self.start()
        return stacks

    @cached_property
    def _port(self) -> int:
        return free_port()

    def _has_seen(self, one: Json) -> bool:
        watched = {
            (kind.group, kind.name): kind.plural + kind.qualifier
            for kind in REGISTRY
            if kind.roles & set(self._settings.get("DRA_ROLES", DEFAULT_ROLES).split(","))
        }
        resource = watched.get((one["apiVersion"].rpartition("/")[0], one["kind"]))
        if resource is None:
            return True
        return self.metric(f'dra_scheduler_watch_version{{resource="{resource}"}}') >= int(
            one["metadata"]["resourceVersion"]
        )

    def _running(self) -> subprocess.Popen[bytes] | ForkedProcess:
        if self._process is None:
            raise RuntimeError(f"{self.name} was never started")
        return self._process


class Operators:
    """All the processes of a session, so that none outlives it and every log can be shown.

    With `tls` they start as in a cluster. Otherwise they take `Proxy.plain_url`, which is cheaper.
    """

    OPEN: ClassVar[list[Operators]] = []
    """Those of every cluster of this process."""

    def __init__(self, plane: ControlPlane, proxy: Proxy, *, tls: bool = False) -> None:
        self._plane = plane
        self._tls = tls
        self._proxy = proxy
        self._operators: dict[str, RunningOperator] = {}
        self._of_roles: dict[str, RunningOperator] = {}
        self._of_file: dict[str, RunningOperator] = {}
        self._begun: dict[str, int] = {}

    def login_of(self, namespace: str, account: str) -> Path:
        """A kubeconfig of somebody else's service account, for the same server."""
        return self._plane.kubeconfig_for_service_account(namespace, account)

    def __enter__(self) -> Self:
        self.OPEN.append(self)
        return self

    def __exit__(self, *_: object) -> None:
        self.OPEN.remove(self)
        for operator in self._operators.values():
            operator.kill()

    def add(
        self, name: str, *, roles: str, account: str, command: Sequence[str] = PRELOADED, **settings: str
    ) -> RunningOperator:
        """A replica that is not started yet, with the rights of a service account; settings without their prefix."""
        # Tests reuse the names of devices, and say which one it is that a pod gets.
        given = {"DRA_ROLES": roles, "DRA_LEADER_ELECT": "false", "DRA_COOLDOWN_SECONDS": "0"}
        given |= {f"DRA_{key.upper()}": value for key, value in settings.items()}
        operator = self._operators[name] = self._new(name, account, given, command)
        return operator

    def of_role(self, role: str) -> RunningOperator:
        """The one replica that tests share for a role, with its usual settings and its shipped account."""
        if role not in self._of_roles:
            self._of_roles[role] = self.add(role, roles=role, account=f"dra-{role}")
        return self._of_roles[role]

    def kill_roles(self) -> None:
        """Ends the replicas that tests share."""
        for operator in self._of_roles.values():
            operator.kill()

    def of_file(self, name: str, *, roles: str, account: str, **settings: str) -> RunningOperator:
        """A replica as `add` makes it, which the tests of one file share. It ends with the last of them."""
        if name not in self._of_file:
            self._of_file[name] = self.add(name, roles=roles, account=account, **settings)
        return self._of_file[name]

    def end_file(self) -> None:
        """Ends the replicas that the tests of a file have shared."""
        while self._of_file:
            self._of_file.popitem()[1].kill()

    def begin_logs(self) -> None:
        """Lets :meth:`logs` begin here."""
        self._begun = {name: operator.log_size() for name, operator in self._operators.items()}

    def logs(self) -> Iterator[tuple[str, str]]:
        """Title and text of what each replica has said, and of the stacks of those that run."""
        for name, operator in self._operators.items():
            if text := operator.log_tail(since=self._begun.get(name, 0), most=REPORTED_BYTES):
                yield f"log of {name}", text
            if text := operator.stacks():
                yield f"stacks of {name}", text

    def _new(self, name: str, account: str, settings: Mapping[str, str], command: Sequence[str]) -> RunningOperator:
        login = _login(self._plane, self._proxy, account, tls=self._tls)
        return RunningOperator(name, kubeconfig=login, folder=self._plane.folder, settings=settings, command=command)


def run_all(*operators: RunningOperator) -> None:
    """Starts what does not run, wakes what is paused, and waits until all are ready."""
    for operator in operators:
        if operator.is_running:
            operator.resume()
        else:
            operator.start()
    for operator in operators:
        operator.wait_ready()


def _login(plane: ControlPlane, proxy: Proxy, account: str, *, tls: bool) -> Path:
    """A kubeconfig of a service account that reaches the server by way of the proxy."""
    token = service_account_token(plane.client(), OPERATOR_NAMESPACE, account)
    url = proxy.url if tls else proxy.plain_url
    return write_for_token(
        plane.folder / f"{account}-by-{url.partition(':')[0]}.kubeconfig", url=url, ca=proxy.ca, token=token
    )

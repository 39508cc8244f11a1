"""Replicas on the virtual clock, which tests start, ask, stop and kill as they do processes."""

import http.client
import re
import signal
from collections.abc import Mapping, Sequence
from pathlib import Path
from random import Random

from dra_cluster.operators import PRELOADED, Operators, RunningOperator
from dra_cluster.virtual.network import ProxiedLink, VirtualProxy
from dra_cluster.virtual.rights import Rights, rights_of
from dra_controlplane.installation import OPERATOR_NAMESPACE
from dra_controlplane.waiting import wait_until
from dra_operator.metrics import METRICS, REGISTRY
from dra_soak.network import Link
from dra_soak.replica import Replica
from dra_soak.story_site import STEADY
from dra_soak.virtual_loop import ProcessLoop

COUNTED = (
    *(one.name for one in METRICS if one.kind == "counter"),
    *(f"{one.name}_count" for one in METRICS if one.kind == "histogram" and not one.labels),
)
"""Not the histograms with labels, whose series pile up from test to test and would slow each start."""
ALLOCATED = 'dra_scheduler_devices{state="allocated"}'
FOR_EVER = 1e9


class _Process(Replica):
    """A replica with the methods of `subprocess.Popen` that tests use."""

    def __init__(self, proxy: VirtualProxy, rights: Rights, name: str, dice: Random, settings: Mapping[str, str]):
        super().__init__(proxy.network, name, dice, settings)
        self._proxy, self._rights = proxy, rights

    def connect(self, process: ProcessLoop, dice: Random) -> Link:
        return ProxiedLink(self._proxy, self._rights, process, self, dice)

    def poll(self) -> int | None:
        return None if self.is_running else int(bool(self.failures))

    def wait(self, timeout: float = FOR_EVER) -> int | None:
        wait_until(lambda: not self.is_running, f"{self.name} to end", seconds=timeout)
        return self.poll()

    def send_signal(self, number: int) -> None:
        {signal.SIGTERM: self.stop, signal.SIGSTOP: lambda: self.pause(FOR_EVER), signal.SIGCONT: self.resume}[number]()


class VirtualOperator(RunningOperator):
    """All replicas share the metrics of this process. Counters begin at each start; a gauge is the last one set."""

    def __init__(self, process: _Process) -> None:
        super().__init__(process.name, kubeconfig=Path(), folder=Path(), settings=process.environment)
        self._process = process
        self._counted_before: dict[str, float] = {}

    @property
    def failures(self) -> list[str]:
        return self._process.failures

    def start(self) -> None:
        self._counted_before = _samples(*COUNTED)
        self._process.start()

    def ask(self, path: str) -> tuple[int, str]:
        assert path == "/readyz", "only a real process serves that"
        problems = self._process.problems()
        return (http.client.INTERNAL_SERVER_ERROR if problems else http.client.OK), "\n".join(problems)

    def metric(self, name: str) -> float:
        runtime = self._process.runtime
        if runtime is None:
            return 0.0
        if name == ALLOCATED:
            return runtime.view.devices_taken()
        if found := re.fullmatch(r'dra_scheduler_watch_version\{resource="(.+)"\}', name):
            return next((runtime.watches[one.kind].progress for one in runtime.watched if one.name == found[1]), 0)
        series = name.partition("{")[0]
        assert series in COUNTED or not series.endswith(("_count", "_sum", "_bucket")), "it counts earlier tests too"
        return _samples(series).get(name, 0.0) - self._counted_before.get(name, 0.0)

    def log_size(self) -> int:
        return len(self._log())

    def log_tail(self, since: int = 0, most: int = 6_000) -> str:
        return self._log()[since:][-most:]

    def stacks(self) -> str:
        """There are no threads, and the same story can be played again."""
        return ""

    def _log(self) -> str:
        return "".join(f"{line}\n" for line in (*self._process.log, *self.failures))


class VirtualOperators(Operators):
    def __init__(self, proxy: VirtualProxy, kustomizations: Sequence[Path]) -> None:
        super().__init__(None, proxy)
        self._kustomizations, self._dice = kustomizations, Random(0)
        self._all: list[VirtualOperator] = []

    def failures(self) -> list[str]:
        """Why a replica ended by itself, and every exception that one had not expected."""
        return [line for one in self._all for line in one.failures]

    def _new(self, name: str, account: str, settings: Mapping[str, str], command: Sequence[str]) -> VirtualOperator:
        assert command == PRELOADED, "only a real process has a command"
        rights = rights_of(account, *self._kustomizations)
        environment = {"DRA_NAMESPACE": OPERATOR_NAMESPACE, "DRA_IDENTITY": name, **STEADY, **settings}
        self._all.append(VirtualOperator(_Process(self._proxy, rights, name, self._dice, environment)))
        return self._all[-1]


def _samples(*names: str) -> dict[str, float]:
    """The values of the series of these names, as /metrics writes them."""
    found = {}
    for family in REGISTRY.restricted_registry(names).collect():
        for sample in family.samples:
            labels = ",".join(f'{key}="{value}"' for key, value in sorted(sample.labels.items()))
            found[f"{sample.name}{{{labels}}}" if labels else sample.name] = sample.value
    return found

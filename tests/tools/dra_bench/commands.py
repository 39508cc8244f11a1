"""What each reading command of `dra` costs on the full cluster with a backlog, and on its dump."""

import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

import msgspec

from dra_apiserver.http_front import HttpFront
from dra_bench.backlog import BacklogPlay, fresh_processes
from dra_bench.backlog_real import WAITING_PER_NODE, WITHIN_SECONDS, asked_commands, pods_to_ask_about
from dra_bench.backlog_rows import Backlog
from dra_bench.report import Say, Table
from dra_bench.world import Json
from dra_kube.api import PAGE
from dra_scheduling.basics.times import time_of

NODES, FACTOR = 20, 10
RUNS = 3
"""At the smaller size, of which the cheapest counts."""
SETTLE_SECONDS = 10
LISTINGS = ("gangs", "devices", "claims", "nodeclaims", "maintenance", "usage")
COLUMNS = ("command", "nodes", "CPU s", "ten times the size, CPU s")


class CommandCost(msgspec.Struct, frozen=True):
    """The CPU seconds of one process, from its start to its end."""

    kind: str
    nodes: int
    cpu: float


def measure(say: Say, size: int = NODES) -> list[CommandCost]:
    """Time each command at this size, and at ten times that."""
    return [*costs_at(size, RUNS, say), *costs_at(FACTOR * size, 1, say)]


def costs_at(nodes: int, runs: int, say: Say) -> Iterator[CommandCost]:
    """Yield the cost of each command on a cluster of so many nodes."""
    with fresh_processes() as pool:
        now, objects = pool.submit(_played, nodes).result()
    with HttpFront([*objects, _held_lease()], page=PAGE) as server, tempfile.TemporaryDirectory() as folder:
        login, dump = ("--kubeconfig", str(server.kubeconfig(Path(folder)))), Path(folder) / "dump.yaml"
        dump.write_text(_run(("dump", *login))[1])
        pods = [one for one in objects if one["kind"] == "Pod"]
        for name, words in _commands(pods, login, str(dump), now).items():
            yield (found := CommandCost(name, nodes, min(_run(words)[0] for _ in range(runs))))
            say(f"{name}, {nodes:,} nodes: {found.cpu:.2f} s")


def _played(nodes: int) -> tuple[str, list[Json]]:
    """Return the time and the objects, once the scheduler has written its decisions and statuses."""
    play = BacklogPlay(Backlog(nodes, WAITING_PER_NODE * nodes, settle=SETTLE_SECONDS), seed=0)

    async def start() -> None:
        play.others.start()
        await play.start()

    play.site.loop.run(start())
    stored = play.site.stored
    return stored.timestamp(), [one for some in stored.server.store.objects.values() for one in some.values()]


def _held_lease() -> Json:
    spec = {"holderIdentity": "scheduler", "leaseDurationSeconds": 86_400, "renewTime": time_of(time.time())}
    metadata = {"name": "dra-scheduler", "namespace": "default"}
    return {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata, "spec": spec}


def _commands(pods: Sequence[Json], login: Sequence[str], dump: str, now: str) -> Mapping[str, Sequence[str]]:
    shown = ("--now", now, "-o", "table")
    listings = {**asked_commands(*pods_to_ask_about(pods)), **{f"dra {one}": (one,) for one in LISTINGS}}
    return {
        "dra --help": ("--help",),
        **{name: (*words, *login, *shown) for name, words in listings.items()},
        "dra doctor": ("doctor", *login),
        "dra dump": ("dump", *login),
        "dra jobs, of a dump": ("jobs", "-f", dump, *shown),
        "dra check, of a dump": ("check", dump, "-o", "table"),
        "dra simulate, of a dump": ("simulate", dump, *shown),
    }


def _run(words: Sequence[str]) -> tuple[float, str]:
    """Return the CPU seconds and the output of a command. It may end with 1, as a doctor does that has findings."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    command = (sys.executable, "-m", "dra_cli", *words)
    done = subprocess.run(command, capture_output=True, text=True, timeout=WITHIN_SECONDS, check=False)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    if done.returncode not in {0, 1} or "Traceback" in done.stderr:
        raise RuntimeError(f"dra {words[0]} ended with {done.returncode}:\n{done.stderr}")
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, done.stdout


def table(results: Sequence[CommandCost]) -> Table:
    """Return a row for each command, with both sizes."""
    half = len(results) // 2
    pairs = zip(results[:half], results[half:], strict=True)
    return Table(COLUMNS, tuple((one.kind, f"{one.nodes:,}", f"{one.cpu:.2f}", f"{ten.cpu:.2f}") for one, ten in pairs))

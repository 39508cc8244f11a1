"""A replica of the operator on the virtual clock: the product's `Runtime`, without sockets, threads and Kopf."""

import asyncio
import logging
import queue
import threading
import traceback
from collections import deque
from collections.abc import Callable, Mapping
from itertools import chain, repeat
from random import Random
from typing import Any, NoReturn

import structlog
from msgspec.structs import replace

from dra_access.gpu_use.idle_spells import SeriesSource
from dra_access.gpu_use.prometheus import PrometheusServer
from dra_operator.host import HOST, OperatorHost
from dra_operator.providers import MachineProvider
from dra_operator.roles.scheduler.background import FOREGROUND_SECONDS
from dra_operator.roles.scheduler.scheduling_thread import SchedulingThread
from dra_operator.runtime import Runtime
from dra_operator.settings import Settings
from dra_soak.idleness.prometheus import VirtualPrometheus
from dra_soak.network import Link, Network, Weather
from dra_soak.reflector import Reflector
from dra_soak.virtual_loop import ProcessLoop, VirtualLoop

ENVIRONMENT = {
    "DRA_ROLES": "scheduler,binder,nodeclaims,podgroups,kwok",
    "DRA_LEADER_ELECT": "true",
    "DRA_NAMESPACE": "dra-system",
}
TURN_SECONDS = 0.001
SLOW_TURN_SECONDS = 5.0
GRACE_SECONDS = 30.0
"""After so long kubelet kills a process that was told to stop."""
LOG_LINES = 2_000

LONG_SEARCHES, LOST_COPIES, LONGEST_COPY_SECONDS = 0.15, 0.05, 5.0


class Replica(Weather):
    """A pod of the Deployment. Each start is a new process, with a new identity and nothing in its memory."""

    def __init__(self, network: Network, name: str, dice: Random, environment: Mapping[str, str] | None = None) -> None:
        super().__init__()
        self.network, self.name = network, name
        self.environment = {**ENVIRONMENT, **(environment or {})}
        """Read at each start."""
        self.failures: list[str] = []
        """Why a process ended by itself, and every exception that it had not expected."""
        self.log: deque[str] = deque(maxlen=LOG_LINES)
        self.wall_offset, self.clock_rate = 0.0, 1.0
        self.prometheus = VirtualPrometheus(network.loop)
        """What it reads with DRA_PROMETHEUS_URL."""
        self.provider: MachineProvider | None = None
        """With it, the process runs only that provider's launcher."""
        self._dice = Random(dice.getrandbits(64))
        self._lives = 0
        self._life: Life | None = None
        network.server.add_namespace(self.environment["DRA_NAMESPACE"])
        _take_over_the_log(network.loop)

    @property
    def is_running(self) -> bool:
        """Whether there is a process, be it paused or stopping."""
        return self._life is not None and not self._life.loop.has_ended

    @property
    def runtime(self) -> Runtime | None:
        """That of the running process."""
        return self._life.runtime if self._life is not None and self.is_running else None

    @property
    def leads(self) -> set[str]:
        """The roles in which it would write at this moment."""
        if self._life is None or (runtime := self.runtime) is None:
            return set()
        return set(self._life.loop.context.copy().run(runtime.leading))

    def problems(self) -> tuple[str, ...]:
        """Return what /readyz would say."""
        if self._life is None or (runtime := self.runtime) is None:
            return ("not running",)
        return self._life.loop.context.copy().run(runtime.problems)

    def start(self) -> None:
        """Start a process, unless there is one."""
        if not self.is_running:
            self._lives += 1
            environment = {"DRA_IDENTITY": f"{self.name}-{self._lives}", **self.environment}
            self.note("started")
            self._life = self.new_life(Settings.from_environment(environment), Random(self._dice.getrandbits(64)))

    def new_life(self, settings: Settings, dice: Random) -> Life:
        """Return a process that has just been started."""
        return Life(self, settings, dice)

    def kill(self) -> None:
        """SIGKILL: nothing more is sent, and what was sent may still arrive."""
        if self._life is not None and self._befalls("kill"):
            self._life.loop.end()

    def stop(self) -> None:
        """SIGTERM. It is running until it has ended, for `GRACE_SECONDS` at most."""
        if self._life is not None and self._befalls("stop"):
            self._life.terminate()

    def pause(self, seconds: float) -> None:
        """SIGSTOP, and SIGCONT after so long."""
        if self._life is not None and self._befalls("pause", seconds):
            self._life.loop.pause(seconds)

    def resume(self) -> None:
        """SIGCONT."""
        if self._life is not None:
            self._life.loop.resume()

    def connect(self, process: ProcessLoop, dice: Random) -> Link:
        """Return the way from a new process to the server."""
        return Link(self.network, process, self, dice)

    def skew(self, seconds: float, rate: float = 1.0) -> None:
        """Set the machine's time of day so far ahead of the true one, and let its timers run at this rate."""
        self.wall_offset, self.clock_rate = seconds, rate
        if self._life is not None and self._befalls("skew", seconds):
            self._life.loop.set_rate(rate)

    def cut_off(self, seconds: float) -> None:
        """Let nothing pass between this machine and the server for so long."""
        self._befalls("cut_off", seconds)
        self.cut_off_until = max(self.cut_off_until, self.network.loop.now + seconds)

    def hold_back(self, kind: str, seconds: float) -> None:
        """Let no event of one kind arrive for so long, as from a watch cache that is behind."""
        self._befalls("hold_back", seconds)
        self.stale_until[kind] = max(self.stale_until.get(kind, 0.0), self.network.loop.now + seconds)

    def expire(self, seconds: float) -> None:
        """Let the watches miss all events for so long, and then have to list anew."""
        self._befalls("expire", seconds)
        self.expired_until = max(self.expired_until, self.network.loop.now + seconds)

    def note(self, line: str) -> None:
        """Add a line to the log, with the time of the world."""
        self.log.append(f"{self.network.loop.now:12.3f} {self.name} {line}")

    def _befalls(self, fault: str, seconds: float | None = None) -> bool:
        if self.is_running:
            self.counts[fault] += 1
            self.note(fault.upper() + ("" if seconds is None else f" {seconds:.1f} s"))
        return self.is_running


class _Inbox(queue.SimpleQueue[Any]):
    """Says when something is put in."""

    wake: Callable[[], None] | None = None

    def put(self, item: Any, *_: Any) -> None:
        super().put(item)
        if self.wake is not None:
            self.wake()


class Turns:
    """Calls the turns of a scheduling thread on the loop. Each takes time, and its results arrive at its end."""

    def __init__(self, thread: SchedulingThread, link: Link) -> None:
        self._thread, self._link, self._loop = thread, link, link.process
        self.has_ended = asyncio.Event()
        self._is_waiting = False
        self._next = self._loop.call_soon(self._turn)
        assert isinstance(thread.inbox, _Inbox)
        thread.inbox.wake = self._wake

    def _wake(self) -> None:
        if self._is_waiting:
            self._next.cancel()
            self._take_turn_soon()

    def _take_turn_soon(self) -> None:
        self._is_waiting = False
        self._next = self._loop.call_soon_threadsafe(self._turn)

    def timed_turn(self) -> tuple[bool, float]:
        """Have a turn, and return whether the thread goes on, and how long the turn took."""
        link = self._link
        seconds = (SLOW_TURN_SECONDS if link.fault(("slow_thread",)) else TURN_SECONDS) * link.dice.random()
        self._loop.threads_lag_until = link.world.now + seconds
        return self._thread.turn(), seconds

    def _turn(self) -> None:
        loop, thread = self._loop, self._thread
        self._is_waiting = False
        if loop.has_ended:
            return
        try:
            goes_on, seconds = self.timed_turn()
        except Exception:
            loop.call_soon(loop.end)
            raise
        if not goes_on:
            loop.call_soon_threadsafe(self.has_ended.set)
        elif thread.inbox.empty() and (patience := thread.patience()) > seconds:
            self._is_waiting, self._next = True, loop.call_later(patience, self._take_turn_soon)
        else:
            self._take_turn_soon()


class Life(OperatorHost):
    """One process, and the machine as it sees it."""

    loop_kind, turns_kind = ProcessLoop, Turns

    def __init__(self, replica: Replica, settings: Settings, dice: Random) -> None:
        self.replica, self._dice, self._world = replica, dice, replica.network.loop
        self.loop = self.loop_kind(self._world, self.failed, uptime=dice.uniform(1.0, 100_000.0))
        self.loop.set_rate(replica.clock_rate)
        self.monotonic = self.loop.time
        self.runtime: Runtime | None = None
        self._link = replica.connect(self.loop, dice)
        self._turns: dict[threading.Thread, Turns] = {}
        self._stop = asyncio.Event()
        self.loop.context.run(HOST.set, self)
        self.loop.create_task(self._run(settings), context=self.loop.context.copy())

    def wall_time(self) -> float:
        return self._world.wall_time() + self.replica.wall_offset

    def cpu_seconds(self) -> float:
        return 0.0

    def deadline(self, seconds: float) -> Callable[[], bool]:
        """Searches take no time here, so dice say which of them use up the loop's patience."""
        if seconds > FOREGROUND_SECONDS or self._dice.random() > LONG_SEARCHES:
            return lambda: False
        answers = chain(repeat(False, self._dice.randrange(3)), repeat(True))  # noqa: FBT003  the answers themselves
        return answers.__next__

    def run_on_copy(self, work: Callable[[], Any], done: Callable[[Any], None]) -> Callable[[], None]:
        """Search at once, and tell it late or never."""
        result = None if self._dice.random() < LOST_COPIES else work()
        self.loop.call_later(self._dice.uniform(0.0, LONGEST_COPY_SECONDS), done, result)
        return lambda: None

    def new_id(self) -> str:
        return f"{self._dice.getrandbits(128):032x}"

    def gpu_series(self, _: PrometheusServer) -> SeriesSource:
        return self.replica.prometheus.series

    def new_inbox(self) -> queue.SimpleQueue[Any]:
        return _Inbox()

    def start_thread(self, thread: threading.Thread) -> None:
        assert isinstance(thread, SchedulingThread)
        self._turns[thread] = self.turns_kind(thread, self._link)

    async def join_thread(self, thread: threading.Thread, seconds: float) -> None:
        if thread in self._turns:
            await asyncio.wait((asyncio.create_task(self._turns[thread].has_ended.wait()),), timeout=seconds)

    def collect_seldom(self) -> None:
        """The garbage collector belongs to the test."""

    def settle_memory(self) -> None:
        """What is frozen is never freed, and here processes come and go."""

    async def collect_garbage(self) -> None:
        """The garbage collector belongs to the test."""

    def terminate(self) -> None:
        self._stop.set()
        self._world.call_later(GRACE_SECONDS, self.loop.end)

    def failed(self, error: BaseException) -> None:
        self.replica.failures.append("".join(traceback.format_exception(error)))

    async def _run(self, settings: Settings) -> None:
        try:
            provider = self.replica.provider
            settings = settings if provider is None else replace(settings, roles=frozenset())
            runtime = self.runtime = Runtime(
                settings, stop_process=self._gave_up, provider=provider, host=self, transport=self._link
            )
            await runtime.start()
            watching = [asyncio.create_task(Reflector(runtime, one, self._link).run()) for one in runtime.watched]
            done, _ = await asyncio.wait(
                (*watching, asyncio.create_task(self._stop.wait())), return_when=asyncio.FIRST_COMPLETED
            )
            for task in done:
                task.result()
            # Kopf ends its watches before it calls the clean-up.
            for task in watching:
                task.cancel()
            await runtime.stop()
        except Exception as error:  # noqa: BLE001  it ends the process
            self.failed(error)
        finally:
            self.loop.end()

    def _gave_up(self) -> None:
        if self.runtime is not None and not self.loop.has_ended:
            self.replica.failures.append(self.runtime.failure)
            self.terminate()


def _take_over_the_log(loop: VirtualLoop) -> None:
    before = structlog.get_config()
    if _to_replica not in before["processors"]:
        loop.at_end.callback(structlog.configure, **before)
        structlog.configure(
            processors=[_to_replica],
            wrapper_class=structlog.make_filtering_bound_logger(logging.INFO),
            logger_factory=structlog.ReturnLoggerFactory(),
            cache_logger_on_first_use=False,
        )


def _to_replica(_: object, level: str, fields: structlog.typing.EventDict) -> NoReturn:
    life = HOST.get()
    if isinstance(life, Life) and not life.loop.has_ended:
        if fields.pop("exc_info", None):
            life.replica.failures.append(f"{fields}\n{traceback.format_exc()}")
        life.replica.note(" ".join([level, fields.pop("event"), *(f"{key}={one}" for key, one in fields.items())]))
    raise structlog.DropEvent

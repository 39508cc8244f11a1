"""Kopf around the runtime: handlers, registered by importing this, and a program of our own."""

import asyncio
import sys

import kopf
from msgspec.structs import replace

from dra_operator.logs import configure, log
from dra_operator.providers import MachineProvider
from dra_operator.runtime import Runtime
from dra_operator.settings import Settings
from dra_operator.watch.handlers import register

if sys.platform == "win32":
    from asyncio import new_event_loop
else:
    from uvloop import new_event_loop

_log = log("program")

register(Runtime)


def run(settings: Settings, provider: MachineProvider | None = None) -> int:
    """Run the operator until it is told to stop; return the exit code. A provider takes the place of its roles."""
    if provider is not None:
        settings = replace(settings, roles=frozenset())
    configure(settings)
    try:
        with asyncio.Runner(loop_factory=new_event_loop) as runner:
            return runner.run(_operate(settings, provider))
    except Exception as error:  # noqa: BLE001  the last line of a process that ends by it
        _log.error("ended by an error", error=repr(error))
        return 1


async def _operate(settings: Settings, provider: MachineProvider | None) -> int:
    stop = asyncio.Event()
    runtime = Runtime(settings, stop_process=stop.set, provider=provider)
    memo = kopf.Memo(runtime=runtime, stop_flag=stop)
    await kopf.operator(clusterwide=True, standalone=True, memo=memo, stop_flag=stop)
    return 1 if runtime.failure else 0

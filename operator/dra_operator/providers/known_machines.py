"""What a provider has last said of each machine, so that it is asked again only after a change."""

import asyncio
from collections.abc import Awaitable, Callable

import msgspec
from msgspec.structs import replace

from dra_kube.errors import ApiError
from dra_operator.providers.machine_port import MachineOrder, MachineProvider, ProviderError, ProviderMachine

CALL_SECONDS = 120.0


class _Known(msgspec.Struct):
    """An answer of the provider. A signal takes it out of the table, even while it is on its way."""

    machine: ProviderMachine | None = None
    is_created: bool = False
    """Whether `create` gave it: a machine that is only listed may lack parts."""
    is_deleted: bool = False

    @property
    def is_staying(self) -> bool:
        """Whether `delete` has had no effect that shows."""
        return self.is_deleted and self.machine is not None and not self.machine.is_deleting


class KnownMachines:
    """The provider behind a memory. Every call raises `ProviderError`, whatever the provider has raised."""

    def __init__(self, provider: MachineProvider, changed: Callable[[str], None]) -> None:
        self._provider = provider
        self._changed = changed
        self._known: dict[str, _Known] = {}
        self._listed: dict[str, ProviderMachine] = {}
        self._touched: set[str] | None = None
        """While a list is under way, the names of which something newer is known."""

    def signal(self, name: str) -> None:
        """Take note that a machine has changed."""
        self.forget(name)
        self._changed(name)

    def forget(self, name: str) -> None:
        """Ask the provider the next time."""
        self._known.pop(name, None)
        if self._touched is not None:
            self._touched.add(name)

    def clear(self) -> None:
        """Forget everything."""
        self._known.clear()

    def has(self, name: str) -> bool:
        """Whether a machine of that name is known to exist."""
        return name in self._known and self._known[name].machine is not None

    def is_missing(self, name: str) -> bool:
        """Whether the provider was asked for a machine of that name, and has shown none."""
        return name in self._known and self._known[name].machine is None

    async def create(self, order: MachineOrder) -> ProviderMachine:
        """Return the machine of the order, which is made unless it was."""
        known = self._known.get(order.name)
        if known is not None and known.is_created and known.machine is not None:
            return known.machine
        known = self._known[order.name] = _Known(is_created=True)
        known.machine = await self._call(self._provider.create(order), order.name)
        return known.machine

    async def get(self, name: str) -> ProviderMachine | None:
        """Return the machine; None never comes from a list, which may be behind."""
        known = self._known.get(name)
        if known is None:
            known = self._known[name] = _Known()
            known.machine = await self._call(self._provider.get(name), name)
        return known.machine

    async def delete(self, machine: ProviderMachine, *, is_drained: bool) -> bool:
        """Go on to remove the machine, and return whether nothing is left of it."""
        name = machine.name
        if name in self._known and self._known[name].is_deleted:
            return False
        await self._call(self._provider.delete(machine, is_drained=is_drained), name)
        self.forget(name)
        left = await self.get(name)
        if left is None or left.claim_uid != machine.claim_uid:
            return True
        if name in self._known:
            self._known[name].is_deleted = True
        return False

    async def sweep(self) -> None:
        """List the machines, and enqueue those that are not as they were known, or still have to go."""
        touched: set[str] = set()
        self._touched = touched
        try:
            listed = {one.name: one for one in await self._call(self._provider.list())}
        finally:
            self._touched = None
        before, self._listed = self._listed, listed
        for name in sorted((listed.keys() | self._known.keys()) - touched):
            known, machine = self._known.get(name), listed.get(name)
            if known is None:
                self._known[name] = _Known(machine)
                self._changed(name)
            elif _is_news(machine, known.machine, before.get(name)) or known.is_staying:
                self.signal(name)

    async def _call[T](self, call: Awaitable[T], name: str = "") -> T:
        try:
            async with asyncio.timeout(CALL_SECONDS):
                return await call
        except Exception as error:
            self.forget(name)
            if isinstance(error, ProviderError):
                raise
            raise ProviderError(str(error) if isinstance(error, ApiError) else repr(error)) from error


def _is_news(listed: ProviderMachine | None, known: ProviderMachine | None, before: ProviderMachine | None) -> bool:
    """Whether a list reports a change. It may have other words for a machine than `get` has, time and again."""
    if listed is None or known is None or listed != before:
        return listed != known
    return replace(listed, reason=known.reason, message=known.message, image_id=known.image_id) != known

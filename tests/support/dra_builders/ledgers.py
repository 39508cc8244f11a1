"""A short way to fill a ledger."""

from collections.abc import Iterable

from dra_scheduling.devices.ledger import Held, Holder, Ledger, Share, Source
from dra_scheduling.model.ids import DeviceID


def hold(
    ledger: Ledger, source: Source, holder: Holder, devices: Iterable[DeviceID], shares: Iterable[Share] = ()
) -> None:
    """Let `source` say that `holder` has these devices and shares and nothing else; it replaces what it said."""
    ledger.put(source, Held(holder, tuple(devices), tuple(shares)))

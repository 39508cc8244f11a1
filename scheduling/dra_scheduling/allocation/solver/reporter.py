"""Reports the steps of a search with the API's names of requests and devices."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Protocol

from dra_scheduling.allocation.claims.flat_requests import FlatRequest
from dra_scheduling.allocation.solver.search_space import SearchSpace
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.model.ids import DeviceID


class Reporter(Protocol):
    """An observer of each step of a search, by names; claims are called as in messages."""

    def took(self, claim: str, request: str, device: DeviceID) -> None:
        """A device was taken for a request."""

    def gave_back(self, claim: str, request: str, device: DeviceID) -> None:
        """It led nowhere."""

    def ruled_out(self, requests: Sequence[tuple[str, str]], refusal: Refusal) -> None:
        """These requests, each by claim and name or alternative, cannot be served together; the refusal proves it."""


@dataclass(slots=True)
class NamedSteps:
    """Translates the numbers of one search for a reporter."""

    asks: Sequence[FlatRequest]
    search_space: SearchSpace
    reporter: Reporter

    def took(self, demand: int, device: int) -> None:
        """Report a device that was taken."""
        self.reporter.took(*self._names(demand, device))

    def gave_back(self, demand: int, device: int) -> None:
        """Report a device that was given back."""
        self.reporter.gave_back(*self._names(demand, device))

    def _names(self, demand: int, device: int) -> tuple[str, str, DeviceID]:
        ask = self.asks[demand]
        pool, bit = next(self.search_space.parts(device))
        return ask.claim.name, ask.alternative.name, DeviceID(*pool.key, pool.device(bit.bit_length() - 1).name)

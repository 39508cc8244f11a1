"""Machines that have failed lately and are not made for the time being."""

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property

import msgspec

from dra_scheduling.basics.refusals import ClusterEvent, ReasonFacts, Refusal, in_short
from dra_scheduling.basics.requirements import Requirement, Requirements
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.instancetypes import CAPACITY_TYPE_LABEL, ZONE_LABEL
from dra_scheduling.inventory import MachineTable
from dra_scheduling.model.crds.instancetypes import INSTANCE_TYPE_LABEL, FailedOffering, Failure, InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.nodeclaims.conditions import is_own
from dra_scheduling.nodeclaims.launch_failures import FIRST_PAUSE, failed, has_failed, in_offerings

MOST_NAMED = 3
REASONS = {
    Failure.LAUNCH: "NodesNotLaunched",
    Failure.REGISTRATION: "NodesNotRegistered",
    Failure.DEVICES: "DevicesNotPublished",
}
"""The messages for pods, the worst first."""
DEEDS = {
    Failure.LAUNCH: "launch",
    Failure.REGISTRATION: "become usable nodes",
    Failure.DEVICES: "provide usable devices",
}


class TypeBackoff(msgspec.Struct, frozen=True, kw_only=True):
    """A machine of a table, as a bit, that is backed off because others like it have failed.

    `until` is RFC 3339 text, empty while its type does not say so yet. Without an `offering` it holds for all.
    `answer` is what the provider said of a launch.
    """

    machine: int
    name: str
    failure: Failure
    until: str
    offering: FailedOffering | None = None
    answer: str = ""

    @property
    def term(self) -> tuple[Requirement, ...]:
        """The labels of the nodes that it holds for."""
        if self.offering is None:
            return ()
        labels = {ZONE_LABEL: self.offering.zone, CAPACITY_TYPE_LABEL: self.offering.capacity_type}
        return tuple(Requirements.of_labels(labels).by_key.values())


class TypeBackoffs(msgspec.Struct, frozen=True):
    """The machines of a table that are backed off: for pods with devices, or for all."""

    every: tuple[TypeBackoff, ...] = ()

    def within(self, requirements: Requirements) -> TypeBackoffs:
        """Return the back-offs of offerings that a provider could choose under these requirements."""
        if not self.every:
            return self
        return TypeBackoffs(tuple(one for one in self.every if requirements.conflict(one.term) is None))

    def among(self, types: int, *, has_devices: bool) -> tuple[TypeBackoff, ...]:
        """Return the back-offs of these machines that hold for a pod."""
        return tuple(one for one in self.every if one.machine & types and (has_devices or _is_for_all(one)))

    def left(self, types: int, *, has_devices: bool) -> int | Refusal:
        """Return the machines that are not backed off, or why there is none; `types` are not empty."""
        backed_off = self.among(types, has_devices=has_devices) if self.every else ()
        left = types
        for one in backed_off:
            left &= ~one.machine
        return left or refusal_of(backed_off, "its instance types")

    def describe(self, types: int, *, has_devices: bool) -> str:
        """Return which of these machines are backed off and until when, for people."""
        backed_off = self.among(types, has_devices=has_devices)
        names = list(dict.fromkeys(one.name for one in backed_off))
        said = f"{in_short(names, MOST_NAMED)} would serve it and {'has' if len(names) == 1 else 'have'}"
        return f"{said} failed to {_deeds(backed_off)} lately{_end(backed_off)}"


class BackoffIndex:
    """The types in back-off at a moment, from their status and from NodeClaims. `now` is RFC 3339 text."""

    def __init__(self, cluster: Cluster, now: str) -> None:
        self._cluster = cluster
        self._now = seconds_of(now)
        self._known: dict[tuple[MachineTable, tuple[Failure, ...]], TypeBackoffs] = {}

    @cached_property
    def _failed(self) -> dict[tuple[Failure, str], list[NodeClaim]]:
        """The failed NodeClaims by instance type; not needed by a what-if whose pods all fit on existing nodes."""
        found: dict[tuple[Failure, str], list[NodeClaim]] = {}
        for claim in self._cluster.inventory.claims.values():
            if any(end <= self._now for end in backoff_ends(claim)):
                continue
            for failure in _failures_of(claim):
                kind = claim.metadata.labels.get(INSTANCE_TYPE_LABEL, "")
                found.setdefault((failure, kind), []).append(claim)
        return found

    def of(self, table: MachineTable, failures: tuple[Failure, ...] = tuple(REASONS)) -> TypeBackoffs:
        """Return the machines of the table that are backed off because of such failures."""
        if (table, failures) not in self._known:
            self._known[table, failures] = self._read(table, failures)
        return self._known[table, failures]

    def _read(self, table: MachineTable, failures: tuple[Failure, ...]) -> TypeBackoffs:
        backoffs: list[TypeBackoff] = []
        for number, machine in enumerate(table.machines):
            value = self._cluster.inventory.instance_type(machine.instance_type)
            if value is not None and (self._failed or any(value.status.backoff_ends())):
                backoffs += (
                    TypeBackoff(
                        machine=1 << number, name=value.name, failure=failure, until=until, offering=one, answer=answer
                    )
                    for failure in failures
                    for until, offerings, answer in self._backoffs_of(value, failure)
                    for one in _short_of_all(offerings, value) or (None,)
                )
        return TypeBackoffs(tuple(backoffs))

    def _backoffs_of(
        self, value: InstanceType, failure: Failure
    ) -> Iterator[tuple[str, tuple[FailedOffering, ...], str]]:
        until = value.status.row(failure)[1]
        if until and seconds_of(until) > self._now:
            answer = value.status.launch_failure_message if failure is Failure.LAUNCH else ""
            yield time_of(seconds_of(until)), value.status.failed_offerings(failure), answer
        # That a machine failed is written first, and what it means for its type then.
        for claim in self._failed.get((failure, value.instance_type), ()):
            change = failed(value, claim, failure, time_of(self._now))
            if change is not None and value.belongs_to(claim.spec.node_class_ref.name):
                yield "", change.offerings, change.message


def backoff_ends(value: InstanceType | NodeClaim | None) -> tuple[float, ...]:
    """Return when the back-offs end that the object is the reason for, if it stays as it is."""
    if isinstance(value, InstanceType):
        return tuple(map(seconds_of, value.status.backoff_ends()))
    if value is None or not value.metadata.is_deleting or not _failures_of(value):
        return ()
    # It was counted before it was deleted, and a machine may take for ever to go.
    return (seconds_of(value.metadata.deletion_timestamp) + FIRST_PAUSE,)


def _failures_of(claim: NodeClaim) -> list[Failure]:
    return [failure for failure in REASONS if has_failed(claim, failure)] if is_own(claim) else []


def _short_of_all(offerings: tuple[FailedOffering, ...], value: InstanceType) -> tuple[FailedOffering, ...]:
    """Return the failed offerings, or none, which means the whole type, where it has no others."""
    every = (FailedOffering(zone=one.zone, capacity_type=one.capacity_type) for one in value.spec.offerings)
    return () if all(one in offerings for one in every) else offerings


def refusal_of(backed_off: Iterable[TypeBackoff], who: str) -> Refusal:
    """Return that machines cannot be had during their back-off, and when the first of them can."""
    backed_off = tuple(backed_off)
    reason = next(word for failure, word in REASONS.items() if any(one.failure is failure for one in backed_off))
    message = f"{who} have failed to {_deeds(backed_off)} lately{_end(backed_off)}"
    facts = ReasonFacts(answer=last_answer(backed_off))
    return Refusal(reason=reason, message=message, wake=ClusterEvent.NODE | ClusterEvent.SUPPLY, facts=facts)


def last_answer(backed_off: Sequence[TypeBackoff]) -> str:
    """Return what a provider has said about the launch of one of these machines, or nothing."""
    return next((one.answer for one in reversed(backed_off) if one.answer), "")


def _is_for_all(backoff: TypeBackoff) -> bool:
    return backoff.failure is not Failure.DEVICES


def _deeds(backed_off: tuple[TypeBackoff, ...]) -> str:
    return " or to ".join(text for failure, text in DEEDS.items() if any(one.failure is failure for one in backed_off))


def _end(backed_off: tuple[TypeBackoff, ...]) -> str:
    """Return where machines are backed off, when the first is tried again (the later of two ends), and why."""
    ends: dict[int, str] = {}
    for one in backed_off:
        ends[one.machine] = max(one.until, ends.get(one.machine, ""))
    known = [end for end in ends.values() if end]
    offerings = [one.offering for one in backed_off if one.offering is not None]
    where = in_offerings(offerings) if len(offerings) == len(backed_off) else ""
    when = f", next try at {min(known)}" if known else ""
    why = f" ({answer})" if (answer := last_answer(backed_off)) else ""
    return f"{where}{when}{why}"

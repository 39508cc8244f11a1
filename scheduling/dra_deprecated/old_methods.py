"""Methods that classes no longer have, as bases of those classes and in terms of what replaced them."""

# ruff: noqa: ANN401  the types are those of the library, which stands on this package
from collections.abc import Callable, Iterable, Iterator
from functools import reduce
from importlib import import_module
from operator import or_
from typing import Any

from dra_deprecated.old_members import OldAttribute, old_arguments, warn

Mark = dict[object, tuple[object, Callable[[], None]]]
"""For each source of a ledger: what it held, and what lets it hold that again."""


class OldMachineTable:
    """What `MachineTable` had."""

    __slots__ = ()
    kin = OldAttribute("machine_class")
    kin_in = OldAttribute("classes_in")
    kin_names = OldAttribute("class_names")
    fitting = OldAttribute("most_room.fitting")
    most = OldAttribute("most_room.most")


class OldNodePool:
    """What `PoolOnNode` had as `NodePool`."""

    __slots__ = ()
    sights = OldAttribute("slice_views")
    stock = OldAttribute("free_devices")
    stock_with = OldAttribute("free_devices_with")
    likeness = OldAttribute("signature")
    kept_likeness = OldAttribute("cached_signature")
    face_with = OldAttribute("content_with")

    @classmethod
    def on_old_name(cls: Any) -> None:
        """Let the constructor take its old keyword. Only a program that says `NodePool` pays for that."""
        if not hasattr(cls.__init__, "old_arguments"):
            cls.__init__ = old_arguments(sights="slice_views")(cls.__init__)

    @old_arguments(stock="free_devices")
    def roomy(self: Any, wish: Any, free_devices: Any) -> Any:
        """Return `roomy_for`."""
        return self.roomy_for(wish, free_devices)

    @old_arguments(stock="free_devices")
    def available(self: Any, wish: Any, free_devices: Any) -> Any:
        """Return `available_for`."""
        return self.available_for(wish, free_devices)


class OldPublished:
    """What `Published` had."""

    __slots__ = ()
    spots = OldAttribute("device_groups")

    @old_arguments(piece="indexed_slice")
    def counts(self: Any, indexed_slice: Any) -> Any:
        """Return `is_counted`."""
        return self.is_counted(indexed_slice)

    @old_arguments(spots="device_groups")
    def lay(self: Any, device_groups: Any) -> Any:
        """Return `pools_with`."""
        return self.pools_with(device_groups)


class OldLedger:
    """What `Ledger` had before there were statements. A mark costs as much as the ledger holds."""

    __slots__ = ("_marks",)

    def mark(self: Any) -> Mark:
        """Return the present as a point to come back to."""
        warn("Ledger", "mark", "Cluster.statement")
        mark = {source: (held, self._setter(source)) for source, held in self.held.items()}
        self._marks = [*getattr(self, "_marks", ()), mark]
        return mark

    def rewind(self: Any, mark: Mark) -> None:
        """Undo everything since `mark`, which stays valid. A mark of settled or undone history is a ValueError."""
        warn("Ledger", "rewind", "Cluster.statement")
        place = next((number for number, one in enumerate(getattr(self, "_marks", ())) if one is mark), None)
        if place is None:
            raise ValueError("the history that this mark belongs to is settled or undone")
        del self._marks[place + 1 :]
        for source, (held, put_back) in mark.items():
            if self.held.get(source) is not held:
                put_back()
        for source in self.held.keys() - mark.keys():
            self.release(source)

    def settle(self: Any) -> None:
        """Make everything so far final: marks end."""
        warn("Ledger", "settle", "Cluster.statement")
        self._marks = []


class OldOutlook:
    """What `DisruptionView` had as `Outlook`."""

    __slots__ = ()

    def without(self: Any, nodes: frozenset[str], moved: Iterable[Any]) -> Any:
        """Return how a plan sees the cluster if these nodes go and these pods are placed anew."""
        warn("DisruptionView", "without", "take_away")
        with self.cluster.statement() as statement:
            return self.take_away(statement, nodes & self.cluster.nodes.keys(), tuple(moved))

    def order_of(self: Any, shape: Any, budget: Any) -> tuple[str, ...]:
        """Return the nodes that take pods of the class as things stand, the best first."""
        warn("DisruptionView", "order_of", "Statement.evaluate")
        with self.cluster.statement() as statement:
            return tuple(statement.evaluate(shape, budget))

    def loosened(self: Any, pods: Iterable[Any], replanning: Any) -> Any:
        """Return the nodes that may reach devices which the pods would leave behind."""
        warn("DisruptionView", "loosened", "take_away")
        claims = (claim for pod in pods for claim in self._claims.get(pod.metadata.uid, ()))
        reaches = map(self.cluster.pools.reach_of_device, _devices(filter(replanning.concerns, claims)))
        return reduce(or_, reaches, import_module("dra_scheduling.devices").NO_NODE)

    def reached(self: Any, reach: Any, besides: Iterable[str]) -> list[str]:
        """Return the initialized nodes among those that something concerns, by name, without some."""
        warn("DisruptionView", "reached", "Statement.evaluate")
        return sorted((self._ready if reach.is_everywhere else reach.nodes & self._ready).difference(besides))


class OldKwokWriter:
    """What `KwokWriter` had before all providers shared a launcher."""

    __slots__ = ()

    async def decide(self, claim: Any, labels: Any) -> None:
        """Write which machine a NodeClaim gets, and that the machine has to go before it."""
        await self._launch_writer("decide").decide(claim, "kwok", labels)

    async def show(self, claim: Any, status: Any) -> None:
        """Write into the status of a NodeClaim."""
        await self._launch_writer("show").show(claim, status)

    async def delete_claim(self, claim: Any) -> None:
        """Delete the NodeClaim, and no other of its name."""
        await self._launch_writer("delete_claim").delete_claim(claim)

    async def release(self, claim: Any) -> None:
        """Let the NodeClaim go."""
        await self._launch_writer("release").release(claim)

    async def uid_of_node(self: Any, claim: Any) -> str | None:
        """Return the UID of the node that is the NodeClaim's machine, None where the server has none."""
        warn("KwokWriter", "uid_of_node", "node")
        node = await self.node(claim.name)
        wanted = import_module("dra_operator.roles.kwok.objects").provider_id(claim)
        return str(node["metadata"]["uid"]) if (node.get("spec") or {}).get("providerID") == wanted else None

    async def is_name_taken(self: Any, claim: Any) -> bool:
        """Whether the server has a node of the NodeClaim's name, whatever its machine is."""
        warn("KwokWriter", "is_name_taken", "node")
        return bool(await self.node(claim.name))

    def _launch_writer(self: Any, method: str) -> Any:
        warn("KwokWriter", method, f"LaunchWriter.{method}", 3)
        # None of these methods tells of an Event, so it needs no recorder.
        return import_module("dra_operator.providers.writer").LaunchWriter(self._api, None)


class OldNodeIndex:
    """What `NodeIndex` had."""

    __slots__ = ()

    def machines_in_use(self: Any) -> Any:
        """Return how many machines there are of each offering."""
        reservations = import_module("dra_scheduling.inventory.capacity_reservations")
        warn("NodeIndex", "machines_in_use", f"{reservations.__name__}.machines_in_use")
        claims = self._cache.of_kind(import_module("dra_scheduling.model.crds.nodeclaims").NodeClaim)
        nodes = self._cache.of_kind(import_module("dra_scheduling.model.pods").Node)
        return reservations.machines_in_use(claims, nodes)


def _devices(claims: Iterable[Any]) -> Iterator[object]:
    allocations = filter(None, (claim.status.allocation for claim in claims))
    return (result.device_id for allocation in allocations for result in allocation.devices.results)

"""Tells the histories' judge of removals what is stored about the NodePool. One view without a fault is enough."""

from collections import Counter
from collections.abc import Iterator
from copy import deepcopy
from datetime import datetime
from math import inf

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books
from dra_histories.checker.removals import Removals
from dra_soak.checker.records import held
from dra_soak.checker.trouble import Trouble
from dra_soak.cluster_objects import EDITION, POOL
from dra_soak.plans import LONGEST_SKEW
from dra_soak.stored import decision_of, is_being_deleted
from dra_soak.virtual_loop import EPOCH

Faults = Iterator[tuple[str, str]]


class MachineJudge:
    """Keeps a history of its own, with the events that only that judge reads."""

    def __init__(self, world, trouble: Trouble, broken, counts: Counter) -> None:
        self._world, self._trouble, self._broken, self._counts = world, trouble, broken, counts
        self._history: ev.History = []
        self._books = Books()
        self._removals = Removals(self._books)
        self._closed_at: dict[str, float] = {}
        self.by_kind = {"NodePool": self._pool, "Node": self._node, "NodeClaim": self._claim, "HoldSet": self._holds}
        world.readers.append(self._read)

    def overdue(self) -> Faults:
        """Yield the expired and drifted nodes that should have gone by now."""
        self._books.now, self._books.down_until = self._world.now, self._trouble.ends_at
        return self._removals.overdue()

    def _read(self, event: ev.Event) -> None:
        now = self._world.now
        if isinstance(event, ev.NodeSet) and event.name.startswith(POOL):
            event, self._closed_at[event.name] = event._replace(is_closed=event.is_cordoned), now
        faults = self._add(event)
        for fault in () if isinstance(event, ev.Bound) and self._may_seem_open(event) else faults:
            self._broken(*fault)

    def _may_seem_open(self, bound: ev.Bound) -> bool:
        """Whether the node was closed too recently for the pod's scheduler. The second one decides long before."""
        is_recent = self._closed_at.get(bound.node, -inf) >= self._trouble.oldest_view(self._world.now)
        is_rivals = self._books.pods[bound.pod].gang.workload.is_rivals
        return is_rivals or (is_recent and self._books.nodes[bound.node].is_closed)

    def _add(self, event: ev.Event) -> list[tuple[str, str]]:
        books = self._books
        books.now, books.down_until = self._world.now, self._trouble.ends_at
        faults = [*self._removals.see(event)]
        self._history.append((books.now, event))
        books.add(event)
        return faults

    def _pool(self, _: dict | None, new: dict | None) -> None:
        if new and (template := _template(new["spec"]["template"])) != self._books.upkeep.template:
            self._add(ev.Upkeep(template))

    def _holds(self, *_: dict | None) -> None:
        if self._books.bought:
            self._add(held(self._world.stored, self._books))

    def _node(self, old: dict | None, new: dict | None) -> None:
        stored = self._world.stored
        if old is None and (claim := stored.get("NodeClaim", "", name := new["metadata"]["name"])):
            kind = stored.get("InstanceType", "", new["metadata"]["labels"]["node.kubernetes.io/instance-type"])
            since = datetime.fromisoformat(claim["metadata"]["creationTimestamp"]).timestamp() - EPOCH
            replaced = tuple(decision_of(claim, "replaces").get("nodeClaims", ()))
            self._add(ev.Bought(name, since, float(kind["spec"]["offerings"][0]["price"]), _template(claim), replaced))

    def _claim(self, old: dict | None, new: dict | None) -> Faults:
        if is_being_deleted(old, new) and not self._world.stored.is_ours:
            decision = decision_of(old)
            removal = ev.Removes(
                old["metadata"]["name"], decision.get("reason", ""), (*decision.get("nodeClaims", ()),)
            )
            self._counts[f"removed: {removal.reason or 'otherwise'}"] += 1
            faults = _faults_of(removal, self._books, self._removals, self._world.now)
            if faults and all(_faults_of(removal, *view) for view in self._views()):
                yield from faults
            self._add(removal)

    def _views(self) -> Iterator[tuple[Books, Removals, float]]:
        """Yield the present by a clock that is ahead, and each moment that the scheduler may have taken for it."""
        yield self._books, self._removals, self._world.now + 2 * LONGEST_SKEW
        books, since = Books(), self._trouble.oldest_view(self._world.now)
        removals = Removals(books)
        for time, event in self._history:
            if time >= since:
                yield books, removals, time
                yield books, removals, self._world.now + 2 * LONGEST_SKEW
            books.now = time
            [*removals.see(event)]
            books.add(event)


def _faults_of(removal: ev.Removes, books: Books, removals: Removals, time: float) -> list[tuple[str, str]]:
    """Judge a removal with its drain, which nothing stops once it has begun."""
    books.now, trial = time, deepcopy(removals, {id(books): books})
    if removal.node not in books.bought:
        return []
    pods = (one.made.pod for one in books.pods.values() if one.runs and one.node == removal.node)
    return [
        fault for event in (removal, *(ev.Evicted(one, ev.NODE_DRAINED) for one in pods)) for fault in trial.see(event)
    ]


def _template(raw: dict) -> ev.Template:
    """Return the terms of a NodeClaim, or of the template for one."""
    lifetime, grace = raw["spec"]["expireAfter"], raw["spec"].get("terminationGracePeriod")
    edition = int(raw["metadata"]["labels"][EDITION])
    return ev.Template(edition, inf if lifetime == "Never" else int(lifetime[:-1]), grace and int(grace[:-1]))

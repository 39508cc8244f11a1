"""Plays one life: does each step, and follows its objects until they are in the expected state."""

import queue
import time

from dra_cluster.machines import NODE_CLAIMS
from dra_cluster.mirror import EVENTS, PODS
from dra_cluster.world import NODES
from dra_controlplane.client import Json
from dra_machines.expectations import DO_NOT_DISRUPT, condition, differences, state_of
from dra_machines.kubelets import Kubelets
from dra_machines.life import MachineType
from dra_machines.site import Site, own_node_class
from dra_machines.way import Way


class Play:
    """Acts when it is called, and hears of its objects through `events`. What goes wrong is an `AssertionError`."""

    def __init__(self, site: Site, way: Way) -> None:
        self.site, self._way = site, way
        self.events: queue.SimpleQueue[tuple[str, str, Json]] = queue.SimpleQueue()
        self.number = 0
        """Of the present step, from 1."""
        self.is_at_rest = True
        """Whether the present step is over."""
        self.history: list[str] = []
        self._kubelets = Kubelets(site)
        self._shown: dict[tuple[str, str], set[str]] = {}
        self._made: set[str] = set()
        self._deleted: set[str] = set()
        self._most_made = 0
        self._began = 0.0
        self._reached: float | None = None

    @property
    def is_over(self) -> bool:
        return self.is_at_rest and self.number == len(self.site.life.steps)

    def prepare(self) -> None:
        """Creates all that is there before the first step."""
        site = self.site
        site.prepare()
        self._way.prepare(site)
        if site.life.pool:
            site.edit_pool(site.life.pool)
        if any(one.simulated for one in site.types.values()):
            site.create_pool(site.simulated_pool, own_node_class(site.simulated_pool))
        self._create_types(site.life.types)

    def act(self) -> None:
        """Begins the next step."""
        site = self.site
        step = site.step = site.life.steps[self.number]
        self.number, self.is_at_rest, self._reached = self.number + 1, False, None
        self._most_made = max(self._most_made, step.made, step.nodeclaims)
        self.start_clock()
        self._note(f"step {self.number}")
        self._create_types(step.types)
        if step.pool:
            site.edit_pool(step.pool)
        for name, spec in step.gangs.items():
            site.create_gang(name, spec)
        for name, pod in step.pods.items():
            site.create_pod(name, pod)
        for name, service in step.services.items():
            site.apply_service(name, service)
        for name in step.finish:
            self._kubelets.finish(name)
        for name in step.delete:
            site.api.delete(PODS, name, namespace=site.name)
        for action, value in step.do.items():
            self._way.do(site, action, value)

    def start_clock(self) -> None:
        """The step's `patience` counts from now."""
        self._began = time.monotonic()

    def sync(self) -> None:
        """Takes in the events, and lets the stand-ins act."""
        while not self.events.empty():
            kind, event, value = self.events.get()
            if self._way.counts(kind, value):
                self._see(kind, event, value)
        self._way.sync(self.site)
        self._kubelets.sync()

    def judge(self) -> None:
        """Compares the state with the step's."""
        if self.is_at_rest:
            return
        now, step = time.monotonic(), self.site.step
        wrong = [*differences(self.site), *self._way.differences(self.site)]
        if len(self._made) < self._most_made:
            wrong.append(f"NodeClaims ever made: {len(self._made)}, not {self._most_made}")
        if wrong:
            assert self._reached is None, f"the state did not last: {'; '.join(wrong)}"
            assert now < self._began + step.patience, "; ".join(wrong)
        else:
            self._reached = self._reached or now
            self.is_at_rest = now >= self._reached + step.lasts

    def _create_types(self, types: dict[str, MachineType]) -> None:
        for short, one in types.items():
            if one.plugin and not one.described:
                continue
            name = f"{self.site.name}-{short}"
            offerings = [
                {"zone": zone, "capacityType": kind, "price": price}
                | ({} if one.simulated else self._way.offering(self.site, name, zone))
                for zone in one.zones
                for kind, price in one.prices.items()
            ]
            self.site.create_type(name, offerings)

    def _see(self, kind: str, event: str, value: Json) -> None:
        site, name = self.site, self.site.name_of(value)
        before = site.seen[kind].pop(name, None)
        if event != "DELETED":
            site.seen[kind][name] = value
        facts = {"gone"} if event == "DELETED" else _facts(kind, value)
        if news := facts - self._shown.get((kind, name), set()):
            self._note(f"{kind.rpartition('/')[2]}/{name}: {'; '.join(sorted(news))}")
        self._shown[kind, name] = facts
        is_leaving = event == "DELETED" or "deletionTimestamp" in value["metadata"]
        if kind == NODE_CLAIMS:
            self._see_claim(name, value, is_leaving=is_leaving)
        elif kind == PODS and value["spec"].get("nodeName") and not (before and before["spec"].get("nodeName")):
            assert name in site.step.running, f"{name} was bound"
        self._way.check(site, kind, value)

    def _see_claim(self, name: str, claim: Json, *, is_leaving: bool) -> None:
        # A replacement may have the name of the one before it.
        step, uid = self.site.step, claim["metadata"]["uid"]
        self._made.add(uid)
        assert len(self._made) <= self._most_made, f"NodeClaim {name} is one too many"
        if is_leaving and uid not in self._deleted:
            self._deleted.add(uid)
            staying = step.nodeclaims - step.leaving
            assert len(self._deleted) <= self._most_made - staying, f"NodeClaim {name} was deleted"
        drift = condition(claim, "Drifted")
        assert step.drifts or is_leaving or not drift.startswith("True"), f"NodeClaim {name} has drifted: {drift}"

    def _note(self, line: str) -> None:
        self.history.append(f"{time.strftime('%H:%M:%S', time.gmtime())} {line}")


def _facts(kind: str, value: Json) -> set[str]:
    """What the history tells of an object."""
    metadata = value["metadata"]
    if kind == EVENTS:
        return {f"{value['reason']}: {value['message']}"}
    facts = {"deleted" if "deletionTimestamp" in metadata else "there"}
    facts.add("protected" if DO_NOT_DISRUPT in metadata.get("annotations", {}) else "there")
    if kind == PODS:
        facts = {state_of(value), condition(value, "PodScheduled")} - {""}
    elif kind == NODES:
        facts.add(f"taints {[one['key'] for one in value['spec'].get('taints', ())]}")
    if kind in {NODES, NODE_CLAIMS}:
        kinds = [one["type"] for one in value.get("status", {}).get("conditions") or ()]
        facts |= {f"{one} {condition(value, one)}" for one in kinds}
    return facts

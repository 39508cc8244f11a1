"""Divides the cluster of a soak into two shards, moves nodes between them, and in the end joins them again.

Only then can the checker say which jobs must run, since it knows one cluster.
"""

from random import Random

from dra_histories.checker import events as ev
from dra_soak.plans import SoakPlan
from dra_soak.world import SoakWorld

LABEL, QUEUE_LABEL = "kai.scheduler/node-pool", "kai.scheduler/queue"
SHARDS = ("default", "east")
MOVES_A_STEP = 0.3


class TwoShards:
    """Create it before the first node. A tree of queues and its workloads share a shard."""

    def __init__(self, world: SoakWorld, plan: SoakPlan) -> None:
        self._world, dice = world, Random(f"shards {plan.seed}")
        self._east = {("Node", one.name) for one in plan.nodes[1::2]}
        parents = {one.name: one.parent for one in plan.queues}
        tops = [name for name, parent in parents.items() if not parent][::2]
        self._east |= {("Queue", name) for name in parents if _top(name, parents) in tops}
        for wish in plan.wishes:
            if ("Queue", wish.queue) in self._east if wish.queue in parents else dice.getrandbits(1):
                self._east.add(("Pod", wish.name))
        world.webhooks.append(self._labelled)
        # With a step, so that binds and evictions are under way.
        for step in (one for one in plan.steps if dice.random() < MOVES_A_STEP):
            world.after(step.time + dice.choice([0, 0.01, 0.05, 1, 20]), self._move, dice.choice(plan.nodes).name)
        self._is_joined = False

    def join(self) -> None:
        """Give everything to the default shard."""
        self._east, self._is_joined = set(), True
        stored = self._world.stored
        for raw in [one for kind in ("Queue", "Node", "Pod") for one in stored.of(kind).values()]:
            if LABEL in raw["metadata"].get("labels", ()):
                stored.patch(raw, {"metadata": {"labels": {LABEL: None}}})

    def _labelled(self, raw: dict) -> dict:
        meta = raw["metadata"]
        name = meta["labels"]["app"] if raw["kind"] == "Pod" else meta["name"]
        if raw["kind"] == "Deployment" and ("Queue", meta.get("labels", {}).get(QUEUE_LABEL)) in self._east:
            # The plan does not know the Deployment of a rush.
            self._east.add(("Pod", name))
        if (raw["kind"], name) not in self._east:
            return raw
        return {**raw, "metadata": {**meta, "labels": {**meta.get("labels", {}), LABEL: "east"}}}

    def _move(self, name: str) -> None:
        if self._is_joined:
            return
        self._east ^= {("Node", name)}
        shard = "east" if ("Node", name) in self._east else None
        self._world.note(ev.Acted("move", f"{name} to {shard or 'default'}"))
        if node := self._world.stored.get("Node", "", name):
            self._world.stored.patch(node, {"metadata": {"labels": {LABEL: shard}}})


def _top(queue: str, parents: dict[str, str]) -> str:
    return _top(parents[queue], parents) if parents[queue] else queue

"""Another program that buys nodes for the pods that show `Unschedulable`, and the plans that have one."""

from functools import partial
from random import Random

from msgspec.structs import replace

from dra_builders.scale_ups import SCAN_SECONDS, TRIGGERED, karpenter_claim, karpenter_pool, pod_event, scale_up
from dra_histories.checker import events as ev
from dra_histories.manifests import GPU
from dra_histories.plans import Cloud, Plan, Step, Wish
from dra_histories.world import LivePod, World
from dra_scheduling.basics.times import time_of
from dra_scheduling.charges.queue_limits import OVER_LIMIT, OVER_QUOTA
from dra_scheduling.model.pods import Pod, PodCondition
from dra_scheduling.state.assignments import Unschedulable
from dra_scheduling.wire import write

FIRST_AUTOSCALED = 7_000_000
NODE_GPUS, RACK = 4, 2
OF_QUEUES = {OVER_LIMIT, OVER_QUOTA}
ASKS = PodCondition("PodScheduled", "False", reason="Unschedulable")


def with_autoscaler(plan: Plan, seed: int) -> Plan:
    """Return the plan with larger gangs, and a cloud that has a few nodes more."""
    dice = Random(f"autoscaled {seed}")
    has_claims = any(one.has_claims for one in plan.wishes)
    boots = tuple(dice.choice([40, 100, 250, 600]) for _ in range(dice.randint(1, 6)))
    wishes = (one._replace(gpus=dice.choice([2, 4])) if one.kind in {"Gang", "LWS"} else one for one in plan.wishes)
    cloud = Cloud(boots, is_karpenter=not has_claims and dice.random() < 0.5, has_dra=has_claims)
    nodes = tuple(one._replace(has_provider=not cloud.is_karpenter) for one in plan.nodes)
    plan = plan._replace(nodes=nodes, wishes=tuple(wishes), cloud=cloud)
    return _with_large_gang(plan, dice) if dice.random() < 0.4 else plan


def _with_large_gang(plan: Plan, dice: Random) -> Plan:
    """Add a gang with a leader that needs more nodes than there are, and perhaps more than the cloud has."""
    size = sum(one.gpus // NODE_GPUS for one in plan.nodes) + dice.randint(2, 4)
    wish = Wish("large", "LWS", dice.choice(plan.wishes).queue, gpus=NODE_GPUS, size=size, is_staged=True)
    steps = sorted((*plan.steps, Step(dice.choice([0, 300, 1500]), "submit", wish.name)), key=lambda one: one.time)
    return plan._replace(wishes=(*plan.wishes, wish), steps=tuple(steps))


class Autoscaler:
    """Counts only GPUs, and removes no node. It also writes the pods' conditions, as the operator would."""

    def __init__(self, world: World, cloud: Cloud) -> None:
        self._world, self._cloud, self._boots = world, cloud, list(cloud.boots)
        self._booting: set[str] = set()
        self._said: dict[str, str] = {}
        world.note(ev.Autoscaled())
        if cloud.is_karpenter:
            world.save(karpenter_pool())
        world.after(SCAN_SECONDS, self._scan)

    def _scan(self) -> None:
        world = self._world
        nodes = {one.name: one for _, one in world.history if isinstance(one, ev.NodeSet)}
        free = {name: one.gpus - len(one.tainted) for name, one in nodes.items() if one.gpus and not one.is_cordoned}
        for pod in world.pods.values():
            if (node := pod.node or pod.nominated) in free:
                free[node] -= pod.made.gpus
        free |= dict.fromkeys(sorted(self._booting), NODE_GPUS)
        asking = {name: one.made.gpus for name, one in world.pods.items() if not one.node and self._asks(one)}
        found = scale_up(asking, free, NODE_GPUS, len(self._boots))
        for _ in range(found.nodes):
            self._launch(f"cloud-{len(self._cloud.boots) - len(self._boots)}", tuple(found.reasons))
        for name, reason in () if self._cloud.is_karpenter else found.reasons.items():
            pod = world.stage.api.get(Pod, world.pods[name].key)
            if reason == TRIGGERED or self._said.get(pod.metadata.uid) != reason:
                self._said[pod.metadata.uid] = reason
                world.save(pod_event(write(pod), reason, time_of(world.stage.api.time)))
        world.after(SCAN_SECONDS, self._scan)

    def _asks(self, live: LivePod) -> bool:
        stage = self._world.stage
        pod, outcome = stage.api.get(Pod, live.key), stage.outcomes.get(live.key)
        lacks_nodes = isinstance(outcome, Unschedulable) and not any(
            one.reason in OF_QUEUES and not one.nodes for one in outcome.reasons
        )
        asks = lacks_nodes and not live.nominated
        if asks != (ASKS in pod.status.conditions):
            stage.api.put(replace(pod, status=replace(pod.status, conditions=(ASKS,) * asks)))
        return asks

    def _launch(self, name: str, pods: tuple[str, ...]) -> None:
        world, seconds = self._world, self._boots.pop(0)
        self._booting.add(name)
        world.note(ev.Launched(name, world.now + seconds, pods))
        self._write_claim(name, {})
        world.after(seconds, partial(self._arrive, name))

    def _arrive(self, name: str) -> None:
        self._booting.remove(name)
        self._write_claim(name, {"nodeName": name, "conditions": [{"type": "Initialized", "status": "True"}]})
        self._world.set_node(ev.NodeSet(name, NODE_GPUS, self._cloud.has_dra, rack=RACK, has_provider=True))

    def _write_claim(self, name: str, status: dict) -> None:
        if self._cloud.is_karpenter:
            self._world.save(karpenter_claim(name, {GPU: str(NODE_GPUS)}) | {"status": status})

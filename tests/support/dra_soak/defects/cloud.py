"""A cloud behind the product's launcher, whose machines start as the plan says. It knows what is paid for."""

from collections.abc import Callable
from dataclasses import dataclass
from itertools import chain, repeat

from dra_histories.checker import events as ev
from dra_histories.manifests import DRIVER, GPU, RESOURCES, UNREACHABLE, manifest, node_objects, reference
from dra_operator.providers import MachineOrder, MachineProvider, ProviderMachine
from dra_soak.cluster_objects import (
    BINDING_CONDITIONS,
    CLOUD,
    CONSOLIDATE_AFTER,
    MACHINE,
    MACHINE_GPUS,
    MACHINE_SIZE,
    STARTUP_TAINT,
)
from dra_soak.defects.defect_plans import (
    DIES,
    FEW_GPUS,
    FOREIGN_TAINT,
    KEEPS_TAINT,
    LATE,
    LOSES_POOL,
    NEVER_JOINS,
    NO_GPUS,
    ODD_MODEL,
    REBOOTS,
    TAINTED_GPUS,
    TWO_STEPS,
    Defect,
    DefectPlan,
)
from dra_soak.defects.hardware import KUBELET, SoakHardware
from dra_soak.stored import POOL_LABEL
from dra_soak.world import SoakWorld

DRIVER_SECONDS = 15
"""After so long a node that has joined offers its GPUs."""
TOLERATION_SECONDS = 300
AGENT_POLL_SECONDS = 5
UNREGISTERED = {"key": "karpenter.sh/unregistered", "effect": "NoExecute"}
BROKEN = {"key": "example.com/broken", "effect": "NoSchedule"}
OUT_OF_REACH = [{"key": UNREACHABLE, "effect": one} for one in ("NoSchedule", "NoExecute")]
CLOUD_LABELS = ("node.kubernetes.io/instance-type", "topology.kubernetes.io/zone")


@dataclass(eq=False)
class PaidMachine:
    name: str
    claim_uid: str
    labels: dict[str, str]
    pool: str

    @property
    def shown(self) -> ProviderMachine:
        return ProviderMachine(name=self.name, claim_uid=self.claim_uid, provider_id=f"{CLOUD}://{self.claim_uid}")


class SoakCloud(MachineProvider):
    """It also plays the kubelet, driver and agent of each machine, and the controller of nodes."""

    name = CLOUD
    list_seconds = 60.0

    def __init__(self, world: SoakWorld, hardware: SoakHardware, plan: DefectPlan) -> None:
        self._world, self._hardware, self._plan = world, hardware, plan
        self._coming = chain(plan.machines, repeat(plan.later_machines))
        self.machines: dict[str, PaidMachine] = {}
        self.on_deletion: Callable[[PaidMachine], None] = lambda _: None
        world.stored.listen("Node", self._node_changed)

    async def create(self, order: MachineOrder) -> ProviderMachine:
        if order.name not in self.machines:
            labels = {key: order.claim.metadata.labels[key] for key in CLOUD_LABELS}
            pool = order.claim.metadata.labels[POOL_LABEL]
            machine = self.machines[order.name] = PaidMachine(order.name, order.claim_uid, labels, pool)
            self._world.note(ev.Acted("buy", order.name))
            defect = self._hardware.bad_pools.get(pool) or next(self._coming)
            self._hardware.add(order.name, defect, pool)
            if defect.kind != NEVER_JOINS:
                self._after(self._plan.boot_seconds, self._boot, machine, defect)
        return self.machines[order.name].shown

    async def get(self, name: str) -> ProviderMachine | None:
        return self.machines[name].shown if name in self.machines else None

    async def list(self) -> tuple[ProviderMachine, ...]:
        return tuple(one.shown for one in self.machines.values())

    async def delete(self, machine: ProviderMachine, *, is_drained: bool) -> None:
        if (found := self.machines.get(machine.name)) and found.claim_uid == machine.claim_uid:
            self._world.note(ev.Acted("give back", found.name))
            self.on_deletion(found)
            del self.machines[found.name]
            self._end_rule(found)
            self._hardware.defects.pop(found.name, None)
            self._world.kubelets.discard(found.name)

    def mend(self) -> None:
        """Let all nodes and machines be sound. A bad machine that is left runs a pod, so only its GPUs are bad."""
        self._world.note(ev.Acted("mend", "all defects"))
        self._coming = repeat(Defect())
        for machine in [one for one in self.machines.values() if self._hardware.is_bad(one.name)]:
            self._end_rule(machine)
            self._after(0, self._offer, machine, MACHINE_GPUS)
        self._hardware.mend()
        # The end of a seed expects every empty machine to go soon.
        for pool in [*self._world.stored.of("NodePool").values()]:
            if pool["spec"]["disruption"]["consolidateAfter"] != CONSOLIDATE_AFTER:
                self._world.stored.patch(pool, {"spec": {"disruption": {"consolidateAfter": CONSOLIDATE_AFTER}}})

    def _after(self, seconds: float, action: Callable, machine: PaidMachine, *arguments) -> None:
        def act() -> None:
            if self.machines.get(machine.name) is machine:
                action(machine, *arguments)

        self._world.after(seconds, act)

    def _boot(self, machine: PaidMachine, defect: Defect) -> None:
        plan, (kind, seconds) = self._plan, defect
        # Such an agent is done before anybody has seen its taint, whichever watch is faster.
        is_ahead = plan.agent_seconds == 0 and plan.keeps_own_taints and kind != KEEPS_TAINT
        is_tainted = plan.agent_seconds is not None and not is_ahead
        self._join(machine, is_tainted=is_tainted)
        if is_tainted and kind != KEEPS_TAINT:
            self._after(plan.agent_seconds, self._run_agent, machine)
        if kind == DIES:
            self._after(seconds, self._die, machine)
        elif kind == REBOOTS:
            self._after(DRIVER_SECONDS / 2, self._show_ready, machine, "Unknown")
            self._after(DRIVER_SECONDS / 2 + seconds, self._show_ready, machine, "True")
        elif kind == TWO_STEPS:
            self._after(DRIVER_SECONDS, self._offer, machine, MACHINE_GPUS // 2)
        elif kind == FOREIGN_TAINT:
            self._retaint(self._living_node(machine), BROKEN, without=BROKEN["key"])
        elif kind == TAINTED_GPUS:
            spec = {"deviceSelector": {"driver": DRIVER, "pool": machine.name}, "taint": BROKEN}
            self._world.stored.put(manifest(RESOURCES, "DeviceTaintRule", machine.name, spec=spec))
        if kind != NO_GPUS:
            delay = seconds * (kind in {LATE, REBOOTS, TWO_STEPS})
            self._after(DRIVER_SECONDS + delay, self._offer, machine, 1 if kind == FEW_GPUS else MACHINE_GPUS)

    def _end_rule(self, machine: PaidMachine) -> None:
        if rule := self._world.stored.get("DeviceTaintRule", "", machine.name):
            self._world.stored.delete(rule)

    def _node_changed(self, _: dict | None, new: dict | None) -> None:
        if new is None or "karpenter.sh/initialized" not in new["metadata"]["labels"]:
            return
        name, stored = new["metadata"]["name"], self._world.stored
        if self._hardware.defects.get(name) == Defect(LOSES_POOL):
            for raw in [raw for raw in stored.of("ResourceSlice").values() if raw["spec"].get("nodeName") == name]:
                stored.delete(raw)

    def _join(self, machine: PaidMachine, *, is_tainted: bool) -> None:
        plan, labels = self._plan, machine.labels | {"kubernetes.io/hostname": machine.name}
        labels |= {"karpenter.sh/do-not-sync-taints": "true"} if plan.keeps_own_taints else {}
        taints = [UNREGISTERED, *[STARTUP_TAINT] * is_tainted]
        spec = {"providerID": machine.shown.provider_id, "taints": taints}
        status = {
            "allocatable": MACHINE_SIZE | {"pods": "110"},
            "conditions": [self._ready("True")],
            "nodeInfo": KUBELET,
        }
        self._world.kubelets.add(machine.name)
        self._world.stored.put(manifest("v1", "Node", machine.name, {"labels": labels}, spec=spec, status=status))

    def _run_agent(self, machine: PaidMachine) -> None:
        if not (node := self._living_node(machine)):
            return
        if self._plan.keeps_own_taints or "karpenter.sh/registered" in node["metadata"]["labels"]:
            self._retaint(node, without=STARTUP_TAINT["key"])
        else:
            self._after(AGENT_POLL_SECONDS, self._run_agent, machine)

    def _offer(self, machine: PaidMachine, gpus: int) -> None:
        if not (node := self._living_node(machine)):
            return
        stored = self._world.stored
        if not self._plan.has_dra:
            stored.patch(node, {"status": {"allocatable": {GPU: str(gpus)}}}, "status")
            return
        model = "a100" if self._hardware.defects.get(machine.name) == Defect(ODD_MODEL) else MACHINE.model
        _, raw = node_objects(self._world.machine._replace(name=machine.name, gpus=gpus, model=model))
        raw["metadata"]["ownerReferences"] = [reference(node)]
        raw["spec"]["pool"]["generation"] = gpus
        if self._plan.machines_have_conditions:
            raw["spec"]["devices"] = [one | BINDING_CONDITIONS for one in raw["spec"]["devices"]]
        stored.put(raw)

    def _die(self, machine: PaidMachine) -> None:
        self._show_ready(machine, "Unknown")
        self._world.kubelets.discard(machine.name)
        self._after(TOLERATION_SECONDS, self._drive_pods_off, machine)

    def _drive_pods_off(self, machine: PaidMachine) -> None:
        for pod in [one for one in self._world.pods.values() if one.node == machine.name]:
            pod.is_disrupted = True
            self._world.delete(pod)

    def _show_ready(self, machine: PaidMachine, status: str) -> None:
        if node := self._living_node(machine):
            self._world.stored.patch(node, {"status": {"conditions": [self._ready(status)]}}, "status")
            self._retaint(node, *OUT_OF_REACH * (status != "True"), without=UNREACHABLE)

    def _retaint(self, node: dict, *added: dict, without: str) -> None:
        kept = [one for one in node["spec"].get("taints") or () if one["key"] != without]
        self._world.stored.patch(node, {"spec": {"taints": [*kept, *added] or None}})

    def _living_node(self, machine: PaidMachine) -> dict | None:
        return self._world.stored.get("Node", "", machine.name) if machine.name in self._world.kubelets else None

    def _ready(self, status: str) -> dict:
        reason = "KubeletReady" if status == "True" else "NodeStatusUnknown"
        return {
            "type": "Ready",
            "status": status,
            "reason": reason,
            "lastTransitionTime": self._world.stored.timestamp(),
        }

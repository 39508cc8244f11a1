"""NodePools that cannot give the waiting jobs a node."""

from collections.abc import Iterator

from dra_bench import world
from dra_bench.backlog_manifests import ROOM, object_of
from dra_bench.backlog_traits.trait import Trait, node_number
from dra_bench.backlog_traits.zones import ZONES, zone_of
from dra_bench.backlog_workload import CPUS, GPUS
from dra_bench.pod_workloads import ZONE
from dra_bench.world import Json
from dra_builders import manifests
from dra_builders.scale_ups import karpenter_pool
from dra_histories.manifests import DRIVER

KARPENTER, POOL = "karpenter.sh/v1", "gpus"
NODE_CLASS = {"group": "dra-scheduler.dev", "kind": "InstanceType", "name": "default"}
CAPACITY_TYPES = {"on-demand": 1.0, "spot": 0.4}
"""With the part of the price that each costs."""
ONE_IN = 12
"""Of so many types, one has GPUs."""
BORN = "2025-12-01T00:00:00Z"


class KarpentersPool(Trait):
    """The GPU nodes are fixed. Karpenter has a pool for nodes without GPUs, and there is no InstanceType."""

    def objects(self) -> Iterator[Json]:
        families = {"key": "karpenter.example.com/instance-category", "operator": "In", "values": ["c", "m", "r"]}
        yield karpenter_pool(requirements=[families]) | {"status": {"conditions": _conditions("Ready")}}


class PoolAtLimit(Trait):
    """Each node of the workload has a NodeClaim of our pool, which consolidates and may have no more nodes."""

    types, is_sold_out = 50, False

    def objects(self) -> Iterator[Json]:
        spec: Json = {
            "template": {"spec": {"nodeClassRef": NODE_CLASS, "requirements": [], "expireAfter": "Never"}},
            "disruption": {"consolidationPolicy": "WhenEmptyOrUnderutilized", "consolidateAfter": "30s"},
        }
        spec |= {} if self.is_sold_out else {"limits": {"nodes": str(self.workload.nodes)}}
        yield object_of(KARPENTER, "NodePool", POOL, spec=spec)
        yield from map(self._instance_type, range(self.types))
        yield from map(_node_claim, range(self.workload.nodes))

    def amend(self, raw: Json) -> None:
        if (number := node_number(raw)) is not None and number < self.workload.nodes:
            raw["metadata"]["labels"] |= _labels(number)
            raw["spec"] = {"providerID": f"cloud://{world.node_name(number)}"}

    def _instance_type(self, number: int) -> Json:
        """Return a type. The first is that of the nodes, and no other with eight GPUs is cheaper."""
        gpus = 0 if number % ONE_IN else (GPUS, 1, 4)[number // ONE_IN % 3]
        cpus = gpus * self.dice.randint(8, 24) or 2 ** self.dice.randint(1, 7)
        room = {"cpu": str(cpus), "memory": f"{cpus * (8 if gpus else self.dice.choice((2, 4, 8)))}Gi"}
        price = 4.0 * gpus + 0.04 * (max(cpus, CPUS) if gpus == GPUS else cpus) + number / 1_000
        terms = {"available": not (gpus and self.is_sold_out)}
        offerings = [
            {"zone": zone, "capacityType": kind, "price": f"{part * (price if number else 4.0 * GPUS):.3f}", **terms}
            for zone in ZONES
            for kind, part in CAPACITY_TYPES.items()
        ]
        card = world.device("", 0)
        group = {"driver": DRIVER, "name": "gpu-{index}", "count": gpus, "capacity": card["capacity"]}
        spec: Json = {"offerings": offerings, "capacity": room if number else ROOM}
        spec |= {"devices": {"groups": [group]}} if gpus else {}
        return object_of("dra-scheduler.dev/v1alpha1", "InstanceType", f"type-{number:03}", spec=spec)


class SoldOutPool(PoolAtLimit):
    """The pool has no limit and far more types, but no offering with GPUs is available."""

    types, is_sold_out = 700, True


def _labels(number: int) -> dict[str, str]:
    return {
        "karpenter.sh/nodepool": POOL,
        "karpenter.sh/registered": "true",
        "karpenter.sh/initialized": "true",
        "karpenter.sh/capacity-type": "spot",
        "node.kubernetes.io/instance-type": "type-000",
        ZONE: zone_of(number),
    }


def _node_claim(number: int) -> Json:
    name, room = world.node_name(number), manifests.ROOM | ROOM
    status = {"nodeName": name, "providerID": f"cloud://{name}", "capacity": room, "allocatable": room}
    conditions = _conditions("Launched", "Registered", "Initialized", "Ready")
    spec = {"nodeClassRef": NODE_CLASS, "requirements": [], "expireAfter": "Never"}
    claim = object_of(KARPENTER, "NodeClaim", name, spec=spec, status=status | {"conditions": conditions})
    claim["metadata"]["labels"] = _labels(number)
    return claim


def _conditions(*kinds: str) -> list[Json]:
    return [
        {"type": kind, "status": "True", "reason": kind, "message": "", "lastTransitionTime": BORN} for kind in kinds
    ]

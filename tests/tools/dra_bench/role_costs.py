"""The CPU time that the scheduler and the binder need for a pod, and the rate at which each would fill one core."""

from collections.abc import Sequence

from dra_bench import binds, world
from dra_bench.report import Say, Table

PODS_PER_NODE = 2
ROLES = ("scheduler", "binder")
COLUMNS = (
    "pods",
    *(f"{role}, CPU ms a pod" for role in ROLES),
    "servers, CPU ms a pod",
    "most pods/s",
    "limited by",
)


def workloads(nodes: int) -> list[binds.Workload]:
    """Return the bursts that are measured on so many nodes, each with pods for a whole number of gangs."""
    pods = max(nodes * PODS_PER_NODE // world.DEVICES, 1) * world.DEVICES
    shapes = (("extended", 0), ("template", 0), ("template", world.DEVICES), ("plain", 0))
    return [binds.Workload(kind, pods, nodes, gang) for kind, gang in shapes]


def measure(say: Say, size: int = binds.NODES) -> list[binds.Binds]:
    """Measure each workload once on `size` nodes, with a process for each role."""
    return [binds.measure_one(workload, binds.BY_ROLE, say) for workload in workloads(size)]


def table(results: Sequence[binds.Binds]) -> Table:
    """Return one row a workload."""
    return Table(COLUMNS, tuple(map(_row, results)))


def _row(one: binds.Binds) -> tuple[str, ...]:
    """A role runs Python on one core at a time, so the one that needs more CPU time bounds the rate of both."""
    by_role = {role: one.costs[f"dra-{role}"].cpu for role in ROLES}
    servers = sum(one.costs[name].cpu for name in binds.SERVERS)
    slowest = max(ROLES, key=by_role.__getitem__)
    return (
        f"{one.pods:,} {'gangs-' if one.gang else ''}{one.kind}",
        *(f"{seconds / one.pods * 1_000:.1f}" for seconds in (*by_role.values(), servers)),
        f"{one.pods / by_role[slowest]:,.0f}",
        slowest,
    )

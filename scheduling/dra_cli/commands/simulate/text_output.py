"""Simulations and stories as tables for people."""

from collections import defaultdict
from collections.abc import Iterator

from dra_cli.commands.check.findings import findings_blocks as findings_blocks  # noqa: PLC0414  exported
from dra_cli.commands.gangs.run import gang_tables
from dra_cli.commands.queues.run import first_of, queue_report
from dra_cli.reports.device_census import plugin_totals
from dra_cli.reports.eviction_rows import evictions_table, spared_table
from dra_cli.reports.fault_rows import fault_records, faults_table
from dra_cli.reports.host_tables import claims_table
from dra_cli.reports.volume_claims import volumes_table
from dra_cli.simulation.simulate import Simulation
from dra_cli.simulation.simulated_provider import Catalogue
from dra_cli.terminal.output import Block, Table, counted
from dra_scheduling.cluster import Cluster
from dra_scheduling.extended_resources.resource_names import is_explicit_name
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.claims import AllocationResult
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.node_state import charge_of


def simulation_blocks(simulation: Simulation) -> list[Block]:
    """Return where pods go, which nodes are made for which others, which stay and why, and the figures."""
    placed = tuple(
        (str(item.pod.key), item.node, devices_text(item, simulation.cluster)) for item in simulation.assignments
    )
    waiting = tuple(
        (str(one.pod.key), f"NodeClaim {one.node_claim}" if one.node_claim else f"pods to leave node {one.node}")
        for one in simulation.nominations
    )
    made = f"{counted(len(simulation.node_claims), 'NodeClaim')}, " if simulation.node_claims else ""
    evicted = f"{counted(len(simulation.evictions), 'eviction')}, " if simulation.evictions else ""
    total, used = plugin_totals(simulation.cluster)
    figures = (
        f"{len(placed)} of {counted(len(placed) + len(waiting) + len(simulation.pending), 'pod')} placed, {evicted}"
        f"{counted(simulation.nodes, 'node')}, {made}"
        f"{len(simulation.allocated) + used} of {counted(len(simulation.published) + total, 'device')} allocated, "
        f"{counted(simulation.steps, 'search step')}"
    )
    return [
        Table(headers=("POD", "NODE", "DEVICES"), rows=placed, style="green"),
        volumes_table(simulation.volumes),
        claims_table(simulation.node_claims, Catalogue(simulation.cluster)),
        Table(headers=("POD", "WAITS FOR"), rows=waiting, style="cyan"),
        Table(headers=("PENDING POD", "WHY"), rows=_pending_rows(simulation), style="yellow"),
        evictions_table(simulation.evictions, simulation.start),
        spared_table(simulation.choices),
        faults_table(fault_records(simulation.cluster)),
        gang_tables(simulation.gang_states)[0],
        *queue_report(simulation.cluster).blocks,
        figures,
    ]


def _pending_rows(simulation: Simulation) -> tuple[tuple[str, str], ...]:
    """Return one row for the pods of a job that wait for the same reason."""
    pods: defaultdict[tuple[JobKey, str], list[Pod]] = defaultdict(list)
    for one in simulation.pending:
        pods[simulation.cluster.jobs.job_of(one.pod).key, one.message].append(one.pod)
    return tuple((first_of(some), message) for (_, message), some in pods.items())


def _allocation_text(allocation: AllocationResult) -> str:
    """Return the devices of an allocation, those of one pool together: `driver/pool/device,device`.

    Every request takes at least one device, so that an allocation without any is of a claim without requests.
    """
    pools: defaultdict[str, list[str]] = defaultdict(list)
    for result in allocation.devices.results:
        pools[str(result.device_id.pool_key)].append(result.device)
    return " ".join(f"{pool}/{','.join(devices)}" for pool, devices in pools.items()) or "(no requests)"


def devices_text(assignment: Assignment, cluster: Cluster) -> str:
    """Return the devices that a pod gets, by claim or extended resource."""
    return "  ".join(_devices(assignment, cluster))


def _devices(assignment: Assignment, cluster: Cluster) -> Iterator[str]:
    for claim in assignment.claims:
        yield f"{claim.name}={_allocation_text(claim.allocation)}"
    extended = assignment.extended
    if extended is not None:
        names = sorted({mapping.resource_name for mapping in extended.container_mappings})
        yield f"{','.join(names)}={_allocation_text(extended.allocation)}"
    node = cluster.nodes.get(assignment.node)
    if node is not None:
        amounts = charge_of(assignment.pod).amounts
        yield from (
            f"{name}={amounts[name]}" for name in sorted(node.offered & amounts.keys()) if is_explicit_name(name)
        )

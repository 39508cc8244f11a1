"""A simulation as tables for people."""

from dra_reports.listings.device_census import counted_twice, plugin_totals
from dra_reports.listings.eviction_rows import evictions_table, spared_table
from dra_reports.listings.fault_rows import fault_records, faults_table
from dra_reports.listings.gang_tables import gang_tables
from dra_reports.listings.instance_type_tables import claims_table
from dra_reports.listings.queue_tables import first_of, queue_report
from dra_reports.listings.simulation_result import Left, Simulation, devices_text
from dra_reports.listings.volume_claims import volumes_table
from dra_reports.status.wait_messages import text_maker
from dra_reports.text.blocks import Block, Table, counted
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.provisioning.instance_catalogue import Catalogue


def simulation_blocks(
    simulation: Simulation, *, is_wide: bool = False, with_hint: bool = False, with_evictions: bool = True
) -> list[Block]:
    """Return where pods go, which nodes are made for which others, which stay and why, and the figures.

    A pending pod has the message of its condition. `is_wide` gives the whole message, and counts the search steps.
    """
    placed = tuple(
        (str(item.pod.key), item.node, devices_text(item, simulation.cluster)) for item in simulation.assignments
    )
    waiting = tuple(
        (str(one.pod.key), f"NodeClaim {one.node_claim}" if one.node_claim else f"pods to leave node {one.node}")
        for one in simulation.nominations
    )
    made = f"{counted(len(simulation.node_claims), 'NodeClaim')}, " if simulation.node_claims else ""
    evicted = f"{counted(len(simulation.evictions), 'eviction')}, " if simulation.evictions else ""
    steps = f", {counted(simulation.steps, 'search step')}" if is_wide else ""
    total, used = plugin_totals(simulation.cluster)
    total -= counted_twice(simulation.cluster)
    figures = (
        f"{len(placed)} of {counted(len(placed) + len(waiting) + len(simulation.pending), 'pod')} placed, {evicted}"
        f"{counted(simulation.nodes, 'node')}, {made}"
        f"{len(simulation.allocated) + used} of {counted(len(simulation.published) + total, 'device')} allocated"
    )
    return [
        Table(headers=("POD", "NODE", "DEVICES"), rows=placed, style="green"),
        volumes_table(simulation.volumes),
        claims_table(simulation.node_claims, Catalogue(simulation.cluster)),
        Table(headers=("POD", "WAITS FOR"), rows=waiting, style="cyan"),
        Table(headers=("PENDING POD", "WHY"), rows=_pending_rows(simulation, is_wide=is_wide), style="yellow"),
        *(f"To ask about a pod, add: --explain {one.pod.key}" for one in simulation.pending[:1] if with_hint),
        evictions_table(simulation.evictions if with_evictions else (), simulation.start),
        spared_table(simulation.choices),
        faults_table(fault_records(simulation.cluster)),
        gang_tables(simulation.gang_states)[0],
        *queue_report(simulation.cluster).blocks,
        figures + steps,
    ]


def _pending_rows(simulation: Simulation, *, is_wide: bool) -> tuple[tuple[str, str], ...]:
    """Return one row for the pods of a job that wait for the same reason."""
    cluster, text_of = simulation.cluster, text_maker(simulation.cluster)

    def why(one: Left) -> str:
        return cluster.jobs.named(one.message) if is_wide else text_of(one).message

    groups = grouped_by(simulation.pending, lambda one: (cluster.jobs.job_of(one.pod).key, why(one)))
    return tuple((first_of([one.pod for one in some]), message) for (_, message), some in groups.items())

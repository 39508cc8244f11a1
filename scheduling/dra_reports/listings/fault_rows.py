"""The running pods that have faulty devices, and the faulty nodes, as JSON and as a table."""

from collections.abc import Iterable, Sequence

from dra_reports.text.blocks import Block, Table
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.node_faults import mark_text
from dra_scheduling.model.pods import Pod

FaultRecord = dict[str, str]
REPAIR = "A faulty node takes no new pods. Repair it, so that its monitor clears the condition or taint."


def fault_records(cluster: Cluster, pods: Iterable[Pod] | None = None) -> list[FaultRecord]:
    """Return a record for each fault of these pods, by default of all."""
    faults = cluster.faults
    faulty = filter(None, map(cluster.pod, faults.pods)) if pods is None else filter(faults.of, pods)
    return [
        {
            "pod": str(pod.key),
            "node": pod.spec.node_name,
            "device": fault.name,
            "cause": fault.cause,
            **({"notEvicted": faults.spared[pod.key]} if pod.key in faults.spared else {}),
        }
        for pod in sorted(faulty, key=lambda pod: pod.key)
        for fault in faults.of(pod)
    ]


def node_faults(cluster: Cluster, name: str) -> list[str]:
    """Return the faults of a node in words."""
    return list(map(mark_text, cluster.faults.nodes.get(name, ())))


def faulty_node_blocks(cluster: Cluster, names: Iterable[str]) -> list[Block]:
    """Return a row for each of these nodes that is faulty, and the remedy; nothing if none is."""
    rows = tuple((one, ", ".join(node_faults(cluster, one))) for one in sorted(cluster.faults.nodes.keys() & names))
    return [Table(headers=("FAULTY NODE", "CAUSE"), rows=rows, style="yellow"), REPAIR] if rows else []


def faults_table(records: Sequence[FaultRecord]) -> Table:
    """Return one row a fault."""
    columns = {"pod": "POD", "node": "NODE", "device": "FAULTY DEVICE", "cause": "CAUSE"}
    if any("notEvicted" in one for one in records):
        columns["notEvicted"] = "NOT EVICTED"
    rows = tuple(tuple(one.get(name, "") for name in columns) for one in records)
    return Table(headers=tuple(columns.values()), rows=rows, style="yellow")

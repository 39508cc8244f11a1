"""The running pods that have faulty devices, as JSON and as a table."""

from collections.abc import Iterable, Sequence

from dra_cli.terminal.output import Table
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.pods import Pod

FaultRecord = dict[str, str]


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


def faults_table(records: Sequence[FaultRecord]) -> Table:
    """Return one row a fault."""
    columns = {"pod": "POD", "node": "NODE", "device": "FAULTY DEVICE", "cause": "CAUSE"}
    if any("notEvicted" in one for one in records):
        columns["notEvicted"] = "NOT EVICTED"
    rows = tuple(tuple(one.get(name, "") for name in columns) for one in records)
    return Table(headers=tuple(columns.values()), rows=rows, style="yellow")

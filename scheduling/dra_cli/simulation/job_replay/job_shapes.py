"""From the rows of a table to what their jobs ask of one cluster: queue, device class, and the size of each pod."""

from collections.abc import Iterable, Sequence
from difflib import get_close_matches
from math import ceil
from typing import NamedTuple

from dra_cli.simulation.job_replay.gpu_supply import GpuSupply
from dra_cli.simulation.job_replay.options import ReplayOptions
from dra_cli.simulation.job_tables.rows import JobRow
from dra_cli.terminal.near_names import name_among
from dra_cli.terminal.output import counted
from dra_cli.terminal.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.charges.device_measure import DeviceMeasure
from dra_scheduling.cluster import Cluster
from dra_scheduling.extended_resources.resource_names import is_explicit_name
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.node_selectors import Taint, Toleration

SHOWN = 6
MOST_PODS = 10_000
CLASS_FLAG = "--device-class"
STATE_DOMAINS = ("kubernetes.io", "k8s.io", "karpenter.sh")
"""Their taints say that a node is unfit or for the control plane, not whose it is."""


class PodSize(NamedTuple):
    """What one pod asks for: cpu in millicores, memory in bytes."""

    gpus: int
    cpu: int
    memory: int


class JobShapes:
    """The queue, class and pods of each row of `file`. Raises `UnusableInputError` for what the cluster lacks."""

    def __init__(self, cluster: Cluster, rows: Sequence[JobRow], options: ReplayOptions, file: str) -> None:
        self._cluster, self._options, self._file = cluster, options, file
        if not cluster.nodes and not cluster.inventory.pools:
            message = "expected Nodes or NodePools in the other files, to run the jobs on"
            raise UnusableInputError(InputProblem(file, "", "", message))
        self._problems: list[InputProblem] = []
        self._offered = _offered(cluster)
        self.queues = {name: self._queue(name, own) for name, own in _by(rows, "queue").items()}
        """By what the table calls them."""
        with_gpus = _by((one for one in rows if one.gpus), "device_class")
        self.classes = {name: self._class(name, own) for name, own in with_gpus.items()}
        if huge := [one for one in rows if self._count(one) > MOST_PODS]:
            self._refuse(huge, "", f"expected a job of at most {MOST_PODS:,} pods, got {self._count(huge[0]):,}")
        if self._problems:
            raise UnusableInputError(*self._problems)
        self.tolerations = _tolerations(cluster)

    @property
    def uncharged(self) -> list[str]:
        """The classes of the jobs that no quota counts, in a cluster with Queues."""
        tree = self._cluster.queues
        measure = DeviceMeasure((self._cluster.charges.gpu, *tree.device_resources.values()))
        names = set(self.classes.values()) if tree else ()
        return sorted(name for name in names if not measure.counting(name, name))

    def pods_of(self, row: JobRow) -> tuple[PodSize, ...]:
        """Return the pods of a job. Cpus and memory go with the GPUs."""
        count = self._count(row)
        if not row.gpus:
            return (PodSize(0, ceil(row.cpu * 1_000 / count), ceil(row.memory / count)),) * count
        if row.nodes:
            each, more = divmod(row.gpus, count)
            parts = [each + (number < more) for number in range(count)]
        else:
            full = self._gpus_per_pod(row)
            parts = [full] * (count - 1) + [row.gpus - full * (count - 1)]
        return tuple(PodSize(one, int(row.cpu * 1_000 * one / row.gpus), row.memory * one // row.gpus) for one in parts)

    def _count(self, row: JobRow) -> int:
        if not row.gpus:
            return row.nodes or 1
        return min(row.nodes, row.gpus) or ceil(row.gpus / self._gpus_per_pod(row))

    def _gpus_per_pod(self, row: JobRow) -> int:
        return self._options.gpus_per_pod or self._offered.get(self.classes[row.device_class]) or row.gpus

    def _queue(self, name: str, rows: Sequence[JobRow]) -> str:
        tree = self._cluster.queues
        if not tree:
            return name or DEFAULT_QUEUE
        found = name_among(name or DEFAULT_QUEUE, tree.objects)
        if found is None:
            leaves = [one for one in tree.objects if not tree.children(one)]
            got = repr(name) if name else f"none, and there is no Queue {DEFAULT_QUEUE}"
            message = f"expected a Queue of the files ({_choices(name, leaves)}), got {got}; --no-queues ignores Queues"
            self._refuse(rows, "queue", message)
        elif (refusal := tree.refusal(found)) is not None:
            self._refuse(rows, "queue", f"expected a queue that takes jobs: {refusal.message}")
        return found or ""

    def _class(self, name: str, rows: Sequence[JobRow]) -> str:
        given = {key.casefold(): value for key, value in self._options.device_classes}
        there = [one for one, gpus in self._offered.items() if gpus]
        wanted = given.get(name.casefold(), name)
        found = name_among(wanted, there) if wanted else self._default_class(there)
        if found is not None:
            return found
        expected = "a DeviceClass or extended resource that some node has"
        if not there:
            advice = "are DeviceClasses and ResourceSlices missing?"
            self._refuse(rows, "gpus", f"expected {expected}, and found none: {advice}")
        elif name.casefold() in given:
            message = f"expected {expected} ({_choices(wanted, there)}), got {wanted!r}"
            self._problems.append(InputProblem(CLASS_FLAG, "", "", message))
        elif name:
            advice = f"say which one it is with {CLASS_FLAG} {name}=CLASS"
            self._refuse(rows, "device class", f"expected {expected} ({_choices(name, there)}), got {name!r}: {advice}")
        else:
            self._refuse(rows, "gpus", f"expected {CLASS_FLAG} to say which of these are meant: {_choices('', there)}")
        return ""

    def _default_class(self, there: Sequence[str]) -> str | None:
        """Return the one name that has all GPUs. A DeviceClass comes before the extended resource that it serves."""
        gpu = self._cluster.charges.gpu
        names = [one for one in there if one in gpu.device_classes or gpu.lists(one)] or there
        if len(names) <= 1:
            return next(iter(names), None)
        everything = GpuSupply(self._cluster, names).total()
        whole = [one for one in names if GpuSupply(self._cluster, [one]).total() == everything]
        return min(whole, key=lambda one: ("/" in one, len(one), one), default=None)

    def _refuse(self, rows: Sequence[JobRow], column: str, message: str) -> None:
        more = f" (and {counted(len(rows) - 1, 'more job')})" if len(rows) > 1 else ""
        self._problems.append(InputProblem(self._file, f"{rows[0].place or rows[0].name}{more}", column, message))


def _by(rows: Iterable[JobRow], column: str) -> dict[str, list[JobRow]]:
    found: dict[str, list[JobRow]] = {}
    for row in rows:
        found.setdefault(getattr(row, column), []).append(row)
    return found


def _offered(cluster: Cluster) -> dict[str, int]:
    """Return the most GPUs of one node for each DeviceClass and extended resource."""
    inventory = cluster.inventory
    resources = {name for state in cluster.nodes.values() for name in state.offered}
    resources.update(name for one in inventory.instance_types.values() for name in one.spec.capacity)
    resources.update(one.spec.extended_resource_name for one in cluster.classes.classes.values())
    names = sorted({*cluster.classes.classes, *filter(is_explicit_name, resources)})
    return {name: GpuSupply(cluster, [name]).largest() for name in names}


def _choices(name: str, names: Sequence[str]) -> str:
    near = get_close_matches(name.casefold(), names)
    return in_short([*near, *sorted(set(names).difference(near))], SHOWN)


def _tolerations(cluster: Cluster) -> tuple[Toleration, ...]:
    """Return what lets a job onto nodes that are set aside for GPU jobs, since no table has tolerations."""
    taints: list[Taint] = [one for state in cluster.nodes.values() for one in state.node.spec.taints]
    taints += (one for pool in cluster.inventory.pools.values() for one in pool.spec.template.spec.taints)
    keys = {one.key for one in taints if not one.key.partition("/")[0].endswith(STATE_DOMAINS)}
    return tuple(Toleration(key=key, operator="Exists") for key in sorted(keys))

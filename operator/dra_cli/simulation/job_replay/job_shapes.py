"""From the rows of a table to what their jobs ask of one cluster: queue, device class, and the size of each pod."""

from collections import Counter
from collections.abc import Iterator, Sequence
from difflib import get_close_matches
from functools import cache
from math import ceil
from typing import NamedTuple

from dra_cli.simulation.job_replay.gpu_models import TypedGpus, models_of, typed_gpus
from dra_cli.simulation.job_replay.gpu_supply import GpuSupply
from dra_cli.simulation.job_replay.job_flavors import Choices, JobFlavors
from dra_cli.simulation.job_replay.options import ReplayOptions
from dra_cli.simulation.job_tables.rows import JobRow, gpu_amount
from dra_reports.text.blocks import counted
from dra_reports.text.near_names import name_among
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.charges.device_measure import ONE_DEVICE, DeviceMeasure, size_named
from dra_scheduling.charges.model_match import has_labels
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.gpu_fractions import SharedGpus
from dra_scheduling.devices.mig_profiles import MIG_CLASS
from dra_scheduling.extended_resources.resource_names import is_explicit_name
from dra_scheduling.model.claims import ResourceClaimTemplate
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.fractions import GPU_FRACTION
from dra_scheduling.model.node_selectors import Taint, Toleration
from dra_scheduling.queues.amounts import GPU, DeviceResource
from dra_scheduling.queues.queue_tree import QueueTree

SHOWN = 6
MOST_PODS = 10_000
CLASS_FLAG = "--device-class"
STATE_DOMAINS = ("kubernetes.io", "k8s.io", "karpenter.sh")
"""Their taints say that a node is unfit or for the control plane, not whose it is."""


class PodSize(NamedTuple):
    """What one pod asks for: cpu in millicores, memory in bytes."""

    gpus: float
    cpu: int
    memory: int


class JobShapes:
    """The queue, class and pods of each row of `file`. Raises `UnusableInputError` for what the cluster lacks."""

    def __init__(
        self, cluster: Cluster, rows: Sequence[JobRow], options: ReplayOptions, file: str, tree: QueueTree | None = None
    ) -> None:
        self._cluster, self._options, self._file, self._rows = cluster, options, file, rows
        tree = cluster.queues if tree is None else tree
        self.flavors = JobFlavors(tree)
        self.tree = QueueTree() if options.ignores_queues else tree
        """The Queues whose quotas count, whether the scheduler knows them or not."""
        self._measure = DeviceMeasure((cluster.charges.gpu, *self.tree.device_resources.values()))
        if not cluster.nodes and not cluster.inventory.pools:
            message = "expected Nodes or NodePools in the other files, to run the jobs on"
            raise UnusableInputError(InputProblem(file, "", "", message))
        self._problems: list[InputProblem] = []
        self._offered = _offered(cluster)
        self._given = {key.casefold(): value for key, value in options.device_classes}
        self._models = cache(lambda name: tuple(models_of(cluster, name)))
        self._typed = cache(lambda types, name: typed_gpus(types, self._models(name)))
        self._aliases = {key: one for key, one in self._given.items() if key and self._is_model(one)}
        """The GPU types that the flag maps to a model instead of a class."""
        self._class_for = cache(self._class_of_type)
        self._choices: dict[tuple[str, str, Choices], Choices] = {}
        self._shared: dict[str, SharedGpus | str] = {}
        self._fractions: dict[tuple[str, float], ResourceClaimTemplate | str] = {}
        self.queues = {name: self._queue(name, own) for name, own in grouped_by(rows, lambda one: one.queue).items()}
        """By what the table calls them."""
        self._with_gpus = [one for one in rows if one.gpus]
        with_gpus = grouped_by(self._with_gpus, self._class_name)
        self.classes = {name: self._class(name, own) for name, own in with_gpus.items()}
        if huge := [one for one in rows if self._count(one) > MOST_PODS]:
            self._refuse(huge, "", f"expected a job of at most {MOST_PODS:,} pods, got {self._count(huge[0]):,}")
        if self._problems:
            raise UnusableInputError(*self._problems)
        self.tolerations = _tolerations(cluster)

    @property
    def uncharged(self) -> list[str]:
        """The classes of the jobs that no quota counts, in a cluster with Queues."""
        names = set(self.classes.values()) if self.tree else ()
        return sorted(name for name in names if not self.resources_of(name))

    def resources_of(self, device_class: str) -> list[str]:
        """Return the resources of Queues that count the GPUs of a class."""
        return [one.name for one in self._measure.counting(device_class, device_class)]

    def charge_of(self, resource: str, row: JobRow, amount: int) -> int:
        """Return what an amount of a job's devices counts in a resource of Queues, where they are MIG partitions."""
        (counting,) = (one for one in self._measure.resources if one.name == resource)
        name = self.class_of(row)
        return amount * size_named(counting, row.gpu_type if name == MIG_CLASS else name) // ONE_DEVICE

    def notes(self) -> Iterator[str]:
        """Yield where the jobs get other GPUs than the table names."""
        yield from self.flavors.notes(self._rows)
        rows = self._with_gpus
        kinds = {(row.device_class, row.gpu_type): row for row in rows if row.gpu_type}.values()
        yield from self._type_notes(list(kinds))
        aliases = self._aliases.keys() & {name for row in kinds for name in row.gpu_type.split("|")}
        for name in sorted(self._given.keys() - {"", *map(str.casefold, self.classes), *aliases}):
            yield f"{CLASS_FLAG} {name}=… has no effect: no job takes its class from that name"
        whys = ({self._why_whole(row, size.gpus) for size in set(self._asked(row))} - {""} for row in rows)
        for why, count in Counter(min(one) for one in whys if one).items():
            yield f"the fractions of {counted(count, 'job')} are rounded up to whole GPUs: {why}"

    def class_of(self, row: JobRow) -> str:
        """Return the DeviceClass or extended resource of a job's GPUs."""
        return self.classes[self._class_name(row)] if row.gpus else ""

    def gpus_of(self, row: JobRow) -> TypedGpus:
        """Return the GPUs of a job's class that are of its type."""
        name = self.class_of(row) if row.gpu_type else ""
        return self._typed(self._types(row.gpu_type), name) if name else TypedGpus()

    def charged_models(self, row: JobRow) -> list[str]:
        """Return the models of Queues that have all nodes with a job's type of GPU."""
        places, name = self.gpus_of(row).places, self.class_of(row)
        models = (one for one in self._measure.models_listing(name, name) if places and not one.selectors)
        return [one.name for one in models if all(has_labels(one, place.labels) for place in places)]

    def choices(self, row: JobRow) -> Choices:
        """Return the flavors that a job may run in, without those whose nodes lack its type of GPU."""
        every = self.flavors.choices(row)
        if (key := (self.class_of(row), row.gpu_type, every)) not in self._choices:
            self._choices[key] = tuple(one for one in every if self.gpus_of(row).allows(one.labels)) or every
        return self._choices[key]

    def pods_of(self, row: JobRow) -> tuple[PodSize, ...]:
        """Return the pods of a job. A fraction is rounded up where GPUs cannot be shared."""
        return tuple(
            one._replace(gpus=ceil(one.gpus)) if self._why_whole(row, one.gpus) else one for one in self._asked(row)
        )

    def fraction_template(self, device_class: str, gpus: float) -> ResourceClaimTemplate | str:
        """Return the template that the operator makes for equal parts of the fewest GPUs, or why it could not."""
        if (device_class, gpus) not in self._fractions:
            shared, devices = self._shared_gpus(device_class), ceil(gpus)
            name = f"{GPU_FRACTION}-{gpus / devices:.6f}" + (f"-x{devices}" if devices > 1 else "")
            self._fractions[device_class, gpus] = (
                shared if isinstance(shared, str) else shared.template(ObjectKey("", name))
            )
        return self._fractions[device_class, gpus]

    def _shared_gpus(self, name: str) -> SharedGpus | str:
        cluster = self._cluster
        if name not in cluster.classes.classes:
            return f"no device can be shared: {name} is an extended resource"
        if name not in self._shared:
            classes, types = cluster.classes.classes.values(), cluster.inventory.instance_types.values()
            self._shared[name] = SharedGpus.of(classes, cluster.pools.slices(), types, DeviceResource(GPU, (name,)))
        return self._shared[name]

    def _why_whole(self, row: JobRow, gpus: float) -> str:
        found = self.fraction_template(self.class_of(row), gpus) if gpus % 1 else ""
        return found if isinstance(found, str) else ""

    def _asked(self, row: JobRow) -> tuple[PodSize, ...]:
        """Return the pods that the row states or implies. Cpus and memory go with the GPUs."""
        if row.pod_sets:
            return tuple(
                size
                for one in row.pod_sets
                for size in (PodSize(one.gpus, ceil(one.cpu * 1_000), one.memory),) * one.pods
            )
        count, gpus = self._count(row), int(row.gpus)
        if not gpus or gpus != row.gpus:
            return (
                PodSize(gpu_amount(row.gpus / count), ceil(row.cpu * 1_000 / count), ceil(row.memory / count)),
            ) * count
        if row.nodes:
            each, more = divmod(gpus, count)
            parts = [each + (number < more) for number in range(count)]
        else:
            full = self._gpus_per_pod(row)
            parts = [full] * (count - 1) + [gpus - full * (count - 1)]
        return tuple(PodSize(one, int(row.cpu * 1_000 * one / gpus), row.memory * one // gpus) for one in parts)

    def _count(self, row: JobRow) -> int:
        if not row.gpus or row.pod_sets or (row.nodes and row.gpus % 1):
            return row.nodes or 1
        return min(row.nodes, int(row.gpus)) or ceil(row.gpus / self._gpus_per_pod(row))

    def _class_name(self, row: JobRow) -> str:
        """Return what the table calls the class of a job, or else the class that has its type."""
        return row.device_class or (row.gpu_type and self._class_for(row.gpu_type))

    def _class_of_type(self, gpu_type: str) -> str:
        """Return the first type that is mapped to a class, or else the class with the most GPUs of the type."""
        if mapped := [one for one in gpu_type.split("|") if one in self._given and one not in self._aliases]:
            return mapped[0]
        types = self._types(gpu_type)
        counts = {name: sum(one.gpus for one in self._typed(types, name).places) for name in self._gpu_names()}
        having = [name for name, count in counts.items() if count]
        given = name_among(self._given[""], self._offered) if "" in self._given else None
        if not having or (given and self._typed(types, given).places):
            return ""
        return min(having, key=lambda one: (-counts[one], "/" in one, len(one), one))

    def _types(self, gpu_type: str) -> tuple[str, ...]:
        return tuple(self._aliases.get(one, one) for one in gpu_type.split("|"))

    def _is_model(self, name: str) -> bool:
        is_class = name_among(name, self._offered) is not None
        return not is_class and any(self._typed((name,), one).places for one in self._gpu_names())

    def _type_notes(self, rows: Sequence[JobRow]) -> Iterator[str]:
        """Yield why some of these jobs may get GPUs of another type."""
        if types := sorted({row.gpu_type for row in rows if not (self._class_name(row) or self.gpus_of(row).places)}):
            models = sorted({one.model for name in self._gpu_names() for one in self._models(name)} - {""})
            flag, listed = f"{CLASS_FLAG} {types[0].partition('|')[0]}", in_short(types, SHOWN)
            if models:
                advice = f"name one of {in_short(models, SHOWN)} with {flag}=MODEL"
                yield f"no node has the GPU types {listed}, so their jobs take any GPU: {advice}"
            else:
                advice = f"tell them apart with {flag}=CLASS, or " * (len(self._gpu_names()) > 1)
                advice += "give the nodes the label nvidia.com/gpu.product"
                yield f"the GPU types of the table ({listed}) all count as one class: {advice}"
        for name in sorted({self.class_of(row) for row in rows if self.gpus_of(row).expression}):
            if is_explicit_name(name):
                yield f"on a node with several models, a job that asks for {name} takes any of them"

    def _gpus_per_pod(self, row: JobRow) -> int:
        largest = self.gpus_of(row).largest or self._offered.get(self.class_of(row))
        return self._options.gpus_per_pod or largest or ceil(row.gpus)

    def _queue(self, name: str, rows: Sequence[JobRow]) -> str:
        tree = self.tree
        if not tree:
            return name or DEFAULT_QUEUE
        found = name_among(name or DEFAULT_QUEUE, {*tree.objects, *tree.attached})
        if found is None:
            leaves = [one for one in tree.objects if not tree.children(one)]
            got = repr(name) if name else f"none, and there is no Queue {DEFAULT_QUEUE}"
            message = f"expected a Queue of the files ({_choices(name, leaves)}), got {got}; --no-queues ignores Queues"
            self._refuse(rows, "queue", message)
        elif (refusal := tree.refusal(found)) is not None:
            self._refuse(rows, "queue", f"expected a queue that takes jobs: {refusal.message}")
        return found or ""

    def _class(self, name: str, rows: Sequence[JobRow]) -> str:
        there = [one for one, gpus in self._offered.items() if gpus]
        wanted = self._given.get(name.casefold(), name)
        found = name_among(wanted, there) if wanted else self._default_class()
        if found is not None:
            return found
        expected = "a DeviceClass or extended resource that some node has"
        if not there:
            advice = "are DeviceClasses and ResourceSlices missing?"
            self._refuse(rows, "gpus", f"expected {expected}, and found none: {advice}")
        elif name.casefold() in self._given:
            message = f"expected {expected} ({_choices(wanted, there)}), got {wanted!r}"
            self._problems.append(InputProblem(CLASS_FLAG, "", "", message))
        elif name:
            advice = f"say which one it is with {CLASS_FLAG} {name}=CLASS"
            self._refuse(rows, "device class", f"expected {expected} ({_choices(name, there)}), got {name!r}: {advice}")
        else:
            self._refuse(rows, "gpus", f"expected {CLASS_FLAG} to say which of these are meant: {_choices('', there)}")
        return ""

    def _gpu_names(self) -> list[str]:
        """Return the classes and extended resources with devices that count as GPUs, or else all with devices."""
        gpu, there = self._cluster.charges.gpu, [one for one, gpus in self._offered.items() if gpus]
        return [one for one in there if gpu.lists_class(one) or gpu.lists(one)] or there

    def _default_class(self) -> str | None:
        """Return the one name that has all GPUs. A DeviceClass comes before the extended resource that it serves."""
        names = self._gpu_names()
        if len(names) <= 1:
            return next(iter(names), None)
        everything = GpuSupply(self._cluster, names).total()
        whole = [one for one in names if GpuSupply(self._cluster, [one]).total() == everything]
        return min(whole, key=lambda one: ("/" in one, len(one), one), default=None)

    def _refuse(self, rows: Sequence[JobRow], column: str, message: str) -> None:
        more = f" (and {counted(len(rows) - 1, 'more job')})" if len(rows) > 1 else ""
        self._problems.append(InputProblem(self._file, f"{rows[0].place or rows[0].name}{more}", column, message))


def _offered(cluster: Cluster) -> dict[str, int]:
    """Return the most GPUs of one node for each DeviceClass and extended resource."""
    inventory = cluster.inventory
    resources = set[str]().union(*cluster.offers)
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

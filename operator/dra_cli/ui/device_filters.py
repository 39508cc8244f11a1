"""Which devices a request selects, and their sums by model."""

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.map_cells import CellPart
from dra_cli.ui.page_contract import ROWS, Paged, PageRequest, SortKeys
from dra_reports.listings.device_census import (
    BROKEN,
    COUNTED_STATES,
    FREE,
    USED,
    DeviceCounts,
    DeviceEntry,
    DeviceHolder,
    added_counts,
    present_states,
    used_by,
)
from dra_reports.listings.device_racks import natural_order
from dra_reports.listings.device_report import (
    DeviceModel,
    DevicesOfNode,
    DeviceUser,
    PartitionProfile,
    device_report,
    node_devices,
)
from dra_scheduling.basics.mappings import grouped
from dra_scheduling.fit.scoring.device_waste import UsualNeed


class DeviceFilter:
    """The filters by namespace, queue (with those below it), model and state.

    Idle devices are nobody's, so a filter for an idle state sets those by namespace and queue aside.
    """

    def __init__(self, snapshot: CommandSnapshot, request: PageRequest) -> None:
        self._namespace, self._queue, self._model = request.namespace, request.queue, request.model
        self._state = state if (state := request.query.get("state", "")) in COUNTED_STATES else ""
        self._above = snapshot.cluster.queues.attached
        self._profiles = {
            one for one in device_report(snapshot).partitions if self._model == one.model != str(one.card)
        }
        self._divided = {one.card for one in self._profiles}
        self.is_by_holder = bool(self._namespace or self._queue) and self._state in {"", USED, BROKEN}

    def has_model(self, model: DeviceModel) -> bool:
        """Whether devices of this model pass, or some of their partitions."""
        return not self._model or self._model == str(model) or model in self._divided

    def has_profile(self, profile: PartitionProfile) -> bool:
        """Whether these partitions pass."""
        return profile in self._profiles if self._profiles else self.has_model(profile.card)

    def has_holder(self, one: DeviceHolder | DeviceUser) -> bool:
        """Whether the devices of this holder pass."""
        is_in_queue = not self._queue or self._queue in self._above.get(one.queue, (one.queue,))
        return self._namespace in {"", one.namespace} and is_in_queue

    def has_node(self, node: DevicesOfNode) -> bool:
        """Whether the node has a device that passes."""
        node = self.selected(node)
        counts = [sums for one, sums in node.partitions.items() if self.has_profile(one)]
        counts += [sums for one, sums in node.models.items() if self._model in {"", str(one)}]
        return any(not self._state or one.by_state[self._state] for one in counts)

    def has_part(self, part: CellPart) -> bool:
        """Whether a part of a cell passes; the others are dimmed."""
        if self.is_by_holder and not (part.holder and self.has_holder(part.holder)):
            return False
        return self._state in {"", part.counted_state} and self.is_of_model(part.entry)

    def selected(self, node: DevicesOfNode) -> DevicesOfNode:
        """Return the node with sums of only the devices that the holders use. One that they share counts once."""
        if not self.is_by_holder:
            return node
        passing = list(map(self.has_holder, node.users))
        if not any(passing):
            return node._replace(counts=DeviceCounts(), models={}, partitions={})
        if all(passing) and node.counts.used == node.counts.total and not node.partitions:
            return node
        return node_devices(node.node, used_by(node.entries, self.has_holder))

    def counts_on(self, node: DevicesOfNode) -> DeviceCounts:
        """Return the sums of the node's physical devices that pass, in any state."""
        node = self.selected(node)
        if not self._model:
            return node.counts
        return added_counts(sums for one, sums in node.models.items() if self.has_model(one))

    def is_of_model(self, entry: DeviceEntry) -> bool:
        """Whether the entry passes the filter by model."""
        return self._model in {"", entry.model or entry.driver, entry.product}


class ModelRow(NamedTuple):
    """The devices of one model."""

    model: DeviceModel
    counts: DeviceCounts
    partitions: Sequence[tuple[PartitionProfile, DeviceCounts]] = ()


def state_keys[T](counts: Callable[[T], DeviceCounts]) -> SortKeys[T]:
    """Return how to sort rows with these counts by their use and by each state."""

    def count_of(state: str) -> Callable[[T], int]:
        return lambda row: counts(row).by_state[state]

    return {
        "use": lambda one: counts(one).used / total if (total := counts(one).total) else None,
        "total": lambda one: counts(one).total,
        **{state: count_of(state) for state in COUNTED_STATES},
    }


MODEL_KEYS: SortKeys[ModelRow] = {"model": lambda one: str(one.model), **state_keys(lambda one: one.counts)}


class ModelFigures(NamedTuple):
    """The devices by model, with a column for each of `states`. `models` names all that there are.

    With a `selection` they are only those that it uses, and `cluster` has the sums of everybody's.
    """

    rows: Sequence[ModelRow]
    whole: DeviceCounts
    cluster: DeviceCounts
    states: Sequence[str]
    models: Sequence[str]
    selection: str
    needs: Sequence[UsualNeed]
    paged: Paged[ModelRow]


def model_figures(snapshot: CommandSnapshot, request: PageRequest, *, with_partitions: bool = True) -> ModelFigures:
    """Return the physical devices, with their partitions, that the request selects."""
    report, wanted = device_report(snapshot), DeviceFilter(snapshot, request)
    models, partitions = report.models, report.partitions
    if wanted.is_by_holder:
        nodes = list(map(wanted.selected, report.nodes.values()))
        models, partitions = _summed([one.models for one in nodes]), _summed([one.partitions for one in nodes])
    profiles = list(filter(wanted.has_profile, partitions)) if with_partitions else []
    profiles.sort(key=lambda one: (one.size, natural_order(one.profile)))
    rows = [
        ModelRow(model, counts, [(one, partitions[one]) for one in profiles if one.card == model])
        for model, counts in sorted(models.items())
        if wanted.has_model(model)
    ]
    drivers = {one.model.driver for one in rows if one.counts.stranded}
    every = [*(one.counts for one in rows), *(partitions[one] for one in profiles)]
    return ModelFigures(
        rows,
        added_counts(one.counts for one in rows),
        added_counts(counts for model, counts in report.models.items() if wanted.has_model(model)),
        present_states(every, (USED,) if wanted.is_by_holder else (USED, FREE)),
        report.model_names,
        " in ".join(filter(None, (request.queue, request.namespace))) if wanted.is_by_holder else "",
        [need for source, need in report.needs.items() if source in drivers],
        request.paged(rows, ROWS, "models", MODEL_KEYS),
    )


def _summed[K](sums: Sequence[Mapping[K, DeviceCounts]]) -> dict[K, DeviceCounts]:
    return {key: added_counts(some) for key, some in grouped(item for one in sums for item in one.items()).items()}

"""Which devices a request selects, and their sums by model."""

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from dra_cli.reports.device_census import DeviceCounts, DeviceHolder, added_counts
from dra_cli.reports.device_report import DeviceModel, DevicesOfNode, DeviceUser, device_report
from dra_cli.sources.snapshots import Snapshot
from dra_cli.ui.map_cells import STRANDED, CellPart
from dra_cli.ui.page_contract import PageRequest
from dra_scheduling.fit.scoring.device_waste import UsualNeed

STATES = ("used", "free", "held", STRANDED, "tainted", "faulty")


class DeviceFilter:
    """The filters by namespace, queue (with those below it), model and state."""

    def __init__(self, snapshot: Snapshot, request: PageRequest) -> None:
        self._namespace, self._queue, self._model = request.namespace, request.queue, request.model
        self._state = request.query.get("state", "")
        self._above = snapshot.cluster.queues.attached
        self.is_by_holder = bool(self._namespace or self._queue)

    def has_model(self, model: DeviceModel) -> bool:
        """Whether devices of this model pass."""
        return not self._model or self._model == str(model)

    def has_holder(self, one: DeviceHolder | DeviceUser) -> bool:
        """Whether the devices of this holder pass."""
        is_in_queue = not self._queue or self._queue in self._above.get(one.queue, (one.queue,))
        return self._namespace in {"", one.namespace} and is_in_queue

    def has_node(self, node: DevicesOfNode) -> bool:
        """Whether the node has a device that passes."""
        if self.is_by_holder and not any(self.has_holder(one) and self.has_model(one.model) for one in node.users):
            return False
        if self._state == "faulty":
            return any(one.faults and self.has_model(DeviceModel(one.model, one.driver)) for one in node.entries)
        field = self._state if self._state in STATES else "total"
        return any(getattr(counts, field) and self.has_model(model) for model, counts in node.models.items())

    def has_part(self, part: CellPart) -> bool:
        """Whether a part of a cell passes; the others are dimmed."""
        entry, state = part.entry, self._state
        if self.is_by_holder and not (part.holder and self.has_holder(part.holder)):
            return False
        is_in_state = state not in STATES or state == part.state or (state, part.state) == ("free", STRANDED)
        is_of_model = not self._model or self.has_model(DeviceModel(entry.model, entry.driver))
        return (is_in_state or (state == "faulty" and part.has_fault)) and is_of_model


class ModelRow(NamedTuple):
    """The devices of one model. `selected` are those in use by the namespace or queue that is asked for."""

    model: DeviceModel
    counts: DeviceCounts
    selected: int


class ModelFigures(NamedTuple):
    """The devices by model. `models` names all that there are, and `selection` whose devices `selected` counts."""

    rows: Sequence[ModelRow]
    whole: DeviceCounts
    models: Sequence[str]
    selection: str
    needs: Sequence[UsualNeed]


def model_figures(snapshot: Snapshot, request: PageRequest) -> ModelFigures:
    """Return the sums that `dra devices --by model` prints, for the models that the request selects."""
    report, wanted, selected = device_report(snapshot), DeviceFilter(snapshot, request), Counter[DeviceModel]()
    for node in report.nodes.values() if wanted.is_by_holder else ():
        for user, count in node.users.items():
            if wanted.has_holder(user):
                selected[user.model] += count
    rows = [ModelRow(one, counts, selected[one]) for one, counts in report.models.items() if wanted.has_model(one)]
    drivers = {one.model.driver for one in rows if one.counts.stranded}
    return ModelFigures(
        rows,
        added_counts(one.counts for one in rows),
        sorted(set(map(str, report.models))),
        " in ".join(filter(None, (request.queue, request.namespace))),
        [need for source, need in report.needs.items() if source in drivers],
    )

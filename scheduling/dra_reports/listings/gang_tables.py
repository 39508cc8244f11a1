"""Groups and their subgroups, as tables and as JSON."""

from collections.abc import Iterator, Sequence
from typing import Any

import msgspec
from msgspec.structs import replace

from dra_reports.listings.gang_states import SHOWN, GangState, SubgroupState
from dra_reports.status.group_status import PENDING, SCHEDULED
from dra_reports.text.blocks import Table
from dra_scheduling.basics.refusals import in_short

HEADERS = ("GANG", "QUEUE", "PRIORITY", "MINIMUM", "PLACED", "PENDING", "TOPOLOGY", "STATUS")
GangRecord = dict[str, Any]


def gang_record(state: GangState) -> GangRecord:
    """Return a job as JSON has it."""
    return {
        **state.key._asdict(),
        **{name: getattr(state, name) for name in ("owner", "queue", "priority", "placed", "pending", "status")},
        "message": state.message,
        **({} if state.shown_status == state.status else {"cause": state.cause}),
        "tree": state.tree and _subgroup_record(state.tree),
        **({} if state.faults is None else {"faults": list(state.faults)}),
    }


def _subgroup_record(group: SubgroupState) -> GangRecord:
    lists = {"nodes": list(group.nodes), "subGroups": list(map(_subgroup_record, group.sub_groups))}
    return {**msgspec.to_builtins(replace(group, sub_groups=())), **lists}


def gang_tables(states: Sequence[GangState]) -> tuple[Table, Table]:
    """Return the table of groups, and that of the reasons for which they wait."""
    rows, reasons = [], []
    for one in states:
        name = str(one.workload or f"{one.key.namespace}/{one.key.name}")
        minimum, topology = (_minimum(one.tree), _topology(one.tree)) if one.tree else ("", "")
        priority = "-" if one.priority is None else str(one.priority)
        status = one.shown_status
        rows.append((name, one.queue, priority, minimum, str(one.placed), str(one.pending), topology, status))
        if one.status not in {SCHEDULED, PENDING}:
            reasons.append((name, one.message))
    return Table(headers=HEADERS, rows=tuple(rows)), Table(headers=("GANG", "REASON"), rows=tuple(reasons))


def _minimum(group: SubgroupState) -> str:
    if group.total:
        return f"{group.total} pods in all"
    return f"{group.minimum} of {len(group.sub_groups)} subgroups" if group.sub_groups else str(group.minimum)


def _topology(group: SubgroupState) -> str:
    levels = {"required": group.required, "preferred": group.preferred}
    return ", ".join(f"{level} {how}" for how, level in levels.items() if level)


def subgroup_table(state: GangState) -> Table:
    """Return the tree of a group's subgroups."""
    rows = (
        _subgroup_rows(state.tree, state.workload.short if state.workload else state.key.name, "") if state.tree else ()
    )
    return Table(headers=("GROUP", "MINIMUM", "PODS", "PLACED", "TOPOLOGY", "NODES"), rows=tuple(rows))


def _subgroup_rows(group: SubgroupState, label: str, indent: str) -> Iterator[tuple[str, ...]]:
    yield (label, _minimum(group), str(group.pods), str(group.placed), _topology(group), in_short(group.nodes, SHOWN))
    for child in group.sub_groups:
        branch, below = ("└─ ", "   ") if child is group.sub_groups[-1] else ("├─ ", "│  ")
        yield from _subgroup_rows(child, indent + branch + child.name, indent + below)

"""What the name of a column means: a field of a job, and perhaps a unit, as in `duration_s` or `Memory (GiB)`."""

import re
import unicodedata
from collections.abc import Mapping, Sequence
from enum import StrEnum
from typing import NamedTuple


class JobField(StrEnum):
    """What a column holds. The value is its usual name."""

    NAME = "name"
    ID = "id"
    UID = "job_uid"
    SUBMIT = "submit"
    ELIGIBLE = "eligible"
    START = "start"
    END = "end"
    UPDATED = "as_of"
    DURATION = "duration"
    LIMIT = "time_limit"
    GPUS = "gpus"
    GPUS_EACH = "gpus_per_node"
    FRACTION = "gpu_fraction"
    NODES = "nodes"
    CPU = "cpu"
    CPU_EACH = "cpu_per_pod"
    MEMORY = "memory"
    MEMORY_EACH = "memory_per_pod"
    POD_SETS = "pod_sets"
    TRES = "AllocTRES"
    QUEUE = "queue"
    USER = "user"
    PRIORITY = "priority"
    PREEMPTIBILITY = "preemptibility"
    CLASS = "device_class"
    GPU_TYPE = "gpu_type"
    FLAVORS = "flavors"
    SELECTOR = "node_selector"
    STATE = "state"
    HELD = "gpus_held"


def _units(*groups: tuple[str, float]) -> dict[str, float]:
    return {name: factor for names, factor in groups for name in names.split()}


TIME_UNITS = _units(
    ("ms msec millis millisecond milliseconds", 0.001),
    ("s sec secs second seconds", 1),
    ("m min mins minute minutes", 60),
    ("h hr hrs hour hours", 3_600),
    ("d day days", 86_400),
    ("w week weeks", 604_800),
)
MEMORY_UNITS = _units(
    ("b byte bytes", 1),
    *((f"{letter} {letter}b", 1000**power) for power, letter in enumerate("kmgt", start=1)),
    *((f"{letter}i {letter}ib", 1024**power) for power, letter in enumerate("kmgt", start=1)),
)
CPU_UNITS = _units(("core cores", 1), ("m milli millis millicores", 0.001))
_SPANS = TIME_UNITS | _units(("hmm hhmm", 3_600), ("mmss", 60), ("hmmss hhmmss", 0))
_MOMENTS = TIME_UNITS | _units(("epoch unix", 1), ("utc", 0))
_COUNTS = _units(("count total", 1))
_PARTS = _units(("percent", 0.01), ("milli", 0.001))
"""Not for `gpus` and `cpu`: a column `gpu_percent` is more likely a measured load."""

_NAMES: Mapping[JobField, tuple[str, Mapping[str, float]]] = {
    JobField.NAME: ("name jobname, job workload", {}),
    JobField.ID: ("jobid, jobidraw, id", {}),
    JobField.UID: ("jobuid", {}),
    JobField.SUBMIT: (
        (
            "submit submittime submitted submittedat submission submissiontime arrival arrivaltime, "
            "submitdate created createdat creationtime creationtimestamp queuedat"
        ),
        _MOMENTS,
    ),
    JobField.ELIGIBLE: ("eligible eligibletime", _MOMENTS),
    JobField.START: ("start starttime started startedat, scheduledtime", _MOMENTS),
    JobField.END: (
        "end endtime ended endedat finish finishtime finished finishedat completiontime, deletiontime",
        _MOMENTS,
    ),
    JobField.UPDATED: ("asof", _MOMENTS),
    JobField.DURATION: ("duration, runtime runningtime, elapsedraw, elapsed elapsedtime", _SPANS),
    JobField.LIMIT: ("timelimit, timelimitraw, limit maxruntime activedeadline", _SPANS),
    JobField.GPUS: ("gpus gpu numgpu numgpus ngpus gpunum numberofgpus, devices", _COUNTS | {"milli": 0.001}),
    JobField.GPUS_EACH: ("gpuspernode gpusperpod", _PARTS),
    JobField.FRACTION: ("gpufraction gpumilli", _PARTS),
    JobField.NODES: ("nodes nnodes numnodes nodenum, allocnodes, pods replicas", _COUNTS),
    JobField.CPU: ("cpu cpus numcpu numcpus cpunum cores, ncpus, alloccpus", CPU_UNITS | _COUNTS),
    JobField.CPU_EACH: ("cpuperpod cpusperpod, cpupernode cpuspernode", CPU_UNITS | _PARTS),
    JobField.MEMORY: ("memory mem ram", MEMORY_UNITS),
    JobField.MEMORY_EACH: ("memoryperpod memperpod, memorypernode mempernode", MEMORY_UNITS),
    JobField.POD_SETS: ("podsets", {}),
    JobField.TRES: ("alloctres, reqtres", {}),
    JobField.QUEUE: ("queue, team, account, project, vc, partition", {}),
    JobField.PRIORITY: ("priority prio", {}),
    JobField.PREEMPTIBILITY: ("preemptibility", {}),
    JobField.CLASS: ("deviceclass deviceclassname", {}),
    JobField.GPU_TYPE: ("gputype, gpumodel, gpuspec", {}),
    JobField.USER: ("user, username, namespace", {}),
    JobField.FLAVORS: ("flavors, flavor resourceflavor", {}),
    JobField.SELECTOR: ("nodeselector", {}),
    JobField.HELD: ("gpusheld", {}),
    JobField.STATE: ("state, status, podphase", {}),
}
"""The names of each field without spaces or punctuation, better ones before a comma, and the units that may follow."""
_RAW_UNITS = {"elapsedraw": 1, "timelimitraw": 60, "gpumilli": 0.001}
"""Sources: the manual page of `sacct`, and Alibaba's trace of 2023."""
_OVERRIDDEN: Mapping[JobField, tuple[JobField, ...]] = {
    JobField.GPUS: (JobField.TRES,),
    JobField.GPUS_EACH: (JobField.TRES, JobField.GPUS),
    JobField.CPU_EACH: (JobField.CPU,),
    JobField.MEMORY_EACH: (JobField.MEMORY,),
}
"""The fields that would be read in place of one that `--column` names."""
GIVEN_RANK = -1
GivenColumns = Sequence[tuple[str, str]]
"""Each `--column`: one of our names, and the table's name for it. With an empty one, the field is not read."""
_WORD = re.compile(r"[A-Z]?[a-z]+|[A-Z]+")
_SPELT_OUT = frozenset({"seconds", "minutes", "hours", "days"})
_NO_LETTERS = re.compile(r"[\W_]+")


class ColumnMeaning(NamedTuple):
    """A field, how good the name is for it (0 is best), and the column's unit in base units (0 if it has none)."""

    field: JobField
    rank: int
    unit: float


def _meanings() -> dict[str, ColumnMeaning]:
    plain, with_unit = {}, {}
    for field, (groups, units) in _NAMES.items():
        for rank, group in enumerate(groups.split(",")):
            for name in group.split():
                plain[name] = ColumnMeaning(field, rank, _RAW_UNITS.get(name, 0))
                for unit, factor in units.items():
                    with_unit[name + unit] = with_unit[f"{name}in{unit}"] = ColumnMeaning(field, rank, factor)
    return with_unit | plain


_MEANINGS = _meanings()


def meaning_of(title: str) -> ColumnMeaning | None:
    """Return what a column of this name holds, None if nothing is read from it."""
    return _MEANINGS.get(letters_of(title))


def meanings_in(titles: Sequence[str], given: GivenColumns) -> list[tuple[ColumnMeaning, int]]:
    """Return the meanings of a header with their positions. A given column has no other, and its field no other one."""
    named = {meaning.field: (meaning, theirs) for ours, theirs in given if (meaning := meaning_of(ours))}
    settled = {*named, *(one for field, (_, theirs) in named.items() if theirs for one in _OVERRIDDEN.get(field, ()))}
    found: list[tuple[ColumnMeaning, int]] = []
    for position, title in enumerate(titles):
        own = meaning_of(title)
        asked = [meaning for meaning, theirs in named.values() if is_named(title, theirs)]
        for one in asked:
            unit = one.unit or (own.unit if own and own.field is one.field else _unit_in(title, one.field))
            found.append((ColumnMeaning(one.field, GIVEN_RANK, unit), position))
        if own and not asked and own.field not in settled:
            found.append((own, position))
    return found


def _unit_in(title: str, field: JobField) -> float:
    """Return the unit that ends a name, or is spelt out in it: the `min` of `min_length` is none."""
    units, words = _NAMES[field][1], [one.lower() for one in _WORD.findall(title)]
    ends = ("".join(words[at:]) for at in range(len(words)))
    return next((units[one] for one in (*ends, *(word for word in words if word in _SPELT_OUT)) if one in units), 0)


def is_named(title: str, name: str) -> bool:
    """Whether a name that is not empty is that of the column."""
    return bool(name) and (letters_of(title) or title) == (letters_of(name) or name)


def letters_of(text: str) -> str:
    """Return the letters and digits of a text, in lower case."""
    return _NO_LETTERS.sub("", unicodedata.normalize("NFKC", text).casefold())

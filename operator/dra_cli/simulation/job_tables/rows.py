"""One job of a table, in the same units and within the same limits whichever file it came from."""

from collections.abc import Sequence
from typing import NamedTuple

import msgspec

from dra_cli.manifests.input_limits import MOST_DAYS, MOST_JOB_GPUS, MOST_PODS
from dra_cli.simulation.job_tables.columns import JobField
from dra_cli.simulation.job_tables.holdings import GpuHolding

MOST_PROBLEMS = 20
DAY = 86_400
HIGHEST_PRIORITY = 1_000_000_000
"""Of a PriorityClass that a user may create."""


class JobPodSet(NamedTuple):
    """So many equal pods of a job, and what each asks for: cpu in cores, memory in bytes."""

    pods: int
    gpus: float
    cpu: float
    memory: int


class TresAmounts(NamedTuple):
    """What a whole job has; memory is in bytes."""

    gpus: float
    cpu: float
    memory: int
    nodes: int


class JobRow(msgspec.Struct, frozen=True, kw_only=True):
    """A job to replay. Amounts are those of the whole job, not of one pod; 0 or empty means that none was given."""

    name: str
    """As it was written: neither unique nor a valid name of an object."""
    submit: float
    """Seconds on the table's clock: since 1970 where it has dates."""
    duration: float
    """Seconds that the job runs if nothing interrupts it."""
    gpus: float
    """An `int` unless it has a fraction."""
    start: float | None = None
    """When the job really started, on the clock of `submit` and not before it. A replay does not use it."""
    queue: str = ""
    """As it was written, like `name`."""
    time_limit: float | None = None
    """Seconds that the job may run, counted from its start."""
    priority: int = 0
    cpu: float = 0.0
    """Cores."""
    memory: int = 0
    """Bytes."""
    nodes: int = 0
    """The number of pods that share the amounts."""
    pod_sets: tuple[JobPodSet, ...] = ()
    """Its pods, where the table states them. The amounts above are then their sums."""
    device_class: str = ""
    gpu_type: str = ""
    """Models between bars, such as `a100`. Unlike a class, one that the cluster lacks is no error."""
    place: str = ""
    """Where the job is in its file, for messages: `line 7`."""
    preemptibility: str = ""
    """As in a PodGroup. If empty, the priority decides."""
    flavors: tuple[str, ...] = ()
    """Those that Kueue has admitted it to."""
    node_selector: str = ""
    """A valid selector of `kubectl get -l`. It only chooses among flavors."""
    user: str = ""
    """Who takes turns in a queue with `fairSharing`."""

    @property
    def user_or_namespace(self) -> str:
        """The `user`, or else the namespace in the name of a recorded job."""
        return self.user or self.name.rpartition("/")[0]


class ReplayNote(str):
    """A note about jobs without GPU hours. It matters to a replay, and a bill leaves it out."""

    __slots__ = ()


class JobHolding(NamedTuple):
    """A holding with the name, user and place of its job."""

    name: str
    user: str
    place: str
    holding: GpuHolding


class JobTable(msgspec.Struct, frozen=True, kw_only=True):
    """The jobs of one file, in the order of their arrival. `notes` say what was left out or assumed."""

    file: str
    rows: tuple[JobRow, ...]
    notes: tuple[str, ...] = ()
    backlog: tuple[JobRow, ...] = ()
    """The jobs that still wait at the table's `end`. They have no run time, and are not among the `rows`."""
    end: float = 0.0
    running: tuple[str, ...] = ()
    """The names of the jobs of a sheet that have neither an end nor a duration, and so count until its `end`."""
    held: tuple[JobHolding, ...] = ()
    """What pods held, as far as the file says. It covers the rows at the same `place`, and jobs that have no row."""
    begin: float | None = None
    """Before this time, the table lacks jobs or pods that were gone by then."""
    is_of_sacct: bool = False
    bill_notes: tuple[str, ...] = ()
    """What matters only to a bill."""


def gpu_amount(value: float) -> float:
    """Return a number of GPUs to a thousandth, as an `int` if it is whole. A tiny part stays a part."""
    rounded = max(round(value, 3), 0.001) if value > 0 else value
    return rounded if rounded % 1 else int(rounded)


def amounts_of(sets: Sequence[JobPodSet]) -> TresAmounts:
    """Return the sums over all pods."""
    return TresAmounts(
        gpus=gpu_amount(sum(one.pods * one.gpus for one in sets)),
        cpu=sum(one.pods * one.cpu for one in sets),
        memory=sum(one.pods * one.memory for one in sets),
        nodes=sum(one.pods for one in sets),
    )


def broken_limit(job: JobRow) -> tuple[JobField, str] | None:
    """Return the first field that is out of range, with what was expected."""
    for field, value, least, most, unit in (
        (JobField.DURATION, job.duration / DAY, 0, MOST_DAYS, " days"),
        (JobField.LIMIT, (job.time_limit or 0) / DAY, 0, 100 * MOST_DAYS, " days"),
        (JobField.GPUS, job.gpus, 0, MOST_JOB_GPUS, " GPUs"),
        (JobField.NODES, job.nodes, 0, MOST_PODS, " nodes"),
        (JobField.CPU, job.cpu, 0, 100 * MOST_PODS, " cores"),
        (JobField.MEMORY, job.memory / 2**40, 0, 10 * MOST_PODS, " TiB"),
        (JobField.PRIORITY, job.priority, -(2**31), HIGHEST_PRIORITY, ""),
    ):
        if not least <= value <= most:
            got = "a negative number" if value < 0 == least else f"{value:,.10g}"
            return field, f"expected {least:,} to {most:,}{unit}, got {got}"
    return None

"""One job of a table, in the same units whichever file it came from."""

import msgspec


class JobRow(msgspec.Struct, frozen=True, kw_only=True):
    """A job to replay. Amounts are those of the whole job, not of one pod; 0 or empty means that none was given."""

    name: str
    """As it was written: neither unique nor a valid name of an object."""
    submit: float
    """Seconds on the table's clock: since 1970 where it has dates."""
    duration: float
    """Seconds that the job runs if nothing interrupts it."""
    gpus: int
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
    device_class: str = ""
    place: str = ""
    """Where the job is in its file, for messages: `line 7`."""


class JobTable(msgspec.Struct, frozen=True, kw_only=True):
    """The jobs of one file, in the order of their arrival. `notes` say what was left out or assumed."""

    file: str
    rows: tuple[JobRow, ...]
    notes: tuple[str, ...] = ()

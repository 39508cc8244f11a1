"""What a job of a table must keep to, whichever file it came from."""

from dra_cli.manifests.input_limits import MOST_DAYS, MOST_JOB_GPUS, MOST_PODS
from dra_cli.simulation.job_tables.columns import JobField
from dra_cli.simulation.job_tables.rows import JobRow

MOST_PROBLEMS = 20
DAY = 86_400
_HIGHEST_PRIORITY = 1_000_000_000
"""Of a PriorityClass that a user may create."""


def broken_limit(job: JobRow) -> tuple[JobField, str] | None:
    """Return the first field that is out of range, with what was expected."""
    for field, value, least, most, unit in (
        (JobField.DURATION, job.duration / DAY, 0, MOST_DAYS, " days"),
        (JobField.LIMIT, (job.time_limit or 0) / DAY, 0, 100 * MOST_DAYS, " days"),
        (JobField.GPUS, job.gpus, 0, MOST_JOB_GPUS, " GPUs"),
        (JobField.NODES, job.nodes, 0, MOST_PODS, " nodes"),
        (JobField.CPU, job.cpu, 0, 100 * MOST_PODS, " cores"),
        (JobField.MEMORY, job.memory / 2**40, 0, 10 * MOST_PODS, " TiB"),
        (JobField.PRIORITY, job.priority, -(2**31), _HIGHEST_PRIORITY, ""),
    ):
        if not least <= value <= most:
            got = "a negative number" if value < 0 == least else f"{value:,.10g}"
            return field, f"expected {least:,} to {most:,}{unit}, got {got}"
    return None

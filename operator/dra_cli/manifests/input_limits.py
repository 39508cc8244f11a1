"""All limits of the input. Each is checked before the memory that it guards is taken."""

MOST_BYTES = 1024 * 2**20
"""Of one file, or of standard input."""
MOST_UNPACKED_BYTES = 128 * 2**20
"""Of what one gzip file or workbook holds. It is lower since only unpacking tells the size."""
MOST_DEPTH = 200
"""Levels of lists and mappings in one another."""
MOST_VALUES_OF_ALIASES = 1_000_000
"""Values that the aliases of one file stand for, or one for each of its characters where that is more."""
MOST_DIGITS = 4_300
"""Of a whole number in JSON."""
MOST_PODS = 100_000
"""Pods that are created for all workloads together."""
MOST_JOBS = 100_000
"""Of a table of jobs."""
MOST_TABLE_LINES = 1_000_000
"""Of a table of jobs, with empty lines and the steps of Slurm's jobs."""
MOST_TABLE_CHARACTERS = 128 * 2**20
MOST_ROW_CHARACTERS = 100_000
MOST_CELLS = 5_000_000
"""Of a sheet of a workbook, with the empty ones between the others."""
MOST_DAYS = 1_000
"""That one job of a table runs, and between its first and its last arrival."""
MOST_JOB_GPUS = 100_000
"""Of one job of a table."""

"""The flags that say how to read a table of jobs."""

import argparse
import re

from dra_cli.commands.shared_flags import add_repeated
from dra_cli.simulation.job_tables.columns import JobField, meaning_of


def add_table_flags(group: argparse._ActionsContainer) -> None:
    """Add the flags that settle what a table of jobs leaves open."""
    group.add_argument("--date-order", choices=("dmy", "mdy"), help="how to read a date such as 03/04/2026")
    group.add_argument("--decimal", choices=("point", "comma"), help="how to read a number such as 1,500")
    meaning = "read the table's column THEIRS as OURS, such as submit=created or duration_h=wall; OURS= reads none"
    add_repeated(group, "--column", metavar="OURS=THEIRS", type=_column, help=f"{meaning} (may be repeated)")
    meaning = "how many of Slurm's shares make a GPU, such as shard=8, shard:l40=4 or mps=100 (may be repeated)"
    add_repeated(group, "--gres-per-gpu", metavar="GRES=N", type=_gres, help=meaning)


def _column(text: str) -> tuple[str, str]:
    ours, equals, theirs = text.partition("=")
    if not equals or meaning_of(ours) is None:
        raise argparse.ArgumentTypeError(
            f"expected OURS=THEIRS, where OURS is one of {', '.join(JobField)}, got {text!r}"
        )
    return ours, theirs.strip()


def _gres(text: str) -> tuple[str, int]:
    if (found := re.fullmatch(r"(?:gres/)?((?:shard|mps)(?::[^,=]+)?)=(.*)", text.lower())) is None:
        raise argparse.ArgumentTypeError(f"expected shard=N, shard:TYPE=N, mps=N or mps:TYPE=N, got {text!r}")
    return found[1], positive_count(found[2])


def positive_count(text: str) -> int:
    """Return a flag's whole number. Raises `ArgumentTypeError` below 1."""
    if not re.fullmatch(r"[1-9][0-9]{0,5}", text):
        raise argparse.ArgumentTypeError(f"expected a whole number from 1 on, got {text!r}")
    return int(text)

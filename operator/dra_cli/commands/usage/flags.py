"""Help and flags of `dra usage`."""

import argparse
import re
from contextlib import suppress
from datetime import date

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import FORMATS, add_now, add_output, add_source, settle_view
from dra_cli.commands.table_flags import add_table_flags
from dra_cli.sources.scheduler_flags import add_shard

COLUMNS = ("queue", "namespace", "model", "day")
JOB_COLUMNS = ("queue", "user", "job", "model")


def _date(text: str, expected: str = "a date such as 2026-03-31") -> date:
    with suppress(ValueError):
        if (found := date.fromisoformat(text)) >= date(1970, 1, 1):
            return found
    raise argparse.ArgumentTypeError(f"expected {expected}, got {text!r}")


def _since(text: str) -> date | int:
    if re.fullmatch(r"[1-9][0-9]{0,3}d", text):
        return int(text[:-1])
    return _date(text, "whole days such as 7d, or a date such as 2026-03-01")


def _columns(text: str) -> tuple[str, ...]:
    return tuple(dict.fromkeys(map(str.strip, text.split(","))))


def _settle(arguments: argparse.Namespace) -> None:
    settle_view(arguments)
    arguments.by = arguments.by or (JOB_COLUMNS if arguments.jobs else COLUMNS[:-1])
    if not set(arguments.by) <= set(JOB_COLUMNS if arguments.jobs else COLUMNS):
        expected = f"some of {','.join(COLUMNS)}, or with --jobs TABLE of {','.join(JOB_COLUMNS)}"
        raise ValueError(f"--by: expected {expected}, got {','.join(arguments.by)!r}")
    if arguments.jobs and (arguments.name or arguments.namespace or arguments.paths or arguments.shard):
        raise ValueError("expected --jobs without QUEUE, --namespace, --filename and --shard: the whole table counts")
    if not arguments.jobs and (arguments.date_order or arguments.decimal or arguments.column or arguments.gres_per_gpu):
        raise ValueError("expected --jobs TABLE with --date-order, --decimal, --column or --gres-per-gpu")


def _add_usage(usage: argparse.ArgumentParser) -> None:
    usage.add_argument("name", metavar="QUEUE", nargs="?", help="count only this queue and its descendants")
    meaning = "the first day, or the number of days up to and including the last (default: 7d)"
    usage.add_argument("--since", metavar="DATE|DAYS", type=_since, default=7, help=meaning)
    meaning = "the last day, which is included (default: today, or with --jobs the table's last day)"
    usage.add_argument("--until", metavar="DATE", type=_date, help=meaning)
    meaning = f"sum up by some of {', '.join(COLUMNS)} (default: {','.join(COLUMNS[:-1])})"
    usage.add_argument("--by", metavar="COLUMNS", type=_columns, help=meaning)
    meaning = f"count the jobs in a table of dra record or sacct instead, by {', '.join(JOB_COLUMNS)}"
    usage.add_argument("--jobs", metavar="TABLE", help=meaning)
    add_table_flags(usage.add_argument_group("how to read the table of --jobs"))
    add_source(usage, "count only this namespace")
    add_output(usage, (*FORMATS, "csv"))
    add_now(usage, "now; for files that of the dump, or else that of the last record")
    add_shard(usage)
    usage.set_defaults(watch=False)


USAGE = Command(
    name="usage",
    summary="show the GPU hours of a period, by queue, namespace, model or day",
    description="Sums up the GPU hours of whole days (UTC). The scheduler keeps 400 days (DRA_USAGE_DAYS).\n"
    "A row leaves out child queues, so rows can be added up. BORROWED is the part above the queue's quota.\n"
    "With rights in one namespace, you get its hours of the last 62 days.",
    examples=(
        ("today and the six days before", "dra usage --since 7d"),
        ("a month, for a spreadsheet", "dra usage --since 2026-03-01 --until 2026-03-31 --by queue,model -o csv"),
        ("the jobs that dra record has seen", "dra usage --jobs week.csv --by user,job"),
    ),
    notes=READ_ONLY,
    run="dra_cli.commands.usage.run:run_period",
    add_arguments=_add_usage,
    settle=_settle,
)

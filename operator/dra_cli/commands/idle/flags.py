"""Help and flags of `dra idle`."""

import argparse

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import FORMATS, add_now, add_output, add_source, settle_view
from dra_cli.sources.prometheus_flags import add_prometheus, span_named
from dra_cli.sources.scheduler_flags import add_setting_flags

COLUMNS = ("queue", "namespace")


def _columns(text: str) -> tuple[str, ...]:
    columns = tuple(dict.fromkeys(map(str.strip, text.split(","))))
    if not set(columns) <= set(COLUMNS):
        raise argparse.ArgumentTypeError(f"expected some of {','.join(COLUMNS)}, got {text!r}")
    return columns


def _settle(arguments: argparse.Namespace) -> None:
    settle_view(arguments)
    if arguments.step < 1 or arguments.step % 1:
        raise ValueError("--step: expected whole seconds, from 1s on")
    if arguments.min_idle > arguments.look_back:
        raise ValueError("expected a --look-back that is at least as long as --min-idle")


def _add_idle(idle: argparse.ArgumentParser) -> None:
    meaning = "list the jobs that have been idle for at least so long (default: 30m)"
    idle.add_argument("--min-idle", metavar="DURATION", type=span_named, default=1_800, help=meaning)
    meaning = "how far back to look for the beginning (default: 7d)"
    idle.add_argument("--look-back", metavar="DURATION", type=span_named, default=7 * 86_400, help=meaning)
    meaning = "the time between readings; at least the scrape interval (default: 1m)"
    idle.add_argument("--step", metavar="DURATION", type=span_named, default=60, help=meaning)
    meaning = f"print only the sums, by some of {', '.join(COLUMNS)}"
    idle.add_argument("--by", metavar="COLUMNS", type=_columns, help=meaning)
    add_prometheus(idle)
    add_source(idle, "list only the jobs of this namespace")
    add_output(idle, (*FORMATS, "csv"))
    add_setting_flags(idle, {"gpu", "scheduler_name"})
    add_now(idle, "now; for a file of `dra dump`, its time")
    idle.set_defaults(watch=False, name=None)


IDLE = Command(
    name="idle",
    summary="list the jobs that hold GPUs and do not use them, by Prometheus",
    description="Lists the running jobs of any scheduler whose GPUs are all idle by dcgm-exporter's metrics, and\n"
    "sums up their idle GPU hours. A GPU without data is never idle. Nothing needs to be installed.",
    examples=(
        ("all that is idle for half an hour", "dra idle --prometheus http://localhost:9090"),
        ("sums for a spreadsheet", "dra idle --prometheus http://localhost:9090 --min-idle 4h --by queue -o csv"),
    ),
    notes=READ_ONLY,
    run="dra_cli.commands.idle.run:run_idle",
    add_arguments=_add_idle,
    settle=_settle,
)

"""Help and flags of `dra jobs`."""

import argparse

from dra_cli.commands.command import READ_ONLY, Command
from dra_cli.commands.shared_flags import add_repeated, add_view, settle_view
from dra_cli.sources.scheduler_flags import FAULT_SETTINGS, add_setting_flags, add_shard


def _add_jobs(jobs: argparse.ArgumentParser) -> None:
    jobs.add_argument("name", metavar="NAME", nargs="?", help="only this job or service, also as TYPE/NAME")
    jobs.add_argument("-q", "--queue", metavar="NAME", help="only this queue and those below it")
    add_repeated(
        jobs,
        "--state",
        choices=("degraded", "waiting", "running", "finished", "failed", "empty", "all"),
        help="only the jobs in this state (may be repeated; finished includes failed; "
        "default: those that wait or run, and Jobs that failed in the last day)",
    )
    add_view(jobs, "list only the jobs of this namespace", "jobs of a workload, pod or PodGroup")
    add_setting_flags(jobs, {"gpu", "scheduler_name", "opt_in", "quota_remainder", "shared_queues", *FAULT_SETTINGS})
    add_shard(jobs)


JOBS = Command(
    name="jobs",
    summary="list jobs and services: state, GPUs, position, expected start",
    description="Lists what waits and what runs, with one row for each job or service. Waiting jobs are in the order\n"
    "of their queue, with their expected start and the reason.",
    examples=(
        ("all that waits or runs", "dra jobs"),
        ("the line of one namespace, in a dump", "dra jobs -n default --state waiting -f cluster.yaml"),
    ),
    notes=READ_ONLY,
    run="dra_cli.commands.jobs.run:run_jobs",
    add_arguments=_add_jobs,
    settle=settle_view,
)

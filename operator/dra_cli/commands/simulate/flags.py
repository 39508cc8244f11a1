"""Help and flags of `dra simulate`."""

import argparse
from functools import partial
from math import inf
from pathlib import Path

from dra_cli.commands.command import Command
from dra_cli.commands.shared_flags import add_input, add_now, add_repeated, duration_up_to, settle_paths
from dra_cli.commands.simulate.job_replay.flags import add_replay_flags, settle_replay
from dra_cli.manifests.shipped_files import EXAMPLE
from dra_cli.sources.scheduler_flags import SIMULATED_SETTINGS, add_setting_flags

LONGEST_SECONDS = 86_400


def add_duration(command: argparse.ArgumentParser) -> None:
    """Add the flags that let time pass."""
    command.add_argument(
        "--evict",
        action="store_true",
        help="carry evictions out: victims terminate, owners replace them, and scheduling goes on until it is stable",
    )
    command.add_argument(
        "--for",
        dest="seconds",
        metavar="DURATION",
        type=partial(duration_up_to, LONGEST_SECONDS),
        help="as --evict, but stop after this much simulated time, such as 90s or 10m (at most 24h)",
    )


def simulated_seconds(arguments: argparse.Namespace) -> float | None:
    """Return for how long evictions are carried out: None for not at all, infinity until nothing changes."""
    seconds: float | None = arguments.seconds
    return inf if seconds is None and arguments.evict else seconds


def _add_simulate(simulate: argparse.ArgumentParser) -> None:
    add_input(simulate)
    simulate.add_argument(
        "--example",
        dest="paths",
        action="append_const",
        const=str(EXAMPLE),
        help="read the shipped example: ten GPUs, two gangs and two pods (dra install --sample example prints it)",
    )
    simulate.add_argument(
        "--live",
        action="store_true",
        help="read the cluster first, and show who would be evicted if the files were applied to it",
    )
    _add_settings(simulate)
    add_now(simulate, "that of the dump, or else just after the last object was created")
    simulate.add_argument("--all-pods", action="store_true", help="schedule the pods of other schedulers, too")
    simulate.add_argument("--explain", metavar="POD", help="explain the decision for one pod (NAME or NAMESPACE/NAME)")
    simulate.add_argument("--trace", metavar="FILE", help="write each step of the search to a file, as JSON lines")
    simulate.add_argument("--fail-on-pending", action="store_true", help="exit with 1 if a pod or job stays pending")
    simulate.add_argument(
        "--launch",
        action="store_true",
        help="simulate launching the planned NodeClaims and provisioning Immediate volumes, "
        "then reschedule until the result is stable",
    )
    add_duration(simulate)
    add_replay_flags(simulate)


def _add_settings(command: argparse.ArgumentParser) -> None:
    """Add the flags of `simulate` that `--compare` may change."""
    add_setting_flags(command.add_argument_group("settings of the scheduler"), SIMULATED_SETTINGS)
    meaning = (
        "show who would be evicted if this node were drained, without files in the live cluster; "
        "with --jobs, remove it (may be repeated)"
    )
    add_repeated(command, "--without-node", metavar="NAME", help=meaning)


def _settle_simulate(arguments: argparse.Namespace) -> None:
    has_files = bool(arguments.paths or arguments.words)
    if arguments.jobs is None and not has_files and (arguments.live or arguments.without_node):
        arguments.live = True
    elif arguments.jobs is None or has_files:
        settle_paths(arguments)
    elif Path(arguments.jobs).suffix in {".yaml", ".yml", ".json"}:
        # A dump has both.
        arguments.paths = [arguments.jobs]
    elif not arguments.nodes:
        raise ValueError("expected the nodes to run the jobs on, as --nodes 4:8xH100, or as the PATH of a `dra dump`")
    settle_replay(arguments, _add_settings)


SIMULATE = Command(
    name="simulate",
    summary="simulate scheduling on files",
    description="Runs the scheduler on files or on a copy of a cluster, and shows what it would do.",
    examples=(
        ("a first look, and why a gang waits", "dra simulate --example --explain fine-tuning-0"),
        ("a folder, with everything in it", "dra simulate -f my-cluster/"),
        ("would a new job run in this cluster?", "dra dump | dra simulate - new-job.yaml --explain new-job-0"),
        ("in a pipeline", "dra simulate cluster.yaml -o json --fail-on-pending"),
        ("which nodes would be launched, and what runs there", "dra simulate cluster.yaml new-job.yaml --launch"),
        ("who would be evicted, and who comes back", "dra dump | dra simulate - new-job.yaml --evict"),
        ("whom would a drain of this node evict", "dra simulate --without-node node-7"),
        ("whom would these Queues evict", "dra simulate --live queues.yaml"),
        ("how would last week's jobs have fared", "dra dump | dra simulate - --jobs week.csv"),
        ("what if we bought 8 more nodes", "dra dump | dra simulate - --jobs week.csv --compare nodes=+8"),
    ),
    notes="exit codes: 0 done; 1 a pod stays pending and --fail-on-pending is given; 2 input cannot be used",
    run="dra_cli.commands.simulate.run:run_simulate",
    add_arguments=_add_simulate,
    settle=_settle_simulate,
)

"""The command, the cluster and the assumptions of a replay, for a reader who has nothing but its report."""

import argparse
import shlex
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from dra_cli.commands.shared_flags import add_connection
from dra_cli.emulation.simulated_settings import FOR_JOBS
from dra_cli.manifests.load import STANDARD_INPUT
from dra_cli.simulation.job_replay.gpu_supply import GpuSupply, gpus_in
from dra_cli.simulation.job_replay.options import ReplayOptions
from dra_cli.simulation.job_replay.player import JobReplay
from dra_cli.sources.scheduler_flags import given_settings
from dra_reports.text.blocks import counted, some_of, span_text
from dra_scheduling.settings.table import SCHEDULING_SETTINGS, SchedulingOptions

CLUSTER = "Cluster"


class ReplayInputs(NamedTuple):
    """What a report was made from. `runs` has the facts of each run by topic, the run without changes first."""

    command: str
    files: str
    runs: Mapping[str, Mapping[str, str]]

    def topics(self) -> Iterator[tuple[str, list[str]]]:
        """Yield each topic with its fact for the first run, and then for each run in which it differs."""
        first, *_ = self.runs.values()
        for topic, fact in first.items():
            others = (f"{name}: {facts[topic]}" for name, facts in self.runs.items() if facts[topic] != fact)
            yield topic, [fact, *others]


def inputs_of(arguments: argparse.Namespace, dumped_at: str, runs: Mapping[str, Mapping[str, str]]) -> ReplayInputs:
    """Return the inputs of this call. `dumped_at` is empty unless the files hold a dump."""
    files = ", ".join(map(file_name, arguments.paths)) or "--nodes"
    files += f", dumped at {dumped_at}" if dumped_at else ""
    # A program that parses the arguments itself has typed nothing.
    typed = vars(arguments).get("typed", [arguments.command])
    return ReplayInputs(_command(arguments.program, typed), files, runs)


def file_name(path: str) -> str:
    """Return what people call a path of the command line."""
    return "standard input" if path == STANDARD_INPUT else path


def _command(program: str, words: Sequence[str]) -> str:
    """Return the command without the kubeconfig and its context, which a replay ignores and which name accounts."""
    connection = argparse.ArgumentParser(add_help=False)
    add_connection(connection)
    return f"{program} {shlex.join(connection.parse_known_args(words)[1])}"


def facts_of(replay: JobReplay, run: argparse.Namespace) -> dict[str, str]:
    """Return the cluster and the assumptions of a run that has not begun, by topic."""
    options = replay.options
    pod = counted(options.gpus_per_pod, "GPU") if options.gpus_per_pod else "the GPUs of the largest node"
    resumes = "starts again from its beginning"
    if options.checkpoint_seconds:
        resumes = f"resumes from its last checkpoint, which it writes every {span_text(options.checkpoint_seconds)}"
    others = "run on for ever" if run.keep_pods else "are left out, except DaemonSet and static pods"
    limits = "ends it, unknown to the scheduler" if run.no_time_limits else "ends it, and counts for backfill"
    price = "none" if options.node_price is None else f"{options.node_price:,g} an hour"
    return {
        CLUSTER: _cluster(replay),
        "Queues": _queues(replay),
        "Settings": f"The operator's defaults, except {', '.join(_settings(run))}.",
        "Pods": f"A job is a gang of pods with up to {pod}, unless its row says otherwise. They start at once.",
        "Time limits": f"A job's time limit {limits}.",
        "Evictions": f"An evicted job stops whole, and {resumes}.",
        "Other pods": f"The running pods of the files {others}.",
        "New nodes": _new_nodes(replay),
        "Prices": f"A node has the price of its InstanceType, or else {price}.",
        "Failures": _failures(options),
    }


def _cluster(replay: JobReplay) -> str:
    names, classes = list(replay.cluster.nodes), sorted(set(replay.shapes.classes.values()))
    if not names:
        return "No nodes at first."
    gpus = gpus_in(GpuSupply(replay.cluster, classes).capacity())
    offered = f" with {counted(gpus, 'GPU')} of {', '.join(classes)}" if classes else ""
    return f"{counted(len(names), 'node')} ({some_of(names)}){offered}."


def _queues(replay: JobReplay) -> str:
    if not (names := sorted(replay.shapes.tree.objects)):
        return "No quotas apply."
    by = "an admission like Kueue's" if replay.options.admits_by_quota else "the scheduler"
    return f"The quotas of {some_of(names)} are kept by {by}."


def _settings(run: argparse.Namespace) -> Iterator[str]:
    usual, used = SchedulingOptions(), replace(FOR_JOBS, **given_settings(run))
    for setting in SCHEDULING_SETTINGS:
        if (value := setting.text_in(used)) != setting.text_in(usual):
            yield f"{setting.flag.removeprefix('--')}={value or 'none'}"


def _new_nodes(replay: JobReplay) -> str:
    if not (pools := sorted(replay.cluster.inventory.pools)):
        return "None are launched: there is no NodePool."
    return f"A node of a NodePool ({some_of(pools)}) is ready after {span_text(replay.options.launch_seconds)}."


def _failures(options: ReplayOptions) -> str:
    if not options.failure_rate:
        return "Nothing fails."
    rate = f"GPUs fail at a rate of {options.failure_rate:g} in 1,000 GPU days (seed {options.failure_seed})"
    hangs = f"A pod on one hangs for {span_text(options.hang_seconds)}, unless it is evicted."
    return f"{rate}, and stay tainted for {span_text(options.mend_seconds)}. {hangs}"

"""`dra simulate` without `--jobs`: schedules the pods of the manifests, and prints the result."""

import argparse
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import msgspec

from dra_cli.commands.explain.json_output import explanation_as_json
from dra_cli.commands.explain.text_output import explanation_blocks
from dra_cli.commands.simulate.flags import simulated_seconds
from dra_cli.commands.simulate.json_output import result_of
from dra_cli.commands.simulate.preview_output import foreseen_records, preview_blocks, preview_in_plain_values
from dra_cli.commands.simulate.text_output import simulation_blocks
from dra_cli.emulation.complete import complete
from dra_cli.emulation.ignored_input import ignored_blocks, mention_ignored
from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_cli.manifests.load import RawManifests
from dra_cli.manifests.names_and_uids import metadata_of, pod_called
from dra_cli.simulation.cluster import Watcher
from dra_cli.simulation.preview.likely_mistakes import likely_mistakes
from dra_cli.simulation.preview.play import Preview, preview
from dra_cli.simulation.simulate import Nodes, Whose, cluster_of, manifests_of, simulate
from dra_cli.simulation.trace import Trace
from dra_cli.simulation.without_nodes import refuse_unknown_nodes, what_if, what_if_blocks, what_if_in_plain_values
from dra_cli.sources.shard_notes import mention_shards
from dra_cli.terminal.output import emit
from dra_reports.explain.explain_pod import Explanation, Listener, explain_with_supply
from dra_reports.explain.shared_cache import ExplainCache
from dra_reports.explain.summary.by_trials import wait_summary
from dra_reports.explain.summary.wait_summary import WaitSummary
from dra_reports.listings.device_census import plugin_totals
from dra_reports.listings.fault_rows import fault_records
from dra_reports.listings.simulation_result import Simulation
from dra_reports.snapshots.shard_filter import shards_among
from dra_reports.text.problems import InputProblem, UnusableInputError, raise_if_any
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.shards import SHARD_LABEL


def print_simulation(loaded: RawManifests, arguments: argparse.Namespace) -> bool:
    """Print what the scheduler does, and return whether a pod stays pending or a node cannot go.

    Raises `UnusableInputError` where some of the input cannot be used, once the rest has been scheduled without it.
    """
    manifests = manifests_of(loaded, arguments)
    if manifests.problems and not manifests.objects:
        raise UnusableInputError(*manifests.problems)
    whose = Whose.EVERYBODYS if arguments.all_pods else Whose.OURS
    refuse_unknown_nodes(arguments.without_node, (node.name for node in manifests.of(Node)))
    listener = _listener(manifests, arguments.explain, arguments.namespace)
    with _trace(arguments.trace) as trace:
        watchers = [watcher for watcher in (listener, trace) if watcher is not None]
        foreseen = _preview(loaded, manifests, arguments, whose, watchers)
        nodes, seconds = Nodes.LAUNCHED if arguments.launch else Nodes.PLANNED, simulated_seconds(arguments)
        simulation = (
            foreseen.simulation if foreseen else simulate(manifests, whose, watchers, nodes=nodes, seconds=seconds)
        )
    result, is_wide = result_of(simulation), arguments.output == "wide"
    blocks = simulation_blocks(simulation, is_wide=is_wide, with_hint=listener is None, with_evictions=not foreseen)
    blocks += ignored_blocks(manifests, simulation.cluster)
    result |= _optional_parts(simulation)
    is_stuck = bool(simulation.pending)
    if arguments.without_node:
        before = cluster_of(manifests, whose)
        found = what_if(before, arguments.without_node, manifests.now)
        result["withoutNodes"] = what_if_in_plain_values(found)
        blocks += what_if_blocks(found, before)
        is_stuck |= not found.is_possible
    if foreseen is not None:
        result["evictions"] = foreseen_records(foreseen)
        result["preview"] = preview_in_plain_values(foreseen, manifests)
        blocks += preview_blocks(foreseen, manifests)
        is_stuck |= bool(foreseen.blocked)
    if listener is not None:
        explanation = listener.in_the_end(simulation)
        summary = _summary(simulation, explanation, manifests)
        result["explanation"] = explanation_as_json(explanation, summary)
        blocks += explanation_blocks(explanation, summary, simulation.cluster.jobs.named)
    emit(result, blocks, arguments.output, sys.stdout)
    raise_if_any(manifests.problems)
    mention_ignored(manifests)
    mistakes = likely_mistakes(manifests, _changing_files(loaded, manifests), simulation.cluster)
    sys.stderr.writelines(f"warning: {one}\n" for one in mistakes)
    mention_shards(shards_among(manifests.of(Node), SHARD_LABEL), SHARD_LABEL, "simulate `dra dump --shard NAME`")
    return is_stuck


def _changing_files(loaded: RawManifests, manifests: LoadedManifests) -> set[str]:
    """Return the files that change a cluster: they replace objects, or add some to those of a server."""
    dumps = {one.file for one in loaded.manifests if metadata_of(one.raw).get("uid")}
    added = {one.file for one in loaded.manifests} - dumps if dumps or loaded.stored else set()
    return added | {one.file for one in manifests.replaced}


def _optional_parts(simulation: Simulation) -> dict[str, object]:
    """Return the keys of the result that appear only with content."""
    result: dict[str, object] = {}
    total, used = plugin_totals(simulation.cluster)
    if total:
        result["devicePluginGPUs"] = {"total": total, "allocated": used}
    if volumes := simulation.volumes:
        result["volumes"] = msgspec.to_builtins(volumes)
    if gangs := simulation.gangs:
        result["podGroups"] = gangs
    if faults := fault_records(simulation.cluster):
        result["faults"] = faults
    if simulation.choices:
        result["victimSearches"] = msgspec.to_builtins(simulation.choices)
    return result


def _preview(
    loaded: RawManifests,
    manifests: LoadedManifests,
    arguments: argparse.Namespace,
    whose: Whose,
    watchers: Sequence[Watcher],
) -> Preview | None:
    """Return what follows from a change, and what would happen without it too; None if the input is no change."""
    files = {one.file for one in manifests.replaced}
    if not (files or arguments.without_node or arguments.live):
        return None
    found = preview(manifests, arguments.without_node, whose, watchers, seconds=arguments.seconds)
    if not found.needs_comparison:
        return found
    if not (files or arguments.without_node):
        files = {one.file for one in loaded.manifests}
    if files:
        rest = msgspec.structs.replace(
            loaded, manifests=tuple(one for one in loaded.manifests if one.file not in files)
        )
        manifests = complete(rest, arguments.namespace, manifests.now, settings=manifests.settings)
    return found.compared(preview(manifests, whose=whose, seconds=found.seconds).times)


def _summary(simulation: Simulation, explanation: Explanation, manifests: LoadedManifests) -> WaitSummary | None:
    """Return why the pod still waits in the end. The loop is over, so its cluster may be changed by trial."""
    cluster, eviction = simulation.cluster, manifests.settings.eviction
    pod = cluster.pod(explanation.pod.key)
    if pod is None or not any(one.pod.key == pod.key for one in simulation.pending) or not cluster.is_pending(pod):
        return None
    kept, now = ExplainCache(cluster), time_of(max(cluster.reservations.now, simulation.start))
    return wait_summary(kept, explain_with_supply(cluster, pod, now, eviction, kept), now, eviction)


def _listener(manifests: LoadedManifests, name: str | None, namespace: str) -> Listener | None:
    if name is None:
        return None
    try:
        return Listener(pod_called(name, manifests.of(Pod), namespace, "--explain"), manifests.settings.eviction)
    except UnusableInputError as error:
        # The pod may be missing because it cannot be read.
        raise UnusableInputError(*manifests.problems, *error.problems) from error


@contextmanager
def _trace(file: str | None) -> Iterator[Trace | None]:
    if file is None:
        yield None
        return
    try:
        with Path(file).open("w", encoding="utf-8", errors="backslashreplace") as stream:
            yield Trace(stream)
    except OSError as error:
        message = f"expected a file that can be written: {error.strerror}"
        raise UnusableInputError(InputProblem("--trace", file, "-", message)) from error

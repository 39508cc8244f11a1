"""`dra simulate --jobs`: from its flags to the runs, and what of them is written where."""

import argparse
import gc
import sys
from collections.abc import Iterator

from msgspec.structs import replace

from dra_cli.commands.simulate.job_replay.flags import AS_GIVEN, KUBE_LIKE
from dra_cli.commands.simulate.job_replay.html_page import require_page, write_page
from dra_cli.commands.simulate.job_replay.inputs import facts_of, inputs_of
from dra_cli.commands.simulate.job_replay.json_output import replay_json
from dra_cli.commands.simulate.job_replay.progress_bar import progress_bar
from dra_cli.commands.simulate.job_replay.text_output import replay_blocks, shown_runs
from dra_cli.emulation.ignored_input import mention_ignored
from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_cli.emulation.simulated_settings import FOR_JOBS, simulated_settings
from dra_cli.manifests.load import RawManifests, followed_by, load
from dra_cli.simulation.job_replay import starting_cluster as changed_cluster
from dra_cli.simulation.job_replay.baseline import baseline_of
from dra_cli.simulation.job_replay.options import DEFAULT_OPTIONS, ReplayOptions
from dra_cli.simulation.job_replay.player import JobReplay
from dra_cli.simulation.job_replay.result import ReplayResult, run_seconds
from dra_cli.simulation.job_tables.read_table import read_job_table
from dra_cli.simulation.job_tables.rows import JobTable
from dra_cli.simulation.simulate import manifests_of
from dra_cli.sources.published_settings import with_dumped_settings
from dra_cli.sources.scheduler_flags import given_settings
from dra_cli.terminal.escaping import EscapingStream
from dra_cli.terminal.output import emit
from dra_reports.text.blocks import counted
from dra_reports.text.problems import UnusableInputError, raise_if_any
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.extended_resources.resource_names import is_explicit_name
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.pods import Pod
from dra_scheduling.nodeclaims.termination import is_tied_to_node
from dra_scheduling.wire import KubernetesObject


def print_replay(loaded: RawManifests, arguments: argparse.Namespace) -> bool:
    """Print what comes of the jobs in each run, and return whether a job could not finish in one.

    Raises `UnusableInputError` before anything is played, if any input of any run cannot be used.
    """
    if arguments.report is not None:
        require_page(arguments.report)
    arguments = with_dumped_settings(arguments, loaded)
    gpu = simulated_settings(**given_settings(arguments)).gpu if "gpu" in given_settings(arguments) else None
    table = read_job_table(
        arguments.jobs,
        date_order=arguments.date_order or "",
        decimal=arguments.decimal or "",
        gpu=gpu,
        columns=arguments.column,
        backlog=arguments.backlog,
        shares=arguments.gres_per_gpu,
        gpu_jobs_only=arguments.gpu_jobs_only,
        since=vars(arguments).get("since"),
    )
    has_baseline = not arguments.no_baseline and any(row.start is not None for row in table.rows)
    planned = [*arguments.runs, *[(KUBE_LIKE, arguments.kube_like)] * has_baseline]
    for _, run in planned:
        # One warning about the settings is enough.
        run.gpu_problem = vars(arguments).get("gpu_problem")
        run.settings_warnings = vars(arguments).get("settings_warnings", ())
    planned = [(name, with_dumped_settings(run, loaded)) for name, run in planned]
    notes: dict[str, None] = {}
    replays = [(name, _replay(loaded, table, run, name, notes)) for name, run in planned]
    facts = {
        name: facts_of(replay, run)
        for (name, replay), (_, run) in zip(replays, planned, strict=True)
        if arguments.report
    }
    sys.stderr.writelines(f"note: {note}\n" for note in (*(f"{table.file}: {one}" for one in table.notes), *notes))
    # Unlike other commands, this one runs for long enough to need its garbage collected.
    gc.enable()
    runs: list[tuple[str, ReplayResult]] = []
    while replays:
        name, replay = replays.pop(0)
        title = f"{name} ({len(runs) + 1}/{len(planned)})" if planned[1:] else ""
        runs.append((name, _played(replay, title)))
        for note in (
            _forbidden_merges(replay, name if arguments.runs[1:] else "") if replays or not has_baseline else ()
        ):
            notes[note] = None
            sys.stderr.write(f"note: {note}\n")
    baseline = baseline_of(runs.pop()[1]) if has_baseline else None
    blocks = replay_blocks(runs, baseline)
    emit(replay_json(runs, baseline), blocks, arguments.output, sys.stdout)
    if arguments.report is not None:
        noted, inputs = replace(table, notes=(*table.notes, *notes)), inputs_of(arguments, loaded.now, facts)
        write_page(arguments.report, noted, shown_runs(runs, baseline), blocks, inputs)
    return any(result.unfinished for _, result in runs)


def _forbidden_merges(replay: JobReplay, run: str) -> Iterator[str]:
    """Yield for each NodePool the first merge that would have paid, and that its budgets did not allow."""
    for text in replay.api.forbidden_merges.values():
        yield f"in the run {run!r}, {text}" if run else text


def _played(replay: JobReplay, name: str) -> ReplayResult:
    terminal = sys.stderr.unescaped if isinstance(sys.stderr, EscapingStream) else sys.stderr
    try:
        with progress_bar(name, terminal) as watch:
            return replay.run(watch)
    except KeyboardInterrupt:
        sys.stderr.write(f"interrupted after {replay.finished} of {counted(len(replay.rows), 'job')}: no result\n")
        raise


def _replay(
    loaded: RawManifests, table: JobTable, run: argparse.Namespace, name: str, notes: dict[str, None]
) -> JobReplay:
    is_first = name == AS_GIVEN
    manifests = manifests_of(followed_by(loaded, load(run.overlays)), run, FOR_JOBS)
    raise_if_any(manifests.problems)
    if is_first or run.overlays:
        mention_ignored(manifests)
    rows = (
        replace(row, time_limit=None, duration=run_seconds(row)) if run.no_time_limits else row for row in table.rows
    )
    try:
        objects = _objects(manifests, run, notes)
        settings = manifests.settings
        if not manifests.of(NodePool):
            settings = replace(settings, plan=None, disruption_seconds=None)
        replay = JobReplay(rows, objects, settings, _options(run, manifests), file=table.file)
    except UnusableInputError as error:
        of_run = "" if is_first else f" (in the run {name!r})"
        raise UnusableInputError(*(one._replace(message=one.message + of_run) for one in error.problems)) from error
    notes.update(dict.fromkeys(_notes(manifests, run, replay)))
    return replay


def _objects(manifests: LoadedManifests, run: argparse.Namespace, notes: dict[str, None]) -> list[KubernetesObject]:
    objects = list(manifests.objects)
    for change in run.nodes:
        before, objects = objects, changed_cluster.with_nodes(objects, change)
        notes.update(dict.fromkeys(changed_cluster.model_notes(before, objects, change)))
    objects = changed_cluster.without_nodes(objects, run.without_node)
    for field in ("quota", "limit"):
        for change in getattr(run, field):
            objects = changed_cluster.with_terms(objects, field, change)
    return changed_cluster.without_workloads(objects, keeps_running=run.keep_pods)


def _options(run: argparse.Namespace, manifests: LoadedManifests) -> ReplayOptions:
    return ReplayOptions(
        checkpoint_seconds=DEFAULT_OPTIONS.checkpoint_seconds if run.checkpoint is None else run.checkpoint,
        annotates_checkpoints=run.annotate_checkpoints,
        launch_seconds=DEFAULT_OPTIONS.launch_seconds if run.launch_time is None else run.launch_time,
        keeps_settings=True,
        gpus_per_pod=run.gpus_per_pod or 0,
        device_classes=tuple(run.device_class),
        node_price=run.node_price,
        failure_rate=run.failure_rate or 0.0,
        failure_seed=run.failure_seed or 0,
        mend_seconds=run.mend_time or DEFAULT_OPTIONS.mend_seconds,
        hang_seconds=DEFAULT_OPTIONS.hang_seconds if run.hang_time is None else run.hang_time,
        ignores_queues=run.no_queues,
        admits_by_quota=run.admit_by_quota,
        now=seconds_of(manifests.now),
    )


def _notes(manifests: LoadedManifests, run: argparse.Namespace, replay: JobReplay) -> Iterator[str]:
    """Yield what has no effect on the result, although somebody may expect one."""
    running = [pod for pod in manifests.of(Pod) if pod.spec.node_name and not (pod.is_finished or is_tied_to_node(pod))]
    if running and not run.keep_pods:
        yield f"the replay starts without the {counted(len(running), 'running pod')} of the files: see --keep-pods"
    if run.failure_rate and any(map(is_explicit_name, replay.shapes.classes.values())):
        yield "only GPUs in ResourceSlices fail: those of a device plugin cannot be tainted"
    if not run.failure_rate and (run.failure_seed, run.mend_time, run.hang_time) != (None, None, None):
        yield "no GPU fails in a run without --failure-rate"
    yield from replay.shapes.notes()
    for name in replay.shapes.uncharged:
        yield f"the queues' quotas do not count the GPUs of {name}: add --gpu {name}"

"""`dra record`: follows a cluster until it is told to stop."""

import argparse
import gc
import queue
import signal
import sys
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import closing, suppress
from typing import Any

from dra_cli.commands.command import DONE
from dra_cli.commands.record.recorder import JobRecorder
from dra_cli.commands.record.table_file import recorded_table
from dra_cli.emulation.simulated_settings import simulated_settings
from dra_cli.simulation.job_tables.job_parts import JOB_KINDS, MAIN_KINDS, whole_job
from dra_cli.simulation.job_tables.pod_holdings import DEVICE_KINDS
from dra_cli.sources.live_cluster import PAUSE_SECONDS, Change
from dra_cli.sources.published_settings import published_in, with_published
from dra_cli.sources.reconnecting_cluster import ReconnectingCluster
from dra_cli.sources.scheduler_flags import given_settings
from dra_reports.text.blocks import counted
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.model.crds.device_usage import DeviceUsage
from dra_scheduling.model.kinds import ApiKind
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.wire import InvalidObjectError, KubernetesObject

_Batches = queue.SimpleQueue[list[Change] | Exception]


class _JobCluster(ReconnectingCluster):
    """Keeps the pod templates of Jobs, since a suspended one has no pods."""

    def _read(self, kind: ApiKind, raw: Mapping[str, Any]) -> KubernetesObject | None:
        value = super()._read(kind, raw)
        try:
            return whole_job(value, raw) if isinstance(value, BatchJob) else value
        except InvalidObjectError as error:
            _say(f"passed over: {error}")
            return None

    def refused(self) -> list[ApiKind]:
        """Return the kinds that the cluster has and the user may not list. A server refuses before it looks."""
        return [kind for kind in (*self.unseen, *self.narrowed) if not kind.is_optional or self._is_defined(kind)]


def run_record(arguments: argparse.Namespace) -> int:
    """Append the cluster's jobs to the table until Ctrl-C or SIGTERM. Raises `UnusableInputError`."""
    # Unlike other commands, this one runs for long enough to need its garbage collected.
    gc.enable()
    with closing(_JobCluster(arguments.context, arguments.kubeconfig, arguments.namespace)) as live:
        changes = live.follow(*JOB_KINDS, *DEVICE_KINDS, namespace=arguments.namespace, partial=True)
        listed = next(changes)
        _check_rights(live)
        texts = published_in(live.objects(DeviceUsage, partial=True))
        arguments = with_published(arguments, texts, (value for _, _, value in listed))
        with recorded_table(arguments.table) as table:
            recorder = JobRecorder(table, simulated_settings(**given_settings(arguments)).gpu, _say)
            jobs = counted(recorder.resume(listed, int(time.time())), "job")
            listed.clear()
            stop = threading.Event()
            for number in (signal.SIGINT, signal.SIGTERM):
                signal.signal(number, lambda *_: stop.set())
            _say(f"recording {live.server} into {arguments.table}, with {jobs} running or waiting; Ctrl-C ends it")
            _record(live, changes, recorder, stop)
    return DONE


def _check_rights(live: _JobCluster) -> None:
    all_refused = live.refused()
    refused = [kind for kind in all_refused if kind.model not in DEVICE_KINDS]
    names = _names_of(refused)
    if any(kind.model in MAIN_KINDS for kind in refused):
        names = "the jobs and queues of the whole cluster" if live.is_confined() else names
        message = f"expected the rights to list and watch {names}: ask for them, or record one namespace with -n"
        raise UnusableInputError(InputProblem("cluster", "", "", message))
    if names:
        _say(f"warning: you may not list {names}: jobs that use them lack their queue or priority, or are passed over")
    if names := _names_of([kind for kind in all_refused if kind.model in DEVICE_KINDS]):
        _say(f"warning: you may not list {names}: a bill may lack the models of GPUs, and count their parts as whole")


def _names_of(kinds: list[ApiKind]) -> str:
    return ", ".join(".".join(filter(None, (kind.plural, kind.group))) for kind in kinds)


def _record(live: _JobCluster, changes: Iterator[list[Change]], recorder: JobRecorder, stop: threading.Event) -> None:
    batches = _Batches()
    threading.Thread(target=_pass_on, args=(changes, batches), daemon=True).start()
    threading.Thread(target=live.listen, daemon=True).start()
    shown: set[str] = set()
    while not (stop.is_set() and batches.empty()):
        # Looked at before the wait: what a watch has missed arrives before its trouble ends.
        troubles = {f"not recording all: {one}" for one in live.troubles.copy().values()}
        with suppress(queue.Empty):
            batch = batches.get(timeout=PAUSE_SECONDS)
            if isinstance(batch, Exception):
                raise batch
            recorder.take(batch, int(time.time()))
        if not troubles and batches.empty():
            recorder.confirm(int(time.time()))
        notices = troubles | {f"passed over: {one}" for one in live.unreadable.copy().values()}
        for notice in sorted(notices - shown):
            _say(notice)
        if not troubles and any(one.startswith("not ") for one in shown):
            _say("recording again")
        shown = notices
    if not live.troubles:
        recorder.confirm(int(time.time()), is_last=True)


def _pass_on(changes: Iterator[list[Change]], batches: _Batches) -> None:
    try:
        for batch in changes:
            batches.put(batch)
    except Exception as error:  # noqa: BLE001  raised again by the thread that reads
        batches.put(error)


def _say(line: str) -> None:
    sys.stderr.write(f"{line}\n")
    sys.stderr.flush()

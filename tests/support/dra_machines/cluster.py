"""Plays lives side by side, in rounds: those of a round have the same settings, and all or none have restarts."""

import shutil
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import pytest

from dra_builders import manifests
from dra_cluster.mirror import Mirror
from dra_cluster.operators import RunningOperator, run_all
from dra_controlplane.client import ApiError, Json
from dra_controlplane.installation import KWOK, install
from dra_controlplane.server import ControlPlane
from dra_machines.life import Life
from dra_machines.play import Play
from dra_machines.site import WATCHED, Site
from dra_machines.way import Way
from dra_workloads.cluster import PROFILE
from dra_workloads.ground import DRIVER, GPU
from dra_workloads.isolation import open_loopback

SETTINGS = {"DRA_LEADER_ELECT": "false", "DRA_LOG_LEVEL": "info", "DRA_DISRUPTION_INTERVAL_SECONDS": "3"}


@contextmanager
def running_plane(logs: Path) -> Iterator[ControlPlane]:
    """A control plane with our CRDs and rights, and GPUs served by DRA. All logs are left in a folder."""
    open_loopback()
    with ControlPlane(profile=PROFILE) as plane:
        try:
            install(plane.client(), KWOK)
            plane.client().create(manifests.device_class(DRIVER, f"device.driver == '{DRIVER}'", extended=GPU))
            yield plane
        finally:
            for log in plane.folder.glob("*.log"):
                shutil.copy(log, logs)


def play_round(way: Way, lives: Mapping[str, Life], on_end: Callable[[str, str, list[str]], None]) -> None:
    """As each life ends, `on_end` gets its name, what went wrong (empty if nothing did), and its history."""
    first = next(iter(lives.values()))
    settings = {**SETTINGS, **way.settings, **first.settings}
    plays = [Play(Site(way.plane.client(), name, life), way) for name, life in lives.items()]
    is_simulated = any(one.simulated for play in plays for one in play.site.types.values())
    more = sorted({role for life in lives.values() for role in life.roles})
    operators = [way.operator(role, settings) for role in (*way.roles, *more, *["kwok"] * is_simulated)]
    way.begin([play.site for play in plays], settings)
    if any(life.needs_kube_scheduler for life in lives.values()) and "kube-scheduler" not in way.plane.pids:
        way.plane.start_scheduler(is_stock=True)
    with Mirror(way.plane.client(), WATCHED) as mirror:
        for kind in WATCHED:
            mirror.listen(kind, partial(_route, plays, kind))
        for play in plays:
            play.prepare()
        try:
            _Round(way, plays, operators, on_end).run(restarts=first.restarts)
        finally:
            for operator in operators:
                operator.kill()


class _Round:
    def __init__(self, way: Way, plays: list[Play], operators: list[RunningOperator], on_end: Callable) -> None:
        self._plane, self._living, self._operators, self._on_end = way.plane, list(plays), operators, on_end

    def run(self, *, restarts: bool) -> None:
        run_all(*self._operators)
        while self._living:
            if not restarts:
                self._each(lambda play: play.is_at_rest and play.act())
            elif all(play.is_at_rest for play in self._living):
                self._restart()
            self._each(Play.sync, Play.judge)
            self._check_processes()
            time.sleep(0.25)

    def _restart(self) -> None:
        """The steps begin while no operator runs, so a new process finds them half done."""
        for operator in self._operators:
            operator.kill()
        self._each(Play.act, Play.sync)
        run_all(*self._operators)
        self._each(Play.start_clock)

    def _each(self, *actions: Callable[[Play], object]) -> None:
        for play in list(self._living):
            try:
                for action in actions:
                    action(play)
            except (AssertionError, ApiError) as error:
                self._end(play, f"step {play.number}: {error}")
            else:
                if play.is_over:
                    self._end(play, "")

    def _end(self, play: Play, failure: str) -> None:
        self._living.remove(play)
        play.site.leave()
        self._on_end(play.site.name, failure, play.history)

    def _check_processes(self) -> None:
        for operator in self._operators:
            assert operator.is_running, f"{operator.name} has ended:\n{operator.log_tail()}"
        for component in map(self._plane.component, self._plane.pids):
            assert component.is_running(), f"{component.name} has ended:\n{component.log_tail()}"


def _route(plays: list[Play], kind: str, event: str, value: Json) -> None:
    for play in plays:
        if play.site.has(kind, value):
            play.events.put((kind, event, value))


class Outcomes:
    """For tests whose parameter `life` names a life: plays the round of one when it is first asked for."""

    def __init__(self, request: pytest.FixtureRequest, way: Way, lives: Mapping[str, Life], logs: Path) -> None:
        self._way, self._logs = way, logs
        self._capture = request.config.pluginmanager.getplugin("capturemanager")
        self._reports: dict[str, str] = {}
        self._rounds: dict[object, dict[str, Life]] = defaultdict(dict)
        for item in request.session.items:
            if item.path == request.path and hasattr(item, "callspec") and (name := item.callspec.params.get("life")):
                life = lives[name]
                self._rounds[life.restarts, *sorted(life.settings.items())][name] = life

    def check(self, name: str) -> None:
        """Fails the test if the life went wrong."""
        for key, lives in list(self._rounds.items()):
            if name in lives:
                del self._rounds[key]
                self._say(f"\nplaying {', '.join(lives)}")
                play_round(self._way, lives, self._on_end)
        if report := self._reports.get(name, "the cluster broke down: see the first failure"):
            pytest.fail(report, pytrace=False)

    def _on_end(self, name: str, failure: str, history: list[str]) -> None:
        text = "\n".join([f"{name}, {failure or 'passed'}", "", *history, "", f"Logs: {self._logs}", ""])
        (self._logs / f"{name}.txt").write_text(text)
        self._reports[name] = failure and text
        self._say(text.splitlines()[0])

    def _say(self, line: str) -> None:
        with self._capture.global_and_fixture_disabled():
            sys.stderr.write(f"{line}\n")

"""Every life in every mode. The lives of a mode are played side by side, before the first of its tests reports."""

import sys

import pytest

from dra_workloads.cluster import Mode, running_cluster
from dra_workloads.life import read_lives

LIVES = read_lives()


def cases():
    for mode in Mode:
        for name, life in LIVES.items():
            if mode.suits(life):
                yield pytest.param(mode, name, id=f"{mode.value}-{name}")


@pytest.fixture(scope="module")
def reports(request, tmp_path_factory):
    """Plays the selected lives of a mode the first time that one is asked for."""
    selected = [item.callspec.params for item in request.session.items if item.originalname == "test_life"]
    capture, played = request.config.pluginmanager.getplugin("capturemanager"), {}

    def say(line):
        with capture.global_and_fixture_disabled():
            sys.stderr.write(f"{line}\n")

    def play(mode):
        lives = {one["name"]: LIVES[one["name"]] for one in selected if one["mode"] is mode}
        logs = tmp_path_factory.mktemp(mode.value)

        def on_end(name, report):
            played[mode][name] = report and f"{report}\nLogs: {logs}"
            if report:
                (logs / f"{name}.txt").write_text(report)
            say(f"{mode.value}: {len(played[mode])} of {len(lives)}: {report.splitlines()[0] if report else name}")

        say(f"\n{mode.value}: playing {len(lives)} lives")
        with running_cluster(mode, logs) as cluster:
            cluster.play(lives, on_end)

    def of(mode):
        if mode not in played:
            played[mode] = {}
            play(mode)
        return played[mode]

    return of


@pytest.mark.parametrize(("mode", "name"), list(cases()))
def test_life(reports, mode, name):
    if report := reports(mode).get(name, "the cluster broke down: see the first failure"):
        pytest.fail(report, pytrace=False)

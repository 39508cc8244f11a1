"""The demo of a newcomer: on released programs, or on the server in memory."""

import os
import pty
import re
import signal
import subprocess
import sys
import urllib.request
from pathlib import Path

import pytest

from dra_builders.manifests import namespace
from dra_controlplane.build import RELEASED_VERSION, build_programs
from dra_controlplane.client import path_of
from dra_controlplane.conda import NotInstalledError
from dra_controlplane.installation import DEVELOPMENT, install
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_demo import kubelets, objects
from dra_demo.program import Ending, Operator
from dra_demo.show import what_went_wrong
from dra_demo.state import load, node_of
from dra_operator.roles.kwok.behaviour import RUNS_FOR

COMMAND = (sys.executable, "-m", "dra_demo")
ENDS = ("none of them twice", "no second NodeClaim was made", "are gone", "training: 2 pods run, 0 wait")

pytestmark = [pytest.mark.slow, pytest.mark.timeout(600)]


@pytest.fixture(autouse=True)
def plain_shell(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PYTHONPATH", os.pathsep.join(sys.path))
    for name in ("KEEP", "EMPTY", "JOBSET", "KUEUE", "NODE", "BROWSER", "DISPLAY", "WAYLAND_DISPLAY"):
        monkeypatch.delenv(name, raising=False)


@pytest.fixture
def released(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("DRA_KUBERNETES", RELEASED_VERSION)
    try:
        build_programs()
    except NotInstalledError as error:
        pytest.skip(str(error))


@pytest.fixture
def no_programs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("DRA_KUBERNETES", raising=False)
    for name in ("PATH", "XDG_CACHE_HOME", "KUBEBUILDER_ASSETS"):
        monkeypatch.setenv(name, str(tmp_path))


@pytest.mark.controlplane
@pytest.mark.usefixtures("released")
def test_the_whole_tour_is_true_on_the_released_server() -> None:
    done = subprocess.run(COMMAND, capture_output=True, text=True, check=False)

    assert done.returncode == 0, what_went_wrong(done.stdout, done.stderr)
    assert [one for one in (f"Kubernetes v{RELEASED_VERSION}.", *ENDS, "✓ dra doctor") if one not in done.stdout] == []


@pytest.mark.controlplane
@pytest.mark.usefixtures("released")
def test_the_gpu_of_a_finished_pod_reaches_the_next_on_the_released_server(tmp_path: Path) -> None:
    with ControlPlane() as plane:
        api = plane.client()
        install(api, DEVELOPMENT)
        for one in (namespace("demo"), objects.node("a"), objects.gpu_class(), objects.gpu_slice("a", range(1))):
            api.create(one)

        def runs(name: str) -> bool:
            kubelets.sync(api)
            pod = load(api).pods[name]
            return node_of(pod) == "a" and pod["status"]["phase"] == "Running"

        with Operator(plane.kubeconfig, tmp_path / "log", Ending.WITH_OWNER, {}) as operator:
            operator.wait_until_ready()
            for name in ("first", "second"):
                api.create(objects.pod(name, limits={objects.RESOURCE: "1"}))
                wait_until(lambda name=name: runs(name), f"{name} to run", seconds=60)
                api.patch(path_of("v1/pods", name, namespace="demo"), {"metadata": {"annotations": {RUNS_FOR: "0s"}}})


def devices_page(place: str) -> bytes | None:
    """The view listens before it has read the cluster, and until then serves a page that reloads itself."""
    with urllib.request.urlopen(f"http://{place}devices") as page:
        text = page.read()
    return None if b"as soon as the objects are read" in text else text


@pytest.mark.long
@pytest.mark.usefixtures("no_programs")
def test_in_a_terminal_the_tour_in_memory_ends_with_the_web_view(monkeypatch: pytest.MonkeyPatch) -> None:
    # Plain lines, without the pauses for reading.
    monkeypatch.setenv("TTY_COMPATIBLE", "0")
    ours, its = pty.openpty()
    with (
        os.fdopen(ours, errors="replace") as terminal,
        subprocess.Popen(COMMAND, stdin=its, stdout=its, stderr=its, start_new_session=True) as demo,
    ):
        os.close(its)
        output = ""
        try:
            while "Ctrl-C ends it" not in output:
                line = terminal.readline()
                output += line
                assert line, output
            (place,) = re.findall(r"http://(127\.0\.0\.1:\S+)", output)
            assert b"lab-2" in wait_until(lambda: devices_page(place), "the view to read the cluster")
        except OSError as error:
            pytest.fail(f"{error} after:\n{output}")
        finally:
            os.killpg(demo.pid, signal.SIGINT)

    assert demo.returncode == 0, output
    assert [one for one in ("is not on PATH", "in memory", "Left out: ", *ENDS) if one not in output] == []
    assert not Path(re.findall(r"KUBECONFIG=(\S+)", output)[0]).parent.exists()


@pytest.mark.usefixtures("no_programs")
def test_a_cluster_to_keep_needs_a_real_server() -> None:
    done = subprocess.run(COMMAND, env={**os.environ, "EMPTY": "1"}, capture_output=True, text=True, check=False)

    assert done.returncode == 1
    assert "EMPTY=1 does not work on the API server in memory. For a real one, put micromamba" in done.stdout

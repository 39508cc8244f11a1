"""A newcomer with a wheel, kubectl and an empty cluster."""

import json
import re
import subprocess
import sys
from functools import partial
from urllib.parse import urljoin
from urllib.request import ProxyHandler, build_opener

import pytest

from dra_browser.served_view import ServedView
from dra_cases.command import dra
from dra_cluster.operators import RunningOperator
from dra_controlplane.installation import await_crds
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_operating.processes import started
from dra_scheduling import __version__
from dra_tools.programs import program
from dra_tools.wheels import build_wheel, install_wheel, outside

pytestmark = [pytest.mark.controlplane, pytest.mark.timeout(900)]


@pytest.fixture(scope="module")
def wheel(tmp_path_factory):
    return build_wheel(tmp_path_factory.mktemp("dist"))


@pytest.fixture(scope="module", params=["ours", pytest.param("python3.15", marks=pytest.mark.long)])
def programs(request, wheel, tmp_path_factory):
    python = sys.executable if request.param == "ours" else program(request.param)
    return install_wheel(wheel, python, tmp_path_factory.mktemp("venv"))


@pytest.fixture
def empty_plane():
    with ControlPlane() as plane:
        yield plane


def run(folder, *command, text=None):
    environment = outside() | {"HOME": str(folder)}
    ended = subprocess.run(
        command, input=text, cwd=folder, env=environment, capture_output=True, text=True, check=False
    )
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


def test_the_wheel_alone_gets_a_gpu_pod_bound(wheel, programs, empty_plane, tmp_path) -> None:
    installed = partial(run, tmp_path, programs / "dra")
    kubectl = partial(run, tmp_path, program("kubectl"), f"--kubeconfig={empty_plane.kubeconfig}")
    api, namespace = empty_plane.client(), "newcomer"
    assert wheel.name == f"dra_scheduler-{__version__}-py3-none-any.whl"
    everything = ("install", "--offline", "--replace=kai", "--replace=karpenter")
    assert installed(*everything) == dra(*everything).out
    assert json.loads(installed("simulate", "--example")) == json.loads(dra("simulate", "--example").out)

    kubectl("apply", "-f", "-", text=installed("install", "--crds", f"--kubeconfig={empty_plane.kubeconfig}"))
    await_crds(api)
    # The kubeconfig comes by its flag. An empty variable keeps the checkout off the path.
    operator = RunningOperator(
        "installed",
        kubeconfig=tmp_path / "absent",
        folder=tmp_path,
        settings={"PYTHONPATH": "", "PYTHONDONTWRITEBYTECODE": "", "DRA_EVICTIONS": "off"},
        command=[str(programs / "dra-operator"), f"--kubeconfig={empty_plane.kubeconfig}"],
    )
    with started(operator):
        operator.wait_ready()
        kubectl("create", "namespace", namespace)
        wait_until(lambda: api.find("v1/serviceaccounts", "default", namespace=namespace), "the default account")
        samples = installed("install", "--sample=simulation", "--sample=device-class", "--sample=extended-resource")
        kubectl("apply", f"--namespace={namespace}", "-f", "-", text=samples)
        # There is no kubelet to report that the nodes are ready.
        for node in ("node-a", "node-b"):
            api.patch(f"/api/v1/nodes/{node}", {"spec": {"taints": None}})

        pod = partial(api.get, "v1/pods", "extended-resource", namespace=namespace)
        wait_until(lambda: pod()["spec"].get("nodeName"), "the pod to be bound", seconds=90)

        (claim,) = api.items("resource.k8s.io/v1/resourceclaims", namespace=namespace)
        assert len(claim["status"]["allocation"]["devices"]["results"]) == 2
        assert operator.metric("dra_scheduler_published_devices") == 8
        assert operator.metric('dra_scheduler_job_wait_seconds_count{queue=""}') >= 1
        found = json.loads(installed("doctor", f"--kubeconfig={empty_plane.kubeconfig}"))
        assert [one["status"] for one in found if one["check"] == "leaders"] == ["ok"] * 4
        assert operator.terminate()[0] == 0
    first, second = map(json.loads, operator.log.read_text().splitlines()[:2])
    assert (first["version"], first["eviction"]) == (__version__, "on")
    assert second["problem"] == "DRA_EVICTIONS is no setting: did you mean DRA_EVICTION?"


def test_the_wheel_alone_serves_the_web_view(programs, tmp_path, monkeypatch) -> None:
    monkeypatch.delenv("PYTHONPATH", raising=False)
    monkeypatch.delenv("PYTHONDONTWRITEBYTECODE", raising=False)
    monkeypatch.chdir(tmp_path)

    def get(url):
        with build_opener(ProxyHandler({})).open(url) as response:
            return response.read().decode()

    with ServedView("--example", python=programs / "python") as view:
        links = {*re.findall(r'(?:href|src)="(/[^"?]*)', get(view.url))}

        assert {"live.js", "style.css", "devices", "what-if"} <= {link.rpartition("/")[2] for link in links}
        assert all(get(urljoin(view.url, link)) for link in links)

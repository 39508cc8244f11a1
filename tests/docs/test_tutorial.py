"""The commands of the README and the tutorial, as they are written, on an empty real API server."""

import json
import os
import re
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from dra_cluster.operators import RunningOperator
from dra_controlplane.build import is_at_least
from dra_controlplane.client import ApiClient
from dra_controlplane.installation import OPERATOR_NAMESPACE
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_demo import kubelets, manual_nodes
from dra_docs import ROOT, blocks, text_of
from dra_operating.processes import started
from dra_tools.programs import program

PAGE = "docs/start/tutorial.md"
REQUESTS = "scheduling.run.ai/v1alpha2/bindrequests"
pytestmark = [pytest.mark.long, pytest.mark.controlplane, pytest.mark.timeout(900)]
# On an older server, the commands and the operator warn of what it lacks.
IS_OLD = not is_at_least("1.36")
FINE = {"ok", "note", "debug", "info", *["warning"] * IS_OLD}
INSTALLED = "crds,validatingadmissionpolicies" + ("" if IS_OLD else ",mutatingadmissionpolicies")


def steps(heading: str) -> list[str]:
    section = text_of(PAGE).partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    return re.findall(r"```sh\n(.*?)```", section, re.DOTALL)[0].splitlines()


def as_the_empty_demo(plane: ControlPlane) -> ApiClient:
    api = plane.client()
    for one in manual_nodes.cluster():
        api.apply(one)
    kubelets.start(plane)
    return api


def shell_on(plane: ControlPlane, folder: Path, cache: Path) -> Callable[[str], str]:
    """Return a function that runs a line in the folder, demands that it succeeds quietly, and returns its output."""
    folders = (Path(program("kubectl")).parent, Path(sys.executable).parent, os.environ["PATH"])
    variables = {"PATH": os.pathsep.join(map(str, folders)), "KUBECONFIG": str(plane.kubeconfig)}

    def shell(line: str) -> str:
        environment = os.environ | variables | {"KUBECACHEDIR": str(cache)}
        command = ("bash", "-o", "pipefail", "-c", line)
        ended = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
        assert ended.returncode == 0, f"{line}\n{ended.stdout}{ended.stderr}"
        said = [one for one in ended.stderr.splitlines() if not (IS_OLD and "is not served" in one)]
        assert said == []
        return ended.stdout

    return shell


def test_the_readme_leads_to_a_reclaim_and_its_explanation(tmp_path: Path) -> None:
    _, _, (*install, start), (*play, queues, records) = (
        [line.partition("#")[0] for line in block.splitlines()] for block in blocks("README.md", "sh")
    )
    manifests = blocks("README.md", "yaml")
    for name, text in zip(("team-a.yaml", "team-b.yaml"), manifests, strict=True):
        (tmp_path / name).write_text(text)
    assert "".join(manifests).count("\n") < 60

    with ControlPlane() as plane:
        shell = shell_on(plane, tmp_path, tmp_path)
        api = as_the_empty_demo(plane)
        wait_until(lambda: api.find("v1/serviceaccounts", "default", namespace="default"), "the default account")
        for line in install:
            shell(line)
        operator = RunningOperator(
            "laptop",
            kubeconfig=plane.kubeconfig,
            folder=tmp_path,
            settings={},
            command=(sys.executable, "-m", *start.split()),
        )
        with started(operator):
            operator.wait_ready()
            for line in play:
                shell(line)

            held = re.findall(r"^(team-.) +gpu +4 +unlimited +1 +\S+ +(\S+)", shell(f"{queues} -o table"), re.MULTILINE)
            assert held == [("team-a", "4"), ("team-b", "4")]
            shell("kubectl delete events --all")
            assert re.search(r"Job +train +\S+ +Reclaim +Pod default/notebook", shell(records))


def test_a_newcomer_binds_a_pod_asks_why_another_waits_and_cleans_up(tmp_path: Path) -> None:
    with ControlPlane() as plane:
        shell = shell_on(plane, ROOT, tmp_path)
        api = as_the_empty_demo(plane)
        shell(steps("Get a cluster")[-1])
        wait_until(lambda: api.find("v1/serviceaccounts", "default", namespace="default"), "the default account")

        install, start = steps("Start the scheduler")
        shell(install)
        command = [str(Path(sys.executable).with_name(start))]
        operator = RunningOperator("laptop", kubeconfig=plane.kubeconfig, folder=tmp_path, settings={}, command=command)
        with started(operator):
            operator.wait_ready()
            apply, *looks = steps("Bind a GPU pod")
            shell(apply)
            wait_until(lambda: "Succeeded" in str(api.items(REQUESTS, namespace="default")), "the bind", seconds=90)
            wait_until(lambda: "Running" in str(api.items("v1/pods", namespace="default")), "the pod to run")
            pod, requests, devices = map(shell, looks)
            assert " example-1" in pod
            assert "Succeeded" in requests
            assert sum(one["used"] for one in json.loads(devices)) == 2

            apply, explain = steps("Find out why a pod waits")
            shell(apply)
            (message,) = (block.strip() for block in blocks(PAGE, "text"))
            wait_until(lambda: message in str(api.get("v1/pods", "never-fits", namespace="default")), "the condition")
            assert message in shell(explain)

            assert [one for one in json.loads(shell("dra doctor")) if one["status"] not in FINE] == []
            logged = map(json.loads, operator.log.read_text().splitlines())
            assert [one for one in logged if one["level"] not in FINE] == []

        pods, crds, hours = steps("Clean up")
        shell(pods)
        # It warns if the scheduler has sampled the GPUs in use by now.
        shell(f"({crds}) 2>&1")
        shell(hours)
        assert json.loads(shell(f"kubectl get {INSTALLED} -o json"))["items"] == []
        assert api.find("v1/namespaces", OPERATOR_NAMESPACE) is None

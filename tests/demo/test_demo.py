import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from dra_controlplane.build import is_at_least
from dra_controlplane.client import ApiClient
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_demo.__main__ import PROFILE
from dra_demo.rights import may
from dra_demo.show import what_went_wrong
from dra_prometheus.server import find_prometheus

SWITCHES = ("KEEP", "EMPTY", "JOBSET", "KUEUE")
ENVIRONMENT = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path), **dict.fromkeys(SWITCHES, "")}
COMMAND = [sys.executable, "-m", "dra_demo"]

pytestmark = [pytest.mark.long, pytest.mark.controlplane, pytest.mark.timeout(600)]


def folder_in(output: str) -> Path:
    found = re.search(r"KUBECONFIG=(\S+)", output)
    assert found is not None, output
    return Path(found[1]).parent


def test_everything_that_the_demo_shows_is_true() -> None:
    done = subprocess.run(COMMAND, env=ENVIRONMENT, capture_output=True, text=True, check=False)

    assert done.returncode == 0, what_went_wrong(done.stdout, done.stderr)
    assert "✗" not in done.stdout
    assert "none of them twice" in done.stdout
    assert "fine-tune: bound to upgrading-1 in zone-c" in done.stdout
    assert "web: 2 in zone-a, 2 in zone-b, 2 in zone-c" in done.stdout
    assert "no second NodeClaim was made" in done.stdout
    assert done.stdout.count("$ dra nodeclaims") == 2
    assert "are gone" in done.stdout
    assert "training: 2 pods run, 0 wait" in done.stdout
    assert done.stdout.count("experiments: 4 pods run, 0 wait") == 2
    assert ("✓ forgotten-notebook was evicted with the reason Idle" in done.stdout) == bool(find_prometheus())
    assert f"✓ dra doctor finds no error{' and no warning' * is_at_least('1.36')}" in done.stdout
    assert not folder_in(done.stdout).exists()


def test_the_role_edit_gives_a_team_its_rights() -> None:
    binding = {
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "ClusterRoleBinding",
        "metadata": {"name": "team"},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "edit"},
        "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": "team"}],
    }
    with ControlPlane(profile=PROFILE) as plane:
        plane.client().create(binding)
        member = ApiClient.from_kubeconfig(plane.kubeconfig_for_user("member", "team"))

        wait_until(lambda: may(member, "create", "pods"), "the role edit to get its rules")

        assert not may(member, "list", "nodes")


def test_an_interrupted_demo_leaves_nothing_behind() -> None:
    with subprocess.Popen(COMMAND, env=ENVIRONMENT, stdout=subprocess.PIPE, text=True) as demo:
        assert demo.stdout is not None
        output = ""
        while "own-claim" not in output:
            line = demo.stdout.readline()
            assert line, output
            output += line
        demo.send_signal(signal.SIGINT)
        output += demo.stdout.read()

    assert demo.returncode == 130, output
    mutating = ["guests", "opt-in"] if is_at_least("1.36") else []
    policies = sorted(["fractions", "jobs", "queues", "tenant-deletions", "tenant-neighbours", "tenants", *mutating])
    assert f"admission policies: {', '.join(f'dra-scheduler-{name}' for name in policies)}\n" in output
    assert not folder_in(output).exists()

"""`kopf run` with no setting, as `dra doctor` and a second operator see it."""

import json

import pytest
import yaml

from dra_cases.command import dra
from dra_cluster.operators import BY_KOPF, PRELOADED, RunningOperator
from dra_controlplane.installation import apply_crds
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_operating.processes import started

pytestmark = pytest.mark.controlplane

LEADS = 'dra_scheduler_leading{role="scheduler"} 1'


def test_it_is_recognised_and_a_second_operator_waits(tmp_path):
    def operator(name, command, **settings):
        settings["DRA_IDENTITY"] = name
        return RunningOperator(name, kubeconfig=plane.kubeconfig, folder=tmp_path, settings=settings, command=command)

    def leaders():
        found = json.loads(dra("doctor", f"--kubeconfig={plane.kubeconfig}", "-o", "json").out)
        return [(one["status"], one["message"]) for one in found if one["check"] == "leaders"]

    def leads(one):
        return LEADS in one.ask("/metrics")[1]

    with ControlPlane() as plane:
        apply_crds(plane.client())
        kopf, second = operator("kopf", BY_KOPF), operator("second", PRELOADED)
        apart = operator("apart", PRELOADED, DRA_NAMESPACE="default", DRA_ROLES="scheduler")
        with started(kopf):
            kopf.wait_ready()
            wait_until(lambda: [status for status, _ in leaders()] == ["ok"] * 4, "a leader of each role")
            with started(second):
                second.wait_ready()

                assert ("ok", "scheduler is led by kopf") in leaders()
                assert (leads(kopf), leads(second)) == (True, False)

                assert kopf.terminate()[0] == 0
                wait_until(lambda: leads(second), "the second to take over")
                with started(apart):
                    apart.wait_ready()
                    wait_until(lambda: leads(apart), "a leader in another namespace")
                    assert "apart in default, second in" in str(leaders())


def test_it_competes_for_the_leases_of_an_installation_in_any_namespace(tmp_path):
    def operator(name, command, **settings):
        settings |= {"DRA_IDENTITY": name, "DRA_ROLES": "scheduler", "DRA_LEASE_SECONDS": "6"}
        return RunningOperator(name, kubeconfig=plane.kubeconfig, folder=tmp_path, settings=settings, command=command)

    def leader():
        found = json.loads(dra("doctor", f"--kubeconfig={plane.kubeconfig}", "-o", "json").out)
        return " ".join(one["message"] for one in found if one["check"] == "leaders")

    def leads(one):
        return LEADS in one.ask("/metrics")[1]

    printed = dra("install", "--no-crds", "--offline", "--image=example.com/dra", "--namespace=gpus").out
    bindings = [one for one in yaml.safe_load_all(printed) if one["kind"] == "ClusterRoleBinding"]
    with ControlPlane() as plane:
        apply_crds(api := plane.client())
        earlier, later = operator("earlier", BY_KOPF), operator("later", BY_KOPF)
        installed = operator("installed", PRELOADED, DRA_NAMESPACE="gpus")
        with started(earlier):
            earlier.wait_ready()
            wait_until(lambda: leads(earlier), "a leader before the installation")
            for one in ({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "gpus"}}, *bindings):
                api.create(one)
            wait_until(lambda: "scheduler is led by earlier" in leader(), "its Lease in the installation's namespace")
            with started(installed):
                installed.wait_ready()
                assert (leads(earlier), leads(installed)) == (True, False)

                assert earlier.terminate()[0] == 0
                wait_until(lambda: leads(installed), "the installed one to take over")
                with started(later):
                    later.wait_ready()
                    assert "scheduler is led by installed" in leader()
                    assert not leads(later)

                    assert installed.terminate()[0] == 0
                    wait_until(lambda: "scheduler is led by later" in leader(), "the later one to take over")

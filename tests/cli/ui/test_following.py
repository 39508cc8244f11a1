"""`dra ui` on a server that changes, fails and refuses."""

from pathlib import Path
from urllib.request import ProxyHandler, build_opener

import pytest

from dra_apiserver.http_front import HttpFront
from dra_browser.served_view import ServedView
from dra_cases.published import settings_record
from dra_cases.stuck_jobs import sound_job
from dra_cases.waiting_pods import waiting_pod
from dra_controlplane.waiting import wait_until

pytestmark = pytest.mark.slow

QUEUE = {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": "latecomer"}, "spec": {}}


def until(view: ServedView, path: str, *present: str, absent: str = "\0") -> str:
    def page() -> str:
        with build_opener(ProxyHandler({})).open(view.url + path) as response:
            html = response.read().decode()
        return html if all(text in html for text in present) and absent not in html else ""

    return wait_until(page, f"/{path} with {present} and without {absent!r}")


def test_it_outlasts_a_lost_server_and_an_expired_login_without_listing_again(tmp_path: Path) -> None:
    with (
        HttpFront([waiting_pod("job-one")]) as server,
        ServedView("--kubeconfig", server.kubeconfig(tmp_path)) as view,
    ):
        until(view, "jobs", "job-one", absent='class="notice warning')

        server.is_down = True
        server.cut()
        until(view, "jobs", "job-one", "The connection to the cluster is lost")
        server.remove(waiting_pod("job-one"))
        server.put(waiting_pod("job-two"))
        server.is_down = False
        until(view, "jobs", "job-two", absent="job-one")
        until(view, "jobs", absent="notice-cluster")

        server.token = "second"  # noqa: S105  of a fake
        server.cut()
        until(view, "jobs", "job-two", "Your login has expired")
        server.put(waiting_pod("job-three"))
        server.kubeconfig(tmp_path)
        page = until(view, "jobs", "job-three", absent="notice-login")

        server.put({**waiting_pod("job-three"), "spec": {"containers": 1}})
        until(view, "jobs", "Some objects are passed over", "team/job-three")
        server.remove(waiting_pod("job-three"))
        until(view, "jobs", absent="job-three")

        assert "hunter2" not in page
        assert server.lists_of("pods") == 1
        assert {method for method, _ in server.asked} == {"GET"}
        assert view.interrupt() == 130
        assert "Traceback" not in view.output


def test_it_waits_for_the_login_the_first_list_and_the_crds(tmp_path: Path) -> None:
    with HttpFront([QUEUE]) as server:
        kubeconfig = server.kubeconfig(tmp_path)
        server.token, server.refusals = "second", {"queues": 404}
        with ServedView("--kubeconfig", kubeconfig) as view:
            until(view, "", "Your login has expired", "Waiting for the cluster")
            server.kubeconfig(tmp_path)
            until(view, "queues", "CRDs are missing", "does not define queues,", absent="latecomer")

            server.refusals = {}
            until(view, "queues", "latecomer", absent="CRDs are missing")

            server.refusals = {"queues": 404}
            server.cut()
            until(view, "queues", "CRDs are missing", absent="latecomer")


def test_a_user_of_one_namespace_sees_it_and_what_is_hidden(tmp_path: Path) -> None:
    with HttpFront([waiting_pod("job-own"), waiting_pod("job-foreign", "other")]) as server:
        server.only = "team"
        server.listing.clear()
        with ServedView("--kubeconfig", server.kubeconfig(tmp_path, namespace="team")) as view:
            until(view, "jobs", "Reading the cluster")
            server.listing.set()
            server.put(waiting_pod("job-later"))

            page = until(view, "jobs", "job-own", "job-later", "You see namespace team only", "resourceslices")

    assert "job-foreign" not in page


@pytest.mark.parametrize("setting", ["", "other.example.com"])
def test_it_counts_gpus_as_the_scheduler_does(tmp_path, setting):
    world = sound_job(1, 2, 2, is_gang=True)
    world.run("n0", range(4))
    world.queues["team"]["status"] = {"gpus": {"setting": setting}}

    with HttpFront(world.objects) as server, ServedView("--kubeconfig", server.kubeconfig(tmp_path)) as view:
        assert ("4 gpu" in until(view, "jobs", "on-n0-0")) == (not setting)


def test_it_follows_a_change_of_the_schedulers_settings(tmp_path):
    world = sound_job(1, 2, 2, is_gang=True)
    world.run("n0", range(4))

    with HttpFront(world.objects) as server, ServedView("--kubeconfig", server.kubeconfig(tmp_path)) as view:
        until(view, "jobs", "on-n0-0", "4 gpu")
        server.put(settings_record(DRA_GPU="other.example.com"))
        until(view, "jobs", "on-n0-0", absent="4 gpu")
        server.put(settings_record())
        server.put(waiting_pod("latecomer"))
        until(view, "jobs", "latecomer", "4 gpu")

"""Chromium on `dra ui`, which follows a real API server on which the operator works."""

import re
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from urllib.parse import urlsplit

import pytest
import requests
from playwright.sync_api import expect

from dra_browser.login_proxy import LoginProxy
from dra_browser.served_view import ServedView
from dra_builders import manifests
from dra_cluster.faults import Match, answer, passing, reset
from dra_cluster.mirror import PODS
from dra_cluster.namespaces import own_namespace
from dra_cluster.proxy import Proxy
from dra_cluster.world import World
from dra_controlplane.client import path_of
from dra_controlplane.kubeconfig import write_for_token
from dra_controlplane.server import ControlPlane, service_account_token
from dra_controlplane.waiting import wait_until
from dra_manifests.chart import WITHOUT_CRDS, render

pytestmark = [pytest.mark.long, pytest.mark.controlplane]

RBAC = "rbac.authorization.k8s.io"
PREEMPTIBILITY = "kai.scheduler/preemptibility"
RUNNING = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
READS = Match(method="GET")
LISTS = Match(method="GET", path=r"/(pods|nodes|resourceclaims|resourceslices)\?(?!.*watch=)")
PASSWORD = "not-for-the-view"  # noqa: S105


@pytest.fixture
def line(control_plane: ControlPlane, tmp_path) -> Iterator[Proxy]:
    """The way of the view to the server, which nobody else uses."""
    with Proxy(control_plane.url, control_plane.ca, tmp_path / "proxy") as proxy:
        yield proxy
        assert proxy.writes() == []


@pytest.fixture
def view_as(ground: World, line: Proxy, tmp_path):
    """Starts the view as a user who may do everything, in the whole cluster or in the test's namespace."""

    @contextmanager
    def view(binding: str, *words: str) -> Iterator[ServedView]:
        name, api = ground.named("viewer"), ground.api
        ground.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}})
        rights = {
            "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin"},
            "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": ground.namespace}],
        }
        ground.create({"apiVersion": f"{RBAC}/v1", "kind": binding, "metadata": {"name": name}, **rights})
        try:
            wait_until(lambda: may_list_pods(ground, name), "the rights to hold")
            token = service_account_token(api, ground.namespace, name)
            kubeconfig = write_for_token(tmp_path / "kubeconfig", url=line.url, ca=line.ca, token=token)
            with ServedView("--kubeconfig", kubeconfig, *words) as served:
                served.wait_loaded()
                yield served
                assert "Traceback" not in served.output, served.output
        finally:
            if binding == "ClusterRoleBinding":
                api.delete(f"{RBAC}/v1/clusterrolebindings", name)

    return view


def may_list_pods(world: World, account: str, namespace: str | None = None) -> bool:
    wanted = {"namespace": namespace or world.namespace, "verb": "list", "resource": "pods"}
    spec = {"user": f"system:serviceaccount:{world.namespace}:{account}", "resourceAttributes": wanted}
    review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview", "spec": spec}
    return world.api.request("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review)["status"]["allowed"]


@pytest.fixture
def grouped(world: World, podgroups) -> Iterator[World]:
    """Scheduler, binder and the role that makes a PodGroup of a Job."""
    podgroups.run()
    yield world
    podgroups.kill()


def add_victim(world: World) -> None:
    """It has both GPUs, may not be evicted yet, and terminates until the test removes it."""
    victim = manifests.pod("victim", limits={world.resource: 2}, terminationGracePeriodSeconds=600)
    victim["metadata"]["labels"] = {PREEMPTIBILITY: "non-preemptible"}
    world.create(victim)
    world.ended("victim")
    world.patch_status(PODS, "victim", RUNNING)


def add_job(world: World) -> None:
    """A gang of two pods with a GPU each, and a higher priority."""
    high = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": world.named("high")}}
    world.create(high | {"value": 50})
    containers = [manifests.container("main", "gpu", env=[{"name": "PASSWORD", "value": PASSWORD}])]
    claims = [manifests.from_template("gpu", "gpus")]
    job = manifests.workload(
        "Job", "train", 2, resourceClaims=claims, containers=containers, priorityClassName=world.named("high")
    )
    job["metadata"]["annotations"] = {"kai.scheduler/batch-min-member": "2"}
    world.create(job)


def members(world: World) -> list[str]:
    names = (pod["metadata"]["name"] for pod in world.mirror.items(PODS, world.namespace))
    return sorted(name for name in names if name.startswith("train-"))


def test_a_job_waits_says_why_and_runs_after_an_eviction_without_a_reload(grouped, view_as, line, open_tab) -> None:
    world = grouped
    node = world.gpu_node("n1", 2)
    world.gpu_template(world.gpu_class(extended=world.resource))
    add_victim(world)
    with view_as("ClusterRoleBinding") as view:
        tab, of_victim = open_tab(view.url), open_tab(view.url)
        page, main = tab.page, tab.page.locator("main")
        tab.open(f"jobs?namespace={world.namespace}")
        expect(main).to_contain_text("victim")
        lists = line.disturb(LISTS, passing(), times=0)
        add_job(world)
        world.mirror.until(lambda: len(members(world)) == 2, "the pods of the Job")
        for name in members(world):
            world.pending(name, "not preemptible")
        main.get_by_role("link", name=re.compile("train")).first.click()

        expect(page.locator("#state")).to_have_text("Waiting")
        expect(page.locator("#why")).to_contain_text("not preemptible")
        expect(page.locator("#verdicts")).to_contain_text(node)
        expect(page.locator("#verdicts")).to_contain_text("0 free")
        assert PASSWORD not in page.content()
        page.evaluate("window.wasNotReloaded = true")
        of_victim.open(f"pods/{world.namespace}/victim")

        relabelled = {"metadata": {"labels": {PREEMPTIBILITY: "preemptible"}}}
        world.api.patch(path_of(PODS, "victim", namespace=world.namespace), relabelled)
        world.mirror.until(lambda: "deletionTimestamp" in world.find_pod("victim")["metadata"], "the eviction")
        expect(of_victim.page.locator("#evicted")).to_contain_text("train")
        expect(page.locator("#victims")).to_contain_text("victim")
        expect(main).to_contain_text("keeps room for it")
        of_victim.close()
        world.remove(PODS, "victim")
        for name in members(world):
            world.ended(name)
            world.patch_status(PODS, name, RUNNING)

        expect(page.locator("#state")).to_have_text("Running")
        expect(page.locator("#why")).to_have_count(0)
        expect(page.locator("#victims")).to_contain_text("victim")
        for name in members(world):
            expect(page.locator("#members tr").filter(has_text=name)).to_contain_text(node)
        assert page.evaluate("window.wasNotReloaded")
        assert lists.hits == 0
        tab.open()
        expect(main.get_by_role("row").filter(has_text=world.namespace).filter(has_text="victim")).to_contain_text(
            "train"
        )
        tab.close()


def test_a_lost_connection_and_an_expired_login_are_shown_and_what_was_missed_follows(
    ground, view_as, line, open_tab
) -> None:
    ground.pod("before")
    with view_as("ClusterRoleBinding") as view:
        tab = open_tab(view.url)
        main, errors = tab.page.locator("main"), tab.page.locator("#notices .error:visible")
        tab.open(f"jobs?namespace={ground.namespace}")
        expect(main).to_contain_text("before")
        expect(errors).to_have_count(0)

        for name, fault, words in (("cut-off", reset(), "connection"), ("logged-out", answer(401), "login")):
            with line.disturbed(READS, fault):
                line.end_watches()
                expect(errors.first).to_contain_text(words, ignore_case=True)
                expect(tab.page.locator(".connection")).to_contain_text("not live", use_inner_text=True)
                ground.pod(name)
                expect(main).to_contain_text("before")
            expect(main).to_contain_text(name)
            expect(errors).to_have_count(0)
        tab.close()


def test_a_user_of_one_namespace_sees_it_and_a_note_on_the_rest(ground, view_as, open_tab) -> None:
    node = ground.gpu_node("n1", 2)
    ground.pod("mine")
    other = ground.named("theirs")
    ground.api.create(manifests.pod(other), namespace="default")
    try:
        with view_as("RoleBinding", "-n", ground.namespace) as view:
            tab = open_tab(view.url)
            main = tab.page.locator("main")
            tab.open("jobs")
            expect(main).to_contain_text("mine")
            ground.pod("later")
            main.get_by_role("link", name="later").first.click()
            expect(tab.page.get_by_role("heading", level=1)).to_contain_text("later")

            for path in ("", "devices", "queues", "jobs", "nodeclaims", "what-if", f"search?q={ground.id}"):
                assert tab.open(path) == 200
                expect(tab.page.locator("#notices")).to_contain_text(ground.namespace)
                assert other not in tab.page.content()
                assert node not in tab.page.content()
            tab.close()
    finally:
        ground.api.delete(PODS, other, namespace="default", options={"gracePeriodSeconds": 0})


def bind(world: World, role: str, subject: dict, namespace: str = "") -> dict:
    """Grants a ClusterRole in a namespace, or everywhere."""
    kind, reference = "RoleBinding" if namespace else "ClusterRoleBinding", {"apiGroup": RBAC, "kind": "ClusterRole"}
    rights = {"roleRef": reference | {"name": role}, "subjects": [subject]}
    body = {"apiVersion": f"{RBAC}/v1", "kind": kind, "metadata": {"generateName": f"{role}-"}, **rights}
    return world.api.create(body, namespace=namespace or None)


def account(world: World, name: str) -> tuple[dict, str]:
    """A new service account as the subject of a binding, and its token."""
    world.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}})
    subject = {"kind": "ServiceAccount", "name": name, "namespace": world.namespace}
    return subject, service_account_token(world.api, world.namespace, name)


@pytest.fixture
def charted_login(ground: World, control_plane: ControlPlane, tmp_path) -> Iterator[str]:
    """A kubeconfig with the rights that the chart gives the view. Its reading role is `ground.named("reader")`."""
    values = WITHOUT_CRDS | {"view": {"enabled": True, "url": "https://gpus.example.com"}}
    roles = {one.body["metadata"]["name"]: one.body for one in render(values) if one.body["kind"] == "ClusterRole"}
    subject, token = account(ground, "view")
    with ExitStack() as stack:
        for charted, name in (("dra-view", ground.named("reviews")), ("dra-cluster-reader", ground.named("reader"))):
            ground.api.create(roles[charted] | {"metadata": {"name": name}})
            stack.callback(ground.api.delete, f"{RBAC}/v1/clusterroles", name)
            binding = bind(ground, name, subject)["metadata"]["name"]
            stack.callback(ground.api.delete, f"{RBAC}/v1/clusterrolebindings", binding)
        wait_until(lambda: may_list_pods(ground, "view"), "the rights to hold")
        yield write_for_token(tmp_path / "kubeconfig", url=control_plane.url, ca=control_plane.ca, token=token)


def test_two_users_at_one_address_see_each_their_own_jobs_and_why_they_wait(world, charted_login, open_tab) -> None:
    node = world.gpu_node("n1", 2)
    world.gpu_class(extended=world.resource)
    world.pod("too-large", limits={world.resource: 3})
    why = world.pending("too-large")
    (first, first_token), (second, second_token) = account(world, "first"), account(world, "second")
    tokens = {"first": first_token, "second": second_token, "expired": "no-longer-valid"}
    with (
        own_namespace(world.api) as other,
        LoginProxy({name: {"Authorization": f"Bearer {token}"} for name, token in tokens.items()}) as proxy,
    ):
        world.api.create(manifests.pod("their-job"), namespace=other)
        bind(world, world.named("reader"), first, world.namespace)
        bind(world, world.named("reader"), second, other)
        wait_until(lambda: may_list_pods(world, "second", other), "the rights to hold")
        address = f"{proxy.origin}/gpus/"
        with ServedView("--kubeconfig", charted_login, "--login", "token", "--public-url", address) as view:
            proxy.upstream = urlsplit(view.url).port

            def tab_of(session):
                tab = open_tab(address)
                tab.page.context.add_cookies([{"name": proxy.COOKIE, "value": session, "url": address}])
                return tab, tab.open("jobs"), tab.page.locator("body")

            (mine, _, my_page), (theirs, _, their_page) = tab_of("first"), tab_of("second")
            expect(my_page).to_contain_text("too-large")
            expect(their_page).to_contain_text("their-job")
            world.api.create(manifests.pod("their-later"), namespace=other)
            expect(their_page).to_contain_text("their-later")
            world.pod("my-later", limits={world.resource: 3})
            expect(my_page).to_contain_text("my-later")
            assert [name for name in ("their-", other, node) if name in mine.page.content()] == []
            assert [name for name in ("too-large", "my-later", node) if name in theirs.page.content()] == []

            my_page.get_by_role("link", name="too-large").first.click()
            expect(mine.page.locator("#why")).to_contain_text(why.removesuffix("; `dra explain` says what would help"))
            expect(mine.page.locator("#why")).to_contain_text("ask for less")
            expect(mine.page.locator(".connection")).to_contain_text(":first")
            mine.open()
            expect(mine.page.locator("#plot-waiting-jobs svg[role=img]")).to_be_visible()
            assert theirs.page.request.get(f"{address}pods/{world.namespace}/too-large").status == 404
            for session in ("expired", "none"):
                answer = theirs.page.request.get(f"{address}jobs", headers={"Cookie": f"{proxy.COOKIE}={session}"})
                assert (answer.status, "<html" in answer.text()) == (401, False)
            mine.close()
            theirs.close()
            assert "Traceback" not in view.output, view.output


def test_a_proxy_on_loopback_names_a_group_and_the_server_says_what_that_may_see(ground, charted_login) -> None:
    ground.pod("of-the-team")
    bind(ground, ground.named("reader"), {"kind": "Group", "name": ground.named("team")}, ground.namespace)
    # The server learns of bindings in their order.
    bind(ground, ground.named("reader"), account(ground, "later")[0], ground.namespace)
    wait_until(lambda: may_list_pods(ground, "later"), "the rights to hold")
    words = ("--login", "headers", "--public-url", "https://gpus.example.com/gpus/")
    with ServedView("--kubeconfig", charted_login, *words) as view, requests.Session() as session:
        session.trust_env = False

        def jobs(groups):
            headers = {"X-Forwarded-Email": "one@example.com", "X-Forwarded-Groups": groups, "Cookie": "c" * 20_000}
            return session.get(f"{view.url}jobs", headers=headers).text

        wait_until(lambda: "of-the-team" in jobs(f"other,{ground.named('team')}"), "the first list")

        assert "There are no jobs that you may see" in jobs("other,system:masters")
        assert view.ask("jobs").status_code == 401

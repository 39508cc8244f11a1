"""A BindRequest arrives after its room has gone to another pod. The node has one GPU, of a device plugin."""

import asyncio
from collections.abc import Callable

import pytest

from dra_apiserver.statuses import StatusError
from dra_histories.checker.events import NodeSet
from dra_histories.manifests import manifest, node_objects
from dra_kube.api import MERGE_PATCH, Json
from dra_operator.roles.scheduler.writers.bindrequests import WORKERS
from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.model.crds.bindrequests import TERMS, BindRequest
from dra_scheduling.model.metadata.revocations import POD_VERSION, TERM, is_withdrawn
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.shards import SHARD_LABEL
from dra_scheduling.wire import read_as
from dra_soak.checker.eviction_rights import announces_terms
from dra_soak.network import Link
from dra_soak.replica import Replica
from dra_soak.small_site import SmallSite

REQUESTS = "/apis/scheduling.run.ai/v1alpha2/namespaces/default/bindrequests"
PODS = "/api/v1/namespaces/default/pods"


def plugin_site(roles: str = "scheduler,binder", **environment: str) -> SmallSite:
    site = SmallSite(gpus=0, DRA_ROLES=roles, DRA_BIND_REQUESTS="all", **environment)
    (node,) = node_objects(NodeSet(name="node", gpus=1, has_dra=False, rack=0))
    site.server.put(node)
    site.server.put(manifest("scheduling.k8s.io/v1", "PriorityClass", "high", value=10))
    return site


def start_binder(site: SmallSite) -> Replica:
    binder = Replica(site.network, "c", site.dice, {"DRA_ROLES": "binder", "DRA_LEASE_SECONDS": "90"})
    binder.start()
    return binder


def hold_requests(site: SmallSite, blow: Callable[[], None]) -> list[Json]:
    """Answer the creations of the BindRequest `p` with 500, and return them for the test to deliver."""
    held: list[Json] = []
    handle = site.server.handle

    def hold(method: str, path: str, body: Json | None, *rest: str) -> tuple[int, Json]:
        if body is None or (method, path, body.get("metadata", {}).get("name")) != ("POST", REQUESTS, "p"):
            return handle(method, path, body, *rest)
        held.append(body)
        blow()
        return 500, {"message": "etcdserver: request timed out"}

    site.server.handle = hold  # type: ignore[method-assign]
    return held


def deliver(site: SmallSite, request: Json) -> None:
    del site.server.handle
    site.server.call("POST", REQUESTS, request)


def outcome(site: SmallSite) -> Json:
    return site.server.call("GET", f"{REQUESTS}/p")["status"]


@pytest.mark.parametrize("is_binder_behind", [False, True])
def test_the_request_of_a_paused_leader_fails(*, is_binder_behind: bool) -> None:
    async def story(site: SmallSite) -> None:
        first, second = site.replicas
        binder = start_binder(site)

        def pause_at_the_request(_: str, path: str) -> None:
            if path == REQUESTS:
                first.before_write = None
                first.pause(40)

        await asyncio.sleep(1)
        first.before_write = pause_at_the_request
        site.add_pod("p")
        await asyncio.sleep(1)
        site.add_pod("q", priorityClassName="high")
        await asyncio.sleep(1)
        binder.hold_back("pods", 45 * is_binder_behind)
        await asyncio.sleep(60)
        assert second.leads
        assert site.bound() == {"q"}
        assert "revoked" in outcome(site)["reason"]

        site.server.call("DELETE", f"{PODS}/q", {"gracePeriodSeconds": 0})
        await asyncio.sleep(30)
        assert site.bound() == {"p"}
        assert not binder.failures

    plugin_site("scheduler").run(story)


@pytest.mark.parametrize(("blow", "elects"), [("kill", "true"), ("stop", "true"), ("", "true"), ("", "false")])
def test_a_request_without_an_answer_fails(blow: str, elects: str) -> None:
    async def story(site: SmallSite) -> None:
        first = site.replicas[0]

        def befall() -> None:
            if len(held) == 1:
                site.add_pod("q", priorityClassName="high")
                getattr(first, blow, lambda: None)()

        held = hold_requests(site, befall)
        site.add_pod("p")
        await asyncio.sleep(55)
        assert site.bound() == {"q"}
        deliver(site, held[0])
        await asyncio.sleep(10)
        assert site.bound() == {"q"}
        assert "revoked" in outcome(site)["reason"]

    site = plugin_site(DRA_LEADER_ELECT=elects, DRA_EVICTION="off")
    if elects == "false":
        del site.replicas[1]
    site.run(story)


@pytest.mark.parametrize("is_binder_behind", [False, True])
def test_a_late_promise_evicts_nobody(*, is_binder_behind: bool) -> None:
    async def story(site: SmallSite) -> None:
        first = site.replicas[0]
        binder = start_binder(site)
        site.add_pod("victim")
        await asyncio.sleep(5)
        site.server.call("PATCH", f"{PODS}/victim/status", {"status": {"phase": "Running"}}, MERGE_PATCH)
        held = hold_requests(site, first.kill)
        site.add_pod("p", priorityClassName="high")
        await asyncio.sleep(5)
        assert held[0]["spec"]["promise"]
        site.server.call("PATCH", "/api/v1/nodes/node", {"spec": {"unschedulable": True}}, MERGE_PATCH)
        binder.hold_back("pods", 45 * is_binder_behind)
        await asyncio.sleep(30)
        deliver(site, held[0])
        await asyncio.sleep(30)
        assert "deletionTimestamp" not in site.server.call("GET", f"{PODS}/victim")["metadata"]

    plugin_site("scheduler").run(story)


def test_a_request_that_the_new_leader_has_seen_is_carried_out_at_the_first_attempt() -> None:
    async def story(site: SmallSite) -> None:
        first = site.replicas[0]
        binder = start_binder(site)
        await asyncio.sleep(1)

        def pause_at_the_binding(_: str, path: str) -> None:
            if path.endswith("/binding"):
                binder.before_write = None
                first.kill()
                binder.pause(25)

        binder.before_write = pause_at_the_binding
        site.add_pod("p")
        await asyncio.sleep(30)
        assert site.bound() == {"p"}
        assert not outcome(site).get("failedAttempts")
        assert "except" in str(site.server.call("GET", f"{PODS}/p")["status"]["conditions"])

    plugin_site("scheduler").run(story)


def lose_a_request_with_its_leader(site: SmallSite) -> list[Json]:
    """Add `p`, whose request is held while its leader dies, and `q`, which the next leader prefers."""

    def befall() -> None:
        site.add_pod("q", priorityClassName="high")
        site.replicas[0].kill()

    held = hold_requests(site, befall)
    site.add_pod("p")
    return held


def test_that_of_an_older_release_fails_and_its_next_decision_is_carried_out() -> None:
    async def story(site: SmallSite) -> None:
        start_binder(site)
        held = lose_a_request_with_its_leader(site)
        await asyncio.sleep(30)
        del held[0]["metadata"]["annotations"][POD_VERSION], held[0]["metadata"]["annotations"][TERM]
        deliver(site, held[0])
        await asyncio.sleep(10)
        assert site.bound() == {"q"}
        assert "revoked" in outcome(site)["reason"]

        site.replicas[1].kill()
        site.server.call("DELETE", f"{PODS}/q", {"gracePeriodSeconds": 0})
        site.server.call("PATCH", f"{REQUESTS}/p", {"spec": {"decision": 1}}, MERGE_PATCH)
        await asyncio.sleep(10)
        assert site.bound() == {"p"}

    plugin_site("scheduler", DRA_EVICTION="off").run(story)


def test_that_for_a_pod_which_has_moved_to_another_shard_fails() -> None:
    async def story(site: SmallSite) -> None:
        start_binder(site)
        held = lose_a_request_with_its_leader(site)
        await asyncio.sleep(5)
        site.server.call("PATCH", f"{PODS}/p", {"metadata": {"labels": {SHARD_LABEL: "east"}}}, MERGE_PATCH)
        await asyncio.sleep(25)
        deliver(site, held[0])
        await asyncio.sleep(10)
        assert site.bound() == {"q"}

    plugin_site("scheduler", DRA_SHARD="default").run(story)


def test_a_revocation_that_failed_at_the_takeover_is_made_up_for() -> None:
    async def story(site: SmallSite) -> None:
        held = lose_a_request_with_its_leader(site)
        handle, refusal = site.server.handle, StatusError(500, "InternalError", "failed calling webhook")
        site.server.handle = lambda method, path, *rest: (  # type: ignore[method-assign]
            (500, refusal.status) if path.endswith("/p/status") and site.loop.now < 30 else handle(method, path, *rest)
        )
        await asyncio.sleep(25)
        assert site.bound() == {"q"}
        await asyncio.sleep(30)
        deliver(site, held[0])
        await asyncio.sleep(10)
        assert site.bound() == {"q"}

    plugin_site(DRA_EVICTION="off").run(story)


def refuse_status(site: SmallSite, code: int = 500) -> None:
    """From now on the condition cannot be written to the pods whose names begin with p."""
    handle = site.server.handle

    def refuse(method: str, path: str, *rest: Json) -> tuple[int, Json]:
        is_refused = path.startswith(f"{PODS}/p") and path.endswith("/status")
        return (code, {"message": "failed calling webhook"}) if is_refused else handle(method, path, *rest)

    site.server.handle = refuse  # type: ignore[method-assign]


@pytest.mark.parametrize("binder_is", ["up", "away", "away for another term"])
@pytest.mark.parametrize("why", ["no election", "a webhook", "another shard"])
def test_that_for_a_pod_without_the_condition_fails_by_its_term(why: str, binder_is: str) -> None:
    environment = {"no election": {"DRA_LEADER_ELECT": "false"}, "another shard": {"DRA_SHARD": "default"}}
    settings = {"DRA_EVICTION": "off", **environment.get(why, {})}

    async def story(site: SmallSite) -> None:
        binder = start_binder(site)
        held = lose_a_request_with_its_leader(site)
        await asyncio.sleep(2)
        del site.server.handle
        if why == "a webhook":
            refuse_status(site)
        if why == "another shard":
            site.server.call("PATCH", f"{PODS}/p", {"metadata": {"labels": {SHARD_LABEL: "east"}}}, MERGE_PATCH)
        # It binds q itself, so no request for a pod shows its term.
        successor = site.new_replica("d", {"DRA_ROLES": "scheduler", **settings})
        successor.start()
        await asyncio.sleep(30)
        assert site.bound() == {"q"}
        if binder_is != "up":
            binder.stop()
            await asyncio.sleep(5)
        site.server.call("POST", REQUESTS, held[0])
        if binder_is == "away for another term":
            successor.kill()
            successor.start()
            await asyncio.sleep(30)
        if binder_is != "up":
            binder.start()
        await asyncio.sleep(10)
        assert site.bound() == {"q"}
        assert "the next leader has revoked it" in outcome(site)["reason"]

    site = plugin_site("scheduler", **settings)
    del site.replicas[1]
    site.run(story)


def test_the_binder_marks_the_announcement_of_terms_as_succeeded() -> None:
    """Users wait for all requests to end before they stop the binder. Earlier releases left it without a status."""

    def announced(site: SmallSite) -> tuple[int, str | None]:
        (request,) = filter(
            announces_terms, site.server.call("GET", "/apis/scheduling.run.ai/v1alpha2/bindrequests")["items"]
        )
        return len(request["metadata"]["annotations"][TERMS].split(",")), request.get("status", {}).get("phase")

    async def story(site: SmallSite) -> None:
        await asyncio.sleep(5)
        assert announced(site) == (1, None)
        start_binder(site)
        await asyncio.sleep(5)
        assert announced(site) == (1, "Succeeded")
        site.replicas[0].kill()
        site.add_pod("q")
        site.replicas[0].start()
        await asyncio.sleep(30)
        assert announced(site) == (2, "Succeeded")

    site = plugin_site("scheduler", DRA_LEADER_ELECT="false")
    del site.replicas[1]
    site.add_pod("p")
    site.run(story)


def test_the_binder_of_a_paused_leader_waits_for_its_watch() -> None:
    """The answer to the late creation shows the request to that process before the watch shows the next term."""

    async def story(site: SmallSite) -> None:
        (first,) = site.replicas

        def pause_at_the_request(_: str, path: str) -> None:
            if path == REQUESTS:
                first.before_write = None
                first.hold_back("bindrequests", 60)
                first.pause(40)

        site.new_replica("d", {"DRA_ROLES": "scheduler", "DRA_EVICTION": "off"}).start()
        refuse_status(site)
        first.before_write = pause_at_the_request
        site.add_pod("p")
        await asyncio.sleep(1)
        site.add_pod("q", priorityClassName="high")
        await asyncio.sleep(80)
        assert site.server.call("GET", f"{REQUESTS}/p")
        assert site.bound() == {"q"}

    site = plugin_site()
    del site.replicas[1]
    site.run(story)


@pytest.mark.parametrize("code", [403, 500])
@pytest.mark.parametrize("end", ["it arrives", "requests can be written", "the condition can be written"])
def test_a_request_that_cannot_be_revoked_keeps_its_room(end: str, code: int) -> None:
    async def story(site: SmallSite) -> None:
        held = hold_requests(site, lambda: None)
        holding = site.server.handle
        refuse_status(site, code)
        site.add_pod("p")
        await asyncio.sleep(2)
        site.add_pod("q", priorityClassName="high")
        await asyncio.sleep(200)
        assert not site.bound()

        if end == "the condition can be written":
            site.server.handle = holding  # type: ignore[method-assign]
            await asyncio.sleep(30)
        del site.server.handle
        refuse_status(site, code)
        if end != "requests can be written":
            site.server.call("POST", REQUESTS, held[0])
        await asyncio.sleep(30)
        assert site.bound() == ({"q"} if end == "the condition can be written" else {"p"})

    site = plugin_site(DRA_EVICTION="off")
    del site.replicas[1]
    site.run(story)


def test_requests_in_doubt_hold_up_no_other_pod() -> None:
    async def story(site: SmallSite) -> None:
        handle = site.server.handle

        def lose(method: str, path: str, body: Json | None, *rest: str) -> tuple[int, Json]:
            is_lost = body is not None and path == REQUESTS and body["metadata"]["name"].startswith("p")
            return (500, {"message": "timed out"}) if is_lost else handle(method, path, body, *rest)

        site.server.handle = lose  # type: ignore[method-assign]
        refuse_status(site)
        for number in range(WORKERS):
            site.add_pod(f"p{number}", gpus=0)
        await asyncio.sleep(10)
        site.add_pod("q")
        await asyncio.sleep(10)
        assert site.bound() == {"q"}

    site = plugin_site()
    del site.replicas[1]
    site.run(story)


def test_a_request_of_an_earlier_term_that_came_in_time_is_carried_out() -> None:
    async def story(site: SmallSite) -> None:
        site.add_pod("p")
        await asyncio.sleep(2)
        site.replicas[0].kill()
        site.replicas[0].start()
        site.add_pod("q", gpus=0)
        await asyncio.sleep(5)
        start_binder(site)
        await asyncio.sleep(5)
        assert site.bound() == {"p", "q"}
        assert not site.server.call("GET", f"{REQUESTS}/p")["spec"].get("decision")

    site = plugin_site("scheduler", DRA_LEADER_ELECT="false")
    del site.replicas[1]
    site.run(story)


@pytest.mark.parametrize("deleter", ["the scheduler", "a user"])
def test_a_creation_that_is_repeated_after_its_request_was_deleted_evicts_nobody(deleter: str) -> None:
    async def story(site: SmallSite) -> None:
        binder = start_binder(site)
        site.add_pod("victim")
        await asyncio.sleep(5)
        site.server.call("PATCH", f"{PODS}/victim/status", {"status": {"phase": "Running"}}, MERGE_PATCH)
        binder.stop()
        await asyncio.sleep(5)
        site.add_pod("p", priorityClassName="high")
        await asyncio.sleep(5)
        created = site.server.call("GET", f"{REQUESTS}/p")
        again = {**created, "metadata": {name: created["metadata"][name] for name in ("name", "annotations")}}
        if deleter == "a user":
            site.server.call("DELETE", f"{REQUESTS}/p")
        site.server.call("DELETE", "/api/v1/nodes/node")
        await asyncio.sleep(5)
        site.replicas[1].kill()
        site.replicas[0].kill()
        site.server.put(node_objects(NodeSet(name="node", gpus=1, has_dra=False, rack=0))[0])
        site.server.call("POST", REQUESTS, again)
        binder.start()
        await asyncio.sleep(10)
        assert "deletionTimestamp" not in site.server.call("GET", f"{PODS}/victim")["metadata"]
        assert "revoked" in outcome(site)["reason"]

    plugin_site("scheduler").run(story)


def copy_of(site: SmallSite) -> Json:
    """Return the creation of the BindRequest `p`, as a proxy would repeat it."""
    created = site.server.call("GET", f"{REQUESTS}/p")
    kept = ("name", "annotations", "ownerReferences")
    return {**created, "metadata": {name: created["metadata"][name] for name in kept}}


def arrive(site: SmallSite, request: Json) -> None:
    """Deliver a creation past all refusals of the test. Its name may be taken."""
    type(site.server).handle(site.server, "POST", REQUESTS, request)


def restart_scheduler(site: SmallSite) -> None:
    site.replicas[0].kill()
    site.replicas[0].start()


def lone_scheduler(**environment: str) -> SmallSite:
    site = plugin_site("scheduler", **environment)
    del site.replicas[1]
    return site


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("is_refused", ["the condition", "every write"])
def test_a_creation_that_is_repeated_before_its_revocation_overbooks_nothing(
    is_refused: str, *, restarts: bool
) -> None:
    async def story(site: SmallSite) -> None:
        site.add_pod("p")
        await asyncio.sleep(2)
        again = copy_of(site)
        site.add_pod("q", priorityClassName="high")
        await asyncio.sleep(2)
        if is_refused == "every write":
            hold_requests(site, lambda: None)
        refuse_status(site)
        site.server.call("DELETE", f"{REQUESTS}/p")
        await asyncio.sleep(20)
        if restarts:
            restart_scheduler(site)
            await asyncio.sleep(30)
        arrive(site, again)
        start_binder(site)
        await asyncio.sleep(10)
        assert site.bound() == ({"q"} if restarts else {"p"})

    lone_scheduler(DRA_EVICTION="off").run(story)


@pytest.mark.parametrize("end", ["the condition can be written", "the pod goes"])
def test_the_room_of_a_deleted_request_is_taken_only_while_it_can_come_again(end: str) -> None:
    async def story(site: SmallSite) -> None:
        site.add_pod("p")
        await asyncio.sleep(2)
        hold_requests(site, lambda: None)
        holding = site.server.handle
        refuse_status(site)
        site.server.call("DELETE", f"{REQUESTS}/p")
        site.add_pod("q", priorityClassName="high")
        site.add_pod("other", gpus=0)
        start_binder(site)
        await asyncio.sleep(60)
        assert site.bound() == {"other"}

        if end == "the condition can be written":
            site.server.handle = holding  # type: ignore[method-assign]
        else:
            site.server.call("DELETE", f"{PODS}/p", {"gracePeriodSeconds": 0})
        await asyncio.sleep(60)
        assert site.bound() == {"other", "q"}

    lone_scheduler(DRA_EVICTION="off").run(story)


def cordon(site: SmallSite, *, is_on: bool) -> None:
    site.server.call("PATCH", "/api/v1/nodes/node", {"spec": {"unschedulable": is_on}}, MERGE_PATCH)


def is_evicted(site: SmallSite) -> bool:
    return "deletionTimestamp" in site.server.call("GET", f"{PODS}/victim")["metadata"]


async def run_victim(site: SmallSite) -> Replica:
    """Return the binder, which has bound the victim and is stopped."""
    binder = start_binder(site)
    site.add_pod("victim")
    await asyncio.sleep(5)
    site.server.call("PATCH", f"{PODS}/victim/status", {"status": {"phase": "Running"}}, MERGE_PATCH)
    binder.stop()
    await asyncio.sleep(5)
    return binder


async def withdraw_a_promise(site: SmallSite, *, is_deleted: bool = False) -> None:
    """Leave a withdrawn request of `p`, whose status cannot be written, and the node cordoned."""
    refuse_status(site)
    site.add_pod("p", priorityClassName="high")
    await asyncio.sleep(10)
    if is_deleted:
        site.server.call("DELETE", f"{REQUESTS}/p")
    cordon(site, is_on=True)
    await asyncio.sleep(20)
    assert is_withdrawn(read_as(BindRequest, site.server.call("GET", f"{REQUESTS}/p")))


@pytest.mark.parametrize("is_deleted", [False, True])
def test_a_withdrawn_request_is_deleted_once_the_condition_is_written(*, is_deleted: bool) -> None:
    async def story(site: SmallSite) -> None:
        await run_victim(site)
        await withdraw_a_promise(site, is_deleted=is_deleted)
        del site.server.handle
        await asyncio.sleep(40)
        assert ("default", "p") not in site.server.objects("bindrequests")

    lone_scheduler().run(story)


def test_a_withdrawn_request_takes_no_room_in_a_report() -> None:
    async def story(site: SmallSite) -> None:
        await run_victim(site)
        await withdraw_a_promise(site)
        cluster, pod = Cluster(), read_as(Pod, site.server.call("GET", f"{PODS}/p"))
        cluster.apply(pod)
        cluster.apply(read_as(BindRequest, site.server.call("GET", f"{REQUESTS}/p")))
        assert not cluster.placements.takes_room(pod.metadata.uid)

    lone_scheduler().run(story)


def test_a_late_promise_does_not_replace_a_withdrawn_request() -> None:
    async def story(site: SmallSite) -> None:
        binder = await run_victim(site)
        await withdraw_a_promise(site)
        binder.start()
        await asyncio.sleep(20)
        held, handle = [], site.server.handle

        def hold(method: str, path: str, body: Json | None, *rest: str) -> tuple[int, Json]:
            if (method, path) != ("PUT", f"{REQUESTS}/p") or not body["spec"]["promise"].get("victims"):
                return handle(method, path, body, *rest)
            held.append(body)
            return 500, {"message": "timed out"}

        site.server.handle = hold  # type: ignore[method-assign]
        cordon(site, is_on=False)
        await asyncio.sleep(20)
        cordon(site, is_on=True)
        await asyncio.sleep(40)
        code, _ = handle("PUT", f"{REQUESTS}/p", held[0])
        await asyncio.sleep(10)
        assert (code, is_evicted(site)) == (409, False)

    lone_scheduler().run(story)


@pytest.mark.parametrize("is_refused", [False, True])
def test_a_binding_under_way_overbooks_nothing_when_its_request_is_deleted(*, is_refused: bool) -> None:
    async def story(site: SmallSite) -> None:
        binder = start_binder(site)

        def pause_at_the_binding(_: str, path: str) -> None:
            if path.endswith("/binding"):
                binder.before_write = None
                binder.pause(10)

        await asyncio.sleep(1)
        binder.before_write = pause_at_the_binding
        site.add_pod("p")
        await asyncio.sleep(2)
        site.add_pod("q", priorityClassName="high")
        await asyncio.sleep(1)
        if is_refused:
            refuse_status(site)
        site.server.call("DELETE", f"{REQUESTS}/p")
        await asyncio.sleep(30)
        assert site.bound() == ({"p"} if is_refused else {"q"})

    lone_scheduler(DRA_EVICTION="off").run(story)


def test_slow_refusals_hold_up_no_other_revocation(monkeypatch: pytest.MonkeyPatch) -> None:
    exchange = Link.exchange

    async def slowly(link: Link, method: str, path: str, *rest, **more):
        if path.startswith(f"{PODS}/p") and path.partition("?")[0].endswith("/status"):
            await asyncio.sleep(10)
        return await exchange(link, method, path, *rest, **more)

    async def story(site: SmallSite) -> None:
        slow = [f"p{number}" for number in range(6)]
        for name in slow:
            site.add_pod(name, gpus=0)
        site.add_pod("r")
        await asyncio.sleep(2)
        site.add_pod("q", priorityClassName="high")
        refuse_status(site)
        for name in (*slow, "r"):
            site.server.call("DELETE", f"{REQUESTS}/{name}")
        await asyncio.sleep(5)
        assert site.server.call("GET", f"{REQUESTS}/q")["spec"]["selectedNode"] == "node"

    monkeypatch.setattr(Link, "exchange", slowly)
    lone_scheduler(DRA_EVICTION="off").run(story)


def test_pods_in_doubt_hold_up_no_other_revocation() -> None:
    async def story(site: SmallSite) -> None:
        site.add_pod("r")
        await asyncio.sleep(2)
        refuse_status(site)
        held, handle = {}, site.server.handle

        def hold(method: str, path: str, body: Json | None, *rest: str) -> tuple[int, Json]:
            if (method, path) != ("POST", REQUESTS) or not body["metadata"]["name"].startswith("p"):
                return handle(method, path, body, *rest)
            held[body["metadata"]["name"]] = body
            return 500, {"message": "timed out"}

        site.server.handle = hold  # type: ignore[method-assign]
        for number in range(WORKERS):
            site.add_pod(f"p{number}", gpus=0)
        await asyncio.sleep(30)
        for name, request in held.items():
            arrive(site, request)
            site.server.call("DELETE", f"{REQUESTS}/{name}")
        await asyncio.sleep(10)
        site.add_pod("q", priorityClassName="high")
        await asyncio.sleep(2)
        site.server.call("DELETE", f"{REQUESTS}/r")
        start_binder(site)
        await asyncio.sleep(10)
        assert site.bound() == {"q"}

    lone_scheduler(DRA_EVICTION="off").run(story)


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("is_answered", [False, True])
def test_a_withdrawn_promise_that_cannot_be_revoked_evicts_nobody(*, is_answered: bool, restarts: bool) -> None:
    async def story(site: SmallSite) -> None:
        binder = await run_victim(site)
        held = [] if is_answered else hold_requests(site, lambda: None)
        refuse_status(site)
        site.add_pod("p", priorityClassName="high")
        await asyncio.sleep(10)
        late = copy_of(site) if is_answered else held[0]
        assert late["spec"]["promise"]["victims"]
        cordon(site, is_on=True)
        del site.server.handle
        refuse_status(site)
        await asyncio.sleep(20)
        if restarts:
            restart_scheduler(site)
        arrive(site, late)
        binder.start()
        await asyncio.sleep(30)
        assert not is_evicted(site)
        assert "withdrawn" in outcome(site)["reason"]

        cordon(site, is_on=False)
        await asyncio.sleep(30)
        assert is_evicted(site)
        site.server.call("DELETE", f"{PODS}/victim", {"gracePeriodSeconds": 0})
        await asyncio.sleep(10)
        assert site.bound() == {"p"}

    lone_scheduler().run(story)


def test_the_end_of_a_promise_in_doubt_leaves_the_next_decision_its_room() -> None:
    async def story(site: SmallSite) -> None:
        start_binder(site)
        site.add_pod("victim")
        await asyncio.sleep(5)
        site.server.call("PATCH", f"{PODS}/victim/status", {"status": {"phase": "Running"}}, MERGE_PATCH)
        hold_requests(site, lambda: None)
        refuse_status(site)
        site.add_pod("p", priorityClassName="high")
        await asyncio.sleep(10)
        site.server.call("DELETE", f"{PODS}/victim", {"gracePeriodSeconds": 0})
        await asyncio.sleep(2)
        site.add_pod("q")
        del site.server.handle
        handle = site.server.handle

        def lose_the_placement(method: str, path: str, body: Json | None, *rest: str) -> tuple[int, Json]:
            spec = (body or {}).get("spec", {})
            is_lost = spec.get("podName") == "p" and "promise" not in spec
            return (500, {"message": "timed out"}) if is_lost else handle(method, path, body, *rest)

        site.server.handle = lose_the_placement  # type: ignore[method-assign]
        refuse_status(site)
        await asyncio.sleep(60)
        assert not site.bound()

    lone_scheduler().run(story)

"""Whom a shared view takes a request to be from, and how long it believes the API server's answers."""

import asyncio

import pytest
from aiohttp.test_utils import RawTestServer, TestClient
from multidict import CIMultiDict

from dra_cases.command import dra
from dra_cases.waiting_pods import waiting_pod
from dra_cases.web_sites import site_of_objects
from dra_cli.arguments import parser
from dra_cli.ui.sharing.access_reviews import ANSWER_SECONDS, MOST_USERS, AccessReviews, ClusterUser
from dra_cli.ui.sharing.read_rights import NotAdmittedError, ReviewScope
from dra_cli.ui.sharing.shared_guard import SharedGuard
from dra_cli.ui.site_thread import SiteThread
from dra_cli.ui.web_server import KEPT_ANSWERS, LOG_IN_AGAIN, WebServer
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read

URL = "https://gpus.example.com:443/view"
SCOPE = ReviewScope(frozenset({Pod, ResourceClaim}), frozenset({"team", "second", "third"}))
USER = ("X-Forwarded-Email", "one@example.com")


class Server:
    """Lets everybody list everything in the namespace `team`, and takes the tokens that begin with `good`."""

    def __init__(self):
        self.now, self.status, self.namespace, self.asked = 0.0, 201, "team", []
        self.reviews = AccessReviews(self.request, lambda: self.now)

    def request(self, _method, _path, body):
        self.asked.append(spec := body["spec"])
        if "token" in spec:
            user = {"username": "of-token", "groups": ["g"], "uid": "7", "extra": {"scopes": ["narrow"]}}
            return self.status, {"status": {"authenticated": spec["token"].startswith("good"), "user": user}}
        return self.status, {"status": {"allowed": spec["resourceAttributes"]["namespace"] == self.namespace}}

    def guard(self, login, *words):
        arguments = parser("dra").parse_args(["ui", "--login", login, "--public-url", URL, *words])
        return SharedGuard(arguments, self.reviews, lambda: SCOPE)


@pytest.mark.parametrize(
    ("login", "headers", "peer", "status"),
    [
        ("token", [], "127.0.0.1", 401),
        ("token", [USER], "127.0.0.1", 401),
        ("token", [("Authorization", "Bearer expired")], "127.0.0.1", 401),
        ("token", [("Authorization", "Basic good")], "127.0.0.1", 401),
        ("headers", [], "127.0.0.1", 401),
        ("headers", [(USER[0], "")], "127.0.0.1", 401),
        ("headers", [USER, (USER[0], "two@example.com")], "127.0.0.1", 401),
        ("headers", [USER], "192.0.2.1", 403),
        ("headers", [USER], None, 403),
        ("headers", [(USER[0], "system:kube-scheduler")], "127.0.0.1", 403),
    ],
)
async def test_without_an_identity_nobody_is_admitted(login, headers, peer, status) -> None:
    with pytest.raises(NotAdmittedError) as refusal:
        await Server().guard(login).visitor(CIMultiDict(headers), peer)

    assert refusal.value.status == status


@pytest.mark.parametrize("header", [("Authorization", "bearer good"), ("X-Forwarded-Access-Token", "good")])
async def test_all_that_the_server_knows_of_a_token_goes_into_the_reviews(header) -> None:
    server = Server()

    visitor = await server.guard("token").visitor(CIMultiDict([header, USER]), "192.0.2.1")

    last = server.asked[-1]
    assert (visitor.name, visitor.rights.local) == ("of-token", {(Pod, "team"), (ResourceClaim, "team")})
    assert (last["user"], last["groups"], last["uid"], last["extra"]) == (
        "of-token",
        ("g",),
        "7",
        {"scopes": ("narrow",)},
    )


@pytest.mark.parametrize(("prefix", "groups"), [("", ("a", "b")), ("id:", ("id:a", "id:b", "id:system:masters"))])
async def test_a_proxy_names_groups_but_none_of_kubernetes(prefix, groups) -> None:
    server, headers = Server(), [USER, ("X-Forwarded-Groups", "a, system:masters"), ("X-Forwarded-Groups", "b")]

    await server.guard("headers", "--user-prefix", prefix, "--group-prefix", prefix).visitor(
        CIMultiDict(headers), "::1"
    )

    assert (server.asked[0]["user"], server.asked[0]["groups"]) == (prefix + USER[1], (*groups, "system:authenticated"))


@pytest.mark.parametrize(
    ("path", "headers", "is_answered"),
    [
        ("/view/jobs", {"Host": "gpus.example.com", "Origin": "https://gpus.example.com"}, True),
        ("/view", {"Host": "127.0.0.1:8080"}, True),
        ("/viewer", {"Host": "gpus.example.com"}, False),
        ("/view/", {"Host": "gpus.example.com", "Origin": "https://other.example.com"}, False),
        ("/view/", {"Host": "other.example.com"}, False),
    ],
)
def test_it_answers_at_its_address_and_only_its_own_pages(path, headers, is_answered) -> None:
    assert (not Server().guard("headers").refusal(path, headers)) is is_answered


async def test_answers_are_kept_for_a_short_time_and_never_stand_in_for_a_missing_one(capsys) -> None:
    server, user = Server(), ClusterUser("one")
    first = await server.reviews.rights_of(user, SCOPE)
    assert len(server.asked) == len(KIND_OF) + len(SCOPE.namespaces) + 1
    server.namespace = "second"
    assert await server.reviews.rights_of(user, SCOPE) == first
    assert (await server.reviews.rights_of(ClusterUser("one", ("other",)), SCOPE)) != first

    server.now, server.status = ANSWER_SECONDS, 403
    with pytest.raises(NotAdmittedError, match="shows nothing"):
        await server.reviews.rights_of(user, SCOPE)
    server.status = 201

    assert {name for _, name in (await server.reviews.rights_of(user, SCOPE)).local} == {"second"}
    assert capsys.readouterr().err.count("SubjectAccessReview has failed") == 1


async def test_an_open_page_loses_what_its_user_loses() -> None:
    server, pods = Server(), [read(waiting_pod("job-one")), read(waiting_pod("job-two", "second"))]
    thread = SiteThread(site_of_objects(pods), is_shared=True)
    await asyncio.to_thread(thread.apply, ())
    view = RawTestServer(WebServer(thread, server.guard("token")).handle)

    async with TestClient(view) as client:
        login = {"Authorization": "Bearer good"}
        (await client.get("/view/jobs", headers=login)).raise_for_status()
        socket = await client.ws_connect("/view/jobs", headers=login)

        async def shown():
            await socket.send_str("an old version")
            return (await socket.receive()).data

        first = await shown()
        server.now, server.namespace = ANSWER_SECONDS, "second"
        second = await shown()
        server.now, server.status = 2 * ANSWER_SECONDS, 500

        assert [("job-one" in page, "job-two" in page) for page in (first, second)] == [(True, False), (False, True)]
        assert await shown() == LOG_IN_AGAIN


async def test_the_answer_to_a_form_is_kept_for_the_same_rights_and_among_the_newest() -> None:
    server = Server()
    thread = SiteThread(site_of_objects([read(waiting_pod("one")), read(waiting_pod("two", "second"))]), is_shared=True)
    await asyncio.to_thread(thread.apply, ())
    view = RawTestServer(WebServer(thread, server.guard("token")).handle)

    async with TestClient(view, headers={"Authorization": "Bearer good"}) as client:

        async def posted():
            async with client.post("/view/what-if", data={"manifest": "my text"}, allow_redirects=False) as response:
                return response.headers["Location"]

        async def shown(address):
            page = await (await client.get(address)).text()
            return "my text" in page, "no longer kept" in page

        oldest, *others = [await posted() for _ in range(KEPT_ANSWERS + 1)]
        assert (await shown(oldest), await shown(others[0])) == ((False, True), (True, False))
        server.now, server.namespace = ANSWER_SECONDS, "second"
        assert await shown(others[0]) == (False, True)


async def test_only_so_many_tokens_are_remembered() -> None:
    server = Server()

    for number in (*range(MOST_USERS + 1), 1, 0):
        await server.reviews.identity_of(f"good-{number}")

    assert [one["token"] for one in server.asked[-2:]] == [f"good-{MOST_USERS}", "good-0"]


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (f"--login headers --public-url {URL} --expose-to-network 127.0.0.1", "anybody could send"),
        (f"--login token --public-url {URL} --example", "needs a cluster"),
        ("--login token", "need each other"),
        ("--login token --public-url gpus.example.com", "expected an address"),
    ],
)
def test_flags_that_would_not_protect_the_view_are_refused(words, said) -> None:
    done = dra("ui", *words.split())

    assert (done.code, said in done.err) == (2, True)

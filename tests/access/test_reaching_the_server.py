"""The clients of the operator and of `dra` ask the real API server who they are."""

import asyncio
import ssl
import subprocess
import sys
from collections.abc import AsyncIterator, Iterator
from functools import partial
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from aiohttp import web

from dra_access.connection import connect
from dra_apiserver.http_front import HttpFront
from dra_cases.command import dra
from dra_cli.sources.live_cluster import LiveCluster
from dra_cluster.logins import V1, LoginPlugin, tunnelling, write_kubeconfig
from dra_cluster.operators import PRELOADED, Operators, RunningOperator
from dra_cluster.world import World
from dra_controlplane.certificates import Authority
from dra_controlplane.client import ApiClient
from dra_controlplane.installation import ROOT
from dra_controlplane.server import ControlPlane, service_account_token
from dra_controlplane.waiting import wait_until
from dra_kube.errors import ApiError
from dra_operating.clock import ManualClock
from dra_operating.http import ignore_lists, serving
from dra_operating.processes import started
from dra_operator.api.client import HttpApi
from dra_operator.api.credentials import Access
from dra_operator.watch.session import open_session
from dra_operator.watch.watches import Watches
from dra_reports.text.problems import UnusableInputError
from dra_scheduling.model.pods import Pod

REVIEWS = "/apis/authentication.k8s.io/v1/selfsubjectreviews"
REVIEW = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
ACCOUNT = "system:serviceaccount:default:default"
LOGIN = "me:hunter2"
# Only the test's proxy knows it.
BEHIND = "https://cluster.invalid:6443"


class Client:
    """One of them, with a kubeconfig in the test's folder."""

    def __init__(self, kind: str, path: Path) -> None:
        self._kind, self._path = kind, path
        self.api: HttpApi | None = None

    def use(self, address: dict, user: dict) -> None:
        path = str(write_kubeconfig(self._path, address, user))
        if self._kind == "dra":
            self._live = LiveCluster(None, path)
        else:
            clock = ManualClock()
            self.access = Access(
                partial(open_session, Watches(clock, ignore_lists)), clock=clock, read=partial(connect, path)
            )
            self.access.load()
            self.api = HttpApi(self.access)

    async def whoami(self) -> dict:
        if self.api is not None:
            return (await self.api.request("POST", REVIEWS, REVIEW))["status"]["userInfo"]
        return (await asyncio.to_thread(self._live.request, "POST", REVIEWS, REVIEW))[1]["status"]["userInfo"]

    async def name(self) -> str:
        return (await self.whoami())["username"]

    async def name_after_a_refusal(self) -> str:
        """`dra` repeats the request itself; the operator's callers do."""
        if self.api is not None:
            with pytest.raises(ApiError, match="401"):
                await self.whoami()
        return await self.name()

    async def failure(self) -> str:
        with pytest.raises((ApiError, UnusableInputError)) as raised:
            await self.whoami()
        error = raised.value
        return f"{error} {error.__cause__!r} {getattr(error, 'problems', '')}"


@pytest.fixture(params=["operator", "dra"])
async def client(request: pytest.FixtureRequest, tmp_path: Path) -> AsyncIterator[Client]:
    client = Client(request.param, tmp_path / "config")
    yield client
    if client.api is not None:
        await client.api.close()


@pytest.fixture
def address(control_plane: ControlPlane) -> dict:
    return {"server": control_plane.url, "certificate-authority": str(control_plane.ca)}


@pytest.fixture(scope="module")
def token(api: ApiClient) -> str:
    return service_account_token(api, "default", "default")


@pytest.fixture
def tunnel(control_plane: ControlPlane) -> Iterator[tuple[int, list[str]]]:
    with tunnelling(urlsplit(control_plane.url).port, LOGIN) as found:
        yield found


def certificate_of(plane: ControlPlane, user: str, group: str | None = None) -> dict[str, str]:
    plane.kubeconfig_for_user(user, group)
    certificate, key = (plane.ca.with_name(f"{user}.{ending}").read_text() for ending in ("crt", "key"))
    return {"clientCertificateData": certificate, "clientKeyData": key}


def in_files(folder: Path, certificate: dict[str, str]) -> dict[str, str]:
    for name, text in certificate.items():
        (folder / name).write_text(text)
    return {"client-certificate": "clientCertificateData", "client-key": "clientKeyData"}


@pytest.mark.parametrize("version", [V1, f"{V1}beta1"])
async def test_a_plugin_runs_once_more_after_a_refusal(
    client: Client, address: dict, token: str, tmp_path: Path, version: str
) -> None:
    plugin = LoginPlugin(tmp_path, version, token="revoked")  # noqa: S106
    client.use(address, plugin.user)
    plugin.give(token=token)

    assert await client.name_after_a_refusal() == ACCOUNT
    assert await asyncio.gather(*(client.name() for _ in range(5))) == [ACCOUNT] * 5
    assert len(plugin.runs) == 2


async def test_the_renewed_certificate_of_a_plugin_replaces_open_connections(
    client: Client, address: dict, control_plane: ControlPlane, tmp_path: Path
) -> None:
    plugin = LoginPlugin(tmp_path, **certificate_of(control_plane, "ada"), expirationTimestamp="2000-01-01T00:00:00Z")
    client.use(address, plugin.user)
    assert await client.name() == "ada"

    plugin.give(**certificate_of(control_plane, "bob"))

    assert await client.name() == "bob"


async def test_a_certificate_that_is_renewed_on_disk_is_taken(
    client: Client, address: dict, control_plane: ControlPlane, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("dra_access.connection.REREAD_SECONDS", 0)
    client.use(address, in_files(tmp_path, certificate_of(control_plane, "ada")))
    assert await client.name() == "ada"

    in_files(tmp_path, certificate_of(control_plane, "bob"))

    assert await client.name() == "bob"


async def test_a_token_file_is_read_again_after_a_refusal(
    client: Client, address: dict, token: str, tmp_path: Path
) -> None:
    (tmp_path / "token").write_text("revoked")
    client.use(address, {"tokenFile": "token"})
    (tmp_path / "token").write_text(f"{token}\n")

    assert await client.name_after_a_refusal() == ACCOUNT


async def test_a_user_is_impersonated(
    client: Client, address: dict, control_plane: ControlPlane, tmp_path: Path
) -> None:
    extra = {"example.com/scopes": ["a", "b"]}
    wanted = {"as": "zoë", "as-uid": "7", "as-groups": ["one", "two"], "as-user-extra": extra}
    client.use(address, in_files(tmp_path, certificate_of(control_plane, "root", "system:masters")) | wanted)

    groups = ["one", "two", "system:authenticated"]
    assert await client.whoami() == {"username": "zoë", "uid": "7", "groups": groups, "extra": extra}


@pytest.mark.parametrize("way", ["http", "https", "socks5", "HTTPS_PROXY"])
async def test_a_proxy_leads_to_a_server_of_another_name(
    client: Client, control_plane: ControlPlane, token: str, monkeypatch: pytest.MonkeyPatch, way: str
) -> None:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*control_plane.server_certificate("tunnel"))
    address = {"server": BEHIND, "certificate-authority": str(control_plane.ca), "tls-server-name": "localhost"}
    with tunnelling(urlsplit(control_plane.url).port, LOGIN, tls if way == "https" else None) as (port, asked):
        if way == "HTTPS_PROXY":
            monkeypatch.setenv(way, f"{LOGIN}@127.0.0.1:{port}")
            monkeypatch.setenv("NO_PROXY", "other.invalid")
        else:
            address["proxy-url"] = f"{way}://{LOGIN}@127.0.0.1:{port}"
        client.use(address, {"token": token})

        assert [await client.name(), await client.name()] == [ACCOUNT] * 2
        assert asked == ["cluster.invalid"]


@pytest.mark.parametrize(
    ("login", "reason"),
    [
        ("http://me:hunter3", "407"),
        ("socks5://me:hunter3", "authentication failure"),
        ("socks5://me:hunter%C3%BC", "not ASCII"),
        (f"socks5://me:{'hunter' * 43}", "too long"),
        ("socks5://me", "authentication method"),
    ],
    ids=["http", "socks5", "not ASCII", "too long", "no password"],
)
async def test_a_proxy_that_refuses_is_named_without_any_secret(
    client: Client, address: dict, tunnel: tuple[int, list[str]], login: str, reason: str
) -> None:
    client.use({**address, "proxy-url": f"{login}@127.0.0.1:{tunnel[0]}"}, {"token": "hunter4"})

    said = await client.failure()

    assert reason in said
    assert [secret for secret in ("hunter", "Basic") if secret in said] == []


@pytest.mark.parametrize("wrong", ["name", "authority"])
async def test_name_and_chain_are_verified(client: Client, address: dict, tmp_path: Path, wrong: str) -> None:
    other = {"certificate-authority": str(Authority(tmp_path).certificate)}
    client.use(address | ({"tls-server-name": "other.invalid"} if wrong == "name" else other), {})

    assert "certificate verify failed" in await client.failure()


async def test_a_server_is_not_verified_if_the_kubeconfig_says_so(client: Client, address: dict, token: str) -> None:
    client.use({"server": address["server"], "insecure-skip-tls-verify": True}, {"token": token})

    assert await client.name() == ACCOUNT


async def test_a_server_may_stand_below_a_path(client: Client) -> None:
    async def answer(request: web.Request) -> web.StreamResponse:
        return web.json_response({"status": {"userInfo": {"username": request.path}}})

    async with serving(answer) as url:
        client.use({"server": f"{url}/k8s/clusters/c-1/"}, {})

        assert await client.name() == f"/k8s/clusters/c-1{REVIEWS}"


def test_an_authority_without_key_usage_is_taken_although_pythons_default_refuses_it(
    control_plane: ControlPlane,
) -> None:
    code = """if True:
        import pathlib, ssl, sys, urllib.request
        from dra_access.tls import tls_context
        url, authority = sys.argv[1:]
        for tls in (tls_context(pathlib.Path(authority).read_bytes()), ssl.create_default_context(cafile=authority)):
            print(urllib.request.urlopen(url + "/version", context=tls).status)
    """
    authority = control_plane.ca.with_name("ca-without-key-usage.crt")
    command = [sys.executable, "-B", "-c", code, control_plane.url, str(authority)]
    environment = {"PYTHONPATH": f"{ROOT / 'operator'}:{ROOT / 'scheduling'}"}

    ended = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)

    assert ended.stdout == "200\n"
    assert "key usage" in ended.stderr


def test_dra_runs_a_plugin_once_and_says_in_one_line_that_it_failed(
    address: dict, control_plane: ControlPlane, tmp_path: Path
) -> None:
    plugin = LoginPlugin(tmp_path, **certificate_of(control_plane, "root", "system:masters"))
    path = str(write_kubeconfig(tmp_path / "config", address, plugin.user))
    assert (dra("queues", "--kubeconfig", path).code, len(plugin.runs)) == (0, 1)

    plugin.fail("Your login has expired.\nRun: cloud login\n")
    ended = dra("queues", "--kubeconfig", path)

    assert (ended.code, ended.out, len(ended.problems)) == (2, "", 1)
    assert ended.err.endswith("login ended with 1: Your login has expired. Run: cloud login\n")


def test_dra_follows_a_namespace(control_plane: ControlPlane, api: ApiClient, namespace: str) -> None:
    def create(name: str) -> None:
        spec = {"schedulerName": "nobody", "containers": [{"name": "main", "image": "i"}]}
        api.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}, namespace=namespace)

    def following() -> list[tuple[str, bool]]:
        return [(key.name, value is not None) for _, key, value in next(batches)]

    create("first")
    batches = LiveCluster(None, str(control_plane.kubeconfig)).follow(Pod, namespace=namespace)
    assert following() == [("first", True)]
    create("second")
    assert following() == [("second", True)]
    api.delete("v1/pods", "first", namespace=namespace)
    while ("first", False) not in following():
        pass
    batches.close()


def test_the_operator_watches_and_binds_through_a_proxy_and_a_change_of_certificate(
    control_plane: ControlPlane, ground: World, replicas: Operators, tmp_path: Path
) -> None:
    certificate = certificate_of(control_plane, "root", "system:masters")
    plugin = LoginPlugin(tmp_path, token="hunter5")  # noqa: S106
    with tunnelling(urlsplit(control_plane.url).port, LOGIN) as (port, _):
        address = {
            "server": BEHIND,
            "certificate-authority": str(control_plane.ca.with_name("ca-without-key-usage.crt")),
            "tls-server-name": "localhost",
            "proxy-url": f"http://{LOGIN}@127.0.0.1:{port}",
        }
        path = write_kubeconfig(tmp_path / "config", address, plugin.user)
        settings = {"DRA_ROLES": "scheduler,binder"}
        operator = RunningOperator("far", kubeconfig=path, folder=tmp_path, settings=settings, command=PRELOADED)
        with started(operator):
            wait_until(lambda: "401" in operator.ask("/readyz")[1], "the operator to be refused", seconds=90)
            plugin.give(**certificate)
            operator.wait_ready()
            runs = len(plugin.runs)
            ground.gpu_node("n1", 1)
            ground.gpu_class(extended=ground.resource)
            ground.pod("p", limits={ground.resource: 1})

            assert ground.bound("p") == ground.named("n1")
            assert (operator.terminate()[0], len(plugin.runs)) == (0, runs)
    assert [secret for secret in ("hunter", "PRIVATE KEY") if secret in operator.log.read_text()] == []


def test_dra_lists_again_after_a_watch_has_expired(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def listed(version: str, **pods: str) -> tuple[int, dict]:
        items = [{"metadata": {"name": name, "resourceVersion": own}, "spec": {}} for name, own in pods.items()]
        return 200, {"metadata": {"resourceVersion": version}, "items": items}

    answers = [
        listed("3", same="1", changed="2", gone="3"),
        (500, {"message": "restarting"}),
        (200, {"type": "ERROR", "object": {"code": 410}}),
        listed("9", same="1", changed="8"),
        (403, {"message": "pods is forbidden"}),
    ]
    monkeypatch.setattr("dra_cli.sources.live_cluster.PAUSE_SECONDS", 0)
    monkeypatch.setattr(HttpFront, "answer", lambda *_: answers.pop(0))
    seen: list[tuple[str, bool]] = []
    with HttpFront([]) as server, pytest.raises(UnusableInputError, match="pods is forbidden"):
        seen.extend(
            (key.name, value is not None)
            for batch in LiveCluster(None, str(server.kubeconfig(tmp_path))).follow(Pod)
            for _, key, value in batch
        )

    assert seen[3:] == [("changed", True), ("gone", False)]
    assert "resourceVersion=9" in server.asked[-1][1]


async def test_kopf_sees_the_paths_of_the_api_below_a_prefix(tmp_path: Path) -> None:
    async def answer(request: web.Request) -> web.StreamResponse:
        return web.Response(text=request.path_qs)

    async with serving(answer) as url:
        client = Client("operator", tmp_path / "config")
        client.use({"server": f"{url}/k8s/c-1"}, {})
        given = await client.access.log_in()
        async with given.aiohttp_session as session, session.get(f"{given.server}/api/v1/pods?limit=1") as response:
            assert (response.url.path, await response.text()) == ("/api/v1/pods", "/k8s/c-1/api/v1/pods?limit=1")
        await client.api.close()

import base64
import io
import json
import ssl
import threading
from functools import partial
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import parse_qs

import pytest
import yaml

from dra_access.connection import REREAD_SECONDS, RETRY_SECONDS, Connection, connect
from dra_access.errors import NoAccessError
from dra_access.kubeconfig import find_context, read_again
from dra_access.proxies import proxy_for
from dra_cluster.logins import V1, LoginPlugin, write_kubeconfig
from dra_controlplane.certificates import Authority
from dra_operating.clock import ManualClock

SERVER = {"server": "https://127.0.0.1:1"}
SECRET = "hunter2"  # noqa: S105


@pytest.fixture(autouse=True)
def nothing_of_this_machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("KUBECONFIG", "POD_NAMESPACE", "KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setattr("dra_access.kubeconfig.ACCOUNT", tmp_path / "account")


@pytest.fixture
def account(tmp_path: Path) -> Path:
    folder = Authority(tmp_path / "account").certificate.parent
    (folder / "token").write_text("of-the-pod")
    (folder / "namespace").write_text("pods-own")
    return folder


def bearer(connection: Connection) -> str:
    return dict(connection.credentials().headers).get("Authorization", "").removeprefix("Bearer ")


def timed(path: Path | None) -> tuple[Connection, ManualClock]:
    found, clock = find_context(path and str(path), None), ManualClock()
    return Connection(found, partial(read_again, found), clock=clock), clock


def test_of_merged_files_the_first_that_says_a_thing_counts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "empty").touch()
    (tmp_path / "blank").write_text('current-context: ""\nusers: null')
    (tmp_path / "choice").write_text("current-context: c\ncontexts: [{name: c, context: {cluster: c, user: d}}]")
    write_kubeconfig(tmp_path / "one/config", SERVER, {"token": "one"}, namespace="hidden")
    write_kubeconfig(tmp_path / "two/config", {"server": "https://two"}, {"tokenFile": "token"}, "d", namespace="team")
    (tmp_path / "two/token").write_text("two\n")
    names = ("absent", "empty", "blank", "choice", "one/config", "two/config")
    monkeypatch.setenv("KUBECONFIG", ":" + ":".join(str(tmp_path / name) for name in names))

    merged, named = connect(), connect(context="d")

    assert (merged.server, bearer(merged), merged.namespace) == (SERVER["server"], "two", "default")
    assert (named.server, named.namespace, connect(None, "d", "other").namespace) == ("https://two", "team", "other")
    assert bearer(connect(str(tmp_path / "one/config"))) == "one"


@pytest.mark.parametrize(
    ("host", "server"),
    [("10.96.0.1", "10.96.0.1:443"), ("fd00::1", "[fd00::1]:443"), ("", "kubernetes.default.svc:443")],
)
def test_a_pod_uses_the_address_that_kubelet_gave_it(
    account: Path, monkeypatch: pytest.MonkeyPatch, host: str, server: str
) -> None:
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", host)
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", "443")

    assert (connect().server, connect().namespace) == (f"https://{server}", "pods-own")


def test_a_service_account_never_stands_in_for_what_was_named(
    account: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    default = write_kubeconfig(tmp_path / ".kube/config", SERVER, {"token": "at-home"})
    assert (bearer(connect()), bearer(connect(prefer_pod=True))) == ("at-home", "of-the-pod")
    assert bearer(connect(context="c", prefer_pod=True)) == bearer(connect(str(default), prefer_pod=True)) == "at-home"

    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "misspelt"))
    with pytest.raises(NoAccessError, match="misspelt is missing"):
        connect()


def test_a_rotated_token_is_taken_and_a_missing_one_is_bridged(account: Path) -> None:
    connection, clock = timed(None)
    first = connection.credentials()
    (account / "token").unlink()
    clock.advance(REREAD_SECONDS)
    assert bearer(connection) == "of-the-pod"

    (account / "token").write_text("rotated")
    clock.advance(RETRY_SECONDS)

    assert bearer(connection) == "rotated"
    assert connection.credentials().tls is first.tls


def test_a_connection_stays_with_its_server(tmp_path: Path) -> None:
    connection, _ = timed(write_kubeconfig(tmp_path / "config", SERVER, {"token": "ours"}))
    connection.credentials()
    for name in ("c", "another"):
        write_kubeconfig(tmp_path / "config", {"server": "https://elsewhere"}, {"token": "theirs"}, name)
        connection.reread()
        assert (connection.server, bearer(connection)) == (SERVER["server"], "ours")


def test_a_plugin_runs_again_only_after_expiry_or_a_refusal(tmp_path: Path) -> None:
    plugin = LoginPlugin(tmp_path, token="first", expirationTimestamp="1970-01-10T00:00:00Z")  # noqa: S106
    connection, clock = timed(write_kubeconfig(tmp_path / "config", SERVER, plugin.user))
    assert bearer(connection) == "first"
    plugin.give(token="second")  # noqa: S106
    clock.advance(10 * REREAD_SECONDS)
    assert (bearer(connection), len(plugin.runs)) == ("first", 1)

    clock.advance(10 * 86400)
    assert (bearer(connection), len(plugin.runs)) == ("second", 2)

    used = connection.credentials()
    plugin.give(token="third")  # noqa: S106
    for _ in range(3):
        connection.refused(used)
        assert (bearer(connection), len(plugin.runs)) == ("third", 3)

    plugin.fail("logged out")
    connection.refused(connection.credentials())
    with pytest.raises(NoAccessError, match="logged out"):
        connection.credentials()


def test_a_failing_plugin_is_not_run_for_every_request(tmp_path: Path) -> None:
    plugin = LoginPlugin(tmp_path)
    plugin.fail("session expired\nrun: cloud login\n")
    connection, clock = timed(write_kubeconfig(tmp_path / "config", SERVER, plugin.user))
    for _ in range(3):
        with pytest.raises(NoAccessError, match=r"login ended with 1: session expired run: cloud login$"):
            connection.credentials()
    plugin.give(token="new")  # noqa: S106
    clock.advance(RETRY_SECONDS)

    assert (bearer(connection), len(plugin.runs)) == ("new", 2)


def test_a_plugin_that_nobody_attends_has_a_time_limit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("dra_access.exec_plugins.UNATTENDED_SECONDS", 0.2)
    monkeypatch.setattr("sys.stderr", io.StringIO())
    user = {"exec": {"apiVersion": V1, "command": "sleep", "args": ["600"]}}

    with pytest.raises(NoAccessError, match="sleep gave no answer in"):
        connect(str(write_kubeconfig(tmp_path / "config", SERVER, user))).credentials()


def test_a_closed_connection_starts_no_plugin(tmp_path: Path) -> None:
    plugin = LoginPlugin(tmp_path, token="t")  # noqa: S106
    connection = connect(str(write_kubeconfig(tmp_path / "config", SERVER, plugin.user)))
    connection.close()

    with pytest.raises(NoAccessError, match="the connection is closed"):
        connection.credentials()
    assert plugin.runs == []


def test_plain_http_has_no_tls_settings_that_could_contradict(tmp_path: Path, account: Path) -> None:
    cluster = {"server": "http://localhost:1", "certificate-authority": str(account / "ca.crt"), **UNVERIFIED}

    assert bearer(connect(str(write_kubeconfig(tmp_path / "config", cluster, {"token": "t"})))) == "t"


def test_a_plugin_is_told_of_the_cluster_if_it_asks(tmp_path: Path) -> None:
    plugin = LoginPlugin(tmp_path, token="t")  # noqa: S106
    plugin.user["exec"]["provideClusterInfo"] = True
    extensions = [{"name": "client.authentication.k8s.io/exec", "extension": {"audience": "a"}}]

    connect(str(write_kubeconfig(tmp_path / "config", {**SERVER, "extensions": extensions}, plugin.user))).credentials()

    spec = {"interactive": False, "cluster": {**SERVER, "config": {"audience": "a"}}}
    assert plugin.runs == [{"kind": "ExecCredential", "apiVersion": V1, "spec": spec}]


def test_a_given_token_spares_the_plugin_and_stays_off_plain_http(tmp_path: Path) -> None:
    plugin = LoginPlugin(tmp_path, token="made")  # noqa: S106
    for server, sent in (("https://far", "given"), ("http://far", ""), ("localhost:1", "given")):
        path = write_kubeconfig(tmp_path / "config", {"server": server}, {**plugin.user, "token": "given"})
        assert (bearer(connect(str(path))), plugin.runs) == (sent, [])


def printing(answer: object) -> dict:
    return {"exec": {"apiVersion": V1, "command": "echo", "args": [json.dumps(answer)]}}


KEY = base64.b64encode(SECRET.encode()).decode()
UNVERIFIED = {"insecure-skip-tls-verify": True}
UNUSABLE = {
    "expected `str`, got `array` - at `$.token`": ({}, {"token": [SECRET]}),
    "holds a line break": ({}, {"token": f"{SECRET}\n{SECRET}"}),
    "absent cannot be read: No such file": ({}, {"tokenFile": "absent"}),
    "client-key cannot be read": ({}, {"client-certificate-data": KEY, "client-key": f"-----BEGIN {SECRET}"}),
    "client-key-data of the kubeconfig is not base64": ({}, {"client-certificate-data": KEY, "client-key-data": "a!"}),
    "certificate and its key cannot be used": ({}, {"client-certificate-data": KEY, "client-key-data": KEY}),
    "holds no certificate": ({"certificate-authority-data": KEY}, {}),
    "cluster c: it has both a certificate-authority and insecure": ({"certificate-authority": "ca", **UNVERIFIED}, {}),
    "and insecure-skip-tls-verify; remove one": ({"certificate-authority-data": KEY, **UNVERIFIED}, {}),
    "proxy-url is not the URL": ({"proxy-url": f"ftp://me:{SECRET}@proxy"}, {}),
    "has no URL as its server": ({"server": ""}, {}),
    "need a user in `as`": ({}, {"as-groups": ["g"]}),
    "auth-provider azure is gone": ({}, {"auth-provider": {"name": "azure"}}),
    "not installed. Get it here": ({}, {"exec": {"apiVersion": V1, "command": "./no", "installHint": "Get it\nhere"}}),
    "printed no ExecCredential": ({}, printing(SECRET)),
    "answered in 'v0'": ({}, printing({"apiVersion": "v0", "status": {"token": SECRET}})),
    "only one of certificate and key": ({}, printing({"apiVersion": V1, "status": {"clientKeyData": SECRET}})),
    "neither a token nor": ({}, printing({"apiVersion": V1})),
}


@pytest.mark.parametrize("reason", UNUSABLE)
def test_what_cannot_be_used_is_named_without_its_secret(tmp_path: Path, reason: str) -> None:
    cluster, user = UNUSABLE[reason]
    with pytest.raises(NoAccessError) as raised:
        connect(str(write_kubeconfig(tmp_path / "config", SERVER | cluster, user))).credentials()

    assert reason.lower() in str(raised.value).lower()
    assert SECRET not in str(raised.value)


@pytest.mark.parametrize("text", [f"users: [{{token: *{SECRET}}}]", f"users: {SECRET}", f"- {SECRET}", SECRET, "\0"])
def test_a_broken_file_is_not_quoted(tmp_path: Path, text: str) -> None:
    (tmp_path / "config").write_text(f"{text}\n")
    with pytest.raises(NoAccessError, match="the kubeconfig cannot be used") as raised:
        connect(str(tmp_path / "config"))

    assert SECRET not in str(raised.value)


@pytest.mark.parametrize(
    ("server", "exempt", "is_proxied"),
    [
        ("https://api.corp.test", "", True),
        ("http://api.corp.test", "", False),
        ("https://localhost", "", False),
        ("https://127.0.0.2", "", False),
        ("https://api.corp.test", "*", False),
        ("https://api.corp.test", "other, CORP.test", False),
        ("https://api.corp.test", "*.corp.test", False),
        ("https://corp.test", ".corp.test", True),
        ("https://mycorp.test", "corp.test", True),
        ("https://corp.test", "corp.test:443", False),
        ("https://corp.test:6443", "corp.test:443", True),
        ("https://10.96.0.1", "10.96.0.0/12", False),
        ("https://10.200.0.1", "10.96.0.0/12,0.1", True),
        ("https://[fd00::1]:6443", "[fd00::1]:6443", False),
        ("https://[fd00::1]", "fd00::/8", False),
    ],
)
def test_the_environment_names_a_proxy_as_for_go(server: str, exempt: str, *, is_proxied: bool) -> None:
    environment = {"HTTPS_PROXY": "proxy:3128", "https_proxy": "second", "no_proxy": exempt}
    found = proxy_for(server, "", environment)

    assert (found and found.url) == ("http://proxy:3128" if is_proxied else None)
    assert proxy_for(server, "socks5://own", environment).url == "socks5://own:1080"


def test_an_expired_id_token_is_renewed_and_saved(tmp_path: Path) -> None:
    def id_token(expires: int) -> str:
        return f"head.{base64.urlsafe_b64encode(json.dumps({'exp': expires}).encode()).decode().rstrip('=')}.sign"

    class Issuer(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.answer({"token_endpoint": f"{url}/token"})

        def do_POST(self) -> None:
            used.extend(parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())["refresh_token"])
            self.answer({"id_token": id_token(2**33), "refresh_token": "second"})

        def answer(self, body: dict) -> None:
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps(body).encode())

    used: list[str] = []
    authority = Authority(tmp_path / "issuer")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*authority.server("issuer"))
    with HTTPServer(("127.0.0.1", 0), Issuer) as issuer:
        issuer.socket = tls.wrap_socket(issuer.socket, server_side=True)
        threading.Thread(target=issuer.serve_forever, args=(0.02,), daemon=True).start()
        url = f"https://127.0.0.1:{issuer.server_port}"
        config = {"idp-issuer-url": url, "client-id": "dra", "id-token": id_token(100), "refresh-token": "first"}
        user = {"auth-provider": {"name": "oidc", "config": config}}
        with pytest.raises(NoAccessError, match="CERTIFICATE_VERIFY_FAILED"):
            connect(str(write_kubeconfig(tmp_path / "config", SERVER, user))).credentials()
        config["idp-certificate-authority"] = str(authority.certificate)
        path = write_kubeconfig(tmp_path / "config", SERVER, user)
        tokens = [bearer(connect(str(path))) for _ in range(2)]
        issuer.shutdown()

    assert (tokens, used) == ([id_token(2**33)] * 2, ["first"])
    assert yaml.safe_load(path.read_text())["users"][0]["user"]["auth-provider"]["config"]["refresh-token"] == "second"

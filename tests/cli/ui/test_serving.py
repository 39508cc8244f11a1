"""`dra ui` on files, as a process: whom it answers, with what, and how it begins and ends."""

import json
import os
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPConnection, HTTPResponse
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from dra_browser.noting_browser import noting_browser
from dra_browser.served_view import ServedView
from dra_cases.command import dra
from dra_cases.waiting_pods import waiting_pod
from dra_cli.ui.browser_ticket import VALID_SECONDS, BrowserTicket
from dra_cli.ui.request_guard import RequestGuard
from dra_controlplane.waiting import PATIENCE, wait_until

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def view(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ServedView]:
    folder = tmp_path_factory.mktemp("files")
    (folder / "pod.json").write_text(json.dumps(waiting_pod("first")))
    (folder / "wrong.yaml").write_text("kind: Pod\nspec: {containers: [{env: [{name: KEY, value: !!int hunter2}]}]}")
    with ServedView("-f", folder) as served:
        yield served


def ask(view, path, method="GET", body=None, **headers) -> tuple[HTTPResponse, str]:
    parts = urlsplit(view.url)
    connection = HTTPConnection(parts.netloc)
    try:
        sent = {name.replace("_", "-"): value.format(port=parts.port) for name, value in headers.items()}
        connection.request(method, path if path.startswith("/") else parts.path + path, body, sent)
        response = connection.getresponse()
        return response, response.read().decode()
    finally:
        connection.close()


FORM = {"Content_Type": "application/x-www-form-urlencoded"}
UPGRADE = {
    "Upgrade": "websocket",
    "Connection": "Upgrade",
    "Sec_WebSocket_Version": "13",
    "Sec_WebSocket_Key": "A" * 22 + "==",
}


@pytest.mark.parametrize(
    ("path", "method", "headers", "status"),
    [
        ("", "GET", {}, 200),
        ("", "GET", {"Host": "localhost:9000", "Origin": "http://localhost:9000"}, 200),
        ("static/live.js", "GET", {}, 200),
        ("", "GET", {**UPGRADE, "Origin": "http://127.0.0.1:{port}"}, 101),
        ("/", "GET", {}, 403),
        ("/static/live.js", "GET", {}, 403),
        (f"/{'0' * 32}/", "GET", {}, 403),
        ("", "GET", {"Host": "other.test:{port}"}, 403),
        ("", "GET", {"Host": "127.0.0.1.other.test"}, 403),
        ("", "GET", {"Host": "other.test@127.0.0.1"}, 403),
        ("", "GET", {**UPGRADE, "Origin": "http://other.test"}, 403),
        ("what-if", "POST", {"Origin": "http://127.0.0.1:1"}, 403),
        ("what-if", "POST", {"Origin": "null"}, 403),
        ("jobs", "POST", {}, 405),
        ("pods/team/first", "DELETE", {}, 405),
        ("no-such-page", "GET", {}, 404),
        ("static/../routes.py", "GET", {}, 404),
    ],
)
def test_only_the_token_from_our_own_pages_opens_it(view, path, method, headers, status) -> None:
    response, text = ask(view, path, method, **headers)

    assert response.status == status
    assert status != 403 or urlsplit(view.url).path.strip("/") not in text
    if status != 101:
        policy = response.headers["Content-Security-Policy"]
        assert "default-src 'none'" in policy
        assert "unsafe" not in policy
        assert response.headers["Referrer-Policy"] == "same-origin"


@pytest.mark.parametrize(
    ("body", "status", "said"),
    [(b"manifest=" + b"a" * (5 << 20), 413, "too large"), (b"manifest=\xff", 400, "cannot be read")],
    ids=["large", "binary"],
)
def test_a_form_that_cannot_be_used_gets_a_page(view, body, status, said) -> None:
    response, text = ask(view, "what-if", "POST", body, **FORM)

    assert (response.status, said in text) == (status, True)


def test_what_cannot_be_read_is_named_and_the_rest_is_shown_without_its_environment(view) -> None:
    pages = [ask(view, path)[1] for path in ("", "jobs", "pods/team/first", "search?q=first")]

    assert all("wrong.yaml" in page and "hunter2" not in page for page in pages)
    assert "first" in pages[1]
    assert "Traceback" not in view.output


@pytest.mark.parametrize(
    ("host", "is_answered"),
    [("wall:80", True), ("192.0.2.1:80", True), ("[2001:db8::1]", True), ("other.test", False), ("", False)],
)
def test_an_exposed_view_answers_to_its_name_and_to_addresses(host, is_answered) -> None:
    exposed, local = RequestGuard("Wall"), RequestGuard()

    assert (not exposed.refusal(exposed.root, {"Host": host})) is is_answered
    assert local.refusal(local.root, {"Host": host})
    assert exposed.refusal(local.root, {"Host": host})


def test_as_the_first_process_of_a_container_it_reaps_orphans_and_ends_on_sigterm(tmp_path: Path) -> None:
    container = ["unshare", "--user", "--map-root-user", "--pid", "--kill-child"]
    if sys.platform != "linux" or subprocess.run([*container, "true"], check=False).returncode:
        pytest.skip("needs user namespaces of Linux")
    (file := tmp_path / "pod.json").write_text(json.dumps(waiting_pod("first")))
    with_an_orphan = ["sh", "-c", 'sleep 1000 & exec "$@"', "sh"]
    command = [*container, *with_an_orphan, sys.executable, "-m", "dra_cli", "ui", "-f", file, "--no-browser"]

    def children(pid) -> list[int]:
        return [int(one) for one in Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]

    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as outside:
        try:
            assert outside.stdout.readline().startswith("http://")
            (first,) = children(outside.pid)
            (orphan,) = (one for one in children(first) if Path(f"/proc/{one}/comm").read_text() == "sleep\n")
            os.kill(orphan, signal.SIGKILL)
            wait_until(lambda: orphan not in children(first), "the orphan to be reaped")
            os.kill(first, signal.SIGTERM)
            assert outside.wait(PATIENCE) == 0
        finally:
            outside.kill()


def test_a_port_that_is_taken_is_one_line() -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        done = dra("ui", "--example", "--port", str(taken.getsockname()[1]))

    assert (done.code, done.out, len(done.err.splitlines())) == (2, "", 1)
    assert "free port" in done.err


def test_a_file_that_is_missing_is_one_line(tmp_path: Path) -> None:
    done = dra("ui", "-f", str(tmp_path / "missing.yaml"))

    assert (done.code, done.out, len(done.err.splitlines())) == (2, "", 1)


def test_it_opens_the_browser_warns_of_another_address_and_ends_quietly(tmp_path: Path, monkeypatch) -> None:
    opened, file = noting_browser(tmp_path, monkeypatch), tmp_path / "pod.json"
    file.write_text(json.dumps(waiting_pod("first")))

    with ServedView("-f", file, "--expose-to-network", "127.0.0.1", opens_browser=True) as view:
        assert urlsplit(opened()).netloc == urlsplit(view.url).netloc
        assert view.interrupt() == 130
        assert [line.partition(" ")[0] for line in view.output.splitlines()] == [view.url, "warning:"]


def test_the_address_for_the_browser_lacks_the_token_and_works_once(tmp_path: Path, monkeypatch) -> None:
    opened, file = noting_browser(tmp_path, monkeypatch), tmp_path / "pod.json"
    file.write_text(json.dumps(waiting_pod("first")))

    def answer(path: str, method: str = "GET", **headers: str) -> tuple[int, str | None]:
        with closing(HTTPConnection(printed.netloc, timeout=PATIENCE)) as connection:
            connection.request(method, path, headers=headers)
            response = connection.getresponse()
            assert printed.path.strip("/").encode() not in response.read()
            return response.status, response.getheader("Location")

    with ServedView("-f", file, "-n", "lab", opens_browser=True) as view:
        printed, once = urlsplit(view.output.split()[0]), urlsplit(opened()).path
        assert printed.path.strip("/") not in opened()
        # None of these uses it up.
        refused = answer(once[:-1]), answer(f"{once}/jobs"), answer(once, "HEAD"), answer(once, Host="other.example")
        assert {*refused, answer(once, Origin="http://other.example")} == {(403, None)}

        assert answer(once) == (303, f"{printed.path}?namespace=lab")
        assert answer(once) == (403, None)
        assert [view.ask("").status_code for _ in range(2)] == [200, 200]


@pytest.mark.parametrize(("seconds", "is_valid"), [(VALID_SECONDS - 1, True), (VALID_SECONDS, False)])
def test_an_address_that_no_browser_opens_expires(seconds, is_valid) -> None:
    assert BrowserTicket("/token/", iter((0.0, seconds)).__next__).redeem() == is_valid

"""`dra ui`: serves the view until it is interrupted."""

import argparse
import asyncio
import gc
import ipaddress
import logging
import os
import signal
import socket
import sys
import threading
import webbrowser
from contextlib import ExitStack, suppress
from pathlib import Path

from aiohttp import web
from aiohttp.http_exceptions import HttpProcessingError

from dra_cli.commands.command import DONE
from dra_cli.sources.reconnecting_cluster import ReconnectingCluster
from dra_cli.sources.snapshots import CommandSnapshot, snapshots
from dra_cli.ui.browser_ticket import BrowserTicket
from dra_cli.ui.cluster_feed import ClusterFeed
from dra_cli.ui.page_contract import PageRequest
from dra_cli.ui.request_guard import LOOPBACK, RequestGuard
from dra_cli.ui.routes import PageUrls
from dra_cli.ui.sharing.access_reviews import AccessReviews
from dra_cli.ui.sharing.init_process import leave_init_behind
from dra_cli.ui.sharing.shared_guard import SharedGuard
from dra_cli.ui.site_thread import SiteThread
from dra_cli.ui.source_notices import file_notices
from dra_cli.ui.web_server import WebServer
from dra_cli.ui.web_site import WebSite
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.model.expiry import YOUNG_OBJECTS

LONGEST_HEADER = 64 << 10
"""A login proxy's cookie or token lists the user's groups, and often exceeds aiohttp's 8 KiB."""


def run_ui(arguments: argparse.Namespace) -> int:
    """Serve the view, and print its address. Raises `UnusableInputError`."""
    if os.getpid() == 1:
        leave_init_behind()
    with ExitStack() as stack:
        listener = stack.enter_context(_listener(arguments.address or LOOPBACK, arguments.port))
        is_everywhere = ipaddress.ip_address(listener.getsockname()[0]).is_unspecified
        name = socket.gethostname() if is_everywhere else arguments.address or LOOPBACK
        guard = RequestGuard(name if arguments.address else None)
        if arguments.paths:
            thread = _of_files(arguments, guard.root)
        else:
            live = ReconnectingCluster(arguments.context, arguments.kubeconfig, arguments.namespace)
            stack.callback(live.close)
            if arguments.login:
                guard = SharedGuard(arguments, AccessReviews(live.request), lambda: thread.sites.scope)
            snapshot = CommandSnapshot(arguments, "cluster", "default" if arguments.login else live.namespace)
            site = WebSite(snapshot, guard.root, live.context or live.server, is_live=True)
            thread = SiteThread(site, is_shared=guard.is_shared)
            ClusterFeed(live, thread).start()
        gc.set_threshold(YOUNG_OBJECTS)
        gc.enable()
        first = PageUrls(guard.root, PageRequest(""))("overview", namespace=arguments.namespace)
        origin = f"http://{f'[{name}]' if ':' in name else name}:{listener.getsockname()[1]}"
        asyncio.run(_serve(thread, guard, listener, (origin, first), arguments))
    return DONE


def _listener(address: str, port: int) -> socket.socket:
    try:
        return socket.create_server((address, port), family=socket.AF_INET6 if ":" in address else socket.AF_INET)
    except (OSError, TypeError) as error:
        reason = (isinstance(error, OSError) and error.strerror) or str(error)
        message = f"expected an address of this machine and a free port: {reason.partition(' (while')[0]}"
        raise UnusableInputError(InputProblem("ui", f"{address} port {port}", "", message)) from None


def _of_files(arguments: argparse.Namespace, root: str) -> SiteThread:
    snapshot = next(snapshots(arguments))
    if snapshot.problems and not snapshot.objects:
        raise UnusableInputError(*snapshot.problems)
    sys.stderr.writelines(f"passed over: {problem}\n" for problem in snapshot.problems)
    names = ["standard input" if path == "-" else Path(path).name or path for path in arguments.paths]
    if arguments.example:
        names[0] = "example"
    site = WebSite(snapshot, root, ", ".join(names))
    site.notices = file_notices(snapshot)
    thread = SiteThread(site)
    thread.apply(())
    return thread


async def _serve(
    thread: SiteThread,
    guard: RequestGuard,
    listener: socket.socket,
    address: tuple[str, str],
    arguments: argparse.Namespace,
) -> None:
    origin, first = address
    ticket = BrowserTicket(first) if _opens_browser(arguments) else None
    server = WebServer(thread, guard, ticket)
    logging.getLogger("aiohttp.server").addFilter(_is_our_fault)
    runner = web.ServerRunner(
        web.Server(server.handle, access_log=None, handler_cancellation=True, max_field_size=LONGEST_HEADER),
        shutdown_timeout=0.2,
    )
    await runner.setup()
    ended = asyncio.Event()
    with suppress(NotImplementedError):  # Windows
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, ended.set)
    try:
        await web.SockSite(runner, listener).start()
        _announce(origin + first, arguments)
        if ticket is not None:
            threading.Thread(target=webbrowser.open, args=(origin + ticket.path,), daemon=True).start()
        await ended.wait()
    finally:
        await server.close()
        await runner.cleanup()


def _is_our_fault(record: logging.LogRecord) -> bool:
    """Whether the terminal should hear of it: what is no HTTP has had its answer."""
    return not (record.exc_info and isinstance(record.exc_info[1], HttpProcessingError | ConnectionError))


def _announce(url: str, arguments: argparse.Namespace) -> None:
    sys.stdout.write(f"{url}\n")
    sys.stdout.flush()
    if arguments.login:
        sys.stderr.write(f"This is the upstream for the login proxy of {arguments.public_url}\n")
        return
    if arguments.address:
        sys.stderr.write(
            f"warning: exposed on {arguments.address} without encryption. Whoever has the address, or reads the "
            "network, sees all nodes, devices, queues and jobs that you may read.\n"
        )
    if sys.stderr.isatty() or sys.stdout.isatty():
        sys.stderr.write("The view is read-only. Ctrl-C ends it.\n")


def _opens_browser(arguments: argparse.Namespace) -> bool:
    # Without a screen, Python would start a text browser in this terminal.
    has_screen = sys.platform != "linux" or any(map(os.environ.get, ("BROWSER", "DISPLAY", "WAYLAND_DISPLAY")))
    return has_screen and not (arguments.no_browser or arguments.login)

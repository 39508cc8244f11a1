"""Running an exec plugin as client-go does.

The official client's runner cannot be stopped, knows no `interactiveMode`, and fails by itself on a terminal when the
plugin does.
"""

import base64
import json
import os
import subprocess
import sys
import threading
import time
from contextlib import suppress
from datetime import datetime

import msgspec

from dra_access.entries import ClusterEntry, Plugin, content_of
from dra_access.errors import NoAccessError
from dra_access.tls import private_file

UNATTENDED_SECONDS = 120
"""How long a plugin may take that has no terminal to ask on."""
CHECK_SECONDS = 0.1
LONGEST_TEXT = 1000
EXTENSION = "client.authentication.k8s.io/exec"


class Issued(msgspec.Struct, frozen=True, rename="camel"):
    """What a plugin or a provider gives."""

    token: str | None = None
    client_certificate_data: str | None = None
    client_key_data: str | None = None
    expiration_timestamp: datetime | None = None

    def __repr__(self) -> str:
        return "<Issued>"

    @property
    def expires(self) -> float:
        """In seconds since the epoch."""
        return self.expiration_timestamp.timestamp() if self.expiration_timestamp else float("inf")


class _Answer(msgspec.Struct, rename="camel"):
    api_version: str = ""
    status: Issued = Issued()


def run_plugin(plugin: Plugin, cluster: ClusterEntry, stop: threading.Event) -> Issued:
    """Return the credentials that the plugin prints; it is killed when `stop` is set. Raises `NoAccessError`."""
    name = f"the login plugin {plugin.command}"
    try:
        answer = msgspec.json.decode(_output(plugin, cluster, name, stop), type=_Answer)
    except (msgspec.DecodeError, UnicodeError) as error:
        raise NoAccessError(f"{name} printed no ExecCredential: {error}") from None
    issued = answer.status
    if answer.api_version != plugin.api_version:
        raise NoAccessError(f"{name} answered in {answer.api_version!r}; the kubeconfig says {plugin.api_version}")
    if bool(issued.client_certificate_data) != bool(issued.client_key_data):
        raise NoAccessError(f"{name} gave only one of certificate and key")
    if not issued.token and not issued.client_key_data:
        raise NoAccessError(f"{name} gave neither a token nor a certificate")
    return issued


def _output(plugin: Plugin, cluster: ClusterEntry, name: str, stop: threading.Event) -> bytes:
    is_interactive = plugin.interactive_mode != "Never" and os.isatty(0)
    if plugin.interactive_mode == "Always" and not is_interactive:
        raise NoAccessError(f"{name} has interactiveMode Always, and standard input is not a terminal")
    spec = {
        "interactive": is_interactive,
        **({"cluster": _cluster_info(cluster)} if plugin.provide_cluster_info else {}),
    }
    request = json.dumps({"kind": "ExecCredential", "apiVersion": plugin.api_version, "spec": spec}, default=str)
    # Somebody is there to read a prompt, or the address to log in at.
    is_attended = sys.stderr.isatty()
    # Not a pipe, which an agent that the plugin starts would hold open.
    with private_file() as said:
        try:
            process = subprocess.Popen(  # noqa: S603  the user's own kubeconfig names it
                [plugin.command, *plugin.args],
                env={**os.environ, **{one.name: one.value for one in plugin.env}, "KUBERNETES_EXEC_INFO": request},
                stdin=None if is_interactive else subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=None if is_attended else said,
            )
        except FileNotFoundError:
            raise NoAccessError(f"{name} is not installed. {plugin.install_hint}") from None
        except (OSError, ValueError) as error:
            raise NoAccessError(f"{name} cannot be run: {getattr(error, 'strerror', error)}") from None
        printed = _wait_for(process, float("inf") if is_attended else UNATTENDED_SECONDS, stop)
        if printed is None:
            failure = "was stopped" if stop.is_set() else f"gave no answer in {UNATTENDED_SECONDS} s"
        elif process.returncode:
            failure = f"ended with {process.returncode}"
        else:
            return printed
        said.seek(0)
        text = said.read().decode(errors="replace").strip()[-LONGEST_TEXT:]
    raise NoAccessError(f"{name} {failure}{': ' if text else ''}{text}")


def _wait_for(process: subprocess.Popen[bytes], seconds: float, stop: threading.Event) -> bytes | None:
    """Return what the process has printed by its end; None if it had to be killed."""
    deadline = time.monotonic() + seconds
    with process:
        try:
            while not stop.is_set() and time.monotonic() < deadline:
                with suppress(subprocess.TimeoutExpired):
                    return process.communicate(timeout=CHECK_SECONDS)[0]
        finally:
            process.kill()
    return None


def _cluster_info(cluster: ClusterEntry) -> dict[str, object]:
    """Return the cluster as `provideClusterInfo` passes it on."""
    authority = content_of("certificate-authority", cluster.certificate_authority, cluster.certificate_authority_data)
    fields = {
        "server": cluster.server,
        "tls-server-name": cluster.tls_server_name,
        "insecure-skip-tls-verify": cluster.insecure_skip_tls_verify,
        "certificate-authority-data": base64.b64encode(authority).decode(),
        "proxy-url": cluster.proxy_url,
        "disable-compression": cluster.disable_compression,
    }
    config = next((one.extension for one in cluster.extensions if one.name == EXTENSION), None)
    return {**{key: value for key, value in fields.items() if value}, "config": config}

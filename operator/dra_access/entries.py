"""The entries of a kubeconfig that one context names, as values."""

from collections.abc import Callable
from pathlib import Path
from typing import Any, Literal

import msgspec
from msgspec import field

from dra_access.errors import NoAccessError


class _Entry(msgspec.Struct, frozen=True, kw_only=True, rename="kebab"):
    def __repr__(self) -> str:
        # Most of them hold a secret.
        return f"<{type(self).__name__}>"


class Extension(_Entry, frozen=True):
    """What a cluster's entry holds for other programs."""

    name: str = ""
    extension: Any = None


class ClusterEntry(_Entry, frozen=True):
    """Where a server is, and how it is recognised."""

    server: str = ""
    tls_server_name: str = ""
    insecure_skip_tls_verify: bool = False
    certificate_authority: str = ""
    certificate_authority_data: str = ""
    proxy_url: str = ""
    disable_compression: bool = False
    extensions: tuple[Extension, ...] = ()


class PluginVariable(_Entry, frozen=True):
    """An environment variable of a plugin."""

    name: str
    value: str = ""


class Plugin(_Entry, frozen=True, rename="camel"):
    """A program that prints credentials."""

    command: str
    api_version: Literal["client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1"]
    args: tuple[str, ...] = ()
    env: tuple[PluginVariable, ...] = ()
    install_hint: str = ""
    provide_cluster_info: bool = False
    interactive_mode: Literal["", "Never", "IfAvailable", "Always"] = ""


class AuthProvider(_Entry, frozen=True):
    """An `auth-provider`, the forerunner of plugins."""

    name: str
    config: dict[str, Any] = field(default_factory=dict)


class UserEntry(_Entry, frozen=True):
    """Who asks, and on whose behalf."""

    token: str = ""
    token_file: str = field(default="", name="tokenFile")
    username: str = ""
    password: str = ""
    client_certificate: str = ""
    client_certificate_data: str = ""
    client_key: str = ""
    client_key_data: str = ""
    plugin: Plugin | None = field(default=None, name="exec")
    auth_provider: AuthProvider | None = None
    as_user: str = field(default="", name="as")
    as_uid: str = ""
    as_groups: tuple[str, ...] = ()
    as_user_extra: dict[str, tuple[str, ...]] = field(default_factory=dict)


class Context(_Entry, frozen=True):
    """A cluster and a user. Paths are absolute; `save` writes renewed settings of the user's provider back."""

    cluster: ClusterEntry
    user: UserEntry
    name: str = ""
    namespace: str = ""
    source: str = ""
    save: Callable[[dict[str, str]], None] | None = None


def content_of(key: str, path: str, data: str = "") -> bytes:
    """Return the bytes of a field that is given in base64 or as a file. Raises `NoAccessError`."""
    try:
        if data:
            return msgspec.convert("".join(data.split()), bytes)
        return Path(path).read_bytes() if path else b""
    except msgspec.ValidationError:
        raise NoAccessError(f"{key}-data of the kubeconfig is not base64") from None
    except OSError as error:
        # A key that was pasted into the field of its path is no name to show.
        shown = f" {path}" if len(Path(path).name) < 100 and len(path) < 200 and "-----" not in path else ""  # noqa: PLR2004
        raise NoAccessError(f"{key}{shown} cannot be read: {error.strerror}") from None

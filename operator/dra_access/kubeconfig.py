"""Finding the context to use: in merged kubeconfigs, or as the service account of a pod."""

import os
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

import msgspec
import yaml
from kubernetes.client import Configuration
from kubernetes.config import ConfigException
from kubernetes.config.incluster_config import SERVICE_TOKEN_FILENAME, InClusterConfigLoader
from kubernetes.config.kube_config import ConfigNode, KubeConfigMerger
from msgspec.structs import replace

from dra_access.entries import ClusterEntry, Context, UserEntry
from dra_access.errors import NoAccessError

ACCOUNT = Path(SERVICE_TOKEN_FILENAME).parent
DEFAULT_FILE = "~/.kube/config"
UNUSABLE = "the kubeconfig cannot be used"
# Only where kubelet gave no address: the name needs cluster DNS, whose pods may be waiting for a node.
BY_NAME = {"KUBERNETES_SERVICE_HOST": "kubernetes.default.svc", "KUBERNETES_SERVICE_PORT": "443"}


class _Names(msgspec.Struct):
    cluster: str = ""
    user: str = ""
    namespace: str = ""


class _Merged(KubeConfigMerger):
    """The official merger with client-go's rules: a file may be empty, and the first current context counts."""

    def __init__(self, paths: Sequence[str]) -> None:
        super().__init__("")  # type: ignore[no-untyped-call]
        for path in dict.fromkeys(paths):
            self._add(path)

    @property
    def current(self) -> str:
        return next((str(name) for file in self.config_files.values() if (name := file.get("current-context"))), "")

    def entry(self, kind: str, name: str) -> ConfigNode:
        merged: Any = self.config_merged
        for node in merged.value[f"{kind}s"] if merged is not None else ():
            if node.value.get("name") == name:
                return node  # type: ignore[no-any-return]
        raise NoAccessError(f"there is no entry {name!r} among the {kind}s of {self.source}")

    @property
    def source(self) -> str:
        return os.pathsep.join(self.config_files) or "the kubeconfig"

    def _add(self, path: str) -> None:
        # The texts of these errors quote the file, secrets included.
        try:
            self.load_config(path)  # type: ignore[no-untyped-call]
        except FileNotFoundError, ConfigException:
            return
        except OSError as error:
            raise NoAccessError(f"{UNUSABLE}: {path}: {error.strerror}") from None
        except yaml.MarkedYAMLError as error:
            line = f"line {error.problem_mark.line + 1}: " if error.problem_mark else ""
            raise NoAccessError(f"{UNUSABLE}: {path}: {line}expected YAML") from None
        except yaml.YAMLError, AttributeError, LookupError, TypeError, ValueError, RecursionError:
            raise NoAccessError(f"{UNUSABLE}: {path}: expected lists of named clusters, users and contexts") from None


def find_context(kubeconfig: str | None, context: str | None, *, prefer_pod: bool = False) -> Context:
    """Return the context from the given file, else those in KUBECONFIG, else the default file, else the pod.

    What was asked for by name is never replaced by the pod's service account. Raises `NoAccessError`.
    """
    listed = [path for path in os.environ.get("KUBECONFIG", "").split(os.pathsep) if path]
    named = [kubeconfig] if kubeconfig else listed
    in_pod = not named and not context and (ACCOUNT / "token").is_file()
    if in_pod and prefer_pod:
        return service_account()
    paths = [os.path.abspath(os.path.expanduser(path)) for path in named or [DEFAULT_FILE]]  # noqa: PTH100, PTH111  no links
    merged = _Merged(paths)
    if context or merged.current:
        return _context(merged, context or merged.current)
    if in_pod:
        return service_account()
    if merged.config_files:
        raise NoAccessError(f"{UNUSABLE}: {merged.source} has no current-context; name one with --context")
    if named:
        raise NoAccessError(f"{UNUSABLE}: {os.pathsep.join(named)} is missing or empty")
    raise NoAccessError("no service account and no kubeconfig: set KUBECONFIG or run in a pod")


def read_again(context: Context) -> Context:
    """Return what the same files say of the same context now. Raises `NoAccessError`."""
    return _context(_Merged(context.source.split(os.pathsep)), context.name) if context.name else context


def service_account() -> Context:
    """Return the context of the pod that this process runs in. Raises `NoAccessError`."""
    token, authority, namespace = (ACCOUNT / name for name in ("token", "ca.crt", "namespace"))
    address = {name: os.environ.get(name, "") for name in BY_NAME}
    found = Configuration()
    try:
        loader: Any = InClusterConfigLoader
        loader(str(token), str(authority), environ=address if all(address.values()) else BY_NAME).load_and_set(found)
        own = os.environ.get("POD_NAMESPACE") or (namespace.read_text().strip() if namespace.exists() else "")
    except (ConfigException, OSError) as error:
        raise NoAccessError(f"the service account of the pod cannot be used: {error}") from None
    cluster = ClusterEntry(server=found.host, certificate_authority=str(authority))
    user = UserEntry(token_file=str(token))
    return Context(cluster=cluster, user=user, namespace=own, source="the pod's service account")


def _context(merged: _Merged, name: str) -> Context:
    try:
        names = _read(merged.entry("context", name), "context", _Names)
        place = merged.entry("cluster", names.cluster)
    except AttributeError, TypeError:
        raise NoAccessError(f"{UNUSABLE}: {merged.source}: expected lists of named entries") from None
    cluster = _anchored(_read(place, "cluster", ClusterEntry), place, "certificate_authority")
    has_authority = cluster.certificate_authority or cluster.certificate_authority_data
    if has_authority and cluster.insecure_skip_tls_verify and not cluster.server.lower().startswith("http://"):
        problem = "it has both a certificate-authority and insecure-skip-tls-verify; remove one"
        raise NoAccessError(f"{UNUSABLE}: {place.path}: cluster {names.cluster}: {problem}")
    found = Context(cluster=cluster, user=UserEntry(), name=name, namespace=names.namespace, source=merged.source)
    try:
        node = merged.entry("user", names.user)
    except NoAccessError, AttributeError:
        # kubectl asks without credentials, as through `kubectl proxy`.
        return found
    user = _anchored(_read(node, "user", UserEntry), node, "token_file", "client_certificate", "client_key")
    if user.plugin is not None and os.sep in user.plugin.command:
        user = replace(user, plugin=_anchored(user.plugin, node, "command"))
    return replace(found, user=user, save=partial(_save, node.path, names.user))


def _read[T](node: ConfigNode, kind: str, shape: type[T]) -> T:
    try:
        return msgspec.convert(_without_nulls(node.value.get(kind) or {}), shape)
    except msgspec.ValidationError as error:
        raise NoAccessError(f"{UNUSABLE}: {node.path}: {kind} {node.value['name']}: {error}") from None


def _without_nulls(value: object) -> object:
    if isinstance(value, dict):
        return {key: _without_nulls(inner) for key, inner in value.items() if inner is not None}
    return [_without_nulls(inner) for inner in value] if isinstance(value, list) else value


def _anchored[S: msgspec.Struct](entry: S, node: ConfigNode, *fields: str) -> S:
    """Return the entry with its paths taken from the folder of the file that it stands in."""
    folder = Path(node.path).parent
    return replace(entry, **{name: str(folder / path) for name in fields if (path := getattr(entry, name))})


def _save(path: str, user: str, renewed: Mapping[str, str]) -> None:
    """Write a provider's renewed tokens into the file as it is now. Raises `OSError` or `NoAccessError`."""
    merged = _Merged([path])
    merged.entry("user", user).value["user"]["auth-provider"]["config"].update(renewed)
    merged.save_config(path)  # type: ignore[no-untyped-call]

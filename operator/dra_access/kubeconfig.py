"""Finding the context to use: in merged kubeconfigs, or as the service account of a pod."""

import os
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

import msgspec
import yaml
from msgspec.structs import replace

from dra_access.entries import ClusterEntry, Context, UserEntry
from dra_access.errors import NoAccessError

ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
DEFAULT_FILE = "~/.kube/config"
UNUSABLE = "the kubeconfig cannot be used"


class _Names(msgspec.Struct):
    cluster: str = ""
    user: str = ""
    namespace: str = ""


class _Entry(NamedTuple):
    """A named cluster, user or context, and the file that it stands in."""

    value: dict[str, Any]
    path: str


class _Merged:
    """Kubeconfigs by client-go's rules: a file may be missing or empty, and the first that says a thing counts."""

    def __init__(self, paths: Sequence[str]) -> None:
        self.files: dict[str, dict[str, Any]] = {}
        self._entries: dict[tuple[str, object], _Entry] = {}
        for path in dict.fromkeys(paths):
            self._add(path)

    @property
    def current(self) -> str:
        return next((str(name) for file in self.files.values() if (name := file.get("current-context"))), "")

    def entry(self, kind: str, name: str) -> _Entry:
        if (kind, name) not in self._entries:
            raise NoAccessError(f"there is no entry {name!r} among the {kind}s of {self.source}")
        return self._entries[kind, name]

    @property
    def source(self) -> str:
        return os.pathsep.join(self.files) or "the kubeconfig"

    def _add(self, path: str) -> None:
        # The texts of these errors quote the file, secrets included.
        try:
            if (file := yaml.safe_load(Path(path).read_text())) is None:
                return
            for kind in ("cluster", "context", "user"):
                for value in file.get(f"{kind}s") or ():
                    self._entries.setdefault((kind, value.get("name")), _Entry(value, path))
        except FileNotFoundError:
            return
        except OSError as error:
            raise NoAccessError(f"{UNUSABLE}: {path}: {error.strerror}") from None
        except yaml.MarkedYAMLError as error:
            line = f"line {error.problem_mark.line + 1}: " if error.problem_mark else ""
            raise NoAccessError(f"{UNUSABLE}: {path}: {line}expected YAML") from None
        except yaml.YAMLError, AttributeError, LookupError, TypeError, ValueError, RecursionError:
            raise NoAccessError(f"{UNUSABLE}: {path}: expected lists of named clusters, users and contexts") from None
        self.files[path] = file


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
    if merged.files:
        raise NoAccessError(f"{UNUSABLE}: {merged.source} has no current-context; name one with --context")
    if named:
        raise NoAccessError(f"{UNUSABLE}: {os.pathsep.join(named)} is missing or empty")
    raise NoAccessError("no service account and no kubeconfig: set KUBECONFIG or run in a pod")


def read_again(context: Context) -> Context:
    """Return what the same files say of the same context now. Raises `NoAccessError`."""
    return _context(_Merged(context.source.split(os.pathsep)), context.name) if context.name else context


def service_account() -> Context:
    """Return the context of the pod that this process runs in. Raises `NoAccessError`."""
    from dra_access.pod_accounts import account_in  # noqa: PLC0415  a kubeconfig needs no `kubernetes`

    return account_in(ACCOUNT)


def _context(merged: _Merged, name: str) -> Context:
    names = _read(merged.entry("context", name), "context", _Names)
    place = merged.entry("cluster", names.cluster)
    cluster = _anchored(_read(place, "cluster", ClusterEntry), place, "certificate_authority")
    has_authority = cluster.certificate_authority or cluster.certificate_authority_data
    if has_authority and cluster.insecure_skip_tls_verify and not cluster.server.lower().startswith("http://"):
        problem = "it has both a certificate-authority and insecure-skip-tls-verify; remove one"
        raise NoAccessError(f"{UNUSABLE}: {place.path}: cluster {names.cluster}: {problem}")
    found = Context(cluster=cluster, user=UserEntry(), name=name, namespace=names.namespace, source=merged.source)
    try:
        node = merged.entry("user", names.user)
    except NoAccessError:
        # kubectl asks without credentials, as through `kubectl proxy`.
        return found
    user = _anchored(_read(node, "user", UserEntry), node, "token_file", "client_certificate", "client_key")
    if user.plugin is not None and os.sep in user.plugin.command:
        user = replace(user, plugin=_anchored(user.plugin, node, "command"))
    return replace(found, user=user, save=partial(_save, node.path, names.user))


def _read[T](node: _Entry, kind: str, shape: type[T]) -> T:
    try:
        return msgspec.convert(_without_nulls(node.value.get(kind) or {}), shape)
    except msgspec.ValidationError as error:
        raise NoAccessError(f"{UNUSABLE}: {node.path}: {kind} {node.value['name']}: {error}") from None


def _without_nulls(value: object) -> object:
    if isinstance(value, dict):
        return {key: _without_nulls(inner) for key, inner in value.items() if inner is not None}
    return [_without_nulls(inner) for inner in value] if isinstance(value, list) else value


def _anchored[S: msgspec.Struct](entry: S, node: _Entry, *fields: str) -> S:
    """Return the entry with its paths taken from the folder of the file that it stands in."""
    folder = Path(node.path).parent
    return replace(entry, **{name: str(folder / path) for name in fields if (path := getattr(entry, name))})


def _save(path: str, user: str, renewed: Mapping[str, str]) -> None:
    """Write a provider's renewed tokens into the file as it is now. Raises `OSError` or `NoAccessError`."""
    merged = _Merged([path])
    merged.entry("user", user).value["user"]["auth-provider"]["config"].update(renewed)
    Path(path).write_text(yaml.safe_dump(merged.files[path]))

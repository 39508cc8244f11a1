"""The API as HTTP has it, without sockets: a request in, status and answer out."""

import itertools
import time
from collections.abc import Callable, Mapping
from dataclasses import replace
from http import HTTPStatus
from typing import NamedTuple
from urllib.parse import parse_qsl, unquote

from dra_apiserver.garbage import GarbageCollector
from dra_apiserver.kind_rules import with_defaults
from dra_apiserver.object_reads import MemoryWatch, listed, shown
from dra_apiserver.object_store import Key, ObjectStore, copied, key_of, with_metadata
from dra_apiserver.object_writes import ObjectWrites
from dra_apiserver.patching import applied, merged, strategically_merged
from dra_apiserver.pod_writes import PodWrites
from dra_apiserver.selections import selection
from dra_apiserver.served_kinds import ServedKind, defined_by, usual_kinds
from dra_apiserver.statuses import StatusError, bad_request, invalid, not_found, success
from dra_kube.api import JSON, MERGE_PATCH, STRATEGIC_PATCH, Json
from dra_kube.errors import ApiError, error_of
from dra_kube.resources import Target
from dra_operator.api.client import VERBS

APPLY_PATCH = "application/apply-patch+yaml"
VERSION = {"major": "1", "minor": "37", "gitVersion": "v1.37.0"}
_FIRST_NAMESPACES = ("default", "kube-node-lease", "kube-public", "kube-system")
_SHOWN_WHEN_DELETED = frozenset(
    {"pods", "persistentvolumes", "persistentvolumeclaims", "resourceclaims", "resourceclaimtemplates"}
    | {"resourceslices", "deviceclasses", "csinodes", "storageclasses"}
)
Answer = tuple[int, Json]


class _Address(NamedTuple):
    kind: ServedKind
    key: Key
    subresource: str
    query: dict[str, str]


def refusal_of(method: str, path: str, code: int, answer: Json) -> ApiError:
    """Return the error that the operator's client makes of a refusal."""
    target = Target.of(path)
    return error_of(f"{VERBS[method]} {target.resource} {target.object}".strip(), code, answer, {})


class MemoryServer:
    """Bodies are copied. Answers, events and what `find` returns are the stored objects: nobody may change them.

    `now` gives seconds since 1970 and `new_id` UIDs. Unless garbage is collected at once, `collect_garbage` does it.
    Everybody may do everything.
    """

    def __init__(
        self,
        now: Callable[[], float] = time.time,
        new_id: Callable[[], str] | None = None,
        *,
        collects_at_once: bool = True,
    ) -> None:
        self.store = ObjectStore()
        self.version = VERSION
        """The answer to `/version`."""
        self.kinds: dict[str, ServedKind] = {}
        self._roots: dict[str, dict[str, ServedKind]] = {}
        self._of_manifests: dict[tuple[str, str], ServedKind] = {}
        self._applied: dict[tuple[str, str], Json] = {}
        self.collects_at_once = collects_at_once
        for kind in usual_kinds():
            self.serve(kind)
        self._writes = ObjectWrites(self.store, now, new_id or map("uid-{}".format, itertools.count(1)).__next__)
        self._pods = PodWrites(self._writes, self.kinds)
        self._collector = GarbageCollector(self._writes, self._of_manifests)
        for name in _FIRST_NAMESPACES:
            self.add_namespace(name)

    def handle(
        self, method: str, path: str, body: Json | None = None, content_type: str = JSON, accept: str = JSON
    ) -> Answer:
        """Return status and answer."""
        try:
            if method == "GET":
                return 200, self._get(path, accept)
            answer = self._write(method, path, copied(body) if body else {}, content_type)
        except StatusError as error:
            answer = error.code, error.status
        self._finish()
        return answer

    def call(
        self, method: str, path: str, body: Json | None = None, content_type: str = JSON, accept: str = JSON
    ) -> Json:
        """Return the answer. Raises `ApiError`."""
        code, answer = self.handle(method, path, body, content_type, accept)
        if code >= HTTPStatus.BAD_REQUEST:
            raise refusal_of(method, path, code, answer)
        return answer

    def watch(self, path: str, version: str = "", accept: str = JSON) -> MemoryWatch:
        """Return a watch of a collection after a resource version. Raises `ApiError`."""
        try:
            kind, key, _, query = self._address(path)
            return MemoryWatch(self.store, kind, selection(kind, key[0], query), version, accept)
        except StatusError as error:
            raise error_of(f"watch {Target.of(path).resource}", error.code, error.status, {}) from None

    def put(self, manifest: Json) -> Json:
        """Let an object be there as it is written, with its status and its namespace. Another UID is another object."""
        value = copied(manifest)
        kind = self.kind_of(value)
        if kind.is_namespaced:
            self.add_namespace(value["metadata"].setdefault("namespace", "default"))
        stored = self._writes.put(kind, value)
        self._define(kind, stored)
        self._finish()
        return stored

    def remove(self, manifest: Json) -> None:
        """Let an object vanish, whatever keeps it."""
        kind = self.kind_of(manifest)
        self._writes.remove(kind, self.store.objects[kind][key_of(manifest)])
        self._finish()

    def add_namespace(self, name: str) -> None:
        """Let a namespace be there."""
        if self.find("namespaces", name) is None:
            value = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}, "status": {"phase": "Active"}}
            self.put(with_defaults(self.kinds["namespaces"], value))

    def find(self, kind: str, name: str, namespace: str = "") -> Json | None:
        """Return the object, if there is one. `kind` is the plural, with `.group` for the second kind of that name."""
        return self.objects(kind).get((namespace, name))

    def objects(self, kind: str) -> Mapping[Key, Json]:
        """Return a live view of the objects of a kind, by namespace and name."""
        return self.store.objects[self.kinds[kind]]

    def kind_of(self, manifest: Json) -> ServedKind:
        """Return the kind of an object."""
        return self._of_manifests[manifest["apiVersion"], manifest["kind"]]

    def path_of(self, manifest: Json) -> str:
        """Return the path of an object."""
        return self.kind_of(manifest).path(*key_of(manifest))

    def place_of(self, path: str) -> tuple[ServedKind, Key]:
        """Return the kind, the namespace and the name in a path."""
        return self._address(path)[:2]

    def withdraw(self, name: str) -> None:
        """Serve a kind no longer."""
        kind = self.kinds.pop(name)
        del self._of_manifests[kind.api_version, kind.kind], self._roots[kind.api_version][kind.plural]
        if not self._roots[kind.api_version]:
            del self._roots[kind.api_version]

    def serve(self, kind: ServedKind) -> None:
        """Serve one more kind, as a CustomResourceDefinition that is created does too."""
        if (kind.api_version, kind.kind) not in self._of_manifests:
            kind = replace(kind, name=f"{kind.plural}.{kind.group}" if kind.plural in self.kinds else kind.plural)
            self.kinds[kind.name] = self._of_manifests[kind.api_version, kind.kind] = kind
            self._roots.setdefault(kind.api_version, {})[kind.plural] = kind

    def collect_garbage(self) -> None:
        """Delete what has lost its owners."""
        self._collector.collect()
        self.store.tell()

    def _finish(self) -> None:
        if self.collects_at_once:
            self._collector.collect()
        self.store.tell()

    def _define(self, kind: ServedKind, value: Json) -> None:
        if kind.name == "customresourcedefinitions" and "spec" in value:
            self.serve(defined_by(value))

    def _address(self, path: str) -> _Address:
        place, _, query = path.partition("?")
        parts = (unquote(place) if "%" in place else place).strip("/").split("/")
        cut = 2 if parts[0] == "api" else 3
        served, rest, namespace = self._roots.get("/".join(parts[1:cut]), {}), parts[cut:], ""
        if rest[2:] and rest[0] == "namespaces" and rest[2] in served:
            namespace, rest = rest[1], rest[2:]
        plural, name, subresource = (*rest, "", "", "")[:3]
        kind = served.get(plural)
        if kind is None or (namespace and not kind.is_namespaced) or not _has(kind, subresource):
            raise StatusError(404, "NotFound" if kind else "", "the server could not find the requested resource")
        return _Address(kind, (namespace, name), subresource, dict(parse_qsl(query)) if query else {})

    def _get(self, path: str, accept: str) -> Json:
        if path == "/version":
            return self.version
        if (root := path.removeprefix("/apis/").removeprefix("/api/")) in self._roots:
            return _resource_list(root, self._roots[root])
        is_group = "/" not in root and any(one.startswith(f"{root}/") for one in self._roots)
        if is_group or root.startswith(("apis", "/apis")):
            return self._groups(root)
        kind, key, _, query = self._address(path)
        if key[1]:
            return shown(self._writes.found(kind, key), accept)
        return listed(self.store, kind, selection(kind, key[0], query), query, accept)

    def _groups(self, name: str) -> Json:
        groups: dict[str, Json] = {}
        for group, _, version in (root.partition("/") for root in self._roots if "/" in root):
            entry = {"groupVersion": f"{group}/{version}", "version": version}
            groups.setdefault(group, {"name": group, "versions": [], "preferredVersion": entry})["versions"].append(
                entry
            )
        return groups.get(name) or {"kind": "APIGroupList", "groups": list(groups.values())}

    def _write(self, method: str, path: str, body: Json, content_type: str) -> Answer:
        if path.startswith("/apis/authorization.k8s.io/"):
            return 201, {**body, "status": {"allowed": True}}
        address = kind, key, subresource, query = self._address(path)
        is_dry = "dryRun" in query
        if method == "POST" and subresource == "binding":
            self._pods.bind(key, body, is_dry=is_dry)
        elif method == "POST" and subresource == "eviction":
            options = body.get("deleteOptions") or {}
            self._pods.evict(key, options, is_dry=is_dry or bool(options.get("dryRun")))
        elif method == "DELETE":
            return 200, self._delete(kind, key, body or query) if key[1] else self._delete_all(address, body or query)
        elif bool(key[1]) == (method == "POST"):
            raise StatusError(405, "MethodNotAllowed", "the server does not allow this method on the resource")
        elif method == "POST":
            return 201, self._create(kind, _placed(body, kind, key), is_dry=is_dry)
        elif method == "PUT":
            return self._replace(address, _placed(body, kind, key))
        else:
            return self._patch(address, body, content_type)
        return 201, success(201)

    def _create(self, kind: ServedKind, value: Json, *, is_dry: bool) -> Json:
        namespace = value["metadata"].get("namespace", "")
        if kind.is_namespaced and self.find("namespaces", namespace) is None:
            raise not_found("namespaces", namespace)
        made = self._writes.create(kind, self._pods.admitted(value) if kind.name == "pods" else value, is_dry=is_dry)
        if not is_dry:
            self._define(kind, made)
        return made

    def _delete(self, kind: ServedKind, key: Key, options: Json) -> Json:
        before = self._writes.found(kind, key, options.get("preconditions"))
        value, is_gone = self._writes.delete(kind, before, options, is_dry=bool(options.get("dryRun")))
        return success(200) if is_gone and kind.name not in _SHOWN_WHEN_DELETED else value

    def _delete_all(self, address: _Address, options: Json) -> Json:
        kind, key, _, query = address
        found = listed(self.store, kind, selection(kind, key[0], query), query, JSON)
        for one in found["items"]:
            self._delete(kind, key_of(one), options)
        return found

    def _replace(self, address: _Address, value: Json) -> Answer:
        kind, key, subresource, query = address
        is_dry, given = "dryRun" in query, value["metadata"]
        if kind.name == "leases" and key not in self.store.objects[kind] and not given.get("uid"):
            return 201, self._create(kind, value, is_dry=is_dry)
        before = self._writes.found(kind, key, {"uid": given.get("uid")})
        if not given.get("resourceVersion") and (
            kind.schema or kind.name in {"leases", "csinodes", "poddisruptionbudgets"}
        ):
            raise invalid("metadata.resourceVersion", "must be specified for an update")
        return 200, self._writes.update(kind, before, value, of_status=bool(subresource), is_dry=is_dry)

    def _patch(self, address: _Address, patch: Json, content_type: str) -> Answer:
        kind, key, subresource, query = address
        is_dry = "dryRun" in query
        if content_type not in {MERGE_PATCH, APPLY_PATCH} and (content_type != STRATEGIC_PATCH or kind.schema):
            raise StatusError(415, "UnsupportedMediaType", f"the body of the request is in {content_type}")
        if content_type == APPLY_PATCH:
            return self._apply(address, _placed(patch, kind, key))
        before = self._writes.found(kind, key)
        value = (strategically_merged if content_type == STRATEGIC_PATCH else merged)(before, patch)
        return 200, self._writes.update(
            kind, before, _placed(value, kind, key), of_status=bool(subresource), is_dry=is_dry
        )

    def _apply(self, address: _Address, wanted: Json) -> Answer:
        kind, key, subresource, query = address
        before, is_dry, manager = self.store.objects[kind].get(key), "dryRun" in query, query.get("fieldManager", "")
        if before is None:
            answer = 201, self._create(kind, wanted, is_dry=is_dry)
        else:
            last = self._applied.get((before["metadata"]["uid"], manager), {})
            value = applied(before, wanted, last, is_forced=query.get("force") == "true")
            answer = 200, self._writes.update(kind, before, value, of_status=bool(subresource), is_dry=is_dry)
        if not is_dry:
            self._applied[answer[1]["metadata"]["uid"], manager] = wanted
        return answer


def _has(kind: ServedKind, subresource: str) -> bool:
    if subresource == "status":
        return kind.has_status
    return not subresource or (kind.name == "pods" and subresource in {"binding", "eviction"})


def _placed(body: Json, kind: ServedKind, key: Key) -> Json:
    """Return the object with the kind and the namespace of its path. Raises a 400 if it names others."""
    own, metadata = {"apiVersion": kind.api_version, "kind": kind.kind}, body.get("metadata") or {}
    if any(body.get(name, None if kind.schema else said) != said for name, said in own.items()):
        raise bad_request(f"the object is no {kind.kind} of {kind.api_version}")
    if key[1] and metadata.get("name") != key[1]:
        raise bad_request("the name of the object does not match the name on the URL")
    if kind.is_namespaced and (metadata.get("namespace") or key[0]) != key[0]:
        raise bad_request("the namespace of the object does not match the namespace on the URL")
    return with_metadata({**own, **body, "metadata": metadata}, namespace=key[0])


def _resource_list(root: str, kinds: Mapping[str, ServedKind]) -> Json:
    verbs = ["create", "delete", "get", "list", "patch", "update", "watch"]
    resources = [
        {"name": name, "kind": one.kind, "namespaced": one.is_namespaced, "verbs": verbs}
        for one in kinds.values()
        for name in (one.plural, f"{one.plural}/status")[: 1 + one.has_status]
    ]
    return {"kind": "APIResourceList", "groupVersion": root, "resources": resources}

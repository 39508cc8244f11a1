"""The operator with its usual roles on an input, in virtual time.

No provider, kubelet or controller of workloads runs: planned nodes stay to come, and victims stay terminating.
"""

from collections import Counter
from contextlib import closing
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from random import Random

from dra_apiserver.object_store import StoredChange, copied, key_of
from dra_apiserver.served_kinds import custom_kind
from dra_apiserver.server import MemoryServer
from dra_cli.manifests.names_and_uids import metadata_of, uid_of
from dra_cluster.operators import DEFAULT_ROLES
from dra_kube.api import Json
from dra_kube.resources import Target
from dra_outlets.inputs import Input, UnplayableError
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.wire import write, write_value
from dra_soak.network import Network
from dra_soak.replica import Replica
from dra_soak.story_site import STEADY
from dra_soak.virtual_loop import EPOCH, VirtualLoop

QUIET_SECONDS = 35.0
"""Longer than a round of the positions in line, which is the slowest of what follows a decision."""
MOST_SECONDS = 180.0
"""Before the first deadline of a NodeClaim that nobody launches."""
TELLING = frozenset({"Pod", "Event", "PodGroup", "QueueView", "NodeClaim", "BindRequest"})
OWNERS = {
    "ReplicaSet": ("apps/v1", "replicas"),
    "StatefulSet": ("apps/v1", "replicas"),
    "Job": ("batch/v1", "parallelism"),
}
"""The version of each kind, and the field for its number of pods."""
INVALID = frozenset({HTTPStatus.BAD_REQUEST, HTTPStatus.UNPROCESSABLE_ENTITY})


@dataclass(kw_only=True)
class Played:
    """The server in the end, and what the operator has written to it."""

    server: MemoryServer
    now: str = ""
    seconds: float = 0.0
    is_settled: bool = False
    status_patches: int = 0
    """Of pods."""
    events: list[Json] = field(default_factory=list)
    """In the order of their writes; a repetition is there again."""
    refused: list[str] = field(default_factory=list)
    """The writes that the server found invalid."""


def play(given: Input, least_seconds: float = 0.0) -> Played:
    """Return the cluster once the operator has nothing more to say. Raises `UnplayableError` if the operator fails."""
    loop = VirtualLoop(seconds_of(given.manifests.now) - EPOCH if given.manifests.now else 0.0)
    # Inputs name owners that they do not hold.
    server = MemoryServer(loop.wall_time, collects_at_once=False)
    _store(server, given)
    played, network, start = Played(server=server), Network(server, loop), loop.now
    changed = start

    def note_change(change: StoredChange) -> None:
        nonlocal changed
        if change.kind.kind in TELLING:
            changed = loop.now
        if change.kind.kind == "Event" and change.after:
            played.events.append(change.after)

    def note_request(method: str, path: str, _: bytes | None, status: int) -> None:
        played.status_patches += method == "PATCH" and Target.of(path.partition("?")[0]).resource == "pods/status"
        if status in INVALID:
            played.refused.append(f"{method} {path}")

    server.store.listeners.append(note_change)
    network.tap = note_request
    environment = {"DRA_ROLES": DEFAULT_ROLES, "DRA_LEADER_ELECT": "false", **STEADY, **given.environment}
    with closing(loop):
        replica = Replica(network, "operator", Random(0), environment)
        replica.start()
        loop.advance(least_seconds)
        end = loop.now + MOST_SECONDS
        while (rest := min(changed + QUIET_SECONDS, end) - loop.now) > 0:
            loop.advance(max(rest, 1.0))
        if problems := replica.failures or replica.problems():
            raise UnplayableError(f"the operator failed: {problems[0]}")
        played.now, played.seconds = time_of(loop.wall_time()), loop.now - start
        played.is_settled = loop.now >= changed + QUIET_SECONDS
    return played


def _store(server: MemoryServer, given: Input) -> None:
    for value in given.manifests.objects:
        raw, known = write(value), KIND_OF[type(value)]
        kind = custom_kind(raw["apiVersion"], known.name, known.plural, has_status=True)
        server.serve(replace(kind, is_namespaced=known.is_namespaced))
        server.put(_with_owners_uids(raw))
    workloads = ({**one.raw, "metadata": write_value(one.metadata)} for one in given.manifests.workloads)
    for raw in map(_identified, (*workloads, *(one for one in given.custom_workloads if metadata_of(one).get("name")))):
        server.serve(custom_kind(raw["apiVersion"], raw["kind"], has_status=True))
        if key_of(raw) not in server.store.objects[server.kind_of(raw)]:
            server.put(_with_owners_uids(raw))
    for kind in OWNERS:
        _add_absent_owners(server, kind)


def _identified(raw: Json) -> Json:
    metadata = {"namespace": "default", **raw["metadata"]}
    return {**raw, "metadata": {"uid": uid_of(raw["kind"], metadata["namespace"], metadata["name"]), **metadata}}


def _with_owners_uids(raw: Json) -> Json:
    raw = copied(raw)
    for owner in raw["metadata"].get("ownerReferences", ()):
        owner.setdefault("uid", uid_of(owner["kind"], raw["metadata"].get("namespace", ""), owner["name"]))
    return raw


def _add_absent_owners(server: MemoryServer, kind: str) -> None:
    """Files do without them, but the operator waits until it has seen a pod's owner."""
    owned = Counter(
        (namespace, owner["name"], owner["uid"])
        for (namespace, _), pod in server.objects("pods").items()
        for owner in pod["metadata"].get("ownerReferences", ())
        if owner["kind"] == kind and not server.find(f"{kind.lower()}s", owner["name"], namespace)
    )
    version, size = OWNERS[kind]
    for (namespace, name, uid), count in owned.items():
        metadata = {"namespace": namespace, "name": name, "uid": uid}
        server.put({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": {size: count}})

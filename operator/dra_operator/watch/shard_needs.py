"""Which objects a shard needs, judged from a few fields of their JSON before anything is decoded.

The names of the others are kept, by which the shard fetches those that it comes to need.

Pods are dropped on arrival, since a label selector would hide DaemonSets and the pods on a node that has moved. A claim
counts by the pools of its devices, not by its node, since it may hold a device of the network too.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from itertools import chain, repeat, zip_longest
from sys import intern
from typing import Any, NamedTuple

from dra_kube.resources import Kind
from dra_operator.watch.cache import Cache
from dra_scheduling.basics.mappings import add_count
from dra_scheduling.jobs.shard_scope import ShardScope, named_id, owner_id
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.holds import HoldSet
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.fractions import share_named
from dra_scheduling.model.metadata.kept_queue import KEPT_QUEUE
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.shards import WRITER_LABEL
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.model.storage import CSINode, VolumeAttachment

Raw = Mapping[str, Any]
Places = tuple[str, ...]
SHARD_PLACE = "s "
"""With the name of a shard behind it, the place of its pending pods."""
_NONE: Raw = {}


def node_place(name: str) -> str:
    """Return the place of what is on a node."""
    return f"n {name}"


def pool_place(driver: str, pool: str) -> str:
    """Return the place of a pool's slices, and of the claims that hold its devices."""
    return f"p {driver}/{pool}"


def queue_place(name: str) -> str:
    """Return the place of the bound pods that keep a queue."""
    return f"q {name}"


def speaker_place(speaker: str) -> str:
    """Return the place of the pods of a group or an owner."""
    return f"g {speaker}"


class ShardNeeds:
    """The rules for what a shard keeps. `has_place` says which nodes, pools and queues are the shard's.

    Only the default shard writes the templates of fractions, so it needs all shareable devices and the pods that ask.
    """

    def __init__(self, scope: ShardScope, cache: Cache, has_place: Callable[[str], bool]) -> None:
        self._scope, self._cache, self._has_place = scope, cache, has_place
        self._shard = scope.shard
        self.led_shards: frozenset[str] | None = None
        """The shards that have a leader, for the process that reports to the pods of all others why they wait."""
        self.rules: Mapping[Kind, Callable[[Raw, Raw], Places | None]] = {
            Pod: self._of_pod,
            ResourceClaim: self._of_claim,
            ResourceSlice: self._of_slice,
            BindRequest: self._of_request,
            HoldSet: self._of_holds,
            CSINode: lambda metadata, _: (node_place(metadata["name"]),),
            VolumeAttachment: lambda _, raw: (node_place(raw["spec"]["nodeName"]),),
        }
        """By kind, the places of an object, or None if it is needed wherever it is. Other kinds are kept whole."""

    def places_elsewhere(self, kind: Kind, raw: Raw) -> Places | None:
        """Return the places of an object that is not needed, None for one that is."""
        try:
            places = self.rules[kind](raw["metadata"], raw)
        except KeyError, TypeError, AttributeError:
            # The decoder says what is wrong with it.
            return None
        return None if places is None or any(map(self._has_place, places)) else places

    def is_leaderless(self, shard: str) -> bool:
        """Whether the pending pods of another shard are needed, to report that to them."""
        return self.led_shards is not None and shard not in self.led_shards

    def _of_pod(self, metadata: Raw, raw: Raw) -> Places | None:
        spec, namespace = raw["spec"], metadata["namespace"]
        places: list[str] = []
        if self._scope.schedules(spec.get("schedulerName", "")):
            speakers = _speakers_of(metadata, spec)
            shard = self._scope.shard_by(metadata.get("labels") or _NONE, speakers)
            if shard == self._shard.name or (not spec.get("nodeName") and self.is_leaderless(shard)):
                return None
            places += map(speaker_place, speakers)
            if not spec.get("nodeName"):
                places.append(SHARD_PLACE + shard)
            elif (queue := (metadata.get("annotations") or _NONE).get(KEPT_QUEUE, DEFAULT_QUEUE)) != DEFAULT_QUEUE:
                places.append(queue_place(queue))
        elif not spec.get("nodeName"):
            # It may be on its way to a node of any shard.
            return None
        if self._shard.is_default and any(
            share_named(one.get("resourceClaimTemplateName") or "") for one in spec.get("resourceClaims") or ()
        ):
            return None
        request = self._cache.get(BindRequest, ObjectKey(namespace, metadata["name"]))
        if request is not None and not request.has_ended:
            return None
        node = spec.get("nodeName") or (raw.get("status") or _NONE).get("nominatedNodeName")
        return (node_place(node), *places) if node else tuple(places)

    def _of_claim(self, metadata: Raw, raw: Raw) -> Places | None:
        owner = _controller_of(metadata)
        if owner.get("kind") != "Pod" or self._has_pod(metadata, owner["name"]):
            return None
        allocation = (raw.get("status") or _NONE).get("allocation") or _NONE
        results = (allocation.get("devices") or _NONE).get("results") or ()
        return tuple(dict.fromkeys(pool_place(one["driver"], one["pool"]) for one in results))

    def _of_slice(self, _: Raw, raw: Raw) -> Places | None:
        spec = raw["spec"]
        if not spec.get("nodeName"):
            return None
        if self._shard.is_default and any(one.get("allowMultipleAllocations") for one in spec.get("devices") or ()):
            return None
        return node_place(spec["nodeName"]), pool_place(spec["driver"], spec["pool"]["name"])

    def _of_request(self, metadata: Raw, raw: Raw) -> Places | None:
        spec = raw["spec"]
        return None if self._has_pod(metadata, spec["podName"]) else (node_place(spec["selectedNode"]),)

    def _of_holds(self, metadata: Raw, _: Raw) -> Places | None:
        is_own = (metadata.get("labels") or _NONE).get(WRITER_LABEL) == self._shard.name
        return None if is_own else (node_place(metadata["name"]),)

    def _has_pod(self, metadata: Raw, name: str) -> bool:
        return self._cache.get(Pod, ObjectKey(metadata["namespace"], name)) is not None


def _controller_of(metadata: Raw) -> Raw:
    return next((one for one in metadata.get("ownerReferences") or () if one.get("controller")), _NONE)


def _speakers_of(metadata: Raw, spec: Raw) -> list[str]:
    namespace, owner = metadata["namespace"], _controller_of(metadata)
    labels, annotations = metadata.get("labels") or _NONE, metadata.get("annotations") or _NONE
    group = named_id(namespace, labels, annotations, (spec.get("schedulingGroup") or _NONE).get("podGroupName"))
    return list(filter(None, (group, owner_id(namespace, owner["kind"], owner["name"]) if owner else "")))


class Omission(NamedTuple):
    """One dropped object. It is needed once one of its `places` is the shard's: a node, a pool, a queue or a job."""

    uid: str
    places: tuple[str, ...]


class LeftOut:
    """The dropped objects by kind and name. There are several for each that is kept, so they are plain texts."""

    def __init__(self) -> None:
        self._by_kind: defaultdict[Kind, dict[str, str]] = defaultdict(dict)
        self._counts: Counter[str] = Counter()

    def note(self, kind: Kind, key: ObjectKey, omission: Omission) -> None:
        """Remember an object in the place of whatever had its name."""
        self.forget(kind, key)
        self._by_kind[kind][_name(key)] = "\n".join((omission.uid, *omission.places))
        for place in omission.places:
            self._counts[intern(place)] += 1

    def forget(self, kind: Kind, key: ObjectKey, uid: str = "") -> None:
        """Forget the object of this name; with a UID, only if it has that."""
        known = self.get(kind, key)
        if known is not None and uid in {"", known.uid}:
            del self._by_kind[kind][_name(key)]
            for place in known.places:
                add_count(self._counts, place, -1)

    def get(self, kind: Kind, key: ObjectKey) -> Omission | None:
        """Return what is remembered under this name."""
        text = self._by_kind[kind].get(_name(key))
        if text is None:
            return None
        uid, *places = text.split("\n")
        return Omission(uid, tuple(places))

    def keep_only(self, kind: Kind, uids: frozenset[str]) -> None:
        """Forget the objects of a kind that a whole list does not have."""
        for name in [name for name, text in self._by_kind[kind].items() if text.partition("\n")[0] not in uids]:
            self.forget(kind, _key(name))

    def has_any_at(self, place: str) -> bool:
        """Whether something is left out that belongs to the place."""
        return place in self._counts

    def places(self, prefix: str) -> list[str]:
        """Return the places with this prefix at which something is left out."""
        return [place for place in self._counts if place.startswith(prefix)]

    def at(self, places: Iterable[str]) -> Iterator[tuple[Kind, ObjectKey]]:
        """Yield what belongs to one of the places. It reads back to the oldest of those, so ask for many at once."""
        wanted = frozenset(places)
        missing = sum(self._counts[place] for place in wanted)
        newest_first = (zip(repeat(kind), reversed(texts.items())) for kind, texts in self._by_kind.items())
        for kind, (name, text) in filter(None, chain.from_iterable(zip_longest(*newest_first))):
            if not missing:
                return
            if found := wanted.intersection(text.split("\n")):
                missing -= len(found)
                yield kind, _key(name)


def _name(key: ObjectKey) -> str:
    return f"{key.namespace}/{key.name}"


def _key(name: str) -> ObjectKey:
    return ObjectKey(*name.split("/", 1))

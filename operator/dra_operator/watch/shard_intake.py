"""The intake of a shard: it keeps what the shard needs, and fetches what it has dropped and comes to need.

Two rules make that safe. A node, slice or Queue is passed on only when everything that takes its room, devices or quota
has been. And a pod, claim or slice that was passed on stays until it is deleted, so the scheduler never takes a change
of labels for a deletion. A node does leave with its label, and is withheld until its last shard has handed it over.
"""

from collections.abc import Callable, Coroutine, Sequence
from functools import partial
from typing import get_args

import orjson

from dra_kube.api import Api
from dra_kube.resources import Kind, Resource
from dra_operator.api.object_requests import get_or_none
from dra_operator.api_resources import BY_KIND
from dra_operator.logs import log
from dra_operator.watch import shard_needs
from dra_operator.watch.cache import Cache, Novelty, raw_key, version
from dra_operator.watch.intake import BadInput, CacheListener, Intake, Raw
from dra_operator.watch.inverted_index import InvertedIndex
from dra_operator.watch.session import version_of
from dra_operator.watch.shard_needs import LeftOut, Omission, ShardNeeds
from dra_operator.watch.watches import Watches
from dra_operator.watch.workqueue import WorkQueue
from dra_scheduling.jobs.shard_scope import ShardScope, SpeakingObject, speakers_of
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.holds import HoldSet
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.kept_queue import kept_queue
from dra_scheduling.model.pods import Node, Pod, claim_keys
from dra_scheduling.model.shards import BY_LABEL
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.wire import KubernetesObject, key_of

FETCHERS = 8
LISTED_AFTER: dict[Kind, tuple[Kind, ...]] = {
    Pod: (Node, Queue, *get_args(SpeakingObject)),
    BindRequest: (Node, Pod),
    ResourceClaim: (Pod, ResourceSlice),
}
"""What has to be known to judge a kind; for the others the nodes. In another order, much would be fetched singly."""
SEARCH = (Node, ObjectKey("", ""))
"""In the queue of objects to fetch, the search for those of new places."""

Named = tuple[Kind, ObjectKey]
_log = log("shard")


class ShardIntake(Intake):
    """The intake of one shard. Its `jobs` have to run."""

    def __init__(
        self,
        cache: Cache,
        watches: Watches,
        bad_input: BadInput,
        listeners: Sequence[CacheListener],
        *,
        api: Api,
        scope: ShardScope,
    ) -> None:
        super().__init__(cache, watches, bad_input, listeners)
        self._api, self._scope = api, scope
        self.on_withheld: Callable[[Node], None] = lambda _: None
        self.on_left: Callable[[str], None] = lambda _: None
        """Is told of each node that leaves the shard, whether it was withheld or not."""
        self._left_out = LeftOut()
        self._nodes, self._pools, self._members = InvertedIndex[str](), InvertedIndex[str](), InvertedIndex[str]()
        """The shard's nodes and slices by place, withheld or not, and its pods by group and controller."""
        self._queues = InvertedIndex[str]()
        self._by_node = InvertedIndex[str]()
        """The bound pods of the default queue, whichever shard they are shown in."""
        self._needs = ShardNeeds(scope, cache, self._has_place)
        self._withheld: dict[Named, KubernetesObject] = {}
        self._unseen: dict[Named, str] = {}
        """The UIDs of the objects that the scope does not show."""
        self._new_places: set[str] = set()
        self._wanted: set[Named] = set()
        self._fetches = WorkQueue[Named]("shard")
        self._under_way: dict[Kind, dict[str, int]] = {kind: {} for kind in self._needs.rules}
        """By UID, the version of the last event that Kopf has been given and has not delivered."""
        for kind in (one.kind for one in watches.resources):
            if kind in BY_LABEL:
                watches[kind].selector = scope.shard.selector
            elif kind in self._needs.rules:
                watches[kind].listed_after = tuple(one for one in LISTED_AFTER.get(kind, (Node,)) if one in watches)
                watches[kind].drops = partial(self._drops, kind)

    def jobs(self) -> list[Coroutine[None, None, None]]:
        """Return what is to run until it is cancelled."""
        return [self._fetches.work(self._fetch) for _ in range(FETCHERS)]

    def set_led_shards(self, shards: frozenset[str] | None) -> None:
        """Take in the pending pods of all other shards than these; with None, of no other shard."""
        before, self._needs.led_shards = self._needs.led_shards, shards
        for place in self._left_out.places(shard_needs.SHARD_PLACE) if shards != before else ():
            if self._needs.is_leaderless(place.removeprefix(shard_needs.SHARD_PLACE)):
                self._want_place(place)

    def observe(self, kind: Kind, event: str | None, raw: Raw) -> None:
        """Take in one watch event; its type is None for an entry of a list."""
        under_way, uid = self._under_way.get(kind), raw["metadata"]["uid"]
        if under_way and under_way.get(uid) == version_of(raw):
            del under_way[uid]
        super().observe(kind, event, raw)

    def learn(self, answer: Raw) -> None:
        """Take in the answer to a write, unless its echo would never come."""
        is_selected = answer.get("kind") in {kind.__name__ for kind in BY_LABEL}
        if not is_selected or self._scope.shard.has(answer["metadata"].get("labels") or {}):
            super().learn(answer)

    def listed(self, resource: Resource, uids: frozenset[str]) -> None:
        """Let go of what is not in a whole list any more."""
        kind = resource.kind
        self._under_way.get(kind, {}).clear()
        self._left_out.keep_only(kind, uids)
        hidden = {**self._unseen, **{name: value.metadata.uid for name, value in self._withheld.items()}}
        for (other, key), uid in hidden.items():
            if other is kind and uid not in uids:
                self._drop(kind, key, uid)
        super().listed(resource, uids)

    def is_left_out(self, kind: Kind, key: ObjectKey, uid: str) -> bool:
        """Whether the object was seen, and is rightly not in the cache."""
        omission = self._left_out.get(kind, key)
        is_omitted = omission is not None and omission.uid == uid
        return is_omitted or self._unseen.get((kind, key)) == uid or (kind, key) in self._withheld

    def _has_place(self, place: str) -> bool:
        return self._nodes.has(place) or self._pools.has(place) or self._queues.has(place)

    def _drops(self, kind: Kind, line: bytes) -> bool:
        """Deal with an event that is still on the wire, if it concerns an object that is not needed."""
        event = orjson.loads(line)
        raw, under_way = event["object"], self._under_way[kind]
        uid = raw["metadata"]["uid"]
        if uid in under_way or not self._leaves_out(kind, raw):
            under_way[uid] = version_of(raw)
            return False
        if event["type"] == "DELETED":
            self._left_out.forget(kind, raw_key(raw), uid)
        return True

    def _leaves_out(self, kind: Kind, raw: Raw) -> bool:
        key, uid = raw_key(raw), raw["metadata"]["uid"]
        known = self._cache.get(kind, key) or self._withheld.get((kind, key))
        stays = known is not None and known.metadata.uid == uid and kind is not HoldSet
        if stays or (places := self._needs.places_elsewhere(kind, raw)) is None:
            return False
        if kind is HoldSet:
            # Another shard has taken it over with its node.
            self._forget(kind, key, uid)
        self._left_out.note(kind, key, Omission(uid, places))
        return True

    def _take(self, kind: Kind, event: str | None, raw: Raw) -> Novelty:
        if kind in self._needs.rules:
            if self._leaves_out(kind, raw):
                return Novelty.NOTHING
            self._left_out.forget(kind, raw_key(raw), raw["metadata"]["uid"])
        known = self._cache.get(Pod, raw_key(raw)) if kind is Pod else None
        novelty = super()._take(kind, event, raw)
        if known is not None and not known.spec.node_name and novelty is Novelty.NEWS:
            self._leave_out_if_bound_elsewhere(raw)
        return novelty

    def _leave_out_if_bound_elsewhere(self, pod: Raw) -> None:
        """Let go of a pod of another scheduler, which was needed only while it could have come to the shard's nodes."""
        is_foreign = not self._scope.schedules(pod["spec"].get("schedulerName", ""))
        if is_foreign and (places := self._needs.places_elsewhere(Pod, pod)) is not None:
            self._forget(Pod, raw_key(pod), pod["metadata"]["uid"])
            self._left_out.note(Pod, raw_key(pod), Omission(pod["metadata"]["uid"], places))

    def _keep(self, value: KubernetesObject, event: str | None) -> Novelty:
        kind, key = name = type(value), key_of(value)
        known = self._cache.get(kind, key) or self._withheld.get(name)
        if event is not None and known is not None and version(value) < version(known):
            return Novelty.NOTHING
        if not (isinstance(value, Queue) and self._scope.shard.has(value.metadata.labels)):
            # First, since the pods of a group are scheduled once it exists.
            self._follow(value)
        seen = self._scope.seen(value)
        if seen is None:
            self._forget(kind, key, (known or value).metadata.uid)
            self._unseen[name] = value.metadata.uid
            return Novelty.NOTHING
        self._unseen.pop(name, None)
        if self._is_incomplete(seen) or name in self._withheld or self._is_with_other_shard(seen):
            self._withheld[name] = seen
            if isinstance(seen, Node):
                self._withhold_node(seen)
            return Novelty.NEWS
        self._want_companions(seen)
        return self._pass_on(seen, event)

    def _is_with_other_shard(self, value: KubernetesObject) -> bool:
        return isinstance(value, Node) and not self._scope.shard.may_fill(value)

    def _withhold_node(self, node: Node) -> None:
        if (shown := self._cache.get(Node, key_of(node))) is not None:
            # It has been away and back between two lists.
            super()._drop(Node, key_of(node), shown.metadata.uid)
            self.on_left(node.name)
        self.on_withheld(node)
        if not self._wanted and not self._is_with_other_shard(node):
            self._release()

    def _pass_on(self, value: KubernetesObject, event: str | None) -> Novelty:
        if isinstance(value, Queue):
            # Not earlier: while it is withheld, its pods would count as those of a deleted queue.
            self._follow(value)
        return super()._keep(value, event)

    def _drop(self, kind: Kind, key: ObjectKey, uid: str) -> None:
        self._left_out.forget(kind, key, uid)
        known = self._cache.get(kind, key) or self._withheld.get((kind, key))
        if self._unseen.get((kind, key)) == uid:
            del self._unseen[kind, key]
            known = Queue(ObjectMeta(name=key.name, uid=uid)) if kind is Queue else None
        self._forget(kind, key, uid)
        if known is not None and known.metadata.uid == uid:
            self._follow(known, is_gone=True)

    def _forget(self, kind: Kind, key: ObjectKey, uid: str) -> None:
        known = self._cache.get(kind, key) or self._withheld.get((kind, key))
        if known is None or known.metadata.uid != uid:
            return
        self._withheld.pop((kind, key), None)
        indexes = {Node: self._nodes, ResourceSlice: self._pools, Queue: self._queues, Pod: self._members}
        if kind in indexes:
            indexes[kind].set(key, ())
        if kind is Pod:
            self._by_node.set(key, ())
        elif kind is Node:
            self.on_left(key.name)
        super()._drop(kind, key, uid)

    def _is_incomplete(self, value: KubernetesObject) -> bool:
        """Count a node, pool or Queue as the shard's; return whether it is new, and something of it is left out."""
        if isinstance(value, Node):
            index, place = self._nodes, shard_needs.node_place(value.name)
        elif isinstance(value, ResourceSlice):
            index, place = self._pools, shard_needs.pool_place(value.spec.driver, value.spec.pool.name)
        elif isinstance(value, Queue):
            index, place = self._queues, shard_needs.queue_place(value.name)
        else:
            return False
        return index.set(key_of(value), (place,)) and self._want_place(place)

    def _follow(self, value: KubernetesObject, *, is_gone: bool = False) -> None:
        """Judge the pods again whose shard the object changes, and fetch those that may be needed now."""
        keys: list[ObjectKey] = []
        for name in sorted(self._scope.follow(value, is_gone=is_gone)):
            if isinstance(value, Queue):
                keys += (pod.key for pod in self._cache.of_kind(Pod) if kept_queue(pod) == name)
                continue
            if isinstance(value, Node):
                keys += self._by_node.keys_with(name)
                continue
            keys += self._members.keys_with(name)
            shard = self._scope.named_by(name)
            if shard in {"", self._scope.shard.name} or self._needs.is_leaderless(shard):
                self._want_place(shard_needs.speaker_place(name))
        for key in keys:
            if (pod := self._cache.get(Pod, key)) is not None:
                self._keep(pod, None)

    def _want_companions(self, value: KubernetesObject) -> None:
        """Fetch the claims and the BindRequest of a pod, and the pod of a BindRequest, if they came first."""
        companions: list[Named] = []
        if isinstance(value, Pod):
            self._members.set(value.key, speakers_of(value))
            self._by_node.set(value.key, (value.spec.node_name,) if kept_queue(value) == DEFAULT_QUEUE else ())
            special = value.status.extended_resource_claim_status
            names = [ObjectKey(value.key.namespace, special.resource_claim_name)] if special is not None else []
            companions = [(ResourceClaim, key) for key in (*claim_keys(value).values(), *names)]
            companions.append((BindRequest, value.key))
        elif isinstance(value, BindRequest) and not value.has_ended:
            companions = [(Pod, value.pod_key)]
        for name in companions:
            if self._left_out.get(*name) is not None:
                self._want(name)

    def _want_place(self, place: str) -> bool:
        """Fetch what is left out at the place; return whether there is anything."""
        if not self._left_out.has_any_at(place):
            return False
        self._new_places.add(place)
        self._want(SEARCH)
        return True

    def _want(self, name: Named) -> None:
        self._wanted.add(name)
        self._fetches.add(name)

    async def _fetch(self, name: Named) -> None:
        """Raises `ApiError`, and is repeated then."""
        if name == SEARCH:
            places, self._new_places = self._new_places, set()
            for found in list(self._left_out.at(places)):
                self._want(found)
        else:
            await self._read(*name)
        self._wanted.discard(name)
        if not self._wanted and self._withheld:
            self._release()

    async def _read(self, kind: Kind, key: ObjectKey) -> None:
        while (asked := self._left_out.get(kind, key)) is not None:
            if (raw := await get_or_none(self._api, BY_KIND[kind].object_path(key))) is None:
                self._left_out.forget(kind, key, asked.uid)
                return
            # Otherwise the watch has reported something that may be newer than the answer.
            if self._left_out.get(kind, key) == asked:
                self._left_out.forget(kind, key)
                self._take(kind, "MODIFIED", raw)
                return

    def _release(self) -> None:
        due = [name for name, value in self._withheld.items() if not self._is_with_other_shard(value)]
        withheld = {name: self._withheld.pop(name) for name in due}
        for value in sorted(withheld.values(), key=lambda one: isinstance(one, Node)):
            self._pass_on(value, None)
        if nodes := sum(kind is Node for kind, _ in withheld):
            _log.info("nodes have joined the shard", nodes=nodes)

"""Judges each change that the API server stores. It reads plain objects, and imports nothing of the operator."""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from http import HTTPStatus
from math import ceil

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Gang, Member, card, gpus, has, loads
from dra_histories.checker.outages import OUTAGE
from dra_histories.checker.room import excess_faults
from dra_histories.manifests import DRIVER
from dra_histories.plans import RIVAL
from dra_soak.checker.eviction_rights import DRAINED, NEVER_STARTED, SETUP_SECONDS, EvictionRights, has_ended
from dra_soak.checker.shared_nodes import SharedNodes
from dra_soak.checker.trouble import Trouble, moments
from dra_soak.checker.volumes import has_needed_attachment
from dra_soak.kubelet import claim_names
from dra_soak.stored import (
    Stored,
    decision_of,
    devices_of,
    exceeds_a_limit,
    is_being_deleted,
    is_binding,
    is_launched,
    live_machines,
)

Faults = Iterator[tuple[str, str]]


class Safety:
    """Listens after the world, whose books therefore have the change. `broken` takes an invariant and a sentence."""

    def __init__(self, world, trouble: Trouble, broken: Callable[[str, str], None], counts: Counter) -> None:
        self._world, self._trouble, self._broken, self._counts = world, trouble, broken, counts
        self._stored: Stored = world.stored
        self._books: Books = world.books
        self.rights = EvictionRights(world.history, world.books, trouble, partial(has_needed_attachment, world.stored))
        self.shared = SharedNodes(world, counts)
        self._plugin_gpus: dict[str, int] = {}
        self._to_undo: dict[str, set[str]] = {}
        """By a claim's UID, the pods whose Binding was refused while it was reserved for them, as it is still."""
        self._unreported: set[str] = set()
        """The pods whose bind has failed, until the scheduler shows that it knows."""
        self._placed: set[str] = set()
        """The pods that have had a BindRequest which was more than a promise."""
        world.evicted = self._evicted
        self.add({"Pod": self._pod, "ResourceClaim": self._claim, "NodeClaim": self._node_claim})
        self._stored.listen("BindRequest", self._request)
        self._stored.listen("Node", self._node)

    def add(self, judges: Mapping[str, Callable[[dict | None, dict | None], Faults | None]]) -> None:
        """Show each change of a kind to its judge."""
        for kind, judge in judges.items():
            self._stored.listen(kind, lambda old, new, judge=judge: self._tell(judge(old, new) or ()))

    def answered(self, _: str, path: str, __: bytes | None, status: int) -> None:
        """Take note of a request of the operator."""
        if status >= HTTPStatus.BAD_REQUEST and path.endswith("/binding"):
            pod = self._stored.get("Pod", *self._stored.server.place_of(path)[1])
            for claim in self._stored.claims_of(pod) if pod else ():
                if claim and _is_reserved(claim, pod):
                    self._to_undo.setdefault(claim["metadata"]["uid"], set()).add(pod["metadata"]["uid"])

    def _tell(self, faults: Faults) -> None:
        for invariant, text in faults:
            self._broken(invariant, text)

    def _views(self) -> Iterator[Books]:
        self._books.now = now = self._world.now
        return moments(self._world.history, self._books, self._trouble.oldest_view(now))

    def _node(self, _: dict | None, new: dict | None) -> None:
        if new is not None and ((node := self._books.nodes[new["metadata"]["name"]]).way or not node.has_dra):
            self._plugin_gpus[node.name] = node.gpus

    def _request(self, old: dict | None, new: dict | None) -> None:
        self.rights.see(self._world.now, old, new)
        spec = (new or old)["spec"]
        pod, raw = self._books.pods.get(spec["podName"]), self._pod_of(new or old)
        is_open = new is not None and not has_ended(new)
        # A withdrawn request holds as little as a deleted one.
        holds = is_open and not spec.get("promise", {}).get("expires", "").startswith("1970-01-01T00:00:00")
        if pod and raw and not pod.node and pod.is_nominated != holds:
            self._world.note(ev.Nominated(spec["podName"], spec["selectedNode"] if holds else "", "promise" in spec))
        if "promise" not in spec:
            self._placed.add(spec["podName"])
        has_failed = old and new and not has_ended(old) and not is_open and new["status"]["phase"] == "Failed"
        if new is None or is_open:
            self._unreported.discard(spec["podName"])
        if has_failed and pod and raw and not pod.node and "promise" not in spec:
            self._unreported.add(spec["podName"])
            for meta in (one["metadata"] for one in self._stored.claims_of(raw) if one):
                if spec["podUID"] in self._to_undo.get(meta["uid"], ()) and "deletionTimestamp" not in meta:
                    self._broken("leak", f"the bind of {spec['podName']} has failed, and keeps claim {meta['name']}")

    def _pod_of(self, request: dict) -> dict | None:
        raw = self._stored.get("Pod", request["metadata"]["namespace"], request["spec"]["podName"])
        return raw if raw and raw["metadata"]["uid"] == request["spec"].get("podUID") else None

    def _evicted(self, raw: dict) -> ev.Evicted:
        self._books.now = self._world.now
        pod = self._books.pods[raw["metadata"]["name"]]
        if self._is_drained(pod.node):
            eviction, why = ev.Evicted(pod.made.pod, DRAINED), ""
        elif raw["metadata"]["uid"] in self._world.unprepared:
            is_early = self._world.now < pod.bound_at + SETUP_SECONDS
            why = f"{pod.made.pod} is evicted while its node may still start it" * is_early
            eviction = ev.Evicted(pod.made.pod, NEVER_STARTED)
        else:
            eviction, why = self.rights.judge(pod, raw["metadata"]["uid"])
            said = {one["reason"] for one in raw["status"].get("conditions", ()) if one["type"] == "DisruptionTarget"}
            if not said:
                why = why or f"{pod.made.pod} is deleted without the condition DisruptionTarget"
            elif "EvictionByEvictionAPI" not in said:
                self._counts["evictions against a budget"] += 1
                why = why or self.rights.deletion_fault(pod, raw["metadata"]["uid"])
        self._counts["evictions"] += 1
        if why:
            self._broken("outage" if why.endswith(OUTAGE) else "right", why)
        return eviction

    def _is_drained(self, node: str) -> bool:
        if not node or node not in self._books.nodes or not node.startswith("pool-"):
            return False
        claim = self._stored.get("NodeClaim", "", node)
        return claim is None or "deletionTimestamp" in claim["metadata"]

    def _pod(self, old: dict | None, new: dict | None) -> Faults:
        if old and new and _bind_failure(new) not in (None, _bind_failure(old)):
            self._unreported.discard(new["metadata"]["name"])
        if is_binding(old, new):
            pod = self._books.pods[new["metadata"]["name"]]
            yield from self.shared.bound(pod, self._plugin_gpus.get(pod.node))
            if pod.gang.workload.is_rivals:
                return
            self._counts["binds"] += 1
            self._counts["guests: binds"] += pod.gang.workload.is_guest
            yield from self._devices(pod, new)
            yield from excess_faults(self._books, pod)
            if not any(_has_company(books, pod, self._unreported, self._placed) for books in self._views()):
                yield "part", f"{pod.made.pod} is bound, though the minimum of {pod.gang.name} was never decided"

    def _devices(self, pod: Member, raw: dict) -> Faults:
        name, claims = pod.made.pod, self._stored.claims_of(raw)
        if pod.node in self._plugin_gpus and claims[-1:] == [None]:
            # The name of the special claim of an earlier attempt cannot be taken out of the pod's status.
            claims.pop()
        for claim in claims:
            if not claim or not devices_of(claim) or not _is_reserved(claim, raw):
                yield "device", f"{name} is bound with a claim that is not allocated and reserved for it"
                return
        if pod.node in self._plugin_gpus and not pod.devices:
            if gpus(self._books.peers(pod)) > self._plugin_gpus[pod.node]:
                yield "device", f"{name} gets a GPU of {pod.node} that another pod has"
        elif len(pod.devices) != ceil(pod.made.gpus):
            yield "device", f"{name} asks for {pod.made.gpus} GPUs, and gets {len(pod.devices)} devices"
        yield from self._in_reach_and_free(pod, [device for claim in claims for device in devices_of(claim)])
        if pod.devices and all({*map(card, pod.devices)} & {*_tainted(books, pod.node)} for books in self._views()):
            yield "device", f"{name} gets a tainted GPU of {pod.node}"
        if all(pod.node in books.nodes and books.nodes[pod.node].fault for books in self._views()):
            yield "device", f"{name} is bound to {pod.node}, which reports a fault"

    def _in_reach_and_free(self, pod: Member, devices: list[tuple[str, str, str]]) -> Faults:
        holders, is_share = self._holders(), pod.made.gpus < 1 and not pod.gang.workload.needs_mig
        for device in devices:
            if device[0] == DRIVER and device[1] != pod.node:
                yield "device", f"{pod.made.pod} is bound to {pod.node} with a GPU of {device[1]}"
            if len(holders[device]) > 1 and not (is_share and device[0] == DRIVER):
                yield "device", f"{'/'.join(device[1:])} is in use by {' and '.join(holders[device].values())}"
        if max(loads(self._books.peers(pod), pod.node).values(), default=0) > 1:
            yield "device", f"{pod.made.pod} gets a part of a GPU of {pod.node} that another pod has"

    def _holders(self) -> dict[tuple, dict[str, str]]:
        """Return for each device in use a pod of ours of each claim that has it."""
        holders: dict[tuple, dict[str, str]] = {}
        for raw in (one for one in self._stored.running_pods() if one["spec"]["schedulerName"] != RIVAL):
            for claim in filter(None, self._stored.claims_of(raw)):
                for device in devices_of(claim):
                    holders.setdefault(device, {})[claim["metadata"]["uid"]] = raw["metadata"]["name"]
        return holders

    def _claim(self, old: dict | None, new: dict | None) -> Faults:
        if new and (pods := self._to_undo.get(new["metadata"]["uid"])):
            pods &= {one["uid"] for one in new.get("status", {}).get("reservedFor", ())}
        for raw in self._stored.running_pods() if old and devices_of(old) else ():
            is_kept = new and devices_of(new) == devices_of(old) and _is_reserved(new, raw)
            if _is_reserved(old, raw) and not is_kept and old["metadata"]["name"] in claim_names(raw):
                yield "device", f"{raw['metadata']['name']} is bound, and loses its claim {old['metadata']['name']}"

    def _node_claim(self, old: dict | None, new: dict | None) -> Faults:
        if new and is_launched(new) and not (old and is_launched(old)):
            self._counts["machines"] += 1
            alive = live_machines(self._stored)
            replaced = {name for one in alive.values() for name in _replaced_by(one)}
            if exceeds_a_limit(self._stored, filter(is_launched, map(alive.get, alive.keys() - replaced))):
                yield "limit", f"{new['metadata']['name']} takes the NodePool over its limit"
        elif is_being_deleted(old, new) and not self._stored.is_ours:
            node, reason = old["metadata"]["name"], decision_of(old).get("reason")
            # The judge of removals says when an old node has waited long enough.
            pools = (one["spec"]["template"]["spec"] for one in self._stored.of("NodePool").values())
            is_timed = reason == ev.DRIFTED and any("terminationGracePeriod" in one for one in pools)
            if not (reason == ev.EXPIRED or is_timed) and all(_is_protected(books, node) for books in self._views()):
                yield "right", f"the NodeClaim {node} is deleted under a running gang, a guest or a pod of Kueue"
            if reason == ev.UNDERUTILIZED:
                for name in self._lone_pods_on(node):
                    yield "right", f"the NodeClaim {node} is consolidated under {name}, which does not come back"

    def _lone_pods_on(self, node: str) -> list[str]:
        """Return the pods without a controller that run on the node in every view that the scheduler may have."""
        bare = (one["metadata"] for one in self._stored.running_pods() if not one["metadata"].get("ownerReferences"))
        names = [one["name"] for one in bare]
        for books in self._views():
            names = [name for name in names if (pod := books.pods.get(name)) and pod.runs and pod.node == node]
        return names


def _is_reserved(claim: dict, pod: dict) -> bool:
    return any(one["uid"] == pod["metadata"]["uid"] for one in claim.get("status", {}).get("reservedFor", ()))


def _bind_failure(pod: dict) -> dict | None:
    conditions = pod.get("status", {}).get("conditions", ())
    return next((one for one in conditions if (one["type"], one.get("reason")) == ("PodScheduled", "BindFailed")), None)


def _replaced_by(claim: dict) -> list[str]:
    """A replacement is created before the nodes that it stands for are deleted, and takes their place in the limit."""
    return decision_of(claim, "replaces").get("nodeClaims", [])


def _tainted(books: Books, node: str) -> tuple[str, ...]:
    return books.nodes[node].tainted if node in books.nodes else ()


def _is_protected(books: Books, node: str) -> bool:
    gangs = (one.gang for one in books.pods.values() if one.runs and one.node == node)
    return any(
        one.workload.is_kueues or one.workload.is_guest or (one.is_whole and sum(one.floor.values()) > 1)
        for one in gangs
    )


def _is_decided(pod: Member) -> bool:
    return pod.runs or (pod.is_nominated and not pod.node)


def _has_company(books: Books, bound: Member, failed: set[str], placed: set[str]) -> bool:
    """Whether the pod's gang has its minimum in this view. A decision on an old view is newer than that view."""
    made, decided_now = bound.made, {one.made.pod for one in bound.gang.members if _is_decided(one)}
    if (gang := books.gangs.get(made.gang)) is None:
        return False
    if (pod := books.pods.get(made.pod)) is None:
        # A PodGroup can lag behind pods. Then a new pod is surplus, if the others have that minimum to this day.
        others = [one for one in gang.members if one.made.pod in decided_now]
        return has(others, _due(gang, gang.needs.minimum, bound)) or _lacks_only_failed_binds(bound, gang, failed)
    names = decided_now | {one.made.pod for one in gang.members if _is_decided(one) and one.made.pod in placed}
    decided = [one for one in gang.members if one is pod or one.runs or one.made.pod in names]
    return has(decided, _due(gang, gang.floor, bound))


def _due(gang: Gang, minimum: Mapping[str, int], bound: Member) -> dict[str, int]:
    """Return the minimum without the other parts that are created only once the rest runs."""
    return {part: count for part, count in minimum.items() if part == bound.made.part or part not in gang.needs.later}


def _lacks_only_failed_binds(bound: Member, earlier: Gang, failed: set[str]) -> bool:
    """Whether the minimum was decided, and still seems so while BindRequests lag behind pods."""
    gang, decided = bound.gang, [one for one in earlier.members if _is_decided(one)]
    names = failed & {one.made.pod for one in decided}
    seeming = [one for one in gang.members if _is_decided(one) or (not one.node and one.made.pod in names)]
    return has(decided, _due(earlier, earlier.floor, bound)) and has(seeming, _due(gang, gang.floor, bound))

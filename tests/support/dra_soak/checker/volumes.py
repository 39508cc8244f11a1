"""Judges binds and the changes of volumes, and says where waiting pods could have theirs."""

from collections import Counter
from collections.abc import Iterator
from math import ceil, inf

from dra_apiserver.object_store import key_of
from dra_builders.storage_manifests import ZONE
from dra_histories.checker.books import Gang
from dra_histories.manifests import NAMESPACE
from dra_soak.cluster_objects import MACHINE_ZONE
from dra_soak.storage.storage_plans import PROVISIONED, StoragePlan
from dra_soak.stored import CLAIM, VOLUME, Stored, is_binding, volume_claim_keys

Key = tuple[str, str]
Faults = Iterator[tuple[str, str]]


class VolumeJudge:
    def __init__(self, stored: Stored, counts: Counter) -> None:
        self._stored, self._counts = stored, counts
        self.by_kind = {"Pod": self._pod, VOLUME: self._volume}

    def _pod(self, old: dict | None, new: dict | None) -> Faults:
        if not is_binding(old, new) or not (keys := volume_claim_keys(new)):
            return
        stored, name, node = self._stored, new["metadata"]["name"], new["spec"]["nodeName"]
        for key in keys:
            claim = stored.get(CLAIM, *key)
            if claim is None or (volume := _volume_of(stored, claim)) is None:
                yield "volume", f"{name} is bound before its claim {key[1]}"
                continue
            self._counts[f"volumes: {claim['spec']['storageClassName']}"] += 1
            if (found := stored.get("Node", "", node)) and not _reaches(found["metadata"]["labels"], volume):
                yield "volume", f"{name} is bound to {node}, which does not reach {volume['metadata']['name']}"
            if _is_exclusive(claim) and len(users := _users(stored, key)) > 1:
                yield "volume", f"the claim {key[1]} is in use by {' and '.join(users)}"
        if len(_attached(stored, node)) > _attach_limit(stored, node):
            yield "volume", f"{name} takes {node} over its attach limit"

    def _volume(self, old: dict | None, new: dict | None) -> Faults:
        if not old or not new or not (before := old["spec"].get("claimRef")):
            return
        name, after = old["metadata"]["name"], new["spec"].get("claimRef")
        if after and after["uid"] != before["uid"]:
            yield "volume", f"{name} is given to {after['name']}, though {before['name']} has it"
        elif not after and old["status"]["phase"] == "Bound":
            yield "volume", f"{name} is bound, and is taken from {before['name']}"


def has_needed_attachment(stored: Stored, victim: str, preemptor: str) -> bool:
    """Whether the victim has a volume of its own on a node whose attach limit keeps the preemptor out."""
    leaving, coming = (stored.get("Pod", NAMESPACE, name) for name in (victim, preemptor))
    if leaving is None or coming is None:
        return False
    node, wanted = leaving["spec"]["nodeName"], {*volume_claim_keys(coming)}
    is_full = len(_attached(stored, node) | wanted) > _attach_limit(stored, node)
    return is_full and bool({*volume_claim_keys(leaving)} - wanted)


def can_mount(stored: Stored, storage: StoragePlan | None, gang: Gang, count: int, free: dict[str, int]) -> bool:
    """Whether so many waiting pods of the gang have GPUs and volumes on these nodes, which need not exist yet."""
    if storage is None or gang.workload.workload not in storage.workloads:
        return True
    waiting = [one.made for one in gang.members if not one.node]
    pods = filter(None, (stored.get("Pod", NAMESPACE, one.pod) for one in waiting))
    keys = [key for one in pods for key in volume_claim_keys(one)]
    claims = [
        one for key in keys if (one := stored.get(CLAIM, *key)) and not (_is_exclusive(one) and _users(stored, key))
    ]
    each = max((ceil(one.gpus) for one in waiting), default=0) or 1
    attached = {node: _attached(stored, node) for node in free}

    def places(claims: list[dict], chosen: list[tuple[Key, str, str]]) -> bool:
        """`chosen` has a claim, its node and its volume for each pod that is placed."""
        if len(chosen) == count or len(chosen) + len(claims) < count:
            return len(chosen) == count
        key = key_of(claims[0])
        for node, gpus in free.items():
            there = [*(one[0] for one in chosen if one[1] == node), key]
            if len(there) * each <= gpus and len({*there, *attached[node]}) <= storage.attach_limit:
                options = _options(stored, claims[0], node, chosen)
                if any(places(claims[1:], [*chosen, (key, node, one)]) for one in options):
                    return True
        return places(claims[1:], chosen)

    return places(claims, [])


def _options(stored: Stored, claim: dict, node: str, chosen: list[tuple[Key, str, str]]) -> list[str]:
    """Return the volumes that the claim could have on the node; an empty name for one that is provisioned."""
    found = stored.get("Node", "", node)
    labels = found["metadata"]["labels"] if found else {ZONE: MACHINE_ZONE}
    earlier = [one for one in chosen if one[0] == key_of(claim)]
    if bound := _volume_of(stored, claim):
        volumes = [bound]
    elif claim["spec"]["storageClassName"] == PROVISIONED:
        # As with kube-scheduler, the pods that share an unbound claim get one node.
        return [""] * all(one[1] == node for one in earlier)
    elif earlier:
        volumes = [stored.get(VOLUME, "", earlier[0][2])]
    else:
        taken = {one[2] for one in chosen}
        volumes = [
            one for key, one in stored.of(VOLUME).items() if "claimRef" not in one["spec"] and key[1] not in taken
        ]
    return [one["metadata"]["name"] for one in volumes if _reaches(labels, one)]


def _volume_of(stored: Stored, claim: dict) -> dict | None:
    volume = stored.get(VOLUME, "", claim["spec"].get("volumeName", ""))
    return volume if volume and volume["spec"].get("claimRef", {}).get("uid") == claim["metadata"]["uid"] else None


def _reaches(labels: dict[str, str], volume: dict) -> bool:
    (term,) = volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"]
    return all(labels.get(one["key"]) in one["values"] for one in term["matchExpressions"])


def _is_exclusive(claim: dict) -> bool:
    return claim["spec"]["accessModes"] == ["ReadWriteOncePod"]


def _users(stored: Stored, key: Key) -> list[str]:
    return [one["metadata"]["name"] for one in stored.running_pods() if key in volume_claim_keys(one)]


def _attach_limit(stored: Stored, node: str) -> float:
    drivers = (stored.get("CSINode", "", node) or {}).get("spec", {}).get("drivers", ())
    return min((one["allocatable"]["count"] for one in drivers), default=inf)


def _attached(stored: Stored, node: str) -> set[Key]:
    return {key for one in stored.running_pods() if one["spec"]["nodeName"] == node for key in volume_claim_keys(one)}

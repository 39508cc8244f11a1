"""Counts the replicas of a service that could answer a request, by their controllers' labels and not by our code."""

from collections import Counter
from collections.abc import Iterable

from dra_controlplane.client import Json

LWS = "leaderworkerset.sigs.k8s.io/"
RAY_CLUSTER, RAY_ROLE = "ray.io/cluster", "ray.io/node-type"


def ready_replicas(pods: Iterable[Json]) -> int:
    """The number of whole groups of a LeaderWorkerSet, of Ray workers with a head, or of pods, that are ready."""
    ready = [pod["metadata"] for pod in pods if _is_ready(pod)]
    heads = {one["labels"][RAY_CLUSTER] for one in ready if one["labels"].get(RAY_ROLE) == "head"}
    members: Counter[tuple[object, int]] = Counter()
    for one in ready:
        labels = one["labels"]
        if f"{LWS}group-index" in labels:
            group = labels[f"{LWS}group-index"], labels[f"{LWS}template-revision-hash"]
            members[group, int(one["annotations"][f"{LWS}size"])] += 1
        elif RAY_CLUSTER not in labels or (labels[RAY_ROLE] == "worker" and labels[RAY_CLUSTER] in heads):
            members[one["uid"], 1] += 1
    return sum(count == size for (_, size), count in members.items())


def _is_ready(pod: Json) -> bool:
    conditions = {one["type"]: one["status"] for one in pod["status"].get("conditions", ())}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]

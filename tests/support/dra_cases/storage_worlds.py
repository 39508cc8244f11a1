"""Clusters from the shorthand, and the few steps that tests of volumes take in them."""

from dra_builders.shorthand import Json
from dra_builders.worlds import manifests
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import allocate, by_steps
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, Outcome
from dra_scheduling.wire import read


def with_objects(cluster: Cluster, **world: Json) -> Cluster:
    """Apply the objects to the cluster, and return it."""
    for raw in manifests(world):
        cluster.apply(read(raw))
    return cluster


def zoned_nodes(count: int) -> Json:
    """Return the nodes `n0`, `n1` and so on, alternately in the zones `z0` and `z1`."""
    return {f"n{number}": {"labels": {"host": f"n{number}", "zone": f"z{number % 2}"}} for number in range(count)}


def using(*claims: str) -> Json:
    """Return a pod with these claims, whose volumes are named alike in all pods."""
    volumes = [{"name": f"data{n}", "persistentVolumeClaim": {"claimName": claim}} for n, claim in enumerate(claims)]
    return {"volumes": volumes}


def pod_of(cluster: Cluster, name: str, namespace: str = "default") -> Pod:
    """Return a pod that must exist."""
    pod = cluster.pod(ObjectKey(namespace, name))
    assert pod is not None
    return pod


def decide(cluster: Cluster, name: str) -> Outcome:
    """Decide one pod, also inside a statement."""
    return allocate(cluster, pod_of(cluster, name), by_steps())[0]


def place(cluster: Cluster, name: str) -> Assignment:
    """Schedule a pod that must fit."""
    outcome = decide(cluster, name)
    assert isinstance(outcome, Assignment), outcome.message
    return outcome


def why_not(cluster: Cluster, name: str) -> str:
    """Return the message of a pod that must not fit."""
    outcome = decide(cluster, name)
    assert not isinstance(outcome, Assignment), outcome.node
    return outcome.message

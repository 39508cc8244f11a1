"""Pods whose labels say which rules by zone they have: they spread their app, keep an app out, or join one."""

from collections.abc import Mapping

from msgspec.structs import replace

from dra_builders.pod_terms import pod_affinity, spread_constraint
from dra_builders.shorthand import Json
from dra_builders.values import pod
from dra_scheduling.model.pods import Pod, PodSpec
from dra_scheduling.wire import read_as, write_value

ZONE = "topology.kubernetes.io/zone"
APP, KEEPS_OUT, JOINS = "app", "keeps-out", "joins"


def zone_terms(labels: Mapping[str, str]) -> Json:
    """Return the fields of the spec that these labels stand for."""
    spread, anti, affinity = (
        [{"by": ZONE, "of": {APP: labels[key]}}] if labels.get(key) else [] for key in (APP, KEEPS_OUT, JOINS)
    )
    return {
        "topologySpreadConstraints": list(map(spread_constraint, spread)),
        "affinity": {"podAffinity": pod_affinity(affinity), "podAntiAffinity": pod_affinity(anti)},
    }


def labelled(name: str, labels: Mapping[str, str], on: str = "") -> Pod:
    """Return a pod with these labels and their rules."""
    plain = pod(name, labels=labels, node_name=on)
    return replace(plain, spec=read_as(PodSpec, write_value(plain.spec) | zone_terms(labels)))


def app_pod(name: str, app: str = "web", *, on: str = "", keeps_out: str = "") -> Pod:
    """Return a pod that is spread over zones with the others of its app."""
    return labelled(name, {APP: app, KEEPS_OUT: keeps_out}, on)

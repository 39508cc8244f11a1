"""What the operators have in common: they merge parts into the manifests of objects that their workload owns."""

from collections.abc import Iterator, Mapping, Sequence
from functools import reduce
from typing import Any, NamedTuple

from dra_cli.manifests.names_and_uids import metadata_of, uid_of

Raw = Mapping[str, Any]
Runtimes = Mapping[tuple[str, str, str], Raw]
"""The runtime objects of the input by kind, namespace and name. The namespace of a cluster's own is empty."""


class UnknownPodsError(Exception):
    """The input does not tell which pods a workload has. The text follows the name of its kind."""


class Copies(NamedTuple):
    """Pods of an owner that differ in the number behind their name alone. They are counted before they are made."""

    owner: Raw
    prefix: str
    numbers: range
    layers: Sequence[Raw]

    def pods(self) -> Iterator[Raw]:
        """Yield their manifests."""
        for number in self.numbers:
            yield child_of(self.owner, "v1", "Pod", f"{self.prefix}-{number}", *self.layers)


def overlaid(*layers: Raw) -> Raw:
    """Return the layers merged, later ones over earlier ones. Items of lists are matched by their names."""
    return dict(reduce(_merged, layers, {}))


def child_of(owner: Raw, api_version: str, kind: str, name: str, *layers: Raw) -> Raw:
    """Return the manifest of an object that the owner controls."""
    namespace, own = owner["metadata"]["namespace"], owner["metadata"]["name"]
    uid = uid_of(owner["kind"], namespace, own)
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": own, "uid": uid, "controller": True}
    metadata = {"name": name, "namespace": namespace, "ownerReferences": [reference]}
    return overlaid(*layers, {"apiVersion": api_version, "kind": kind, "metadata": metadata})


def next_job(cron_job: Raw) -> Raw:
    """Return the Job that a valid CronJob creates next. It also has the CronJob's own keys, which apply to its pods."""
    spec, own = cron_job["spec"], cron_job["metadata"]
    keys = (
        {"metadata": {part: one.get(part) or {} for part in ("labels", "annotations")}}
        for one in (own, metadata_of(spec["jobTemplate"]))
    )
    layers = {"spec": {"suspend": spec.get("suspend")}}, {"spec": spec["jobTemplate"].get("spec")}
    job = child_of(cron_job, "batch/v1", "Job", f"{own['name']}-00000000", *keys, *layers)
    return overlaid(job, {"metadata": {"ownerReferences": [{"name": own["name"], "uid": own.get("uid") or None}]}})


def _merged(below: Any, above: Any) -> Any:  # noqa: ANN401  JSON
    if isinstance(below, Mapping) and isinstance(above, Mapping):
        return {**below, **{key: _merged(below.get(key), value) for key, value in above.items()}}
    if _has_names(below) and _has_names(above):
        return list(_merged(*({one["name"]: one for one in items} for items in (below, above))).values())
    return below if above is None else above


def _has_names(items: object) -> bool:
    return isinstance(items, list) and all(
        isinstance(one, Mapping) and isinstance(one.get("name"), str) for one in items
    )

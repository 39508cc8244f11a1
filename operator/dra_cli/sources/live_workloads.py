"""The workloads of a cluster, and the pods that they make. Those of custom kinds are known by what they own."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_kube.api import Json
from dra_kube.errors import ApiError
from dra_scheduling.jobs.opt_in import OPTED_IN_ANNOTATION
from dra_scheduling.model.metadata.guest_pods import GUEST_ANNOTATION
from dra_scheduling.settings.tenant_inputs import Guard, keys_with

WORKLOAD_PATHS = {
    **{kind: f"/api/v1/{kind.lower()}s" for kind in ("Pod", "ReplicationController")},
    **{kind: f"/apis/apps/v1/{kind.lower()}s" for kind in ("Deployment", "ReplicaSet", "StatefulSet", "DaemonSet")},
    **{kind: f"/apis/batch/v1/{kind.lower()}s" for kind in ("Job", "CronJob")},
}


class PodSource(NamedTuple):
    """A pod or pod template under the name of its top owner. `scheduler` is empty if it will need none again."""

    workload: str
    scheduler: str
    priority_class: str
    is_by_admission: bool


class LiveWorkload(NamedTuple):
    """An object that a user has created, and its next pod before admission.

    A pod without a known template stands for its successor, without its node and what the scheduler wrote on it.
    """

    name: str
    top: Json
    pod: Json

    @property
    def namespace(self) -> str:
        """That of both."""
        return str(self.pod["metadata"]["namespace"])


def pod_sources(objects: Sequence[Json]) -> Iterator[PodSource]:
    """Yield the unfinished ones among these objects of `WORKLOAD_PATHS`."""
    by_uid = {one["metadata"]["uid"]: one for one in objects}
    for one in objects:
        if _is_over(one):
            continue
        spec, owner = _template(one)["spec"], _controller(one)
        marks = {GUEST_ANNOTATION, OPTED_IN_ANNOTATION}.intersection(one["metadata"].get("annotations") or ())
        # A bound pod stands for a template that was not read.
        is_needed = not spec.get("nodeName") or (owner and owner["uid"] not in by_uid and not marks)
        yield PodSource(
            _top_name(one, by_uid),
            spec.get("schedulerName", "") if is_needed else "",
            spec.get("priorityClassName", ""),
            bool(marks),
        )


async def workloads_in(cluster: ExaminedCluster) -> list[LiveWorkload]:
    """Return the unfinished workloads. Raises `ApiError`."""
    objects = [
        {**one, "apiVersion": path.split("/", 2)[2].rpartition("/")[0], "kind": kind}
        for kind, path in WORKLOAD_PATHS.items()
        for one in await cluster.items(path)
    ]
    by_uid = {one["metadata"]["uid"]: one for one in objects}
    tops = [(one, _controller(one)) for one in objects if not _is_over(one)]
    tops = [(one, owner) for one, owner in tops if owner is None or owner["uid"] not in by_uid]
    custom: dict[str, Json] = {}
    for version, kind in {
        (owner["apiVersion"], owner["kind"]) for _, owner in tops if owner and "/" in owner["apiVersion"]
    }:
        # The scheduler does without an owner of an unknown kind, too.
        with suppress(ApiError):
            listed = await cluster.items(f"/apis/{version}/{plural_of(kind)}")
            custom |= {one["metadata"]["uid"]: {**one, "apiVersion": version, "kind": kind} for one in listed}
    return [
        LiveWorkload(_top_name(one, by_uid), custom.get(owner["uid"], one) if owner else one, _next_pod(one))
        for one, owner in tops
    ]


def plural_of(kind: str) -> str:
    """Return the resource of a kind of workload. All that the scheduler knows are this regular."""
    return f"{kind.lower()}s"


def _next_pod(value: Json) -> Json:
    own, template = value["metadata"], _template(value)
    if value["kind"] == "Pod":
        written = keys_with(Guard.OWN)
        notes = {key: text for key, text in (own.get("annotations") or {}).items() if key not in written}
        return {"metadata": own | {"annotations": notes}, "spec": template["spec"] | {"nodeName": ""}}
    reference = {key: value[key] for key in ("apiVersion", "kind")} | {"name": own["name"], "uid": own["uid"]}
    named = {"name": own["name"], "namespace": own["namespace"], "ownerReferences": [reference | {"controller": True}]}
    return {"metadata": template.get("metadata", {}) | named, "spec": template["spec"]}


def _template(value: Json) -> Json:
    template: Json = value["spec"].get("jobTemplate", value)["spec"].get("template", value)
    return template


def _is_over(value: Json) -> bool:
    status = value.get("status") or {}
    holding = {one["type"] for one in status.get("conditions") or () if one.get("status") == "True"}
    is_old_revision = value["kind"] == "ReplicaSet" and _controller(value) and value["spec"].get("replicas") == 0
    return bool(is_old_revision or {status.get("phase"), *holding} & {"Succeeded", "Complete", "Failed"})


def _controller(value: Json) -> Json | None:
    return next((one for one in value["metadata"].get("ownerReferences") or () if one.get("controller")), None)


def _top_name(value: Json, by_uid: Mapping[str, Json]) -> str:
    kind, name, seen = value["kind"], value["metadata"]["name"], set[str]()
    while (owner := _controller(value)) and owner["uid"] not in seen:
        seen.add(owner["uid"])
        kind, name, value = owner["kind"], owner["name"], by_uid.get(owner["uid"], value)
    return f"{kind} {value['metadata']['namespace']}/{name}"

"""The workloads that name a scheduler or a PriorityClass. Those of custom kinds are known by what they own."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from dra_kube.api import Json
from dra_scheduling.jobs.opt_in import OPTED_IN_ANNOTATION
from dra_scheduling.model.metadata.guest_pods import GUEST_ANNOTATION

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


def pod_sources(objects: Sequence[Json]) -> Iterator[PodSource]:
    """Yield the unfinished ones among these objects of `WORKLOAD_PATHS`."""
    by_uid = {one["metadata"]["uid"]: one for one in objects}
    for one in objects:
        if _is_over(one):
            continue
        pod = one["spec"].get("jobTemplate", one)["spec"].get("template", one)
        spec, owner = pod["spec"], _controller(one)
        marks = {GUEST_ANNOTATION, OPTED_IN_ANNOTATION}.intersection(one["metadata"].get("annotations") or ())
        # A bound pod stands for a template that was not read.
        is_needed = not spec.get("nodeName") or (owner and owner["uid"] not in by_uid and not marks)
        yield PodSource(
            _top_name(one, by_uid),
            spec.get("schedulerName", "") if is_needed else "",
            spec.get("priorityClassName", ""),
            bool(marks),
        )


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

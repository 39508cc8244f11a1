"""Knative and KServe, whose pods belong to Deployments, and the servers of JupyterHub, which have no owner.

A `canary` entry of KServe's Standard mode is a service of its own.
"""

from collections import Counter
from typing import ClassVar

from dra_scheduling.jobs.families import family
from dra_scheduling.jobs.families.family import (
    INFERENCE,
    GroupedBy,
    Kinds,
    Lifetime,
    OwnerKind,
    TrafficShare,
    WorkloadFamily,
)
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.workload_specs import CustomWorkload

KNATIVE_SERVICE_LABEL, KNATIVE_REVISION_LABEL = "serving.knative.dev/service", "serving.knative.dev/revision"
MAIN_REVISION_ANNOTATION = "dra-scheduler.dev/main-revision"
"""On the relay of Knative's Service: the revision that gets the most requests."""
KNATIVE_SERVICE = OwnerKind(
    "serving.knative.dev",
    "Service",
    GroupedBy.POD,
    "services",
    ("v1",),
    INFERENCE,
    is_relayed=True,
    routes_traffic=True,
    status_fields=("traffic",),
)
JUPYTER_MARKS = dict.fromkeys(("component", "app.kubernetes.io/component"), "singleuser-server")


class Serving(WorkloadFamily):
    """Inference services, of which each pod is a replica, except in a `MultiNodeModel`."""

    kinds: Kinds = (
        OwnerKind("serving.knative.dev", "Revision", GroupedBy.POD, priority_class=INFERENCE),
        KNATIVE_SERVICE,
        OwnerKind("serving.kserve.io", "InferenceService", GroupedBy.POD, priority_class=INFERENCE),
        OwnerKind(
            "serving.kserve.io",
            "LLMInferenceService",
            GroupedBy.POD,
            "llminferenceservices",
            ("v1alpha2", "v1alpha1"),
            INFERENCE,
            is_relayed=True,
        ),
    )
    lifetimes: ClassVar[dict[tuple[str, str], Lifetime]] = {(one.group, one.kind): Lifetime.SERVICE for one in kinds}
    works_below_minimum = True
    service_marks = JUPYTER_MARKS

    def replica(self, given: family.ReplicaInput) -> tuple[family.Replica, int]:
        """Return a replica of Knative's Service, which has a Deployment for each revision, or else of the owner."""
        if name := given.meta.labels.get(KNATIVE_SERVICE_LABEL):
            given = given._replace(owner=given.owner._replace(kind=KNATIVE_SERVICE.kind, name=name))
        replica, needed = super().replica(given)
        # Pods that were written by hand have no hash of their template.
        return replica._replace(revision=replica.revision or given.meta.labels.get(KNATIVE_REVISION_LABEL, "")), needed

    def parent(self, meta: ObjectMeta) -> OwnerReference | None:
        """Return the Service of a revision's Deployment. This saves the watches of Revisions and Configurations."""
        owner = meta.controller
        if owner is None or owner.kind != "Revision" or KNATIVE_SERVICE_LABEL not in meta.labels:
            return None
        return OwnerReference(owner.api_version, KNATIVE_SERVICE.kind, meta.labels[KNATIVE_SERVICE_LABEL])


def main_revision(service: CustomWorkload) -> str:
    """Return the revision that gets the most requests, the earlier one among equals; empty if none is routed."""
    percents = Counter[str]()
    for target in service.status.traffic:
        percents[target.revision_name] += target.percent or 0
    return min(+percents, key=lambda name: (-percents[name], name), default="")


def traffic_share(meta: ObjectMeta, main: str) -> TrafficShare:
    """Return the share of a pod's revision, given the `main_revision` of its service."""
    if KNATIVE_SERVICE_LABEL not in meta.labels:
        return TrafficShare.WHEN_READY
    if not main:
        return TrafficShare.UNKNOWN
    return TrafficShare.MOST if meta.labels.get(KNATIVE_REVISION_LABEL) == main else TrafficShare.LESS

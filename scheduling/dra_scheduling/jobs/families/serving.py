"""Knative and KServe, whose pods belong to Deployments, and the servers of JupyterHub, which have no owner."""

from typing import ClassVar

from dra_scheduling.jobs.families import family
from dra_scheduling.jobs.families.family import INFERENCE, GroupedBy, Kinds, Lifetime, OwnerKind, WorkloadFamily
from dra_scheduling.model.base import ObjectMeta, OwnerReference

KNATIVE_SERVICE_LABEL = "serving.knative.dev/service"
KNATIVE_SERVICE = OwnerKind(
    "serving.knative.dev", "Service", GroupedBy.POD, "services", ("v1",), INFERENCE, is_relayed=True
)


class Serving(WorkloadFamily):
    """Inference services, of which each pod is a replica."""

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
    service_marks = dict.fromkeys(("component", "app.kubernetes.io/component"), "singleuser-server")

    def replica(self, given: family.ReplicaInput) -> tuple[family.Replica, int]:
        """Return a replica of Knative's Service, which has a Deployment for each revision, or else of the owner."""
        if name := given.meta.labels.get(KNATIVE_SERVICE_LABEL):
            given = given._replace(owner=given.owner._replace(kind=KNATIVE_SERVICE.kind, name=name))
        return super().replica(given)

    def parent(self, meta: ObjectMeta) -> OwnerReference | None:
        """Return the Service of a revision's Deployment. This saves the watches of Revisions and Configurations."""
        owner = meta.controller
        if owner is None or owner.kind != "Revision" or KNATIVE_SERVICE_LABEL not in meta.labels:
            return None
        return OwnerReference(owner.api_version, KNATIVE_SERVICE.kind, meta.labels[KNATIVE_SERVICE_LABEL])

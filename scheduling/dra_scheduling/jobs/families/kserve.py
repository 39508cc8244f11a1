"""KServe's model on several nodes, by the rules of KServe 0.20: one Deployment for the head, and one for the workers.

Each edit of the InferenceService rolls out both, and workers join only the head of their own generation. So the pods
of one generation are one replica and one gang. `minReplicas` adds heads but no workers, so further heads are surplus.
"""

from typing import NamedTuple

from dra_scheduling.jobs.families.family import GangShape, MemberPlace, whole_number
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.crds.podgroups import SubGroup

INFERENCE_SERVICE = "InferenceService"
MODEL_GENERATION = "isvc.generation"
"""A label of both Deployments and of their pods, and of no predictor without a `workerSpec`."""
MODEL_HEAD, MODEL_WORKER = "head", "worker"


class MultiNodeModel(NamedTuple):
    """The `part` that a predictor's Deployment may be of such a model, and what the workers' Deployment says."""

    part: str
    workers: int | None = None
    """None if that Deployment is not known."""
    generation: str = ""

    def place(self, meta: ObjectMeta) -> MemberPlace | None:
        """Return the place of a pod, None if it serves alone. KServe creates the head's Deployment first."""
        own = meta.labels.get(MODEL_GENERATION, "")
        is_alone = self.workers == 0 and own == self.generation
        if is_alone or not (own or (self.workers and not self.generation)):
            return None
        return MemberPlace(self.part, self.part, gang=f"generation-{whole_number(own)}" if own else "")

    def shape(self, meta: ObjectMeta, had: int) -> GangShape | None:
        """Return the gang of a pod, None while its size is not known. An old one keeps the workers that it `had`."""
        if self.workers is None:
            return None
        is_earlier = whole_number(meta.labels.get(MODEL_GENERATION, "")) < whole_number(self.generation)
        workers = had if is_earlier else self.workers
        return GangShape(subgroups=(SubGroup(MODEL_HEAD, "", 1), SubGroup(MODEL_WORKER, "", workers)))


def worker_deployment(deployment: OwnerReference, top: OwnerReference) -> str:
    """Return the name that the workers' Deployment has, if this one is a predictor's; else an empty string."""
    if top.kind != INFERENCE_SERVICE or not top.api_version.startswith("serving.kserve.io/"):
        return ""
    name = f"{top.name}-predictor-{MODEL_WORKER}"
    return name if deployment.name == name or deployment.name.endswith("-predictor") else ""

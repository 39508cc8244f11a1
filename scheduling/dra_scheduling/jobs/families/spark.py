"""Spark, from its operator or from spark-submit. The driver creates and owns the executors, and labels all pods."""

from collections.abc import Mapping
from typing import ClassVar

from dra_scheduling.jobs.families.family import Kinds, MemberPlace, OwnerKind, Replacement, WorkloadFamily
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.pods import Pod

SPARK_APPLICATION, SPARK_ROLE = "spark-app-selector", "spark-role"
DRIVER, EXECUTOR = "driver", "executor"


class Spark(WorkloadFamily):
    """Spark applications, each one job with a minimum of 1: its driver. The operator copies its labels to the pods."""

    kinds: Kinds = (OwnerKind("sparkoperator.k8s.io", "SparkApplication"),)
    label = application_label = SPARK_APPLICATION
    vital: ClassVar[Mapping[str, frozenset[str]]] = {SPARK_ROLE: frozenset({DRIVER})}

    def place(self, meta: ObjectMeta, terms: OwnerTerms) -> MemberPlace | None:
        """Return no place for a driver that would have to wait for executors, which only it can create."""
        return None if terms.min_member and meta.labels.get(SPARK_ROLE) == DRIVER else super().place(meta, terms)

    def application(self, pod: Pod, terms: OwnerTerms) -> str:
        """Return the application's ID. Without a queue, pods of different priorities keep their own."""
        name = pod.metadata.labels[SPARK_APPLICATION]
        return name if terms.queue or not pod.spec.priority else f"{name}-priority-{pod.spec.priority}"

    def replacement(self, pod: Pod) -> Replacement | None:
        """Return that the driver asks for a new executor. A driver's own controller, if any, decides about it."""
        return Replacement.FREE if pod.metadata.labels.get(SPARK_ROLE) == EXECUTOR else None

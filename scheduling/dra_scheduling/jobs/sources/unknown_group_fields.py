"""Keeps the new pods of a group with an unknown field waiting, whatever its source."""

from msgspec.structs import replace

from dra_scheduling.basics.features import Features
from dra_scheduling.basics.mappings import exchange
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.unknown_fields import field_refusal, unknown_fields_in
from dra_scheduling.jobs.job import COMPOSITE_GROUP, Job, JobKey
from dra_scheduling.jobs.sources.kubernetes_podgroups import KubernetesTrees
from dra_scheduling.model.crds.podgroups import GroupObject


class UnknownGroupFields:
    """The refusals of such groups."""

    def __init__(self, features: Features) -> None:
        self._features = features
        self._refusals: dict[JobKey, Refusal] = {}

    def set_group(self, key: JobKey, group: GroupObject | None) -> None:
        """Take over a group, or with None forget it."""
        subject, fields = f"{key.kind} {key.namespace}/{key.name}", unknown_fields_in(group, self._features)
        exchange(self._refusals, key, field_refusal(subject, fields, self._features, ClusterEvent.POD))

    def applied_to(self, job: Job, trees: KubernetesTrees) -> Job:
        """Return the job with the refusal of any of its groups. It keeps its shape, so what runs stays a gang."""
        key = job.key
        if key.kind == COMPOSITE_GROUP:
            key = min((one for one in self._refusals if trees.root_of(one) == job.key), default=key)
        return replace(job, fault=self._refusals[key]) if key in self._refusals else job

"""What the labels and annotations of a pod or an owner set for its job. The keys are KAI's."""

from functools import lru_cache

import msgspec
from msgspec.structs import astuple, replace

from dra_scheduling.basics.times import duration_of
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds import podgroups
from dra_scheduling.model.crds.podgroups import NO_CONSTRAINT, PREEMPTIBILITY_LABEL, QUEUE_LABEL, TopologyConstraint
from dra_scheduling.model.expiry import expiring

MIN_MEMBER_ANNOTATION = "kai.scheduler/batch-min-member"
MIN_SCALE_ANNOTATION = "autoscaling.knative.dev/min-scale"
SKIP_KEY = "kai.scheduler/skip-podgrouper"
SERVES_LABEL = "dra-scheduler.dev/serves"
SAFE_TO_DISRUPT_ANNOTATION = "kai.scheduler/safe-to-disrupt"
BOOLEANS = {
    **dict.fromkeys(("true", "True", "TRUE", "t", "T", "1"), "true"),
    **dict.fromkeys(("false", "False", "FALSE", "f", "F", "0"), "false"),
}
"""What Go reads as true and as false."""
# The field that each key sets. Of two keys for one field the later one wins.
LABEL_FIELDS = {
    QUEUE_LABEL: "queue",
    "project": "project",
    "priorityClassName": "priority_class",
    "ray.io/priority-class-name": "priority_class",
    PREEMPTIBILITY_LABEL: "preemptibility",
    SERVES_LABEL: "serves",
    SKIP_KEY: "skip",
}
ANNOTATION_FIELDS = {
    MIN_MEMBER_ANNOTATION: "min_member",
    "autoscaling.knative.dev/minScale": "min_scale",
    MIN_SCALE_ANNOTATION: "min_scale",
    "kai.scheduler/topology": "topology",
    "kai.scheduler/topology-required-placement": "required_level",
    "kai.scheduler/topology-preferred-placement": "preferred_level",
    "kai.scheduler/segment-size": "segment_size",
    "kai.scheduler/segment-topology-required-placement": "segment_required_level",
    "kai.scheduler/segment-topology-preferred-placement": "segment_preferred_level",
    "kai.scheduler/preemption-delay": "preemption_delay",
    "kai.scheduler/staleness-grace-period": "staleness_grace",
    SAFE_TO_DISRUPT_ANNOTATION: "safe_to_disrupt",
    SKIP_KEY: "skip",
}
RELAYED_LABELS = (QUEUE_LABEL, "project", "priorityClassName", PREEMPTIBILITY_LABEL, SERVES_LABEL)
_LABELS, _ANNOTATIONS = frozenset(LABEL_FIELDS), frozenset(ANNOTATION_FIELDS)
_NO_GANG = frozenset({"", "0", "1"})


class OwnerTerms(msgspec.Struct, frozen=True):
    """The settings of a job in labels and annotations, as they were written; empty means unset."""

    queue: str = ""
    project: str = ""
    priority_class: str = ""
    preemptibility: str = ""
    min_member: str = ""
    min_scale: str = ""
    topology: str = ""
    required_level: str = ""
    preferred_level: str = ""
    segment_size: str = ""
    segment_required_level: str = ""
    segment_preferred_level: str = ""
    preemption_delay: str = ""
    staleness_grace: str = ""
    skip: str = ""
    serves: str = ""
    safe_to_disrupt: str = ""

    @staticmethod
    def of(meta: ObjectMeta) -> OwnerTerms:
        """Return the terms of one object; `NO_TERMS` itself if it has none."""
        if _LABELS.isdisjoint(meta.labels) and _ANNOTATIONS.isdisjoint(meta.annotations):
            return NO_TERMS
        return _terms_of(*map(meta.labels.get, LABEL_FIELDS), *map(meta.annotations.get, ANNOTATION_FIELDS))

    def over(self, other: OwnerTerms) -> OwnerTerms:
        """Return these terms, with the other ones for what is unset here."""
        if self is NO_TERMS or other is NO_TERMS:
            return other if self is NO_TERMS else self
        return _merged(self, other)

    def below(self, parent: OwnerTerms) -> OwnerTerms:
        """Return an owner's terms together with its own owner's: the upper one's queue wins, else the lower one."""
        merged = self.over(parent)
        return replace(merged, queue=parent.queue) if parent.queue else merged

    def queue_name(self, *, reads_project: bool) -> str:
        """Return the queue, empty if none is named."""
        return self.queue or (self.project if reads_project else "")

    @property
    def relayed_labels(self) -> dict[str, str]:
        """The labels that say the same as these terms, of those that a relay carries."""
        return {key: value for key in RELAYED_LABELS if (value := getattr(self, LABEL_FIELDS[key]))}

    @property
    def constraint(self) -> TopologyConstraint:
        """The topology constraint; empty without a level."""
        found = TopologyConstraint(self.topology, self.required_level, self.preferred_level)
        return found if found.is_set else NO_CONSTRAINT

    @property
    def minimum(self) -> str:
        """How many pods need each other. Knative's scale counts replicas, which serve alone."""
        return self.min_member or (self.min_scale if self.serves == "false" else "")

    @property
    def asks_for_gang(self) -> bool:
        """Whether there is a constraint, or a minimum above 1 or one that cannot be read."""
        return self.minimum not in _NO_GANG or bool(self.required_level or self.preferred_level)

    @property
    def delay_seconds(self) -> float:
        """The preemption delay."""
        return max(duration_of(self.preemption_delay) or 0.0, 0.0) if self.preemption_delay else 0.0

    @property
    def grace_seconds(self) -> float | None:
        """The staleness grace period, None if unset."""
        return duration_of(self.staleness_grace)


NO_TERMS = OwnerTerms()


@expiring
@lru_cache(maxsize=1024)
def _merged(first: OwnerTerms, second: OwnerTerms) -> OwnerTerms:
    return OwnerTerms(*(own or rest for own, rest in zip(astuple(first), astuple(second), strict=True)))


@expiring
@lru_cache(maxsize=4096)
def _terms_of(*values: str | None) -> OwnerTerms:
    """Return the terms for the values of all known labels and then annotations; None stands for an absent one."""
    fields = (*LABEL_FIELDS.values(), *ANNOTATION_FIELDS.values())
    found = {field: value for field, value in zip(fields, values, strict=True) if value is not None}
    if found.get("preemptibility") not in podgroups.PREEMPTIBILITIES:
        found.pop("preemptibility", None)
    if found.get("serves") not in {"true", "false"}:
        found.pop("serves", None)
    found["safe_to_disrupt"] = BOOLEANS.get(found.get("safe_to_disrupt", ""), "")
    # A label passes no admission, so it must not grant the priority of the control plane.
    if found.get("priority_class", "").startswith("system-"):
        del found["priority_class"]
    return OwnerTerms(**found)

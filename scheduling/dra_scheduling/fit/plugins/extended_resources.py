"""Extended resources are served by a host's device plugin if it has one, and by DRA otherwise (KEP-5004)."""

from collections.abc import Sequence

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.fit.host import ResourceHost
from dra_scheduling.fit.pod_needs import PodNeeds
from dra_scheduling.fit.rule import OnlyRequests, ResourceRule, RuleView, Wanted


class ExtendedResources(OnlyRequests, ResourceRule[PodNeeds]):
    """Turns extended resources that the host does not offer into the special claim, if a DeviceClass serves them."""

    name = "ExtendedResources"
    part_of = "NodeResourcesFit"
    holds_for_group = True
    reads_only_room = True
    is_prerequisite = True

    def prepare(self, wanted: Wanted, _: RuleView) -> PodNeeds | None:
        """Return the needs of the pods, None if they request no extended resource."""
        return wanted.needs if wanted.has_devices and wanted.needs.extended else None

    def fit(self, prepared: PodNeeds, host: ResourceHost) -> Sequence[Refusal]:
        """Set the need on the host; refuse if neither the host nor a DeviceClass serves a resource."""
        need = prepared.on(host.offered, host.classes)
        if isinstance(need, Refusal):
            return (need,)
        host.need = need
        return ()

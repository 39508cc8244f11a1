"""Extended resources are served by a host's device plugin if it has one, and by DRA otherwise (KEP-5004)."""

from collections.abc import Sequence
from typing import ClassVar

from dra_scheduling.basics.reasons import Refusal
from dra_scheduling.fit.host import ResourceHost
from dra_scheduling.fit.pod_needs import PodNeeds
from dra_scheduling.fit.rule import ResourceRule, RuleView, Wanted
from dra_scheduling.model.pods import Pod


class ExtendedResources(ResourceRule[PodNeeds]):
    """Turns extended resources that the host does not offer into the special claim, if a DeviceClass serves them."""

    name: ClassVar[str] = "ExtendedResources"
    part_of: ClassVar[str] = "NodeResourcesFit"
    signs_only_spec: ClassVar[bool] = True
    reads_only_room: ClassVar[bool] = True
    is_prerequisite: ClassVar[bool] = True

    def signature(self, _: Pod, _view: RuleView) -> object:
        """Return nothing: requests and claims are already part of the class."""
        return None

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

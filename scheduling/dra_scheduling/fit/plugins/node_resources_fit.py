"""The pod's requests must fit into the free resources of the host."""

from collections.abc import Sequence
from functools import lru_cache

from dra_scheduling.basics.refusals import ClusterEvent, ReasonFacts, Refusal
from dra_scheduling.basics.resources import Resources, amount_text
from dra_scheduling.fit.host import ResourceHost
from dra_scheduling.fit.rule import ResourceRule, RuleView, Wanted
from dra_scheduling.model.pods import Pod

NO_ROOM_FOR_ALL = Refusal(
    reason="InsufficientResource",
    message="no instance type has room for all that the pod requests",
    wake=ClusterEvent.NODE | ClusterEvent.SUPPLY,
)


class NodeResourcesFit(ResourceRule[bool]):
    """Keeps pods off hosts with too little cpu, memory or any other resource that the host serves itself."""

    name = "NodeResourcesFit"
    holds_for_group = True
    signs_only_spec = True
    reads_only_room = True

    def signature(self, pod: Pod, _view: RuleView) -> object:
        """Return the fields that the pod's requests are computed from."""
        spec = pod.spec
        containers = [(one.name, one.resources, one.restart_policy) for one in spec.containers + spec.init_containers]
        return spec.overhead, spec.resources, len(spec.containers), containers

    def prepare(self, _: Wanted, __: RuleView) -> bool:
        """Return True: every pod takes at least one of the host's `pods`."""
        return True

    def fit(self, _: object, host: ResourceHost) -> Sequence[Refusal]:
        """Keep the machines with enough room; return one refusal for each lacking resource if there are none."""
        requests = host.need.node
        return () if host.require_room(requests) else shortages(requests, host) or (NO_ROOM_FOR_ALL,)


def shortages(requests: Resources, host: ResourceHost) -> list[Refusal]:
    """Return one refusal for each resource that no machine of the host has enough of."""
    return [
        host.shortage(name, wanted, free)
        for name, wanted in requests.items()
        if (free := host.most_free(name)) < wanted
    ]


@lru_cache(maxsize=4096)
def insufficient(name: str, wanted: int, left: int, wake: ClusterEvent) -> Refusal:
    """Return the refusal for a resource of which too little is `left`; amounts are in base units."""
    found = max(left, 0)
    return Refusal(
        reason="InsufficientResource",
        message=f"Insufficient {name}, needs {amount_text(name, wanted)}",
        wake=wake,
        found=found,
        found_text=f"{amount_text(name, found)} free at most",
        facts=ReasonFacts(resource=name, wanted=wanted),
    )

"""The hosts of a plan that have too little left for a pod, so that unlike pods need not each ask them all.

A plan only adds to a host, so what it has left when it refuses one pod bounds what it can give to any later one. For
pods with claims, only the instance types count whose devices may still serve such claims.
"""

from bisect import bisect_left
from functools import partial

from dra_scheduling.basics.resources import PODS
from dra_scheduling.provisioning.hosts.instance_types_host import unplanned_content
from dra_scheduling.provisioning.pending_pod import Content, PendingPod
from dra_scheduling.provisioning.planned_node import HostPlacement, PlanContext, PlannedNode


class _Ladder:
    """Amounts of one resource in ascending order, each with the hosts that have no more than that left, as bits."""

    __slots__ = ("_amounts", "_hosts")

    def __init__(self) -> None:
        self._amounts: list[int] = []
        self._hosts: list[int] = []

    def below(self, amount: int) -> int:
        step = bisect_left(self._amounts, amount)
        return self._hosts[step - 1] if step else 0

    def add(self, host: int, amount: int) -> None:
        step = bisect_left(self._amounts, amount)
        if self._amounts[step : step + 1] != [amount]:
            self._hosts.insert(step, self.below(amount))
            self._amounts.insert(step, amount)
        self._hosts[step:] = [hosts | host for hosts in self._hosts[step:]]

    def forget(self, host: int) -> None:
        others = ~host
        self._hosts = [hosts & others for hosts in self._hosts]


class ShortHosts:
    """The bounds that refusals have shown. Sets of hosts are bits, by their places in the plan."""

    def __init__(self, context: PlanContext) -> None:
        self._context = context
        self._ladders: dict[tuple[Content, str], _Ladder] = {}
        """By what claims ask for, which is empty for a bound that holds for all pods, and by resource."""

    def of(self, asked: PendingPod) -> int:
        """Return the hosts that are known to refuse the pod."""
        found = 0
        for content in self._contents(asked):
            for name, wanted in asked.pod_class.requests.items():
                if ladder := self._ladders.get((content, name)):
                    found |= ladder.below(wanted)
        return found

    def refused(self, place: int, host: PlannedNode, asked: PendingPod) -> None:
        """Keep the bound that explains the host's refusal of the pod, if there is one."""
        for content in self._contents(asked):
            types = host.types & ~host.denied.get(content, 0)
            if host.is_full or not types:
                self._add(place, content, PODS, 0)
                return
            for name, wanted in asked.pod_class.requests.items():
                is_of_node = name not in asked.pod_class.extended or host.offers(name)
                if is_of_node and (left := host.most_left(name, types)) < wanted:
                    self._add(place, content, name, left)
                    return

    def narrowed(self, place: int, host: PlannedNode, asked: PendingPod, placement: HostPlacement) -> None:
        """Close a written NodeClaim to claims that only some of its types would serve, since all of them have to."""
        found, content = placement.allotment, unplanned_content(asked, self._context)
        is_proved = found and found.pruned and not (found.unfinished or placement.need.allowed)
        is_general = placement.requirements == host.requirements and not host.may_regain_devices
        if content and is_proved and is_general and host.is_written:
            self._add(place, content, PODS, 0)

    def _contents(self, asked: PendingPod) -> tuple[Content, ...]:
        content = unplanned_content(asked, self._context)
        return ((), content) if content else ((),)

    def _add(self, place: int, content: Content, name: str, left: int) -> None:
        ladder = self._ladders.setdefault((content, name), _Ladder())
        if not ladder.below(left + 1) >> place & 1:
            ladder.add(1 << place, left)
            self._context.journal.note_private(partial(ladder.forget, 1 << place))

"""The rounds of a plan whose pods depend on each other: a pod that is placed may open a domain for a refused one."""

from collections.abc import Callable, Hashable, Iterator, Sequence
from itertools import groupby

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.provisioning.result import Nomination
from dra_scheduling.provisioning.topology.plan_topology import PlanTopology, PoolDomains

Verdict = Nomination | tuple[Refusal, ...]
Verdicts = dict[PendingPod, Verdict]
"""The last verdict on each pod; pods that have a host are in the order in which they got it."""


class Rounds:
    """The rounds of one plan, which fill `verdicts`. The methods yield after each pod that was tried."""

    def __init__(self, topology: PlanTopology, verdicts: Verdicts) -> None:
        self._topology = topology
        self.verdicts = verdicts

    def by_priority(
        self, pods: Sequence[PendingPod], place: Callable[[PendingPod], Verdict], stages: Sequence[PoolDomains]
    ) -> Iterator[None]:
        """Place the pods of one priority after the other, together with those that were refused before.

        A pod that is still refused at the end of a stage cannot use the empty domains, so the next stage drops them.
        """
        left: list[PendingPod] = []
        for _, same in groupby(pods, key=lambda one: one.pod.spec.priority):
            left += same
            for stage in stages:
                self._topology.pool_domains = stage
                yield from self.until_stable(left, place, self._topology.group_of)
            left = self._unplaced(left)

    def until_stable(
        self,
        pods: Sequence[PendingPod],
        place: Callable[[PendingPod], Verdict],
        group_of: Callable[[PendingPod], Hashable],
    ) -> Iterator[None]:
        """Try the pods until a round places none. A refusal holds for the rest of the pod's group in its round."""
        left = {one: group_of(one) for one in self._unplaced(pods)}
        count = 0
        while count != (count := len(left)):
            refused: dict[Hashable, Verdict] = {}
            for asked, group in list(left.items()):
                if group in refused:
                    self.verdicts[asked] = refused[group]
                    continue
                self.verdicts.pop(asked, None)
                verdict = self.verdicts[asked] = place(asked)
                if isinstance(verdict, Nomination):
                    del left[asked]
                else:
                    refused[group] = verdict
                yield

    def _unplaced(self, pods: Sequence[PendingPod]) -> list[PendingPod]:
        return [one for one in pods if not isinstance(self.verdicts.get(one), Nomination)]

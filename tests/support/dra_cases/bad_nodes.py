"""A world in which the binds to some nodes fail."""

from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_cases.restarted_worlds import RestartedWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.events import DisruptionWrites
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.disruption import MarkNodeClaim
from dra_scheduling.model.crds.bind_faults import NOBODY_EVICTED
from dra_scheduling.model.crds.bindrequests import FAILED, BindRequestStatus
from dra_scheduling.model.pods import PodCondition

REFUSED = "could not create pods/binding default/p (403 Forbidden): no"


class BadNodes(RestartedWorld):
    """Binds to the `bad` nodes fail with a reason, as does their dry run if that is a refusal. The others succeed."""

    def __init__(self, world, bad, reason=REFUSED, restart="never", **settings):
        super().__init__(world, SchedulerSettings(**settings), restart)
        self.bad, self.reason = set(bad.split()), reason
        self.tried, self.times, self.bought, self.evicted = [], [], [], []
        self.disrupted = {}

    def run(self, seconds=0.0):
        found = super().run(seconds)
        for steps in (one.disruption for one in found if one.disruption):
            marks = (step for step in steps if isinstance(step, MarkNodeClaim))
            self.disrupted |= {mark.claim.name: mark.record.message for mark in marks}
            self.observe(DisruptionWrites(frozenset()))
        for order in (order for one in found for order in one.node_claims):
            self.bought.append(self.now - NOW)
            self.write_node_claim(order.claim)
        return found

    def play(self, seconds=3600, tries=1000):
        """Answer decisions until no pod waits, or after so many seconds or tries; return the nodes of the pods."""
        end = self.now + seconds
        self.run()
        while self.now < end and len(self.tried) < tries and not all(pod.spec.node_name for pod in self.pods):
            if requests := [one for one in self.requests.values() if not one.has_ended]:
                self._answer(requests)
                self.step()
            else:
                self.run(self.pause())
        return {pod.key.name: pod.spec.node_name for pod in self.pods}

    def fail(self, request, reason):
        status = BindRequestStatus(FAILED, reason, 1, request.metadata.generation, time_of(self.now))
        pod, shown = self.pod(request.spec.pod_name), PodCondition(type="PodScheduled", status="False")
        self.put(replace(request, status=status), replace(pod, status=replace(pod.status, conditions=(shown,))))

    def _answer(self, requests):
        """Answer the requests of one decision. Those of a gang fail together."""
        is_dry = requests[0].spec.promise is not None
        culprit = next((one for one in requests if one.spec.selected_node in self.bad), None)
        if is_dry and (culprit is None or self.reason != REFUSED):
            self.evicted += self.victims
            self.finish_evictions()
        else:
            self.tried.append("+".join(sorted({one.spec.selected_node for one in requests})))
            self.times.append(self.now - NOW)
            reason = f"{NOBODY_EVICTED}: {self.reason}" if is_dry else self.reason
            for one in requests:
                if culprit is None:
                    self.carry_out(one)
                else:
                    self.fail(one, reason if one is culprit else f"the gang failed: member x: {reason}")
        self.victims.clear()

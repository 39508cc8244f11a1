"""A cluster that is filled from the YAML shorthand and asked about its pods by name."""

from dra_builders.shorthand import Json
from dra_builders.worlds import manifests
from dra_loop.decide_pods import decide_pods
from dra_scheduling.allocation.claims.pod_claims import ResolvedClaims
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import read


class ShorthandCluster(Cluster):
    """For pods without claims, whose names are unique across namespaces."""

    def add(self, **world: Json) -> ClusterEvent:
        """Apply the objects; return what that could help."""
        change = ClusterEvent.NOTHING
        for raw in manifests(world):
            change |= self.apply(read(raw))
        return change

    def named(self, name: str) -> Pod:
        """Return the pod."""
        return next(pod for key, pod in self.placements.pods.items() if key.name == name)

    def class_of(self, name: str) -> PodClass:
        """Return the class of the pod."""
        found = self.pod_classes.class_of(self.named(name), ResolvedClaims(), self.classes)
        assert isinstance(found, PodClass)
        return found

    def place(self, **pods: Json) -> list[str]:
        """Add the pods and schedule all that are pending; return the node or the message of each."""
        self.add(pods=pods)
        outcomes = decide_pods(self).outcomes
        return [one.node if isinstance(one, Assignment) else one.message for one in outcomes]

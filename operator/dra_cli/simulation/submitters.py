"""The submitters of RayJobs. KubeRay creates one only once all pods of its cluster run."""

from collections.abc import Iterable, Iterator

from dra_cli.emulation.gang_labels import cluster_name
from dra_cli.simulation.api_server import SimulatedApi
from dra_scheduling.jobs.families.ray import RAY_JOB
from dra_scheduling.jobs.owners.owner_kinds import owner_kind
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import KubernetesObject


class LaterSubmitters:
    """Keeps back the submitters that were made from a RayJob's template. A real one belongs to a Job."""

    def __init__(self, api: SimulatedApi) -> None:
        self._api = api
        self.waiting: dict[ObjectKey, Pod] = {}
        self._awaited: dict[ObjectKey, list[ObjectKey]] = {}
        """By RayCluster, the pods that have had no place so far."""

    def without(self, objects: Iterable[KubernetesObject]) -> Iterator[KubernetesObject]:
        """Yield the objects but for these submitters."""
        for value in objects:
            if isinstance(value, Pod) and not value.spec.node_name and (owner := value.metadata.controller):
                if owner_kind(owner) is RAY_JOB:
                    self.waiting[ObjectKey(value.metadata.namespace, cluster_name(owner.name))] = value
                    continue
                if owner.kind == "RayCluster":
                    self._awaited.setdefault(ObjectKey(value.metadata.namespace, owner.name), []).append(value.key)
            yield value

    def create_due(self) -> None:
        """Create those whose cluster has a place for each pod."""
        for cluster in list(self.waiting):
            pods = self._awaited.get(cluster, [])
            while pods and self._api.cluster.placements.is_committed(pods[-1]):
                pods.pop()
            if not pods:
                self._api.put(self.waiting.pop(cluster))

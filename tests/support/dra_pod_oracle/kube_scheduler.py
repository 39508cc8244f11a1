"""kube-scheduler's plugins as a process that answers questions: tests/upstream/go/plugins."""

from collections.abc import Iterable

import msgspec

from dra_oracle.build import OracleError, build_plugins
from dra_oracle.kubernetes import GoProcess
from dra_oracle.world import Json
from dra_pod_oracle.world import Objects, PodWorld
from dra_scheduling.basics.scoring import StorageFit, scoring_named

GATES = {
    "TaintTolerationComparisonOperators": False,
    "UserNamespacesHostNetworkSupport": True,
    "VolumeBindMountOptions": True,
}
"""Unless a world switches them. The last two only make the API server keep the fields that need declared features."""


class Stored(msgspec.Struct, frozen=True):
    """Objects with the defaults of an API server, and the errors of its validation."""

    objects: tuple[Json, ...]
    invalid: tuple[str, ...] = ()


class Question(msgspec.Struct, frozen=True, kw_only=True):
    """A pod among stored objects. `refused` names a plugin by node that is taken to refuse it, whatever it says."""

    world: PodWorld
    objects: Objects
    pod: Json
    refused: dict[str, str] = {}


class Provision(msgspec.Struct, frozen=True):
    """A claim that would be provisioned, and the CSIStorageCapacity that it was checked against, if any."""

    claim: str
    capacity: str


class Evaluation(msgspec.Struct, frozen=True, kw_only=True):
    """Messages by node and refusing plugin, weighted scores by feasible node and plugin, and provisions by node."""

    refusals: dict[str, dict[str, str]]
    scores: dict[str, dict[str, int]]
    weights: dict[str, int]
    provisions: dict[str, tuple[Provision, ...]] = {}

    @property
    def best_node(self) -> str | None:
        """The node with the highest sum of scores; ties go by name."""
        return max(sorted(self.scores), key=lambda node: sum(self.scores[node].values()), default=None)


class KubeScheduler(GoProcess):
    """The running program; a context manager. Its methods raise `OracleError` where Kubernetes returns an error."""

    def __init__(self) -> None:
        super().__init__(build_plugins())

    def store(self, world: PodWorld, objects: Iterable[Json]) -> Stored:
        """The objects as an API server with the world's gates stores them."""
        return msgspec.convert(self._result(world, objects), Stored)

    def evaluate(self, question: Question) -> Evaluation:
        """What every plugin says of every node."""
        result = self._result(question.world, question.objects.values(), pod=question.pod, refused=question.refused)
        return msgspec.convert(result, Evaluation)

    def _result(self, world: PodWorld, objects: Iterable[Json], **more: object) -> object:
        configuration = {"gates": GATES | world.gates, "profile": _profile(world.settings)}
        answer = msgspec.json.decode(self.exchange({"configuration": configuration, "objects": list(objects), **more}))
        if "error" in answer:
            raise OracleError(answer["error"])
        return answer["result"]


def _profile(settings: Json) -> Json:
    """Our settings as a profile of a KubeSchedulerConfiguration."""
    affinity = dict(settings.get("topologyArgs", {}))
    constraints = affinity.pop("defaultConstraints", None)
    spread = {} if constraints is None else {"defaultingType": "List", "defaultConstraints": constraints}
    scoring = scoring_named(settings.get("profile", "kube"))
    rising = [{"utilization": 0, "score": 0}, {"utilization": 100, "score": 10}]
    volumes = {"shape": rising} if scoring.storage_fit is StorageFit.TIGHTEST else {}
    arguments = {"InterPodAffinity": affinity, "PodTopologySpread": spread, "VolumeBinding": volumes}
    scores = {
        "enabled": [{"name": name, "weight": weight} for name, weight in scoring.weights.items() if weight],
        "disabled": [{"name": name} for name, weight in scoring.weights.items() if not weight],
    }
    return {
        "plugins": {"score": scores},
        "pluginConfig": [{"name": name, "args": args} for name, args in arguments.items()],
    }

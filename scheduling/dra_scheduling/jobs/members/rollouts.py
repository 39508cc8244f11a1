"""The services that are being rolled out: those with replicas of several cohorts, of which one runs.

A cohort is a revision, or the extra groups of a LeaderWorkerSet, which go only after all others are updated. Any cohort
may be the one that stays, since a rollout can be undone.

Where a route divides the requests, as Knative's does, the revision that gets the most has the quota for as long as it
has pods. While the route is not known, that is the one that ran first: a canary is ready too, and may stay for good.
"""

from collections.abc import Callable, Iterable, Mapping
from enum import IntEnum
from itertools import accumulate, takewhile
from operator import attrgetter
from typing import NamedTuple

from dra_scheduling.basics.mappings import exchange
from dra_scheduling.jobs.families.built_in import DEPLOYMENT
from dra_scheduling.jobs.families.family import OwnerKind, TrafficShare
from dra_scheduling.jobs.families.leader_worker_set import HASHED_SET
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.kept_queues import is_loose
from dra_scheduling.jobs.members.membership import Membership
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.jobs.members.tenures import NOT_YET, started_at
from dra_scheduling.jobs.services import Replica, ServiceIndex, ServiceKey
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import Deployment, DeploymentSpec, OwnerObject


class RolloutRole(IntEnum):
    """What a replica is to a rollout. The lowest gets quota first."""

    SUCCESSOR = -1
    """It is one of as many as the service wants, and takes over the quota of an old one."""
    NONE = 0
    SURGE = 1


class Rollout(NamedTuple):
    """The pods of a service that are not terminating, and the `roles` of the replicas that came with the rollout."""

    service: ServiceKey
    kind: OwnerKind
    replicas: Mapping[Replica, list[ObjectKey]]
    roles: Mapping[Replica, RolloutRole]
    wanted: int
    """The replicas at its end; 0 if that is unknown."""
    has_spares: bool
    is_paused: bool
    canaries: frozenset[Replica] = frozenset()
    """The replicas that a route gives fewer requests than another revision."""

    @property
    def is_under_way(self) -> bool:
        """Whether a controller has replicas to remove. Extra groups that a scale-up has kept are a cohort for good."""
        return self.has_spares or len({one.revision for one in self.replicas}) > 1


class PodFacts(NamedTuple):
    """What the index of jobs knows of a pod."""

    kind: Callable[[Pod], OwnerKind]
    is_spare: Callable[[Pod], bool]
    membership: Callable[[Pod], Membership | None]


class _Reading(NamedTuple):
    """A replica's pods that are not terminating. The oldest that runs sorts first."""

    is_pending: bool
    created: str
    is_unready: bool
    replica: Replica
    pods: list[ObjectKey]
    bound: str


def _in_order(readings: list[_Reading]) -> list[_Reading]:
    """Return the oldest first, but begin with the cohort that ran first: a surge must stay one once it is bound."""
    order = sorted(readings)
    if order and (first := min(order, key=attrgetter("bound"))).replica.cohort != order[0].replica.cohort:
        order.sort(key=lambda one: (one.is_pending, one.replica.cohort != first.replica.cohort))
    return order


def _has_switched(old: list[_Reading], new: list[_Reading]) -> bool:
    """Whether one new revision is ready in full size. KubeRay and KServe then send it all requests."""
    return len(new) >= len(old) and all(
        not one.is_unready and one.replica.cohort == new[0].replica.cohort for one in new
    )


class Rollouts:
    """Derives a rollout when it is asked for. A service with one cohort costs nothing."""

    def __init__(self, services: ServiceIndex, pods: Mapping[ObjectKey, Pod], facts: PodFacts) -> None:
        self._services, self._pods, self._facts = services, pods, facts
        self._specs: dict[ServiceKey, DeploymentSpec] = {}
        self._rollouts: dict[ServiceKey, Rollout | None] = {}
        self.mixed: set[ServiceKey] = set()
        """The services with several cohorts."""
        self.watchers: list[Callable[[ServiceKey], object]] = []
        """Each is called with a service whose rollout may have changed, and must not ask for it yet."""
        self._readings: dict[Replica, _Reading] = {}
        services.watchers.append(self._replica_changed)

    def get(self, service: ServiceKey) -> Rollout | None:
        """Return the rollout of a service, if there is one."""
        if service in self.mixed and service not in self._rollouts:
            self._rollouts[service] = self._derive(service)
        return self._rollouts.get(service)

    def of(self, pod: Pod) -> Rollout | None:
        """Return the rollout of the pod's service, if there is one."""
        replica = self._services.replica_of(pod) if self.mixed else None
        return self.get(replica.service) if replica else None

    def role_of(self, pod: Pod) -> RolloutRole:
        """Return the role of the pod's replica."""
        if (rollout := self.of(pod)) and (replica := self._services.replica_of(pod)):
            return rollout.roles.get(replica, RolloutRole.NONE)
        return RolloutRole.NONE

    def is_canary(self, pod: Pod) -> bool:
        """Whether another revision of the pod's service has pods, and gets more requests."""
        return (rollout := self.of(pod)) is not None and self._services.replica_of(pod) in rollout.canaries

    def pods(self, keys: Iterable[ObjectKey]) -> list[Pod]:
        """Return those of the pods that exist and are not terminating."""
        return [pod for key in keys if (pod := self._pods.get(key)) and not pod.metadata.is_deleting]

    def set_deployment(self, key: ObjectKey, value: OwnerObject | None) -> None:
        """Take over a Deployment, or with None forget it."""
        service = ServiceKey(key.namespace, DEPLOYMENT.kind, key.name)
        spec = value.spec if isinstance(value, Deployment) else None
        if exchange(self._specs, service, spec) != spec:
            self.touch(service)
            self.touch(service._replace(kind=HASHED_SET.kind))

    def touch(self, service: ServiceKey) -> None:
        """Note that a service has changed."""
        if (is_mixed := self._services.cohorts(service) > 1) or service in self.mixed:
            (self.mixed.add if is_mixed else self.mixed.discard)(service)
            self._rollouts.pop(service, None)
            for watcher in self.watchers:
                watcher(service)

    def _replica_changed(self, replica: Replica) -> None:
        self._readings.pop(replica, None)
        self.touch(replica.service)

    def _read(self, replica: Replica, keys: Iterable[ObjectKey]) -> _Reading:
        pods = sorted(self.pods(sorted(keys)), key=is_stand_in)
        age = min(((not pod.spec.node_name, pod.metadata.creation_timestamp) for pod in pods), default=(True, ""))
        bound = min(map(started_at, (one for one in pods if one.spec.node_name)), default=NOT_YET)
        found = _Reading(*age, not self._services.is_ready(replica), replica, [pod.key for pod in pods], bound)
        return self._readings.setdefault(replica, found)

    def _derive(self, service: ServiceKey) -> Rollout | None:
        facts, pods, known = self._facts, self._pods, self._services.replicas(service)
        every = [self._readings.get(one) or self._read(one, keys) for one, keys in known.items()]
        order = _in_order([one for one in every if one.pods])
        first = order[0].replica.cohort if order else None
        old = list(takewhile(lambda one: one.replica.cohort == first and not one.is_pending, order))
        new = sorted(order[len(old) :], key=attrgetter("is_unready"))
        if not old or all(one.replica.cohort == first for one in new):
            return None
        kind = facts.kind(pods[old[0].pods[0]])
        deployment = service._replace(kind=DEPLOYMENT.kind) if kind is HASHED_SET else service
        spec = self._specs.get(deployment, DeploymentSpec(replicas=0))
        spares = {one.replica.name for one in order if one.replica.is_extra and facts.is_spare(pods[one.pods[0]])}
        wanted = len({one.name for one in known} - spares) if kind.updates_in_place else spec.wanted
        # The pods of a gang are protected together.
        gangs = set(filter(None, map(self._gang_of, new)))
        roles = {one.replica: RolloutRole.SUCCESSOR for one in old if gangs and self._gang_of(one) in gangs}
        counts = list(accumulate([len(one.pods) if kind.counts_pods else 1 for one in (*old, *new)]))
        for one, count in zip(new, counts[len(old) :], strict=True):
            roles[one.replica] = RolloutRole.SUCCESSOR if count <= wanted else RolloutRole.SURGE
        canaries = self._canaries(order)
        if canaries:
            roles = {one.replica: RolloutRole.SUCCESSOR for one in new} | dict.fromkeys(canaries, RolloutRole.SURGE)
        elif not wanted and _has_switched(old, new):
            roles = {one.replica: RolloutRole.SURGE for one in old}
        replicas = {one.replica: one.pods for one in order}
        return Rollout(service, kind, replicas, roles, wanted, bool(spares), spec.paused, canaries)

    def _canaries(self, order: list[_Reading]) -> frozenset[Replica]:
        share = self._services.traffic_of
        if share(order[0].pods[0]) is TrafficShare.WHEN_READY:
            return frozenset()
        main = next((one for one in order if share(one.pods[0]) is TrafficShare.MOST), order[0])
        return frozenset(one.replica for one in order if one.replica.cohort != main.replica.cohort)

    def _gang_of(self, reading: _Reading) -> JobKey | None:
        member = self._facts.membership(self._pods[reading.pods[0]])
        return member.job if member and not is_loose(member) else None

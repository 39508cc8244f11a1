"""The role `kwok`: events enqueue objects, for drivers and kubelets; the launcher calls the fake cloud."""

import asyncio
import math
from collections.abc import Callable, Coroutine
from enum import Enum, auto
from typing import NamedTuple

from dra_kube.api import Api
from dra_kube.resources import Kind
from dra_operator.api.events import Recorder, warning
from dra_operator.api.leader_election import Leadership
from dra_operator.host import monotonic
from dra_operator.providers.instances import LaunchableTypes
from dra_operator.providers.launcher import Launcher
from dra_operator.providers.machine_steps import may_be_removed
from dra_operator.roles.kwok.behaviour import Behaviour, Pauses, behaviour_of, usual
from dra_operator.roles.kwok.drivers import Drivers
from dra_operator.roles.kwok.fake_cloud import FakeProvider
from dra_operator.roles.kwok.heartbeats import Heartbeats
from dra_operator.roles.kwok.kubelet import BAD_ANNOTATION, Kubelet, NodeBoot
from dra_operator.roles.kwok.node_index import NodeIndex
from dra_operator.roles.kwok.writer import KwokWriter
from dra_operator.settings import Settings
from dra_operator.watch.cache import Cache
from dra_operator.watch.freshness import Freshness
from dra_operator.watch.workqueue import WorkQueue
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.nodeclaims.conditions import is_own
from dra_scheduling.wire import KubernetesObject

WORKERS = 16


class KwokSubject(Enum):
    """What is reconciled: a NodeClaim, the pool of a driver on a node, or a pod of a namespace."""

    CLAIM = auto()
    POOL = auto()
    POD = auto()


class KwokTask(NamedTuple):
    """One thing to reconcile. `part` is the driver or the namespace."""

    subject: KwokSubject
    name: str
    part: str = ""


class KwokRole:
    """The role `kwok`, with all its parts. It lives on the event loop."""

    def __init__(
        self,
        settings: Settings,
        *,
        api: Api,
        cache: Cache,
        recorder: Recorder,
        leadership: Leadership,
        progress: Callable[[Kind], int] | None = None,
    ) -> None:
        self._usual = usual(settings)
        self._cache = cache
        self._recorder = recorder
        self._leadership = leadership
        self._behaviours: dict[str, Behaviour] = {}
        self._index = index = NodeIndex(cache)
        self._catalogue = catalogue = LaunchableTypes(settings.feature_gates)
        self._pauses = pauses = Pauses(monotonic)
        writer = KwokWriter(api, settings.feature_gates)
        freshness = Freshness(api, cache)
        self.provider = FakeProvider(writer, index=index, cache=cache, freshness=freshness)
        self._launcher = Launcher(
            self.provider,
            api=api,
            cache=cache,
            recorder=recorder,
            leadership=leadership,
            features=settings.feature_gates,
            delay=self._launch_delay,
            progress=progress,
            launch_timeout_seconds=settings.launch_timeout_seconds,
        )
        self._boot = NodeBoot(writer, index=index, catalogue=catalogue, pauses=pauses, recorder=recorder)
        self._drivers = Drivers(writer, index=index, catalogue=catalogue, pauses=pauses, freshness=freshness)
        self._kubelet = Kubelet(writer, pauses=pauses, recorder=recorder, usual_seconds=settings.kwok_pod_seconds)
        self._heartbeats = Heartbeats(writer)
        self._queue: WorkQueue[KwokTask] = WorkQueue("kwok")

    def changed(self, value: KubernetesObject) -> None:
        """Enqueue everything that the object concerns."""
        self._launcher.changed(value)
        match value:
            case NodeClaim():
                self._claim_changed(value)
            case Node():
                self.provider.node_changed(value)
                self._node_changed(value.name)
            case ResourceSlice():
                self._index.apply(value)
                self._pool_concerned(value)
            case Pod():
                self._index.apply(value)
                self._pod_concerned(value)
            case InstanceType():
                if self._catalogue.apply(value):
                    self._type_changed(value.instance_type)
            case _:
                pass

    def removed(self, value: KubernetesObject) -> None:
        """Enqueue everything that the object concerned."""
        self._launcher.removed(value)
        match value:
            case NodeClaim():
                self._claim_gone(value)
            case Node():
                self.provider.node_changed(value)
                self._node_changed(value.name)
            case ResourceSlice():
                self._index.remove(value)
                self._pool_concerned(value)
            case Pod():
                self._index.remove(value)
                self._kubelet.forget(value)
                self._queue.forget(_task_of(value))
            case InstanceType():
                self._catalogue.remove(value.name)
            case _:
                pass

    def jobs(self) -> tuple[Coroutine[None, None, None], ...]:
        """Return what is to run on the event loop."""
        workers = (self._queue.work(self._reconcile) for _ in range(WORKERS))
        return (*self._launcher.jobs(), self._heartbeats.run(), *workers)

    def leadership_changed(self) -> None:
        """Enqueue everything as the new leader, or drop all that waits."""
        self._launcher.leadership_changed()
        self._queue.clear()
        self._pauses.clear()
        self._heartbeats.clear()
        if self._leadership.is_leading:
            for claim in self._cache.of_kind(NodeClaim):
                if is_own(claim):
                    self._node_changed(claim.name)
            for one in self._cache.of_kind(ResourceSlice):
                self._pool_concerned(one)

    async def stop(self, seconds: float) -> None:
        """Take up nothing more, and end the steps that are under way; what is left the next start finds."""
        self._heartbeats.clear()
        await asyncio.gather(self._launcher.stop(seconds), self._queue.finish(seconds))

    def _launch_delay(self, claim: NodeClaim) -> float:
        behaviour = self._behaviour(claim.name)
        if "launch" in behaviour.never:
            return math.inf
        return self._pauses.left((claim.metadata.uid, "launch"), behaviour.launch_delay)

    async def _reconcile(self, task: KwokTask) -> None:
        if not self._leadership.is_leading:
            return
        if pause := await self._step(task):
            self._queue.add_in(task, pause)

    async def _step(self, task: KwokTask) -> float:
        if task.subject is KwokSubject.POD:
            pod = self._index.pod(ObjectKey(task.part, task.name))
            node = None if pod is None else self._index.node(pod.spec.node_name)
            if pod is None or node is None:
                return 0.0
            return await self._kubelet.reconcile(pod, node, self._behaviour(node.name))
        if task.subject is KwokSubject.POOL:
            return await self._drivers.reconcile(task.name, task.part, self._behaviour(task.name))
        claim = self._index.claim(task.name)
        if claim is None:
            return 0.0
        if may_be_removed(claim):
            self._heartbeats.drop(claim.name)
        return await self._boot.reconcile(claim, self._behaviour(task.name))

    def _claim_changed(self, claim: NodeClaim) -> None:
        if self._index.claim(claim.name) is None:
            return
        self._queue.add(KwokTask(KwokSubject.CLAIM, claim.name))
        behaviour, problems = behaviour_of(claim.metadata.annotations, self._usual)
        if self._behaviours.get(claim.name) == behaviour:
            return
        self._behaviours[claim.name] = behaviour
        self._node_changed(claim.name)
        if problems:
            self._recorder.report(warning(claim, BAD_ANNOTATION, "; ".join(problems)))

    def _claim_gone(self, claim: NodeClaim) -> None:
        self._queue.forget(KwokTask(KwokSubject.CLAIM, claim.name))
        self._boot.forget(claim)
        self.provider.claim_gone(claim)
        self._behaviours.pop(claim.name, None)
        self._heartbeats.drop(claim.name)

    def _node_changed(self, name: str) -> None:
        """Enqueue everything that is about a node, whether it has come, gone, or changed."""
        self._queue.add(KwokTask(KwokSubject.CLAIM, name))
        claim, node = self._index.claim(name), self._index.node(name)
        is_dead = claim is None or may_be_removed(claim) or "heartbeat" in self._behaviour(name).never
        if node is None or is_dead or not self._leadership.is_leading:
            self._heartbeats.drop(name)
        else:
            self._heartbeats.add(name, node.metadata.uid)
        for driver in self._drivers.of(name):
            self._queue.add(KwokTask(KwokSubject.POOL, name, driver))
        for pod in self._index.pods(name) if node is not None else ():
            self._pod_concerned(pod)

    def _type_changed(self, name: str) -> None:
        for claim in self._cache.of_kind(NodeClaim):
            if is_own(claim) and claim.metadata.labels.get(INSTANCE_TYPE_LABEL) == name:
                self._node_changed(claim.name)

    def _pool_concerned(self, value: ResourceSlice) -> None:
        name = value.spec.node_name
        if name and (self._index.claim(name) is not None or self._index.slices(name)):
            self._queue.add(KwokTask(KwokSubject.POOL, name, value.spec.driver))

    def _pod_concerned(self, pod: Pod) -> None:
        is_done = pod.is_finished and not pod.metadata.is_deleting
        if not is_done and pod.spec.node_name and self._index.node(pod.spec.node_name) is not None:
            self._queue.add(_task_of(pod))

    def _behaviour(self, name: str) -> Behaviour:
        return self._behaviours.get(name, self._usual)


def _task_of(pod: Pod) -> KwokTask:
    return KwokTask(KwokSubject.POD, pod.metadata.name, pod.metadata.namespace)

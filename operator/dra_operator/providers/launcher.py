"""The launcher: events and a provider's signals enqueue names, and each is taken one step further at a time.

One launcher serves every provider: the order of writes that survives a kill, and the checks before a machine is
deleted, are the same in every cloud. The offering names the provider, so launchers agree on a NodeClaim without knowing
of each other.
"""

import asyncio
import itertools
import math
from collections.abc import Callable, Coroutine

from dra_kube.api import Api
from dra_kube.resources import Kind
from dra_kube.retry import Backoff
from dra_operator.api.events import Recorder
from dra_operator.api.leader_election import Leadership
from dra_operator.concurrency import wait_at_most
from dra_operator.host import monotonic
from dra_operator.logs import log
from dra_operator.providers.instances import LaunchableTypes, provider_of_claim
from dra_operator.providers.known_machines import KnownMachines
from dra_operator.providers.machine_port import MachineProvider, ProviderError
from dra_operator.providers.machine_steps import MachineSteps
from dra_operator.providers.nodepool_limits import OVER_POOL_LIMIT, PoolLimitCheck
from dra_operator.providers.offering_choice import NO_CAPACITY, OfferingChoice
from dra_operator.providers.writer import LaunchWriter
from dra_operator.watch.cache import Cache
from dra_operator.watch.freshness import Freshness
from dra_operator.watch.workqueue import WorkQueue
from dra_scheduling.basics.features import DEFAULT_FEATURES, Features
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node
from dra_scheduling.nodeclaims.conditions import LAUNCHED
from dra_scheduling.wire import KubernetesObject

WORKERS = 16
PROVIDER_PAUSES = Backoff(0.2, 60.0)
UNCHOSEN = frozenset({NO_CAPACITY, OVER_POOL_LIMIT})

_log = log("launcher")


class Launcher:
    """A role that launches and removes the machines of one provider. Lives on the event loop.

    `delay` says for how many seconds more a NodeClaim is not to be launched; `math.inf` until it changes.
    `progress` returns the resource version up to which every change of a kind is in the cache.
    `launch_timeout_seconds` is that of InstanceTypes without their own.
    """

    def __init__(  # noqa: PLR0913  what every role gets
        self,
        provider: MachineProvider,
        *,
        api: Api,
        cache: Cache,
        recorder: Recorder,
        leadership: Leadership,
        features: Features = DEFAULT_FEATURES,
        delay: Callable[[NodeClaim], float] = lambda _: 0.0,
        progress: Callable[[Kind], int] | None = None,
        launch_timeout_seconds: float = math.inf,
    ) -> None:
        self._provider = provider
        self._cache = cache
        self._leadership = leadership
        self._delay = delay
        self._queue: WorkQueue[str] = WorkQueue("launcher")
        self._writer = writer = LaunchWriter(api, recorder)
        self._types = types = LaunchableTypes(features)
        self._machines = machines = KnownMachines(provider, self._machine_changed)
        freshness = Freshness(api, cache)
        self._choice = choice = OfferingChoice(provider.name, writer, types=types, cache=cache, freshness=freshness)
        self._limits = PoolLimitCheck(writer, cache=cache, freshness=freshness, features=features, progress=progress)
        self._steps = MachineSteps(
            provider,
            writer,
            machines=machines,
            choice=choice,
            types=types,
            cache=cache,
            freshness=freshness,
            launch_timeout_seconds=launch_timeout_seconds,
        )
        self._suspects: set[str] = set()
        """Names under which there may be a machine without a NodeClaim."""
        self._failures: dict[str, tuple[int, float]] = {}
        """How often in a row the provider has failed for a name, and when it is asked again."""
        self._has_begun = asyncio.Event()
        self._is_listed = False

    def changed(self, value: KubernetesObject) -> None:
        """Enqueue everything that the object concerns."""
        self._limits.changed(value)
        if isinstance(value, NodeClaim):
            self._steps.claims.set(ObjectKey("", value.name), filter(None, (value.status.provider_id,)))
            self._claim_changed(value)
        elif isinstance(value, Node):
            self._node_changed(value, value.spec.provider_id)
        elif isinstance(value, InstanceType) and self._types.apply(value):
            self._type_changed(value.instance_type)

    def removed(self, value: KubernetesObject) -> None:
        """Enqueue everything that the object concerned."""
        self._limits.removed(value)
        if isinstance(value, NodeClaim):
            self._claim_gone(value)
        elif isinstance(value, Node):
            self._node_changed(value, "")
        elif isinstance(value, InstanceType):
            self._types.remove(value.name)
            self._type_changed(value.instance_type)

    def jobs(self) -> tuple[Coroutine[None, None, None], ...]:
        """Return what is to run on the event loop."""
        return (self._watch(), self._sweep(), *(self._queue.work(self._reconcile) for _ in range(WORKERS)))

    def leadership_changed(self) -> None:
        """Enqueue everything as the new leader, or drop all that waits."""
        for part in (self._queue, self._machines, self._steps, self._suspects, self._failures):
            part.clear()
        self._is_listed = False
        self._has_begun.set()
        for claim in self._cache.of_kind(NodeClaim):
            self._claim_changed(claim)

    async def stop(self, seconds: float) -> None:
        """Take up nothing more, and end the steps that are under way; what is left the next start finds."""
        await self._queue.finish(seconds)

    async def _watch(self) -> None:
        for failures in itertools.count(1):
            try:
                await self._provider.watch(self._signalled)
            except Exception as error:  # noqa: BLE001  whatever a provider raises; lists go on meanwhile
                _log.warning("the provider's watch failed", provider=self._provider.name, error=repr(error))
            await asyncio.sleep(PROVIDER_PAUSES.pause(failures))

    async def _sweep(self) -> None:
        failures = 0
        while True:
            self._has_begun.clear()
            try:
                if self._leadership.is_leading:
                    await self._machines.sweep()
                failures = 0
            except ProviderError as error:
                failures += 1
                _log.warning("could not list the machines", provider=self._provider.name, error=error.message)
            if not self._is_listed and not self._has_begun.is_set():
                self._is_listed = True
                for claim in self._cache.of_kind(NodeClaim):
                    self._claim_changed(claim)
            pause = PROVIDER_PAUSES.pause(failures) if failures else self._provider.list_seconds
            await wait_at_most(self._has_begun.wait(), pause)

    async def _reconcile(self, name: str) -> None:
        # The first list spares a question about each machine.
        if not self._leadership.is_leading or not self._is_listed:
            return
        failures, due = self._failures.get(name, (0, 0.0))
        # Writing down a failure changes the NodeClaim, which must not shorten the pause.
        pause = max(0.0, due - monotonic())
        if not pause:
            try:
                pause = await self._step(name)
                self._failures.pop(name, None)
            except ProviderError as error:
                pause = self._failed(name, error, failures + 1)
        if 0 < pause < math.inf:
            self._queue.add_in(name, pause)

    async def _step(self, name: str) -> float:
        claim = self._cache.get(NodeClaim, ObjectKey("", name))
        owner = "" if claim is None else provider_of_claim(claim)
        is_ours = owner == self._provider.name
        if self._steps.is_leaving(name) or (name in self._suspects and not is_ours):
            is_under_way = await self._steps.of_stray(name)
            if is_under_way and not (claim is not None and claim.metadata.is_deleting):
                return 0.0
        self._suspects.discard(name)
        if claim is None or not (is_ours or owner is None):
            return 0.0
        launched = claim.condition(LAUNCHED)
        is_pending = not claim.metadata.is_deleting and (launched is None or launched.status == "Unknown")
        if is_pending and (left := self._delay(claim)):
            return left
        if is_ours:
            return await self._steps.of_claim(claim)
        if is_pending:
            pause = await self._limits.hold_back(claim)
            return await self._choice.take(claim) if pause is None else pause
        if launched is not None and launched.reason in UNCHOSEN and not claim.metadata.is_deleting:
            # No offering was chosen, so there is none to back off first.
            await self._writer.delete_claim(claim)
        return 0.0

    def _failed(self, name: str, error: ProviderError, failures: int) -> float:
        pause = PROVIDER_PAUSES.pause(failures)
        self._failures[name] = (failures, monotonic() + pause)
        _log.warning("the provider failed", machine=name, reason=error.reason, error=error.message, seconds=pause)
        claim = self._cache.get(NodeClaim, ObjectKey("", name))
        if claim is not None:
            self._writer.report(claim, error.reason, error.message)
        return pause

    def _signalled(self, name: str) -> None:
        if self._leadership.is_leading:
            self._machines.signal(name)

    def _machine_changed(self, name: str) -> None:
        self._suspects.add(name)
        self._queue.add(name)

    def _claim_changed(self, claim: NodeClaim) -> None:
        if self._leadership.is_leading and provider_of_claim(claim) in {None, self._provider.name}:
            self._queue.add(claim.name)

    def _claim_gone(self, claim: NodeClaim) -> None:
        self._steps.claims.set(ObjectKey("", claim.name), ())
        self._choice.forget(claim)
        self._steps.forget(claim)
        self._queue.forget(claim.name)
        self._failures.pop(claim.name, None)
        if self._machines.has(claim.name):
            self._machine_changed(claim.name)
        else:
            self._machines.forget(claim.name)

    def _node_changed(self, node: Node, provider_id: str) -> None:
        is_new = self._steps.nodes.set(ObjectKey("", node.name), filter(None, (provider_id,)))
        for key in self._steps.claims.keys_with(node.spec.provider_id):
            if is_new or self._machines.is_missing(key.name):
                self._queue.add(key.name)

    def _type_changed(self, name: str) -> None:
        for claim in self._cache.of_kind(NodeClaim):
            if claim.metadata.labels.get(INSTANCE_TYPE_LABEL, name) == name:
                self._claim_changed(claim)

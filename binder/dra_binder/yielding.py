"""Makes a bind wait for the pods of other schedulers that may be on their way to its room.

Devices are asked for before and after their claims are written: whoever decides later sees the claims, unless its watch
lags. A node's own resources are taken only by the Binding, and are asked for just before it.
"""

from collections.abc import Callable, Collection
from itertools import starmap
from math import inf

from dra_binder.outcomes import GiveUp, Stop
from dra_binder.plan import Bound, Plan
from dra_binder.ports import RoomObstacle, SchedulersBeside, WaitCause
from dra_binder.progress import Progress
from dra_scheduling.model.ids import DeviceID

POLL_SECONDS = 0.25
QUIET_SECONDS = 5.0
"""A shorter wait is not worth an Event."""


class Yield:
    """The waits of one attempt. After each, `has_waited` says whether what was checked before it is outdated."""

    __slots__ = ("_progress", "has_waited")

    def __init__(self, progress: Progress) -> None:
        self._progress = progress
        self.has_waited = False

    async def before_writing(self, plan: Plan, devices: Collection[DeviceID]) -> Bound | Stop | None:
        """Wait until nobody is on the way to the pod's amounts, or to these devices."""
        return await self._wait(
            lambda others, _: others.for_room(plan.pod, plan.node) or others.for_devices(devices, plan.node)
        )

    async def after_writing(self, plan: Plan, devices: Collection[DeviceID]) -> Bound | Stop | None:
        """Wait for the pods that may have been given these devices before our claims showed them."""
        return await self._wait(lambda others, waited: others.for_devices(devices, plan.node, waited))

    async def before_binding(self, plan: Plan) -> Bound | Stop | None:
        """Wait until nobody is on the way to the pod's amounts. A gang's first Binding waits for all members."""
        member, view = self._progress.member, self._progress.ports.view
        gang = () if member is None or member.is_committed else view.gang_members(member.barrier.key)
        places = [
            (plan.pod, plan.node),
            *((pod, one.spec.selected_node) for one in gang if (pod := view.pod(one.pod_key))),
        ]
        return await self._wait(lambda others, _: next(filter(None, starmap(others.for_room, places)), None))

    async def _wait(self, ask: Callable[[SchedulersBeside, float], RoomObstacle | None]) -> Bound | Stop | None:
        progress, ports, others = self._progress, self._progress.ports, self._progress.ports.other_schedulers
        self.has_waited = others is not None and ask(others, 0.0) is not None
        if others is None or not self.has_waited:
            return None
        began, report_at = ports.clock.elapsed(), QUIET_SECONDS

        async def seconds_left() -> float | GiveUp | None:
            nonlocal report_at
            waited, settings = ports.clock.elapsed() - began, progress.settings
            if (obstacle := ask(others, waited)) is None:
                return None
            # Room may only look taken: the scheduler can see a pod go before this cache does.
            if waited >= (settings.stand_back_seconds if obstacle.is_taken else settings.binding_timeout_seconds):
                return GiveUp(obstacle.reason)
            if waited >= report_at and progress.pod is not None:
                report_at = inf
                ports.report.waiting(progress.request, progress.pod, obstacle.reason, WaitCause.OTHER_SCHEDULER)
            return POLL_SECONDS

        return await progress.wait_while(seconds_left)

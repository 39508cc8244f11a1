"""Plays GPUs that fail at random, and a driver that taints them as NVIDIA's does: `NoSchedule`, in their slice.

GPUs fail whether they are in use or not, and do not count as present until they are mended.
"""

import heapq
from collections.abc import Iterator
from hashlib import blake2b
from itertools import count
from math import inf, log
from typing import NamedTuple

from msgspec.structs import replace

from dra_cli.simulation.api_server import SimulatedApi
from dra_cli.simulation.job_replay.gpu_supply import GpuSupply
from dra_cli.simulation.job_replay.options import ReplayOptions
from dra_cli.simulation.job_replay.played_jobs import PlayedJobs
from dra_reports.listings.device_census import results_of
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.features import DEVICE_TAINTS
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.wire import KubernetesObject, key_of

TAINT_KEY = "gpu.nvidia.com/xid"
FALLEN_OFF_THE_BUS = "79"
THOUSAND_DAYS = 1_000 * 86_400.0


class _Gpu(NamedTuple):
    published_in: ObjectKey
    failures: Iterator[float]


class GpuFailures:
    """The failures of a replay. Raises `UnusableInputError` if the scheduler would ignore their taints."""

    def __init__(self, api: SimulatedApi, jobs: PlayedJobs, supply: GpuSupply, options: ReplayOptions) -> None:
        self._api, self._jobs, self._supply, self._options = api, jobs, supply, options
        self._gpus: dict[DeviceID, _Gpu] = {}
        self._down: set[DeviceID] = set()
        self._timers: list[tuple[float, DeviceID]] = []
        """For each GPU, when it fails next or is mended."""
        self._new: dict[ObjectKey, ResourceSlice] = {}
        if not options.failure_rate:
            return
        if not api.cluster.features.has(DEVICE_TAINTS):
            raise UnusableInputError(InputProblem("--failure-rate", "", "", f"needs the feature gate {DEVICE_TAINTS}"))
        self._new = {key_of(one): one for one in api.of(ResourceSlice)}
        api.watchers.append(self._observe)

    def next_time(self) -> float:
        """Return when the next GPU fails or is mended, infinity for never."""
        if self._new:
            self._add_new()
        return self._timers[0][0] if self._timers else inf

    def advance(self) -> None:
        """Fail and mend the GPUs whose time has come."""
        now = self._api.time
        while self.next_time() <= now:
            _, device = heapq.heappop(self._timers)
            published = self._api.get(ResourceSlice, self._gpus[device].published_in)
            if published is None:
                del self._gpus[device]
                self._down.discard(device)
            elif device in self._down:
                self._down.remove(device)
                self._api.put(_with_taint(published, device, None))
                self._plan_failure(device)
            else:
                self._down.add(device)
                taint = Taint(key=TAINT_KEY, value=FALLEN_OFF_THE_BUS, effect="NoSchedule", time_added=time_of(now))
                self._api.put(_with_taint(published, device, taint))
                self._jobs.failed(device, self._users(device))
                heapq.heappush(self._timers, (now + self._options.mend_seconds, device))

    def _observe(self, value: KubernetesObject, *, exists: bool) -> None:
        if isinstance(value, ResourceSlice) and exists and any(one not in self._gpus for one in _devices(value)):
            self._new[key_of(value)] = value

    def _add_new(self) -> None:
        new, self._new = self._new, {}
        nodes = {one.spec.node_name for one in new.values()}
        gpus = self._supply.devices(self._api.cluster.nodes if "" in nodes else nodes)
        for key, published in new.items():
            for device in _devices(published):
                if device in gpus and device not in self._gpus:
                    self._gpus[device] = _Gpu(key, _failure_times(device, self._jobs.start, self._options))
                    self._plan_failure(device)

    def _plan_failure(self, device: DeviceID) -> None:
        time = next(one for one in self._gpus[device].failures if one > self._api.time)
        heapq.heappush(self._timers, (time, device))

    def _users(self, device: DeviceID) -> list[ObjectKey]:
        return [
            ObjectKey(claim.metadata.namespace, user.name)
            for claim in self._api.of(ResourceClaim)
            if any(one.device_id == device for one in results_of(claim))
            for user in claim.status.reserved_for
        ]


def _failure_times(device: DeviceID, start: float, options: ReplayOptions) -> Iterator[float]:
    """Yield a Poisson process that depends on nothing but name, seed and rate, so that all runs share it."""
    time = start
    for number in count():
        digest = blake2b(repr((options.failure_seed, *device, number)).encode(), digest_size=6).digest()
        time -= log((int.from_bytes(digest) + 1) / 2**48) * THOUSAND_DAYS / options.failure_rate
        yield time


def _devices(published: ResourceSlice) -> Iterator[DeviceID]:
    spec = published.spec
    return (DeviceID(spec.driver, spec.pool.name, one.name) for one in spec.devices)


def _with_taint(published: ResourceSlice, device: DeviceID, taint: Taint | None) -> ResourceSlice:
    """Return the slice with one more taint on the device, or with None without the last one."""
    devices = (
        replace(one, taints=(*one.taints, taint) if taint else one.taints[:-1]) if one.name == device.device else one
        for one in published.spec.devices
    )
    return replace(published, spec=replace(published.spec, devices=tuple(devices)))

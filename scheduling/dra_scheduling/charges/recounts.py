"""Spares the running pods whose charge has changed with what counts as `gpu`.

A pod that started for free, or under quotas in other units, may be above its queue's quota without having borrowed.
Otherwise an upgrade, or another `DRA_GPU`, would have it reclaimed at once. It is charged like any other.
"""

from collections.abc import Mapping

from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.charges.device_measure import ClaimResults, DeviceMeasure
from dra_scheduling.charges.entries import ChargeSources
from dra_scheduling.charges.gpu_setting import gpu_named
from dra_scheduling.jobs.members.tenures import started_at
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import GPU, DeviceResource


class Recount:
    """Compares two ways to count GPUs."""

    def __init__(self, sources: ChargeSources, before: DeviceResource, after: DeviceResource) -> None:
        self._sources, self._before, self._after = sources, DeviceMeasure((before,)), DeviceMeasure((after,))

    def change_of(self, pod: Pod) -> int:
        """Return how much more a bound pod is charged than it was. A partition whose slice is missing has changed."""
        if not pod.spec.node_name or pod.is_finished:
            return 0
        return self._gpus_of(pod, self._after) - self._gpus_of(pod, self._before)

    def _gpus_of(self, pod: Pod, measure: DeviceMeasure) -> int:
        pools, special = self._sources.pools, pod.status.extended_resource_claim_status
        mappings = special.request_mappings if special else ()
        gpus = measure.of_requests(pod_requests(pod).without([one.resource_name for one in mappings]).items()).get(
            GPU, 0
        )
        for claim in self._sources.claims.of_pod(pod):
            if (allocation := claim.status.allocation) is not None:
                is_special = special is not None and special.resource_claim_name == claim.metadata.name
                held = ClaimResults(claim.spec.devices.requests, allocation.devices.results, mappings * is_special)
                gpus += measure.of_results(held, pools.device, pools.counters).get(GPU, 0)
                gpus -= sum(
                    pools.device(one.device_id) is None and measure.names_partition(held, one) for one in held.results
                )
        return gpus


class Recounts:
    """The times at which `gpu` has changed. It is false without any."""

    def __init__(self, sources: ChargeSources, gpu: DeviceResource) -> None:
        self._sources, self._gpu = sources, gpu
        self._known: dict[tuple[str, str], tuple[float, Recount]] = {}

    def __bool__(self) -> bool:
        return bool(self._known)

    def add(self, earlier: Mapping[str, str]) -> bool:
        """Take over the settings that held until some times; return whether any is new. Invalid ones spare nobody."""
        count = len(self._known)
        for time, text in earlier.items() - self._known.keys():
            try:
                self._known[time, text] = seconds_of(time), Recount(self._sources, gpu_named(text), self._gpu)
            except ValueError:
                continue
        return len(self._known) > count

    def spare(self, pod: Pod) -> bool:
        """Whether the pod was bound under a setting that charged it otherwise."""
        started = seconds_of(started_at(pod))
        ended = [time for time, _ in self._known.values() if started <= time]
        return any(
            time == min(ended, default=None) and recount.change_of(pod) for time, recount in self._known.values()
        )

"""The names that metrics had before their prefix was `dra_scheduler_`, served beside today's."""

from collections.abc import Iterator

from prometheus_client import CollectorRegistry
from prometheus_client.metrics_core import Metric

OLD_PREFIX, PREFIX = "dra_", "dra_scheduler_"
SAME_BUT_FOR_THE_PREFIX = frozenset(
    {
        "api_requests",
        "bind_seconds",
        "binding_pods",
        "binds",
        "cycle_seconds",
        "decided_pods",
        "disruption_seconds",
        "disruptions",
        "events",
        "invalid_objects",
        "leading",
        "nodeclaim_steps",
        "nodeclaims_written",
        "nominated_pods",
        "outcomes",
        "pending_pods",
        "plan_seconds",
        "queue_pods",
        "watch_events",
        "watch_repairs",
        "watch_version",
    }
)
DEVICE_STATES = {"dra_devices_taken": "allocated", "dra_devices_held": "reserved"}


class OldNames:
    """A collector of copies, made when it is asked: nothing is counted twice."""

    def __init__(self, registry: CollectorRegistry) -> None:
        self._registry = registry

    def collect(self) -> Iterator[Metric]:
        """Yield the metrics under their old names."""
        for family in self._registry.collect():
            name = family.name.removeprefix(PREFIX)
            if name in SAME_BUT_FOR_THE_PREFIX:
                old = Metric(OLD_PREFIX + name, f"Deprecated: use {family.name}.", family.type)
                old.samples = [one._replace(name=one.name.replace(PREFIX, OLD_PREFIX, 1)) for one in family.samples]
                yield old
            elif name == "devices":
                yield from _by_state(family)


def _by_state(devices: Metric) -> Iterator[Metric]:
    for name, state in DEVICE_STATES.items():
        old = Metric(name, f'Deprecated: use {devices.name}{{state="{state}"}}.', "gauge")
        old.add_sample(name, {}, sum(one.value for one in devices.samples if one.labels["state"] == state))
        yield old

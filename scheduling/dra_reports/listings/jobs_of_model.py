"""Which jobs have devices of a model, or wait for devices that could be of it."""

from functools import cache
from itertools import chain

from dra_reports.listings.device_report import NETWORK, device_report
from dra_reports.listings.job_summaries import job_summaries
from dra_reports.listings.selected_devices import claim_selectors, extended_selectors, selected_devices
from dra_reports.snapshots.snapshot import Snapshot
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.model.pods import Pod

ASKED_NODES = 20
"""Selectors are tried on the model's devices of this many nodes."""


def jobs_of_model(snapshot: Snapshot, model: str) -> set[JobKey]:
    """Return the jobs that hold a device of the model, and the waiting ones that select one."""
    cluster, jobs = snapshot.cluster, job_summaries(snapshot)
    nodes = [
        (node.node, [one for one in node.entries if model in (one.model or one.driver, one.product)])
        for node in device_report(snapshot).nodes.values()
        if node.has_model(model)
    ]
    holders = (holder for _, entries in nodes for one in entries for holder in one.holders)
    pods = (ObjectKey(one.namespace, name) for one in holders for name in one.pods)
    found = set(filter(None, map(jobs.of_pod.get, pods)))
    resources = {one.driver for _, entries in nodes for one in entries if not one.device}
    devices = {DeviceID(*one[:3]) for _, entries in nodes[:ASKED_NODES] for one in entries}
    names = (next(iter(cluster.nodes), name) if name == NETWORK else name for name, _ in nodes[:ASKED_NODES])
    states = filter(None, map(cluster.nodes.get, names))
    pools = [pool for state in states for pool in cluster.pools.on_node(state.place)]
    selects = cache(lambda selectors: not devices.isdisjoint(selected_devices(selectors, pools)))

    def asks_for_it(pod: Pod) -> bool:
        extended = extended_selectors(cluster, pod)
        every = chain(*claim_selectors(cluster, pod), (one for one in extended.values() if one is not None))
        return not resources.isdisjoint(extended) or any(map(selects, every))

    waiting = jobs.waiting.keys() - found
    return found | {key for key in waiting if any(map(asks_for_it, filter(cluster.is_pending, jobs.pods_of(key))))}

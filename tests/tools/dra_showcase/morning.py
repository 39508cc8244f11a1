"""Plays the example's morning with the scheduler's own loop, and writes down what the operator would."""

import json
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from random import Random

from msgspec.structs import replace

from dra_cases.written_pods import with_wait
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import load_text
from dra_cli.manifests.names_and_uids import with_uid
from dra_cli.simulation.cluster import SimulatedCluster
from dra_cli.simulation.provider import Provider
from dra_reports.listings.eviction_rows import PodEviction
from dra_reports.status.fault_messages import fault_condition
from dra_reports.status.group_status import group_report, pod_group_status
from dra_reports.status.wait_messages import wait_text
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cycle.evictions.past_evictions import PodEvicted, history_key, workload_of
from dra_scheduling.cycle.nodes.autoscaler_demand import queue_reason
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.jobs.job_names import Pseudonym
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.device_usage import DailyUsage, DailyUsageStatus, DeviceUsage, DeviceUsageStatus
from dra_scheduling.model.crds.eviction_records import (
    EvictedPod,
    EvictionRecord,
    EvictionRecordSpec,
    EvictionRecordStatus,
    PastEviction,
)
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.events import InvolvedObject, KubernetesEvent
from dra_scheduling.model.eviction_causes import MEANINGS
from dra_scheduling.model.eviction_events import (
    CAUSE,
    PREEMPTED,
    PREEMPTOR,
    VICTIM_GROUP,
    VICTIM_OWNER,
    victim_annotations,
)
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import INITIALIZED_LABEL, UNSCHEDULABLE, Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.nodeclaims import NodeSlices
from dra_scheduling.nodeclaims.conditions import INITIALIZED, LAUNCHED, REGISTERED
from dra_scheduling.nodeclaims.initialization import first_unmet, gate_drivers
from dra_scheduling.provisioning import is_in_flight
from dra_scheduling.provisioning.instance_catalogue import Catalogue
from dra_scheduling.queues.daily_hours import DAY, DailyMeter, ModelSample, date_of
from dra_scheduling.queues.device_hours import DeviceTimeMeter
from dra_scheduling.state.assignments import Assignment, Nominated, Waiting
from dra_scheduling.victims.settings import EvictionSettings
from dra_scheduling.wire import KubernetesObject, key_of
from dra_showcase.hardware import Json, machines, policies
from dra_showcase.submissions import SUBMISSIONS, manifests_of

NOON = "2026-05-04T12:00:00Z"
INSTALLED = "2026-03-02T09:00:00Z"


def _days(samples: list[tuple[ModelSample, float]]) -> Iterator[DailyUsage]:
    """Yield the day of these samples, after a month that is made up from the last one, with quiet weekends."""
    dice, monday, idle = Random(0), seconds_of(NOON) - DAY / 2, ModelSample({}, {})
    meter = DailyMeter(DailyUsageStatus(), idle, monday - 30 * DAY)
    for day in range(-30, 0):
        load = 0.55 if day % 7 > 4 else 1
        used = {one: int(most * load * dice.uniform(0.6, 1)) for one, most in sorted(samples[-1][0].in_use.items())}
        meter.sample(ModelSample(used, {}), monday + day * DAY)
    for sample, now in samples:
        meter.sample(sample, now)
    for _ in range(31):
        status, _ = meter.oldest()
        meter.drop_oldest()
        yield DailyUsage(ObjectMeta(name=f"default.{date_of(seconds_of(status.since))}"), status)


class Morning:
    """The simulated cluster, from the first submission until noon."""

    def __init__(self) -> None:
        # With the delay, the morning's last reclaim would still be ahead at noon.
        settings = SchedulerSettings(eviction=EvictionSettings(reclaim_delay_seconds=0))
        self._played = SimulatedCluster((), settings, (), INSTALLED)
        self._api, self._cluster = self._played.api, self._played.cluster
        self._create(machines())

    def play(self) -> list[KubernetesObject]:
        """Return the objects at noon."""
        steps: list[tuple[float, Callable[[], None]]] = [
            *((one.minutes, partial(self._create, manifests_of(one))) for one in SUBMISSIONS),
            (125, partial(self._taint, "h200-c6", "gpu-7", "48")),
            (90, partial(self._launch, with_driver=True)),
            (14, partial(self._taint, "h100-a3", "gpu-5", "94")),
            (2, partial(self._launch, with_driver=False)),
            (0, self._report),
        ]
        self._api.time = seconds_of(NOON) - 60 * SUBMISSIONS[0].minutes
        hours = DeviceTimeMeter(DeviceUsageStatus(), {}, self._api.time)
        samples = []
        for minutes, step in sorted(steps, key=lambda one: -one[0]):
            self._played.run_for(seconds_of(NOON) - 60 * minutes - self._api.time)
            step()
            self._played.advance()
            hours.sample(self._cluster.charges.in_use(), self._api.time)
            samples.append((self._cluster.charges.models_in_use(), self._api.time))
        total = DeviceUsage(ObjectMeta(name="default"), hours.status())
        return [*self._api.objects.values(), *map(with_uid, (total, *_days(samples)))]

    def _create(self, manifests: Iterable[Json]) -> None:
        now = time_of(self._api.time)
        items = {"apiVersion": "v1", "kind": "List", "items": [*policies(), *manifests]}
        world = complete(load_text("example.json", json.dumps(items)), now=now)
        if world.problems or world.unknown:
            raise ValueError(world.problems, world.unknown)
        for value in world.objects:
            if self._api.get(type(value), key_of(value)) is None:
                self._api.put(replace(value, metadata=replace(value.metadata, creation_timestamp=now)))

    def _taint(self, node: str, device: str, xid: str) -> None:
        published = self._api.get(ResourceSlice, ObjectKey("", node))
        assert published is not None
        taint = Taint(key="gpu.nvidia.com/xid", value=xid, effect="NoSchedule", time_added=self._now)
        devices = tuple(replace(one, taints=(taint,)) if one.name == device else one for one in published.spec.devices)
        self._api.put(replace(published, spec=replace(published.spec, devices=devices)))

    def _launch(self, *, with_driver: bool) -> None:
        """Bring up the planned nodes. Without their driver they register, and stay behind the gate."""
        provider = Provider(self._cluster, Catalogue(self._cluster), (), self._now)
        for planned in [one for one in self._api.of(NodeClaim) if is_in_flight(self._cluster, one)]:
            claim, node, *published = provider.arrivals(planned)
            assert isinstance(claim, NodeClaim)
            assert isinstance(node, Node)
            if not with_driver:
                labels = {key: value for key, value in node.metadata.labels.items() if key != INITIALIZED_LABEL}
                node, published = replace(node, metadata=replace(node.metadata, labels=labels)), []
                unmet = first_unmet(claim, node, gate_drivers(claim, None), NodeSlices(self._cluster.features))
                assert unmet is not None
                gate = Condition(INITIALIZED, "Unknown", unmet.reason, unmet.message, last_transition_time=self._now)
                reached = (one for one in claim.status.conditions if one.type in {LAUNCHED, REGISTERED})
                claim = replace(claim, status=replace(claim.status, conditions=(*reached, gate)))
            self._played.bring_up((claim, node, *published))

    def _report(self) -> None:
        """Write the conditions, Events and histories, which a simulation keeps to itself."""
        api, cluster = self._api, self._cluster
        outcomes = {key: one for key, one in self._played.outcomes.items() if not isinstance(one, Assignment)}
        texts = {key: wait_text(cluster, one) for key, one in outcomes.items()}
        waiting = {key: replace(one, message=texts[key].message) for key, one in outcomes.items()}
        for pod in (one for one in api.of(Pod) if not one.spec.node_name):
            outcome = waiting[pod.key]
            reason = UNSCHEDULABLE if isinstance(outcome, Nominated) else queue_reason(outcome) or UNSCHEDULABLE
            reason = outcome.reasons[0].reason if isinstance(outcome, Waiting) else reason
            api.put(with_wait(pod, texts[pod.key], reason=reason))
        for group in api.of(PodGroup):
            job = next(cluster.jobs.get(key) for key in cluster.jobs.groups if cluster.jobs.groups[key] == group)
            assert job is not None
            report = replace(
                group_report(cluster, job, waiting), fault=fault_condition(cluster, cluster.jobs.members(job))
            )
            api.put(replace(group, status=pod_group_status(report, group.status, self._now)))
        for claim in (one for one in api.of(NodeClaim) if not one.metadata.uid):
            api.put(with_uid(claim))
        for number, one in enumerate(self._played.evictions.done):
            pod, time = one.pod, time_of(one.time)
            name, notes = (
                f"{pod.key.name}.{number}",
                victim_annotations(pod) | {CAUSE: one.reason, PREEMPTOR: str(one.preemptor)},
            )
            meta = ObjectMeta(name=name, namespace=pod.key.namespace, annotations=notes, creation_timestamp=time)
            message = f"Preempted by pod {one.preemptor} on node {pod.spec.node_name} (reason: {one.reason})"
            about = InvolvedObject("Pod", *pod.key, pod.metadata.uid)
            api.put(with_uid(KubernetesEvent(meta, about, PREEMPTED, message, time)))
            self._record(one)

    def _record(self, evicted: PodEviction) -> None:
        """Add an eviction to the history of its workload. All of the morning's are for a job of another namespace."""
        api, pod, time = self._api, evicted.pod, time_of(evicted.time)
        preemptor = api.get(Pod, evicted.preemptor) if evicted.preemptor else None
        assert preemptor is not None
        winner, workload = workload_of(preemptor, api.get), workload_of(pod, api.get)
        whom = Pseudonym(winner.uid or preemptor.metadata.uid, self._cluster.jobs.job_of(preemptor).queue)
        owner, group = (victim_annotations(pod).get(name, "") for name in (VICTIM_OWNER, VICTIM_GROUP))
        entry = PastEviction(
            time=time,
            until=time,
            reason=evicted.reason,
            message=MEANINGS[evicted.reason],
            made_room_for=whom.as_a(winner.kind),
            preemptor=preemptor.metadata.uid,
            pods=(
                EvictedPod(name=pod.key.name, uid=pod.metadata.uid, node=pod.spec.node_name, owner=owner, group=group),
            ),
        )
        key = history_key(pod.key.namespace, workload)
        new = EvictionRecord(ObjectMeta(name=key.name, namespace=key.namespace), EvictionRecordSpec(job=workload))
        record = api.get(EvictionRecord, key) or with_uid(new)
        api.put(replace(record, status=EvictionRecordStatus(PodEvicted(entry).applied_to(record.status.history))))

    @property
    def _now(self) -> str:
        return time_of(self._api.time)

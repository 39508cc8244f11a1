"""All checks over the input, each finding with its file and object."""

from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from itertools import chain

from dra_cli.commands.check.device_classes import class_remarks, uncharged_remarks, uncounted_gpu_remarks
from dra_cli.commands.check.device_taints import devices_of, fault_remarks, rule_remarks
from dra_cli.commands.check.empty_cluster import EmptyCluster
from dra_cli.commands.check.failure_policies import counting_jobs, job_set_remarks, ungrouped_jobs
from dra_cli.commands.check.findings import Finding, Remark, Remarks, Severity, error, warning, warnings_of
from dra_cli.commands.check.instance_type_drift import ProducedNodes
from dra_cli.commands.check.job_metadata import (
    misplaced_share_remarks,
    scheduler_remarks,
    uncounted_share_remarks,
)
from dra_cli.commands.check.nodepools import NodeSupply
from dra_cli.commands.check.offered_devices import OfferedDevices
from dra_cli.commands.check.podgroups import GroupChecks
from dra_cli.commands.check.pods import CONTAINERS, PodContext, pod_remarks
from dra_cli.commands.check.queues import QueueChecks, overbooking_remarks
from dra_cli.commands.check.resource_claims import ClaimContext, claim_remarks
from dra_cli.commands.check.resource_slices import pool_remarks, sharing_remarks, slice_remarks
from dra_cli.commands.check.storage import StorageChecks
from dra_cli.commands.check.topology_terms import TopologyChecks
from dra_cli.commands.check.two_ways import stopped_plugin_remarks, two_way_remarks
from dra_cli.commands.check.uncounted_resources import bounded_queues, uncounted_text
from dra_cli.commands.check.unservable_claims import Fitting
from dra_cli.emulation.ignored_metadata import PRIORITY_CLASS_PATH, ignored_metadata, priority_class_faults
from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_cli.emulation.workload_pods import Workload
from dra_cli.manifests.api_validation.claim_fields import claim_faults
from dra_reports.text.subjects import ManifestSubject, subject_of
from dra_scheduling.basics.features import DEFAULT_FEATURES, Features
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.unknown_fields import UNKNOWN_FIELD, blocking_field, field_text, path_of, unknown_fields_in
from dra_scheduling.charges.unlisted_classes import unlisted_classes
from dra_scheduling.cycle.nodes.launchable_room import LaunchableRoom
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.extended_resources.device_plugin_or_dra import extended_names
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.remedies import UNCOUNTED_FRACTION, has_uncounted_fraction
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimSpec, ResourceClaimTemplate
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.guest_pods import is_guest
from dra_scheduling.model.persistent_volumes import volume_claims
from dra_scheduling.model.pods import Node, Pod, PodSpec
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.state.maintenance_window import window_problems
from dra_scheduling.topology.pod_terms import terms_of
from dra_scheduling.wire import KubernetesObject


def check(manifests: LoadedManifests, features: Features = DEFAULT_FEATURES) -> tuple[Finding, ...]:
    """Return what is wrong or suspicious, by file; what no file holds (a claim made from a template) is left out."""

    def finding(subject: ManifestSubject, path: str, severity: Severity, message: str) -> Finding:
        file = manifests.files[subject]
        return Finding(file=file, object=str(subject), path=path, severity=severity, message=message)

    remarks = _Checks(manifests, features).remarks()
    found = {finding(subject, one.path, one.severity, " ".join(one.message.split())) for subject, one in remarks}
    unknown = set()
    for one in manifests.unknown:
        # Karpenter's and KAI's kinds may be those of another release.
        severity = Severity.ERROR if one.subject.kind == InstanceType.__name__ else Severity.WARNING
        unknown.add(finding(one.subject, one.path, severity, one.problem))
    problems = set(map(Finding.of_problem, (*manifests.problems, *manifests.stored_anyway)))
    warnings = (Finding.of_problem(one, Severity.WARNING) for one in manifests.warnings)
    return tuple(sorted({*_besides(found, problems), *unknown, *problems, *warnings}))


def _besides(found: Iterable[Finding], problems: Iterable[Finding]) -> Iterator[Finding]:
    """Yield the findings about what a server would store: of the rest it is enough that it would not."""
    refused = grouped_by(problems, lambda one: (one.file, one.object))
    for one in found:
        if not any(one.path.startswith(problem.path) for problem in refused.get((one.file, one.object), ())):
            yield one


class _Checks:
    """The checks of one input, with all that they share."""

    def __init__(self, manifests: LoadedManifests, features: Features) -> None:
        self._manifests = manifests
        self._index = ClassIndex()
        for device_class in manifests.of(DeviceClass):
            self._index.apply(device_class)
        slices = manifests.of(ResourceSlice)
        self._supply = NodeSupply(manifests, features)
        self._produced = ProducedNodes(manifests, features)
        promised = (resource_slice for _, one in sorted(self._supply.expanded.items()) for resource_slice in one.slices)
        self._given = ClaimContext(self._index.classes, OfferedDevices((*slices, *promised), features))
        self._fitting = Fitting(manifests, self._index, features, self._supply)
        self._of_pools = pool_remarks(slices, features)
        self._of_sharing = sharing_remarks(slices)
        self._published = devices_of(slices)
        self._around = PodContext.of(manifests, self._index, self._supply.cluster.inventory.offers)
        self._replicas = _by_template(manifests.of(Pod))
        self._on_node = grouped_by(manifests.of(Pod), lambda pod: pod.spec.node_name)
        self._empty = EmptyCluster(manifests, features)
        self._unlisted = unlisted_classes(self._empty.cluster.charges.device_views(), self._index)
        self._queues = QueueChecks(manifests, self._index.classes, LaunchableRoom(self._empty.cluster).model_gaps())
        self._groups = GroupChecks(manifests)
        self._priority_classes = self._empty.cluster.jobs.priority_classes
        self._tried_gangs: set[JobKey] = set()
        self._storage = StorageChecks(manifests, self._empty.cluster.volumes)
        self._topology = TopologyChecks(manifests, self._supply, self._empty.cluster.topology.namespaces)

    def remarks(self) -> Iterator[tuple[ManifestSubject, Remark]]:
        """Yield every remark with its object."""
        for value in self._manifests.objects:
            if subject_of(value) in self._manifests.files:
                yield from ((subject_of(value), remark) for remark in self._with_unknown_fields(value))
        yield from fault_remarks(self._manifests, self._empty.cluster.features)
        yield from self._of_uncounted()
        if not self._manifests.of(NodePool):
            yield from ((subject_of(queue), remark) for queue, remark in overbooking_remarks(self._empty.cluster))
        yield from self._of_other_schedulers()
        for workload in filter(self._is_ours, self._manifests.workloads):
            subject = ManifestSubject(workload.kind, workload.key)
            ignored = ignored_metadata(workload.metadata, self._priority_classes)
            yield from ((subject, remark) for remark in warnings_of(ignored))
            templates = (one.raw for one in workload.templates)
            yield from ((subject, remark) for remark in misplaced_share_remarks(workload.metadata, templates))
            yield from ((subject, remark) for remark in job_set_remarks(workload))
            yield from ((subject, remark) for remark in uncounted_share_remarks(workload))
        names = self._manifests.settings.scheduler_names
        pods = [pod for pod in self._manifests.of(Pod) if pod.spec.scheduler_name in names and not is_guest(pod)]
        for key, mistake in counting_jobs(self._groups.jobs, self._manifests.of(BatchJob), pods):
            if (subject := ManifestSubject("Job", key)) in self._manifests.files:
                yield subject, warning("$.spec.podFailurePolicy", str(mistake))
        for key, hint in ungrouped_jobs(self._groups.jobs, self._manifests.of(BatchJob), pods):
            if (subject := ManifestSubject("Job", key)) in self._manifests.files:
                yield subject, warning("$.metadata.annotations", hint.text("can run"))

    def _of_uncounted(self) -> Iterator[tuple[ManifestSubject, Remark]]:
        cluster = self._empty.cluster
        requested = (extended_names(pod_requests(pods[0])) for pods in self._replicas.values())
        if text := uncounted_text(cluster, chain(self._around.offers, requested)):
            first = cluster.queues.objects[bounded_queues(cluster)[0]]
            yield subject_of(first), warning("$.spec.resources.gpu", ": ".join(text))

    def _of_other_schedulers(self) -> Iterator[tuple[ManifestSubject, Remark]]:
        names = self._manifests.settings.scheduler_names
        for workload in self._manifests.workloads:
            subject, meta = ManifestSubject(workload.kind, workload.key), workload.metadata
            for template in workload.templates:
                if not self._makes_ours(workload, name := _scheduler_in(template.raw)):
                    keys = (*meta.labels, *meta.annotations, *_part(_part(template.raw, "metadata"), "labels"))
                    yield from ((subject, one) for one in scheduler_remarks(name, map(str, keys), template.path, names))

    def _is_ours(self, workload: Workload) -> bool:
        return any(self._makes_ours(workload, _scheduler_in(one.raw)) for one in workload.templates)

    def _makes_ours(self, workload: Workload, scheduler: str) -> bool:
        meta = ObjectMeta(namespace=workload.key.namespace, owner_references=(workload.as_owner,))
        return self._empty.cluster.opt_in.makes_ours(Pod(meta, PodSpec(scheduler_name=scheduler)))

    def _with_unknown_fields(self, value: KubernetesObject) -> Remarks:
        yield from (remarks := list(self._of(value)))
        if isinstance(value, Pod) and value.key not in self._replicas:
            return
        root = "$.spec" if isinstance(value, ResourceClaimTemplate) else "$"
        features = self._empty.cluster.features
        fields = unknown_fields_in(value, features)
        quoted = blocking_field(fields, features) if any(one.reason == UNKNOWN_FIELD for one in remarks) else ""
        yield from (warning(f"{root}.{path_of(one)}", field_text("it", one)) for one in fields if one != quoted)

    def _of(self, value: KubernetesObject) -> Remarks:
        match value:
            case DeviceClass():
                yield from class_remarks(value, self._index, self._given.offer)
                offered = frozenset().union(*self._around.offers)
                uncharged = list(uncharged_remarks(value, self._empty.cluster, offered, self._unlisted))
                yield from uncharged or uncounted_gpu_remarks(value, self._empty.cluster)
            case ResourceClaim():
                wanting = value.metadata.name if value.status.allocation is None else ""
                yield from self._of_claim(wanting, value.spec, "$.spec")
            case ResourceClaimTemplate():
                yield from self._of_claim(value.metadata.name, value.spec.spec, "$.spec.spec")
            case ResourceSlice():
                yield from slice_remarks(value)
                yield from self._of_pools.get(value.metadata.name, ())
                yield from self._of_sharing.get(value.metadata.name, ())
            case DeviceTaintRule():
                yield from rule_remarks(value, self._published)
            case Node():
                yield from (error(f"$.metadata.annotations['{key}']", text) for key, text in window_problems(value))
                yield from two_way_remarks(value, self._empty.cluster)
                yield from stopped_plugin_remarks(value, self._on_node.get(value.name, ()), self._empty.cluster)
            case InstanceType():
                yield from self._of_type(value)
            case NodePool():
                yield from self._supply.pool_remarks(value)
            case Pod() if value.key in self._replicas:
                yield from self._of_pod(value, self._replicas[value.key])
            case _:
                yield from self._queues.remarks(value)
                yield from self._groups.remarks(value)
                yield from self._storage.remarks(value)

    def _of_type(self, value: InstanceType) -> Remarks:
        yield from self._supply.type_remarks(value)
        if (expanded := self._supply.expanded.get(value.name)) is not None:
            yield from self._produced.remarks(value, expanded)

    def _of_pod(self, pod: Pod, replicas: Sequence[Pod]) -> Remarks:
        of_devices = list(pod_remarks(pod, self._around))
        if extended_names(pod_requests(pod)) and not any(one.path == CONTAINERS for one in of_devices):
            of_devices += self._fitting.pod_remarks(pod)
        yield from (*of_devices, *self._storage.pod_remarks(pod), *self._topology.remarks(pod))
        yield from self._queues.pod_remarks(pod)
        yield from self._groups.pod_remarks(pod)
        if pod.spec.scheduler_name in (names := self._manifests.settings.scheduler_names):
            classes = self._priority_classes
            yield from warnings_of(ignored_metadata(pod.metadata, classes))
            yield from warnings_of(priority_class_faults(pod.spec.priority_class_name, PRIORITY_CLASS_PATH, classes))
            if has_uncounted_fraction(self._groups.jobs, pod):
                yield warning("$.metadata.annotations", UNCOUNTED_FRACTION)
        elif pod.metadata.controller is None:
            keys = (*pod.metadata.labels, *pod.metadata.annotations)
            yield from scheduler_remarks(pod.spec.scheduler_name, keys, "$.spec", names)
        pending = [one for one in replicas if not (one.spec.node_name or one.is_finished or one.metadata.is_deleting)]
        if pending and not of_devices:
            yield from self._on_empty_cluster(pending)

    def _on_empty_cluster(self, pending: Sequence[Pod]) -> Remarks:
        job = self._groups.jobs.job_of(pending[0])
        if over_limit := list(self._empty.limit_remarks(pending[0])):
            yield from over_limit
        elif not job.is_gang:
            if pod_class := self._class_to_try(pending[0]):
                yield from self._empty.remarks(pod_class, pending)
        elif job.key not in self._tried_gangs:
            self._tried_gangs.add(job.key)
            members = self._groups.jobs.members(job)
            templates = (pods[0] for pods in _by_template(members).values())
            if not any(pod.spec.node_name for pod in members) and all(map(self._class_to_try, templates)):
                yield from self._empty.gang_remarks(members)

    def _class_to_try(self, pod: Pod) -> PodClass | None:
        pod_class = self._empty.class_of(pod)
        return pod_class if pod_class is not None and self._has_devices_for(pod_class) else None

    def _has_devices_for(self, pod_class: PodClass) -> bool:
        """Whether each claim can be served on its own. If not, it has a finding, or the input has no devices."""
        claims = [one.claim for one in pod_class.resolved.claims]
        if not self._given.offer.everything.count:
            return not claims and not any(map(self._index.serving, pod_class.extended))
        return not any(any(self._fitting.remarks(one.metadata.name, one.spec, "$")) for one in claims)

    def _of_claim(self, wanting: str, spec: ResourceClaimSpec, path: str) -> Remarks:
        """Yield what is wrong with a spec; `wanting` names the claim unless it has its devices already."""
        remarks = list(claim_remarks(spec, path, self._given))
        yield from remarks
        # What cannot be served for a reason that has its own path needs no second remark.
        is_plain = any(remark.severity is Severity.ERROR or ".exactly" in remark.path for remark in remarks)
        if wanting and not is_plain and not any(claim_faults(spec, path)):
            yield from self._fitting.remarks(wanting, spec, f"{path}.devices")


def _scheduler_in(template: Mapping[str, object]) -> str:
    return str(_part(template, "spec").get("schedulerName") or "")


def _part(raw: Mapping[str, object], key: str) -> Mapping[str, object]:
    return part if isinstance(part := raw.get(key), Mapping) else {}


def _by_template(pods: Iterable[Pod]) -> dict[ObjectKey, list[Pod]]:
    """Return the pods of each pod template under the key of the first, which stands for them in findings."""
    groups: dict[Hashable, list[Pod]] = {}
    for pod in pods:
        spec, owner = pod.spec, pod.metadata.controller
        names = (*(one.name for one in spec.containers), *(use.volume for use in volume_claims(pod)))
        groups.setdefault(pod.key if owner is None else (owner, names, terms_of(pod)), []).append(pod)
    return {group[0].key: group for group in groups.values()}

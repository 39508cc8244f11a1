"""The objects that stand for a row: a Job that survives any eviction, its PodGroup, and pods with their claims."""

import re
from collections.abc import Iterator, Sequence
from math import ceil

from msgspec.structs import replace

from dra_cli.emulation.claims_from_templates import ClaimMaker
from dra_cli.manifests.names_and_uids import owned_by, with_uid
from dra_cli.simulation.api_server import SimulatedApi
from dra_cli.simulation.job_replay.job_shapes import JobShapes, PodSize
from dra_cli.simulation.job_tables.rows import JobRow
from dra_scheduling.basics.times import time_of
from dra_scheduling.extended_resources.resource_names import is_explicit_name
from dra_scheduling.model import claims
from dra_scheduling.model import pods as core
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.claims import ResourceClaimTemplate
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION, PodGroup, PodGroupSpec
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.node_selectors import NodeSelector
from dra_scheduling.model.pods import Container, Pod, PodResourceClaim, PodSpec
from dra_scheduling.model.slices import CELDeviceSelector, DeviceSelector
from dra_scheduling.model.workloads import BatchJob, BatchJobSpec
from dra_scheduling.wire import KubernetesObject
from kube_cel.quantity import NANO_PER_MILLI, NANO_PER_UNIT, Family, Quantity

NAMESPACE = "replay"
USER_LABEL = "user"
CLAIM = "gpus"
NO_BACKOFF_LIMIT = 2**31 - 1


def job_name(index: int) -> str:
    """Return the name of a row's Job and PodGroup. Names sort as the jobs arrive, which decides within one second."""
    return f"job-{index:07d}"


def around_names(text: str, index: int) -> tuple[str, ...]:
    """Return the pieces of a text between the names of a row's job and pods, which only the replay knows."""
    return tuple(re.split(rf"(?:{NAMESPACE}/)?{job_name(index)}(?:-\d+-\d+)?", text))


class JobObjects:
    """A factory for the objects of jobs, at the time of the API."""

    def __init__(self, api: SimulatedApi, shapes: JobShapes) -> None:
        self._api, self._shapes = api, shapes
        self._templates: dict[ObjectKey, ResourceClaimTemplate] = {}
        self._models: dict[str, int] = {}
        """A number for each selector of devices, for the names of templates."""

    def owners(self, index: int, row: JobRow, pods: int) -> tuple[BatchJob, PodGroup]:
        """Return the Job and the PodGroup of a row."""
        meta = ObjectMeta(name=job_name(index), namespace=NAMESPACE, creation_timestamp=time_of(self._api.time))
        job = BatchJob(meta, BatchJobSpec(parallelism=pods, completions=pods, backoff_limit=NO_BACKOFF_LIMIT))
        queue = self._shapes.queues[row.queue] if self._api.cluster.queues else ""
        spec = PodGroupSpec(min_member=pods, queue=queue, preemptibility=row.preemptibility)
        return with_uid(job), with_uid(PodGroup(meta, spec))

    def members(
        self, job: BatchJob, row: JobRow, sizes: Sequence[PodSize], run: int, nodes: NodeSelector | None = None
    ) -> Iterator[KubernetesObject]:
        """Yield pods in the order of `sizes`, after their templates and claims. Each `run` has names of its own."""
        name, now, owners = job.metadata.name, time_of(self._api.time), (owned_by(job),)
        device_class = self._shapes.class_of(row)
        specs = {size: self._spec(row, size, device_class if size.gpus else "", nodes) for size in dict.fromkeys(sizes)}
        for size, spec in specs.items():
            for entry in spec.resource_claims:
                key = ObjectKey(NAMESPACE, entry.resource_claim_template_name)
                if key not in self._templates:
                    template = self._template(key, device_class, size.gpus)
                    self._templates[key] = _narrowed(template, self._shapes.gpus_of(row).expression)
                    yield self._templates[key]
        user = row.user_or_namespace
        maker, pods = ClaimMaker({}, self._templates, {}), []
        for number, size in enumerate(sizes):
            meta = ObjectMeta(
                name=f"{name}-{run}-{number}",
                namespace=NAMESPACE,
                creation_timestamp=now,
                labels={USER_LABEL: user} if user and self._api.cluster.queues.sharing else {},
                annotations={POD_GROUP_ANNOTATION: name},
                owner_references=owners,
            )
            pods.append(maker.serve(with_uid(Pod(meta, specs[size]))))
        yield from maker.claims.values()
        yield from pods

    def _template(self, key: ObjectKey, device_class: str, gpus: float) -> ResourceClaimTemplate:
        shared = self._shapes.fraction_template(device_class, gpus) if gpus % 1 else ""
        if isinstance(shared, str):
            return _template(key, device_class, ceil(gpus))
        return with_uid(replace(shared, metadata=ObjectMeta(name=key.name, namespace=key.namespace)))

    def _spec(self, row: JobRow, size: PodSize, device_class: str, nodes: NodeSelector | None) -> PodSpec:
        # The launcher of a job with GPUs has a flavor of its own, which no table names.
        affinity = core.NodeAffinity(nodes if size.gpus or not row.gpus else None)
        requests = {
            "cpu": Quantity(size.cpu * NANO_PER_MILLI),
            "memory": Quantity(size.memory * NANO_PER_UNIT, Family.BINARY),
        }
        limits = {device_class: Quantity(ceil(size.gpus) * NANO_PER_UNIT)} if is_explicit_name(device_class) else {}
        expression = self._shapes.gpus_of(row).expression
        model = expression and f"-{self._models.setdefault(expression, len(self._models))}"
        templates = (f"{device_class}-{size.gpus}{model}",) if device_class and not limits else ()
        resources = core.ResourceRequirements(
            requests={name: amount for name, amount in requests.items() if amount.nano} | limits,
            limits=limits,
            claims=tuple(core.ContainerResourceClaim(CLAIM) for _ in templates),
        )
        return PodSpec(
            scheduler_name=min(self._api.cluster.scheduler_names),
            restart_policy="Never",
            containers=(Container("main", resources),),
            resource_claims=tuple(PodResourceClaim(CLAIM, resource_claim_template_name=one) for one in templates),
            affinity=core.Affinity(affinity),
            tolerations=self._shapes.tolerations if row.gpus or nodes else (),
            priority=row.priority,
            active_deadline_seconds=ceil(row.time_limit) if row.time_limit else None,
        )


def _template(key: ObjectKey, device_class: str, count: int) -> ResourceClaimTemplate:
    exactly = claims.ExactDeviceRequest(device_class_name=device_class, allocation_mode=claims.EXACT_COUNT, count=count)
    spec = claims.ResourceClaimSpec(
        devices=claims.DeviceClaim(requests=(claims.DeviceRequest(name="gpu", exactly=exactly),))
    )
    meta = ObjectMeta(name=key.name, namespace=key.namespace)
    return with_uid(ResourceClaimTemplate(meta, claims.ResourceClaimTemplateSpec(spec=spec)))


def _narrowed(template: ResourceClaimTemplate, expression: str) -> ResourceClaimTemplate:
    """Return the template with one more selector in each alternative of its request."""
    if not expression:
        return template
    (request,), more = template.spec.spec.devices.requests, DeviceSelector(CELDeviceSelector(expression))
    exactly = replace(request.exactly, selectors=(*request.exactly.selectors, more)) if request.exactly else None
    alternatives = tuple(replace(one, selectors=(*one.selectors, more)) for one in request.first_available)
    devices = claims.DeviceClaim((replace(request, exactly=exactly, first_available=alternatives),))
    return replace(template, spec=replace(template.spec, spec=claims.ResourceClaimSpec(devices)))

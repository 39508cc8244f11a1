"""The Deployments of Knative's Services and KServe's InferenceServices, at the scale with which they start."""

from collections.abc import Iterator
from typing import Any

from dra_cli.emulation.operators.child_manifests import Raw, Runtimes, UnknownPodsError, child_of, overlaid
from dra_cli.manifests.unknown_fields import pod_spec_of
from dra_scheduling.jobs.families.family import MOST_DIGITS
from dra_scheduling.jobs.owners.job_labels import MIN_SCALE_ANNOTATION, OwnerTerms
from dra_scheduling.model.base import ObjectMeta, Value
from dra_scheduling.model.workload_specs import Replicas
from dra_scheduling.wire import read_as

INITIAL_SCALE, DEPLOYMENT_MODE = "autoscaling.knative.dev/initial-scale", "serving.kserve.io/deploymentMode"


class _Containers(Value, frozen=True):
    containers: tuple[dict[str, Any], ...] = ()


class _Template(Value, frozen=True):
    spec: _Containers
    metadata: ObjectMeta = ObjectMeta()


class _ServiceSpec(Value, frozen=True):
    template: _Template


class _Service(Value, frozen=True):
    spec: _ServiceSpec


class _Model(Value, frozen=True):
    runtime: str = ""
    resources: dict[str, Any] = {}


class _Component(_Containers, frozen=True):
    min_replicas: Replicas = 1
    labels: dict[str, str] = {}
    annotations: dict[str, str] = {}
    model: _Model | None = None
    worker_spec: Value | None = None


class _Components(Value, frozen=True):
    predictor: _Component
    transformer: _Component | None = None
    explainer: _Component | None = None


class _InferenceService(Value, frozen=True):
    metadata: ObjectMeta
    spec: _Components


def of_knative_service(raw: Raw, _: Runtimes) -> Iterator[Raw]:
    """Yield the Deployment of the first revision. Raises `InvalidObjectError`."""
    template = read_as(_Service, raw).spec.template
    meta, spec = template.metadata, _named(raw["spec"]["template"]["spec"], template.spec)
    scales = (OwnerTerms.of(meta).min_scale, meta.annotations.get(INITIAL_SCALE, "1"))
    replicas = max((int(one) for one in scales if one.isdecimal() and len(one) <= MOST_DIGITS), default=1)
    yield _deployment(raw, "00001-deployment", replicas, meta, spec)


def of_inference_service(raw: Raw, runtimes: Runtimes) -> Iterator[Raw]:
    """Yield a Deployment for each component. Raises `InvalidObjectError` or `UnknownPodsError`."""
    service = read_as(_InferenceService, raw)
    own = service.metadata
    is_knative = own.annotations.get(DEPLOYMENT_MODE) not in {"RawDeployment", "Standard"}
    for name in _Components.__struct_fields__:
        part: _Component | None = getattr(service.spec, name)
        if part is None:
            continue
        if part.worker_spec is not None or not (part.model or part.containers):
            raise UnknownPodsError("with a workerSpec, or with neither model nor containers")
        scale = {MIN_SCALE_ANNOTATION: str(part.min_replicas)} if is_knative else {}
        meta = ObjectMeta(labels=own.labels | part.labels, annotations=scale | own.annotations | part.annotations)
        model = _of_model(part.model, own.namespace, runtimes) if part.model else ()
        yield _deployment(raw, name, max(part.min_replicas, 1), meta, overlaid(*model, _named(raw["spec"][name], part)))


def _of_model(model: _Model, namespace: str, runtimes: Runtimes) -> Iterator[Raw]:
    keys = (("ServingRuntime", namespace, model.runtime), ("ClusterServingRuntime", "", model.runtime))
    if runtime := next(filter(None, map(runtimes.get, keys)), None):
        read_as(_Template, runtime)
        yield runtime["spec"]
    yield {"containers": [{"name": "kserve-container", "image": "runtime", "resources": model.resources}]}


def _named(spec: Raw, read: _Containers) -> Raw:
    containers = [{"name": f"user-container-{number}", **one} for number, one in enumerate(read.containers)]
    return {**spec, "containers": containers}


def _deployment(owner: Raw, suffix: str, replicas: int, meta: ObjectMeta, pod: Raw) -> Raw:
    name = f"{owner['metadata']['name']}-{suffix}"
    labels = {"app": name, **meta.labels}
    template = {"metadata": {"labels": labels, "annotations": meta.annotations}, "spec": pod_spec_of(pod)}
    spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
    return child_of(owner, "apps/v1", "Deployment", name, {"spec": spec})

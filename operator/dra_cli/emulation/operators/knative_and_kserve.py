"""The Deployments of Knative's Services and KServe's InferenceServices, at the scale with which they start."""

from collections.abc import Iterator
from typing import Annotated, Any

from msgspec import Meta
from msgspec.structs import replace

from dra_cli.emulation.operators.child_manifests import Raw, Runtimes, UnknownPodsError, child_of, overlaid
from dra_cli.emulation.operators.kserve_workers import ModelLayout, ray_layout, requested_gpus, with_gpus
from dra_cli.manifests.unknown_fields import pod_spec_of
from dra_scheduling.jobs.families.family import MOST_DIGITS
from dra_scheduling.jobs.families.kserve import MODEL_GENERATION, MODEL_WORKER
from dra_scheduling.jobs.owners.job_labels import MIN_SCALE_ANNOTATION, OwnerTerms
from dra_scheduling.model.base import ObjectMeta, Value
from dra_scheduling.model.workload_specs import MOST_REPLICAS, Replicas
from dra_scheduling.wire import InvalidObjectError, read_as

INITIAL_SCALE, DEPLOYMENT_MODE = "autoscaling.knative.dev/initial-scale", "serving.kserve.io/deploymentMode"
EXECUTOR_BACKEND = "multinode/executor-backend"
MODEL_CONTAINER, WORKER_CONTAINER = "kserve-container", "worker-container"
_Size = Annotated[int, Meta(ge=1, le=MOST_REPLICAS)]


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


class _Workers(_Containers, frozen=True):
    pipeline_parallel_size: _Size | None = None
    tensor_parallel_size: _Size | None = None


class _RuntimeSpec(_Containers, frozen=True):
    annotations: dict[str, str] = {}
    worker_spec: _Workers | None = None


class _Runtime(Value, frozen=True):
    spec: _RuntimeSpec


class _Component(_Containers, frozen=True):
    min_replicas: Replicas = 1
    labels: dict[str, str] = {}
    annotations: dict[str, str] = {}
    model: _Model | None = None
    worker_spec: _Workers | None = None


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
    """Yield the Deployments of its components and workers. Raises `InvalidObjectError` or `UnknownPodsError`."""
    service = read_as(_InferenceService, raw)
    own = service.metadata
    is_knative = own.annotations.get(DEPLOYMENT_MODE) not in {"RawDeployment", "Standard"}
    for name in _Components.__struct_fields__:
        part: _Component | None = getattr(service.spec, name)
        if part is None:
            continue
        if not (part.model or part.containers):
            raise UnknownPodsError("with neither model nor containers")
        scale = {MIN_SCALE_ANNOTATION: str(part.min_replicas)} if is_knative and part.worker_spec is None else {}
        meta = ObjectMeta(labels=own.labels | part.labels, annotations=scale | own.annotations | part.annotations)
        runtime = _runtime_of(part.model, own.namespace, runtimes) if part.model else {}
        model = [{"name": MODEL_CONTAINER, "image": "runtime", "resources": part.model.resources}] if part.model else []
        pod = overlaid(runtime, {"containers": model}, _named(raw["spec"][name], part))
        if part is service.spec.predictor and part.worker_spec is not None:
            yield from _of_several_nodes(raw, part, meta, pod, runtime)
        else:
            yield _deployment(raw, name, max(part.min_replicas, 1), meta, pod)


def _of_several_nodes(raw: Raw, part: _Component, meta: ObjectMeta, head: Raw, runtime: Raw) -> Iterator[Raw]:
    """Yield the Deployments of a predictor's head and of its workers."""
    known = read_as(_Runtime, {"spec": runtime}).spec
    own, default = part.worker_spec or _Workers(), known.worker_spec or _Workers()
    stages = own.pipeline_parallel_size or default.pipeline_parallel_size or 1
    width = own.tensor_parallel_size or default.tensor_parallel_size or 1
    container = overlaid({"image": "runtime"}, *default.containers[:1], *own.containers[:1], {"name": WORKER_CONTAINER})
    layers = runtime.get("workerSpec") or {}, raw["spec"]["predictor"]["workerSpec"]
    worker = {**overlaid(*layers), "containers": [container]}
    main = MODEL_CONTAINER if part.model else head["containers"][0]["name"]
    if known.annotations.get(EXECUTOR_BACKEND) == "mp":
        layout = ModelLayout(width, stages - 1, width)
    else:
        layout = ray_layout(stages * width, requested_gpus(head, main), requested_gpus(worker, WORKER_CONTAINER))
    if (gpus := layout.head + layout.workers * layout.each) < stages * width:
        problem = f"expected a head and workers that request {stages * width} GPUs together, got {gpus}"
        subject = f"{raw['kind']} {raw['metadata']['namespace']}/{raw['metadata']['name']}"
        raise InvalidObjectError(subject, "$.spec.predictor.workerSpec", problem)
    meta = replace(meta, labels=meta.labels | (generation := {MODEL_GENERATION: "1"}))
    for suffix, replicas, pod in (
        ("predictor", max(part.min_replicas, 1), with_gpus(head, main, layout.head)),
        (f"predictor-{MODEL_WORKER}", layout.workers, with_gpus(worker, WORKER_CONTAINER, layout.each)),
    ):
        yield overlaid(_deployment(raw, suffix, replicas, meta, pod), {"metadata": {"labels": generation}})


def _runtime_of(model: _Model, namespace: str, runtimes: Runtimes) -> Raw:
    """Return the spec of the runtime that the model names, which is empty if the input lacks it."""
    keys = (("ServingRuntime", namespace, model.runtime), ("ClusterServingRuntime", "", model.runtime))
    if (runtime := next(filter(None, map(runtimes.get, keys)), None)) is None:
        return {}
    read_as(_Runtime, runtime)
    return dict(runtime["spec"])


def _named(spec: Raw, read: _Containers) -> Raw:
    containers = [{"name": f"user-container-{number}", **one} for number, one in enumerate(read.containers)]
    return {**spec, "containers": containers}


def _deployment(owner: Raw, suffix: str, replicas: int, meta: ObjectMeta, pod: Raw) -> Raw:
    name = f"{owner['metadata']['name']}-{suffix}"
    labels = {"app": name, **meta.labels}
    template = {"metadata": {"labels": labels, "annotations": meta.annotations}, "spec": pod_spec_of(pod)}
    spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
    return child_of(owner, "apps/v1", "Deployment", name, {"spec": spec})

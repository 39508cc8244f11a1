"""The driver of a SparkApplication and the executors with which it starts, sized as Spark sizes them."""

import re
from collections.abc import Iterator
from typing import Annotated, Any

from msgspec import Meta

from dra_cli.emulation.operators.child_manifests import Copies, Raw, Runtimes, child_of
from dra_cli.manifests.input_limits import MOST_PODS
from dra_cli.manifests.names_and_uids import uid_of
from dra_scheduling.model.base import ObjectMeta, Value
from dra_scheduling.model.workload_specs import Replicas
from dra_scheduling.wire import InvalidObjectError, read_as

LEAST_OVERHEAD_MIB = 384
JVM_OVERHEAD, OTHER_OVERHEAD = "0.1", "0.4"
_SIZE = re.compile(r"([0-9]{1,15})(?:([kmgtp])b?|(b))?")
_FACTOR = re.compile(r"[0-9]{0,3}\.?[0-9]{1,9}")


class _Gpu(Value, frozen=True):
    name: str = ""
    quantity: Annotated[int, Meta(ge=0)] = 0


class _PodSettings(Value, frozen=True):
    template: dict[str, Any] = {}
    instances: Replicas | None = None
    cores: int | float | None = None
    core_request: str = ""
    memory: str = ""
    memory_overhead: str = ""
    gpu: _Gpu = _Gpu()
    labels: dict[str, str] = {}
    annotations: dict[str, str] = {}
    scheduler_name: str = ""
    priority_class_name: str = ""
    node_selector: dict[str, str] = {}
    affinity: dict[str, Any] = {}
    tolerations: list[Any] = []
    sidecars: list[Any] = []
    init_containers: list[Any] = []


class _DynamicAllocation(Value, frozen=True):
    enabled: bool = False
    initial_executors: Replicas = 0
    min_executors: Replicas = 0


class _ApplicationSpec(Value, frozen=True):
    type: str = ""
    image: str = "spark"
    suspend: bool = False
    batch_scheduler: str = ""
    memory_overhead_factor: str = ""
    node_selector: dict[str, str] = {}
    spark_conf: dict[str, str] = {}
    dynamic_allocation: _DynamicAllocation = _DynamicAllocation()
    driver: _PodSettings = _PodSettings()
    executor: _PodSettings = _PodSettings()


class _Application(Value, frozen=True):
    metadata: ObjectMeta
    spec: _ApplicationSpec


def of_spark_application(raw: Raw, _: Runtimes) -> Iterator[Raw | Copies]:
    """Yield the driver, and the executors that it owns. Raises `InvalidObjectError`."""
    application = read_as(_Application, raw)
    if application.spec.suspend:
        return
    name = application.metadata.name
    driver = child_of(raw, "v1", "Pod", f"{name}-driver", *_layers(application, "driver"))
    layers = list(_layers(application, "executor"))
    executors = _executors(application)
    yield driver
    yield Copies(driver, f"{name}-exec", range(1, executors + 1), layers)


def _executors(application: _Application) -> int:
    spec = application.spec
    count, path = spec.executor.instances, "$.spec.executor.instances"
    if count is None and (text := spec.spark_conf.get("spark.executor.instances")):
        count = int(text) if text.isdecimal() and len(text) <= len(str(MOST_PODS)) else -1
        path = "$.spec.sparkConf['spark.executor.instances']"
    if (dynamic := spec.dynamic_allocation).enabled:
        count = max(count or 0, dynamic.initial_executors, dynamic.min_executors)
    if count is not None and not 0 <= count <= MOST_PODS:
        raise _invalid(application, path, f"expected a whole number from 0 to {MOST_PODS}")
    return 1 if count is None else count


def _layers(application: _Application, role: str) -> Iterator[Raw]:
    meta, spec = application.metadata, application.spec
    own: _PodSettings = getattr(spec, role)
    labels = {
        "spark-app-selector": f"spark-{uid_of('SparkApplication', meta.namespace, meta.name).replace('-', '')}",
        "spark-role": role,
        "sparkoperator.k8s.io/app-name": meta.name,
    }
    conf = spec.spark_conf
    named = conf.get(f"spark.kubernetes.{role}.scheduler.name") or conf.get("spark.kubernetes.scheduler.name")
    main = {"name": _main_container(own, role), "image": spec.image, "resources": _resources(application, role)}
    pod = {
        "containers": [main, *own.sidecars],
        "initContainers": own.init_containers,
        "restartPolicy": "Never",
        "schedulerName": spec.batch_scheduler or own.scheduler_name or named,
        "priorityClassName": own.priority_class_name,
        "nodeSelector": spec.node_selector | own.node_selector,
        "affinity": own.affinity,
        "tolerations": own.tolerations,
    }
    yield own.template
    yield {
        "metadata": {"labels": meta.labels | own.labels | labels, "annotations": own.annotations},
        "spec": {key: value for key, value in pod.items() if value},
    }


def _main_container(own: _PodSettings, role: str) -> str:
    """Return the name of the container that runs Spark: the default one, else the first of the template."""
    default = f"spark-kubernetes-{role}"
    match own.template:
        case {"spec": {"containers": [{"name": str(first)}, *others]}}:
            return default if any(isinstance(one, dict) and one.get("name") == default for one in others) else first
        case _:
            return default


def _resources(application: _Application, role: str) -> Raw:
    spec = application.spec
    own: _PodSettings = getattr(spec, role)
    conf = spec.spark_conf
    cores = own.core_request or conf.get(f"spark.kubernetes.{role}.request.cores") or own.cores
    heap = _mebibytes(application, own.memory or conf.get(f"spark.{role}.memory", "1g"), f"{role}.memory")
    if written := own.memory_overhead or conf.get(f"spark.{role}.memoryOverhead"):
        overhead = _mebibytes(application, written, f"{role}.memoryOverhead")
    else:
        factor = spec.memory_overhead_factor or (OTHER_OVERHEAD if spec.type in {"Python", "R"} else JVM_OVERHEAD)
        if not _FACTOR.fullmatch(factor):
            raise _invalid(application, "$.spec.memoryOverheadFactor", "expected a number such as 0.1")
        overhead = max(int(heap * float(factor)), LEAST_OVERHEAD_MIB)
    limits = {"memory": f"{heap + overhead}Mi"}
    if own.gpu.name and own.gpu.quantity:
        limits[own.gpu.name] = str(own.gpu.quantity)
    return {"requests": {"cpu": str(cores or conf.get(f"spark.{role}.cores", 1)), **limits}, "limits": limits}


def _mebibytes(application: _Application, text: str, field: str) -> int:
    """Read a size in the JVM's notation, whose units are binary. Without a unit it is in MiB."""
    size = _SIZE.fullmatch(text.strip().lower())
    if size is None:
        raise _invalid(application, f"$.spec.{field}", f'expected a size such as 512m or 2g, got "{text[:40]}"')
    return int(size[1]) << 10 * "bkmgtp".index(size[2] or size[3] or "m") >> 20


def _invalid(application: _Application, path: str, problem: str) -> InvalidObjectError:
    meta = application.metadata
    return InvalidObjectError(f"SparkApplication {meta.namespace}/{meta.name}", path, problem)

"""One Queue's spec in exact numbers, and what is wrong with it."""

from collections.abc import Iterator, Mapping
from decimal import Decimal
from math import isfinite
from typing import NamedTuple

import msgspec

from dra_scheduling.basics.label_syntax import is_label_key, is_label_value
from dra_scheduling.basics.resources import CPU
from dra_scheduling.basics.times import duration_of
from dra_scheduling.model.crds.queues import (
    BY_LABEL,
    BY_NAMESPACE,
    DEVICE_QUOTAS_ANNOTATION,
    NO_LIMIT,
    NO_STOP,
    STOP_POLICIES,
    UNMATCHED_MODELS,
    DeviceQuota,
    FairSharing,
    Queue,
    QueueResource,
    QueueSpec,
    is_omitted,
)
from dra_scheduling.queues.amounts import BUILT_IN_RESOURCES, GPU, INFINITE, MEMORY, DeviceResource
from kube_cel import admission_problem
from kube_cel.quantity import NANO_PER_MILLI, NANO_PER_UNIT

SPEC_UNITS = {CPU: NANO_PER_MILLI, MEMORY: 10**6 * NANO_PER_UNIT}
UNIT_WORDS = {CPU: ("millicores", "CPUs"), MEMORY: ("MB", "GB")}
"""The unit of a spec, and the one that people expect, which is 1,000 times as much."""
MOST_DEVICE_RESOURCES = 32
ANNOTATION_PATH = f"$.metadata.annotations['{DEVICE_QUOTAS_ANNOTATION}']"
POLICY_FIELDS = {
    "preemptMinRuntime": "preempt_min_runtime",
    "reclaimMinRuntime": "reclaim_min_runtime",
    "consolidationMinRuntime": "consolidation_min_runtime",
    "stopPolicy": "stop_policy",
    "fairSharing": "fair_sharing",
    "defaultRunTime": "default_run_time",
    "maxRunTime": "max_run_time",
    "maxIdleTime": "max_idle_time",
}
"""The fields of a spec that also apply to the queues below, with their names in `QueueTerms`."""


class ResourceTerms(NamedTuple):
    """A queue's terms for one resource, in billionths; quota and limit may be `INFINITE`."""

    quota: int
    limit: int
    weight: int


UNRESTRICTED = ResourceTerms(INFINITE, INFINITE, NANO_PER_UNIT)
"""For cpu and memory where a queue does not name them. Against jobs with devices, see `ShareTable.guarantees`."""
BEST_EFFORT = ResourceTerms(0, INFINITE, NANO_PER_UNIT)
"""For a device resource that a queue does not name. Any quota here would be taken from the queues that do."""


def guaranteed(terms: ResourceTerms) -> int:
    """Return how much is safe from other queues. A limit only stops starts, but gives an unlimited quota its size."""
    return terms.limit if terms.quota >= INFINITE and terms.limit else terms.quota


class QueueProblem(msgspec.Struct, frozen=True):
    """Something wrong with a queue: a CamelCase reason, the JSON path of the field, and a sentence."""

    reason: str
    path: str
    message: str
    is_mistake: bool = False
    """Whether it makes the condition `Valid` false, although the queue still takes pods."""

    def __str__(self) -> str:
        return f"{self.path.removeprefix('$.')}: {self.message}"


class QueueTerms(msgspec.Struct, frozen=True, kw_only=True):
    """Everything that decisions read of a Queue. Runtimes are seconds, None where they are inherited."""

    name: str
    created: str = ""
    parent: str = ""
    priority: int = 0
    allowances: Mapping[str, ResourceTerms] = {}
    paths: Mapping[str, str] = {}
    """By resource, where its terms are written."""
    defined: tuple[DeviceResource, ...] = ()
    preempt_min_runtime: float | None = None
    reclaim_min_runtime: float | None = None
    stop_policy: str = NO_STOP
    fair_sharing: FairSharing | None = None
    default_run_time: float | None = None
    max_run_time: float | None = None
    max_idle_time: float | None = None
    consolidation_min_runtime: float | None = None
    errors: tuple[QueueProblem, ...] = ()
    unmatched: tuple[str, ...] = ()
    """Of an earlier spec: the device resources whose definition stays in force."""
    unweighted: tuple[str, ...] = ()
    """The resources whose weight is omitted. It is 1 here, and depends on the siblings in a tree."""
    without_quota: tuple[str, ...] = ()
    without_limit: tuple[str, ...] = ()
    """The listed resources in which that field is omitted."""

    def allowance(self, resource: str) -> ResourceTerms:
        """Return the terms for a resource, named by the queue or not."""
        return self.allowances.get(resource, BEST_EFFORT)

    def writes_quota(self, resource: str) -> bool:
        """Whether the spec has a number as that quota, even 0."""
        return resource in self.paths and resource not in self.without_quota


class _AnnotatedQuota(DeviceQuota, frozen=True, forbid_unknown_fields=True):
    """No server checks an annotation, and a misspelt limit must not pass for no limit."""


def terms_of(queue: Queue) -> QueueTerms:
    """Return the terms of a queue. Whatever is invalid is listed in `errors`, and the rest is still read."""
    spec = queue.spec
    devices, errors = device_quotas(queue)
    written: dict[str, tuple[str, QueueResource | DeviceQuota]] = {}
    if (own := spec.resources) is not None:
        # In KAI, leaving out `gpu` is how a queue is kept off the GPUs.
        named = ((GPU, own.gpu or QueueResource()), (CPU, own.cpu), (MEMORY, own.memory))
        written = {name: (f"$.spec.resources.{name}", one) for name, one in named if one is not None}
    defined = []
    for path, one in devices:
        problem = f"{one.name} is listed twice" if one.name in written else ""
        if problem := _definition_problem(one) or problem:
            errors.append(_invalid(path, problem))
            continue
        written[one.name] = (path, one)
        if one.device_classes or one.node_selector or one.selectors:
            defined.append(_defined_by(one))
    errors += (error for path, entry in written.values() for error in _number_errors(path, entry))
    allowances = {name: _allowance(name, entry) for name, (_, entry) in written.items()}
    return QueueTerms(
        name=queue.name,
        created=queue.metadata.creation_timestamp,
        parent=spec.parent_queue,
        priority=spec.priority,
        allowances={CPU: UNRESTRICTED, MEMORY: UNRESTRICTED, **allowances},
        paths={name: path for name, (path, _) in written.items()},
        defined=tuple(defined),
        preempt_min_runtime=duration_of(spec.preempt_min_runtime),
        reclaim_min_runtime=duration_of(spec.reclaim_min_runtime),
        consolidation_min_runtime=duration_of(spec.consolidation_min_runtime),
        stop_policy=spec.stop_policy if spec.stop_policy in STOP_POLICIES else NO_STOP,
        fair_sharing=spec.fair_sharing if _is_valid_sharing(spec.fair_sharing) else None,
        default_run_time=_run_time(spec.default_run_time),
        max_run_time=_run_time(spec.max_run_time),
        max_idle_time=_run_time(spec.max_idle_time),
        errors=(*errors, *_runtime_errors(queue), *_policy_errors(spec)),
        unmatched=tuple(queue.metadata.annotations.get(UNMATCHED_MODELS, "").splitlines()),
        unweighted=tuple(name for name, (_, entry) in written.items() if is_omitted(entry.over_quota_weight)),
        without_quota=tuple(name for name, (_, entry) in written.items() if is_omitted(entry.quota)),
        without_limit=tuple(name for name, (_, entry) in written.items() if is_omitted(entry.limit)),
    )


def unit_advice(resource: str, field: str, amount: int) -> str:
    """Return how to write an amount of cpu or memory that was meant in the larger unit."""
    (unit, expected), written = UNIT_WORDS[resource], amount / SPEC_UNITS[resource]
    return f"the {resource} {field} is only {written:g} {unit}: for {written:g} {expected}, write {written * 1000:.0f}"


def limit_of(written: QueueResource | DeviceQuota) -> float:
    """Return the limit. An omitted one is no limit beside a quota, and otherwise 0, as in KAI."""
    if is_omitted(written.limit):
        return NO_LIMIT if written.quota else 0.0
    return written.limit


def exact(number: float, unit: int = NANO_PER_UNIT) -> int:
    """Return a number of the API in billionths, as its decimal text reads; 0 for a negative or non-finite one."""
    return min(INFINITE, int(Decimal(repr(number)) * unit)) if isfinite(number) and number > 0 else 0


def _allowance(resource: str, written: QueueResource | DeviceQuota) -> ResourceTerms:
    unit, most, weight = SPEC_UNITS.get(resource, NANO_PER_UNIT), limit_of(written), written.over_quota_weight
    quota, limit = (INFINITE if one == NO_LIMIT else exact(one, unit) for one in (written.quota, most))
    if not (most == NO_LIMIT or most >= 0):
        # Read as 0, an invalid limit would void the quota.
        limit = quota
    return ResourceTerms(quota, limit, NANO_PER_UNIT if is_omitted(weight) else exact(weight))


def device_quotas(queue: Queue) -> tuple[list[tuple[str, DeviceQuota]], list[QueueProblem]]:
    """Return the entries with their paths; the field wins over the annotation."""
    path, entries = "$.spec.deviceResources", queue.spec.device_resources
    text = queue.metadata.annotations.get(DEVICE_QUOTAS_ANNOTATION)
    if text and not entries:
        path = ANNOTATION_PATH
        try:
            annotated = msgspec.json.decode(text, type=tuple[_AnnotatedQuota, ...])
        except (msgspec.DecodeError, UnicodeError) as error:
            return [], [_invalid(path, f"expected a JSON list like spec.deviceResources: {error}")]
        entries = tuple(DeviceQuota(*msgspec.structs.astuple(one)) for one in annotated)
    if len(entries) > MOST_DEVICE_RESOURCES:
        return [], [_invalid(path, f"expected at most {MOST_DEVICE_RESOURCES} entries")]
    return [(f"{path}[{index}]", one) for index, one in enumerate(entries)], []


def _defined_by(entry: DeviceQuota) -> DeviceResource:
    return DeviceResource(
        entry.name,
        tuple(sorted(set(entry.device_classes))),
        entry.capacity,
        entry.counter,
        node_selector=tuple(sorted(entry.node_selector.items())),
        selectors=tuple(one.cel.expression for one in entry.selectors if one.cel),
    )


def _definition_problem(entry: DeviceQuota) -> str:
    if not entry.name or entry.name in BUILT_IN_RESOURCES:
        return "expected a name other than cpu, memory and gpu, which belong in spec.resources"
    if (entry.capacity or entry.counter) and not entry.device_classes:
        return "capacity and counter need deviceClasses"
    for key, value in entry.node_selector.items():
        if not (is_label_key(key) and is_label_value(value)):
            return f"nodeSelector: no node can have the label {key!r} with the value {value!r}"
    for index, one in enumerate(entry.selectors):
        if problem := admission_problem(one.cel.expression) if one.cel else "expected cel.expression":
            return f"selectors[{index}]: {problem}"
    return ""


def _number_errors(path: str, written: QueueResource | DeviceQuota) -> Iterator[QueueProblem]:
    for field, number in (("quota", written.quota), ("limit", limit_of(written))):
        if number != NO_LIMIT and not (isfinite(number) and number >= 0):
            yield _invalid(f"{path}.{field}", f"expected -1 (unlimited) or at least 0, got {number:g}")
    weight = written.over_quota_weight
    if not (isfinite(weight) and weight >= 0):
        yield _invalid(f"{path}.overQuotaWeight", f"expected at least 0, got {weight:g}")


def _runtime_errors(queue: Queue) -> Iterator[QueueProblem]:
    for field in ("preemptMinRuntime", "reclaimMinRuntime", "consolidationMinRuntime"):
        text = getattr(queue.spec, POLICY_FIELDS[field])
        seconds = duration_of(text)
        if text and (seconds is None or seconds < 0):
            yield _invalid(f"$.spec.{field}", f"expected a duration such as 90s or 1h30m, got {text!r}")


def _run_time(text: str) -> float | None:
    seconds = duration_of(text)
    return seconds if seconds is not None and seconds >= 1 else None


def _is_valid_sharing(sharing: FairSharing | None) -> bool:
    if sharing is None or sharing == FairSharing(BY_NAMESPACE):
        return True
    return sharing.by == BY_LABEL and is_label_key(sharing.label)


def _policy_errors(spec: QueueSpec) -> Iterator[QueueProblem]:
    if spec.stop_policy and spec.stop_policy not in STOP_POLICIES:
        yield _invalid("$.spec.stopPolicy", f"expected None, Hold or HoldAndDrain, got {spec.stop_policy!r}")
    if not _is_valid_sharing(spec.fair_sharing):
        yield _invalid("$.spec.fairSharing", "expected {by: Namespace}, or {by: Label, label: KEY} with a label's key")
    for field in ("defaultRunTime", "maxRunTime", "maxIdleTime"):
        if (text := getattr(spec, POLICY_FIELDS[field])) and _run_time(text) is None:
            yield _invalid(f"$.spec.{field}", f"expected a duration of at least 1s, such as 90m or 48h, got {text!r}")


def _invalid(path: str, message: str) -> QueueProblem:
    return QueueProblem("InvalidSpec", path, message)

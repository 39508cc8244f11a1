"""What the API server refuses of its own workloads (pkg/apis/{apps,batch}/validation of Kubernetes)."""

from collections.abc import Mapping

from dra_cli.manifests.api_validation import validators as valid
from dra_cli.manifests.api_validation.metadata_fields import LABELS_AND_ANNOTATIONS
from dra_cli.manifests.api_validation.pod_fields import pod_spec
from dra_cli.manifests.api_validation.validators import Faults, Json, Validator, all_of, at, one_of, text
from dra_scheduling.wire import WireFault


def _labels_of(template: Json) -> Mapping[str, str]:
    return ((template or {}).get("metadata") or {}).get("labels") or {}


def _pod_spec(template: Json, path: str) -> Faults:
    return at("spec", pod_spec(_labels_of(template)))(template, path)


def _template(restart_policy: Validator) -> Validator:
    return at("template", LABELS_AND_ANNOTATIONS, _pod_spec, at("spec.restartPolicy", restart_policy))


def _selects_its_pods(spec: Json, path: str) -> Faults:
    labels = _labels_of(spec.get("template"))
    wanted = (spec.get("selector") or {}).get("matchLabels") or {}
    for key, value in wanted.items() if spec.get("template") else ():
        if labels.get(key) != value:
            problem = f"expected {value} as {path}.selector asks, got {labels.get(key, 'nothing')}"
            yield WireFault(f'{path}.template.metadata.labels["{key}"]', problem)


def _spec(*validators: Validator) -> Validator:
    """Return the validator of a workload. A dump has only the outline of its template, which is not judged."""
    whole = at("spec", *validators)

    def validate(raw: Json, path: str) -> Faults:
        spec = raw.get("spec") or {}
        is_outline = raw["metadata"].get("uid") and "containers" not in ((spec.get("template") or {}).get("spec") or {})
        return whole({"spec": {**spec, "template": None}} if is_outline else raw, path)

    return validate


_ALWAYS = _template(text(lambda policy: policy in {"", "Always"}, "Always"))
_JOB_SPEC = all_of(
    _template(one_of("Never", "OnFailure")),
    at("completionMode", one_of("NonIndexed", "Indexed")),
    *(at(field, valid.NOT_NEGATIVE) for field in ("backoffLimit", "activeDeadlineSeconds", "ttlSecondsAfterFinished")),
)
JOB = _spec(_JOB_SPEC)
CRON_JOB = at("spec", at("jobTemplate.spec", _JOB_SPEC), at("concurrencyPolicy", one_of("Allow", "Forbid", "Replace")))
WITH_SELECTOR = _spec(at("selector", valid.LABEL_SELECTOR), _selects_its_pods, _ALWAYS)
REPLICATION_CONTROLLER = at("spec", _ALWAYS)

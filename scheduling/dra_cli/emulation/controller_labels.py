"""The labels that controllers add to their pods. Affinity terms, spread constraints and `matchLabelKeys` use them."""

import json
from collections.abc import Iterable, Mapping

from dra_cli.emulation.pod_templates import WorkloadPodTemplate
from dra_cli.manifests.identity import SUFFIX_LENGTH, uid_of
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.pods import Pod

POD_TEMPLATE_HASH = "pod-template-hash"
REVISION_HASH = "controller-revision-hash"
_JOB = {"job-name": "{owner.name}", "controller-uid": "{owner.uid}"}
_OF_TEMPLATE: Mapping[str, Mapping[str, str]] = {
    "Deployment": {POD_TEMPLATE_HASH: "{hash}"},
    "StatefulSet": {REVISION_HASH: "{owner.name}-{hash}"},
    "DaemonSet": {REVISION_HASH: "{hash}"},
    "Job": _JOB | {f"batch.kubernetes.io/{key}": value for key, value in _JOB.items()},
    "JobSet": {"jobset.sigs.k8s.io/jobset-name": "{owner.name}", "jobset.sigs.k8s.io/replicatedjob-name": "{role}"},
    "LeaderWorkerSet": {"leaderworkerset.sigs.k8s.io/name": "{owner.name}"},
}


def template_labels(owner: OwnerReference, template: WorkloadPodTemplate, present: Iterable[Pod]) -> dict[str, str]:
    """Return the labels of all pods of one template.

    The hash changes with the template, but is not Kubernetes' own. Pods that join `present` ones get the newest's.
    """
    digest = uid_of(json.dumps(template.raw, sort_keys=True, default=str)).replace("-", "")[:SUFFIX_LENGTH]
    patterns = _OF_TEMPLATE.get(owner.kind, {})
    labels = {key: value.format(owner=owner, role=template.role, hash=digest) for key, value in patterns.items()}
    newest = max(present, key=lambda pod: (pod.metadata.creation_timestamp, pod.key), default=None)
    known = {} if newest is None else newest.metadata.labels
    return labels | {key: known[key] for key in (POD_TEMPLATE_HASH, REVISION_HASH) if key in known}


def identity_labels(kind: str, spec: Mapping[str, object], pod_name: str, ordinal: int) -> dict[str, str]:
    """Return the labels that tell the pods of a StatefulSet or an Indexed Job apart; none for other kinds."""
    if kind == "Job" and spec.get("completionMode") == "Indexed":
        return {"batch.kubernetes.io/job-completion-index": str(ordinal)}
    if kind != "StatefulSet":
        return {}
    return {"statefulset.kubernetes.io/pod-name": pod_name, "apps.kubernetes.io/pod-index": str(ordinal)}

"""Pods: claims that are not there, and more devices than one pod can get."""

from collections.abc import Iterable
from typing import NamedTuple

from dra_cli.commands.check.findings import Remarks, error, warning
from dra_cli.emulation.fraction_admission import ANNOTATIONS, FractionAdmission
from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_reports.text.subjects import ManifestSubject, subject_of
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.extended_resources.device_plugin_or_dra import extended_names
from dra_scheduling.extended_resources.special_claim import over_limit_everywhere
from dra_scheduling.jobs.remedies import unserved_resource
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.fractions import (
    fraction_problem,
    fraction_request,
    has_fraction_claim,
    missing_claim_text,
    share_named,
    unserved_annotation,
    unsupported_annotation,
)
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.wire import KubernetesObject

CONTAINERS = "$.spec.containers"


class PodContext(NamedTuple):
    """What pods are held against: claims and templates, the sets of resources that nodes offer, and the classes."""

    claims: frozenset[ManifestSubject]
    offers: frozenset[frozenset[str]]
    classes: ClassIndex
    fractions: FractionAdmission

    @classmethod
    def of(cls, manifests: LoadedManifests, classes: ClassIndex, to_be: frozenset[frozenset[str]]) -> PodContext:
        """Return what the pods of the input find there; `to_be` is what nodes offer that could be made."""
        claims: tuple[KubernetesObject, ...] = (*manifests.of(ResourceClaim), *manifests.of(ResourceClaimTemplate))
        fractions = FractionAdmission(manifests.objects, manifests.settings.gpu, manifests.settings.scheduler_names)
        offers = frozenset(map(offered_by, manifests.of(Node))) | to_be
        return cls(frozenset(map(subject_of, claims)), offers, classes, fractions)


def pod_remarks(pod: Pod, around: PodContext) -> Remarks:
    """Yield what is wrong or suspicious in the devices that a pod asks for."""
    for number, entry in enumerate(pod.spec.resource_claims):
        for kind, field, name in (
            ("ResourceClaim", "resourceClaimName", entry.resource_claim_name),
            ("ResourceClaimTemplate", "resourceClaimTemplateName", entry.resource_claim_template_name),
        ):
            if name and (kind, key := ObjectKey(pod.metadata.namespace, name)) not in around.claims:
                why = around.fractions.template(key) if entry.resource_claim_template_name and share_named(name) else ""
                if why and isinstance(why, str):
                    yield warning(ANNOTATIONS, why)
                    continue
                message = f"expected a {kind} of the input, got {name}"
                yield warning(f"$.spec.resourceClaims[{number}].{field}", message)
    yield from _fraction_remarks(pod, around.fractions)
    names = extended_names(pod_requests(pod))
    if names:
        yield from _unserved(names, around)
        refusal = over_limit_everywhere(pod, around.offers, around.classes)
        if refusal is not None:
            yield error(CONTAINERS, refusal.message)


def _fraction_remarks(pod: Pod, fractions: FractionAdmission) -> Remarks:
    if (key := unserved_annotation(pod)) and not unsupported_annotation(pod) and fractions.is_ours(pod):
        yield warning(ANNOTATIONS, f"the scheduler ignores {key}: the pod gets only the GPU that it asks for otherwise")
    request = fraction_request(pod)
    if isinstance(request, str):
        yield error(ANNOTATIONS, request)
    elif unsupported_annotation(pod) and fractions.is_ours(pod) and not pod.spec.node_name:
        # With a claim for a GPU the pod runs, but the annotation has no effect.
        yield (warning if pod.spec.resource_claims else error)(ANNOTATIONS, missing_claim_text(pod))
    elif request is None or has_fraction_claim(pod) or pod.spec.node_name or not fractions.is_ours(pod):
        return
    elif fractions.has_own_share(pod):
        message = "the pod has a claim for a share already: admission would add a second one for the annotation"
        yield warning(ANNOTATIONS, message)
    elif problem := fraction_problem(pod):
        yield error(ANNOTATIONS, problem)


def _unserved(names: Iterable[str], around: PodContext) -> Remarks:
    """Yield the resources that neither a node nor a class serves; an input without nodes or classes says nothing."""
    offered = frozenset().union(*around.offers)
    for name in sorted(names):
        if name not in offered and around.classes.serving(name) is None and (around.offers or around.classes.classes):
            mistake = unserved_resource(name, around.classes.classes.values(), offered)
            remedy = f": {mistake.remedy}" if mistake.device_class or mistake.similar else ""
            yield warning(CONTAINERS, f"{name} is served by no node and by no DeviceClass of the input{remedy}")


def offered_by(node: Node) -> frozenset[str]:
    """Return the resources of which the node has some itself."""
    return frozenset(name for name, amount in node.status.allocatable.items() if amount.nano > 0)

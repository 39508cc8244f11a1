"""ResourceClaims that the claim controller would create from ResourceClaimTemplates."""

from collections.abc import Mapping

from msgspec.structs import replace

from dra_cli.manifests.names_and_uids import owned_by, uid_of, with_uid
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kubernetes_groups import KubernetesPodGroup
from dra_scheduling.model.pods import Pod, PodResourceClaim, PodResourceClaimStatus

ENTRY_ANNOTATION = "resource.kubernetes.io/pod-claim-name"


class ClaimMaker:
    """The ResourceClaim controller: it keeps the claims there are, and makes those that pods wait for."""

    __slots__ = ("_groups", "_made_for", "_templates", "claims")

    def __init__(
        self,
        claims: Mapping[ObjectKey, ResourceClaim],
        templates: Mapping[ObjectKey, ResourceClaimTemplate],
        groups: Mapping[ObjectKey, KubernetesPodGroup],
    ) -> None:
        self._groups = groups
        self.claims = dict(claims)
        self._templates = templates
        self._made_for = {
            _maker(claim): claim for claim in claims.values() if ENTRY_ANNOTATION in claim.metadata.annotations
        }

    def serve(self, pod: Pod) -> Pod:
        """Return the pod with a status entry for each of its template claims, as far as the templates exist."""
        if not pod.spec.resource_claims:
            return pod
        known = {entry.name for entry in pod.status.resource_claim_statuses}
        from_templates = (entry for entry in pod.spec.resource_claims if entry.resource_claim_template_name)
        missing = [entry for entry in from_templates if entry.name not in known]
        if pod.is_finished or not missing:
            return pod
        made = tuple(status for entry in missing if (status := self._entry(pod, entry)) is not None)
        statuses = (*pod.status.resource_claim_statuses, *made)
        return replace(pod, status=replace(pod.status, resource_claim_statuses=statuses))

    def _entry(self, pod: Pod, entry: PodResourceClaim) -> PodResourceClaimStatus | None:
        group = self._groups.get(ObjectKey(pod.metadata.namespace, pod.spec.scheduling_group.pod_group_name))
        owner = group if group is not None and entry in group.spec.resource_claims else pod
        claim = self._made_for.get((owner.metadata.uid, entry.name))
        template = self._templates.get(ObjectKey(pod.metadata.namespace, entry.resource_claim_template_name))
        if claim is None and template is not None:
            claim = self._make(owner, entry, template)
            self.claims[claim.key] = self._made_for[_maker(claim)] = claim
        return None if claim is None else PodResourceClaimStatus(name=entry.name, resource_claim_name=claim.key.name)

    def _make(
        self, owner: Pod | KubernetesPodGroup, entry: PodResourceClaim, template: ResourceClaimTemplate
    ) -> ResourceClaim:
        name = f"{owner.metadata.name}-{entry.name}"
        if ObjectKey(owner.metadata.namespace, name) in self.claims:
            name = f"{name}-{uid_of('claim', owner.metadata.uid, entry.name)[:5]}"
        wanted = template.spec.metadata
        metadata = ObjectMeta(
            name=name,
            namespace=owner.metadata.namespace,
            creation_timestamp=owner.metadata.creation_timestamp,
            labels=wanted.labels,
            annotations={**wanted.annotations, ENTRY_ANNOTATION: entry.name},
            owner_references=(owned_by(owner),),
        )
        return with_uid(ResourceClaim(metadata=metadata, spec=template.spec.spec))


def _maker(claim: ResourceClaim) -> tuple[str, str]:
    """Return the uid of the pod and the name of its entry that the claim was made for."""
    owner = claim.metadata.controller
    return (owner.uid if owner is not None else "", claim.metadata.annotations[ENTRY_ANNOTATION])

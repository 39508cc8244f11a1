"""The ResourceClaim controller, after `pkg/controller/resourceclaim` of Kubernetes 1.37."""

from collections.abc import Callable

from dra_apiserver.object_store import key_of
from dra_histories.manifests import RESOURCES, manifest, reference
from dra_soak.kubelet import claim_names, is_finished
from dra_soak.stored import Stored

FINALIZER = "resource.kubernetes.io/delete-protection"


class ClaimController:
    """Makes claims from templates, and releases those of pods that are done. `soon` calls after a lag."""

    def __init__(self, stored: Stored, soon: Callable) -> None:
        self._stored, self._soon = stored, soon
        stored.listen("Pod", self._pod_changed)
        stored.listen("ResourceClaim", self._claim_changed)
        stored.listen("ResourceClaimTemplate", self._template_changed)
        self._lacking: dict[str, list[dict]] = {}
        """By the name of a template, the pods that did not find it."""

    def _template_changed(self, _: dict | None, new: dict | None) -> None:
        for pod in self._lacking.pop(new["metadata"]["name"], ()) if new else ():
            self._soon(self._create_claims, pod)

    def _pod_changed(self, old: dict | None, new: dict | None) -> None:
        if old is None:
            if any("resourceClaimTemplateName" in one for one in new["spec"].get("resourceClaims", ())):
                self._soon(self._create_claims, new)
        elif new is None or (_is_done(new) and not _is_done(old)):
            uid, names = old["metadata"]["uid"], claim_names(old)
            for key, claim in self._stored.of("ResourceClaim").items():
                if key[1] in names or any(one["uid"] == uid for one in _users(claim)):
                    self._soon(self._release, key)

    def _claim_changed(self, _: dict | None, new: dict | None) -> None:
        if new is not None and ("deletionTimestamp" in new["metadata"] or self._valid(new) != _users(new)):
            self._soon(self._release, key_of(new))

    def _create_claims(self, pod: dict) -> None:
        stored, (namespace, name) = self._stored, key_of(pod)
        if not self._is_there(namespace, pod["metadata"]):
            return
        statuses = []
        for entry in pod["spec"]["resourceClaims"]:
            if template := stored.get("ResourceClaimTemplate", namespace, entry.get("resourceClaimTemplateName")):
                meta = {"namespace": namespace, "ownerReferences": [reference(pod)]}
                meta["annotations"] = {"resource.kubernetes.io/pod-claim-name": entry["name"]}
                claim_name = f"{name}-{entry['name']}-{pod['metadata']['uid'][-6:]}"
                stored.create(manifest(RESOURCES, "ResourceClaim", claim_name, meta, spec=template["spec"]["spec"]))
                statuses.append({"name": entry["name"], "resourceClaimName": claim_name})
            elif "resourceClaimTemplateName" in entry:
                self._lacking.setdefault(entry["resourceClaimTemplateName"], []).append(pod)
        stored.patch(pod, {"status": {"resourceClaimStatuses": statuses}}, "status")

    def _release(self, key: tuple[str, str]) -> None:
        stored = self._stored
        if (claim := stored.get("ResourceClaim", *key)) is None:
            return
        meta, valid = claim["metadata"], self._valid(claim)
        is_free = not valid and FINALIZER in meta.get("finalizers", ())
        if valid != _users(claim) or (is_free and "deletionTimestamp" in meta):
            status = {"reservedFor": valid or None} | ({"allocation": None, "devices": None} if is_free else {})
            stored.patch(claim, {"status": status}, "status")
            if is_free:
                others = [one for one in meta["finalizers"] if one != FINALIZER]
                stored.patch(claim, {"metadata": {"finalizers": others or None}})
        owners = [one for one in meta.get("ownerReferences", ()) if one["kind"] == "Pod"]
        if not valid and owners and not self._is_there(key[0], owners[0]):
            stored.delete(claim)

    def _valid(self, claim: dict) -> list[dict]:
        return [one for one in _users(claim) if self._is_there(claim["metadata"]["namespace"], one)]

    def _is_there(self, namespace: str, named: dict) -> bool:
        pod = self._stored.get("Pod", namespace, named["name"])
        return pod is not None and pod["metadata"]["uid"] == named["uid"] and not _is_done(pod)


def _users(claim: dict) -> list[dict]:
    return claim.get("status", {}).get("reservedFor", [])


def _is_done(pod: dict) -> bool:
    return is_finished(pod) or ("deletionTimestamp" in pod["metadata"] and not pod["spec"].get("nodeName"))

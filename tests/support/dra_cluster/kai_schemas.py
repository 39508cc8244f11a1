"""Gives our CRDs the schemas of KAI's, so that the API server prunes and refuses what it does there.

KAI's own files are used for a release where they lie beside the project. Otherwise ours are cut down to their fields.
"""

import copy
from collections.abc import Iterator
from contextlib import contextmanager
from http import HTTPStatus

import yaml

from dra_controlplane.client import ApiClient, ApiError, Json, path_of
from dra_controlplane.installation import DEFINITIONS, ROOT
from dra_controlplane.waiting import wait_until

KAI_FILES = ROOT.parent / "shared" / "corpus" / "manifests" / "kai-scheduler"
KAI_FIELDS = {
    "BindRequest": {
        "spec": "podName selectedNode receivedResourceType receivedGPU selectedGPUGroups resourceClaimAllocations "
        "extendedResourceClaimAllocation predictedNUMAZones backoffLimit",
        "spec.resourceClaimAllocations": "name allocation",
        "status": "phase reason failedAttempts",
    },
    "Queue": {
        "spec": "displayName parentQueue priority preemptMinRuntime reclaimMinRuntime resources",
        "status": "childQueues allocated allocatedNonPreemptible requested conditions",
        "status.conditions": "type status reason message lastTransitionTime",
    },
    # From before KAI had preemptionDelay and stalenessGracePeriod.
    "PodGroup": {
        "spec": "minMember minSubGroup queue priorityClassName preemptibility topologyConstraint subGroups "
        "markUnschedulable schedulingBackoff",
        "status": "conditions schedulingConditions resourcesStatus",
        "status.conditions": "type status reason message lastTransitionTime transitionID",
    },
}
PRUNED_SPECS: dict[str, Json] = {
    "BindRequest": {"podName": "p", "podUID": "u", "selectedNode": "n"},
    "Queue": {"deviceResources": [{"name": "x"}]},
    "PodGroup": {"stalenessGracePeriod": "1s"},
}


@contextmanager
def kai_schema(api: ApiClient, kind: str, release: str = "") -> Iterator[None]:
    """Within the block, the CRD of the kind has only KAI's fields; with a `release`, those of 0.14, 0.16 or 0.17."""
    name = f"{kind.lower()}s.scheduling.run.ai"
    definition = api.get(DEFINITIONS, name)["spec"]
    ours, theirs = definition["versions"], copy.deepcopy(definition["versions"])
    for path, fields in KAI_FIELDS[kind].items():
        _keep_only(theirs[0]["schema"]["openAPIV3Schema"], path, fields)
    if release:
        if (whole := KAI_FILES / f"crd-{kind.lower()}s.yaml").exists():
            theirs[0]["schema"] = yaml.load(whole.read_text(), yaml.CSafeLoader)["spec"]["versions"][0]["schema"]
        _take_back_to(release, theirs[0]["schema"]["openAPIV3Schema"]["properties"]["spec"])

    def prunes() -> bool | None:
        version, spec = f"scheduling.run.ai/{ours[0]['name']}", PRUNED_SPECS[kind]
        body = {"apiVersion": version, "kind": kind, "metadata": {"name": "p"}, "spec": spec}
        namespace = "default" if definition["scope"] == "Namespaced" else None
        path = path_of(f"{version}/{kind.lower()}s", namespace=namespace)
        try:
            return bool(spec.keys() - api.request("POST", f"{path}?dryRun=All", body)["spec"].keys())
        except ApiError as error:
            # The server says so to a request that reaches the handler of the old schema.
            if error.code == HTTPStatus.SERVICE_UNAVAILABLE:
                return None
            raise

    api.patch(path_of(DEFINITIONS, name), {"spec": {"versions": theirs}})
    try:
        wait_until(prunes, "KAI's schema")
        yield
    finally:
        api.patch(path_of(DEFINITIONS, name), {"spec": {"versions": ours}})
        wait_until(lambda: prunes() is False, "our schema")


def _keep_only(schema: Json, path: str, fields: str) -> None:
    for name in path.split("."):
        schema = schema["properties"][name]
        schema = schema.get("items", schema)
    schema.pop("x-kubernetes-validations", None)
    schema["properties"] = {one: schema["properties"][one] for one in fields.split()}


def _take_back_to(release: str, spec: Json) -> None:
    fields = spec["properties"]
    fields.pop("stalenessGracePeriod", None)
    if release < "0.17":
        fields.pop("extendedResourceClaimAllocation", None)
    if release == "0.14" and "subGroups" in fields:
        for group in (spec, fields["subGroups"]["items"]):
            group.pop("x-kubernetes-validations", None)
            del group["properties"]["minSubGroup"]
            group["properties"]["minMember"]["minimum"] = 1

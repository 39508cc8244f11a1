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

    version, spec = f"scheduling.run.ai/{ours[0]['name']}", PRUNED_SPECS[kind]
    resource = f"{version}/{kind.lower()}s"

    def prunes() -> bool | None:
        body = {"apiVersion": version, "kind": kind, "metadata": {"name": "p"}, "spec": spec}
        namespace = "default" if definition["scope"] == "Namespaced" else None
        path = path_of(resource, namespace=namespace)
        try:
            return bool(spec.keys() - api.request("POST", f"{path}?dryRun=All", body)["spec"].keys())
        except ApiError as error:
            # The server says so to a request that reaches the handler of the old schema.
            if error.code == HTTPStatus.SERVICE_UNAVAILABLE:
                return None
            raise

    try:
        with _until_watches_end(api, resource):
            api.patch(path_of(DEFINITIONS, name), {"spec": {"versions": theirs}})
            wait_until(prunes, "KAI's schema")
        yield
    finally:
        with _until_watches_end(api, resource):
            api.patch(path_of(DEFINITIONS, name), {"spec": {"versions": ours}})
            wait_until(lambda: prunes() is False, "our schema")


@contextmanager
def _until_watches_end(api: ApiClient, resource: str) -> Iterator[None]:
    """After a change of a CRD, open watches go on for about a second, and prune what they show by the old schema."""

    def opened() -> Iterator[object] | None:
        events = api.watch(resource, parameters={"sendInitialEvents": "true", "resourceVersionMatch": "NotOlderThan"})
        try:
            return events if next(events)[0] != "ERROR" else None
        except ApiError as error:
            # The cache of a new schema is filled on its first use.
            if error.code == HTTPStatus.TOO_MANY_REQUESTS:
                return None
            raise

    events = wait_until(opened, f"a watch of {resource}")
    yield
    for _ in events:
        pass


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

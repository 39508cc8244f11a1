"""JobSets without their project: a CRD, and the part of the controller that creates Jobs."""

from dra_cluster.world import World
from dra_controlplane.client import ApiClient, Json

JOB_SET_API = "jobset.x-k8s.io/v1alpha2"


def definition(api_version: str, kind: str) -> Json:
    """A CRD that accepts any object of the kind."""
    (group, version), plural = api_version.split("/"), f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{group}"},
        "spec": {
            "group": group,
            "scope": "Namespaced",
            "names": {"kind": kind, "plural": plural},
            "versions": [{"name": version, "served": True, "storage": True, "schema": schema}],
        },
    }


def controller_of(owner: Json) -> Json:
    """The reference that objects have which this stored object controls."""
    names = {key: owner["metadata"][key] for key in ("name", "uid")}
    return {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": True, **names}


def create_jobs(world: World | ApiClient, job_set: Json, name: str) -> None:
    """Creates the Jobs of one replicated job of a stored JobSet, labelled as its controller does."""
    (part,) = (one for one in job_set["spec"]["replicatedJobs"] if one["name"] == name)
    spec, owners = part["template"]["spec"], [controller_of(job_set)]
    for index in range(part["replicas"]):
        labels = {"jobset.sigs.k8s.io/replicatedjob-name": name, "jobset.sigs.k8s.io/job-index": str(index)}
        metadata = {"name": f"{job_set['metadata']['name']}-{name}-{index}", "ownerReferences": owners}
        labelled = spec | {"template": spec["template"] | {"metadata": {"labels": labels}}}
        world.create({"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": labelled})

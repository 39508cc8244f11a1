"""PodGroups and Topologies from the YAML shorthand."""

from dra_builders.shorthand import Json

FIELDS = {"min": "minMember", "minGroups": "minSubGroup", "parent": "parent", "queue": "queue"}
LEVELS = {"required": "requiredTopologyLevel", "preferred": "preferredTopologyLevel"}


def topology(name: str, said: Json) -> Json:
    """Return a Topology whose `levels` are labels, or levels as the API has them."""
    levels = [{"nodeLabel": level} if isinstance(level, str) else level for level in said["levels"]]
    meta = {"name": name, "uid": name}
    return {"apiVersion": "kai.scheduler/v1alpha1", "kind": "Topology", "metadata": meta, "spec": {"levels": levels}}


def pod_group(name: str, said: Json) -> Json:
    """Return a PodGroup of KAI."""
    below = [{"name": key, **_group(value)} for key, value in said.get("subgroups", {}).items()]
    meta = {"name": name, "uid": name, "namespace": said.get("namespace", "default"), **said.get("metadata", {})}
    spec = {**_group(said), "subGroups": below}
    return {"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", "metadata": meta, "spec": spec}


def member_of(group: str) -> Json:
    """Return the metadata of a pod in `GROUP` or `GROUP/SUBGROUP`."""
    name, _, leaf = group.partition("/")
    return {"annotations": {"pod-group-name": name}, "labels": {"kai.scheduler/subgroup-name": leaf} if leaf else {}}


def _group(said: Json) -> Json:
    found = {field: said[word] for word, field in FIELDS.items() if word in said}
    if levels := {field: said[word] for word, field in LEVELS.items() if word in said}:
        found["topologyConstraint"] = {"topology": said.get("topology", "default"), **levels}
    return found

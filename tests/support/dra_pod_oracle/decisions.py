"""Where we decide otherwise than kube-scheduler. tests/oracle/differences.md has the same list.

A decision excuses nothing. It restates the question so that kube-scheduler must give exactly our answer.
"""

import copy
from collections.abc import Callable, Iterator

from msgspec.structs import replace

from dra_oracle.world import Json
from dra_pod_oracle.kube_scheduler import Evaluation, KubeScheduler, Question
from dra_pod_oracle.world import CLASS_ANNOTATION, SELECTED_NODE, Key, key_of, manifest, of_kind
from kube_cel.quantity import Quantity

Restatement = Callable[[Question, Evaluation], Question]
"""Gets a question whose objects it may change in place, and kube-scheduler's answer to it."""
CLAIM = "PersistentVolumeClaim"


def as_decided(kube: KubeScheduler, question: Question) -> tuple[Evaluation, tuple[str, ...]]:
    """The answer that we should give, and the decisions that make it differ from kube-scheduler's."""
    question = replace(question, objects=copy.deepcopy(question.objects), pod=copy.deepcopy(question.pod))
    answer = kube.evaluate(question)
    names = []
    for name, restate in DECISIONS.items():
        question = restate(question, answer)
        before, answer = answer, kube.evaluate(question)
        if answer != before:
            names.append(name)
    return answer, tuple(names)


def _add_namespaces(question: Question, _: Evaluation) -> Question:
    for name in {pod["metadata"]["namespace"] for pod in of_kind(question.objects, "Pod")}:
        namespace = manifest("v1", "Namespace", name, labels={"kubernetes.io/metadata.name": name})
        question.objects.setdefault(key_of(namespace), namespace)
    return question


def _forget_deleted_nodes(question: Question, _: Evaluation) -> Question:
    for claim in of_kind(question.objects, CLAIM):
        if _selected_node(question, claim) is None:
            _annotations(claim).pop(SELECTED_NODE, None)
    return question


def _mount_each_claim_once(question: Question, _: Evaluation) -> Question:
    spec = question.pod["spec"]
    distinct = {
        volume.get("persistentVolumeClaim", {}).get("claimName", number): volume
        for number, volume in enumerate(spec.get("volumes", ()))
    }
    spec["volumes"] = list(distinct.values())
    return question


def _let_bound_pods_own_their_claims(question: Question, _: Evaluation) -> Question:
    for pod in of_kind(question.objects, "Pod"):
        _kind, namespace, name = key_of(pod)
        for volume in pod["spec"].get("volumes", ()):
            claim = question.objects.get((CLAIM, namespace, f"{name}-{volume['name']}"))
            if claim is not None and "ephemeral" in volume and "nodeName" in pod["spec"]:
                claim["metadata"]["ownerReferences"] = [{"uid": pod["metadata"]["uid"], "controller": True}]
    return question


def _name_the_annotated_class(question: Question, _: Evaluation) -> Question:
    for claim in of_kind(question.objects, CLAIM):
        if CLASS_ANNOTATION in _annotations(claim):
            claim["spec"]["storageClassName"] = _annotations(claim)[CLASS_ANNOTATION]
    return question


def _refuse_overdrawn_capacity(question: Question, answer: Evaluation) -> Question:
    namespace = question.pod["metadata"]["namespace"]
    refused = {}
    for node, provisions in answer.provisions.items():
        for capacity in of_kind(question.objects, "CSIStorageCapacity"):
            own = {(CLAIM, namespace, one.claim) for one in provisions if one.capacity == capacity["metadata"]["name"]}
            if own and "capacity" in capacity:
                claims = (question.objects[key] for key in {*own, *map(key_of, _being_provisioned(question, capacity))})
                wanted = sum(_bytes(claim["spec"]["resources"]["requests"]["storage"]) for claim in claims)
                if wanted > max(_bytes(capacity["capacity"]), _bytes(capacity.get("maximumVolumeSize", "0"))):
                    refused[node] = "VolumeBinding"
    return replace(question, refused=refused)


def _keep_claims_on_deleted_nodes(question: Question, _: Evaluation) -> Question:
    nodes = {node["metadata"]["name"] for node in of_kind(question.objects, "Node")}
    held = {
        key
        for pod in of_kind(question.objects, "Pod")
        if pod["spec"].get("nodeName") not in {None, *nodes}
        and pod["status"].get("phase") not in {"Succeeded", "Failed"}
        for key in _claims_of(pod)
    }
    shared = held & _claims_of(question.pod) & question.objects.keys()
    if any("ReadWriteOncePod" in question.objects[key]["spec"]["accessModes"] for key in shared):
        return replace(question, refused=dict.fromkeys(nodes, "VolumeRestrictions"))
    return question


def _claims_of(pod: Json) -> set[Key]:
    sources = (volume.get("persistentVolumeClaim") for volume in pod["spec"].get("volumes", ()))
    return {(CLAIM, pod["metadata"]["namespace"], source["claimName"]) for source in sources if source}


def _being_provisioned(question: Question, capacity: Json) -> Iterator[Json]:
    segment = capacity["nodeTopology"].get("matchLabels", {}).items()
    for claim in of_kind(question.objects, CLAIM):
        node, spec = _selected_node(question, claim), claim["spec"]
        is_in_segment = node is not None and segment <= node["metadata"].get("labels", {}).items()
        if is_in_segment and "volumeName" not in spec and spec.get("storageClassName") == capacity["storageClassName"]:
            yield claim


def _selected_node(question: Question, claim: Json) -> Json | None:
    return question.objects.get(("Node", "", _annotations(claim).get(SELECTED_NODE, "")))


def _annotations(claim: Json) -> dict[str, str]:
    annotations: dict[str, str] = claim["metadata"].get("annotations", {})
    return annotations


def _bytes(quantity: str) -> int:
    return Quantity.parse(quantity).ceil_value()


DECISIONS: dict[str, Restatement] = {
    "unknown-namespace": _add_namespaces,
    "deleted-selected-node": _forget_deleted_nodes,
    "claim-mounted-twice": _mount_each_claim_once,
    "foreign-ephemeral-claim": _let_bound_pods_own_their_claims,
    "annotated-storage-class": _name_the_annotated_class,
    "summed-storage-capacity": _refuse_overdrawn_capacity,
    "claim-on-deleted-node": _keep_claims_on_deleted_nodes,
}
"""In the order in which they are applied."""

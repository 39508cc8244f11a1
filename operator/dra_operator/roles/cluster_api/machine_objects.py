"""The Machine and the clones of a NodeClaim: how they are written, and what they say when they are read.

All three have the NodeClaim's name, so a restart at any point leaves one Machine or none. An object is ours only if it
has both the label with the workload cluster's UID and the annotation with its own name and its NodeClaim's UID. Several
workload clusters may therefore share a namespace.
"""

from copy import deepcopy

import msgspec
import orjson

from dra_kube.api import Json
from dra_operator.api.cluster_api_kinds import CORE_VERSION, TEMPLATE
from dra_operator.providers import MachineOrder
from dra_operator.roles.cluster_api.machine_deployments import KUBEADM, MachinePattern, PatternTemplate, Traits
from dra_scheduling.nodeclaims.conditions import UNREGISTERED_TAINT

WORKLOAD_LABEL = "dra-scheduler.dev/workload-cluster"
CLAIM_ANNOTATION = "dra-scheduler.dev/nodeclaim"
TRAITS_ANNOTATION = "dra-scheduler.dev/pattern"
CLUSTER_LABEL = "cluster.x-k8s.io/cluster-name"
PRE_DRAIN_HOOK = "pre-drain.delete.hook.machine.cluster.x-k8s.io/dra-scheduler"
PRE_TERMINATE_HOOK = "pre-terminate.delete.hook.machine.cluster.x-k8s.io/dra-scheduler"
HOOKS = (PRE_DRAIN_HOOK, PRE_TERMINATE_HOOK)
NO_DRAIN = "machine.cluster.x-k8s.io/exclude-node-draining"
BEING_MOVED = "clusterctl.cluster.x-k8s.io/delete-for-move"
MEMBERSHIP_LABELS = frozenset(
    {
        "cluster.x-k8s.io/set-name",
        "cluster.x-k8s.io/deployment-name",
        "machine-template-hash",
        "topology.cluster.x-k8s.io/owned",
        "topology.cluster.x-k8s.io/deployment-name",
    }
)
"""With these a Machine would count as the MachineDeployment's, and the Cluster would not adopt it."""


class WorkloadCluster(msgspec.Struct, frozen=True, kw_only=True):
    """The cluster that machines are made for.

    `uid` is that of its namespace kube-system: a name can be copied into the settings of another cluster, whose role
    would then take all of these machines for orphans.
    """

    name: str
    uid: str
    hooks: tuple[str, ...] = (PRE_DRAIN_HOOK,)
    failure_domains: tuple[str, ...] = ()

    def claim_uid_of(self, raw: Json) -> str:
        """Return the UID of the NodeClaim that we made the object for; empty for any other, such as a copy of ours."""
        metadata = raw["metadata"]
        name, _, uid = annotations_of(raw).get(CLAIM_ANNOTATION, "").partition("/")
        is_ours = name == metadata["name"] and (metadata.get("labels") or {}).get(WORKLOAD_LABEL) == self.uid
        return uid if is_ours else ""


def hooks_for(cluster: Json) -> tuple[str, ...]:
    """Return the hooks that hold a deleted Machine of the Cluster until we have drained its node.

    Cluster API skips pre-drain where it knows of no control plane. Pre-terminate always holds, also when the whole
    Cluster is deleted and nobody may be left to release it, so it is the second choice.
    """
    return (PRE_DRAIN_HOOK,) if (cluster.get("spec") or {}).get("controlPlaneRef") else HOOKS


def clone_of(template: PatternTemplate, pattern: MachinePattern, order: MachineOrder, home: WorkloadCluster) -> Json:
    """Return the clone of a template, as Cluster API's `GenerateTemplate` makes it."""
    clone, kind = deepcopy(template.content), template.kind
    own, common = clone.get("metadata") or {}, _metadata(pattern, order, home)
    source = {
        "cluster.x-k8s.io/cloned-from-name": template.name,
        "cluster.x-k8s.io/cloned-from-groupkind": f"{kind.kind}{TEMPLATE}.{kind.group}",
    }
    labels = {key: value for key, value in (own.get("labels") or {}).items() if key not in MEMBERSHIP_LABELS}
    common["labels"] = labels | common["labels"]
    common["annotations"] = (own.get("annotations") or {}) | common["annotations"] | source
    clone |= {"apiVersion": template.raw["apiVersion"], "kind": kind.kind, "metadata": common}
    if kind.kind == KUBEADM:
        _register_with_taint(clone)
    return clone


def machine_of(pattern: MachinePattern, order: MachineOrder, home: WorkloadCluster) -> Json:
    """Return the standalone Machine that refers to the clones."""
    metadata, spec = _metadata(pattern, order, home), pattern.machine_spec
    metadata["annotations"] |= dict.fromkeys(home.hooks, "dra-scheduler")
    spec |= {"clusterName": home.name, "infrastructureRef": _reference(pattern.infrastructure, order.name)}
    if pattern.bootstrap:
        spec["bootstrap"] = {"configRef": _reference(pattern.bootstrap, order.name)}
    if domain := pattern.machine_domain(order.instance_type, order.offering, home.failure_domains):
        spec["failureDomain"] = domain
    spec.pop("providerID", None)
    return {"apiVersion": CORE_VERSION, "kind": "Machine", "metadata": metadata, "spec": spec}


def traits_for(pattern: MachinePattern, order: MachineOrder) -> Traits:
    """Return the traits that a machine for the order would get now.

    They do not depend on the Cluster's failure domains: a status that is lost for a while must not replace machines.
    """
    return pattern.traits(pattern.failure_domain(order.instance_type, order.offering))


def traits_of(raw: Json) -> Traits:
    """Return the traits that an object of ours was made with; none if somebody has spoilt them."""
    try:
        return msgspec.json.decode(annotations_of(raw).get(TRAITS_ANNOTATION, ""), type=dict[str, str])
    except msgspec.DecodeError:
        return {}


def annotations_of(raw: Json) -> dict[str, str]:
    """Return the annotations of any object."""
    return raw["metadata"].get("annotations") or {}


def is_being_moved(raw: Json) -> bool:
    """Whether `clusterctl move` takes the object away, which leaves the machine running."""
    return BEING_MOVED in annotations_of(raw)


def is_on_its_way_out(raw: Json) -> bool:
    """Whether the object is deleted for good."""
    return bool(raw["metadata"].get("deletionTimestamp")) and not is_being_moved(raw)


def final_failure(machine: Json) -> tuple[str, str] | None:
    """Return reason and message where a provider has given the Machine up, as those of the contract v1beta1 do."""
    old = ((machine.get("status") or {}).get("deprecated") or {}).get("v1beta1") or {}
    if not old.get("failureReason") and not old.get("failureMessage"):
        return None
    return old.get("failureReason", ""), old.get("failureMessage") or "its provider has marked the Machine as failed"


def why_pending(machine: Json) -> tuple[str, str]:
    """Return reason and message of what the Machine waits for, in its provider's own words where there are some."""
    name = machine["metadata"]["name"]
    conditions = {one["type"]: one for one in (machine.get("status") or {}).get("conditions") or ()}
    if conditions.get("Paused", {}).get("status") == "True":
        return "Paused", f"Machine {name} or its Cluster is paused"
    parts = (conditions.get(part) for part in ("BootstrapConfigReady", "InfrastructureReady"))
    unready = [one for one in parts if one and one.get("status") != "True"]
    if not unready:
        what = "has no providerID yet" if conditions else "has no status yet: does Cluster API run?"
        return "WaitingForMachine", f"Machine {name} {what}"
    # Of two, one that only says that it waits says less.
    shown = min(unready, key=lambda one: one.get("reason", "").startswith(("NotReady", "Waiting")))
    detail = f": {shown['message']}" if shown.get("message") else ""
    return shown.get("reason") or "NotReady", f"Machine {name} is not {shown['type']}{detail}"


def _metadata(pattern: MachinePattern, order: MachineOrder, home: WorkloadCluster) -> Json:
    spec = pattern.deployment["spec"]
    given = spec["template"].get("metadata") or {}
    selected = MEMBERSHIP_LABELS.union((spec.get("selector") or {}).get("matchLabels") or ())
    labels = {key: value for key, value in (given.get("labels") or {}).items() if key not in selected}
    marks = {
        CLAIM_ANNOTATION: f"{order.name}/{order.claim_uid}",
        TRAITS_ANNOTATION: orjson.dumps(traits_for(pattern, order)).decode(),
    }
    return {
        "name": order.name,
        "labels": labels | {CLUSTER_LABEL: home.name, WORKLOAD_LABEL: home.uid},
        "annotations": (given.get("annotations") or {}) | marks,
    }


def _reference(template: PatternTemplate, name: str) -> Json:
    return {"apiGroup": template.kind.group, "kind": template.kind.kind, "name": name}


def _register_with_taint(config: Json) -> None:
    """Keep pods off the node until it has the labels and taints of its NodeClaim; `spec.taints` is behind a gate."""
    registration = config.setdefault("spec", {}).setdefault("joinConfiguration", {}).setdefault("nodeRegistration", {})
    others = [one for one in registration.get("taints") or () if one.get("key") != UNREGISTERED_TAINT.key]
    registration["taints"] = [*others, {"key": UNREGISTERED_TAINT.key, "effect": UNREGISTERED_TAINT.effect}]

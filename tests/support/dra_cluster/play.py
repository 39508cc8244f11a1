"""A case of the library, brought about on a real API server and carried out by the running operator."""

import copy
from collections.abc import Iterator, Mapping

from msgspec.structs import replace

from dra_builders.manifests import HOSTNAME, consumer
from dra_cases import Case, Decisions, differences
from dra_cases.decisions import Pending
from dra_cluster.case_storage import prebind, provisioning, synced, unbound_volumes
from dra_cluster.mirror import BIND_REQUESTS, CLAIMS, PODS
from dra_cluster.operators import RunningOperator
from dra_cluster.witness import named_special_claim
from dra_cluster.world import REMOVED_FIRST, World
from dra_controlplane.build import is_at_least
from dra_controlplane.client import ApiError, Json
from dra_controlplane.waiting import wait_until
from dra_scheduling.basics.pod_requests import taken_by_claims
from dra_scheduling.cycle.allocate import bind_request
from dra_scheduling.devices.node_allocatable_resources import by_container
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.kinds import REGISTRY
from dra_scheduling.model.pods import Pod, PodStatus
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import read_as, write_value

ORDER = tuple(kind.name for kind in REGISTRY)
CONTROLLERS = ("ReplicaSet", "StatefulSet")
# Kinds that no operator watches.
UNSEEN = ("PriorityClass",)
HOME = "default"


class Play:
    """One case in one test's part of the cluster. What it finds wrong comes back as lines."""

    def __init__(self, world: World, case: Case) -> None:
        self._world = world
        self._uids: dict[tuple[str, str], str] = {}
        pending = case.expectation.pending.items()
        shorter = {pod: replace(one, message=one.condition or one.message) for pod, one in pending}
        self._expectation = replace(case.expectation, pending=shorter)
        bodies: list[Json] = [dict(body) for body in case.objects]
        self._things = [body for body in bodies if body["kind"] != "Pod"]
        classes = {
            body["metadata"]["name"]: int(body["value"]) for body in self._things if body["kind"] == "PriorityClass"
        }
        pods = [body for body in bodies if body["kind"] == "Pod"]
        self._pods = sorted(pods, key=lambda one: _priority(one, classes))

    def set_up(self, *operators: RunningOperator) -> None:
        """Creates everything but the pods, and waits until the operators know it."""
        things = sorted(self._things, key=lambda one: ORDER.index(str(one["kind"])))
        made = [self._create(body) for body in things]
        made = [synced(self._world, one) for one in made]
        self._uids = {(one["kind"], one["metadata"]["name"]): one["metadata"]["uid"] for one in made}
        for operator in operators:
            operator.wait_seen(*(one for one in made if one["kind"] not in UNSEEN))

    def pods_come(self) -> list[str]:
        """Creates the pods and returns what is not as the case expects it, of the first such pod.

        One comes after the other, each decided before the next: in the order of one cycle over all of them.
        """
        with provisioning(self._world, self._things):
            for body in self._pods:
                self._create(body)
                wrong = self._settled(body["metadata"]["name"])
                if wrong:
                    return wrong
            return self._complaints()

    def pods_end(self) -> None:
        """Removes the pods, the last first so that none gets what another leaves; then no claim has devices."""
        for body in reversed(self._pods):
            self._world.remove(PODS, body["metadata"]["name"])
        self._world.mirror.until(lambda: not self.allocations(), "every claim to lose its devices")

    def allocations(self) -> dict[str, Json]:
        """The allocation of each claim that has one, by the claim's UID."""
        return {
            claim["metadata"]["uid"]: allocation
            for claim in self._world.mirror.items(CLAIMS, self._world.namespace)
            if (allocation := _allocation(claim))
        }

    def _settled(self, pod: str) -> list[str]:
        """Waits until all is as the case expects it of a pod, and returns what is not in time."""

        def wrong() -> list[str]:
            return self._complaints(pod) + list(not_carried_out(self._world, pod))

        try:
            self._world.mirror.until(lambda: not wrong(), f"{pod} to be settled")
        except TimeoutError:
            return wrong()
        return []

    def _complaints(self, pod: str = "") -> list[str]:
        """What is not decided as the case expects it, of one pod or of all."""
        found = differences(self._expectation, self._decisions())
        return [line for line in found if not pod or line.startswith(f"{HOME}/{pod}:")]

    def _decisions(self) -> Decisions:
        """What has become of the pods, as a cycle in namespace default would tell it."""
        world = self._world
        pods = {pod["metadata"]["uid"] for pod in world.mirror.items(PODS, world.namespace)}
        requests = {}
        for raw in world.mirror.items(BIND_REQUESTS, world.namespace):
            if raw["spec"]["podUID"] not in pods:
                continue
            moved = {**raw, "metadata": {**raw["metadata"], "namespace": HOME}}
            requests[f"{HOME}/{raw['metadata']['name']}"] = read_as(BindRequest, moved)
        requests |= self._direct_binds()
        pending = {}
        for pod in world.mirror.items(PODS, world.namespace):
            name = f"{HOME}/{pod['metadata']['name']}"
            message = world.message(pod["metadata"]["name"]).replace(f"{world.namespace}/", f"{HOME}/")
            if message and not pod["spec"].get("nodeName"):
                pending[name] = Pending(name, message)
        return Decisions(bind_requests=requests, pending=pending)

    def _direct_binds(self) -> dict[str, BindRequest]:
        """The decisions about pods that the scheduler has bound itself, as the BindRequests that they stand for."""
        found = {}
        for body in self._pods:
            name = body["metadata"]["name"]
            raw, node = self._world.find_pod(name), self._world.node_of(name)
            if node and not body["spec"].get("nodeName"):
                pod = read_as(Pod, {**raw, "metadata": {**raw["metadata"], "namespace": HOME}})
                assignment = Assignment(pod=pod, node=node)
                has_request = self._world.request(name).get("spec", {}).get("podUID") == pod.metadata.uid
                if assignment.is_plain and not has_request:
                    found[f"{HOME}/{name}"] = bind_request(assignment)
        return found

    def _create(self, body: Json) -> Json:
        """Creates an object of a case, and returns it; its namespace is the test's own."""
        world = self._world
        if body["kind"] == "Namespace":
            return world.label_namespace(**body["metadata"]["labels"])
        body = copy.deepcopy(body)
        body["metadata"].pop("namespace", None)
        if body["kind"] == "Node":
            body["metadata"].setdefault("labels", {}).setdefault(HOSTNAME, body["metadata"]["name"])
        elif body["kind"] == "Pod":
            admit(world, body["spec"])
            for owner in body["metadata"].get("ownerReferences", ()):
                owner["uid"] = self._uids.get((owner["kind"], owner["name"]), owner.get("uid"))
        elif body["kind"] in {"PersistentVolume", "PersistentVolumeClaim"}:
            prebind(body, world.namespace)
        elif body["kind"] in CONTROLLERS:
            return _create_idle(world, body)
        made = wait_until(lambda: admitted(world, body), "the server to know what the object names")
        if body["kind"] == "Pod" and "status" in body:
            world.patch_status(PODS, body["metadata"]["name"], _as_stored(body["status"]))
        return made


def not_carried_out(world: World, name: str) -> Iterator[str]:
    """Yield what the API server does not hold yet of the decision about a pod: node, devices, reservations, mappings.

    A pod without a decision, as one that is pending, lacks nothing.
    """
    pod, decision = world.find_pod(name), world.request(name).get("spec")
    if not pod or decision is None or decision["podUID"] != pod["metadata"]["uid"]:
        return
    if world.node_of(name) != decision["selectedNode"]:
        yield f"{name} is not bound to {decision['selectedNode']}: {world.request(name).get('status')}"
    else:
        yield from unbound_volumes(world, decision)
    for entry in decision.get("resourceClaimAllocations") or ():
        yield from _other(
            f"{name}/{entry['name']}", _untimed(entry["allocation"]), _allocation(world.claim_of(name, entry["name"]))
        )
    for entry in (pod.get("spec") or {}).get("resourceClaims") or ():
        yield from _not_reserved(world.claim_of(name, entry["name"]), pod)
    field = "nodeAllocatableResourceClaimStatuses"
    status, taken = pod.get("status") or {}, decision.get(field)
    if field not in status and "extraNodeAllocatableResources" in status:
        total = taken_by_claims(read_as(PodStatus, {field: taken or []}).taken_of_node)
        yield from _other(f"{name}/total of node", total, taken_by_claims(read_as(PodStatus, status).taken_of_node))
    else:
        yield from _other(f"{name}/{field}", taken, status.get(field))
    special = decision.get("extendedResourceClaimAllocation")
    if special is not None:
        claim = world.claim(named_special_claim(pod))
        yield from _other(f"{name}/extended", special["allocation"], _allocation(claim))
        yield from _not_reserved(claim, pod)
        shown = ((pod.get("status") or {}).get("extendedResourceClaimStatus") or {}).get("requestMappings")
        yield from _other(f"{name}/mappings", special["containerMappings"], shown)


def _other(what: str, decided: object, held: object) -> Iterator[str]:
    if decided != held:
        yield f"{what}: decided {decided}, the server holds {held}"


def _not_reserved(claim: Json, pod: Json) -> Iterator[str]:
    # A template may make no claim at all; then there is nothing to reserve.
    if claim and consumer(pod) not in ((claim.get("status") or {}).get("reservedFor") or ()):
        yield f"claim {claim['metadata']['name']} is not reserved for {pod['metadata']['name']}"


def _allocation(claim: Json) -> Json:
    """The allocation of a claim without the time at which it was made; empty if there is none."""
    return _untimed((claim.get("status") or {}).get("allocation") or {})


def _untimed(allocation: Json) -> Json:
    return {field: value for field, value in allocation.items() if field != "allocationTimestamp"}


def _priority(pod: Json, classes: Mapping[str, int]) -> tuple[int, str]:
    """The place of a pod in one cycle over all pods."""
    spec = pod["spec"]
    return -int(spec.get("priority") or classes.get(spec.get("priorityClassName", ""), 0)), pod["metadata"]["name"]


def _create_idle(world: World, workload: Json) -> Json:
    """Creates a workload that neither adds nor removes pods: its controller leaves one alone that is being deleted."""
    workload["spec"]["replicas"] = 0
    workload["metadata"]["finalizers"] = ["example.com/kept"]
    world.create(workload)
    return world.api.delete(REMOVED_FIRST[workload["kind"]], workload["metadata"]["name"], namespace=world.namespace)


def admitted(world: World, body: Json) -> Json | None:
    """Creates an object, unless the server does not know its classes or node yet, which are in caches of its own."""
    try:
        return world.create(body)
    except ApiError as error:
        if any(words in error.message for words in ("PriorityClass", "RuntimeClass", "not found for device")):
            return None
        raise


def admit(world: World, spec: Json) -> None:
    """Lets a pod ask for its priority and overhead by classes: an API server takes them in no other way."""
    if "priority" in spec:
        value = spec.pop("priority")
        spec["priorityClassName"] = world.named(f"{'minus' if value < 0 else 'plus'}-{abs(value)}")
        kind = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "value": value}
        world.ensure({**kind, "metadata": {"name": spec["priorityClassName"]}})
    if "overhead" in spec:
        spec["runtimeClassName"] = world.named("heavy")
        kind = {"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "handler": "any"}
        overhead = {"podFixed": spec["overhead"]}
        world.ensure({**kind, "metadata": {"name": spec["runtimeClassName"]}, "overhead": overhead})


def _as_stored(status: Json) -> Json:
    """A pod's status with what it takes of its node in the field of this server."""
    if not is_at_least("1.38") or not (taken := read_as(PodStatus, status).taken_of_node):
        return status
    entries = [{"containerName": "", **write_value(one)} for one in by_container(taken)]
    return status | {"extraNodeAllocatableResources": entries}

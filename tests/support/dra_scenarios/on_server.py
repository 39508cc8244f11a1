"""Plays a scenario on a real API server with a running operator. The test is the kubelet, and the owner of pods.

A step lasts until what it expects has happened. Its seconds only say whose grace period ends in it.
"""

from collections.abc import Iterable
from contextlib import suppress
from fnmatch import fnmatchcase

from dra_builders.shorthand import Json, merged
from dra_cluster.apart import group_api
from dra_cluster.mirror import BIND_REQUESTS, CLAIMS, PODS
from dra_cluster.operators import RunningOperator
from dra_cluster.play import admit, admitted
from dra_cluster.world import OF_CLUSTER, World
from dra_controlplane.waiting import clock, wait_until
from dra_scenarios.scenario import Observed, Scenario, Step, amounts, devices_of, differences
from dra_scheduling.model.claims import CLAIM_FINALIZER

BUDGETS = "policy/v1/poddisruptionbudgets"
BY_SERVER = {"uid": None, "namespace": None, "creationTimestamp": None}


class ServerRun:
    """One scenario in one test's part of the cluster."""

    def __init__(self, scenario: Scenario, world: World, scheduler: RunningOperator, binder: RunningOperator) -> None:
        self._world, self._scheduler, self._binder = world, scheduler, binder
        self._clock = 0
        self._specs: dict[str, Json] = {}
        self._uids: dict[str, str] = {}
        self._placed: set[str] = set()
        self._ends: dict[str, int] = {}
        """By UID, when the grace period of an evicted pod ends on the scenario's clock."""
        self._evicted: dict[str, str] = {}
        self._create_all(scenario.manifests(clock().time_of_day()))

    def play(self, step: Step) -> Observed:
        """Return what has happened in a step, once that is as expected or patience has run out."""
        self._evicted.clear()
        if step.binder == "paused":
            self._binder.pause()
        self._change(step)
        if step.binder != "paused":
            self._binder.resume()
        clock().sleep(step.lasts)
        with suppress(TimeoutError):
            self._world.mirror.until(lambda: not any(differences(step, self._look(step))), "the step")
        observed = self._look(step)
        self._clock += step.seconds
        self._placed |= {pod["metadata"]["uid"] for pod in self._pods() if pod["spec"].get("nodeName")}
        return observed

    def leave(self) -> None:
        """Remove everything, pending pods first so that none gets what another leaves."""
        self._binder.resume()
        for pod in sorted(self._pods(), key=lambda pod: "nodeName" in pod["spec"]):
            self._world.remove(PODS, pod["metadata"]["name"])
        for claim in self._world.api.items(CLAIMS, namespace=self._world.namespace):
            if any(user["resource"] == "podgroups" for user in claim["status"].get("reservedFor", ())):
                self._world.purge(CLAIMS, claim["metadata"]["name"])
        self._world.leave()

    def _change(self, step: Step) -> None:
        world = self._world
        if step.restarts:
            self._scheduler.kill()
            self._scheduler.run()
        for kind, _, pattern in (one.partition("/") for one in step.removes):
            resource = OF_CLUSTER.get(kind, PODS)
            for meta in (one["metadata"] for one in (self._pods() if kind == "Pod" else world.api.items(resource))):
                if fnmatchcase(meta["name"], pattern):
                    self._ends[meta["uid"]] = 0
                    world.purge(resource, meta["name"])
        for name, phase in step.finishes.items():
            world.patch_status(PODS, name, {"phase": phase})
        self._create_all(step.manifests(clock().time_of_day()))

    def _pods(self) -> tuple[Json, ...]:
        return self._world.mirror.items(PODS, self._world.namespace)

    def _look(self, step: Step) -> Observed:
        world = self._world
        self._terminate(self._clock + step.seconds)
        pods = {pod["metadata"]["name"]: pod for pod in self._pods() if pod["metadata"]["uid"] not in self._placed}
        bound = {name: pod["spec"]["nodeName"] for name, pod in pods.items() if pod["spec"].get("nodeName")}
        promises = (one["spec"].get("promise", {}) for _, one in world.mirror.history(BIND_REQUESTS, world.namespace))
        listed = world.api.items(OF_CLUSTER["Queue"]) if step.charged or step.shares else ()
        queues = [{"name": one["metadata"]["name"], **one.get("status", {})} for one in listed]
        return Observed(
            evicted=sorted(self._evicted.values()),
            reasons={
                one["reason"] for one in promises for pod in one.get("victims", ()) if pod["uid"] in self._evicted
            },
            bound=[f"{name}@{node}" for name, node in bound.items()],
            devices={name: devices_of(request) for name in bound if (request := world.request(name))},
            messages={name: world.message(name).replace(world.namespace, "default") for name in pods.keys() - bound},
            charged=amounts(queues, "allocated"),
            shares=amounts(queues, "fairShare"),
        )

    def _terminate(self, until: int) -> None:
        """Note new victims, remove those whose grace period is over, and replace those that have an owner."""
        for pod in self._pods():
            name, uid = pod["metadata"]["name"], pod["metadata"]["uid"]
            if "deletionTimestamp" in pod["metadata"] and uid not in self._ends:
                self._ends[uid] = self._clock + pod["spec"]["terminationGracePeriodSeconds"]
                self._evicted[uid] = name
            if 0 < self._ends.get(uid, 0) <= until:
                self._ends[uid] = 0
                self._world.remove(PODS, name)
                if "ownerReferences" in pod["metadata"]:
                    self._world.create(merged(self._specs[name], {"spec": {"nodeName": None}}))

    def _create_all(self, bodies: Iterable[Json]) -> None:
        """Create pending pods last, when the operator knows all the rest."""
        bodies = [merged(one, {"metadata": BY_SERVER}) for one in bodies]
        pods = [one for one in bodies if one["kind"] == "Pod"]
        claims = [one for one in bodies if one["kind"] == "ResourceClaim"]
        made = [self._create(one) for one in bodies if one["kind"] not in {"Pod", "ResourceClaim", "PodGroup"}]
        made += [self._create_claim(one) for one in claims if "annotations" not in one["metadata"]]
        made += [self._create_pod(one) for one in pods if one["spec"]["nodeName"]]
        made += [self._allocate(one) for one in claims if one.get("status")]
        # A group would be stale while its running pods are being created.
        self._scheduler.wait_seen(*[one for one in made if one["kind"] == "Pod"][-1:])
        made += [self._create(one) for one in bodies if one["kind"] == "PodGroup"]
        self._scheduler.wait_seen(*{one["kind"]: one for one in made}.values())
        for one in pods:
            if not one["spec"]["nodeName"]:
                self._create_pod(one)

    def _create(self, body: Json) -> Json:
        world, name = self._world, body["metadata"]["name"]
        if "schedulingPolicy" in body["spec"]:
            body = {**body, "apiVersion": group_api()}
        made = world.create(body if body["kind"] == "Node" else merged(body, {"status": None}))
        if body["kind"] != "PodDisruptionBudget":
            return made
        world.patch_status(BUDGETS, name, {**body["status"], "observedGeneration": 1})
        return world.api.get(BUDGETS, name, namespace=world.namespace)

    def _create_claim(self, body: Json) -> Json:
        """Create a named claim, or the template of a pod's claim."""
        if owners := body["metadata"].get("ownerReferences"):
            template = {"metadata": {"name": owners[0]["name"]}, "spec": {"spec": body["spec"]}}
            return self._create({**body, **template, "kind": "ResourceClaimTemplate"})
        return self._create(body)

    def _create_pod(self, body: Json) -> Json:
        world, name, spec = self._world, body["metadata"]["name"], body["spec"]
        status = merged(body.pop("status"), {"resourceClaimStatuses": None})
        admit(world, spec)
        spec["containers"][0]["image"] = "example.com/app"
        for entry in spec["resourceClaims"]:
            if "resourceClaimTemplateName" in entry:
                entry["resourceClaimTemplateName"] = name
        for owner in body["metadata"].get("ownerReferences", ()):
            named, image = {"name": owner["name"]}, {"containers": [{"name": "main", "image": "none"}]}
            idle = {"replicas": 0, "template": {"metadata": {"labels": named}, "spec": image}}
            created = world.create({"apiVersion": "v1", "kind": owner["kind"], "metadata": named, "spec": idle})
            owner["uid"] = created["metadata"]["uid"]
        made = wait_until(lambda: admitted(world, body), "the server to know the pod's PriorityClass")
        self._specs[name], self._uids[name] = body, made["metadata"]["uid"]
        if spec["nodeName"]:
            self._placed.add(self._uids[name])
            world.patch_status(PODS, name, status)
            return world.api.get(PODS, name, namespace=world.namespace)
        return made

    def _allocate(self, body: Json) -> Json:
        world, meta = self._world, body["metadata"]
        name, owners = meta["name"], meta.get("ownerReferences", ())
        for reference in (*owners, *body["status"]["reservedFor"]):
            reference["uid"] = self._uids[reference["name"]]
        if "annotations" in meta:
            self._create(body)
        elif owners:
            name = world.mirror.until(lambda: world.claim_of(owners[0]["name"]), "a pod's claim")["metadata"]["name"]
            self._scheduler.wait_seen(world.find_pod(owners[0]["name"]))
        world.patch_status(CLAIMS, name, body["status"])
        # The claim controller deallocates only claims with the finalizer.
        claim = world.api.get(CLAIMS, name, namespace=world.namespace)
        return world.api.put(merged(claim, {"metadata": {"finalizers": [CLAIM_FINALIZER]}}))

"""Small random clusters in which the Job `job` waits, as plain manifests, and how a person would follow advice."""

import re
from collections.abc import Callable, Iterator
from copy import deepcopy
from dataclasses import dataclass, field
from random import Random
from typing import Any

Json = dict[str, Any]
CLASS, RESOURCE, DRA = "gpu.nvidia.com", "nvidia.com/gpu", "resource.k8s.io/v1"
MINIMUM, QUEUE = "kai.scheduler/batch-min-member", "kai.scheduler/queue"
REQUIRED, PREFERRED = "kai.scheduler/topology-required-placement", "kai.scheduler/topology-preferred-placement"
GPUS = 4
NOW, IN_AN_HOUR, RUN_TIME = "2026-01-01T01:05:00Z", 1_767_233_100, "dra-scheduler.dev/expected-run-time"


def manifest(version: str, kind: str, name: str, **fields: object) -> Json:
    """Return an object."""
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}


def pod_spec(cpu: int, **fields: object) -> Json:
    """Return the spec of one of our pods."""
    container = {"name": "main", "image": "i", "resources": {"requests": {"cpu": str(cpu)}}}
    return {"schedulerName": "dra-scheduler", "containers": [container], **fields}


def queue(name: str, quota: int = -1, limit: int = -1) -> Json:
    """Return a Queue with these terms for GPUs."""
    gpu = {"quota": quota, "limit": limit, "overQuotaWeight": 1}
    return manifest("scheduling.run.ai/v2", "Queue", name, spec={"resources": {"gpu": gpu}})


@dataclass
class StuckJob:
    """The parts that flaws and remedies change. `running` has the objects of each running pod.

    With an `old_claim`, the Job has its pods already, and their claims ask for that.
    """

    nodes: list[Json]
    slices: list[Json]
    job: Json
    claim: Json
    device_class: Json
    queues: dict[str, Json] = field(default_factory=dict)
    running: dict[str, list[Json]] = field(default_factory=dict)
    others: list[Json] = field(default_factory=list)
    old_claim: Json | None = None

    @property
    def objects(self) -> list[Json]:
        """All manifests."""
        template = manifest(DRA, "ResourceClaimTemplate", "gpus", spec={"spec": {"devices": self.claim}})
        topology = manifest("kai.scheduler/v1alpha1", "Topology", "t", spec={"levels": [{"nodeLabel": "rack"}]})
        running = (one for some in self.running.values() for one in some)
        cluster = (self.device_class, topology, *self.nodes, *self.slices, *self.queues.values())
        return [*cluster, *running, template, *self.others, self.job, *self._old_pods()]

    def _old_pods(self) -> Iterator[Json]:
        owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "job", "uid": "job", "controller": True}
        has_claims = self.old_claim and "resourceClaims" in self.spec
        for name in (f"job-{one}" for one in range(self.job["spec"]["parallelism"] if has_claims else 0)):
            status = {"resourceClaimStatuses": [{"name": "gpu", "resourceClaimName": name}]}
            pod = manifest("v1", "Pod", name, spec=self.spec, status=status)
            pod["metadata"] |= {"uid": name, "ownerReferences": [owner]}
            claim = manifest(DRA, "ResourceClaim", name, spec={"devices": self.old_claim})
            claim["metadata"]["ownerReferences"] = [
                owner | {"apiVersion": "v1", "kind": "Pod", "name": name, "uid": name}
            ]
            yield from (pod, claim)

    @property
    def spec(self) -> Json:
        """The spec of the Job's pods."""
        return self.job["spec"]["template"]["spec"]

    @property
    def request(self) -> Json:
        """What each pod asks of devices."""
        return self.claim["requests"][0]["exactly"]

    @property
    def notes(self) -> Json:
        """The Job's annotations."""
        return self.job["metadata"]["annotations"]

    def run(self, node: str, devices: range) -> None:
        """Let a pod run on these devices."""
        name, result = f"on-{node}-{devices[0]}", {"request": "r", "driver": CLASS, "pool": node}
        spec = pod_spec(1, nodeName=node, resourceClaims=[{"name": "gpu", "resourceClaimName": name}])
        pod = manifest("v1", "Pod", name, spec=spec, status={"phase": "Running"})
        pod["metadata"] |= {"uid": name, "labels": {QUEUE: "team"}}
        status = {
            "allocation": {"devices": {"results": [result | {"device": f"g{one}"} for one in devices]}},
            "reservedFor": [{"resource": "pods", "name": name, "uid": name}],
        }
        asked = {"requests": [{"name": "r", "exactly": {"deviceClassName": CLASS, "count": len(devices)}}]}
        self.running[name] = [pod, manifest(DRA, "ResourceClaim", name, spec={"devices": asked}, status=status)]


def sound_job(nodes: int, pods: int, gpus: int, *, is_gang: bool) -> StuckJob:
    """Return an idle cluster with two nodes in a rack, and a Job without a flaw."""
    names, status = [f"n{one}" for one in range(nodes)], {"allocatable": {"cpu": "16", "memory": "64Gi", "pods": "99"}}
    machines = [manifest("v1", "Node", name, spec={}, status=status) for name in names]
    for number, one in enumerate(machines):
        one["metadata"]["labels"] = {"rack": f"r{number // 2}", "kubernetes.io/hostname": names[number]}
    spec = pod_spec(2, restartPolicy="Never", resourceClaims=[{"name": "gpu", "resourceClaimTemplateName": "gpus"}])
    job = manifest("batch/v1", "Job", "job", spec={"parallelism": pods, "template": {"spec": spec}})
    job["metadata"] |= {"labels": {QUEUE: "team"}, "annotations": {MINIMUM: str(pods)} if is_gang else {}}
    job["metadata"]["creationTimestamp"] = "2026-01-01T01:00:00Z"
    claim = {"requests": [{"name": "gpu", "exactly": {"deviceClassName": CLASS, "count": gpus}}]}
    device_class = manifest(DRA, "DeviceClass", CLASS, spec={})
    return StuckJob(machines, list(map(_slice, names)), job, claim, device_class, {"team": queue("team")})


def _slice(node: str) -> Json:
    attributes = ({"productName": {"string": "H100"}, "numa": {"int": one}} for one in range(GPUS))
    devices = [{"name": f"g{number}", "attributes": one} for number, one in enumerate(attributes)]
    pool = {"name": node, "generation": 1, "resourceSliceCount": 1}
    spec = {"driver": CLASS, "nodeName": node, "pool": pool, "devices": devices}
    return manifest(DRA, "ResourceSlice", node, spec=spec)


def _most(random: Random, items: list[Json]) -> list[Json]:
    return random.sample(items, len(items) - random.choice((0, 0, 1)))


def _busy(world: StuckJob, random: Random) -> None:
    for node in world.nodes if not world.running else ():
        cut = random.randint(1, GPUS - 1)
        for devices in (range(cut), range(cut, GPUS))[: random.choice((1, 2, 2))]:
            world.run(node["metadata"]["name"], devices)


def _rival(world: StuckJob, random: Random) -> None:
    _busy(world, random)
    asked = {"requests": [{"name": "r", "exactly": {"deviceClassName": CLASS, "count": random.randint(2, GPUS)}}]}
    pod = manifest("v1", "Pod", "rival", spec=pod_spec(1, resourceClaims=[{"name": "r", "resourceClaimName": "rival"}]))
    pod["metadata"] |= {"labels": {QUEUE: "team"}, "creationTimestamp": "2026-01-01T00:00:00Z"}
    world.others = [pod, manifest(DRA, "ResourceClaim", "rival", spec={"devices": asked})]


def _of_nodes(spec: Json) -> Callable[[StuckJob, Random], None]:
    def flaw(world: StuckJob, random: Random) -> None:
        for node in _most(random, world.nodes):
            node["spec"] |= spec

    return flaw


def _tainted_devices(world: StuckJob, random: Random) -> None:
    for device in (device for one in _most(random, world.slices) for device in one["spec"]["devices"]):
        device["taints"] = [{"key": "example.com/slow", "value": "yes", "effect": "NoSchedule"}]


def _by_name(world: StuckJob, _: Random) -> None:
    world.spec.pop("resourceClaims", None)
    world.spec["containers"][0]["resources"]["limits"] = {RESOURCE: str(world.request["count"])}


def _in_one_rack(world: StuckJob, _: Random) -> None:
    world.job["spec"]["parallelism"], world.request["count"] = 3, GPUS
    world.notes.update({MINIMUM: "3", "kai.scheduler/topology": "t", REQUIRED: "rack"})


def _over_quota(world: StuckJob, _: Random) -> None:
    world.queues["team"] = queue("team", quota=0)
    world.job["metadata"]["labels"]["kai.scheduler/preemptibility"] = "non-preemptible"


def _split_by_numa(world: StuckJob, _: Random) -> None:
    world.request["count"], world.claim["constraints"] = 2, [{"matchAttribute": f"{CLASS}/numa"}]


def _with_old_claims(world: StuckJob, _: Random) -> None:
    world.job["metadata"]["uid"] = "job"
    world.old_claim = {"requests": [{"name": "gpu", "exactly": {"deviceClassName": CLASS, "selectors": _V100}}]}


def _reserved(world: StuckJob, random: Random) -> None:
    """Leave the Job only a node that is reserved for a rival, until a pod ends there in an hour."""
    world.running.clear()
    world.run("n0", range(1))
    world.running["on-n0-0"][0]["metadata"]["annotations"] = {RUN_TIME: "1h"}
    _rival(world, random)
    rival, claim = world.others
    claim["spec"]["devices"]["requests"][0]["exactly"]["count"] = GPUS
    rival["spec"]["nodeSelector"], world.spec["nodeSelector"] = ({"kubernetes.io/hostname": "n0"} for _ in range(2))
    world.request["count"] = 1
    terms = {"queue": "team", "lentUntil": IN_AN_HOUR, "isEndKnown": True, "isInQuota": True}
    room = {"terms": terms, "awaited": ["on-n0-0"], "pools": [f"{CLASS}/n0"]}
    hold = {"kind": "reservation", "id": "n0", "node": "n0", "reason": "for Pod default/rival", "reservation": room}
    holds = [hold | {"beneficiary": ["default", "rival", "Pod"]}]
    world.others.append(manifest("dra-scheduler.dev/v1alpha1", "HoldSet", "n0", spec={"holds": holds}))


_NOWHERE = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "zone", "operator": "Exists"}]}]}
_V100 = [{"cel": {"expression": f'device.attributes["{CLASS}"].productName == "V100"'}}]
FLAWS: dict[str, Callable[[StuckJob, Random], object]] = {
    "busy": _busy,
    "rival": _rival,
    "cordon": _of_nodes({"unschedulable": True}),
    "taint": _of_nodes({"taints": [{"key": "example.com/own", "effect": "NoSchedule"}]}),
    "device taint": _tainted_devices,
    "extended resource": _by_name,
    "rack": _in_one_rack,
    "quota": _over_quota,
    "constraint": _split_by_numa,
    "limit": lambda world, random: world.queues.update(team=queue("team", limit=random.randint(0, 2))),
    "no queue": lambda world, _: world.job["metadata"]["labels"].update({QUEUE: "nowhere"}),
    "gate": lambda world, _: world.spec.update(schedulingGates=[{"name": "example.com/wait"}]),
    "node selector": lambda world, random: world.spec.update(nodeSelector={"rack": random.choice(("r9", "r9", "r1"))}),
    "affinity": lambda world, _: world.spec.update(
        affinity={"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": _NOWHERE}}
    ),
    "selector": lambda world, _: world.request.update(selectors=_V100),
    "count": lambda world, random: world.request.update(count=random.randint(GPUS + 1, 8)),
    "cpu": lambda world, random: world.spec["containers"][0]["resources"]["requests"].update(
        cpu=str(random.randint(17, 40))
    ),
    "typo": lambda world, _: world.job["metadata"]["labels"].update({QUEUE: "taem"}),
    "old claims": _with_old_claims,
    "reserved": _reserved,
}


def stuck_jobs(seed: int, rounds: int) -> Iterator[tuple[str, StuckJob]]:
    """Yield a Job with each flaw, so many times; from the second round on often with a second one."""
    random = Random(seed)
    for number in range(rounds):
        for first in FLAWS:
            pods = random.randint(1, 3)
            world = sound_job(random.randint(3, 4), pods, random.randint(1, GPUS), is_gang=random.random() < 2 / 3)
            second = random.choice(("busy", "rival", random.choice(list(FLAWS)), first)) if number else first
            for name in dict.fromkeys((first, second)):
                FLAWS[name](world, random)
            yield f"{first}, {second}", world


def _raise(world: StuckJob, terms: str) -> None:
    for key, name, value in re.findall(r"spec\.resources\.gpu\.(\w+) of Queue (\S+) to (\d+)", terms):
        world.queues[name]["spec"]["resources"]["gpu"][key] = int(value)


def _uncordon(world: StuckJob, names: str) -> None:
    for node in world.nodes:
        if node["metadata"]["name"] in names.split(", "):
            del node["spec"]["unschedulable"]


def _request(world: StuckJob, amount: str, name: str) -> None:
    world.spec["containers"][0]["resources"]["requests" if name == "cpu" else "limits"][name] = amount


def _shrink(world: StuckJob, size: str) -> None:
    world.job["spec"]["parallelism"], world.notes[MINIMUM] = int(size), size


_TEMPLATE = "ResourceClaimTemplate gpus"
_INSTRUCTIONS: dict[str, Callable[..., object]] = {
    "remove the scheduling gate example.com/wait": lambda world: world.spec.pop("schedulingGates"),
    r"create Queue (\S+)": lambda world, name: world.queues.update(
        {name: manifest("scheduling.run.ai/v2", "Queue", name, spec={})}
    ),
    rf"set spec.extendedResourceName: (\S+) on DeviceClass {CLASS}": lambda world, name: world.device_class[
        "spec"
    ].update(extendedResourceName=name),
    r"name the queue (\S+) instead of taem": lambda world, name: world.job["metadata"]["labels"].update({QUEUE: name}),
    f"recreate Job job or its pods: their claims are from an earlier {_TEMPLATE}": lambda _: None,
    r"if it ends by \S+, declare its run time \(now at most (\w+)\) in the annotation (\S+)": (
        lambda world, time, key: world.notes.update({key: time})
    ),
    "raise (.*)": _raise,
    "uncordon nodes? (.*)": _uncordon,
    r"let its pods tolerate the taint (\S+)": lambda world, key: world.spec.update(
        tolerations=[{"key": key, "operator": "Exists"}]
    ),
    r"remove (\S+) from its nodeSelector": lambda world, key: world.spec["nodeSelector"].pop(key),
    r"remove its (\w+)": lambda world, rule: world.spec["affinity"].pop(rule),
    "make the topology level rack preferred instead of required": lambda world: world.notes.update(
        {PREFERRED: world.notes.pop(REQUIRED)}
    ),
    rf"ask for (\d+) instead of \d+ devices in {_TEMPLATE}": lambda world, count: world.request.update(
        count=int(count)
    ),
    r"request (\S+) instead of \S+ (\S+)(?: per pod)?": _request,
    r"lower the gang's minimum from \d+ pods to (\d+) \(annotation kai.scheduler/batch-min-member\)": _shrink,
    f"remove the selector .*V100. from {_TEMPLATE}": lambda world: world.request.pop("selectors"),
    f"remove the constraint on {CLASS}/numa from {_TEMPLATE}": lambda world: world.claim.pop("constraints"),
    rf"tolerate the taint (\S+) in {_TEMPLATE}, unless it marks a fault": lambda world, key: world.request.update(
        tolerations=[{"key": key, "operator": "Exists"}]
    ),
}


def follow(world: StuckJob, remedy: Json, note: str) -> None:
    """Change the manifests as the remedy's text says. What is immutable changes only if the `note` says how."""
    # The gates of pods can be removed.
    spec, claim = deepcopy(world.spec) | {"schedulingGates": []}, deepcopy(world.claim)
    for job in remedy.get("jobs", ()):
        del world.running[job.removeprefix("Pod ")]
    if "jobs" not in remedy:
        ((found, edit),) = (
            (found, edit) for one, edit in _INSTRUCTIONS.items() if (found := re.fullmatch(one, remedy["text"]))
        )
        edit(world, *found.groups())
    is_new_spec, is_new_claim = spec != world.spec | {"schedulingGates": []}, claim != world.claim
    assert not is_new_spec or "to change its pods, recreate Job job" in note
    assert not is_new_claim or f"to change {_TEMPLATE}, recreate it and then Job job" in note
    if is_new_spec or is_new_claim or remedy["text"].startswith("recreate Job job"):
        world.old_claim = None

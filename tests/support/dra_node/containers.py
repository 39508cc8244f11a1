"""What containers have seen, held against what the API says that they were given.

Every container runs the probe, which leaves a report on its node: its environment, in which drivers name its devices,
and the containers that were alive when it started. Reports outlive their pods, so no container escapes the check.
NVIDIA's driver sets no such variables. Its cards are known by their device nodes, and by the UUIDs that CUDA tells.
"""

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from copy import deepcopy
from dataclasses import dataclass
from pathlib import Path

from dra_builders import nvidia
from dra_builders.manifests import SCHEDULER
from dra_controlplane.client import Json
from dra_node.node import INSIDE
from dra_node.programs import PROBE_IMAGE

DRA_VARIABLE = re.compile(r"[A-Z]+_DEVICE_(\w+)_RESOURCE_CLAIM")
PLUGIN_DRIVER = "gpu.example.com"
"""The DRA driver for the hardware that the device plugin serves."""
CARD_NODE = re.compile(r"/dev/nvidia(\d+)")
WITH_EVERY_CARD = frozenset({"/dev/nvidiactl", "/usr/bin/nvidia-smi"})

ClaimedDevice = tuple[str, str]
"""The uid of a claim and the name of a device."""


@dataclass(frozen=True, kw_only=True)
class ContainerReport:
    """One run of one container. `beside` are the ids of the runs that were alive on the node when it started.

    `files` are those of NVIDIA's driver that it has, and `cuda` the lines that the CUDA program printed in it.
    """

    id: str
    environment: Mapping[str, str]
    beside: Sequence[str] = ()
    files: Sequence[str] = ()
    cuda: Sequence[str] = ()

    @classmethod
    def read(cls, path: Path) -> ContainerReport:
        """The report in a file of the probe."""
        return cls(id=path.stem, **json.loads(path.read_text()))

    @property
    def pod_uid(self) -> str:
        return self.environment["POD_UID"]

    @property
    def container(self) -> str:
        return self.environment["CONTAINER"]

    @property
    def title(self) -> str:
        return f"{self.environment['POD_NAME']}/{self.container}"

    @property
    def claimed(self) -> set[ClaimedDevice]:
        """The devices from DRA drivers that name them in variables."""
        found = ((DRA_VARIABLE.fullmatch(name), uid) for name, uid in self.environment.items())
        return {(uid, match[1].lower().replace("_", "-")) for match, uid in found if match}

    @property
    def from_plugin(self) -> list[str]:
        """The devices from the device plugin."""
        return self.environment.get("DEVICE_PLUGIN_GPUS", "").replace(",", " ").split()

    @property
    def cards(self) -> list[str]:
        """The devices from NVIDIA's driver, which names a card by the number of its device node."""
        return [f"gpu-{match[1]}" for match in map(CARD_NODE.fullmatch, self.files) if match]

    @property
    def devices(self) -> list[str]:
        """The names of all its devices, sorted."""
        return sorted([*(device for _, device in self.claimed), *self.from_plugin, *self.cards])


def with_probe(spec: Json) -> Json:
    """A PodSpec for our scheduler whose containers run the probe; their `args` are flags of `probe run`."""
    spec = {"schedulerName": SCHEDULER, "automountServiceAccountToken": False, **deepcopy(spec)}
    spec["volumes"] = [*spec.get("volumes", ()), {"name": "reports", "hostPath": {"path": f"{INSIDE}/reports"}}]
    fields = [
        {"name": f"POD_{one.upper()}", "valueFrom": {"fieldRef": {"fieldPath": f"metadata.{one}"}}}
        for one in ("name", "uid")
    ]
    for container in _containers(spec):
        container.update(image=PROBE_IMAGE, imagePullPolicy="Never", command=["/probe", "run"])
        container["env"] = [*container.get("env", ()), *fields, {"name": "CONTAINER", "value": container["name"]}]
        container["volumeMounts"] = [*container.get("volumeMounts", ()), {"name": "reports", "mountPath": "/reports"}]
    return spec


class Allocations:
    """Which claims every pod had, from all states that pods and claims of a namespace were in, oldest first."""

    def __init__(self, pods: Iterable[Json], claims: Iterable[Json], slices: Iterable[Json] = ()) -> None:
        # A pod counts as it was bound: after its end the claim controller may make a new claim and name that one.
        self._pods: dict[str, Json] = {}
        for pod in pods:
            if pod["spec"].get("nodeName"):
                self._pods.setdefault(pod["metadata"]["uid"], pod)
        self._claims: dict[str, dict[str, Json]] = {}
        for claim in claims:
            for consumer in claim["status"].get("reservedFor", ()):
                self._claims.setdefault(consumer["uid"], {})[claim["metadata"]["name"]] = claim
        self._uuids = {
            (spec["pool"]["name"], device["name"]): device["attributes"]["uuid"]["string"]
            for spec in (one["spec"] for one in slices if one["spec"]["driver"] == nvidia.DRIVER)
            for device in spec["devices"]
        }

    def violations(self, reports: Sequence[ContainerReport]) -> list[str]:
        """A line for each container that saw other devices than it was given, or one that another had meanwhile."""
        ours = {report.id: report for report in reports if report.pod_uid in self._pods}
        lines = [line for report in ours.values() for line in self._mismatches(report)]
        for report in ours.values():
            held = self._exclusive(report)
            for other in (ours[one] for one in report.beside if one in ours):
                twice = sorted(key for key, holder in self._exclusive(other).items() if held.get(key, holder) != holder)
                if twice:
                    lines.append(f"{report.title} started while {other.title} still had {', '.join(twice)}")
        return lines

    def _mismatches(self, report: ContainerReport) -> Iterator[str]:
        results = list(self._results(report))
        given = {(uid, result["device"]) for uid, result in results}
        cards = {result["device"]: uid for uid, result in results if result["driver"] == nvidia.DRIVER}
        claimed = report.claimed | {(cards.get(name, ""), name) for name in report.cards}
        if claimed != given:
            yield f"{report.title} sees {sorted(claimed)}, but was given {sorted(given)}"
        yield from self._unusable_cards(report, [one for _, one in results if one["driver"] == nvidia.DRIVER])
        # Counted from the spec alone: where the status lacks a mapping, status and container agree on nothing.
        resources = self._resources(report)
        wanted = sum(int(amount) for name, amount in resources.get("limits", {}).items() if "/" in name)
        special = self._claims.get(report.pod_uid, {}).get(self._special(report).get("resourceClaimName", ""))
        seen = len(report.from_plugin) + sum(uid == special["metadata"]["uid"] for uid, _ in claimed if special)
        if seen < wanted or (seen > wanted and not self._reuses_requests(report)):
            yield f"{report.title} sees {seen} of its {wanted} extended resources"

    def _unusable_cards(self, report: ContainerReport, results: Sequence[Json]) -> Iterator[str]:
        uuids = sorted({self._uuids[one["pool"], one["device"]] for one in results})
        if not (WITH_EVERY_CARD.issubset(report.files) if uuids else not report.files):
            yield f"{report.title} has the files {list(report.files)} for {len(uuids)} of NVIDIA's cards"
        if sorted(line.partition(" ")[0] for line in report.cuda) != uuids:
            yield f"{report.title} was given {uuids}, but its CUDA program said {list(report.cuda)}"

    def _reuses_requests(self, report: ContainerReport) -> bool:
        """An init container that is no sidecar gets whole requests of later containers, so maybe more (KEP-5004)."""
        init = self._pods[report.pod_uid]["spec"].get("initContainers", ())
        return any(one["name"] == report.container and "restartPolicy" not in one for one in init)

    def _exclusive(self, report: ContainerReport) -> dict[str, str]:
        """For each device that is not a share, the claim or container that alone may have it."""
        held = {f"{PLUGIN_DRIVER}/{device}": report.id for device in report.from_plugin}
        for uid, result in self._results(report):
            if not result.get("adminAccess") and not result.get("shareID"):
                held[f"{result['driver']}/{result['device']}"] = uid
        return held

    def _results(self, report: ContainerReport) -> Iterator[tuple[str, Json]]:
        for name, request in self._requests(report):
            claim = self._claims[report.pod_uid][name]
            for result in claim["status"]["allocation"]["devices"]["results"]:
                if request in {None, result["request"].partition("/")[0]}:
                    yield claim["metadata"]["uid"], result

    def _requests(self, report: ContainerReport) -> Iterator[tuple[str, str | None]]:
        """Name of the claim and request, None for all, of everything that the container refers to."""
        pod, special = self._pods[report.pod_uid], self._special(report)
        entries = (*pod["spec"].get("resourceClaims", ()), *pod["status"].get("resourceClaimStatuses", ()))
        names = {entry["name"]: entry.get("resourceClaimName") for entry in entries}
        for used in self._resources(report).get("claims", ()):
            yield names[used["name"]], used.get("request")
        for mapping in special.get("requestMappings", ()):
            if mapping["containerName"] == report.container:
                yield special["resourceClaimName"], mapping["requestName"]

    def _special(self, report: ContainerReport) -> Json:
        return dict(self._pods[report.pod_uid]["status"].get("extendedResourceClaimStatus", {}))

    def _resources(self, report: ContainerReport) -> Json:
        containers = _containers(self._pods[report.pod_uid]["spec"])
        return next(one.get("resources", {}) for one in containers if one["name"] == report.container)


def _containers(spec: Json) -> list[Json]:
    return [*spec.get("initContainers", ()), *spec["containers"]]

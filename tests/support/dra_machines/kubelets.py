"""A stand-in for the kubelets and DRA drivers of one life's machines. The cloud creates their Nodes."""

import time
from http import HTTPStatus

from dra_builders import manifests
from dra_cluster.machines import DRIVERS_TAINT, NODE_CLAIMS, TYPE_LABEL
from dra_cluster.mirror import PODS
from dra_cluster.world import NODES
from dra_controlplane.client import STRATEGIC_PATCH, ApiError, Json, path_of
from dra_machines.life import MachineType
from dra_machines.site import EFA, Site, capacity_of
from dra_workloads.ground import DRIVER, GPU
from dra_workloads.kubelet import Kubelet

CORDON = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}


class Kubelets:
    """Acts when `sync` is called, and goes as far as the present step allows."""

    def __init__(self, site: Site) -> None:
        self._site = site
        self._pods = Kubelet(site.api)
        self.booted: list[str] = []
        self.published: list[str] = []

    def sync(self) -> None:
        """Raises `AssertionError` if a pod was bound without its GPUs."""
        site = self._site
        self._pods.lost |= site.powered_off
        for name, node in site.seen[NODES].items():
            machine = site.types[node["metadata"]["labels"][TYPE_LABEL]]
            if machine.simulated or name in site.powered_off:
                self._pods.lost.add(name)
            elif name not in self.booted:
                if _has_room(self.booted, site.step.boots):
                    self._boot(node, machine)
            elif machine.gpus and not machine.plugin and self._may_publish(node):
                self._publish(node, machine)
            self._follow_cordon(node)
        self._pods.sync(site.seen[PODS].values())

    def finish(self, pod: str) -> None:
        """Lets the container of a running pod succeed."""
        self._pods.exit(self._site.seen[PODS][pod], 0)

    def _follow_cordon(self, node: Json) -> None:
        """As the controller of nodes, which does not run. Karpenter goes by this taint, and not by the field."""
        taints = node["spec"].get("taints", [])
        others = [one for one in taints if one["key"] != CORDON["key"]]
        wanted = [*others, CORDON] if node["spec"].get("unschedulable") else others
        if len(wanted) != len(taints):
            as_seen = {"resourceVersion": node["metadata"]["resourceVersion"]}
            self._patch(path_of(NODES, node["metadata"]["name"]), {"metadata": as_seen, "spec": {"taints": wanted}})

    def _is_dud(self, name: str) -> bool:
        return name in self.booted[: self._site.life.duds]

    def _may_publish(self, node: Json) -> bool:
        """As NVIDIA's, the driver waits for other DaemonSets, which the startup taint may keep off."""
        site, key = self._site, DRIVERS_TAINT["key"]
        is_gated = any(one["key"] == key for one in node["spec"].get("taints", ()))
        is_closed = is_gated or "karpenter.sh/registered" not in node["metadata"]["labels"]
        if is_closed and not all(any(one["key"] == key for one in pod["tolerations"]) for pod in site.daemons.values()):
            return False
        name = node["metadata"]["name"]
        return name not in self.published and not self._is_dud(name) and _has_room(self.published, site.step.publishes)

    def _boot(self, node: Json, machine: MachineType) -> None:
        name, capacity = node["metadata"]["name"], dict[str, str | None](capacity_of(machine))
        if machine.efa:
            # As on AWS, a machine has these interfaces only if its NodeClaim requests them.
            claims = self._site.seen[NODE_CLAIMS].values()
            own = [one for one in claims if one.get("status", {}).get("providerID") == node["spec"]["providerID"]]
            if not own:
                return
            if EFA not in own[0]["spec"].get("resources", {}).get("requests", {}):
                capacity[EFA] = None
        self.booted.append(name)
        # Karpenter's simulated cloud writes what was requested. A kubelet reports what is there.
        capacity[GPU] = str(machine.gpus) if machine.plugin and not self._is_dud(name) else None
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        ready = {"type": "Ready", "status": "True", "reason": "KubeletReady", "lastTransitionTime": now}
        status = {"capacity": capacity, "allocatable": capacity, "conditions": [ready]}
        self._patch(path_of(NODES, name, subresource="status"), {"status": status})

    def _patch(self, path: str, patch: Json) -> None:
        """Does nothing to a node that has gone, or is no longer at the version that the patch names."""
        try:
            self._site.api.patch(path, patch, content_type=STRATEGIC_PATCH)
        except ApiError as error:
            if error.code != HTTPStatus.NOT_FOUND and not (error.code == HTTPStatus.CONFLICT and "metadata" in patch):
                raise

    def _publish(self, node: Json, machine: MachineType) -> None:
        name, devices = node["metadata"]["name"], manifests.numbered(machine.gpus)
        self.published.append(name)
        body = manifests.resource_slice(name, driver=DRIVER, pool=manifests.pool(name), devices=devices, nodeName=name)
        self._site.publish(node, body)


def _has_room(done: list[str], most: int | None) -> bool:
    return most is None or len(done) < most

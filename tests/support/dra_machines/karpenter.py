"""The real Karpenter with its own simulated cloud, kwok, which creates a Node for each NodeClaim."""

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Mapping, Sequence
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException

import orjson

from dra_builders import manifests
from dra_cluster.job_sets import definition
from dra_cluster.machines import DRIVERS, DRIVERS_TAINT, NODE_CLAIMS, OWN, POOLS, TYPE_LABEL
from dra_cluster.mirror import PODS
from dra_cluster.world import NODES, SLICES
from dra_controlplane.client import ApiError, Json, path_of
from dra_controlplane.free_ports import free_port
from dra_controlplane.installation import apply_crds, await_crds
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_machines import leader_sets
from dra_machines.build import SUITE
from dra_machines.expectations import condition
from dra_machines.life import MachineType
from dra_machines.site import ZONE, Site, capacity_of
from dra_machines.way import Way
from dra_workloads.ground import DRIVER, GPU, LIFE

NAME = "karpenter"
GROUP = "karpenter.kwok.sh"
CRDS = ("kwok/charts/crds/*.yaml", "kwok/apis/crds/*.yaml")
ADMISSION = "admissionregistration.k8s.io/v1"
SOLD_OUT = "no-such-class"
DELEGATED = f"{OWN}/delegated"
CAPACITY_TYPE = "karpenter.sh/capacity-type"
RESERVED_BY_AKS = "reserved-by-aks"


class Karpenter(Way):
    """It is an administrator, has its defaults, and gets the settings of a life as its environment."""

    settings: Mapping[str, str] = {"DRA_NODECLAIMS": "karpenter"}

    def __init__(self, plane: ControlPlane) -> None:
        super().__init__(plane)
        self._api = plane.client()
        self._environment: dict[str, str] = {}
        source = SUITE.source_folder(NAME)
        # They take the place of ours for NodePools and NodeClaims.
        apply_crds(self._api, [path for pattern in CRDS for path in source.glob(pattern)])
        self._api.create(definition(leader_sets.API, leader_sets.KIND))
        await_crds(self._api)
        plane.restart_controller_manager()
        self._reserve_labels()

    def begin(self, sites: Sequence[Site], settings: Mapping[str, str]) -> None:
        """Starts Karpenter anew, because it reads its instance types once."""
        plane, port = self.plane, free_port()
        if NAME in plane.pids:
            plane.component(NAME).kill()
        types = {name: one for site in sites for name, one in site.types.items() if not (one.simulated or one.unknown)}
        file = plane.folder / "instance-types.json"
        file.write_bytes(orjson.dumps([_instance_type(name, one) for name, one in types.items()]))
        # A leader ends when a busy machine is late with its Lease.
        environment = {"KUBECONFIG": plane.kubeconfig, "DISABLE_LEADER_ELECTION": "true", **settings}
        self._environment = {key: str(value) for key, value in environment.items()}
        command = [shutil.which("env"), *(f"{key}={value}" for key, value in environment.items())]
        command += [str(SUITE.programs()[NAME].target), "--leader-election-namespace=kube-system"]
        command += [f"--instance-types-file-path={file}", f"--health-probe-port={port}"]
        plane.run(NAME, [*command, f"--metrics-port={free_port()}"])
        self._sell_out(types)
        plane.wait_for(NAME, lambda: _is_ready(port), "Karpenter to be ready")

    def prepare(self, site: Site) -> None:
        self._api.create({"apiVersion": f"{GROUP}/v1alpha1", "kind": "KWOKNodeClass", "metadata": {"name": site.name}})
        site.create_pool(site.name, _node_class(site.name))
        wait_until(lambda: condition(self._api.get(POOLS, site.name), "Ready").startswith("True"), "a ready NodePool")

    def counts(self, kind: str, value: Json) -> bool:
        """Karpenter repeats its own NodeClaims for as long as they are sold out."""
        is_sold_out = kind == NODE_CLAIMS and value["spec"]["nodeClassRef"]["name"] == SOLD_OUT
        return not is_sold_out or DELEGATED in value["metadata"].get("annotations", {})

    def check(self, site: Site, kind: str, value: Json) -> None:
        """Karpenter launches a node for any pod that is `Unschedulable`, if only for a moment."""
        if kind == PODS and (name := site.name_of(value)) not in site.life.theirs:
            said = condition(value, "PodScheduled")
            assert not said.startswith("False Unschedulable:"), f"{name} was left to Karpenter: {said}"
        if kind == PODS and site.life.limit >= 0:
            asking = (
                one for one in site.seen[PODS].values() if "False Unschedulable:" in condition(one, "PodScheduled")
            )
            gpus = sum(int(one["spec"]["containers"][0]["resources"]["limits"].get(GPU, 0)) for one in asking)
            assert gpus <= site.life.limit, f"the pods ask Karpenter for {gpus} GPUs, over their queue's limit"

    def do(self, site: Site, action: str, value: object) -> None:
        """Each action is a method below."""
        getattr(self, f"_{action.replace('-', '_')}")(site, value)

    def differences(self, site: Site) -> list[str]:
        """`planned`, `launched` and `on-demand` count NodeClaims: ours, those in Karpenter's NodePool, and by label."""
        claims = site.seen[NODE_CLAIMS].values()
        counts = {
            "planned": sum(DELEGATED in one["metadata"].get("annotations", {}) for one in claims),
            "launched": sum(one["spec"]["nodeClassRef"]["group"] == GROUP for one in claims),
            "on-demand": sum(one["metadata"]["labels"].get(CAPACITY_TYPE) == "on-demand" for one in claims),
        }
        return [f"{key}: {counts[key]}, not {one}" for key, one in site.step.expect.items() if counts[key] != one]

    def _declare(self, site: Site, type_name: str) -> None:
        """Writes the NodeClaim that Karpenter would, if its cloud declared devices."""
        claim = _node_claim(site.name, f"{site.name}-{type_name}")
        claim["metadata"] |= {"labels": {LIFE: site.name, "karpenter.sh/nodepool": site.name}}
        claim["metadata"] |= {"annotations": {DRIVERS: DRIVER}}
        claim["spec"]["startupTaints"] = [DRIVERS_TAINT]
        self._api.create(claim)

    def _interrupt(self, site: Site, count: int) -> None:
        """Deletes NodeClaims, as Karpenter does when the cloud takes a spot machine back."""
        for name in sorted(site.seen[NODE_CLAIMS])[:count]:
            self._api.delete(NODE_CLAIMS, name)

    def _lose_node_of(self, site: Site, pod: str) -> None:
        """Interrupts the machine of a pod."""
        node = site.seen[PODS][pod]["spec"]["nodeName"]
        (name,) = (name for name, one in site.seen[NODE_CLAIMS].items() if one["status"].get("nodeName") == node)
        self._api.delete(NODE_CLAIMS, name)

    def _publish_other(self, site: Site, driver: str) -> None:
        """Another DRA driver publishes a device on the only node."""
        ((name, node),) = site.seen[NODES].items()
        place = {"driver": driver, "pool": manifests.pool(name), "nodeName": name}
        body = manifests.resource_slice(f"{name}-other", devices=[manifests.device("other")], **place)
        site.publish(node, body)

    def _taint_node(self, site: Site, key: str) -> None:
        """Gives the only node a taint that its NodePool does not name."""
        (name,) = site.seen[NODES]
        self._api.patch(path_of(NODES, name), {"spec": {"taints": [{"key": key, "effect": "NoSchedule"}]}})

    def _taint_gpus(self, site: Site, key: str) -> None:
        """The driver taints all GPUs of the only node."""
        ((name, published),) = site.seen[SLICES].items()
        devices = [gpu | {"taints": [{"key": key, "effect": "NoSchedule"}]} for gpu in published["spec"]["devices"]]
        self._api.patch(path_of(SLICES, name), {"spec": {"devices": devices}})

    def _restock(self, _site: Site, _value: object) -> None:
        """Nothing is sold out any more, for any life of the round."""
        self._api.delete(f"{ADMISSION}/mutatingadmissionpolicybindings", SOLD_OUT)

    _create_leader = staticmethod(leader_sets.create_leader)
    _create_worker = staticmethod(leader_sets.create_worker)
    _delete_set = staticmethod(leader_sets.delete_set)

    def _install_discovery(self, site: Site, keys: list[str]) -> None:
        """Installs a driver that selects nodes as NVIDIA's does, and the worker that labels them, with tolerations."""
        main = {"name": "main", "image": "example.com/main"}
        driver = {
            "containers": [main],
            "volumes": [{"name": "registry", "hostPath": {"path": "/var/lib/kubelet/plugins_registry"}}],
            "nodeSelector": {"feature.node.kubernetes.io/pci-10de.present": "true"},
        }
        worker = {"containers": [main | {"command": ["nfd-worker"]}]}
        for name, pod, tolerated in (("driver", driver, [DRIVERS_TAINT["key"]]), ("discovery", worker, keys)):
            site.apply_daemon(name, pod | {"tolerations": [{"key": key, "operator": "Exists"} for key in tolerated]})

    def _doctor(self, site: Site, pattern: str) -> None:
        """Runs `dra doctor`, which must say this."""
        command = [sys.executable, "-m", "dra_cli", "doctor"]
        done = subprocess.run(command, env=os.environ | self._environment, capture_output=True, text=True, check=False)
        assert re.search(pattern, " ".join(done.stdout.split())), f"dra doctor says:\n{done.stdout}{done.stderr}"

    def _sell_out(self, types: Mapping[str, MachineType]) -> None:
        """Kwok is out of capacity only where the node class is missing, so a NodeClaim that gets none loses its own.

        Spot is always sold out. As on AWS, a NodeClaim that allows it is not tried on demand.
        """
        gone = [name for name, one in types.items() if one.sold_out]
        with_spot = [name for name, one in types.items() if one.spot_price]
        trials = [_node_claim("trial", name) for name in gone[:1]]
        trials += [_node_claim("trial", name, _is(CAPACITY_TYPE, "spot")) for name in with_spot[:1]]
        if not trials:
            return
        has = "object.spec.requirements.exists(r, r.key == '{}' && r.values.{})".format
        is_gone = has(TYPE_LABEL, f"all(v, v in {gone})")
        has_spot = has(TYPE_LABEL, f"exists(v, v in {with_spot})")
        allows_spot = has(CAPACITY_TYPE, "exists(v, v == 'spot')")
        is_sold = f"{is_gone} || ({has_spot} && {allows_spot})"
        patch = f"[JSONPatch{{op: 'replace', path: '/spec/nodeClassRef/name', value: '{SOLD_OUT}'}}]"
        policy = {
            "matchConditions": [{"name": SOLD_OUT, "expression": is_sold}],
            "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": patch}}],
            "reinvocationPolicy": "Never",
        }
        self._admit("Mutating", SOLD_OUT, policy, {})
        wait_until(lambda: all(self._tried(one) == SOLD_OUT for one in trials), "the types to be sold out")

    def _reserve_labels(self) -> None:
        """As Azure's CRD, the server refuses a requirement on labels of AKS."""
        keys = ["accelerator", "agentpool", "storageprofile", "storagetier", "kubernetes.azure.com/accelerator"]
        rule = {"expression": f"object.spec.requirements.all(r, !(r.key in {keys}))", "message": RESERVED_BY_AKS}
        self._admit("Validating", RESERVED_BY_AKS, {"validations": [rule]}, {"validationActions": ["Deny"]})
        trial = _node_claim("trial", "any", _is(keys[0], "nvidia"))
        wait_until(lambda: f"denied request: {RESERVED_BY_AKS}" in self._tried(trial), "the labels to be reserved")

    def _admit(self, way: str, name: str, policy: Json, binding: Json) -> None:
        """Applies an admission policy for new NodeClaims."""
        rule = {"apiGroups": ["karpenter.sh"], "apiVersions": ["v1"], "resources": ["nodeclaims"]}
        policy = policy | {"matchConstraints": {"resourceRules": [rule | {"operations": ["CREATE"]}]}}
        for kind, spec in (("Policy", policy), ("PolicyBinding", binding | {"policyName": name})):
            head = {"apiVersion": ADMISSION, "kind": f"{way}Admission{kind}", "metadata": {"name": name}}
            self._api.apply(head | {"spec": spec})

    def _tried(self, claim: Json) -> str:
        """The node class that admission gives the NodeClaim, or its refusal."""
        try:
            tried = self._api.request("POST", f"{path_of(NODE_CLAIMS)}?dryRun=All", claim)
        except ApiError as error:
            # Admission learns the schema of a new CRD some time after it is served.
            if error.code == HTTPStatus.SERVICE_UNAVAILABLE or RESERVED_BY_AKS in error.message:
                return error.message
            raise
        return tried["spec"]["nodeClassRef"]["name"]


def _node_class(name: str) -> Json:
    return {"group": GROUP, "kind": "KWOKNodeClass", "name": name}


def _node_claim(pool: str, type_name: str, *more: Json) -> Json:
    spec = {"nodeClassRef": _node_class(pool), "requirements": [_is(TYPE_LABEL, type_name), *more]}
    return {
        "apiVersion": "karpenter.sh/v1",
        "kind": "NodeClaim",
        "metadata": {"generateName": f"{pool}-"},
        "spec": spec,
    }


def _instance_type(name: str, machine: MachineType) -> Json:
    """As in the clouds, Karpenter knows GPUs only as an extended resource."""
    return {
        "name": name,
        "architecture": "amd64",
        "operatingSystems": ["linux"],
        "resources": capacity_of(machine) | ({GPU: str(machine.gpus)} if machine.gpus else {}),
        "offerings": [
            {"Price": float(price), "Requirements": [_is(CAPACITY_TYPE, kind), _is(ZONE, zone)]}
            for zone in machine.zones
            for kind, price in machine.prices.items()
        ],
    }


def _is(key: str, value: str) -> Json:
    return {"key": key, "operator": "In", "values": [value]}


def _is_ready(port: int) -> bool:
    connection = HTTPConnection("127.0.0.1", port, timeout=5)
    try:
        connection.request("GET", "/readyz")
        return connection.getresponse().status == HTTPStatus.OK
    except OSError, HTTPException:
        return False
    finally:
        connection.close()

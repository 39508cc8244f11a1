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

from dra_cluster.machines import DRIVERS, DRIVERS_TAINT, NODE_CLAIMS, OWN, POOLS, TYPE_LABEL
from dra_cluster.mirror import PODS
from dra_controlplane.client import ApiError, Json, path_of
from dra_controlplane.free_ports import free_port
from dra_controlplane.installation import apply_crds
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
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
        plane.restart_controller_manager()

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
        self._sell_out([name for name, one in types.items() if one.sold_out])
        plane.wait_for(NAME, lambda: _is_ready(port), "Karpenter to be ready")

    def prepare(self, site: Site) -> None:
        self._api.create({"apiVersion": f"{GROUP}/v1alpha1", "kind": "KWOKNodeClass", "metadata": {"name": site.name}})
        site.create_pool(site.name, _node_class(site.name))
        wait_until(lambda: condition(self._api.get(POOLS, site.name), "Ready").startswith("True"), "a ready NodePool")

    def check(self, site: Site, kind: str, value: Json) -> None:
        """Karpenter launches a node for any pod that is `Unschedulable`, if only for a moment."""
        if kind == PODS and (name := value["metadata"]["name"]) not in site.life.theirs:
            said = condition(value, "PodScheduled")
            assert not said.startswith("False Unschedulable:"), f"{name} was left to Karpenter: {said}"

    def do(self, site: Site, action: str, value: object) -> None:
        """Each action is a method below."""
        {"declare": self._declare, "interrupt": self._interrupt, "doctor": self._doctor}[action](site, value)

    def differences(self, site: Site) -> list[str]:
        """`planned` is the number of NodeClaims that we have planned, `launched` of those in Karpenter's NodePool."""
        claims = site.seen[NODE_CLAIMS].values()
        counts = {
            "planned": sum(DELEGATED in one["metadata"].get("annotations", {}) for one in claims),
            "launched": sum(one["spec"]["nodeClassRef"]["group"] == GROUP for one in claims),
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

    def _doctor(self, site: Site, pattern: str) -> None:
        """Runs `dra doctor`, which must say this."""
        command = [sys.executable, "-m", "dra_cli", "doctor"]
        done = subprocess.run(command, env=os.environ | self._environment, capture_output=True, text=True, check=False)
        assert re.search(pattern, " ".join(done.stdout.split())), f"dra doctor says:\n{done.stdout}{done.stderr}"

    def _sell_out(self, names: list[str]) -> None:
        """Kwok is out of capacity only where the node class is missing, so a NodeClaim of these types loses its own."""
        if not names:
            return
        rule = {"apiGroups": ["karpenter.sh"], "apiVersions": ["v1"], "resources": ["nodeclaims"]}
        all_sold = f"object.spec.requirements.exists(r, r.key == '{TYPE_LABEL}' && r.values.all(v, v in {names}))"
        patch = f"[JSONPatch{{op: 'replace', path: '/spec/nodeClassRef/name', value: '{SOLD_OUT}'}}]"
        policy = {
            "matchConstraints": {"resourceRules": [rule | {"operations": ["CREATE"]}]},
            "matchConditions": [{"name": SOLD_OUT, "expression": all_sold}],
            "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": patch}}],
            "reinvocationPolicy": "Never",
        }
        for kind, spec in (("Policy", policy), ("PolicyBinding", {"policyName": SOLD_OUT})):
            head = {"apiVersion": ADMISSION, "kind": f"MutatingAdmission{kind}", "metadata": {"name": SOLD_OUT}}
            self._api.apply(head | {"spec": spec})

        def is_in_effect() -> bool:
            try:
                tried = self._api.request("POST", f"{path_of(NODE_CLAIMS)}?dryRun=All", _node_claim("trial", names[0]))
            except ApiError as error:
                # Admission learns the schema of a new CRD some time after it is served.
                if error.code == HTTPStatus.SERVICE_UNAVAILABLE:
                    return False
                raise
            return tried["spec"]["nodeClassRef"]["name"] == SOLD_OUT

        wait_until(is_in_effect, "the types to be sold out")


def _node_class(name: str) -> Json:
    return {"group": GROUP, "kind": "KWOKNodeClass", "name": name}


def _node_claim(pool: str, type_name: str) -> Json:
    spec = {"nodeClassRef": _node_class(pool), "requirements": [_is(TYPE_LABEL, type_name)]}
    return {
        "apiVersion": "karpenter.sh/v1",
        "kind": "NodeClaim",
        "metadata": {"generateName": f"{pool}-"},
        "spec": spec,
    }


def _instance_type(name: str, machine: MachineType) -> Json:
    """As in the clouds, Karpenter knows GPUs only as an extended resource."""
    on_demand = _is("karpenter.sh/capacity-type", "on-demand")
    return {
        "name": name,
        "architecture": "amd64",
        "operatingSystems": ["linux"],
        "resources": capacity_of(machine) | ({GPU: str(machine.gpus)} if machine.gpus else {}),
        "offerings": [
            {"Price": float(machine.price), "Requirements": [on_demand, _is(ZONE, zone)]} for zone in machine.zones
        ],
    }


def _is(key: str, value: str) -> Json:
    return {"key": key, "operator": "In", "values": [value]}


def _is_ready(port: int) -> bool:
    connection = HTTPConnection("127.0.0.1", port, timeout=5)
    try:
        connection.request("GET", "/readyz")
        return connection.getresponse().status == HTTPStatus.OK
    except (OSError, HTTPException):
        return False
    finally:
        connection.close()

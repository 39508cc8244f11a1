"""Runs Cluster API's core and kubeadm bootstrap managers, with the CRDs and webhooks that their module ships."""

import base64
import http.client
from collections.abc import Iterator
from functools import partial
from pathlib import Path

from dra_controlplane.client import Json
from dra_controlplane.free_ports import free_port
from dra_controlplane.installation import await_crds, documents
from dra_controlplane.server import ControlPlane
from dra_machines.build import SUITE

CONFIGURATIONS = {"cluster-api": "core/config", "kubeadm-bootstrap": "bootstrap/kubeadm/config"}


def start_managers(plane: ControlPlane) -> None:
    """Returns when both answer their webhooks. They are administrators, and end with the control plane."""
    api, source = plane.client(), SUITE.source_folder("cluster-api")
    ports = {name: (free_port(), free_port()) for name in CONFIGURATIONS}
    for name, (webhooks, _) in ports.items():
        for definition in _definitions(source / CONFIGURATIONS[name] / "crd"):
            if conversion := definition["spec"].get("conversion"):
                _aim(conversion["webhook"], webhooks, plane.ca)
            api.create(definition)
    await_crds(api)

    for name, (webhooks, health) in ports.items():
        certificate, key = plane.server_certificate(name)
        flags = [f"--kubeconfig={plane.kubeconfig}", "--diagnostics-address=0", f"--health-addr=127.0.0.1:{health}"]
        flags += [f"--webhook-port={webhooks}", f"--webhook-cert-dir={certificate.parent}"]
        flags += [f"--webhook-cert-name={certificate.name}", f"--webhook-key-name={key.name}"]
        plane.run(name, [str(SUITE.programs()[name].target), *flags])

    for name, (webhooks, health) in ports.items():
        plane.wait_for(name, partial(_is_ready, health), f"{name} to be ready")
        for configuration in documents(source / CONFIGURATIONS[name] / "webhook/manifests.yaml"):
            for hook in configuration["webhooks"]:
                _aim(hook, webhooks, plane.ca)
            api.create(configuration | {"metadata": {"name": name}})


def _definitions(folder: Path) -> Iterator[Json]:
    """The CRDs after their kustomization, which adds labels and conversion webhooks."""
    kustomization = documents(folder / "kustomization.yaml")[0]
    labels = {key: value for entry in kustomization.get("labels", ()) for key, value in entry["pairs"].items()}
    patches = [documents(folder / patch["path"])[0] for patch in kustomization["patches"]]
    changes = {patch["metadata"]["name"]: patch["spec"] for patch in patches}
    for file in kustomization["resources"]:
        definition = documents(folder / file)[0]
        definition["metadata"]["labels"] = labels
        definition["spec"] |= changes.get(definition["metadata"]["name"], {})
        yield definition


def _aim(hook: Json, port: int, ca: Path) -> None:
    url = f"https://127.0.0.1:{port}{hook['clientConfig']['service']['path']}"
    hook["clientConfig"] = {"url": url, "caBundle": base64.b64encode(ca.read_bytes()).decode()}


def _is_ready(port: int) -> bool:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=5)
    try:
        connection.request("GET", "/readyz")
        return connection.getresponse().status == http.client.OK
    except OSError:
        return False
    finally:
        connection.close()

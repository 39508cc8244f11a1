"""Installs NVIDIA's chart without its pods, and runs its programs in place of them."""

import shlex
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from functools import cache
from pathlib import Path
from urllib.parse import urlsplit

import yaml

from dra_builders import manifests
from dra_controlplane.client import Json
from dra_controlplane.installation import RIGHTS, apply_crds
from dra_controlplane.server import ControlPlane, service_account_token
from dra_nvidia.build import CONTROLLER, DAEMON, GPU_PLUGIN, SUITE
from dra_tools.programs import find

NAMESPACE = "nvidia"
CHART = "deployments/helm/dra-driver-nvidia-gpu"
ACCOUNTS = {CONTROLLER: "driver-controller", DAEMON: "compute-domain-daemon-service-account"}
PLUGIN_ACCOUNT = "driver-kubeletplugin"
OF_THE_HOST = ("/usr", "/bin", "/lib", "/lib64", "/dev/null")


def install_driver(plane: ControlPlane) -> None:
    """Applies the chart's CRDs, DeviceClasses, accounts and rights."""
    api = plane.client()
    apply_crds(api, (_sources() / CHART / "crds").glob("*.yaml"))
    for one in (manifests.namespace(NAMESPACE), *_chart()):
        if one["kind"] in {*RIGHTS, "DeviceClass"}:
            api.apply(one)
    # Our server has OwnerReferencesPermissionEnforcement. A second daemon then needs this to become a clique's owner.
    role = api.get("rbac.authorization.k8s.io/v1/clusterroles", f"{DAEMON}-role")
    rule = {"apiGroups": ["resource.nvidia.com"], "resources": ["computedomaincliques"], "verbs": ["delete"]}
    api.put(role | {"rules": [*role["rules"], rule]})


def start_controller(plane: ControlPlane) -> None:
    settings = {"POD_NAME": CONTROLLER, "LOG_VERBOSITY_CD_DAEMON": "4"}
    run_program(plane, plane.folder / "control", [CONTROLLER], settings, {})


def run_program(
    plane: ControlPlane, root: Path, command: Sequence[str], settings: Mapping[str, str], mounts: Mapping[str, Path]
) -> None:
    """Starts the component ROOT-PROGRAM with a root folder of its own, and with the account that the chart gives it."""
    program = command[0]
    name = f"{root.name}-{program}"
    (login := plane.folder / f"{name}.login").mkdir(exist_ok=True)
    shutil.copy(plane.ca, login / "ca.crt")
    token = service_account_token(plane.client(), NAMESPACE, ACCOUNTS.get(program, PLUGIN_ACCOUNT))
    (login / "token").write_text(token)
    mounts = {
        **{path: Path(path) for path in OF_THE_HOST if Path(path).exists()},
        "/programs": SUITE.programs()[program].target.parent,
        "/templates": _sources() / "templates",
        "/var/run/secrets/kubernetes.io/serviceaccount": login,
        **mounts,
    }
    settings = {
        "PATH": "/programs:/driver-root/usr/bin:/usr/bin:/bin",
        "KUBERNETES_SERVICE_HOST": "127.0.0.1",
        "KUBERNETES_SERVICE_PORT": str(urlsplit(plane.url).port),
        "NAMESPACE": NAMESPACE,
        "IMAGE_NAME": "example.com/driver",
        **settings,
    }
    plane.run(name, _within(root, mounts, ["/usr/bin/env", "-i", *map("=".join, settings.items()), *command]))


def _within(root: Path, mounts: Mapping[str, Path], command: Sequence[str]) -> list[str]:
    """Only the command sees the mounts, so removing the root folder cannot reach their sources."""
    steps = []
    for inside, source in mounts.items():
        target = Path(f"{root}{inside}")
        (target if source.is_dir() else target.parent).mkdir(parents=True, exist_ok=True)
        target.touch()
        steps.append(["mount", "--rbind", str(source), str(target)])
    steps.append(["exec", "unshare", f"--root={root}", *command])
    return ["/usr/bin/env", "unshare", "--mount", "sh", "-c", " && ".join(map(shlex.join, steps))]


@cache
def _sources() -> Path:
    return SUITE.source_folder(GPU_PLUGIN)


@cache
def _chart() -> list[Json]:
    values = "gpuResourcesEnabledOverride=true,resourceApiVersion=resource.k8s.io/v1,serviceAccount.name=driver"
    command = [find("helm"), "template", _sources() / CHART, f"--namespace={NAMESPACE}", f"--set={values}"]
    return list(filter(None, yaml.safe_load_all(subprocess.check_output(command))))

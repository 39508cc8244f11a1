"""The command lines of the four programs, for one machine and one throw-away cluster."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import yaml

from dra_controlplane.build import Programs

CONTROLLERS = (
    "resourceclaim-controller,device-taint-eviction-controller,"
    "garbage-collector-controller,namespace-controller,serviceaccount-controller,"
    "persistentvolume-binder-controller,ephemeral-volume-controller,"
    "persistentvolume-protection-controller,persistentvolumeclaim-protection-controller,"
    "deployment-controller,replicaset-controller,statefulset-controller,job-controller"
)
# ServiceAccount would refuse pods until a token controller runs; TaintNodesByCondition taints every new Node
# until a node life-cycle controller, which there is none of, takes the taint away.
ADMISSION_OFF = "ServiceAccount,TaintNodesByCondition"


@dataclass(frozen=True, kw_only=True)
class Profile:
    """Which controllers run, and how kube-apiserver authorizes and admits."""

    controllers: str
    apiserver_flags: tuple[str, ...]
    has_controller_accounts: bool = False
    """Each controller has its own account, as in a cluster. Otherwise all are administrators, whom policies exempt."""


WITHOUT_KUBELETS = Profile(
    controllers=CONTROLLERS,
    apiserver_flags=(
        "--authorization-mode=RBAC",
        # Some distributions have it on. With it, every test checks the rights that its owner references need.
        "--enable-admission-plugins=OwnerReferencesPermissionEnforcement",
        f"--disable-admission-plugins={ADMISSION_OFF}",
    ),
)
WITH_POD_COLLECTOR = replace(WITHOUT_KUBELETS, controllers=f"{CONTROLLERS},pod-garbage-collector-controller")
"""Without that controller, a Job's pod that is deleted before it has a node keeps its finalizer."""
WITH_KUBELETS = Profile(
    controllers=f"{CONTROLLERS},disruption-controller,root-ca-certificate-publisher-controller",
    apiserver_flags=(
        "--authorization-mode=Node,RBAC",
        "--enable-admission-plugins=NodeRestriction",
        "--disable-admission-plugins=TaintNodesByCondition",
        # A node's address exists only in its own network namespace: the server must never dial it.
        "--kubelet-preferred-address-types=ExternalDNS",
    ),
)


@dataclass(frozen=True, kw_only=True)
class Ports:
    """Where etcd and kube-apiserver listen, on 127.0.0.1."""

    etcd: int
    apiserver: int


@dataclass(frozen=True, kw_only=True)
class Credentials:
    """The files by which kube-apiserver proves itself and knows its clients."""

    ca: Path
    server_certificate: Path
    server_key: Path
    service_account_key: Path


def etcd_command(programs: Programs, ports: Ports, folder: Path) -> list[str]:
    """An etcd that forgets safety for speed: the data is thrown away anyhow."""
    url = f"http://127.0.0.1:{ports.etcd}"
    return [
        str(programs.etcd),
        f"--data-dir={folder / 'etcd'}",
        f"--listen-client-urls={url}",
        f"--advertise-client-urls={url}",
        "--listen-peer-urls=http://127.0.0.1:0",
        "--unsafe-no-fsync",
        f"--quota-backend-bytes={8 * 2**30}",
        "--log-level=warn",
    ]


def apiserver_command(
    programs: Programs, ports: Ports, credentials: Credentials, gates: Sequence[str], extra: Sequence[str]
) -> list[str]:
    """A kube-apiserver with client certificates and service-account tokens."""
    return [
        str(programs.apiserver),
        f"--etcd-servers=http://127.0.0.1:{ports.etcd}",
        f"--secure-port={ports.apiserver}",
        "--bind-address=127.0.0.1",
        f"--tls-cert-file={credentials.server_certificate}",
        f"--tls-private-key-file={credentials.server_key}",
        f"--client-ca-file={credentials.ca}",
        "--service-cluster-ip-range=10.0.0.0/24",
        "--service-account-issuer=https://localhost",
        f"--service-account-key-file={credentials.service_account_key}",
        f"--service-account-signing-key-file={credentials.service_account_key}",
        "--allow-privileged",
        *gates,
        *extra,
    ]


def controller_manager_command(
    programs: Programs, kubeconfig: Path, profile: Profile, gates: Sequence[str]
) -> list[str]:
    """The controllers of the profile, and no others."""
    return [
        str(programs.controller_manager),
        f"--kubeconfig={kubeconfig}",
        f"--controllers={profile.controllers}",
        "--leader-elect=false",
        f"--use-service-account-credentials={str(profile.has_controller_accounts).lower()}",
        "--kube-api-qps=2000",
        "--kube-api-burst=4000",
        # After a conflict the PV controller retries only at its next resync, by default 15 s later.
        "--pvclaimbinder-sync-period=2s",
        "--secure-port=0",
        *gates,
    ]


def scheduler_command(
    programs: Programs, kubeconfig: Path, folder: Path, gates: Sequence[str], *, is_stock: bool = False
) -> list[str]:
    """The default profile, with a client that does not hold it back unless it `is_stock`."""
    limits = {} if is_stock else {"qps": 5000, "burst": 10000}
    configuration = {
        "apiVersion": "kubescheduler.config.k8s.io/v1",
        "kind": "KubeSchedulerConfiguration",
        "clientConnection": {"kubeconfig": str(kubeconfig), **limits},
        "leaderElection": {"leaderElect": False},
    }
    path = folder / "kube-scheduler.yaml"
    path.write_text(yaml.safe_dump(configuration))
    return [str(programs.scheduler), f"--config={path}", "--secure-port=0", *gates]

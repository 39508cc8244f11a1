"""What earlier releases had and the operator no longer uses. Only the table of moved names leads here."""

import re
import ssl
from collections.abc import Callable, Mapping
from typing import Any

import kopf

from dra_kube.api import Json
from dra_operator.api.credentials import open_connection
from dra_operator.api_resources import BY_KIND
from dra_operator.metrics import DEVICES
from dra_operator.providers import ProviderMachine, writer
from dra_operator.roles.kwok.objects import provider_id
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import BatchJob, Deployment
from kube_cel.quantity import Quantity

_BY_NAME = {kind.__name__: resource for kind, resource in BY_KIND.items()}
NAMESPACES = _BY_NAME["Namespace"]
TEMPLATES = _BY_NAME["ResourceClaimTemplate"]
CLASSES = _BY_NAME["DeviceClass"]
DAEMON_SETS = _BY_NAME["DaemonSet"]
DISRUPTION_BUDGETS = _BY_NAME["PodDisruptionBudget"]
DEVICES_TAKEN = DEVICES.labels("allocated")
DEVICES_HELD = DEVICES.labels("reserved")
BUSY_KINDS = (Pod, PodGroup, BatchJob, Deployment)
VERSION = re.compile(rb'"resourceVersion":"(\d+)"')
Shortcut = Callable[[Mapping[str, Any]], None]


def launched_status(claim: NodeClaim, capacity: Mapping[str, Quantity], offered: Mapping[str, Quantity]) -> Json:
    """Return the status of a NodeClaim that has a simulated machine."""
    machine = ProviderMachine(name=claim.name, claim_uid="", provider_id=provider_id(claim), image_id="kwok")
    return writer.launched_status(claim, capacity, offered, machine)


def read_credentials() -> kopf.ConnectionInfo:
    """Return the present credentials for one of Kopf's own logins, which knows no server name and renews nothing.

    Raises `NoAccessError`.
    """
    connection = open_connection()
    credentials = connection.credentials()

    class Info(kopf.ConnectionInfo):
        def as_ssl_context(self) -> ssl.SSLContext:
            return credentials.tls

    scheme, _, token = dict(credentials.headers).get("Authorization", "").partition(" ")
    return Info(server=connection.server, scheme=scheme or None, token=token or None)

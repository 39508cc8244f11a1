"""The example of the page about providers, run as a program with the rights that the page names."""

import asyncio
import sys

import pytest
import yaml

from dra_cluster.machines import NODE_CLAIMS, TYPES
from dra_cluster.world import NODES
from dra_controlplane.client import path_of
from dra_controlplane.installation import OPERATOR_NAMESPACE
from dra_operating.provider_rigs import ServerCloud, node_of, page_block

pytestmark = pytest.mark.controlplane

ACCOUNT = "dra-provider-example"
RBAC = "rbac.authorization.k8s.io"


def grant(machines):
    kind = {"apiVersion": f"{RBAC}/v1", "metadata": {"name": ACCOUNT}}
    account = {"name": ACCOUNT, "namespace": OPERATOR_NAMESPACE}
    machines.api.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": account})
    machines.api.create({**kind, "kind": "ClusterRole", **yaml.safe_load(page_block("yaml"))})
    role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": ACCOUNT}
    subjects = [{"kind": "ServiceAccount", **account}]
    machines.api.create({**kind, "kind": "ClusterRoleBinding", "roleRef": role, "subjects": subjects})


def live(machines, cloud):
    api = machines.api
    api.patch(
        path_of(TYPES, machines.instance_type()), {"metadata": {"labels": {"dra-scheduler.dev/provider": "example"}}}
    )
    of_type = [{"key": "node.kubernetes.io/instance-type", "operator": "In", "values": [machines.type]}]
    name = machines.claim("n", requirements=of_type)
    machines.until(name, "Launched", "True")
    machines.world.create(node_of(name, f"example://{cloud.servers[name]['id']}"))
    machines.until(name, "Registered", "True")

    api.delete(NODE_CLAIMS, name)
    machines.gone(name)
    assert cloud.servers == {}
    assert name not in {one["metadata"]["name"] for one in api.items(NODES)}

    cloud.is_full = True
    machines.gone(machines.claim("refused", requirements=of_type))
    assert f"no {machines.type} is left in a" in api.get(TYPES, machines.type)["status"]["launchFailureMessage"]


async def test_the_example_launches_removes_and_reports_a_failure(machines, operators, tmp_path, monkeypatch):
    grant(machines)
    program = tmp_path / "example_cloud.py"
    program.write_text(page_block("python").replace('name = "example"', 'name = "example"\n    list_seconds = 0.2'))
    cloud = ServerCloud()
    async with cloud.serving() as url:
        monkeypatch.setenv("CLOUD_URL", url)
        monkeypatch.setenv("CLUSTER_NAME", "here")
        command = (sys.executable, str(program))
        provider = operators.add("example", roles="scheduler", account=ACCOUNT, command=command, leader_elect="true")
        try:
            provider.start()
            await asyncio.to_thread(live, machines, cloud)
            assert machines.api.get("coordination.k8s.io/v1/leases", ACCOUNT, namespace=OPERATOR_NAMESPACE)
            await asyncio.to_thread(provider.wait_ready)
            assert (await asyncio.to_thread(provider.terminate))[0] == 0
        finally:
            provider.kill()

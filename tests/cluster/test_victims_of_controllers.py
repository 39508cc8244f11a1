"""Gangs and victims whose pods the real ReplicaSet and StatefulSet controllers replace, and the policy for tenants."""

from collections.abc import Iterator
from itertools import count
from pathlib import Path

import pytest
import yaml

from dra_builders import manifests
from dra_builders.shorthand import merged
from dra_cluster.apart import Apart
from dra_cluster.faults import Hold, Match, passing
from dra_cluster.mirror import PODS
from dra_cluster.operators import RunningOperator
from dra_cluster.witness import Witness, leftovers
from dra_cluster.world import REMOVED_FIRST, World
from dra_controlplane.client import ApiError, Json, path_of
from dra_controlplane.waiting import wait_until

pytestmark = pytest.mark.controlplane

EVICTION = Match(method="POST", path="/eviction$")
TENANTS = Path(__file__).parents[2] / "docs/tenants.md"
KINDS = ("ReplicaSet", "StatefulSet")


@pytest.fixture(scope="module")
def operator(apart: Apart) -> Iterator[RunningOperator]:
    running = apart.operators.add("controllers", roles="scheduler,binder,podgroups", account="dra-scheduler")
    running.run()
    yield running
    running.kill()


@pytest.fixture
def world(apart: Apart, site: World, operator: RunningOperator) -> Iterator[World]:
    """One node with three devices, and the PriorityClass `high`."""
    witness = Witness(apart.mirror)
    site.gpu_node("n1", 3)
    site.gpu_template(site.gpu_class(extended=site.resource))
    high = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "high"}, "value": 50}
    operator.wait_seen(site.create(high))
    yield site
    apart.proxy.calm()
    site.mirror.until(lambda: not leftovers(site.mirror, site.namespace), "nothing to be left over")
    assert witness.violations(site.driver) == []


def add_workload(world: World, kind: str, name: str, pods: int, minimum: int, **spec: object) -> None:
    body = manifests.workload(kind, name, pods, resourceClaims=[manifests.from_template("gpu", "gpus")], **spec)
    body["metadata"]["annotations"] = {"kai.scheduler/batch-min-member": str(minimum)}
    if kind == "StatefulSet":
        body["spec"]["podManagementPolicy"] = "Parallel"
    world.create(body)


def wait_bound(world: World, initials: str) -> None:
    world.mirror.until(lambda: "".join(name[0] for name in world.bound_pods()) == initials, f"the pods {initials}")


def wait_pending(world: World, pods: int, text: str) -> None:
    def found() -> int:
        return sum(text in world.message(pod["metadata"]["name"]) for pod in world.mirror.items(PODS, world.namespace))

    world.mirror.until(lambda: found() == pods, f"{pods} pods to say: {text}")


@pytest.mark.parametrize(("victim", "preemptor"), [KINDS, KINDS[::-1]])
def test_victims_of_a_gang_are_evicted_once_and_come_back(
    apart: Apart, world: World, victim: str, preemptor: str
) -> None:
    evictions = apart.proxy.disturb(EVICTION, passing(), times=0)
    add_workload(world, victim, "v", 3, 1)
    wait_bound(world, "vvv")

    add_workload(world, preemptor, "p", 2, 2, priorityClassName="high")
    wait_bound(world, "ppv")
    wait_pending(world, 2, "nodes fit")

    world.api.patch(path_of(REMOVED_FIRST[preemptor], "p", namespace=world.namespace), {"spec": {"replicas": 0}})
    wait_bound(world, "vvv")
    assert evictions.hits == 2


@pytest.mark.parametrize("kind", KINDS)
def test_an_evicted_gang_comes_back_only_as_a_whole(apart: Apart, world: World, kind: str) -> None:
    add_workload(world, kind, "v", 3, 3)
    wait_bound(world, "vvv")
    world.gpu_node("spare", 1)
    second = Hold()
    apart.proxy.disturb(EVICTION, second.before(), skip=1)

    world.pod("p", limits={world.resource: 3}, priorityClassName="high")
    second.reached()
    wait_pending(world, 1, "is being evicted")
    second.release()
    wait_bound(world, "p")
    wait_pending(world, 3, "does not fit")

    world.remove(PODS, "p")
    wait_bound(world, "vvv")


def test_the_documented_policy_keeps_a_tenant_in_its_queue(site: World) -> None:
    def refusal(body: Json, **labels: str) -> str:
        try:
            site.api.apply(merged(body, {"metadata": {"labels": labels}}), namespace=site.namespace)
        except ApiError as error:
            return str(error)
        return ""

    for one in yaml.safe_load_all(TENANTS.read_text().split("```")[1].removeprefix("yaml")):
        site.api.apply(one)
    site.label_namespace(**{"example.com/queue": "own"})
    group = {"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", "metadata": {"name": "g"}}
    probes = (manifests.workload("ReplicaSet", f"probe-{number}", 0) for number in count())
    wait_until(lambda: "may not use" in refusal(next(probes), project="other"), "the policy to apply")

    assert "may not use" in refusal(group | {"spec": {"queue": "other"}})
    assert not refusal(group | {"spec": {"queue": "own"}})
    assert "cannot be changed" in refusal(group | {"spec": {"queue": "own", "preemptibility": "non-preemptible"}})
    assert not refusal(manifests.pod("p"))
    assert not refusal(manifests.pod("p"), app="web")
    assert "cannot be changed" in refusal(manifests.pod("p"), priorityClassName="inference")

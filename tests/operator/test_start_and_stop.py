import re
import socket
import sys

import pytest

from dra_builders.manifests import from_template
from dra_cluster.faults import Match, answer
from dra_cluster.operators import BY_KOPF, PRELOADED, Operators, RunningOperator
from dra_cluster.proxy import Proxy
from dra_cluster.world import World
from dra_controlplane.client import path_of
from dra_controlplane.waiting import wait_until
from dra_operating.processes import ALL_ROLES, hurried
from dra_scheduling.model.kinds import REGISTRY

STOP_SECONDS = 10.0
# Kopf's watcher yields to the event loop after it has spawned an object's worker. Here it stays there, for one UID.
HELD_BETWEEN_EVENTS = """
import asyncio, runpy, sys
from kopf._cogs.aiokits.aiotasks import Scheduler
from dra_operator.logs import QUIET
del QUIET["kopf._core.reactor.running"]
spawn, uid = Scheduler.spawn, sys.argv.pop()
async def spawn_and_stay(self, coro, *, name):
    await spawn(self, coro, name=name)
    if uid in name:
        await asyncio.Event().wait()
Scheduler.spawn = spawn_and_stay
runpy.run_module("dra_operator", run_name="__main__")
"""


def everything(operators: Operators, name: str = "everything", **settings: str) -> RunningOperator:
    return operators.add(name, roles="scheduler,binder", account=ALL_ROLES, **settings)


def test_kopf_run_decides_and_binds_and_puts_nothing_on_watched_objects(replicas: Operators, ground: World) -> None:
    operator = replicas.add("one", roles="scheduler,binder,nodeclaims", account=ALL_ROLES, command=BY_KOPF)
    operator.run()
    node = ground.gpu_node("n1", 3)
    ground.gpu_template(ground.gpu_class(extended=ground.resource))
    ground.pod("by-template", from_template("gpu", "gpus"))
    ground.pod("by-name", limits={ground.resource: 2})

    assert ground.bound("by-template") == ground.bound("by-name") == node
    objects = [ground.find_pod("by-template"), ground.claim_of("by-template"), ground.api.get("v1/nodes", node)]
    assert [one["metadata"] for one in objects if "kopf" in str(one["metadata"])] == []
    assert "finalizers" not in objects[0]["metadata"]
    code, seconds = operator.terminate()
    assert (code, seconds < STOP_SECONDS) == (0, True)


@pytest.mark.parametrize("role", ["scheduler", "binder", "nodeclaims"])
def test_a_process_watches_what_its_role_needs_and_nothing_else(replicas: Operators, role: str) -> None:
    operator = replicas.add(f"only-{role}", roles=role, account=f"dra-{role}")
    operator.run()

    watched = set(re.findall(r'dra_scheduler_watch_version\{resource="(\w+)"\}', operator.ask("/metrics")[1]))
    behind_gates = {"workloads", "compositepodgroups"}
    wanted = {kind.plural for kind in REGISTRY if role in kind.roles} - behind_gates
    # Kubernetes 1.36 does not serve taint rules.
    assert (watched - wanted, wanted - watched) in [(set(), set()), (set(), {"devicetaintrules"})]
    assert operator.terminate()[0] == 0


def test_a_stop_in_the_middle_of_binds_is_clean_and_the_next_start_goes_on(
    replicas: Operators, proxy: Proxy, ground: World
) -> None:
    operator = everything(replicas)
    operator.run()
    ground.gpu_node("n1", 20)
    ground.gpu_template(ground.gpu_class())
    held = proxy.disturb(Match(method="POST", path="/binding"), answer(429, retry_after=5), times=0)
    for number in range(20):
        ground.pod(f"p{number}", from_template("gpu", "gpus"))
    held.wait()

    code, seconds = operator.terminate()
    proxy.calm()
    operator.run()

    assert (code, seconds < STOP_SECONDS) == (0, True)
    assert {ground.bound(f"p{number}") for number in range(20)} == {ground.named("n1")}


def test_a_stop_between_two_events_of_a_watch_leaves_kopf_nothing_to_wait_for(
    replicas: Operators, ground: World
) -> None:
    name = ground.gpu_node("n1", 1)
    command = (sys.executable, "-c", HELD_BETWEEN_EVENTS, ground.api.get("v1/nodes", name)["metadata"]["uid"])
    operator = replicas.add("held", roles="binder", account="dra-binder", command=command)
    operator.run()
    operator.wait_seen(ground.api.patch(path_of("v1/nodes", name), {"metadata": {"labels": {"changed": "once"}}}))

    assert operator.terminate()[0] == 0
    assert re.findall(r"Hung tasks [^:]+", operator.log.read_text()) == ["Hung tasks stopping is skipped"]
    assert [line for line in operator.log.read_text().splitlines() if '"level": "error"' in line] == []


def test_a_cluster_without_our_definition_is_waited_for(replicas: Operators, proxy: Proxy, ground: World) -> None:
    proxy.disturb(Match(method="GET", path="^/apis/scheduling.run.ai/v1alpha2$"), answer(404), times=0)
    operator = everything(replicas)
    operator.start()
    wait_until(lambda: "dra install --crds" in operator.ask("/readyz")[1], "the operator to say so")
    assert operator.ask("/healthz") == (200, "ok\n")

    proxy.calm()
    operator.wait_ready()

    ground.gpu_node("n1", 1)
    ground.gpu_template(ground.gpu_class())
    ground.pod("p", from_template("gpu", "gpus"))
    assert ground.bound("p")


def test_a_token_that_is_renewed_while_the_operator_waits_is_taken(replicas: Operators, ground: World) -> None:
    operator = everything(replicas, "late")
    login = operator.kubeconfig.read_text()
    operator.kubeconfig.write_text(re.sub(r"token: .*", "token: outdated", login))
    operator.start()
    wait_until(lambda: "401" in operator.ask("/readyz")[1], "the operator to say that it is not let in")

    operator.kubeconfig.write_text(login)

    operator.wait_ready()


def test_a_missing_permission_is_named(replicas: Operators) -> None:
    operator = replicas.add("too-little", roles="scheduler", account="dra-binder")
    operator.start()

    def problems() -> str:
        status, text = operator.ask("/readyz")
        return text if status == 500 and "no permission" in text else ""

    text = wait_until(problems, "the operator to say what is missing")
    assert "no permission to create bindrequests.scheduling.run.ai in every namespace\n" in text


def test_an_address_that_is_taken_ends_the_program(replicas: Operators) -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        address = f"127.0.0.1:{taken.getsockname()[1]}"
        operator = everything(replicas, http_address=address)
        operator.start()
        wait_until(lambda: not operator.is_running, "the program to end")

    assert operator.terminate()[0] == 1
    assert f"DRA_HTTP_ADDRESS={address}" in operator.log_tail()


@pytest.mark.parametrize("command", [BY_KOPF, PRELOADED], ids=["kopf run", "dra-operator"])
def test_a_stop_before_the_start_has_ended_is_clean(
    replicas: Operators, proxy: Proxy, command: tuple[str, ...]
) -> None:
    proxy.disturb(Match(method="GET", path="^/apis/scheduling.run.ai/v1alpha2$"), answer(404), times=0)
    operator = replicas.add("early", roles="scheduler", account=ALL_ROLES, command=command)
    operator.start()
    wait_until(lambda: operator.ask("/readyz")[0] == 500, "the operator to wait")

    code, seconds = operator.terminate()

    assert (code, seconds < STOP_SECONDS) == (0, True)


def test_a_process_ends_to_be_started_again_when_the_cluster_begins_to_serve_a_kind(
    replicas: Operators, proxy: Proxy, ground: World
) -> None:
    command = hurried("served_kinds", PERIOD_SECONDS=1, CONFIRM_SECONDS=0.1)
    operator = replicas.add("upgraded", roles="scheduler,binder", account=ALL_ROLES, command=command)
    proxy.disturb(Match(method="GET", path="^/apis/karpenter.sh/v1$"), answer(404), times=0)
    operator.run()
    assert "nodepools in karpenter.sh/v1" not in operator.log_tail(most=10_000_000)

    proxy.calm()
    assert operator.wait_end() == 1
    assert "new: nodepools in karpenter.sh/v1, nodeclaims in karpenter.sh/v1; gone: none" in operator.log_tail(
        most=100_000
    )

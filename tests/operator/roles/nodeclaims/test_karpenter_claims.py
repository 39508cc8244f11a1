"""What the role does for NodeClaims that Karpenter launches: protection, the gate, and the end of failed ones."""

import asyncio
import time
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path

import pytest

from dra_apiserver.client import MemoryApi
from dra_builders.shorthand import Json, merged
from dra_builders.worlds import manifests
from dra_cases.case_files import load_yaml
from dra_operating.clock import ManualClock
from dra_operating.loop import running, settle
from dra_operating.watching import show
from dra_operator.api.events import Recorder
from dra_operator.api.leader_election import Leadership
from dra_operator.api_resources import BY_KIND
from dra_operator.roles.nodeclaims.role import NodeClaimsRole
from dra_operator.settings import Role, Settings
from dra_operator.watch.cache import Cache
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node

CASES = load_yaml(Path(__file__).with_name("foreign_claims.yaml").read_text())["cases"]
CLASS = {"nodeClassRef": {"group": "karpenter.kwok.sh", "kind": "KWOKNodeClass", "name": "default"}}
SUPPLY: Json = {
    "pools": {"default": {"status": {"conditions": [{"type": "Ready", "status": "True"}]}}},
    "types": {"t": {"devices": {"a": 1}, "zones": ["z1", "z2", "z3"]}, "u": {"devices": {"a": 1}}},
}
SECONDS = 60.0
FINISHED = ("Initialized", "True", "ServedByDRA")


class Server(MemoryApi):
    """A server whose changes reach the cache and the role at once."""

    def __init__(self) -> None:
        super().__init__()
        self.cache = Cache()
        self.role: NodeClaimsRole | None = None
        self.server.store.listeners.append(lambda change: show(change, self.cache, self.role))

    def apply(self, world: Json) -> None:
        """Let the server have the objects of a world."""
        claims = {name: _foreign(said) for name, said in world.get("nodeclaims", {}).items()}
        pools = {name: {**said, "spec": {"template": {"spec": CLASS}}} for name, said in world.get("pools", {}).items()}
        for raw in manifests({**world, "nodeclaims": claims, "pools": pools}):
            self.server.put(raw)

    @asynccontextmanager
    async def process(self, mode: str) -> AsyncIterator[None]:
        """A process of the role, that knows what the server has."""
        settings = Settings.from_environment({"DRA_ROLES": "nodeclaims", "DRA_NODECLAIMS": mode})
        leadership = Leadership(Role.NODECLAIMS, lambda _: role.leadership_changed(), lambda: 0.0)
        recorder = Recorder(MemoryApi(), "tester", ManualClock())
        self.role = role = NodeClaimsRole(
            settings, api=self, cache=self.cache, recorder=recorder, leadership=leadership
        )
        for kind in BY_KIND:
            for value in self.cache.values(kind):
                role.changed(value)
        async with running(*role.jobs()):
            leadership.take()
            yield
        self.role = None

    def state(self) -> Json:
        """Return what a step may say."""
        node = self.cache.get(Node, ObjectKey("", "n"))
        failures = {one.name: self._failures(one.name) for one in self.cache.of_kind(InstanceType)}
        return {
            "node": node.metadata.annotations if node else {},
            "finished": [
                one.name for one in self.cache.of_kind(NodeClaim) if self._is_finished(one) and not node.is_being_set_up
            ],
            "gated": bool(node and node.spec.taints),
            "cordoned": bool(node and node.spec.unschedulable),
            "claims": sorted(one.name for one in self.cache.of_kind(NodeClaim)),
            "failures": {name: rows for name, rows in failures.items() if rows},
        }

    def _is_finished(self, claim: NodeClaim) -> bool:
        return any((one.type, one.status, one.reason) == FINISHED for one in claim.status.conditions)

    def _failures(self, name: str) -> Json:
        status = self.objects[BY_KIND[InstanceType].object_path(ObjectKey("", name))]["status"]
        return {
            row: [count, *(one["zone"] for one in status.get(f"{row}FailedOfferings", ()))]
            for row in ("launch", "registration", "device")
            if (count := status.get(f"{row}Failures"))
        }


def _foreign(said: Json) -> Json:
    born = time_of((time.time() - said.get("age", 5)) // 1)
    notes = {"dra-scheduler.dev/delegated": "true"} if said.get("delegated") else {}
    notes |= {"dra-scheduler.dev/gangs": said["gang"]} if "gang" in said else {}
    meta = {"creationTimestamp": born, "annotations": notes}
    meta |= {"deletionTimestamp": time_of(time.time() // 1)} if "deleted" in said else {}
    conditions = dict.fromkeys(said.get("conditions", ()), f"since {born}")
    return merged({"metadata": meta, "spec": CLASS}, {**said, "conditions": conditions})


async def _reach(server: Server, step: Json) -> None:
    wanted = {"node": {}, "finished": [], "gated": False, "cordoned": False, "claims": ["c"], "failures": {}}
    wanted |= {key: step[key] for key in wanted.keys() & step.keys()}
    deadline = time.monotonic() + SECONDS
    while server.state() != wanted and time.monotonic() < deadline:  # noqa: ASYNC110  the answer comes from many places
        await asyncio.sleep(0.01)
    await settle()
    assert server.state() == wanted


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("name", CASES)
async def test_case(name: str, *, restarts: bool) -> None:
    server = Server()
    server.apply(SUPPLY)
    async with AsyncExitStack() as process:
        for step in CASES[name]:
            if "mode" in step or (restarts and not step.get("watched")):
                await process.aclose()
            server.apply(step["world"])
            for kind, names in step.get("gone", {}).items():
                for path in [one for one in server.objects for each in names if one.endswith(f"/{kind}/{each}")]:
                    server.remove(path)
            if server.role is None:
                await process.enter_async_context(server.process(step.get("mode", "karpenter")))
            await _reach(server, step)


class PruningServer(Server):
    """Its CRD of InstanceTypes knows no failures of launches."""

    async def request(self, method: str, path: str, body: Json | None = None, **how: str) -> Json:
        if body and "launchFailures" in body.get("status", {}):
            self.calls.append(("pruned", path, body))
            return self.objects[path.removesuffix("/status")]
        return await super().request(method, path, body, **how)


async def test_a_failure_that_the_server_prunes_is_given_up() -> None:
    server = PruningServer()
    server.apply(SUPPLY)
    server.apply({"nodeclaims": {"c": {"types": ["t"], "delegated": True}}})
    async with server.process("karpenter"), asyncio.timeout(SECONDS):
        server.remove(BY_KIND[NodeClaim].object_path(ObjectKey("", "c")))
        while server.role._gone:  # noqa: ASYNC110, SLF001  nothing else tells that it is over
            await asyncio.sleep(0.01)

    assert server.verbs().count("pruned") == 2

"""A world in memory for made-up machines: the server, and the role that lives by it."""

import asyncio
import contextlib
import itertools
from collections.abc import AsyncIterator, Callable, Iterator
from functools import partial

from dra_apiserver.client import MemoryApi
from dra_apiserver.object_store import StoredChange, with_metadata
from dra_kube.api import Json
from dra_operating.loop import running, settle
from dra_operating.watching import show
from dra_operator.api.events import EventMessage, Recorder
from dra_operator.api.leader_election import Leadership
from dra_operator.rate_limiting import timestamp
from dra_operator.roles.kwok.role import KwokRole
from dra_operator.runtime import RunningRole
from dra_operator.settings import Role, Settings
from dra_operator.watch.cache import Cache

SECONDS = 60.0
TERMINATION = "karpenter.sh/termination"
NODE_CLAIMS = "/apis/karpenter.sh/v1/nodeclaims"
TYPES = "/apis/dra-scheduler.dev/v1alpha1/instancetypes"
NODES = "/api/v1/nodes"
SLICES = "/apis/resource.k8s.io/v1/resourceslices"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
PODS = "/api/v1/namespaces/default/pods"
DRIVER = "gpu.example.com"


class SlowApi(MemoryApi):
    """Others get a turn before each request, as they do while one is on its way."""

    async def request(self, method: str, path: str, body: Json | None = None, **headers: str) -> Json:
        await asyncio.sleep(0)
        return await super().request(method, path, body, **headers)

    def asked(self) -> list[tuple[str, str]]:
        """Verb and path of every request."""
        return [(verb, path) for verb, path, _ in self.calls]


class Notices(Recorder):
    """Keeps what is told."""

    def __init__(self) -> None:
        self.told: list[EventMessage] = []

    def report(self, notice: EventMessage) -> None:
        self.told.append(notice)


class Machines:
    """One server, and the role that makes machines up there. A role that is killed is followed by another one."""

    def __init__(self, **settings: str) -> None:
        self.server = SlowApi()
        self.server.server.store.listeners.append(self._show)
        self._uids = itertools.count(1)
        self._held: list[StoredChange] = []
        self.notices = Notices()
        self._is_behind = ""
        self._settings = Settings.from_environment({"DRA_ROLES": "kwok", **settings})
        self.leadership = Leadership(Role.KWOK, lambda _: None, lambda: 0.0)
        self.make_role: Callable[..., RunningRole] = partial(KwokRole, self._settings)
        self._role: RunningRole | None = None
        self._cache = Cache()

    @contextlib.asynccontextmanager
    async def role(self) -> AsyncIterator[None]:
        """The role runs for as long as the block does, from what the server holds."""
        self._cache = cache = Cache()
        self.leadership = leadership = Leadership(Role.KWOK, lambda _: role.leadership_changed(), lambda: 0.0)
        role = self.make_role(api=self.server, cache=cache, recorder=self.notices, leadership=leadership)
        self._role = role
        for value in tuple(self.server.objects.values()):
            self._show(StoredChange(0, self.server.server.kind_of(value), None, value))
        async with running(*role.jobs()):
            leadership.take()
            yield
        self._role = None

    def instance_type(self, name: str = "small", *, count: int = 2, provider: str = "", **spec: object) -> None:
        """Lets a type be offered."""
        labels = {"dra-scheduler.dev/provider": provider} if provider else {}
        group = {"driver": DRIVER, "name": "gpu-{index}", "count": count}
        whole = {
            "offerings": [{"zone": "a", "price": 1}],
            "capacity": {"cpu": 16, "memory": "64Gi"},
            "devices": {"groups": [group]} if count else {},
            **spec,
        }
        self._put(TYPES, {"metadata": {"name": name, "uid": f"uid-{name}", "labels": labels}, "spec": whole})

    def claim(self, name: str = "n", *, group: str = "dra-scheduler.dev", **notes: str) -> None:
        """Lets a NodeClaim be there; notes are settings of the role, with underscores for dashes."""
        annotations = {f"kwok.dra-scheduler.dev/{key.replace('_', '-')}": value for key, value in notes.items()}
        reference = {"group": group, "kind": "InstanceType", "name": "default"}
        meta = {"name": name, "annotations": annotations, "finalizers": [TERMINATION]}
        spec = {"nodeClassRef": reference, "requirements": []}
        self._put(NODE_CLAIMS, {"metadata": meta, "spec": spec})

    def pod(self, name: str = "p", *, node: str = "n", **annotations: str) -> None:
        """Lets a pod be bound."""
        notes = {f"kwok.dra-scheduler.dev/{key.replace('_', '-')}": value for key, value in annotations.items()}
        meta = {"name": name, "namespace": "default", "annotations": notes}
        self._put(PODS, {"metadata": meta, "spec": {"nodeName": node, "containers": [{"name": "main"}]}})

    def end_claim(self, name: str = "n") -> None:
        """Deletes a NodeClaim as its life cycle does once its pods are away."""
        path = f"{NODE_CLAIMS}/{name}"
        self.server.delete(path)
        self.condition(name, "Drained")

    def condition(self, name: str, kind: str) -> None:
        """Lets a condition of a NodeClaim be true."""
        path = f"{NODE_CLAIMS}/{name}"
        before = self.get(path).get("status", {}).get("conditions") or []
        new = {"type": kind, "status": "True", "reason": kind, "lastTransitionTime": timestamp()}
        self.server.edit(path, {"status": {"conditions": [*before, new]}})

    @contextlib.contextmanager
    def behind(self, kind: str) -> Iterator[None]:
        """The role sees nothing of a kind before the block ends."""
        self._is_behind = kind
        yield
        self._is_behind = ""
        while self._held:
            self._show(self._held.pop(0))

    def get(self, path: str) -> Json:
        """An object, empty if there is none."""
        return self.server.objects.get(path, {})

    def slices(self) -> list[tuple[str, int, int, int]]:
        """Name, generation, count and number of devices of every slice."""
        found = (self.server.objects[f"{SLICES}/{name}"] for name in self.server.names(SLICES))
        pools = ((one["metadata"]["name"], one["spec"]["pool"], one["spec"].get("devices") or ()) for one in found)
        return [(name, pool["generation"], pool["resourceSliceCount"], len(devices)) for name, pool, devices in pools]

    async def until(self, question: Callable[[], object]) -> None:
        """Waits until something is so, and nothing is under way any more."""
        async with asyncio.timeout(SECONDS):
            while not question():  # noqa: ASYNC110  the answer comes from many places
                await asyncio.sleep(0.01)
        await settle()

    def _put(self, collection: str, body: Json) -> None:
        """A new object, also where one has its name."""
        path = f"{collection}/{body['metadata']['name']}"
        self.server.put(path, with_metadata(body, uid=body["metadata"].get("uid") or f"new-{next(self._uids)}"))

    def _show(self, change: StoredChange) -> None:
        if change.kind.kind == self._is_behind:
            self._held.append(change)
        elif self._role is not None:
            show(change, self._cache, self._role)

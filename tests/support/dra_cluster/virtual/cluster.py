"""The cluster on the virtual clock: the server in memory, and replicas in this process.

Time passes only while the test waits or makes a request.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, contextmanager, nullcontext
from pathlib import Path

from dra_apiserver.memory_client import MemoryClient
from dra_apiserver.object_store import StoredChange, copied
from dra_apiserver.server import MemoryServer
from dra_cluster.cluster import Cluster
from dra_cluster.mirror import KINDS, Mirror
from dra_cluster.virtual.network import VirtualProxy
from dra_cluster.virtual.operators import VirtualOperators
from dra_cluster.witness import Witness
from dra_controlplane.client import ApiClient
from dra_controlplane.installation import KWOK
from dra_controlplane.waiting import PATIENCE, Clock, clock, going_by, wait_until
from dra_soak.claim_controller import ClaimController
from dra_soak.network import Network
from dra_soak.stored import Stored
from dra_soak.virtual_loop import VirtualLoop

NAMESPACE = "test-0c10c4ed"
REQUEST_SECONDS = 0.005
CONTROLLER_SECONDS = 0.01
CATCH_UP_SECONDS = 0.4
"""As long as on the real server, so that what a test rules out after it has had its time to happen."""


class VirtualClock(Clock):
    def __init__(self, loop: VirtualLoop) -> None:
        self._loop = loop

    def monotonic(self) -> float:
        return self._loop.now

    def time_of_day(self) -> float:
        return self._loop.wall_time()

    def sleep(self, seconds: float) -> None:
        self._loop.advance(seconds)


class MemoryMirror(Mirror):
    """It hears of each change at once."""

    def __init__(self, api: ApiClient, server: MemoryServer) -> None:
        super().__init__(api)
        server.store.listeners.append(self._stored)

    def until[Answer](self, question: Callable[[], Answer | None], what: str, *, seconds: float = PATIENCE) -> Answer:
        return wait_until(question, what, seconds=seconds)

    def catch_up(self, namespace: str) -> None:
        clock().sleep(CATCH_UP_SECONDS)

    def _stored(self, change: StoredChange) -> None:
        if (kind := f"{change.kind.api_version}/{change.kind.plural}") in KINDS:
            event = "ADDED" if change.before is None else "DELETED" if change.after is None else "MODIFIED"
            self._take(kind, event, copied(change.object))


@contextmanager
def virtual_cluster(rights: Path, gates: Mapping[str, bool]) -> Iterator[Cluster]:
    """A new cluster with the accounts of a kustomization, and that of the role `kwok`.

    Raises:
        AssertionError: in the end, if a replica has met an exception or made a request without a right.
    """
    loop = VirtualLoop()
    server = MemoryServer(loop.wall_time)
    server.add_namespace(NAMESPACE)
    ClaimController(Stored(server, loop.wall_time), lambda *call: loop.call_later(CONTROLLER_SECONDS, *call))
    api, proxy = MemoryClient(server, REQUEST_SECONDS), VirtualProxy(Network(server, loop))
    mirror = MemoryMirror(api, server)
    with closing(loop), going_by(VirtualClock(loop)), VirtualOperators(proxy, (rights, KWOK)) as operators:
        yield Cluster(
            api=api,
            mirror=mirror,
            witness=Witness(mirror),
            proxy=proxy,
            operators=operators,
            gates=gates,
            namespace=lambda: nullcontext(NAMESPACE),
        )
    assert (operators.failures(), proxy.forbidden) == ([], [])

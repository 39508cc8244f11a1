"""A real API server and the real clock, with as much of `Stored` and `VirtualLoop` as a backlog's controllers use."""

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from heapq import heappop, heappush
from itertools import count

from dra_bench.world import Json
from dra_cluster.mirror import BIND_REQUESTS, PODS, Mirror
from dra_controlplane.client import NOT_FOUND, STRATEGIC_PATCH, ApiClient, ApiError, path_of
from dra_scheduling.basics.times import time_of
from dra_soak.stored import Listener

WATCHED = {"Pod": PODS, "BindRequest": BIND_REQUESTS}
DELETED = {
    "Pod": PODS,
    "Job": "batch/v1/jobs",
    "ReplicaSet": "apps/v1/replicasets",
    "PodGroup": "scheduling.run.ai/v2alpha2/podgroups",
}


class RealLoop:
    """Makes calls one after the other, for any thread.

    During a call, `now` is when it was due. So what a watch reports keeps its time while earlier calls still write.
    """

    def __init__(self) -> None:
        self.now = 0.0
        self._began = time.monotonic()
        self._calls: list[tuple[float, int, Callable[..., object], tuple[object, ...]]] = []
        self._order, self._changed, self._is_over = count(), threading.Condition(), False

    def time(self) -> float:
        return time.monotonic() - self._began

    def wall_time(self) -> float:
        return time.time()

    def call_at(self, when: float, function: Callable[..., object], *arguments: object) -> None:
        with self._changed:
            heappush(self._calls, (when, next(self._order), function, arguments))
            self._changed.notify()

    def call_later(self, delay: float, function: Callable[..., object], *arguments: object) -> None:
        self.call_at(self.now + delay, function, *arguments)

    def call_soon(self, function: Callable[..., object], *arguments: object) -> None:
        self.call_at(self.time(), function, *arguments)

    def run(self) -> None:
        """Make the calls until `stop`, or until one raises."""
        while not self._is_over:
            with self._changed:
                if (left := self._calls[0][0] - self.time() if self._calls else 1.0) > 0:
                    self._changed.wait(min(left, 1.0))
                    continue
                self.now, _, function, arguments = heappop(self._calls)
            function(*arguments)

    def stop(self) -> None:
        self._is_over = True


class RealStored:
    """Writes go to the server. Reads and listeners follow `mirror`, once that is entered."""

    def __init__(self, api: ApiClient, loop: RealLoop) -> None:
        self.mirror = Mirror(api, tuple(WATCHED.values()))
        self._api, self._loop = api, loop

    def listen(self, kind: str, listener: Listener) -> None:
        """Let the loop call the listener with the object before and after each change."""
        known: dict[str, Json] = {}

        def changed(event: str, value: Json) -> None:
            old, new = known.pop(uid := value["metadata"]["uid"], None), None
            if event != "DELETED":
                # The items of a list do not say what they are.
                new = known[uid] = value | {"kind": kind}
            self._loop.call_soon(listener, old, new)

        self.mirror.listen(WATCHED[kind], changed)

    def timestamp(self) -> str:
        return time_of(self._loop.wall_time() // 1)

    def get(self, kind: str, namespace: str, name: str) -> Json | None:
        found = self.mirror.find(WATCHED[kind], namespace, name)
        return found and found | {"kind": kind}

    def current(self, raw: Json) -> Json | None:
        return self.get(raw["kind"], raw["metadata"]["namespace"], raw["metadata"]["name"])

    def create(self, raw: Json) -> Json:
        return self._api.create(raw)

    def put(self, raw: Json) -> Json:
        """Create an object, with its status if it has one."""
        made = self.create(raw)
        if "status" not in raw or raw["kind"] == "Node":
            return made
        return self._api.put(made | {"status": made.get("status", {}) | raw["status"]}, subresource="status")

    def report(self, pod: Json, status: Json) -> None:
        """Write a status as kubelet does."""
        path = path_of(PODS, pod["metadata"]["name"], namespace=pod["metadata"]["namespace"], subresource="status")
        with _unless_gone():
            self._api.patch(path, {"status": status}, content_type=STRATEGIC_PATCH)

    def delete(self, raw: Json, grace: int | None = None) -> None:
        meta, options = raw["metadata"], {"propagationPolicy": "Background", "gracePeriodSeconds": grace}
        with _unless_gone():
            self._api.delete(DELETED[raw["kind"]], meta["name"], namespace=meta["namespace"], options=options)


@contextmanager
def _unless_gone() -> Iterator[None]:
    try:
        yield
    except ApiError as error:
        if error.code != NOT_FOUND:
            raise

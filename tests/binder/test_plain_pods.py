import itertools
from collections.abc import Callable
from contextlib import suppress

import pytest
from msgspec.structs import replace

from dra_binder.outcomes import GiveUp, Gone
from dra_binder.plain_pods import DirectBind, DirectPorts
from dra_binder.plan import Bound
from dra_builders.values import container, pod
from dra_kube.errors import ConflictError, error_of
from dra_operating.objects import at
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

POD = at(pod("p"), 1)
FATES = {"answered": 0, "refused": 403, "throttled": 429, "answer lost": 500, "late": 504, "late after 409": 409}


class Server:
    """One pod. Each request meets the next fate; a late one is applied by `deliver`."""

    def __init__(self, *fates: str, held: Pod = POD) -> None:
        self.pod = held
        self.calls: list[str] = []
        self.unsettled: list[str] = []
        self._fates = iter(fates)
        self._late: list[Callable[[], None]] = []

    async def run(self, may_write: Callable[[], bool] = lambda: True) -> Bound | GiveUp | Gone:
        ports = DirectPorts(pods=self, sleep=self._sleep, may_write=may_write, unsettled=self.unsettled.append)
        return await DirectBind(ports, POD, "n1").run(attempts=2)

    async def get(self, key: ObjectKey) -> Pod:
        self._meet("get", lambda: None)
        return self.pod

    async def bind(self, pod: Pod, node: str, version: str = "") -> None:
        self._meet("bind", lambda: self._write(version, node))

    async def touch(self, pod: Pod) -> None:
        self._meet("touch", lambda: self._write(pod.metadata.resource_version, ""))

    def deliver(self) -> None:
        for write in self._late:
            with suppress(ConflictError):
                write()

    async def _sleep(self, _: float) -> None:
        self.calls.append("sleep")

    def _write(self, version: str, node: str) -> None:
        held = self.pod.metadata.resource_version
        if version not in {"", held} or self.pod.spec.node_name:
            raise ConflictError("write", 409)
        self.pod = at(replace(self.pod, spec=replace(self.pod.spec, node_name=node)), int(held) + 1)

    def _meet(self, verb: str, apply: Callable[[], None]) -> None:
        self.calls.append(verb)
        fate = next(self._fates, "answered")
        if fate.startswith("answer"):
            apply()
        if fate.startswith("late"):
            self._late.append(apply)
        if FATES[fate]:
            raise error_of(verb, FATES[fate], {}, {})


async def test_a_pod_is_never_bound_after_its_bind_was_given_up() -> None:
    for fates in itertools.product(FATES, repeat=5):
        server = Server(*fates)

        end = await server.run()
        server.deliver()

        assert server.pod.spec.node_name == ("n1" if isinstance(end, Bound) else ""), fates


@pytest.mark.parametrize(
    ("fates", "calls", "ending"),
    [
        ((), "bind", Bound),
        (("refused",), "bind", GiveUp),
        (("throttled",), "bind sleep bind", Bound),
        (("throttled", "throttled"), "bind sleep bind", GiveUp),
        (("answer lost",), "bind get", Bound),
        (("late", "answered", "refused"), "bind get sleep bind touch", GiveUp),
    ],
)
async def test_a_bind_makes_only_the_requests_it_needs(fates: tuple[str, ...], calls: str, ending: type) -> None:
    server = Server(*fates)

    assert isinstance(await server.run(), ending)
    assert server.calls == calls.split()


@pytest.mark.parametrize(
    ("held", "end"),
    [
        (POD, Bound("n1")),
        (pod("p", node_name="n2"), Bound("n2")),
        (at(POD, 1, uid="another"), Gone("pod default/p no longer exists")),
        (pod("p", labels={"app": "db"}), Gone("pod default/p has changed since it was scheduled")),
        (pod("p", container(requests={"cpu": "9"})), Gone("pod default/p has changed since it was scheduled")),
    ],
    ids=["newer version", "bound elsewhere", "replaced", "relabelled", "resized"],
)
async def test_a_conflict_is_answered_by_a_look_at_the_pod(held: Pod, end: Bound | Gone) -> None:
    server = Server(held=at(held, 2))

    assert await server.run() == end
    assert "sleep" not in server.calls


async def test_a_binding_that_cannot_be_revoked_is_reported_until_it_can() -> None:
    server = Server("late", *["refused"] * 6)

    assert isinstance(await server.run(), GiveUp)
    assert len(server.unsettled) == 4


async def test_nothing_is_written_after_the_loss_of_the_lease() -> None:
    server = Server("late")

    assert isinstance(await server.run(may_write=lambda: not server.calls), Gone)
    assert server.calls == ["bind", "get", "sleep"]

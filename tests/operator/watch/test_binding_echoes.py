"""The echo of an own Binding goes past Kopf. Here the test stands in Kopf's place."""

import asyncio
import json
from contextlib import suppress

import pytest

from dra_kube.errors import ApiError
from dra_operating.clock import ManualClock
from dra_operating.http import ignore_lists
from dra_operator.api.client import HttpAnswer, HttpApi
from dra_operator.watch.binding_echoes import BindingEchoes
from dra_operator.watch.session import WatchStream, version_of
from dra_operator.watch.watches import Watches
from dra_scheduling.model.pods import Pod
from dra_soak.small_site import SmallSite


def event(version, uid, node="", kind="MODIFIED"):
    pod = {"metadata": {"uid": uid, "resourceVersion": str(version)}, "spec": {"nodeName": node} if node else {}}
    return {"type": kind, "object": pod}


class World:
    """The watch of pods and a client, whose transport this is."""

    def __init__(self):
        self.watch = Watches(ManualClock(), ignore_lists)[Pod]
        self.watch.page([], 5, first=True, last=True)
        self.watch.bindings = BindingEchoes(self.handle)
        self.api = HttpApi(self)
        self.api.sending_binding = self.watch.bindings.sending
        self.status, self.before_the_answer = 201, ()
        self.for_kopf, self.taken = [], []

    def handle(self, one):
        self.taken += [version_of(due["object"]) for due in self.watch.in_order(version_of(one["object"]), one)]

    async def bind(self, uid, node, query=""):
        binding = {"kind": "Binding", "metadata": {"uid": uid}, "target": {"name": node}}
        with suppress(ApiError):
            await self.api.request("POST", f"/api/v1/namespaces/n/pods/{uid}/binding{query}", binding)

    async def send(self, *events):
        self._chunk = "".join(json.dumps(one) + "\n" for one in events).encode()
        async for lines in WatchStream(self, self.watch).iter_chunked(0):
            self.for_kopf += map(json.loads, lines.splitlines())

    async def iter_chunked(self, _):
        yield self._chunk

    async def exchange(self, *_):
        await self.send(*self.before_the_answer)
        return HttpAnswer(self.status, b"{}", {})

    stream = close = NotImplemented


@pytest.fixture
def world():
    return World()


async def test_only_the_event_that_brings_the_node_goes_past_kopf(world):
    await world.bind("a", "n1")
    earlier, later = event(6, "a"), event(8, "a", "n1")

    await world.send(earlier, event(7, "a", "n1"), later)

    assert world.for_kopf == [earlier, later]


async def test_the_echo_may_be_faster_than_the_answer(world):
    world.before_the_answer = [event(6, "a", "n1")]

    await world.bind("a", "n1")

    assert (world.for_kopf, world.taken, world.watch.progress) == ([], [6], 6)


async def test_the_echo_waits_for_the_events_before_it(world):
    await world.bind("a", "n1")
    await world.send(event(6, "b"), event(7, "a", "n1"), event(8, "c"))
    assert (world.taken, world.watch.progress) == ([], 5)

    for one in reversed(world.for_kopf):
        world.handle(one)

    assert (world.taken, world.watch.progress) == ([6, 7, 8], 8)


@pytest.mark.parametrize("other", [event(6, "a", "n2"), event(6, "a", kind="DELETED"), event(6, "a", "n1", "DELETED")])
async def test_what_others_did_comes_through_kopf_and_ends_the_wait(world, other):
    await world.bind("a", "n1")

    await world.send(other)

    assert (world.for_kopf, "a" in world.watch.bindings) == ([other], False)


@pytest.mark.parametrize(("status", "query"), [(409, ""), (504, ""), (201, "?dryRun=All")])
async def test_no_echo_is_expected_of_a_binding_that_failed_or_was_a_dry_run(world, status, query):
    world.status = status
    await world.bind("a", "n1", query)

    await world.send(event(6, "a", "n1"))

    assert len(world.for_kopf) == 1


async def test_no_echo_is_expected_after_a_new_list(world):
    await world.bind("a", "n1")
    world.watch.page([("a", 6)], 6, first=True, last=True)

    await world.send(event(7, "a", "n1"))

    assert len(world.for_kopf) == 1


def test_the_operator_knows_its_pod_as_bound_without_kopf():
    async def story(site):
        runtime = next(one for one in site.replicas if "binder" in one.leads).runtime
        observe, delivered = runtime.observe, []

        def by_kopf(kind, one):
            if kind is Pod:
                delivered.append(one["object"]["spec"].get("nodeName"))
            observe(kind, one)

        runtime.observe = by_kopf
        site.add_pod("p")
        await asyncio.sleep(3)

        assert [bool(pod.spec.node_name) for pod in runtime.cache.of_kind(Pod)] == [True]
        assert set(delivered) == {None}

    SmallSite(gpus=1).run(story)

"""The templates of fractions follow pods and devices, whatever becomes of single writes or of the process."""

import asyncio
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import AsyncExitStack
from copy import deepcopy

import pytest

from dra_apiserver.client import Fault, MemoryApi
from dra_builders import manifests
from dra_kube.errors import UnclearError, error_of
from dra_operating.loop import running, settle
from dra_operator.roles.scheduler.writers.fraction_templates import FractionTemplateWriter
from dra_operator.settings import Settings
from dra_operator.watch.cache import Cache, Novelty
from dra_scheduling.model.claims import ResourceClaimTemplate
from dra_scheduling.wire import key_of, read

HALF = "gpu-fraction-0.5"
LONG = 60
DRIVER = "gpu.nvidia.com"


class AtOnce(ThreadPoolExecutor):
    def submit(self, function, /, *arguments):
        done = Future()
        done.set_result(function(*arguments))
        return done


def path(namespace, name=HALF):
    return f"/apis/resource.k8s.io/v1/namespaces/{namespace}/resourceclaimtemplates/{name}"


def gpus(memory):
    device = {"name": "gpu-0", "allowMultipleAllocations": True, "capacity": {"memory": {"value": memory}}}
    node = memory.lower()
    return manifests.resource_slice(node, driver=DRIVER, pool=manifests.pool(node), devices=[device], nodeName=node)


def pod(name, namespace="a", template=HALF, status=None, **spec):
    body = manifests.pod(name, manifests.from_template("gpu-fraction", template), **spec)
    return {**body, "metadata": {"name": name, "namespace": namespace, "uid": name}, "status": status or {}}


class Site:
    """A server, a watch that follows it, and a clock that the test moves."""

    def __init__(self):
        self.api, self.cache, self.events, self.is_leading = MemoryApi(), Cache(), [], True
        self.process, self.now = AsyncExitStack(), 0.0

    async def restart(self):
        await self.process.aclose()
        self.writer = FractionTemplateWriter(
            Settings(), self.api, self.cache, self.events.append, may_write=lambda: self.is_leading
        )
        for one in map(read, self.api.objects.values()):
            self.cache.put(one)
            self.writer.changed(one)
        await self.process.enter_async_context(running(self.writer.run()))

    def put(self, *bodies):
        for body in bodies:
            self.api.server.put(body)

    def remove(self, *names):
        self.api.remove(*(one for one in self.api.objects if one.rpartition("/")[2] in names))

    async def after(self, seconds=0):
        """The paths of the templates."""
        for _ in range(seconds + 3):
            self.watch()
            await settle()
            self.now += bool(seconds)
        return sorted(name for name in self.api.objects if "/resourceclaimtemplates/" in name)

    def watch(self):
        values = [read(one) for one in self.api.objects.values()]
        there = {(type(one), key_of(one)) for one in values}
        for kind in {ResourceClaimTemplate, type(read(pod("p"))), type(read(gpus("1Gi")))}:
            for one in self.cache.values(kind):
                if (kind, key_of(one)) not in there:
                    self.writer.changed(self.cache.drop(kind, key_of(one), one.metadata.uid), is_gone=True)
        for one in values:
            if self.cache.put(one) is Novelty.NEWS:
                self.writer.changed(one)


@pytest.fixture
async def site(monkeypatch):
    site, loop = Site(), asyncio.get_running_loop()
    loop.set_default_executor(AtOnce())
    monkeypatch.setattr(loop, "time", lambda: site.now)
    site.put(manifests.device_class(DRIVER), gpus("80Gi"))
    await site.restart()
    yield site
    await site.process.aclose()


async def test_a_template_lives_in_each_namespace_while_a_pod_there_names_it(site):
    site.put(pod("one"), pod("two"), pod("three", "b"))
    assert await site.after() == [path("a"), path("b")]

    site.remove("one")
    site.put(pod("three", "b", status={"phase": "Succeeded"}))
    assert await site.after(LONG) == [path("a")]

    site.remove("two")
    assert await site.after(LONG) == []
    assert site.api.verbs() == ["create", "create", "delete", "delete"]


async def test_the_pod_that_replaces_the_last_one_finds_the_template(site):
    site.put(pod("one"))
    await site.after()
    site.remove("one")
    await site.after()

    site.put(pod("two"))

    assert (await site.after(LONG), site.api.verbs()) == ([path("a")], ["create"])


@pytest.mark.parametrize(
    "body",
    [
        pod("theirs", schedulerName="other"),
        pod("own-template", template="gpu-fraction-large"),
        pod("too-large", template="gpu-memory-999999"),
        pod("served", status={"resourceClaimStatuses": [{"name": "gpu-fraction", "resourceClaimName": "made"}]}),
    ],
    ids=lambda body: body["metadata"]["name"],
)
async def test_no_template_is_made_that_would_serve_none_of_our_pods(site, body):
    site.put(body)
    assert await site.after(LONG) == []


async def test_a_template_that_another_schedulers_pod_names_stays(site):
    site.put(pod("ours"), pod("theirs", schedulerName="other"))
    await site.after()
    site.remove("ours")
    assert await site.after(LONG) == [path("a")]


async def test_the_template_comes_with_the_devices_and_is_replaced_only_for_another_size(site):
    site.remove("80gi")
    site.put(pod("one"))
    assert await site.after(LONG) == []

    site.put(gpus("80Gi"))
    assert await site.after(LONG) == [path("a")]
    site.remove("80gi")
    await site.after(LONG)
    assert site.api.verbs() == ["create"]

    site.put(gpus("80Gi"), gpus("24Gi"))
    await site.after(LONG)
    (request,) = site.api.objects[path("a")]["spec"]["spec"]["devices"]["requests"]
    assert [one["capacity"]["requests"]["memory"] for one in request["firstAvailable"]] == ["12Gi", "40Gi"]
    assert site.api.verbs() == ["create", "delete", "create"]


@pytest.mark.parametrize("how", ["written", "copied", "edited"])
async def test_a_template_of_somebody_else_is_neither_replaced_nor_deleted(site, how):
    site.put(pod("one"))
    await site.after()
    theirs = deepcopy(site.api.objects[path("a")])
    namespace = theirs["metadata"]["namespace"] = "b" if how == "copied" else "a"
    if how == "written":
        del theirs["metadata"]["annotations"]
    elif how == "edited":
        theirs["spec"]["spec"]["devices"]["requests"][0]["exactly"]["count"] = 2
    stored = site.api.put(path(namespace), theirs)

    site.put(pod("one", namespace) if how != "copied" else pod("two", namespace), gpus("24Gi"))
    await site.after(LONG)
    site.remove("one", "two")

    assert await site.after(LONG) == [path(namespace)]
    assert site.api.objects[path(namespace)] == stored


@pytest.mark.parametrize("is_applied", [False, True])
async def test_writes_that_fail_are_repeated(site, is_applied):
    for verb in ("create", "delete"):
        site.api.faults.append(Fault(verb=verb, path="", error=UnclearError(verb, 500), is_applied=is_applied))
    site.put(pod("one"))
    assert await site.after(LONG) == [path("a")]
    site.remove("one")
    assert (await site.after(LONG), site.api.faults) == ([], [])


async def test_the_pod_is_told_why_its_template_was_refused(site):
    error = error_of("create", 403, {"message": "exceeded quota: templates"}, {})
    site.api.faults.append(Fault(verb="create", path="", error=error))
    site.put(pod("one"))

    assert await site.after(LONG) == [path("a")]
    assert [(one.regarding.name, one.message) for one in site.events] == [
        ("one", f"could not create ResourceClaimTemplate a/{HALF}: exceeded quota: templates")
    ]


async def test_a_new_leader_does_what_was_left_undone_and_a_standby_nothing(site):
    site.put(pod("one"), pod("two", "b"))
    await site.after()
    site.is_leading = False
    site.remove("one")
    site.put(pod("three", "c"))
    await site.restart()
    assert await site.after(LONG) == [path("a"), path("b")]

    site.is_leading = True
    site.writer.on_leadership(has_taken_over=True)

    assert await site.after(LONG) == [path("b"), path("c")]
    assert site.api.verbs() == ["create", "create", "create", "delete"]

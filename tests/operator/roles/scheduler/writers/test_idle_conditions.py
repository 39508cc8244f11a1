"""The condition GPUIdle, with two whole replicas on the virtual clock. The pod `notebook` has the node's two GPUs."""

from asyncio import sleep
from math import inf
from unittest.mock import patch

import pytest

from dra_histories.checker.events import DEFAULT_QUEUE, QueueSet
from dra_histories.manifests import NAMESPACE, manifest, queue_object
from dra_kube.api import STRATEGIC_PATCH
from dra_operator.concurrency import wait_until
from dra_operator.metrics import REGISTRY
from dra_operator.roles.scheduler.writers.idle_conditions import IdleConditionWriter
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.model.pods import GPU_IDLE
from dra_soak.idleness.prometheus import GpuTrack, Outage, VirtualPrometheus
from dra_soak.small_site import SmallSite
from dra_soak.virtual_loop import EPOCH

pytestmark = pytest.mark.slow

STATUS = f"/api/v1/namespaces/{NAMESPACE}/pods/notebook/status"


class MeasuredSite(SmallSite):
    def __init__(self, **settings: str) -> None:
        super().__init__(gpus=2, **{"DRA_PROMETHEUS_URL": "http://prometheus", "DRA_LEASE_SECONDS": "300", **settings})
        self.prometheus, self.writes = VirtualPrometheus(self.loop), []
        for one in self.replicas:
            one.prometheus = self.prometheus
        names = {"exported_namespace": NAMESPACE, "exported_pod": "notebook"}
        self.prometheus.tracks += (GpuTrack({"UUID": f"GPU-{one}", **names}, 0) for one in "01")
        self.gpu = self.prometheus.tracks[1]
        self.server.store.listeners.append(self._stored)

    def _stored(self, change) -> None:
        if change.kind.kind == "Pod" and change.before and change.after and _of(change.before) != _of(change.after):
            self.writes.append(_of(change.after).get("status"))

    async def start(self) -> None:
        await super().start()
        self.add_pod("notebook", 2)
        await sleep(5)
        self.start_pod("notebook")

    @property
    def notebook(self) -> dict:
        return self.server.objects("pods")[NAMESPACE, "notebook"]

    @property
    def status(self) -> str | None:
        return _of(self.notebook).get("status")

    def time(self, name: str = "lastTransitionTime") -> float:
        return seconds_of(_of(self.notebook)[name]) - EPOCH

    def during(self, seconds: float) -> tuple[float, float]:
        return self.loop.now, self.loop.now + seconds


def _of(pod: dict) -> dict:
    return next((one for one in pod["status"].get("conditions", ()) if one["type"] == GPU_IDLE), {})


def test_an_idle_pod_keeps_its_start_and_costs_a_query_a_minute_and_a_write_in_five() -> None:
    async def story(site: MeasuredSite) -> None:
        others = site.notebook["status"]["conditions"]
        await sleep(400)
        since = site.time()
        for _ in range(20):
            await sleep(60)
            assert (site.status, site.time()) == ("True", since)
            assert 0 <= site.loop.now - site.time("lastProbeTime") < 420
        assert 120 < since < 200
        assert (len(site.writes), site.prometheus.requests.total()) == (5, 27)
        assert [one for one in site.notebook["status"]["conditions"] if one["type"] != GPU_IDLE] == others

    MeasuredSite().run(story)


def test_a_pod_that_uses_one_gpu_now_and_then_is_never_written() -> None:
    async def story(site: MeasuredSite) -> None:
        site.gpu.busy += ((at, at + 30) for at in range(0, 1200, 240))
        await sleep(1200)
        assert not site.writes

    MeasuredSite().run(story)


@pytest.mark.parametrize("settings", [{"DRA_PROMETHEUS_URL": ""}, {}])
def test_nothing_is_written_without_the_setting_or_on_a_pod_of_another_scheduler(settings) -> None:
    async def story(site: MeasuredSite) -> None:
        if not settings:
            site.remove_pod("notebook")
            site.add_pod("notebook", 2, schedulerName="default-scheduler", nodeName="node")
            site.start_pod("notebook")
        await sleep(480)
        assert (site.writes, bool(site.prometheus.requests)) == ([], not settings)

    MeasuredSite(**settings).run(story)


def test_a_proof_that_outlasts_the_setting_evicts_nobody() -> None:
    async def story(site: MeasuredSite) -> None:
        site.server.put(queue_object(QueueSet(DEFAULT_QUEUE, 2, max_idle_time=60)))
        await sleep(90)
        times = {"lastTransitionTime": site.notebook["status"]["startTime"]}
        left = {"type": GPU_IDLE, "status": "True", "lastProbeTime": time_of(EPOCH + site.loop.now // 1), **times}
        site.server.call("PATCH", STATUS, {"status": {"conditions": [left]}}, STRATEGIC_PATCH)
        site.add_pod("job", 2)
        await sleep(25)
        assert site.status == "True"
        assert "deletionTimestamp" not in site.notebook["metadata"]

    MeasuredSite(DRA_PROMETHEUS_URL="").run(story)


def test_a_short_wake_ends_the_condition_with_one_write_and_starts_the_time_anew() -> None:
    async def story(site: MeasuredSite) -> None:
        await sleep(400)
        site.gpu.busy.append(wake := site.during(30))
        await sleep(91)
        assert site.writes == ["True", None]
        await sleep(400)
        assert site.status == "True"
        assert site.time() > wake[1]

    MeasuredSite().run(story)


@pytest.mark.parametrize("kind", ["down", "slow", "partial"])
def test_a_failed_reading_ends_the_proof_and_is_named_once_and_counted(kind: str) -> None:
    reason = "unreachable" if kind == "down" else kind

    def counted() -> float:
        return REGISTRY.get_sample_value("dra_scheduler_gpu_use_reads_total", {"result": reason})

    async def story(site: MeasuredSite) -> None:
        await sleep(400)
        before = counted()
        site.prometheus.outages.append(Outage(kind, *site.during(inf)))
        await sleep(91)
        assert site.status == "Unknown"
        site.add_pod("other", 0)
        await sleep(2)
        assert "other" in site.bound()
        await sleep(120)
        assert site.writes == ["True", "Unknown"]
        assert counted() - before in {3, 4}
        assert sum(f"reason={reason}" in line for line in site.replicas[0].log) == 1

    MeasuredSite().run(story)


@pytest.mark.parametrize(
    ("meanwhile", "is_restarted"), [("nothing", True), ("use", True), ("down", False), ("blind", False)]
)
def test_the_start_outlasts_an_outage_only_if_samples_show_no_use(meanwhile: str, *, is_restarted: bool) -> None:
    async def story(site: MeasuredSite) -> None:
        await sleep(400)
        since, (begin, end) = site.time(), site.during(1260)
        site.prometheus.outages.append(Outage("unreachable", begin, end))
        site.prometheus.outages += [Outage("down", begin + 100, begin + 300)] * (meanwhile == "down")
        site.gpu.busy += [(begin + 270, begin + 300)] * (meanwhile == "use")
        site.gpu.blind += [(begin + 100, begin + 300)] * (meanwhile == "blind")
        await sleep(100)
        if is_restarted:
            site.replicas[0].kill()
        await sleep(1260)
        assert site.status == "True"
        assert site.time() == since if meanwhile == "nothing" else begin + 270 < site.time() < begin + 480

    MeasuredSite().run(story)


def test_a_gpu_without_samples_ends_the_proof() -> None:
    async def story(site: MeasuredSite) -> None:
        await sleep(400)
        site.gpu.blind.append(site.during(inf))
        await sleep(240)
        assert (site.status, _of(site.notebook)["reason"]) == ("Unknown", "NoData")

    MeasuredSite().run(story)


@pytest.mark.parametrize("is_held", [True, False])
def test_no_series_at_all_is_a_failure_that_names_the_metrics_unless_no_gpu_is_held(is_held) -> None:
    def counted() -> float:
        return REGISTRY.get_sample_value("dra_scheduler_gpu_use_reads_total", {"result": "empty"})

    async def story(site: MeasuredSite) -> None:
        before = counted()
        site.prometheus.tracks.clear()
        if not is_held:
            site.remove_pod("notebook")
        await sleep(400)
        assert (counted() > before) == is_held
        assert sum("DCGM_FI_DEV_GPU_UTIL_RATIO" in line for line in site.replicas[0].log) == is_held

    MeasuredSite().run(story)


def test_a_pod_that_the_last_reading_left_out_keeps_its_condition_until_the_next() -> None:
    async def story(site: MeasuredSite) -> None:
        await sleep(400)
        for phase in ("Unknown", "Running"):
            site.server.call("PATCH", STATUS, {"status": {"phase": phase}}, STRATEGIC_PATCH)
            await sleep(70)
        assert set(site.writes) == {"True"}

    MeasuredSite().run(story)


def test_a_new_pod_of_the_same_name_inherits_nothing() -> None:
    async def story(site: MeasuredSite) -> None:
        await sleep(400)
        site.remove_pod("notebook")
        site.add_pod("notebook", 2)
        await sleep(40)
        site.start_pod("notebook")
        started = site.loop.now
        await sleep(240)
        assert site.status is None
        await sleep(200)
        assert site.time() > started

    MeasuredSite().run(story)


def test_a_condition_that_somebody_removes_or_backdates_is_put_right() -> None:
    async def story(site: MeasuredSite) -> None:
        await sleep(400)
        right = _of(site.notebook)
        for change in ({"$patch": "delete"}, {"lastTransitionTime": site.notebook["status"]["startTime"]}):
            site.server.call(
                "PATCH", STATUS, {"status": {"conditions": [{"type": GPU_IDLE, **change}]}}, STRATEGIC_PATCH
            )
            await sleep(1)
            assert _of(site.notebook) == right

    MeasuredSite().run(story)


@pytest.mark.parametrize("trouble", ["restart", "lost writes"])
def test_a_stored_proof_evicts_nobody_unless_the_leader_has_borne_it_out(trouble: str) -> None:
    async def story(site: MeasuredSite) -> None:
        site.server.put(queue_object(QueueSet(DEFAULT_QUEUE, 2, max_idle_time=60)))
        await sleep(400)
        site.prometheus.outages.append(Outage("slow", *site.during(200)))
        with patch(f"{IdleConditionWriter.__module__}.patch_status"):
            if trouble == "restart":
                site.replicas[0].stop()
                await wait_until(lambda: "scheduler" in site.replicas[1].leads, 100, 0.5)
                assert "scheduler" in site.replicas[1].leads
            else:
                await sleep(91)
            site.add_pod("job", 2)
            await sleep(25)
            assert site.status == "True"
            assert "job" not in {name for _, name in site.server.objects("bindrequests")}
        await sleep(280)
        assert "deletionTimestamp" in site.notebook["metadata"]

    MeasuredSite().run(story)


async def just_after_a_reading(site: MeasuredSite) -> None:
    """Let the notebook pass its `maxIdleTime`, and return with the next reading almost a minute away."""
    site.server.put(queue_object(QueueSet(DEFAULT_QUEUE, 2, max_idle_time=60)))
    await sleep(400)
    asked = site.prometheus.requests.total()
    await wait_until(lambda: site.prometheus.requests.total() > asked, 61, 0.5)
    await sleep(1)


@pytest.mark.parametrize("change", ["none", "wakes", "unreachable", "slow"])
def test_prometheus_is_asked_once_more_before_an_eviction(change: str) -> None:
    async def story(site: MeasuredSite) -> None:
        await just_after_a_reading(site)
        if change == "wakes":
            site.gpu.busy.append(site.during(inf))
        elif change != "none":
            site.prometheus.outages.append(Outage(change, *site.during(inf)))
        await sleep(31)
        asked = site.prometheus.requests.total()
        site.add_pod("job", 2)
        await sleep(1)
        site.add_pod("other", 0)
        await sleep(2)
        assert (site.prometheus.requests.total() - asked, "other" in site.bound()) == (1, True)
        await sleep(40)
        records = site.server.objects("evictionrecords").values()
        has_yielded = any(one["spec"].get("idle", {}).get("hasYielded") for one in records)
        assert ("deletionTimestamp" in site.notebook["metadata"], has_yielded) == (change == "none",) * 2

    MeasuredSite().run(story)


def test_that_reading_need_not_prove_a_launcher_with_a_network_device() -> None:
    async def story(site: MeasuredSite) -> None:
        site.put_node("other", 0, {})
        site.server.put(manifest("scheduling.run.ai/v2alpha2", "PodGroup", "gang", {}, spec={"minMember": 2}))
        member = {"annotations": {"pod-group-name": "gang"}}
        container = {"name": "main", "image": "x", "resources": {"limits": {"rdma/hca": "1"}}}
        spec = {"schedulerName": "dra-scheduler", "nodeName": "other", "containers": [container]}
        site.server.put(manifest("v1", "Pod", "launcher", member, spec=spec, status={}))
        site.start_pod("launcher")
        site.server.call("PATCH", site.server.path_of(site.notebook), {"metadata": member}, STRATEGIC_PATCH)
        await just_after_a_reading(site)
        site.add_pod("job", 2)
        await sleep(40)
        pods = site.server.objects("pods")
        assert all("deletionTimestamp" in pods[NAMESPACE, name]["metadata"] for name in ("notebook", "launcher"))

    MeasuredSite().run(story)

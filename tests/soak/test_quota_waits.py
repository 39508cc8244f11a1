"""What the Queue, the pod and the metrics say of a job that a budget keeps from its quota, if it is respected."""

from asyncio import sleep

from dra_histories.manifests import NAMESPACE, manifest
from dra_operator.metrics import REGISTRY
from dra_soak.small_site import SmallSite

DETAIL = f"pod {NAMESPACE}/borrower is protected by PodDisruptionBudget {NAMESPACE}/all"


def set_quota(site: SmallSite, name: str, gpus: int) -> None:
    spec = {"resources": {"gpu": {"quota": gpus, "limit": -1, "overQuotaWeight": 1}}}
    site.server.put(manifest("scheduling.run.ai/v2", "Queue", name, spec=spec))


async def blocked(quota: int, site: SmallSite) -> None:
    set_quota(site, "a", 0)
    set_quota(site, "b", quota)
    spec, status = {"selector": {}}, {"disruptionsAllowed": 0, "observedGeneration": 9}
    site.server.put(manifest("policy/v1", "PodDisruptionBudget", "all", spec=spec, status=status))
    site.put_pod("borrower", 4, 0, {"labels": {"kai.scheduler/queue": "a"}}, {})
    await sleep(5)
    site.start_pod("borrower")
    site.put_pod("job", 4, 0, {"labels": {"kai.scheduler/queue": "b"}}, {})


def condition(site: SmallSite) -> dict | None:
    conditions = site.server.objects("queues")["", "b"]["status"]["conditions"]
    return next((one for one in conditions if one["type"] == "WaitingWithinQuota"), None)


def message(site: SmallSite) -> str:
    conditions = site.server.objects("pods")[NAMESPACE, "job"]["status"]["conditions"]
    return next(one["message"] for one in conditions if one["type"] == "PodScheduled")


def metric() -> float | None:
    labels = {"queue": "b", "cause": "DisruptionBudget"}
    return REGISTRY.get_sample_value("dra_scheduler_queue_waiting_within_quota", labels)


def written(site: SmallSite) -> tuple[str, str]:
    return site.server.objects("queues")["", "b"]["metadata"]["resourceVersion"], message(site)


def test_the_cause_comes_after_five_minutes_outlasts_a_crash_without_a_write_and_goes_with_the_start() -> None:
    async def story(site: SmallSite) -> None:
        await blocked(4, site)
        await sleep(295)
        assert (condition(site), metric(), "within quota" in message(site)) == (None, None, False)

        await sleep(45)
        assert (condition(site)["status"], condition(site)["reason"], metric()) == ("True", "DisruptionBudget", 1)
        assert condition(site)["message"] == f"Pod {NAMESPACE}/job waits within quota: {DETAIL}"
        assert message(site).endswith("; waits within quota: DisruptionBudget")
        events = [one for one in site.server.objects("events").values() if one["reason"] == "WaitingWithinQuota"]
        assert len(events) == 1

        seen = {written(site)}
        site.server.store.listeners.append(note := lambda _: seen.add(written(site)))
        await sleep(150)
        site.replicas[0].kill()
        await sleep(400)
        assert len(seen) == 1
        site.server.store.listeners.remove(note)

        site.remove_pod("borrower")
        await sleep(100)
        assert (site.bound(), condition(site), metric()) == ({"job"}, None, None)

    SmallSite(DRA_LEASE_SECONDS="90", DRA_BUDGETS="respect").run(story)


def test_the_time_above_quota_does_not_count_and_a_lower_quota_takes_the_cause_away() -> None:
    async def story(site: SmallSite) -> None:
        await blocked(3, site)
        await sleep(400)
        set_quota(site, "b", 4)
        await sleep(280)
        assert condition(site) is None
        await sleep(60)
        assert condition(site)["reason"] == "DisruptionBudget"

        set_quota(site, "b", 3)
        await sleep(90)
        assert (condition(site), metric(), "waits within quota" in message(site)) == (None, None, False)

    SmallSite(DRA_LEASE_SECONDS="90", DRA_BUDGETS="respect").run(story)

"""No team reads a name of another: the whole operator on the virtual clock, with a judge of every write."""

import asyncio
import json
from pathlib import Path

import pytest

from dra_browser.served_view import ServedView
from dra_cases.command import dra
from dra_cases.written_pods import wait_status
from dra_histories.manifests import manifest
from dra_scheduling.model.metadata.wait_reason import LAST_WAIT, WaitReason
from dra_soak.teams.team_site import NAMESPACES, TeamSite

pytestmark = pytest.mark.slow

KIWI, MANGO = NAMESPACES["kiwi"], NAMESPACES["mango"]


def says(site: TeamSite, kind: str, text: str) -> bool:
    return any(text in one for one in site.names.texts[kind])


def dump(site: TeamSite, path: Path, namespace: str = "") -> str:
    """Write all objects, or all that are in no other namespace."""
    kinds = ("Namespace", "Node", "Queue", "Job", "Pod", "PodGroup", "EvictionRecord", "Event")
    objects = [
        one for kind in kinds for key, one in site.stored.of(kind).items() if not namespace or key[0] in {"", namespace}
    ]
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    return str(path)


async def borrow(site: TeamSite, trait: str = "plain") -> dict:
    """Let the team kiwi take both nodes, which is twice its quota."""
    job = site.submit("kiwi", trait, 4, pods=2)
    await site.pass_time(20)
    return job


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(4))
def test_teams_that_submit_at_random_never_read_each_others_names(seed):
    site = TeamSite(seed, DRA_RESERVATION_SECONDS="20", DRA_EVICTION="report" if seed == 3 else "on")

    site.run(lambda _: site.play(40))

    assert site.names.leaks == []
    assert LAST_WAIT in site.names.texts["Pod"]
    assert any(text.startswith("uid-") or " uid-" in text for text in site.names.texts["Event"] if " of queue " in text)


def test_the_judge_finds_a_name_that_only_the_stored_reason_has():
    site = TeamSite()
    status = wait_status(WaitReason(cause="NodeReserved", detail=f"for {KIWI}/job"), "reserved")

    site.server.put(manifest("v1", "Pod", "p", {"namespace": MANGO}, spec={"containers": []}, status=status))

    assert [f"for {KIWI}/job" in one for one in site.names.leaks] == [True]


def test_a_reclaim_is_told_by_uid_and_queue_and_dra_has_the_name_for_those_who_may_read_it(tmp_path):
    pages = {}

    async def story(site: TeamSite) -> None:
        borrower = await borrow(site)
        before = {pod["metadata"]["uid"] for pod in site.pods_of(borrower)}
        job = site.submit("mango", "plain", 4)
        await site.pass_time(30)

        (victim,) = before - {pod["metadata"]["uid"] for pod in site.pods_of(borrower)}
        (pod,), hidden = site.pods_of(job), f"Job {job['metadata']['uid']} of queue second"
        assert says(site, "Pod", f"waiting for the eviction of {victim} of queue first (Reclaim)")
        assert says(site, "Event", f"Evicted pod {victim} of queue first to run")
        assert says(site, "Event", f"Preempted by pod {pod['metadata']['uid']} of queue second on node")
        assert hidden in site.names.texts["EvictionRecord"]
        asked = ("explain", "job", borrower["metadata"]["name"], "-n", KIWI, "-o", "wide", "-f")
        assert (
            f"for Job {MANGO}/{job['metadata']['name']} (Reclaim)" in dra(*asked, dump(site, tmp_path / "all.json")).out
        )
        assert f"for {hidden} (Reclaim)" in dra(*asked, dump(site, tmp_path / "own.json", KIWI)).out
        pages.update({"all.json": f">Job {MANGO}/{job['metadata']['name']}</a>", "own.json": hidden})

    (site := TeamSite(nodes=("n1", "n2"))).run(story)

    assert site.names.leaks == []
    for file, text in pages.items():
        with ServedView("-f", tmp_path / file) as view:
            assert text in view.ask("evictions").text


def test_a_reservation_is_told_by_uid_and_dra_jobs_has_the_name(tmp_path):
    async def story(site: TeamSite) -> None:
        site.submit("quince", "bare", 1)
        await site.pass_time(10)
        large = site.submit("kiwi", "plain", 4)
        await site.pass_time(30)
        site.submit("mango", "plain", 1)
        await site.pass_time(20)

        assert says(site, "Pod", f"reserved for Job {large['metadata']['uid']} of queue first")
        listed = dra("jobs", "-n", MANGO, "-o", "json", "-f", dump(site, tmp_path / "all.json")).out
        assert f"reserved for Job {KIWI}/{large['metadata']['name']}" in listed

    # With evictions, the room would be lent.
    site = TeamSite(nodes=("n1",), DRA_RESERVATION_SECONDS="0", DRA_EVICTION="off")
    site.set_quotas(quince=1, mango=0)
    site.run(story)

    assert site.names.leaks == []


@pytest.mark.parametrize(
    ("trait", "text"), [("guarded", "refused the eviction of uid-"), ("budget", "PodDisruptionBudget uid-")]
)
def test_what_protects_another_teams_pod_is_told_without_its_names(trait, text):
    async def story(site: TeamSite) -> None:
        await borrow(site, trait)
        site.submit("mango", "gang", 2)
        await site.pass_time(90)

    site = TeamSite(nodes=("n1", "n2"))
    # Above its quota, a job has no right against a budget.
    site.set_quotas(kiwi=0, mango=0)
    site.run(story)

    assert site.names.leaks == []
    assert says(site, "Pod", text)


def test_the_selector_of_another_teams_pod_is_not_quoted():
    async def story(site: TeamSite) -> None:
        site.submit("kiwi", "apart", 1)
        await site.pass_time(10)
        site.submit("mango", "gang", 1)
        await site.pass_time(30)

    (site := TeamSite(nodes=("n1",))).run(story)

    assert site.names.leaks == []
    assert says(site, "PodGroup", "of queue first keeps it out of kubernetes.io/hostname=n1")


def test_a_collision_names_neither_pod_to_the_other_team():
    async def story(site: TeamSite) -> None:
        site.submit("kiwi", "bare", 4)
        await asyncio.sleep(5)
        site.submit("mango", "stranger", 4)
        await asyncio.sleep(30)

    (site := TeamSite(nodes=("plugin",))).run(story)

    assert site.names.leaks == []
    assert says(site, "Event", "collides with pod uid-")


@pytest.mark.parametrize(("is_started", "counted"), [(True, 0), (False, 1)])
def test_the_next_scheduler_finds_the_awaited_pod_of_another_namespace(is_started, counted):
    """An eviction counts for the back-off only if the job that it was for does not start."""

    async def story(site: TeamSite) -> None:
        await borrow(site)
        pod = site.submit("mango", "bare", 4)
        await asyncio.sleep(4)
        (record,) = site.stored.of("EvictionRecord").values()
        assert record["spec"]["awaitedStart"]["pods"] == [pod["metadata"]["uid"]]

        site.replica.kill()
        if not is_started:
            site.stored.delete(pod, 0)
        await site.start()
        await asyncio.sleep(30)
        await site.pass_time(60)

        (record,) = site.stored.of("EvictionRecord").values()
        assert (len(record["spec"].get("evictions", ())), record["spec"].get("awaitedStart")) == (counted, None)

    (site := TeamSite(nodes=("n1", "n2"))).run(story)

    assert site.names.leaks == []


def test_a_victim_that_has_gone_is_told_as_before_while_others_are_awaited():
    async def story(site: TeamSite) -> None:
        site.set_quotas(kiwi=0)
        borrower = site.submit("kiwi", "plain", 2, pods=2)
        await site.pass_time(20)
        first, second = site.pods_of(borrower)
        job = site.submit("mango", "bare", 4)
        await asyncio.sleep(10)

        def told() -> str:
            return site.stored.get("Pod", MANGO, job["metadata"]["name"])["status"]["conditions"][0]["message"]

        before = told()
        site.stored.delete(first, 0)
        await asyncio.sleep(10)

        assert all(f"{pod['metadata']['uid']} of queue first" in before for pod in (first, second))
        assert told() == before

    TeamSite(nodes=("n1",)).run(story)

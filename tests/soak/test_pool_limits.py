"""A NodePool is over its limits, by a replacement or because they were lowered, or its budget forbids a merge.

A pod that would not come back keeps its machine, and a drifted one waits for its jobs.
"""

from asyncio import sleep

import pytest

from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.manifests import GPU, manifest, reference
from dra_histories.plans import Step, Wish
from dra_kube.api import MERGE_PATCH, Json
from dra_scheduling.inventory.replacements import OVER_LIMITS
from dra_soak.cluster_objects import MACHINE_GPUS, instance_type, node_pool
from dra_soak.plans import SoakPlan
from dra_soak.planted import PLANTED
from dra_soak.play import play
from dra_soak.small_site import SmallSite

PODS = "/api/v1/namespaces/default/pods"
PROTECTED = {"metadata": {"annotations": {"karpenter.sh/do-not-disrupt": "true"}}}
SMALL = 7
DRIFT = {"metadata": {"labels": {"example.com/edition": "1"}}}


def pool_site(machines: int) -> SmallSite:
    site, pool = SmallSite(gpus=0, DRA_LEASE_SECONDS="60"), node_pool(machines)
    del site.replicas[1]
    pool["spec"]["disruption"]["consolidateAfter"] = "Never"
    site.server.put(instance_type())
    site.server.put(pool)
    return site


def movable(site: SmallSite) -> Json:
    """Return the metadata of a pod that never ends, and that is replaced."""
    site.server.put(app := manifest("v1", "ReplicationController", "app", {"namespace": "default"}))
    return {"ownerReferences": [reference(app)], "labels": {"dra-scheduler.dev/serves": "false"}}


def edit_pool(site: SmallSite, spec: Json) -> None:
    site.server.call("PATCH", site.server.path_of(node_pool(1)), {"spec": spec}, MERGE_PATCH)


def machines(site: SmallSite) -> dict[str, Json]:
    return {name: one for (_, name), one in site.server.objects("nodes").items() if name != "node"}


def excess(pool: Json) -> str:
    return next((one["reason"] for one in pool["status"]["conditions"] if one["type"] == "OverLimits"), "")


def excess_now(site: SmallSite) -> str:
    return excess(*site.server.objects("nodepools").values())


@pytest.mark.parametrize("is_protected", [False, True])
def test_no_other_scheduler_can_use_a_replacement_over_the_limit_so_that_it_can_go(*, is_protected: bool) -> None:
    async def story(site: SmallSite) -> None:
        site.put_pod("p", 1, 0, movable(site), {})
        await sleep(30)
        (old,) = machines(site)
        seen: list[Json] = []

        def note(change) -> None:
            if change.kind.kind == "Node" and change.after and change.after["metadata"]["name"] != old:
                if not seen:
                    site.loop.call_soon(site.server.call, "PATCH", f"{PODS}/p", PROTECTED, MERGE_PATCH)
                seen.append(change.after["spec"])

        site.server.store.listeners.append(note)
        edit_pool(site, {"template": {"metadata": DRIFT["metadata"] | (PROTECTED["metadata"] if is_protected else {})}})
        await sleep(90)
        assert seen
        assert all(one.get("unschedulable") or "unregistered" in str(one.get("taints")) for one in seen)
        assert list(machines(site)) == [old]
        assert not machines(site)[old]["spec"].get("taints")
        assert not excess_now(site)

    pool_site(1).run(story)


def test_a_replacement_is_opened_once_the_old_node_goes() -> None:
    async def story(site: SmallSite) -> None:
        site.put_pod("p", 1, 0, movable(site), {})
        await sleep(30)
        (old,) = machines(site)
        reasons: set[str] = set()
        site.server.store.listeners.append(lambda one: one.kind.kind == "NodePool" and reasons.add(excess(one.after)))
        edit_pool(site, {"template": DRIFT})
        await sleep(90)
        ((name, new),) = machines(site).items()
        assert name != old
        assert not new["spec"].get("unschedulable")
        assert OVER_LIMITS not in new["metadata"].get("annotations", {})
        assert reasons == {"", "NodesLeaving"}

    pool_site(1).run(story)


def closed_machines(site: SmallSite) -> list[str]:
    return [name for name, one in machines(site).items() if one["spec"].get("taints")]


def test_a_drifted_machine_stays_closed_across_a_restart_and_goes_after_its_job() -> None:
    async def story(site: SmallSite) -> None:
        site.add_pod("first")
        await sleep(30)
        (old,) = machines(site)
        edit_pool(site, {"template": DRIFT})
        await sleep(30)
        site.replicas[0].kill()
        site.replicas[0].start()
        site.add_pod("second")
        await sleep(120)
        assert (site.bound(), closed_machines(site), len(machines(site))) == ({"first", "second"}, [old], 2)
        (said,) = (one["message"] for one in site.server.objects("events").values() if one["reason"] == "NodeClosed")
        assert said.endswith("(Drifted): the template of NodePool pool has changed; it goes once its jobs have ended")

        site.remove_pod("first")
        await sleep(60)
        assert (site.bound(), old in machines(site)) == ({"second"}, False)

    pool_site(2).run(story)


def test_a_closed_machine_takes_the_member_that_its_gang_has_lost_and_no_later_pod() -> None:
    async def story(site: SmallSite) -> None:
        meta, spec = {"namespace": "default"}, {"parallelism": 2, "completions": 2, "backoffLimit": 6, "template": {}}
        site.server.put(manifest("scheduling.run.ai/v2alpha2", "PodGroup", "gang", meta, spec={"minMember": 2}))
        site.server.put(job := manifest("batch/v1", "Job", "train", meta, spec=spec))
        member = {"annotations": {"pod-group-name": "gang"}, "ownerReferences": [reference(job)]}
        for name in ("stays", "leaves"):
            site.put_pod(name, 1, 0, member, {})
        await sleep(30)
        edit_pool(site, {"template": DRIFT})
        await sleep(30)
        assert (site.bound(), len(closed_machines(site))) == ({"stays", "leaves"}, 1)

        site.remove_pod("leaves")
        await sleep(1)
        site.put_pod("next", 1, 0, member, {})
        await sleep(2)
        assert site.bound() == {"stays", "next"}
        await sleep(15)
        site.add_pod("later")
        await sleep(30)
        assert (site.bound(), len(closed_machines(site))) == ({"stays", "next"}, 1)

    pool_site(1).run(story)


def test_under_a_lowered_limit_only_empty_nodes_go_and_only_as_many_as_needed() -> None:
    async def story(site: SmallSite) -> None:
        for name in "abc":
            site.add_pod(name, MACHINE_GPUS)
        await sleep(30)
        edit_pool(site, {"limits": {"nodes": None, GPU: str(2 * MACHINE_GPUS)}})
        site.add_pod("d", MACHINE_GPUS)
        await sleep(60)
        assert (site.bound(), len(machines(site)), excess_now(site)) == (set("abc"), 3, "NodesInUse")

        for name in "dcb":
            site.remove_pod(name)
        await sleep(90)
        assert (site.bound(), len(machines(site)), excess_now(site)) == ({"a"}, 2, "")

    pool_site(3).run(story)


def priced_type(name: str, gpus: int, price: str) -> dict:
    found = instance_type()
    found["metadata"] = {"name": name, "uid": name}
    found["spec"]["offerings"][0]["price"] = price
    found["spec"]["devices"]["groups"][0]["count"] = gpus
    return found


def types_of(site: SmallSite) -> list[str]:
    claims = site.server.objects("nodeclaims").values()
    return [one["metadata"]["labels"]["node.kubernetes.io/instance-type"] for one in claims]


@pytest.mark.parametrize("restart_after", [None, 1])
def test_small_nodes_become_one_once_the_budget_allows_it(restart_after) -> None:
    site, pool = SmallSite(gpus=0, DRA_LEASE_SECONDS="60"), node_pool(20)
    del site.replicas[1]
    pool["spec"]["disruption"]["budgets"] = [{"nodes": "10%"}]
    for one in (priced_type("one", 1, "2"), pool):
        site.server.put(one)
    of_app = movable(site)

    async def story(site: SmallSite) -> None:
        names = {f"p{number}" for number in range(SMALL)}
        for name in sorted(names):
            site.put_pod(name, 1, 0, of_app, {})
        await sleep(20)
        site.server.put(priced_type("eight", 8, "10"))
        await sleep(60)
        assert (site.bound(), types_of(site)) == (names, ["one"] * SMALL)
        said = [one for one in site.server.objects("events").values() if one["reason"] == "Unconsolidatable"]
        assert "merging 6 nodes would cost 10 instead of 12 an hour, but the budgets of NodePool pool" in str(said)

        opened = {"spec": {"disruption": {"budgets": [{"nodes": "100%"}]}}}
        site.server.call("PATCH", site.server.path_of(pool), opened, MERGE_PATCH)
        replaced: set[str] = set()
        for second in range(150):
            await sleep(1)
            if second == restart_after:
                site.replicas[0].kill()
                site.replicas[0].start()
            for name in sorted(names - replaced - {name for _, name in site.server.objects("pods")}):
                replaced.add(name)
                site.put_pod(f"{name}-next", 1, 0, of_app, {})
        assert (site.bound(), types_of(site)) == ({f"{name}-next" for name in names}, ["eight"])

    site.run(story)


def test_the_soak_finds_a_machine_that_is_consolidated_under_a_bare_pod() -> None:
    wishes = (Wish("filler", "Pod", "a", gpus=4), Wish("bare", "Pod", "a"))
    steps = (Step(5, "submit", "filler"), Step(10, "submit", "bare"), Step(90, "delete", "filler"))
    plan = SoakPlan(0, (NodeSet("n0", 4, has_dra=True, rack=1),), (QueueSet("a", 8),), wishes, steps, machines=1)

    assert play(plan).violation is None
    with PLANTED["consolidated-bare-pod"].patched():
        assert "which does not come back" in play(plan).violation.text

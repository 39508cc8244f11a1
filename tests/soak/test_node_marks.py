"""The annotations that keep autoscalers from removing a node, here one that is reserved for the pod `large`."""

from asyncio import sleep

import pytest

from dra_histories.manifests import manifest
from dra_kube.api import MERGE_PATCH, Json
from dra_soak.small_site import SmallSite

KARPENTER, AUTOSCALER = "karpenter.sh/do-not-disrupt", "cluster-autoscaler.kubernetes.io/scale-down-disabled"
HELD, PROTECTED = "dra-scheduler.dev/held", "dra-scheduler.dev/protected"
MARKED = {KARPENTER: "true", AUTOSCALER: "true", HELD: f"{AUTOSCALER},{KARPENTER}"}


def annotations(site: SmallSite) -> Json:
    return site.server.objects("nodes")["", "node"]["metadata"].get("annotations", {})


def annotate(site: SmallSite, changes: Json) -> None:
    site.server.call("PATCH", "/api/v1/nodes/node", {"metadata": {"annotations": changes}}, MERGE_PATCH)


async def reserve(site: SmallSite) -> None:
    site.add_pod("small", 1, activeDeadlineSeconds=3000, restartPolicy="Never")
    await sleep(5)
    site.start_pod("small")
    site.add_pod("large", 4)
    await sleep(60)
    assert site.server.objects("holdsets")


def play(story, **settings: str) -> None:
    SmallSite(DRA_RESERVATION_SECONDS="30", **settings).run(story)


@pytest.mark.parametrize(
    ("before", "meanwhile", "left"),
    [
        ({}, {}, {}),
        ({KARPENTER: "true"}, {}, {KARPENTER: "true"}),
        ({AUTOSCALER: "false"}, {}, {AUTOSCALER: "false"}),
        ({}, {KARPENTER: "false"}, {KARPENTER: "false"}),
        ({}, {AUTOSCALER: None}, {}),
        ({}, {HELD: None}, {KARPENTER: "true", AUTOSCALER: "true"}),
        ({KARPENTER: "true", PROTECTED: "true"}, {}, {KARPENTER: "true", PROTECTED: "true"}),
    ],
)
def test_marks_last_as_long_as_the_hold_and_those_of_others_stay(before: Json, meanwhile: Json, left: Json) -> None:
    async def story(site: SmallSite) -> None:
        annotate(site, before)
        await reserve(site)
        annotate(site, meanwhile)
        await sleep(1)
        assert annotations(site) | {HELD: ""} == MARKED | left | {HELD: ""}
        site.remove_pod("large")
        await sleep(15)
        assert annotations(site) == left

    play(story)


@pytest.mark.parametrize("is_over", [False, True])
def test_the_next_leader_keeps_the_marks_without_a_gap_or_ends_them(*, is_over: bool) -> None:
    async def story(site: SmallSite) -> None:
        await reserve(site)
        seen = [annotations(site)]
        site.server.store.listeners.append(lambda one: one.kind.kind == "Node" and seen.append(annotations(site)))
        site.replicas[0].kill()
        if is_over:
            site.remove_pod("large")
        await sleep(60)
        assert seen == ([MARKED, {}] if is_over else [MARKED])

    play(story)


def test_the_rest_of_a_gang_keeps_its_nodes_while_the_place_of_a_member_is_held() -> None:
    async def story(site: SmallSite) -> None:
        site.server.call("PATCH", "/api/v1/nodes/node", {"spec": {"providerID": "cloud://1"}}, MERGE_PATCH)
        site.put_node("other", 2, {})
        site.server.put(
            manifest("scheduling.run.ai/v2alpha2", "PodGroup", "gang", {"namespace": "default"}, spec={"minMember": 2})
        )
        owner = {"apiVersion": "example.com/v1", "kind": "Trainer", "name": "gang", "uid": "1", "controller": True}
        member = {"annotations": {"pod-group-name": "gang"}, "ownerReferences": [owner]}
        for name, gpus in (("stays", 4), ("leaves", 2)):
            site.put_pod(name, gpus, 0, member, {})
        await sleep(5)
        assert (site.bound(), annotations(site)) == ({"stays", "leaves"}, {})
        site.remove_pod("leaves")
        await sleep(5)
        assert annotations(site) == MARKED
        site.put_pod("next", 2, 0, member, {})
        await sleep(50)
        assert (site.bound(), annotations(site)) == ({"stays", "next"}, {})

    play(story)


def test_a_pod_that_leaves_its_gang_without_a_change_of_its_own_keeps_its_node_no_longer() -> None:
    async def story(site: SmallSite) -> None:
        site.server.call("PATCH", "/api/v1/nodes/node", {"spec": {"providerID": "cloud://1"}}, MERGE_PATCH)
        site.put_node("other", 2, {})
        meta = {"namespace": "default", "annotations": {"kai.scheduler/batch-min-member": "2"}}
        site.server.put(manifest("batch/v1", "Job", "gang", meta, spec={"parallelism": 2, "completions": 2}))
        uid = site.server.objects("jobs")["default", "gang"]["metadata"]["uid"]
        owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "gang", "uid": uid, "controller": True}
        for name, gpus in (("stays", 4), ("leaves", 2)):
            site.put_pod(name, gpus, 0, {"ownerReferences": [owner]}, {})
        await sleep(5)
        site.remove_pod("leaves")
        await sleep(5)
        assert annotations(site) == MARKED
        patch = {"metadata": {"annotations": None}}
        site.server.call("PATCH", "/apis/batch/v1/namespaces/default/jobs/gang", patch, MERGE_PATCH)
        await sleep(15)
        assert (site.bound(), annotations(site)) == ({"stays"}, {})

    play(story)


def test_marks_end_when_their_settings_are_turned_off() -> None:
    async def story(site: SmallSite) -> None:
        annotate(site, MARKED | {PROTECTED: "true"})
        await reserve(site)
        assert annotations(site) == {}

    play(story, DRA_MARK_HELD_NODES="false", DRA_NODECLAIMS="off")

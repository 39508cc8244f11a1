"""The whole operator on objects with a field that it does not know."""

import asyncio

import pytest

from dra_builders.foreign_jobs import other_group
from dra_builders.shorthand import merged
from dra_histories.manifests import NAMESPACE
from dra_soak.small_site import SmallSite


@pytest.mark.parametrize("is_accepted", [False, True])
def test_listed_and_watched_groups_keep_only_their_own_pods_waiting(is_accepted):
    site = SmallSite(DRA_FEATURE_GATES="ignore:PodGroup.spec.future=true" if is_accepted else "")

    def put_group(name, **spec):
        group = other_group("scheduling.run.ai/v2alpha2", name, minMember=1, **spec)
        site.server.put(merged(group, {"metadata": {"namespace": NAMESPACE}}))

    def submit(name):
        put_group(name, future=1)
        site.put_pod(name, 1, 0, {"annotations": {"pod-group-name": name}}, {})

    async def story(_):
        submit("watched")
        site.add_pod("other")
        await asyncio.sleep(20)
        assert site.bound() == ({"listed", "watched", "other"} if is_accepted else {"other"})
        assert site.replicas[0].problems() == ()

        put_group("listed")
        await asyncio.sleep(20)
        assert "listed" in site.bound()

    submit("listed")
    site.run(story)

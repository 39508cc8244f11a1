"""A pod whose Bindings to the nodes of the heaviest NodePool are denied starts in another one."""

from http import HTTPStatus

import pytest

from dra_cluster.faults import Match, answer
from dra_cluster.machines import POOLS
from dra_cluster.proxy import Proxy
from dra_cluster.scene import Scene


@pytest.mark.parametrize("gpus", [1, 0], ids=["by the binder", "by the scheduler"])
def test_the_second_machine_is_of_the_sound_pool_and_the_first_one_goes(scene: Scene, proxy: Proxy, gpus: int) -> None:
    scene.open_pool(weight=1)
    scene.machine("gpus", scene.group("gpu", 1))
    sound, heavy = scene.api.get(POOLS, scene.pool), Scene(scene.world)
    heavy.pool = scene.world.named("heavy")
    spec = sound["spec"] | {"weight": 10}
    scene.api.create(
        {"apiVersion": sound["apiVersion"], "kind": "NodePool", "metadata": {"name": heavy.pool}, "spec": spec}
    )
    to_heavy = Match(method="POST", path="/binding", body=heavy.pool)

    try:
        with proxy.disturbed(to_heavy, answer(HTTPStatus.FORBIDDEN)):
            scene.pod("p", *[scene.wants("gpu")] * gpus, limits={"cpu": 1})
            heavy.claim_of("p")

            assert scene.runs("p", seconds=180) == scene.nodes()
            scene.world.mirror.until(lambda: not heavy.claims(), "the first machine to go", seconds=120)
    finally:
        heavy.leave()

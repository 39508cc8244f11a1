"""What the second release's writer and index could do still works, and warns."""

import pytest

from dra_operating.machines import NODE_CLAIMS, NODES, TERMINATION, Machines
from dra_operating.provider_rigs import node_of
from dra_operator.roles.kwok.node_index import NodeIndex
from dra_operator.roles.kwok.writer import KwokWriter
from dra_operator.watch.cache import Cache
from dra_scheduling.inventory.capacity_reservations import machines_in_use
from dra_scheduling.wire import read

CLAIM = f"{NODE_CLAIMS}/n"


async def test_the_writer_takes_a_node_claim_through_its_life():
    world = Machines()
    world.claim()
    writer = KwokWriter(world.server)

    async def call(method, *arguments):
        with pytest.warns(DeprecationWarning, match=f"{method} of KwokWriter"):
            return await getattr(writer, method)(read(world.get(CLAIM)), *arguments)

    await call("decide", {"a": "b"})
    await call("show", {"providerID": "kwok://n"})
    claim = read(world.get(CLAIM))
    assert (claim.metadata.labels, claim.status.provider_id) == ({"a": "b"}, "kwok://n")
    assert (await call("uid_of_node"), await call("is_name_taken")) == (None, False)
    world.server.put(f"{NODES}/n", node_of("n", "other://n"))
    assert (await call("uid_of_node"), await call("is_name_taken")) == (None, True)
    node = world.server.put(f"{NODES}/n", node_of("n", "kwok://n"))
    assert await call("uid_of_node") == node["metadata"]["uid"]
    await call("delete_claim")
    await call("release")
    left = read(world.get(CLAIM)).metadata
    assert (left.is_deleting, list(left.finalizers)) == (True, [TERMINATION])


def test_the_index_counts_machines():
    world, cache = Machines(), Cache()
    world.claim()
    labels = {
        "node.kubernetes.io/instance-type": "small",
        "topology.kubernetes.io/zone": "a",
        "karpenter.sh/capacity-type": "reserved",
    }
    claim = read(world.server.edit(CLAIM, {"metadata": {"labels": labels}}))
    cache.put(claim)
    with pytest.warns(DeprecationWarning, match="machines_in_use of NodeIndex"):
        assert NodeIndex(cache).machines_in_use() == machines_in_use([claim], []) != machines_in_use([], [])

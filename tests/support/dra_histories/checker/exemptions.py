"""Room that looks free, and that a job cannot expect at this moment. Each exemption names its nodes and queues."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from dra_histories.checker import events as ev
from dra_histories.checker.asks import Ask
from dra_histories.checker.books import Books, Gang, Member, gpus


class Exemption(NamedTuple):
    """The `nodes` are closed, and the `pods` count as if they ran."""

    cause: str
    nodes: Sequence[str] = ()
    pods: Sequence[Member] = ()


def exemptions(books: Books, ask: Ask, unknown_holders: dict[str, Gang]) -> Iterator[Exemption]:
    def around(nodes: list[str]) -> list[str]:
        # The place of an exclusive LWS closes its rack to other ones.
        racks = {books.nodes[one].rack for one in nodes if ask.job.is_lws and one in books.nodes}
        return [*nodes, *(one.name for one in books.nodes.values() if one.rack in racks)]

    if leaving := [one for one in books.pods.values() if one.node and one.is_leaving]:
        pods = [one for one in leaving if not books.nodes[one.node].is_dead or one.gang.workload.is_lws]
        yield Exemption("a pod terminates in its room", pods=pods)
    if promised := books.promised:
        yield Exemption("its room is promised", around([one.nomination[1] for one in promised]), promised)
    if places := books.held.places:
        charges = [_charge(one.queue, one.gpus) for one in places]
        yield Exemption("a place is held in its room", around([one.node for one in places]), charges)
    if unknown_holders:
        charges = [_charge(one.workload.queue, gpus(one.members)) for one in {*unknown_holders.values()}]
        yield Exemption("its room is reserved for an incomplete job", [*unknown_holders], charges)
    if troubled := troubled_nodes(books):
        yield Exemption("its node rejects pods or has a collision", troubled)


def troubled_nodes(books: Books) -> list[str]:
    nodes = dict.fromkeys(pod.node for _, pod in books.rejected)
    rejecting = (one for one in nodes if books.keeps_rejecting(lambda _, pod, node=one: pod.node == node))
    return [*rejecting, *(one.node for one in books.colliding)]


def _charge(queue: str, amount: float) -> Member:
    """Return a pod that is on no node, and counts against the queue's limit and quota."""
    job = ev.Submitted("", queue, is_system=True)
    return Member(ev.Created("", "", "", amount), Gang("", ev.Needs("", {}), job))

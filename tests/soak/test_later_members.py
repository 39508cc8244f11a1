"""New nodes for pods that their controller creates only once a leader runs."""

from dra_histories.checker.events import Bound, NodeSet
from dra_histories.plans import Step, Wish
from dra_soak.plans import FIRST_MIXED, SoakPlan
from dra_soak.play import play


def test_a_node_is_made_for_the_workers_alone_if_their_leader_has_room() -> None:
    lws = Wish("lws", "LWS", size=4, is_staged=True)
    nodes, settings = (NodeSet("n0", 1, has_dra=True),), (("DRA_LEASE_SECONDS", "90"),)

    outcome = play(
        SoakPlan(FIRST_MIXED, nodes, (), (lws,), (Step(20, "submit", "lws"),), machines=1, settings=settings)
    )

    assert outcome.violation is None
    assert sum(isinstance(one, Bound) and one.pod.startswith("lws") for _, one in outcome.history) == 4

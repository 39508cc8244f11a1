"""Which writes a replica may make, from one term to the next."""

import pytest

from dra_operating.clock import ManualClock
from dra_operator.api.leader_election import Leadership
from dra_operator.roles.scheduler.leadership.term import Term


class Replica:
    def __init__(self):
        self.clock = ManualClock()
        self.leadership = Leadership("scheduler", lambda _: self.term.advance(), self.clock)
        self.term = Term(self.leadership)

    def decide(self):
        self.leadership.take(until=self.clock() + 10)
        assert self.term.end_takeover(self.term.number)
        self.term.begin_decisions()
        return self.term.of_decisions()

    def rights(self):
        return self.term.is_leading(), self.term.has_taken_over(), self.term.of_decisions()()


def test_rights_come_with_the_lease_the_takeover_and_the_first_decisions():
    replica = Replica()
    assert replica.rights() == (False, False, False)
    replica.leadership.take()
    assert replica.rights() == (True, False, False)
    replica.term.end_takeover(replica.term.number)
    assert replica.rights() == (True, True, False)
    replica.term.begin_decisions()
    assert replica.rights() == (True, True, True)


def test_all_rights_end_with_the_lease_even_before_that_is_announced():
    replica = Replica()
    replica.decide()
    replica.clock.advance(11)

    assert replica.rights() == (False, False, False)


def test_a_decision_of_an_earlier_term_is_never_written():
    replica = Replica()
    earlier = replica.decide()
    replica.clock.advance(11)
    later = replica.decide()

    assert (earlier(), later()) == (False, True)


def test_a_takeover_that_began_in_an_earlier_term_does_not_count():
    replica = Replica()
    replica.leadership.take()
    number = replica.term.number
    replica.leadership.step_back()
    replica.leadership.take()

    assert not replica.term.end_takeover(number)
    assert replica.rights() == (True, False, False)


@pytest.mark.parametrize("was_handed_over", [False, True])
def test_late_writes_are_revoked_by_the_takeover_unless_the_lease_was_handed_over(was_handed_over):
    replica = Replica()
    replica.leadership.was_handed_over = was_handed_over
    replica.leadership.take()
    assert replica.term.has_revoked_late_writes is was_handed_over
    replica.decide()
    assert replica.term.has_revoked_late_writes

"""The topology domains, such as zones, in which a pod may have a host of a plan.

A future node may still be in several. Each label that matters to a term is pinned when the host takes the pod, so
that the next pod can count this one. All other labels stay open for the provider.
"""

from collections.abc import Iterator, Sequence
from itertools import islice

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.requirements import HOSTNAME_LABEL, Requirement, on_new_nodes
from dra_scheduling.provisioning.hosts.labels import HostLabels, pinned
from dra_scheduling.provisioning.hosts.refusals import as_host_refusal
from dra_scheduling.provisioning.hosts.spec import Origin
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.provisioning.pod_requirements import Variant
from dra_scheduling.provisioning.topology.plan_topology import PlanTopology
from dra_scheduling.topology.node_sets import Partition

MOST_CHOICES = 256
"""So many combinations of domains are tried for one pod on one host."""
Question = str | Requirement
"""What has to be decided about a host: the value of a label, or whether it meets a requirement."""


def in_open_domains(
    host: HostLabels, asked: PendingPod, variant: Variant, topology: PlanTopology
) -> Iterator[Variant | Refusal]:
    """Yield, for each choice of domains, the variant narrowed to it or its refusal: at least one, the best first."""
    choices = DomainChoices(asked, variant, topology)
    if host.spec.node is not None:
        return choices.decide(host, (), variant)
    if not topology.is_new(host) and not (choices.required or topology.selecting(asked.pod)):
        return iter((variant,))
    within = None if variant.requirements is None else host.within(variant.requirements)
    if within is None:
        # The rules about labels and offerings have the better reason.
        return iter((variant,))
    return islice(choices.decide(within, list(dict.fromkeys(choices.questions(within))), variant), MOST_CHOICES)


class DomainChoices:
    """A depth-first search over the open labels of a host, for one pod."""

    __slots__ = ("_asked", "_topology", "required")

    def __init__(self, asked: PendingPod, variant: Variant, topology: PlanTopology) -> None:
        self._asked, self._topology = asked, topology
        self.required = (*asked.domains, *variant.preferred)

    def questions(self, host: HostLabels) -> Iterator[Question]:
        """Yield what a term of the plan depends on once the pod is on the host."""
        topology = self._topology
        yield from (one.key for one in self.required)
        # A written NodeClaim cannot be pinned, and a preference is no reason to pass it over.
        can_pin = host.spec.origin is Origin.NEW
        yield from (one.domains.key for one in topology.selecting(self._asked.pod) if can_pin or one.is_required)
        if not topology.is_new(host):
            return
        for daemon, pod in topology.daemons(host):
            yield from (one for term in daemon.terms for one in term)
            yield from (one.domains.key for one in topology.selecting(pod))
        for partition in topology.spreads:
            yield from _inclusion_requirements(partition)
            if partition.key and any(topology.adds_domain(partition, one) for one in host.values(partition.key)):
                yield partition.key

    def decide(self, host: HostLabels, questions: Sequence[Question], variant: Variant) -> Iterator[Variant | Refusal]:
        """Yield the verdict on each way to answer the questions."""
        if not questions:
            refusal = self._topology.refusal(host, self._asked.pod, self.required)
            yield variant if refusal is None else as_host_refusal(refusal)
            return
        answers = self._answers(host, questions[0])
        for answer, narrowed in answers:
            yield from self.decide(narrowed, questions[1:], variant.within((answer,)))
        if not answers:
            yield from self.decide(host, questions[1:], variant)

    def _answers(self, host: HostLabels, question: Question) -> list[tuple[Requirement, HostLabels]]:
        """Return the possible answers, best first; none if there is nothing to decide."""
        if question == HOSTNAME_LABEL:
            return []
        if isinstance(question, str):
            ranks = {pinned(question, value): self._rank(question, value) for value in host.values(question)}
        else:
            ranks = dict.fromkeys(filter(None, (question, question.complement())), ())
        found = [(one, narrowed) for one in ranks if (narrowed := host.within((one,))) is not None]
        if len(found) == 1:
            return found if isinstance(question, str) else []
        return sorted(found, key=lambda answer: (ranks[answer[0]], answer[1].price))

    def _rank(self, key: str, value: str) -> tuple[int, ...]:
        """Prefer open domains, then those that the pod's followers can use, the emptiest, and those that exist."""
        asked, topology = self._asked, self._topology
        own = [one for one in (*asked.domains, *asked.preferred) if one.key == key]
        return (
            sum(not one.allows(value) for one in self.required if one.key == key),
            -sum(one.reachable[value] for one in topology.selecting(asked.pod) if one.domains.key == key),
            sum(one.preference(value) for one in own),
            any(topology.adds_domain(one, value) for one in topology.spreads if one.key == key),
        )


def _inclusion_requirements(partition: Partition) -> Iterator[Requirement]:
    """Yield the requirements that decide whether a node takes part in a spread."""
    yield from (pinned(key, value) for key, value in partition.node_selector)
    for term in partition.affinity.node_selector_terms if partition.affinity is not None else ():
        yield from on_new_nodes(term) or ()

"""Takes the steps of a disruption in a `Fleet`, and brings up the replacements."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from dra_cases.fleet import NOW, Fleet
from dra_scheduling.disruption import (
    AbandonDecision,
    Close,
    Create,
    DisruptionView,
    MarkClosed,
    MarkNodeClaim,
    Remove,
    Reopen,
    Stay,
    Step,
    WhatIfOptions,
    first_steps,
    next_decision,
    next_steps,
)
from dra_scheduling.inventory.replacements import CLOSED, DISRUPTION
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.nodeclaims.conditions import DISRUPTED_TAINT

RETRY_AFTER = "dra-scheduler.dev/disruption-retry-after"


class Api:
    """Takes steps as an API server would, and remembers them."""

    def __init__(self, fleet: Fleet) -> None:
        self.fleet = fleet
        self.taken: list[str] = []

    def begin(self) -> list[Step]:
        decision = next_decision(DisruptionView(self.fleet.cluster), WhatIfOptions(now=NOW))
        assert decision is not None
        return list(first_steps(decision, NOW))

    def steps(self, now: str = NOW) -> tuple[Step, ...]:
        return next_steps(DisruptionView(self.fleet.cluster), WhatIfOptions(now=now))

    def take(self, steps: Sequence[Step]) -> None:
        for step in steps:
            self._take(step)

    def settle(self, now: str = NOW) -> None:
        """Take one step at a time, forgetting the others, until nothing is left to be done."""
        for _ in range(50):
            steps = self.steps(now)
            if not steps:
                return
            self.take(steps[:1])
        raise AssertionError(f"no end: {self.taken[-5:]}")

    def _take(self, step: Step) -> None:
        cluster = self.fleet.cluster
        match step:
            case Create(claim=claim):
                self._note("create", claim)
                cluster.apply(replace(claim, metadata=replace(claim.metadata, uid=f"uid-{claim.name}")))
            case MarkNodeClaim(claim=claim, record=record):
                self._note("mark", claim)
                self._annotate(claim, {DISRUPTION: record.text})
            case MarkClosed(claim=claim, record=record):
                self._note("mark closed" if record else "mark open", claim)
                self._annotate(claim, {CLOSED: record.text if record else ""})
            case AbandonDecision(claim=claim, retry_after=until):
                self._note("give up", claim)
                self._annotate(claim, {DISRUPTION: "", RETRY_AFTER: until})
            case Remove(claim=claim):
                self._note("remove", claim)
                cluster.remove(NodeClaim, ObjectKey("", claim.name))
            case Stay(claim=claim):
                self._note("stay", claim)
            case Close(node=name) | Reopen(node=name):
                taints = (DISRUPTED_TAINT,) if isinstance(step, Close) else ()
                self.taken.append(f"{'close' if taints else 'reopen'} {name}")
                node = cluster.nodes[name].node
                cluster.apply(replace(node, spec=replace(node.spec, taints=taints)))

    def _annotate(self, claim: NodeClaim, changes: dict[str, str]) -> None:
        known = self.fleet.cluster.inventory.claims[claim.name]
        notes = {key: text for key, text in (known.metadata.annotations | changes).items() if text}
        self.fleet.cluster.apply(replace(known, metadata=replace(known.metadata, annotations=notes)))

    def _note(self, word: str, claim: NodeClaim) -> None:
        self.taken.append(f"{word} {claim.metadata.labels['karpenter.sh/nodepool']}/{claim.status.node_name or 'new'}")


def replacements(api: Api) -> Iterator[NodeClaim]:
    return (claim for claim in api.fleet.cluster.inventory.claims.values() if not claim.status.node_name)


def bring_up(api: Api) -> None:
    """Let every NodeClaim without a node be an initialized node of its cheapest type."""
    for claim in list(replacements(api)):
        types = next(one.values for one in claim.spec.requirements if one.key.endswith("instance-type"))
        notes = dict(claim.metadata.annotations)
        api.fleet.cluster.remove(NodeClaim, ObjectKey("", claim.name))
        api.fleet.node(claim.name.removeprefix("claim-"), types[0], name_of_claim=claim.name, notes=notes)

"""Refusals are values: a reason word, a sentence, and what change could help; folded into one line over all nodes."""

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from enum import IntFlag, auto
from functools import cache

import msgspec

from dra_scheduling.model.base import Value
from dra_scheduling.model.ids import ObjectKey

SHOWN_REASONS = 6
LONGEST_READ = 4_000
AT_THE_LIMIT = "within the search limit"
UNRECORDED = FOR_SHORT_TEXTS, FOR_THEIR_ORDER = "for short texts", "for their order"
"""The JSON names of fields that only the texts for people read. Recordings leave them out; no label has such a name."""
_CLAUSE = re.compile(r"(?:nodes fit:|;) on (\d{1,9}): ((?:[^;()]|\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)|[()])+)")
"""One part of `one_line`. Its brackets may hold semicolons, and selectors that are cut short."""


class ClusterEvent(IntFlag):
    """What kind of change in the cluster could turn a refusal into a fit."""

    NOTHING = 0
    NODE = auto()
    """A node is new, or its labels, taints, schedulability or allocatable changed."""
    ROOM = auto()
    """A pod left a node (cpu, memory, ports, pod count)."""
    DEVICES = auto()
    """A device became free."""
    SLICES = auto()
    """A ResourceSlice came, changed or went."""
    CLASSES = auto()
    """A DeviceClass came, changed or went."""
    CLAIMS = auto()
    """A ResourceClaim or PersistentVolumeClaim came, changed or went."""
    POD = auto()
    """The pod itself changed."""
    SUPPLY = auto()
    """A NodePool, InstanceType, DaemonSet or NodeClaim came, changed or went: another node could be made."""
    DOMAINS = auto()
    """A placed pod, a node, a namespace or a selector changed in a way that may open a topology domain."""
    VOLUMES = auto()
    """A storage object other than a claim changed, or a volume, capacity or attachment became free."""
    QUEUES = auto()
    """A Queue came, changed or went."""
    SHARES = auto()
    """The fair shares of queues changed."""
    VICTIMS = auto()
    """A PodDisruptionBudget, a bound pod or the consumers of a claim changed, so that other pods may be evicted."""
    MEMBERS = auto()
    """A member of a group was bound."""
    CHARGES = auto()
    """A queue is charged less than before."""
    NOMINATIONS = auto()
    """A nominated pod has lost its place."""

    # `Flag` takes a microsecond to look up a result, and each event that is observed needs several.
    def __or__(self, other: int) -> "ClusterEvent":
        if not other:
            return self
        return other if not self and type(other) is ClusterEvent else _event(int.__or__(self, other))

    def __and__(self, other: int) -> "ClusterEvent":
        return _event(int.__and__(self, other))


@cache
def _event(bits: int) -> ClusterEvent:
    return ClusterEvent(bits)


PASSING = ClusterEvent.ROOM | ClusterEvent.DEVICES
_BY_OTHER_PODS = frozenset(
    {"NodeReserved", "NodeHeldForGang", "PodAntiAffinityMismatch", "ExistingPodsAntiAffinity", "TopologySpreadSkew"}
)
"""These pass too, although neither room nor devices end them."""


class ReasonFacts(Value, frozen=True, kw_only=True):
    """What the writer of a message knows, so that no reader parses it. It stays true when text is put around that."""

    optional: str = ""
    """A part of the message that a short text may leave out or replace."""
    steps: str = ""
    """The part that counts search steps, for which people read `AT_THE_LIMIT`."""
    resource: str = ""
    """The resource of which a node has too little."""
    answer: str = ""
    """What a provider has said about a failed launch."""
    templates: tuple[ObjectKey, ...] = ()
    """The ResourceClaimTemplates from which claims are still to be made."""
    awaits_deletions: bool = False
    """Whether the pod only waits for the terminating pods of the node that it is nominated to."""


NO_FACTS = ReasonFacts()


class Refusal(msgspec.Struct, frozen=True, kw_only=True):
    """Why one node (or every node) does not take a pod.

    `message` holds nothing that differs from node to node, so that equal refusals fold into one; `found` is the
    one figure that may differ (for example the number of free devices), shown for the nearest miss. `details` say
    what else is true of that node, for example why matching devices were left out. `asides` are parts of the message,
    each at the end of brackets, that a line has once, however many of its reasons hold them.
    """

    reason: str
    message: str
    wake: ClusterEvent
    found: int | None = None
    found_text: str = ""
    details: tuple[str, ...] = ()
    asides: tuple[str, ...] = ()
    after_name: str = ""
    """The message to use after the name of a NodePool or NodeClaim, if `message` only suits a count of nodes."""
    queue: str = ""
    """The queue whose limit or quota refuses the pod, which may be an ancestor of its own."""
    facts: ReasonFacts = NO_FACTS

    @property
    def is_lasting(self) -> bool:
        """Whether a refusal of this kind stays when other pods end, and their holds."""
        return not (self.wake & PASSING or self.reason in _BY_OTHER_PODS)


class FoldedReason(msgspec.Struct, frozen=True, kw_only=True):
    """A refusal and on how many nodes it holds (0: it holds for the pod whatever the node)."""

    reason: str
    message: str
    nodes: int
    asides: tuple[str, ...] = ()
    queue: str = ""
    facts: ReasonFacts = msgspec.field(default=NO_FACTS, name=FOR_SHORT_TEXTS)
    is_lasting: bool = msgspec.field(default=False, name=FOR_THEIR_ORDER)


def fold(refusals: Iterable[Refusal], repeated: Iterable[tuple[Refusal, int]] = ()) -> tuple[FoldedReason, ...]:
    """Return one entry per distinct refusal, the one that holds on most nodes first, with the nearest miss's figure.

    `repeated` are more refusals, each with its number of nodes. One without nodes only says whether its like can pass.
    """
    every = tuple(refusals)
    # Nodes that look the same share one object, so that thousands of them are few.
    distinct = {id(refusal): refusal for refusal in every}
    counts: Counter[tuple[str, str]] = Counter()
    nearest: dict[tuple[str, str], Refusal] = {}
    counted = [(distinct[identity], nodes) for identity, nodes in Counter(map(id, every)).items()]
    counted += repeated
    passing = {(refusal.reason, refusal.message) for refusal, _ in counted if not refusal.is_lasting}
    for refusal, nodes in (one for one in counted if one[1]):
        key = (refusal.reason, refusal.message)
        counts[key] += nodes
        best = nearest.get(key)
        if best is None or _nearness(refusal) > _nearness(best):
            nearest[key] = refusal
    ordered = [
        (nearest[key], counts[key], key not in passing) for key in sorted(counts, key=lambda key: (-counts[key], key))
    ]
    return tuple(
        FoldedReason(
            reason=one.reason,
            message=_sentence(one),
            nodes=nodes,
            asides=one.asides,
            queue=one.queue,
            facts=one.facts,
            is_lasting=is_lasting,
        )
        for one, nodes, is_lasting in ordered
    )


def nearest_of(refusals: Iterable[Refusal]) -> Refusal:
    """Return the one of equal refusals that holds most nearly, or says most."""
    return max(refusals, key=_nearness)


def one_line(folded: tuple[FoldedReason, ...], nodes: int) -> str:
    """Return the sentence that a person reads on a pending pod: `0/5 nodes fit: on 3: Insufficient cpu; ...`."""
    whole_pod = [reason.message for reason in folded if reason.nodes == 0]
    if whole_pod:
        return without_repeated_hints("; ".join(whole_pod), folded)
    if not nodes:
        return "0/0 nodes fit: the cluster has no nodes"
    shown = [f"on {reason.nodes}: {reason.message}" for reason in folded[:SHOWN_REASONS]]
    rest = sum(reason.nodes for reason in folded[SHOWN_REASONS:])
    if rest:
        shown.append(f"on {rest}: {len(folded) - SHOWN_REASONS} other reasons")
    return without_repeated_hints(f"0/{nodes} nodes fit: {'; '.join(shown)}", folded)


def read_line(stored: str) -> list[tuple[int, str]]:
    """Return the nodes and the message of each reason in a stored condition, which holds only `one_line`."""
    return [(int(nodes), message) for nodes, message in _CLAUSE.findall(stored[:LONGEST_READ])]


def without_repeated_hints(text: str, reasons: Iterable[FoldedReason]) -> str:
    """Return a line that was made of these reasons without the repetitions of their asides."""
    for aside in dict.fromkeys(aside for reason in reasons for aside in reason.asides):
        # With the bracket, since a selector may go on where another one ends.
        head, found, tail = text.partition(f"{aside})")
        text = head + found + tail.replace(f"{aside})", ")")
    return text


def without_steps(text: str, reasons: Iterable[Refusal | FoldedReason]) -> str:
    """Return a text that was made of these reasons without their counts of search steps."""
    for steps in filter(None, (one.facts.steps for one in reasons)):
        text = text.replace(steps, AT_THE_LIMIT)
    return text


def in_short(texts: Sequence[str], most: int, separator: str = ", ") -> str:
    """Return the first few texts, and the number of the others."""
    left = len(texts) - most
    rest = f"{separator.removeprefix(',')}and {left} more" if left > 0 else ""
    return separator.join(texts[:most]) + rest


def _nearness(refusal: Refusal) -> tuple[int, int, tuple[str, ...]]:
    """Return what tells two equal refusals apart, whatever order they come in: one with remarks says more."""
    return refusal.found or 0, len(refusal.details), refusal.details


def _sentence(refusal: Refusal) -> str:
    found = () if refusal.found is None else (refusal.found_text.format(found=refusal.found),)
    remarks = "; ".join((*found, *refusal.details))
    text = f"{refusal.message} ({remarks})" if remarks else refusal.message
    # Selectors and names may hold line breaks, and a condition or a table row is one line.
    return " ".join(text.split())

"""The answer to "why does it wait": the cause, when it will start, and what would help.

`dra explain` and the web view open with it, and show the tables of an `Explanation` afterwards.
"""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from dra_reports.explain.advice import Remedy
from dra_reports.explain.position_rows import PositionRow
from dra_reports.status.group_status import PENDING
from dra_reports.waits.phrases import EACH_POD, ONE_POD
from dra_scheduling.cycle.allocate import WAITING_FOR_VICTIMS
from dra_scheduling.cycle.nodes.nomination_messages import NOMINATED
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.model.base import Value
from dra_scheduling.model.metadata.wait_reason import WaitOutlook
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.quota_waits import QuotaWait

UNDECIDED = "the scheduler has not decided yet"
UNKNOWN_START, UNTIL_MENDED = "unknown", "not before that is changed"
ONCE_FREE = "once that room is free"
NOT_ON_THESE_NODES = "not on the nodes as they are"
ONCE_READY = "when its new node is ready"
NEXT_ATTEMPT = "at the scheduler's next attempt"
STARTS = {WaitOutlook.NEEDS_CHANGE: UNTIL_MENDED, WaitOutlook.NEEDS_OTHER_NODES: NOT_ON_THESE_NODES}
PLACED = (NOMINATED, WAITING_FOR_VICTIMS)
WAIT = "wait: "
JUST_WAIT = f"{WAIT}it is expected to start without any change"


class WaitSummary(Value, frozen=True, kw_only=True, omit_defaults=False):
    """Why the `subject` waits, in phrases for people.

    With any one of the `remedies` it would start; with `is_for_next_pod`, only the next of its independent pods.
    `first_step` removes the cause, but is not known to be enough. `no_remedy` says that the trials found none.
    The `note` says what has to be recreated for the remedies.
    """

    subject: str
    cause: str
    reason: str = PENDING
    """The `cause` as the word that lists have."""
    start: str = UNKNOWN_START
    remedies: tuple[Remedy, ...] = ()
    is_for_next_pod: bool = False
    first_step: str = ""
    no_remedy: str = ""
    hint: str = ""
    """For a user for whom no remedy can be tried: what may let the job start sooner."""
    note: str = ""
    warnings: tuple[str, ...] = ()
    within_quota: QuotaWait | None = None
    above_quota: str = ""
    queue: str = ""
    """Its queue and what that holds, for a user who may not list the Queues."""
    details: str = ""
    """For that user, the scheduler's whole message, unless that is the `cause`."""

    fits_on: str = ""
    """The nodes that would take it at the scheduler's next attempt."""

    @property
    def may_wait(self) -> bool:
        """Whether the job needs no change, and its remedies only let it start sooner."""
        return self.first_step.startswith(WAIT)

    @property
    def rows(self) -> Iterator[tuple[str, str]]:
        """The labels and their texts, in the order in which they are shown."""
        yield "Why", self.cause
        if wait := self.within_quota:
            yield "Quota", f"within it; {wait.detail} ({wait.cause.value}: {wait.remedy})"
        elif self.above_quota:
            yield "Quota", f"above it; {self.above_quota}"
        yield from ((label, text) for label, text in (("Details", self.details), ("Queue", self.queue)) if text)
        yield "Start", self.start
        step, label = ("Would help", "To start sooner") if self.may_wait else ("First step", "Would help")
        if self.first_step:
            yield step, self.first_step
        for number, one in enumerate(self.remedies):
            yield "Or" if number else "For the next pod" if self.is_for_next_pod else label, one.text
        if self.hint:
            yield "To start sooner", self.hint
        if self.no_remedy:
            yield "Would help", self.no_remedy
        if self.note:
            yield "Note", self.note
        yield from (("Warning", one) for one in self.warnings)


def without_scheduler(summary: WaitSummary, absence: str) -> WaitSummary:
    """Return the summary for a cluster in which no scheduler runs."""
    if summary.start != NEXT_ATTEMPT:
        return replace(summary, warnings=(f"{absence}; see `dra doctor`", *summary.warnings))
    cause = f"it fits on {summary.fits_on} now, but {absence}"
    return replace(summary, cause=cause, start="once a scheduler runs", first_step="see `dra doctor`")


def pods_called(lead: Pod, every: Sequence[Pod]) -> str:
    """Return the subject of a sentence about the `lead`, one of these pending pods."""
    pods, spec = [one for one in every if not is_stand_in(one)], lead.spec
    if len(pods) == 1:
        return ONE_POD
    wanted = [one.resources for one in spec.containers], spec.resource_claims
    are_equal = all(
        ([each.resources for each in one.spec.containers], one.spec.resource_claims) == wanted for one in pods
    )
    return EACH_POD if are_equal else f"pod {lead.key.name}"


def start_in_line(line: PositionRow | None) -> str:
    """Return the start of a job as its place in the line tells it."""
    if line is None:
        return UNKNOWN_START
    return "; ".join(filter(None, (line.start or UNKNOWN_START, f"position {line.place}", line.reserved, line.behind)))

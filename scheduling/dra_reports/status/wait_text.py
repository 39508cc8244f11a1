"""What is written on a waiting pod: its `WaitReason`, and the message that renders it."""

from typing import NamedTuple

from msgspec.structs import replace

from dra_reports.waits.causes import plain_reason
from dra_scheduling.basics.short_texts import shortened
from dra_scheduling.model.metadata.wait_reason import WaitReason, digest

LONGEST_MESSAGE = 250


class WaitText(NamedTuple):
    """A value and the `clauses` of its message, which may end in a `pointer` to `dra explain`.

    `start` is the clause with the expected start, whole and short. `gists` say all but the changing figures.
    """

    reason: WaitReason
    clauses: tuple[str, ...]
    pointer: str = ""
    start: tuple[str, str] = ("", "")
    gists: frozenset[str] = frozenset()

    @property
    def message(self) -> str:
        """The message for people."""
        return shortened("; ".join(filter(None, (*self.clauses, self.pointer))), LONGEST_MESSAGE)

    def to_store(self, within_quota: str = "") -> tuple[str, WaitReason]:
        """Return the message and the value. With a cause `within_quota`, clauses give way to it from the end."""
        first, *rest = filter(None, (*self.clauses, self.pointer))
        end = within_quota and f"; waits within quota: {within_quota}"
        while end and rest and len("; ".join((first, *rest)) + end) > LONGEST_MESSAGE:
            if rest.pop() == self.start[0]:
                end = f"; {self.start[1]}{end}"
        text = shortened("; ".join((first, *rest)), LONGEST_MESSAGE - len(end))
        pointer = len(self.pointer) + len("; ") if rest[-1:] == [self.pointer] and text.endswith(self.pointer) else 0
        reason = self.reason
        facts = (reason.cause, reason.outlook, reason.remedy, reason.reclaims_at, reason.lost_room, within_quota)
        gist = digest("\n".join((*facts, *sorted(self.gists or self.clauses))))
        return text + end, replace(reason, within_quota=within_quota, gist=gist, length=len(text) - pointer)


def plain_text(reason: str | WaitReason, message: str) -> WaitText:
    """Return the text for a message that is its own whole story."""
    message = shortened(message, LONGEST_MESSAGE) or "no reason is known"
    found = plain_reason(reason, message) if isinstance(reason, str) else replace(reason, detail=message)
    return WaitText(found, (message,))

"""Deprecated methods of the writers, which only old programs call."""

from dra_deprecated.old_members import warn
from dra_scheduling.model.pods import Pod


class OldBindRequestWriter:
    """What `BindRequestWriter` had before the report of a write named its decision."""

    def supersede(self, pod: Pod) -> None:  # noqa: ARG002  the released signature
        """Do nothing: the loop knows the last decision about each pod."""
        warn("BindRequestWriter", "supersede", "the decision of BindRequestWrite")

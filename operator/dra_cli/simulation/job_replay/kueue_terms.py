"""What a Queue cannot express of a ClusterQueue or Cohort. `dra import queues` writes it, and only replays read it."""

from typing import Annotated

import msgspec

from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.queues import Queue

KUEUE_TERMS_ANNOTATION = "dra-scheduler.dev/kueue-terms"
_Amount = Annotated[float, msgspec.Meta(ge=0)]


class FlavorQuota(Value, frozen=True, forbid_unknown_fields=True):
    """The terms for one of our resources in one flavor, in GPUs, cores or bytes. None is no limit."""

    flavor: str
    resource: str
    nominal_quota: _Amount
    borrowing_limit: _Amount | None = None
    lending_limit: _Amount | None = None


class KueueTerms(Value, frozen=True, forbid_unknown_fields=True):
    """The quotas in the order in which Kueue tries their flavors, and the labels of each flavor's nodes."""

    quotas: tuple[FlavorQuota, ...] = ()
    node_labels: dict[str, dict[str, str]] = {}  # noqa: RUF012  msgspec copies it
    is_strict: bool = msgspec.field(default=False, name="strictFIFO")

    def annotations(self) -> dict[str, str]:
        """Return what a Queue carries of it."""
        return {KUEUE_TERMS_ANNOTATION: msgspec.json.encode(self).decode()}


def kueue_terms_of(queue: Queue) -> KueueTerms | None:
    """Return the terms of a Queue that was imported from Kueue. Raises `UnusableInputError`."""
    text = queue.metadata.annotations.get(KUEUE_TERMS_ANNOTATION)
    try:
        return None if text is None else msgspec.json.decode(text, type=KueueTerms)
    except (msgspec.DecodeError, UnicodeError) as error:
        path = f"$.metadata.annotations['{KUEUE_TERMS_ANNOTATION}']"
        message = f"expected it as dra import queues writes it ({error}): import the queues again, or remove it"
        raise UnusableInputError(InputProblem("input", f"Queue {queue.name}", path, message)) from error

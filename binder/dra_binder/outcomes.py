"""The outcomes that end a bind early: retry, give up, or the pod is gone. They are values, not exceptions."""

from http import HTTPStatus

import msgspec

from dra_kube.errors import ApiError, ConflictError, ThrottledError, UnclearError
from dra_scheduling.model.claims import AllocationResult
from dra_scheduling.model.ids import ObjectKey

TRANSIENT = frozenset({HTTPStatus.UNAUTHORIZED, HTTPStatus.REQUEST_TIMEOUT})


class Retry(msgspec.Struct, frozen=True):
    """The attempt may well succeed later; everything stays reserved. `after` is the least pause in seconds."""

    reason: str
    after: float = 0.0


class GiveUp(msgspec.Struct, frozen=True):
    """The decision cannot be carried out: everything is undone and the BindRequest fails.

    Nobody can go on with a `spoiled` allocation: it goes with its last consumer, whoever decided it. `overdue` are the
    PersistentVolumeClaims that were not bound in time.
    """

    reason: str
    spoiled: tuple[AllocationResult, ...] = ()
    overdue: tuple[ObjectKey, ...] = ()


class Gone(msgspec.Struct, frozen=True):
    """Nobody waits for this bind any more: everything is undone, nothing is reported."""

    reason: str


class Foreign(Gone, frozen=True):
    """The BindRequest is left to another binder: nothing is written, and nothing is undone."""


Stop = Retry | GiveUp | Gone


def stop_after(error: ApiError) -> Stop:
    """Return how a bind goes on after an API error that no step made sense of.

    A refusal (403, 422, an admission webhook) is final for this BindRequest; an expired token, a conflict, a throttled
    or an unclear request is not.
    """
    if isinstance(error, ThrottledError | ConflictError | UnclearError) or error.code in TRANSIENT:
        return Retry(str(error), after=error.retry_after)
    if error.code == HTTPStatus.FORBIDDEN and "resourceclaims/status" in error.action:
        hint = "since Kubernetes 1.36 this also needs update on resourceclaims/binding, by ClusterRole"
        return GiveUp(f"{error} ({hint})")
    return GiveUp(str(error))

"""Asks the API server whose a token is, and what a user may list. Without an answer nothing is allowed."""

import asyncio
import hashlib
import sys
import time
from collections.abc import Callable, Hashable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from http import HTTPStatus
from typing import Any, NamedTuple

from dra_cli.ui.sharing.read_rights import Kind, NotAdmittedError, ReadRights, ReviewScope
from dra_reports.text.problems import UnusableInputError
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.model.pods import Pod

Question = tuple[Kind, str]
"""A kind, and a namespace or nothing for all."""
ANSWER_SECONDS = 30.0
"""So long an answer is used: a right that was taken away, or a token that has expired, works no longer than this."""
MOST_USERS = 512
REVIEWS_AT_ONCE = 8
UNKNOWN_TOKEN = "The API server does not accept your token. Log in again."  # noqa: S105  a message
NO_ANSWER = "The view cannot ask the API server what you may read, so it shows nothing. Its log has the cause."


class ClusterUser(NamedTuple):
    """A user as authorizers see one."""

    name: str
    groups: tuple[str, ...] = ()
    uid: str = ""
    extra: tuple[tuple[str, tuple[str, ...]], ...] = ()


@dataclass(slots=True)
class _Answers:
    known: dict[Question, bool] = field(default_factory=dict)
    asking: asyncio.Lock = field(default_factory=asyncio.Lock)


class _Recent[T]:
    """Values for `ANSWER_SECONDS`, and at most `MOST_USERS` of them."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._values: dict[Hashable, tuple[float, T]] = {}

    def get(self, key: Hashable) -> T | None:
        found = self._values.get(key)
        return found[1] if found and self._clock() < found[0] else None

    def put(self, key: Hashable, value: T) -> T:
        self._values.pop(key, None)
        self._values[key] = self._clock() + ANSWER_SECONDS, value
        if len(self._values) > MOST_USERS:
            del self._values[next(iter(self._values))]
        return value


class AccessReviews:
    """TokenReviews and SubjectAccessReviews, for the event loop. Methods raise `NotAdmittedError`.

    `request` is that of a `LiveCluster`.
    """

    def __init__(
        self, request: Callable[[str, str, object], tuple[int, Any]], clock: Callable[[], float] = time.monotonic
    ) -> None:
        self._request = request
        self._threads = ThreadPoolExecutor(REVIEWS_AT_ONCE)
        self._identities = _Recent[ClusterUser](clock)
        self._answers = _Recent[_Answers](clock)
        self._last_failure = ""

    async def identity_of(self, token: str) -> ClusterUser:
        """Return the user whose bearer token this is."""
        digest = hashlib.sha256(token.encode(errors="backslashreplace")).digest()
        if (known := self._identities.get(digest)) is not None:
            return known
        status = await self._review("authentication.k8s.io/v1", "TokenReview", {"token": token})
        user = status.get("user") or {}
        if status.get("authenticated") is not True or not user.get("username"):
            raise NotAdmittedError(HTTPStatus.UNAUTHORIZED, UNKNOWN_TOKEN)
        extra = tuple((name, tuple(values)) for name, values in sorted((user.get("extra") or {}).items()))
        found = ClusterUser(user["username"], tuple(user.get("groups") or ()), user.get("uid", ""), extra)
        return self._identities.put(digest, found)

    async def rights_of(self, user: ClusterUser, scope: ReviewScope) -> ReadRights:
        """Return what the user may list. A namespace costs one review, unless the user may list its pods."""
        answers = self._answers.get(user) or self._answers.put(user, _Answers())

        async def allowed(questions: Iterable[Question]) -> list[Question]:
            return await self._allowed(user, answers.known, list(questions))

        async with answers.asking:
            everywhere = frozenset(kind for kind, _ in await allowed((kind, "") for kind in KIND_OF))
            own = scope.namespaces
            if Pod not in everywhere:
                own = frozenset(name for _, name in await allowed((Pod, name) for name in own))
            local = await allowed((kind, name) for kind in scope.kinds - everywhere for name in own)
        return ReadRights(everywhere, frozenset(local))

    async def _allowed(
        self, user: ClusterUser, known: dict[Question, bool], questions: list[Question]
    ) -> list[Question]:
        who = {"user": user.name, "groups": user.groups, "uid": user.uid, "extra": dict(user.extra)}
        # The askers share it, so that one user with many namespaces does not fill the line of the threads.
        unknown = iter([one for one in questions if one not in known])

        async def ask() -> None:
            for kind, namespace in unknown:
                api = KIND_OF[kind]
                wanted = {"verb": "list", "group": api.group, "resource": api.plural, "namespace": namespace}
                spec = {**who, "resourceAttributes": wanted}
                status = await self._review("authorization.k8s.io/v1", "SubjectAccessReview", spec)
                known[kind, namespace] = status.get("allowed") is True

        for outcome in await asyncio.gather(*(ask() for _ in range(REVIEWS_AT_ONCE)), return_exceptions=True):
            if outcome is not None:
                raise outcome
        return [one for one in questions if known[one]]

    async def _review(self, version: str, kind: str, spec: object) -> dict[str, Any]:
        path, body = f"/apis/{version}/{kind.lower()}s", {"apiVersion": version, "kind": kind, "spec": spec}
        try:
            loop = asyncio.get_running_loop()
            code, answer = await loop.run_in_executor(self._threads, self._request, "POST", path, body)
        except UnusableInputError as error:
            failure = str(error)
        else:
            content = answer if isinstance(answer, dict) else {}
            if code == HTTPStatus.CREATED and isinstance(status := content.get("status"), dict):
                return status
            failure = content.get("message") or f"HTTP {code}"
        if failure != self._last_failure:
            self._last_failure = failure
            sys.stderr.write(f"A {kind} has failed, so a user sees nothing: {failure}\n")
        raise NotAdmittedError(HTTPStatus.SERVICE_UNAVAILABLE, NO_ANSWER)

"""Makes the writes that take nodes away, one after the other; the first that fails ends the list.

Whatever was not written is found out again from what is.
"""

from collections.abc import Callable
from dataclasses import KW_ONLY, dataclass
from functools import partial

from dra_kube.api import MERGE_PATCH, Api, Json
from dra_kube.errors import ApiError, ConflictError
from dra_operator.api.events import Recorder, normal, warning
from dra_operator.api.object_requests import as_seen, decoded, delete_if_there, get_or_none, path_of
from dra_operator.api_resources import NODE_CLAIMS, NODES, PODS
from dra_operator.logs import log
from dra_operator.roles.scheduler.writers.writer import QueuedWriter, result_of
from dra_operator.watch.cache import Cache
from dra_operator.watch.freshness import Freshness, on_node
from dra_scheduling.cycle.events import DisruptionWrites, WriteResult
from dra_scheduling.disruption import (
    AbandonDecision,
    Close,
    Create,
    MarkClosed,
    MarkNodeClaim,
    MarkUnfit,
    Remove,
    Reopen,
    Stay,
    Step,
    Uncordon,
)
from dra_scheduling.inventory.replacements import CLOSED, DISRUPTION, OVER_LIMITS, REPLACES, UNFIT
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.nodeclaims.conditions import DISRUPTED_TAINT
from dra_scheduling.nodeclaims.decision_annotations import DISRUPTION_GIVEN_UP, RETRY_AFTER
from dra_scheduling.wire import key_of, write, write_value

DISRUPTING = "Disrupting"
DISRUPTED = "Disrupted"
NODE_CLOSED = "NodeClosed"
NODE_REOPENED = "NodeReopened"
UNCONSOLIDATABLE = "Unconsolidatable"

_log = log("disruption")


@dataclass(eq=False)
class DisruptionWriter(QueuedWriter):
    """The writer of disruption steps. `ended` gets the result of each list of steps."""

    api: Api
    cache: Cache
    recorder: Recorder
    _: KW_ONLY
    ended: Callable[[DisruptionWrites], None]
    may_write: Callable[[], bool]

    def __post_init__(self) -> None:
        super().__init__()
        self._freshness = Freshness(self.api, self.cache)

    def submit(self, steps: tuple[Step, ...]) -> None:
        """Make these writes soon."""
        self._waiting.put_nowait(partial(self.write, steps))

    async def write(self, steps: tuple[Step, ...]) -> None:
        """Make these writes, and report which NodeClaims were created."""
        created: set[str] = set()
        result = WriteResult.LOST
        try:
            for step in steps:
                result = await self._taken(step) if self.may_write() else WriteResult.DROPPED
                if result is not WriteResult.DONE:
                    return
                if isinstance(step, Create):
                    created.add(step.claim.name)
        finally:
            self.ended(DisruptionWrites(frozenset(created), result))

    async def _taken(self, step: Step) -> WriteResult:
        try:
            await self._take(step)
        except ApiError as error:
            _log.warning("a step could not be written", step=type(step).__name__, error=str(error))
            return result_of(error)
        return WriteResult.DONE

    async def _take(self, step: Step) -> None:
        match step:
            case Create(claim=claim):
                await self._create(claim)
            case MarkNodeClaim(claim=claim, record=record, notice=notice):
                await self._annotate(claim, {DISRUPTION: record.text})
                self.recorder.report(normal(claim, DISRUPTING, f"Node {notice}"))
            case MarkClosed(claim=claim, record=closed, notice=notice):
                await self._annotate(claim, {CLOSED: closed.text if closed else None})
                self.recorder.report(normal(claim, NODE_CLOSED if closed else NODE_REOPENED, f"Node {notice}"))
            case MarkUnfit(claim=claim, mark=mark):
                await self._annotate(claim, {UNFIT: mark.text if mark else None})
            case AbandonDecision(claim=claim, retry_after=until, notice=notice):
                await self._annotate(claim, {DISRUPTION: None, RETRY_AFTER: until})
                self.recorder.report(warning(claim, DISRUPTION_GIVEN_UP, f"Node stays after all: {notice}"))
            case Remove(claim=claim, reason=reason, notice=notice):
                await self._delete(claim)
                self.recorder.report(normal(claim, DISRUPTED, f"Node is deleted ({reason}): {notice}"))
            case Stay(claim=claim, notice=notice):
                self.recorder.report(normal(claim, UNCONSOLIDATABLE, f"Node stays: {notice}"))
            case Close(node=node, uid=uid) | Reopen(node=node, uid=uid):
                await self._taint(node, uid, is_closed=isinstance(step, Close))
            case Uncordon(node=node, uid=uid):
                await self._uncordon(node, uid)
        _log.debug("step", step=type(step).__name__)

    async def _create(self, claim: NodeClaim) -> None:
        try:
            answer = await self.api.request("POST", NODE_CLAIMS.path, write(claim))
        except ConflictError:
            # An earlier request whose answer was lost, or another node of that name.
            answer = await self.api.request("GET", path_of(claim))
            found = decoded(NodeClaim, answer, "read a NodeClaim")
            if found.metadata.annotations.get(REPLACES) != claim.metadata.annotations[REPLACES]:
                raise
        self.api.learn(answer)

    async def _annotate(self, claim: NodeClaim, annotations: dict[str, str | None]) -> None:
        current = self.cache.get(NodeClaim, key_of(claim)) or claim
        guard = {"uid": claim.metadata.uid, "resourceVersion": current.metadata.resource_version}
        body: Json = {"metadata": {**guard, "annotations": annotations}}
        self.api.learn(await self.api.request("PATCH", path_of(claim), body, content_type=MERGE_PATCH))

    async def _delete(self, claim: NodeClaim) -> None:
        if claim.status.node_name and not await self._freshness.has_all(PODS, on_node(claim.status.node_name)):
            raise ConflictError("delete nodeclaim", 409, message="pods on its node have not been seen yet")
        # Whatever was written since the decision may speak against it.
        await delete_if_there(self.api, path_of(claim), as_seen(claim))

    async def _uncordon(self, node: str, uid: str) -> None:
        path = NODES.object_path(ObjectKey("", node))
        meta = (await get_or_none(self.api, path) or {}).get("metadata") or {}
        # Without the annotation, a cordon is somebody else's.
        if meta.get("uid") == uid and OVER_LIMITS in (meta.get("annotations") or {}):
            changes = {"uid": uid, "resourceVersion": meta["resourceVersion"], "annotations": {OVER_LIMITS: None}}
            body: Json = {"metadata": changes, "spec": {"unschedulable": None}}
            self.api.learn(await self.api.request("PATCH", path, body, content_type=MERGE_PATCH))

    async def _taint(self, node: str, uid: str, *, is_closed: bool) -> None:
        path = NODES.object_path(ObjectKey("", node))
        if (found := await get_or_none(self.api, path)) is None:
            return
        before = (found.get("spec") or {}).get("taints") or []
        others = [one for one in before if (one["key"], one["effect"]) != (DISRUPTED_TAINT.key, DISRUPTED_TAINT.effect)]
        taints = [*others, write_value(DISRUPTED_TAINT)] if is_closed else others
        if found["metadata"]["uid"] != uid or len(taints) == len(before):
            return
        guard = {"uid": uid, "resourceVersion": found["metadata"]["resourceVersion"]}
        body: Json = {"metadata": guard, "spec": {"taints": taints}}
        self.api.learn(await self.api.request("PATCH", path, body, content_type=MERGE_PATCH))

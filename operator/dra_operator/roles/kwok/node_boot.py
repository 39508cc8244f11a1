"""What the kubelet of a fake machine does for its node: it registers it, and reports it ready."""

from dra_deprecated.old_members import OldAttribute
from dra_operator.api.events import Recorder, warning
from dra_operator.providers.instances import LaunchableTypes
from dra_operator.roles.kwok.behaviour import Behaviour, Pauses
from dra_operator.roles.kwok.node_index import NodeIndex
from dra_operator.roles.kwok.writer import KwokWriter
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node
from dra_scheduling.nodeclaims.conditions_and_steps import LAUNCHED, REGISTERED

NAME_TAKEN = "NodeNameTaken"
NAME_TAKEN_SECONDS = 10.0
PHASES = ("launch", "register", "ready")


class NodeBoot:
    """The start of simulated nodes. `reconcile` returns the seconds until its next call, 0 for none."""

    __slots__ = ("_catalogue", "_index", "_pauses", "_recorder", "_writer")
    look = OldAttribute("reconcile")

    def __init__(
        self, writer: KwokWriter, *, index: NodeIndex, catalogue: LaunchableTypes, pauses: Pauses, recorder: Recorder
    ) -> None:
        self._writer = writer
        self._index = index
        self._catalogue = catalogue
        self._pauses = pauses
        self._recorder = recorder

    async def reconcile(self, claim: NodeClaim, behaviour: Behaviour) -> float:
        """Take the next step for the node of a NodeClaim. Raises `ApiError`."""
        launched = claim.condition(LAUNCHED)
        if claim.metadata.is_deleting or launched is None or not launched.is_true:
            return 0.0
        node = self._index.node(claim.name)
        return await (self._come_up(claim, behaviour) if node is None else self._show_ready(claim, node, behaviour))

    def forget(self, claim: NodeClaim) -> None:
        """Wait for nothing of a NodeClaim any more."""
        for phase in PHASES:
            self._pauses.end((claim.metadata.uid, phase))

    async def _come_up(self, claim: NodeClaim, behaviour: Behaviour) -> float:
        registered = claim.condition(REGISTERED)
        if "register" in behaviour.never or (registered is not None and registered.is_true):
            # A node that was there and is gone was taken away: no kubelet brings it back.
            return 0.0
        left = self._pauses.left((claim.metadata.uid, "register"), behaviour.registration_delay)
        if left:
            return left
        is_ready = not behaviour.ready_delay and "ready" not in behaviour.never
        expanded = self._catalogue.launched(claim)
        declared = () if expanded is None else expanded.declared_features
        # Like kubelet, it reports ready only once its CSINode exists, and that needs the uid of the node.
        is_ready &= expanded is None or not expanded.volume_attach_limits
        if await self._writer.create_node(claim, declared, is_ready=is_ready):
            return 0.0
        self._recorder.report(warning(claim, NAME_TAKEN, f"another node has the name {claim.name}"))
        return NAME_TAKEN_SECONDS

    async def _show_ready(self, claim: NodeClaim, node: Node, behaviour: Behaviour) -> float:
        if "heartbeat" in behaviour.never:
            return 0.0
        wanted = "ready" not in behaviour.never
        is_ready = node.ready is not None and node.ready.status == "True"
        if wanted == is_ready:
            return 0.0
        left = self._pauses.left((claim.metadata.uid, "ready"), behaviour.ready_delay) if wanted else 0.0
        if left:
            return left
        expanded = self._catalogue.launched(claim) if wanted else None
        if expanded is not None and (csi_node := expanded.csi_node(node.name, node_uid=node.metadata.uid)):
            await self._writer.create_csi_node(csi_node)
        await self._writer.show_ready(node, is_ready=wanted)
        return 0.0

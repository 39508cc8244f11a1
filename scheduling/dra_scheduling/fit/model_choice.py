"""The choice between models: among nodes by a rank, and on a node with several by hiding some from the allocator.

On a node with two models, a request that would exceed a limit gets all its devices from the other model, or none. A
reservation keeps room in the limits of the models on which the job can start first.
"""

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.claims.requests import ParsedRequest
from dra_scheduling.charges.model_match import has_labels
from dra_scheduling.charges.queue_limits import ModelChoice
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.devices.device_criteria import SelectorText, device_criteria, selection
from dra_scheduling.fit.cheaper_cards import selecting
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.fit.scoring.terms import FeasibleNode
from dra_scheduling.queues.amounts import DeviceResource

WITHIN_QUOTA, OF_NO_MODEL, BORROWED = range(3)


def devices_of(model: DeviceResource, pool: PoolOnNode) -> int:
    """Return the devices for which the model's `selectors` hold."""
    texts = tuple(SelectorText(f"a selector of {model.name}", one) for one in model.selectors)
    return pool.verdict(device_criteria(selection(texts))).matching


def model_rank(choice: ModelChoice, query: ClaimQuery | None, node: FeasibleNode) -> int:
    """Return the best that the node offers: a model within quota, devices without such quotas, or a borrowed one."""

    def is_offered(model: DeviceResource) -> bool:
        if not has_labels(model, node.state.node.metadata.labels):
            return False
        return not model.selectors or any(
            devices_of(model, pool) & pool.available_for(criteria, pool.free_devices(node.ledger))
            for pool in node.pools.on_node(node.state.place)
            for criteria in (query.all_criteria if query else ())
            if node.ledger is not None
        )

    if any(map(is_offered, choice.within_quota)):
        return WITHIN_QUOTA
    return BORROWED if any(map(is_offered, choice.borrowed)) else OF_NO_MODEL


class OtherModels:
    """The needs of a class of pods, without the devices of some models."""

    def __init__(self) -> None:
        self._queries: dict[tuple[ClaimQuery, tuple[str, ...]], ClaimQuery] = {}

    def without(
        self, models: Sequence[DeviceResource], need: ExtendedNeed, pools: Sequence[PoolOnNode]
    ) -> ExtendedNeed | None:
        """Return the narrower need, None if no request has the choice between these models and other devices."""
        if (query := need.query) is None or not models:
            return None
        requests = [request for claim in query.claims for request in claim.requests]
        texts = tuple(_hiding(models, request, pools) for request in requests)
        if not any(texts):
            return None
        if (query, texts) not in self._queries:
            self._queries[query, texts] = selecting(query, requests, texts)
        return replace(need, query=self._queries[query, texts])


def _hiding(models: Sequence[DeviceResource], request: ParsedRequest, pools: Sequence[PoolOnNode]) -> str:
    # Mode All must get every device that matches.
    if any(one.wants_all or one.is_admin for one in request.alternatives):
        return ""
    hidden, has_others = set[DeviceResource](), False
    for pool in pools:
        for alternative in request.alternatives:
            usable = pool.verdict(alternative.criteria).usable
            for model in models:
                if found := usable & devices_of(model, pool):
                    hidden.add(model)
                    usable ^= found
            has_others |= bool(usable)
    return _all_of(f"!({_all_of(one.selectors)})" for one in models if one in hidden) if has_others else ""


def _all_of(expressions: Iterable[str]) -> str:
    # An expression may end in a comment.
    return " && ".join(f"({one}\n)" for one in expressions)

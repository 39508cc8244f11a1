"""All instance types of a candidate, asked at one place after the other."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

import msgspec

from dra_scheduling.allocation.outcomes import Answer, Chosen, Exhausted
from dra_scheduling.allocation.prioritized_list import choose
from dra_scheduling.allocation.refusals import POOL_BROKEN
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.requirements import Requirements
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.devices.attributes import AttributeSource
from dra_scheduling.devices.free_devices import FreeDevices
from dra_scheduling.model.ids import PoolKey
from dra_scheduling.template_devices.allocation_tracker import AllocationTracker
from dra_scheduling.template_devices.attribute_bindings import AttributeBindings, Scope
from dra_scheduling.template_devices.device_host import DeviceHost, DeviceHostType
from dra_scheduling.template_devices.device_uses import TypeServed, served_by
from dra_scheduling.template_devices.outcomes import Pruned
from dra_scheduling.template_devices.planned_claims import Question, pool_problem_text, with_known_phrase
from dra_scheduling.template_devices.published_devices import Published
from dra_scheduling.template_devices.reach_domains import ReachDomain, ReachDomains
from dra_scheduling.template_devices.search_space import TemplateSearchSpace
from dra_scheduling.template_devices.seen_devices import NOTHING_TAKEN, Seed, SeenDevices, Uses

NO_OFFERING = "NoOffering"
NOT_OFFERED = Refusal(
    reason=NO_OFFERING,
    message="the instance type is not offered where the devices are accessible",
    wake=ClusterEvent.NODE,
)


@dataclass(slots=True, eq=False)
class DeviceViews:
    """The search spaces of one candidate's types. Types that hold the same of a pool share its free devices."""

    candidate: DeviceHost
    published: Published
    tracker: AllocationTracker
    bindings: AttributeBindings
    seeds: Mapping[PoolKey, Seed]
    _free_devices: dict[tuple[PoolOnNode, Uses], FreeDevices] = field(default_factory=dict)

    def search_space(
        self, one: DeviceHostType, reached: Sequence[PoolOnNode], attributes: Sequence[AttributeSource]
    ) -> TemplateSearchSpace:
        """Return the devices for one type where these published pools are reached."""
        published = [(pool, self._available_published(one, pool)) for pool in reached]
        templates = [(pool, self._available_templates(one, pool)) for pool in one.devices.pools]
        node_pool = self.candidate.node_pool
        bound = {
            name: self.bindings.components(Scope(name, node_pool, one.name))
            for name in attributes
            if isinstance(name, str)
        }
        return TemplateSearchSpace(published, templates, {name: found for name, found in bound.items() if found})

    def _available_published(self, one: DeviceHostType, pool: PoolOnNode) -> FreeDevices:
        own = self.tracker.own_published(self.candidate, one.name, pool.key)
        found = self._free_devices.get((pool, own))
        if found is None:
            home = self.published.find(pool.key)
            seen = None if home is None else self.tracker.seen(home, self.candidate.name, own)
            found = self._free_devices[pool, own] = pool.free_devices_with(seen)
        return found

    def _available_templates(self, one: DeviceHostType, pool: PoolOnNode) -> FreeDevices:
        own = self.tracker.own_templates(self.candidate, one.name, pool.key)
        seed = self.seeds.get(pool.key, NOTHING_TAKEN)
        if not own and seed is NOTHING_TAKEN:
            return one.devices.fresh[pool]
        return pool.free_devices_with(SeenDevices(seed, (), own))


class PlacementTrial(msgspec.Struct, frozen=True, kw_only=True):
    """What the instance types answered at one place, each list by name."""

    domain: ReachDomain
    served: tuple[TypeServed, ...] = ()
    pruned: tuple[Pruned, ...] = ()
    unfinished: tuple[str, ...] = ()
    steps: int = 0

    @property
    def templates(self) -> int:
        """The number of template devices in use, over all types."""
        return sum(use.is_template for one in self.served for claim in one.claims for use in claim.uses)

    @property
    def rank(self) -> tuple[int, tuple[tuple[str, tuple[int, ...]], ...], int]:
        """The smaller the better: most types, then preferred alternatives, then published devices."""
        return -len(self.served), tuple((one.name, one.choice) for one in self.served), self.templates

    def is_unbeaten(self, types: int) -> bool:
        """Whether no other place can be better."""
        is_preferred = all(not any(one.choice) for one in self.served)
        return len(self.served) == types and is_preferred and not self.templates


class SearchContext(msgspec.Struct, frozen=True, kw_only=True):
    """The input of a search: the types in the order of their names, the question, and their devices.

    `requirements` are those of the candidate before anything was looked for.
    """

    types: tuple[DeviceHostType, ...]
    question: Question
    views: DeviceViews
    requirements: Requirements


def rounds(context: SearchContext, domains: ReachDomains, budget: SearchBudget) -> Iterator[PlacementTrial]:
    """Yield one round a place, until no other place can be better; at least one."""
    seen: list[tuple[int, frozenset[str]]] = []
    for domain in domains.domains:
        offered = _offered(context, domain.place.box)
        names = frozenset(one.name for one in offered)
        if domains.is_independent and any(
            not domain.holding & ~holding and names <= others for holding, others in seen
        ):
            continue
        seen.append((domain.holding, names))
        found = _round(context, domain, offered, budget)
        budget = budget.after(found.steps)
        yield found
        if found.is_unbeaten(len(context.types)):
            return


def best_of(found: Sequence[PlacementTrial]) -> PlacementTrial:
    """Return the best round; of equal ones the first."""
    return min(found, key=lambda one: one.rank)


def _round(
    context: SearchContext, domain: ReachDomain, offered: Sequence[DeviceHostType], budget: SearchBudget
) -> PlacementTrial:
    question, query = context.question, context.question.query
    served, pruned, unfinished, steps = list[TypeServed](), list[Pruned](), list[str](), 1
    for one in offered:
        search_space = context.views.search_space(one, domain.pools, query.attributes)
        if not query.learn((pool for _, pool, _ in search_space.pools), budget.is_late):
            unfinished.append(one.name)
            continue
        looks = search_space.looks(lambda pool, free_devices: pool.content_with(query.claim_interest, free_devices))
        answer: Answer | None = question.known(looks)
        if answer is None:
            left = budget.after(steps)
            if left.is_spent:
                unfinished.append(one.name)
                continue
            answer = choose(query, search_space, left.share, is_late=left.is_late)
            steps += answer.steps
            if not isinstance(answer, Exhausted):
                question.keep(looks, answer)
        match answer:
            case Chosen():
                served.append(served_by(one.name, query, answer, search_space, domain.place))
            case Exhausted():
                unfinished.append(one.name)
            case _:
                pruned.append(Pruned(one.name, _explained(answer.refusal, search_space, question)))
    names = {one.name for one in offered}
    pruned += [Pruned(one.name, NOT_OFFERED) for one in context.types if one.name not in names]
    return PlacementTrial(
        domain=domain, served=tuple(served), pruned=tuple(pruned), unfinished=tuple(unfinished), steps=steps
    )


def _explained(refusal: Refusal, search_space: TemplateSearchSpace, question: Question) -> Refusal:
    if refusal.reason != POOL_BROKEN:
        return refusal
    doubtful = [pool for criteria in question.query.all_criteria for pool in search_space.in_doubt(criteria)]
    return with_known_phrase(refusal, pool_problem_text(doubtful))


def _offered(context: SearchContext, box: Requirements) -> tuple[DeviceHostType, ...]:
    """Return the types that can be had within the box; who is asked was had without it."""
    if box.by_key == context.requirements.by_key:
        return context.types
    verdicts: dict[object, bool] = {(): True}
    kept = []
    for one in context.types:
        is_had = verdicts.get(one.offerings)
        if is_had is None:
            is_had = verdicts[one.offerings] = any(box.conflict(offering) is None for offering in one.offerings)
        if is_had:
            kept.append(one)
    return tuple(kept)

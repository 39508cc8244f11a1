"""The sentences for claims that a node cannot serve. What differs from node to node stays out of the message itself."""

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from functools import lru_cache

from msgspec.structs import replace

from dra_deprecated.old_places import keep_old_names
from dra_scheduling.allocation.claims.flat_requests import FlatRequest
from dra_scheduling.allocation.claims.validation import subject
from dra_scheduling.allocation.partitionable_devices import Overdraft
from dra_scheduling.allocation.solver.search_space import SearchSpace
from dra_scheduling.basics.features import LIST_ATTRIBUTES
from dra_scheduling.basics.refusals import ClusterEvent, ReasonFacts, Refusal, in_short
from dra_scheduling.devices import NodePlace, PoolIndex
from dra_scheduling.devices.device_criteria import DeviceCriteria, Selection
from dra_scheduling.devices.node_view import PoolOnNode
from kube_cel.quantity import Family, Quantity

NO_MATCH = "NoMatchingDevice"
NOT_ENOUGH = "NotEnoughDevices"
NOT_ALL = "DevicesTaken"
NOT_SUPPORTED = "DevicesNeedUnsupportedFeature"
POOL_BROKEN = "PoolNotUsable"
CONSTRAINT = "ConstraintNotMet"
COUNTERS = "CountersExhausted"
NO_CHOICE = "NoCombination"
OUT_OF_BUDGET = "OutOfBudget"

ANY_DEVICE_CHANGE = ClusterEvent.DEVICES | ClusterEvent.SLICES | ClusterEvent.CLASSES | ClusterEvent.NODE
SLICES_OR_CLASSES = ClusterEvent.SLICES | ClusterEvent.CLASSES
SHOWN = 2
SHOWN_SELECTOR = 120
NOTHING_PUBLISHED = "the node has published no ResourceSlices"
_SHORTAGE = re.compile(r": needs? \d+ (matching )?free |: wants all matching|shared counter")
_TOO_FEW = re.compile(r"(?:^|: )needs (\d{1,9}) matching free devices?(?: \(at most (\d{1,9}) free)?")
SELECTION = re.compile(r" \(class [^ ,)]+(?:, selectors? .*?)?\)(?=: )")
REQUEST = re.compile(r'^claim "[^"]*" request "[^"]*": ')
_NAMED_REQUEST = re.compile(
    r'(?:claim "[^"]*" request|extended resource (\S+) of [a-z ]*container) "[^"]*" \(class ([^ ,)]+)\): '
)


def no_match(ask: FlatRequest, board: SearchSpace) -> Refusal:
    """No device in reach is selected."""
    details = details_of(ask.alternative.criteria, board)
    return _refusal([ask], NO_MATCH, "no device matches", wake=SLICES_OR_CLASSES | ClusterEvent.NODE, details=details)


def too_few(asks: Sequence[FlatRequest], wanted: int, found: int, board: SearchSpace) -> Refusal:
    """The requests together want more devices than there are free ones for them."""
    verb, tail = ("needs", "") if len(asks) == 1 else ("need", " together")
    criteria = asks[0].alternative.criteria
    if not board.verdict(criteria).matching:
        return no_match(asks[0], board)
    exhausted, full = (0, 0) if asks[0].alternative.is_admin else _exhausted(criteria, board)
    lacking = [f"{devices(exhausted, 'matching')} out of shared counters"] if exhausted else []
    if full:
        lacking.append(f"{devices(full, 'matching')} without room for another share")
    text = f"{verb} {devices(wanted, 'matching', 'free')}{tail}"
    reason = COUNTERS if exhausted and found + exhausted >= wanted else NOT_ENOUGH
    details = (*lacking, *details_of(criteria, board))
    return _refusal(asks, reason, text, found=(found, "at most {found} free"), details=details)


def not_all_free(ask: FlatRequest, matching: int, free: int) -> Refusal:
    """A request for all devices meets devices that somebody has."""
    text = "wants all matching devices, and some of them are taken"
    return _refusal([ask], NOT_ALL, text, found=(free, f"at most {{found}} of {matching} free"))


def not_all_supported(ask: FlatRequest, board: SearchSpace) -> Refusal:
    """A request for all devices meets devices that are never handed out."""
    text = "wants all matching devices, and some of them cannot be handed out"
    details = details_of(ask.alternative.criteria, board)
    return _refusal([ask], NOT_SUPPORTED, text, wake=SLICES_OR_CLASSES, details=details)


def pool_not_usable(ask: FlatRequest, pools: Sequence[PoolOnNode]) -> Refusal:
    """A request for all devices cannot know all of them, because a pool that could serve it is not usable."""
    text = "wants all matching devices, and a pool that may hold some is not usable"
    return _refusal([ask], POOL_BROKEN, text, wake=SLICES_OR_CLASSES, details=tuple(map(problem_of, pools[:SHOWN])))


def constraint_not_met(asks: Sequence[FlatRequest], attribute: str, wanted: int, largest: int) -> Refusal:
    """No value of the attribute is shared by enough free devices."""
    verb = "needs" if len(asks) == 1 else "need"
    text = f"{verb} {devices(wanted, 'free')} with one {attribute}"
    return _refusal(asks, CONSTRAINT, text, found=(largest, "the largest free group has {found}"))


def too_few_values(asks: Sequence[FlatRequest], attribute: str, wanted: int, found: int) -> Refusal:
    """The devices have fewer values of the attribute than the requests want devices with different ones."""
    verb = "needs" if len(asks) == 1 else "need"
    text = f"{verb} {devices(wanted, 'free')} with different {attribute}"
    return _refusal(asks, CONSTRAINT, text, found=(found, "the number of values is {found}"))


def counters_short(asks: Sequence[FlatRequest], proof: Overdraft) -> Refusal:
    """The devices would draw more from shared counters than is left."""
    verb = "needs" if len(asks) == 1 else "need"
    if not proof.counter:
        text = f"{verb} {devices(proof.wanted, 'free')}, more than shared counters allow"
        return _refusal(asks, COUNTERS, text, found=(proof.left, "there is room for {found}"))
    wanted = Quantity(proof.wanted, Family.BINARY)
    text = f"{verb} {wanted} of the shared counter {proof.counter} at least"
    return _refusal(asks, COUNTERS, text, found=(proof.left, f"{Quantity(proof.left, Family.BINARY)} is left"))


def capacity_short(asks: Sequence[FlatRequest], capacity: str) -> Refusal:
    """The requests take more of a capacity of shareable devices than is left."""
    verb = "takes" if len(asks) == 1 else "take"
    return _refusal(asks, NOT_ENOUGH, f"{verb} more of the capacity {capacity} than the devices have left")


def bundles_missing(asks: Sequence[FlatRequest], attribute: str, wanted: int, found: int) -> Refusal:
    """Several requests need a set of matching devices each, and there are not enough such sets."""
    text = f"need {wanted} sets of free devices with one {attribute} each"
    return _refusal(asks, CONSTRAINT, text, found=(found, "the free devices form at most {found}"))


def attribute_missing(ask: FlatRequest, attribute: str, candidates: int, board: SearchSpace) -> Refusal:
    """None of the devices in question has the attribute that a constraint compares."""
    source = ask.alternative.source_of(attribute)
    errors = Counter(text for pool, part in board.parts(candidates) for text in pool.derivation_errors(source, part))
    text = f"no matching free device has attribute {attribute}, which a constraint compares"
    details = tuple(f"its expression failed on {devices(count)}: {error}" for error, count in errors.most_common(SHOWN))
    return _refusal([ask], CONSTRAINT, text, details=details)


def with_unread_lists(refusal: Refusal, count: int) -> Refusal:
    """The same, and that so many devices have a list of values that is not read while that feature is off."""
    if not count:
        return refusal
    detail = f"of {devices(count, 'matching', 'free')} a list of values is not read, feature {LIST_ATTRIBUTES} is off"
    return replace(refusal, details=(*refusal.details, detail))


def no_choice(asks: Sequence[FlatRequest]) -> Refusal:
    """Everything was tried."""
    message = f"{claims_of(asks)}: no choice of free devices meets all requests and constraints at once"
    return Refusal(reason=NO_CHOICE, message=message, wake=ANY_DEVICE_CHANGE)


def gave_up(asks: Sequence[FlatRequest], budget: int) -> Refusal:
    """The budget ended."""
    facts = ReasonFacts(steps=f"after {budget} search steps")
    message = f"{claims_of(asks)}: no answer {facts.steps}"
    return Refusal(reason=OUT_OF_BUDGET, message=message, wake=ANY_DEVICE_CHANGE, facts=facts)


def out_of_time(asks: Sequence[FlatRequest]) -> Refusal:
    """Time was up before anything was tried."""
    return Refusal(reason=OUT_OF_BUDGET, message=f"{claims_of(asks)}: not looked at in time", wake=ANY_DEVICE_CHANGE)


def not_in_time(asks: Sequence[FlatRequest]) -> Refusal:
    """Time was up before the search knew. No steps: their number would depend on the machine."""
    return Refusal(reason=OUT_OF_BUDGET, message=f"{claims_of(asks)}: no answer in time", wake=ANY_DEVICE_CHANGE)


def subject_of(asks: Sequence[FlatRequest]) -> str:
    """Return how messages call requests of one claim, or of several."""
    return _subject(asks, asides_of(asks))


def without_subject(message: str, *, has_one_request: bool = False) -> str:
    """Return a message without the classes and selectors of `subject_of`, for a page that shows them once."""
    text = SELECTION.sub("", message)
    return REQUEST.sub("", text) if has_one_request else text


def shorter_texts(message: str, asides: Iterable[str]) -> tuple[str, str]:
    """Return a message with only the class or resource of its request, and one that only lacks the selector."""
    for aside in asides:
        message = message.replace(f"{aside})", ")")
    return _NAMED_REQUEST.sub(lambda one: f"{one[1] or one[2]}: ", message), message


def stored_device_reason(message: str) -> str:
    """Return `NOT_ENOUGH` for the stored message of any shortage of devices, `NO_MATCH` for that one, else nothing."""
    return NOT_ENOUGH if _SHORTAGE.search(message) else NO_MATCH if ": no device matches" in message else ""


def stored_counts(message: str) -> tuple[int, int | None] | None:
    """Return the wanted devices in a stored message of `too_few`, and the free ones unless those were cut off."""
    found = _TOO_FEW.search(message)
    return (int(found[1]), int(found[2]) if found[2] else None) if found else None


def asides_of(asks: Sequence[FlatRequest]) -> tuple[str, ...]:
    """Return what `subject_of` says of the selectors of a request's own, cut where they are long."""
    selectors = " ".join(" and ".join(asks[0].alternative.selectors).split()) if len(asks) == 1 else ""
    shown = selectors if len(selectors) <= SHOWN_SELECTOR else f"{selectors[:SHOWN_SELECTOR]}..."
    return (f", selector {shown}",) if shown else ()


def claims_of(asks: Sequence[FlatRequest]) -> str:
    """Return how messages call the claims of these requests."""
    titles = list({ask.claim_index: ask.claim.title for ask in asks}.values())
    if len(titles) == 1:
        return titles[0].text
    return f"claims {listed([title.name if title.words else quoted([title.name]) for title in titles])}"


def quoted(names: Iterable[str]) -> str:
    """Return the first names in quotes and the number of the others."""
    return listed([f'"{name}"' for name in names])


def listed(texts: Sequence[str]) -> str:
    """Return the first texts and the number of the others."""
    return in_short(texts, SHOWN)


def devices(count: int, *kind: str) -> str:
    """Return a number of devices of some kind in words."""
    return " ".join((str(count), *kind, "device" if count == 1 else "devices"))


def details_of(wish: DeviceCriteria, board: SearchSpace) -> tuple[str, ...]:
    """Return what else keeps devices of this node from the request: features, taints, capacity, selectors, pools."""
    return (
        *_left_out(wish, board),
        *_failures(wish, board),
        *_uncountable(wish, board),
        *_incompatible(wish, board),
        *(problem_of(pool) for pool in (*board.in_doubt(wish), *board.superseded(wish))[:SHOWN]),
    )


def problem_of(pool: PoolOnNode) -> str:
    """Return what is wrong with a pool."""
    problem = pool.pool.problem
    return f"pool {pool.key}: {problem.text}" if problem is not None else f"pool {pool.key}"


def _refusal(
    asks: Sequence[FlatRequest],
    reason: str,
    text: str,
    found: tuple[int | None, str] = (None, ""),
    wake: ClusterEvent = ANY_DEVICE_CHANGE,
    details: tuple[str, ...] = (),
) -> Refusal:
    """Return a refusal that begins with the requests. `found` is the figure that differs by node, with its wording."""
    asides = asides_of(asks)
    message = f"{_subject(asks, asides)}: {text}"
    return Refusal(
        reason=reason, message=message, asides=asides, wake=wake, found=found[0], found_text=found[1], details=details
    )


def _subject(asks: Sequence[FlatRequest], asides: tuple[str, ...]) -> str:
    first = asks[0]
    title = first.claim.title
    if len(asks) == 1:
        return subject(title, first.alternative.name, f"{first.alternative.class_name}{''.join(asides)}")
    if any(ask.claim_index != first.claim_index for ask in asks):
        return claims_of(asks)
    if title.words:
        owners = dict.fromkeys(title.words[ask.alternative.name][1] for ask in asks)
        return f"{title.text} of {listed([*owners])}"
    return f"{title.text} requests {quoted(ask.alternative.name for ask in asks)}"


def _exhausted(criteria: DeviceCriteria, board: SearchSpace) -> tuple[int, int]:
    """Return how many usable devices lack counters, and how many shareable ones lack room for what is asked for."""
    exhausted = full = 0
    for _, pool, free_devices in board.pools:
        usable = pool.verdict(criteria).usable
        exhausted += (usable & free_devices.exhausted).bit_count()
        full += (usable & free_devices.free & pool.shareable & ~pool.available_for(criteria, free_devices)).bit_count()
    return exhausted, full


def _left_out(criteria: DeviceCriteria, board: SearchSpace) -> list[str]:
    counts: dict[str, int] = {}
    verdict = board.verdict(criteria)
    for pool, part in board.parts(verdict.matching & ~verdict.usable):
        for name, count in pool.needing(part).items():
            counts[name] = counts.get(name, 0) + count
    lines = [f"{devices(count, 'matching')} left out, feature {name} is off" for name, count in counts.items()]
    if verdict.tainted:
        tainted = devices(verdict.tainted.bit_count(), "matching")
        lines.append(f"{tainted} left out for taints that are not tolerated: {listed(verdict.taints)}")
    if verdict.lacking:
        lines.append(f"{devices(verdict.lacking.bit_count())} left out for lack of the capacity that is asked for")
    return lines


def _failures(criteria: DeviceCriteria, board: SearchSpace) -> list[str]:
    counts: dict[tuple[str, str], int] = {}
    for pool, part in board.parts(board.verdict(criteria).failed):
        for index, error in pool.failures(criteria.selection, part):
            key = (criteria.selection.origins[index], error)
            counts[key] = counts.get(key, 0) + 1
    shown = list(counts.items())[:SHOWN]
    return [f"{origin} failed on {devices(count)}: {error}" for (origin, error), count in shown]


def _incompatible(criteria: DeviceCriteria, board: SearchSpace) -> list[str]:
    """Return how many devices do not go with what is in use of their counter set."""
    count = sum((pool.verdict(criteria).usable & free.apart).bit_count() for _, pool, free in board.pools)
    return [f"{devices(count, 'matching')} left out for compatibility groups of devices in use"] if count else []


def _uncountable(criteria: DeviceCriteria, board: SearchSpace) -> list[str]:
    """Return the pools whose counters nobody can know."""
    return [
        f"pool {pool.key} hands out nothing that draws from counters: {free_devices.closed}"
        for _, pool, free_devices in board.pools
        if free_devices.closed and pool.verdict(criteria).usable & pool.profile.consumers
    ][:SHOWN]


def with_missing_slices(
    refusal: Refusal, criteria: Sequence[DeviceCriteria], node: NodePlace, pools: PoolIndex
) -> Refusal:
    """Return the refusal with the slices that are ignored or not published; the same object where there are none."""
    if refusal.reason not in (NO_MATCH, NOT_ENOUGH):
        return refusal
    if ignored := pools.ignored_on(node):
        names = [one.name for one in ignored if any(each.selection.may_select(one.key.driver) for each in criteria)]
        if names:
            why = "a nodeSelector must have exactly one term"
            detail = f"devices of ResourceSlice {listed(names)} are ignored: {why}"
            return replace(refusal, details=(*refusal.details, detail))
    if refusal.reason != NO_MATCH:
        return refusal
    drivers = pools.drivers_on(node)
    if all(_may_select(one.selection, drivers) for one in criteria):
        return refusal
    return _followed_by(refusal, f"{NOTHING_PUBLISHED} of a requested driver" if drivers else NOTHING_PUBLISHED)


@lru_cache(maxsize=1024)
def _may_select(selection: Selection, drivers: frozenset[str]) -> bool:
    return any(map(selection.may_select, drivers))


@lru_cache(maxsize=1024)
def _followed_by(refusal: Refusal, clause: str) -> Refusal:
    return replace(refusal, message=f"{refusal.message}, {clause}")


keep_old_names(__name__)

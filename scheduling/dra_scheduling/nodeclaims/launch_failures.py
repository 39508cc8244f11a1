"""What machines of an InstanceType have failed at, and for how long the type is left alone therefore.

The pause doubles with every failure in a row. NodeClaims that were made before a failure was known belong to it: a
hundred machines that come up together without devices are one failure, and writing it down twice changes nothing.
Only the offering that failed is backed off, until machines have failed in two zones or three times in a row.
A failed launch never backs off more than its offering: that two zones are sold out says nothing of the third.

A limit on replacements, in place of this back-off, would stop the good types too.

Missing devices count as a failure, which the node takes back if they come later. A node that is empty while its pod
waits resets no count. A node that refuses its pod, but stays for other pods or a cordon, counts only for missing
devices. One that `do-not-disrupt` keeps counts all the same. One that goes for its NodePool's limits does not.
"""

from collections.abc import Iterable

from dra_scheduling.basics.pauses import doubling_pause
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.instancetypes import CAPACITY_TYPE_LABEL, ZONE_LABEL, Expanded
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.instancetypes import FailedOffering, Failure, InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node
from dra_scheduling.model.slices import Device
from dra_scheduling.nodeclaims.conditions import DEVICES_AS_PROMISED, INITIALIZED, LAUNCHED, REGISTERED
from dra_scheduling.nodeclaims.initialization import SETUP_TIMEOUTS, published_devices
from dra_scheduling.nodeclaims.node_slices import NodeSlices
from dra_scheduling.nodeclaims.steps import ChangeType, Notice
from dra_scheduling.waits import WaitKind

MISSING = "DevicesMissing"
UNEXPECTED = "DevicesUnexpected"
DIFFERENT = "DevicesDiffer"
WORDS = {MISSING: "without", UNEXPECTED: "with", DIFFERENT: "with other binding conditions of"}
"""What is said of devices, the worst first."""
MOST_NAMED = 5
FIRST_PAUSE = 300.0
LONGEST_PAUSE = 6 * 3600.0
FAILURES_FOR_WHOLE_TYPE = 3
LAUNCH_TIMEOUT = WaitKind.LAUNCH.rule.reason
REGISTRATION_TIMEOUT = WaitKind.REGISTRATION.rule.reason
NOT_LOOKED_AT = "AwaitingReconciliation"
"""Karpenter's reason for a condition of which it knows nothing yet."""
LONGEST_ANSWER = 400
REASONS = {
    Failure.LAUNCH: "LaunchFailure",
    Failure.REGISTRATION: "RegistrationFailure",
    Failure.DEVICES: "DeviceFailure",
}
TEXTS = {
    Failure.LAUNCH: "was not launched: its type is not used",
    Failure.REGISTRATION: "did not become a usable node: its type is not used",
    Failure.DEVICES: "did not provide usable devices: its type is not used for pods with devices",
}
PROOFS = {Failure.LAUNCH: LAUNCHED, Failure.REGISTRATION: REGISTERED, Failure.DEVICES: INITIALIZED}
"""What a NodeClaim says whose machine has not failed."""
OF_ALL_PODS = frozenset({WaitKind.READY_NODE, WaitKind.STARTUP_TAINT, WaitKind.PROMISED_NODE})
"""A node that waits for these in vain is of as little use as none, also to pods without devices."""


def failure_at(awaited: WaitKind | None) -> Failure:
    """Return how it is counted that a registered node has waited for this in vain."""
    return Failure.REGISTRATION if awaited in OF_ALL_PODS else Failure.DEVICES


def setup_failure(claim: NodeClaim) -> Failure | None:
    """Return what the NodeClaim's node has failed at, if it is to be deleted for not being initialized."""
    said = claim.condition(INITIALIZED)
    return failure_at(SETUP_TIMEOUTS.get(said.reason)) if said is not None and said.status == "False" else None


def compared(drivers: tuple[str, ...], expanded: Expanded | None, node: str, slices: NodeSlices) -> Condition | None:
    """Return what is to be said of the devices of these drivers on the node, None where nothing was promised."""
    if expanded is None or not drivers:
        return None
    wrong: dict[str, list[str]] = {reason: [] for reason in WORDS}
    for driver in drivers:
        there, wanted = published_devices(node, driver, slices), _promised(expanded, driver)
        both = sorted(wanted.keys() & there.keys())
        wrong[MISSING] += [f"{driver}/{name}" for name in sorted(wanted.keys() - there.keys())]
        wrong[UNEXPECTED] += [f"{driver}/{name}" for name in sorted(there.keys() - wanted.keys())]
        wrong[DIFFERENT] += [f"{driver}/{name}" for name in both if _binding(there[name]) != _binding(wanted[name])]
    parts = [f"{WORDS[reason]} {in_short(names, MOST_NAMED)}" for reason, names in wrong.items() if names]
    if not parts:
        return Condition(type=DEVICES_AS_PROMISED, status="True", reason=DEVICES_AS_PROMISED)
    text = f"InstanceType {expanded.name} does not match: the node is {' and '.join(parts)}"
    first = next(reason for reason, names in wrong.items() if names)
    return Condition(type=DEVICES_AS_PROMISED, status="False", reason=first, message=text)


def shortfall(claim: NodeClaim, node: Node) -> str:
    """Return in words of which requested resource a device plugin offers too little, nothing if of none."""
    for name, wanted in sorted(claim.spec.resources.requests.items()):
        offered = node.status.allocatable.get(name)
        if is_extended_name(name) and offered is not None and offered < wanted:
            return f'node {node.name} offers {offered} of {wanted} "{name}"'
    return ""


def _promised(expanded: Expanded, driver: str) -> dict[str, Device]:
    pools = (pool for pool in expanded.devices.pools if pool.driver == driver)
    return {device.name: device for pool in pools for device in pool.devices}


def _binding(device: Device) -> tuple[bool, frozenset[str], frozenset[str]]:
    """Return what a pod waits for that gets the device, in whatever order it is written."""
    return device.binds_to_node, frozenset(device.binding_conditions), frozenset(device.binding_failure_conditions)


def launch_answer(claim: NodeClaim) -> str:
    """Return why the launch has failed or has not ended, with the provider's reason; empty where nothing is said."""
    said = claim.condition(LAUNCHED)
    if said is None or said.is_true or said.reason == NOT_LOOKED_AT:
        return ""
    text = " ".join(": ".join(dict.fromkeys(filter(None, (said.reason, said.message)))).split())
    return text if len(text) <= LONGEST_ANSWER else f"{text[: LONGEST_ANSWER - 3]}..."


def has_failed(claim: NodeClaim, failure: Failure) -> bool:
    """Whether the machine has failed at that; devices fail where some of them are missing, too."""
    if failure is Failure.LAUNCH:
        # Where no provider has chosen an offering, none is to blame.
        launched = claim.condition(LAUNCHED)
        return launched is not None and launched.status == "False" and _offering_of(claim) is not None
    if setup_failure(claim) is failure:
        return True
    if failure is Failure.REGISTRATION:
        # Others say `False` of a registration that may still succeed.
        registered = claim.condition(REGISTERED)
        return registered is not None and registered.status == "False" and registered.reason == REGISTRATION_TIMEOUT
    said = claim.condition(DEVICES_AS_PROMISED)
    return said is not None and said.status == "False" and said.reason == MISSING


def is_counted(instance_type: InstanceType, claim: NodeClaim, failure: Failure) -> bool:
    """Whether the failure of a NodeClaim of this type is one of those that the type's status speaks of."""
    return _is_older(instance_type, claim, failure) and _is_covered(instance_type, claim, failure)


def failed(instance_type: InstanceType, claim: NodeClaim, failure: Failure, now: str) -> ChangeType | None:
    """Return how the type's failures are to be counted after this NodeClaim's, None where it is counted already."""
    if is_counted(instance_type, claim, failure):
        return None
    is_launch = failure is Failure.LAUNCH
    failures, offerings = _launch_row(instance_type, claim) if is_launch else _row(instance_type, claim, failure, now)
    retry_after = time_of(seconds_of(now) + _pause(failures))
    message = f"NodeClaim {claim.name} {TEXTS[failure]}{in_offerings(offerings)} until {retry_after}"
    return ChangeType(
        name=instance_type.name,
        failure=failure,
        failures=failures,
        retry_after=retry_after,
        offerings=offerings,
        message=launch_answer(claim) if is_launch else "",
        node_failed_at="" if is_launch else now,
        notices=(Notice(reason=REASONS[failure], message=message),),
    )


def succeeded(instance_type: InstanceType, claim: NodeClaim, failure: Failure) -> ChangeType | None:
    """Return that the type's failures are over, None where there are none or all came after this NodeClaim.

    A machine of another offering ends the row of failures, but not the back-off of the offerings that failed.
    """
    failures, until = instance_type.status.row(failure)
    if not failures or not claim.holds(PROOFS[failure]):
        return None
    # A node that was given up, and has been set up after all, has registered before its own failure.
    latest = claim.since(INITIALIZED if claim.holds(INITIALIZED) else PROOFS[failure])
    # The last machines that a cloud had may come up after it has refused the next one.
    since = claim.metadata.creation_timestamp if failure is Failure.LAUNCH else latest
    if seconds_of(since) <= _last_failure(instance_type, failure):
        return None
    if _is_covered(instance_type, claim, failure):
        return ChangeType(name=instance_type.name, failure=failure, failures=0, retry_after="")
    offerings = instance_type.status.failed_offerings(failure)
    message = instance_type.status.launch_failure_message if failure is Failure.LAUNCH else ""
    return ChangeType(
        name=instance_type.name, failure=failure, failures=0, retry_after=until, offerings=offerings, message=message
    )


def taken_back(instance_type: InstanceType, claim: NodeClaim) -> ChangeType | None:
    """Return the end of the type's failures for a node whose missing devices have come, None if none is its own."""
    if not is_counted(instance_type, claim, Failure.DEVICES):
        return None
    return ChangeType(name=instance_type.name, failure=Failure.DEVICES, failures=0, retry_after="")


def in_offerings(offerings: Iterable[FailedOffering]) -> str:
    """Return ` in z1 (spot)` for a sentence about a back-off, nothing for one of the whole type."""
    names = ", ".join(dict.fromkeys(map(str, offerings)))
    return f" in {names}" if names else ""


def _row(
    instance_type: InstanceType, claim: NodeClaim, failure: Failure, now: str
) -> tuple[int, tuple[FailedOffering, ...]]:
    """Return the count of failures and the failed offerings with this NodeClaim's."""
    before, until = instance_type.status.row(failure)
    failures = before if _is_older(instance_type, claim, failure) else before + 1
    known = instance_type.status.failed_offerings(failure) if before or seconds_of(until) > seconds_of(now) else None
    return failures, _widened(known, claim) if failures < FAILURES_FOR_WHOLE_TYPE else ()


def _launch_row(instance_type: InstanceType, claim: NodeClaim) -> tuple[int, tuple[FailedOffering, ...]]:
    """Return the same for a launch. A NodeClaim that was made during a back-off continues its round of offerings.

    So each offering gets its turn before the cheapest is tried again, even where a launch takes longer than the pause.
    """
    before, until = instance_type.status.row(Failure.LAUNCH)
    own = tuple(filter(None, (_offering_of(claim),)))
    if seconds_of(claim.metadata.creation_timestamp) >= seconds_of(until):
        return before + 1, own
    return max(before, 1), tuple(dict.fromkeys((*instance_type.status.launch_failed_offerings, *own)))


def _widened(known: tuple[FailedOffering, ...] | None, claim: NodeClaim) -> tuple[FailedOffering, ...]:
    """Return the failed offerings with this NodeClaim's, none for the whole type. `known` is None at first."""
    own = _offering_of(claim)
    if own is None or (known is not None and {one.zone for one in known} != {own.zone}):
        return ()
    return tuple(dict.fromkeys((*(known or ()), own)))


def _offering_of(claim: NodeClaim) -> FailedOffering | None:
    zone, capacity_type = map(claim.metadata.labels.get, (ZONE_LABEL, CAPACITY_TYPE_LABEL))
    return FailedOffering(zone=zone, capacity_type=capacity_type) if zone and capacity_type else None


def _is_covered(instance_type: InstanceType, claim: NodeClaim, failure: Failure) -> bool:
    offerings = instance_type.status.failed_offerings(failure)
    return not offerings or _offering_of(claim) in offerings


def _is_older(instance_type: InstanceType, claim: NodeClaim, failure: Failure) -> bool:
    return seconds_of(claim.metadata.creation_timestamp) <= _last_failure(instance_type, failure)


def _pause(failures: int) -> float:
    return doubling_pause(failures, FIRST_PAUSE, LONGEST_PAUSE)


def _last_failure(instance_type: InstanceType, failure: Failure) -> float:
    failures, retry_after = instance_type.status.row(failure)
    if not failures or not retry_after:
        return 0.0
    return seconds_of(retry_after) - _pause(failures)

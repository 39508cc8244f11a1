"""The one table of the states in which a pod, a BindRequest or a NodeClaim waits for another party.

The gate, the binder, the settings, the alerts and the doctor take their times and words from here, and the manual's
table is generated from it. A new wait is a row here: with a deadline and a way out, or with the reason why it has none.
"""

import math
from enum import StrEnum
from typing import NamedTuple

from dra_scheduling.model.crds.podgroups import DEFAULT_STALENESS_SECONDS


class WaitKind(StrEnum):
    """What is waited for. The value is the label `awaited` of the metrics."""

    LAUNCH = "Launch"
    REGISTRATION = "Registration"
    READY_NODE = "ReadyNode"
    STARTUP_TAINT = "StartupTaint"
    DEVICE_PLUGIN = "DevicePlugin"
    DRA_DRIVER = "DRADriver"
    PROMISED_DEVICES = "PromisedDevices"
    PROMISED_NODE = "PromisedNode"
    KARPENTERS_NODE = "KarpentersNode"
    INITIALIZED_CONDITION = "InitializedCondition"
    DEAD_NODE = "DeadNode"
    FAILING_MACHINE = "FailingMachine"
    FAILED_SOURCE = "FailedSource"
    REMOVAL = "Removal"
    REPLACEMENT = "Replacement"
    DRAIN = "Drain"
    MACHINE_DELETION = "MachineDeletion"

    BINDER = "Binder"
    GANG_REQUESTS = "GangRequests"
    BINDING_CONDITIONS = "BindingConditions"
    VOLUMES = "Volumes"
    OTHER_SCHEDULER = "OtherScheduler"
    VICTIMS = "Victims"
    DETACH = "Detach"

    FAILING_NODES = "FailingNodes"
    UNTRIED_POOL = "UntriedPool"
    PURCHASE_PAUSE = "PurchasePause"
    FOREIGN_TAINT = "ForeignTaint"
    JOBS_ON_BAD_NODE = "JobsOnBadNode"
    EMPTY_BAD_NODE = "EmptyBadNode"
    REPUBLISHED_SLICES = "RepublishedSlices"
    TERMINATING_PODS = "TerminatingPods"
    KARPENTERS_TURN = "KarpentersTurn"
    KARPENTERS_FAULTY_NODE = "KarpentersFaultyNode"
    ANNOUNCED_LAUNCH = "AnnouncedLaunch"
    GANG_MEMBER = "GangMember"
    CLAIM_CONTROLLER = "ClaimController"
    OWN_OBJECTS = "OwnObjects"
    KUBELET = "Kubelet"
    CONTAINERS = "Containers"

    @property
    def rule(self) -> WaitRule:
        """Its row of the table."""
        return WAITS[self]

    @property
    def seconds(self) -> float:
        """How long it may take with the default settings."""
        return WAITS[self].seconds


class WaitRule(NamedTuple):
    """A row of the table. `since` says from when the `seconds` count; without a deadline, `then` says why not.

    `reason` is that of the Event with which a NodeClaim is given up, and `remedy` is for one that is overdue.
    """

    who: str
    what: str
    then: str
    seconds: float = math.inf
    since: str = ""
    setting: str = ""
    reason: str = ""
    remedy: str = ""


_CLAIM, _REQUEST, _POD = "NodeClaim", "BindRequest", "pod"
_BOOT_SECONDS = _GATE_SECONDS = 900.0
_BINDING_SECONDS = 600.0
_BOOT, _GATE = "DRA_REGISTRATION_TIMEOUT_SECONDS", "DRA_GATE_TIMEOUT_SECONDS"
_BINDING = "DRA_BINDING_TIMEOUT_SECONDS"
_GIVEN_UP, _UNDONE = "It is given up.", "The bind is undone, and the pod is scheduled again."
_NODE_IS_THERE = "from the registration, or the last change of `Ready`"
_FIRST_REFUSAL = "from the first refusal, or the last change of `Ready`"
_REPAIR = (
    "repair the node, or delete the NodeClaim. The role nodeclaims does that unless a job runs on the node, "
    "or Karpenter planned it and no pod waits for it"
)
_NOT_ENDED = "see that the role nodeclaims runs, or Karpenter for its own NodeClaims"


def _setup(what: str, reason: str, seconds: float = _GATE_SECONDS, setting: str = _GATE) -> WaitRule:
    return WaitRule(_CLAIM, what, _GIVEN_UP, seconds, _NODE_IS_THERE, setting, reason, _REPAIR)


def _unfit(cause: str, reason: str) -> WaitRule:
    what = f"its empty node to take its pod, which it refuses for {cause}"
    return WaitRule(_CLAIM, what, _GIVEN_UP, _GATE_SECONDS, _FIRST_REFUSAL, _GATE, reason)


WAITS: dict[WaitKind, WaitRule] = {
    WaitKind.LAUNCH: WaitRule(
        _CLAIM,
        "a provider, Cluster API or Karpenter to launch its machine",
        _GIVEN_UP,
        300.0,
        "from its creation, unless its InstanceType has a `launchTimeout`",
        "DRA_LAUNCH_TIMEOUT_SECONDS",
        "LaunchTimeout",
        _NOT_ENDED,
    ),
    WaitKind.REGISTRATION: WaitRule(
        _CLAIM,
        "kubelet to register the node",
        _GIVEN_UP,
        _BOOT_SECONDS,
        "from the launch",
        _BOOT,
        "RegistrationTimeout",
        _NOT_ENDED,
    ),
    WaitKind.READY_NODE: _setup(
        "the node to be ready, and without the taints of kubelet and cloud", "NodeReadyTimeout", _BOOT_SECONDS, _BOOT
    ),
    WaitKind.STARTUP_TAINT: _setup("an agent to remove a startup taint", "StartupTaintTimeout"),
    WaitKind.DEVICE_PLUGIN: _setup("a device plugin to offer a requested resource", "ResourceTimeout"),
    WaitKind.DRA_DRIVER: _setup("a DRA driver to publish its devices", "DRADriverPoolsTimeout"),
    WaitKind.PROMISED_DEVICES: _unfit("devices that are missing, tainted or not as promised", "DevicesMissingTimeout"),
    WaitKind.PROMISED_NODE: _unfit("a taint, a label or any other difference from the promise", "UnfitNodeTimeout"),
    WaitKind.KARPENTERS_NODE: WaitRule(
        _CLAIM,
        "the set-up of a node that Karpenter planned",
        "It is given up if a pod of this scheduler waits that it would take, since Karpenter launches no other.",
        2 * _GATE_SECONDS + _BOOT_SECONDS,
        "from the registration",
        remedy=_REPAIR,
    ),
    WaitKind.INITIALIZED_CONDITION: WaitRule(
        _CLAIM,
        "the role `nodeclaims` or Karpenter to call a sound node initialized",
        "Another node would need the same program.",
        remedy=_NOT_ENDED,
    ),
    WaitKind.DEAD_NODE: WaitRule(
        _CLAIM,
        "its initialized node in a NodePool of this scheduler to be ready again, while that is empty",
        "It is removed as `Empty`, even if nodes that are not ready use up its NodePool's budgets. Only a cordoned one "
        "also waits for `consolidateAfter`.",
        _BOOT_SECONDS,
        "from the last change of `Ready`",
    ),
    WaitKind.FAILING_MACHINE: WaitRule(
        _CLAIM,
        "its empty node in a NodePool of this scheduler to start a pod, while kubelet keeps rejecting those of one "
        "controller, or the binds of the pod for which it was launched keep failing",
        "It is removed as `Empty`. With `consolidateAfter: Never`, that holds only if it was launched for such a pod.",
        900.0,
        "from the first failure",
    ),
    WaitKind.FAILED_SOURCE: WaitRule(
        _CLAIM,
        "a cheaper NodePool or type that has failed a pod of the same controller to start one, before a consolidation",
        "Its node may be replaced by such a one.",
        86_400.0,
        "from the last failure",
    ),
    WaitKind.REMOVAL: WaitRule(
        _CLAIM,
        "the scheduler to remove its empty node, which was given up",
        "The role `nodeclaims` taints the node. It deletes the NodeClaim after three times "
        f"`{_BINDING}`, when all binds have ended, unless a pod has come.",
        900.0,
        "from when it was given up",
        reason="RemovalTimeout",
        remedy="see that a scheduler runs whose shard has both the NodeClaim and its node",
    ),
    WaitKind.REPLACEMENT: WaitRule(
        _CLAIM,
        "the replacement of its node, before a disruption",
        "The old node stays (`DisruptionGivenUp`).",
        3_600.0,
        "beyond the type's `launchTimeout`",
    ),
    WaitKind.DRAIN: WaitRule(
        _CLAIM,
        "the drain of its node",
        "Budgets and `karpenter.sh/do-not-disrupt` protect running work, unless the NodePool has a "
        "`terminationGracePeriod`. A terminating pod is awaited for a minute beyond its grace period.",
    ),
    WaitKind.MACHINE_DELETION: WaitRule(
        _CLAIM,
        "a provider, Cluster API or Karpenter to delete its machine",
        "Without the NodeClaim, nothing would show a machine that is still paid for. It counts towards its "
        "NodePool's limits.",
        remedy="see that its provider runs, and look for the machine in the cloud",
    ),
    WaitKind.BINDER: WaitRule(
        _REQUEST,
        "the binder",
        "Another node would need the binder too. A standby takes over, and `DraSchedulerNoLeader` fires if none does.",
        remedy="see that the role binder runs, and read its log",
    ),
    WaitKind.GANG_REQUESTS: WaitRule(
        _REQUEST, "the other BindRequests of its gang", "The gang is scheduled again.", 30.0, "from the last that came"
    ),
    WaitKind.BINDING_CONDITIONS: WaitRule(
        _REQUEST, "a driver to meet binding conditions", _UNDONE, _BINDING_SECONDS, "across restarts", _BINDING
    ),
    WaitKind.VOLUMES: WaitRule(
        _REQUEST, "a provisioner to bind its volumes", _UNDONE, _BINDING_SECONDS, "across restarts", _BINDING
    ),
    WaitKind.OTHER_SCHEDULER: WaitRule(
        _REQUEST, "another scheduler's pod that may be on its way to its room", _UNDONE, _BINDING_SECONDS, "", _BINDING
    ),
    WaitKind.VICTIMS: WaitRule(
        _REQUEST,
        "its victims to end, and their claims to be released",
        "The job searches again.",
        60.0,
        "beyond their grace period",
    ),
    WaitKind.DETACH: WaitRule(
        _REQUEST,
        "its victims' volumes to be detached, at an attach limit",
        "The job searches again.",
        300.0,
        "beyond the wait for the victims",
    ),
    WaitKind.FAILING_NODES: WaitRule(
        _POD,
        "nodes on which its binds keep failing",
        "They are tried again, unless it has got a reservation, victims or a new node meanwhile.",
        300.0,
        "at most",
    ),
    WaitKind.UNTRIED_POOL: WaitRule(
        _POD,
        "several nodes that keep failing its binds or rejecting it, in place of a node of a NodePool without such a "
        "failure",
        "A node is planned in such a NodePool.",
        600.0,
        "at most, from the first failure in the last NodePool that it tried",
    ),
    WaitKind.PURCHASE_PAUSE: WaitRule(
        _POD,
        "several nodes that keep failing its binds or rejecting it, in place of another node of their NodePools",
        "A node is planned. The empty ones are removed once they have failed again.",
        3_600.0,
        "at most, from the first failure on the last of them",
    ),
    WaitKind.FOREIGN_TAINT: WaitRule(
        _POD,
        "the end of a taint that its new node did not get from its NodePool, if that node is in use or must not be "
        "disrupted",
        "Another node is planned.",
        _GATE_SECONDS,
        _NODE_IS_THERE,
        _GATE,
    ),
    WaitKind.JOBS_ON_BAD_NODE: WaitRule(
        _POD,
        "the end of other pods on a new node that lacks its devices, if its NodePool is at its limits",
        "Only an eviction would end the wait. Its condition names the NodeClaim: delete that, or raise the limit.",
    ),
    WaitKind.EMPTY_BAD_NODE: WaitRule(
        _POD,
        "an empty node that uses up the limits of a NodePool of this scheduler, and would take it if it were sound",
        "The node is given up, and no failure is counted. If it is cordoned, or has a maintenance window or "
        "`karpenter.sh/do-not-disrupt`, it stays, and the pod's condition names its NodeClaim.",
        _GATE_SECONDS,
        _FIRST_REFUSAL,
        _GATE,
    ),
    WaitKind.REPUBLISHED_SLICES: WaitRule(
        _POD,
        "a ready node's driver to publish its lost slices again",
        "A new node is planned.",
        180.0,
        setting="DRA_REPUBLISH_TIMEOUT_SECONDS",
    ),
    WaitKind.TERMINATING_PODS: WaitRule(
        _POD, "terminating pods, in place of a new node", "A new node is planned.", 60.0, "beyond their grace period"
    ),
    WaitKind.KARPENTERS_TURN: WaitRule(
        _POD,
        "a node of Karpenter, to which it was left",
        "A node is planned in a NodePool of this scheduler, if one suits it.",
        900.0,
    ),
    WaitKind.KARPENTERS_FAULTY_NODE: WaitRule(
        _POD,
        "a faulty node that Karpenter planned, if Karpenter still counts on its DRA devices, or it is empty and uses "
        "up its NodePool's limit",
        "The node is given up.",
        2 * _GATE_SECONDS + _BOOT_SECONDS,
        "from when it blocks a pod, or from a restart of the role `nodeclaims`",
        reason="FaultyNodeTimeout",
    ),
    WaitKind.ANNOUNCED_LAUNCH: WaitRule(
        _POD,
        "a launch that an autoscaler has announced for its gang",
        "The gang no longer counts on that node.",
        1_200.0,
        "and one more, in which a failed launch can be repeated",
    ),
    WaitKind.GANG_MEMBER: WaitRule(
        _POD,
        "a controller to replace a lost member of its running gang",
        "The gang is evicted as stale. A launch gives it up to 20 minutes more.",
        DEFAULT_STALENESS_SECONDS,
        setting="DRA_STALENESS_SECONDS",
    ),
    WaitKind.CLAIM_CONTROLLER: WaitRule(
        _POD,
        "Kubernetes to create its ResourceClaims, or to bind its volumes with `Immediate` binding",
        "No other node would help. Its condition names the claim, and after a minute it asks for no fair share.",
    ),
    WaitKind.OWN_OBJECTS: WaitRule(
        _POD,
        "its scheduling gates, Kueue, its PodGroup or the other pods of its gang",
        "Their owner decides, and no other node would help. Its condition says what is missing.",
    ),
    WaitKind.KUBELET: WaitRule(
        _POD,
        "kubelet and the drivers to set up its volumes, devices and network",
        "It gets the Event `PodNotStarted`, and new pods try its node last. It is evicted only "
        "[if that does no harm](gpu-health-rules.md#pods-that-kubelet-does-not-start), and otherwise waits on.",
        1_800.0,
        "from its Binding, or the loss of its sandbox",
        remedy="read its Events with `kubectl describe pod`. If the node is at fault, drain it",
    ),
    WaitKind.CONTAINERS: WaitRule(
        _POD,
        "its images to be pulled, and its containers to get ready",
        "A large image looks the same as a hung pull, and an eviction would begin it again. "
        "`DRA_READY_SECONDS` sets a deadline for gangs, and Kubernetes evicts the pods of a dead node.",
    ),
}
BIND_WAITS = tuple(awaited for awaited, rule in WAITS.items() if rule.setting == _BINDING)
"""The long waits through which one bind can go, one after the other."""
OVERDUE_SECONDS = 3_600.0
"""A wait that has no deadline but a `remedy` is reported after so long."""

"""Finds a running Karpenter, and what would leave pods without nodes beside it: its settings, its NodePools, ours."""

from collections.abc import Iterator, Mapping, Sequence

import msgspec

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.driver_checks import gpu_operator_policies, of_drivers
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation, is_ours, variables_of
from dra_cli.sources.leases import live_holder
from dra_kube.api import Json
from dra_operator.settings import Role
from dra_reports.text.blocks import some_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.karpenter_initialization import awaited_resources
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.model.workloads import DaemonSet
from dra_scheduling.nodeclaims.conditions import DRIVERS_TAINT
from dra_scheduling.provisioning.who_provisions import karpenter_pools
from dra_scheduling.settings.table import NodeClaimsMode

KARPENTER_LEASE = "karpenter-leader-election"
IGNORE_DRA = "IGNORE_DRA_REQUESTS"
FLAG = "ignore-dra-requests"
# Go's ParseBool. Karpenter takes the default for a value that it cannot read.
FALSE = frozenset({"0", "f", "F", "false", "False", "FALSE"})
DELEGATE = "set DRA_NODECLAIMS=karpenter for all roles, and write InstanceTypes (the manual: Beside Karpenter)"
FROM_NODE = "`dra instancetype from-node NODE | kubectl apply -f -`"
GATE = Taint(key=DRIVERS_TAINT, effect="NoSchedule")


class RunningKarpenter(msgspec.Struct, frozen=True):
    """A Karpenter that was found. `sign` shows that it runs; `origin` says where `ignores_claims` comes from."""

    sign: str
    ignores_claims: bool = True
    origin: str = f"its settings cannot be seen, {IGNORE_DRA} is true by default"

    @classmethod
    def of(cls, sign: str, variables: Mapping[str, str], words: Sequence[str]) -> RunningKarpenter:
        """Return the Karpenter with these variables and arguments; the last flag wins over the variable."""
        for word in reversed(words):
            name, _, value = word.lstrip("-").partition("=")
            if word.startswith("-") and name == FLAG:
                return cls(sign, value != "false", f"it has the flag {word}")
        if value := variables.get(IGNORE_DRA, ""):
            return cls(sign, value not in FALSE, f"it has {IGNORE_DRA}={value}")
        return cls(sign, ignores_claims=True, origin=f"{IGNORE_DRA} is true by default")


async def running_karpenter(cluster: ExaminedCluster) -> RunningKarpenter | None:
    """Return Karpenter by its chart's Deployment, or by its Lease where it runs elsewhere."""
    for one in await cluster.items("/apis/apps/v1/deployments"):
        meta = one["metadata"]
        names = {meta["name"], (meta.get("labels") or {}).get("app.kubernetes.io/name")}
        if "karpenter" in names and one["spec"].get("replicas", 1) and not is_ours(one):
            return await _of_deployment(cluster, one)
    path = "/apis/coordination.k8s.io/v1/leases"
    for one in await cluster.items(path, fields=f"metadata.name={KARPENTER_LEASE}"):
        if await live_holder(cluster, one["metadata"]["namespace"], KARPENTER_LEASE):
            return RunningKarpenter(f"Lease {one['metadata']['namespace']}/{KARPENTER_LEASE}")
    return None


async def _of_deployment(cluster: ExaminedCluster, deployment: Json) -> RunningKarpenter:
    meta, containers = deployment["metadata"], deployment["spec"]["template"]["spec"]["containers"]
    container = next((one for one in containers if one["name"] == "controller"), containers[0])
    variables = await variables_of(cluster, meta["namespace"], container)
    words = (*container.get("command", ()), *container.get("args", ()))
    return RunningKarpenter.of(f"Deployment {meta['namespace']}/{meta['name']}", variables, words)


async def check_karpenter(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return nothing in a cluster that has neither Karpenter nor NodePools of another group."""
    settings, state = installation.settings_of(Role.SCHEDULER), Cluster()
    for pool in cluster.live.objects(NodePool):
        state.apply(pool)
    karpenter = await running_karpenter(cluster)
    if karpenter is None and not karpenter_pools(state):
        return []
    state = Cluster(features=settings.feature_gates)
    for value in cluster.live.objects(NodePool, NodeClaim, InstanceType, DeviceClass, Node, ResourceSlice, DaemonSet):
        state.apply(value)
    has_role = bool(installation.of_role(Role.NODECLAIMS)) or not installation.deployments
    mode = installation.settings_of(Role.NODECLAIMS).nodeclaims
    gates = has_role and (mode.creates or mode is NodeClaimsMode.GATE)
    daemons, policies = await cluster.items("/apis/apps/v1/daemonsets"), await gpu_operator_policies(cluster)
    return [
        *of_program(state, karpenter, settings.nodeclaims),
        *of_pools(state, settings.nodeclaims),
        *of_gate(state, settings.nodeclaims, daemons, gates=gates, policies=policies),
        *of_nodes(state, gates=gates),
    ]


def of_program(state: Cluster, karpenter: RunningKarpenter | None, mode: NodeClaimsMode) -> Iterator[Diagnosis]:
    """Yield which pods Karpenter, as it is set up, brings no node for."""
    names = tuple(sorted(one.name for one in karpenter_pools(state)))
    if karpenter is None:
        message = f"no running Karpenter is found to launch the nodes of NodePool {some_of(names)}"
        yield Diagnosis(Health.WARNING, message, "start it; one that your cloud runs may be invisible here", names)
    elif not names:
        message = "Karpenter has no NodePool that grows for pods: one with `replicas` does not"
        yield Diagnosis(Health.WARNING, message, "create a NodePool with a node class of Karpenter's provider")
    elif mode is not NodeClaimsMode.KARPENTER and karpenter.ignores_claims:
        message = f"pods with claims get no node from Karpenter: {karpenter.origin}, and DRA_NODECLAIMS={mode}"
        yield Diagnosis(Health.WARNING, message, DELEGATE)
    elif mode is not NodeClaimsMode.KARPENTER:
        message = (
            f"{karpenter.origin}, so Karpenter plans for claims, but only with the devices that its cloud provider "
            f"declares: it does not read InstanceTypes, and {IGNORE_DRA} alone is not enough"
        )
        yield Diagnosis(Health.WARNING, message, f"unless the provider declares your devices, {DELEGATE}")
    else:
        yield Diagnosis(Health.OK, f"pods with DRA devices and gangs are planned in NodePool {some_of(names)}")


def of_pools(state: Cluster, mode: NodeClaimsMode) -> Iterator[Diagnosis]:
    """Yield why NodePools of Karpenter make no nodes."""
    pools = sorted(karpenter_pools(state), key=lambda one: one.name)
    for pool in pools:
        if not pool.is_ready:
            condition = pool.condition("Ready")
            why = "" if condition is None or condition.is_true else f": {condition.message or condition.reason}"
            remedy = f"see `kubectl describe nodepool {pool.name}`, and its node class"
            yield Diagnosis(Health.WARNING, f"NodePool {pool.name} is not Ready, and makes no nodes{why}", remedy)
        used = {name: amount.nano for name, amount in pool.status.resources.items()}
        for name in sorted(name for name, limit in pool.spec.limits.items() if 0 < limit.nano <= used.get(name, 0)):
            yield Diagnosis(Health.WARNING, f"NodePool {pool.name} has reached its limit of {name}", "raise `limits`")
        for name in sorted(name for name, limit in pool.spec.limits.items() if limit.nano <= 0):
            yield Diagnosis(Health.WARNING, f"NodePool {pool.name} has a limit of 0 for {name}", "raise `limits`")
    if mode is NodeClaimsMode.KARPENTER and pools:
        yield from _of_types(state, pools)


def _of_types(state: Cluster, pools: Sequence[NodePool]) -> Iterator[Diagnosis]:
    inventory, typeless, drivers = state.inventory, list[str](), set[str]()
    for template in filter(None, (inventory.template(one.name) for one in pools)):
        table = inventory.table(template)
        names = {one.name for one in table.members(table.offered(template.requirements))}
        typeless += [] if names else [template.name]
        expanded = filter(None, map(inventory.expanded, inventory.instance_types))
        drivers.update(driver for one in expanded if one.name in names for driver in one.drivers)
    remedy = f"describe a machine with {FROM_NODE}; `dra dump | dra check -` says why a type is not used"
    if typeless:
        message = f"NodePool {some_of(typeless)} allows no offering of any InstanceType, so pods with DRA get no node"
        health = Health.ERROR if len(typeless) == len(pools) else Health.NOTE
        yield Diagnosis(health, f"{message} there", remedy, tuple(typeless))
    if not drivers and len(typeless) < len(pools):
        yield Diagnosis(Health.WARNING, "no InstanceType in Karpenter's NodePools has DRA devices", remedy)
    known, ours = {one.instance_type for one in inventory.instance_types.values()}, {one.name for one in pools}
    with_devices = (one for one in state.nodes.values() if any(pool.pinned for pool in state.pools.on_node(one.place)))
    labels = (one.node.metadata.labels for one in with_devices)
    running = {one.get(INSTANCE_TYPE_LABEL, "") for one in labels if one.get(NODE_POOL_LABEL) in ours}
    if unknown := tuple(sorted(running - known - {""})):
        message = f"nodes of type {some_of(unknown)} have DRA devices, but no InstanceType: no more are planned"
        yield Diagnosis(Health.WARNING, message, FROM_NODE, unknown)


def of_gate(
    state: Cluster, mode: NodeClaimsMode, daemons: Sequence[Json], *, gates: bool, policies: Sequence[Json] = ()
) -> Iterator[Diagnosis]:
    """Yield why the startup taint would stay.

    `gates` says whether the role `nodeclaims` runs, and removes it. `policies` are those of NVIDIA's GPU Operator.
    """
    tainted = tuple(
        one.name
        for one in karpenter_pools(state)
        if mode is NodeClaimsMode.KARPENTER
        or any(taint.key == DRIVERS_TAINT for taint in one.spec.template.spec.startup_taints)
    )
    if not tainted:
        return
    if not gates:
        message = f"nobody removes the startup taint {DRIVERS_TAINT} from new nodes of NodePool {some_of(tainted)}"
        remedy = "run the role nodeclaims with DRA_NODECLAIMS=karpenter, own or gate, or take the taint out of the pool"
        yield Diagnosis(Health.ERROR, message, remedy, tainted)
    yield from of_drivers(state, tainted, GATE, daemons, policies)


def of_nodes(state: Cluster, *, gates: bool) -> Iterator[Diagnosis]:
    """Yield the nodes in use that Karpenter does not call initialized, and so never removes."""
    served = [
        name
        for name, claim in sorted(state.inventory.claims.items())
        if (node := state.node_of(claim)) is not None and not claim.metadata.is_deleting
        if awaited_resources(claim, node.node) and not node.node.is_being_set_up
    ]
    if served:
        message = f"Karpenter waits for a resource that DRA serves, and does not replace NodeClaim {some_of(served)}"
        end = "; once it is empty, it can be removed" if gates else ", nor remove it when it is empty"
        yield Diagnosis(Health.NOTE if gates else Health.WARNING, message + end, DELEGATE, tuple(served))

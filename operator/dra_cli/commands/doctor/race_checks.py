"""Nodes that this scheduler and another one both fill: neither sees the other's decisions in time."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.opt_in_checks import READINESS_REMEDY, awaits_scheduler
from dra_cli.commands.install.target_cluster import serves_mutating_policies
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_cli.sources.opt_in_policy import terms_in_force
from dra_operator.settings import Role
from dra_reports.explain.own_changes import NOT_TO_TOLERATE
from dra_reports.text.blocks import counted, some_of
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.extended_resources.device_plugin_or_dra import extended_names
from dra_scheduling.fit.plugins.node_affinity import NodeAffinityRule, NodeSelectorRule
from dra_scheduling.fit.plugins.taint_toleration import TaintToleration, is_tolerated, untolerated
from dra_scheduling.fit.rules import BareNode, BarePod, first_refusal, prepare
from dra_scheduling.jobs.opt_in import OptIn, asks_for_devices
from dra_scheduling.jobs.opt_in_terms import DEFAULT_OPT_IN, OptInTerms
from dra_scheduling.jobs.system_pods import SYSTEM_NAMESPACE, SYSTEM_PRIORITY
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.metadata.own_label import PART_OF, PROJECT
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.node_selectors import REFUSING_EFFECTS
from dra_scheduling.model.pods import Node, Pod, PodSpec

NODE_OWNERS = frozenset({"DaemonSet", "Node"})
"""Their pods come once with a node. A Node owns the mirror of a static pod."""
PLATFORM_NAMESPACES = ("openshift-", "gke-managed-", "gmp-system")
OWN_NODES = "taint some nodes for this scheduler"
BY_ADMISSION = "Helm: optIn.nodeSelector and optIn.tolerations; `dra install --own-nodes --own-taint`"
BY_TEMPLATES = "nodeSelector and tolerations in the pod templates"
ALL_DEVICES = "install with the default of allDevices, so that one scheduler gives out the devices"
REMEDY = f"{ALL_DEVICES}, or {OWN_NODES} ({BY_ADMISSION}): docs/operate/other-schedulers.md"
NOT_COVERED = (
    "optIn.allDevices has not taken these pods: recreate those that are older, remove another schedulerName, or add "
    "their resource to optIn.resources"
)


async def check_races(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return the nodes and devices that another scheduler competes for; nothing before installing."""
    if not installation.is_expected:
        return []
    settings = [one.settings for one in installation.of_role(Role.SCHEDULER)] or [installation.local]
    names = {name for one in settings for name in one.scheduler_name}
    terms, has_policies = terms_in_force(cluster.live) or DEFAULT_OPT_IN, await serves_mutating_policies(cluster)
    objects, is_early = cluster.objects(Node, Pod, Namespace), await awaits_scheduler(cluster, terms)
    return races_in(objects, names, terms, has_policies=has_policies, is_early=is_early)


def races_in(
    objects: Iterable[object],
    names: Collection[str],
    terms: OptInTerms = DEFAULT_OPT_IN,
    *,
    has_policies: bool = True,
    is_early: bool = False,
) -> list[Diagnosis]:
    """Return a finding for each scheduler that competes with the one of these names, under a policy with `terms`.

    With `is_early`, their `allDevices` waits for a scheduler, and so takes no guests.
    """
    last_step = READINESS_REMEDY if is_early else ""
    terms = replace(terms, all_devices=False) if is_early else terms
    given = list(objects)
    nodes = {one.metadata.name: one for one in given if isinstance(one, Node)}
    pods = [one for one in given if isinstance(one, Pod) and _competes(one)]
    ours = [one for one in pods if one.spec.scheduler_name in names]
    others = [one for one in pods if one.spec.scheduler_name not in names]
    if terms.needs_policy:
        # A running pod whose successor will be ours takes nothing more.
        opt_in = OptIn({one.name: one for one in given if isinstance(one, Namespace)}, frozenset(names), terms)
        others = [
            one for one in others if not (one.spec.node_name and opt_in.recreated(one).spec.scheduler_name in names)
        ]
    new_pod = Pod(ObjectMeta(), PodSpec(node_selector=terms.node_selector, tolerations=terms.tolerations))
    own = _open_nodes(new_pod, nodes.values()) if terms.node_selector else set()
    wanted = own.union((one.spec.node_name for one in ours), *(some for _, some in _waiting(ours, nodes.values())))
    used = {name: node for name, node in nodes.items() if name in wanted}
    remedies = _Remedies(nodes, used, ours, terms, has_policies, last_step)
    found = [
        _race(scheduler, rivals, ours, terms, remedies)
        for scheduler, some in sorted(grouped_by(others, lambda one: one.spec.scheduler_name).items())
        if (rivals := _rivals(some, used))
    ]
    if terms.node_selector and not own:
        message = (
            "no node has the labels that this scheduler's pods get at admission, and only taints that they tolerate"
        )
        found.append(
            Diagnosis(Health.WARNING, message, "label the nodes, or correct optIn.nodeSelector and optIn.tolerations")
        )
    elif bare := _untainted(nodes.values(), terms):
        message = f"this scheduler's pods are sent to {some_of(bare)}, where no taint keeps other schedulers away"
        found.append(Diagnosis(Health.WARNING, message, _tainting(terms), bare))
    if any(one.status is Health.WARNING for one in found):
        return found
    return [_set_up(used.values(), others, terms, remedies), *found]


def _own_taints(node: Node, terms: OptInTerms) -> set[str]:
    """Return the keys of the taints that may keep the node for us. All GPU pods tolerate one like nvidia.com/gpu."""
    taints = (one for one in node.spec.taints if one.effect in REFUSING_EFFECTS)
    if terms.tolerations:
        return {one.key for one in taints if is_tolerated(one, terms.tolerations)}
    return {one.key for one in taints if not (one.key.startswith(NOT_TO_TOLERATE) or terms.is_device(one.key))}


def _untainted(nodes: Iterable[Node], terms: OptInTerms) -> tuple[str, ...]:
    """Return the nodes that admission selects, and that lack the taint which is to protect them."""
    if not terms.node_selector or (terms.all_devices and not terms.tolerations):
        return ()
    selected = (one for one in nodes if terms.node_selector.items() <= one.metadata.labels.items())
    return tuple(sorted(one.name for one in selected if not _own_taints(one, terms)))


def _tainting(terms: OptInTerms) -> str:
    taint = next((one for one in terms.tolerations if not one.effect or one.effect in REFUSING_EFFECTS), None)
    if taint is None:
        return f"taint the selected nodes with NoSchedule, and let this scheduler's pods tolerate that ({BY_ADMISSION})"
    labels = ",".join(f"{key}={value}" for key, value in terms.node_selector.items())
    return f"run `kubectl taint nodes -l {labels} {taint.key}={taint.value}:{taint.effect or 'NoSchedule'}`"


class _Remedies(NamedTuple):
    """The advice for a race. It starts with what works on this server, and with the set-up that was begun."""

    nodes: dict[str, Node]
    used: dict[str, Node]
    ours: Sequence[Pod]
    terms: OptInTerms
    has_policies: bool
    last_step: str
    """What an installed `allDevices` lacks to be in effect, if anything."""

    def both(self, rivals: Sequence[Pod]) -> str:
        own = self.own_nodes(rivals)
        if self.last_step:
            return f"{self.last_step}; or {own}"
        if self.terms.all_devices:
            return f"{NOT_COVERED}; or {own}"
        if not self.has_policies:
            return f"{own}; or, from Kubernetes 1.36 on, {ALL_DEVICES}: docs/operate/other-schedulers.md"
        is_unprepared = not any(_own_taints(one, self.terms) for one in self.nodes.values())
        if is_unprepared and not _untainted(self.used.values(), self.terms):
            return REMEDY
        return f"{own}; or {ALL_DEVICES}: docs/operate/other-schedulers.md"

    def own_nodes(self, rivals: Sequence[Pod]) -> str:
        how = BY_ADMISSION if self.has_policies else BY_TEMPLATES
        if _untainted(self.used.values(), self.terms):
            return _tainting(self.terms)
        taints = {name: keys for name, node in self.nodes.items() if (keys := _own_taints(node, self.terms))}
        if not taints:
            return f"{OWN_NODES} ({how})"
        contested = {one.spec.node_name for one in rivals}.union(*(x for _, x in _waiting(rivals, self.used.values())))
        shared = {name: node for name, node in self.used.items() if name in contested and name not in taints}
        steps = []
        if tolerating := _rivals(rivals, {name: node for name, node in self.used.items() if name in taints}):
            steps.append(f"take its toleration from {_some_pods(tolerating)}")
        if shared or not steps:
            strays = _rivals(self.ours, shared)
            steps.append(f"give {_some_pods(strays) if strays else 'our pods'} their selector and toleration ({how})")
        named = some_of(sorted(set[str]().union(*taints.values())))
        return f"if the nodes with the taint {named} are meant for this scheduler, {', and '.join(steps)}"


def _some_pods(pods: Iterable[Pod]) -> str:
    return some_of(sorted(str(one.key) for one in pods))


def _set_up(used: Collection[Node], others: Iterable[Pod], terms: OptInTerms, remedies: _Remedies) -> Diagnosis:
    """Return what keeps other schedulers from our devices, where none competes for them now."""
    if terms.all_devices:
        return Diagnosis(Health.OK, "one scheduler for the devices: this one gets every new pod that asks for a device")
    with_devices = [one for one in others if asks_for_devices(one, terms)]
    kinds = {one.spec.tolerations: one for one in with_devices}.values() or [Pod(ObjectMeta())]
    if used and all(any(untolerated(node.spec.taints, pod)) for node in used for pod in kinds):
        return Diagnosis(
            Health.OK, f"own nodes: taints keep other schedulers off this scheduler's {counted(len(used), 'node')}"
        )
    if schedulers := sorted({one.spec.scheduler_name for one in with_devices}):
        return Diagnosis(
            Health.NOTE,
            f"{some_of(schedulers)} gives out devices too, so far on no node that this scheduler uses",
            remedies.both(()),
        )
    return Diagnosis(Health.OK, "no workload of another scheduler competes for a node with this scheduler's pods")


def _open_nodes(pod: Pod, nodes: Iterable[Node]) -> set[str]:
    """Return the nodes whose labels and taints admit the pod, however full they are."""
    checks = prepare((TaintToleration(), NodeSelectorRule(), NodeAffinityRule()), BarePod(pod)).checks
    return {one.name for one in nodes if first_refusal(checks, BareNode(one)) is None}


def _waiting(pods: Iterable[Pod], nodes: Collection[Node]) -> Iterator[tuple[Sequence[Pod], set[str]]]:
    """Yield the pending pods in groups, each with the nodes that are open to it."""
    pending = (one for one in pods if not (one.spec.node_name or one.spec.scheduling_gates))
    groups = grouped_by(
        pending, lambda x: repr((x.spec.node_selector, x.spec.affinity.node_affinity, x.spec.tolerations))
    )
    return ((some, _open_nodes(some[0], nodes)) for some in groups.values())


def _rivals(pods: Sequence[Pod], nodes: dict[str, Node]) -> list[Pod]:
    """Return the pods that run on these nodes, or wait and may go there."""
    beside = (one for one in pods if one.spec.node_name in nodes)
    # A pod from before the node's taint has no successor there.
    running = [one for one in beside if not any(untolerated(nodes[one.spec.node_name].spec.taints, one))]
    return running + [pod for some, names in _waiting(pods, nodes.values()) if names for pod in some]


def _competes(pod: Pod) -> bool:
    """Whether the pod is a workload that takes room or devices, or waits for them."""
    meta, spec = pod.metadata, pod.spec
    is_system = (
        spec.priority >= SYSTEM_PRIORITY
        or meta.namespace == SYSTEM_NAMESPACE
        or meta.namespace.startswith(PLATFORM_NAMESPACES)
        or meta.labels.get(PART_OF) == PROJECT
        or any(one.kind in NODE_OWNERS for one in meta.owner_references)
    )
    takes_room = any(one.resources.requests for one in (*spec.containers, *spec.init_containers))
    takes_room = takes_room or bool(spec.resources.requests or spec.resource_claims)
    return not pod.is_finished and takes_room and not is_system


def _extended_names(pods: Iterable[Pod]) -> set[str]:
    return {name for pod in pods for name in extended_names(pod_requests(pod))}


def _race(
    scheduler: str, pods: Sequence[Pod], ours: Iterable[Pod], terms: OptInTerms, remedies: _Remedies
) -> Diagnosis:
    shared = _extended_names(ours)
    with_devices = [one for one in pods if asks_for_devices(one, terms) or shared & _extended_names((one,))]
    places = ((one.key, one.spec.node_name) for one in with_devices or pods)
    where = tuple(sorted(f"{key} on {node}" if node else f"{key} (pending)" for key, node in places))
    message = (
        f"{scheduler} competes for {'devices' if with_devices else 'CPU and memory'} on nodes that this scheduler's "
        f"pods use or wait for ({some_of(where)}): it ignores reservations and gangs, "
        "and both may give out the same room"
    )
    if terms.all_devices and not with_devices:
        return Diagnosis(Health.NOTE, message, remedies.own_nodes(pods), where)
    return Diagnosis(Health.WARNING, message, remedies.both(with_devices or pods), where)

"""The cluster that a replay starts with: that of the files without its workloads, with other nodes and quotas.

Copies of nodes take the labels of their originals in turn, and so join their racks and zones. They get no volumes. The
GPUs of pods that are kept count as used, but their evictions are not counted.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import count, cycle, islice
from math import inf

from msgspec.structs import replace

from dra_cli.emulation.admission import HOSTNAME
from dra_cli.manifests.names_and_uids import with_uid
from dra_cli.simulation.job_replay.described_nodes import described_node
from dra_cli.simulation.job_replay.gpu_models import is_model
from dra_cli.simulation.job_replay.options import AmountChange
from dra_cli.simulation.without_nodes import refuse_unknown_nodes
from dra_reports.text.blocks import counted
from dra_reports.text.near_names import name_among
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.devices.product_names import device_model, model_label
from dra_scheduling.extended_resources.resource_names import is_explicit_name
from dra_scheduling.instancetypes import CAPACITY_TYPE_LABEL, INSTANCE_TYPE_LABEL, ZONE_LABEL, Expanded, expand
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.crds.holds import HoldSet
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.crds.queues import NO_LIMIT, DeviceQuota, Queue, QueueResource, QueueResources
from dra_scheduling.model.metadata.fractions import WHOLE_GPU
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node, NodeStatus, Pod, claim_keys
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.model.storage import CSINode
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.nodeclaims.termination import is_tied_to_node
from dra_scheduling.queues.queue_spec import limit_of
from dra_scheduling.wire import KubernetesObject

Objects = Sequence[KubernetesObject]
SHOWN = 6


def without_workloads(objects: Objects, *, keeps_running: bool) -> list[KubernetesObject]:
    """Return the objects without pods and what they hold. Those of DaemonSets stay, and if wanted all running ones."""
    running = (one for one in objects if isinstance(one, Pod) and one.spec.node_name and not one.is_finished)
    pods = [pod for pod in running if is_tied_to_node(pod) or (keeps_running and not pod.metadata.is_deleting)]
    uids, claims = {pod.metadata.uid for pod in pods}, {key for pod in pods for key in claim_keys(pod).values()}

    def stays(value: KubernetesObject) -> bool:
        match value:
            case Pod():
                return value.metadata.uid in uids
            case ResourceClaim():
                return value.key in claims or any(one.uid in uids for one in value.status.reserved_for)
            case PodGroup() | BatchJob():
                return keeps_running
            case _:
                return not isinstance(value, BindRequest | HoldSet | EvictionRecord)

    return list(filter(stays, objects))


def without_nodes(objects: Objects, names: Iterable[str]) -> list[KubernetesObject]:
    """Return the objects without these nodes and what is on them. Raises `UnusableInputError` for an unknown one."""
    gone = set(names)
    refuse_unknown_nodes(gone, (one.name for one in objects if isinstance(one, Node)))
    return [one for one in objects if _node_of(one) not in gone]


def with_nodes(objects: Objects, change: AmountChange) -> list[KubernetesObject]:
    """Return the objects with copies of nodes, or without the last ones.

    They are of the kind that the change names, or else of the commonest kind with devices.
    """
    kinds = _kinds(objects)
    kind, _, amounts = change.name.partition(",")
    like = _like(objects, kinds, kind)
    pool = like if change.name else [*(name for name in kinds if name not in like), *like]
    there = [name for name in pool if name in kinds]
    more = int(change.applied_to(len(there))) - len(there)
    if -more > len(there):
        raise _refusal("--nodes", f"expected to remove at most {counted(len(there), 'node')}, got {-more}")
    if more <= 0:
        return without_nodes(objects, there[len(there) + more :])
    by_node = grouped_by((one for one in objects if not isinstance(one, NodeClaim)), _node_of)
    patterns = [list[KubernetesObject](by_node[name]) for name in like if not amounts]
    patterns = patterns or [_of_type(objects, change.name)]
    taken = {one.name for one in objects if isinstance(one, Node)}
    names = islice((name for number in count(1) if (name := f"added-{number:04d}") not in taken), more)
    return [*objects, *(one for name, own in zip(names, cycle(patterns), strict=False) for one in _copies(own, name))]


def model_notes(before: Objects, after: Objects, change: AmountChange) -> Iterator[str]:
    """Yield which models `with_nodes` has chosen, if there were several and the change names none."""
    old, new = _models(before), _models(after)
    both = old | new
    chosen = sorted({model for name in old.keys() ^ new.keys() for model in both[name]})
    if chosen and not change.name and (others := set[str]().union(*old.values()).difference(chosen)):
        flag = f"nodes={change.amount:{'+' * change.is_relative}.0f}"
        verb, other = "adds" if len(new) > len(old) else "removes", min(others).replace(" ", "-")
        yield f"{flag} {verb} nodes with {in_short(chosen, SHOWN)}; for another model, write {flag}:{other}"


def with_terms(objects: Objects, field: str, change: AmountChange) -> list[KubernetesObject]:
    """Return the objects with another `quota` or `limit` of GPUs for a queue, or for `QUEUE/MODEL`."""
    name, _, model = change.name.partition("/")
    queues = {one.name: one for one in objects if isinstance(one, Queue)}
    if (queue := queues.get(name_among(name, queues) or "")) is None:
        known = in_short(sorted(queues), SHOWN) or "there is none"
        raise _refusal(f"--{field}", f"expected a Queue of the files ({known}), got {change.name!r}")
    spec, resources = queue.spec, queue.spec.resources or QueueResources()
    entry = _entry_for(queue, model, field)
    if entry is not None:
        new = _changed(entry, field, change)
        spec = replace(spec, device_resources=tuple(new if one is entry else one for one in spec.device_resources))
        # The quota of gpu includes those of its models.
        if model and field == "quota" and NO_LIMIT not in {new.quota, entry.quota}:
            change, model = AmountChange(name, new.quota - entry.quota, is_relative=True), ""
    if entry is None or (resources.gpu is not None and not model):
        terms = resources.gpu or QueueResource(limit=NO_LIMIT, over_quota_weight=1.0)
        spec = replace(spec, resources=replace(resources, gpu=_changed(terms, field, change)))
    return [replace(queue, spec=spec) if one is queue else one for one in objects]


def _entry_for(queue: Queue, model: str, field: str) -> DeviceQuota | None:
    """Return the entry of `deviceResources` that a change means: the named one, or that of all the queue's GPUs."""
    entries, resources = {one.name: one for one in queue.spec.device_resources}, queue.spec.resources
    if not model and len(entries) == 1 and (resources is None or resources.gpu is None):
        return queue.spec.device_resources[0]
    models = [one for one in entries.values() if (one.node_selector or one.selectors) and one.limit]
    if not model and not (any(one.quota for one in models) and (field == "quota" or len(models) == 1)):
        return None
    if not model and len(models) == 1:
        return models[0]
    if (found := name_among(model, entries)) is None:
        known = in_short([f"{queue.name}/{one}" for one in entries], SHOWN) or "it has none"
        raise _refusal(f"--{field}", f"expected a model of queue {queue.name} ({known})")
    return entries[found]


def _changed[Terms: (QueueResource, DeviceQuota)](terms: Terms, field: str, change: AmountChange) -> Terms:
    """Return the terms with one number changed, and with the other moved so that the quota is within the limit."""
    quota, limit = (inf if one == NO_LIMIT else one for one in (terms.quota, limit_of(terms)))
    if field == "quota":
        quota = change.applied_to(quota)
        limit = max(limit, quota)
    else:
        limit = change.applied_to(limit)
        quota = min(limit, quota)
    if quota < 0:
        raise _refusal(f"--{field}", f"expected at least 0 GPUs for queue {change.name}, got {quota:g}")
    return replace(terms, quota=NO_LIMIT if quota == inf else quota, limit=NO_LIMIT if limit == inf else limit)


def _node_of(value: KubernetesObject) -> str:
    match value:
        case Node() | CSINode():
            return value.metadata.name
        case ResourceSlice() | Pod():
            return value.spec.node_name
        case NodeClaim():
            return value.status.node_name
        case _:
            return ""


def _models(objects: Objects) -> dict[str, set[str]]:
    """Return the models by node: those that its devices name, or else its labels."""
    slices = grouped_by((one for one in objects if isinstance(one, ResourceSlice)), _node_of)
    found = {}
    for node in (one for one in objects if isinstance(one, Node)):
        named = {device_model(one.attributes)[0] for some in slices.get(node.name, ()) for one in some.spec.devices}
        keys = (model_label(node.metadata.labels, name) for name in (WHOLE_GPU, *node.status.allocatable))
        found[node.name] = named - {""} or {node.metadata.labels[key] for key in keys if key}
    return found


def _kinds(objects: Objects) -> dict[str, tuple[object, ...]]:
    """Return instance type, models and numbers of devices by node. If some have devices, others are left out."""
    nodes = sorted((one for one in objects if isinstance(one, Node)), key=lambda one: one.name)
    devices = {
        node.name: Counter({name: one.nano for name, one in node.status.allocatable.items() if is_explicit_name(name)})
        for node in nodes
    }
    for one in objects:
        if isinstance(one, ResourceSlice) and one.spec.node_name in devices:
            devices[one.spec.node_name][one.spec.driver] += len(one.spec.devices)
    models = _models(objects)
    return {
        node.name: (
            node.metadata.labels.get(INSTANCE_TYPE_LABEL, ""),
            frozenset(models[node.name]),
            *sorted((+devices[node.name]).items()),
        )
        for node in [one for one in nodes if +devices[one.name]] or nodes
    }


def _like(objects: Objects, kinds: Mapping[str, tuple[object, ...]], name: str) -> list[str]:
    """Return the nodes to copy. There are none of an instance type that only an InstanceType describes."""
    if name in kinds:
        return [one for one, kind in kinds.items() if kind == kinds[name]]
    if name:
        of_type = [one for one, kind in kinds.items() if kind[0] == name]
        if of_type or any(isinstance(one, InstanceType) and one.instance_type == name for one in objects):
            return of_type
        models = _models(objects)
        return [one for one in kinds if any(is_model(name, model) for model in models[one])]
    if not kinds:
        raise _refusal("--nodes", "expected a Node in the files, or the kind of nodes, as in 4:8xH100 or 4:p5.48xlarge")
    commonest = Counter(kinds.values()).most_common(1)[0][0]
    usable = {one.name for one in objects if isinstance(one, Node) and _is_healthy(one)}
    like = [one for one, kind in kinds.items() if kind == commonest]
    return [one for one in like if one in usable] or like


def _is_healthy(node: Node) -> bool:
    return not node.spec.unschedulable and (node.ready is None or node.ready.status == "True")


def _of_type(objects: Objects, name: str) -> list[KubernetesObject]:
    types = {one.instance_type: one for one in objects if isinstance(one, InstanceType)}
    if name not in types and (node := described_node(name)):
        return [node]
    expanded = expand(types[name]) if name in types else None
    if not isinstance(expanded, Expanded):
        known = in_short([*sorted(set(types).union(*_models(objects).values())), *_kinds(objects)], SHOWN)
        expected = f"a node with devices, its model or a valid instance type ({known or 'the files have none'})"
        raise _refusal("--nodes", f"expected {expected}, got {name!r}; a new kind of node is written as 8xH100")
    offering = min(expanded.offerings, key=lambda one: one.capacity_type != "on-demand")
    labels = {**expanded.labels, ZONE_LABEL: offering.zone, CAPACITY_TYPE_LABEL: offering.capacity_type}
    status = NodeStatus(expanded.offered, expanded.capacity, declared_features=expanded.declared_features)
    return [Node(ObjectMeta(name=name, labels=labels), status=status), *expanded.slices_for_node(name, node_uid="")]


def _copies(objects: Objects, node: str) -> Iterator[KubernetesObject]:
    """Yield a node under a new name, with its slices and its daemons that have no claims."""
    for value in objects:
        meta = replace(value.metadata, name=f"{node}-{value.metadata.name}", uid="")
        match value:
            case Node():
                labels = {key: text for key, text in meta.labels.items() if key != NODE_POOL_LABEL} | {HOSTNAME: node}
                spec = replace(value.spec, provider_id="")
                yield with_uid(Node(replace(meta, name=node, labels=labels, owner_references=()), spec, value.status))
            case ResourceSlice():
                pool = replace(value.spec.pool, name=f"{node}-{value.spec.pool.name}")
                slice_spec = replace(value.spec, node_name=node, pool=pool)
                yield with_uid(replace(value, metadata=replace(meta, owner_references=()), spec=slice_spec))
            case Pod() if is_tied_to_node(value) and not value.has_claims:
                yield with_uid(Pod(meta, replace(value.spec, node_name=node), value.status))
            case _:
                continue


def _refusal(flag: str, message: str) -> UnusableInputError:
    return UnusableInputError(InputProblem(flag, "", "", message))

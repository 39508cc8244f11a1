"""Whether this process may do what its roles have to do, asked of the API server before anything depends on it."""

from collections.abc import Iterable
from http import HTTPStatus

import msgspec

from dra_kube.api import Api, Json
from dra_kube.errors import ApiError
from dra_kube.resources import Resource
from dra_operator.api.cluster_api_kinds import CORE_GROUP, ClonedKind
from dra_operator.api.leader_election import leader_name, lease_name, provider_role
from dra_operator.api_resources import (
    BIND_REQUESTS,
    CLAIM_TEMPLATES,
    CLAIMS,
    CSI_NODES,
    DEVICE_USAGES,
    EVICTION_RECORDS,
    HOLD_SETS,
    INSTANCE_TYPES,
    LAUNCHER_KINDS,
    LIMIT_KINDS,
    NODE_CLAIMS,
    NODE_POOLS,
    NODES,
    POD_GROUPS,
    PODS,
    QUEUE_USAGES,
    QUEUES,
    SLICES,
    VOLUME_CLAIMS,
    VOLUMES,
    WATCHED,
    WatchedKinds,
)
from dra_operator.logs import log
from dra_operator.settings import BindRequestsMode, Role, Settings
from dra_scheduling.jobs.families.family import OwnerKind
from dra_scheduling.jobs.owners.owner_kinds import watched_owners
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.kubernetes_groups import KubernetesGroup
from dra_scheduling.model.shards import DEFAULT_SHARD
from dra_scheduling.settings.table import NodeClaimsMode
from dra_scheduling.victims.settings import BudgetPolicy, EvictionMode

LEADING = frozenset(Role)
REVIEWS = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
REVIEWS_OF_OTHERS = "/apis/authorization.k8s.io/v1/subjectaccessreviews"


class Permission(msgspec.Struct, frozen=True, kw_only=True):
    """A verb on a resource, in one namespace or (empty) in all, on one object of that name or (empty) on any."""

    verb: str
    group: str
    resource: str
    subresource: str = ""
    namespace: str = ""
    name: str = ""

    def __str__(self) -> str:
        name = f"{self.resource}.{self.group}" if self.group else self.resource
        what = f"{name}/{self.subresource}" if self.subresource else f"{name} {self.name}".rstrip()
        return f"{self.verb} {what} {f'in namespace {self.namespace}' if self.namespace else 'in every namespace'}"


def needed(settings: Settings, served: Iterable[Resource] = WATCHED) -> tuple[Permission, ...]:
    """Return what the roles of this process need where these kinds are served, of which they watch theirs."""
    kinds = WatchedKinds.of(settings.roles)
    watched = tuple(one for one in served if one in {*kinds.required, *kinds.optional})
    wanted = [_on(resource, verb) for resource in watched for verb in ("list", "watch")]
    if Role.SCHEDULER in settings.roles:
        wanted += _for_scheduler(settings, frozenset(watched))
    if Role.BINDER in settings.roles:
        wanted += [_on(CLAIMS, verb) for verb in ("get", "create", "patch", "delete")]
        # Since 1.36 whoever writes allocation or reservedFor needs the second one as well, for the whole cluster.
        wanted += [_on(CLAIMS, verb, below) for below in ("status", "binding") for verb in ("update", "patch")]
        wanted += [_on(PODS, "get"), _on(PODS, "patch", "status"), _on(PODS, "create", "binding")]
        wanted += [_on(resource, verb) for resource in (VOLUMES, VOLUME_CLAIMS) for verb in ("get", "patch")]
        wanted.append(_on(PODS, "create", "eviction"))
        if settings.budgets is BudgetPolicy.BEST_EFFORT:
            wanted.append(_on(PODS, "delete"))
        wanted += [_on(BIND_REQUESTS, "patch", "status"), _on(BIND_REQUESTS, "delete")]
    if Role.NODECLAIMS in settings.roles:
        wanted += _for_nodeclaims(settings.nodeclaims, frozenset(watched))
    if Role.PODGROUPS in settings.roles and POD_GROUPS in watched:
        wanted += _for_podgroups(watched_owners(settings.owner_kinds))
    if Role.KWOK in settings.roles and NODE_CLAIMS in watched:
        wanted += _for_kwok()
    if Role.CLUSTER_API in settings.roles and NODE_CLAIMS in watched:
        wanted += _for_cluster_api(settings)
    return tuple(dict.fromkeys((*wanted, *_for_leases(settings, sorted(settings.roles & LEADING)))))


def needed_by_provider(settings: Settings, provider: str, watched: Iterable[Resource]) -> tuple[Permission, ...]:
    """Return what a program needs that runs the provider of that name, and no role."""
    watches = (_on(resource, verb) for resource in watched for verb in ("list", "watch"))
    return (*watches, *_for_launcher(), *_for_leases(settings, (provider_role(provider),)))


async def kinds_of_provider(api: Api) -> WatchedKinds:
    """Return what a provider's program watches. With the rules of 0.5.0 it runs on. Raises `ApiError`."""
    try:
        lacking = await missing(api, (_on(one, verb) for one in LIMIT_KINDS for verb in ("list", "watch")))
    except ApiError as error:
        if error.code != HTTPStatus.FORBIDDEN:
            raise
        lacking = (str(error),)
    if lacking:
        log("launcher").warning("the limits of NodePools are not checked before a launch", problems=lacking)
        return LAUNCHER_KINDS
    return LAUNCHER_KINDS._replace(optional=(*LAUNCHER_KINDS.optional, *LIMIT_KINDS))


def _for_leases(settings: Settings, roles: Iterable[str]) -> list[Permission]:
    if not settings.leader_elect:
        return []
    lease = Permission(verb="create", group="coordination.k8s.io", resource="leases", namespace=settings.namespace)
    # Only creation cannot be granted for one name.
    names = [lease_name(leader_name(role, settings)) for role in roles]
    return [
        lease,
        *([msgspec.structs.replace(lease, verb="get", name=lease_name(Role.SCHEDULER))] if settings.shard else ()),
        *([msgspec.structs.replace(lease, verb="list")] if settings.shard == DEFAULT_SHARD else ()),
        *(msgspec.structs.replace(lease, verb=verb, name=one) for one in names for verb in ("get", "update")),
    ]


def _for_scheduler(settings: Settings, watched: frozenset[Resource]) -> list[Permission]:
    wanted = [_on(BIND_REQUESTS, verb) for verb in ("get", "create", "update", "delete")]
    wanted.append(_on(PODS, "patch", "status"))
    wanted += [_on(DEVICE_USAGES, verb) for verb in ("get", "create", "update") if DEVICE_USAGES in watched]
    wanted += [_on(CLAIM_TEMPLATES, verb) for verb in ("create", "delete")]
    wanted += [_on(HOLD_SETS, verb) for verb in ("create", "update", "delete") if HOLD_SETS in watched]
    wanted += [
        _on(resource, "update", "status") for resource in (QUEUES, QUEUE_USAGES, POD_GROUPS) if resource in watched
    ]
    wanted += [_on(resource, "patch", "status") for resource in watched if issubclass(resource.kind, KubernetesGroup)]
    if settings.eviction is EvictionMode.ON and POD_GROUPS in watched:
        wanted.append(_on(PODS, "create", "eviction"))
    if settings.default_queue and QUEUES in watched:
        wanted += [msgspec.structs.replace(_on(QUEUES, verb), name=DEFAULT_QUEUE) for verb in ("create", "patch")]
    if EVICTION_RECORDS in watched:
        wanted += [_on(EVICTION_RECORDS, verb) for verb in ("create", "update", "delete")]
    if settings.bind_requests is BindRequestsMode.DEVICES:
        wanted += [_on(PODS, "get"), _on(PODS, "create", "binding")]
    if settings.nodeclaims.creates and NODE_CLAIMS in watched:
        wanted += [_on(PODS, "get"), *(_on(NODE_CLAIMS, verb) for verb in ("get", "create", "patch", "delete"))]
        # For the blocking owner of a NodeClaim, under OwnerReferencesPermissionEnforcement.
        wanted += [_on(NODE_POOLS, "update", "finalizers")] if NODE_POOLS in watched else []
        if settings.disruption:
            wanted += [_on(NODES, "get"), _on(NODES, "patch")]
    return wanted


def _for_nodeclaims(mode: NodeClaimsMode, watched: frozenset[Resource]) -> list[Permission]:
    if mode is NodeClaimsMode.OFF:
        return []
    wanted = [_on(INSTANCE_TYPES, "patch", "status")] if INSTANCE_TYPES in watched else []
    if NODE_CLAIMS not in watched or mode is NodeClaimsMode.PLAN:
        return wanted
    wanted += [_on(NODES, verb) for verb in ("get", "patch")]
    if mode.creates:
        wanted += [_on(NODE_CLAIMS, verb) for verb in ("patch", "delete")]
        wanted += [_on(NODE_CLAIMS, "patch", "status"), _on(PODS, "create", "eviction"), _on(PODS, "delete")]
        # For the blocking owner of a Node, under OwnerReferencesPermissionEnforcement.
        wanted += [_on(NODES, "delete"), _on(NODE_CLAIMS, "update", "finalizers")]
        wanted += [_on(NODE_POOLS, "patch", "status")] if NODE_POOLS in watched else []
    else:
        # To finish Karpenter's NodeClaims whose extended resource is served by DRA.
        wanted.append(_on(NODE_CLAIMS, "patch", "status"))
    return wanted


def _for_podgroups(kinds: Iterable[OwnerKind]) -> list[Permission]:
    watches = (Permission(verb="watch", group=kind.group, resource=kind.plural) for kind in kinds)
    return [_on(POD_GROUPS, "create"), _on(POD_GROUPS, "patch"), *watches]


def _for_launcher() -> list[Permission]:
    wanted = [_on(NODE_CLAIMS, verb) for verb in ("get", "patch", "delete")] + [_on(NODE_CLAIMS, "patch", "status")]
    return wanted + [_on(NODES, verb) for verb in ("get", "delete")]


def _for_cluster_api(settings: Settings) -> list[Permission]:
    wanted = [*_for_launcher(), Permission(verb="get", group="", resource="namespaces", name="kube-system")]
    return wanted if settings.is_managed_elsewhere else wanted + needed_in_management_cluster(settings)


def needed_in_management_cluster(settings: Settings) -> list[Permission]:
    """Return what the role cluster-api needs where its Machines are."""
    kinds, read = ClonedKind.all_of(settings.cluster_api_kinds), ("get", "list", "watch")
    rules = [
        (CORE_GROUP, "machinedeployments", read),
        (CORE_GROUP, "machines", (*read, "create", "patch", "delete")),
        *((kind.group, kind.template_plural, read) for kind in kinds),
        *((kind.group, kind.plural, (*read, "create", "delete")) for kind in kinds),
    ]
    there, cluster = settings.cluster_api_namespace, settings.cluster_api_cluster
    crd = Permission(verb="get", group="apiextensions.k8s.io", resource="customresourcedefinitions")
    return [
        Permission(verb="get", group=CORE_GROUP, resource="clusters", namespace=there, name=cluster),
        *(
            Permission(verb=verb, group=group, resource=plural, namespace=there)
            for group, plural, verbs in rules
            for verb in verbs
        ),
        *(msgspec.structs.replace(crd, name=kind.template_crd) for kind in kinds),
    ]


def _for_kwok() -> list[Permission]:
    wanted = [*_for_launcher(), _on(NODES, "create"), _on(NODES, "patch", "status")]
    wanted.append(_on(CSI_NODES, "create"))
    wanted += [_on(SLICES, verb) for verb in ("create", "update", "delete")]
    wanted += [_on(PODS, "delete"), _on(PODS, "patch", "status")]
    lease = Permission(verb="", group="coordination.k8s.io", resource="leases", namespace="kube-node-lease")
    return wanted + [msgspec.structs.replace(lease, verb=verb) for verb in ("create", "patch", "delete")]


async def missing(api: Api, permissions: Iterable[Permission]) -> tuple[str, ...]:
    """Return a line for each permission that the API server would not grant. Raises `ApiError`."""
    return tuple(f"no permission to {one}" for one in await denied(api, permissions))


async def denied(
    api: Api, permissions: Iterable[Permission], account: tuple[str, str] | None = None
) -> list[Permission]:
    """Return what the caller may not do, or the service account of this namespace and name. Raises `ApiError`."""
    return [one for one in permissions if not await _is_granted(api, one, account)]


def _on(resource: Resource, verb: str, subresource: str = "") -> Permission:
    return Permission(verb=verb, group=resource.group, resource=resource.plural, subresource=subresource)


async def _is_granted(api: Api, permission: Permission, account: tuple[str, str] | None) -> bool:
    review: Json = {
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SelfSubjectAccessReview",
        "spec": {"resourceAttributes": msgspec.structs.asdict(permission)},
    }
    if account is not None:
        namespace, name = account
        groups = ["system:authenticated", "system:serviceaccounts", f"system:serviceaccounts:{namespace}"]
        review["kind"] = "SubjectAccessReview"
        review["spec"] |= {"user": f"system:serviceaccount:{namespace}:{name}", "groups": groups}
    return bool((await api.request("POST", REVIEWS_OF_OTHERS if account else REVIEWS, review))["status"].get("allowed"))

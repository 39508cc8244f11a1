"""Whether this process may do what its roles have to do, asked of the API server before anything depends on it."""

from collections.abc import Iterable
from http import HTTPStatus

import msgspec
from msgspec.structs import replace

from dra_kube.api import Api, Json
from dra_kube.errors import ApiError
from dra_kube.resources import Resource
from dra_operator import api_resources as kinds
from dra_operator.api.cluster_api_kinds import CORE_GROUP, ClonedKind
from dra_operator.api.leader_election import leader_name, provider_role
from dra_operator.api.lease_terms import lease_name
from dra_operator.api_resources import WatchedKinds
from dra_operator.logs import log
from dra_operator.settings import BindRequestsMode, Role, Settings
from dra_scheduling.jobs.families.family import OwnerKind
from dra_scheduling.jobs.owners.owner_kinds import watched_owners
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.kubernetes_groups import KubernetesGroup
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


def needed(settings: Settings, served: Iterable[Resource] = kinds.WATCHED) -> tuple[Permission, ...]:
    """Return what the roles of this process need where these kinds are served, of which they watch theirs."""
    of_roles = WatchedKinds.of(settings.roles)
    watched = tuple(one for one in served if one in {*of_roles.required, *of_roles.optional})
    wanted = _on_each(watched, "list", "watch")
    if Role.SCHEDULER in settings.roles:
        wanted += _for_scheduler(settings, frozenset(watched))
    if Role.BINDER in settings.roles:
        wanted += _on(kinds.CLAIMS, "get", "create", "patch", "delete")
        # Since 1.36 whoever writes allocation or reservedFor needs `binding` as well, for the whole cluster.
        wanted += _on(kinds.CLAIMS, "update status", "patch status", "update binding", "patch binding")
        wanted += _on(kinds.PODS, "get", "patch status", "create binding")
        wanted += _on(kinds.VOLUMES, "get", "patch") + _on(kinds.VOLUME_CLAIMS, "get", "patch")
        wanted += _on(kinds.PODS, "create eviction")
        if settings.budgets is not BudgetPolicy.RESPECT:
            wanted += _on(kinds.PODS, "delete")
        wanted += _on(kinds.BIND_REQUESTS, "patch status", "delete")
    if Role.NODECLAIMS in settings.roles:
        wanted += _for_nodeclaims(settings.nodeclaims, frozenset(watched))
    if Role.PODGROUPS in settings.roles and kinds.POD_GROUPS in watched:
        wanted += _for_podgroups(watched_owners(settings.owner_kinds))
    if Role.KWOK in settings.roles and kinds.NODE_CLAIMS in watched:
        wanted += _for_kwok()
    if Role.CLUSTER_API in settings.roles and kinds.NODE_CLAIMS in watched:
        wanted += _for_cluster_api(settings)
    return tuple(dict.fromkeys((*wanted, *_for_leases(settings, sorted(settings.roles & LEADING)))))


def needed_by_provider(settings: Settings, provider: str, watched: Iterable[Resource]) -> tuple[Permission, ...]:
    """Return what a program needs that runs the provider of that name, and no role."""
    watches = _on_each(watched, "list", "watch")
    return (*watches, *_for_launcher(), *_for_leases(settings, (provider_role(provider),)))


async def kinds_of_provider(api: Api) -> WatchedKinds:
    """Return what a provider's program watches. With the rules of 0.5.0 it runs on. Raises `ApiError`."""
    try:
        lacking = await missing(api, _on_each(kinds.LIMIT_KINDS, "list", "watch"))
    except ApiError as error:
        if error.code != HTTPStatus.FORBIDDEN:
            raise
        lacking = (str(error),)
    if lacking:
        log("launcher").warning("the limits of NodePools are not checked before a launch", problems=lacking)
        return kinds.LAUNCHER_KINDS
    return kinds.LAUNCHER_KINDS._replace(optional=(*kinds.LAUNCHER_KINDS.optional, *kinds.LIMIT_KINDS))


def _for_leases(settings: Settings, roles: Iterable[str]) -> list[Permission]:
    if not settings.leader_elect:
        return []
    lease = Permission(verb="create", group="coordination.k8s.io", resource="leases", namespace=settings.namespace)
    # Only creation cannot be granted for one name.
    names = [lease_name(leader_name(role, settings)) for role in roles]
    return [
        lease,
        *([replace(lease, verb="get", name=lease_name(Role.SCHEDULER))] if settings.shard else ()),
        *([replace(lease, verb="list")] if settings.shard else ()),
        *(replace(lease, verb=verb, name=one) for one in names for verb in ("get", "update")),
    ]


def _for_scheduler(settings: Settings, watched: frozenset[Resource]) -> list[Permission]:
    def if_watched(resource: Resource, *verbs: str) -> list[Permission]:
        return _on(resource, *verbs) if resource in watched else []

    wanted = _on(kinds.BIND_REQUESTS, "get", "create", "update", "delete") + _on(kinds.PODS, "patch status")
    wanted += if_watched(kinds.DEVICE_USAGES, "get", "create", "update")
    wanted += _on(kinds.CLAIM_TEMPLATES, "create", "delete")
    wanted += if_watched(kinds.HOLD_SETS, "create", "update", "delete")
    for resource in (kinds.QUEUES, kinds.QUEUE_USAGES, kinds.POD_GROUPS):
        wanted += if_watched(resource, "update status")
    wanted += _on_each((one for one in watched if issubclass(one.kind, KubernetesGroup)), "patch status")
    if settings.eviction is EvictionMode.ON and kinds.POD_GROUPS in watched:
        wanted += _on(kinds.PODS, "get", "create eviction")
    if settings.usage_days:
        wanted += _on(kinds.DAILY_USAGES, "get", "list", "create", "update", "delete")
    if settings.mark_held_nodes:
        wanted += _on(kinds.NODES, "patch")
    wanted += _on(kinds.NODES, "get", "patch") if settings.shard else []
    if settings.default_queue:
        wanted += [replace(one, name=DEFAULT_QUEUE) for one in if_watched(kinds.QUEUES, "create", "patch")]
    wanted += if_watched(kinds.EVICTION_RECORDS, "create", "update", "delete")
    if settings.bind_requests is BindRequestsMode.DEVICES:
        wanted += _on(kinds.PODS, "get", "create binding")
    if settings.nodeclaims.creates and kinds.NODE_CLAIMS in watched:
        wanted += _on(kinds.PODS, "get") + _on(kinds.NODE_CLAIMS, "get", "create", "patch", "delete")
        # For the blocking owner of a NodeClaim, under OwnerReferencesPermissionEnforcement.
        wanted += if_watched(kinds.NODE_POOLS, "update finalizers")
        if settings.disruption:
            wanted += _on(kinds.NODES, "get", "patch")
    return wanted


def _for_nodeclaims(mode: NodeClaimsMode, watched: frozenset[Resource]) -> list[Permission]:
    if mode is NodeClaimsMode.OFF:
        return []
    wanted = _on(kinds.INSTANCE_TYPES, "patch status") if kinds.INSTANCE_TYPES in watched else []
    if kinds.NODE_CLAIMS not in watched or mode is NodeClaimsMode.PLAN:
        return wanted
    wanted += _on(kinds.NODES, "get", "patch")
    if not mode.creates:
        # To finish Karpenter's NodeClaims whose extended resource is served by DRA.
        return wanted + _on(kinds.NODE_CLAIMS, "patch status")
    wanted += _on(kinds.NODE_CLAIMS, "patch", "delete", "patch status") + _on(kinds.PODS, "create eviction", "delete")
    # For the blocking owner of a Node, under OwnerReferencesPermissionEnforcement.
    wanted += _on(kinds.NODES, "delete") + _on(kinds.NODE_CLAIMS, "update finalizers")
    return wanted + (_on(kinds.NODE_POOLS, "patch status") if kinds.NODE_POOLS in watched else [])


def _for_podgroups(owners: Iterable[OwnerKind]) -> list[Permission]:
    watches = [Permission(verb="watch", group=kind.group, resource=kind.plural) for kind in owners]
    return _on(kinds.POD_GROUPS, "create", "patch", "delete") + watches


def _for_launcher() -> list[Permission]:
    return _on(kinds.NODE_CLAIMS, "get", "patch", "delete", "patch status") + _on(kinds.NODES, "get", "delete")


def _for_cluster_api(settings: Settings) -> list[Permission]:
    wanted = [*_for_launcher(), Permission(verb="get", group="", resource="namespaces", name="kube-system")]
    return wanted if settings.is_managed_elsewhere else wanted + needed_in_management_cluster(settings)


def needed_in_management_cluster(settings: Settings) -> list[Permission]:
    """Return what the role cluster-api needs where its Machines are."""
    cloned, read = ClonedKind.all_of(settings.cluster_api_kinds), ("get", "list", "watch")
    rules = [
        (CORE_GROUP, "machinedeployments", read),
        (CORE_GROUP, "machines", (*read, "create", "patch", "delete")),
        *((kind.group, kind.template_plural, read) for kind in cloned),
        *((kind.group, kind.plural, (*read, "create", "delete")) for kind in cloned),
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
        *(replace(crd, name=kind.template_crd) for kind in cloned),
    ]


def _for_kwok() -> list[Permission]:
    wanted = _for_launcher() + _on(kinds.NODES, "create", "patch status") + _on(kinds.CSI_NODES, "create")
    wanted += _on(kinds.SLICES, "create", "update", "delete") + _on(kinds.PODS, "delete", "patch status")
    lease = Permission(verb="", group="coordination.k8s.io", resource="leases", namespace="kube-node-lease")
    return wanted + [replace(lease, verb=verb) for verb in ("create", "patch", "delete")]


async def missing(api: Api, permissions: Iterable[Permission]) -> tuple[str, ...]:
    """Return a line for each permission that the API server would not grant. Raises `ApiError`."""
    return tuple(f"no permission to {one}" for one in await denied(api, permissions))


async def denied(
    api: Api, permissions: Iterable[Permission], account: tuple[str, str] | None = None
) -> list[Permission]:
    """Return what the caller may not do, or the service account of this namespace and name. Raises `ApiError`."""
    return [one for one in permissions if not await _is_granted(api, one, account)]


def _on(resource: Resource, *verbs: str) -> list[Permission]:
    """Return the permissions for verbs on a resource; a subresource follows its verb, as in `patch status`."""
    whole = Permission(verb="", group=resource.group, resource=resource.plural)
    return [replace(whole, verb=verb, subresource=below) for verb, _, below in (one.partition(" ") for one in verbs)]


def _on_each(resources: Iterable[Resource], *verbs: str) -> list[Permission]:
    return [one for resource in resources for one in _on(resource, *verbs)]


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

"""What the API server serves of the kinds that are watched, and whether it is new enough."""

from typing import NamedTuple

from dra_kube.api import Api
from dra_kube.resources import Kind, Resource
from dra_operator.api.object_requests import get_or_none
from dra_operator.api_resources import BIND_REQUESTS, EVERY_KIND, NODES, PODS, WatchedKinds
from dra_scheduling.basics.server_versions import ServerVersion, version_in

LEAST_VERSION = (1, 34)
"""The first with resource.k8s.io/v1."""
NEEDED = "Kubernetes {}.{} or newer is needed".format(*LEAST_VERSION)
APPLY_CRDS = "run `dra install --crds | kubectl apply -f -`"


class MissingKind(NamedTuple):
    """A required kind that the API server does not serve."""

    resource: Resource

    @property
    def problem(self) -> str:
        """What is missing, in words."""
        return f"the cluster does not serve {self.resource.plural} in {self.resource.api_version}"

    @property
    def advice(self) -> str:
        """What to do about it, if that is known."""
        return APPLY_CRDS if self.resource is BIND_REQUESTS else "" if self.resource in {PODS, NODES} else NEEDED


async def server_version(api: Api) -> ServerVersion | None:
    """Return the version that the API server is, or emulates; None if it names none. Raises `ApiError`."""
    return version_in(await get_or_none(api, "/version") or {})


async def too_old(api: Api) -> tuple[str, ...]:
    """Return a line if the API server is, or emulates, an older version than is supported. Raises `ApiError`."""
    return version_problems(await server_version(api))


def version_problems(version: ServerVersion | None) -> tuple[str, ...]:
    """Return the same for a version that is known."""
    if version is None or version >= LEAST_VERSION:
        return ()
    return (f"the API server acts as Kubernetes {version[0]}.{version[1]}: {NEEDED}",)


async def unserved(api: Api, kinds: WatchedKinds = EVERY_KIND) -> tuple[str, ...]:
    """Return a line for each kind that the API server does not serve in the version needed. Raises `ApiError`."""
    found = await missing_kinds(api, kinds)
    return tuple(": ".join(filter(None, (one.problem, one.advice))) for one in found)


async def missing_kinds(api: Api, kinds: WatchedKinds = EVERY_KIND) -> list[MissingKind]:
    """Return the same as values."""
    served = {root: await _served(api, root) for root in dict.fromkeys(resource.root for resource in kinds.required)}
    required = (one for root in served for one in kinds.required if one.root == root)
    return [MissingKind(one) for one in required if one.plural not in served[one.root]]


async def optional(api: Api, kinds: WatchedKinds = EVERY_KIND) -> tuple[Resource, ...]:
    """Return the optional kinds that the API server serves, each in the first version that it has.

    Raises `ApiError`.
    """
    served = {root: await _served(api, root) for root in dict.fromkeys(resource.root for resource in kinds.optional)}
    found: dict[Kind, Resource] = {}
    for resource in kinds.optional:
        if resource.plural in served[resource.root]:
            found.setdefault(resource.kind, resource)
    return tuple(found.values())


async def in_unknown_versions(api: Api) -> dict[Kind, list[str]]:
    """Return the optional kinds that are served only in versions that are not read, with these. Raises `ApiError`."""
    read = {one.kind for one in await optional(api)}
    groups = {one["name"]: one["versions"] for one in (await api.request("GET", "/apis"))["groups"]}
    found = {
        one.kind: [
            version["version"]
            for version in groups.get(one.group, ())
            if one.plural in await _served(api, f"/apis/{version['groupVersion']}")
        ]
        for one in {one.kind: one for one in EVERY_KIND.optional if one.kind not in read}.values()
    }
    return {kind: versions for kind, versions in found.items() if versions}


async def _served(api: Api, root: str) -> set[str]:
    return {str(entry["name"]) for entry in (await get_or_none(api, root) or {}).get("resources") or ()}

"""The descheduler, which spreads the pods that the scheduler packs. Each replacement returns, and is evicted again."""

import re
from collections.abc import Iterator
from contextlib import suppress

import msgspec

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_kube.api import Json
from dra_kube.errors import ApiError
from dra_scheduling.model.base import Value

_PROGRAM = re.compile(r"(^|/)descheduler([:@]|$)")
_SPREADING = {"RemoveDuplicates": "namespaces", "LowNodeUtilization": "evictableNamespaces"}
"""The plugins that undo packing, each with its argument that leaves namespaces out."""
_SELECTORS = ("labelSelector", "namespaceLabelSelector")
_PAGE = "(docs/operate/troubleshooting.md#stop-the-descheduler-from-evicting-pods)"


class _PluginConfig(Value, frozen=True):
    name: str
    args: dict[str, object] | None = None


class _Plugins(Value, frozen=True):
    enabled: tuple[str, ...] | None = None


class _Profile(Value, frozen=True):
    plugin_config: tuple[_PluginConfig, ...] | None = None
    plugins: dict[str, _Plugins] | None = None


class _Policy(Value, frozen=True):
    profiles: tuple[_Profile, ...]


async def check_descheduler(cluster: ExaminedCluster, _: Installation) -> list[Diagnosis]:
    """Return a finding for each descheduler that runs, as a CronJob or as a Deployment."""
    found: list[Diagnosis] = []
    for kind, path in (("CronJob", "/apis/batch/v1/cronjobs"), ("Deployment", "/apis/apps/v1/deployments")):
        for one in await cluster.items(path):
            meta, spec = one["metadata"], one["spec"]
            pod = spec.get("jobTemplate", one)["spec"]["template"]["spec"]
            if spec.get("replicas", 1) and not spec.get("suspend") and any(map(_evicts, pod["containers"])):
                subject = f"the descheduler ({kind} {meta['namespace']}/{meta['name']})"
                found.append(_diagnosis(subject, await _policy(cluster, meta["namespace"], pod)))
    return found


def _evicts(container: Json) -> bool:
    words = [container["image"], *container.get("command", ()), *container.get("args", ())]
    return any(map(_PROGRAM.search, words[:2])) and {"--dry-run", "--dry-run=true"}.isdisjoint(words)


async def _policy(cluster: ExaminedCluster, namespace: str, pod: Json) -> _Policy | None:
    for name in (one["configMap"].get("name") for one in pod.get("volumes", ()) if "configMap" in one):
        with suppress(ApiError):
            found = await cluster.request("GET", f"/api/v1/namespaces/{namespace}/configmaps/{name}")
            for text in found.get("data", {}).values():
                with suppress(msgspec.DecodeError, ValueError):
                    return msgspec.yaml.decode(text, type=_Policy)
    return None


def _spreading(policy: _Policy) -> Iterator[tuple[str, bool]]:
    """Yield each plugin that undoes packing, with whether the policy keeps some pods from it."""
    for profile in policy.profiles:
        arguments = {one.name: one.args or {} for one in profile.plugin_config or ()}
        selects = any(map(arguments.get("DefaultEvictor", {}).get, _SELECTORS))
        enabled = {name for one in (profile.plugins or {}).values() for name in one.enabled or ()}
        for name in enabled & _SPREADING.keys():
            yield name, selects or bool(arguments.get(name, {}).get(_SPREADING[name]))


def _diagnosis(subject: str, policy: _Policy | None) -> Diagnosis:
    remedy = f"exclude the namespaces of the scheduler's pods in its policy {_PAGE}"
    if policy is None:
        return Diagnosis(Health.WARNING, f"{subject} may evict packed pods; its policy could not be read", remedy)
    plugins = sorted(set(_spreading(policy)))
    if names := " and ".join(name for name, is_narrowed in plugins if not is_narrowed):
        return Diagnosis(Health.WARNING, f"{subject} evicts packed pods again and again, by {names}", remedy)
    if plugins:
        return Diagnosis(Health.NOTE, f"{subject} spreads some pods", f"check that none is the scheduler's {_PAGE}")
    return Diagnosis(Health.OK, f"{subject} does not undo packing")

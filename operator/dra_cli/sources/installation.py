"""How the operator is installed: its Deployments, and the settings that each runs with."""

import os
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from http import HTTPStatus

import msgspec

from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_kube.api import Json
from dra_kube.errors import ApiError
from dra_operator.api.installed_namespace import installed_namespace
from dra_operator.settings import DEFAULT_NAMESPACE, PROGRAM_DEFAULTS, Role, Settings, unknown_variables
from dra_scheduling.basics.server_versions import ServerVersion
from dra_scheduling.model.metadata.own_label import PART_OF, PROJECT
from dra_scheduling.settings.setting import SettingsError
from dra_scheduling.settings.table import SchedulingOptions

NOT_THE_VIEW = "app.kubernetes.io/name!=dra-view"


class OperatorDeployment(msgspec.Struct, frozen=True, kw_only=True):
    """One Deployment of the operator. With a `refusal` its pods do not start, and `settings` has only its roles."""

    namespace: str
    name: str
    account: str
    image: str
    wanted: int
    ready: int
    settings: Settings
    refusal: str = ""
    ignored: tuple[str, ...] = ()
    is_of_helm: bool = False
    creation_failure: str = ""
    """Why the API server refuses its pods."""

    def __str__(self) -> str:
        return f"Deployment {self.namespace}/{self.name}"

    @property
    def debug_hint(self) -> str:
        """The commands that show why its pods do not work."""
        kubectl = f"kubectl -n {self.namespace}"
        return f"see `{kubectl} describe pods` and `{kubectl} logs deployment/{self.name}`"


class Installation(msgspec.Struct, frozen=True, kw_only=True):
    """The Deployments that were found. `local` are the settings that `dra-operator` would have in this shell."""

    deployments: tuple[OperatorDeployment, ...]
    local: Settings
    is_expected: bool
    """False before installing, when it is no fault that something of ours is missing."""
    unreadable: ApiError | None = None
    server_version: ServerVersion | None = None
    published: SchedulingOptions | None = None
    """The settings that the scheduler has published. They outrank a Deployment's, which may lack those of Secrets."""

    def of_role(self, role: Role) -> list[OperatorDeployment]:
        """Return the Deployments that play a role."""
        return [one for one in self.deployments if role in one.settings.roles]

    def settings_of(self, role: Role) -> Settings:
        """Return the settings of a role; of one that is not deployed, those of the scheduler, or the local ones."""
        given = next((one.settings for one in (*self.of_role(role), *self.of_role(Role.SCHEDULER))), self.local)
        if role is Role.SCHEDULER and self.published is not None:
            given = msgspec.structs.replace(given, **msgspec.structs.asdict(self.published))
        return msgspec.structs.replace(given, feature_gates=given.feature_gates.on_server(self.server_version))

    def policy_remedy(self, chart_value: str) -> str:
        """Return how to get a missing admission policy, which the chart has under this value."""
        if self.unreadable or any(one.is_of_helm for one in self.deployments):
            return f"install again, with the policy (Helm: {chart_value}=true)"
        settings, words = self.settings_of(Role.SCHEDULER), ["dra install --no-operator"]
        if settings.opt_in:
            return "apply `dra install` again, with the same flags"
        if settings.namespace != DEFAULT_NAMESPACE:
            words.append(f"--namespace {settings.namespace}")
        if settings.scheduler_name != Settings().scheduler_name:
            words.append(f"--set DRA_SCHEDULER_NAME={','.join(sorted(settings.scheduler_name))}")
        return f"run `{' '.join(words)} | kubectl apply -f -`"


def is_ours(value: Json) -> bool:
    """Whether an object comes from this project's manifests."""
    return bool((value["metadata"].get("labels") or {}).get(PART_OF) == PROJECT)


async def installation_in(cluster: ExaminedCluster, namespace: str | None, *, is_expected: bool) -> Installation:
    """Return what is installed, in one namespace or in any. Raises `SettingsError` for a variable of this shell."""
    chosen = {"DRA_NAMESPACE": namespace} if namespace else {}
    local = Settings.from_environment({**PROGRAM_DEFAULTS, "DRA_NAMESPACE": DEFAULT_NAMESPACE, **os.environ, **chosen})
    installation = partial(
        Installation, local=local, is_expected=is_expected, server_version=cluster.live.server_version()
    )
    try:
        found = tuple([await _read(cluster, one) for one in await _deployments(cluster, namespace)])
        if not found and not namespace and local.namespace == DEFAULT_NAMESPACE:
            # As the operator does, where the rest of an installation has outlived its Deployments.
            local = msgspec.structs.replace(local, namespace=await installed_namespace(cluster, local.namespace))
    except ApiError as error:
        return installation(deployments=(), unreadable=error)
    return installation(deployments=found, local=local)


async def _deployments(cluster: ExaminedCluster, namespace: str | None) -> list[Json]:
    path = f"/apis/apps/v1/namespaces/{namespace}/deployments" if namespace else "/apis/apps/v1/deployments"
    try:
        return await cluster.items(path, labels=f"{PART_OF}={PROJECT},{NOT_THE_VIEW}")
    except ApiError as error:
        if namespace or error.code != HTTPStatus.FORBIDDEN:
            raise
    return await _deployments(cluster, DEFAULT_NAMESPACE)


async def _read(cluster: ExaminedCluster, deployment: Json) -> OperatorDeployment:
    namespace, pod = deployment["metadata"]["namespace"], deployment["spec"]["template"]["spec"]
    container = next((one for one in pod["containers"] if one["name"] == "operator"), pod["containers"][0])
    variables = await variables_of(cluster, namespace, container)
    if variables.get("DRA_NAMESPACE", "") in {"", "auto"}:
        variables["DRA_NAMESPACE"] = namespace
    refusal = ""
    try:
        settings = Settings.from_environment({**PROGRAM_DEFAULTS, **variables}, dict(_flags(container.get("args", ()))))
    except SettingsError as error:
        roles = frozenset(role for role in Role if role in variables.get("DRA_ROLES", "").split(","))
        refusal, settings = str(error), Settings(roles=roles, namespace=namespace, leader_elect=True)
    conditions = deployment.get("status", {}).get("conditions", ())
    failures = (one for one in conditions if (one["type"], one["status"]) == ("ReplicaFailure", "True"))
    return OperatorDeployment(
        namespace=namespace,
        name=deployment["metadata"]["name"],
        account=pod.get("serviceAccountName") or "default",
        image=container["image"],
        wanted=deployment["spec"].get("replicas", 1),
        ready=deployment.get("status", {}).get("readyReplicas", 0),
        settings=settings,
        refusal=refusal,
        ignored=unknown_variables(variables),
        creation_failure=next((one.get("message", "") for one in failures), ""),
        is_of_helm="meta.helm.sh/release-name" in (deployment["metadata"].get("annotations") or {}),
    )


async def variables_of(cluster: ExaminedCluster, namespace: str, container: Json) -> dict[str, str]:
    """Return the container's variables, as far as they are in it or in ConfigMaps. Secrets are not read."""

    async def data(reference: Json) -> Mapping[str, str]:
        found = await cluster.find(f"/api/v1/namespaces/{namespace}/configmaps/{reference['name']}")
        return (found or {}).get("data") or {}

    variables: dict[str, str] = {}
    for source in container.get("envFrom", ()):
        if reference := source.get("configMapRef"):
            variables |= {source.get("prefix", "") + key: text for key, text in (await data(reference)).items()}
    for entry in container.get("env", ()):
        reference = entry.get("valueFrom", {}).get("configMapKeyRef")
        text = (await data(reference)).get(reference["key"], "") if reference else entry.get("value", "")
        variables[entry["name"]] = text
    return variables


def _flags(words: Sequence[str]) -> Iterator[tuple[str, str]]:
    left = iter(words)
    for word in left:
        flag, equals, text = word.partition("=")
        yield flag.replace("--dra-", "--", 1), text if equals else next(left, "")

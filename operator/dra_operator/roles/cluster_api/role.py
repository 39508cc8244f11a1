"""The role `cluster-api`: the launcher, with Cluster API as its provider."""

from collections.abc import Callable

from dra_access.connection import Connection
from dra_access.errors import NoAccessError
from dra_kube.resources import Kind
from dra_operator.api.client import HttpApi
from dra_operator.api.credentials import open_connection
from dra_operator.api.events import Recorder
from dra_operator.api.leader_election import Leadership
from dra_operator.providers.launcher import Launcher
from dra_operator.roles.cluster_api.machine_provider import ClusterApiProvider
from dra_operator.settings import Role, Settings
from dra_operator.watch.cache import Cache


def management_connection(settings: Settings) -> Connection | None:
    """Return the way to a separate management cluster, None where none is needed. Raises `NoAccessError`."""
    if Role.CLUSTER_API not in settings.roles or not settings.is_managed_elsewhere:
        return None
    try:
        return open_connection(settings.cluster_api_kubeconfig or settings.kubeconfig, settings.cluster_api_context)
    except NoAccessError as error:
        raise NoAccessError(f"no access to the management cluster: {error}") from error


class ClusterApiRole(Launcher):
    """Launches NodeClaims as Machines: through `management`, or without one in this cluster."""

    def __init__(  # noqa: PLR0913  what every role gets
        self,
        settings: Settings,
        *,
        api: HttpApi,
        management: Connection | None,
        cache: Cache,
        recorder: Recorder,
        leadership: Leadership,
        progress: Callable[[Kind], int] | None = None,
    ) -> None:
        self._connection = management
        self.management = HttpApi(management) if management else api
        self._cluster_api = provider = ClusterApiProvider(settings, management=self.management, workload=api)
        super().__init__(
            provider,
            api=api,
            cache=cache,
            recorder=recorder,
            leadership=leadership,
            features=settings.feature_gates,
            progress=progress,
            launch_timeout_seconds=settings.launch_timeout_seconds,
        )

    def problems(self) -> tuple[str, ...]:
        """Return why the management cluster cannot be used, one line each."""
        return self._cluster_api.problems()

    async def close(self) -> None:
        """Close the connections to a separate management cluster, once the jobs have ended."""
        if self._connection is not None:
            self._connection.close()
            await self.management.close()

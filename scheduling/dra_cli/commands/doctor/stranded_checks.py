"""The pods that wait for this scheduler while none runs."""

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.leader_checks import leading_shards
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_cli.sources.leases import has_scheduler
from dra_cli.terminal.output import counted, some_of
from dra_operator.settings import Role
from dra_scheduling.model.pods import KUBE_SCHEDULER_NAME
from dra_scheduling.model.shards import DEFAULT_SHARD

REMEDY = (
    "start the scheduler. Or uninstall it and recreate these pods, since a pod's scheduler cannot be changed: "
    "docs/start/trial.md#6-go-back"
)


async def check_stranded(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return the pods that nobody will schedule. They have no Event or condition that would say so."""
    if not installation.is_expected:
        return []
    settings = installation.settings_of(Role.SCHEDULER)
    waiting = [
        "{namespace}/{name}".format_map(pod["metadata"])
        for name in settings.scheduler_name - {KUBE_SCHEDULER_NAME}
        for pod in await cluster.items(
            "/api/v1/pods", fieldSelector=f"spec.schedulerName={name},spec.nodeName=,status.phase=Pending"
        )
    ]
    if not waiting or await leading_shards(cluster, settings.namespace):
        return []
    if await has_scheduler(cluster.live, DEFAULT_SHARD):
        return []
    pods = tuple(sorted(waiting))
    message = f"no scheduler is running for {counted(len(pods), 'pending pod')}: {some_of(pods)}"
    return [Diagnosis(Health.ERROR, message, REMEDY, pods)]

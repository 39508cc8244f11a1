"""Whether Prometheus has the use of each GPU that a pod holds. Without it, that pod is never found idle."""

import time

from dra_access.gpu_use.held_gpus import gpu_holders
from dra_access.gpu_use.idle_spells import GpuActivity, read_use
from dra_access.gpu_use.prometheus import DEFAULT_QUERY, PrometheusError, PrometheusServer
from dra_cli.commands.doctor.device_checks import counted_gpu
from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.reports.job_list.idle_runs import NO_DATA_ADVICE
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_cli.terminal.output import counted
from dra_operator.settings import Role
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import ResourceSlice

FROM_HERE = "pass --prometheus with a URL that works from here, such as that of `kubectl port-forward`, and its token"


async def check_gpu_use(
    given: PrometheusServer | None, cluster: ExaminedCluster, installation: Installation
) -> list[Diagnosis]:
    """Return the GPUs without data in the given Prometheus, or else in the scheduler's; nothing if there is none."""
    settings = installation.settings_of(Role.SCHEDULER)
    if not given and not settings.prometheus_url:
        return []
    # The user's token and headers are not for a URL that the cluster names.
    server = given or PrometheusServer(url=settings.prometheus_url, query=settings.prometheus_query or DEFAULT_QUERY)
    objects = cluster.objects(Pod, ResourceClaim, ResourceSlice)
    claims = {one.key: one for one in objects if isinstance(one, ResourceClaim)}
    slices = (one for one in objects if isinstance(one, ResourceSlice))
    gpu = counted_gpu(cluster.objects(Queue), installation)
    holders = gpu_holders((one for one in objects if isinstance(one, Pod)), claims.get, slices, gpu)
    step = settings.prometheus_step_seconds
    try:
        uses = (await read_use(server.series, holders, time.time(), look_back=0, step=step)).pods.values()
    except PrometheusError as error:
        if given:
            return [Diagnosis(Health.WARNING, str(error), "until Prometheus answers in full, no job is found idle")]
        return [Diagnosis(Health.UNKNOWN, f"not checked: {error}", FROM_HERE)]
    if unseen := sorted(f"{one.holder.pod.key} ({', '.join(one.missing)})" for one in uses if one.missing):
        message = f"{server.name} has no data for GPUs of {counted(len(unseen), 'pod')}: {in_short(unseen, 3)}"
        return [Diagnosis(Health.WARNING, message, NO_DATA_ADVICE, tuple(unseen))]
    if seen := sum(one.activity is not GpuActivity.STARTING for one in uses):
        return [Diagnosis(Health.OK, f"{server.name} has the use of all GPUs of {counted(seen, 'pod')}")]
    remedy = "run `dra doctor` again once a pod has held a GPU for five minutes"
    return [Diagnosis(Health.NOTE, f"{server.name} answers, but there is no GPU in use to check it with", remedy)]

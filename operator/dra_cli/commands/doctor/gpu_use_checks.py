"""Whether the use of each GPU that a pod holds can be measured. Without that, the pod is never found idle."""

import time
from collections.abc import Iterator, Sequence
from dataclasses import replace

from dra_access.gpu_use.held_gpus import GpuHolder, gpu_holders
from dra_access.gpu_use.idle_spells import NO_SERIES, GpuActivity, PodGpuUse, read_use, reporting_cards
from dra_access.gpu_use.prometheus import DEFAULT_QUERY, PROFILED_QUERY, PrometheusError, PrometheusServer
from dra_cli.commands.doctor.device_checks import counted_gpu
from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.idle_runs import NO_DATA_ADVICE
from dra_cli.sources.installation import Installation
from dra_operator.settings import Role
from dra_reports.text.blocks import counted
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.metadata.gpu_idle import idle_condition, unmeasured_because
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import ResourceSlice

FROM_HERE = "pass --prometheus with a URL that works from here, such as that of `kubectl port-forward`, and its token"


async def check_gpu_use(
    given: PrometheusServer | None, cluster: ExaminedCluster, installation: Installation
) -> list[Diagnosis]:
    """Return what the scheduler cannot measure, and what the given Prometheus lacks, or else the scheduler's."""
    settings, queues = installation.settings_of(Role.SCHEDULER), cluster.objects(Queue)
    limited = sorted(one.metadata.name for one in queues if isinstance(one, Queue) and one.spec.max_idle_time)
    if not (given or settings.prometheus_url or limited):
        return []
    objects = cluster.objects(Pod, ResourceClaim, ResourceSlice)
    pods = [one for one in objects if isinstance(one, Pod)]
    found = list(_unmeasured(pods))
    if limited and not settings.prometheus_url and not any(map(idle_condition, pods)):
        found += _without_prometheus(limited, installation, is_given=given is not None)
    if not given and not settings.prometheus_url:
        return found
    # The user's token and headers are not for a URL that the cluster names.
    server = given or PrometheusServer(url=settings.prometheus_url, query=settings.prometheus_query or DEFAULT_QUERY)
    claims = {one.key: one for one in objects if isinstance(one, ResourceClaim)}
    slices = (one for one in objects if isinstance(one, ResourceSlice))
    holders = gpu_holders(pods, claims.get, slices, counted_gpu(queues, installation))
    step = settings.prometheus_step_seconds
    try:
        uses = await _uses(server, holders, step)
        found.append(_coverage(server, uses))
        found += await _only_sampled(server, uses, step, Health.WARNING if limited else Health.NOTE)
    except PrometheusError as error:
        if given or error.reason == NO_SERIES:
            found.append(
                Diagnosis(Health.WARNING, str(error), "until Prometheus answers in full, no job is found idle")
            )
        else:
            found.append(Diagnosis(Health.UNKNOWN, f"not checked: {error}", FROM_HERE))
    return found


def _unmeasured(pods: Sequence[Pod]) -> Iterator[Diagnosis]:
    """Yield the pods that were idle when the scheduler last knew. They tell of an operator outside the cluster too."""
    if names := sorted(f"{pod.key} ({why})" for pod in pods if (why := unmeasured_because(pod))):
        some = f"{counted(len(names), 'pod')} {'are' if names[1:] else 'is'} idle: {in_short(names, 3)}"
        remedy = "see the scheduler's log, and pass --prometheus; meanwhile maxIdleTime does not evict them"
        yield Diagnosis(Health.WARNING, f"the scheduler cannot measure whether {some}", remedy, tuple(names))


def _without_prometheus(queues: Sequence[str], installation: Installation, *, is_given: bool) -> Iterator[Diagnosis]:
    limit = f"the maxIdleTime of {in_short(queues, 3)}"
    if installation.of_role(Role.SCHEDULER):
        remedy = "set DRA_PROMETHEUS_URL (Helm: prometheus.url)"
        yield Diagnosis(Health.WARNING, f"the scheduler has no Prometheus, so {limit} has no effect", remedy)
    elif not is_given:
        yield Diagnosis(Health.UNKNOWN, f"not checked: the scheduler's Prometheus is not known, for {limit}", FROM_HERE)


async def _uses(server: PrometheusServer, holders: Sequence[GpuHolder], step: int) -> list[PodGpuUse]:
    now = time.time()
    reading = await read_use(server.series, holders, now, look_back=0, step=step, lacks_series=server.lacks_series)
    return list(reading.pods.values())


def _coverage(server: PrometheusServer, uses: Sequence[PodGpuUse]) -> Diagnosis:
    if unseen := sorted(f"{one.holder.pod.key} ({', '.join(one.missing)})" for one in uses if one.missing):
        message = f"{server.name} has no data for GPUs of {counted(len(unseen), 'pod')}: {in_short(unseen, 3)}"
        return Diagnosis(Health.WARNING, message, NO_DATA_ADVICE, tuple(unseen))
    if seen := sum(one.activity is not GpuActivity.STARTING for one in uses):
        return Diagnosis(Health.OK, f"{server.name} has the use of all GPUs of {counted(seen, 'pod')}")
    remedy = "run `dra doctor` again once a pod has held a GPU for five minutes"
    return Diagnosis(Health.NOTE, f"{server.name} answers, but there is no GPU in use to check it with", remedy)


async def _only_sampled(
    server: PrometheusServer, uses: Sequence[PodGpuUse], step: int, health: Health
) -> list[Diagnosis]:
    """Return the cards that report, but without the profiling metric. What another query measures is not known."""
    if server.query != DEFAULT_QUERY or not (uses := [one for one in uses if one.cards and not one.missing]):
        return []
    profiled = await reporting_cards(replace(server, query=PROFILED_QUERY).series, time.time(), step)
    lacking = ((one.holder.pod.key, sorted(uuid for uuid, _ in one.cards.keys() - profiled)) for one in uses)
    if not (names := sorted(f"{key} ({', '.join(cards)})" for key, cards in lacking if cards)):
        return []
    message = f"GPUs of {counted(len(names), 'pod')} report only GPU_UTIL, which misses short use: {in_short(names, 3)}"
    remedy = "let dcgm-exporter collect the GR_ENGINE metric, or choose a longer maxIdleTime: they can look idle in use"
    return [Diagnosis(health, message, remedy, tuple(names))]

"""Alerts on the metrics, from which the rule file for Prometheus and the page of metrics are generated."""

import msgspec

from dra_operator.metrics import PREFIX


class Alert(msgspec.Struct, frozen=True, kw_only=True):
    """An alert rule. In `condition`, `%` stands for the prefix of the metrics."""

    name: str
    condition: str
    minutes: int
    severity: str
    summary: str

    @property
    def expression(self) -> str:
        """The condition in PromQL."""
        return self.condition.replace("%", PREFIX)


USUAL_ROLES = ('=~"scheduler.*"', '="binder"', '="nodeclaims"', '="podgroups"')
"""A role whose pods are all down has no series. The chart puts the roles and shards that it installs in their place."""
_OR_ABSENT = "".join(f" or absent(%leading{{role{one}}})" for one in USUAL_ROLES)

ALERTS = (
    Alert(
        name="DraSchedulerNoLeader",
        condition=f"(max by (role) (%leading) < 1{_OR_ABSENT}) unless on (role) %role_idle",
        minutes=2,
        severity="critical",
        summary="No replica leads the role {{ $labels.role }}, so its work is not done. See /readyz of its pods.",
    ),
    Alert(
        name="DraSchedulerPodsWait",
        condition="sum by (reason) (%pending_pods) > 0",
        minutes=60,
        severity="info",
        summary="Pods have been pending for an hour: {{ $labels.reason }}. dra explain pod NAME says more.",
    ),
    Alert(
        name="DraSchedulerNodesAreStuck",
        condition="max by (awaited) (%overdue_nodeclaims) > 0"
        " or sum by (awaited) (increase(%nodeclaim_timeouts_total[1h])) > 0",
        minutes=0,
        severity="warning",
        summary="NodeClaims have waited in vain: {{ $labels.awaited }}. dra doctor and their Events say more.",
    ),
    Alert(
        name="DraSchedulerPodsDoNotStart",
        condition="max(%unstarted_pods) > 0",
        minutes=5,
        severity="warning",
        summary="kubelet does not start pods that were bound long ago. dra doctor names them and their nodes.",
    ),
    Alert(
        name="DraSchedulerQuotaNotKept",
        condition='max by (queue, cause) (%queue_waiting_within_quota{cause!="QueuePaused"}) > 0',
        minutes=10,
        severity="warning",
        summary="A job waits within the quota of {{ $labels.queue }}: {{ $labels.cause }}. dra queues says more.",
    ),
    Alert(
        name="DraSchedulerBindsFail",
        condition='sum(rate(%binds_total{result=~"failed|unfinished"}[10m])) > 0.2 * sum(rate(%binds_total[10m]))',
        minutes=10,
        severity="warning",
        summary="More than a fifth of the binds fail. kubectl get br -A -o wide has the reasons.",
    ),
    Alert(
        name="DraSchedulerEvictionLoop",
        condition="sum(increase(%eviction_brakes_total[1h])) > 0",
        minutes=1,
        severity="warning",
        summary="A job was evicted again and again, and is spared. kubectl get evictionrecords -A names it.",
    ),
    Alert(
        name="DraSchedulerFaultyDevices",
        condition="max by (cause) (%faulty_pods) > 0",
        minutes=2,
        severity="warning",
        summary="Pods run on faulty devices: {{ $labels.cause }}. dra devices names them.",
    ),
    Alert(
        name="DraSchedulerManyFaults",
        condition="max(%fault_braked_pods) > 0",
        minutes=0,
        severity="critical",
        summary="Many devices turned faulty at once, so their pods are not evicted. dra devices shows the taints.",
    ),
    Alert(
        name="DraSchedulerGpuUseUnknown",
        condition='sum by (result) (increase(%gpu_use_reads_total{result!="ok"}[5m])) > 0',
        minutes=15,
        severity="warning",
        summary="Readings of Prometheus fail, so idle jobs keep their GPUs: {{ $labels.result }}. The log says more.",
    ),
    Alert(
        name="DraSchedulerCollisions",
        condition="sum(increase(%collisions_total[1h])) > 0 or sum(%colliding_pods) > 0",
        minutes=0,
        severity="warning",
        summary="Two schedulers gave out the same device or room. The Events SchedulerCollision name the pods.",
    ),
    Alert(
        name="DraSchedulerCyclesAreSlow",
        condition="histogram_quantile(0.99, sum by (le) (rate(%cycle_seconds_bucket[10m]))) > 3",
        minutes=15,
        severity="warning",
        summary="One scheduling cycle in a hundred takes longer than three seconds.",
    ),
    Alert(
        name="DraSchedulerFallsBehind",
        # A standby decides nothing, so all its pending pods are ready.
        condition='max by (role) (%leading{role=~"scheduler.*"} == 1'
        ' and on (instance) quantile_over_time(0.2, %queue_pods{state="ready"}[10m]) > 0)',
        minutes=10,
        severity="warning",
        summary="{{ $labels.role }} falls behind: pods await an attempt most of the time. See the page on scaling.",
    ),
    Alert(
        name="DraSchedulerApiErrors",
        condition='sum(rate(%api_requests_total{code=~"429|5..|none"}[10m])) > 1',
        minutes=10,
        severity="warning",
        summary="More than one request a second is throttled or fails at the API server.",
    ),
    Alert(
        name="DraSchedulerWatchMissedChanges",
        condition="sum by (resource) (increase(%watch_repairs_total[1h])) > 0",
        minutes=0,
        severity="warning",
        summary="A watch of {{ $labels.resource }} had missed a change, which was repaired. Please report it.",
    ),
    Alert(
        name="DraSchedulerInvalidObjects",
        # What a process finds in its first lists is counted before the first scrape, and so is no increase.
        condition="sum by (resource) (increase(%invalid_objects_total[1h])) > 0"
        " or sum by (resource) (%invalid_objects_total unless %invalid_objects_total offset 1h) > 0",
        minutes=0,
        severity="info",
        summary="Objects of {{ $labels.resource }} are invalid and ignored. Their InvalidObject Events say why.",
    ),
)

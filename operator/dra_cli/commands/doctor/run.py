"""Runs the checks against a live cluster, and prints what they find."""

import argparse
import asyncio
import sys
from collections import Counter
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from http import HTTPStatus

import msgspec

from dra_cli.commands.doctor.admission_checks import check_admission, check_tenants, check_webhooks
from dra_cli.commands.doctor.capacity_checks import check_capacity
from dra_cli.commands.doctor.cluster_api_checks import check_cluster_api
from dra_cli.commands.doctor.competitor_checks import check_rivals
from dra_cli.commands.doctor.crd_checks import check_crds, check_fields
from dra_cli.commands.doctor.descheduler_checks import check_descheduler
from dra_cli.commands.doctor.device_checks import check_devices
from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.fraction_checks import check_fractions
from dra_cli.commands.doctor.gpu_use_checks import check_gpu_use
from dra_cli.commands.doctor.job_checks import check_gangs, check_queues, check_quotas, check_resources
from dra_cli.commands.doctor.karpenter_checks import check_karpenter
from dra_cli.commands.doctor.leader_checks import check_leaders
from dra_cli.commands.doctor.maintenance_checks import check_maintenance, check_node_faults
from dra_cli.commands.doctor.operator_checks import check_operator
from dra_cli.commands.doctor.opt_in_checks import check_opt_in
from dra_cli.commands.doctor.race_checks import check_races
from dra_cli.commands.doctor.rights_checks import check_rights, check_viewer
from dra_cli.commands.doctor.server_checks import check_gates, check_version
from dra_cli.commands.doctor.shard_checks import check_shards
from dra_cli.commands.doctor.stranded_checks import check_stranded, check_waits
from dra_cli.commands.doctor.upgrade_checks import check_upgrade
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation, installation_in
from dra_cli.sources.live_cluster import LiveCluster
from dra_cli.sources.prometheus_flags import prometheus_of
from dra_cli.sources.published_settings import published_in, with_published
from dra_cli.sources.scheduler_flags import given_settings
from dra_cli.terminal.output import emit
from dra_kube.errors import ApiError
from dra_operator.settings import Role
from dra_reports.text.blocks import Block, Table, counted
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.model.crds.device_usage import RECORD_NAME, DeviceUsage
from dra_scheduling.model.shards import DEFAULT_SHARD
from dra_scheduling.settings.setting import SettingsError
from dra_scheduling.settings.table import SchedulingOptions

Check = Callable[[ExaminedCluster, Installation], Awaitable[list[Diagnosis]]]
CHECKS: Mapping[str, Check] = {
    "version": check_version,
    "gates": check_gates,
    "crds": check_crds,
    "operator": check_operator,
    "upgrade": check_upgrade,
    "rights": check_rights,
    "roles": check_viewer,
    "leaders": check_leaders,
    "stranded": check_stranded,
    "waits": check_waits,
    "shards": check_shards,
    "devices": check_devices,
    "fields": check_fields,
    "maintenance": check_maintenance,
    "node-faults": check_node_faults,
    "resources": check_resources,
    "queues": check_queues,
    "capacity": check_capacity,
    "quotas": check_quotas,
    "tenants": check_tenants,
    "gangs": check_gangs,
    "fractions": check_fractions,
    "opt-in": check_opt_in,
    "admission": check_admission,
    "webhooks": check_webhooks,
    "competitors": check_rivals,
    "descheduler": check_descheduler,
    "races": check_races,
    "karpenter": check_karpenter,
    "cluster-api": check_cluster_api,
}
Found = Sequence[tuple[str, Diagnosis]]


def run_doctor(arguments: argparse.Namespace) -> int:
    """Print every finding; 1 if one is an error. Raises `UnusableInputError` where the cluster cannot be asked."""
    checks: dict[str, Check] = {**CHECKS, "gpu-use": partial(check_gpu_use, prometheus_of(arguments))}
    cluster = ExaminedCluster(LiveCluster(arguments.context, arguments.kubeconfig))
    found: Found
    if not arguments.pre and cluster.live.is_confined():
        # Nearly every check would be refused.
        message = f"not checked: your rights end at namespace {cluster.live.namespace}"
        found = [("rights", Diagnosis(Health.UNKNOWN, message, "ask an administrator; for a job, run `dra explain`"))]
    else:
        found = asyncio.run(_examine(cluster, arguments.namespace, is_expected=not arguments.pre, checks=checks))
    plain = [{"check": name, **msgspec.to_builtins(one), "details": list(one.details)} for name, one in found]
    emit(plain, _blocks(found), arguments.output, sys.stdout)
    return int(any(one.status is Health.ERROR for _, one in found))


async def _examine(
    cluster: ExaminedCluster, namespace: str | None, *, is_expected: bool, checks: Mapping[str, Check] = CHECKS
) -> Found:
    try:
        # Everybody who is logged in may ask this.
        await cluster.request("GET", "/apis")
        installation = await installation_in(cluster, namespace, is_expected=is_expected)
    except ApiError as error:
        raise UnusableInputError(InputProblem("cluster", cluster.live.server, "-", str(error))) from error
    except SettingsError as error:
        raise UnusableInputError(InputProblem("environment", "setting", "-", str(error))) from error
    # Before an installation, a record may be left over from an earlier one.
    if is_expected or installation.of_role(Role.SCHEDULER):
        installation = msgspec.structs.replace(installation, published=_published(cluster))
    results = await asyncio.gather(*(_result(check, cluster, installation) for check in checks.values()))
    return [(name, one) for name, result in zip(checks, results, strict=True) for one in result]


def _published(cluster: ExaminedCluster) -> SchedulingOptions | None:
    """Return the settings of the scheduler of the whole cluster or of the default shard, if they can be read."""
    with suppress(UnusableInputError):
        if RECORD_NAME in (texts := published_in(cluster.objects(DeviceUsage))):
            return SchedulingOptions(**given_settings(with_published(argparse.Namespace(shard=DEFAULT_SHARD), texts)))
    return None


async def _result(check: Check, cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return what a check finds, or why it could not run: the others continue."""
    try:
        return await check(cluster, installation)
    except ApiError as error:
        is_refused = error.code == HTTPStatus.FORBIDDEN
        remedy = "run `dra doctor` as an administrator" if is_refused else "run `dra doctor` again"
        return [Diagnosis(Health.UNKNOWN, f"not checked: {error.message or error}", remedy)]
    except UnusableInputError as error:
        remedy = "run `dra doctor` again, as an administrator"
        return [Diagnosis(Health.UNKNOWN, f"not checked: {error.problems[0].message}", remedy)]


def _blocks(found: Found) -> list[Block]:
    counts = Counter(one.status for _, one in found)
    summary = f"{counted(counts[Health.ERROR], 'error')}, {counted(counts[Health.WARNING], 'warning')}"
    unknown = f", {counts[Health.UNKNOWN]} not checked" if counts[Health.UNKNOWN] else ""
    rows = []
    for name, one in found:
        rows.append((name, one.status.value, one.message))
        if one.remedy:
            rows.append(("", "", f"remedy: {one.remedy}"))
    return [Table(headers=("CHECK", "STATUS", "FINDING"), rows=tuple(rows)), summary + unknown]

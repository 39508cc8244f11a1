"""The Queues and namespaces whose meaning an upgrade to this release changes, as the upgrade steps tell."""

import re

from msgspec.structs import replace

from dra_cli.commands.doctor.changes.gpu_charges import CHARGE_CHANGES, recounts
from dra_cli.commands.doctor.changes.new_pods import ADMISSION_CHANGES, REFUSING, refusals
from dra_cli.commands.doctor.changes.outlook import InstalledAdmission, Outlook, Release
from dra_cli.commands.doctor.changes.queue_terms import QUEUE_CHANGES
from dra_cli.commands.doctor.changes.queue_users import USER_CHANGES
from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.install.target_cluster import serves_mutating_policies
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_cli.sources.live_workloads import workloads_in
from dra_cli.sources.opt_in_policy import POLICIES, terms_in_force
from dra_cli.sources.published_settings import published_in
from dra_operator.api_resources import BIND_REQUESTS
from dra_operator.settings import Role
from dra_reports.text.blocks import some_of
from dra_scheduling import __version__
from dra_scheduling.jobs.opt_in_terms import DEFAULT_OPT_IN
from dra_scheduling.model.crds.device_usage import REMAINDER_SINCE, DeviceUsage
from dra_scheduling.model.crds.queues import Queue

_TAG = re.compile(r":v?(\d+)\.(\d+)\.\d+[^/]*$")
_NEW_DEFAULTS = ("gpu", "budgets", "kueue_fractions", "shared_queues")
"""The settings whose published value may only be the default of the running release."""


async def check_upgrade(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return the changes that concern objects of the cluster; nothing unless an upgrade is ahead."""
    if installation.is_expected or installation.unreadable:
        return []
    release = _tagged_release(installation)
    least = release or _least_release(cluster, installation)
    if least is None or least >= tuple(map(int, __version__.split(".")[:2])):
        return []
    # The GPU hours outlive an installation, and with them the signs of its release.
    if not installation.deployments and await cluster.find(BIND_REQUESTS.path.rpartition("/")[0]) is None:
        return []
    outlook = await _outlook(cluster, installation)
    changes = (
        *QUEUE_CHANGES,
        *ADMISSION_CHANGES,
        *refusals(outlook),
        *USER_CHANGES,
        *recounts(outlook),
        *CHARGE_CHANGES,
    )
    found: list[Diagnosis] = []
    for change in (one for one in changes if one.since > least):
        if names := tuple(sorted(set(change.find(outlook)))):
            when = "after the upgrade" if release else "if you upgrade from before {}.{}.0".format(*change.since)
            message = f"{when}, {change.effect.replace('{}', some_of(names), 1)}"
            found.append(Diagnosis(Health.WARNING, message, f"unless you want that, {change.way_back}", names))
    origin = "{}.{}".format(*release) if release else "an unknown release"
    message = f"an upgrade from {origin} to {__version__} also changes defaults that no Queue or namespace shows"
    return [
        *found,
        Diagnosis(
            Health.NOTE,
            message,
            "read docs/operate/upgrading.md, and the upgrade steps in CHANGELOG.md since your release",
        ),
    ]


def _tagged_release(installation: Installation) -> Release | None:
    """Return the oldest release among the tags of the schedulers' images, None unless all name one."""
    tags = [_TAG.search(one.image.partition("@")[0]) for one in installation.of_role(Role.SCHEDULER)]
    return min(((int(one[1]), int(one[2])) for one in tags if one), default=None) if all(tags) else None


def _least_release(cluster: ExaminedCluster, installation: Installation) -> Release | None:
    """Return the oldest release that can have written what is there; None without any sign of a scheduler."""
    records = cluster.objects(DeviceUsage)
    if texts := published_in(records).values():
        return (0, 32) if all("DRA_SHARED_QUEUES" in text for text in texts) else (0, 29)
    shown = [one.status.gpus for one in cluster.objects(Queue) if isinstance(one, Queue) and one.status.gpus]
    if any(one.quota for one in shown):
        return 0, 21
    if any(REMAINDER_SINCE in one.metadata.annotations for one in records):
        return 0, 20
    return (0, 0) if shown or records or installation.of_role(Role.SCHEDULER) else None


async def _outlook(cluster: ExaminedCluster, installation: Installation) -> Outlook:
    written = replace(installation, published=None).settings_of(Role.SCHEDULER)
    chosen = replace(installation.settings_of(Role.SCHEDULER), **{one: getattr(written, one) for one in _NEW_DEFAULTS})
    admission = await _admission(cluster, is_deployed=bool(installation.deployments))
    return Outlook(cluster, await workloads_in(cluster), admission, present=installation.published, chosen=chosen)


async def _admission(cluster: ExaminedCluster, *, is_deployed: bool) -> InstalledAdmission:
    validating = {
        name: policy
        for name in REFUSING
        if await cluster.find(f"{POLICIES}/validatingadmissionpolicybindings/{name}")
        and (policy := await cluster.find(f"{POLICIES}/validatingadmissionpolicies/{name}"))
    }
    if not await serves_mutating_policies(cluster):
        return InstalledAdmission(validating, None, None)
    terms = terms_in_force(cluster.live)
    ahead = terms or DEFAULT_OPT_IN
    # An operator outside the cluster takes no guests.
    return InstalledAdmission(validating, terms, replace(ahead, all_devices=True) if is_deployed else ahead)

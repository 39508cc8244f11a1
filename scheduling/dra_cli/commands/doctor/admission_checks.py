"""Admission beyond opting in: the webhooks that choose a scheduler, and the policy for tenants."""

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.opt_in_checks import awaits_scheduler
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_cli.sources.opt_in_policy import POLICIES, terms_in_force
from dra_cli.terminal.output import some_of
from dra_kube.api import Json
from dra_scheduling.jobs.opt_in_terms import TENANT_LABEL
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.namespaces import EXEMPT_LABEL

TENANTS_BINDING = f"{POLICIES}/validatingadmissionpolicybindings/dra-scheduler-tenants"
CHOOSERS = {
    "hami.io": "HAMi",
    "sparkoperator.k8s.io": "the Spark operator",
    "yunikorn": "YuniKorn",
    "volcano.sh": "Volcano",
    "koordinator": "Koordinator",
}
"""Programs that may set a pod's scheduler, by a part of the name of their webhook or of its configuration.

Koordinator's chart has called its webhook `mpod.kb.io`, which is Kubebuilder's name for any webhook of pods.
"""


async def check_webhooks(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:  # noqa: ARG001
    """Return the webhooks that `allDevices` gets ahead of, or would."""
    configurations = await cluster.items(f"{POLICIES}/mutatingwebhookconfigurations")
    found = sorted(
        {
            f"{name} (webhook {hook['name']})"
            for one in configurations
            for hook in filter(_sees_new_pods, one.get("webhooks") or ())
            for part, name in CHOOSERS.items()
            if part in hook["name"] or part in one["metadata"]["name"]
        }
    )
    if not found:
        return []
    terms = terms_in_force(cluster.live)
    is_on = terms is not None and terms.all_devices and not await awaits_scheduler(cluster, terms)
    message = (
        f"may choose a pod's scheduler, but allDevices {'takes' if is_on else 'would take'} pods with devices first, "
        "which may then never start"
    )
    remedy = f"label the namespaces or pods that are meant for another scheduler with {EXEMPT_LABEL}=true"
    return [Diagnosis(Health.WARNING if is_on else Health.NOTE, f"{one} {message}", remedy) for one in found]


def _sees_new_pods(webhook: Json) -> bool:
    rules = (one for one in webhook.get("rules") or () if {"CREATE", "*"}.intersection(one.get("operations") or ()))
    return any({"pods", "*", "*/*"}.intersection(one.get("resources") or ()) for one in rules)


async def check_tenants(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return whether anything keeps teams in their queues, where there are several; nothing before installing."""
    if not installation.is_expected:
        return []
    queues = [one for one in cluster.objects(Queue) if isinstance(one, Queue)]
    parents = {one.spec.parent_queue for one in queues}
    teams = tuple(sorted({one.metadata.name for one in queues} - parents - {DEFAULT_QUEUE}))
    if len(teams) <= 1:
        return []
    if await cluster.find(TENANTS_BINDING) is not None:
        return [Diagnosis(Health.OK, "the policy for tenants keeps the labelled namespaces in their queues")]
    message = f"nothing checks who uses which queue, so a team can preempt in another's: {some_of(teams)}"
    remedy = (
        "install again with the policy for tenants (Helm: tenants.enabled=true; `dra install --tenants`), and label "
        f"each team's namespace with {TENANT_LABEL}=QUEUE: docs/operate/tenants.md"
    )
    return [Diagnosis(Health.NOTE, message, remedy, teams)]

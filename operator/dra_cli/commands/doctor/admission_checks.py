"""Admission beyond opting in: whether it takes our pods, the webhooks that choose a scheduler, and tenants."""

from http import HTTPStatus
from urllib.parse import quote

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.opt_in_checks import awaits_scheduler
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_cli.sources.opt_in_policy import POLICIES, terms_in_force
from dra_kube.api import Json
from dra_kube.errors import ApiError
from dra_operator.settings import Role
from dra_reports.text.blocks import some_of
from dra_scheduling.jobs.opt_in_terms import TENANT_LABEL
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.namespaces import EXEMPT_LABEL
from dra_scheduling.model.pods import KUBE_SCHEDULER_NAME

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
TRIAL_IMAGE = "registry.k8s.io/pause:3.10"
REFUSALS = frozenset({HTTPStatus.BAD_REQUEST, HTTPStatus.FORBIDDEN, HTTPStatus.UNPROCESSABLE_ENTITY})


async def check_admission(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return whether a pod that names this scheduler can be created in the context's namespace, by a dry run."""
    names = sorted(installation.settings_of(Role.SCHEDULER).scheduler_name - {KUBE_SCHEDULER_NAME})
    # A policy that lists registries will admit that of the operator.
    image = next((one.image for one in installation.deployments), TRIAL_IMAGE)
    return [await _tried(cluster, name, image) for name in names]


async def _tried(cluster: ExaminedCluster, name: str, image: str) -> Diagnosis:
    subject = f"a pod with schedulerName {name} in namespace {cluster.live.namespace}"
    given = await _admitted(cluster, _trial_pod(name, image))
    if given == name:
        return Diagnosis(Health.OK, f"{subject} is admitted")
    if isinstance(given, str):
        remedy = f"make the mutating webhook or policy that does so leave pods of {name} alone"
        return Diagnosis(Health.ERROR, f"admission gives {subject} to {given}", remedy)
    # Without the label, the policy for opting in may give this pod our scheduler too.
    if isinstance(await _admitted(cluster, _trial_pod(KUBE_SCHEDULER_NAME, image, {EXEMPT_LABEL: "true"})), str):
        remedy = (
            "have that policy or webhook admit this scheduler. Until then turn allDevices off and opt no namespace "
            "in, or those pods are refused too: docs/operate/install.md#clusters-that-refuse-other-schedulers"
        )
        return Diagnosis(
            Health.ERROR, f"admission refuses {subject}, but not for {KUBE_SCHEDULER_NAME}: {given.message}", remedy
        )
    remedy = "run `dra doctor` with a context in whose namespace you may create a pod"
    return Diagnosis(Health.UNKNOWN, f"not checked: a trial pod is refused for any scheduler: {given.message}", remedy)


async def _admitted(cluster: ExaminedCluster, pod: Json) -> str | ApiError:
    """Return the scheduler that the pod would have, or the refusal. Raises any other `ApiError`."""
    try:
        found = await cluster.try_creating(f"/api/v1/namespaces/{quote(cluster.live.namespace, safe='')}/pods", pod)
    except ApiError as error:
        if error.code not in REFUSALS:
            raise
        return error
    return str(found["spec"]["schedulerName"])


def _trial_pod(scheduler: str, image: str, labels: Json | None = None) -> Json:
    """Return a pod that passes the Pod Security level restricted, and the usual quotas and policies."""
    amounts, probe = {"cpu": "100m", "memory": "128Mi"}, {"tcpSocket": {"port": 8080}}
    container = {
        "name": "main",
        "image": image,
        "resources": {"requests": amounts, "limits": amounts},
        "livenessProbe": probe,
        "readinessProbe": probe,
        "securityContext": {
            "allowPrivilegeEscalation": False,
            "capabilities": {"drop": ["ALL"]},
            "readOnlyRootFilesystem": True,
            "runAsNonRoot": True,
            "seccompProfile": {"type": "RuntimeDefault"},
        },
    }
    metadata = {"generateName": "dra-doctor-", "labels": labels or {}}
    spec = {"schedulerName": scheduler, "containers": [container]}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}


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
    labelling = f"label each team's namespace with {TENANT_LABEL}=QUEUE: docs/operate/tenants.md"
    if await cluster.find(TENANTS_BINDING) is not None:
        namespaces = await cluster.items("/api/v1/namespaces", labels=TENANT_LABEL)
        named = {namespace["metadata"]["labels"][TENANT_LABEL] for namespace in namespaces}
        if open_to_all := tuple(team for team in teams if team not in named):
            message = f"no namespace's label names queue {some_of(open_to_all)}, so namespaces without one can use it"
            return [Diagnosis(Health.NOTE, message, labelling, open_to_all)]
        return [Diagnosis(Health.OK, "the policy for tenants keeps the labelled namespaces in their queues")]
    message = f"nothing checks who uses which queue, so a team can preempt in another's: {some_of(teams)}"
    remedy = f"{installation.policy_remedy('tenants.enabled')}, and {labelling}"
    return [Diagnosis(Health.NOTE, message, remedy, teams)]

"""The namespaces that have opted in by their label, the admission policy that this needs, and its options."""

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.install.scheduler_names import opt_in_name_of
from dra_cli.commands.install.target_cluster import serves_mutating_policies
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_cli.sources.opt_in_policy import GUESTS_POLICY, OPT_IN_POLICY, POLICIES, setting_for, terms_in_force
from dra_operator.settings import Role
from dra_reports.text.blocks import some_of
from dra_scheduling.jobs.opt_in import OPTED_IN_ANNOTATION, OptIn
from dra_scheduling.jobs.opt_in_terms import OptInTerms, opt_in_terms_of
from dra_scheduling.jobs.system_pods import SYSTEM_NAMESPACE
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.namespaces import OPT_IN_LABEL, Namespace
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read_as

PARTS = {
    "MutatingAdmissionPolicy": "mutatingadmissionpolicies",
    "MutatingAdmissionPolicyBinding": "mutatingadmissionpolicybindings",
}
GUESTS_BINDING = f"{POLICIES}/mutatingadmissionpolicybindings/{GUESTS_POLICY}"
READINESS_REMEDY = f"get a pod of the scheduler ready, so that the Service {GUESTS_POLICY} has an endpoint"
INSTALL = "{}, or remove the label"
OWN_ENGINE = "upgrade to Kubernetes 1.36, or let your policy engine set the name (the manual: Opt in)"
RENAME = 'install again with this DRA_SCHEDULER_NAME, or edit its variable "scheduler"; recreate the pods that wait'


async def check_opt_in(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return whether the new pods of labelled namespaces become ours, and whether the policy is as expected."""
    if not installation.is_expected:
        return []
    listed = await cluster.items("/api/v1/namespaces", labels=f"{OPT_IN_LABEL},{OPT_IN_LABEL}!=false")
    labelled = {one.metadata.name: one for one in (read_as(Namespace, raw) for raw in listed)}
    opt_in = OptIn(labelled, installation.settings_of(Role.SCHEDULER).scheduler_name)
    trials = {name: Pod(ObjectMeta(namespace=name)) for name in sorted(labelled)}
    names = tuple(name for name, pod in trials.items() if opt_in.admitted(pod) != pod)
    found: list[Diagnosis] = []
    if ignored := tuple(name for name in trials if name not in names):
        message = f"the label {OPT_IN_LABEL} has no effect on namespace {some_of(ignored)}"
        remedy = f"give it the value true, or remove it; {SYSTEM_NAMESPACE} and exempt namespaces cannot opt in"
        found.append(Diagnosis(Health.WARNING, message, remedy, ignored))
    if names:
        found.append(await _of_policy(cluster, installation, opt_in, names))
    terms = terms_in_force(cluster.live)
    return found + _of_terms(terms, installation) + await _of_guests(cluster, terms)


async def _of_guests(cluster: ExaminedCluster, terms: OptInTerms | None) -> list[Diagnosis]:
    """Return whether `allDevices` waits for a scheduler."""
    if terms is None or not await awaits_scheduler(cluster, terms):
        return []
    message = "allDevices takes no guests while no scheduler is ready: their new pods go to kube-scheduler"
    return [Diagnosis(Health.WARNING, message, READINESS_REMEDY)]


async def awaits_scheduler(cluster: ExaminedCluster, terms: OptInTerms) -> bool:
    """Whether the policy has `allDevices`, but takes no guests since the scheduler has no serving endpoint."""
    binding = await cluster.find(GUESTS_BINDING) if terms.all_devices else None
    if binding is None or not (source := binding["spec"].get("paramRef")):
        return False
    path = f"/apis/discovery.k8s.io/v1/namespaces/{source.get('namespace', '')}/endpointslices"
    slices = await cluster.items(path, labels=f"kubernetes.io/service-name={GUESTS_POLICY}")
    endpoints = (endpoint for listed in slices for endpoint in listed.get("endpoints") or ())
    return not any(endpoint.get("conditions", {}).get("serving", True) for endpoint in endpoints)


def _of_terms(terms: OptInTerms | None, installation: Installation) -> list[Diagnosis]:
    """Return whether a scheduler's DRA_OPT_IN says something else than the policy does."""
    deployed = (one for one in installation.of_role(Role.SCHEDULER) if not one.refusal)
    told = ((one, opt_in_terms_of(one.settings.opt_in)) for one in deployed)
    other = next((one for one, own in told if (own.needs_policy if terms is None else own != terms)), None)
    if other is None:
        return []
    if terms is None:
        message = f"{other} has DRA_OPT_IN, but the shipped policy {OPT_IN_POLICY} is not in force"
        remedy = "install again with the same options on Kubernetes 1.36 or newer, unless your policy engine does this"
    else:
        message = f"DRA_OPT_IN of {other} differs from the policy {OPT_IN_POLICY}, so it mispredicts pods"
        remedy = f"install again, or set DRA_OPT_IN={setting_for(terms)}"
    return [Diagnosis(Health.WARNING, message, remedy)]


async def _of_policy(
    cluster: ExaminedCluster, installation: Installation, opt_in: OptIn, names: tuple[str, ...]
) -> Diagnosis:
    parts = {kind: await cluster.find(f"{POLICIES}/{plural}/{OPT_IN_POLICY}") for kind, plural in PARTS.items()}
    if missing := [kind for kind, part in parts.items() if part is None]:
        if left := tuple([name for name in names if not await _has_other_engine(cluster, opt_in, name)]):
            is_served = await serves_mutating_policies(cluster)
            why = f"{missing[0]} {OPT_IN_POLICY} is missing" if is_served else f"the server serves no {missing[0]}"
            message = f"namespace {some_of(left)} has the label {OPT_IN_LABEL}, but {why}: the label has no effect"
            remedy = INSTALL.format(installation.policy_remedy("optIn.enabled")) if is_served else OWN_ENGINE
            return Diagnosis(Health.WARNING, message, remedy, left)
    elif (written := opt_in_name_of(parts["MutatingAdmissionPolicy"] or {})) is not None:
        ours = installation.settings_of(Role.SCHEDULER).scheduler_name
        if written not in ours:
            message = f"MutatingAdmissionPolicy {OPT_IN_POLICY} gives pods to {written}"
            return Diagnosis(Health.WARNING, f"{message}, but the scheduler is {','.join(sorted(ours))}", RENAME)
    return Diagnosis(Health.OK, f"new pods in namespace {some_of(names)} go to this scheduler", details=names)


async def _has_other_engine(cluster: ExaminedCluster, opt_in: OptIn, namespace: str) -> bool:
    """Whether the newest pod that the policy would apply to was opted in all the same."""
    pods = (read_as(Pod, raw) for raw in await cluster.items(f"/api/v1/namespaces/{namespace}/pods"))
    eligible = (pod for pod in pods if OPTED_IN_ANNOTATION in opt_in.recreated(pod).metadata.annotations)
    newest = max(eligible, key=lambda pod: pod.metadata.creation_timestamp, default=None)
    return newest is not None and OPTED_IN_ANNOTATION in newest.metadata.annotations

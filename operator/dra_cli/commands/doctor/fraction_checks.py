"""The admission policies that give a claim to a pod that asks for a fraction of a GPU."""

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.install.admission import FRACTIONS_POLICY
from dra_cli.commands.install.scheduler_names import scheduler_names_of
from dra_cli.commands.install.target_cluster import serves_mutating_policies
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_cli.sources.opt_in_policy import POLICIES
from dra_operator.settings import Role

ROOT = POLICIES
NO_CLAIM = "pods with gpu-fraction or gpu-memory get no claim"
NOT_REFUSED = "pods with gpu-fraction or gpu-memory are not refused if they are malformed, or would get no GPU"
PARTS = (
    ("MutatingAdmissionPolicy", "mutatingadmissionpolicies", NO_CLAIM),
    ("MutatingAdmissionPolicyBinding", "mutatingadmissionpolicybindings", NO_CLAIM),
    ("ValidatingAdmissionPolicy", "validatingadmissionpolicies", NOT_REFUSED),
    ("ValidatingAdmissionPolicyBinding", "validatingadmissionpolicybindings", NOT_REFUSED),
)
INSTALL = "{}; then recreate the pods that wait"
UPGRADE = "if you need fractions of GPUs, upgrade to Kubernetes 1.36 and install again"
RENAME = 'install again with this DRA_SCHEDULER_NAME, or edit its matchCondition "scheduler-name"'


async def check_fractions(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return whether the policies are in force, and for the pods of exactly this scheduler."""
    if not await serves_mutating_policies(cluster):
        message = "the server does not serve MutatingAdmissionPolicy: pods with gpu-fraction or gpu-memory are refused"
        return [Diagnosis(Health.WARNING, message, UPGRADE)]
    if not installation.is_expected:
        return [Diagnosis(Health.OK, "the server serves MutatingAdmissionPolicy")]
    ours = installation.settings_of(Role.SCHEDULER).scheduler_name
    install = INSTALL.format(installation.policy_remedy("fractions.enabled"))
    by_effect: dict[str, Diagnosis] = {}
    for kind, plural, effect in PARTS:
        part = await cluster.find(f"{ROOT}/{plural}/{FRACTIONS_POLICY}")
        if part is None:
            message = f"{kind} {FRACTIONS_POLICY} is missing: {effect}"
            by_effect.setdefault(effect, Diagnosis(Health.WARNING, message, install))
        elif (names := scheduler_names_of(part)) is not None and names != ours:
            message = f"{kind} {FRACTIONS_POLICY} applies to pods of {_listed(names)}"
            message += f", but the scheduler is {_listed(ours)}"
            by_effect.setdefault(effect, Diagnosis(Health.WARNING, message, RENAME))
    return [*by_effect.values()] or [Diagnosis(Health.OK, "pods with gpu-fraction or gpu-memory get a claim")]


def _listed(names: frozenset[str]) -> str:
    return ",".join(sorted(names))

"""The operator's Deployments and their settings."""

from collections.abc import Iterator

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.leader_checks import leading_shards
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation, OperatorDeployment
from dra_cli.sources.leases import live_holder
from dra_operator.api.lease_terms import lease_name
from dra_operator.settings import SETTINGS, Role
from dra_scheduling import __version__

SHARED = {
    "scheduler_name": {Role.SCHEDULER, Role.BINDER, Role.PODGROUPS},
    "feature_gates": {Role.SCHEDULER, Role.BINDER},
    "budgets": {Role.SCHEDULER, Role.BINDER},
    "grouping": {Role.SCHEDULER, Role.PODGROUPS},
    "nodeclaims": {Role.SCHEDULER, Role.NODECLAIMS},
}
"""Settings that these roles must have the same value of."""
NO_COVERING_QUOTA = "insufficient quota to match these scopes"
ADD_QUOTA = (
    "as on GKE, their priority class needs a ResourceQuota in their namespace: install again, which adds "
    'dra-scheduler-critical-pods, or set pod.priorityClassName=""'
)


async def check_operator(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return what keeps the Deployments from working as they are meant to."""
    if installation.unreadable is not None:
        raise installation.unreadable
    if not installation.deployments:
        namespace = installation.settings_of(Role.SCHEDULER).namespace
        if await live_holder(cluster, namespace, lease_name(Role.SCHEDULER)) or await leading_shards(
            cluster, namespace
        ):
            return [Diagnosis(Health.OK, "the operator runs without a Deployment")]
        remedy = "run `dra install --image IMAGE | kubectl apply -f -`, install the chart, or run `dra-operator` here"
        return [Diagnosis(Health.NOTE, "no Deployment of the operator is installed", remedy)]
    found = [diagnosis for one in installation.deployments for diagnosis in _of_deployment(one)]
    return [*found, *_disagreements(installation)]


def _of_deployment(one: OperatorDeployment) -> Iterator[Diagnosis]:
    kubectl = f"kubectl -n {one.namespace}"
    edit = f"correct it where the Deployment comes from, or by `{kubectl} set env deployment/{one.name}`"
    if one.refusal:
        yield Diagnosis(Health.ERROR, f"{one} cannot start: {one.refusal}", edit)
    yield from (Diagnosis(Health.WARNING, f"{one}: {line}", edit) for line in one.ignored)
    message = f"{one} has {one.ready} of {one.wanted} replicas ready, with image {one.image}"
    if one.creation_failure:
        remedy = ADD_QUOTA if NO_COVERING_QUOTA in one.creation_failure else "change the quota or policy that it names"
        health = Health.WARNING if one.ready else Health.ERROR
        yield Diagnosis(health, f"the API server refuses the pods of {one}: {one.creation_failure}", remedy)
    elif one.ready < one.wanted:
        # Whether anybody does its work is for the check of the leaders to say.
        yield Diagnosis(Health.WARNING, message, one.debug_hint)
    elif not one.wanted:
        yield Diagnosis(Health.WARNING, message, f"run `{kubectl} scale deployment/{one.name} --replicas=2`")
    elif (tag := one.image.partition("@")[0].rpartition("/")[2].partition(":")[2])[:1].isdigit() and tag != __version__:
        yield Diagnosis(Health.NOTE, message, f"these checks are for {__version__}: use the same release of both")
    else:
        yield Diagnosis(Health.OK, message)


def _disagreements(installation: Installation) -> Iterator[Diagnosis]:
    startable = [one for one in installation.deployments if not one.refusal]
    for setting in SETTINGS:
        roles = SHARED.get(setting.field, ())
        texts = {one.name: setting.text_in(one.settings) for one in startable if one.settings.roles.intersection(roles)}
        if len(set(texts.values())) > 1:
            values = ", ".join(f'"{text}" in {name}' for name, text in texts.items())
            yield Diagnosis(Health.WARNING, f"{setting.variable} differs: {values}", "give all roles the same value")

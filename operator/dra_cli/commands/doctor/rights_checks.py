"""Rights: those of the operator's service accounts, or, where there are none yet, the user's own; and tenants'."""

import asyncio
from collections.abc import Iterable, Sequence

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.install.run import documents_of
from dra_cli.manifests.shipped_files import INSTALLED, OPERATOR
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation, OperatorDeployment
from dra_kube.resources import Resource
from dra_operator.api.discovery import optional
from dra_operator.api.permissions import Permission, denied, needed
from dra_operator.api_resources import WATCHED
from dra_reports.text.blocks import some_of

CREATE_CRDS = Permission(verb="create", group="apiextensions.k8s.io", resource="customresourcedefinitions")
VIEWER = "/apis/rbac.authorization.k8s.io/v1/clusterroles/dra-viewer"
REAPPLY = "apply this release's RBAC again (`helm upgrade`, or `dra install`)"


async def check_rights(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return which of the rights are missing that the operator asks for at its start."""
    served = (*WATCHED, *await optional(cluster))
    if installation.deployments and installation.is_expected:
        startable = (one for one in installation.deployments if not one.refusal)
        # Shards share an account.
        return list(dict.fromkeys(await asyncio.gather(*(_of_account(cluster, one, served) for one in startable))))
    to_install, to_run = await asyncio.gather(
        denied(cluster, _to_install(installation.local.namespace)), denied(cluster, needed(installation.local, served))
    )
    ask = "ask an administrator, or choose another --context"
    status = Health.WARNING if installation.is_expected else Health.ERROR
    return [
        _judged("you", "install the scheduler", to_install, status, ask),
        _judged("you", "run dra-operator with this kubeconfig", to_run, Health.WARNING, ask),
    ]


async def check_viewer(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return a warning if the role is missing by which users see their jobs; nothing before installing."""
    if not installation.is_expected or await cluster.find(VIEWER) is not None:
        return []
    message = (
        "the ClusterRole dra-viewer is missing, so users of one namespace see no PodGroups, positions or GPU hours"
    )
    remedy = REAPPLY if installation.deployments else "run your `dra install --no-operator | kubectl apply -f -` again"
    return [Diagnosis(Health.WARNING, message, remedy)]


async def _of_account(cluster: ExaminedCluster, one: OperatorDeployment, served: Sequence[Resource]) -> Diagnosis:
    lacking = await denied(cluster, needed(one.settings, served), account=(one.namespace, one.account))
    remedy = f"{REAPPLY}; the chart follows the settings"
    purpose = f"act as {', '.join(sorted(one.settings.roles))}"
    return _judged(f"service account {one.namespace}/{one.account}", purpose, lacking, Health.ERROR, remedy)


def _judged(who: str, purpose: str, lacking: Iterable[Permission], status: Health, remedy: str) -> Diagnosis:
    if texts := tuple(map(str, lacking)):
        return Diagnosis(status, f"{who} cannot {purpose}: no permission to {some_of(texts)}", remedy, texts)
    return Diagnosis(Health.OK, f"{who} may {purpose}")


def _to_install(namespace: str) -> list[Permission]:
    plurals = {kind: plural for _, kind, plural in INSTALLED}
    wanted = (
        Permission(
            verb="create",
            group=one["apiVersion"].rpartition("/")[0],
            resource=plurals[one["kind"]],
            namespace=namespace if "namespace" in one["metadata"] else "",
        )
        for one in documents_of(OPERATOR)
    )
    return list(dict.fromkeys((CREATE_CRDS, *wanted)))

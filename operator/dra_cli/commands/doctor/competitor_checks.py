"""Other programs that act on the same pods or kinds: KAI Scheduler, Karpenter and kube-scheduler."""

import re

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.karpenter_checks import running_karpenter
from dra_cli.commands.install.target_cluster import DEFINITIONS
from dra_cli.manifests.shipped_files import other_owner
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation, is_ours
from dra_cli.sources.leases import live_holder
from dra_kube.api import Json
from dra_operator.api_resources import NODE_CLAIMS
from dra_operator.settings import Role
from dra_reports.text.blocks import some_of
from dra_scheduling.model.pods import KUBE_SCHEDULER_NAME

KAI_IMAGE = re.compile(r"kai-scheduler/(scheduler|binder|podgrouper|operator|(queue|podgroup)controller)([:@]|$)")
# A mirror may rename the images.
KAI_NAME = re.compile(r"kai-operator|kai-scheduler(-.+)?")


async def check_rivals(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return the programs that compete with the operator."""
    settings = installation.settings_of(Role.SCHEDULER)
    listed = await cluster.items("/apis/apps/v1/deployments")
    running = [one for one in listed if one["spec"].get("replicas", 1) and not is_ours(one)]
    found: list[Diagnosis] = []
    if kai := tuple("{namespace}/{name}".format_map(one["metadata"]) for one in running if _is_kai(one)):
        message = f"KAI Scheduler runs, and would place, bind and evict the same pods: Deployment {some_of(kai)}"
        remedy = "scale KAI's operator to 0, then the rest of it, and keep its CRDs (the manual: Migrating)"
        found.append(Diagnosis(Health.ERROR, message, remedy, kai))
    if karpenter := await running_karpenter(cluster):
        found += await _beside_karpenter(cluster, karpenter.sign)
    if KUBE_SCHEDULER_NAME in settings.scheduler_name and await live_holder(cluster, "kube-system", "kube-scheduler"):
        message = f"kube-scheduler runs, and DRA_SCHEDULER_NAME has {KUBE_SCHEDULER_NAME}: both take the same pods"
        found.append(Diagnosis(Health.WARNING, message, "stop kube-scheduler, or take that name out"))
    return found or [Diagnosis(Health.OK, "neither KAI Scheduler nor Karpenter runs")]


def _is_kai(deployment: Json) -> bool:
    images = (one["image"] for one in deployment["spec"]["template"]["spec"]["containers"])
    return bool(KAI_NAME.fullmatch(deployment["metadata"]["name"])) or any(map(KAI_IMAGE.search, images))


async def _beside_karpenter(cluster: ExaminedCluster, sign: str) -> list[Diagnosis]:
    found = [Diagnosis(Health.OK, f"Karpenter runs ({sign}), and gets only the pods that the scheduler leaves to it")]
    definition = await cluster.find(f"{DEFINITIONS}/{NODE_CLAIMS.plural}.{NODE_CLAIMS.group}")
    if definition is not None and not other_owner(definition):
        remedy = "apply Karpenter's own CRDs again, and install with `--without karpenter`, or crds.karpenter=false"
        found.append(Diagnosis(Health.WARNING, "Karpenter runs with this project's copy of its CRDs", remedy))
    return found

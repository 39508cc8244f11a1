"""Nodes whose maintenance is ignored, because an annotation cannot be read."""

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.reports.maintenance_windows import invalid_windows
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.model.pods import Node

REMEDY = "correct it with kubectl annotate node --overwrite"


async def check_maintenance(cluster: ExaminedCluster, _: Installation) -> list[Diagnosis]:
    """Return each problem once, with its nodes."""
    found = invalid_windows(one for one in cluster.objects(Node) if isinstance(one, Node))
    return [
        Diagnosis(Health.WARNING, f"node {in_short(names, 1)}: {text}", REMEDY, tuple(names))
        for text, names in found.items()
    ]

"""Nodes that need repair, and those whose maintenance is ignored because an annotation cannot be read."""

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_operator.settings import Role
from dra_reports.listings.maintenance_windows import invalid_windows
from dra_reports.text.blocks import some_of
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.model.node_faults import FaultMarks, mark_text
from dra_scheduling.model.pods import Node

REMEDY = "correct it with kubectl annotate node --overwrite"


async def check_maintenance(cluster: ExaminedCluster, _: Installation) -> list[Diagnosis]:
    """Return each problem once, with its nodes."""
    found = invalid_windows(one for one in cluster.objects(Node) if isinstance(one, Node))
    return [
        Diagnosis(Health.WARNING, f"node {in_short(names, 1)}: {text}", REMEDY, tuple(names))
        for text, names in found.items()
    ]


async def check_node_faults(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return each listed taint and condition that nodes have, with those nodes."""
    settings = installation.settings_of(Role.SCHEDULER)
    marks, found = FaultMarks(settings.fault_taints, settings.fault_conditions), dict[str, list[str]]()
    for node in (one for one in cluster.objects(Node) if isinstance(one, Node)):
        for text in set(map(mark_text, marks.on(marks.seen(node)))):
            found.setdefault(text, []).append(node.name)
    remedy = "repair the node, so that its monitor clears that; `dra devices` lists the pods there"
    return [
        Diagnosis(
            Health.WARNING, f"node {some_of(names)} is faulty by the {text}, and takes no new pods", remedy, names
        )
        for text, names in sorted((text, tuple(sorted(names))) for text, names in found.items())
    ]

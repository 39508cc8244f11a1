"""Notes about input that has no effect on a result, so that an empty table is not mistaken for success."""

import re
import sys

from dra_cli.emulation.loaded_manifests import LoadedManifests, UnknownField
from dra_reports.text.blocks import Block, counted
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.basics.unknown_fields import is_preference, path_of, unknown_fields_in
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.system_pods import BUILT_IN_PRIORITIES
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.shards import scheduler_of

SHOWN = 3


def mention_ignored(manifests: LoadedManifests) -> None:
    """Say on standard error which objects were replaced or are of unknown kinds, and what is suspicious in the text."""
    sys.stderr.writelines(f"{one.file} replaces {one.subject} of {one.earlier_file}\n" for one in manifests.replaced)
    sys.stderr.writelines(f"warning: {one}\n" for one in manifests.warnings)
    if manifests.ignored:
        kinds = ", ".join(f"{count} {kind}" for kind, count in manifests.ignored.items())
        sys.stderr.write(f"ignored {counted(sum(manifests.ignored.values()), 'object')} of unknown kinds: {kinds}\n")


def ignored_blocks(manifests: LoadedManifests, cluster: Cluster) -> list[Block]:
    """Return a line each for the pods, workloads, fields and priorities that a simulation has ignored."""
    return [*other_schedulers(cluster), *ignored_parts(manifests, cluster)]


def ignored_parts(manifests: LoadedManifests, cluster: Cluster) -> list[Block]:
    """Return a line each for the workloads, fields and priorities that a simulation has ignored."""
    blocks: list[Block] = []
    if suspended := sorted(one.subject for one in manifests.workloads if one.is_suspended):
        names = in_short(suspended, SHOWN)
        blocks.append(f"Ignored {counted(len(suspended), 'suspended workload')}, without pods until resumed: {names}")
    if fields := [f"{one.path} of {one.subject}" for one in _ignored_fields(manifests, cluster)]:
        blocks.append(f"Ignored {counted(len(fields), 'unknown field')} (see dra check): {in_short(fields, SHOWN)}")
    blocks += left_out_blocks(manifests)
    named = {pod.spec.priority_class_name for pod in manifests.of(Pod) if not pod.spec.priority}
    if missing := sorted(named - {"", *cluster.jobs.priority_classes, *BUILT_IN_PRIORITIES}):
        blocks.append(f"PriorityClasses that are not in the input count as priority 0: {in_short(missing, SHOWN)}")
    return blocks


def _ignored_fields(manifests: LoadedManifests, cluster: Cluster) -> list[UnknownField]:
    """Return the unknown fields without those for which pods wait."""
    noted = {field for one in manifests.objects for field in unknown_fields_in(one, cluster.features)}
    refused = tuple(path_of(field) for field in noted if not is_preference(field))
    return [one for one in manifests.unknown if not re.sub(r"\[.*?\]", "", one.path).endswith(refused)]


def left_out_blocks(manifests: LoadedManifests) -> list[Block]:
    """Return a line about the required fields that the input lacks, if there are any."""
    if not (fields := [f"{one.path} of {one.object}" for one in manifests.left_out]):
        return []
    missing = counted(len(fields), "missing field")
    return [f"Warning: the API server requires {missing} (see --validate strict): {in_short(fields, SHOWN)}"]


def other_schedulers(cluster: Cluster, namespace: str | None = None) -> list[Block]:
    """Return a line about the pending pods of other schedulers, if there are any. Other shards do not count."""
    pods = (pod for pod in cluster.placements.pods.values() if not (pod.spec.node_name or pod.is_finished))
    foreign = (pod for pod in pods if scheduler_of(pod) not in cluster.scheduler_names)
    names = [pod.spec.scheduler_name for pod in foreign if namespace in {None, pod.key.namespace}]
    if not names:
        return []
    flag = f"--scheduler-name {','.join(sorted({*cluster.scheduler_names, *names}))}"
    whose = in_short(sorted(set(names)), SHOWN)
    return [f"Ignored {counted(len(names), 'pending pod')} of {whose}. To include them: {flag}"]

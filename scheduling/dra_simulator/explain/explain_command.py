"""`dra explain pod`: explains a pod of a live cluster or of files, and changes nothing."""

import argparse
import sys

from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.score_profiles import profile_named
from dra_scheduling.model.pods import Pod
from dra_simulator.access import LiveCluster
from dra_simulator.arguments import topology_args_of
from dra_simulator.eviction_flags import eviction_of
from dra_simulator.explain.explain_json import explanation_as_json
from dra_simulator.explain.explain_pod import explain_with_supply
from dra_simulator.explain.explain_text import explanation_blocks
from dra_simulator.identity import pod_called
from dra_simulator.launch.nodeclaim_progress import time_now
from dra_simulator.live import DONE, everything, objects_of
from dra_simulator.output import emit
from dra_simulator.problems import UnusableInputError


def run_explain(arguments: argparse.Namespace) -> int:
    """Show the verdict of every node on a pod, without scheduling any other. Raises `UnusableInputError`."""
    if arguments.paths:
        (objects, now, problems), namespace, source = objects_of(arguments), "default", "input"
    else:
        live = LiveCluster(arguments.context)
        objects, now, problems, namespace, source = everything(live), time_now(), (), live.namespace, "cluster"
    if problems:
        raise UnusableInputError(*problems)
    cluster = Cluster(
        arguments.scheduler_names,
        features=arguments.features,
        profile=profile_named(arguments.profile),
        topology_args=topology_args_of(arguments),
        gpu=arguments.gpu,
    )
    for value in objects:
        cluster.apply(value)
    pods = (value for value in objects if isinstance(value, Pod))
    pod = pod_called(arguments.name, pods, arguments.namespace or namespace, source)
    explanation = explain_with_supply(cluster, pod, now, eviction_of(arguments))
    emit(explanation_as_json(explanation), explanation_blocks(explanation), arguments.output, sys.stdout)
    return DONE

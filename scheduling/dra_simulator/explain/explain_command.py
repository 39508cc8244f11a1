"""`dra explain pod`: explains a pod of a live cluster, and changes nothing."""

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
from dra_simulator.live import DONE, everything
from dra_simulator.output import emit


def run_explain(arguments: argparse.Namespace) -> int:
    """Tell what every node says to a pod of the cluster now. Raises `UnusableInputError`."""
    live = LiveCluster(arguments.context)
    objects = everything(live)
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
    pod = pod_called(arguments.name, pods, arguments.namespace or live.namespace, "cluster")
    explanation = explain_with_supply(cluster, pod, time_now(), eviction_of(arguments))
    emit(explanation_as_json(explanation), explanation_blocks(explanation), arguments.output, sys.stdout)
    return DONE

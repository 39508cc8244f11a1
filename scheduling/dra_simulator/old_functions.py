"""What earlier releases had and the command line no longer uses. Only the table of moved names leads here."""

from argparse import Namespace
from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from typing import TextIO

import msgspec

from dra_cli.commands.check.findings import Remarks, error
from dra_cli.emulation.simulated_settings import simulated_settings
from dra_cli.manifests.api_validation.claim_fields import selector_faults
from dra_cli.manifests.pod_templates import WorkloadPodTemplate
from dra_cli.manifests.unknown_fields import schema_faults
from dra_cli.reports.gang_states import GangState, gang_states
from dra_cli.reports.gang_tables import GangRecord, gang_record, gang_tables
from dra_cli.sources.live_cluster import LiveCluster
from dra_cli.sources.scheduler_flags import EVICTION_SETTINGS, TOPOLOGY_SETTINGS, add_setting_flags, given_settings
from dra_cli.sources.snapshots import mention_gaps, snapshots
from dra_cli.terminal.output import Block, show
from dra_cli.terminal.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import PodCondition
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pod_topology import TopologyArgs
from dra_scheduling.model.slices import DeviceSelector
from dra_scheduling.victims.settings import EvictionSettings
from dra_scheduling.wire import KubernetesObject, WireFault

Record = dict[str, str | list[str]]


def not_found(command: str, subject: str, expected: str, known: Sequence[str], most: int) -> UnusableInputError:
    """Return the error for a name that matches nothing, with the first of the `known` names."""
    message = f"expected {expected}: {in_short(known, most) or 'there is none'}"
    return UnusableInputError(InputProblem(command, subject, "-", message))


def fields_that_do_not_exist(
    raw: Mapping[str, object], templates: Iterable[WorkloadPodTemplate] = ()
) -> tuple[WireFault, ...]:
    """Return the unknown fields of `schema_faults`."""
    return tuple(schema_faults(raw, templates).unknown)


def compile_remarks(selectors: Sequence[DeviceSelector], path: str) -> Remarks:
    """Yield an error for each selector that does not compile or costs too much."""
    return (error(*fault) for fault in selector_faults(selectors, path))


def draw(blocks: Sequence[Block], stream: TextIO) -> None:
    """Write the blocks as `show` does."""
    show(blocks, stream)


def gang_records(cluster: Cluster, waiting: Mapping[ObjectKey, PodCondition]) -> list[GangRecord]:
    """Return `gang_states` as JSON has them."""
    return [gang_record(one) for one in gang_states(cluster, waiting)]


def gang_blocks(records: Sequence[GangRecord]) -> list[Block]:
    """Return `gang_tables` of such records."""
    keyed = (one | {"key": JobKey(one["namespace"], one["name"], one["kind"]), "faults": None} for one in records)
    return list(gang_tables([msgspec.convert(one, GangState) for one in keyed]))


def eviction_of(arguments: Namespace) -> EvictionSettings:
    """Return the settings for victims that the flags give."""
    return simulated_settings(**given_settings(arguments)).eviction


def topology_args_of(arguments: Namespace) -> TopologyArgs:
    """Return the settings of affinity and spread that the flags give."""
    return simulated_settings(**given_settings(arguments)).topology_args


PLANS = simulated_settings().plan
add_gates = partial(add_setting_flags, fields={"feature_gates"})
add_gpu = partial(add_setting_flags, fields={"gpu"})
add_scheduler_names = partial(add_setting_flags, fields={"scheduler_name"})
add_scoring = partial(add_setting_flags, fields={"scoring"})
add_close_attributes = partial(add_setting_flags, fields={"close_attributes"})
add_reservation = partial(add_setting_flags, fields={"reservation_seconds"})
add_ready_timeout = partial(add_setting_flags, fields={"ready_seconds"})
add_replacement = partial(add_setting_flags, fields={"replacement_seconds"})
add_eviction_flags = partial(add_setting_flags, fields=EVICTION_SETTINGS)
add_topology_args = partial(add_setting_flags, fields=TOPOLOGY_SETTINGS)


def objects_of(arguments: Namespace) -> tuple[Sequence[KubernetesObject], str, tuple[InputProblem, ...]]:
    """Return the objects of the given files or else of the cluster, the time, and what cannot be used of files."""
    snapshot = next(snapshots(arguments))
    return snapshot.objects, snapshot.now, snapshot.problems


def everything(live: LiveCluster, *only: type[KubernetesObject]) -> list[KubernetesObject]:
    """Return all that a cycle sees, or only these kinds, and report on standard error what of it cannot be read.

    Raises `UnusableInputError`.
    """
    objects = list(live.objects(*only))
    mention_gaps(live)
    return objects

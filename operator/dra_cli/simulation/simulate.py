"""`dra simulate`: schedules all pending pods of the input, and plans nodes for those that do not fit."""

import argparse
from collections.abc import Callable, Iterable, Iterator, Sequence
from enum import Enum, auto
from functools import partial
from math import inf

from msgspec.structs import replace

from dra_cli.emulation.complete import complete
from dra_cli.emulation.loaded_manifests import LoadedManifests, strictly
from dra_cli.emulation.simulated_settings import FOR_FILES, simulated_settings
from dra_cli.emulation.storage.immediate_provisioner import with_immediate_volumes
from dra_cli.manifests.load import RawManifests
from dra_cli.simulation.cluster import HORIZON_SECONDS, SimulatedCluster, Watcher
from dra_cli.simulation.provider import Provider
from dra_cli.simulation.rolling_updates import rolling_updates
from dra_cli.sources.published_settings import with_dumped_settings
from dra_cli.sources.scheduler_flags import given_settings
from dra_reports.listings.simulation_result import Left, Simulation
from dra_scheduling.basics.features import Features
from dra_scheduling.basics.mappings import grouped_by, largest_of
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.reporter import CycleReporter
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.cycle.warm_cluster import WarmCluster
from dra_scheduling.devices.product_names import is_admin_device
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.model.ids import DeviceID, PoolKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.provisioning.instance_catalogue import Catalogue
from dra_scheduling.settings.table import SchedulingOptions
from dra_scheduling.state.assignments import Assignment, Nominated
from dra_scheduling.wire import KubernetesObject


class Whose(Enum):
    """Which pending pods are scheduled."""

    OURS = auto()
    EVERYBODYS = auto()


class Nodes(Enum):
    """What becomes of NodeClaims."""

    PLANNED = auto()
    LAUNCHED = auto()


def simulate(  # noqa: PLR0913 - independent options, each with a default
    manifests: LoadedManifests,
    whose: Whose = Whose.OURS,
    watchers: Sequence[Watcher] = (),
    features: Features | None = None,
    nodes: Nodes = Nodes.PLANNED,
    profile: str | None = None,
    *,
    seconds: float | None = None,
    frozen: Callable[[Cluster], Iterable[Pod]] = lambda _: (),
    warm: WarmCluster | None = None,
) -> Simulation:
    """Return what the scheduler decides about the pending pods of the manifests, and the nodes it plans for the rest.

    `features` and `profile` take the place of those in its settings. Evictions are carried out for so many `seconds`:
    infinity until nothing changes any more, None not at all. The pending pods that `frozen` picks from the built
    cluster are skipped, and then no reservation is made or moved.
    A `warm` cluster with the same settings saves the work for the objects that it has already, and is used up.

    Searches end by steps alone, by no clock, so that the same input has the same outcome on every machine.
    """
    if nodes is Nodes.LAUNCHED:
        manifests = with_immediate_volumes(manifests)
    played = begun(replace(manifests, settings=settings_of(manifests, features, profile)), whose, watchers, warm=warm)
    played.freeze(frozen(played.cluster))
    if seconds is None:
        played.plan()
    else:
        played.updates = rolling_updates(played.api)
    if nodes is Nodes.LAUNCHED:
        provider = Provider(played.cluster, Catalogue(played.cluster), manifests.of(ResourceSlice), manifests.now)
        if seconds is not None:
            played.run_for(0)
        go_on = played.plan if seconds is None else played.run_for
        while played.launch(provider):
            go_on(HORIZON_SECONDS)
    if seconds == inf:
        played.settle()
    elif seconds is not None:
        played.run_for(seconds)
    return simulation_of(played, manifests.objects)


def begun(
    manifests: LoadedManifests, whose: Whose, watchers: Sequence[Watcher], *, warm: WarmCluster | None
) -> SimulatedCluster:
    """Return a loop that has decided nothing yet. It has seen replaced Queues change, since a harmful edit is held."""
    edits = manifests.queue_edits()
    former = {id(edited): queue for queue, edited in edits}
    objects = tuple(_objects(manifests, whose))
    objects = tuple(former.get(id(one), one) for one in objects) if former else objects
    if warm:
        warm.replace_all(objects)
    scheduler_of = partial(_scheduler, warm=warm)
    played = SimulatedCluster(objects, manifests.settings, watchers, manifests.now, scheduler_of, is_warm=bool(warm))
    played.judge_maintenance_at(seconds_of(manifests.now))
    for _, edited in edits:
        played.api.put(edited)
    return played


def simulation_of(played: SimulatedCluster, given: Iterable[KubernetesObject] = ()) -> Simulation:
    """Return what has come of a simulation so far. The `given` objects are counted even if they are gone."""
    outcomes = [outcome for _, outcome in sorted(played.outcomes.items())]
    pods = (pod for pod in played.cluster.placements.pods.values() if not is_stand_in(pod))
    everything = (*given, *played.api.objects.values(), *pods)
    by_kind = grouped_by(dict(zip(map(id, everything), everything, strict=True)).values(), type)
    evictions = (*played.evictions.done, *played.evictions.planned())
    held = played.cluster.ledger.held.values()
    return Simulation(
        assignments=tuple(outcome for outcome in outcomes if isinstance(outcome, Assignment)),
        nominations=tuple(outcome for outcome in outcomes if isinstance(outcome, Nominated)),
        pending=tuple(outcome for outcome in outcomes if isinstance(outcome, Left)),
        node_claims=played.node_claims,
        evictions=tuple(sorted(evictions, key=lambda one: (one.pod.key, one.time))),
        choices=tuple(played.choices),
        start=played.start,
        cluster=played.cluster,
        pods=_number_of(by_kind.get(Pod, ())),
        nodes=_number_of(by_kind.get(Node, ())),
        steps=played.steps,
        published=_published(value for value in by_kind.get(ResourceSlice, ()) if isinstance(value, ResourceSlice)),
        allocated=frozenset(device for one in held for device in one.everything),
    )


def cluster_of(
    manifests: LoadedManifests, whose: Whose = Whose.OURS, features: Features | None = None, profile: str | None = None
) -> Cluster:
    """Return the manifests as the scheduler sees them; with `EVERYBODYS`, all pods become ours."""
    cluster = settings_of(manifests, features, profile).new_cluster()
    cluster.set_time(seconds_of(manifests.now))
    for value in _objects(manifests, whose):
        cluster.apply(value)
    return cluster


def _scheduler(settings: SchedulerSettings, reporter: CycleReporter, warm: WarmCluster | None = None) -> Scheduler:
    return Scheduler(settings, reporter=reporter, warm=warm)


def _objects(manifests: LoadedManifests, whose: Whose) -> Iterator[KubernetesObject]:
    for value in manifests.objects:
        if whose is Whose.EVERYBODYS and isinstance(value, Pod):
            yield replace(value, spec=replace(value.spec, scheduler_name=min(manifests.settings.scheduler_names)))
        else:
            yield value


def _number_of(objects: Iterable[KubernetesObject]) -> int:
    return len({(one.metadata.namespace, one.metadata.name) for one in objects})


def _published(specs: Iterable[ResourceSlice]) -> frozenset[DeviceID]:
    """Return the devices in the newest generation of every pool, usable or not."""
    slices = [(PoolKey(value.spec.driver, value.spec.pool.name), value.spec) for value in specs]
    newest = largest_of((key, spec.pool.generation) for key, spec in slices)
    current = ((key, spec) for key, spec in slices if spec.pool.generation == newest[key])
    return frozenset(
        DeviceID(*key, one.name) for key, spec in current for one in spec.devices if not is_admin_device(one)
    )


def is_strict(arguments: argparse.Namespace) -> bool:
    """Whether `--validate strict` is given."""
    return vars(arguments).get("validate") == "strict"


def settings_of(
    manifests: LoadedManifests, features: Features | None = None, profile: str | None = None
) -> SchedulerSettings:
    """Return the scheduler's settings for these manifests, with other `features` or another `profile` if given."""
    own = manifests.settings
    return replace(own, features=features or own.features, profile=profile or own.profile)


def manifests_of(
    loaded: RawManifests, arguments: argparse.Namespace, defaults: SchedulingOptions = FOR_FILES
) -> LoadedManifests:
    """Return the objects of the input, with the settings that the flags give, or else its scheduler has published."""
    settings = simulated_settings(defaults, **given_settings(with_dumped_settings(arguments, loaded)))
    manifests = complete(loaded, arguments.namespace, arguments.now, settings=settings)
    return strictly(manifests) if is_strict(arguments) else manifests

"""The objects that a command looks at: those of files, those of a cluster, or a cluster's as they change."""

import argparse
import sys
from collections.abc import Iterator, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from enum import Enum, auto
from pathlib import Path
from typing import TYPE_CHECKING, override

from dra_cli.emulation.simulated_settings import simulated_settings
from dra_cli.manifests.load import SUFFIXES, RawManifests, load
from dra_cli.sources.opt_in_policy import setting_for, terms_in_force
from dra_cli.sources.published_settings import published_in, published_in_views, with_published
from dra_cli.sources.scheduler_flags import given_settings, queues_in, stored_in
from dra_cli.sources.shard_notes import mention_empty_shard, mention_shards
from dra_kube.errors import ApiError
from dra_reports.snapshots.shard_filter import ShardFilter
from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.server_versions import ServerVersion
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.device_usage import DailyUsage, DeviceUsage
from dra_scheduling.model.crds.queue_views import QueueView
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.events import KubernetesEvent
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.shards import SHARD_LABEL, Shard
from dra_scheduling.wire import KubernetesObject

if TYPE_CHECKING:
    from dra_cli.emulation.workload_pods import Workload
    from dra_cli.sources.live_cluster import Change, LiveCluster

Kinds = Sequence[type[KubernetesObject]]
MOST_LINES = 3
DUMPED_KINDS = tuple(kind for kind in KIND_OF if kind is not QueueView)
ROLES = {"pods": "view", "resourceclaims": "view", "podgroups": "dra-viewer", "queueviews": "dra-viewer"}
"""The role that lets a user list each kind that a command needs in one namespace."""


class ReadScope(Enum):
    """How much of a cluster a command reads, and what it makes of a user who may not read all of it."""

    ALL = auto()
    """Read all namespaces, and fail if that is forbidden."""
    NAMESPACE = auto()
    """Read the given namespace. Without one read all, or the context's if that is forbidden."""
    PERMITTED = auto()
    """Read whatever the user may, and fail unless that includes the command's own kinds in one namespace."""


class HiddenHoursError(UnusableInputError):
    """The user may not read the records of GPU hours."""


class CommandSnapshot(Snapshot):
    """The snapshot of a command, by its `arguments`, with what cannot be used of its files."""

    def __init__(self, arguments: argparse.Namespace, source: str, namespace: str = "default") -> None:
        super().__init__(simulated_settings(), arguments.now or time_now(), source, namespace)
        self._given = arguments
        self._published: dict[str, str] | None = None
        self.is_time_given = bool(arguments.now)
        self.problems: tuple[InputProblem, ...] = ()
        self.workloads: Sequence[Workload] = ()
        self.reads_nodes = True
        self.live: LiveCluster | None = None
        self.server_version: ServerVersion | None = None
        self._set_arguments(arguments)

    @property
    @override
    def named_workloads(self) -> Sequence[Workload]:
        return self.workloads

    def set_server_version(self, version: ServerVersion | None) -> None:
        """Take the default gates of this version into arguments and settings. Call it before `cluster` is read."""
        self.server_version = version
        self._set_arguments(self.arguments)

    def follow_settings(self, coming: Sequence[object]) -> None:
        """Use the settings that the scheduler publishes in these objects, before they are taken in."""
        texts = (self._published or {}) | (published_in_views if DeviceUsage in self.unseen else published_in)(coming)
        if texts == self._published:
            return
        self._published, before = texts, self.settings
        self._set_arguments(with_published(self._given, texts, (*self.by_key(Queue).values(), *coming)))
        if self.settings != before:
            self.rebuild()

    def _set_arguments(self, arguments: argparse.Namespace) -> None:
        self.settings = simulated_settings(**given_settings(arguments))
        if (features := self.settings.features.on_server(self.server_version)) != self.settings.features:
            arguments = argparse.Namespace(**{**vars(arguments), "features": features})
            self.settings = simulated_settings(**given_settings(arguments))
        self.arguments = arguments
        self.shard_label = vars(arguments).get("shard_label", SHARD_LABEL)
        if (shard := vars(arguments).get("shard")) and not self._objects:
            self.shard = ShardFilter(Shard(shard, self.shard_label), self.scheduler_names)

    def of_shard(self, name: str) -> CommandSnapshot:
        """Return the same objects as a shard sees them."""
        views: dict[str, CommandSnapshot] = self.kept(_no_views, object)
        if name not in views:
            view = CommandSnapshot(
                argparse.Namespace(**{**vars(self._given), "shard": name}), self.source, self.namespace
            )
            view.server_version = self.server_version
            view.follow_settings(self.objects)
            view.workloads, view.unseen, view.is_partial = self.workloads, self.unseen, self.is_partial
            view.add(self._objects.values())
            views[name] = view
        views[name].now = self.now
        return views[name]

    def mention_shards(self) -> None:
        """Say on standard error that an answer about the whole cluster is not that of any scheduler.

        A chosen shard without nodes is mentioned too, since its name may be mistyped.
        """
        if self.shard is not None and self.reads_nodes and Node not in self.unseen and not self.by_key(Node):
            mention_empty_shard(self.shard.scope.shard)
        elif "shard" in self.arguments:
            mention_shards(self.unchosen_shards, self.shard_label, "add --shard NAME")


def _no_views(_: CommandSnapshot) -> dict[str, CommandSnapshot]:
    return {}


def snapshots(
    arguments: argparse.Namespace, kinds: Kinds = (), optional: Kinds = (), scope: ReadScope = ReadScope.ALL
) -> Iterator[CommandSnapshot]:
    """Yield the objects of the files or else of the cluster, and of a cluster again after each change.

    Of a cluster only `kinds` are read (by default all), and the `optional` ones if the user may.
    Raises `UnusableInputError`.
    """
    if arguments.paths:
        yield _of_files(arguments)
        return
    if Path(name := arguments.name or "").suffix in SUFFIXES and Path(name).is_file():
        raise UnusableInputError(InputProblem(name, "file", "-", f"expected a name; to read the file: -f {name}"))
    from dra_cli.sources.live_cluster import LiveCluster  # noqa: PLC0415  commands on files need not load an HTTP client

    live = LiveCluster(arguments.context, arguments.kubeconfig, arguments.namespace)
    snapshot = CommandSnapshot(_with_opt_in(arguments, live), "cluster", live.namespace)
    snapshot.live, snapshot.is_live = live, True
    live.reads_refusals = KubernetesEvent in optional
    snapshot.set_server_version(live.server_version())
    read = () if scope is ReadScope.PERMITTED else (*kinds, *optional)
    read = (*read, DeviceUsage) if read else ()
    snapshot.reads_nodes = not read or Node in read
    namespace = arguments.namespace if scope is ReadScope.NAMESPACE else None
    for changes in _followed(live, read, namespace, partial=bool(optional) or scope is not ReadScope.ALL):
        snapshot.unseen |= {kind.model for kind in live.unseen}
        snapshot.is_partial |= live.is_partial
        _insist_on_hours(live, kinds)
        if scope is not ReadScope.PERMITTED or live.is_partial:
            _insist(live, kinds, everywhere=scope is ReadScope.ALL or arguments.all_namespaces)
        if read and DeviceUsage not in (*kinds, *optional):
            # It is read only for the scheduler's settings.
            live.unseen.pop(KIND_OF[DeviceUsage], None)
        mention_gaps(live)
        snapshot.now = arguments.now or time_now()
        snapshot.follow_settings([value for _, _, value in changes])
        for change in changes:
            snapshot.change(*change)
        yield snapshot


def live_manifests(arguments: argparse.Namespace) -> tuple[RawManifests, argparse.Namespace]:
    """Return what a dump of the cluster would hold, and the arguments with its scheduler's settings.

    Raises `UnusableInputError`.
    """
    snapshot = next(snapshots(argparse.Namespace(**vars(arguments) | {"paths": [], "name": None}), DUMPED_KINDS))
    found = RawManifests(stored=snapshot.objects, now=snapshot.now, server_version=snapshot.server_version)
    return found, snapshot.arguments


def _followed(live: LiveCluster, kinds: Kinds, namespace: str | None, *, partial: bool) -> Iterator[list[Change]]:
    try:
        yield from live.follow(*kinds, namespace=namespace, partial=partial)
    except UnusableInputError as error:
        raise _in_short(live, error) from None


def _in_short(live: LiveCluster, error: UnusableInputError) -> UnusableInputError:
    """Return a refusal to a user of one namespace with what that user can do instead; any other error as it is."""
    problem = error.problems[0]
    if (role := ROLES.get(problem.object)) and f'in the namespace "{live.namespace}"' in problem.message:
        refused = f"listing the {problem.object} of namespace {live.namespace} is forbidden to you"
        return UnusableInputError(InputProblem("cluster", "", "", f"{refused}; that needs the role {role} there"))
    if "at the cluster scope" not in problem.message or not live.is_confined():
        return error
    instead = "use dra jobs, queues, explain or ui, without -A"
    message = f"this command lists {problem.object} in the whole cluster, which is forbidden to you; {instead}"
    return UnusableInputError(InputProblem("cluster", "", "", message))


def _with_opt_in(arguments: argparse.Namespace, live: LiveCluster) -> argparse.Namespace:
    """Return the arguments with the cluster's policy as the default of `--opt-in`, if the user may read it."""
    with suppress(ApiError):
        if "opt_in" in arguments and arguments.opt_in is None and (terms := terms_in_force(live)):
            return argparse.Namespace(**{**vars(arguments), "opt_in": setting_for(terms)})
    return arguments


def _insist(live: LiveCluster, needed: Kinds, *, everywhere: bool) -> None:
    """Raise `UnusableInputError` in the words of the server if it refused a needed kind."""
    for kind, refusal in (live.unseen | live.narrowed if everywhere else live.unseen).items():
        if kind.model in needed and refusal not in live.skipped:
            raise _in_short(live, UnusableInputError(refusal))


def _insist_on_hours(live: LiveCluster, needed: Kinds) -> None:
    """Raise `HiddenHoursError` if the hours that a command is about are hidden, and would seem not to be recorded."""
    if needed and needed[0] in {DailyUsage, DeviceUsage} and KIND_OF[needed[0]] in live.unseen:
        message = "everybody's GPU hours need the ClusterRole dra-queue-reader; dra usage shows those of your namespace"
        raise HiddenHoursError(InputProblem("cluster", "", "", message))


def mention_gaps(live: LiveCluster) -> None:
    """Report on standard error, once, what could not be read."""
    unseen = [kind.plural + kind.qualifier for kind, refusal in live.unseen.items() if refusal not in live.skipped]
    lacks_others = any(KIND_OF[one] in live.narrowed for one in (ResourceClaim, QueueView))
    if KIND_OF[Pod] in live.narrowed or (lacks_others and live.is_confined()):
        # Such a user lacks some forty kinds, and can do nothing about it.
        sys.stderr.write(f"You see namespace {live.namespace} only, with what the scheduler has published there.\n")
        unseen = []
        live.narrowed.clear()
    for kinds in [", ".join(unseen)] if len(unseen) > MOST_LINES else unseen:
        sys.stderr.write(f"passed over: {kinds}, which you may not list\n")
    if live.narrowed:
        kinds = ", ".join(kind.plural + kind.qualifier for kind in live.narrowed)
        sys.stderr.write(f"passed over: {kinds} outside of namespace {live.namespace}, which you may not list\n")
    sys.stderr.writelines(f"passed over: {problem}\n" for problem in live.skipped)
    for noted in (live.skipped, live.unseen, live.narrowed):
        noted.clear()


def _of_files(arguments: argparse.Namespace) -> CommandSnapshot:
    from dra_cli.emulation.complete import complete  # noqa: PLC0415  a cluster has its own admission and controllers
    from dra_cli.emulation.ignored_input import mention_ignored  # noqa: PLC0415

    snapshot, loaded = CommandSnapshot(arguments, "input"), load(arguments.paths)
    snapshot.set_server_version(loaded.server_version)
    snapshot.follow_settings([*stored_in(loaded, DeviceUsage), *queues_in(loaded)])
    manifests = complete(loaded, now=arguments.now, settings=snapshot.settings)
    if not manifests.problems:
        mention_ignored(manifests)
    snapshot.now, snapshot.problems, snapshot.workloads = manifests.now, manifests.problems, manifests.workloads
    snapshot.is_time_assumed = not (arguments.now or loaded.now)
    snapshot.add(manifests.objects)
    return snapshot


def time_now() -> str:
    """Return the time of day, RFC 3339."""
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")

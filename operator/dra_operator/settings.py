"""The settings, each declared once: environment variables `DRA_…`, which flags of `dra-operator` override."""

import os
import re
import socket
from collections.abc import Mapping
from difflib import get_close_matches
from enum import StrEnum
from pathlib import Path
from typing import Annotated, Any, get_args

import msgspec
from msgspec import Meta

from dra_deprecated.old_members import OldAttribute
from dra_operator.host import new_id
from dra_operator.setting_texts import (
    CloseText,
    GpuText,
    QueueText,
    ScoringText,
    SpreadText,
    expected_text,
    parse_text,
    placeholder,
)
from dra_scheduling.basics.close_attributes import DEFAULT_CLOSE_TEXT
from dra_scheduling.basics.features import DEFAULT_FEATURES, Features
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU_TEXT
from dra_scheduling.cluster.cluster import DEFAULT_SCHEDULER_NAMES
from dra_scheduling.cycle.allocate import DEFAULT_BACKOFF_LIMIT
from dra_scheduling.cycle.gang_health.held_replacements import DEFAULT_SECONDS
from dra_scheduling.cycle.gang_health.unready_gangs import NO_TIMEOUT
from dra_scheduling.cycle.holds.backfill_reservations import DEFAULT_WAIT
from dra_scheduling.jobs.owners.owner_kinds import FURTHER_KIND
from dra_scheduling.jobs.staleness import DEFAULT_GRACE
from dra_scheduling.model.shards import SHARD_LABEL, SHARD_NAME, Shard
from dra_scheduling.victims.settings import DEFAULT_EVICTION, TAINT_KEY, BudgetPolicy, EvictionMode, Prefer

NAMESPACE_FILE = Path("/var/run/secrets/kubernetes.io/serviceaccount/namespace")
DEFAULT_NAMESPACE = "dra-scheduler-system"
AUTO = "auto"
OBJECT_NAME = r"^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
CLONED_KIND = r"^[A-Z][A-Za-z0-9]*(?<!Template)(\.[-a-z0-9.]+)?$"

RENAMED: Mapping[str, str] = {"DRA_SCORE_PROFILE": "DRA_SCORING"}
"""Variables of earlier versions, and what stands in their place (empty: nothing does); they are refused."""
PROGRAM_DEFAULTS: Mapping[str, str] = {"DRA_LEADER_ELECT": "true"}
"""What differs under `dra-operator` from `kopf run`, where a laptop has one replica."""
# kubelet gives a container such variables for each Service of its namespace, and ours begin with `dra-`.
SERVICE_LINK = re.compile(r"_SERVICE_(HOST|PORT(_\w+)?)$|_PORT(_\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?)?$")


class SettingsError(ValueError):
    """A setting that cannot be used; the text is one line with variable or flag, value and what was expected."""


class Role(StrEnum):
    """What a process does. Every process watches; only roles write."""

    SCHEDULER = "scheduler"
    BINDER = "binder"
    NODECLAIMS = "nodeclaims"
    PODGROUPS = "podgroups"
    KWOK = "kwok"
    CLUSTER_API = "cluster-api"


class NodeClaimsMode(StrEnum):
    """Who makes nodes for pods that fit nowhere."""

    OWN = "own"
    KARPENTER = "karpenter"
    PLAN = "plan"
    GATE = "gate"
    OFF = "off"

    @property
    def creates(self) -> bool:
        """Whether NodeClaims are created, and those of our group managed."""
        return self in {NodeClaimsMode.OWN, NodeClaimsMode.KARPENTER}


class BindRequestsMode(StrEnum):
    """Which pods get a BindRequest."""

    DEVICES = "devices"
    ALL = "all"


class LogFormat(StrEnum):
    """How log lines look; AUTO is CONSOLE on a terminal and JSON elsewhere."""

    AUTO = "auto"
    CONSOLE = "console"
    JSON = "json"


class LogLevel(StrEnum):
    """The least severity of log lines."""

    DEBUG = "debug"
    INFO = "info"
    WARNING = "warning"
    ERROR = "error"


def _meta(help_text: str, expected: str = "", **bounds: Any) -> Meta:  # noqa: ANN401  the arguments of `Meta`
    return Meta(description=help_text, extra={"expected": expected}, **bounds)


def _seconds(help_text: str, least: float, most: float) -> Meta:
    return _meta(help_text, f"seconds from {least:g} to {most:g}", ge=least, le=most)


def _whole(help_text: str, least: int, most: int) -> Meta:
    return _meta(help_text, f"a whole number from {least} to {most}", ge=least, le=most)


class Settings(msgspec.Struct, frozen=True, kw_only=True):
    """All settings of one process: name, type, bounds, default and help of each."""

    roles: Annotated[
        frozenset[Role],
        _meta(f"Roles of this process, a comma list of {', '.join(Role)}.", min_length=1),
    ] = frozenset({Role.SCHEDULER, Role.BINDER, Role.NODECLAIMS, Role.PODGROUPS})
    scheduler_name: Annotated[
        frozenset[str],
        _meta(
            "Schedule the pods whose spec.schedulerName is in this comma list.", "a comma list of names", min_length=1
        ),
    ] = DEFAULT_SCHEDULER_NAMES
    shard: Annotated[
        str,
        _meta(
            "Schedule only the nodes, queues and pods with this value of DRA_SHARD_LABEL; default: those without the "
            "label. Such a process has only the role scheduler. Empty: the whole cluster.",
            "at most 40 small letters, digits and dashes",
            pattern=SHARD_NAME,
        ),
    ] = ""
    shard_label: Annotated[
        str, _meta("The label that divides a cluster into shards.", "the key of a label", pattern=TAINT_KEY)
    ] = SHARD_LABEL
    feature_gates: Annotated[
        Features,
        _meta(
            "Feature gates of Kubernetes, a comma list of GATE=true or GATE=false. "
            "The cluster is not asked which it has on."
        ),
    ] = DEFAULT_FEATURES
    leader_elect: Annotated[
        bool, _meta("Elect one active replica per role by Lease (dra-operator: true, kopf run: false).")
    ] = False
    http_address: Annotated[
        str,
        _meta(
            "Serve /healthz, /readyz and /metrics at this host:port. Port 0 takes a free one.",
            "host:port, such as 127.0.0.1:8080, or :8080 for every address",
            pattern=r":(\d{1,4}|[1-5]\d{4}|6[0-4]\d{3}|65[0-4]\d{2}|655[0-2]\d|6553[0-5])$",
        ),
    ] = "127.0.0.1:8080"
    log_format: Annotated[LogFormat, _meta("Log format. auto: console on a terminal, json elsewhere.")] = LogFormat.AUTO
    log_level: Annotated[LogLevel, _meta("Log level.")] = LogLevel.INFO
    namespace: Annotated[
        str,
        _meta(f"Namespace of the Leases. auto: the pod's own; outside a pod {DEFAULT_NAMESPACE}, created if missing."),
    ] = AUTO
    identity: Annotated[
        str, _meta("Name of this replica in Leases and Events. auto: the host name with a random suffix.")
    ] = AUTO
    lease_seconds: Annotated[
        int, _whole("Lease duration: other replicas wait for this many seconds after the last renewal.", 3, 600)
    ] = 15
    cycle_pods: Annotated[
        int, _whole("Decide at most this many pods before new watch events are observed.", 1, 10_000)
    ] = 100
    background_searches: Annotated[
        bool, _meta("Run long searches in a forked copy of the process, so that other pods do not wait for them.")
    ] = True
    cooldown_seconds: Annotated[
        float,
        _seconds(
            "Hold the devices of a force-deleted pod for this many seconds. After any release, prefer other "
            "equivalent devices for as long.",
            0,
            3_600,
        ),
    ] = 30.0
    eviction: Annotated[
        EvictionMode,
        _meta(
            "on: evict pods by preemption, reclaim and consolidation; report: only say on the pod who would have to "
            "go; off: look for no victims."
        ),
    ] = EvictionMode.ON
    prefer: Annotated[
        Prefer, _meta("What to try first for a job that fits nowhere. provision: a new node; evict: victims.")
    ] = Prefer.PROVISION
    budgets: Annotated[
        BudgetPolicy,
        _meta(
            "PodDisruptionBudgets of victims. best-effort: violate one if there is no other way, as kube-scheduler; "
            "the binder then needs the right to delete pods."
        ),
    ] = BudgetPolicy.RESPECT
    pod_consolidation: Annotated[
        bool, _meta("In a cluster with Queues, move preemptible pods to other nodes to make room for a job.")
    ] = True
    eviction_brake: Annotated[
        bool, _meta("Spare a job that was evicted three times within an hour, for a time that grows.")
    ] = True
    fault_taints: Annotated[
        frozenset[Annotated[str, Meta(pattern=TAINT_KEY)]],
        _meta(
            "Evict a pod whose device has a taint with one of these keys, so that its controller replaces it.",
            "a comma list of taint keys, such as gpu.nvidia.com/xid",
        ),
    ] = frozenset()
    fault_limit_percent: Annotated[
        float,
        _meta(
            "Evict nobody for taints that more than this share of a driver's devices got at once. 100: no limit.",
            "a number from 0 to 100",
            ge=0,
            le=100,
        ),
    ] = DEFAULT_EVICTION.fault_limit_percent
    grouping: Annotated[
        bool, _meta("Make gangs of the pods of JobSets and other owners. They wait for the role podgroups.")
    ] = True
    owner_kinds: Annotated[
        frozenset[Annotated[str, Meta(pattern=FURTHER_KIND)]],
        _meta(
            "Further custom kinds whose labels apply to their pods. The role podgroups needs the right to watch them.",
            "a comma list such as Rollout=argoproj.io/v1alpha1/rollouts",
        ),
    ] = frozenset()
    staleness_seconds: Annotated[
        float, _seconds("Evict a gang that runs below its minimum for this many seconds. -1: never.", -1, 86_400)
    ] = DEFAULT_GRACE
    ready_seconds: Annotated[
        float,
        _seconds("Evict a gang that is bound but not ready within this many seconds. 0 or -1: never.", -1, 86_400),
    ] = NO_TIMEOUT
    replacement_seconds: Annotated[
        float,
        _seconds(
            "Hold the places of a running gang, or spares, for its replacements for this many seconds beyond the "
            "back-off of its owner. 0: never, and a repair waits like new work.",
            0,
            3_600,
        ),
    ] = DEFAULT_SECONDS
    reservation_seconds: Annotated[
        float,
        _seconds(
            "Let a job that is first in its line reserve room once it has waited this many seconds. -1: never.",
            -1,
            604_800,
        ),
    ] = DEFAULT_WAIT
    scoring: Annotated[
        ScoringText,
        _meta(
            "Choice between nodes. pack: keep large pieces free; kube: kube-scheduler's scores. "
            "Weights may follow: kube,NodeAffinity=5,ImageLocality=0.",
            "pack or kube, then a comma list of RULE=WEIGHT",
        ),
    ] = ScoringText("pack")
    close_attributes: Annotated[
        CloseText,
        _meta(
            "On a node, prefer devices that agree in these attributes, the nearest first. A=B: two names of one "
            "attribute. none: no preference.",
            "none, or a comma list of attributes such as resource.kubernetes.io/pcieRoot",
        ),
    ] = CloseText(DEFAULT_CLOSE_TEXT)
    gpu: Annotated[
        GpuText,
        _meta(
            "What queues are charged as gpu. Shares count as fractions unless capacity=none, partitions with counter=.",
            "a comma list of DeviceClasses, extended resources, counter=NAME and capacity=NAME",
        ),
    ] = GpuText(DEFAULT_GPU_TEXT)
    default_queue: Annotated[
        QueueText,
        _meta(
            "The spec.resources of the Queue default-queue, as JSON. A new leader of the scheduler creates or updates "
            "it, and needs the right to."
        ),
    ] = QueueText("")
    default_spread: Annotated[
        SpreadText,
        _meta(
            "Spread of pods that have no constraints and belong to a Service or a controller: system (by host and "
            "zone, soft), none, or kube-scheduler's defaultConstraints as JSON."
        ),
    ] = SpreadText("system")
    hard_pod_affinity_weight: Annotated[
        int, _whole("Weight with which a running pod's required affinity attracts the pods that it selects.", 0, 100)
    ] = 1
    ignore_preferred_terms_of_existing_pods: Annotated[
        bool, _meta("Score by inter-pod affinity only for pods that have preferred terms of their own.")
    ] = False
    bind_requests: Annotated[
        BindRequestsMode,
        _meta(
            "Which pods get a BindRequest. devices: those with devices or volumes to bind, the scheduler binds the "
            "others itself; all: every pod."
        ),
    ] = BindRequestsMode.DEVICES
    bind_concurrency: Annotated[int, _whole("Bind at most this many pods at the same time.", 1, 1_000)] = 32
    backoff_limit: Annotated[
        int, _whole("Failed attempts to bind before the pod is scheduled again (spec.backoffLimit).", 0, 1_000)
    ] = DEFAULT_BACKOFF_LIMIT
    settle_seconds: Annotated[
        float,
        _seconds("Before binding, wait for this many seconds for writes of another scheduler of the devices.", 0, 60),
    ] = 1.0
    binding_timeout_seconds: Annotated[
        float,
        _seconds("Fail a bind if its devices and volumes are not ready after this many seconds.", 1, 86_400),
    ] = 600.0
    nodeclaims: Annotated[
        NodeClaimsMode,
        _meta(
            "NodeClaims. own: create and manage them; karpenter: also create them in Karpenter's NodePools, for pods "
            "with DRA devices and gangs; plan: only report which would be created; "
            "gate: only hold new nodes until their DRA drivers have published; off: ignore them."
        ),
    ] = NodeClaimsMode.OWN
    batch_idle_seconds: Annotated[
        float, _seconds("Plan nodes when no unschedulable pod has joined the batch for this many seconds.", 0, 60)
    ] = 1.0
    batch_max_seconds: Annotated[
        float, _seconds("Plan at the latest this many seconds after the first pod joined the batch.", 0, 600)
    ] = 10.0
    republish_timeout_seconds: Annotated[
        float,
        _seconds("Plan no node in place of a Ready node that lost its ResourceSlices for this many seconds.", 0, 3_600),
    ] = 180.0
    disruption: Annotated[
        bool,
        _meta("Remove nodes when empty, underutilized, drifted or expired, within disruption budgets."),
    ] = True
    disruption_interval_seconds: Annotated[
        float, _seconds("Look for nodes to disrupt every this many seconds.", 0.1, 3_600)
    ] = 10.0
    launch_timeout_seconds: Annotated[
        float, _seconds("Delete a NodeClaim that is not launched after this many seconds.", 1, 86_400)
    ] = 300.0
    registration_timeout_seconds: Annotated[
        float, _seconds("Delete a launched NodeClaim whose node is not registered after this many seconds.", 1, 86_400)
    ] = 900.0
    gate_timeout_seconds: Annotated[
        float,
        _seconds(
            "Give the DRA drivers of a new node this many seconds to publish. 0: do not wait for them.", 0, 86_400
        ),
    ] = 900.0
    kwok_launch_seconds: Annotated[
        float, _seconds("Seconds that the role kwok takes to launch a NodeClaim.", 0, 86_400)
    ] = 0.0
    kwok_registration_seconds: Annotated[
        float, _seconds("Seconds that a node of the role kwok takes to register.", 0, 86_400)
    ] = 0.0
    kwok_slice_seconds: Annotated[
        float, _seconds("Seconds that a fake driver takes for each of its ResourceSlices.", 0, 86_400)
    ] = 0.0
    kwok_pod_seconds: Annotated[
        float, _seconds("Seconds that pods run on fake nodes. 0: until they are deleted.", 0, 86_400)
    ] = 0.0
    cluster_api_namespace: Annotated[
        str,
        _meta(
            "Namespace of the Cluster, its MachineDeployments and its Machines. The role cluster-api needs it.",
            "the name of a namespace",
            pattern=OBJECT_NAME,
        ),
    ] = ""
    cluster_api_cluster: Annotated[
        str,
        _meta(
            "Name of the Cluster object of this cluster. The role cluster-api needs it.",
            "the name of a Cluster",
            pattern=OBJECT_NAME,
        ),
    ] = ""
    cluster_api_kinds: Annotated[
        frozenset[Annotated[str, Meta(pattern=CLONED_KIND)]],
        _meta(
            "Kinds that the role cluster-api clones from templates, such as AWSMachine,KubeadmConfig; it needs them. "
            "Write Kind.group for a group other than Cluster API's usual two.",
            "a comma list of kinds without Template, such as AWSMachine,KubeadmConfig",
        ),
    ] = frozenset()
    cluster_api_kubeconfig: Annotated[
        Path | None, _meta("Kubeconfig file of the management cluster. Without one: that of this cluster.")
    ] = None
    cluster_api_context: Annotated[
        str, _meta("Context of the management cluster. Without one: the current context of its kubeconfig.")
    ] = ""
    watch_silence_seconds: Annotated[
        float, _seconds("Fail /readyz if a watch has been silent for this many seconds.", 1, 3_600)
    ] = 60.0
    record: Annotated[
        Path | None, _meta("Folder in which the scheduler records what it observes and decides, for dra replay.")
    ] = None
    kubeconfig: Annotated[
        Path | None, _meta("Kubeconfig file. Without one: KUBECONFIG, ~/.kube/config or the pod's service account.")
    ] = None
    context: Annotated[str, _meta("Context of the kubeconfig. Without one: its current context.")] = ""

    @property
    def own_shard(self) -> Shard | None:
        """The shard that this process schedules, None for the whole cluster."""
        return Shard(self.shard, self.shard_label) if self.shard else None

    @property
    def is_in_default_shard(self) -> bool:
        """Whether its scheduler writes what a cluster has only once: the default Queue and templates of fractions."""
        return self.own_shard is None or self.own_shard.is_default

    @property
    def is_managed_elsewhere(self) -> bool:
        """Whether Cluster API's management cluster is reached in another way than this cluster."""
        return bool(self.cluster_api_kubeconfig or self.cluster_api_context)

    @classmethod
    def from_environment(
        cls,
        environment: Mapping[str, str] | None = None,
        flags: Mapping[str, str] | None = None,
        *,
        renamed: Mapping[str, str] = RENAMED,
    ) -> "Settings":
        """Return the settings that the variables describe, and `flags` in their place: values by flag.

        Raises `SettingsError` for the first variable or flag that is gone or whose value cannot be used.
        """
        variables = os.environ if environment is None else environment
        given = {name: text for name, text in {**variables, **(flags or {})}.items() if text.strip()}
        _refuse_renamed(given, renamed)
        values = {setting.field: value for setting in SETTINGS if (value := setting.value(given)) is not None}
        if Role.CLUSTER_API in values.get("roles", ()):
            _require(values, Role.CLUSTER_API, "cluster_api_namespace", "cluster_api_cluster", "cluster_api_kinds")
        if "shard" in values and values.setdefault("roles", frozenset({Role.SCHEDULER})) != {Role.SCHEDULER}:
            raise SettingsError(
                "DRA_SHARD is only for the role scheduler: run the other roles without it, once for the cluster"
            )
        return _resolved(cls(**values))


class Setting(msgspec.Struct, frozen=True, kw_only=True):
    """One setting as people see it: variable, flag, default, values and help."""

    field: str
    kind: Any
    default: str
    help: str
    expected: str
    meaning = OldAttribute("help")

    @property
    def variable(self) -> str:
        """The environment variable."""
        return f"DRA_{self.field.upper()}"

    @property
    def flag(self) -> str:
        """The flag of `dra-operator`."""
        return flag_of(self.variable)

    @property
    def placeholder(self) -> str:
        """What stands for the value in help: the values themselves where they are few."""
        return placeholder(self.kind, self.field)

    def text_in(self, settings: Settings) -> str:
        """Return the setting's value as it would be written."""
        return _shown(getattr(settings, self.field))

    def value(self, given: Mapping[str, str]) -> Any:  # noqa: ANN401  of the field's type
        """Return what is given for the setting, None if nothing is. Raises `SettingsError`."""
        name = self.flag if self.flag in given else self.variable
        if name not in given:
            return None
        text = given[name].strip()
        shown = f"{name} {text}" if name == self.flag else f"{name}={text}"
        try:
            return parse_text(text, self.kind)
        except msgspec.ValidationError as error:
            raise SettingsError(f"{shown}: expected {self.expected}") from error
        except ValueError as error:
            raise SettingsError(f"{shown}: {error}") from error


def flag_of(variable: str) -> str:
    """Return the flag of `dra-operator` for an environment variable."""
    return f"--{variable.removeprefix('DRA_').lower().replace('_', '-')}"


def unknown_variables(environment: Mapping[str, str]) -> tuple[str, ...]:
    """Return a line for each variable `DRA_…` that is no setting, with the nearest one that is."""
    known = {setting.variable for setting in SETTINGS} | RENAMED.keys()
    names = (name for name in sorted(environment) if name.upper().startswith("DRA_") and name not in known)
    return tuple(f"{name} is no setting{_hint(name)}" for name in names if not SERVICE_LINK.search(name))


def nearest_setting(name: str) -> Setting | None:
    """Return the setting that a misspelt variable or flag comes closest to, None if none is close."""
    by_field = {setting.field: setting for setting in SETTINGS}
    # Without the prefix, by which all names look alike.
    word = name.lower().replace("-", "_").lstrip("_").removeprefix("dra_")
    return next((by_field[field] for field in get_close_matches(word, by_field, n=1)), None)


def _hint(name: str) -> str:
    nearest = nearest_setting(name)
    return f": did you mean {nearest.variable}?" if nearest else ": dra-operator --help lists them"


def _refuse_renamed(given: Mapping[str, str], renamed: Mapping[str, str]) -> None:
    for old, new in renamed.items():
        for name, instead in ((old, new), (flag_of(old), new and flag_of(new))):
            if name in given:
                raise SettingsError(f"{name} is gone: {f'set {instead} instead' if instead else 'leave it out'}")


def _require(values: Mapping[str, object], role: Role, *fields: str) -> None:
    for setting in SETTINGS:
        if setting.field in fields and not values.get(setting.field):
            raise SettingsError(f"{setting.variable} is not set: the role {role} expects {setting.expected}")


def _resolved(settings: Settings) -> Settings:
    """Return the settings with what is found out at the start in the place of `auto`."""
    namespace, identity = settings.namespace, settings.identity
    if namespace == AUTO:
        namespace = NAMESPACE_FILE.read_text().strip() if NAMESPACE_FILE.exists() else DEFAULT_NAMESPACE
    if identity == AUTO:
        # Two processes may share a host.
        identity = f"{socket.gethostname()}_{new_id()[:8]}"
    return msgspec.structs.replace(settings, namespace=namespace, identity=identity)


def _setting(field: msgspec.structs.FieldInfo) -> Setting:
    base, meta = get_args(field.type)
    return Setting(
        field=field.name,
        kind=field.type,
        default=_shown(field.default),
        help=meta.description,
        expected=meta.extra["expected"] or expected_text(base),
    )


def _shown(value: Any) -> str:  # noqa: ANN401  a default of any field
    match value:
        case frozenset():
            return ",".join([role for role in Role if role in value] or sorted(value))
        case bool():
            return str(value).lower()
        case float():
            return f"{value:g}"
        case Features():
            switched = sorted(value.gates ^ DEFAULT_FEATURES.gates)
            return ",".join(f"{gate}={_shown(value.has(gate))}" for gate in switched)
        case None:
            return ""
        case _:
            return str(value)


SETTINGS = tuple(map(_setting, msgspec.structs.fields(Settings)))

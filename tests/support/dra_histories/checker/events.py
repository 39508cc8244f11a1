"""The plain history: what someone who watches the cluster would write down. Amounts are GPUs, times are seconds."""

from collections.abc import Mapping
from math import inf
from typing import NamedTuple

STALE, MOVED = "Stale", "Consolidate"
PREEMPT, RECLAIM, MISSING_NODES, NODE_DRAINED = "Preempt", "Reclaim", "MissingNodes", "NodeDrained"
BORROWED, PARENT_BORROWED = "Borrowed", "ParentBorrowed"
PRIORITY, SERVICE, CRITICAL_POD = "Priority", "Service", "CriticalPod"
"""The details of a reclaim, and those of a preemption."""
HOLD, DRAIN, DRAINED = "Hold", "HoldAndDrain", "QueueDrained"
BY_LABEL, BY_SELECTOR, BY_TYPO = "nodeSelector", "selectors", "a mistyped label"
NODE_CPUS, NODE_GIB = 64, 256
DEFAULT_QUEUE, UNLIMITED = "default-queue", -1
"""The queue of the pods that name none, and its quota as it is shipped."""


class ModelTerms(NamedTuple):
    """A queue's entry for a GPU model. Unless it is `defined_by` a field, it only names the model."""

    name: str
    quota: int = 0
    limit: float = inf
    defined_by: str = BY_LABEL


class QueueSet(NamedTuple):
    """A min-runtime of None is the parent's."""

    name: str
    quota: int
    limit: float = inf
    parent: str = ""
    weight: int = 1
    preempt_after: int | None = None
    reclaim_after: int | None = None
    models: tuple[ModelTerms, ...] = ()
    stop_policy: str = ""
    fair_by: str = ""
    """`Namespace`, or the key of a label."""
    default_run_time: int | None = None
    max_run_time: int | None = None
    move_after: int | None = None
    max_idle_time: int | None = None
    writes_quota: bool = True
    """False if its `quota` only follows from those of its models."""

    def terms(self, model: str) -> ModelTerms:
        return next((one for one in self.models if one.name == model), ModelTerms(model))


OVERRUN, IDLE = "Overrun", "Idle"
FAULTY = "DeviceFault"
COLLISION = "Collision"
COLLIDE, PART, REJECT = "collide with", "part from", "reject"
"""What is done to a pod: another scheduler's pod gets its GPUs too, that pod ends, or kubelet rejects it."""


class NodeSet(NamedTuple):
    """A node that is lost has no GPUs. A dead one is cordoned too, and its pods never finish terminating."""

    name: str
    gpus: int
    has_dra: bool = False
    is_cordoned: bool = False
    rack: int = 0
    tainted: tuple[str, ...] = ()
    has_mig: bool = False
    """Each GPU can also be had as two halves."""
    is_dead: bool = False
    has_provider: bool = False
    model: str = ""
    is_split: bool = False
    """With `has_mig`, its GPUs can only be had as halves."""
    maintenance: tuple[int, ...] = ()
    """Its start and end. With it, `is_cordoned` only means that no job is owed the node."""
    way: str = ""
    """Who announces its GPUs at present, if that can change: one of `cards.WAYS`."""
    fault: tuple = ()
    """How it reports a fault, and since when. With it, `is_cordoned` only means that no job is owed the node."""
    is_closed: bool = False
    """The scheduler is taking it away. With it, `is_cordoned` only means that no job is owed the node."""

    @property
    def has_plugin(self) -> bool:
        return not self.has_dra or self.way == "both"

    @property
    def uncounted(self) -> tuple[str, ...]:
        """The tainted GPUs that queues do not share. Beside a device plugin, GPUs count by its number."""
        return () if self.has_plugin else self.tainted

    @property
    def has_shares(self) -> bool:
        return self.has_dra and not self.has_mig and self.rack in {1, 3}


class PoolSet(NamedTuple):
    """A NodePool may add so many nodes like this one. Their names begin with its name."""

    machines: int
    like: NodeSet
    tells_orders: bool = False


EMPTY, UNDERUTILIZED, DRIFTED, EXPIRED = "Empty", "Underutilized", "Drifted", "Expired"
"""Why a node is taken away."""
CLOSE, OPEN = "close", "open"
"""What the scheduler does to such a node. These two do not come from outside."""


class Template(NamedTuple):
    """What the NodePool gives its new nodes. A node that got another one has drifted."""

    edition: int = 0
    expire_after: int = 720 * 3600
    grace: int | None = None


class Freeze(NamedTuple):
    """A budget of no nodes. On the first day its `schedule` fires at these `hours`, and holds for so many seconds."""

    schedule: str = ""
    hours: tuple[int, ...] = ()
    seconds: int = 0


class Upkeep(NamedTuple):
    """The terms on which the NodePool's nodes go, from now on."""

    template: Template = Template()
    freeze: Freeze = Freeze()


class Bought(NamedTuple):
    """A node of the NodePool, with the time of its NodeClaim and its price by the hour."""

    node: str
    since: float
    price: float
    template: Template = Template()
    replaces: tuple[str, ...] = ()


class Marked(NamedTuple):
    """The scheduler has decided that the node is to go."""

    node: str
    reason: str


class Removes(NamedTuple):
    """The node's NodeClaim is deleted, so its drain begins. One decision has the nodes `together`."""

    node: str
    reason: str
    together: tuple[str, ...] = ()


class Ordered(NamedTuple):
    """So many of the NodePool's nodes are there or on their way."""

    machines: int


class Autoscaled(NamedTuple):
    """Another program adds nodes to this cluster."""

    by: str = "an autoscaler"


class Launched(NamedTuple):
    """It has bought a node for some of these pods, which will be there at this time."""

    node: str
    until: float
    pods: tuple[str, ...]


class Submitted(NamedTuple):
    """`budget` is the `minAvailable` of a PodDisruptionBudget over its pods. With `needs_dra` they have claims."""

    workload: str
    queue: str = ""
    priority: int = 0
    is_system: bool = False
    budget: int = 0
    needs_dra: bool = False
    in_one_rack: bool = False
    is_lws: bool = False
    """An LWS in one rack is exclusive: the rack has no pod of another replica, of any LWS."""
    needs_mig: bool = False
    declared: int = 0
    """The run time that its pods declare, rightly or not."""
    is_service: bool = False
    """Its kind shows that it never ends."""
    is_small: bool = False
    """It is one of a stream of jobs that end within `SMALL_SECONDS`."""
    child_gpus: int = 0
    """Its first pod is a driver, which will create pods with so many GPUs."""
    is_kueues: bool = False
    """Kueue has admitted it: it has no queue, evicts nobody, and only a faulty device evicts it."""
    is_never_stale: bool = False
    """What is left of a gang is neither evicted nor moved."""
    is_guest: bool = False
    """It has no queue, is never moved, and has what the written quotas leave."""
    is_rivals: bool = False
    """The second scheduler places its pods, and they are never victims."""
    model: str = ""
    """The only GPU model that it can use."""
    cpus: int = 0
    """Of each pod, if they matter. They come in tens, so a node always has some left for the other pods."""
    serves: bool = False
    """It answers requests while a replica is ready. That is the minimum of one of its gangs."""
    names_priority: bool = True
    is_semi: bool = False
    """It is labelled `semi-preemptible`."""
    never_ends: bool = False
    """Its pods are no gang, and of a kind that serves. Whatever its label says, no run time of its queue applies."""
    user: str = ""
    """The label `user` of its pod. All workloads that have one are equal lone pods of one queue."""
    may_evict: bool = True
    """False with `preemptionPolicy: Never`."""
    keeps_place: bool = False
    """It is a Job whose pods all run at once. Until it is edited, their replacements are as old as it is."""
    comes_back: bool = False
    """Its controller surely replaces an evicted pod, at no cost to the workload."""
    grace: int = 30
    """The grace period of its pods."""
    is_pinned: bool = False
    """It is not safe to disrupt."""
    is_notebook: bool = False
    memory: int = 0
    """Of each pod, in GiB. Only a job with `cpus` names any."""
    is_bare: bool = False
    """Nobody replaces its pods."""
    is_ordered: bool = False
    """It is a StatefulSet with the policy `OrderedReady`."""
    first_gang: str = ""
    """Of a DisaggregatedSet, the first replicas of its two roles. Its other gangs start after that."""
    has_submitter: bool = False


SMALL_SECONDS = 600
SUBMITTER = "submitter"
"""The part of a RayJob that is created once its cluster runs."""


class Needs(NamedTuple):
    """A gang is of no use without so many pods of each part.

    `later` has the parts that are created only once the others run, each with the GPUs of one of its pods.
    """

    gang: str
    minimum: Mapping[str, int]
    later: Mapping[str, int] = {}


class Created(NamedTuple):
    """The `hosts` pods of a `replica` are of use only together. A gang without `Needs` needs one pod.

    `gpus` below 1 are a share or a partition. The pod `parent` cannot end before one of its children has run.
    """

    pod: str
    workload: str
    gang: str
    gpus: float
    part: str = ""
    replica: str = ""
    hosts: int = 1
    parent: str = ""
    revision: int = 0
    is_broken: bool = False
    """It never gets ready."""
    ordinal: int = 0
    role: str = ""
    """In a DisaggregatedSet, the role whose replica it leads."""


class Bound(NamedTuple):
    pod: str
    node: str
    devices: tuple[str, ...] = ()
    is_ready: bool = False
    was_planned: bool = False
    """A NodeClaim was made for it, whichever node it gets."""


class Ready(NamedTuple):
    """A pod of a service has got ready, later than it was bound."""

    pod: str


class Idles(NamedTuple):
    """The pod's GPUs are known to be idle from `since` until its proof lapses. Both are infinite once it has woken."""

    pod: str
    since: float
    until: float


class Rolls(NamedTuple):
    """A rollout is under way, after which the workload has so many `gpus`, all in pods of this revision."""

    workload: str
    revision: int
    gpus: float


class Routed(NamedTuple):
    """From now on this revision gets most of the workload's requests."""

    workload: str
    revision: int


class Rolled(NamedTuple):
    """All replicas are new and ready, and the others are deleted."""

    workload: str


class Assumed(NamedTuple):
    """The second scheduler has decided, unseen. The pod `is_overdue` if it has waited while that was dead."""

    pod: str
    node: str
    is_overdue: bool = False


OVERTAKE = "overtake with"
"""The second scheduler is about to bind a pod, whatever we hold or have promised."""


class Nominated(NamedTuple):
    """The pod is promised a node, and charged to its queue. Without a node, the promise has ended."""

    pod: str
    node: str = ""
    is_promise: bool = True
    """False for a bind that is merely under way, which only the soak shows."""
    awaits: tuple[str, ...] = ()
    """The pods that were leaving already, and whose room the promise counts on. The soak does not tell them."""


class Evicted(NamedTuple):
    """`reason` is the recorded cause, and `detail` what else the record says, if that is told.

    `nodes` are those that it calls missing; None if they are not told.
    """

    pod: str
    reason: str
    preemptor: str = ""
    nodes: tuple[str, ...] | None = None
    detail: str = ""


class Forced(NamedTuple):
    """The pod's object is removed while its containers run. They may do so until its grace period is over."""

    pod: str


class Deleted(NamedTuple):
    """The pod begins to terminate, and the scheduler did not ask for that."""

    pod: str


class Gone(NamedTuple):
    """The pod has finished or is removed, and holds nothing any more."""

    pod: str


class BacksOff(NamedTuple):
    """The gang's owner creates no pod before this time."""

    gang: str
    until: float


class Ended(NamedTuple):
    """The workload creates no pod any more."""

    workload: str
    has_failed: bool = False


class Acted(NamedTuple):
    """Something from outside: a user, a failure or a restart. The events that it causes follow."""

    verb: str
    target: str = ""


class Trespassed(NamedTuple):
    """A pod got a place or a promise in a `queue` that is not its namespace's."""

    pod: str
    queue: str


IN_QUEUES = "queues of "
ROOMLESS = {"queue-spec", "paused-size"}
"""The kinds of holds that keep no room, but what a Queue was before an edit, or a workload before a pause."""


class Stopped(NamedTuple):
    """The end of the history. `reserved` has each reserved node with the pods of the job that it is reserved for.

    For room in a job's queues, the node is `IN_QUEUES` and the name of a pod. `work` is what the scheduler still did
    once the safety net and the timers had passed.
    """

    is_at_rest: bool = True
    reserved: tuple[tuple[str, tuple[str, ...]], ...] = ()
    work: tuple[tuple[float, str], ...] = ()


class Place(NamedTuple):
    """A hold that is no reservation. It keeps room on the node, and so many GPUs are charged to the queue for it."""

    node: str
    queue: str = ""
    gpus: float = 0
    cpus: int = 0
    memory: int = 0


class Held(NamedTuple):
    """What the stored holds keep from now on: `reserved` as for `Stopped`, and all the others."""

    reserved: tuple[tuple[str, tuple[str, ...]], ...] = ()
    places: tuple[Place, ...] = ()


class Braked(NamedTuple):
    """The eviction back-off spares a job until then. The job's name has that of its workload between hyphens."""

    until: float
    job: str = ""


class DelaySet(NamedTuple):
    """The scheduler has a reclaim delay."""

    seconds: float


class Down(NamedTuple):
    """No scheduler runs before this time."""

    until: float


Event = (
    QueueSet
    | NodeSet
    | PoolSet
    | Upkeep
    | Bought
    | Marked
    | Removes
    | Ordered
    | DelaySet
    | Autoscaled
    | Launched
    | Held
    | Braked
    | Submitted
    | Needs
    | Created
    | Bound
    | Ready
    | Idles
    | Rolls
    | Routed
    | Rolled
    | Assumed
    | Nominated
    | Evicted
    | Forced
    | Deleted
    | Gone
    | BacksOff
    | Ended
    | Acted
    | Trespassed
    | Down
    | Stopped
)
History = list[tuple[float, Event]]


class Violation(NamedTuple):
    invariant: str
    time: float
    text: str

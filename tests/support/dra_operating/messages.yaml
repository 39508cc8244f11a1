# What each reason means. `python -m dra_operating.pages` joins this with the code into docs/reference/messages.md.
# `says` lists pieces of the message, which must occur in the code. Links are relative to the page.
# The text above each table.
intros:
  page: |
    # Messages

    <!-- generated from the code and tests/support/dra_operating/messages.yaml: python -m dra_operating.pages -->

    This page lists what the scheduler writes into conditions and Events. Search it for a few words of a message, or for a reason.
    [Troubleshooting](../operate/troubleshooting.md) shows where to find them. The wording may change between releases,
    so let your scripts match on the reason.

    ## Why a pod waits

    The message is in the pod's condition `PodScheduled` and its Event `FailedScheduling`. The reason is in the JSON of `dra explain` and
    `dra simulate`, and in the metric `dra_scheduler_pending_pods`.

    Where the nodes give several reasons, the scheduler picks one as the cause. It stores that in the pod's condition `dra-scheduler.dev/LastWait`,
    and `dra jobs`, `dra explain` and the web view show it. It is `TooLarge` for a job that even empty nodes would not hold, and `NoNodes` if there are none.
  withinQuota: |
    ## Why a workload has no pods

    The scheduler writes nothing here. `dra jobs`, `dra explain` and the web view read the cause from the workload and its Events, and quote Kubernetes' message.

    | reason | cause | what to do |
    |---|---|---|
    | `JobFailed` | The Job has the condition `Failed`. | Remove the cause, then delete the Job and create it again. If its pods were evicted, add a [`podFailurePolicy`](../use/workloads.md). |
    | `JobSuspended` | The Job has `suspend: true`. | Resume it, or the workload that owns it. |
    | `JobNotAdmitted` | It is suspended, and names a queue of Kueue. | Wait, or read why in Kueue's Workload. |
    | `FailedCreate` | The API server refuses the pods of a Job, ReplicaSet or StatefulSet, for example for a ResourceQuota or a policy. | Remove the cause, or change the pods. If some pods exist, this is a note beside their state. |
    | `JobBackoff` | The Job's pods were evicted, and Kubernetes delays the next ones. | Wait. The message says how long. |

    ## Why a job waits within its quota

    The cause is the reason of the Queue's condition `WaitingWithinQuota`. It is also in the column `WAITING-WITHIN-QUOTA` of `kubectl get queues`,
    at the end of the pod's message, in `dra doctor`, in the metric `dra_scheduler_queue_waiting_within_quota` and in the alert `DraSchedulerQuotaNotKept`.

    1. The condition names the job that has been within quota longest, once that has waited for five minutes. It is renewed every two minutes,
       and removed when no such job is left.
    2. A job does not count while it waits for something of its own: a scheduling gate, a ResourceClaim or its template, a PersistentVolumeClaim,
       its PodGroup or a member. Its pods' message names that.
    3. `dra queues`, `dra explain` and the web view work out the present cause at once, the first two also for files. They show the stored one if you
       may not read the whole cluster, if it is too large to search, and where only the scheduler can know, as of a refused eviction.
    4. If there are several causes, the next one shows once the first is removed.
  evictions: |
    ## Why a pod was evicted

    The reason is in the job's EvictionRecord, whose message is often more exact, and the Event is on the pod. If Kubernetes itself ended the pod, as kubelet does under pressure or for a
    `NoExecute` taint, the record has the reason of the pod's condition `DisruptionTarget`.
  events: |
    ## Events

    An object has one Event for each reason. A repetition raises its count, and replaces its message.

# By section, the rows of why a pod waits.
waits:
  Something is not ready yet:
    - reasons: [Nominated, WaitingForVictims]
      says: ["waits for NodeClaim", "waiting for the eviction of", "waiting for terminating pods", "to be detached"]
      text: Wait. The scheduler has found room, and the pod starts once the new node is ready or the victims have terminated.
    - reasons: [SchedulingGated]
      says: ["waiting for scheduling gates"]
      text: Remove `spec.schedulingGates`.
    - reasons: [ClaimNotCreated]
      says: ["ResourceClaimTemplate … does not exist", "its claim is not made yet"]
      text: Create the template, or check kube-controller-manager.
    - reasons: [ClaimMissing, ClaimUnnamed]
      says: ["ResourceClaim … does not exist", "expected a claim or a template"]
      text: Create or name the claim.
    - reasons: [ClaimOfAnotherPod]
      says: ["was not made for this pod"]
      text: Recreate the pod.
    - reasons: [ClaimBeingDeleted, ClaimBeingReleased]
      says: ["is being deleted", "waiting for the release"]
      text: Wait, or find the claim's finalizer.
    - reasons: [StaleExtendedResourceClaim]
      says: ["left over from earlier attempts"]
      text: Check that the binder runs.
    - reasons: [ShardHasNoLeader]
      says: ["no scheduler leads the shard"]
      text: "Correct the label, or start that [shard](../operate/scaling.md#divide-the-cluster-into-shards)."
    - reasons: [BindFailed]
      says: ["Could not bind to"]
      text: "It is retried. See [volumes](#volumes)."
    - reasons: [BindRequestNotWritten, NodeClaimNotWritten]
      says: ["the API server dropped"]
      text: Run `dra doctor`.
  Its gang or queue holds it back:
    - reasons: [PodGroupNotCreated]
      says: ["PodGroup … does not exist", "check that the role podgroups runs"]
      text: It needs the scheduler's `DRA_SCHEDULER_NAME`. Read the owner's Events.
    - reasons: [QueuePaused]
      says: ["is paused by its stopPolicy"]
      text: "Ask an administrator to [resume the queue](../operate/recipes.md#pause-a-team)."
    - reasons: [PodGroupInvalid, QueueInvalid, SubGroupUnknown, TopologyUnknown]
      says: ["is invalid", "has no subgroup", "Topology … does not exist"]
      text: Correct what it names.
    - reasons: [WorkloadNotAdmitted]
      says: ["waits to be admitted"]
      text: Read the conditions of [Kueue's](../use/kueue.md) Workload.
    - reasons: [GangIncomplete]
      says: ["waits for pods"]
      text: Find the members that are missing, gated or without a claim. The minimum must not exceed `parallelism`.
    - reasons: [FirstReplicasPending]
      says: ["has started a replica of"]
      text: "See why the [first replicas](job-rules.md#disaggregatedsets) of the DisaggregatedSet wait."
    - reasons: [GangBeingBound, GangBeingEvicted]
      says: ["of its last attempt", "is being evicted"]
      text: Wait. The gang is tried again once its last binds or evictions have ended.
    - reasons: [YieldingToScheduler]
      says: ["waits for pods of", "it keeps losing room to"]
      text: "Another scheduler [comes first on shared nodes](../operate/other-schedulers.md#share-nodes-with-kube-scheduler). Use one scheduler for the devices, or give this one its own nodes."
    - reasons: [ReadyBackoff, NodeAvoided]
      says: ["it backs off until", "avoided until"]
      text: "Find why the gang [never got ready](../use/gangs.md#free-the-gpus-of-a-gang-that-never-gets-ready). Then wait, or delete its EvictionRecord."
    - reasons: [TooManyDrivers]
      says: ["of Spark or Ray have an executor"]
      text: "This is about the [drivers of Spark and Ray](job-rules.md#drivers), not those of DRA. See why the executors of the others wait."
    - reasons: [GangDoesNotFit]
      says: ["does not fit"]
      text: Add nodes, or lower the gang's minimum.
    - reasons: [QueueDoesNotExist]
      says: ["queue … does not exist"]
      text: "Create or name a [queue](queue-rules.md#status)."
    - reasons: [QueueNotAllowed]
      says: ["belongs to other namespaces than"]
      text: "Name a queue that [your namespace may use](queue-rules.md#who-may-use-a-queue), or have an administrator share this one."
    - reasons: [RunTimeTooLong]
      says: ["exceeds the maxRunTime of queue"]
      text: "Declare a shorter [run time](../use/waiting.md#set-run-times-for-a-whole-queue)."
    - reasons: [QueueDoesNotExist]
      says: ["queue … is in the shard"]
      text: The pod and its queue belong to different shards. Correct the label of the object that the message names.
    - reasons: [OverLimit]
      says: ["would exceed its … limit"]
      text: Raise the `limit`. Without a quota, an omitted one is 0.
    - reasons: [NonPreemptibleOverQuota]
      says: ["quota for non-preemptible pods"]
      text: "Raise the `quota`, or make the pod preemptible. [Services within the quota](job-rules.md#safe-replicas) count too."
    - reasons: [ClaimOfAnotherQueue]
      says: ["is charged to queue"]
      text: Use that queue, or another claim.
  The pod or its claims must be corrected:
    - reasons: [DeviceClassMissing]
      says: ["there is no DeviceClass"]
      text: Correct the name in the claim, or create the DeviceClass.
    - reasons: [InvalidDeviceClass, InvalidClaim, InvalidPodRule]
      says: ["does not compile", "parsing pod"]
      text: Correct the selector or term.
    - reasons: [TooManyDevices, TooManyConfigurations]
      says: ["too many devices", "configurations of classes and claim"]
      text: Split the claim, since it exceeds a limit of Kubernetes.
    - reasons: [ClaimConsumersFull, ClaimNotShareable]
      says: ["too many consumers", "which pods cannot share"]
      text: Give the pods several claims, or one each from a ResourceClaimTemplate.
    - reasons: [UnknownField]
      says: ["has the unknown field"]
      text: "Remove or [accept the field](differences.md#unknown-fields), or upgrade."
    - reasons: [UnsupportedFeature]
      says: ["needs feature"]
      text: Enable that feature gate.
    - reasons: [FractionNotSupported]
      says: ["but no claim for a GPU"]
      text: "Install the [policy for fractions](operating-rules.md#policies-for-fractions), and recreate the pod."
    - reasons: [FractionNotSupported]
      says: ["unsupported: annotation … asks for a GPU"]
      text: Replace KAI's annotations for NvFractions or MIG by `gpu-memory` or a claim.
    - reasons: [ClaimNotCreated]
      says: ["waits for the operator to create ResourceClaimTemplate"]
      text: If that lasts, read the Event `FractionTemplateNotCreated`.
    - reasons: [FractionNotSupported]
      says: ["Kueue does not count"]
      text: "Ask for the share [by a claim](../use/kueue.md#count-fractions-of-gpus)."
    - reasons: [NoSharedDevice]
      says: ["no device can be shared"]
      text: Turn on [shares](../use/fractions.md) in the driver, name its class in `DRA_GPU`, or ask for less memory. A card that publishes no memory cannot be divided.
    - reasons: [AdminAccessNotAllowed]
      says: ["adminAccess needs the label"]
      text: Give the namespace the label that the message names.
  A node refuses the pod:
    - reasons: [InsufficientResource, TooManyPods]
      says: ["Insufficient", "Too many pods"]
      text: Request less, or add nodes.
    - reasons: [NodeReserved]
      says: ["reserved for"]
      text: Give the pod a run time that ends before the [reservation](../use/waiting.md) is needed.
    - reasons: [NodeBeingSetUp, NodeHeldForGang]
      says: ["still being set up", "held for"]
      text: Wait for the node's drivers, or for a gang.
    - reasons: [MaintenanceAhead, NodeInMaintenance]
      says: ["not known to end before the maintenance", "in maintenance"]
      text: "Declare a run time that ends before the [maintenance](placement.md#maintenance), or wait for its end."
    - reasons: [NodeRejectsPods]
      says: ["kubelet keeps rejecting pods", "kubelet did not start a pod"]
      text: "Read the status of the [rejected](../use/failures.md#when-a-node-keeps-rejecting-pods) or [unstarted](../use/failures.md#when-a-node-does-not-start-a-pod) pods, and repair or cordon the node."
    - reasons: [BindsKeepFailing]
      says: ["its binds keep failing"]
      text: "Read the pod's Events `BindFailed`, and repair or cordon the [node](../use/failures.md#when-a-bind-fails)."
    - reasons: [NodeFaulty]
      says: ["faulty by the condition"]
      text: "Repair the [node](../use/failures.md#react-to-faults-that-a-node-reports), so that its monitor clears the condition."
    - reasons: [NodeUnschedulable, UntoleratedTaint]
      says: ["cordoned", "untolerated taint"]
      text: Uncordon the node, or add a toleration.
    - reasons: [NodeSelectorMismatch, NodeAffinityMismatch, NodeNameMismatch]
      says: ["node affinity/selector", "requested node name"]
      text: Label a node, or widen the terms.
    - reasons: [HostPortTaken]
      says: ["didn't have free ports", "a DaemonSet has host port"]
      text: Add nodes, or use a Service.
    - reasons: [FeatureNotDeclared]
      says: ["required features"]
      text: Upgrade kubelet, or enable its gate.
    - reasons: [PodAffinityMismatch]
      says: ["pod affinity rules"]
      text: Start a matching pod, or check the term's namespaces.
    - reasons: [PodAntiAffinityMismatch, ExistingPodsAntiAffinity]
      says: ["anti-affinity rules"]
      text: Add nodes in another zone or rack, or make the term preferred.
    - reasons: [TopologySpreadSkew, TopologyLabelMissing]
      says: ["topology spread constraints", "has the topology label"]
      text: Make room in the emptiest domain, raise `maxSkew`, or label the nodes.
  A node lacks the devices:
    - reasons: [ResourceNotServed]
      says: ["no DeviceClass serves it"]
      text: Check the spelling, or wait for a pool that starts from zero. Else set `spec.extendedResourceName` on a DeviceClass that has none, or run a device plugin.
    - reasons: [NoMatchingDevice]
      says: ["no device matches"]
      text: Check the selectors, and that the driver publishes ResourceSlices.
    - reasons: [NotEnoughDevices, CountersExhausted]
      says: ["matching free", "shared counter"]
      text: "`dra claims -A` shows who holds the devices."
    - reasons: [ConstraintNotMet, NoCombination]
      says: ["the largest free group", "no choice of free devices"]
      text: Relax the constraints, or wait.
    - reasons: [DevicesTaken, DevicesNeedUnsupportedFeature, PoolNotUsable]
      says: ["wants all matching devices"]
      text: Ask for a count, or free all devices and repair their pool.
    - reasons: [ClaimAllocatedElsewhere]
      says: ["cannot access the devices"]
      text: Make room where the shared claim's devices are.
    - reasons: [AnnouncedTwice]
      says: ["a device plugin and DRA both announce"]
      text: "Stop one of the two on that node, or [annotate it](../use/devices.md#move-a-node-from-the-device-plugin-to-dra) if their devices differ."
    - reasons: [DevicePluginMigration]
      says: ["must end first"]
      text: "End the [pods from before the driver changed](../use/devices.md#move-a-node-from-the-device-plugin-to-dra)."
    - reasons: [PodResourcesTooSmall]
      says: ["does not cover what its containers and devices take"]
      text: Raise the pod-level resources.
    - reasons: [NodeResourcesUnclear]
      says: ["is not published any more"]
      text: Check the driver.
    - reasons: [OutOfBudget]
      says: ["within the search limit", "reached its limit"]
      text: Simplify the claim or gang, which reaches the [search limit](limits.md).
  Volumes:
    - reasons: [VolumeClaimNotFound, VolumeClaimUnusable, VolumeNotFound]
      says: ["persistentvolumeclaim", "non-existent pv"]
      text: Create or replace the claim.
    - reasons: [VolumeClaimUnbound]
      says: ["unbound immediate"]
      text: Read the claim's Events. Prefer `WaitForFirstConsumer`.
    - reasons: [VolumeClaimInUse, DiskConflict]
      says: ["ReadWriteOncePod", "no available disk"]
      text: End the other pod that uses it.
    - reasons: [VolumeNodeAffinityConflict, VolumeZoneConflict]
      says: ["PersistentVolume's node affinity", "volume zone", "can have volume"]
      text: Add nodes where the volume is.
    - reasons: [VolumeBindConflict, InsufficientStorage]
      says: ["persistent volumes to bind", "enough free storage"]
      text: Add storage, or widen `allowedTopologies`.
    - reasons: [VolumeLimitExceeded, CSIDriverMissing]
      says: ["max volume count", "CSI driver is not installed"]
      text: Remove stale attachments, or run the driver.
    - reasons: [BindFailed]
      says: ["provisioning failed for PVC", "binding volumes: timed out"]
      text: Read the claim's Events, and check the provisioner.
    - reasons: [BindFailed]
      says: ["already reserved for PVC", "already being provisioned", "doesn't match node"]
      text: "Nothing: the next attempt adapts."
    - reasons: [BindFailed]
      says: ["missing from spec.volumeBindings"]
      text: Apply the shipped BindRequest CRD.
  No new node would help:
    - reasons: [NoNodePool, NodePoolNotUsable]
      says: ["there is no NodePool", "cannot be read"]
      text: Create or correct the NodePool.
    - reasons: [PlannedByKarpenter, LeftToKarpenter]
      says: ["Karpenter plans its nodes", "left to Karpenter"]
      text: "Read [Karpenter's](../nodes/karpenter.md#see-who-brings-a-pods-node) Events on the pod."
    - reasons: [NoInstanceType, NoOffering]
      says: ["no instance type", "none of its instance types is available"]
      text: Add a type or offering.
    - reasons: [RequirementsConflict, MinValues]
      says: ["the pod requires", "minValues asks for"]
      text: Widen the pod's or the NodePool's requirements.
    - reasons: [LimitReached]
      says: ["its limits are reached"]
      text: Raise the NodePool's `limits`.
    - reasons: [NodesNotLaunched, NodesNotRegistered, DevicesNotPublished, NotLaunched]
      says: ["failed to … lately", "a launch failed", "not launched"]
      text: "Remove the cause, and wait for the end of the [back-off](../nodes/planning.md#find-out-why-a-node-does-not-come-up)."
    - reasons: [DaemonSetsContend]
      says: ["its DaemonSets ask for more devices"]
      text: Allow a larger type.
    - reasons: [ClaimNotReachable, InstanceTypeLost, NodeClaimIsWritten]
      says: ["allocation topology is incompatible", "already planned", "may still launch as"]
      text: An earlier claim or NodeClaim rules this node out.
    - reasons: [NodeDoesNotHelp, NodeTainted]
      says: ["was launched for it"]
      text: Compare the node with its InstanceType, or remove its unplanned taint.
    - reasons: [WaitingForResourceSlices, WaitingForCooldown]
      says: ["publish its ResourceSlices again", "of force-deleted pods"]
      text: "Wait: an existing node will fit."
    - reasons: [WaitingForPlannedPods, BlocksPlannedPod, DomainUndecided]
      says: ["planned and not bound yet", "not known before its launch"]
      text: "Wait for the [planned pods](node-rules.md#planning)."
    - reasons: [GangNotPlanned]
      says: ["only if its whole minimum fits"]
      text: Allow nodes for the whole gang.
    - reasons: [WaitingForNodesOfGang]
      says: ["victims then make room"]
      text: "Wait for the gang's [new nodes](../nodes/planning.md#get-nodes-for-a-gang)."
    - reasons: [NoNodeNeeded]
      says: ["the existing nodes have room"]
      text: The gang's search ran out of steps. Simplify the gang.
    - reasons: [PlanFailed]
      says: ["the plan failed"]
      text: Report this bug with the log.
  No eviction would help:
    - reasons: [PreemptionNotHelpful]
      says: ["Preemption is not helpful"]
      text: Look at the cause before it, because even an empty node would refuse the pod.
    - reasons: [NoVictims, TooFewVictims]
      says: ["No preemption victims", "every allowed victim gone"]
      text: Wait, or raise the job's priority. The pods in the way are protected, or would free too little.
    - reasons: [OverFairShare, OverQuota, WithinQuota, WithinFairShare]
      says: ["fair share", "has not borrowed", "keeps its quota for"]
      text: "Wait, or ask for more quota. The job's queue may not [reclaim](queue-rules.md#reclaim) from the other one."

# By cause. The remedies are those of the code.
withinQuota:
  QuotasExceedCluster: "What other queues hold within their quotas leaves too little. An unlimited quota counts too, as does an omitted one of `cpu` or `memory`. Only [devices that the job can use](../operate/troubleshooting.md#count-only-the-devices-that-the-job-can-use) count."
  QuotasExceedParent: The same, among the children of one of the queue's ancestors.
  OtherScheduler: The room is held by pods of another scheduler, or by jobs that Kueue has admitted.
  ProtectedAboveQuota: Pods that cannot be evicted hold more than their quota, for example since it was lowered.
  FormerTerms: "Guests or pods of `default-queue` cannot be [reclaimed](queue-rules.md#work-without-a-quota): `DRA_QUOTA_REMAINDER` is off, or they started before it took effect. Or the pods started [before their devices were charged as they are now](queue-rules.md#when-the-counting-changes)."
  AnnouncedTwice: "A node with [a device plugin and a DRA driver](../use/devices.md#move-a-node-from-the-device-plugin-to-dra) has enough GPUs free or borrowed, but a pod that stays got its GPUs from the one that the job does not use."
  Fragmentation: "Enough devices that the job can use are free or borrowed, but not in one place that suits the job. The pods in the way are within their quotas, or within [what no quota covers](queue-rules.md#work-without-a-quota). If a move would lose more work than it gains \"so far\", waiting helps too."
  NoSuitableNode: The job would not fit even on empty nodes. A Queue names its other waiting jobs first.
  NodesUnavailable: The room is on nodes that are cordoned, faulty or not ready.
  Maintenance: "The room is on nodes with a [maintenance](placement.md#maintenance). Once that has begun, only waiting helps."
  DisruptionBudget: A PodDisruptionBudget protects pods in the way that have borrowed no GPUs, or `DRA_BUDGETS` is `respect`. A job that already waited under `respect`, as before an upgrade, has to be submitted again.
  MinRuntime: The victims are within the minimum runtime of their queue.
  GracePeriod: The pods in the way are terminating, or their queue is drained.
  EvictionBackoff: The borrower was evicted again and again, and is spared for a while.
  EvictionRefused: The API server has refused to evict a victim.
  EvictionOff: The job needs an eviction, and `DRA_EVICTION` is `off` or `report`.
  MayNotEvict: "The job needs an eviction, and has `preemptionPolicy: Never` or a preemption delay, or was evicted for an overrun."
  QueuePaused: The queue or an ancestor is paused.
  QueueLimit: The job would exceed a limit of its queue or of an ancestor.
  EarlierJob: "An earlier job has [reserved](../use/waiting.md) the room. It is within quota too, or [holds back its queue](job-rules.md#how-long-a-job-can-still-wait)."
  HeldRoom: "The room is [held](job-rules.md#holds) for the replacement of a pod or for a gang, or is blocked after a forced deletion."
  NewNode: A node is being launched for the job.
  Unknown: There is room and the job has not taken it, or the search reached its limit.

# By the reason in an EvictionRecord.
evictions:
  Preempt: "[Victims](job-rules.md#who-can-be-a-victim)"
  Reclaim: "[Reclaim](queue-rules.md#reclaim)"
  MissingNodes: "[Missing nodes](queue-rules.md#when-nodes-are-missing)"
  Consolidate: "[Moves](job-rules.md#when-a-pod-is-moved)"
  Overrun: "[Run times](../use/waiting.md#tell-the-scheduler-how-long-a-job-runs)"
  Idle: "[Idle GPUs](../use/idle-gpus.md)"
  Stale: "[Lost members](../use/failures.md#when-a-gang-cannot-be-completed)"
  NeverReady: "[Unready gangs](../use/gangs.md#free-the-gpus-of-a-gang-that-never-gets-ready)"
  NeverStarted: "[Unstarted pods](gpu-health-rules.md#pods-that-kubelet-does-not-start)"
  GangMoved: "[Repairs](../use/failures.md#when-a-gang-loses-a-member)"
  DeviceFault: "[Faults](../use/failures.md#evict-pods-from-faulty-devices)"
  Collision: "[Collisions](../operate/other-schedulers.md#resolve-a-collision)"
  QueueDrained: "[Pauses](queue-rules.md#pausing-a-queue)"
  NodeDrained: "[Maintenance](../operate/recipes.md#plan-a-maintenance), [removal](../nodes/planning.md#remove-nodes-that-are-not-needed)"
  EvictionByEvictionAPI: "[The descheduler](../operate/troubleshooting.md#stop-the-descheduler-from-evicting-pods)"

# By the objects that get them, and then by their reasons.
events:
  Pods:
    Scheduled: The pod was bound to its node. The message is kube-scheduler's.
    FailedScheduling: The pod waits, and the message [says why](#why-a-pod-waits).
    Nominated: The scheduler has found room for the pod, on a new node or on one that other pods are leaving.
    Preempting: A victim was evicted to make room for this pod.
    BindingConditionsPending, VolumeBindingPending: The pod has its node, and waits for a device to be attached or for a volume to be bound.
    YieldingToScheduler: The pod has its node, and waits for a pod of another scheduler that may be about to take the same room.
    BindFailed: The pod could not be bound to its node, and will be scheduled again.
    PodNotStarted: kubelet has [not started](gpu-health-rules.md#pods-that-kubelet-does-not-start) the bound pod in time. The message says why it is not evicted.
    Preempted, QueueDrained, NeverStarted, StaleGangEvicted, UnreadyGangEvicted, FaultyPodEvicted, CollidingPodEvicted: The pod [was evicted](#why-a-pod-was-evicted).
    DeviceTainted, DeviceUnhealthy, DeviceUnpublished, NodeFaulty: A device of the running pod, or its node, has a [fault](../use/failures.md). If the pod is not evicted for it, the message says why.
    SchedulerCollision: Two schedulers have [given out the same device or room](../operate/troubleshooting.md#separate-two-pods-that-have-one-device). The pods of both get this Event.
    FractionTemplateNotCreated: The ResourceClaimTemplate for the pod's fraction of a GPU could not be created. The message has the API server's answer.
    ResizePreemptionUnsupported: The pod's resize waits for room, and this scheduler does not preempt for a resize. Wait, or recreate the pod.
  Jobs and other workloads:
    EvictionsCountAsFailures: The gang's Job counts evicted pods as failures. Give it a [`podFailurePolicy`](../use/workloads.md) that ignores them.
    MaxRunTimeExceeded: The job has run for longer than its queue's `maxRunTime`. It runs on until another job needs its room.
    MaintenancePlanned: A node of the running job has a [maintenance](placement.md#maintenance), and the job is not known to end before it. Save its work in time.
    GPUsIdle: The job's GPUs are [idle](../use/idle-gpus.md). The message says from when on it can be evicted for that.
    EvictionBrake: The job was evicted again and again, and is now spared until the time in the message.
    EvictionFailed: The API server refused to evict one of the job's pods, for example because of a PodDisruptionBudget.
    PodGrouperWarning: The workload's PodGroup cannot be written, or ignores an annotation of its pods. The message names the problem.
  Queues:
    WaitingWithinQuota: A job has [waited within the queue's quota](#why-a-job-waits-within-its-quota) for five minutes, or the cause has changed.
    Valid, OverQuota, WithinQuota: The [condition](#queue) `Valid` or `OverQuota` has changed. A problem of the Queue gets a warning with the reason of `Valid`.
  NodeClaims:
    Initialized: The node is ready for pods.
    LaunchFailed, LaunchTimeout, RegistrationTimeout: The machine was not launched, or did not become a node in time. The pods that wait for it get this Event too.
    NodeReadyTimeout, StartupTaintTimeout: The node has not become ready, or has kept a startup taint, beyond its [deadline](limits.md#waits). Its pods get this Event too, and the four below.
    ResourceTimeout, DRADriverPoolsTimeout, DevicesMissingTimeout: The node's device plugin or DRA driver has not offered its devices in time, or none that serve its pod. Correct the driver or the InstanceType.
    UnfitNodeTimeout: The empty node has refused its pod for too long, because of a taint, a label or another difference from its InstanceType. Correct what the Event names.
    FaultyNodeTimeout: A fault of a node that Karpenter planned has [kept a pod from getting another node](../nodes/karpenter.md#find-out-why-no-node-comes) for too long, so the node is deleted or cordoned.
    RemovalTimeout: No scheduler has removed an empty node that was given up, so the role `nodeclaims` [does that](limits.md#waits). Check that one runs, and that NodeClaim and node are in the same shard.
    NodePoolLimitExceeded: The node is not launched, because its NodePool would exceed its limits.
    ServedByDRA: The empty node has DRA devices instead of the resource that Karpenter waits for, so the scheduler has marked it as initialized.
    NodeGone, MachineDeleted: The node or its machine was deleted by something else, so the NodeClaim is deleted too.
    MachineNotFound: The provider does not know the machine, although its node is ready. Check the provider's settings.
    Unconsolidatable: The node [stays](../nodes/planning.md#find-out-why-a-node-stays), and the message says why.
    Disrupting, Disrupted: The node is about to be removed, or is being deleted, because it is empty, underutilized, drifted, expired or unfit.
    NodeClosed, NodeReopened: The node has expired or drifted, and [takes no new pods](../nodes/planning.md#replace-old-nodes) while it waits for its jobs, or takes them again.
    DisruptionGivenUp: The node was about to be removed, but stays after all.
    EvictionBlocked: The node cannot be drained yet, for example because of a PodDisruptionBudget.
    StepRefused: The API server refused a write for the NodeClaim. Check the operator's rights and your admission policies.
    BadAnnotation, NodeNameTaken: The provider `kwok` cannot read an annotation for simulated faults, or another node has the name.
  Other objects:
    InvalidObject: The object cannot be read, and is ignored. The message names the field.
    InvalidSelector: A selector of the DeviceClass does not compile.
    PoolInvalid: The pool of the ResourceSlice contradicts itself, so none of its devices is used. Correct or upgrade the driver.
    InvalidMaintenance: The Node's annotations for a [maintenance](placement.md#maintenance) cannot be read.
    LaunchFailure, RegistrationFailure, DeviceFailure: A node of the InstanceType was not launched, did not become usable, or did not provide usable devices. The NodeClaim's Events have the cause. The type is not used until the time in the message.

# By kind and type, the reasons and their meaning.
conditions:
  Pod:
    PodScheduled:
      Unschedulable: The pod [waits](#why-a-pod-waits). Karpenter and cluster-autoscaler add nodes for pods with this reason.
      WaitingForNode: "[Beside Karpenter](../nodes/karpenter.md): this scheduler brings the pod's node."
      NoNewNode: "Beside Karpenter: only this scheduler could bring a node, and it has no plan."
      NotScheduled: "Beside Karpenter: no new node would help."
    dra-scheduler.dev/GPUIdle:
      NoUse: "True: none of its GPUs has been [in use](../use/idle-gpus.md) since `lastTransitionTime`."
      NoReading, NoData: "Unknown: Prometheus could not be read, or has no samples of one of its GPUs."
    dra-scheduler.dev/EvictionDecided:
      Stale, NeverReady, NeverStarted, DeviceFault, QueueDrained: The scheduler was about to evict it [for that cause](#why-a-pod-was-evicted).
    dra-scheduler.dev/LastWait:
      Stored: Its message has [the cause of the pod's last wait](#why-a-pod-waits) for `dra`. This needs no action.
    dra-scheduler.dev/MixedSchedulers:
      MixedSchedulers, Resolved: Its Kubernetes PodGroup has pods of two schedulers, or no longer has.
    dra-scheduler.dev/BindRequestsRevoked:
      WritesInDoubt: A new leader has revoked the [late BindRequests](../develop/binding.md#late-bindrequests) of the former one. This needs no action.
  PodGroup:
    Scheduled:
      Scheduled: "True: its minimum is bound."
      Pending, NoPods: "False: the scheduler has not decided yet, or the group has no pods."
      GangBeingBound, GangIncomplete, BindFailed: "False: these and all other reasons are [those of its pods](#why-a-pod-waits)."
    PodGroupInitiallyScheduled:
      Scheduled, Unschedulable: On Kubernetes' own PodGroups, this takes the place of `Scheduled`, and stays true once it is. In `v1alpha2` its type is `PodGroupScheduled`.
      SchedulerError, Invalid: "False: the PodGroup or CompositePodGroup is invalid, or the cluster serves it in no version that the scheduler reads."
    UnschedulableOnNodePool:
      PodSchedulingErrors, PreemptionDelayNotElapsed: KAI's form of the same, in `status.schedulingConditions`. The second reason says until when the gang evicts nobody.
    InLine:
      RoomReserved, NoRoomReserved: The gang waits, with or without a reservation. The message has the fixed form `position N in line[; expected to start by TIME][; has reserved NODES]`.
    MinimumReached:
      MinimumReached: The scheduler's record that the gang has started. Only a gang that falls below this has lost a member.
    Stale:
      BelowMinimum, SubGroupBelowMinimum: The gang or a subgroup has [lost a member](../use/failures.md#when-a-gang-cannot-be-completed). Its other pods may be evicted when the grace period ends. The message of a subgroup begins with `subgroup NAME of`.
    NeverReady:
      ReadyTimeout: The gang did not get ready in time, and was evicted.
    DeviceFault:
      DeviceTainted, DeviceUnhealthy, DeviceUnpublished, NodeFaulty: A member runs on a faulty device or node.
    DisruptionTarget:
      PreemptionByScheduler: All pods of this Kubernetes PodGroup are evicted for another job.
  Queue:
    Valid:
      Valid: "True: nothing is wrong."
      InvalidSpec, ParentInvalid: "False: the Queue or an ancestor has a bad field."
      ParentNotFound, ParentCycle, TooDeep: "False: its parents do not lead to the top of the tree."
      DeviceResourceUndefined: "False: no Queue defines a name that it uses. An [earlier definition](queue-rules.md#editing-a-queue) still applies, if one is known."
      QuotaOmitted: "False: an edit left out a quota, which [stays](queue-rules.md#editing-a-queue) until you write one."
      MoveDelayed: "True: its [new parent](queue-rules.md#editing-a-queue) lacks quota, so the old one still applies."
      LimitBelowQuota, LimitAboveParent: "True: new pods start only up to the lower of the two figures."
      WeightOmitted: "True: a sibling sets a `gpu` weight and this queue does not, so its weight is 0."
      AmountVerySmall: "True: the unit may be mistaken, since `cpu` is in millicores and `memory` in MB. False while the earlier amount still applies."
      ChildrenAboveParent, DefaultQuotaUnlimited: "True: some quotas cannot be guaranteed. The second occurs only with `DRA_QUOTA_REMAINDER=false`."
      DeviceClassNotFound, DeviceClassNotCharged: "True: some devices are [not counted](queue-rules.md#other-devices)."
      ModelNotFound: "True: no ready node has a device of a [model](../use/models.md) that it defines, and no NodePool can launch one. False while the earlier definition still applies."
      QuotaBelowModels: "True: its `gpu` quota is below the sum of its models' quotas, and bounds only the pods that need quota."
      NoQuotaOfModels: "True: other queues have [quotas by model](../use/models.md), and this one only of `gpu`."
      DevicePluginNotCharged: "True: the `selectors` of a model cannot see the GPUs of a device plugin."
      DeviceResourceConflict: "True: two queues define one name differently, and the older one's definition applies."
    Orphan:
      ParentNotFound, NoParentMissing: Its parent does not exist, or does.
    OverQuota:
      OverQuota, WithinQuota: The queue borrows, or does not.
    WaitingWithinQuota: {}
  NodeClaim:
    Launched:
      Launched: "True: the provider has launched the machine."
      ProviderNotRunning: "Unknown: the provider of its cheapest offering has not taken it."
      WaitingForMachine, ManagementClusterUnavailable: "Unknown: Cluster API has not made the machine yet, or cannot be reached."
      InsufficientCapacity: No offering is available.
      MachineDeploymentUnusable, MachineRefused, NameTaken: Cluster API's MachineDeployment cannot be copied, the Machine was refused, or another one has its name.
      NodePoolLimitExceeded, OfferingNotFound, MachineDeleted: "False: its NodePool would exceed its limits, or its offering or machine was deleted during the launch."
      LaunchTimeout, LaunchFailed: "False: the launch took too long, or Karpenter gave it up."
      ProviderError, ProviderReason: The provider failed without a reason of its own, or with one that is no valid name. See the message.
    Registered:
      Registered: "True: the machine has joined the cluster as a node."
      NodeNotFound, MultipleNodesFound: "Unknown: no node has the machine's provider ID yet, or several have."
      RegistrationTimeout: "False: no node has joined in time. Check the machine's boot and network."
    Initialized:
      Initialized, ServedByDRA: "True: the node is ready for pods."
      NodeNotReady, StartupTaintsExist, KnownEphemeralTaintsExist: "Unknown: the node is not ready, or still has a taint of its start."
      ResourceNotRegistered, DRADriverPoolsNotPublished, DRADriverPoolsEmpty: "Unknown: its device plugin or DRA driver has not published the devices."
      NodeReadyTimeout, StartupTaintTimeout, ResourceTimeout, DRADriverPoolsTimeout: "False: that has taken too long, and the NodeClaim is deleted. Unknown while it stays for a running job."
    Ready:
      Ready: True once the three above are. Until then it has the reason of the first that is not.
    DevicesAsPromised:
      DevicesAsPromised, DevicesMissing, DevicesUnexpected, DevicesDiffer: Whether the node has the devices that its InstanceType describes.
    LabelsAsPromised:
      LabelsDiffer: "False: the node has other labels than its InstanceType describes."
    MachineDrifted:
      TemplateChanged, RolloutRequested: The provider would make the machine differently now. These are the reasons of Cluster API.
    Drifted:
      NodePoolDrifted, RequirementsDrifted, InstanceTypeNotFound: The node is due to be replaced, because its NodePool has changed or its InstanceType is gone. It can also have the reason of `MachineDrifted`.
    Consolidatable:
      Consolidatable: No pod has come or gone for its NodePool's `consolidateAfter`, so the node may be consolidated.
    DisruptionReason:
      Empty, Underutilized, Drifted, Expired, Unfit: Why the node is being removed.
    Drained:
      Draining, Drained, TerminationGracePeriodElapsed: Its pods are being evicted, are gone, or were still there when the node's grace period ended.
  NodePool:
    ValidationSucceeded:
      ValidationSucceeded, ValidationFailed: Whether its spec is valid. A NodeClaim with invalid requirements gets this condition too.
    NodeClassReady:
      NodeClassReady, NoInstanceTypes: Whether a usable InstanceType belongs to its node class.
    Ready:
      Ready, NotReady: Whether both of these are true.
    OverLimits:
      NodesLeaving, ReplacementLeft: It exceeds its limits until a replacement or a deletion of nodes has finished.
      NodesInUse: Its limits are below what its nodes have. No pod is evicted for that, but empty nodes are removed.
  InstanceType:
    Valid:
      Expanded, Warning: "True: the type can be used. With `Warning`, the message names something that may be a mistake."
      Invalid: "False: the message names the field."

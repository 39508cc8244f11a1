# What each key means. `python -m dra_operating.pages` joins this with the code into docs/reference/json.md.
# `from` names the functions, types and constants that give a section's keys, as `module:name` below `dra_cli`.
# `computed` lists keys that the source does not spell out, and `nested` what it names besides: deeper keys, or unprinted fields.
# A meaning may be followed by the sources of the keys below it, with `key=` for those of a deeper level.
dra jobs:
  intro: It prints a list, with an entry for each row.
  from: [commands.jobs.run:_item, commands.jobs.run:_line_fields, dra_reports.listings.queue_positions:position_fields]
  keys:
    namespace, kind, name: The workload.
    state, queue, priority: Its state, its queue and its priority. The last two are null if there is none, or if you may not see it.
    placed, pending: How many of its pods have a node, and how many wait.
    devices: What its pods use and ask for, by resource.
    created, since: When the workload was created, and when its oldest waiting pod was. For a failed Job, `since` is when it failed.
    position, expectedStart, reservedNodes: For a waiting job, its position in its queue, its expected start and the nodes that are reserved for it.
    notBefore: For a job beyond the forecast, the time up to which it is not expected to start, if that is known.
    reason, summary, message: Why it waits, as a [reason](messages.md#why-a-pod-waits) or [that of a workload without pods](messages.md#why-a-workload-has-no-pods), in a few words, and in full.
    overrun: Whether it has run for longer than its queue's `maxRunTime`.
    idleSince: Since when its GPUs are idle, or null.
    borrows: Whether it can be evicted because its queue borrows.
    notes: ["That further pods are refused, a run time or checkpoint is ignored, or a maintenance is planned on its nodes.", dra_reports.listings.job_list.job_notes:JobNote]

dra queues:
  intro: It prints a list, with an entry for each queue. If you may not list Queues, an entry has only `name`, `waiting`, `line` and `view`.
  from:
    - dra_reports.listings.queue_tables:queue_record
    - dra_reports.listings.queue_tables:AMOUNTS
    - commands.queues.run:_listing
    - commands.queues.run:_without_queues
  keys:
    name, parent, created: The Queue, its parent and the time of its creation.
    stopPolicy: Only if it is paused.
    deserved, limit, fairShare: By resource, its quota, its limit and its fair share.
    allocated, allocatedNonPreemptible, requested: By resource, what it uses, the part of that which is not preemptible, and what it asks for.
    pastUsage: By resource, its past usage, if the fair share is based on time.
    waiting: [Its waiting jobs., dra_reports.listings.queue_tables:waiting_records]
    line: [The same in the order in which they are tried., commands.queues.run:_line_record, dra_reports.listings.queue_positions:position_fields]
    withinQuota: ["Only while a job is [kept from its quota](messages.md#why-a-job-waits-within-its-quota).", dra_scheduling.queues.quota_waits:QuotaWait]
    problems: What is wrong with the Queue.
    view: Only if you may not list Queues, its entry in your namespace's QueueView.

dra gangs:
  intro: It prints a list, with an entry for each PodGroup. A job without one is printed only if you name it.
  from: [dra_scheduling.jobs.job:JobKey, dra_reports.listings.gang_tables:gang_record, commands.gangs.run:_item, dra_reports.listings.queue_positions:position_fields]
  computed: [owner, queue, priority, placed, pending, status]
  keys:
    namespace, name, kind, owner, created: The group, the workload that owns it, and the time of its creation.
    queue, priority: Its queue and its priority.
    placed, pending: How many of its pods have a node, and how many wait.
    status, message: Its state in a word, and why.
    cause: "With the status `Unschedulable`, [why its pods wait](messages.md#why-a-pod-waits). The table shows this instead."
    tree: [The group and its subgroups., dra_reports.listings.gang_states:SubgroupState]
    faults: The faults of its members' devices.
    firstPod: For a job without a PodGroup, its first pod.
    position, expectedStart, reservedNodes: As for `dra jobs`.

dra devices:
  intro: It prints a list, with an entry for each published device, and one for all GPUs of a node's device plugin. With `--by`, it prints sums.
  from: [commands.devices.run:FIELDS, commands.devices.run:_item, dra_reports.listings.device_census:DeviceCounts]
  keys:
    driver, pool, device, node: Where the device is. For a device plugin, `driver` is the extended resource.
    source: "`DevicePlugin` for the entry of a device plugin."
    model, attributes: Its model, and the attributes that its driver publishes.
    state, total, used, free: Its state, and how many devices the entry stands for.
    claims, pods: Who uses it.
    unavailable: Only in sums, the devices that are neither used nor free.
    stranded, held, tainted, cordoned, overlapped, broken: Only in sums, the devices in [these states](../use/web-view.md#see-which-gpus-are-free). Unlike in tables, `free` includes the stranded ones.
    faulty: Only in sums, the broken devices that are allocated. Unlike in tables, `used` includes them.
    faults, nodeFaults, notes: Its faults, those of its node, and remarks. The last two appear only if there are any.

dra claims:
  intro: It prints a list, with an entry for each ResourceClaim.
  from: [commands.claims.run:_item]
  keys:
    claim, state: The claim and its state.
    devices, consumers: The devices that it has, and who uses it.
    requests: Only for a claim that you name, what it asks for.

dra nodeclaims:
  intro: It prints a list, with an entry for each NodeClaim.
  from: [dra_reports.listings.nodeclaim_progress:NodeClaimProgress, commands.nodeclaims.run:_listing]
  keys:
    nodeClaim, nodePool, node, zone, age: The NodeClaim, and where its node is.
    instanceType, instanceTypes: Its type once that is chosen, and among how many it may choose.
    phase, waitsFor, missingDrivers: How far it is, and what is still missing.
    disruption: Why it is being removed, has drifted or may be consolidated.
    pods: The pods that it is for.
    fits: ["Only for a NodeClaim that you name. It says for each `pod` which `instanceTypes` take it, whether each is still `listed` in the NodeClaim, and has a `message`.", dra_reports.listings.nominated_pods:fate_in_plain_values]

dra maintenance:
  intro: It prints a list, with an entry for each maintenance window.
  from: [dra_reports.listings.maintenance_windows:WindowReport]
  keys:
    at, until, closesAt, state: When the maintenance begins and ends, when the nodes close, and its state.
    nodes: Its nodes.
    jobs: [The jobs that are not known to end before it., dra_reports.listings.maintenance_windows:RemainingJob]
    problem: Why the annotations of these nodes cannot be read.

dra usage:
  intro: It prints a list, with an entry for each row.
  from: [commands.usage.flags:COLUMNS, commands.usage.flags:JOB_COLUMNS]
  computed: [gpuHours, since, until, borrowedGpuHours]
  keys:
    queue, namespace, model, day, user, job: Those that you chose with `--by`.
    gpuHours: Their GPU hours.
    borrowedGpuHours: Those among them that were above the queue's quota, or null if that was not recorded on one of the days. Not with `--jobs`.
    since, until: The first and the last day that you asked for.

dra idle:
  intro: It prints one object.
  from: [commands.idle.run:_print]
  keys:
    time: The time of the measurement.
    jobs: ["The idle jobs, unless you use `--by`. `mayBeLonger` is true if the beginning of the idleness was not found.", commands.idle.run:JOB_COLUMNS_OF_CSV, commands.idle.run:_job_row]
    sums: [Their sums. Each entry also has the columns of `--by`., commands.idle.run:SUM_COLUMNS]
    withoutData: [The pods of whose GPUs Prometheus has no data., commands.idle.run:_unseen_row]

dra check:
  intro: It prints a list, with an entry for each finding.
  from: [commands.check.findings:Finding]
  keys:
    file, object, path: Where the mistake is.
    severity, message: Whether it is an error or a warning, and what is wrong.

dra doctor:
  intro: It prints a list, with an entry for each finding.
  from: [commands.doctor.diagnoses:Diagnosis]
  computed: [check]
  keys:
    check: The name of the check.
    status: "`ok`, `note`, `unknown`, `warning` or `error`."
    message, remedy, details: What was found, what to do, and all objects that it concerns.

dra replay:
  intro: It prints these keys for each recording.
  from: [commands.replay.run_recordings:_plain]
  nested: [line, time, differences]
  keys:
    file: The recording.
    objects, events, decisions, late: Its counts. `late` is that of the searches that a time limit ended.
    same: Whether every decision was repeated.
    divergence: The first decision that differs, with its `line`, `time` and `differences`; or null.

dra simulate:
  intro: It prints a `SimulationResult`. The keys from `podGroups` on appear only if they have content.
  from: [commands.simulate.json_output:result_of, commands.simulate.manifest_run:_optional_parts, commands.simulate.manifest_run:print_simulation]
  keys:
    apiVersion, kind: The format.
    bindRequests, nodeClaims: Lists of whole Kubernetes objects, new or changed.
    nominations: ["Each `pod` that waits for a `nodeClaim`, or for pods to leave a `node`.", commands.simulate.json_output:_nomination]
    pending: ["Each other `pod` that waits, with its `message` and [`reasons`](messages.md#why-a-pod-waits). A reason whose `nodes` is 0 is one of the pod itself, or of planned nodes.", reasons=commands.explain.json_output:reasons_in_plain_values]
    evictions: ["The evicted pods. The `reason` is [one of the scheduler's](messages.md#why-a-pod-was-evicted), `DeviceTaint` for a `NoExecute` taint, `NodeRemoval` for a drain, or `WorkloadFailed`. Only a [preview](cli.md#previews) has the keys from `queue` on: `anyway` says whether the pod would go without the change too, and its `replacement` is `Runs` (on `newNode`), `Waits` or `Gone`.", dra_reports.listings.eviction_rows:eviction_record, commands.simulate.preview_output:_record]
    queues: The final queues, as `dra queues` prints them.
    devices: How many DRA devices there are.
    stats: The size of the simulation.
    podGroups: The final groups, as `dra gangs` prints them.
    devicePluginGPUs: How many GPUs of device plugins there are.
    faults: [The pods on faulty devices or nodes., dra_reports.listings.fault_rows:fault_records]
    volumes: ["The pods' volumes. The `state` is `Bound`, `ToBind` or `ToProvision`.", dra_reports.listings.volume_claims:VolumeRow]
    victimSearches: ["Each search for victims. `spared` counts the other pods by the reason why they stay.", dra_reports.listings.eviction_rows:VictimChoice]
    withoutNodes: ["For `--without-node`, if each pod were created again and nobody else evicted: whether it is `possible`, the `moves`, the `stuck` pods, and the needed `nodeClaims` with their hourly `price`.", simulation.without_nodes:what_if_in_plain_values, moves=simulation.without_nodes:_move]
    preview: ["For a preview, whose end the other keys describe: the simulated `seconds`, the `replaced` objects, the changed fields of Queues, and the pods at which a drain is `blocked`.", commands.simulate.preview_output:preview_in_plain_values, queueChanges=simulation.preview.queue_changes:QueueChange, blocked=commands.simulate.preview_output:_blocked]
    explanation: For `--explain`, the keys of [`dra explain`](#dra-explain).

dra explain:
  intro: It prints one object. A workload without a pending pod has only the keys of the first six rows, and `ignored`.
  from:
    - commands.explain.run:_of_pods
    - commands.explain.run:_of_missing
    - commands.explain.run:_threats
    - commands.explain.run:_risk
    - commands.explain.run:_with_history
    - commands.explain.run:_explained
    - commands.explain.run:_as_written
    - commands.explain.json_output:explanation_as_json
  nested: [ofEarlierWorkload, reason, message, remedy]
  keys:
    workload, summary: Only for a workload, its name and how many of its pods wait.
    pods: Only for a workload, each `pod` and its `outcome`. For a service, `replica` says whether it is `safe` or `preemptible`.
    missingPods: Only if its controller [creates no pods](messages.md#why-a-workload-has-no-pods), the `reason`, Kubernetes' `message` and a `remedy`.
    warnings: Only if there are any.
    evictionRisk: ["Only if pods run: their `queue`, whether any is `preemptible`, whether it `borrows` from other queues, and that as `text`.", dra_reports.listings.job_list.eviction_risks:EvictionRisk]
    evictionHistory: Only if there are any, the entries of its [EvictionRecord](record-fields.md#evictionrecord), the last one first. Those of a deleted workload of the same name have `ofEarlierWorkload`.
    pod, outcome: The pod that is explained, and its state.
    shard: In a cluster with shards, that of the pod.
    partial, condition: Only for a user of one namespace. `partial` is true, and `condition` has the `reason` and `message` that the scheduler wrote on the pod.
    devices: [What a bound pod has., commands.explain.json_output:_held]
    wait: ["The short answer. `reason` is the [reason](messages.md#why-a-pod-waits) that `dra jobs` has, and `fitsOn` names nodes that would take it now. Its `remedies` were tried. `details`, `queue` and the untried `hint` are for a user of one namespace.", dra_reports.explain.summary.wait_summary:WaitSummary, remedies=dra_reports.explain.advice:Remedy]
    reasons: [What keeps the pod from every node., commands.explain.json_output:reasons_in_plain_values]
    remedies: Hints that were not tried.
    line: ["Its position, except in a simulation. `start` is the expected start in words.", dra_reports.explain.position_rows:PositionRow]
    ignored: Unreadable run times and checkpoints, and labels that name a missing PriorityClass.
    job: ["Its job, or null.", dra_reports.explain.job_rows:JobExplanation, gang=dra_reports.explain.job_rows:GangVerdict]
    queues: Its queue with the ancestors, as `dra queues` prints them.
    volumes: ["Its volumes. The `state` is `Bound`, `Unbound` or `Missing`.", dra_reports.listings.volume_claims:VolumeRow]
    holds: [Room that is kept for it or from it., dra_reports.explain.hold_rows:HoldRow]
    domains: ["For affinity and spread, the pods by `open` and `closed` value.", dra_reports.explain.domain_rows:TermDomains]
    scores: ["The nodes that fit, the best first. `total` is null for `pack`, where lower is better.", dra_reports.explain.score_rows:ScoreGroup]
    nodes: ["Each group of equivalent nodes. Its `requests` are described [below](#a-request-in-dra-explain).", commands.explain.json_output:_group, extendedResources=commands.explain.json_output:_served]
    nearestMiss: ["The `node` that comes closest, its `reasons`, and the `changes` that would let this pod alone fit; or null.", commands.explain.json_output:_miss]
    supply: ["New nodes, or null: its `refusals`, the verdicts of `nodeClaims` and `instanceTypes`, and the `nearestMiss` with its `nodePool`, `instanceType` and `reasons`.", dra_reports.listings.instance_type_tables:supply_in_plain_values, instanceTypes=dra_reports.listings.instance_type_tables:group_in_plain_values]
    newNode: ["Beside Karpenter, `who` brings the node (`dra-scheduler`, `Karpenter` or `nobody`), and `why`.", dra_reports.explain.node_source:NodeSource]

A request in dra explain:
  intro: Each entry of `requests` says how many devices pass each test.
  from: [dra_reports.explain.request_counts:RequestCount, dra_reports.explain.request_counts:request_in_plain_values]
  nested: [place, called]
  keys:
    claim, request, deviceClass: The request.
    wanted: How many devices it asks for, or null for all.
    reachable, ofClass: The devices that the node can access, and those among them that are of the class.
    selectors: ["Each selector of the request, with the devices that are `left` after it.", dra_reports.explain.request_counts:Sieve]
    lackingCapacity, needingFeature, tainted, taken, withoutRoom, withoutCounters, available: What becomes of the devices that the last selector leaves. They add up to its `left`.
    poolNotReady: Further matching devices in pools that are incomplete or invalid.
    missing: How many devices are lacking.

dra simulate --jobs:
  intro: It prints a `JobReplay`. Times are seconds from the first arrival, and a figure that does not apply is null. For example, the mean wait of the input as given is `.runs[0].waits.all.meanSeconds`.
  from: [commands.simulate.job_replay.json_output:replay_json]
  keys:
    apiVersion, kind: The format.
    runs: The input as given, and then each comparison. A run has its changes as its `name`, and the [keys below](#a-run-in-dra-simulate-jobs).
    baseline: ["Null unless the table has starts. It has the runs `observed` (with `peakGPUs`) and `kubeLike` (with `changes`), each with a `name`, the text `about`, and `error`. That has `jobs`, `meanWaitSeconds`, `p50WaitSeconds`, `p99WaitSeconds`, `perJobSeconds` and `use`, or is null if no job can be compared.", commands.simulate.job_replay.json_output:_baseline]

A run in dra simulate jobs:
  intro: Each entry of `runs` has these keys.
  from: [commands.simulate.job_replay.json_output:_run]
  keys:
    seconds, finished, unfinished: Its length, and how many jobs did and did not finish.
    use: The part of the GPUs that was in use, from 0 to 1, `overall` and `whileWaiting`.
    gpuHours: Sums of GPU hours.
    waits: "`all`, and each entry of `bySize` and `byQueue`, has the numbers `jobs`, `meanSeconds`, `p50Seconds`, `p99Seconds` and `maxSeconds`."
    nodes: The number of nodes, their hours and their cost.
    jobs: ["Each job. `start` is its first start.", commands.simulate.job_replay.json_output:_job]
    evictions: ["Each eviction. `job` and `for` are indexes into `jobs`.", commands.simulate.job_replay.json_output:_eviction]
    failures: [Each failure of a device., commands.simulate.job_replay.json_output:_failure]
    timeline: ["Means over 500 spans. `allocated`, `present`, `waiting` and `stranded` count GPUs.", commands.simulate.job_replay.json_output:_point]

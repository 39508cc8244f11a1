# Each step applies a world in the shorthand, and says what comes of it. Every case runs with and without a restart
# before each step. `age` is in seconds. `node` are the annotations of node n, `gated` is whether it has the taint,
# `cordoned` whether it is unschedulable, `claims` are those that are left, and `failures` the counts and offerings in the status of each type.
shapes:
  - &ours {karpenter.sh/do-not-disrupt: "true", dra-scheduler.dev/protected: "true"}
  - &users {karpenter.sh/do-not-disrupt: "true"}
  - &new {types: [t, u], needs: {zone: [z1, z2]}, pods: [p], drivers: [a], delegated: true}
  - &launched
    <<: *new
    machine: m
    is: {type: t, zone: z1, capacity: on-demand}
    conditions: {Launched: "True"}
  - &registered {<<: *launched, node: n, conditions: {Launched: "True", Registered: "True"}}
  - &theirs {machine: m, node: n, conditions: {Launched: "True", Registered: "True"}}
  - &new-node {machine: m, labels: {pool: default}, status: {conditions: [{type: Ready, status: "True"}]}}
  - &dead {<<: *new-node, status: {conditions: [{type: Ready, status: Unknown}]}}
  - &gated {<<: *new-node, taints: ["dra-scheduler.dev/drivers-not-ready:NoSchedule"]}
  - &open {machine: m}
  - &published [{node: n, pool: n, devices: [a-0]}]
  - &waits {wants: [r]}
  - &runs {wants: [r], runs: n}
  - &job {runs: n, phase: Running}
  - &asks {status: {conditions: [{type: PodScheduled, status: "False", reason: Unschedulable}]}}
  - &overdue {<<: *theirs, age: 2800, spec: {resources: {requests: {cpu: "2", pods: "3"}}}}
  - &sold-out {t: {launch: [1, z1, z2]}, u: {launch: [1, z1]}}

cases:
  a node is protected from before its gate opens until its pod has ended:
    - {world: {nodeclaims: {c: *registered}, nodes: {n: *gated}, pods: {p: *waits}}, node: *ours, gated: true}
    - {world: {slices: *published}, node: *ours}
    - {world: {pods: {p: *runs, plain: {runs: n}}}, node: *ours}
    - {world: {pods: {p: {<<: *runs, phase: Succeeded}}}}
  a pod that is bound elsewhere keeps no node:
    - {world: {nodeclaims: {c: *registered}, nodes: {n: *open}, pods: {p: *waits}}, node: *ours}
    - {world: {pods: {p: {<<: *runs, runs: other}}}}
  a pod that never binds keeps its node while its gang may still gather:
    - world: {nodeclaims: {c: {<<: *registered, age: 2200, gang: g}}, nodes: {n: *open}, pods: {p: *waits}}
    - {world: {nodeclaims: {d: {<<: *new, pods: [q], gang: h}}}, claims: [c, d]}
    - {world: {nodeclaims: {e: {<<: *new, pods: [r], gang: g}}}, claims: [c, d, e], node: *ours}
    - {world: {}, gone: {pods: [p]}, claims: [c, d, e]}
  a member without devices keeps the node of its gang:
    - {world: {nodeclaims: {c: {<<: *registered, gang: g}}, nodes: {n: *open}, pods: {p: {runs: n}}}, node: *ours}
    - {world: {}, gone: {pods: [p]}}
  and so does its replacement of another name:
    - world:
        nodeclaims: {c: {<<: *registered, gang: "PodGroup default/g,PodGroup default/pg-train-u1"}}
        nodes: {n: *open}
        pods: {plain: {runs: n}, other: {runs: n, metadata: {annotations: {pod-group-name: h}}}}
    - {world: {pods: {q: {runs: n, metadata: {annotations: {pod-group-name: g}}}}}, node: *ours}
    - {world: {}, gone: {pods: [q]}}
    - world: {pods: {r: &of-job {runs: n, metadata: {ownerReferences: [{apiVersion: batch/v1, kind: Job, name: train, uid: u1, controller: true}]}}}}
      node: *ours
    - {world: {pods: {r: {<<: *of-job, phase: Succeeded}}}}
  a node of Karpenter is protected while a pod has devices on it:
    - world: {nodeclaims: {c: *theirs}, nodes: {n: *open}, pods: {monitor: {<<: *runs, daemon: d}, plain: {runs: n}}}
    - world:
        pods: {p: {runs: n, tolerates: ["karpenter.sh/disrupted:NoSchedule"], status: {extendedResourceClaimStatus: {resourceClaimName: x}}}}
      node: *ours
    - {world: {}, gone: {pods: [p]}}
  the annotation of a user stays:
    - {world: {nodeclaims: {c: *theirs}, nodes: {n: {<<: *open, metadata: {annotations: *users}}}, pods: {p: *runs}}, node: *users}
    - {world: {}, gone: {pods: [p]}, node: *users}
  and so does one that a user puts on the NodeClaim later:
    - {world: {nodeclaims: {c: *theirs}, nodes: {n: *open}, pods: {p: *runs}}, node: *ours}
    - {world: {nodeclaims: {c: {<<: *theirs, metadata: {annotations: *users}}}}, node: *ours}
    - {world: {}, gone: {pods: [p]}, node: *users}
  a user may switch the protection off:
    - world: {nodeclaims: {c: *theirs}, nodes: {n: {<<: *open, metadata: {annotations: &no {karpenter.sh/do-not-disrupt: "false"}}}}, pods: {p: *runs}}
      node: *no
  another mode lifts the protection:
    - {world: {nodeclaims: {c: *theirs}, nodes: {n: *open}, pods: {p: *runs}}, node: *ours}
    - {world: {}, mode: gate}
  the gate waits for the resources of device plugins:
    - world:
        nodeclaims: {c: {<<: *registered, metadata: {annotations: {dra-scheduler.dev/requested-resources: example.com/nic}}}}
        nodes: {n: *gated}
        slices: *published
      gated: true
    - {world: {nodes: {n: {<<: *gated, has: {example.com/nic: 1}}}}}
  a launch that Karpenter ends backs off all that it allowed:
    - {world: {nodeclaims: {c: *new}}}
    - {world: {nodeclaims: {c: {<<: *new, deleted: 0}}}, failures: *sold-out}
    - {world: {}, gone: {nodeclaims: [c]}, claims: [], failures: *sold-out}
  also if the NodeClaim is gone before anybody looks:
    - {world: {nodeclaims: {c: *new}}}
    - {world: {}, gone: {nodeclaims: [c]}, watched: true, claims: [], failures: *sold-out}
  no type is to blame while the pool is not ready:
    - {world: {pools: {default: {}}, nodeclaims: {c: {<<: *new, deleted: 0}}}}
  a launch that keeps failing ends early:
    - {world: {nodeclaims: {c: {<<: *new, age: 90}}}}
    - world: {nodeclaims: {c: {<<: *new, age: 90, status: {conditions: [{type: Launched, status: Unknown, reason: LaunchFailed}]}}}}
      claims: []
      failures: *sold-out
  a launch that nobody begins ends:
    - {world: {nodeclaims: {c: {<<: *new, age: 310}}}, claims: [], failures: *sold-out}
  a machine that does not register ends:
    - {world: {nodeclaims: {c: {<<: *launched, age: 910}}}, claims: [], failures: &absent {t: {registration: [1, z1]}}}
  it counts too if Karpenter ends it first:
    - {world: {nodeclaims: {c: {<<: *launched, age: 30, deleted: 0}}}}
    - {world: {nodeclaims: {c: {<<: *launched, age: 910, deleted: 0}}}, failures: *absent}
  a node whose driver never publishes ends:
    - world: {nodeclaims: {c: {<<: *registered, age: 910}}, nodes: {n: *gated}}
      gated: true
      claims: []
      failures: {t: {device: [1, z1]}}
  and so does one that dies before its driver:
    - {world: {nodeclaims: {c: {<<: *registered, age: 800}}, nodes: {n: *dead}}}
    - {world: {nodeclaims: {c: {<<: *registered, age: 910}}}, claims: [], failures: *absent}
  but not while Karpenter reboots it:
    - world:
        nodeclaims: {c: {<<: *registered, age: 9000, conditions: {Launched: "True", Registered: "True", Rebooting: "True"}}}
        nodes: {n: *dead}
  nor under a job:
    - world: {nodeclaims: {c: {<<: *registered, age: 910}}, nodes: {n: *dead}, pods: {job: *job}}
      node: {dra-scheduler.dev/given-up: "true"}
      failures: *absent
    - {world: {}, gone: {pods: [job]}, mode: karpenter, node: {dra-scheduler.dev/given-up: "true"}, claims: [], failures: *absent}
  a node whose missing devices come takes its failure back:
    - world:
        types: {t: {devices: {a: 2}, zones: [z1, z2, z3]}}
        nodeclaims: {c: {<<: *registered, conditions: {Launched: "True", Registered: "True", Initialized: "True"}}}
        nodes: {n: *open}
        slices: *published
      node: {dra-scheduler.dev/lacked-devices: "true"}
      failures: {t: {device: [1, z1]}}
    - {world: {slices: [{node: n, pool: n, devices: [a-0, a-1]}]}}
  a NodeClaim of Karpenter ends only for a pod of ours that it would take, and only where we create NodeClaims:
    - {world: {nodeclaims: {c: *overdue}, nodes: {n: *dead}, pods: {large: {<<: *asks, cpu: 3}, other: {<<: *asks, spec: {schedulerName: other}}}}}
    - {world: {pods: {p: *asks}}, mode: gate}
    - {world: {}, mode: own, claims: []}
  it ends for a pod that fits the machine, whatever was requested:
    - world:
        nodeclaims: {c: {<<: *overdue, is: {zone: z1}, status: {allocatable: {cpu: "4"}}}}
        nodes: {n: *dead}
        pods: {large: {<<: *asks, cpu: 5}, elsewhere: {<<: *asks, spec: {nodeSelector: {topology.kubernetes.io/zone: z2}}}}
    - {world: {pods: {p: {<<: *asks, cpu: 3}}}, mode: own, claims: []}
  it stays if somebody has cordoned its node:
    - {world: {nodeclaims: {c: *overdue}, nodes: {n: {<<: *dead, closed: true}}, pods: {p: *asks}}, cordoned: true}
  or has forbidden its repair:
    - world:
        nodeclaims: {c: *overdue}
        nodes: {n: {<<: *dead, metadata: {annotations: &as-it-is {karpenter.sh/do-not-repair: "true"}}}}
        pods: {p: *asks}
      node: *as-it-is
  under a job its node is cordoned instead, until it has recovered:
    - world: {nodeclaims: {c: *overdue}, nodes: {n: *dead}, pods: {job: *job, p: *asks}}
      node: &cordoned {dra-scheduler.dev/given-up: cordoned}
      cordoned: true
    - {world: {nodes: {n: {<<: *new-node, closed: true, metadata: {annotations: *cordoned}}}}}
  it has more time than ours:
    - {world: {nodeclaims: {c: {<<: *registered, age: 910, delegated: false, spec: {resources: {requests: {cpu: "2", pods: "3"}}}}, d: {types: [t], age: 910}}, nodes: {n: *gated}, pods: {q: *asks}}, gated: true, claims: [c, d]}
  a good node ends the row of failures:
    - {world: {types: {t: {status: {launchFailures: 3, launchRetryAfter: "2020-01-01T00:00:00Z"}}}}, claims: [], failures: {t: {launch: [3]}}}
    - {world: {nodeclaims: {c: *registered}, nodes: {n: *open}}}
  a node on which Karpenter waits for a resource of DRA is finished when its pod has ended:
    - world:
        nodeclaims:
          c: &stuck
            machine: m
            node: n
            spec: {resources: {requests: {nvidia.com/gpu: "1"}}}
            status: {conditions: [{type: Registered, status: "True", lastTransitionTime: "2999-01-01T00:00:00Z"}, &waiting {type: Initialized, status: Unknown, reason: ResourceNotRegistered}]}
        classes: &serving {a: {extendedResourceName: nvidia.com/gpu}}
        nodes: {n: &unfinished {machine: m, labels: {karpenter.sh/nodepool: default}}}
        slices: *published
      mode: gate
    - world: {pods: {p: &served {runs: n, asks: {nvidia.com/gpu: 1}, status: {extendedResourceClaimStatus: {resourceClaimName: x}}}}}
      watched: true
    - {world: {}, gone: {pods: [p]}, watched: true, finished: [c]}
  one that nobody was seen to use is finished after the gate's deadline, if the resource's driver has published:
    - world:
        classes: *serving
        nodeclaims: {c: &old {<<: *stuck, status: {conditions: [{type: Registered, status: "True", lastTransitionTime: "2020-01-01T00:00:00Z"}, *waiting]}}}
        nodes: {n: *unfinished}
    - {world: {pods: {plain: {runs: n}, monitor: {runs: n, daemon: d}}}}
    - {world: {slices: *published}}
    - {world: {}, gone: {pods: [plain]}, finished: [c]}
  a node that was given up and that no scheduler removes is closed, and goes when all binds have ended:
    - world:
        nodeclaims:
          c: &handed-over
            <<: *theirs
            metadata:
              annotations:
                dra-scheduler.dev/disruption: '{"reason": "Unfit", "message": "", "since": "2020-01-01T00:00:00Z", "nodeClaims": ["c"]}'
        nodes: {n: *open}
      mode: gate
    - {world: {}, mode: own, gated: true}
    - world: {nodes: {n: &long-closed {<<: *open, spec: {taints: [{key: dra-scheduler.dev/unfit, effect: NoSchedule, timeAdded: "2020-01-01T01:00:00Z"}]}}}}
      gated: true
      claims: []
  but it is opened again for a pod that has come:
    - {world: {nodeclaims: {c: *handed-over}, nodes: {n: *long-closed}, pods: {late: {runs: n}}}, mode: own}

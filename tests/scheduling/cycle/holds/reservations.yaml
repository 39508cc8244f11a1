# Each case has a world in the shorthand of tests/support/dra_builders, and steps. Without `nodes` there are a and b
# with two GPUs each. `limit` of a pod is its activeDeadlineSeconds and `takes` its estimate, both in minutes.
#
# Steps: `wait` minutes, `add` or `change` a part of the world, `end` or `delete` pods, `remove` a node.
# Then the step's expectations: `reserved` is every reserved node with its job, `started` the pods that the step
# started with their nodes (none if left out), and `says` parts of messages. Nobody is evicted unless `evicts` says so.

a gang reserves after 15 minutes, and starts before a later pod:
  pods: &busy
    x: {gpus: 1, runs: a, started: 0, limit: 60}
    y: {gpus: 1, runs: b, started: 0, limit: 120}
    m: &member {gpus: 2, group: g, count: 2}
  groups: &gang {g: {min: 2}}
  steps:
    - {wait: 14, reserved: {}}
    - {wait: 1, reserved: {a: g, b: g}, says: {m-00: "room on a, b is reserved for it, and is expected to be free by"}}
    - {add: {pods: {late: {gpus: 1}}}, says: {late: "on 2: reserved for PodGroup default/g, except for jobs that end by"}}
    - {end: [x], reserved: {a: g, b: g}}
    - {end: [y], started: {m-00: a, m-01: b}, reserved: {}}

only jobs that end in time are lent the room:
  pods: *busy
  groups: *gang
  steps:
    - &reserves {wait: 15, reserved: {a: g, b: g}}
    - {add: {pods: {long: {gpus: 1, limit: 106}, unsure: {gpus: 1, takes: 106}}}}
    - {add: {pods: {short: {gpus: 1, limit: 104}, brief: {gpus: 1, takes: 30}}}, started: {short: "*", brief: "*"}}
    - {end: [x, y, brief], reserved: {a: g, b: g}}
    - {end: [short], started: {m-00: "*", m-01: "*"}}

only minutes are lent while no end is known:
  pods: &endless {x: {gpus: 1, runs: a}, y: {gpus: 1, runs: b}, m: *member}
  groups: *gang
  steps:
    - {wait: 15, reserved: {a: g, b: g}, says: {m-00: "at an unknown time"}}
    - {add: {pods: {long: {gpus: 1, limit: 11}, unsure: {gpus: 1, takes: 1}}}, says: {long: "reserved for PodGroup default/g"}}
    - {end: [unsure], add: {pods: {short: {gpus: 1, limit: 10}}}, started: {short: "*"}}
    - {end: [x, y], reserved: {a: g, b: g}}
    - {add: {pods: {next: {gpus: 1, limit: 10}}}}
    - {end: [short], started: {m-00: "*", m-01: "*"}}

a lone pod reserves the node that is free first, and takes one that is free sooner:
  pods: &lone
    x: {gpus: 1, runs: a, started: 0, limit: 120}
    y: {gpus: 1, runs: b, started: 0, limit: 60}
    big: {gpus: 2}
  steps:
    - &big {wait: 15, reserved: {b: big}}
    - {end: [x], started: {big: a}, reserved: {}}

a gang trades a node for one that has come free:
  nodes: &three {a: {gpus: 2}, b: {gpus: 2}, c: {gpus: 2}}
  pods: {<<: *busy, z: {gpus: 2, runs: c, started: 0, limit: 300}}
  groups: *gang
  steps:
    - *reserves
    - {add: {pods: {late: {gpus: 1}}}}
    - {end: [z], reserved: {a: g, c: g}, started: {late: b}}

the reservation outlasts a pod whose claim is deallocated later:
  pods: *busy
  groups: *gang
  restarts: [never, replayed]
  steps:
    - *reserves
    - {add: {pods: {late: {gpus: 1}}}}
    - {delete: [x], reserved: {a: g, b: g}}
    - {wait: 1, reserved: {a: g, b: g}}

the next in line reserves before later jobs have their turns:
  nodes: *three
  pods:
    x: {gpus: 2, runs: a, started: 0, limit: 60}
    y: {gpus: 2, runs: b, started: 0, limit: 90}
    z: {gpus: 1, runs: {c: 2}, started: 0, limit: 70}
    big1: {gpus: 2}
    big2: {gpus: 2}
    small: {gpus: 1}
  steps:
    - {wait: 15, reserved: {a: big1}}
    - {end: [x, z-c-0], started: {big1: a}, reserved: {c: big2}}

what the job leaves over stays open:
  nodes: {a: {gpus: 2, cpu: 8}}
  slices: [{name: nics, driver: b, pool: nics, node: a, devices: [nic]}]
  pods: {x: {gpus: 1, runs: a, cpu: 1}, big: {gpus: 2, cpu: 5}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {net: {wants: [{name: r, class: b}], cpu: 2}}}, started: {net: a}}
    - {add: {pods: {web: {cpu: 2}}}, says: {web: reserved for Pod default/big}}
    - {add: {pods: {agent: {cpu: 1}}}, started: {agent: a}}
    - {end: [x], started: {big: a}}

devices of a plugin are reserved too:
  nodes: {a: {has: {nvidia.com/gpu: 2}}}
  pods: {x: {gpus: 1, by: plugin, runs: a}, big: {gpus: 2, by: plugin}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {late: {gpus: 1, by: plugin}}}}
    - {end: [x], started: {big: a}}

shares of a device, which counting cannot judge:
  nodes: {a: {}, b: {}}
  slices:
    - {name: a, pool: a, node: a, devices: [{name: g, shared: true, has: {memory: "10"}}]}
    - {name: b, pool: b, node: b, devices: [{name: g, shared: true, has: {memory: "10"}}]}
  steps:
    - {add: {pods: {x: {wants: [{name: r, takes: {memory: "6"}}], limit: 90}}}, started: {x: a}}
    - {add: {pods: {y: {wants: [{name: r, takes: {memory: "6"}}], limit: 60}}}, started: {y: b}}
    - {add: {pods: {big: {wants: [{name: r, takes: {memory: "9"}}]}}}}
    - *big
    - {end: [y], started: {big: b}, reserved: {}}

a higher priority passes, and the job looks elsewhere:
  pods: *lone
  steps:
    - *big
    - {add: {pods: {vip: {gpus: 1, priority: 5, limit: 600, selector: {kubernetes.io/hostname: b}}}}, started: {vip: b}, reserved: {a: big}}

a higher priority takes the reservation over:
  pods: *lone
  steps:
    - *big
    - {add: {pods: {vip: {gpus: 2, priority: 5, spec: {preemptionPolicy: Never}}}}}
    - {wait: 15, reserved: {b: vip}}
    - {end: [y], started: {vip: b}, reserved: {a: big}}

a preemptor passes:
  nodes: &one {a: {gpus: 2}}
  pods: {x: {gpus: 1, runs: a}, big: {gpus: 2}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {vip: {gpus: 2, priority: 5}}}, evicts: [x]}
    - {end: [x], started: {vip: a}}

a new priority counts:
  priorities: {high: 5}
  pods: {<<: *endless, big: {gpus: 2, group: h, spec: {preemptionPolicy: Never}}}
  groups: {g: {min: 2, metadata: {creationTimestamp: "2029-01-01T00:00:00Z"}}, h: {min: 1}}
  steps:
    - *reserves
    - {change: {groups: {h: {min: 1, spec: {priorityClassName: high}}}}, reserved: {a: h}}

a job that can never fit holds up nobody:
  pods: {<<: *lone, aaa: {gpus: 3}, aab: {gpus: 2, selector: {model: none}}}
  steps: [*big, {wait: 30, reserved: {b: big}}]

only nodes that the job can use:
  nodes: {a: {gpus: 2}, b: {gpus: 2, taints: ["x=y:NoSchedule"]}}
  pods: *lone
  steps: [{wait: 15, reserved: {a: big}}]

a gang reserves within one rack:
  nodes:
    a: {gpus: 2, labels: {rack: r1}}
    b: {gpus: 2, labels: {rack: r1}}
    c: {gpus: 2, labels: {rack: r2}}
    d: {gpus: 2, labels: {rack: r2}}
  topologies: {default: {levels: [rack]}}
  pods: {<<: *busy, z: {gpus: 1, runs: d, started: 0, limit: 200}}
  groups: {g: {min: 2, required: rack}}
  steps: [*reserves]

other hardware is reserved side by side:
  nodes: {a: {gpus: 2, labels: {model: old}}, b: {gpus: 2, labels: {model: new}}, c: {gpus: 2, labels: {model: old}}}
  pods:
    x: {gpus: 1, runs: {a: 1, b: 1, c: 1}}
    p1: {gpus: 2, selector: {model: old}}
    p2: {gpus: 2, selector: {model: old}}
    p3: {gpus: 2}
    p4: {gpus: 2, selector: {model: new}}
  steps: [{wait: 15, reserved: {a: p1, b: p4}}]

a cordoned or lost node is replaced, until the job cannot fit:
  nodes: *three
  pods: {<<: *busy, z: {gpus: 2, runs: c, started: 0, limit: 300}}
  groups: *gang
  steps:
    - *reserves
    - {change: {nodes: {a: {gpus: 2, closed: true}}}, reserved: {b: g, c: g}}
    - {add: {pods: {late: {gpus: 1}}}}
    - {remove: c, reserved: {}, started: {late: b}}

a deleted job leaves nothing:
  pods: *busy
  groups: *gang
  steps:
    - *reserves
    - {add: {pods: {late: {gpus: 1}}}}
    - {end: [m-00, m-01], reserved: {}, started: {late: "*"}}

a gang that lacks a pod reserves nothing:
  pods: *busy
  groups: *gang
  steps: [*reserves, {end: [m-01], reserved: {}}]

a gang that is scaled down keeps what it needs:
  pods: *busy
  groups: *gang
  steps: [*reserves, {change: {groups: {g: {min: 1}}}, reserved: {a: g}}]

a service is not awaited:
  objects:
    web: {apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: web, namespace: default, uid: web}, spec: {replicas: 1}}
  pods:
    x: {gpus: 1, runs: a, metadata: {ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web, uid: web, controller: true}]}}
    y: {gpus: 1, runs: {b: 2}}
    m: *member
    zbig: {gpus: 2}
  groups: *gang
  steps: [{wait: 15, reserved: {b: zbig}}]

pods that do not end are given up on, until they end:
  pods: *endless
  groups: *gang
  restarts: [never, replayed]
  steps:
    - *reserves
    - {add: {pods: {late: {gpus: 1}}}}
    - {wait: 719, reserved: {a: g, b: g}}
    - {wait: 2, reserved: {}, started: {late: "*"}}
    - {end: [x, y]}
    - *reserves

a shorter estimate on the group of an awaited pod ends the lending sooner:
  nodes: *one
  pods: {x: {gpus: 1, runs: a, started: 0, group: h}, big: {gpus: 2}}
  groups: {h: {min: 1, metadata: {annotations: {dra-scheduler.dev/expected-run-time: 30d}}}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {change: {groups: {h: {min: 1, metadata: {annotations: {dra-scheduler.dev/expected-run-time: 1h}, creationTimestamp: "2029-12-31T23:59:50Z"}}}}}
    - {add: {pods: {long: {gpus: 1, limit: 600}}}, says: {long: reserved for Pod default/big}}

an estimate that is overrun keeps the room, and lends it no more:
  pods: {x: {gpus: 1, runs: a, started: 0, takes: 30, limit: 600}, y: {gpus: 2, runs: b, started: 0, limit: 100}, big: {gpus: 2}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {wait: 20, reserved: {a: big}}
    - {add: {pods: {short: {gpus: 1, takes: 1}}}}
    - {wait: 45, reserved: {b: big}, started: {short: a}}

a job above its share keeps out only jobs that are above theirs:
  nodes: {a: {gpus: 4}}
  quotas: {q: 2, r: 1, s: 1}
  pods: {x: {gpus: 1, runs: a, queue: s, is: non-preemptible}, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {own: {gpus: 3, queue: q}, greedy: {gpus: 2, queue: s}}}}
    - {add: {pods: {modest: {gpus: 1, queue: r}}}, started: {modest: a}}

a job that only its limit keeps waiting reserves nothing:
  quotas: {q: {quota: 2, limit: 2}}
  pods: {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 2, queue: q}, huge: {gpus: 2, queue: q, group: g, count: 2}}
  groups: {g: {min: 2, queue: q}}
  steps: [{wait: 60, reserved: {}}]

a running gang gets its lost member back:
  nodes: *one
  pods: {m: {gpus: 1, group: g, runs: {a: 2}}, big: {gpus: 2}}
  groups: *gang
  steps:
    - {wait: 15, reserved: {a: big}}
    - {end: [m-a-0]}
    - {add: {pods: {again: {gpus: 1, group: g}}}, started: {again: a}, reserved: {a: big}}

a gang that is kept out is told for whom:
  nodes: {a: {gpus: 4}, b: {gpus: 1}}
  pods: {x: {gpus: 1, runs: a}, big: {gpus: 4}}
  groups: *gang
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {m: {gpus: 1, group: g, count: 2}}}, says: {m-00: reserved for Pod default/big}}

the setting turns it off:
  seconds: -1
  pods: *lone
  steps: [{wait: 600, reserved: {}}]

a limit of a year keeps room idle no longer than no limit does:
  nodes: {a: {gpus: 2}}
  pods: {notebook: {gpus: 1, runs: a, started: 0, limit: 525600}, big: {gpus: 2}}
  steps:
    - {wait: 15, reserved: {a: big}, says: {big: "at an unknown time"}}
    - {add: {pods: {small: {gpus: 1}}}}
    - {wait: 721, reserved: {}, started: {small: a}}

room in a queue's limit is reserved and lent, and the free nodes stay open:
  nodes: &wide {a: {gpus: 8}}
  quotas: &limited {q: {quota: 0, limit: 4}, other: 4}
  pods: &at-limit
    x: {gpus: 1, runs: a, started: 0, limit: 60, queue: q}
    big: {gpus: 4, queue: q}
  steps:
    - {wait: 15, reserved: {}, says: {big: "room in its queue is reserved for it, and is expected to be free by"}}
    - add: {pods: {long: {gpus: 1, limit: 50, queue: q}}}
      says: {long: "limit of queue q is reserved for Pod default/big, except for jobs that end by"}
    - {add: {pods: {short: {gpus: 1, limit: 30, queue: q}}}, started: {short: a}}
    - {add: {pods: {guest: {gpus: 4, queue: other}}}, started: {guest: a}}
    - {end: [x]}
    - {end: [short], started: {big: a}}
    - {end: [big], started: {long: a}}

room in a queue is free again when its job is deleted:
  nodes: *wide
  quotas: *limited
  pods: *at-limit
  steps:
    - {wait: 15}
    - {add: {pods: {long: {gpus: 1, queue: q}}}}
    - {delete: [big], started: {long: a}}

what the job leaves of a limit stays open:
  nodes: *wide
  quotas: *limited
  pods:
    x: {gpus: 2, runs: a, started: 0, limit: 60, queue: q}
    big: {gpus: 3, queue: q}
  steps:
    - {wait: 15}
    - {add: {pods: {first: {gpus: 1, queue: q}}}, started: {first: a}}
    - {add: {pods: {second: {gpus: 1, queue: q}}}, says: {second: "reserved for Pod default/big"}}
    - {end: [x], started: {big: a}}

room in the quota is reserved for a non-preemptible job that is within it:
  nodes: {a: {gpus: 4}, b: {gpus: 2}}
  quotas: {q: 4, r: 1}
  pods:
    x: {gpus: 1, runs: a, queue: r, is: non-preemptible}
    big: {gpus: 4, queue: q, is: non-preemptible}
  steps:
    - {wait: 15, says: {big: "at an unknown time"}}
    - {add: {pods: {small: {gpus: 1, queue: q, is: non-preemptible}}}, says: {small: "pods of queue q is reserved"}}
    - {end: [x], started: {big: a}}

two jobs below one limit do not keep each other out:
  nodes: *wide
  quotas: {top: {quota: 8, limit: 4}, q: {quota: 4, parent: top}, r: {quota: 4, parent: top}}
  pods:
    x: {gpus: 1, runs: a, queue: q}
    big: {gpus: 4, queue: q}
  steps:
    - {wait: 15}
    - {add: {pods: {next: {gpus: 4, queue: r}}}, wait: 16}
    - {end: [x], started: {big: a}}
    - {end: [big], started: {next: a}}

a job that waits for nodes keeps its room in the limit:
  nodes: {a: {gpus: 4}, b: {gpus: 1}}
  quotas: *limited
  pods:
    x: {gpus: 1, runs: a, queue: other}
    big: {gpus: 4, queue: q}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {small: {gpus: 1, queue: q}}}, says: {small: "limit of queue q is reserved"}}
    - {end: [x], started: {big: a}, reserved: {}}

a job beyond its queue's limit reserves nothing:
  nodes: *wide
  quotas: *limited
  pods: {big: {gpus: 5, queue: q}}
  steps:
    - {wait: 15}
    - {add: {pods: {small: {gpus: 1, queue: q}}}, started: {small: a}}

the devices that the job leaves over stay open:
  nodes: {a: {gpus: 4, cpu: 8}}
  pods: {x: {cpu: 4, runs: a}, big: {gpus: 2, cpu: 6}}
  groups: *gang
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {m: {gpus: 1, group: g, count: 2}}}, started: {m-00: a, m-01: a}}
    - {add: {pods: {late: {gpus: 1}}}, says: {late: reserved for Pod default/big}}
    - {end: [x], started: {big: a}}

a pod that takes a reserved device makes the job reserve another:
  nodes: {a: {gpus: 3, cpu: 8}}
  pods: {x: {cpu: 4, runs: a}, big: {gpus: 2, cpu: 6}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {vip: {gpus: 1, priority: 5}}}, started: {vip: a}}
    - {add: {pods: {late: {gpus: 1}}}}
    - {end: [x], started: {big: a}}

a device that comes free early is reserved in place of a later one:
  nodes: {a: {gpus: 3}}
  steps:
    - {add: {pods: {soon: {gpus: 1, limit: 60}, later: {gpus: 1, limit: 120}, early: {gpus: 1, limit: 600}}}, started: {soon: a, later: a, early: a}}
    - {add: {pods: {big: {gpus: 2}}}}
    - {wait: 15, reserved: {a: big}}
    - {end: [early], wait: 1}
    - {add: {pods: {long: {gpus: 1}}}, says: {long: reserved for Pod default/big}}
    - {end: [soon], started: {big: a}}

the shares that the job leaves over stay open:
  nodes: {a: {}}
  slices: [{name: a, pool: a, node: a, devices: [{name: g, shared: true, has: {memory: "10"}}, {name: h, shared: true, has: {memory: "10"}}]}]
  steps:
    - {add: {pods: {x: {wants: [{name: r, takes: {memory: "6"}}], limit: 60}}}, started: {x: a}}
    - {add: {pods: {y: {wants: [{name: r, takes: {memory: "6"}}], limit: 90}}}, started: {y: a}}
    - {add: {pods: {big: {wants: [{name: r, takes: {memory: "9"}}]}}}}
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {four: {wants: [{name: r, takes: {memory: "4"}}]}}}, started: {four: a}}
    - {add: {pods: {two: {wants: [{name: r, takes: {memory: "2"}}]}}}, says: {two: reserved for Pod default/big}}
    - {add: {pods: {one: {wants: [{name: r, takes: {memory: "1"}}]}}}, started: {one: a}}
    - {end: [x], started: {big: a}}

the room is lent to a lower priority, and taken back when the rest is free:
  nodes: *one
  pods: {x: {gpus: 1, runs: a, priority: 5, started: 0, limit: 60}, big: {gpus: 2, priority: 5}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {low: {gpus: 1, limit: 600}}}, started: {low: a}}
    - {add: {pods: {peer: {gpus: 1, priority: 5, limit: 300, spec: {preemptionPolicy: Never}}}}, reserved: {a: big}}
    - {end: [x], evicts: [low]}
    - {end: [low], started: {big: a}}

a pod is lent room for eviction only if no other node takes it:
  nodes: &beside {a: {gpus: 4}, b: {gpus: 3}}
  pods: &awaits {x: {gpus: 2, runs: a, started: 0, limit: 60, priority: 5}, big: {gpus: 4, priority: 5}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {short: {gpus: 1, limit: 20}}}, started: {short: a}}
    - {add: {pods: {first: {gpus: 1}}}, started: {first: b}}
    - {add: {pods: {second: {gpus: 2}}}, started: {second: b}}
    - {add: {pods: {last: {gpus: 1}}}, started: {last: a}}
    - {end: [x, short], evicts: [last]}

a gang is lent room for eviction only if it fits nowhere else:
  nodes: *beside
  pods: *awaits
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {groups: {g: {min: 2}}, pods: {m: {gpus: 1, group: g, count: 2}}}, started: {m-00: b, m-01: b}}
    - {add: {groups: {h: {min: 2}}, pods: {n: {gpus: 1, group: h, count: 2}}}, started: {n-00: "*", n-01: "*"}}
    - {end: [x], evicts: [n-00, n-01]}

a gang takes an emptier rack instead of room that is lent for eviction:
  nodes: {a: {gpus: 4, labels: {rack: r1}}, b: {gpus: 3, labels: {rack: r2}}}
  pods: *awaits
  steps:
    - {wait: 15, reserved: {a: big}}
    - add: {groups: {g: {min: 2, required: rack, topology: ""}}, pods: {m: {gpus: 1, group: g, count: 2}}}
      started: {m-00: b, m-01: b}

room in a limit is lent to a lower priority too:
  quotas: {q: {quota: 2, limit: 2}}
  pods: {x: {gpus: 1, runs: a, priority: 5, queue: q, started: 0, limit: 60}, big: {gpus: 2, priority: 5, queue: q}}
  steps:
    - {wait: 15}
    - {add: {pods: {low: {gpus: 1, limit: 600, queue: q}}}, started: {low: "*"}}
    - {wait: 1, says: {big: "free by 2030-01-01T01:59:50Z"}}
    - {end: [x], evicts: [low]}
    - {end: [low], started: {big: "*"}}

a job that fails to take its room back lends no more:
  restarts: [never, replayed]  # a new leader finds it out anew
  nodes: {a: {gpus: 3}, b: {gpus: 1}}
  objects:
    budget: {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: b, namespace: default}, spec: {selector: {matchLabels: {app: db}}}}
  groups: *gang
  pods:
    x: {gpus: 2, runs: a, priority: 5, started: 0, limit: 60}
    low: {gpus: 1, runs: a, group: g}
    db: {gpus: 1, runs: b, group: g, metadata: {labels: {app: db}}}
    big: {gpus: 3, priority: 5}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {end: [x], reserved: {a: big}}
    - {add: {pods: {late: {gpus: 1}}}, says: {late: reserved for Pod default/big}}
    - {end: [low], started: {big: a}}

a job has not failed to take its room back while a new node is tried first:
  nodes: *one
  quotas: {q: 8, r: 8}
  pools: {default: {}}
  types: {t: {}}
  pods: {x: {gpus: 1, runs: a, priority: 5, queue: q, started: 0, limit: 60}, big: {gpus: 2, priority: 5, queue: q}}
  steps:
    - {wait: 16, reserved: {a: big}}
    - {add: {pods: {low: {gpus: 1, limit: 600, queue: q}}}, started: {low: a}}
    - {add: {pods: {late: {gpus: 1, queue: r}}}, wait: 1}
    - {end: [x], add: {types: {u: {}}}, wait: 0.2, evicts: [low]}
    - {end: [low], started: {big: a}}

a job that may not evict lends nothing:
  nodes: *one
  pods: {x: {gpus: 1, runs: a, priority: 5}, big: {gpus: 2, priority: 5, spec: {preemptionPolicy: Never}}}
  steps: [{wait: 15, reserved: {a: big}}, {add: {pods: {low: {gpus: 1}}}}]

nothing is lent with eviction off:
  eviction: "off"
  nodes: *one
  pods: {x: {gpus: 1, runs: a, priority: 5}, big: {gpus: 2, priority: 5}}
  steps: [{wait: 15, reserved: {a: big}}, {add: {pods: {low: {gpus: 1}}}}]

nothing is lent to a pod that is not preemptible or has a budget:
  nodes: *one
  quotas: {q: 4}
  objects:
    budget: {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: b, namespace: default}, spec: {selector: {matchLabels: {app: db}}}}
  pods: {x: {gpus: 1, runs: a, priority: 5, queue: q}, big: {gpus: 2, priority: 5, queue: q}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {fixed: {gpus: 1, queue: q, is: non-preemptible}, db: {gpus: 1, queue: q, metadata: {labels: {app: db}}}}}}
    - {add: {pods: {low: {gpus: 1, queue: q}}}, started: {low: a}}

the room is lent to a queue without quota, and reclaimed:
  nodes: *one
  quotas: {q: 3, r: 0}
  pods: &owned {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 2, queue: q}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {guest: {gpus: 1, queue: r}}}, started: {guest: a}}
    - {end: [x], evicts: [guest]}
    - {end: [guest], started: {big: a}}

priority gives no right over another queue, and nothing is lent for a minimum runtime:
  nodes: *one
  quotas: {q: 3}
  objects:
    r: {apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: r}, spec: {reclaimMinRuntime: 2h, resources: {gpu: {quota: 0, limit: -1}}}}
  pods: *owned
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {guest: {gpus: 1, queue: r, priority: 5}}}, says: {guest: reserved for Pod default/big}}
    - {end: [x], started: {big: a}}

a reservation that another queue keeps passing is given up:
  nodes: {a: {gpus: 4}}
  quotas: {q: 0, r: 2}
  pods: {x: {gpus: 1, runs: a, queue: r}, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {own: {gpus: 1, queue: q}, p1: {gpus: 1, queue: r}}}, started: {p1: a}}
    - {end: [x], add: {pods: {p2: {gpus: 1, queue: r}}}, started: {p2: a}, reserved: {a: big}}
    - {end: [p1], add: {pods: {p3: {gpus: 1, queue: r}}}, started: {p3: a, own: a}, reserved: {}}

a job that another queue has passed keeps its quota:
  nodes: {a: {gpus: 4}, b: {gpus: 1, labels: {small: "yes"}}}
  quotas: {q: 4, r: 1}
  pods: {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {early: {gpus: 1, queue: q}}}, started: {early: b}}
    - {add: {pods: {guest: {gpus: 1, queue: r}}}, started: {guest: a}}
    - {end: [early, x]}
    - {add: {pods: {late: {gpus: 1, queue: q}}}, says: {late: "room in the gpu quota of queue q is reserved for Pod default/big"}}
    - {end: [guest], started: {big: a, late: b}}

with its quota kept beside an idle node, a job is not passed again:
  nodes: &idle {a: {gpus: 4}, b: {gpus: 1}}
  quotas: {q: 4, r: 1}
  pods: &passed {x: {gpus: 1, runs: a, queue: q, priority: 5}, big: {gpus: 4, queue: q, priority: 5}}
  steps:
    - &for-big {wait: 15, reserved: {a: big}}
    - &passes {add: {pods: {first: {gpus: 1, queue: r, selector: {kubernetes.io/hostname: a}}}}, started: {first: a}}
    - {end: [x]}
    - {add: {pods: {late: {gpus: 1, queue: q, priority: 5}}}, says: {late: quota of queue q is reserved}}
    - {add: {pods: {next: {gpus: 1, queue: r}}}, end: [first], started: {big: a, next: b}}

it is passed again if a later job has taken that quota on the idle node:
  nodes: *idle
  quotas: {q: 4, r: 1}
  pods: *passed
  steps:
    - *for-big
    - *passes
    - &takes {add: {pods: {late: {gpus: 1, queue: q, priority: 5, runs: b}}}}
    - &again {add: {pods: {next: {gpus: 1, queue: r}}}, end: [x, first], started: {next: a}}

a job that has been passed still evicts a service of its queue:
  nodes: *idle
  quotas: {q: 4, r: 1}
  pods: *passed
  steps:
    - *for-big
    - &serves {add: {pods: {web: {gpus: 1, queue: q, moves: true, selector: {kubernetes.io/hostname: a}}}}, started: {web: a}}
    - *passes
    - {add: {pods: {next: {gpus: 1, queue: r}}}, end: [x, first], evicts: [web], started: {next: b}}
    - {end: [web], started: {big: a}}

that job is passed again too if a later one has taken its quota:
  nodes: *idle
  quotas: {q: 4, r: 1}
  pods: *passed
  steps: [*for-big, *serves, *passes, *takes, *again]

nothing is lent to a gang that is above its quota only as a whole:
  nodes: {a: {gpus: 4}}
  quotas: {q: 4, r: 1}
  groups: {g: {min: 3, queue: r}}
  pods: {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {m: {gpus: 1, group: g, count: 3}}}, says: {m-00: reserved for Pod default/big}}
    - {end: [x], started: {big: a}}

if such a gang runs, its last member is within the quota and delays the job:
  nodes: {a: {gpus: 4}}
  quotas: {q: 4, r: 1}
  groups: {g: {min: 3, queue: r}}
  pods: {x: {gpus: 1, runs: a, queue: q}, m: {gpus: 1, group: g, runs: {a: 3}}, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {end: [m-a-0, m-a-1]}
    - {end: [x], wait: 60}
    - {end: [m-a-2], started: {big: a}}

a kept quota is lent until the nodes are free, and keeps out no job within its own:
  nodes: {a: {gpus: 4}, b: {gpus: 1}}
  quotas: {q: 4, r: 2}
  pods: {x: {gpus: 1, runs: a, queue: q, started: 0, limit: 60}, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {own: {gpus: 1, queue: q, limit: 30}}}, started: {own: "*"}}
    - {add: {pods: {guest: {gpus: 1, queue: r, limit: 600, selector: &on-a {kubernetes.io/hostname: a}}}}, started: {guest: a}}
    - {end: [x, own]}
    - {add: {pods: {short: {gpus: 1, queue: q, limit: 300}}}, started: {short: "*"}}
    - {add: {pods: {next: {gpus: 1, queue: r, selector: *on-a}}}, started: {next: a}}

old pods are awaited if they have passed the job:
  nodes: {a: {gpus: 2}}
  pods: {old: {gpus: 1, runs: a, started: 400000}, big: {gpus: 2}}
  steps:
    - {wait: 60, reserved: {}}
    - {add: {pods: {later: {gpus: 1}}}, started: {later: a}}
    - {wait: 5000}
    - {end: [old], wait: 16, reserved: {a: big}}

an executor does not await its own driver:
  nodes: {a: {gpus: 1}, b: {gpus: 1}}
  pods:
    driver: {gpus: 1, runs: a, started: 0, limit: 60, labels: {spark-app-selector: app, spark-role: driver}}
    x: {gpus: 1, runs: b, started: 0, limit: 120}
    child: {gpus: 1, labels: {spark-app-selector: app, spark-role: executor}}
  steps:
    - {wait: 15, reserved: {b: app}}

an executor passes the room that is reserved in its queue:
  nodes: *wide
  quotas: *limited
  pods:
    driver: {gpus: 1, runs: a, queue: q, metadata: {labels: {spark-app-selector: app, spark-role: driver}}}
    big: {gpus: 4, queue: q}
  steps:
    - {wait: 15}
    - {add: {pods: {small: {gpus: 1, queue: q}}}, says: {small: "limit of queue q is reserved"}}
    - add: {pods: {child: {gpus: 1, queue: q, metadata: {labels: {spark-app-selector: app, spark-role: executor}}}}}
      started: {child: a}
    - {end: [child, driver], started: {big: a}}

a job keeps its quota from later borrowers if it can then reclaim:
  nodes: &roomy {a: {gpus: 4}, b: {gpus: 3}}
  quotas: {q: 4, r: 0}
  pods:
    guest: {gpus: 1, runs: a, queue: r, started: 0, limit: 6000}
    x: &drip {gpus: 1, runs: a, queue: q, started: 0, limit: 60}
    big: {gpus: 4, queue: q}
  steps: &reclaims
    - {wait: 5}
    - &second {add: {pods: {y: {gpus: 1, queue: q, limit: 60}}}, started: {y: a}, wait: 11}
    - {add: {pods: {z: {gpus: 3, queue: q, limit: 60}}}, says: {z: "reserved for Pod default/big"}}
    - {add: {pods: {short: {gpus: 3, queue: q, limit: 20}}}, started: {short: b}}
    - {end: [x, y, short], evicts: [guest], started: {z: b}}
    - {end: [guest], started: {big: a}}

it does so too if the borrower never ends:
  nodes: *roomy
  quotas: {q: 4, r: 0}
  pods: {guest: {gpus: 1, runs: a, queue: r, started: 4000000}, x: *drip, big: {gpus: 4, queue: q}}
  steps: *reclaims

a later job within the quota takes it all the same:
  nodes: &shared {a: {gpus: 4}}
  quotas: {q: 4, r: 0}
  pods: {guest: {gpus: 1, runs: a, queue: r, started: 4000000}, x: *drip, big: {gpus: 4, queue: q}}
  steps: [{wait: 5}, *second, {add: {pods: {z: {gpus: 1, queue: q, limit: 60}}}, started: {z: a}}]

a job keeps no quota that would be of no use:
  nodes: *roomy
  quotas: {q: 4, r: 1}
  pods: {owner: {gpus: 1, runs: a, queue: r, started: 0, limit: 6000}, x: *drip, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 5}
    - *second
    - {add: {pods: {z: {gpus: 3, queue: q, limit: 60}}}, started: {z: b}}

a job keeps its quota if it then passes the reservation of a borrower:
  nodes: {a: {gpus: 4}, b: {gpus: 4}}
  quotas: {q: 4, r: 4}
  eviction: "off"
  groups: {g: {min: 2, queue: r}}
  pods:
    long: {gpus: 4, runs: b, queue: r, started: 0, limit: 6000}
    m: {gpus: 4, group: g, count: 2}
    x: *drip
  steps:
    - {wait: 15, reserved: {a: g, b: g}}
    - {add: {pods: {big: {gpus: 4, queue: q, limit: 60}}}, wait: 5}
    - *second
    - {add: {pods: {z: {gpus: 3, queue: q, limit: 60}}}, says: {z: "quota of queue q is reserved for Pod default/big"}}
    - {end: [x, y], started: {big: a}}

room is lent to a pod above its queue's quota, although the job awaits a pod of its own:
  nodes: *shared
  quotas: {q: 4, r: 1}
  pods: {x: *drip, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {guest: {gpus: 2, queue: r}, more: {gpus: 2, queue: r}}}, started: {guest: a}}
    - {end: [x], evicts: [guest]}

room is lent for a minimum runtime that is over in time:
  nodes: *shared
  quotas: {q: 5}
  objects:
    r: {apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: r}, spec: {reclaimMinRuntime: 30m, resources: {gpu: {quota: 0, limit: -1}}}}
  pods: {x: *drip, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {guest: {gpus: 1, queue: r}}}, started: {guest: a}, wait: 20}
    - {add: {pods: {late: {gpus: 1, queue: r}}}, says: {late: reserved for Pod default/big}}
    - {end: [x], wait: 9, reserved: {a: big}}
    - {wait: 2, evicts: [guest]}

a job awaits later jobs beside a victim that never ends:
  nodes: *shared
  pods:
    old: {gpus: 1, runs: a, started: 4000000}
    x: {gpus: 1, runs: a, priority: 5, started: 0, limit: 10}
    big: {gpus: 4, priority: 5}
  steps:
    - {wait: 5}
    - {add: {pods: {y: {gpus: 1, priority: 5, limit: 60}}}, started: {y: a}}
    - {end: [x], wait: 11, reserved: {a: big}}
    - {add: {pods: {z: {gpus: 1, priority: 5, limit: 60}}}, wait: 40, says: {z: "reserved for Pod default/big"}}
    - {end: [y], evicts: [old]}
    - {end: [old], started: {big: a}}

a job goes on lending if it lacks the quota to take the room back sooner:
  nodes: {a: {gpus: 6}}
  quotas: {q: 3, r: 0}
  pods:
    x: {gpus: 3, runs: a, queue: q, priority: 5, started: 0, limit: 60}
    guest: {gpus: 1, runs: a, queue: r, started: 4000000}
    big: {gpus: 3, queue: q, priority: 5}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {one: {gpus: 1, queue: q}}}, started: {one: a}, wait: 1}
    - {end: [one], add: {pods: {two: {gpus: 1, queue: q}, three: {gpus: 1, queue: q}}}, started: {two: a, three: a}}

a job reclaims as soon as its quota is free:
  nodes: *roomy
  quotas: {q: 4, r: 3}
  pods:
    guest: {gpus: 4, runs: a, queue: r, started: 4000000}
    x: {gpus: 1, runs: b, queue: q, started: 0, limit: 60}
    big: {gpus: 4, queue: q}
  steps: [{wait: 16}, {end: [x], evicts: [guest]}]

no other score outweighs an eviction:
  nodes: {a: {gpus: 4}, b: {gpus: 3, taints: ["old=yes:PreferNoSchedule"]}}
  pods: *awaits
  steps: &avoids
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {low: {gpus: 1}}}, started: {low: b}}

nor with the scores of kube-scheduler:
  profile: kube
  nodes: {a: {gpus: 4}, b: {gpus: 3, taints: ["old=yes:PreferNoSchedule"]}}
  pods: *awaits
  steps: *avoids

a gang borrows in a rack if no other rack holds it:
  nodes: {a: {gpus: 4, labels: {rack: r1}}, b: {gpus: 1, labels: {rack: r2}}}
  pods: *awaits
  steps:
    - {wait: 15, reserved: {a: big}}
    - add: {groups: {g: {min: 2, required: rack, topology: ""}}, pods: {m: {gpus: 1, group: g, count: 2}}}
      started: {m-00: a, m-01: a}

a reservation that higher priorities keep passing is given up:
  nodes: {a: {gpus: 4}}
  pods: {x: {gpus: 1, runs: a}, big: {gpus: 4}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {own: {gpus: 1}, p1: &vip {gpus: 1, priority: 5}}}, started: {p1: a}, wait: 20}
    - {add: {pods: {p2: *vip}}, started: {p2: a}, wait: 20}
    - {end: [p1], add: {pods: {p3: *vip}}, started: {p3: a}, reserved: {a: big}}
    - {end: [x], started: {own: a}, reserved: {}}

so is room in a limit that higher priorities keep passing:
  nodes: {a: {gpus: 8}}
  quotas: *limited
  pods: {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 15, says: {big: room in its queue is reserved}}
    - {add: {pods: {own: {gpus: 1, queue: q}, p1: &queued {gpus: 1, priority: 5, queue: q}}}, started: {p1: a}, wait: 20}
    - {end: [x], add: {pods: {p2: *queued}}, started: {p2: a}, wait: 20}
    - {end: [p1], add: {pods: {p3: *queued}}, started: {p3: a, own: a}}

one burst of higher priorities does not end a reservation:
  nodes: {a: {gpus: 4}}
  pods: {x: {gpus: 1, runs: a}, big: {gpus: 4}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {own: {gpus: 1}, p1: *vip, p2: *vip, p3: *vip}}, started: {p1: a, p2: a, p3: a}, wait: 20}
    - {end: [x, p1], reserved: {a: big}}
    - {end: [p2, p3], started: {big: a}}

a pod that may reserve at once does so before the next attempt:
  seconds: 0
  nodes: {a: {gpus: 4}}
  pods: {x: {gpus: 2, runs: a, started: 0, limit: 60}}
  steps: &at_once
    - {add: {pods: {big: {gpus: 4}, later: {gpus: 1}}}, wait: 1, reserved: {a: big}, says: {big: is reserved for it}}
    - {end: [x], started: {big: a}}

it reserves at once beside a NodePool that cannot help:
  seconds: 0
  nodes: {a: {gpus: 4}}
  pools: {default: {}}
  types: {t: {}}
  pods: {x: {gpus: 2, runs: a, started: 0, limit: 60}}
  steps: *at_once

a job does not lend its room anew for a wrong estimate:
  nodes: {a: {gpus: 2}}
  pods: {x: {gpus: 1, runs: a, started: 0, takes: 60, limit: 600}, big: {gpus: 2}}
  steps:
    - {wait: 80, reserved: {a: big}}
    - {add: {pods: {long: {gpus: 1, limit: 400}}}}
    - {end: [x], started: {big: a}}

a job within its quota displaces the reservation of a borrower:
  nodes: {a: {gpus: 4}}
  quotas: {q: 4, r: 0}
  eviction: "off"
  pods: {x: {gpus: 1, runs: a, queue: r}, guest: {gpus: 4, queue: r}}
  steps:
    - {wait: 15, reserved: {a: guest}}
    - {add: {pods: {big: {gpus: 4, queue: q}}}, wait: 16}
    - {add: {pods: {late: {gpus: 1, queue: q}}}, reserved: {a: big}}
    - {end: [x], started: {big: a}}

a job that keeps its quota awaits the pods that have passed it:
  nodes: {a: {gpus: 4}}
  quotas: {q: 4, r: 3}
  pods: {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {p: {gpus: 1, queue: r, count: 3}}}, started: {p-00: a, p-01: a, p-02: a}}
    - {end: [x], add: {pods: {own: {gpus: 1, queue: q}}}, reserved: {a: big}}
    - {end: [p-00, p-01, p-02], started: {big: a}}

a job that is passed still awaits an older pod of a higher priority:
  nodes: {a: {gpus: 4}}
  pods: {x: {gpus: 1, runs: a, priority: 5, started: 60}, big: {gpus: 4}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {own: {gpus: 1}, p1: *vip}}, started: {p1: a}}
    - {end: [p1], add: {pods: {p2: *vip}}, started: {p2: a}}
    - {end: [p2], add: {pods: {p3: *vip}}, started: {p3: a}, reserved: {a: big}}
    - {end: [x, p3], started: {big: a}}

the setting says when a job is overdue and holds up a reclaim of its queue:
  seconds: 60
  restarts: [never]
  nodes: {a: {gpus: 4}}
  quotas: {p: {weight: 3}, q: 0}
  pods: {guest: {gpus: 4, queue: q, runs: a, moves: true}, large: {gpus: 4, queue: p, priority: 1}}
  steps:
    - {wait: 2}
    - {add: {pods: {small: {gpus: 2, queue: p}}}, says: {small: large has a higher priority}}

a quota that is kept for a reclaim is lent to a job that ends before it is free:
  nodes: {a: {gpus: 4}, b: {gpus: 3}}
  delay: 0
  quotas: {q: 4, r: 3}
  pods:
    guest: {gpus: 4, runs: a, queue: r, started: 4000000}
    x: {gpus: 1, runs: b, queue: q, started: 0, limit: 600}
    big: {gpus: 4, queue: q}
  steps:
    - {wait: 5}
    - {add: {pods: {y: {gpus: 1, queue: q, limit: 600}}}, started: {y: b}, wait: 11}
    - {add: {pods: {short: {gpus: 1, queue: q, limit: 20}}}, started: {short: b}}
    - {end: [x, y, short], evicts: [guest]}

a quota that gives a sooner place is not lent until the reserved node is free:
  nodes: {a: {gpus: 4}, b: {gpus: 4}, c: {gpus: 4}}
  quotas: {q: 4, r: 8}
  eviction: "off"
  groups: {g: {min: 2, queue: r}}
  pods:
    long: {gpus: 4, runs: b, queue: r, started: 0, limit: 3000}
    longer: {gpus: 4, runs: c, queue: r, started: 0, limit: 6000}
    m: {gpus: 4, group: g, count: 2}
    x: *drip
  steps:
    - {wait: 15, reserved: {a: g, b: g}}
    - {add: {pods: {big: {gpus: 4, queue: q, limit: 60}}}, wait: 5}
    - *second
    - {add: {pods: {z: {gpus: 3, queue: q, limit: 60}}}, says: {z: "quota of queue q is reserved for Pod default/big"}}
    - {end: [x, y], started: {big: a}}

higher priorities that fit beside a job have not passed it:
  nodes: {a: {gpus: 4}}
  pods: {x: {gpus: 1, runs: a}, big: {gpus: 4}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {own: {gpus: 1}, c1: &no-gpu {cpu: 1, priority: 5}}}, started: {c1: a}, wait: 20}
    - {add: {pods: {c2: *no-gpu}}, started: {c2: a}, wait: 20}
    - {add: {pods: {p1: *vip}}, started: {p1: a}}
    - {end: [x], reserved: {a: big}}
    - {end: [p1], started: {big: a}}

nor have those that take nothing of its limit:
  nodes: {a: {gpus: 8}}
  quotas: *limited
  pods: {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 15, says: {big: room in its queue is reserved}}
    - {add: {pods: {own: {gpus: 1, queue: q}, c1: &unlimited {cpu: 1, priority: 5, queue: q}}}, started: {c1: a}, wait: 20}
    - {add: {pods: {c2: *unlimited}}, started: {c2: a}, wait: 20}
    - {add: {pods: {p1: *queued}}, started: {p1: a}}
    - {end: [x]}
    - {end: [p1], started: {big: a}}

a job behind a kept quota does not reserve free nodes:
  nodes: {a: {gpus: 4}, b: {gpus: 2}}
  quotas: {q: 4, r: 1}
  eviction: "off"
  pods: {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {guest: {gpus: 1, queue: r, selector: *on-a}}}, started: {guest: a}}
    - {end: [x]}
    - {add: {pods: {next: {gpus: 2, queue: q, selector: {kubernetes.io/hostname: b}}}}, wait: 16}
    - {add: {pods: {other: {gpus: 1, queue: r}}}, started: {other: b}, reserved: {a: big}}

room is lent no more once the job's queue has used up the quota for taking it back:
  nodes: {a: {gpus: 4}, b: {gpus: 1}}
  quotas: {q: 4, r: 0}
  pods: {x: *drip, big: {gpus: 4, queue: q}}
  steps:
    - {wait: 16, reserved: {a: big}}
    - {add: {pods: {own: {gpus: 1, queue: q}}}, started: {own: b}}
    - {add: {pods: {guest: {gpus: 2, queue: r}}}, says: {guest: reserved for Pod default/big}}
    - {end: [x], started: {big: a}}

a higher priority passes only if no other node fits, or it ends in time:
  nodes: {a: {gpus: 4}, b: {gpus: 4}}
  pods: {x: {gpus: 2, runs: a, started: 0, limit: 60}, y: {gpus: 1, runs: b, started: 0, limit: 900}, big: {gpus: 4}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {short: {<<: *vip, limit: 30}}}, started: {short: a}}
    - {add: {pods: {p1: *vip, p2: *vip, p3: *vip}}, started: {p1: b, p2: b, p3: b}}
    - {add: {pods: {p4: *vip}}, started: {p4: a}}

a job keeps its node when another one becomes equally good:
  pods: {x: {gpus: 1, runs: a}, y: {gpus: 1, runs: a}, z: {gpus: 1, runs: b}, big: {gpus: 2}}
  steps:
    - {wait: 15, reserved: {b: big}}
    - {end: [y], reserved: {b: big}}

a job at its limit does not take and give up a node at each review:
  nodes: {a: {gpus: 4}, b: {gpus: 4}}
  quotas: {q: {quota: 1, limit: 4}, r: 2}
  pods:
    low: {gpus: 1, runs: a, queue: q, started: 0, limit: 60}
    other: {gpus: 1, runs: a, queue: r}
    x: {gpus: 2, runs: b, queue: q, priority: 5, started: 0, limit: 60}
    y: {gpus: 1, runs: b, queue: q}
    big: {gpus: 3, queue: q, priority: 5}
  steps:
    - {wait: 15}
    - {add: {nodes: {c: {cpu: 1}}}, reserved: {}}
    - {add: {nodes: {d: {cpu: 1}}}, reserved: {}}
    - {add: {nodes: {e: {cpu: 1}}}, reserved: {}}

a job reserves its node if pods elsewhere will have freed its limit by then:
  nodes: {a: {gpus: 4}, b: {gpus: 1}}
  quotas: {q: {quota: 4, limit: 4}}
  pods:
    x: {gpus: 1, runs: a, queue: q, started: 0, limit: 120}
    y: {gpus: 1, runs: b, queue: q, started: 0, limit: 60}
    big: {gpus: 4, queue: q}
  steps: [{wait: 15, reserved: {a: big}}]

no borrower passes a job whose quota will be free in time:
  nodes: {a: {gpus: 4}, b: {gpus: 4}}
  quotas: {q: 4, r: 2}
  pods:
    x: {gpus: 2, runs: a, queue: q, started: 0, limit: 60}
    y: {gpus: 1, runs: b, queue: r}
    big: {gpus: 4, queue: q}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {owed: {gpus: 1, queue: r, selector: *on-a}}}, started: {owed: a}}
    - {add: {pods: {borrower: {gpus: 1, queue: r, selector: *on-a}}}, says: {borrower: reserved for Pod default/big}}

a borrower does not wait for a placeholder that cannot evict it:
  nodes: {a: {gpus: 4}}
  quotas: {q: 4, r: 0}
  eviction: "off"
  pods: {x: {gpus: 1, runs: a, queue: q}, big: {gpus: 4, queue: q, priority: -10}}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {late: {gpus: 1, queue: r}}}, started: {late: a}}

# The words are those of `tests/scenarios`. A pod has no priority, and its queue is the first letter of its name.
# The pods whose name has `serve` in it serve.
a notebook neither evicts a replica nor takes its quota:
  world: {nodes: {n1: {gpus: 4}}, quotas: {a: 2}, pods: {a-serve: {runs: n1, gpus: 2}}}
  steps:
    asks:
      pods: {a-book: {priority: 100}}
      waits: {a-book: "3 > 2, of which services within the quota keep 2"}
    the replica ends: {removes: [Pod/a-serve], binds: a-book@n1}

a higher priority takes only what borrows, until the quota shrinks:
  world:
    nodes: {n1: {gpus: 2}}
    quotas: {a: 1}
    pods: {a-serve1: {runs: n1}, a-serve2: {runs: n1, started: 10}}
  steps:
    one: {pods: {a-high: {priority: 75}}, evicts: a-serve2, binds: a-high@n1}
    two: {pods: {a-next: {priority: 75}}, waits: {a-next: "serving within their queue's quota: 1"}}
    no quota: {adds: {quotas: {a: 0}}, evicts: a-serve1, binds: a-next@n1}

a replica starts without quota, and is safe once some comes free:
  world: {nodes: {n1: {gpus: 2}}, quotas: {a: 1}, pods: {a-book: {runs: n1, priority: 100}}}
  steps:
    borrows: {pods: {a-serve: {}}, binds: a-serve@n1}
    free: {removes: [Pod/a-book]}
    asks: {pods: {a-high: {priority: 75, gpus: 2}}, waits: {a-high: serving within}}

what the user named keeps its meaning:
  world:
    nodes: {n1: {gpus: 2}}
    quotas: {a: 2}
    pods: {a-serve1: {runs: n1, priority: 10}, a-serve2: {runs: n1, is: preemptible}}
  steps:
    asks: {pods: {a-high: {priority: 75, gpus: 2}}, evicts: 2 a-serve*, binds: a-high@n1}

the quota of a parent holds for all its children:
  world:
    nodes: {n1: {gpus: 2}}
    quotas: {top: 1, a: {quota: 1, parent: top}, b: {quota: 1, parent: top}, c: 1}
    pods: {a-serve: {runs: n1}, b-serve: {runs: n1, started: 10}}
  steps:
    asks: {pods: {c: {priority: 100}}, evicts: b-serve, reason: Reclaim, binds: c@n1}

each service has one safe replica before another has two:
  world:
    nodes: {n1: {gpus: 3}}
    quotas: {a: 2}
    groups: {old: {min: 1, queue: a}}
    pods: {a-serve1: {runs: {n1: 2}, group: old}, a-serve2: {runs: n1, started: 10}}
  steps:
    asks: {pods: {a-high: {priority: 75}}, evicts: a-serve1-*, binds: a-high@n1}

a service that is not ready keeps the quota from a later one:
  world:
    nodes: {n1: {gpus: 2}}
    quotas: {a: 1}
    pods: {a-serve1: {runs: n1, status: {conditions: [{type: Ready, status: "False"}]}}, a-serve2: {runs: n1, started: 10}}
  steps:
    asks: {pods: {a-high: {priority: 75}}, evicts: a-serve2, binds: a-high@n1}

a gang whose minimum exceeds the quota borrows as a whole:
  world:
    nodes: {n1: {gpus: 3}}
    quotas: {a: 1}
    groups: {g: {min: 2, queue: a}}
    pods: {a-serve: {runs: {n1: 3}, group: g}}
  steps:
    asks: {pods: {a-high: {priority: 75, gpus: 3}}, evicts: 3 a-serve-*, binds: a-high@n1}

a waiting replica preempts equal training only as far as the quota goes:
  world:
    nodes: {n1: {gpus: 3}}
    quotas: {a: 1}
    pods: {a-train: {runs: {n1: 2}}, a-high: {runs: n1, priority: 1}}
  steps:
    asks: {pods: {a-plain: {}, a-serve: {count: 3}}, evicts: a-train-*, binds: a-serve-*}
    more quota: {adds: {quotas: {a: 3}}, evicts: a-train-*, binds: a-serve-*}

a waiting replica reclaims without delay:
  world: {nodes: {n1: {gpus: 8}}, quotas: {a: 1, b: 0}, pods: {b: {runs: n1, gpus: 8, started: 90000}}}
  steps:
    asks: {pods: {a-serve: {}}, evicts: b, reason: Reclaim, binds: a-serve@n1}

without a written quota, a service without devices keeps one replica:
  world:
    nodes: {n1: {cpu: 4}}
    quotas: {a: 1, b: {resources: {cpu: {quota: 2000, limit: -1}}}}
    groups: {a: {min: 1, queue: a}, b: {min: 1, queue: b}}
    pods: {a-serve: &cpu {runs: {n1: 2}, gpus: 0, cpu: 1, group: a}, b-serve: {<<: *cpu, group: b}}
  steps:
    omitted: {pods: {a-high: &high {priority: 75, gpus: 0, cpu: 1}}, evicts: a-serve-*, binds: a-high@n1}
    the last: {pods: {a-next: *high}, waits: {a-next: serving within}}
    written: {pods: {b-high: *high}, waits: {b-high: serving within}}

a semi-preemptible service borrows whatever its priority:
  world: {nodes: {n1: {gpus: 3}}, quotas: {a: 2, b: 1}}
  steps:
    starts: {pods: {a-serve: {count: 3, priority: 125, is: semi-preemptible}}, binds: 3 a-serve-*}
    reclaim: {pods: {b: {priority: 100}}, evicts: a-serve-02, reason: Reclaim, binds: b@n1}
    the rest stays: {pods: {a-high: {priority: 200, is: preemptible}}, waits: {a-high: "quota: 2"}}

a semi-preemptible gang needs quota for its minimum, and keeps only that:
  world:
    nodes: {n1: {gpus: 4}}
    quotas: {a: 1}
    groups: {g: {min: 2, queue: a, spec: &semi {preemptibility: semi-preemptible}}}
  steps:
    too little: {pods: {a-g: {count: 4, group: g}}, waits: {a-g-00: quota for non-preemptible pods}}
    enough: {adds: {quotas: {a: 2}}, binds: 4 a-g-*}
    more than the surplus: {pods: {a-big: {priority: 75, gpus: 3}}, waits: {a-big: "not preemptible: 2"}}
    the surplus: {pods: {a-high: {priority: 76, gpus: 2}}, evicts: 2 a-g-*, binds: a-high@n1}

the surplus of a semi-preemptible gang can be a subgroup, also without queues:
  world:
    nodes: {n1: {gpus: 4}}
    quotas: {}
    groups: {g: {minGroups: 1, subgroups: {x: {min: 2}, y: {min: 2}}, spec: *semi}}
    pods: {x: {runs: {n1: 2}, group: g/x, started: 10}, y: {runs: {n1: 2}, group: g/y}}
  steps:
    more than the surplus: {pods: {big: {priority: 75, gpus: 3}}, waits: {big: "the minimum of their gang: 2"}}
    the surplus: {pods: {high: {priority: 76}}, evicts: 2 x-*, binds: high@n1}

a replica within the quota passes the reservation of equal training:
  world: &half {nodes: {n1: {gpus: 4}}, quotas: {a: 5}, pods: {a-old: {runs: n1, priority: 1}}}
  steps:
    reserves: {pods: {a-big: {gpus: 4}}, seconds: 2000, waits: {a-big: is reserved for it}}
    training: {pods: {a-plain: {}}, waits: {a-plain: reserved}}
    a replica: {removes: [Pod/a-plain], pods: {a-serve: {}}, binds: a-serve@n1}

it does not pass that of another service:
  world: *half
  steps:
    reserves: {pods: {a-big-serve: {gpus: 4}}, seconds: 2000, waits: {a-big-serve: is reserved for it}}
    asks: {pods: {a-serve: {}}, waits: {a-serve: reserved}}

the only replica has the quota while it starts, before the second of another service:
  world:
    nodes: {n1: {gpus: 3}}
    quotas: {a: 2, b: 1}
    pods:
      a-serve: {runs: n1, status: {conditions: [{type: Ready, status: "False"}]}}
      a-web: {runs: {n1: 2}, replicaOf: web}
  steps:
    asks: {pods: {b: {priority: 100}}, evicts: a-web-*, reason: Reclaim, binds: b@n1}

a replica that is safe by default still moves in turn:
  world:
    nodes: {n1: {gpus: 8}, n2: {gpus: 8}}
    quotas: {a: 8, b: 8}
    pods: {a-web: {runs: {n1: 1, n2: 1}, replicaOf: web, started: 60}}
  steps:
    asks: {pods: {b: {gpus: 8}}, evicts: a-web-*, reason: Consolidate, binds: "b@*, a-web-*"}

a semi-preemptible replica within the quota does not move:
  world:
    nodes: {n1: {gpus: 8}, n2: {gpus: 8}}
    quotas: {a: 8, b: 8}
    pods: {a-web: {runs: {n1: 1, n2: 1}, replicaOf: web, started: 60, is: semi-preemptible}}
  steps:
    asks: {pods: {b: {gpus: 8}}, waits: {b: serving within}}

the only replica of a database does not give way to a job with GPUs:
  world: {nodes: {n1: {gpus: 8, cpu: 4}}, quotas: {a: 0, b: 8}, pods: {a-serve: {runs: n1, gpus: 0, cpu: 3}}}
  steps:
    asks: {pods: {b: {gpus: 8, cpu: 2}}, waits: {b: serving within}}

any members of a semi-preemptible gang go while its minimum stays:
  world: &spread
    nodes: {n1: {gpus: 4}, n2: {gpus: 4}}
    quotas: {a: 4, b: 4}
    groups: {g: {min: 1, queue: b, spec: *semi}}
    pods:
      b-g: {runs: {n1: 2}, gpus: 2, group: g, started: 900}
      b-last: &last {runs: n2, gpus: 2, group: g, started: 10}
      b-firm: {runs: n2, gpus: 2, priority: 100}
  steps:
    asks: {pods: {a: {gpus: 4}}, evicts: 2 b-g-*, reason: Reclaim, binds: a@n1}
    the last is protected: {pods: {b-high: {priority: 75, gpus: 2}}, waits: {b-high: "0 of 2 can be freed"}}

a member does not go in place of a larger one:
  world:
    <<: *spread
    quotas: {a: 4, b: 3}
    pods: {b-g: {runs: n1, group: g, started: 900}, b-last: *last, b-firm: {runs: n2, gpus: 2, priority: 100}}
  steps:
    asks: {pods: {a: {gpus: 4}}, waits: {a: not preemptible}}

a member that another one would replace frees no quota:
  world: {nodes: {n1: {gpus: 3}}, quotas: {a: 1}, groups: {g: {min: 1, queue: a, spec: *semi}}}
  steps:
    starts: {pods: {a-g: {count: 3, group: g}}, binds: 3 a-g-*}
    asks: {pods: {a-book: {priority: 100}}, waits: {a-book: "2 > 1"}}

the end of the minimum protects no larger member:
  world: {nodes: {n1: {gpus: 8}}, quotas: {a: 1, b: 7}, groups: {g: {min: 1, queue: a, spec: *semi}}}
  steps:
    starts: {pods: {a-small: {group: g}}, binds: a-small@n1}
    borrows: {pods: {a-x: {group: g, gpus: 7}}, binds: a-x@n1}
    ends: {finishes: {a-small: Succeeded}}
    reclaim: {pods: {b: {gpus: 7}}, evicts: a-x, reason: Reclaim, binds: b@n1}

an equal member takes the place of one that has ended:
  world: {nodes: {n1: {gpus: 2}}, quotas: {a: 1}, groups: {g: {min: 1, queue: a, spec: *semi}}}
  steps:
    starts: {pods: {a-g: {count: 2, group: g}}, binds: 2 a-g-*}
    ends: {finishes: {a-g-00: Failed}}
    asks: {pods: {a-high: {priority: 75, gpus: 2}}, waits: {a-high: "not preemptible: 1"}}

a member that has succeeded keeps its place:
  world: {nodes: {n1: {gpus: 2}}, quotas: {a: 1}, groups: {g: {min: 1, queue: a, spec: *semi}}}
  steps:
    starts: {pods: {a-g: {count: 2, group: g}}, binds: 2 a-g-*}
    ends: {finishes: {a-g-00: Succeeded}}
    asks: {pods: {a-high: {priority: 75, gpus: 2}}, evicts: a-g-01, binds: a-high@n1}

nor does a later member get that place:
  world: {nodes: {n1: {gpus: 1}}, quotas: {a: 1}, groups: {g: {min: 1, queue: a, spec: *semi}}}
  steps:
    starts: {pods: {a-g: {count: 2, group: g}}, binds: a-g-00@n1}
    ends: {finishes: {a-g-00: Succeeded}, binds: a-g-01@n1}
    asks: {pods: {a-high: {priority: 75}}, evicts: a-g-01, binds: a-high@n1}

a raised minimum protects no more members, and the gang runs on without them:
  world: {nodes: {n1: {gpus: 4}}, quotas: {a: 2, b: 2}, groups: {g: {min: 2, queue: a, spec: *semi}}}
  steps:
    starts: {pods: {a-g: {count: 4, group: g}}, binds: 4 a-g-*}
    raised: {adds: {groups: {g: {min: 4, queue: a, spec: *semi}}}}
    reclaim: {pods: {b: {gpus: 2}}, evicts: 2 a-g-*, reason: Reclaim, binds: b@n1, seconds: 600}

it takes no quota from a replica either:
  world: {nodes: {n1: {gpus: 3}}, quotas: {a: 2, b: 1}, groups: {g: {min: 1, queue: a, spec: *semi}}}
  steps:
    starts: {pods: {a-g: {count: 2, group: g}, a-serve: {}}, binds: "2 a-g-*, a-serve@n1"}
    raised: {adds: {groups: {g: {min: 2, queue: a, spec: *semi}}}}
    reclaim: {pods: {b: {}}, evicts: a-g-*, reason: Reclaim, binds: b@n1}

where nothing is stored, the members that were bound first have the quota:
  world:
    nodes: {n1: {gpus: 4}}
    quotas: {a: 2, b: 2}
    groups: {g: {min: 4, queue: a, spec: *semi}}
    pods: {a-first: {runs: {n1: 2}, group: g, started: 900}, a-later: {runs: {n1: 2}, group: g, started: 10}}
  steps:
    reclaim: {pods: {b: {gpus: 2}}, evicts: 2 a-later-*, reason: Reclaim, binds: b@n1, seconds: 600}

a lower quota exposes no minimum that was granted:
  world: {nodes: {n1: {gpus: 3}}, quotas: {a: 2, b: 0}, groups: {g: {min: 2, queue: a, spec: *semi}}}
  steps:
    starts: {pods: {a-g: {count: 3, group: g}}, binds: 3 a-g-*}
    lowered: {adds: {quotas: {a: 0, b: 3}}, pods: {b: {gpus: 2}}, waits: {b: "not preemptible: 2"}}

a gang that is made non-preemptible still borrows, with a new member too:
  world: {nodes: {n1: {gpus: 4}}, quotas: {a: 1, b: 3}, groups: {g: {min: 3, queue: a}}}
  steps:
    starts: {pods: {a-g: {count: 3, group: g}}, binds: 3 a-g-*}
    edited: {adds: {groups: {g: {min: 3, queue: a, spec: {preemptibility: non-preemptible}}}}}
    replaces: {removes: [Pod/a-g-00], pods: {a-g-new: {group: g}}, binds: a-g-new@n1}
    reclaim: {pods: {b: {gpus: 3}}, evicts: 3 a-g-*, reason: Reclaim, binds: b@n1}
    a new run: {pods: {a-next: {count: 3, group: g}}, waits: {a-next-00: quota for non-preemptible pods}}

pods that go singly each keep their own terms:
  world: {nodes: {n1: {gpus: 2}}, quotas: {a: 1}, groups: {g: {min: 1, queue: a, spec: {preemptibility: non-preemptible}}}}
  steps:
    starts: {pods: {a-1: {group: g}, a-2: {group: g}}, binds: a-1@n1}
    edited: {adds: {groups: {g: {min: 1, queue: a, spec: {preemptibility: preemptible}}}}, binds: a-2@n1}
    one: {pods: {a-high: {priority: 75}}, evicts: a-2, binds: a-high@n1}
    two: {pods: {a-next: {priority: 75}}, waits: {a-next: "not preemptible: 1"}}

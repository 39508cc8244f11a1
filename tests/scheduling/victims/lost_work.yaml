# Among victims of equal priority, devices and lost work decide. The time is 2030-01-01T00:59:50Z.
- name: one device rather than eight that are a little younger
  nodes: {a: {gpus: 8}, b: {gpus: 1}}
  pods: {big: {runs: a, gpus: 8, started: 3000}, small: {runs: b, gpus: 1, started: 3600}, h: &h {priority: 9, gpus: 1}}
  victims: [small]
- name: two devices that have just started rather than one that has run for a day
  nodes: {a: {gpus: 2}, b: {gpus: 1}}
  pods: {new: {runs: a, gpus: 2, started: 60}, old: {runs: b, gpus: 1, started: 86400}, h: *h}
  victims: [new]
- name: two young pods rather than one old one
  nodes: {a: {gpus: 4}}
  pods: {l1: &young {runs: a, gpus: 1, started: 60}, l2: *young, old: {runs: a, gpus: 2, started: 7200}, h: &two {priority: 9, gpus: 2}}
  victims: [l1, l2]
- name: one pod rather than two that each lose less, but more together
  nodes: {a: {gpus: 4}}
  pods: {l1: &aged {runs: a, gpus: 1, started: 5000}, l2: *aged, wide: {runs: a, gpus: 2, started: 3000}, h: *two}
  victims: [wide]
- name: a young gang rather than several old pods
  nodes: {a: {gpus: 2}, b: {gpus: 2}}
  groups: &pair {g: {min: 2}}
  pods: {g1: &member {<<: *young, group: g}, g2: *member, l1: &other {<<: *aged, runs: b}, l2: *other, h: *two}
  victims: [g1, g2]
- name: a gang of two takes the nodes that lose least
  nodes: {a: {gpus: 2}, b: {gpus: 2}, c: {gpus: 2}}
  groups: *pair
  pods: {l1: *young, l2: *young, old: {runs: b, gpus: 2, started: 9000}, mid: {runs: c, gpus: 2}, h: &ours {<<: *two, group: g}, i: *ours}
  victims: [l1, l2, mid]
  placed: [h, i]
- name: work counts from the last checkpoint
  nodes: &apart {a: {gpus: 1}, b: {gpus: 1}}
  pods:
    saved: {runs: a, gpus: 1, started: 86400, metadata: &saved {annotations: {dra-scheduler.dev/last-checkpoint: "2030-01-01T00:59:00Z"}}}
    l: &plain {runs: b, gpus: 1, started: 600}
    h: *h
  victims: [saved]
- name: so it does among pods without devices
  nodes: {a: {cpu: 2}}
  pods: {saved: {runs: a, started: 86400, metadata: *saved}, l: {runs: a}, h: {priority: 9}}
  victims: [saved]
- name: a pod that has outlived its estimate goes first
  nodes: {a: {gpus: 4}, b: {gpus: 1}}
  pods:
    late: &late {runs: a, gpus: 4, started: 86400, metadata: {annotations: {dra-scheduler.dev/expected-run-time: 23h}}}
    l: *plain
    h: *h
  victims: [late]
- name: but not one that is within it
  nodes: {a: {gpus: 4}, b: {gpus: 1}}
  pods: {late: {<<: *late, started: 80000}, l: *plain, h: *h}
  victims: [l]
- name: nor before a lower priority, which it would come back and preempt
  nodes: {a: {gpus: 4}, b: {gpus: 1}}
  pods: {late: {<<: *late, priority: 5}, l: *plain, h: *h}
  victims: [l]
- name: lost work decides between queues that are both above their shares
  nodes: {a: {gpus: 6}, b: {gpus: 2}}
  quotas: {p: 1, r: 1, q: 6}
  pods:
    hog: {runs: a, gpus: 6, queue: p, started: 7200}
    r1: {runs: b, gpus: 1, queue: r, started: 60}
    r2: {runs: b, gpus: 1, queue: r}
    h: {gpus: 1, queue: q}
    waits: {gpus: 5, queue: q, spec: {preemptionPolicy: Never}}
  victims: [r1]
- name: a pod is not moved if it loses more than the job gains
  nodes: &halves {a: {gpus: 2}, b: {gpus: 2}}
  quotas: {p: 4}
  pods: {bare: &bare {runs: a, gpus: 1, queue: p}, l: &old {<<: *bare, runs: b, moves: true, started: 36000}, h: &whole {gpus: 2, queue: p}}
  says: a move would lose more work than it gains
- name: it is moved after a checkpoint
  nodes: *halves
  quotas: {p: 4}
  pods: {bare: *bare, l: {<<: *old, metadata: *saved}, h: *whole}
  victims: [l]
  says: (Consolidate)
- name: no pod is moved for a job that runs for five minutes
  nodes: *halves
  quotas: {p: 4}
  pods: {bare: *bare, l: &movable {<<: *old, started: 1000}, h: {<<: *whole, spec: {activeDeadlineSeconds: 300}}}
  says: a move would lose more work than it gains
- name: no pod is moved that ends in five minutes
  nodes: *halves
  quotas: {p: 4}
  pods: {bare: *bare, l: {<<: *movable, spec: {activeDeadlineSeconds: 1300}}, h: *whole}
  says: "with more work to lose than a move gains: 1"
- name: no pod is moved for a job that a waiting queue would reclaim next
  nodes: *halves
  quotas: {p: 2, q: 2}
  pods:
    bare: *bare
    l: *movable
    h: *whole
    waits: {gpus: 2, queue: q, spec: {preemptionPolicy: Never}}
  says: above its fair share of gpu, and the job the next victim
- name: a pod that is still to start rather than one that runs, however long it has waited
  nodes: &cpus {a: {cpu: 1}, b: {cpu: 1}}
  pods:
    k: {runs: a, started: 60}
    l: &unstarted {runs: b, phase: Pending, status: {startTime: null}, metadata: {creationTimestamp: "2020-01-01T00:00:00Z"}}
    h: {priority: 9}
  victims: [l]
- name: the second in which they were created does not decide between pods that are still to start
  nodes: *cpus
  pods: {k: {<<: *unstarted, runs: a}, l: {<<: *unstarted, metadata: {creationTimestamp: "2020-01-01T00:00:01Z"}}, h: {priority: 9}}
  victims: [k]
- name: an elastic gang loses the member that is still to start, though it was created first
  nodes: {a: {cpu: 2}}
  groups: {g: {min: 1}}
  pods: {k: {runs: a, group: g, started: 60}, l: {<<: *unstarted, runs: a, group: g}, h: {priority: 9}}
  victims: [l]
- name: a gang is as old as its oldest member, though its leader is still to start
  nodes: {a: {cpu: 4}}
  groups: {g: {min: 2}, f: {min: 2}}
  pods:
    g1: {runs: a, group: g, phase: Pending, status: {startTime: null}, labels: {kai.scheduler/task-priority: "1"}}
    g2: {runs: a, group: g, started: 36000}
    f1: &fresh {runs: a, group: f, started: 60}
    f2: *fresh
    h: {priority: 9}
  victims: [f1, f2]

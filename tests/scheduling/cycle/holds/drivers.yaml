# Drivers that start without an executor. The cases are written as those of reservations.yaml.

a burst of drivers leaves room for executors, and starts in waves:
  nodes: &node {a: {cpu: 8}}
  steps:
    - add:
        pods: &burst
          d1: &d1 {cpu: 2, labels: {spark-role: driver, spark-app-selector: app1}}
          d2: &d2 {cpu: 2, labels: {spark-role: driver, spark-app-selector: app2}}
          d3: &d3 {cpu: 2, labels: {spark-role: driver, spark-app-selector: app3}}
          d4: &d4 {cpu: 2, labels: {spark-role: driver, spark-app-selector: app4}}
      started: {d1: a, d2: a}
      says: {d3: "may take only half of the cpu that services leave on its nodes"}
    - {wait: 60, reserved: {}}
    - {add: {pods: {e1: &e1 {cpu: 2, labels: {spark-role: executor, spark-app-selector: app1}}}}, wait: 1, started: {e1: a, d3: a}}
    - {end: [d1, e1], wait: 1}
    - {end: [d2], wait: 1, started: {d4: a}}

drivers get half of what services leave:
  nodes: *node
  pods: {web: {cpu: 4, runs: a, replicaOf: web}}
  steps: [{add: {pods: *burst}, started: {d1: a}}]

drivers get half of the nodes that they can use:
  nodes: {a: {cpu: 8}, b: {cpu: 64, taints: ["x=y:NoSchedule"]}}
  steps: [{add: {pods: *burst}, started: {d1: a, d2: a}}]

drivers get half of their queue's limit:
  nodes: {a: {cpu: 64}}
  objects:
    queue:
      apiVersion: scheduling.run.ai/v2
      kind: Queue
      metadata: {name: q}
      spec: {resources: {cpu: {quota: 6000, limit: 6000}, memory: {quota: -1, limit: -1}, gpu: {quota: -1, limit: -1}}}
  steps:
    - add: {pods: {d1: {<<: *d1, queue: q}, d2: {<<: *d2, queue: q}, d3: {<<: *d3, queue: q}}}
      started: {d1: a}
      says: {d2: "half of the cpu that queue q may use"}

one driver starts whatever its size, and so does one of a higher priority:
  nodes: *node
  steps:
    - {add: {pods: {d1: {<<: *d1, cpu: 5}, d2: *d2}}, started: {d1: a}}
    - {add: {pods: {d3: {<<: *d3, priority: 5}}}, started: {d3: a}}

a later application does not delay a reserving job, and runs where there is other room:
  nodes: {a: {gpus: 2}, b: {cpu: 64, gpus: 1}}
  pods: {x: {gpus: 1, runs: a}, y: {gpus: 1, runs: b}, big: {gpus: 2}}
  steps:
    - &reserves {wait: 15, reserved: {a: big}}
    - {add: {pods: {d1: *d1}}, started: {d1: "*"}}
    - {add: {pods: {e1: &gpu1 {<<: *e1, cpu: 0, gpus: 1}}}, says: {e1: reserved for Pod default/big}}
    - {end: [y], started: {e1: b}}
    - {end: [x], started: {big: a}}

nor does one that names an older group:
  nodes: {a: {gpus: 2}, b: {cpu: 64}}
  groups: {shared: {min: 1}}
  pods: {x: {gpus: 1, runs: a}, big: {gpus: 2}}
  steps:
    - *reserves
    - {add: {pods: {d1: {<<: *d1, group: shared}}}, started: {d1: "*"}}
    - {add: {pods: {e1: {<<: *gpu1, group: shared}}}, says: {e1: reserved for Pod default/big}}

nor one whose driver fits beside that job, and has started before an awaited pod:
  nodes: {a: {gpus: 3, cpu: 64}}
  pods: {d1: {<<: *d1, runs: a}, x: {gpus: 1, runs: a}, big: {gpus: 3}}
  steps:
    - *reserves
    - {add: {pods: {d2: {<<: *d2, limit: 600}}}, wait: 1, started: {d2: a}}
    - {add: {pods: {e1: *gpu1}}, wait: 1, started: {e1: a}}
    - {add: {pods: {e2: &gpu2 {gpus: 1, labels: &of2 {spark-role: executor, spark-app-selector: app2}}}}, wait: 1}
    - {end: [x, d1], wait: 1}
    - {end: [e1], started: {big: a}}

the same with shares, which counting cannot judge:
  nodes: {a: {cpu: 64}}
  slices: [{name: a, pool: a, node: a, devices: [{name: g, shared: true, has: {memory: "10"}}]}]
  steps:
    - {add: {pods: {x: {wants: &four [{name: r, takes: {memory: "4"}}]}}}, started: {x: a}}
    - {add: {pods: {big: {wants: [{name: r, takes: {memory: "9"}}]}}}}
    - *reserves
    - {add: {pods: {d2: {<<: *d2, limit: 600}}}, wait: 1, started: {d2: a}}
    - {add: {pods: {e2: {wants: *four, labels: *of2}}}, wait: 1}
    - {end: [x], started: {big: a}}

a later application passes as soon as its driver is awaited:
  nodes: {a: {gpus: 2, cpu: 8}}
  pods: {x: {gpus: 1, runs: a}, big: {gpus: 2, cpu: 5}}
  steps:
    - *reserves
    - {add: {pods: {d1: *d1}}, started: {d1: a}}
    - {add: {pods: {e1: *gpu1}}, wait: 1}
    - {add: {pods: {web: {cpu: 2, runs: a, replicaOf: web}}}, end: [x], started: {e1: a}}
    - {end: [d1, e1], started: {big: a}}

an executor takes reserved room only if it fits nowhere else:
  nodes: {a: {gpus: 4, cpu: 64}, b: {gpus: 1}}
  pods: {d1: {<<: *d1, runs: a}, x: {gpus: 3, runs: a}, big: {gpus: 4}}
  steps:
    - *reserves
    - {add: {pods: {e1: *gpu1}}, started: {e1: b}}
    - {add: {pods: {more: *gpu1}}, started: {more: a}}

only the executors of an older application pass the room that is kept in a queue:
  nodes: {a: {gpus: 8, cpu: 64}}
  quotas: {q: {quota: 0, limit: 2}}
  pods: {d1: {<<: *d1, runs: a, queue: q}, x: {gpus: 1, runs: a, queue: q}, big: {gpus: 2, queue: q}}
  steps:
    - {wait: 15}
    - {add: {pods: {d2: {<<: *d2, queue: q}}}, started: {d2: a}}
    - {add: {pods: {e2: {<<: *gpu2, queue: q}}}, says: {e2: reserved for Pod default/big}}
    - {add: {pods: {e1: {<<: *gpu1, queue: q}}}, started: {e1: a}}

they pass although they have waited beside equal ones of a later application:
  nodes: {a: {gpus: 2}, b: {cpu: 64}}
  pods: {d1: {<<: *d1, runs: b}, x: {gpus: 1, runs: a}, y: {gpus: 1, runs: a}, big: {gpus: 2}}
  steps:
    - {wait: 5}
    - {add: {pods: {d2: {<<: *d2, runs: b}, e2: *gpu2}}, wait: 1}
    - {add: {pods: {e1: *gpu1}}, wait: 10, reserved: {a: big}}
    - {end: [x], started: {e1: a}}

the first executor goes before the later jobs of its queue:
  nodes: {a: {cpu: 64, gpus: 1}}
  quotas: {q: 1}
  pods: {d1: {<<: *d1, runs: a, queue: q}, x: {gpus: 1, runs: a, queue: q}}
  steps:
    - {add: {pods: {e1: {<<: *e1, gpus: 1, queue: q}}}, wait: 1}
    - {add: {pods: {later: {gpus: 1, queue: q}}}, wait: 1}
    - {end: [x], started: {e1: a}}

drivers get half of the GPUs:
  nodes: {a: {cpu: 64, gpus: 4}}
  steps:
    - add: {pods: {d1: {<<: *d1, gpus: 1}, d2: {<<: *d2, gpus: 1}, d3: {<<: *d3, gpus: 1}, d4: *d4}}
      started: {d1: a, d2: a, d4: a}
      says: {d3: "half of the gpu that services leave"}

the first drivers of many queues leave room, but not for ever:
  nodes: *node
  quotas: {p: 1, q: 1, r: 1, s: 1}
  pods: {d1: {<<: *d1, queue: p, runs: a, started: 0}, d2: {<<: *d2, queue: q, runs: a, started: 0}}
  steps:
    - add: {pods: {d3: {<<: *d3, queue: r}, d4: {<<: *d4, queue: s}}}
      started: {d3: a}
      says: {d4: "half of what drivers without one leave of the cpu"}
    - {wait: 715}
    - {wait: 15, started: {d4: a}}

the steps of a Workflow pass only while an older one is awaited:
  nodes: {a: {gpus: 2}}
  pods:
    s1:
      <<: &step
        gpus: 1
        metadata: {ownerReferences: [{apiVersion: argoproj.io/v1alpha1, kind: Workflow, name: w, uid: w, controller: true}]}
      runs: a
    big: {gpus: 2}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {s2: *step, s3: *step}}, started: {s2: a}}
    - {end: [s1], wait: 20, reserved: {a: big}}
    - {end: [s2], wait: 1, started: {big: a}}

a step that waited among equal pods before the reservation passes:
  nodes: {a: {gpus: 2}}
  pods: {daemon: {<<: *step, runs: a}, x: {gpus: 1, runs: a}, big: {gpus: 2}}
  steps:
    - {wait: 5}
    - {add: {pods: {other: {gpus: 1, count: 3}, step: *step}}, wait: 30, reserved: {a: big}}
    - {end: [x], wait: 1, started: {step: a}}

an idle driver above its quota gives way at once:
  nodes: {a: {cpu: 64, gpus: 4}}
  quotas: {p: 0, q: 1}
  pods: {d1: {<<: *d1, gpus: 4, queue: p, runs: a, started: 0}}
  steps:
    - {wait: 1}
    - {add: {pods: {d2: {<<: *d2, gpus: 1, queue: q}}}, evicts: [d1]}
    - {end: [d1], started: {d2: a}}

a driver takes the last GPU only if its executor can reclaim:
  nodes: {a: {cpu: 64, gpus: 2}}
  quotas: {p: 0, q: 1, r: 2}
  pods: {d2: {<<: *d2, gpus: 1, queue: p, runs: a, started: 0}}
  steps:
    - {add: {pods: {d3: {<<: *d3, gpus: 1, queue: q}}}, says: {d3: "other drivers"}}
    - {delete: [d3], add: {pods: {d1: {<<: *d1, gpus: 1, queue: r}}}, started: {d1: a}}
    - {add: {pods: {e1: {<<: *e1, gpus: 1, queue: r}}}, evicts: [d2]}

a Dask worker that has passed does not let the next one pass:
  nodes: {a: {gpus: 2}}
  pods:
    s1: {<<: &worker {gpus: 1, labels: {dask.org/cluster-name: c, dask.org/component: worker}}, runs: a}
    big: {gpus: 2}
  steps:
    - {wait: 15, reserved: {a: big}}
    - {add: {pods: {s2: *worker}}, wait: 5, started: {s2: a}}
    - {end: [s1], wait: 20, reserved: {a: big}}
    - {add: {pods: {s3: *worker}}, wait: 5}
    - {end: [s2], wait: 1, started: {big: a}}

of two reservations that keep out what the other needs, only the younger is passed:
  pods:
    daemon: {<<: *step, runs: b}
    peer: {<<: *worker, runs: a}
    old: {gpus: 2, spec: &on_a {nodeSelector: {kubernetes.io/hostname: a}}}
  steps:
    - {wait: 1}
    - add: {pods: {new: {gpus: 2, spec: &on_b {nodeSelector: {kubernetes.io/hostname: b}}}}}
      wait: 16
      reserved: {a: old, b: new}
    - {add: {pods: {step: {<<: *step, spec: *on_a}, worker: {<<: *worker, spec: *on_b}}}, wait: 1, started: {worker: b}}
    - {end: [peer, worker], wait: 1, started: {old: a}}
    - {end: [old], wait: 1, started: {step: a}}
    - {end: [step, daemon], wait: 1, started: {new: b}}

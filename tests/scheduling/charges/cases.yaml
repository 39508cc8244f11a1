# Worlds in the shorthand of dra_builders. `gpu` is class a and nvidia.com/gpu, measured as `measure` says.
# Pods are in queue q, which has `terms` for gpu; node n has four devices unless there are `slices`.
# `requested` is before scheduling. Afterwards: `ends` (by pod, its node or a part of its message) and `charged`.
# `launched` are the instance types of the NodeClaims that are then planned, `unplanned` the refusals of that plan.
- name: S8 a node with a plugin and published devices counts once
  nodes: {a: {has: {nvidia.com/gpu: 4}}, b: {}, c: {has: {nvidia.com/gpu: 4}}}
  slices: [{node: b, pool: b, devices: &four [d0, d1, d2, d3]}, {node: c, pool: c, devices: *four}]
  total: 12
- name: a device that many nodes reach counts once, and one that none reaches not at all
  nodes: {a: {}, b: {}}
  slices: [{node: all, devices: *four}, {node: {zone: far}, pool: far, devices: *four}]
  total: 4
- name: tainted devices, other drivers and nodes that are not ready are no capacity
  nodes: {n: {}, down: {has: {nvidia.com/gpu: 4}, status: {conditions: [{type: Ready, status: Unknown}]}}}
  slices: [{node: n, devices: [d0, {name: d1, taints: ["k=v:NoSchedule"]}]}, {node: n, driver: b, devices: *four}]
  pods: {foreign: {scheduler: other, runs: down, asks: &one {nvidia.com/gpu: 1}}}
  total: 1
- name: pods of other schedulers come off the total
  nodes: {n: {}, plugin: {has: {nvidia.com/gpu: 2}}}
  pods:
    x: {scheduler: other, runs: plugin, asks: *one}
    y: {scheduler: other, runs: n, wants: {has: [p/d0], users: [y]}}
  total: 4
  charged: {q: 0}
- name: the total is never negative
  slices: []
  pods: {x: {scheduler: other, runs: n, asks: *one}}
  total: 0
- name: S9 explicit name, implicit name and claim count alike
  terms: {limit: 2}
  pods: {a: {asks: *one}, b: {asks: {deviceclass.resource.kubernetes.io/a: 1}}, c: {wants: [r]}}
  requested: {q: 3}
  ends: {a: n, b: n, c: "queue q would exceed its gpu limit: 3 > 2"}
  charged: {q: 2}
- name: several names of one pod add up, and its special claim is not counted again
  pods: {a: {asks: {nvidia.com/gpu: 1, deviceclass.resource.kubernetes.io/a: 2}, wants: [r]}}
  requested: {q: 4}
  charged: {q: 4}
- name: X16 init containers count by their maximum
  pods: {a: {asks: *one, spec: {initContainers: [{name: i, resources: {limits: {nvidia.com/gpu: "2"}}}]}}}
  requested: {q: 2}
  charged: {q: 2}
- name: a device plugin counts the same
  terms: {limit: 1}
  nodes: {n: {has: {nvidia.com/gpu: 4}}}
  pods: {a: {asks: *one}, b: {asks: *one}}
  ends: {a: n, b: 2 > 1}
  charged: {q: 1}
- name: S10 an alternative over the limit is passed over
  terms: {limit: 1}
  pods: {a: {wants: [{name: r, first: &two_or_one [{name: two, count: 2}, {name: one}]}]}}
  requested: {q: 2}
  charged: {q: 1}
- name: S10 the refusal lists all alternatives
  terms: {limit: 0}
  pods: {a: {wants: [{name: r, first: *two_or_one}]}}
  ends: {a: "1 > 0 (r/two needs 2, r/one needs 1)"}
- name: two lists share the headroom, and constraints still hold
  terms: {limit: 3}
  slices: [{node: n, devices: [{name: d0, is: {k: 0}}, {name: d1, is: {k: 1}}, {name: d2, is: {k: 1}}, {name: d3, is: {k: 1}}]}]
  pods:
    a: {wants: {requests: [{name: r, first: *two_or_one}, {name: s, first: *two_or_one}], match: [[a/k, [r, s/one]]]}}
    b: {queue: other, wants: [{name: r, where: ["device.attributes['a'].k == 0"]}]}
  charged: {q: 3, other: 1}
- name: an alternative of another class is free
  terms: {limit: 0}
  slices: [{node: n, devices: *four}, {node: n, driver: b, devices: [d]}]
  pods: {a: {wants: [{name: r, first: [{name: x}, {name: y, class: b}]}]}}
  ends: {a: n}
  charged: {q: 0}
- name: S11 All goes where it is within the limit
  terms: {limit: 2}
  nodes: {n1: {}, n2: {}}
  slices: [{node: n1, pool: n1, devices: [d0, d1, d2]}, {node: n2, pool: n2, devices: [d0, d1]}]
  pods: {a: {wants: &all [{name: r, count: all}]}}
  requested: {q: 2}
  ends: {a: n2}
  charged: {q: 2}
- name: S11 All is refused by node, which does not hold for an equal pod of another queue
  terms: {limit: 2}
  pods: {a: {wants: *all}, b: {wants: *all, queue: other}}
  ends: {a: "on 1: queue q would exceed its gpu limit: 4 > 2", b: n}
- name: S12 a shared claim counts once, and is closed to other queues
  terms: {limit: 2}
  claims: {c: [{name: r, count: 2}]}
  pods: {a: {claims: [c], count: 4}, z: {claims: [c], queue: other}}
  ends: {a-03: n, z: "ResourceClaim default/c is charged to queue q, but the pod is in queue other"}
  charged: {q: 2, other: 0}
- name: X14 a claim's label decides its queue
  objects:
    c:
      apiVersion: resource.k8s.io/v1
      kind: ResourceClaim
      metadata: {name: c, namespace: default, uid: c, labels: {kai.scheduler/queue: other}}
      spec: &spec {devices: {requests: [{name: r, exactly: {deviceClassName: a, count: 2}}]}}
  pods: {a: {claims: [c]}, b: {claims: [c], queue: other}}
  requested: {q: 0, other: 2}
  ends: {a: charged to queue other, b: n}
- name: X15 running pods of two queues share a claim, and the first consumer pays
  claims: {c: {has: [p/d0], users: [b, a]}}
  pods: {a: {claims: [c], runs: n, queue: other}, b: {claims: [c], runs: n}, c: {claims: [c]}, plain: {}}
  ends: {c: n, plain: n}
  charged: {q: 1, other: 0}
- name: a template counts before its claim is made, and before that is seen
  objects:
    t: {apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: t, namespace: default}, spec: {spec: *spec}}
  pods:
    a: {spec: {resourceClaims: [{name: gpu, resourceClaimTemplateName: t}]}}
    b: {made: {gpu: {resourceClaimName: unseen}}}
    c: {wants: [{name: r, count: 2}]}
  requested: {q: 6}
  charged: {q: 2}
- name: X12 impossible claims, gated and finished pods request nothing
  pods:
    a: {wants: [{name: r, count: 9223372036854775807}]}
    b: {asks: *one, spec: {schedulingGates: [{name: g}]}}
    c: {asks: *one, runs: n, phase: Succeeded}
  requested: {q: 0}
- name: admin access is free
  terms: {limit: 0}
  namespaces: {default: {admin: true}}
  pods: {a: {wants: [{name: r, admin: true, count: all}]}}
  ends: {a: n}
  charged: {q: 0}
- name: partitions count their part of the card
  measure: {counter: m}
  terms: {limit: 0.5}
  slices: &card
  - {node: n, count: 2, counters: [[s, {m: 4}]]}
  - {node: n, count: 2, devices: [{name: d0, draws: &m {s: {m: 1}}}, {name: d1, draws: *m}, {name: d2, draws: *m}]}
  pods: {a: {wants: [r]}, b: {asks: *one}, c: {wants: [r]}}
  total: 1
  requested: {q: 0.75}
  ends: {b: n, c: 0.5 of 0.5 in use}
  charged: {q: 0.5}
- name: without a counter each partition counts 1
  slices: *card
  pods: {a: {wants: [r]}}
  total: 3
  charged: {q: 1}
- name: shares count their part of the capacity
  measure: {capacity: memory}
  terms: {limit: 0.6}
  slices: [{node: n, devices: [{name: d, shared: true, has: {memory: 8}}]}]
  pods: {a: {wants: [{name: r, takes: {memory: 2}}], count: 3}}
  requested: {q: 0.75}
  ends: {a-02: 0.75 > 0.6}
  charged: {q: 0.5}
- name: a terminating pod counts, and a queue over its limit still takes pods without devices
  terms: {limit: 0}
  pods: {a: {runs: n, deleting: true, wants: {has: [p/d0], users: [a]}}, b: {wants: [r]}, c: {}}
  ends: {b: 2 > 0, c: n}
  charged: {q: 1}
- name: the limit of an ancestor holds for its children together
  specs: {top: {resources: {gpu: {limit: 1}}}}
  pods: {a: {asks: *one, queue: other}, b: {asks: *one}}
  ends: {b: queue top would exceed}
  charged: {top: 1, q: 0}
- name: X5 non-preemptible pods stay within the quota
  terms: {quota: 1}
  pods: {a: {asks: *one, priority: 100, count: 2}, b: {asks: *one}}
  ends: {a-00: n, a-01: "gpu quota for non-preemptible pods: 2 > 1", b: n}
- name: a non-preemptible pod cannot pin a shared claim above the quota
  terms: {quota: 0}
  claims: {c: {has: [p/d0], users: [a]}}
  pods: {a: {claims: [c], runs: n}, b: {claims: [c], priority: 100}}
  ends: {b: "non-preemptible pods: 1 > 0"}
- name: cpu is in millicores, memory in megabytes
  specs: {q: {resources: {cpu: {limit: 2500}, memory: {limit: 1000}}}}
  pods: {a: {memory: 1Gi}, b: {memory: 1G}, c: {cpu: 2}}
  ends: {a: memory limit, b: n, c: "cpu limit: 3 > 2500m"}
- name: a queue defines a device resource of its own
  specs: {q: {deviceResources: [{name: example.com/nic, deviceClasses: [b], limit: 1}]}}
  nodes: {n: {has: {example.com/nic: 4}}}
  pods: {a: {asks: {example.com/nic: 1}}, b: {wants: [{name: r, class: b}]}}
  ends: {a: n, b: "example.com/nic limit: 2 > 1"}
- name: a missing queue takes no pods, but its running ones stay charged
  pods: {a: {queue: gone}, b: {queue: gone, runs: n, wants: {has: [p/d0], users: [b]}}}
  ends: {a: queue gone does not exist}
  charged: {gone: 1}
- name: no node is launched beyond the limit
  terms: {limit: 2}
  slices: []
  types: {one: {devices: {a: 1}}}
  pods: {a: {asks: *one, count: 3}, b: {asks: *one, queue: other}}
  launched: [one, one, one]
  unplanned: {a-02: "3 > 2, counting the pods that wait for new nodes"}
- name: All is planned on the types that are within the limit
  terms: {limit: 3}
  slices: []
  types: {two: {devices: {a: 2}, price: 2}, four: {devices: {a: 4}}}
  pods: {a: {wants: *all, count: 2}}
  launched: [two]
  unplanned: {a-01: gpu limit}
- name: a plan falls back to the alternative that the limit leaves
  terms: {limit: 3}
  slices: []
  types: {two: {devices: {a: 2}, price: 2}, one: {devices: {a: 1}}}
  pods: {a: {wants: [{name: r, first: *two_or_one}], count: 3}}
  launched: [two, one]
  unplanned: {a-02: gpu limit}
- name: a plan counts a shared claim once
  terms: {limit: 2}
  slices: []
  types: {two: {devices: {a: 2}}}
  claims: {c: *all}
  pods: {a: {claims: [c], count: 3}}
  launched: [two]

# By file of the collection; its head has the command. Pods that are `evicted` or `bound` are patterns: nobody, unless
# stated. `devices` and `nodes` are those of the bound pods. `says` is a part of the output or of a note. Of a replay,
# `starts` has the most hours from arrival to start, and `evicted` are reasons.
annotation-of-nvfractions.yaml: {says: gpu-memory.request asks for a GPU}
awaits-ray-head.yaml: {bound: child-1 child-2}
awaits-spark-driver.yaml: {bound: child-1 child-2}
brake-counts-partitions.yaml: {evicted: hit-n1 hit-n2, bound: hit-n1 hit-n2}
card-small-one-eats-the-limit.yaml: {bound: serve-0 serve-1 serve-2 serve-3}
cost-quarter-is-not-moved.yaml:
  # As services, each would keep its only replica in place.
  adds:
    - {apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: serve-0, uid: serve-0, labels: &batch {dra-scheduler.dev/serves: "false"}}}
    - {apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: serve-1, uid: serve-1, labels: *batch}}
  evicted: part-*
  bound: part-* urgent
cost-whole-gpu-for-a-quarter.yaml: {evicted: part-*, bound: urgent}
dead-node-gang-at-the-limit.yaml: {bound: next, nodes: n3}
dead-node-replica-at-the-limit.yaml: {bound: next, nodes: n3}
endless-grove-clique.yaml: {bound: small-0 small-1}
endless-notebook.yaml: {bound: small-0 small-1}
endless-ray-service.yaml: {bound: small-0 small-1}
# No part of a gang is moved. left has no room in its rack, so the gang is stale and starts anew, whole.
move-of-a-part-that-has-a-spare.yaml: {evicted: &all left-0 left-1 right-0 right-1, bound: *all, nodes: b2 b3 c1 c2}
overdue-at-the-start.yaml: {says: "reserved for it, and is expected to be free by 2026-05-04T14:00:00Z"}
passed-by-another-queue.yaml: {starts: {own-*: 4}}
pool-keeps-fractions-out.yaml: {bound: small-0 small-1 small-2, devices: "gpu-[123] gpu-[123] gpu-[123]"}
pool-one-gpu-keeps-eight.yaml: {bound: small-0 small-1 small-2}
ranks-on-one-gpu.yaml: {bound: ddp-master-0 ddp-worker-0, devices: gpu-0 gpu-1}
shard-of-the-queue-is-not-named.yaml: {says: queue vision is in the shard sunrise}
starve-at-the-limit.yaml: {starts: {big: 4}}
starve-by-foreign-priority.yaml: {starts: {big: 4}}
starve-non-preemptible.yaml: {starts: {big: 4}}
# After big, the NodePool's policy removes its node, since the small jobs on it fit on the others.
starve-with-a-nodepool.yaml: {starts: {big: 4}, evicted: NodeRemoval}
table-eligible-is-ignored.csv: {starts: {"*": 0}, says: (Eligible) is the arrival}
table-gres-shard.csv: {says: parts of GPUs (gres/shard)}
table-json-in-ascii.csv: {starts: {café: 0}}
table-mig-partitions.csv: {says: parts of GPUs (MIG partitions)}
table-queue-is-a-wait.csv: {says: "(queue) has numbers, which are taken for waits"}
# big arrives after a minute, and is to start by hour 10.25.
unlent-to-five-minute-jobs.yaml: {starts: {filler-0: 1, big: 10.23}}
unlent-to-lower-priority.yaml: {starts: {filler-0: 1, big: 10.23}}
../sharing/stale-within-preemption-delay.yaml: {evicted: low, bound: g1, nodes: n2}
../reservations/overdue-lone-pod-at-once.yaml: {}
../reservations/passed-by-higher-priority.yaml: {starts: {own-*: 4}}

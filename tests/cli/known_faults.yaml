# By file of the collection: the pods that are `evicted` and those that are `bound`, as patterns. Nobody, unless stated.
contracts/budget-and-pending-pod: {evicted: pulling, bound: urgent}
contracts/budget-and-unready-pod: {evicted: crashing, bound: urgent}
contracts/consolidation-fails-a-job: {}
contracts/consolidation-fails-a-workflow: {}
contracts/jobset-broken-after-initializers: {evicted: tune-node-0-0}
contracts/jobset-exclusive-topology: {bound: train-w-0-0}
contracts/jobset-finished-pods-gone-pending: {bound: tune-node-0-0 tune-node-0-1}
contracts/jobset-finished-pods-gone-running: {}
contracts/jobset-workers-taken-as-surplus: {}
contracts/kai-mig-is-free: {}
contracts/kai-rayjob-taken-over: {bound: worker-1}
contracts/lws-exclusive-topology: {bound: llm-0}
contracts/mpi-workers-added: {}
contracts/ray-minimum-raised: {}
contracts/ray-redis-cleanup: {bound: ray-redis-cleanup-x}
contracts/ray-replicas-above-maximum: {bound: head worker-0 worker-1}
contracts/spark-driver-taken-as-surplus: {evicted: exec-1 exec-2, bound: urgent}
devices/repair-noschedule-taint: {faulty: train-1}
devices/repair-spare-taken: {bound: train-1}
devices/close-pair: {bound: a-one b-two, devices: [gpu-0, gpu-2 gpu-3]}
sharing/both-preempt-for-the-limit-and-launch: {evicted: x, bound: urgent}
sharing/both-reclaim-and-launch: {evicted: x y, bound: t-0 t-1 t-2 t-3}
sharing/budget-always-allow: {evicted: llm-2, bound: urgent}
sharing/budget-unready-pod: {evicted: llm-2, bound: urgent}
sharing/budget-without-status: {evicted: llm-*, bound: urgent}
sharing/demand-overstated: {evicted: "[xy]", bound: r-0 r-big-0 r-cpu-0 r-cpu-1}
sharing/demand-understated: {}
sharing/finished-pods-gone-eviction: {}
sharing/finished-pods-gone-stall: {bound: tune-node-0-0 tune-node-0-1}
sharing/leader-first-jobset: {bound: train-slice-0-0 train-slice-1-0, racks: 2}
sharing/leader-first-lws: {bound: llm-0}
sharing/partial-after-an-initializer: {evicted: t-node-0-0 t-node-0-1 t-node-0-2}
sharing/partial-mpi-workers: {}
sharing/partial-ray-replica: {}
sharing/plan-affinity-to-a-full-clique: {bound: t-0 t-1}
sharing/plan-limit-by-largest-type: {bound: t-0 t-1 t-2 t-3 t-4 t-5 t-6 t-7}
sharing/price-two-small-nodes: {bound: p0 p1, types: one one}
sharing/promise-endless-evictions: {evicted: train-0 train-1 train-2, bound: sweep-0}
sharing/promise-inherited-victim: {evicted: train-0 train-1 train-2, bound: peer small}
sharing/scale-up-mpi: {}
sharing/scale-up-ray: {}
sharing/share-of-a-cordoned-node: {evicted: a-* a-*, bound: b-* b-*}
sharing/stale-during-grove-update: {}
sharing/stale-while-room-is-being-freed: {bound: g1}
sharing/template-topology-jobset: {}
sharing/template-topology-mpi: {}
sharing/vital-spark-driver-moved: {}
sharing/vital-spark-driver-reclaimed: {evicted: exec-* exec-*, bound: new}
devices/share-by-annotation: {bound: a b kept}

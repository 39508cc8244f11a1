# Each case patches the world of test_first_mistakes.py and its `job`. What the command prints must match `says`.
a misspelled field of a queue:
  quotas: {team: {spec: {parent: org}}}
  says: 'Queue team: \$.spec.parent: unknown field, expected parentQueue'
a misspelled field of a group:
  groups: {g: {spec: {minMembers: 2}}}
  says: unknown field, expected minMember
a misspelled annotation:
  job: {metadata: {annotations: {kai.scheduler/batch-min-members: "2"}}}
  says: Job default/j.* reads the annotation kai.scheduler/batch-min-member
an annotation written as a label:
  pods: {p: {labels: {pod-group-name: g}}}
  says: Pod default/p.* reads the annotation pod-group-name
a pod of Kueue without its Workload:
  pods: {p: {labels: {kueue.x-k8s.io/podset: main}}}
  says: Workload.kueue.x-k8s.io default/.* is not in the input.*\s+0 errors, 1 warning
the label of Kueue beside ours, and other keys of KAI:
  job: {metadata: {labels: {kueue.x-k8s.io/queue-name: team, kai.scheduler/preemptibility: preemptible}, annotations: {project: x}}}
  says: ^0 errors, 0 warnings
a shard that the queue is not in:
  job: {metadata: {labels: {kueue.x-k8s.io/queue-name: team, kai.scheduler/node-pool: a}}}
  says: queue team is in the shard default, but the pod is in the shard a.*\s+0 errors, 1 warning
the keys of another scheduler's workload:
  job:
    metadata: {labels: {kueue.x-k8s.io/priority-class: high}}
    spec: {template: {spec: {schedulerName: default-scheduler}}}
  says: (?s)pods of default-scheduler are in no queue.*0 errors, 1 warning
a preemptibility that does not exist:
  job: {metadata: {labels: {kai.scheduler/preemptibility: "false"}}}
  says: expected preemptible or non-preemptible
a duration without a unit:
  job: {metadata: {annotations: {kai.scheduler/preemption-delay: "5"}}}
  says: expected a duration
a misspelled class:
  priorities: {train: 50}
  groups: {g: {spec: {priorityClassName: tain}}}
  job: {metadata: {labels: {priorityClassName: trian}}, spec: {template: {spec: {priorityClassName: rain}}}}
  says: (?s)Class trian is not.*Class rain is not.*Class tain is not
a queue that the group overrides:
  groups: {g: {queue: team}}
  pods: {p: {group: g, queue: other}}
  says: '"other" is ignored, because PodGroup default/g is in queue team'
a non-preemptible job without quota:
  quotas: {team: {quota: 0}}
  job: {metadata: {labels: {kai.scheduler/preemptibility: non-preemptible}}}
  says: j-0 cannot start.* quota for non-preemptible pods
a gang above the limit:
  quotas: {team: {limit: 2}}
  job: {metadata: {annotations: {kai.scheduler/batch-min-member: "3"}}}
  says: its gang cannot start.* limit
a gang larger than any rack:
  job: &large {metadata: {annotations: {kai.scheduler/batch-min-member: "3", kai.scheduler/topology-required-placement: rack}}}
  says: its gang cannot start.* room for 2 of 3
a gang whose minimum fits:
  job: &elastic
    metadata: {annotations: {kai.scheduler/batch-min-member: "2"}}
    spec:
      podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}
      template: {spec: {restartPolicy: Never}}
  says: ^0 errors, 0 warnings
the surplus has one row, which does not blame the gang:
  run: simulate
  job: *elastic
  says: default/j-4 \(\+1\) .* has its minimum, but the surplus does not fit
a gang that no empty rack would take:
  run: explain pod j-0 -f
  job: *large
  says: 'in one rack, even an empty one: there is room for at most 2 of 3 pods'
the nearest rack is named:
  run: explain pod j-0 -f
  nodes: {a: {gpus: 3}}
  pods: {busy: {runs: a, gpus: 1, queue: team}}
  job: *large
  says: '3 pods in one rack; the best one, r1, has room for 2'
full racks are not said to lack their label:
  run: simulate
  nodes: {a: {gpus: 3}, b: {gpus: 3}, outside: {gpus: 4}}
  pods: {busy: {runs: {a: 1, b: 1}, gpus: 3, queue: team}}
  job: *large
  says: 'does not fit: no node in any rack can take its pods'
a job without a PodGroup goes by its owner:
  run: explain pod j-0 -f
  says: 'pending, in Job default/j'
a topology level that no node has:
  run: simulate
  pods: {low: {runs: a, gpus: 1, queue: team, priority: -1}}
  job: {metadata: {annotations: {kai.scheduler/topology-required-placement: row}}}
  says: no node that suits the pod has the topology label row
a workload of KAI, simulated: &kai
  run: simulate
  job: {<<: *elastic, spec: {template: {spec: {schedulerName: kai-scheduler}}}}
  says: Ignored 6 pending pods .* --scheduler-name dra-scheduler,kai-scheduler
a workload of KAI, in queues: {<<: *kai, run: queues -f}
a workload of KAI, in gangs: {<<: *kai, run: gangs -f}
a simulation with an unknown field and class:
  run: simulate
  job: {spec: {replicas: 2, template: {spec: {priorityClassName: high}}}}
  says: '(?s)Ignored 1 unknown field.*replicas of Job default/j.*priority 0: high'
a queue of Kueue:
  run: queues -f
  objects: {c: {apiVersion: kueue.x-k8s.io/v1beta2, kind: ClusterQueue, metadata: {name: c}}}
  says: ignored 1 object .* ClusterQueue
a missing queue has no terms:
  run: queues -f
  job: {metadata: {labels: {kai.scheduler/queue: taem}}}
  says: taem +gpu +- +- +-

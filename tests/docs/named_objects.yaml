# The objects that the manual's commands name. `name` stands for their NAME.
apiVersion: v1
kind: List
items:
  - {apiVersion: v1, kind: Namespace, metadata: {name: asr}}
  - {apiVersion: v1, kind: Namespace, metadata: {name: dra-scheduler-system}}
  - {apiVersion: v1, kind: Namespace, metadata: {name: empty}}
  - {apiVersion: v1, kind: Namespace, metadata: {name: fleet}}
  - {apiVersion: v1, kind: Namespace, metadata: {name: hami-users}}
  - {apiVersion: v1, kind: Namespace, metadata: {name: team-a}}
  - {apiVersion: v1, kind: Namespace, metadata: {name: team-b}}
  - {apiVersion: v1, kind: Namespace, metadata: {name: vision}}
  - {apiVersion: v1, kind: Node, metadata: {name: gpu-1, labels: {rack: r7}}}
  - {apiVersion: v1, kind: Node, metadata: {name: gpu-2}}
  - {apiVersion: v1, kind: Node, metadata: {name: gpu-3}}
  - apiVersion: v1
    kind: Node
    metadata: {name: node-7, labels: &type {node.kubernetes.io/instance-type: large}}
    status: &size {capacity: {cpu: 8, memory: 8Gi, pods: 110}, allocatable: {cpu: 7, memory: 7Gi, pods: 110}}
  - {apiVersion: v1, kind: Node, metadata: {name: node-8, labels: *type}, status: *size}
  - {apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: research}, spec: {}}
  - {apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: speech}, spec: {}}
  - apiVersion: scheduling.run.ai/v2
    kind: Queue
    metadata: {name: vision}
    spec: {resources: {gpu: {quota: 4}}, deviceResources: [{name: h100, nodeSelector: {model: h100}}]}
    status: {users: {average: {alice: {gpu: 1}}}}
  - {apiVersion: dra-scheduler.dev/v1alpha1, kind: QueueUsage, metadata: {name: default}, spec: {}}
  - apiVersion: v1
    kind: Pod
    metadata: {name: first}
    spec: &pod {schedulerName: dra-scheduler, restartPolicy: Never, containers: [{name: main, image: trainer}]}
    status: {conditions: [{type: PodScheduled, status: "False", reason: Unschedulable}]}
  - {apiVersion: v1, kind: Pod, metadata: {name: name}, spec: *pod}
  - {apiVersion: v1, kind: Pod, metadata: {name: extended-resource}, spec: *pod}
  - {apiVersion: v1, kind: Pod, metadata: {name: shell}, spec: *pod}
  - {apiVersion: v1, kind: Pod, metadata: {name: never-fits}, spec: *pod}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: train}, spec: &job {template: {spec: *pod}}}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: train, namespace: team-a}, spec: *job}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: name, namespace: team-a}, spec: *job}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: hot, namespace: vision}, spec: *job}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: tune, namespace: vision}, spec: *job}
  - {apiVersion: dra-scheduler.dev/v1alpha1, kind: EvictionRecord, metadata: {name: name, namespace: team-a}}
  - {apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, metadata: {name: llm}}
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload, metadata: {name: name, namespace: team-a}}
  - apiVersion: kueue.x-k8s.io/v1beta2
    kind: ClusterQueue
    metadata: {name: team-a}
    spec:
      resourceGroups:
        - coveredResources: [nvidia.com/gpu]
          flavors: [{name: any, resources: [{name: nvidia.com/gpu, nominalQuota: 4}]}]
  - {apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineDeployment, metadata: {name: gpu-p4d, namespace: fleet}}

# A workload w in the queue q, and perhaps a runtime r. `pods` has the CPU limit of each pod, `gangs` their minimums in pods.
a TrainJob sets the size of its runtime:
  of: &train trainer.kubeflow.org/v1alpha1 TrainJob
  spec: &three {runtimeRef: {name: r}, trainer: {numNodes: 3, resourcesPerNode: &two {limits: {cpu: 2}}}}
  runtime: &torch
    ClusterTrainingRuntime:
      mlPolicy: {numNodes: 2}
      template:
        spec:
          replicatedJobs:
            - &node {name: node, template: {spec: &job {template: {spec: {containers: [&one {name: node, image: i, resources: {limits: {cpu: 1}}}]}}}}}
  pods: {w-node-0: 2, w-node-1: 2, w-node-2: 2}
  gangs: [3]
a TrainJob patches its runtime:
  of: *train
  spec:
    runtimeRef: {name: r}
    podTemplateOverrides: [{targetJobs: [{name: node}], spec: {nodeSelector: {a: b}}}]
    runtimePatches:
      - trainingRuntimeSpec: {template: {spec: {replicatedJobs: [{name: node, template: {spec: {template: {spec: {nodeSelector: {c: d}}}}}}]}}}
  runtime: *torch
  pods: {w-node-0: 1, w-node-1: 1}
  selector: {a: b, c: d}
  gangs: [2]
an MPI launcher can be one of the nodes:
  of: *train
  spec: *three
  runtime:
    ClusterTrainingRuntime:
      mlPolicy: {mpi: {runLauncherAsNode: true}}
      template:
        spec:
          replicatedJobs: [{name: launcher, template: {metadata: {labels: {trainer.kubeflow.org/trainjob-ancestor-step: trainer}}, spec: *job}}, *node]
  pods: {w-launcher-0: 2, w-node-0: 2, w-node-1: 2}
  gangs: [3]
a TrainJob without its runtime: {of: *train, spec: *three, says: without its ClusterTrainingRuntime r}
a size that is no number: {of: *train, spec: {<<: *three, trainer: {numNodes: many}}, says: $.spec.trainer.numNodes}

a Workflow starts with the steps that wait for nothing:
  of: &flow argoproj.io/v1alpha1 Workflow
  spec:
    entrypoint: main
    nodeSelector: {a: b}
    templates:
      - {name: main, steps: [[{template: graph}, {template: main}], [{template: small}]]}
      - {name: graph, dag: {tasks: [{template: small, withItems: [1, 2]}, {template: large}, {template: large, depends: x}]}}
      - &small {name: small, container: *one}
      - {name: large, script: *one, podSpecPatch: "containers: [{name: main, resources: {limits: {cpu: 4}}}]"}
  pods: {w-small-0: 1, w-small-1: 1, w-large-0: 4}
  selector: {a: b}
a Workflow keeps to its parallelism:
  of: *flow
  spec: {entrypoint: main, parallelism: 2, templates: [{name: main, steps: [[{template: small, withSequence: {count: "9"}}]]}, *small]}
  pods: {w-small-0: 1, w-small-1: 1}
a step with a condition:
  of: *flow
  spec: {entrypoint: main, templates: [{name: main, steps: [[{template: small, when: x}]]}, *small]}
  says: depend on parameters

a Knative Service:
  of: serving.knative.dev/v1 Service
  spec:
    template:
      metadata: {annotations: {autoscaling.knative.dev/min-scale: "2"}}
      spec: {containerConcurrency: 4, containers: [{image: i, resources: *two}]}
  pods: {w-00001-deployment-0: 2, w-00001-deployment-1: 2}
an InferenceService:
  of: &serve serving.kserve.io/v1beta1 InferenceService
  spec: {predictor: {minReplicas: 2, model: {runtime: r, resources: *two}}, transformer: {containers: [*one], nodeSelector: {a: b}}}
  runtime: {ServingRuntime: {nodeSelector: {a: b}, containers: [{<<: *one, name: kserve-container}]}}
  pods: {w-predictor-0: 2, w-predictor-1: 2, w-transformer-0: 1}
  selector: {a: b}
a predictor without a model: {of: *serve, spec: {predictor: {workerSpec: {}}}, says: neither model nor containers}

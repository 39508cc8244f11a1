shapes:
  - &launcher {replicas: 1, template: !pod {part: launcher, gpus: 0}}
  - &two {Launcher: *launcher, Worker: {replicas: 2, template: &worker !pod {part: worker}}}
  - &four {Launcher: *launcher, Worker: {replicas: 4, template: *worker}}
  - &small {kind: MPIJob, spec: {mpiReplicaSpecs: *two}}
  - &job {kind: MPIJob, spec: {runPolicy: &clean {cleanPodPolicy: Running}, mpiReplicaSpecs: *four}}
  - &staged {kind: MPIJob, spec: {launcherCreationPolicy: WaitForWorkersReady, runPolicy: *clean, mpiReplicaSpecs: *four}}
  - &urgent {urgent: {priority: build-preemptible}}

lives:
  start-to-end:
    devices: extended
    nodes: {a1: 4}
    steps:
      - {create: {mpi: *staged}, running: {launcher: 1, worker: 4}}
      - {succeed: [launcher], status: {mpi: Succeeded}}

  whole-or-not-at-all:
    devices: claims
    nodes: {a1: 3}
    steps:
      - {create: {mpi: *job}, pending: {launcher: 1, worker: 4}}
      - {add: {a2: 1}, running: {launcher: 1, worker: 4}}
      - {succeed: [launcher], status: {mpi: Succeeded}}

  minimum:
    nodes: {a1: 2}
    steps:
      - create: {mpi: {kind: MPIJob, spec: {runPolicy: {schedulingPolicy: {minAvailable: 3}}, mpiReplicaSpecs: *four}}}
        running: {launcher: 1, worker: 2}
        pending: {worker: 2}
      - {add: {a2: 2}, keeps: [mpi-*], running: {launcher: 1, worker: 4}}
      - {pods: *urgent, evicts: {worker: 1}, running: {urgent: 1, launcher: 1, worker: 3}, pending: {worker: 1}}

  one-rack:
    nodes: {a1: 3, b1: 2, b2: 2}
    steps:
      - create: {mpi: {<<: *staged, annotations: {kai.scheduler/topology-required-placement: example.com/rack}}}
        running: {launcher: 1, worker: 4}
        nodes: {worker: [b1, b2]}

  scaling:
    devices: claims
    nodes: {a1: 3}
    steps:
      - {create: {mpi: *small}, running: {launcher: 1, worker: 2}}
      - {edit: {mpi: {mpiReplicaSpecs.Worker.replicas: 3}}, keeps: [mpi-*], running: {launcher: 1, worker: 3}}
      - edit: {mpi: {mpiReplicaSpecs.Worker.replicas: 5}}
        keeps: [mpi-*]
        running: {launcher: 1, worker: 3}
        pending: {worker: 2}
      - {keeps: [mpi-*], running: {launcher: 1, worker: 3}, pending: {worker: 2}}
      - {edit: {mpi: {mpiReplicaSpecs.Worker.replicas: 1}}, keeps: [launcher, mpi-worker-0], running: {launcher: 1, worker: 1}}

  # The operator uses a new template only for the workers that it has to replace.
  updated-beside-a-rival:
    nodes: {a1: 2}
    steps:
      - {create: {mpi: *small}, running: {launcher: 1, worker: 2}}
      - pods: {rival: {}}
        edit: {mpi: {mpiReplicaSpecs.Worker.template: !pod {part: updated}}}
        running: {launcher: 1, worker: 2}
        pending: {rival: 1}
      - {delete: [mpi-worker-1], running: {launcher: 1, worker: 1, updated: 1}, pending: {rival: 1}}
      - {delete: [mpi-worker-0], keeps: [launcher], running: {launcher: 1, updated: 2}, pending: {rival: 1}}

  suspended:
    nodes: {a1: 4}
    steps:
      - {create: {mpi: *job}, running: {launcher: 1, worker: 4}}
      - {edit: {mpi: {runPolicy.suspend: true}}, status: {mpi: Suspended}}
      - {pods: {rival: {}}, running: {rival: 1}}
      - {edit: {mpi: {runPolicy.suspend: false}}, running: {rival: 1}, pending: {launcher: 1, worker: 4}}
      - {delete: [rival], running: {launcher: 1, worker: 4}}

  lost-node:
    nodes: {a1: 1, a2: 1}
    steps:
      - {create: {mpi: *small}, running: {launcher: 1, worker: 2}}
      - {add: {a3: 1}, lose: [a2], running: {launcher: 1, worker: 2}, nodes: {worker: [a1, a3]}}

  preempted:
    nodes: {a1: 4}
    steps:
      - {create: {mpi: *job}, running: {launcher: 1, worker: 4}}
      - {pods: *urgent, evicts: {launcher: 1, worker: 4}, running: {urgent: 1}, pending: {launcher: 1, worker: 4}}
      - {delete: [urgent], running: {launcher: 1, worker: 4}}

  preempted-in-stages:
    devices: claims
    nodes: {a1: 4}
    steps:
      - {create: {mpi: *staged}, running: {launcher: 1, worker: 4}}
      - {pods: *urgent, evicts: {launcher: 1, worker: 4}, running: {urgent: 1}, pending: {launcher: 1, worker: 4}}
      - {delete: [urgent], running: {launcher: 1, worker: 4}}
      - {succeed: [launcher], status: {mpi: Succeeded}}

name: preemptor-gets-the-card-of-a-pod-that-ignores-sigterm
nodes: {node-1: [nvidia]}
steps:
  - apply: [{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 50}]
  - pods:
      victim:
        terminationGracePeriodSeconds: 10
        containers: [{name: main, args: [-ignore-sigterm], resources: &card {limits: {nvidia.com/gpu: 1}}}]
  - sees: {victim: {main: 1}}
  - pods: {urgent: {priorityClassName: high, containers: [{name: main, resources: *card}]}}
  - event: {victim: "Preempted: "}
  - sees: {urgent: {main: 1}}
  - exited: {victim: 137}
---
name: owner-reclaims-the-card-from-a-borrower-that-saves
nodes: {node-1: [nvidia]}
steps:
  - queues: {owners: 1, borrowers: 0}
  - pods:
      borrower:
        labels: {kai.scheduler/queue: borrowers}
        containers: [{name: main, args: [-save=4s], resources: &card {limits: {nvidia.com/gpu: 1}}}]
  - sees: {borrower: {main: 1}}
  - pods: {owner: {labels: {kai.scheduler/queue: owners}, containers: [{name: main, resources: *card}]}}
  - sees: {owner: {main: 1}}
  - exited: {borrower: 0}
---
# The old container outlives its forced deletion by more than the default cool-down. The grace period counts from that
# deletion, so the seconds before it are all that kubelet has to kill the container and unprepare its claim.
name: forced-deletion-holds-the-card-for-the-grace-period
nodes: {node-1: [nvidia]}
steps:
  - pods:
      old:
        terminationGracePeriodSeconds: 45
        containers: [{name: main, args: [-ignore-sigterm], resources: &card {limits: {nvidia.com/gpu: 1}}}]
  - pod: {old: {status: {phase: Running}}}
  - delete: {old: null}
  - event: {old: Killing}
  - delete: {old: 0}
  - pods: {next: {containers: [{name: main, resources: *card}]}}
  - pending: {next: /old was deleted while its containers were running}
  - sees: {next: {main: 1}}
---
# A control: the plugin refuses a whole card that it has prepared for another claim, until kubelet tries again.
name: early-handover-fails-a-preparation
nodes: {node-1: [nvidia]}
settings: {DRA_COOLDOWN_SECONDS: "0"}
violations: [next was not prepared]
steps:
  - pods:
      old:
        terminationGracePeriodSeconds: 20
        containers: [{name: main, args: [-ignore-sigterm], resources: &card {limits: {nvidia.com/gpu: 1}}}]
  - pod: {old: {status: {phase: Running}}}
  - pods: {next: {containers: [{name: main, resources: *card}]}}
  - delete: {old: null}
  - event: {old: Killing}
  - delete: {old: 0}
  - sees: {next: {main: 1}}

name: forced-deletion
settings: {DRA_COOLDOWN_SECONDS: "20"}
steps:
  - pods: {old: {containers: [{name: main, resources: {limits: {example.com/gpu: 8}}}]}}
  - pod: {old: {status: {phase: Running}}}
  - delete: {old: 0}
  - pods: {next: {containers: [{name: main, resources: {limits: {example.com/gpu: 8}}}]}}
  - sees: {next: {main: 8}}
---
# kubelet refuses the new claim for as long as it remembers the old one. The old device is in cool-down.
name: same-claim-name-after-forced-deletion
settings: {DRA_COOLDOWN_SECONDS: "20"}
steps:
  - claims: &claim {data: {requests: [{name: gpu, exactly: {deviceClassName: gpu.example.com}}]}}
  - pods: &pod
      db-0:
        resourceClaims: [{name: gpu, resourceClaimName: data}]
        containers: [{name: main, resources: {claims: [{name: gpu}]}}]
  - pod: {db-0: {status: {phase: Running}}}
  - delete: {db-0: 0}
  - kubectl: [delete, resourceclaim, data]
  - claims: *claim
  - pods: *pod
  - sees: {db-0: {main: 1}}
---
# As people do it: the pod does not end, so they delete it again, by force.
name: forced-deletion-of-a-container-that-ignores-sigterm
settings: {DRA_COOLDOWN_SECONDS: "20"}
steps:
  - pods: {old: {containers: [{name: main, args: [-ignore-sigterm], resources: {limits: {example.com/gpu: 8}}}]}}
  - pod: {old: {status: {phase: Running}}}
  - delete: {old: 12}
  - event: {old: Killing}
  - delete: {old: 0}
  - pods: {next: {containers: [{name: main, resources: {limits: {example.com/gpu: 8}}}]}}
  - pending: {next: /old was deleted while its containers were running}
  - sees: {next: {main: 8}}
---
# The control: neither kubelet nor the driver prevents the overlap.
name: forced-deletion-without-cooldown
settings: {DRA_COOLDOWN_SECONDS: "0"}
violations: [next/main started while old/main still had]
steps:
  - pods: {old: {containers: [{name: main, args: [-ignore-sigterm], resources: {limits: {example.com/gpu: 8}}}]}}
  - pod: {old: {status: {phase: Running}}}
  - pods: {next: {containers: [{name: main, resources: {limits: {example.com/gpu: 8}}}]}}
  - delete: {old: 30}
  - event: {old: Killing}
  - delete: {old: 0}
  - sees: {next: {main: 8}}

# Every feature of DRA. `world` is mutilated; the pod of `neighbour` must not notice.
world:
- {apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: a}}, status: {allocatable: {cpu: 8, pods: 9}}}
- apiVersion: resource.k8s.io/v1
  kind: DeviceClass
  metadata: {name: gpu}
  spec:
    selectors: [{cel: {expression: 'device.driver == "gpu.example.com"'}}]
    config: [{opaque: {driver: gpu.example.com, parameters: {mode: fast}}}]
    extendedResourceName: example.com/gpu
- apiVersion: resource.k8s.io/v1
  kind: ResourceSlice
  metadata: {name: counters}
  spec:
    driver: gpu.example.com
    nodeName: n1
    pool: {name: parts, generation: 3, resourceSliceCount: 2}
    sharedCounters: [{name: board, counters: {memory: {value: 8Gi}, slots: {value: 2}}}]
- apiVersion: resource.k8s.io/v1
  kind: ResourceSlice
  metadata: {name: parts}
  spec:
    driver: gpu.example.com
    nodeName: n1
    pool: {name: parts, generation: 3, resourceSliceCount: 2}
    devices:
    - &part
      name: part-0
      attributes: {model: {string: A100}, numa: {int: 0}, driverVersion: {version: 1.2.3}, ok: {bool: true}}
      capacity: {memory: {value: 4Gi}}
      consumesCounters: [{counterSet: board, counters: {memory: {value: 4Gi}, slots: {value: 1}}}]
    - {<<: *part, name: part-1}
    - {<<: *part, name: part-2, taints: [{key: broken, value: really, effect: NoSchedule}]}
- apiVersion: resource.k8s.io/v1
  kind: ResourceSlice
  metadata: {name: shared}
  spec:
    driver: gpu.example.com
    perDeviceNodeSelection: true
    pool: {name: shared, generation: 1, resourceSliceCount: 1}
    devices:
    - name: shared-0
      nodeName: n1
      allowMultipleAllocations: true
      attributes: {numa: {int: 1}, resource.kubernetes.io/pcieRoot: {string: pci0000:01}}
      capacity:
        memory: {value: 8Gi, requestPolicy: {default: 1Gi, validRange: {min: 1Gi, max: 4Gi, step: 512Mi}}}
        lanes: {value: 16, requestPolicy: {default: 4, validValues: [4, 8]}}
    - name: shared-1
      nodeSelector: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [a]}]}]}
      bindsToNode: true
      bindingConditions: [attached]
      bindingFailureConditions: [failed]
      attributes: {numa: {int: 1}}
- apiVersion: resource.k8s.io/v1
  kind: DeviceTaintRule
  metadata: {name: rule}
  spec: {deviceSelector: {driver: gpu.example.com, pool: parts, device: part-1}, taint: {key: k, effect: NoExecute}}
- apiVersion: resource.k8s.io/v1
  kind: ResourceClaim
  metadata: {name: choosy}
  spec:
    devices:
      requests:
      - name: first
        firstAvailable:
        - name: large
          deviceClassName: gpu
          selectors: [{cel: {expression: 'device.attributes["gpu.example.com"].model == "H100"'}}]
          count: 2
        - {name: small, deviceClassName: gpu, tolerations: [{key: broken, operator: Exists}]}
      - name: second
        exactly: {deviceClassName: gpu, allocationMode: ExactCount, count: 1, capacity: {requests: {memory: 2Gi}}}
      constraints:
      - {matchAttribute: gpu.example.com/numa, requests: [first]}
      - {distinctAttribute: gpu.example.com/numa}
      config: [{requests: [second], opaque: {driver: gpu.example.com, parameters: {a: [1]}}}]
- apiVersion: resource.k8s.io/v1
  kind: ResourceClaim
  metadata: {name: held}
  spec: {devices: {requests: [{name: r, exactly: {deviceClassName: gpu, adminAccess: true, allocationMode: All}}]}}
  status:
    reservedFor: [{resource: pods, name: gone, uid: u1}]
    allocation:
      nodeSelector: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n1]}]}]}
      devices:
        results:
        - {request: r, driver: gpu.example.com, pool: parts, device: part-0}
        - {request: r, driver: gpu.example.com, pool: shared, device: shared-0, shareID: s,
           consumedCapacity: {memory: 1Gi, lanes: 4}}
- apiVersion: resource.k8s.io/v1
  kind: ResourceClaimTemplate
  metadata: {name: template}
  spec: {spec: {devices: {requests: [{name: r, exactly: {deviceClassName: gpu, count: 1}}]}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: victim}
  spec:
    schedulerName: dra-scheduler
    tolerations: [{key: k, operator: Exists}]
    resourceClaims:
    - {name: c, resourceClaimName: choosy}
    - {name: t, resourceClaimTemplateName: template}
    containers:
    - {name: c, resources: {claims: [{name: c}, {name: t}], requests: {cpu: 1}, limits: {example.com/gpu: 1}}}
neighbour:
- {apiVersion: v1, kind: Node, metadata: {name: next-door}, status: {allocatable: {cpu: 8, pods: 99}}}
- apiVersion: resource.k8s.io/v1
  kind: DeviceClass
  metadata: {name: sound}
  spec: {selectors: [{cel: {expression: 'device.driver == "sound.example.com"'}}]}
- apiVersion: resource.k8s.io/v1
  kind: ResourceSlice
  metadata: {name: next-door}
  spec:
    driver: sound.example.com
    nodeName: next-door
    pool: {name: next-door, generation: 1, resourceSliceCount: 1}
    devices: [{name: d0}]
- apiVersion: resource.k8s.io/v1
  kind: ResourceClaim
  metadata: {name: sound, namespace: next-door}
  # A rule that has lost its selector taints every device.
  spec: {devices: {requests: [{name: r, exactly: {deviceClassName: sound, tolerations: [{operator: Exists}]}}]}}
- apiVersion: v1
  kind: Pod
  metadata: {name: sound, namespace: next-door}
  spec:
    schedulerName: dra-scheduler
    resourceClaims: [{name: c, resourceClaimName: sound}]
    containers: [{name: c, resources: {claims: [{name: c}]}}]

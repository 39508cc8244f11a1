# Parts of objects, by where they stand (`FRAMES` in test_api_validation_cases.py). `<3|a#>` is `a0, a1, a2`, `<3*a>` is `aaa`.
refused:
  device:
  - 'attributes: {<33|a#: {int: 1}>}'
  - 'attributes: {<17|a#: {int: 1}>}, capacity: {<16|c#: {value: 1}>}'
  - 'attributes: {a: {string: <65*x>}}'
  - 'attributes: {a: {string: <33*é>}}'
  - 'attributes: {a: {version: 1.0.0-<60*x>}}'
  - 'attributes: {a: {ints: [<49|#>]}}'
  - 'attributes: {a: {ints: []}}'
  - 'attributes: {a-b: {int: 1}}'
  - 'taints: [<17|{key: k#, effect: NoSchedule}>]'
  - 'taints: [{key: k, effect: PreferNoSchedule}]'
  - 'taints: [{key: not a key, effect: NoSchedule}]'
  - 'consumesCounters: [<3|{counterSet: s#, counters: {c: {value: 1}}}>]'
  - 'consumesCounters: [<2|{counterSet: s, counters: {c: {value: 1}}}>]'
  - 'consumesCounters: [{counterSet: s, counters: {<33|c#: {value: 1}>}}]'
  - 'consumesCounters: [{counterSet: s}]'
  - 'nodeName: n1'
  - 'bindingConditions: [<5|c#>], bindingFailureConditions: [f]'
  - 'bindingConditions: [c]'
  - 'capacity: {m: {value: 8, requestPolicy: {default: 1}}}'
  policy:
  - 'validValues: [1, 2]'
  - 'default: 1, validValues: [2, 1]'
  - 'default: 3, validValues: [1, 2]'
  - 'default: 1, validValues: [<11|#>]'
  - 'default: 2, validRange: {min: 1, step: 2}'
  - 'default: 1, validRange: {min: 1, max: 99}'
  slice:
  - 'allNodes: true, devices: [<129|{name: d#}>]'
  - 'allNodes: true, devices: [<65|{name: d#, attributes: {a: {ints: [1]}}}>]'
  - 'allNodes: true, devices: [<2|{name: d}>]'
  - 'allNodes: true, sharedCounters: [<9|{name: s#, counters: {c: {value: 1}}}>]'
  - 'allNodes: true, sharedCounters: [{name: s, counters: {<33|c#: {value: 1}>}}]'
  - 'allNodes: true, sharedCounters: [{name: s, counters: {Memory_0: {value: 1}}}]'
  - 'allNodes: true, sharedCounters: [{name: S_0, counters: {c: {value: 1}}}]'
  - 'allNodes: true, sharedCounters: [{name: s}]'
  - 'perDeviceNodeSelection: true, devices: [{name: d}]'
  - 'perDeviceNodeSelection: true, devices: [{name: d, nodeName: n1, allNodes: true}]'
  - 'nodeSelector: {nodeSelectorTerms: [{matchExpressions: [{key: k, operator: Like}]}]}'
  pool:
  - 'driver: not a driver, pool: {name: p, resourceSliceCount: 1}'
  - 'driver: d.org, pool: {name: GPU_Pool, resourceSliceCount: 1}'
  - 'driver: d.org, pool: {name: p, generation: -1, resourceSliceCount: 1}'
  request:
  - 'allocationMode: Some'
  - 'allocationMode: All, count: 2'
  - 'count: -1'
  - 'selectors: [{}]'
  - 'selectors: [{cel: {expression: "true<10240* >"}}]'
  - 'tolerations: [{key: not a key, operator: Exists}]'
  - 'tolerations: [{key: k, value: not a value}]'
  claim:
  - 'requests: [{name: r}]'
  - 'requests: [{name: r, exactly: {}}]'
  - 'requests: [{name: r, exactly: {deviceClassName: My_Class}}]'
  - 'requests: [<2|{name: r, exactly: {deviceClassName: d}}>]'
  - 'requests: [{name: r, exactly: {deviceClassName: d}, firstAvailable: [{name: s, deviceClassName: d}]}]'
  - 'constraints: [{matchAttribute: d.org/numa-node}]'
  - 'constraints: [{matchAttribute: numa}]'
  - 'requests: [{name: r, exactly: {deviceClassName: d}}], constraints: [{requests: [r, r], matchAttribute: d.org/a}]'
  - 'config: [{opaque: {driver: d.org, parameters: {a: <10240*x>}}}]'
  class:
  - 'extendedResourceName: gpu'
  - 'extendedResourceName: kubernetes.io/gpu'
  - 'extendedResourceName: x.org/not a name'
  - 'selectors: [{}]'
  resources:
  - 'requests: {x.org/g: 1}'
  - 'limits: {x.org/g: -1}'
  - 'limits: {gpu: 1}'
  - 'requests: {cpu: 2}, limits: {cpu: 1}'
  - 'requests: {cpu: -1}'
  pod:
  - 'resourceClaims: [{name: a, resourceClaimName: My_Claim}]'
  - 'resourceClaims: [{name: a, resourceClaimTemplateName: ""}]'
  - 'initContainers: [{name: m, image: i}]'
  - 'resources: {limits: {x.org/g: 1}}'
  - 'tolerations: [{key: k, operator: Like}]'
  - 'tolerations: [{key: k, operator: Exists, value: v}]'
  - 'tolerations: [{key: k, effect: Never}]'
  - 'tolerations: [{operator: Equal}]'
  - 'nodeSelector: {k: not a value}'
  - 'volumes: [<2|{name: v, emptyDir: {}}>]'
  - 'volumes: [{name: v, persistentVolumeClaim: {}}]'
  - 'volumes: [{name: v, ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce]}}}}]'
  - 'topologySpreadConstraints: [<2|{topologyKey: z, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}>]'
  affinity:
  - 'key: k, operator: Like'
  - 'key: k, operator: In'
  - 'key: k, operator: Exists, values: [v]'
  - 'key: k, operator: Gt, values: ["1", "2"]'
  term:
  - 'labelSelector: {}'
  - 'topologyKey: not a key'
  - 'topologyKey: z, labelSelector: {matchExpressions: [{key: k, operator: Gt, values: ["1"]}]}'
  - 'topologyKey: z, labelSelector: {matchExpressions: [{key: k, operator: In, values: [not a value]}]}'
  - 'topologyKey: z, namespaceSelector: {matchExpressions: [{key: k, operator: In}]}'
  - 'topologyKey: z, namespaces: [My_Team]'
  - 'topologyKey: z, matchLabelKeys: [k]'
  - 'topologyKey: z, labelSelector: {}, matchLabelKeys: [k], mismatchLabelKeys: [k]'
  - 'topologyKey: z, labelSelector: {matchLabels: {app: a}}, matchLabelKeys: [app]'
  weighted:
  - 'weight: 0, podAffinityTerm: {topologyKey: z}'
  - 'weight: 101, podAffinityTerm: {topologyKey: z}'
  - 'weight: 1'
  spread:
  - 'maxSkew: 0, whenUnsatisfiable: DoNotSchedule'
  - 'maxSkew: 1'
  - 'maxSkew: 1, whenUnsatisfiable: Never'
  - 'maxSkew: 1, whenUnsatisfiable: DoNotSchedule, minDomains: 0'
  - 'maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, minDomains: 2'
  - 'maxSkew: 1, whenUnsatisfiable: DoNotSchedule, nodeTaintsPolicy: Honour'
  - 'maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {k: not a value}}'
  - 'maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: a}}, matchLabelKeys: [app]'
  volume claim:
  - 'resources: {requests: {storage: 1}}'
  - 'accessModes: [ReadWriteOnce], resources: {requests: {storage: 0}}'
  - 'accessModes: [RWO], resources: {requests: {storage: 1}}'
  - 'accessModes: [ReadWriteOnce, ReadWriteOncePod], resources: {requests: {storage: 1}}'
  - 'accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}, volumeMode: Raw'
  - 'accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}, storageClassName: My_Class'
  volume:
  - 'local: {path: /disk}'
  - 'local: {path: /disk}, nodeAffinity: {}'
  - 'local: {path: /disk}, nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: k, operator: Like}]}]}}'
  - 'csi: {driver: d.org}'
  storage class:
  - 'volumeBindingMode: Immediate'
  - 'provisioner: d.org, volumeBindingMode: Later'
  - 'provisioner: d.org, allowedTopologies: [{matchLabelExpressions: [{key: z}]}]'
  csi node:
  - '{name: d.org, nodeID: n1, allocatable: {count: -1}}'
  - '<2|{name: d.org, nodeID: n1}>'
  capacity:
  - 'capacity: 1'
  - 'storageClassName: s, capacity: -1'
  - 'storageClassName: s, nodeTopology: {matchExpressions: [{key: k, operator: Like}]}'
accepted:
  device:
  - 'attributes: {<16|a#: {string: <64*x>}>}, capacity: {<16|c#: {value: 1}>}'
  - 'taints: [<16|{key: x.org/k#, effect: None}>]'
  - 'consumesCounters: [<2|{counterSet: s#, counters: {c: {value: 1}}}>]'
  policy:
  - 'default: 1, validValues: [<10|#>]'
  slice:
  - 'allNodes: true, devices: [<128|{name: d#}>]'
  - 'allNodes: true, sharedCounters: [<8|{name: s#, counters: {c: {value: 1}}}>]'
  pool:
  - 'driver: GPU.org, pool: {name: rack.a/n1, resourceSliceCount: 1}'
  request:
  - 'tolerations: [{operator: Exists}, {operator: Equal}]'
  - 'tolerations: [{key: k, effect: None}]'
  claim:
  - 'config: [{opaque: {driver: GPU.org, parameters: {}}}]'
  class:
  - 'extendedResourceName: x.org/g'
  resources:
  - 'limits: {x.org/g: 1, cpu: 2, hugepages-2Mi: 2Mi}, requests: {cpu: 1, ephemeral-storage: 1Gi}'
  - 'requests: {deviceclass.resource.kubernetes.io/d: 1}'
  pod:
  - 'tolerations: [{key: k, effect: PreferNoSchedule}], nodeSelector: {k: ""}'
  affinity:
  - 'key: k, operator: Gt, values: ["1"]'
  term:
  - 'topologyKey: z, labelSelector: {matchLabels: {app: b}}, mismatchLabelKeys: [app], namespaceSelector: {}'
  - 'topologyKey: z, labelSelector: {matchLabels: {absent: a}}, matchLabelKeys: [absent]'
  weighted:
  - 'weight: 100, podAffinityTerm: {topologyKey: z}'
  spread:
  - 'maxSkew: 1, whenUnsatisfiable: DoNotSchedule, minDomains: 2, labelSelector: {}, matchLabelKeys: [app]'
  volume claim:
  - 'accessModes: [ReadWriteOncePod], resources: {requests: {storage: 1}}, storageClassName: ""'
  volume:
  - 'csi: {driver: d.org, volumeHandle: h}, volumeMode: Block'
  storage class:
  - 'provisioner: kubernetes.io/no-provisioner'
  csi node:
  - '{name: d.org, nodeID: n1, allocatable: {count: 0}}'
  capacity:
  - 'storageClassName: s, capacity: 0'

- name: a type whose machines do not become nodes is made for nobody
  types:
    bad: {status: {registrationFailures: 1, registrationRetryAfter: "2030-01-01T02:00:00Z"}}
    good: {price: 9}
  pods: {p: {}}
  makes: [{pods: [p], types: [good]}]
- name: where all types rest the pod is told until when the first of them does
  types:
    a: {status: {registrationFailures: 1, registrationRetryAfter: "2030-01-01T02:00:00Z"}}
    b: {status: {registrationFailures: 2, registrationRetryAfter: "2030-01-01T01:30:00Z"}}
  pods: {p: {}}
  refuses: {p: ["its instance types have failed to become usable nodes lately, next try at 2030-01-01T01:30:00Z"]}
- name: of two rests of one type the later end counts for pods with devices
  types:
    bad:
      devices: {a: 1}
      status: {retryAfter: "2030-01-01T03:00:00Z", registrationRetryAfter: "2030-01-01T02:00:00Z"}
  pods: {p: {wants: [r]}, q: {}}
  refuses:
    p: ["failed to become usable nodes or to provide usable devices lately, next try at 2030-01-01T03:00:00Z"]
    q: ["failed to become usable nodes lately, next try at 2030-01-01T02:00:00Z"]
- name: a type that has had its rest is made again
  types: {bad: {status: {registrationFailures: 1, registrationRetryAfter: "2030-01-01T00:10:00Z"}}}
  pods: {p: {}}
  makes: [{pods: [p]}]
- name: a type of which a machine has just not become a node is not made again, though its status does not say so yet
  types: {bad: {}, good: {price: 9}}
  nodeclaims: {old: {is: {type: bad}, pods: [p], conditions: {Launched: true, Registered: RegistrationTimeout}}}
  pods: {p: {}}
  makes: [{pods: [p], types: [good]}]
- name: what others say of a registration is no failure
  types: {bad: {}}
  nodeclaims: {old: {is: {type: bad}, pods: [p], conditions: {Launched: true, Registered: false}}}
  pods: {p: {}}
  joins: {old: [p]}
- name: a node that has registered takes pods whatever others of its type did
  types: {bad: {status: {registrationRetryAfter: "2030-01-01T02:00:00Z"}}}
  nodeclaims: {old: {is: {type: bad}, node: n1, conditions: {Launched: true, Registered: true}}}
  nodes: {n1: {cpu: 4, labels: {pool: default, type: bad}}}
  pods: {p: {}}
  joins: {old: [p]}
- name: a NodeClaim whose machine may not become a node either takes no more pods
  types: {bad: {status: {registrationRetryAfter: "2030-01-01T02:00:00Z"}}}
  nodeclaims: {old: {is: {type: bad}, conditions: {Launched: true}}}
  pods: {p: {}}
  refuses: {p: ["planned NodeClaim, NodePool default: its instance types have failed to become usable nodes lately"]}
- name: a type that rests is named where it alone would serve the pod
  types:
    small: {cpu: 2}
    large: {cpu: 64, status: {registrationRetryAfter: "2030-01-01T02:00:00Z"}}
  pods: {p: {cpu: 32}, q: {cpu: 128}}
  refuses:
    p: ["Insufficient cpu", "large would serve it and has failed to become usable nodes lately, next try at 2030-01-01T02:00:00Z"]
    q: ["Insufficient cpu, needs 128 (2 free at most)"]
- name: a type that rests for devices alone is named to pods with devices
  types: {plain: {}, gpu: {devices: {a: 1}, status: {retryAfter: "2030-01-01T02:00:00Z"}}}
  pods: {p: {wants: [r]}}
  refuses: {p: ["gpu would serve it and has failed to provide usable devices lately, next try at 2030-01-01T02:00:00Z"]}
- name: a machine that nobody launched in time counts towards limits until it is known to be none
  pools: {default: {limits: {nodes: 1}}}
  types: {t: {}}
  nodeclaims: {old: {is: {type: t}, conditions: {Launched: LaunchTimeout}}}
  pods: {p: {}}
  refuses: {p: its limits are reached}
- name: a machine that the provider refused counts towards no limit
  pools: {default: {limits: {nodes: 1}}}
  types: {t: {}}
  nodeclaims: {old: {is: {type: t}, conditions: {Launched: InsufficientCapacity}}}
  pods: {p: {}}
  makes: [{pods: [p]}]
- name: a type that failed in one zone is made in the others, before a dearer type
  pools: {default: {needs: {zone: [z1, z2, z3]}}}
  types:
    flaky:
      zones: [z1, z2, z3]
      status: &failed_in_z1
        registrationRetryAfter: "2030-01-01T02:00:00Z"
        registrationFailedOfferings: [{zone: z1, capacityType: on-demand}]
    dear: {price: 9}
  pods: {p: {}}
  makes: [{pods: [p], types: [flaky], needs: {zone: [z2, z3]}}]
- name: a pod that needs the offering that failed is told which it is
  types: {flaky: {zones: [z1, z2], status: *failed_in_z1}}
  pods: {p: {selector: {zone: z1}}}
  refuses: {p: ["failed to become usable nodes lately in z1 (on-demand), next try at 2030-01-01T02:00:00Z"]}
- name: another capacity type of the zone that failed is made
  pools: {default: {needs: {capacity: [spot, on-demand]}}}
  types: {flaky: {offers: [{zone: z1, kind: on-demand, price: 1}, {zone: z1, kind: spot, price: 2}], status: *failed_in_z1}}
  pods: {p: {}}
  makes: [{pods: [p], needs: {capacity: [spot]}}]
- name: an offering whose machine has just failed is avoided before the status says so
  pools: {default: {needs: {zone: [z1, z2]}}}
  types: {flaky: {zones: [z1, z2]}}
  nodeclaims:
    old: {is: {type: flaky, zone: z1, capacity: on-demand}, pods: [p], conditions: {Launched: true, Registered: RegistrationTimeout}}
  pods: {p: {}}
  makes: [{pods: [p], needs: {zone: [z2]}}]
- name: an offering without its devices is avoided for pods with devices only
  pools: {default: {needs: {zone: [z1, z2]}}}
  types:
    flaky:
      devices: {a: 1}
      zones: [z1, z2]
      status: {retryAfter: "2030-01-01T02:00:00Z", deviceFailedOfferings: [{zone: z1, capacityType: on-demand}]}
  pods: {p: {wants: [r]}, q: {selector: {zone: z1}}}
  makes: [{pods: [p], needs: {zone: [z2]}}, {pods: [q], needs: {zone: [z1]}}]
- name: an offering whose launch failed is avoided for every pod, before a dearer type
  pools: {default: {needs: {zone: [z1, z2, z3]}}}
  types:
    scarce:
      zones: [z1, z2, z3]
      status: &sold_out
        launchRetryAfter: "2030-01-01T02:00:00Z"
        launchFailedOfferings: [{zone: z1, capacityType: on-demand}, {zone: z2, capacityType: on-demand}]
        launchFailureMessage: "InsufficientCapacity: sold out"
    dear: {price: 9}
  pods: {p: {}}
  makes: [{pods: [p], types: [scarce], needs: {zone: [z3]}}]
- name: a pod that needs an offering whose launch failed is told what the provider said
  types: {scarce: {zones: [z1, z2, z3], status: *sold_out}}
  pods: {p: {selector: {zone: z1}}}
  refuses: {p: ["failed to launch lately in z1 (on-demand), next try at 2030-01-01T02:00:00Z (InsufficientCapacity: sold out)"]}
- name: a machine that is launched takes pods whatever became of other launches
  types: {scarce: {status: {launchRetryAfter: "2030-01-01T02:00:00Z"}}}
  nodeclaims: {old: {is: {type: scarce}, conditions: {Launched: true}}}
  pods: {p: {}}
  joins: {old: [p]}
- name: a node that its cloud calls otherwise will have the devices of the type that was launched
  types: {gpu: {devices: {a: 1}}}
  nodeclaims: {old: {is: {type: gpu}, node: n1, conditions: {Launched: true, Registered: true}}}
  nodes: {n1: {cpu: 4, labels: {pool: default, type: g9.xlarge}}}
  pods: {p: {wants: [r]}}
  joins: {old: [p]}

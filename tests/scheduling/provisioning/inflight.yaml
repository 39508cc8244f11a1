# NodeClaims that are written, launched, coming up, failing or going; nodes that pods leave.
- name: a pod that was planned for keeps its NodeClaim
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
  then:
  - joins: {with p: [p]}
  - launched: {p: {type: gpu}}
    joins: {with p: [p]}
  - launched: {p: {type: gpu, node: n1}}
    joins: {with p: [p]}
  - launched: {p: {type: gpu, node: n1, ready: true}}
    binds: {p: n1}
- name: a NodeClaim that failed is made again
  types: {gpu: {devices: {a: 1}}}
  nodeclaims: {old: {is: {type: gpu}, pods: [p], conditions: {Launched: false}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
- name: a NodeClaim that is being deleted is made again
  types: {gpu: {devices: {a: 1}}}
  nodeclaims: {old: {is: {type: gpu}, pods: [p], deleting: true}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
- name: a written NodeClaim takes a pod that each of its types can take
  types: {small: {cpu: 4, price: 1}, large: {cpu: 16, price: 2}}
  nodeclaims: {old: {types: [small, large], pods: [p]}}
  pods: {p: {}, q: {cpu: 3}}
  joins: {old: [p, q]}
- name: a written NodeClaim does not take a pod that only some of its types can take
  types: {small: {cpu: 4, price: 1}, large: {cpu: 16, price: 2}}
  nodeclaims: {old: {types: [small, large], pods: [p]}}
  pods: {p: {}, q: {cpu: 8}}
  joins: {old: [p]}
  makes: [{pods: [q], types: [large]}]
- name: a written NodeClaim takes no pod that wants one of its zones
  types: {plain: {zones: [z1, z2]}}
  nodeclaims: {old: {types: [plain], pods: []}}
  pods: {p: {selector: {zone: z2}}, q: {selector: {arch: amd64}}}
  joins: {old: [q]}
  makes: [{pods: [p], needs: {zone: [z2]}}]
- name: a written NodeClaim takes a pod that wants what it is anyway
  types: {plain: {zones: [z1, z2]}}
  nodeclaims: {old: {types: [plain], needs: {zone: z2}, pods: []}}
  pods: {p: {selector: {zone: z2}}}
  joins: {old: [p]}
- name: a launched NodeClaim is one type
  types: {small: {cpu: 4, price: 1}, large: {cpu: 16, price: 2}}
  pods: {p: {}}
  makes: [{pods: [p], types: [small, large]}]
  then:
  - launched: {p: {type: small}}
    pods: {q: {cpu: 8}, s: {cpu: 2}}
    joins: {with p: [p, s]}
    makes: [{pods: [q], types: [large]}]
- name: a launched NodeClaim is in one zone
  types: {plain: {zones: [z1, z2]}}
  pods: {p: {}}
  makes: [{pods: [p], types: [plain]}]
  then:
  - launched: {p: {type: plain, zone: z2}}
    pods: {q: {selector: {zone: z2}}, s: {selector: {zone: z1}}}
    joins: {with p: [p, q]}
    makes: [{pods: [s], needs: {zone: [z1]}}]
- name: what is no longer offered does not matter to what is launched
  types: {plain: {}}
  pods: {p: {}}
  makes: [{pods: [p]}]
  then:
  - launched: {p: {type: plain}}
    types: {plain: {offers: [{zone: z1, available: false}]}}
    pods: {q: {}}
    joins: {with p: [p, q]}
- name: the devices of nominated pods are theirs
  types: {gpu: {devices: {a: 2}}}
  nodeclaims: {old: {types: [gpu], pods: [p], drivers: [a]}}
  pods: {p: {wants: [r]}, q: {wants: [r]}, s: {wants: [r]}}
  joins: {old: [p, q]}
  makes: [{pods: [s]}]
- name: the devices of a nominated pod with a host port are theirs too
  types: {gpu: {devices: {a: 1}}}
  nodeclaims: {old: {types: [gpu], pods: [p], drivers: [a]}}
  pods: {p: {wants: [r], ports: [80]}, q: {wants: [r]}}
  joins: {old: [p]}
  makes: [{pods: [q]}]
- name: the room of nominated pods is theirs
  types: {plain: {cpu: 4}}
  nodeclaims: {old: {types: [plain], pods: [p]}}
  pods: {p: {cpu: 3}, q: {cpu: 2}}
  joins: {old: [p]}
  makes: [{pods: [q]}]
- name: a nominated pod that is gone leaves its place
  types: {gpu: {devices: {a: 1}}}
  nodeclaims: {old: {types: [gpu], pods: [gone], drivers: [a]}}
  pods: {q: {wants: [r]}}
  joins: {old: [q]}
- name: a shared claim waits where the pod is that has it
  types: {gpu: {devices: {a: 1}}}
  nodeclaims: {old: {types: [gpu], pods: [p], drivers: [a]}}
  claims: {c: [r]}
  pods: {p: {claims: [c]}, q: {claims: [c]}}
  joins: {old: [p, q]}
- name: a NodeClaim of a pool that was made narrower stays what it is
  pools: {default: {needs: {zone: z1}}}
  types: {plain: {zones: [z1, z2]}}
  nodeclaims: {old: {types: [plain], needs: {zone: z2}, pods: []}}
  pods: {p: {selector: {zone: z2}}}
  joins: {old: [p]}
- name: a taint of the NodeClaim counts and not that of its pool
  pools: {default: {taints: ["new:NoSchedule"]}}
  types: {plain: {}}
  nodeclaims: {old: {types: [plain], pods: [], taints: ["old:NoSchedule"]}}
  pods: {p: {tolerates: ["old:NoSchedule"]}}
  joins: {old: [p]}
- name: a NodeClaim to be avoided is joined before there is nothing at all
  pools: {default: {limits: {nodes: 1}}}
  types: {plain: {}}
  nodeclaims: {old: {types: [plain], pods: [], taints: ["slow:PreferNoSchedule"]}}
  pods: {p: {}}
  joins: {old: [p]}
- name: a node being set up that is closed takes nobody
  types: {plain: {}}
  nodeclaims: {old: {is: {type: plain}, node: n1, pods: []}}
  nodes: {n1: {labels: {pool: default, type: plain, zone: z1}, closed: true}}
  pods: {p: {}}
  makes: [{pods: [p]}]
- name: a node that has not registered yet is still its NodeClaim's
  types: {plain: {cpu: 4}}
  nodeclaims: {old: {is: {type: plain}, node: n1, pods: [p]}}
  nodes: {n1: {labels: {type: plain, zone: z1}, taints: ["karpenter.sh/unregistered:NoExecute"]}}
  pods: {p: {cpu: 2}, q: {cpu: 2}}
  joins: {old: [p, q]}
- name: pods on a node being set up take their room and their ports
  types: {plain: {cpu: 4}}
  nodeclaims: {old: {is: {type: plain}, node: n1, pods: []}}
  nodes: {n1: {labels: {pool: default, type: plain, zone: z1}}}
  pods: {early: {runs: n1, cpu: 2, ports: [80]}, p: {cpu: 3}, q: {ports: [80]}, s: {cpu: 2}}
  joins: {old: [s]}
  makes: [{pods: [p, q]}]
- name: daemons on a node of an unknown type take their room
  types: {plain: {cpu: 4, price: 1}}
  nodeclaims: {old: {is: {type: gone}, node: n1, pods: []}}
  nodes: {n1: {cpu: 4, labels: {pool: default, type: gone, zone: z1}}}
  pods: {early: {runs: n1, cpu: 2}, p: {cpu: 2}, q: {cpu: 2}}
  joins: {old: [p]}
  makes: [{pods: [q]}]
- name: a node that pods leave comes before a new one
  types: {plain: {}}
  nodes: {n1: {cpu: 4}}
  pods: {going: {runs: n1, cpu: 4, deleting: true}, p: {cpu: 3}}
  joins: {n1: [p]}
- name: a node that pods leave gives their devices
  types: {gpu: {devices: {a: 1}}}
  nodes: {n1: {}}
  slices: [{node: n1, pool: n1, devices: [x]}]
  claims: {held: {has: [n1/x], users: [going]}}
  pods: {going: {runs: n1, deleting: true, claims: [held]}, p: {wants: [r]}, q: {wants: [r]}}
  joins: {n1: [p]}
  makes: [{pods: [q]}]
- name: a claim that its last user leaves takes the next one to a node that is there
  types: {gpu: {devices: {a: 1}}}
  nodes: {n1: {taints: ["closed:NoSchedule"]}, n2: {}}
  slices: [{node: n1, pool: n1, devices: [x]}, {node: n2, pool: n2, devices: [x]}]
  claims: {common: {has: [n1/x], at: {host: n1}, users: [going]}}
  pods: {going: {runs: n1, deleting: true, claims: [common]}, p: {claims: [common]}, q: {claims: [common]}}
  joins: {n2: [p, q]}
- name: a claim that its last user leaves stays on that node if it has room
  types: {gpu: {devices: {a: 1}}}
  nodes: {n1: {cpu: 4}, n2: {cpu: 2}}
  slices: [{node: n1, pool: n1, devices: [x]}, {node: n2, pool: n2, devices: [x]}]
  claims: {common: {has: [n1/x], at: {host: n1}, users: [going]}}
  pods:
    going: {runs: n1, cpu: 4, deleting: true, claims: [common]}
    p: {cpu: 2, claims: [common]}
    q: {cpu: 2, claims: [common]}
  joins: {n1: [p, q]}
- name: a claim that its last user leaves gets a new node where none has a device
  types: {gpu: {devices: {a: 1}}}
  nodes: {n1: {taints: ["closed:NoSchedule"]}, n2: {}}
  slices: [{node: n1, pool: n1, devices: [x]}]
  claims: {common: {has: [n1/x], at: {host: n1}, users: [going]}}
  pods: {going: {runs: n1, deleting: true, claims: [common]}, p: {claims: [common]}, q: {claims: [common]}}
  makes: [{pods: [p, q]}]
- name: a device of the network that a pod leaves serves on another node that is there
  types: {plain: {}}
  nodes: {n1: {cpu: 1}, n2: {}}
  slices: [{pool: net, node: all, devices: [x]}]
  claims: {held: {has: [net/x], users: [going]}}
  pods: {going: {claims: [held], runs: n1, deleting: true}, p: {wants: [r], cpu: 2}, q: {wants: [r], cpu: 2}}
  joins: {n2: [p]}
  refuses: {q: no new node}
- name: a node to be avoided that pods leave is taken where nothing else is
  pools: {}
  nodes: {n1: {cpu: 4, taints: ["slow:PreferNoSchedule"]}}
  pods: {going: {runs: n1, cpu: 4, deleting: true}, p: {cpu: 3}}
  joins: {n1: [p]}
- name: a node that goes is no host for pods that come
  types: {plain: {}}
  nodeclaims: {old: {is: {type: plain}, node: n1, deleting: true}}
  nodes: {n1: {cpu: 4, labels: {pool: default, type: plain, karpenter.sh/initialized: "true"}}}
  pods: {going: {runs: n1, cpu: 4, deleting: true}, p: {cpu: 3}}
  makes: [{pods: [p]}]
- name: a type that failed to provide usable devices is not made for pods with devices
  types:
    bad: {devices: {a: 1}, price: 1, status: {deviceFailures: 2, retryAfter: "2030-01-01T02:00:00Z"}, needs: {type: Bad}}
    good: {devices: {a: 1}, price: 9}
  pods: {p: {wants: [r]}, q: {priority: 1, cpu: 8}}
  makes: [{pods: [p], types: [good]}, {pods: [q], types: [Bad, good]}]
- name: where all types failed the pod waits and no NodeClaim is made
  types: {bad: {devices: {a: 1}, status: {retryAfter: "2030-01-01T02:00:00Z"}}}
  pods: {p: {wants: [r]}}
  refuses: {p: failed to provide usable devices lately}
- name: a type of which a NodeClaim has just failed is not made again, though its status does not say so yet
  types: {bad: {devices: {a: 1}}, good: {devices: {a: 1}, price: 9}}
  nodeclaims: {old: {is: {type: bad}, pods: [p], conditions: {Launched: true, Initialized: false}}}
  pods: {p: {wants: [r]}, q: {priority: 1, cpu: 8}}
  makes: [{pods: [p], types: [good]}, {pods: [q], types: [bad, good]}]
- name: a failure that a type has had its rest for keeps nobody from it
  types: {bad: {devices: {a: 1}, status: {deviceFailures: 1, retryAfter: "2030-01-01T00:10:00Z"}}}
  nodeclaims: {old: {is: {type: bad}, pods: [p], conditions: {Launched: true, Initialized: false}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
- name: a type that failed long ago is tried again
  types: {bad: {devices: {a: 1}, status: {retryAfter: "2030-01-01T00:10:00Z"}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
- name: the end of a rest is a moment wherever it was written
  types:
    over: {devices: {a: 1}, status: {retryAfter: "2030-01-01T02:10:00+02:00"}}
    rests: {devices: {a: 1}, status: {retryAfter: "2029-12-31T23:10:00-02:00"}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p], types: [over]}]
- name: pods with devices do not slip onto a type that failed through a pod without
  types: {bad: {devices: {a: 1}, status: {retryAfter: "2030-01-01T02:00:00Z"}}}
  pods: {p: {wants: [r]}, q: {priority: 5}}
  makes: [{pods: [q], types: [bad]}]
  refuses: {p: failed to provide usable devices}
- name: a ready node that stands empty is not made a second time
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
  then:
  - launched: {p: {type: gpu, node: n1, ready: true, publishes: []}}
    refuses: {p: [node n1 was launched for it, InstanceType gpu]}
  - slices: [{node: n1, pool: n1, devices: [d]}]
    binds: {p: n1}
- name: a ready node that publishes something else does not lead to one after the other
  types: {gpu: {devices: [{driver: a, name: x, is: {gen: 2}}]}}
  pods: {p: {wants: [{name: r, where: ['device.attributes["a"].gen == 2']}]}}
  makes: [{pods: [p]}]
  then:
  - launched: {p: {type: gpu, node: n1, ready: true, publishes: []}}
    slices: [{node: n1, pool: n1, devices: [{name: x, is: {gen: 1}}]}]
    refuses: {p: [node n1 was launched for it, compare what its drivers publish]}
  - refuses: {p: node n1 was launched for it}
- name: a node that others took is made once more
  types: {gpu: {devices: {a: 1}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
  then:
  - launched: {p: {type: gpu, node: n1, ready: true}}
    pods: {q: {wants: [r], priority: 9}}
    binds: {q: n1}
    makes: [{pods: [p]}]
- name: a node that was closed since is made once more
  types: {gpu: {devices: {a: 1}}}
  nodeclaims: {old: {is: {type: gpu}, node: n1, pods: [p]}}
  nodes: {n1: {closed: true, labels: {pool: default, type: gpu, karpenter.sh/initialized: "true"}}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p]}]
- name: a node whose type does not promise any more what the pod wants is no reason to make no other
  types: {gpu: {devices: {a: 1}}, big: {devices: {a: 1}, price: 9}}
  pods: {p: {wants: [r]}}
  makes: [{pods: [p], types: [gpu, big]}]
  then:
  - launched: {p: {type: gpu, node: n1, ready: true, publishes: []}}
    refuses: {p: [node n1 was launched for it, InstanceType gpu]}
  - types: {gpu: {}}
    makes: [{pods: [p], types: [big]}]
- name: a pod whose shared claim got a device in another zone gets a node there
  types: {plain: {zones: [z1, z2], cpu: 1}}
  slices: [{pool: net, node: {zone: z2}, devices: [x]}]
  claims: {c: {has: [net/x], at: {zone: z2}, users: [q]}}
  nodes: {n1: {cpu: 1, labels: {pool: default, type: plain, zone: z1, karpenter.sh/initialized: "true"}}}
  nodeclaims: {nc: {is: {type: plain, zone: z1}, node: n1, pods: [p]}}
  pods: {p: {claims: [c]}, q: {claims: [c], runs: elsewhere}}
  makes: [{pods: [p], types: [plain], needs: {zone: [z2]}}]
- name: devices held on a node are known before its NodeClaim says that it is there
  types: {gpu: {devices: {a: 2}}}
  nodes: {n1: {machine: m1, labels: {pool: default, type: gpu}}}
  nodeclaims: {nc: {is: {type: gpu}, machine: m1}}
  slices: [{pool: n1, node: n1, devices: [a-0, a-1]}]
  claims: {held: {has: [n1/a-0], users: [early]}}
  pods: {early: {claims: [held], runs: n1, scheduler: other}, p: {wants: [r]}, q: {wants: [r]}}
  joins: {nc: [p]}
  makes: [{pods: [q]}]
- name: a written NodeClaim takes a pod although its types have a label that it does not name
  types: {plain: {needs: {tier: gold}}}
  nodeclaims: {old: {types: [plain], pods: [p]}}
  pods: {p: {}, q: {}, s: {selector: {tier: gold}}}
  joins: {old: [p, q, s]}
- name: a written NodeClaim takes no pod that wants a label of only some of its types
  types: {gold: {needs: {tier: gold}}, plain: {}}
  nodeclaims: {old: {types: [gold, plain], pods: []}}
  pods: {p: {selector: {tier: gold}}, q: {}}
  joins: {old: [q]}
  makes: [{pods: [p], types: [gold]}]
- name: a limit names the node that lacks its devices and stays for another pod
  pools: {default: {limits: {nodes: 1}}}
  types: {gpu: {devices: {a: 1}}}
  nodeclaims: {old: {is: {type: gpu}, node: n1, pods: [p], conditions: {Launched: true, Initialized: true, DevicesAsPromised: DevicesMissing}}}
  nodes: {n1: {labels: {pool: default, type: gpu, karpenter.sh/initialized: "true"}}}
  pods: {p: {wants: [r]}, job: {runs: n1}}
  refuses: {p: "its limits are reached (NodeClaim old is faulty and stays for other pods: delete it, or raise the limit)"}

plugin: Karpenter
cases:
- line: 286
  shownBy:
  - "scheduling/provisioning/spread.yaml::a key that no node will have refuses only its pod"
- line: 287
  shownBy:
  - "scheduling/provisioning/spread.yaml::a constraint without a selector spreads nothing"
- line: 288
  shownBy:
  - "scheduling/provisioning/spread.yaml::pods are spread over the zones of the instance types"
  - "scheduling/provisioning/spread.yaml::only the zones of the NodePool are domains"
  - "scheduling/provisioning/spread.yaml::a NodePool with a zone label has one domain"
  - "scheduling/provisioning/spread.yaml::the zones of all NodePools are domains"
- line: 289
  shownBy:
  - "scheduling/provisioning/spread.yaml::a full zone that no NodePool serves limits the others"
- line: 290
  shownBy:
  - "scheduling/provisioning/spread.yaml::the only zone left is filled up to the skew"
- line: 291
  shownBy:
  - "scheduling/provisioning/spread.yaml::a skew that is too large already is not made larger"
- line: 292
  shownBy:
  - "scheduling/provisioning/spread.yaml::a full zone that no NodePool serves limits the others"
- line: 293
  shownBy:
  - "scheduling/provisioning/spread.yaml::only living pods of the namespace on nodes with the key count"
- line: 294
  shownBy:
  - "scheduling/provisioning/spread.yaml::pods that do not match their own selector share a node"
- line: 295
  shownBy:
  - "scheduling/provisioning/spread.yaml::with fewer zones than minDomains each takes maxSkew pods"
  - "scheduling/provisioning/spread.yaml::planned zones count towards minDomains"
- line: 296
  shownBy:
  - "scheduling/provisioning/spread.yaml::each new node is a hostname domain, and its zone stays open"
  - "scheduling/provisioning/spread.yaml::a new node takes maxSkew pods"
- line: 297
  shownBy:
  - "scheduling/provisioning/spread.yaml::capacity types are domains, the cheaper one first"
  - "scheduling/provisioning/spread.yaml::architectures are domains"
  - "scheduling/provisioning/spread.yaml::a soft constraint adds no node"
- line: 298
  shownBy:
  - "scheduling/provisioning/spread.yaml::hostname, zone and capacity type hold at once"
- line: 299
  shownBy:
  - "scheduling/provisioning/spread.yaml::each value of matchLabelKeys is spread alone"
- line: 300
  decidedOtherwise: A zone without nodes is a domain only if the pod could get a node there.
  shownBy:
  - "scheduling/provisioning/spread.yaml::a tainted node is a domain unless taints are honoured"
  - "scheduling/provisioning/spread.yaml::a NodePool whose taint the pods do not tolerate adds no domain"
- line: 301
  shownBy:
  - "scheduling/provisioning/spread.yaml::a node outside of the node selector is a domain only if that is ignored"
- line: 302
  shownBy:
  - "scheduling/provisioning/spread.yaml::required node affinity limits the domains and preferred does not"
- line: 303
  shownBy:
  - "scheduling/provisioning/affinity.yaml::affinity by hostname shares a node"
  - "scheduling/provisioning/affinity.yaml::affinity by architecture holds across nodes"
- line: 304
  shownBy:
  - "scheduling/provisioning/affinity.yaml::a group that must share a node gets one node"
  - "scheduling/provisioning/affinity.yaml::a group that must share a zone starts where all of its pods can run"
- line: 305
  decidedOtherwise: The first-pod rule is kube-scheduler's, which would never bind the second pod.
  shownBy:
  - "scheduling/provisioning/affinity.yaml::a group has only one first pod"
- line: 306
  decidedOtherwise: The zone is pinned at once, so a planned pod closes one zone and not all.
  shownBy:
  - "scheduling/provisioning/affinity.yaml::preferred terms add no node and refuse no pod"
  - "scheduling/provisioning/affinity.yaml::anti-affinity by hostname is one node for each pod"
  - "scheduling/provisioning/affinity.yaml::only the zones that a term concerns are pinned"
  - "scheduling/provisioning/affinity.yaml::the anti-affinity of a running pod keeps new nodes out of its zone"
  - "scheduling/provisioning/affinity.yaml::a pod waits until the zone of a pod that it names is known"
- line: 307
  decidedOtherwise: All zones are used in the first plan.
  shownBy:
  - "scheduling/provisioning/affinity.yaml::anti-affinity by zone uses every zone in one plan"
- line: 308
  decidedOtherwise: The zone of the target is pinned, so its followers are in the same plan.
  shownBy:
  - "scheduling/provisioning/affinity.yaml::affinity to a missing pod gets no node until that pod is planned"
- line: 309
  shownBy:
  - "scheduling/provisioning/affinity.yaml::a chain of affinities is planned at once and a cycle is not"
- line: 310
  shownBy:
  - "scheduling/provisioning/affinity.yaml::a term sees only the namespaces that it names"
- line: 311
  shownBy:
  - "scheduling/provisioning/topology/test_topology_in_plans.py::test_listed_default_constraints_are_planned_for_and_system_defaults_are_not"
- line: 312
  shownBy:
  - "scheduling/provisioning/spread.yaml::a zonal volume chooses the zone and leaves the other domains counted"
- line: 316
  shownBy:
  - "scheduling/provisioning/rules.yaml::host ports are taken once a node"
- line: 317
  shownBy:
  - "scheduling/provisioning/inflight.yaml::a NodeClaim that is being deleted is made again"
  - "scheduling/provisioning/rules.yaml::startup taints keep nobody away"
  - "scheduling/provisioning/affinity.yaml::a node being set up has the pods that wait for it"
  - "scheduling/provisioning/foreigntaints.yaml"
- line: 318
  shownBy:
  - "scheduling/provisioning/rules.yaml::overhead, init containers and the number of pods take room"
- line: 319
  decidedOtherwise: The lightest preference is given up first.
  shownBy:
  - "scheduling/provisioning/rules.yaml::of preferences that exclude each other the heavier one is held"
  - "scheduling/provisioning/rules.yaml::a daemon of one zone counts as long as a host may still be there"
  - "scheduling/provisioning/affinity.yaml::the lighter preference is given up"

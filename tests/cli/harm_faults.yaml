# Inputs of the collection whose evictions did more harm than they had to, in the form of `combined_faults.yaml`.
audit/six-gpus-go-for-one.yaml: {evicted: small, bound: new}
design/late-gang-needs-a-placeholder-and-borrowers-of-its-model.yaml: {evicted: lent-0 lent-1 spare-0, bound: team-0 team-1 team-2}
design/outage-while-a-placeholder-stays.yaml: {evicted: spare-0 young-0, bound: new-0}
design/unmoved-job-gets-the-answer-of-a-shorter-one.yaml: {evicted: small-0, bound: long small-0}
first-use/borrower-evicts-gang.yaml: {says: would lose too much of the fair share}
# The pods of its sweep have no controller.
first-use/drain-stops-service.yaml: {says: might not come back}
promises/borrower-takes-a-team-below-its-quota.yaml: {says: would lose too much of the fair share}
promises/own-stream-starves-a-borrowing-gang.yaml: {starts: {big: 4}}
promises/safe-replicas-pin-every-node.yaml: {evicted: "* *", bound: new-0}
promises/search-gives-up-on-a-gang.yaml: &old
  evicted: b-old-0 b-old-1 b-old-2 b-old-3 c-old-0 c-old-1 c-old-2 c-old-3
  bound: new-0 new-1
  nodes: n2 n3
promises/search-takes-a-team-below-its-quota.yaml: *old
promises/victims-go-before-a-new-node.yaml: {evicted: run-?, bound: new-0 new-1}
reports/gone-pod-without-an-owner.yaml: {}
reports/restart-nine-hours-for-a-cheaper-node.yaml: {}
reports/spared-replica-goes-anyway.yaml: {evicted: old-? out-0, bound: new-0 new-1}

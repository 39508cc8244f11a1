plugin: DefaultPreemption
cases:
- line: 268
  shownBy: "scheduling/victims/preemption.yaml::the node whose most important victim is least important"
- line: 269
  shownBy: "scheduling/victims/preemption.yaml::equal and higher priorities stay"
- line: 270
  shownBy: "scheduling/victims/preemption.yaml::a small pod of low priority is put back"
- line: 271
  shownBy: "scheduling/victims/preemption.yaml::mixed sizes and priorities"
- line: 272
  shownBy: "scheduling/victims/preemption.yaml::the later start goes first"
- line: 273
  shownBy: "scheduling/victims/preemption.yaml::the pod whose anti-affinity is in the way"
- line: 274
  shownBy: "scheduling/victims/preemption.yaml::spread is met by an eviction"
- line: 275
  shownBy: "scheduling/victims/preemption.yaml::nodes that would refuse the pod anyway lose nobody"
- line: 276
  shownBy:
  - "scheduling/victims/preemption.yaml::best effort violates the budget once"
  - "scheduling/victims/preemption.yaml::a disrupted pod is not counted again"
- line: 277
  decidedOtherwise: There is no random sample of nodes. They are searched by a lower bound of their cost.
  shownBy:
  - "scheduling/victims/preemption.yaml::the best of many nodes is found without a sample"
- line: 278
  shownBy: "scheduling/victims/preemption.yaml::a budget comes before priority"
- line: 279
  shownBy:
  - "scheduling/victims/preemption.yaml::fewer victims win, also with negative priorities"
  - "scheduling/victims/preemption.yaml::the smaller sum of priorities wins"
- line: 280
  decidedOtherwise: Any terminating pod is used before a new victim, whoever deleted it, since its place costs nothing.
  shownBy:
  - "scheduling/victims/preemption.yaml::a terminating pod is used before a new victim"
  - "scheduling/victims/preemption.yaml::preemptionPolicy Never"
  - "scheduling/cycle/evictions/test_promise_lifecycle.py::test_a_pod_whose_promised_node_refuses_it_for_good_looks_for_other_victims"
- line: 281
  shownBy:
  - "scheduling/victims/preemption.yaml::preemptionPolicy Never"
  - "scheduling/victims/preemption.yaml::the node whose most important victim is least important"
- line: 282
  shownBy:
  - "scheduling/cycle/evictions/test_promise_lifecycle.py::test_a_refused_eviction_ends_the_promises_of_the_whole_gang_until_the_backoff_is_over"
  - "scheduling/victims/preemption.yaml::a terminating pod is used before a new victim"
- line: 283
  decidedOtherwise: A pod that is being bound is a victim only once it is bound. A nomination is withdrawn in memory.
  shownBy:
  - "scheduling/cycle/evictions/test_promise_lifecycle.py::test_a_pod_that_is_being_bound_is_a_victim_only_afterwards"
  - "scheduling/cycle/evictions/test_promise_lifecycle.py::test_a_higher_priority_takes_over_a_nomination_and_its_victim"
- line: 284
  shownBy: "scheduling/victims/preemption.yaml::a budget comes before priority"
- line: 285
  shownBy: "scheduling/victims/preemption.yaml::the cpu that a victim's claim takes of the node is freed"

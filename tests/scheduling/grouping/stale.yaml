# The group g, and its running pods by name with their subgroups. `then` is what happens to pods at each second: a phase,
# `gone`, `terminating` (until second 120), or `stopped` (deleted, and exited with 0).
# `evicted` are the evictions by second; these pods go unless `stay`.
X1 below the minimum: {group: {min: 3}, pods: &abc {a: "", b: "", c: ""}, then: &fails {10: {a: Failed}}, evicted: {70: b c}}
X1 the minimum is met again: {group: {min: 3}, pods: *abc, then: {10: {a: gone}, 69: {a: Running}}, evicted: {}}
a second loss gets a new grace period: {group: {min: 3}, pods: *abc, then: {10: {a: gone}, 30: {a: Running}, 50: {b: gone}}, evicted: {110: a c}}
a further loss does not: {group: {min: 3}, pods: *abc, then: {10: {a: gone}, 50: {b: gone}}, evicted: {70: c}}
the loss of surplus: {group: {min: 2}, pods: *abc, then: *fails, evicted: {}}
X2 a grace period of its own: {group: {min: 3, spec: {stalenessGracePeriod: 2m}}, pods: *abc, then: *fails, evicted: {130: b c}}
X2 never: {group: {min: 3, spec: {stalenessGracePeriod: -1s}}, pods: *abc, then: *fails, evicted: {}}
X2 a member has completed: {group: {min: 3}, pods: *abc, then: {10: {a: Succeeded, b: Failed}}, evicted: {}}
a completed member is deleted: {group: {min: 3}, pods: *abc, then: {10: {a: Succeeded}, 20: {a: gone}}, evicted: {}}
a member that was stopped has not completed: {group: {min: 3}, pods: *abc, then: {10: {a: stopped}}, evicted: {70: b c}}
nor has a server whose node shut down: {group: {min: 3}, pods: *abc, spec: {restartPolicy: Always}, then: {10: {a: shutdown}}, evicted: {70: b c}}
a Job counts such a pod as done: {group: {min: 3}, pods: *abc, spec: {restartPolicy: Never}, then: {10: {a: shutdown}}, evicted: {}}
the restart policy alone evicts nobody: {group: {min: 3}, pods: *abc, spec: {restartPolicy: Always}, then: {10: {a: Succeeded}}, evicted: {}}
a slow rolling update: {group: {min: 3}, pods: *abc, then: {10: {a: terminating}, 100: {a: gone}, 110: {a: Running}}, evicted: {}}
the period starts when the member is gone: {group: {min: 3}, pods: *abc, then: {10: {a: terminating}, 100: {a: gone}}, evicted: {160: b c}}
or should have gone: {group: {min: 3}, pods: *abc, then: {10: {a: terminating}}, evicted: {180: b c}}
a terminating member hides no other loss: {group: {min: 3}, pods: *abc, then: {10: {a: terminating, b: gone}}, evicted: {70: c}}
X3 a required subgroup: {group: {subgroups: &xy {x: {min: 2}, y: {min: 1}}}, pods: &tree {a: x, b: x, c: y}, then: *fails, evicted: {70: b c}}
X3 an optional subgroup: {group: {minGroups: 1, subgroups: *xy}, pods: *tree, then: *fails, evicted: {70: b}}
a refused eviction is repeated: {group: {min: 3}, pods: *abc, then: {10: {a: gone}, 85: {a: Running}}, stay: true, evicted: {70: b c, 80: b c}}
evictions are only reported: {group: {min: 3}, pods: *abc, then: *fails, mode: report, evicted: {}}
pods of another scheduler: {group: {min: 4}, pods: *abc, scheduler: other, evicted: {}}
an invalid group: {group: {minGroups: 5, subgroups: *xy}, pods: *tree, evicted: {}}
a new leader continues the grace period:
  group: {min: 4, status: {conditions: [{type: Stale, status: "True", reason: BelowMinimum, lastTransitionTime: "1969-12-31T23:59:15Z"}]}}
  pods: *abc
  evicted: {15: a b c}

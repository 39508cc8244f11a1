# The group g, and its running pods by name with their subgroups. `then` is what happens to pods at each second: a phase,
# `gone`, `terminating` (until second 120), `stopped` (deleted, and exited with 0), `waiting` (for no node there is),
# `placed` (but not bound) or `gated`. For `g` it is an edit of the group. Pods in `later` do not exist at first.
# The scheduler is interrupted at second 40.
# `evicted` are the evictions by second; these pods go unless `stay`.
X1 below the minimum: {group: {min: 3}, pods: &abc {a: "", b: "", c: ""}, then: &fails {10: {a: Failed}}, evicted: {70: b c}}
X1 the minimum is met again: {group: {min: 3}, pods: *abc, then: {10: {a: gone}, 69: {a: Running}}, evicted: {}}
a second loss gets a new grace period: {group: {min: 3}, pods: *abc, then: {10: {a: gone}, 30: {a: Running}, 50: {b: gone}}, evicted: {110: a c}}
even if the gang was whole only for a moment: {group: {min: 3}, pods: *abc, then: {10: {a: gone}, 65: {a: Running, b: gone}}, evicted: {125: a c}}
and a surplus member is being bound:
  group: {min: 2}
  pods: {a: "", b: "", d: ""}
  later: d
  then: {10: {a: gone}, 62: {d: placed}, 65: {a: Running, b: gone}, 68: {d: gone}}
  evicted: {125: a}
a further loss does not: {group: {min: 3}, pods: *abc, then: {10: {a: gone}, 50: {b: gone}}, evicted: {70: c}}
nor does a member that is not enough: {group: {min: 3}, pods: *abc, then: {10: {a: gone, b: gone}, 65: {a: Running}}, evicted: {70: a c}}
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
it is whole for a moment while another is being bound:
  group: {minGroups: 1, subgroups: {x: {min: 2}, y: {min: 1}, z: {min: 1}}}
  pods: {a: x, b: x, c: y, d: z}
  later: d
  then: {10: {a: gone}, 62: {d: placed}, 65: {a: Running, b: gone}, 68: {d: Running}}
  evicted: {125: a}
a refused eviction is repeated: {group: {min: 3}, pods: *abc, then: {10: {a: gone}, 85: {a: Running}}, stay: true, evicted: {70: b c, 80: b c}}
evictions are only reported: {group: {min: 3}, pods: *abc, then: *fails, mode: report, evicted: {}}
pods of another scheduler: {group: {min: 4}, pods: *abc, scheduler: other, evicted: {}}
an invalid group: {group: {minGroups: 5, subgroups: *xy}, pods: *tree, evicted: {}}
a new leader continues the grace period:
  group: {min: 4, status: {conditions: [{type: Stale, status: "True", reason: BelowMinimum, lastTransitionTime: "1969-12-31T23:59:15Z"}]}}
  pods: *abc
  evicted: {15: a b c}

the minimum is raised: {group: {min: 3}, pods: &abcd {a: "", b: "", c: "", d: ""}, later: d, then: {10: &raised {g: {min: 4}, d: waiting}}, evicted: {}}
and raised again after the interruption: {group: {min: 3}, pods: *abcd, later: d, then: {10: *raised, 50: {g: {min: 9}}}, evicted: {}}
a member of the old minimum is lost: {group: {min: 3}, pods: *abcd, later: d, then: {10: *raised, 50: {a: gone}}, evicted: {110: b c}}
what was surplus is lost: {group: {min: 2}, pods: *abcd, later: d, then: {10: *raised, 50: {a: gone}}, evicted: {}}
the new minimum counts once it is met: {group: {min: 3}, pods: *abcd, later: d, then: {10: *raised, 20: {d: Running}, 50: {a: gone}}, evicted: {110: b c d}}
scaled down and up again:
  {group: {min: 3}, pods: *abc, then: {10: {g: {min: 2}, a: gone}, 20: {g: {min: 3}, a: waiting}}, evicted: {}}
a subgroup is added: {group: {subgroups: {x: {min: 2}}}, pods: *tree, later: c, then: {10: {g: {subgroups: *xy}, c: waiting}}, evicted: {}}
it hides no loss:
  {group: {subgroups: {x: {min: 2}}}, pods: *tree, later: c, then: {10: {g: {subgroups: *xy}, c: waiting}, 20: {a: gone}}, evicted: {80: b}}
a subgroup takes the place of another:
  group: {subgroups: *xy}
  pods: {a: x, b: x, c: y, d: z}
  later: d
  then: {10: {g: {subgroups: {x: {min: 2}, z: {min: 1}}}, c: gone, d: waiting}}
  evicted: {}
a completion excuses only its own subgroup: {group: {subgroups: *xy}, pods: *tree, then: {5: {c: Succeeded}, 10: {a: Failed}}, evicted: {70: b}}
also when its pod is deleted: {group: {subgroups: *xy}, pods: *tree, then: {5: {c: Succeeded}, 10: {c: gone}}, evicted: {}}
a replacement is gated: {group: {min: 3}, pods: *abcd, later: d, then: {10: {a: gone, d: gated}, 100: {d: waiting}}, evicted: {160: b c}}
the next one has its own time, however soon it is needed:
  group: {min: 3}
  pods: {a: "", b: "", c: "", d: "", e: ""}
  later: d e
  then: {10: {a: gone, d: gated}, 100: {d: Running, b: gone, e: gated}}
  until: 1400
  evicted: {1360: c d}
but not for ever:
  {group: {min: 3}, pods: *abcd, later: d, then: {10: {a: gone, d: gated}}, until: 1400, evicted: {1270: b c}, after a restart: {1300: b c}}
an update waits for the last old pod:
  group: {min: 3}
  pods: *abc
  owner: StatefulSet
  then: {10: {a: terminating, b: terminating}, 20: {b: gone}, 110: {a: gone}, 115: {a: Running, b: Running}}
  evicted: {}
a Job backs off: {group: {min: 3}, pods: *abcd, later: d, owner: Job, then: {10: {a: Failed}, 170: {d: Running}}, evicted: {}}
the period starts with its replacement:
  {group: {min: 3}, pods: *abcd, later: d, owner: Job, then: {10: {a: Failed}, 90: {d: waiting}}, evicted: {150: b c}}

# The words are those of `dra_cases/model_worlds.py`. A pod's queue is the first letter of its name.
# `ends` are the pods that run in the end, and `evicted` is the number of evictions.
a limit of 0 holds for a pod that names no model:
  quotas: {a: {models: {big: {limit: 0}}}}
  pods: {a: {count: 6}}
  ends: {a@small: 4}
  says: "queue a would exceed its big limit: 1 > 0"
a limit counts running pods, and that of a parent all children:
  quotas: {top: {models: {big: {limit: 3}}}, a: {parent: top}, b: {parent: top}}
  pods: {a: {runs: {big: 1}}, b: {count: 8}}
  ends: {a@big: 1, b@big: 2, b@small: 4}
a limit holds for a pod that names the model:
  quotas: {a: {models: {big: {limit: 2}}}}
  pods: {a: {count: 4, only: big}}
  ends: {a@big: 2}
  says: "big limit: 3 > 2"
a gang is split at the limit:
  quotas: {a: {models: {big: {limit: 2}}}}
  groups: {g: {min: 6, queue: a}}
  pods: {a: {count: 6, group: g}}
  ends: {a@big: 2, a@small: 4}
a gang above the limit waits:
  quotas: {a: {models: {big: {limit: 1}}}}
  groups: {g: {min: 6, queue: a}}
  pods: {a: {count: 6, group: g}}
  ends: {}
  says: big limit
a limit takes no guarantee from other queues:
  quotas: {a: {quota: 4, models: {big: {limit: 4}}}, b: {quota: 4}}
  pods: {b: {runs: {big: 3}}, bs: {only: big, is: non-preemptible}, a: {only: big, gpus: 2}}
  ends: {b@big: 4}
a higher priority preempts to stay within the limit:
  quotas: {a: {models: {big: {limit: 1}, small: {limit: 0}}}}
  pods: {a: {runs: {big: 1}}, ahigh: {priority: 50}}
  ends: {a@big: 1}
  evicted: 1
quota comes before borrowing, against packing:
  quotas: {a: {models: {big: {quota: 1}, small: {quota: 2}}}, b: {models: {big: {quota: 3}}}}
  pods: {a: {count: 3}}
  ends: {a@big: 1, a@small: 2}
GPUs without quotas come before borrowed ones:
  quotas: {a: {}, b: {models: {big: {quota: 4}}}}
  pods: {a: {count: 5}}
  ends: {a@big: 1, a@small: 4}
non-preemptible pods stay within each model's quota, which parents inherit:
  quotas: {top: {}, a: {parent: top, models: {big: {quota: 1}, small: {quota: 2}}}}
  pods: {a: {count: 5, is: non-preemptible}}
  ends: {a@big: 1, a@small: 2}
a model's quota is reclaimed, although both queues are at their gpu quota:
  quotas: {a: {quota: 4}, b: {quota: 4, models: {big: {quota: 2}}}}
  pods: {a: {runs: {big: 4}, only: big}, b: {runs: {small: 4}}, bnew: {count: 2, only: big}}
  ends: {a@big: 2, b@big: 2, b@small: 4}
  evicted: 2
a pod that names no model reclaims the one of its quota:
  quotas: {a: {models: {big: {quota: 4}}}, b: {models: {small: {quota: 4}}}}
  pods: {a: {runs: {big: 4}, started: 1}, aold: {runs: {small: 4}}, b: {count: 2}}
  ends: {a@big: 4, a@small: 2, b@small: 2}
  evicted: 2
a model within quota is safe, whatever else its queue borrows:
  quotas: {a: {models: {big: {quota: 4}}}, b: {quota: 4}}
  pods: {a: {runs: {big: 4, small: 4}}, b: {only: big}}
  ends: {a@big: 4, a@small: 4}
a gang reclaims its quotas of two models:
  quotas: {a: {}, b: {models: {big: {quota: 4}, small: {quota: 4}}}}
  groups: {g: {min: 2, queue: b}}
  pods: {a: {runs: {big: 1, small: 1}, gpus: 4}, b: {count: 2, gpus: 4, group: g}}
  ends: {b@big: 1, b@small: 1}
  evicted: 2
an idle GPU that it has no share of does not keep a gang from its quota:
  quotas: {a: {models: {small: {quota: 4}}}, b: {models: {big: {quota: 4}}}}
  groups: {g: {min: 2, queue: b}}
  pods:
    a: {runs: {big: 4}, only: big}
    aown: {runs: {small: 3}}
    amore: {gpus: 2, only: small}
    b: {count: 2, group: g}
  ends: {a@big: 2, a@small: 3, b@big: 2}
  evicted: 2
nor does an idle GPU beyond its quota:
  quotas: {a: {models: {small: {quota: 3}}}, b: {models: {big: {quota: 2}, small: {quota: 1}}}}
  groups: {g: {min: 3, queue: b}}
  pods:
    a: {runs: {big: 4}, only: big}
    aown: {runs: {small: 2}}
    amore: {gpus: 3, only: small}
    b: {count: 3, group: g}
  ends: {a@big: 2, a@small: 2, b@big: 2, b@small: 1}
  evicted: 2
nor does an idle GPU of no model:
  gpus: {big: 4, small: 5}
  quotas: {a: {quota: 7}, b: {models: {big: {quota: 2}}}}
  groups: {g: {min: 2, queue: b}}
  pods:
    a: {runs: {big: 4}, only: big}
    amore: {gpus: 2, only: small, is: non-preemptible, runs: {small: 1}}
    awaits: {gpus: 2}
    bold: {gpus: 2, is: non-preemptible, runs: {small: 1}}
    b: {count: 2, group: g}
  ends: {a@big: 2, a@small: 1, b@big: 2, b@small: 1}
  evicted: 2
each model's surplus is divided:
  quotas: {a: &one {models: {big: {quota: 1}, small: {quota: 1}}}, b: *one}
  pods: {a: {runs: {big: 4, small: 4}}, b: {count: 8}}
  ends: {a@big: 2, a@small: 2, b@big: 2, b@small: 2}
  evicted: 4
GPUs that limits rule out are not shared:
  quotas: {a: &no_small {models: {small: {limit: 0}}}, b: *no_small}
  pods: {a: {runs: {big: 4}}, b: {count: 4}}
  ends: {a@big: 2, b@big: 2}
  evicted: 2

idle GPUs that nobody can use are not shared: &halves
  quotas: {a: {}, b: {}, c: {quota: 2}, d: {}, e: {quota: 1, limit: 1}}
  pods: &rivals {a: {runs: {big: 2}, gpus: 2, only: big}, b: {gpus: 2, only: big}}
  ends: {a@big: 1, b@big: 1}
  evicted: 1
nor are those that a third queue uses:
  <<: *halves
  gpus: {big: 4, small: 16}
  pods: {<<: *rivals, c: {runs: {small: 2}, gpus: 8, only: small}, cmore: {gpus: 8, only: small}}
  ends: {a@big: 1, b@big: 1, c@small: 2}
nor those on nodes that are too small:
  <<: *halves
  gpus: {big: 4, small: 1, tiny: 1}
  pods: {a: {runs: {big: 2}, gpus: 2}, b: {gpus: 2}}
nor if only running pods are too large for them:
  gpus: {big: 4, small: 4, tiny: 1, wee: 1}
  quotas: {a: {}, b: {quota: 2}}
  groups: {g: {min: 3, queue: b}}
  pods: {a: {runs: {big: 2, small: 2}, gpus: 2}, b: {count: 3, group: g, only: big}}
  ends: {a@small: 2, b@big: 3}
  evicted: 2
nor those that another scheduler's pods have:
  <<: *halves
  gpus: {big: 8, small: 4}
  pods: {<<: *rivals, x: {runs: {big: 1}, gpus: 4, scheduler: other}}
  ends: {a@big: 1, b@big: 1, x@big: 1}
a pod that could use idle GPUs leaves the scarce ones:
  <<: *halves
  pods: {<<: *rivals, a: {runs: {big: 2}, gpus: 2}}
  ends: {a@big: 1, a@small: 1, b@big: 1}
a queue that has all other GPUs leaves all of the scarce ones:
  <<: *halves
  pods: {a: {runs: {big: 1}, gpus: 4, only: big}, amore: {runs: {small: 4}}, b: {gpus: 4, only: big}}
  ends: {a@small: 4, b@big: 1}
a mistyped selector claims no share: &phantom
  <<: *halves
  gpus: {big: 4}
  pods: {<<: *rivals, c: {gpus: 2, only: bgi}}
nor does an affinity: {<<: *phantom, pods: {<<: *rivals, c: {gpus: 2, needs: {model: ["!big"]}}}}
nor more GPUs than a node has: {<<: *phantom, pods: {<<: *rivals, c: {gpus: 5}}}
nor more cpu: {<<: *phantom, pods: {<<: *rivals, c: {gpus: 2, cpu: 65}}}
nor a missing volume claim: {<<: *phantom, pods: {<<: *rivals, c: {gpus: 2, volumes: [data]}}}
nor a non-preemptible pod without quota: {<<: *phantom, pods: {<<: *rivals, d: {gpus: 2, is: non-preemptible}}}
nor a pod above the limit: {<<: *phantom, pods: {<<: *rivals, e: {gpus: 2}}}
nor a gang that is larger than the cluster:
  <<: *phantom
  groups: {g: {min: 5, queue: c}}
  pods: {<<: *rivals, c: {count: 5, group: g}}
a gang whose minimum fits does claim one:
  gpus: {big: 4}
  quotas: {a: {}, c: {}}
  groups: {g: {min: 2, queue: c}}
  pods: {a: {runs: {big: 4}}, c: {count: 5, group: g}}
  ends: {a@big: 2, c@big: 2}
  evicted: 2

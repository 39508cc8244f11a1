# Jobs that name no GPU model, in queues with terms for models. The words are those of reservations.yaml.

a large job is not passed at the limits of all models:
  nodes: &nodes {a: &big {gpus: 4, labels: {model: big}}, b: &small {gpus: 4, labels: {model: small}}}
  quotas: &limits
    q:
      spec:
        deviceResources:
          - {name: big, nodeSelector: {model: big}, limit: 2}
          - {name: small, nodeSelector: {model: small}, limit: 2}
  pods:
    <<: &running
      x: {gpus: 1, queue: q, runs: a, started: 0, limit: 60}
      y: {gpus: 1, queue: q, runs: b, started: 0, limit: 120}
    job: {gpus: 2, queue: q}
  steps:
    - {wait: 15}
    - {add: {pods: {late: &late {gpus: 1, queue: q}}}, started: {late: b}}
    - {add: {pods: {later: *late}}}
    - {end: [x], started: {job: a}}

nor is a gang that needs both:
  nodes: *nodes
  quotas: *limits
  groups: {g: {min: 4, queue: q}}
  pods: {<<: *running, m: {gpus: 1, group: g, count: 4}}
  steps:
    - {wait: 15}
    - {add: {pods: {late: *late}}}
    - {end: [x]}
    - {end: [y], started: {m-00: "*", m-01: "*", m-02: "*", m-03: "*"}}

nor a job whose limit is used on other nodes:
  nodes: {a: *big, b: *small, c: *big, d: *small}
  quotas: *limits
  pods:
    <<: *running
    x2: {gpus: 1, queue: q, runs: c, started: 0, limit: 70}
    y2: {gpus: 1, queue: q, runs: d, started: 0, limit: 130}
    job: {gpus: 2, queue: q}
  steps:
    - {wait: 15}
    - {add: {pods: {late: *late}}}
    - {end: [x]}
    - {end: [x2], started: {job: "*"}}

a job reserves no node of a model that it may not use:
  nodes: *nodes
  quotas: &no-big {q: {spec: {deviceResources: [{name: big, nodeSelector: {model: big}, limit: 0}]}}}
  pods: {y: {gpus: 1, queue: q, runs: b, started: 0, limit: 120}, job: {gpus: 4, queue: q}}
  steps:
    - {wait: 15, reserved: {b: job}}
    - {add: {pods: {late: *late}}}
    - {end: [y], started: {job: b}}

a closed model does not rule out a move on another:
  nodes: {a: *big, b: *small, c: *small}
  quotas: *no-big
  pods: {x: {gpus: 1, queue: q, runs: b, started: 0, moves: true}, y: {gpus: 2, queue: q, runs: c, started: 0}}
  steps: [{add: {pods: {job: {gpus: 4, queue: q}}}, evicts: [x]}]

the owner of a model's quota goes first, whatever else it borrows:
  nodes: {a: *big, b: *small, c: *small}
  quotas:
    q: {spec: {deviceResources: [{name: big, nodeSelector: {model: big}, quota: 4}]}}
    r: {spec: {deviceResources: [{name: small, nodeSelector: {model: small}, quota: 2}]}}
  eviction: "off"
  pods: {x: {gpus: 4, queue: q, runs: b}, y: {gpus: 4, queue: q, runs: c}}
  steps: [{add: {pods: {job: {gpus: 4, queue: q}, other: {gpus: 4, queue: r}}}, started: {job: a}}]

quotas of two models are no quota for a pod that fits into neither:
  nodes: *nodes
  quotas:
    q: &halves
      spec:
        deviceResources:
          - {name: big, nodeSelector: {model: big}, quota: 2}
          - {name: small, nodeSelector: {model: small}, quota: 2}
    r: *halves
  pods: {<<: *running, other: {gpus: 4, queue: r}}
  steps:
    - {wait: 15, reserved: {a: other}}
    - {add: {pods: {job: {gpus: 1, queue: q, selector: {model: big}}}}, started: {job: a}}

a job at its limit of one model reserves no node of a closed one:
  nodes: {a: {}, b: {}}
  slices:
    - {name: a, pool: a, node: a, devices: [{name: g0, is: {model: big}}, {name: g1, is: {model: big}}]}
    - {name: b, pool: b, node: b, devices: [{name: g0, is: {model: small}}, {name: g1, is: {model: small}}]}
  quotas:
    r: 8
    q:
      spec:
        deviceResources:
          - {name: big, selectors: [{cel: {expression: 'device.attributes["a"].model == "big"'}}], limit: 0}
          - {name: small, selectors: [{cel: {expression: 'device.attributes["a"].model == "small"'}}], limit: 2}
  pods:
    x: {gpus: 1, queue: r, runs: a, started: 0, limit: 90}
    y: {gpus: 1, queue: q, runs: b, started: 0, limit: 60}
    z: {gpus: 1, queue: r, runs: b, started: 0, limit: 120}
    job: {gpus: 2, queue: q}
  steps: [{wait: 15, reserved: {b: job}}]

a job within the quota of a model is not delayed:
  nodes: {a: *big, b: {gpus: 1}}
  quotas: {r: 0, q: {spec: {deviceResources: [{name: big, nodeSelector: {model: big}, quota: 2}]}}}
  pods: {long: {gpus: 4, runs: a, queue: r, started: 36000}}
  steps: [{add: {pods: {job: {gpus: 2, queue: q}}}, evicts: [long]}]

a gang at the limit of one model gets a new node of another:
  nodes: {a: *big}
  quotas: *limits
  pools: {default: {}}
  types: {t: {needs: {model: [small]}, devices: [{driver: a, count: 2}]}}
  groups: {g: {min: 4, queue: q}}
  pods: {m: {gpus: 1, group: g, count: 4}}
  steps: [{wait: 0.5, says: {m-00: nodes planned for}}]

# Search effort that must not grow. Devices carry a root where a letter is given; `match` lists the requests that must
# share one (an empty list: all of the claim). `times` repeats a request (with a number behind its name) or a claim.
# `alternatives` are counts of any devices, or roots, of which one device is wanted.
- name: more one-device requests than devices
  devices: [{prefix: gpu, count: 10}]
  claims: [{requests: [{name: r, times: 11}]}]
  outcome: Impossible
  steps: 0
- name: a count one above the number of devices
  devices: [{prefix: gpu, count: 21}]
  claims: [{requests: [{name: gpu, count: 22}]}]
  outcome: Impossible
  steps: 0
- name: two groups of eighteen, nineteen wanted of one group
  devices: [{prefix: gpu, roots: aaaaaaaaaaaaaaaaaabbbbbbbbbbbbbbbbbb}]
  claims: [{requests: [{name: gpu, count: 19}], match: [[]]}]
  outcome: Impossible
  steps: 0
- name: eight of thirty-two equal devices before a request that nothing fits
  devices: [{prefix: gpu, count: 32}]
  claims: [{requests: [{name: gpu, count: 8}, {name: nic, class: nic.example.com}]}]
  outcome: Impossible
  steps: 0
- name: eight pairs of one root, seven partners
  devices: [{prefix: gpu, roots: abcdefgh}, {prefix: nic, driver: nic.example.com, roots: abcdefg}]
  claims: [{requests: [{name: gpu}, {name: nic, class: nic.example.com}], match: [[]], times: 8}]
  outcome: Impossible
  steps: 0
- name: eight pairs of one root, two partners on the same
  devices: [{prefix: gpu, roots: abcdefgh}, {prefix: nic, driver: nic.example.com, roots: aabcdefg}]
  claims: [{requests: [{name: gpu}, {name: nic, class: nic.example.com}], match: [[]], times: 8}]
  outcome: Impossible
  steps: 0
- name: eight pairs whose partners come in the opposite order
  devices: [{prefix: gpu, roots: abcdefgh}, {prefix: nic, driver: nic.example.com, roots: hgfedcba}]
  claims: [{requests: [{name: gpu}, {name: nic, class: nic.example.com}], match: [[]], times: 8}]
  outcome: Allocated
  steps: 16
- name: four pairs on a machine with two GPUs a root
  devices: [{prefix: gpu, roots: aabbccdd}, {prefix: nic, driver: nic.example.com, roots: dbca}]
  claims: [{requests: [{name: gpu}, {name: nic, class: nic.example.com}], match: [[]], times: 4}]
  outcome: Allocated
  steps: 11
- name: thirty-two of a hundred and twenty-eight
  devices: [{prefix: gpu, count: 128}]
  claims: [{requests: [{name: gpu, count: 32}]}]
  outcome: Allocated
  steps: 32
- name: five requests of one device, four devices of two kinds
  devices: [{prefix: gpu, roots: aabb}]
  claims: [{requests: [{name: any, times: 3}, {name: only-a, root: a, count: 2}]}]
  outcome: Impossible
  steps: 0
- name: the scarce devices come first and are wanted last
  devices: [{prefix: gpu, roots: aaaabbbbbbbb}]
  claims: [{requests: [{name: any, count: 8}, {name: only-a, root: a, count: 4}]}]
  outcome: Allocated
  steps: 13
- name: two claims of four and four, one value short
  devices: [{prefix: gpu, roots: aaaabbbb}, {prefix: nic, driver: nic.example.com, roots: aaaabbbcd}]
  claims: [{requests: [{name: gpu, count: 4}, {name: nic, class: nic.example.com, count: 4}], match: [[]], times: 2}]
  outcome: Impossible
  steps: 0
- name: rules that chain three requests
  devices: [{prefix: gpu, roots: abcabcabc}, {prefix: nic, driver: nic.example.com, roots: bcc}]
  claims:
    - requests: [{name: x}, {name: nic, class: nic.example.com}, {name: y, count: 2}]
      match: [[x, nic], [nic, y]]
      times: 2
  outcome: Allocated
  steps: 8
- name: rules that chain three requests, one claim too many
  devices: [{prefix: gpu, roots: abcabcabc}, {prefix: nic, driver: nic.example.com, roots: bcc}]
  claims:
    - requests: [{name: x}, {name: nic, class: nic.example.com}, {name: y, count: 2}]
      match: [[x, nic], [nic, y]]
      times: 3
  outcome: Impossible
  steps: 14
- name: seven requests of eight alternatives before one that nothing fits
  devices: [{prefix: gpu, count: 32}]
  claims: [{requests: [{name: r, times: 7, alternatives: [1, 2, 3, 4, 5, 6, 7, 8]}, {name: nic, class: nic.example.com}]}]
  outcome: Impossible
  steps: 0
- name: seven requests of eight counts, twelve devices
  devices: [{prefix: gpu, count: 12}]
  claims: [{requests: [{name: r, times: 7, alternatives: [8, 7, 6, 5, 4, 3, 2, 1]}]}]
  outcome: Allocated
  steps: 39
- name: seven requests of eight counts, six devices
  devices: [{prefix: gpu, count: 6}]
  claims: [{requests: [{name: r, times: 7, alternatives: [8, 7, 6, 5, 4, 3, 2, 1]}]}]
  outcome: Impossible
  steps: 29
- name: thirty-two requests for one of any of eight roots, thirty-one devices
  devices: [{prefix: gpu, roots: abcdefghabcdefghabcdefghabcdefg}]
  claims: [{requests: [{name: r, times: 32, alternatives: [a, b, c, d, e, f, g, h]}]}]
  outcome: Impossible
  steps: 0
- name: thirty-two requests for one of any of eight roots, as many devices
  devices: [{prefix: gpu, roots: abcdefghabcdefghabcdefghabcdefgh}]
  claims: [{requests: [{name: r, times: 32, alternatives: [a, b, c, d, e, f, g, h]}]}]
  outcome: Allocated
  steps: 144
- name: nine requests for one of any of eight roots, of one root together
  devices: [{prefix: gpu, roots: aaaabbbbccccddddeeeeffffgggghhhh}]
  claims: [{requests: [{name: r, times: 9, alternatives: [a, b, c, d, e, f, g, h]}], match: [[]]}]
  outcome: Impossible
  steps: 0
- name: the first choice of one request leaves the others too few
  devices: [{prefix: gpu, roots: abcdefghabcdefgh}]
  claims: [{requests: [{name: many, alternatives: [4, 3, 2, 1]}, {name: r, times: 15, alternatives: [a, b, c, d, e, f, g, h]}]}]
  outcome: Allocated
  steps: 124
- name: five quarters of eight GPUs, then all eight
  devices: [{gpus: 8}]
  claims: [{requests: [{name: part, kind: quarter, times: 5}, {name: whole, kind: whole, count: 8}]}]
  outcome: Impossible
  steps: 0
- name: four quarters of eight GPUs, then seven of them
  devices: [{gpus: 8}]
  claims: [{requests: [{name: part, kind: quarter, times: 4}, {name: whole, kind: whole, count: 7}]}]
  outcome: Allocated
  steps: 11
- name: three halves and two quarters of eight GPUs, then six of them
  devices: [{gpus: 8}]
  claims:
  - requests:
    - {name: half, kind: half, times: 3}
    - {name: quarter, kind: quarter, times: 2}
    - {name: whole, kind: whole, count: 6}
  outcome: Allocated
  steps: 11
- name: fifteen halves of eight GPUs, then one of them
  devices: [{gpus: 8}]
  claims: [{requests: [{name: half, kind: half, times: 15}, {name: whole, kind: whole}]}]
  outcome: Impossible
  steps: 0

# Devices that draw from one counter set go together only where one group is common to all of them.
- name: two slices of one GPU in the same group
  features: {DRADeviceCompatibilityGroups: true}
  slices: &mixed
  - {count: 2, counters: [[s, {m: 9}]]}
  - count: 2
    devices:
    - {name: mig-0, draws: {s: {m: 1}}, groups: {s: [mig]}}
    - {name: vgpu-0, draws: {s: {m: 1}}, groups: {s: [vgpu]}}
    - {name: mig-1, draws: {s: {m: 1}}, groups: {s: [mig]}}
    - {name: plain-0, draws: {s: {m: 1}}}
    - {name: plain-1, draws: {s: {m: 1}}}
  claims: [[{name: r0, count: 2}]]
  gives: [[r0 mig-0, r0 mig-1]]
- name: a device in use keeps other groups away
  features: {DRADeviceCompatibilityGroups: true}
  slices: *mixed
  taken: [a/n1/vgpu-0]
  says: 'at most 0 free; 4 matching devices left out for compatibility groups of devices in use'
- name: devices without groups go together
  features: {DRADeviceCompatibilityGroups: true}
  slices: *mixed
  taken: [a/n1/plain-1]
  gives: [[r0 plain-0]]
- name: no three devices have a group in common
  features: {DRADeviceCompatibilityGroups: true}
  slices: *mixed
  claims: [[r0, r1, r2]]
  says: no choice of free devices meets all requests and constraints at once
- name: every set by itself
  features: {DRADeviceCompatibilityGroups: true}
  slices:
  - {count: 2, counters: [[s, {m: 9}], [t, {m: 9}]]}
  - count: 2
    devices:
    - {name: d1, draws: {s: {m: 1}}, groups: {s: [mig]}}
    - {name: d2, draws: {t: {m: 1}}, groups: {t: [vgpu]}}
    - {name: d3, draws: {s: {m: 1}, t: {m: 1}}, groups: {s: [mig], t: [mig]}}
  claims: [[{name: r0, count: 2}]]
  gives: [[r0 d1, r0 d2]]
- name: two pairs overlap, but not all three
  features: {DRADeviceCompatibilityGroups: true}
  slices:
  - {count: 2, counters: [[s, {m: 9}]]}
  - count: 2
    devices:
    - {name: d1, draws: {s: {m: 1}}, groups: {s: [x, y]}}
    - {name: d2, draws: {s: {m: 1}}, groups: {s: [y, z]}}
    - {name: d3, draws: {s: {m: 1}}, groups: {s: [z, x]}}
    - {name: d4, draws: {s: {m: 1}}, groups: {s: [x, w]}}
  claims: [[{name: r0, count: 3}]]
  gives: [[r0 d1, r0 d3, r0 d4]]
- name: a device that draws nothing from the set is still of it
  features: {DRADeviceCompatibilityGroups: true}
  slices:
  - {count: 2, counters: [[s, {m: 9}]]}
  - {count: 2, devices: [{name: d1, draws: {s: {m: 0}}, groups: {s: [x]}}, {name: d2, draws: {s: {m: 0}}, groups: {s: [y]}}]}
  taken: [a/n1/d1]
  says: left out for compatibility groups of devices in use
- name: a device that is gone leaves nobody to go with it
  features: {DRADeviceCompatibilityGroups: true}
  slices: *mixed
  taken: [a/n1/gone]
  says: device gone is taken but no longer published
- name: devices of another pool do not matter
  features: {DRADeviceCompatibilityGroups: true}
  slices:
  - {pool: p, count: 2, counters: [[s, {m: 9}]]}
  - {pool: p, count: 2, devices: [{name: d1, draws: {s: {m: 1}}, groups: {s: [x]}}]}
  - {pool: q, count: 2, counters: [[s, {m: 9}]]}
  - {pool: q, count: 2, devices: [{name: d2, draws: {s: {m: 1}}, groups: {s: [y]}}]}
  claims: [[r0, r1]]
  gives: [[r0 d1, r1 d2]]
- name: a further share of a device in use is no news
  features: {DRADeviceCompatibilityGroups: true}
  slices:
  - {count: 2, counters: [[s, {m: 9}]]}
  - count: 2
    devices:
    - {name: d1, shared: true, has: {c: 4}, draws: {s: {m: 1}}, groups: {s: [x]}}
    - {name: d2, draws: {s: {m: 1}}, groups: {s: [y]}}
  taken: [{device: a/n1/d1, takes: {c: 1}}]
  claims: [[{name: r0, takes: {c: 2}}]]
  gives: [[r0 d1 shared c=2]]
- name: admin access looks at any device
  features: {DRADeviceCompatibilityGroups: true}
  slices: *mixed
  taken: [a/n1/vgpu-0]
  claims: [[{name: r0, admin: true}]]
  gives: [[r0 mig-0 admin]]
- name: compatibility groups while the feature is off
  slices: [{pool: p, devices: [d1]}, {pool: q, count: 2, counters: [[s, {m: 9}]]}, {pool: q, count: 2, devices: [{name: d2, draws: {s: {m: 1}}, groups: {s: [x]}}, d3]}]
  claims: [[{name: r0, count: 2}]]
  says: 'at most 1 free; pool a/q: it has compatibility groups, and feature DRADeviceCompatibilityGroups is off'

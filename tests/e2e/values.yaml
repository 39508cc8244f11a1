image: {repository: localhost/dra-scheduler, tag: e2e}
# After a drain all eight replicas share one node of two CPUs.
roles:
  scheduler: &small {resources: {requests: {cpu: 200m}}}
  binder: *small
  nodeclaims: *small
  podgroups: *small

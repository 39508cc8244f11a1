"""`dra doctor`: whether a cluster can run the scheduler, and does, judged by the operator's own rules.

The Deployments are found by the label `app.kubernetes.io/part-of`. Their settings are read from variables, ConfigMaps
and arguments, but not from Secrets. Without a Deployment the shell's `DRA_` variables apply, so another
`DRA_SHARD_LABEL` in a shard that was started by hand is not noticed. The scheduling settings that the scheduler of the
default shard has published outrank both.
An operator outside the cluster is seen only by its Leases, so one without leader election counts as absent. KAI is
recognized by the names and images of its Deployments, and Karpenter by its Deployment or its Lease.
"""

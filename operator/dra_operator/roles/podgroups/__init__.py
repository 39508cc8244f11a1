"""The role `podgroups`: writes the PodGroups that follow from workloads."""
